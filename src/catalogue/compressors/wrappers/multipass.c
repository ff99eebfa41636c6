/*
 * multipass(C): applies C to x and then to the remaining error, for `passes` passes in total. The receiver sums the
 * parts. Each pass shrinks the squared error by a factor of 1 - delta. This is useful with quantisers, or when C is
 * prescribed; with topk, a single pass with a larger k achieves the same.
 *
 * Huang, Chen, Yin, Yuan, arXiv:2206.03665.
 */
#include "core/compress/frames/container.h"

#include <math.h>

enum { FAMILY = 63 };

typedef struct {
    int64_t passes;
} multipass_param;

typedef struct {
    p2pi_container parts; /* all of the same codec */
    p2p_vec sum;
} passing;

static p2p_status
multipass_open(p2pi_codec *c, p2pi_arena *arena)
{
    const multipass_param *o = c->part[0].param;
    const p2p_compressor_constants *inner = &c->operand[0]->info.constants;
    const size_t passes = (size_t)o->passes;
    passing *w = c->work;
    p2pi_codec **codec = p2pi_arena_array(arena, passes, sizeof(p2pi_codec *));

    if (codec == NULL)
        return P2P_ENOMEM;
    if ((inner->traits & P2P_COMPRESSOR_STATEFUL) || !(inner->traits & P2P_COMPRESSOR_CONTRACTIVE))
        return p2p_fail(P2P_EINVAL, "compressor \"multipass\": expected a contractive compressor without memory, or "
                                    "scaled(C) with an unbiased C");
    for (size_t i = 0; i < passes; i++)
        codec[i] = c->operand[0];
    w->parts = (p2pi_container){ .count = passes, .codec = codec, .slots = 1 };
    p2pi_scratch_vector(c, arena, &w->parts.part);
    p2pi_scratch_vector(c, arena, &w->parts.rest);
    p2pi_scratch_vector(c, arena, &w->sum);
    p2pi_container_set_bounds(&w->parts, &c->info);
    c->info.constants.traits = (inner->traits & P2P_COMPRESSOR_RANDOM) | p2pi_correlation(inner);
    p2pi_contractive(&c->info.constants, 1 - pow(1 - inner->delta, (double)passes));
    c->info.constants.bits_nominal = (double)passes * inner->bits_nominal;
    return P2P_OK;
}

/* All are accepted before the target sees anything. */
static p2p_status
multipass_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    passing *w = c->work;
    const uint8_t *end = buf + len;

    p2p_vec_zero(w->sum);
    for (size_t i = 0; i < w->parts.count; i++) {
        P2P_TRY(p2pi_container_decode(&w->parts, i, env, &buf, end, t->trusted, w->parts.part));
        p2p_vec_axpy(w->sum, 1, p2p_view_of(w->parts.part));
    }
    return p2pi_container_give(t, w->sum);
}

static const p2pi_scheme multipass_scheme = {
    .encode = p2pi_container_encode_errors,
    .decode = multipass_decode,
    .frame = p2pi_container_frame,
    .unframe = p2pi_container_unframe,
    .nominal = p2pi_container_nominal,
};

static const p2p_option multipass_options[] = { { "passes", P2P_OPT_INT, "4", "1", "16", "number of passes",
                                                  offsetof(multipass_param, passes) },
                                                { NULL, P2P_OPT_REAL, NULL, NULL, NULL, NULL, 0 } };

const p2pi_compressor_vt p2pi_compressor_multipass = {
    .entry = { .name = "multipass",
               .help = "applies C repeatedly to the remaining compression error",
               .source = "arXiv:2206.03665",
               .options = multipass_options,
               .param_size = sizeof(multipass_param) },
    .family = FAMILY,
    .scheme = &multipass_scheme,
    .open = multipass_open,
    .operands = 1,
    .work = sizeof(passing),
};
