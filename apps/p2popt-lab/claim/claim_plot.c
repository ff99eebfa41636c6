/* Plots the results of an experiment. */
#include "claim/claim_plot.h"

#include "common/plot.h"

#include <math.h>
#include <string.h>

typedef struct {
    plot_chart chart;
    plot_series series[CLAIM_ITEMS];
    plot_point points[CLAIM_ITEMS][CONTEST_POINTS_MAX];
    char labels[CLAIM_ITEMS][128];
} claim_drawing;

static_assert(CLAIM_TERMS <= CLAIM_ITEMS, "each term may be a series");

static void
draw_curves(claim_drawing *d, const claim_experiment *e)
{
    const claim *c = e->claim;

    d->chart.style = PLOT_LINES;
    d->chart.x = (plot_axis){ c->plot_x, strcmp(c->plot_x, "round") != 0 };
    d->chart.y = (plot_axis){ c->plot_y, strstr(c->plot_y, "accuracy") == NULL };
    for (size_t i = 0; i < c->case_count; i++) {
        const size_t count = contest_curve(&e->contest, i, c->plot_x, c->plot_y, d->points[i]);

        if (count > 0)
            d->series[d->chart.count++] = (plot_series){ c->cases[i].label, d->points[i], count };
    }
}

static void
draw_bars(claim_drawing *d, const claim_experiment *e)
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
        const p2p_median value = claim_experiment_median(e, i, m);

        snprintf(d->labels[bar], sizeof d->labels[bar], "%s.%s", c->cases[i].label, c->measures[m].label);
        d->points[bar][0] = (plot_point){ .x = (double)bar, .y = value.median, .low = value.low, .high = value.high };
        d->series[d->chart.count++] = (plot_series){ d->labels[bar], d->points[bar], 1 };
    }
}

p2p_status
claim_plot(const claim_experiment *e, const char *folder)
{
    claim_drawing d = { .chart = { .title = e->claim->name, .series = d.series } };
    char path[2 * CLAIM_PATH_SIZE];

    if (e->claim->plot_x != NULL)
        draw_curves(&d, e);
    if (d.chart.count == 0)
        draw_bars(&d, e);
    snprintf(path, sizeof path, "%s/%s.svg", folder, e->claim->name);
    p2p_save save = { 0 };

    return p2p_save_finish(&save, plot_save(&d.chart, &save, path));
}
