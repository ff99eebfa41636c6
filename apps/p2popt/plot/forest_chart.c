#include "plot/forest_chart.h"

#include "run/model_output.h"

#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The three numbers have the same decimals. These show two digits of the width of the interval, and a small ratio. */
static p2p_text
estimate_text(const plot_point *p, bool is_ratio)
{
    const double width = isnan(p->low) ? fabs(p->x - is_ratio) / 10 : p->high - p->low;
    const double unit = is_ratio ? fmin(fmin(width, 0.5), fmin(p->low, p->x) * 10) : width;
    const int decimals = (int)fmax(1 - floor(log10(fmax(unit, 1e-99))), 0);
    const bool has_few_decimals = decimals <= 6 || (is_ratio && p->x > 0.5 && decimals <= 15);
    const bool is_plain = has_few_decimals && !(fmax(fabs(p->x), fmax(p->high, -p->low)) > 1e7);
    const int digits = is_plain ? decimals : 3;
    p2p_text out;

    if (isnan(p->x))
        return (p2p_text){ "no estimate" };
    snprintf(out.s, sizeof out.s, is_plain ? "%.*f (%.*f to %.*f)" : "%.*g (%.*g to %.*g)", digits, p->x, digits,
             p->low, digits, p->high);
    if (isnan(p->low))
        *strchr(out.s, ' ') = '\0';
    return out;
}

static p2p_status
fill(forest_chart *self, const p2p_statistics *table)
{
    const size_t first = table->has_intercept != 0, count = table->term_count - first;

    self->series = calloc(count, sizeof *self->series);
    self->points = calloc(count, sizeof *self->points);
    self->figures = calloc(count, sizeof *self->figures);
    if (self->series == NULL || self->points == NULL || self->figures == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu terms", count);
    for (size_t i = 0; i < count; i++) {
        const p2p_term *t = &table->terms[first + i];

        self->points[i] = table->ratio != NULL
                              ? (plot_point){ .x = t->ratio, .y = 0, .low = t->ratio_low, .high = t->ratio_high }
                              : (plot_point){ .x = t->estimate, .y = 0, .low = t->low, .high = t->high };
        self->figures[i] =
            t->is_reference ? (p2p_text){ "reference" } : estimate_text(&self->points[i], table->ratio != NULL);
        self->series[i] = (plot_series){ t->name, &self->points[i], 1 };
    }
    snprintf(self->label, sizeof self->label, "%.40s%s", table->ratio != NULL ? table->ratio : "estimate",
             table->note == NULL ? " with 95 % interval" : "");
    self->chart.style = PLOT_FOREST;
    self->chart.x = (plot_axis){ self->label, table->ratio != NULL };
    self->chart.y = (plot_axis){ "term", 0 };
    self->chart.series = self->series;
    self->chart.figures = self->figures;
    self->chart.count = count;
    return P2P_OK;
}

p2p_status
forest_chart_read(forest_chart *self, const char *path)
{
    const p2p_statistics *table;
    char models[PATH_MAX];

    snprintf(models, sizeof models, "%s/models", path);
    if (model_file(path) == path && access(models, F_OK) == 0)
        return p2p_fail(P2P_EINVAL, "%s has several models: expected one of them, as in %s/NAME", path, models);
    P2P_TRY(p2p_model_read(&self->model, model_file(path)));
    if ((table = p2p_model_statistics(self->model)) == NULL || table->term_count <= (table->has_intercept != 0))
        return p2p_fail(
            P2P_EINVAL,
            "%s has no table of coefficients: expected a linear, logistic, Poisson or Cox regression on a data set",
            path);
    return fill(self, table);
}

void
forest_chart_clear(forest_chart *self)
{
    free(self->series);
    free(self->points);
    free(self->figures);
    p2p_model_destroy(&self->model);
}
