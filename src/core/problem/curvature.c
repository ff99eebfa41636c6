/* Second-order information: Hessians, Hessian-vector products, and matrices that bound the Hessian. */
#include "core/problem/call_checks.h"

#include "core/base/fail.h"

#include <p2popt/internal/problem_details.h>
#include <stdlib.h>
#include <string.h>

enum { HESSIAN_ROWS_MAX = 4096 }; /* such a matrix of doubles has 128 MiB */

double *
p2pi_problem_hessian_work(p2p_problem *self, size_t entries)
{
    if (self->hessian_work == NULL)
        self->hessian_work = p2pi_arena_array(self->arena, entries, sizeof *self->hessian_work);
    return self->hessian_work;
}

/* Build the Hessian of a built-in problem that only has products: H e_k is column k. */
static p2p_status
hessian_by_columns(p2p_problem *self, const double *x, double *hessian)
{
    const size_t d = self->dim;
    double *unit = p2pi_problem_hessian_work(self, 2 * d), *column = unit + d;

    if (unit == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < d; k++) {
        unit[k] = 1;
        self->vt->hvp(self, x, unit, column);
        unit[k] = 0;
        for (size_t i = 0; i < d; i++)
            hessian[i * d + k] = column[i];
    }
    return P2P_OK;
}

/*
 * Build the Hessian of a user-defined problem from Hessian-vector products in the node's element type. A dry run must
 * not call the application (`muted`), so it uses the identity.
 */
static p2p_status
user_problem_hessian(p2p_problem *self, p2p_view x, double *hessian)
{
    const size_t d = self->dim;
    double *work = p2pi_problem_hessian_work(self, 2 * d);
    p2p_status st = P2P_OK;

    if (work == NULL)
        return P2P_ENOMEM;
    for (size_t k = 0; k < d && st == P2P_OK; k++) {
        const p2p_vec unit = { work, d, self->type }, column = { work + d, d, self->type };

        p2p_vec_set(unit, k, 1);
        if (self->muted)
            p2p_vec_copy(column, p2p_view_of(unit));
        else
            st = p2p_problem_hvp(self, x, p2p_view_of(unit), column);
        p2p_vec_set(unit, k, 0);
        for (size_t i = 0; i < d; i++)
            hessian[i * d + k] = p2p_vec_get(p2p_view_of(column), i);
    }
    return st;
}

p2p_status
p2p_problem_hessian(p2p_problem *self, p2p_view x, double *hessian)
{
    const size_t most = HESSIAN_ROWS_MAX;

    P2P_TRY(p2pi_call_shape(self, "x", x.dim, x.type));
    if (self->vt == NULL && self->user.hvp == NULL)
        return p2pi_call_lacks(self, "Hessian: expected a problem that implements hvp");
    if (self->vt != NULL && self->vt->hessian == NULL && self->vt->hvp == NULL)
        return p2pi_call_lacks(self, "Hessian");
    if (self->dim > most)
        return p2p_fail(P2P_ENOTSUP, "problem \"%s\": a Hessian of %zu x %zu: expected at most %zu", self->spec,
                        self->dim, self->dim, most);
    if (self->vt == NULL)
        return user_problem_hessian(self, x, hessian);
    memset(hessian, 0, self->dim * self->dim * sizeof *hessian);
    if (self->vt->hessian != NULL)
        P2P_TRY(self->vt->hessian(self, p2pi_call_entries(x, self->x), hessian));
    else
        P2P_TRY(hessian_by_columns(self, p2pi_call_entries(x, self->x), hessian));
    if (self->weight != 1)
        p2p_vec_scale((p2p_vec){ hessian, self->dim * self->dim, P2P_F64 }, self->weight);
    return P2P_OK;
}

p2p_status
p2p_problem_smoothness_matrix(p2p_problem *self, double *matrix)
{
    const size_t entries = self->dim * self->dim;

    if (self->vt == NULL || self->vt->smoothness_matrix == NULL)
        return p2pi_call_lacks(self, "smoothness matrix");
    memset(matrix, 0, entries * sizeof *matrix);
    P2P_TRY(self->vt->smoothness_matrix(self, NULL, matrix));
    p2p_vec_scale((p2p_vec){ matrix, entries, P2P_F64 }, self->weight);
    return P2P_OK;
}

double
p2pi_problem_diagonal(const p2p_problem *self)
{
    return self->smoothness * (self->diagonal_share > 0 ? fmin(1, self->diagonal_share) : 1);
}

p2p_status
p2pi_problem_scaled_constants(p2p_problem *self, const p2pi_scales *scales, double *smoothness, double *diagonal)
{
    P2P_TRY(self->vt->scaled_constants(self, scales, smoothness, diagonal));
    *smoothness *= self->weight;
    *diagonal *= self->weight;
    return P2P_OK;
}

p2p_status
p2p_problem_sample_smoothness(p2p_problem *self, double *each)
{
    if (self->vt == NULL || self->vt->sample_smoothness == NULL)
        return p2pi_call_lacks(self, "smoothness constants of samples");
    self->vt->sample_smoothness(self, NULL, each);
    p2p_vec_scale((p2p_vec){ each, self->samples, P2P_F64 }, self->weight);
    return P2P_OK;
}

/*
 * A minibatch can be steeper than the whole shard, so a step size of 1 / L could diverge. This function raises L to L
 * + (L_sample - L) / batch. The theory takes the largest constant of a sample as L_sample. Their mean, weighted by
 * themselves, depends less on a single outlier.
 */
p2p_status
p2pi_problem_batch_smoothness(p2p_problem *self, size_t batch, const p2pi_scales *scales, double *smoothness)
{
    double *each, sum = 0, squares = 0;

    if (batch == 0 || batch >= self->samples || self->vt == NULL || self->vt->sample_smoothness == NULL)
        return P2P_OK;
    if ((each = calloc(self->samples, sizeof *each)) == NULL)
        return p2pi_fail_memory("problem", self->samples * sizeof *each);
    self->vt->sample_smoothness(self, scales != NULL ? scales->factors : NULL, each);
    for (size_t j = 0; j < self->samples; j++) {
        sum += each[j];
        squares += each[j] * each[j];
    }
    free(each);
    if (sum > 0)
        *smoothness += fmax(0, self->weight * squares / sum - *smoothness) / (double)batch;
    return P2P_OK;
}

p2p_status
p2p_problem_hvp(p2p_problem *self, p2p_view x, p2p_view v, p2p_vec h)
{
    double *computed, *scratch = NULL;

    P2P_TRY(p2pi_call_shape(self, "x", x.dim, x.type));
    P2P_TRY(p2pi_call_shape(self, "v", v.dim, v.type));
    P2P_TRY(p2pi_call_shape(self, "h", h.dim, h.type));
    if (self->vt == NULL && self->user.hvp != NULL) {
        P2P_TRY(P2PI_CALL_USER(self, hvp, x, v, h));
        return p2pi_call_finite(self, "the Hessian product", x, p2p_view_of(h));
    }
    if (self->vt == NULL || self->vt->hvp == NULL)
        return p2pi_call_lacks(self, "Hessian product");
    if (self->type == P2P_F32 && (scratch = malloc(self->dim * sizeof *scratch)) == NULL)
        return p2pi_fail_memory("problem", self->dim * sizeof *scratch);
    computed = p2pi_call_buffer(h, self->g);
    self->vt->hvp(self, p2pi_call_entries(x, self->x), p2pi_call_entries(v, scratch), computed);
    p2pi_call_deliver(self, h, computed);
    free(scratch);
    return p2pi_call_finite(self, "the Hessian product", x, p2p_view_of(h));
}
