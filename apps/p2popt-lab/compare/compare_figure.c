/* Plots the results of a comparison: each method's median curve, with its confidence interval as a band. */
#include "compare/compare_figure.h"

#include <limits.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    const char *field;
    plot_axis axis;
    bool is_cost; /* it grows with the rounds */
} quantity;

static const quantity quantities[] = {
    { "round", { "Rounds", false }, true },
    { "seconds", { "Time (s)", false }, true },
    { "bits_per_node", { "Payload per node (bits)", false }, true },
    { "nominal_bits_per_node", { "Nominal payload per node (bits)", false }, true },
    { "bytes_per_node", { "Traffic per node (bytes)", false }, true },
    { "gap", { "Suboptimality", true }, false },
    { "optimality", { "Bound on the suboptimality", true }, false },
    { "consensus_distance", { "Consensus distance", true }, false },
    { "objective", { "Loss", false }, false },
    { "accuracy", { "Accuracy", false }, false },
    { "validation_loss", { "Validation loss", false }, false },
    { "validation_accuracy", { "Validation accuracy", false }, false },
};

typedef struct {
    plot_chart chart;
    plot_series series[CONTESTANTS_MAX];
    plot_point points[CONTESTANTS_MAX][CONTEST_POINTS_MAX];
} drawing;

static quantity
quantity_of(const char *field)
{
    for (size_t i = 0; i < sizeof quantities / sizeof *quantities; i++)
        if (strcmp(field, quantities[i].field) == 0)
            return quantities[i];
    return (quantity){ field, { field, 0 }, 0 };
}

/* The field or the trigger of the measure that is a cost, or that is none. The rounds have their own figure. */
static quantity
choose(const compare_study *study, bool is_cost)
{
    const char *const fields[] = { study->measure.field, study->measure.trigger };

    for (size_t i = 0; i < 2 && fields[i] != NULL; i++)
        if (quantity_of(fields[i]).is_cost == is_cost && strcmp(fields[i], "round") != 0 &&
            !isnan(trial_reported(contest_outcome(&study->contest, 0, 0), 0, fields[i])))
            return quantity_of(fields[i]);
    return quantity_of(is_cost ? "bits_per_node" : "objective");
}

/* The control has one result, which becomes a level across the curves of the methods. */
static void
level_control(drawing *d, size_t control)
{
    double least = INFINITY, most = -INFINITY;
    plot_point *level = d->points[control];

    if (d->series[control].count == 0)
        return;
    for (const plot_series *s = d->series; s < d->series + control; s++)
        for (const plot_point *p = s->points; p < s->points + s->count; p++)
            if (plot_shows(&d->chart, p)) {
                least = fmin(least, p->x);
                most = fmax(most, p->x);
            }
    level[0] = level[1] = level[d->series[control].count - 1];
    level[0].x = least;
    level[1].x = most;
    d->series[control].count = 2;
}

static p2p_status
add_figure(drawing *d, const compare_study *study, quantity x, p2p_save *save, const char *folder, const char *name)
{
    static const char *const suffixes[] = { "pdf", "svg" };
    const contest *c = &study->contest;
    const quantity y = choose(study, false);

    d->chart = (plot_chart){
        .title = "", .style = PLOT_LINES, .x = x.axis, .y = y.axis, .series = d->series, .count = c->count
    };
    for (size_t i = 0; i < c->count; i++)
        d->series[i] =
            (plot_series){ study->labels[i], d->points[i], contest_curve(c, i, x.field, y.field, d->points[i]) };
    if (study->request->method_count < c->count)
        level_control(d, c->count - 1);
    for (size_t k = 0; k < 2; k++) {
        char path[PATH_MAX];

        snprintf(path, sizeof path, "%s/%s.%s", folder, name, suffixes[k]);
        P2P_TRY(plot_save(&d->chart, save, path));
    }
    return P2P_OK;
}

p2p_status
compare_save_figures(const compare_study *study, p2p_save *save, const char *folder)
{
    drawing *d = malloc(sizeof *d);
    p2p_status st = d != NULL ? add_figure(d, study, quantity_of("round"), save, folder, "rounds")
                              : p2p_fail(P2P_ENOMEM, "no memory for a plot");

    if (st == P2P_OK)
        st = add_figure(d, study, choose(study, true), save, folder, "cost");
    free(d);
    return st;
}
