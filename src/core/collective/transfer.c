/*
 * Encodes, validates and reads the messages of a *transfer*: one message from each neighbour and from the node itself
 * (the *members*), in one hop and with one compressor. A message may end in a *trailer* of numbers, such as the
 * method's tags, the quantiser's range and the restart cycle. See transfer.h.
 */
#include "core/collective/transfer.h"

#include "core/base/assertion.h"
#include "core/base/long_memory.h"
#include "core/collective/gossip_kernels.h"
#include "core/compress/compressor_traits.h"

#include <float.h>
#include <math.h>
#include <p2popt/internal/compressor_frames.h>
#include <string.h>

static size_t
bytes_of_reals(const p2pi_transfer *self)
{
    return self->shape.dim * p2p_dtype_size(self->shape.type);
}

static size_t
floats_of_trailer(const p2pi_transfer *self)
{
    return self->tag_count + ((self->flags & P2PI_RANGED) != 0) + ((self->flags & P2PI_CYCLES) != 0);
}

enum { GAIN, RANGE, DOUBLES_MAX };

static size_t
doubles_of_trailer(const p2pi_transfer *self)
{
    if (!(self->flags & P2PI_DATED))
        return 0;
    return 1 + (!(self->flags & P2PI_RANGED) &&
                (p2p_compressor_constants_of(self->compressor)->traits & P2P_COMPRESSOR_ABSOLUTE));
}

static size_t
bytes_of_trailer(const p2pi_transfer *self)
{
    return floats_of_trailer(self) * sizeof(float) + doubles_of_trailer(self) * sizeof(double);
}

static p2p_status
open_echoes(p2pi_transfer *self, p2pi_arena *arena)
{
    const size_t own = self->group->degree;

    if (!(self->flags & P2PI_ECHOED))
        return P2P_OK;
    if ((self->echo = p2pi_arena_array(arena, own + 1, sizeof *self->echo)) == NULL)
        return P2P_ENOMEM;
    for (size_t j = 0; j <= own; j++)
        P2P_TRY(p2pi_echo_open(&self->echo[j], self->compressor, arena));
    return P2P_OK;
}

static void
forget_echo(const p2pi_transfer *self, size_t member)
{
    if (self->echo != NULL)
        self->echo[member].len = 0;
}

p2p_status
p2pi_transfer_init(p2pi_transfer *self, p2pi_group *group, p2pi_arena *arena)
{
    p2pi_state *d = &self->decoded;

    self->group = group;
    self->scale = 1;
    self->plain = self->compressor == NULL || (p2pi_compressor_traits(self->compressor) & P2PI_IDENTITY);
    if (self->accept == NULL)
        self->accept = p2pi_transfer_accept;
    if (self->bound == 0)
        self->bound = p2p_compressor_bound(self->compressor) + bytes_of_trailer(self);
    if ((self->message = p2pi_arena_array(arena, group->degree + 1, sizeof *self->message)) == NULL ||
        (self->buffer = p2pi_arena_take(arena, self->bound)) == NULL || open_echoes(self, arena) != P2P_OK)
        return P2P_ENOMEM;
    if (!(self->flags & P2PI_DECODED))
        return P2P_OK;
    *d = (p2pi_state){ .stride =
                           (bytes_of_reals(self) + P2PI_MEMORY_ALIGN - 1) / P2PI_MEMORY_ALIGN * P2PI_MEMORY_ALIGN,
                       .count = group->degree + 1 };
    d->first = (p2p_vec){ p2pi_arena_array(arena, d->count, d->stride), self->shape.dim, self->shape.type };
    return d->first.data != NULL ? P2P_OK : P2P_ENOMEM;
}

p2p_status
p2pi_transfer_init_personal(p2pi_transfer *self, p2p_compressor *compressor, p2pi_arena *arena)
{
    p2pi_personal *p = &self->personal;

    p->compressor = compressor;
    p->bytes = p2pi_arena_array(arena, self->group->degree, self->bound);
    p->message = p2pi_arena_array(arena, self->group->degree, sizeof *p->message);
    return p->bytes != NULL && p->message != NULL ? P2P_OK : P2P_ENOMEM;
}

void
p2pi_transfer_clear(p2pi_transfer *self)
{
    if (self->out == NULL)
        return;
    self->out = NULL;
    memset(self->message, 0, (self->group->degree + 1) * sizeof *self->message);
    for (size_t j = 0; j < self->group->degree; j++)
        forget_echo(self, j);
    if (self->personal.message != NULL)
        memset(self->personal.message, 0, self->group->degree * sizeof *self->message);
}

