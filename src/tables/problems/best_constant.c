/*
 * The best constant prediction (the null model), in which only the output intercepts are nonzero (best_constant.h).
 */
#include "tables/problems/best_constant.h"

#include "tables/problems/column_scales.h"

#include <math.h>

/* A class without rows gets this share, so that its logit is finite. */
static const double SHARE_MIN = 1e-6;

/* Sets self->for_sgd to the column scaling plus an origin for the `count` output intercepts. *origin starts as zeros,
 * and the caller fills it with the best constant. */
static p2p_status
make_scales(p2p_problem *self, size_t count, double **origin)
{
    const p2pi_scales *of_columns = p2pi_problem_best_scales(self);
    p2pi_scales *scales = p2pi_arena_take(self->arena, sizeof *scales);

    *origin = p2pi_arena_array(self->arena, count, sizeof **origin);
    if (scales == NULL || *origin == NULL)
        return P2P_ENOMEM;
    *scales = of_columns != NULL ? *of_columns : (p2pi_scales){ .first = self->dim };
    scales->origin = *origin;
    scales->origin_count = count;
    self->for_sgd = scales;
    return P2P_OK;
}

p2p_status
p2pi_best_constant_set(p2p_problem *self, double intercept)
{
    double *origin;

    if (!p2pi_knows_all_rows(self) || !isfinite(intercept))
        return P2P_OK;
    P2P_TRY(make_scales(self, 1, &origin));
    *origin = intercept;
    return P2P_OK;
}

/* The logits add up to 0, like those of a run that begins at 0. */
p2p_status
p2pi_best_constant_of_classes(p2p_problem *self, size_t classes)
{
    const p2p_data *data = self->data;
    double *logits, scale, shift, mean = 0;

    if (!p2pi_knows_all_rows(self))
        return P2P_OK;
    P2P_TRY(make_scales(self, classes, &logits));
    if (data->whole->class_shares == NULL || p2pi_classes_numbers(&data->classes, &classes, &scale, &shift) != P2P_OK)
        return P2P_OK;
    for (size_t k = 0; k < data->schema.class_count; k++) {
        const double place = data->schema.classes[k] * scale + shift;

        if (place >= 0 && place < (double)classes)
            logits[(size_t)place] = data->whole->class_shares[k];
    }
    for (size_t k = 0; k < classes; k++) {
        logits[k] = log(fmax(logits[k], SHARE_MIN));
        mean += logits[k] / (double)classes;
    }
    for (size_t k = 0; k < classes; k++)
        logits[k] -= mean;
    return P2P_OK;
}
