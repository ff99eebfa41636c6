/* Makes a chart of two quantities from a set of curves. */
#include "plot/curve_chart.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- quantities */

static const curve *
first_without(const curve_set *set, curve_quantity q)
{
    for (const curve *c = set->curves; c < set->curves + set->count; c++) {
        size_t i = 0;

        while (i < c->count && isnan(c->samples[i].of[q]))
            i++;
        if (i == c->count)
            return c;
    }
    return NULL;
}

/* The default is the first quantity of the axis that all curves have. */
static p2p_status
choose(curve_quantity *q, const curve_set *set, char axis, curve_quantity first, curve_quantity end)
{
    char known[200] = "";

    for (curve_quantity k = first; k < end; k++)
        if (first_without(set, k) == NULL) {
            *q = *q == CURVE_QUANTITIES ? k : *q;
            strcat(strcat(known, *known != '\0' ? ", " : ""), curve_quantities[k].name);
        }
    if (*known == '\0')
        return p2p_fail(P2P_EINVAL, "the curves have no common quantity for --%c", axis);
    if (first_without(set, *q) != NULL)
        return p2p_fail(P2P_EINVAL, "--%c %s: \"%s\" has no such values: expected %s", axis,
                        curve_quantities[*q].name, first_without(set, *q)->label, known);
    return P2P_OK;
}

/* ---- series */

static double
last_round(const curve *c)
{
    return c->samples[c->count - 1].of[CURVE_ROUNDS];
}

/* Repetitions may report in different rounds, so the value is interpolated. It is NaN before the first report. */
static double
value_at(const curve *c, curve_quantity q, double round)
{
    size_t low = 0, high = c->count - 1;

    while (low < high) {
        const size_t middle = (low + high) / 2;

        if (c->samples[middle].of[CURVE_ROUNDS] < round)
            low = middle + 1;
        else
            high = middle;
    }
    const double *b = c->samples[low].of, *a = c->samples[low > 0 ? low - 1 : 0].of;

    if (b[CURVE_ROUNDS] == round)
        return b[q];
    return low > 0 ? a[q] + (b[q] - a[q]) * (round - a[CURVE_ROUNDS]) / (b[CURVE_ROUNDS] - a[CURVE_ROUNDS]) : NAN;
}

static bool
repeats(const curve *a, const curve *b)
{
    return a != b && strcmp(a->label, b->label) == 0 && strcmp(a->keys.panel, b->keys.panel) == 0;
}

static plot_point
mean_point(const curve_set *set, const curve *c, const double *sample, chart_axes axes)
{
    plot_point p = { .x = sample[axes.x], .y = sample[axes.y], .low = sample[axes.y], .high = sample[axes.y] };
    double count = 1;

    for (const curve *other = set->curves; other < set->curves + set->count; other++)
        if (repeats(other, c)) {
            const double y = value_at(other, axes.y, sample[CURVE_ROUNDS]);

            p = (plot_point){ .x = p.x + value_at(other, axes.x, sample[CURVE_ROUNDS]),
                              .y = p.y + y,
                              .low = fmin(p.low, y),
                              .high = fmax(p.high, y) };
            count++;
        }
    return (plot_point){ .x = p.x / count, .y = p.y / count, .low = p.low, .high = p.high };
}

static int
compare_y(const void *a, const void *b)
{
    const plot_point *p = a, *q = b;

    return (p->y < q->y) - (p->y > q->y);
}

static void
add_marks(curve_chart *self, const curve *c, curve_quantity x, double until)
{
    for (size_t i = 0; i < c->count && c->samples[i].of[CURVE_ROUNDS] <= until; i++)
        if (curve_event(c, i) != PLOT_NO_EVENT)
            self->marks[self->chart.mark_count++] =
                (plot_mark){ self->chart.count, curve_event(c, i), c->samples[i].of[x] };
}

/* A series takes each part of its look from an earlier one that agrees in it, or else the next unused one. */
static plot_look
choose_look(curve_chart *self, const curve *c)
{
    plot_look look = self->used;

    for (size_t i = 0; i < self->chart.count; i++) {
        const curve *other = self->sources[i];

        if (strcmp(other->keys.colour, c->keys.colour) == 0)
            look.colour = self->looks[i].colour;
        if (strcmp(other->keys.dash, c->keys.dash) == 0)
            look.dash = self->looks[i].dash;
        if (strcmp(other->label, c->label) == 0)
            look.entry = self->looks[i].entry;
        if (strcmp(other->keys.panel, c->keys.panel) == 0)
            look.panel = self->looks[i].panel;
    }
    self->used.colour += look.colour == self->used.colour;
    self->used.dash += look.dash == self->used.dash;
    self->used.entry += look.entry == self->used.entry;
    self->used.panel += look.panel == self->used.panel;
    return look;
}

/* The first repetition adds the series. It ends with the shortest repetition. */
static void
add_series(curve_chart *self, const curve_set *set, const curve *first, chart_axes axes)
{
    plot_point *points = self->points + self->point_count;
    const curve *c = first;

    for (const curve *other = set->curves; other < set->curves + set->count; other++) {
        if (repeats(other, first) && other < first)
            return;
        if (repeats(other, first) && last_round(other) < last_round(c))
            c = other;
    }
    for (const curve *other = first; other < set->curves + set->count; other++)
        if (other == first || repeats(other, first))
            add_marks(self, other, axes.x, last_round(c));
    for (size_t i = 0; i < c->count; i++)
        points[i] = mean_point(set, c, c->samples[i].of, axes);
    if (set->of_compressors > 0)
        qsort(points, c->count, sizeof *points, compare_y);
    self->looks[self->chart.count] = choose_look(self, c);
    self->sources[self->chart.count] = c;
    self->series[self->chart.count++] = (plot_series){ c->label, points, c->count };
    self->point_count += c->count;
}

