/*
 * All-reduce of encoded messages on a complete graph, a star or a ring. The compressor prescribes *phases*, each of
 * which computes a sum, a maximum or a minimum, or broadcasts the bytes of one node, the *leader*. A node that
 * notices an incomplete sum abandons it, and sends empty messages in the remaining hops. See all_reduce.h.
 *
 * The members of a group are numbered: 0 to degree - 1 are the neighbours, and `degree` is this node itself.
 */
#include "core/collective/reduce/all_reduce.h"

#include "core/base/assertion.h"
#include "core/collective/reduce/segments.h"
#include "core/compress/collective.h"
#include "core/compress/frames/frame_head.h"
#include "core/compress/frames/stage_fields.h"

#include <p2popt/internal/compressor_frames.h>
#include <string.h>

/* ---- a ring with failed edges */

/*
 * The all-reduce schedule for a ring with failed edges. Each remaining path computes its own sum within the 2 (n - 1)
 * hops of an intact ring: the sum accumulates from the first node to the last during the first half, and the result
 * travels back during the second. A node only needs to know the state of its own edges.
 */
typedef struct {
    size_t summands; /* from the first node to this one; 0: their sum has not arrived */
    bool complete;   /* the node has the result */
    bool unsent;     /* the buffer that has just arrived must be passed on */
} ring_path;

typedef enum {
    PATH_WAIT,
    PATH_PASS, /* send the buffer */
    PATH_TURN  /* this is the last node: make the result from the sum, and send it */
} path_action;

static p2pi_direction
path_direction(const p2pi_group *g, size_t hop)
{
    return hop + 1 < g->nodes ? P2PI_TO_NEXT : P2PI_TO_PREVIOUS;
}

/* Returns what the node does at the start of this hop. Hop 0 initialises self. */
static path_action
path_send(ring_path *self, const p2pi_group *g, size_t hop)
{
    const size_t next = g->member[1].node == (g->rank + 1) % g->nodes;
    bool passes = self->unsent;

    self->unsent = false;
    if (hop == 0) {
        passes = !g->member[1 - next].alive;
        *self = (ring_path){ .summands = (size_t)passes };
    }
    if (hop + 1 != g->nodes)
        return passes ? PATH_PASS : PATH_WAIT;
    self->complete = self->summands > 0 && !g->member[next].alive;
    return self->complete ? PATH_TURN : PATH_WAIT;
}

/* Record that a buffer has arrived in this hop. Returns true if the node must use it. */
static bool
path_receive(ring_path *self, const p2pi_group *g, size_t hop)
{
    const bool forward = path_direction(g, hop) == P2PI_TO_NEXT;

    if (self->complete || forward != (self->summands == 0))
        return false;
    if (forward)
        self->summands = hop + 2;
    self->complete = !forward;
    self->unsent = true;
    return true;
}

/* ---- the state of an all-reduce */

enum { SPARE = 64 }; /* compressors may touch some bytes after those that they write */

typedef struct {
    p2pi_comm *comm;
    p2pi_transfer *transfer;
    uint8_t *buffers[P2PI_STAGES_MAX]; /* for each phase: the summand of this node, then the result */
    uint8_t *scratch, *total;
    const p2pi_stage *phases; /* of this round */
    size_t count;
    size_t phase, hop; /* the current phase, and the hop in it */
    p2pi_loudness loudness;
    bool lost;      /* a message is missing, so this all-reduce has no result */
    ring_path path; /* on a cut ring */
} reduction;

static p2p_message_context
env_of(const p2pi_transfer *t)
{
    return p2pi_transfer_env(t, t->group->rank, 0);
}

static p2pi_segment
sent_by(const reduction *self, size_t member)
{
    const p2pi_group *g = &self->comm->group;

    P2PI_ASSERT(self->phase < self->count);
    if (g->cut)
        return p2pi_segment_whole(&self->phases[self->phase]);
    return p2pi_segment_sent(g, self->comm->shape.type, &self->phases[self->phase], self->hop,
                             g->member[member].node);
}

static p2p_vec
as_reals(const reduction *self, uint8_t *buffer)
{
    return (p2p_vec){ buffer, self->phases[self->phase].count, self->comm->shape.type };
}

