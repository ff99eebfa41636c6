/*
 * dcgd+, diana+ and adiana+ are variants of dqsgd, diana and adiana that compress in the basis of the worker's
 * smoothness matrix M_i, f_i(y) <= f_i(x) + g'(y - x) + (y - x)'M_i(y - x)/2:
 *
 *     M_i^1/2 C(M_i^-1/2 v)  instead of  C(v)
 *
 * In the norm of M_i, E||C(v) - v||^2 <= S_i ||v||^2. S = max S_i replaces omega L in the step size. It is much
 * smaller if the curvatures of the coordinates differ.
 *
 * M_i^1/2 is sent to the root in round 0, as d(d+1)/2 numbers. With smoothness=diagonal, a diagonal upper bound
 * replaces M_i, and d numbers are sent.
 *
 * Sources: Wang, Safaryan, Richtarik, NeurIPS 2022, arXiv:2106.03524; Safaryan, Hanzely, Richtarik, NeurIPS 2021,
 * arXiv:2102.07245.
 */
#include "catalogue/methods/parallel/smoothness_aware.h"
#include "core/method/matrices.h"

#include <p2popt/unstable/method_details.h>
#include <stdlib.h>

enum { DIM_MAX = 1024 };

/* Replace M by the diagonal matrix of the row sums of |M|, which is an upper bound. */
static void
dominate(size_t d, double *matrix)
{
    for (size_t i = 0; i < d; i++) {
        double *row = matrix + i * d, sum = 0;

        for (size_t k = 0; k < d; k++) {
            sum += fabs(row[k]);
            row[k] = 0;
        }
        row[i] = sum;
    }
}

static p2p_status
agree_on_error(p2pi_aware *self, p2p_method_context *m, const double *diagonal, double largest)
{
    const p2p_vector_shape shape = { .dim = m->setting->dim, .type = m->setting->type, .nodes = m->setting->nodes };
    p2p_compressor *compressor;

    P2P_TRY(p2p_compressor_new(&compressor, p2pi_up_spec(&self->base, m), &shape));
    self->excess = p2p_compressor_weighted_error(compressor, diagonal, largest, &self->omega);
    self->traits = p2p_compressor_constants_of(compressor)->traits;
    p2p_compressor_destroy(&compressor);
    P2P_TRY(p2p_method_agree_max(m, &self->excess));
    return p2p_method_agree_max(m, &self->omega);
}

/* matrix has space for four matrices and a vector. */
static p2p_status
start_in_basis(p2pi_aware *self, p2p_method_context *m, const p2pi_row *row, double *matrix)
{
    const size_t d = m->setting->dim, square = d * d;
    double *root = matrix + 2 * square, *inverse = root + square, *diagonal = inverse + square, largest;
    const p2p_basis basis = { .diagonal = self->diagonal != 0, .root = root, .inverse = inverse };
    p2p_status st;

    P2P_TRY(p2p_problem_smoothness_matrix(m->problem, matrix));
    if (self->diagonal)
        dominate(d, matrix);
    for (size_t j = 0; j < d; j++)
        diagonal[j] = matrix[j * d + j];
    largest = p2pi_symmetric_roots(d, matrix, matrix + square, root, inverse);
    self->base.opening.basis = &basis;
    st = p2pi_compose_start(&self->base, m, row);
    self->base.opening.basis = NULL;
    P2P_TRY(st);
    return agree_on_error(self, m, diagonal, largest);
}

p2p_status
p2pi_aware_start(p2pi_aware *self, p2p_method_context *m, const p2pi_row *row)
{
    const size_t d = m->setting->dim, bytes = (4 * d * d + d) * sizeof(double);
    p2p_status st;
    double *storage;

    P2P_TRY(p2pi_check_matrix_size(m, DIM_MAX));
    if ((storage = malloc(bytes)) == NULL)
        return p2p_fail(P2P_ENOMEM, "smoothness matrix: cannot allocate %zu bytes", bytes);
    self->step = self->base.common.step;
    self->lam = self->base.lam;
    self->base.opening.agreed_rate = &self->base.lam;
    st = start_in_basis(self, m, row, storage);
    free(storage);
    return st;
}

/*
 * Once the nodes have agreed on S (`excess`) and omega, restores the user's step and lam, and resolves `auto` again.
 */
p2p_status
p2pi_aware_agreed(void *instance, p2p_method_context *m)
{
    p2pi_aware *self = instance;

    self->base.common.step = self->step;
    self->base.lam = self->lam;
    return p2pi_choose_step(&self->base, m,
                            &(p2p_compressor_constants){ .traits = self->traits, .omega = self->omega });
}

/* ---- rows; adiana+ is in accelerated.c */

/*
 * Returns the step size times L. Exact gradients allow diana 2 / (L + mu) in the place of 1 / L: Horvath et al.,
 * arXiv:1904.05115.
 */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    p2pi_aware *self = instance;
    const bool diana = self->base.row.up == &p2pi_up_reference;
    const double L = at->smoothness, most = diana && at->batch == 0 ? fmin(1.9, 2 / (1 + at->convexity / L)) : 1;
    const double excess = (diana ? 6 : 2) * self->excess;

    p2pi_if_auto(&self->base.lam, 1 / (1 + p2pi_omega(c)));
    self->base.nu = 1;
    return L > 0 ? most / (1 + excess / (p2pi_independent_senders(c, (double)at->nodes) * L)) : 1;
}

static const p2pi_source source = { .agreed = p2pi_aware_agreed };
static const p2p_option dcgd_options[] = { P2PI_STEP, P2PI_SMOOTHNESS, P2PI_DOWN_MODE, P2PI_END };
static const p2p_option diana_options[] = { P2PI_STEP, P2PI_LAM("lam|alpha", "(0"), P2PI_SMOOTHNESS, P2PI_DOWN_MODE,
                                            P2PI_END };

#define ROW(id, name, help, options_, traits, uplink)                                                                \
    static p2p_status id##_start(void *instance, p2p_method_context *m)                                              \
    {                                                                                                                \
        static const p2pi_row row = { .options = options_,                                                           \
                                      .source = &source,                                                             \
                                      .up = uplink,                                                                  \
                                      .down = &p2pi_down_model,                                                      \
                                      P2PI_NEEDS_UNBIASED,                                                           \
                                      .choose = choose };                                                            \
        return p2pi_aware_start(instance, m, &row);                                                                  \
    }                                                                                                                \
    P2PI_COMPOSED(id, p2pi_aware, name, help, "arXiv:2106.03524", options_, (traits) | P2P_METHOD_SECOND_ORDER, NULL)

ROW(dcgd_plus, "dcgd+", "dqsgd with smoothness-aware compression; inexact", dcgd_options, 0, &p2pi_up_mean);
ROW(diana_plus, "diana+", "diana with smoothness-aware compression; exact", diana_options, P2P_METHOD_EXACT,
    &p2pi_up_reference);
