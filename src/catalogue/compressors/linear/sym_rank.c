/*
 * sym-rank: truncated eigendecomposition of a symmetric matrix, intended for Hessians. The input vector is the packed
 * upper triangle (see p2p_symmetric_pack), whose norm equals the Frobenius norm of the matrix.
 *
 *     M = sum_k l_k u_k u_k'  ->  the `rank` terms with the largest |l_k|, as l_k and u_k
 *
 * Contractive with delta = rank / side, because the dropped terms are those with the least energy.
 *
 * Safaryan, Islamov, Qian, Richtarik, "FedNL", ICML 2022, arXiv:2106.02969.
 */
#include "core/base/dense/dense.h"
#include "core/base/fail.h"
#include "core/base/numeric/symmetric.h"
#include "core/compress/frames/reals_frame.h"
#include "core/compress/pipeline/pipeline_parts.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>
#include <string.h>

typedef struct {
    int64_t rank, vt;
} sym_rank_param;

typedef struct {
    size_t side, rank;
    p2pi_reals_frame frame;
    double *matrix, *value, *work; /* side x side, side, and LAPACK's */
    int lwork;
    double *reals; /* of a message: an eigenvalue and its vector, `rank` times */
    p2p_vec clean;
} spectrum;

/* Rows of the matrix become the eigenvectors. */
static p2p_status
decompose(spectrum *self)
{
    if (p2pi_dense_eigenvectors(self->side, self->matrix, self->value, self->work, self->lwork))
        return P2P_OK;
    return p2p_fail(P2P_EDIVERGED, "compressor: could not compute the eigenvalues of a %zu x %zu matrix", self->side,
                    self->side);
}

/* The next pair goes to `out`, and is not found again. */
static void
take_largest(spectrum *self, double *out)
{
    size_t largest = 0;

    for (size_t k = 1; k < self->side; k++)
        largest = fabs(self->value[k]) > fabs(self->value[largest]) ? k : largest;
    out[0] = self->value[largest];
    memcpy(out + 1, self->matrix + largest * self->side, self->side * sizeof *out);
    self->value[largest] = 0;
}

static p2p_status
sym_rank_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    spectrum *self = c->work;

    (void)env;
    P2P_TRY(p2pi_clean_input(x, self->clean));
    p2p_symmetric_unpack(self->side, p2p_view_of(self->clean), self->matrix);
    P2P_TRY(decompose(self));
    for (size_t k = 0; k < self->rank; k++)
        take_largest(self, self->reals + k * (self->side + 1));
    return p2pi_reals_frame_write(&self->frame, (p2p_view){ self->reals, self->frame.count, P2P_F64 }, buf, len);
}

/* Rebuilds sum_k l_k u_k u_k' from a message that holds each eigenvalue l_k followed by its eigenvector u_k. */
static p2p_status
sym_rank_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    spectrum *self = c->work;
    const size_t n = self->side;
    size_t bad;

    (void)env;
    P2P_TRY(p2pi_reals_frame_read(&self->frame, buf, len, (p2p_vec){ self->reals, self->frame.count, P2P_F64 }));
    memset(self->matrix, 0, n * n * sizeof *self->matrix);
    for (size_t k = 0; k < self->rank; k++) {
        const double *pair = self->reals + k * (n + 1), *u = pair + 1;

        for (size_t i = 0; i < n; i++)
            for (size_t j = i; j < n; j++)
                self->matrix[i * n + j] += pair[0] * u[i] * u[j];
    }
    p2p_symmetric_pack(n, self->matrix, self->clean);
    if ((bad = p2p_vec_first_nonfinite(p2p_view_of(self->clean))) < self->frame.head.dim)
        return p2p_fail(P2P_EPROTO, "message: entry %zu of the sum would not be finite", bad);
    p2pi_target_give(t, self->clean);
    return P2P_OK;
}

static p2p_status
allocate_buffers(spectrum *self, p2pi_arena *arena)
{
    const p2p_status st = p2pi_dense_eigenvectors_work(self->side, &self->lwork);

    if (st != P2P_OK)
        return p2pi_fail_context(st, "compressor");
    self->matrix = p2pi_arena_array(arena, self->side * self->side, sizeof *self->matrix);
    self->value = p2pi_arena_array(arena, self->side, sizeof *self->value);
    self->work = p2pi_arena_array(arena, (size_t)self->lwork, sizeof *self->work);
    self->reals = p2pi_arena_array(arena, self->frame.count, sizeof *self->reals);
    return P2P_OK;
}

static p2p_status
sym_rank_open(p2pi_codec *c, p2pi_arena *arena)
{
    const sym_rank_param *o = c->part[0].param;
    spectrum *self = c->work;

    self->side = p2pi_symmetric_side(c->shape.dim);
    self->rank = (size_t)o->rank < self->side ? (size_t)o->rank : self->side;
    self->frame = (p2pi_reals_frame){ .head = p2pi_codec_head(c, 0),
                                      .params = 1,
                                      .param = { (uint32_t)self->rank },
                                      .count = self->rank * (self->side + 1) };
    c->info.bound = p2pi_reals_frame_bytes(&self->frame);
    self->clean = p2pi_take_vector(c, arena);
    p2pi_contractive(&c->info.constants, (double)self->rank / (double)self->side);
    c->info.constants.bits_nominal = 8 * (double)p2pi_real_bytes(self->frame.head.real) * (double)self->frame.count;
    return allocate_buffers(self, arena);
}

static const p2pi_scheme sym_rank_scheme = { .encode = sym_rank_encode, .decode = sym_rank_decode };

static const p2p_option sym_rank_options[] = { { "rank", P2P_OPT_INT, "1", "1", "1024",
                                                 "number of eigenvectors sent; at most the number of matrix rows",
                                                 offsetof(sym_rank_param, rank) },
                                               P2PI_OPTION_VT(sym_rank_param, vt),
                                               P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_sym_rank = {
    .entry = { .name = "sym-rank",
               .help = "the leading eigenvectors of a symmetric matrix",
               .source = "arXiv:2106.02969",
               .options = sym_rank_options,
               .param_size = sizeof(sym_rank_param) },
    .family = 44,
    .scheme = &sym_rank_scheme,
    .open = sym_rank_open,
    .work = sizeof(spectrum),
};