/*
 * Returns true if a message is not empty, and its sender agrees on whether the ring is cut. The messages of a cut
 * ring have one byte more than the buffer, so that no node mistakes them for a segment.
 */
static bool
is_usable(const reduction *self, size_t len)
{
    const p2pi_group *g = &self->comm->group;

    return len > 0 && (g->graph != P2PI_RING || (len == self->phases[self->phase].bytes + 1) == g->cut);
}

/*
 * Returns true if a member contributes to the sum: a neighbour if its message has arrived and is usable, and this
 * node unless it is the root of a star and has no more data.
 */
static bool
has_summand(const reduction *self, size_t member)
{
    const p2pi_group *g = &self->comm->group;

    if (member == g->degree)
        return p2pi_group_counts(g, member);
    return g->member[member].heard && is_usable(self, self->transfer->message[member].len);
}

/* Validate a neighbour's segment. Non-finite values are caught before summing, while their sender is still known. */
static p2p_status
accept_segment(p2pi_transfer *transfer, size_t member, p2pi_message message)
{
    const reduction *self = transfer->owner;
    const p2pi_stage *phase = &self->phases[self->phase];
    const p2pi_segment s = sent_by(self, member);
    const p2p_dtype type = self->comm->shape.type;
    const bool frame = phase->reduction == P2PI_REDUCE_BCAST && s.bytes > 0;
    size_t bad;

    if (transfer->group->changed && !is_usable(self, message.len))
        return P2P_OK;
    message.len -= (size_t)transfer->group->cut;
    if (frame ? message.len < P2PI_FRAME_HEAD || message.len > s.bytes : message.len != s.bytes)
        return p2p_fail(P2P_EPROTO, "all-reduce: %zu bytes: expected %s%zu", message.len,
                        frame ? "a frame of at most " : "", s.bytes);
    if (frame && p2pi_frame_head_length(message.bytes) > message.len) /* put_segment trusts this length */
        return p2p_fail(P2P_EPROTO, "all-reduce: a frame that claims %zu bytes: expected at most its %zu",
                        p2pi_frame_head_length(message.bytes), message.len);
    if (phase->largest > 0 || frame ||
        (bad = p2pi_reals_first_bad(p2pi_real_of(type), message.bytes, s.count, type)) >= s.count)
        return P2P_OK;
    return p2p_fail(P2P_EPROTO, "all-reduce: real %zu is not finite", s.from + bad);
}

/* ---- opening */

static p2p_status
open_channel(reduction *self, p2p_compressor *compressor)
{
    size_t most = 1;

    if (self->comm->group.graph == P2PI_RING)
        return p2p_fail(P2P_ENOTSUP,
                        "channel: on a ring no node receives all signals at once: use topology star or complete");
    for (size_t s = 0; s < self->count; s++) {
        const size_t blocks = p2pi_collective_blocks(compressor, s);

        if (self->phases[s].reduction != P2PI_REDUCE_SUM || self->phases[s].largest > 0)
            return p2p_fail(P2P_ENOTSUP,
                            "channel: the messages of compressor \"%s\" are not plain sums of real numbers: use "
                            "identity, randk:shared=1 or a low-rank compressor",
                            p2p_compressor_spec(compressor));
        most = blocks > most ? blocks : most;
    }
    self->loudness.total = p2pi_arena_array(self->comm->arena, most, sizeof *self->loudness.total);
    self->loudness.largest = p2pi_arena_array(self->comm->arena, most, sizeof *self->loudness.largest);
    return self->loudness.total != NULL && self->loudness.largest != NULL ? P2P_OK : P2P_ENOMEM;
}

static p2p_status
open_transfer(reduction *self, p2pi_transfer model)
{
    p2pi_arena *arena = self->comm->arena;
    const bool sums_all = self->comm->group.graph != P2PI_RING && p2pi_group_is_root(&self->comm->group);

    model.bound = p2p_compressor_bound(model.compressor);
    for (size_t s = 0; s < self->count; s++)
        model.bound = self->phases[s].bytes > model.bound ? self->phases[s].bytes : model.bound;
    model.bound += self->comm->group.graph == P2PI_RING;
    for (size_t s = 0; s < p2pi_collective_stages_max(model.compressor); s++)
        if ((self->buffers[s] = p2pi_arena_take(arena, model.bound + SPARE)) == NULL)
            return P2P_ENOMEM;
    if ((self->scratch = p2pi_arena_take(arena, model.bound + SPARE)) == NULL ||
        (sums_all && (self->total = p2pi_arena_take(arena, model.bound + SPARE)) == NULL))
        return P2P_ENOMEM;
    return p2pi_hop_open(&self->comm->hop, &model, arena, &self->transfer);
}

