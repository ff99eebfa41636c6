/* Kernels that compute the scales and codes of maxnorm and multiscale, for both messages and the all-reduce. */
#include "catalogue/compressors/quantisers/max_norm.h"

#include "core/base/numeric/clones.h"
#include "core/base/numeric/vector_entry.h"
#include "core/compress/kernels/compress_kernels.h"

#include <math.h>
#include <string.h>

/* For each entry, the index t of the largest level count with (|y_i| / norm) S_t <= S_0. */
void
p2pi_max_norm_scales(const p2pi_max_norm *w, double norm, p2p_view y, uint32_t *scale)
{
    memset(scale, 0, y.dim * sizeof *scale);
    for (size_t i = 0; i < y.dim && w->count > 1; i++) {
        const double share = norm > 0 ? fabs(p2p_vec_get(y, i)) / norm : 0;

        while (scale[i] + 1 < w->count && share * w->level[scale[i] + 1] <= w->level[0])
            scale[i]++;
    }
}

/*
 * The conditions in these loops are constant, so the compiler makes a vector loop for each case. The dithers are as
 * in p2pi_spread_dithers.
 */
P2PI_CLONES static void
max_norm_fields(const p2pi_max_norm *w, double norm, p2p_view y, const uint32_t *dither, const uint32_t *scale,
                uint32_t *restrict field)
{
    const int32_t first = (int32_t)w->level[0];
    const bool single = w->count == 1;

    for (size_t i = 0; i < y.dim; i++) {
        const double v = p2pi_vector_entry(y, i);
        const double levels = single ? first : (int32_t)w->level[scale[i]];
        const double code = fabs(v) / norm * levels + (int32_t)(dither[i] >> 8) * 0x1p-24;

        field[i] = (uint32_t)(first + (int32_t)copysign(code, v));
    }
}

/*
 * The same fields of one scale without a division, and in floats. Returns false if a code is so close to an integer
 * that the rounding errors could change it. Four roundings are off by less than 2^-22 (levels + 1).
 */
P2PI_CLONES static bool
max_norm_quick_fields(int32_t levels, float factor, size_t n, const float *y, const uint32_t *dither,
                      uint32_t *restrict field)
{
    const float error = 0x1p-22f * (float)(levels + 1);
    int32_t doubts = 0;

    for (size_t i = 0; i < n; i++) {
        const float code = fabsf(y[i]) * factor + (float)(int32_t)(dither[i] >> 8) * 0x1p-24f;
        const int32_t low = (int32_t)(code - error);

        doubts |= low ^ (int32_t)(code + error);
        field[i] = (uint32_t)(levels + (y[i] < 0 ? -low : low));
    }
    return doubts == 0;
}

/* With more levels, most chunks would have a doubtful code. The factor must be a normal float. */
static bool
suits_floats(const p2pi_max_norm *w, double norm, p2p_dtype type)
{
    const bool is_moderate = norm >= 0x1p-100 && norm <= 0x1p100;

    return type == P2P_F32 && w->count == 1 && w->level[0] <= 256 && is_moderate;
}

void
p2pi_max_norm_quantise(const p2pi_max_norm *w, const p2p_message_context *env, double norm, size_t at, p2p_view y,
                       const uint32_t *scale, uint32_t *field)
{
    uint32_t dither[P2PI_CHUNK];

    p2pi_draw_dither_words(env, w->comp, w->dither, at, y.dim, dither);
    if (!suits_floats(w, norm, y.type) ||
        !max_norm_quick_fields((int32_t)w->level[0], (float)(w->level[0] / norm), y.dim, y.data, dither, field))
        max_norm_fields(w, norm > 0 ? norm : INFINITY, y, dither, scale, field);
}

/* A division by a power of two has the bits of a multiplication, which is several times faster. */
P2PI_CLONES static void
max_norm_means(const p2pi_max_norm *w, double norm, uint32_t nodes, const uint32_t *scale, const uint32_t *sum,
               p2p_vec y)
{
    const uint32_t offset = nodes * w->level[0];
    const double step = norm / w->level[0], share = 1.0 / nodes;
    const bool single = w->count == 1, exact = (nodes & (nodes - 1)) == 0;

    for (size_t i = 0; i < y.dim; i++) {
        const double total = (int32_t)(sum[i] - offset);
        const double mean = (single ? step : norm / w->level[scale[i]]) * (exact ? total * share : total / nodes);

        if (y.type == P2P_F32)
            ((float *)y.data)[i] = (float)mean;
        else
            ((double *)y.data)[i] = mean;
    }
}

void
p2pi_max_norm_mean(const p2pi_max_norm *w, double norm, size_t nodes, const uint32_t *scale, const uint32_t *sum,
                   p2p_vec y)
{
    max_norm_means(w, norm, (uint32_t)nodes, scale, sum, y);
}
