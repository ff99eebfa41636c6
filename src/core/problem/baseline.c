#include "core/problem/baseline.h"

#include "core/problem/problems.h"

#include <math.h>
#include <p2popt/verdict.h>
#include <stdlib.h>
#include <string.h>

/* The search for the best constant. These numbers are tuned; the benchmark is not recorded. */
enum { TRIALS = 30 };
static const double growth = 2, shrinkage = 4; /* of the step size, after a good and after a bad trial */

typedef struct {
    p2p_vec x, trial, g; /* in the type of the problems */
} search_points;

/* Returns the mean value with the regulariser, or NaN if a part has no value. */
static double
value_at(const p2pi_baseline *self, p2p_vec x)
{
    double mean = 0, part;

    for (size_t i = 0; i < self->count; i++) {
        if (p2p_problem_value(self->parts[i], p2p_view_of(x), NULL, 0, &part) != P2P_OK)
            return NAN;
        mean += part / self->weight;
    }
    return p2p_problem_regulariser(self->parts[0], p2p_view_of(x), &part) == P2P_OK ? mean + part : NAN;
}

static p2p_vec
entries_of(p2p_vec v, const p2p_layer *layer)
{
    return (p2p_vec){ (char *)v.data + layer->offset * p2p_dtype_size(v.type), layer->rows, v.type };
}

/* trial = x, with one step against the mean gradient in the entries of this layer. */
static p2p_status
step_along(const p2pi_baseline *self, const search_points *v, const p2p_layer *layer, double step)
{
    p2p_vec_copy(v->trial, p2p_view_of(v->x));
    for (size_t i = 0; i < self->count; i++) {
        P2P_TRY(p2p_problem_grad(self->parts[i], p2p_view_of(v->x), NULL, 0, v->g));
        p2p_vec_axpy(entries_of(v->trial, layer), -step / self->weight, p2p_view_of(entries_of(v->g, layer)));
    }
    return P2P_OK;
}

/* Descend along the intercepts of a linear model, whose other entries stay as in x. Returns the least value. */
static double
best_constant(const p2pi_baseline *self, const search_points *v, double value)
{
    const p2p_problem *first = self->parts[0];
    const p2p_layer *last = &first->layers[first->layer_count - 1];
    double step = 1;

    if (strcmp(last->name, "intercept") != 0)
        return value;
    for (int trial = 0; trial < TRIALS && step_along(self, v, last, step) == P2P_OK; trial++) {
        const double next = value_at(self, v->trial);

        if (next < value) {
            p2p_vec_copy(v->x, p2p_view_of(v->trial));
            value = next;
            step *= growth;
        } else {
            step /= shrinkage;
        }
    }
    return value;
}

static int
compare(const p2pi_baseline *self, const search_points *v, double value, bool tries_constant)
{
    if (p2p_problem_start(self->parts[0], v->x) != P2P_OK)
        return 0;
    const double at_start = value_at(self, v->x);

    if (value >= at_start)
        return P2P_LIKE_START;
    return tries_constant && value >= best_constant(self, v, at_start) ? P2P_LIKE_CONSTANT : 0;
}

int
p2pi_baseline_no_better(const p2pi_baseline *self, double value, bool tries_constant)
{
    const p2p_problem *first = self->parts[0];
    const size_t dim = first->dim;
    double *memory = p2pi_problem_starts_apart(first) ? NULL : calloc(3 * dim, sizeof *memory);

    if (memory == NULL)
        return 0;
    const search_points v = { .x = { memory, dim, first->type },
                              .trial = { memory + dim, dim, first->type },
                              .g = { memory + 2 * dim, dim, first->type } };
    const int no_better = compare(self, &v, value, tries_constant);

    free(memory);
    return no_better;
}