p2p_status
p2pi_all_reduce_open(p2pi_comm *comm, const char *spec, size_t stream, size_t dim, p2pi_transfer **out)
{
    const p2p_vector_shape shape = { dim, comm->shape.type, comm->group.nodes };
    const p2p_message_context first = { .seed = comm->group.seed, .node = comm->group.rank, .scale = 1 };
    reduction *self = p2pi_arena_take(comm->arena, sizeof *self);
    p2pi_transfer model = { .shape = { NULL, dim, shape.type }, .accept = accept_segment, .owner = self };

    if (self == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_pool_private(comm->pool, spec, &shape, &model.compressor));
    model.stream = p2pi_comm_stream(comm, stream);
    self->comm = comm;
    self->count = p2pi_collective_stages(model.compressor, &first, &self->phases);
    if (self->phases[0].reduction == P2PI_REDUCE_NONE)
        return p2p_fail(P2P_ENOTSUP,
                        "compressor \"%s\": its messages are not all-reducible: use a linear or additive compressor, "
                        "such as powersgd, maxnorm, clt or randk:shared=1",
                        p2p_compressor_spec(model.compressor));
    if (comm->radio != NULL)
        P2P_TRY(open_channel(self, model.compressor));
    P2P_TRY(open_transfer(self, model));
    *out = self->transfer;
    return p2pi_comm_share_states(comm, *out, p2pi_compressor_codec(model.compressor)->info.common);
}

size_t
p2pi_all_reduce_hops(const p2pi_transfer *transfer)
{
    return p2pi_collective_stages_max(transfer->compressor) * p2pi_segment_hops(transfer->group);
}

/*
 * Extend a sum over `summands` nodes to all nodes. A missing node counts as the mean of the others in a sum of reals,
 * and as 0 in a sum of integers.
 */
static void
replace_missing(const reduction *self, size_t summands, uint8_t *sum)
{
    const p2pi_stage *phase = &self->phases[self->phase];
    const p2pi_group *g = &self->comm->group;

    P2PI_ASSERT(0 < summands && summands <= g->nodes);
    if (summands == g->nodes || phase->reduction != P2PI_REDUCE_SUM)
        return;
    if (phase->largest == 0)
        p2p_vec_scale(as_reals(self, sum), (double)g->nodes / (double)summands);
    else if (!p2pi_compressor_codec(self->transfer->compressor)->info.modular) {
        /* Half an integer is rounded up in every second round. */
        p2pi_segment_fill(phase, (uint32_t)((phase->largest / g->nodes * (g->nodes - summands) + g->round % 2) / 2),
                          self->scratch);
        p2pi_stage_reduce(phase, self->comm->shape.type, 0, phase->count, sum, self->scratch);
    }
}

/* ---- sending */

/*
 * On a ring that is used as a path, send the phase's whole buffer when this node's turn comes. A trailing zero byte
 * distinguishes it from a segment (is_usable).
 */
static void
put_on_path(reduction *self)
{
    const size_t bytes = self->phases[self->phase].bytes;
    const path_action action = path_send(&self->path, &self->comm->group, self->hop);

    P2PI_ASSERT(self->comm->group.graph == P2PI_RING && !self->lost);
    if (action == PATH_WAIT)
        return;
    if (action == PATH_TURN)
        replace_missing(self, self->path.summands, self->buffers[self->phase]);
    memcpy(self->transfer->out, self->buffers[self->phase], bytes);
    self->transfer->out[bytes] = 0;
    p2pi_transfer_put(self->transfer, bytes + 1, 8 * (double)bytes, 0);
}

/*
 * Write this node's segment for the current hop into its message. The bytes of a leader are a frame, which contains
 * its length.
 */
