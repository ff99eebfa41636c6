/* Inserts entries into the cells of an lhc sketch and recovers them, for both messages and the all-reduce. */
#include "catalogue/compressors/wrappers/lhc_cells.h"

#include "core/compress/coding/bits.h"
#include "core/compress/kernels/top_collect.h"
#include "core/compress/operand.h"

#include <math.h>
#include <string.h>

enum { FIXED_POINT = 62 };

p2p_status
p2pi_lhc_take(p2pi_codec *c, p2p_view x, const p2p_message_context *env)
{
    p2pi_lhc *w = c->work;
    p2pi_target kept = { .y = w->kept, .add = false, .a = 1, .factor = 1, .trusted = true };
    size_t len;

    P2P_TRY(p2pi_codec_encode(c->operand[0], x, env, w->message, &len));
    P2P_TRY(p2pi_codec_decode(c->operand[0], env, w->message, len, &kept));
    p2p_vec_copy(w->x, x);
    w->count = p2pi_reaching(p2p_view_of(w->kept), 0, w->index);
    return P2P_OK;
}

int
p2pi_lhc_exponent(double largest, size_t nodes)
{
    int e;

    frexp(largest, &e);
    return FIXED_POINT - (int)p2pi_bit_length(nodes - 1) - e;
}

/* Adds the entries to the cells. Integer cells take them in fixed point, as round(v 2^exponent). */
void
p2pi_lhc_fill(p2pi_lhc *w, int exponent)
{
    for (size_t j = 0; j < w->count; j++) {
        const double v = p2p_vec_get(p2p_view_of(w->kept), w->index[j]);

        if (w->integers)
            w->integer[j] = (int64_t)rint(ldexp(v, exponent));
        else
            w->real[j] = v;
    }
    if (w->integers)
        p2pi_peeling_add_integers(&w->peeling, w->integer, w->integer_cell);
    else
        p2pi_peeling_add_reals(&w->peeling, w->real, w->real_cell);
}

void
p2pi_lhc_clear(p2pi_lhc *w, p2pi_peel_tables t)
{
    memset(w->real_cell, 0, p2pi_peel_cells(t) * sizeof *w->real_cell);
    memset(w->integer_cell, 0, p2pi_peel_cells(t) * sizeof *w->integer_cell);
}

/* Recovers the entries, multiplied by `factor`. Returns the index of the first non-finite one, or their number. */
size_t
p2pi_lhc_read_back(p2pi_lhc *w, int exponent, double factor)
{
    if (!w->integers)
        p2pi_peeling_take_reals(&w->peeling, w->real_cell, w->real);
    else
        p2pi_peeling_take_integers(&w->peeling, w->integer_cell, w->integer);
    for (size_t j = 0; j < w->peeling.count; j++) {
        const double v = (w->integers ? ldexp((double)w->integer[j], -exponent) : w->real[j]) * factor;

        w->real[j] = w->x.type == P2P_F32 ? (double)(float)v : v;
        if (!isfinite(w->real[j]))
            return j;
    }
    return w->peeling.count;
}