/* Returns the compressor's environment for a sender: what seeds its random draws, and the range scale 2^doublings. */
p2p_message_context
p2pi_transfer_env(const p2pi_transfer *self, uint32_t sender, unsigned doublings)
{
    return (p2p_message_context){ .seed = self->group->seed,
                                  .node = self->drawer > 0 ? self->drawer : sender,
                                  .round = self->group->round,
                                  .slot = self->stream,
                                  .scale = doublings > 0 ? ldexp(self->scale, (int)doublings) : self->scale };
}

/* ---- the trailer */

float
p2pi_transfer_tag(const p2pi_transfer *self, p2pi_message message, size_t i)
{
    float tag;

    P2PI_ASSERT(i < floats_of_trailer(self) && message.len > bytes_of_trailer(self));
    memcpy(&tag, message.bytes + message.len - bytes_of_trailer(self) + i * sizeof tag, sizeof tag);
    return tag;
}

/* Returns double i of the trailer, in which the doubles follow the floats. */
static double
double_of(const p2pi_transfer *self, p2pi_message message, size_t i)
{
    double value;

    P2PI_ASSERT(i < doubles_of_trailer(self) && message.len > bytes_of_trailer(self));
    memcpy(&value, message.bytes + message.len - (doubles_of_trailer(self) - i) * sizeof value, sizeof value);
    return value;
}

double
p2pi_transfer_gain(const p2pi_transfer *self, p2pi_message message)
{
    return double_of(self, message, GAIN);
}

/* Returns true if the sender fitted the quantiser's range to this message, which it signals by negating the range. */
bool
p2pi_transfer_is_fitted(const p2pi_transfer *self, p2pi_message message)
{
    return doubles_of_trailer(self) > RANGE && double_of(self, message, RANGE) < 0;
}

/* The restart cycle is the trailer's last float. It is sent plus 1, and capped here at 2^24 for a safe conversion. */
uint32_t
p2pi_transfer_cycle(const p2pi_transfer *self, p2pi_message message)
{
    if (!(self->flags & P2PI_CYCLES))
        return 0;
    return (uint32_t)fminf(p2pi_transfer_tag(self, message, floats_of_trailer(self) - 1), 0x1p24F) - 1;
}

bool
p2pi_transfer_counts(const p2pi_transfer *self, p2pi_message message)
{
    return message.len > 0 && p2pi_transfer_cycle(self, message) == p2pi_group_cycle(self->group);
}

double
p2pi_transfer_weight(const p2pi_transfer *self, p2pi_message mine, p2pi_message theirs)
{
    if (!p2pi_transfer_counts(self, mine) || !p2pi_transfer_counts(self, theirs))
        return 0;
    return (double)fminf(p2pi_transfer_tag(self, mine, 0), p2pi_transfer_tag(self, theirs, 0));
}

p2p_message_context
p2pi_transfer_unwrap(const p2pi_transfer *self, uint32_t sender, p2pi_message *message)
{
    p2p_message_context env = p2pi_transfer_env(self, sender, message->doublings);

    if (self->flags & P2PI_RANGED)
        env.scale = (double)p2pi_transfer_tag(self, *message, self->tag_count);
    if (doubles_of_trailer(self) > RANGE)
        env.scale = fabs(double_of(self, *message, RANGE));
    if (self->flags & P2PI_DATED)
        env.round = message->round;
    P2PI_ASSERT(message->len >= bytes_of_trailer(self));
    message->len -= bytes_of_trailer(self);
    return env;
}

/*
 * Returns env with the quantiser's range fitted to x, if the message carries a range. The range is rounded to a
 * float. A compressor without a finite range, such as a threshold, gets half of the largest entry.
 */
static p2p_message_context
fit_range(const p2pi_transfer *self, p2p_message_context env, p2p_view x)
{
    if ((self->flags & P2PI_RANGED) || (self->fits && doubles_of_trailer(self) > RANGE)) {
        const double held = p2p_compressor_constants_of(self->compressor)->range;
        const double range = p2p_vec_norminf(x) / (isfinite(held) ? held : 2);

        env.scale = (double)(float)fmin(fmax(range, 0x1p-100), 0x1p100);
    }
    return env;
}

/* Append the trailer to the len bytes of a message. Returns the new length. */
static size_t
wrap(const p2pi_transfer *self, const p2p_message_context *env, uint8_t *bytes, size_t len)
{
    const double doubles[DOUBLES_MAX] = { [GAIN] = self->gain, [RANGE] = self->fits ? -env->scale : env->scale };
    const size_t floats = floats_of_trailer(self) * sizeof(float);
    float trailer[P2P_TAGS_MAX + 2];

    memcpy(trailer, self->tags, sizeof self->tags);
    trailer[self->tag_count] = (float)env->scale;
    if (self->flags & P2PI_CYCLES)
        trailer[floats_of_trailer(self) - 1] = (float)(1 + p2pi_group_cycle(self->group));
    memcpy(bytes + len, trailer, floats);
    memcpy(bytes + len + floats, doubles, bytes_of_trailer(self) - floats);
    return len + bytes_of_trailer(self);
}

