/*
 * induced(C1, C2): the induced compressor C1(x) + C2(x - C1(x)). It combines a contractive C1 and an unbiased C2 into
 * an unbiased compressor with omega = omega_2 (1 - delta_1), for methods that require one.
 *
 * Horvath, Richtarik, arXiv:2006.11077.
 */
#include "core/compress/frames/container.h"

enum { FAMILY = 60, PARTS = 2 };

typedef struct {
    p2pi_container parts;
    p2p_vec sum;
} inducing;

static p2p_status
check_classes(const p2p_compressor_constants *a, const p2p_compressor_constants *b)
{
    if ((a->traits | b->traits) & P2P_COMPRESSOR_STATEFUL)
        return p2p_fail(P2P_EINVAL, "compressor \"induced\": cannot wrap a compressor with memory");
    if (!(a->traits & P2P_COMPRESSOR_CONTRACTIVE) || !(b->traits & P2P_COMPRESSOR_UNBIASED))
        return p2p_fail(P2P_EINVAL,
                        "compressor \"induced\": expected a contractive compressor, then an unbiased one, as "
                        "in induced(topk:k=1%%,randk:k=1%%)");
    return P2P_OK;
}

static p2p_status
induced_open(p2pi_codec *c, p2pi_arena *arena)
{
    const p2pi_codec_info *a = &c->operand[0]->info, *b = &c->operand[1]->info;
    inducing *w = c->work;

    w->parts = (p2pi_container){ .count = PARTS, .codec = c->operand };
    P2P_TRY(check_classes(&a->constants, &b->constants));
    p2pi_scratch_vector(c, arena, &w->parts.part);
    p2pi_scratch_vector(c, arena, &w->parts.rest);
    p2pi_scratch_vector(c, arena, &w->sum);
    p2pi_container_set_bounds(&w->parts, &c->info);
    c->info.constants.traits =
        P2P_COMPRESSOR_UNBIASED | ((a->constants.traits | b->constants.traits) & P2P_COMPRESSOR_RANDOM);
    c->info.constants.traits |= p2pi_correlation(&b->constants); /* b causes the whole error */
    c->info.constants.omega = b->constants.omega * (1 - a->constants.delta);
    c->info.constants.bits_nominal = a->constants.bits_nominal + b->constants.bits_nominal;
    c->info.moment = 1 + c->info.constants.omega;
    c->info.gain = 1;
    return P2P_OK;
}

/* Both are accepted before the target sees anything. */
static p2p_status
induced_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    inducing *w = c->work;
    const uint8_t *end = buf + len;

    P2P_TRY(p2pi_container_decode(&w->parts, 0, env, &buf, end, t->trusted, w->sum));
    P2P_TRY(p2pi_container_decode(&w->parts, 1, env, &buf, end, t->trusted, w->parts.part));
    p2p_vec_axpy(w->sum, 1, p2p_view_of(w->parts.part));
    return p2pi_container_give(t, w->sum);
}

static const p2pi_scheme induced_scheme = {
    .encode = p2pi_container_encode_errors,
    .decode = induced_decode,
    .frame = p2pi_container_frame,
    .unframe = p2pi_container_unframe,
    .nominal = p2pi_container_nominal,
};

const p2pi_compressor_vt p2pi_compressor_induced = {
    .entry = { .name = "induced",
               .help = "unbiased from contractive: C1(x) + C2(x - C1(x))",
               .source = "arXiv:2006.11077",
               .options = NULL,
               .param_size = 0 },
    .family = FAMILY,
    .scheme = &induced_scheme,
    .open = induced_open,
    .operands = PARTS,
    .work = sizeof(inducing),
};
