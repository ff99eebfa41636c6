/* Numbers, acknowledges and repeats the messages of an edge, and chooses their connection. See zmq_lanes.h. */
#include "core/transport/zmq/zmq_lanes.h"

#include <sodium.h>
#include <sys/param.h>

/*
 * Acknowledgements usually travel with a message. A frame of their own is due after this many short messages, or after
 * one long message, whose memory the sender should get back soon.
 */
enum { OWED_MAX = P2PI_KEPT_MAX / 4 };
/*
 * A message may be the reason why its connections end, so it is not repeated for ever. Each lane has its own count,
 * because one outage ends both. Test: a_message_survives_two_outages.
 */
enum { FAILURES_MAX = 3 };
/* Each message in either direction can cause a duplicate or an acknowledgement, and a repetition. */
enum { CREDIT_PER_MESSAGE = 2, CREDIT_MAX = 8 * P2PI_KEPT_MAX };

static p2pi_lane_id
other_than(p2pi_lane_id k)
{
    return k == P2PI_LANE_DIALLED ? P2PI_LANE_ACCEPTED : P2PI_LANE_DIALLED;
}

static void
earn_credit(p2pi_lanes *self)
{
    self->credit = MIN(self->credit + CREDIT_PER_MESSAGE, CREDIT_MAX);
}

/* ---- kept messages */

static void
release_before(p2pi_lanes *self, uint64_t end)
{
    for (; self->first < end; self->first++) {
        self->kept_bytes -= self->kept[self->first % P2PI_KEPT_MAX].len;
        zmq_msg_close(&self->kept[self->first % P2PI_KEPT_MAX].message);
    }
}

static bool
is_full(const p2pi_lanes *self, uint64_t limit)
{
    return self->end - self->first == P2PI_KEPT_MAX || self->kept_bytes > limit;
}

static void
keep(p2pi_lanes *self, p2pi_zmq_packet *packet, uint64_t limit)
{
    const size_t slot = self->end % P2PI_KEPT_MAX;

    while (is_full(self, limit))
        release_before(self, self->first + 1);
    zmq_msg_init(&self->kept[slot].message);
    zmq_msg_copy(&self->kept[slot].message, &packet->message);
    self->kept[slot].len = packet->base.len;
    self->kept_bytes += packet->base.len;
    self->end++;
    earn_credit(self);
}

/* Returns the bytes of the kept messages from this number on. */
static size_t
bytes_from(const p2pi_lanes *self, uint64_t number)
{
    size_t bytes = 0;

    for (number = MAX(number, self->first); number < self->end; number++)
        bytes += self->kept[number % P2PI_KEPT_MAX].len;
    return bytes;
}

bool
p2pi_lanes_keep_long(const p2pi_lanes *self)
{
    for (uint64_t number = self->first; number < self->end; number++)
        if (p2pi_pieces(self->kept[number % P2PI_KEPT_MAX].len) > 0)
            return true;
    return false;
}

void
p2pi_lanes_forget(p2pi_lanes *self)
{
    release_before(self, self->end);
    self->acknowledged = self->of[P2PI_LANE_DIALLED].next = self->of[P2PI_LANE_ACCEPTED].next = 0;
    self->of[P2PI_LANE_DIALLED].failures = self->of[P2PI_LANE_ACCEPTED].failures = 0;
}

/* ---- sending */

/* Returns NULL for an unknown incarnation. */
static uint64_t *
expected_of(p2pi_lanes *self, uint32_t incarnation)
{
    for (size_t i = 0; i < 2 && incarnation != 0; i++)
        if (self->sources[i].incarnation == incarnation)
            return &self->sources[i].expected;
    return NULL;
}

/* Complete the head, and send it with these bytes. */
static bool
send_frame(p2pi_lanes *self, p2pi_lane *lane, p2pi_lane_head head, const void *bytes, size_t len)
{
    const uint64_t *expected = expected_of(self, self->addressee);
    uint8_t code[P2PI_LANE_HEAD_MAX];

    head.introduces = !lane->has_introduced || lane->told != self->addressee;
    head.sender = self->incarnation;
    head.addressee = self->addressee;
    head.acknowledgement = expected != NULL ? *expected : 0;
    if (!p2pi_zmq_frame_send(&lane->out, code, p2pi_lane_head_write(code, &head), bytes, len))
        return false;
    lane->has_introduced = true;
    lane->told = self->addressee;
    if (self->way != P2PI_NO_LANE && lane == &self->of[self->way])
        self->owed = 0;
    return true;
}

