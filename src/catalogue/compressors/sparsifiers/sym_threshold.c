/*
 * sym-threshold: keeps the entries of a symmetric matrix whose magnitude is at least `lambda` times the largest. It
 * is intended for Hessians. The input vector is the packed upper triangle (see p2p_symmetric_pack), in which
 * off-diagonal entries are scaled by sqrt 2.
 *
 * Contractive with delta = 1 / (1 + (n^2 - 1) lambda^2) on n x n: at worst one entry of 1 is kept, on the diagonal,
 * and the others are just below lambda.
 *
 * Islamov, Qian, Hanzely, Safaryan, Richtarik, TMLR 2023, arXiv:2206.03588.
 */
#include "core/base/numeric/symmetric.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>

typedef struct {
    double lambda;
    int64_t index, vt;
} sym_threshold_param;

static p2p_status
sym_threshold_open(p2pi_sparsifier *self)
{
    const sym_threshold_param *o = self->param;
    const double n = (double)p2pi_symmetric_side(self->shape.dim);

    self->most = self->shape.dim;
    self->sent = true;
    self->number_counts = true;
    p2pi_contractive(&self->constants, 1 / (1 + (n * n - 1) * o->lambda * o->lambda));
    return P2P_OK;
}

/* |M_ij| of the entry, from row i on, whose diagonal stands at `diagonal`. */
static double
magnitude(p2p_view x, size_t at, size_t diagonal)
{
    return at == diagonal ? fabs(p2p_vec_get(x, at)) : M_SQRT1_2 * fabs(p2p_vec_get(x, at));
}

/* The first pass over the packed triangle finds the largest magnitude, and the second selects the entries. */
static size_t
sym_threshold_pick(p2pi_sparsifier *self, p2p_view x, uint32_t *index)
{
    const sym_threshold_param *o = self->param;
    size_t count = 0;
    double largest = 0;

    for (int keep = 0; keep < 2; keep++) {
        size_t width = p2pi_symmetric_side(x.dim), diagonal = 0, next = width;

        for (size_t at = 0; at < x.dim; at++) {
            double size;

            if (at == next) {
                diagonal = at;
                next += --width;
            }
            size = magnitude(x, at, diagonal);
            if (!keep)
                largest = fmax(largest, size);
            else if (size > 0 && size >= o->lambda * largest)
                index[count++] = (uint32_t)at;
        }
    }
    return count;
}

static const p2pi_sparsifier_vt sym_threshold_sparsifier = { .open = sym_threshold_open, .pick = sym_threshold_pick };

static const p2p_option sym_threshold_options[] = { { "lambda", P2P_OPT_REAL, "0.1", "0", "1",
                                                      "threshold, as a fraction of the largest magnitude",
                                                      offsetof(sym_threshold_param, lambda) },
                                                    P2PI_OPTION_INDEX(sym_threshold_param, index),
                                                    P2PI_OPTION_VT(sym_threshold_param, vt),
                                                    P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_sym_threshold = {
    .entry = { .name = "sym-threshold",
               .help = "the largest entries of a symmetric matrix",
               .source = "arXiv:2206.03588",
               .options = sym_threshold_options,
               .param_size = sizeof(sym_threshold_param) },
    .family = 17,
    .sparsifier = &sym_threshold_sparsifier,
};