/*
 * Require finite numbers throughout the trailer: tags must not be negative, and the floats after them must be
 * positive.
 */
static p2p_status
check_trailer(const p2pi_transfer *self, p2pi_message message)
{
    const size_t bytes = bytes_of_trailer(self);

    if (bytes > 0 && message.len <= bytes)
        return p2p_fail(P2P_EPROTO, "a message of %zu bytes: expected more than the %zu bytes of its tags",
                        message.len, bytes);
    for (size_t i = 0; i < doubles_of_trailer(self); i++)
        if (!isfinite(double_of(self, message, i)))
            return p2p_fail(P2P_EPROTO, "the %s of a message is not finite", i == GAIN ? "gain" : "range");
    for (size_t i = 0; i < floats_of_trailer(self); i++) {
        const float tag = p2pi_transfer_tag(self, message, i), least = i < self->tag_count ? 0 : FLT_MIN;

        if (!(tag >= least && tag <= FLT_MAX))
            return p2p_fail(P2P_EPROTO, "tag %zu of a message is %g: expected a finite number of at least %g", i,
                            (double)tag, (double)least);
    }
    return P2P_OK;
}

/* ---- decoding */

static p2p_status
decode(const p2pi_transfer *self, size_t member, p2pi_message message, p2p_vec y)
{
    const p2p_message_context env = p2pi_transfer_unwrap(self, self->group->member[member].node, &message);

    return p2p_compressor_decode(self->compressor, &env, message.bytes, message.len, y);
}

/*
 * Returns a member's message without its trailer, or its echo (a form that decodes faster, see echo.h) if there is
 * one. Also sets the environment for decoding it.
 */
static p2pi_message
fastest_form(const p2pi_transfer *self, size_t member, p2p_message_context *env)
{
    p2pi_message message = self->message[member];

    *env = p2pi_transfer_unwrap(self, self->group->member[member].node, &message);
    if (self->echo == NULL || self->echo[member].len == 0)
        return message;
    return (p2pi_message){ .bytes = self->echo[member].bytes,
                           .len = self->echo[member].len,
                           .doublings = message.doublings,
                           .round = message.round };
}

/* ---- sending */

void
p2pi_transfer_put(p2pi_transfer *self, size_t len, double nominal, double vectors)
{
    P2PI_ASSERT(self->out != NULL); /* p2pi_hop_use has added the transfer to the hop */
    P2PI_ASSERT(len <= self->bound);
    self->message[self->group->degree] =
        (p2pi_message){ .bytes = self->out, .len = len, .doublings = self->doublings, .round = self->group->round };
    forget_echo(self, self->group->degree);
    self->nominal = nominal;
    self->vectors = vectors;
}

/* Plain reals are subtracted, checked and written in one pass. They follow a byte of flags. */
static p2p_status
encode_plain(const p2pi_transfer *self, p2p_view x, p2p_view h, size_t *len)
{
    const size_t bad = p2pi_gossip_innovation(x, h, self->out + 1);

    P2PI_ASSERT(1 + bytes_of_reals(self) <= self->bound);
    self->out[0] = 0;
    *len = 1 + bytes_of_reals(self);
    return bad == x.dim ? P2P_OK : p2p_fail(P2P_EDIVERGED, "entry %zu of the vector to send is not finite", bad);
}

/* Make C(x - h) this node's message, where C is the compressor and h is optional. */
p2p_status
p2pi_transfer_encode(p2pi_transfer *self, p2p_view x, p2p_view h)
{
    const p2p_message_context env = fit_range(self, p2pi_transfer_env(self, self->group->rank, self->doublings), x);
    const size_t own = self->group->degree;
    p2pi_echo echo = { .symbols = self->echo != NULL ? self->echo[own].symbols : NULL };
    size_t len;
    p2p_status st;

    P2PI_ASSERT(self->plain || h.data == NULL); /* else the caller has subtracted h */
    if (self->plain)
        st = encode_plain(self, x, h, &len);
    else
        st = p2pi_compressor_encode_with_echo(self->compressor, x, &env, self->out, &len, &echo);
    if (st != P2P_OK)
        return p2pi_diverged_if_refused(st);
    p2pi_transfer_put(
        self, wrap(self, &env, self->out, len),
        p2p_compressor_nominal_bits(self->compressor, self->out, len) + 8 * (double)bytes_of_trailer(self), 1);
    if (self->echo != NULL)
        self->echo[own] = echo;
    return self->decoded.count > 0 ? decode(self, own, self->message[own], p2pi_state_at(&self->decoded, own))
                                   : P2P_OK;
}

