/* The summaries of a validation across sites (src/validation). */
#include "base/fail.h"
#include "node/tables/tables_state.h"
#include "validation/held_out.h"

#include <p2popt/unstable/validation.h>
#include <stdlib.h>

/* ---- folds */

static size_t
count_folds(void *owner)
{
    p2pi_tables *self = owner;

    return self->validation.folds != NULL ? p2pi_cross_validation_count(self->validation.folds) : 0;
}

static p2p_status
fill_folds(void *owner, double *share)
{
    p2pi_tables *self = owner;

    return p2pi_cross_validation_fill(self->validation.folds, share);
}

static p2p_status
use_folds(void *owner, const double *sums)
{
    p2pi_tables *self = owner;
    p2p_validation *result = &self->validation.result;
    const p2p_status st = p2pi_cross_validation_use(self->validation.folds, sums);

    if (st != P2P_OK || count_folds(self) > 0)
        return st;
    p2pi_cross_validation_result(self->validation.folds, result);
    p2pi_node_log(self->node, 2, "the cross-validation has chosen lambda=%g", result->lambda);
    return p2pi_loading_replace_problem(self, result->problem);
}

const p2pi_summary p2pi_tables_before_rounds[] = {
    { "cross-validation", count_folds, fill_folds, use_folds, 0, 0 },
    { 0 },
};

/* ---- held-out rows */

void
p2pi_tables_conclude(p2pi_tables *self, p2p_view model)
{
    self->validation.model = model;
}

/* The description decides this, because the limits of a site may leave it no held-out rows. */
static size_t
count_held_out(void *owner)
{
    p2pi_tables *self = owner;

    return self->validation.holds_out ? p2pi_held_out_count(self->loaded.problem) : 0;
}

/* The caller frees the result. NULL: P2P_ENOMEM. */
static double *
final_model(const p2pi_tables *self)
{
    const p2p_view x = self->validation.model;
    double *copy = malloc(x.dim * sizeof *copy);

    if (copy == NULL)
        p2pi_fail_memory("validation", x.dim * sizeof *copy);
    else
        p2p_vec_convert((p2p_vec){ copy, x.dim, P2P_F64 }, x);
    return copy;
}

static p2p_status
fill_held_out(void *owner, double *share)
{
    p2pi_tables *self = owner;
    double *x;
    p2p_status st;

    if (self->own_validation == NULL)
        return P2P_OK;
    if ((x = final_model(self)) == NULL)
        return P2P_ENOMEM;
    st = p2pi_held_out_share(self->own_validation, x, self->site.limits.level.rows, share);
    free(x);
    return st;
}

static p2p_status
use_held_out(void *owner, const double *sums)
{
    p2pi_tables *self = owner;
    double *x = final_model(self);
    const p2p_status st = x == NULL ? P2P_ENOMEM
                                    : p2pi_held_out_conclude(self->loaded.problem, x, sums, &self->validation.result,
                                                             self->validation.bins);

    free(x);
    return st;
}

const p2pi_summary p2pi_tables_after_rounds[] = {
    { "validation", count_held_out, fill_held_out, use_held_out, 1, 0 },
    { 0 },
};
