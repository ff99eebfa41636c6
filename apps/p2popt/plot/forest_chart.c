#include "plot/forest_chart.h"

#include "run/model_output.h"

#include <stdio.h>
#include <stdlib.h>

static p2p_status
fill(forest_chart *self, const p2p_statistics *table)
{
    const size_t first = table->has_intercept != 0, count = table->term_count - first;

    self->series = calloc(count, sizeof *self->series);
    self->points = calloc(count, sizeof *self->points);
    self->names = calloc(count, sizeof *self->names);
    if (self->series == NULL || self->points == NULL || self->names == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu terms", count);
    for (size_t i = 0; i < count; i++) {
        const p2p_term *t = &table->terms[first + i];

        self->points[i] = table->ratio != NULL ? (plot_point){ t->ratio, 0, t->ratio_low, t->ratio_high }
                                               : (plot_point){ t->estimate, 0, t->low, t->high };
        snprintf(self->names[i].s, sizeof self->names[i].s, "%.200s%s", t->name,
                 t->is_reference ? " (reference)" : "");
        self->series[i] = (plot_series){ self->names[i].s, &self->points[i], 1 };
    }
    snprintf(self->label, sizeof self->label, "%.40s%s", table->ratio != NULL ? table->ratio : "estimate",
             table->note == NULL ? " with 95 % interval" : "");
    self->chart.style = PLOT_FOREST;
    self->chart.x = (plot_axis){ self->label, table->ratio != NULL };
    self->chart.y = (plot_axis){ "term", 0 };
    self->chart.series = self->series;
    self->chart.count = count;
    return P2P_OK;
}

p2p_status
forest_chart_read(forest_chart *self, const char *path)
{
    const p2p_statistics *table;
    p2p_status st;

    if ((st = p2p_model_read(&self->model, model_file(path))) != P2P_OK)
        return st;
    if ((table = p2p_model_statistics(self->model)) == NULL || table->term_count <= (table->has_intercept != 0))
        return p2p_fail(
            P2P_EINVAL,
            "%s has no table of coefficients: expected a linear, logistic, Poisson or Cox regression on a "
            "table",
            path);
    return fill(self, table);
}

void
forest_chart_clear(forest_chart *self)
{
    free(self->series);
    free(self->points);
    free(self->names);
    p2p_model_destroy(&self->model);
}