static p2p_status
name_panels(curve_chart *self, const char *setting)
{
    if (self->used.panel > CHART_PANELS_MAX)
        return p2p_fail(P2P_EINVAL, "--panels %.80s: found %zu values: expected at most %d", setting,
                        self->used.panel, CHART_PANELS_MAX);
    for (size_t i = 0; i < self->chart.count; i++) {
        if (*self->sources[i]->keys.panel == '\0')
            return p2p_fail(P2P_EINVAL, "--panels %.80s: \"%s\" has no settings: expected a table from sweep",
                            setting, self->series[i].label);
        self->panels[self->looks[i].panel] = self->sources[i]->keys.panel;
    }
    self->chart.panels = self->panels;
    self->chart.panel_count = self->used.panel;
    return P2P_OK;
}

/* ---- axes */

static void
label_traffic(curve_chart *self, curve_quantity x, double longest)
{
    static const char *const prefixes[] = { "", "k", "M", "G", "T" };
    const int power = self->chart.x.logarithmic ? 0 : (int)fmin(fmax(log10(longest) / 3, 0), 4);

    for (size_t i = 0; i < self->point_count; i++)
        self->points[i].x /= pow(1000, power);
    for (size_t i = 0; i < self->chart.mark_count; i++)
        self->marks[i].x /= pow(1000, power);
    snprintf(self->x_label, sizeof self->x_label, "%s (%s%s)", curve_quantities[x].label, prefixes[power],
             x == CURVE_BITS ? "bit" : "B");
    self->chart.x.label = self->x_label;
}

/* On a linear axis, a curve that is ten times as long as another hides the other one. */
static p2p_status
set_axes(curve_chart *self, chart_axes axes)
{
    plot_chart *chart = &self->chart;
    double shortest = INFINITY, longest = 0;

    for (const plot_series *s = self->series; s < self->series + chart->count; s++) {
        shortest = fmin(shortest, s->points[s->count - 1].x);
        longest = fmax(longest, s->points[s->count - 1].x);
    }
    if (longest == 0 && axes.x == CURVE_SECONDS)
        return p2p_fail(
            P2P_EINVAL,
            "--x seconds: all times are 0: a simulation needs a link model, as in --transport sim:latency=0.01");
    chart->x = (plot_axis){ curve_quantities[axes.x].label, longest > 10 * shortest || chart->style == PLOT_POINTS };
    chart->y = (plot_axis){ curve_quantities[axes.y].label, curve_quantities[axes.y].logarithmic };
    if (axes.log != NULL) {
        chart->x.logarithmic = strchr(axes.log, 'x') != NULL;
        chart->y.logarithmic = strchr(axes.log, 'y') != NULL;
    }
    if (chart->style == PLOT_POINTS)
        chart->x.label = axes.x == CURVE_BITS ? "Bits per entry" : "Time to encode and decode (s)";
    else if (axes.x == CURVE_BITS || axes.x == CURVE_BYTES)
        label_traffic(self, axes.x, longest);
    return P2P_OK;
}

static p2p_status
check_points(const plot_chart *chart)
{
    size_t shown = 0;

    for (const plot_series *s = chart->series; s < chart->series + chart->count; s++) {
        size_t hidden = 0;

        for (const plot_point *p = s->points; p < s->points + s->count; p++) {
            shown += (size_t)plot_shows(chart, p);
            hidden += !plot_shows(chart, p) && isfinite(p->x + p->y);
        }
        if (hidden > 0)
            fprintf(stderr,
                    "p2popt plot: notice: \"%s\": the logarithmic axis omits %zu of %zu points because they are not "
                    "positive\n",
                    s->label, hidden, s->count);
    }
    return shown > 0 ? P2P_OK
                     : p2p_fail(P2P_EINVAL, "no point can be drawn: expected positive values, or --log-axes none");
}

p2p_status
curve_chart_open(curve_chart *self, const curve_set *set, chart_axes axes)
{
    size_t samples = 0;

    if (set->count == 0)
        return p2p_fail(P2P_EINVAL, "the input has no curves: expected at least one complete run");
    P2P_TRY(choose(&axes.y, set, 'y', CURVE_GAP, CURVE_QUANTITIES));
    P2P_TRY(choose(&axes.x, set, 'x', CURVE_ROUNDS, CURVE_GAP));
    for (size_t i = 0; i < set->count; i++)
        samples += set->curves[i].count;
    self->chart.style = set->of_compressors > 0 ? PLOT_POINTS : PLOT_LINES;
    self->chart.series = self->series = calloc(set->count, sizeof *self->series);
    self->chart.looks = self->looks = calloc(set->count, sizeof *self->looks);
    self->sources = calloc(set->count, sizeof(const curve *));
    if (self->series == NULL || self->looks == NULL || self->sources == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu curves", set->count);
    self->chart.marks = self->marks = calloc(samples, sizeof *self->marks);
    if ((self->points = calloc(samples, sizeof *self->points)) == NULL || self->marks == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu points", samples);
    for (size_t i = 0; i < set->count; i++)
        add_series(self, set, &set->curves[i], axes);
    if (set->panels != NULL)
        P2P_TRY(name_panels(self, set->panels));
    P2P_TRY(set_axes(self, axes));
    return check_points(&self->chart);
}

void
curve_chart_clear(curve_chart *self)
{
    free(self->series);
    free(self->looks);
    free(self->sources);
    free(self->points);
    free(self->marks);
}
