#include "claim/claim_plot.h"

#include "common/plot.h"

#include <math.h>
#include <string.h>

enum { POINTS_MOST = 300 };

typedef struct {
    plot_chart chart;
    plot_series series[CLAIM_ITEMS];
    plot_point points[CLAIM_ITEMS][POINTS_MOST];
    char labels[CLAIM_ITEMS][128];
} drawing;

_Static_assert(CLAIM_TERMS <= CLAIM_ITEMS, "each term may be a series");

/* The point is not finite if the run of a seed has ended before this report. */
static plot_point
mean_point(const claim_experiment *e, size_t of_case, size_t report)
{
    plot_point p = { 0, 0, INFINITY, -INFINITY };

    for (size_t s = 0; s < e->seeds; s++) {
        const json_t *round = json_array_get(e->trials[of_case][s].rounds, report);
        const double y = claim_field(round, e->claim->plot_y);

        p.x += claim_field(round, e->claim->plot_x) / (double)e->seeds;
        p.y += y / (double)e->seeds;
        p.low = fmin(p.low, y);
        p.high = fmax(p.high, y);
    }
    return p;
}

static void
draw_curves(drawing *d, const claim_experiment *e)
{
    const claim *c = e->claim;

    d->chart.style = PLOT_LINES;
    d->chart.x = (plot_axis){ c->plot_x, strcmp(c->plot_x, "round") != 0 };
    d->chart.y = (plot_axis){ c->plot_y, 1 };
    for (size_t i = 0; i < c->case_count; i++) {
        const size_t reports = json_array_size(e->trials[i][0].rounds);
        size_t count = 0;

        for (size_t k = 0; k < reports; k += reports / POINTS_MOST + 1)
            d->points[i][count++] = mean_point(e, i, k);
        if (count > 0)
            d->series[d->chart.count++] = (plot_series){ c->cases[i].label, d->points[i], count };
    }
}

static void
draw_bars(drawing *d, const claim_experiment *e)
{
    const claim *c = e->claim;
    const claim_formula *first = c->formulas;

    d->chart.style = PLOT_BARS;
    d->chart.x = (plot_axis){ first->text, 0 };
    d->chart.y = (plot_axis){ "", 0 };
    for (const claim_term *t = first->terms; t < first->terms + first->count; t++) {
        const size_t i = t->of_case, m = t->measure, bar = d->chart.count;

        if (!isnan(t->number))
            continue;
        snprintf(d->labels[bar], sizeof d->labels[bar], "%s.%s", c->cases[i].label, c->measures[m].label);
        d->points[bar][0] = (plot_point){ (double)bar, e->mean.of[i][m], e->low.of[i][m], e->high.of[i][m] };
        d->series[d->chart.count++] = (plot_series){ d->labels[bar], d->points[bar], 1 };
    }
}

p2p_status
claim_plot(const claim_experiment *e, const char *folder)
{
    drawing d = { .chart = { .title = e->claim->name, .series = d.series } };
    char path[2 * CLAIM_PATH_SIZE];

    if (e->claim->plot_x != NULL)
        draw_curves(&d, e);
    if (d.chart.count == 0)
        draw_bars(&d, e);
    snprintf(path, sizeof path, "%s/%s.svg", folder, e->claim->name);
    return plot_write(&d.chart, path);
}