static void
put_segment(const reduction *self)
{
    const p2pi_stage *phase = &self->phases[self->phase];
    p2pi_segment s = sent_by(self, self->comm->group.degree);
    const uint8_t *bytes = self->buffers[self->phase] + s.at;

    if (s.bytes == 0)
        return;
    if (phase->reduction == P2PI_REDUCE_BCAST)
        s.bytes = p2pi_frame_head_length(bytes);
    P2PI_ASSERT(s.at + s.bytes <= phase->bytes);
    if (s.width < p2pi_fields_width(phase))
        p2pi_fields_repack(s.count, p2pi_fields_width(phase), bytes, s.width, self->transfer->out);
    else
        memcpy(self->transfer->out, bytes, s.bytes);
    p2pi_transfer_put(self->transfer, s.bytes, 8 * (double)s.bytes, 0);
}

static p2pi_direction
direction_of(const reduction *self)
{
    if (self->comm->group.graph == P2PI_STAR)
        return self->hop == 0 ? P2PI_TO_ROOT : P2PI_FROM_ROOT;
    if (self->comm->group.cut)
        return path_direction(&self->comm->group, self->hop);
    return self->comm->group.graph == P2PI_RING ? P2PI_TO_NEXT : P2PI_TO_ALL;
}

/* Send this node's message of a hop. `hop` counts across all phases, and self->hop within the current one. */
p2p_status
p2pi_all_reduce_send(p2pi_transfer *transfer, size_t hop, p2p_view x)
{
    reduction *self = transfer->owner;
    const p2p_message_context env = env_of(transfer);
    p2p_status st;

    self->phase = hop / p2pi_segment_hops(transfer->group);
    self->hop = hop % p2pi_segment_hops(transfer->group);
    self->lost &= hop > 0;
    if (hop == 0)
        self->count = p2pi_collective_stages(transfer->compressor, &env, &self->phases);
    if (self->phase >= self->count)
        return P2P_OK;
    if (self->hop == 0 && !self->lost) {
        st = p2pi_collective_emit(transfer->compressor, self->phase, x, &env, self->buffers[self->phase]);
        if (st != P2P_OK)
            return p2pi_diverged_if_refused(st);
    }
    P2P_TRY(p2pi_hop_use(&self->comm->hop, transfer, direction_of(self)));
    if (self->lost)
        return P2P_OK;
    if (transfer->group->cut)
        put_on_path(self);
    else
        put_segment(self);
    return P2P_OK;
}

/* ---- the channel */

static void
measure_senders(reduction *self)
{
    const p2pi_group *g = &self->comm->group;
    const size_t columns = p2pi_collective_blocks(self->transfer->compressor, self->phase);

    p2pi_loudness_begin(&self->loudness, self->phases[self->phase].count,
                        p2pi_radio_blocks(self->comm->radio, columns));
    p2pi_loudness_add(&self->loudness, p2p_view_of(as_reals(self, self->buffers[self->phase])));
    for (size_t j = 0; j < g->degree; j++)
        if (has_summand(self, j)) {
            memcpy(self->scratch, self->transfer->message[j].bytes, self->phases[self->phase].bytes);
            p2pi_loudness_add(&self->loudness, p2p_view_of(as_reals(self, self->scratch)));
        }
    p2pi_radio_hear(self->comm->radio, &self->loudness);
}

/*
 * Add the noise of a radio channel to the sum. All roots add the same noise. The sums of a hop share the power, so
 * all are measured before the first one changes.
 */
static void
add_noise(reduction *self)
{
    const p2pi_hop *hop = &self->comm->hop;

    if (!p2pi_radio_has_heard(self->comm->radio))
        for (size_t i = 0; i < hop->count; i++)
            if (hop->sent[i]->accept == accept_segment)
                measure_senders(hop->sent[i]->owner);
    p2pi_radio_disturb(self->comm->radio, &self->loudness, as_reals(self, self->total));
}

/* ---- receiving */

