/*
 * sketched-ams: AMSGrad on count sketches, whose size does not depend on d. All nodes choose the same k entries.
 *
 *     averaging=gradient     m_i = b m_i + (1 - b) g_i;  p_i = m_i + (lr_before / lr) e_i;  S(p_i), S(g_i) are summed
 *                            h = U(mean S(g_i));  v = b2 v + (1 - b2) h^2;  top = max(top, v)
 *                            I = k largest |U(mean S(p_i))| / sqrt(top);  x_I -= lr mean p_i[I] / sqrt(top_I)
 *     averaging=parameter    m_i, v_i, top_i of g_i;  p_i = lr m_i / sqrt(top_i) + e_i;  S(p_i) are summed
 *                            I = k largest |U(mean S(p_i))|;  x_I -= mean p_i[I]
 *     both                   e_i = p_i, 0 on I
 *
 * U takes the mean over the rows of the sketch, or the median with hashes=fixed. Fixed hash functions can hide an
 * entry in every round, so that its e grows without bound. v and top start at eps. A first all-reduce adds the
 * sketches, and a second one adds the k numbers p_i[I].
 *
 * A sketch of a short vector is either longer than the vector or too noisy. The nodes then average their gradients
 * without compression, and all compute the same update with S = U = identity.
 *
 * Xian, Huang, Huang, ICDM 2022, arXiv:2210.07454.
 */
#include "core/method/parallel/optimiser.h"

#include <math.h>
#include <stdio.h>

enum { GRADIENT, PARAMETER };
enum { SAVING = 5 /* d over the automatic size of the sketches */, COLUMNS_MIN = 32 };

typedef struct {
    p2p_method_options common;
    double beta, beta2, eps;
    p2p_count k;
    int64_t rows, cols, averaging, fixed;

    p2p_collective *of_p, *of_g, *of_values; /* without sketches there is only of_g */
    p2p_vec m, v, top, e;
    p2p_vec p, score, values; /* scratch; values is p_i[I] */
    uint32_t *chosen;         /* I */
    void *work;
    double before; /* step size of the last round of this node, or 0 */
} sketched;

/* ---- a round */

static void
compute_p(sketched *self, const p2p_method_context *m)
{
    if (self->averaging == GRADIENT) {
        const double ratio = self->before > 0 && m->step > 0 ? self->before / m->step : 1;

        p2p_vec_axpby(self->m, 1 - self->beta, p2p_view_of(m->g), self->beta);
        p2p_vec_combine(self->p, 1, p2p_view_of(self->m), ratio, p2p_view_of(self->e));
    } else {
        p2p_map(P2P_MAP_MOMENTS, self->m,
                (p2p_operands){ .a = self->beta, .b = self->beta2, .x = p2p_view_of(m->g), .w = self->v });
        p2p_map(P2P_MAP_MAX, self->top, (p2p_operands){ .a = 1, .x = p2p_view_of(self->v) });
        p2p_map(P2P_MAP_OVER_ROOT, self->p,
                (p2p_operands){ .a = m->step, .x = p2p_view_of(self->m), .b = 1, .y = p2p_view_of(self->top) });
        p2p_vec_axpy(self->p, 1, p2p_view_of(self->e));
    }
}

static p2p_status
send_sketches(void *instance, p2p_method_context *m)
{
    sketched *self = instance;

    if (self->cols > 0) {
        compute_p(self, m);
        P2P_TRY(p2p_collective_send(m, self->of_p, p2p_view_of(self->p)));
    }
    if (self->of_g == NULL)
        return P2P_OK;
    return p2p_collective_send(m, self->of_g, p2p_view_of(m->g));
}

static p2p_status
send_values(void *instance, p2p_method_context *m)
{
    sketched *self = instance;

    for (size_t i = 0; i < self->values.dim; i++)
        p2p_vec_set(self->values, i, p2p_vec_get(p2p_view_of(self->p), self->chosen[i]));
    return self->cols > 0 ? p2p_collective_send(m, self->of_values, p2p_view_of(self->values)) : P2P_OK;
}

/* Updates x on the chosen entries I, and keeps the other entries of p as the error e. */
static p2p_status
update(void *instance, p2p_method_context *m)
{
    sketched *self = instance;

    if (self->cols > 0)
        P2P_TRY(p2p_collective_receive(m, self->of_values, self->values));
    p2p_vec_copy(self->e, p2p_view_of(self->p));
    for (size_t i = 0; i < self->values.dim; i++) {
        const size_t j = self->chosen[i];
        double by = p2p_vec_get(p2p_view_of(self->values), i);

        if (self->averaging == GRADIENT)
            by *= m->step / sqrt(p2p_vec_get(p2p_view_of(self->top), j));
        p2p_vec_set(m->x, j, p2p_vec_get(p2p_view_of(m->x), j) - by);
        p2p_vec_set(self->e, j, 0);
    }
    self->before = m->step;
    return P2P_OK;
}

/* ---- automatic parameters */

/* Returns 0 if the vector is too short for a sketch. */
static int64_t
automatic_columns(const sketched *self, size_t d, size_t k)
{
    const size_t most = d / (SAVING * (size_t)self->rows * (self->averaging == GRADIENT ? 2 : 1));

    if (most < COLUMNS_MIN || k + d / SAVING >= d)
        return 0;
    return (int64_t)fmin((double)most, fmax(COLUMNS_MIN, 4 * (double)k));
}

