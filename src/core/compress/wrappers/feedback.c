/*
 * ef14(C), ef21(C): error feedback, in which the compression error of one round is sent in a later one.
 *
 *     ef14   send q = C(x + e); e <- x + e - q; receivers use q
 *     ef21   send q = C(x - g); g <- g + q at both ends; receivers use g
 *
 * ef14 needs a contractive C, so wrap an unbiased one in scaled() first. With ef21 a receiver keeps a copy of g for
 * each sender, so it opens one compressor for each.
 *
 * Seide et al., Interspeech 2014, and Karimireddy et al., arXiv:1901.09847; Richtarik, Sokolov, Fatkhullin,
 * arXiv:2106.05203.
 */
#include "core/compress/error_memory.h"
#include "core/compress/frames/reals_frame.h"

#include <math.h>
#include <p2popt/unstable/spec_traits.h>

/* The work memory of ef21. That of ef14 is a p2pi_error_memory. */
typedef struct {
    p2p_vec sent, received; /* g of what this node sends and receives */
    p2p_vec scratch;
} references;

/* Both wrappers inherit the sizes and constants of C. The constants bound the error of a single message. */
static p2p_status
open_feedback(p2pi_codec *c)
{
    const unsigned inner = c->operand[0]->info.constants.traits;

    if (p2p_has_error_feedback(inner))
        return p2p_fail(P2P_EINVAL, "compressor \"%s\": a compressor with memory cannot wrap another one with memory",
                        c->part[0].member->entry.name);
    p2pi_inherit_info(c);
    c->info.moment = c->info.gain = NAN;
    c->info.constants.traits =
        P2P_COMPRESSOR_STATEFUL |
        (inner & (P2P_COMPRESSOR_SPARSE | P2P_COMPRESSOR_SHARED | P2P_COMPRESSOR_RANDOM | P2P_COMPRESSOR_LOSSLESS));
    c->info.constants.traits |= p2pi_correlation(&c->operand[0]->info.constants);
    return P2P_OK;
}

/* ---- ef14 */

static p2p_status
ef14_open(p2pi_codec *c, p2pi_arena *arena)
{
    const unsigned traits = c->operand[0]->info.constants.traits;

    if ((traits & P2P_COMPRESSOR_UNBIASED) && !(traits & P2P_COMPRESSOR_CONTRACTIVE))
        return p2p_fail(
            P2P_EINVAL,
            "compressor \"ef14\": the error memory grows with an unbiased compressor; write ef14(scaled(C))");
    P2P_TRY(open_feedback(c));
    p2pi_error_memory_open(c->work, c, "e", arena);
    return P2P_OK;
}

static p2p_status
ef14_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    return p2pi_error_memory_encode(c->work, 1, c, x, env, buf, len);
}

/* ---- ef21 */

static p2p_status
ef21_open(p2pi_codec *c, p2pi_arena *arena)
{
    P2P_TRY(open_feedback(c));
    references *f = c->work;

    c->info.constants.traits = (c->info.constants.traits & ~(unsigned)P2P_COMPRESSOR_SPARSE) | P2P_COMPRESSOR_TRACKED;
    p2pi_scratch_vector(c, arena, &f->scratch);
    f->sent = p2pi_keep_state(c, "g", p2pi_take_vector(c, arena));
    f->received = p2pi_keep_state(c, "received", p2pi_take_vector(c, arena));
    return P2P_OK;
}

static p2p_status
ef21_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len)
{
    references *f = c->work;
    const p2pi_target add = { .y = f->sent, .add = true, .a = 1, .factor = 1, .trusted = true };

    p2p_vec_sub(f->scratch, x, p2p_view_of(f->sent));
    P2P_TRY(p2pi_codec_encode(c->operand[0], p2p_view_of(f->scratch), env, buf, len));
    return p2pi_codec_decode(c->operand[0], env, buf, *len, &add);
}

/* The new g is computed in scratch memory, so that a message which would make it overflow changes nothing. */
static p2p_status
ef21_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len, const p2pi_target *t)
{
    references *f = c->work;
    p2pi_target next = { .y = f->scratch, .add = true, .a = 1, .factor = 1, .trusted = t->trusted };
    size_t bad;

    if (t->y.data == NULL)
        return p2pi_codec_decode(c->operand[0], env, buf, len, t);
    p2p_vec_copy(f->scratch, p2p_view_of(f->received));
    P2P_TRY(p2pi_codec_decode(c->operand[0], env, buf, len, &next));
    if ((bad = p2p_vec_first_nonfinite(p2p_view_of(f->scratch))) < f->scratch.dim)
        return p2p_fail(P2P_EPROTO, "message: entry %zu of the sender's vector would not be finite", bad);
    p2p_vec_copy(f->received, p2p_view_of(f->scratch));
    p2pi_target_give(t, f->scratch);
    return P2P_OK;
}

static const p2pi_scheme ef14_scheme = { .encode = ef14_encode };

static const p2pi_scheme ef21_scheme = {
    .encode = ef21_encode,
    .decode = ef21_decode,
};

const p2pi_compressor_vt p2pi_compressor_ef14 = {
    .entry = { .name = "ef14",
               .help = "error feedback: adds the compression error to the next vector",
               .source = "arXiv:1901.09847",
               .options = NULL,
               .param_size = 0 },
    .scheme = &ef14_scheme,
    .open = ef14_open,
    .operands = 1,
    .work = sizeof(p2pi_error_memory),
};

const p2pi_compressor_vt p2pi_compressor_ef21 = {
    .entry = { .name = "ef21",
               .help = "innovation compression: compresses the difference from a reference vector",
               .source = "arXiv:2106.05203",
               .options = NULL,
               .param_size = 0 },
    .scheme = &ef21_scheme,
    .open = ef21_open,
    .operands = 1,
    .work = sizeof(references),
};