/* Reduce the summand of a member into a buffer, or copy it there. */
static void
take(const reduction *self, size_t member, bool reduce, uint8_t *into)
{
    const p2pi_stage *phase = &self->phases[self->phase];
    const bool own = member == self->comm->group.degree;
    const p2pi_segment s = own ? p2pi_segment_whole(phase) : sent_by(self, member);
    p2pi_message message =
        own ? (p2pi_message){ .bytes = self->buffers[self->phase], .len = s.bytes } : self->transfer->message[member];

    P2PI_ASSERT(has_summand(self, member));
    message.len -= (size_t)self->comm->group.cut;
    if (reduce && phase->largest == 0 && message.len == s.bytes) { /* reals need no copy */
        p2pi_stage_reduce(phase, self->comm->shape.type, 0, s.count, into + s.at, message.bytes);
        return;
    }
    p2pi_segment_unpack(phase, s, message, reduce ? self->scratch : into);
    if (reduce)
        p2pi_stage_reduce(phase, self->comm->shape.type, s.from, s.count, into, self->scratch);
}

static void
reduce_all(reduction *self)
{
    const p2pi_group *g = &self->comm->group;
    const p2pi_stage *phase = &self->phases[self->phase];
    size_t count = 0;

    P2PI_ASSERT(g->graph != P2PI_RING && p2pi_group_is_root(g));
    for (size_t i = 0; i <= g->degree; i++)
        if (has_summand(self, p2pi_group_ordered(g, i)))
            take(self, p2pi_group_ordered(g, i), count++ > 0, self->total);
    if (count == 0)
        return;
    if (self->comm->radio != NULL)
        add_noise(self);
    replace_missing(self, count, self->total);
    memcpy(self->buffers[self->phase], self->total, phase->bytes);
}

/*
 * Use the segments of this hop, and abandon the all-reduce if a necessary one is missing. The root of a star replaces
 * a missing leader.
 */
static void
take_segments(reduction *self, bool reduce)
{
    const p2pi_group *g = &self->comm->group;

    for (size_t j = 0; j < g->degree; j++)
        if (has_summand(self, j) && (!g->cut || path_receive(&self->path, g, self->hop)))
            take(self, j, reduce, self->buffers[self->phase]);
        else if (g->direction != P2PI_TO_ROOT && !g->cut && p2pi_group_hears(g, j) && sent_by(self, j).bytes > 0)
            self->lost = true;
}

/*
 * Pass the result of a phase to the compressor. After a failure, nodes may have added different summands in an
 * earlier phase, so an invalid sum abandons the all-reduce without an error.
 */
static p2p_status
end_phase(reduction *self)
{
    const p2pi_group *g = &self->comm->group;
    const p2p_message_context env = env_of(self->transfer);
    p2p_status st;

    P2PI_ASSERT(self->hop + 1 == p2pi_segment_hops(g));
    self->lost |= g->cut && !self->path.complete;
    if (self->lost)
        return P2P_OK;
    st = p2pi_collective_absorb(self->transfer->compressor, self->phase, &env, self->buffers[self->phase]);
    self->lost = st == P2P_EPROTO && g->changed;
    return self->lost ? P2P_OK : st;
}

/* Process the messages of a hop. The first half of a phase's hops reduce, and the rest distribute the result. */
p2p_status
p2pi_all_reduce_receive(p2pi_transfer *transfer)
{
    reduction *self = transfer->owner;
    const p2pi_group *g = transfer->group;
    bool reduce;

    if (self->phase >= self->count || self->lost)
        return P2P_OK;
    if (g->direction == P2PI_FROM_ROOT && g->rank != 0 && p2pi_group_need_root(g) != P2P_OK)
        return P2P_ETIMEDOUT;
    reduce = self->phases[self->phase].reduction != P2PI_REDUCE_BCAST && 2 * self->hop < p2pi_segment_hops(g);
    if (reduce && self->total != NULL && g->nodes > 1)
        reduce_all(self);
    else
        take_segments(self, reduce);
    return self->hop + 1 < p2pi_segment_hops(g) ? P2P_OK : end_phase(self);
}

bool
p2pi_all_reduce_is_lost(const p2pi_transfer *transfer)
{
    return ((const reduction *)transfer->owner)->lost;
}

p2p_status
p2pi_all_reduce_finish(p2pi_transfer *transfer, p2p_vec mean, p2p_vec error)
{
    const p2p_message_context env = env_of(transfer);

    P2PI_ASSERT(!p2pi_all_reduce_is_lost(transfer)); /* no node uses an incomplete sum */
    return p2pi_collective_finish(transfer->compressor, &env, mean, error);
}