static p2p_status
choose_entries(void *instance, p2p_method_context *m)
{
    sketched *self = instance;

    if (self->cols > 0)
        P2P_TRY(p2p_collective_receive(m, self->of_p, self->score));
    if (self->of_g != NULL)
        P2P_TRY(p2p_collective_receive(m, self->of_g, m->g));
    if (self->cols == 0) {
        compute_p(self, m);
        p2p_vec_copy(self->score, p2p_view_of(self->p));
    }
    if (self->averaging == GRADIENT) {
        p2p_map(P2P_MAP_SECOND_MOMENT, self->v, (p2p_operands){ .b = self->beta2, .x = p2p_view_of(m->g) });
        p2p_map(P2P_MAP_MAX, self->top, (p2p_operands){ .a = 1, .x = p2p_view_of(self->v) });
        p2p_map(P2P_MAP_OVER_ROOT, self->score,
                (p2p_operands){ .a = 1, .x = p2p_view_of(self->score), .b = 1, .y = p2p_view_of(self->top) });
    }
    p2p_largest(self->score, self->values.dim, self->chosen, self->work);
    return P2P_OK;
}

/* ---- start */

/* Both sketches have the same hash functions. */
static p2p_status
open_sums(sketched *self, p2p_method_context *m, size_t k)
{
    char spec[96];

    if (self->cols == 0) {
        if (m->setting->rank == 0)
            p2p_method_warn(
                m,
                "method \"sketched-ams\": sketching would not save traffic for %zu of %zu entries, so gradients "
                "are sent without compression; set cols to use sketches",
                k, m->setting->dim);
        return p2pi_open_sum(m, &self->of_g, "identity", 0, 0);
    }
    snprintf(spec, sizeof spec, "sketch:rows=%d,cols=%zu,k=%s", (int)self->rows, (size_t)self->cols,
             self->fixed ? "100%" : "0");
    P2P_TRY(p2pi_open_sum(m, &self->of_p, spec, 0, 0));
    if (self->averaging == GRADIENT)
        P2P_TRY(p2pi_open_sum(m, &self->of_g, spec, 0, 0));
    return p2pi_open_sum(m, &self->of_values, "identity", k, 0);
}

static p2p_status
sketched_start(void *instance, p2p_method_context *m)
{
    sketched *self = instance;
    const size_t k = p2p_count_of(self->k, m->setting->dim);
    p2p_keeping keeping;

    p2pi_normalises(m);
    if (self->cols == 0)
        self->cols = automatic_columns(self, m->setting->dim, k);
    keeping = self->cols > 0 ? P2P_STATE_LOCAL : P2P_STATE_REPLICATED;
    P2P_TRY(p2p_state_vector(m, "m", keeping, 0, &self->m));
    P2P_TRY(p2p_state_vector(m, "v", P2P_STATE_REPLICATED, 0, &self->v));
    P2P_TRY(p2p_state_vector(m, "top", P2P_STATE_REPLICATED, 0, &self->top));
    P2P_TRY(p2p_state_vector(m, "e", keeping, 0, &self->e));
    P2P_TRY(p2p_state_scalar(m, "before", keeping, &self->before));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->p));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->score));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, k, &self->values));
    p2p_vec_fill(self->v, self->eps);
    p2p_vec_fill(self->top, self->eps);
    self->chosen = p2p_method_alloc(m, k * sizeof *self->chosen);
    self->work = p2p_method_alloc(m, p2p_largest_work(m->setting->dim));
    return self->chosen != NULL && self->work != NULL ? open_sums(self, m, k) : P2P_ENOMEM;
}

/* ---- the tables */

static const p2p_stage stages[] = { { p2pi_at_x, send_sketches, NULL, choose_entries },
                                    { NULL, send_values, NULL, update } };

static const p2p_option sketched_options[] = {
    P2PI_POSITIVE("step|lr", "1e-3", "step size", p2p_method_options, step),
    P2PI_CHOICE("averaging", "gradient", "gradient|parameter",
                "sketched vector: the momentum (gradient), or the update (parameter)", sketched, averaging),
    P2PI_COUNT("k", "10%", "number or percentage of the entries that are updated", sketched, k),
    P2PI_INT("rows", "3", "1", "64", "number of hash functions", sketched, rows),
    P2PI_INT("cols", "0", "0", "1e9", "cells per row; 0: 4 k, but at most d/5 over all sketches", sketched, cols),
    P2PI_CHOICE("hashes", "fresh", "fresh|fixed", "fresh: new hash functions in each round", sketched, fixed),
    P2PI_REAL("beta|beta1|b1", "0.9", "0", "1)", "momentum", sketched, beta),
    P2PI_REAL("beta2|b2", "0.999", "0", "1)", "decay of the second moment", sketched, beta2),
    P2PI_POSITIVE("eps", "1e-8", "initial second moment", sketched, eps),
    P2PI_OPTIONS_SCHEDULE,
    P2PI_END
};

P2PI_METHOD(sketched_ams, sketched, of_p, "sketched-ams", "AMSGrad on an all-reduce of count sketches",
            "arXiv:2210.07454", sketched_options, .start = sketched_start, P2PI_STAGES(stages), .compressor = "auto");