static void
send_empty_frame(p2pi_lanes *self, p2pi_lane *lane)
{
    send_frame(self, lane, (p2pi_lane_head){ .kind = P2PI_HEAD_EMPTY }, "", 0);
}

/* Returns true if the lane could continue with this number only by skipping messages that the receiver may lack. */
static bool
must_skip(const p2pi_lanes *self, const p2pi_lane *lane, uint64_t number)
{
    return MAX(lane->next, self->acknowledged) < number;
}

static bool
send_message(p2pi_lanes *self, p2pi_lane *lane, uint64_t number, zmq_msg_t *message, size_t len)
{
    const bool is_long = p2pi_pieces(len) > 0;
    const p2pi_lane_head head = { .kind = is_long ? P2PI_HEAD_CLOSING : P2PI_HEAD_SHORT,
                                  .skips = must_skip(self, lane, number),
                                  .number = number };

    lane->out.label = (uint32_t)number;
    if (is_long && !p2pi_zmq_pieces_send(&lane->out, message, len))
        return false;
    if (!send_frame(self, lane, head, zmq_msg_data(message), is_long ? 0 : len))
        return false;
    lane->next = number + 1;
    return true;
}

/* Send the kept messages that the lane has not carried. Returns false if its socket refuses one. */
static bool
catch_up(p2pi_lanes *self, p2pi_lane *lane)
{
    for (uint64_t number = MAX(lane->next, self->first); number < self->end; number++) {
        const size_t slot = number % P2PI_KEPT_MAX;

        if (!send_message(self, lane, number, &self->kept[slot].message, self->kept[slot].len))
            return false;
    }
    return true;
}

/* Returns true if the other lane can take over at little cost: it would repeat at most `limit` bytes, and skip none. */
static bool
is_spare_ready(const p2pi_lanes *self, size_t limit)
{
    const p2pi_lane *spare = &self->of[other_than(self->way)];
    const bool is_same_peer = spare->heard.sender == 0 || spare->heard.sender == self->addressee;

    if (!spare->is_open || spare->is_suspect || !is_same_peer)
        return false;
    return !must_skip(self, spare, self->first) && bytes_from(self, spare->next) <= limit;
}

bool
p2pi_lanes_send(p2pi_lanes *self, p2pi_zmq_packet *packet, uint64_t limit)
{
    if (packet->base.len == 0)
        return false;
    if (self->way == P2PI_NO_LANE) {
        if (is_full(self, limit))
            return false;
        keep(self, packet, limit);
        return true;
    }
    p2pi_lane *way = &self->of[self->way];

    if (!catch_up(self, way) || !send_message(self, way, self->end, &packet->message, packet->base.len))
        return false;
    keep(self, packet, limit);
    if (self->copy_limit > 0 && is_spare_ready(self, self->copy_limit))
        catch_up(self, &self->of[other_than(self->way)]);
    return true;
}

void
p2pi_lanes_flush(p2pi_lanes *self)
{
    if (self->way == P2PI_NO_LANE)
        return;
    catch_up(self, &self->of[self->way]);
    for (p2pi_lane_id k = P2PI_LANE_DIALLED; k < P2PI_NO_LANE; k++)
        if (self->of[k].is_open && (!self->of[k].has_introduced || (k == self->way && self->owed >= OWED_MAX)))
            send_empty_frame(self, &self->of[k]);
}

/* ---- the way */

/* The messages are for the incarnation at the end of the way. Until that has spoken, the other lane names it. */
static void
choose_addressee(p2pi_lanes *self)
{
    const p2pi_lane *way = &self->of[self->way], *spare = &self->of[other_than(self->way)];
    const bool trusts_spare = way->heard.sender == 0 && spare->is_open && !spare->is_suspect;
    const uint32_t addressee = trusts_spare ? spare->heard.sender : way->heard.sender;

    if (addressee == 0 || addressee == self->addressee)
        return;
    if (self->addressee != 0) {
        p2pi_lanes_forget(self);
        self->has_given_up = true;
    }
    self->addressee = addressee;
}

static void
choose_way(p2pi_lanes *self)
{
    if (self->way == P2PI_NO_LANE || !self->of[self->way].is_open) {
        self->way = self->of[P2PI_LANE_DIALLED].is_open ? P2PI_LANE_DIALLED : P2PI_LANE_ACCEPTED;
        if (!self->of[self->way].is_open) {
            self->way = P2PI_NO_LANE;
            return;
        }
    }
    const p2pi_lane *spare = &self->of[other_than(self->way)];

    if (self->of[self->way].is_suspect ? spare->is_open && !spare->is_suspect
                                       : self->way != self->preferred && is_spare_ready(self, P2PI_SHORT_MAX))
        self->way = other_than(self->way);
    choose_addressee(self);
}