p2p_status
p2pi_transfer_encode_for(p2pi_transfer *self, size_t neighbour, const p2p_message_context *env, p2p_view x)
{
    uint8_t *out = self->personal.bytes + neighbour * self->bound;
    const p2p_message_context fitted = fit_range(self, *env, x);
    size_t len;
    const p2p_status st = p2p_compressor_encode(self->personal.compressor, x, &fitted, out, self->bound, &len);

    if (st == P2P_OK)
        self->personal.message[neighbour] = (p2pi_message){
            .bytes = out, .len = wrap(self, &fitted, out, len), .doublings = self->doublings, .round = env->round
        };
    return p2pi_diverged_if_refused(st);
}

/* Let an earlier message of this node, whose bytes are borrowed, take the place of the current one. */
p2p_status
p2pi_transfer_recall(p2pi_transfer *self, p2pi_message message)
{
    const size_t own = self->group->degree;
    const p2pi_message current = self->message[own];

    P2PI_ASSERT(self->flags & P2PI_DATED);
    if (message.round == current.round && message.len == current.len &&
        memcmp(message.bytes, current.bytes, message.len) == 0)
        return P2P_OK;
    self->message[own] = message;
    forget_echo(self, own);
    return self->decoded.count > 0 ? decode(self, own, message, p2pi_state_at(&self->decoded, own)) : P2P_OK;
}

p2pi_message
p2pi_transfer_sent_to(const p2pi_transfer *self, size_t neighbour)
{
    const p2pi_message *personal = self->personal.message;

    return personal != NULL && personal[neighbour].len > 0 ? personal[neighbour] : self->message[self->group->degree];
}

/* ---- receiving */

/* Whether encode_plain can have written the message. If not, the compressor finds the reason. */
static bool
has_finite_reals(const p2pi_transfer *self, p2pi_message message)
{
    return message.len == 1 + bytes_of_reals(self) && message.bytes[0] == 0 &&
           p2pi_gossip_is_finite(self->shape.dim, self->shape.type, message.bytes + 1);
}

/* Validate a neighbour's message, and decode it if the transfer keeps decoded vectors. */
p2p_status
p2pi_transfer_accept(p2pi_transfer *self, size_t member, p2pi_message message)
{
    const unsigned most =
        p2p_compressor_constants_of(self->compressor)->traits & P2P_COMPRESSOR_ABSOLUTE ? P2PI_DOUBLINGS_MAX : 0;
    p2p_message_context env;

    P2PI_ASSERT(member < self->group->degree);
    if (message.doublings > most)
        return p2p_fail(P2P_EPROTO, "the quantiser's range was doubled %u times: expected at most %u",
                        message.doublings, most);
    if (check_trailer(self, message) != P2P_OK)
        return P2P_EPROTO;
    if (self->decoded.count > 0)
        return decode(self, member, message, p2pi_state_at(&self->decoded, member));
    env = p2pi_transfer_unwrap(self, self->group->member[member].node, &message);
    if (self->plain && has_finite_reals(self, message))
        return P2P_OK;
    if (self->echo != NULL)
        return p2pi_compressor_check_with_echo(self->compressor, &env, message.bytes, message.len,
                                               &self->echo[member]);
    return p2p_compressor_check(self->compressor, &env, message.bytes, message.len);
}

/* Returns a member's entries, at any alignment, or NULL if its message is empty or only available encoded. */
const void *
p2pi_transfer_reals(const p2pi_transfer *self, size_t member)
{
    const p2pi_message message = self->message[member];

    if (message.len == 0)
        return NULL;
    if (self->decoded.count > 0)
        return p2pi_state_at(&self->decoded, member).data;
    return self->plain ? message.bytes + message.len - bytes_of_trailer(self) - bytes_of_reals(self) : NULL;
}

p2p_status
p2pi_transfer_add(const p2pi_transfer *self, size_t member, double a, p2p_vec y)
{
    const void *reals = p2pi_transfer_reals(self, member);
    p2pi_message message;
    p2p_message_context env;

    if (reals != NULL)
        p2pi_gossip_update(y, a, reals);
    if (reals != NULL || self->message[member].len == 0)
        return P2P_OK;
    message = fastest_form(self, member, &env);
    return p2p_compressor_axpy(self->compressor, &env, message.bytes, message.len, 1, a, y);
}

p2p_status
p2pi_transfer_get(const p2pi_transfer *self, size_t member, p2p_vec y)
{
    const void *reals = p2pi_transfer_reals(self, member);

    if (reals != NULL)
        memcpy(y.data, reals, bytes_of_reals(self));
    else if (self->message[member].len == 0)
        p2p_vec_zero(y);
    else {
        p2p_message_context env;
        const p2pi_message message = fastest_form(self, member, &env);

        return p2p_compressor_decode(self->compressor, &env, message.bytes, message.len, y);
    }
    return P2P_OK;
}