void
p2pi_lanes_open(p2pi_lanes *self, p2pi_lane_id k, void *socket, zmq_msg_t *id, bool joins)
{
    p2pi_lane *lane = &self->of[k];

    lane->out = (p2pi_zmq_way_out){
        .socket = socket, .id = id, .unsent = &lane->pieces, .queued = &lane->queued, .joins = joins
    };
    lane->is_open = true;
    lane->is_suspect = lane->has_introduced = false;
    lane->next = 0;
    choose_way(self);
}

void
p2pi_lanes_close(p2pi_lanes *self, p2pi_lane_id k)
{
    self->of[k].is_open = false;
    if (k == self->way && self->first < self->end && ++self->of[k].failures == FAILURES_MAX) {
        p2pi_lanes_forget(self);
        self->has_given_up = true;
    }
    choose_way(self);
}

void
p2pi_lanes_suspect(p2pi_lanes *self, p2pi_lane_id k)
{
    if (!self->of[k].is_open)
        return;
    self->of[k].is_suspect = true;
    self->of[other_than(k)].is_suspect = false;
    choose_way(self);
    send_empty_frame(self, &self->of[k]);
}

void
p2pi_lanes_reset(p2pi_lanes *self)
{
    p2pi_lanes_forget(self);
    self->of[P2PI_LANE_DIALLED].is_open = self->of[P2PI_LANE_ACCEPTED].is_open = self->has_given_up = false;
    self->way = P2PI_NO_LANE;
    self->addressee = 0;
}

void
p2pi_lanes_init(p2pi_lanes *self)
{
    self->way = P2PI_NO_LANE;
    self->incarnation = 1 + randombytes_uniform(UINT32_MAX);
    self->credit = CREDIT_MAX;
}

/* ---- receiving */

/* Update the way for a frame on this connection. A new incarnation displaces the one on the other lane. */
static void
note_life(p2pi_lanes *self, const p2pi_introduction *on, bool is_new)
{
    for (p2pi_lane_id k = P2PI_LANE_DIALLED; k < P2PI_NO_LANE; k++) {
        p2pi_lane *lane = &self->of[k], *other = &self->of[other_than(k)];

        if (on != &lane->heard || !lane->is_open)
            continue;
        lane->is_suspect = false;
        other->is_suspect |= is_new && other->heard.sender != 0;
        choose_way(self);
    }
}

static void
take_acknowledgement(p2pi_lanes *self, uint64_t number)
{
    if (number <= self->acknowledged || number > self->end)
        return;
    self->acknowledged = number;
    self->of[P2PI_LANE_DIALLED].failures = self->of[P2PI_LANE_ACCEPTED].failures = 0;
    release_before(self, number);
}

static p2pi_heard
discard(p2pi_lanes *self)
{
    if (self->credit == 0)
        return P2PI_HEARD_SURPLUS;
    self->credit--;
    return P2PI_HEARD_NOTHING;
}

/*
 * A tunnel dials again by itself, so frames can precede the introduction on a new connection. Their sender repeats them
 * when it learns of that connection.
 */
p2pi_heard
p2pi_lanes_hear(p2pi_lanes *self, p2pi_introduction *on, const p2pi_lane_head *head)
{
    if (head->introduces)
        *on = (p2pi_introduction){ head->sender, head->addressee };
    if (on->sender == 0)
        return discard(self);
    const bool is_new = expected_of(self, on->sender) == NULL;

    if (is_new) {
        self->sources[1] = self->sources[0];
        self->sources[0].incarnation = on->sender;
        self->sources[0].expected = 0;
    }
    note_life(self, on, is_new);
    if (on->addressee == self->incarnation && on->sender == self->addressee)
        take_acknowledgement(self, head->acknowledgement);
    uint64_t *expected = expected_of(self, on->sender);
    const bool is_for_another = on->addressee != 0 && on->addressee != self->incarnation;

    if (head->kind == P2PI_HEAD_EMPTY || is_for_another || head->number < *expected)
        return discard(self);
    if (head->number > *expected && !head->skips)
        return P2PI_HEARD_GAP;
    *expected = head->number + 1;
    self->owed = head->kind == P2PI_HEAD_CLOSING ? OWED_MAX : MIN(self->owed + 1, OWED_MAX);
    earn_credit(self);
    return P2PI_HEARD_NEXT;
}
