/*
 * The nodes must compute sums at one common point, while the rounds continue and nodes fail. This file moves the
 * waves of such a check (optimality.h). A wave sets duties towards the neighbours, and p2pi_optimality_send does them
 * in the next hop. The kind (check_kind.h) decides on the content of the waves, and on their result. PROTOCOL.md: "A
 * check".
 */
#include "core/node/checks/optimality.h"

#include "core/node/checks/check_state.h"

#include <math.h>
#include <string.h>

enum {
    NO_WAVE = P2PI_NO_WAVE,
    START = P2PI_WAVE_START,
    ITERATES = P2PI_WAVE_ITERATES,
    POINT = P2PI_WAVE_POINT,
    GRADIENTS = P2PI_WAVE_GRADIENTS,
    END = P2PI_WAVE_END
};

/* ---- sending */

/* Returns the wave that the neighbour gets in this hop, and clears that duty. */
static uint32_t
next_wave(p2pi_optimality *self, size_t i)
{
    const uint32_t wave = self->s->wave;

    if (wave != END && !p2pi_check_is_in_progress(self))
        return NO_WAVE;
    if (self->pending[i] & P2PI_SENDS_WAVE) {
        self->pending[i] &= (uint8_t)~P2PI_SENDS_WAVE;
        if (wave == END)
            return END;
        return wave == GRADIENTS ? POINT : START;
    }
    if (!(self->pending[i] & P2PI_SENDS_SUM))
        return NO_WAVE;
    P2PI_ASSERT((wave == ITERATES || wave == GRADIENTS) && !self->s->adding);
    self->pending[i] &= (uint8_t)~P2PI_SENDS_SUM;
    return wave;
}

void
p2pi_optimality_send(p2pi_optimality *self, size_t hop)
{
    p2pi_check_review_repair(self);
    p2pi_check_review_tree(self);
    for (size_t i = 0; i < self->node->near.degree; i++) {
        uint32_t wave;

        if (!p2pi_takes_part(self->node, i))
            continue;
        if (self->pending[i] & P2PI_SENDS_DATA_DIGESTS)
            p2pi_check_send_data_digests(self, i, hop);
        if ((self->pending[i] & P2PI_SENDS_PRECOND) && !p2pi_check_has_private_precond(self))
            p2pi_check_send_precond(self, i, hop);
        self->pending[i] &= (uint8_t)~P2PI_SENDS_NEWS;
        wave = next_wave(self, i);
        if (wave == END)
            p2pi_check_send_end(self, i, hop);
        else if (wave != NO_WAVE) {
            const p2pi_check_message m = p2pi_check_message_of(self, wave, hop);

            p2pi_check_send(self, i, &m);
        }
    }
}

/* The new duties replace those of the last wave. A new check or a new point may interrupt any wave but the end. */
static void
begin_wave(p2pi_optimality *self, uint32_t wave, unsigned towards_children)
{
    P2PI_ASSERT(self->s->wave != END);
    P2PI_ASSERT(wave != ITERATES || (self->s->wave == START && self->s->countdown == 0));
    self->s->wave = wave;
    self->s->adding = wave != START;
    self->s->terms = 1;
    self->s->repeat_at = self->s->hops + p2pi_check_longest(self);
    for (size_t i = 0; i < self->node->near.degree; i++) {
        self->pending[i] &= wave == ITERATES ? P2PI_SENDS_NEWS | P2PI_SENDS_WAVE : P2PI_SENDS_NEWS;
        if (self->of[i].is_child)
            self->pending[i] |= (uint8_t)towards_children;
    }
    if (wave == ITERATES || (wave == GRADIENTS && p2pi_check_is_repairing(self, self->s->check)))
        return;
    self->repair.is_open = false;
    p2pi_check_note_sign(self);
}

/* Let the next hop send the sum to the parent, if it is complete. */
static void
offer_sum(p2pi_optimality *self)
{
    if (self->repair.parent != P2PI_NOBODY && self->s->wave != START && !self->s->adding && !self->repair.is_open)
        self->pending[self->repair.parent] |= P2PI_SENDS_SUM;
}

/* ---- the start */

/* Enter the wave START. previous: the result of the last check, which this wave passes down the tree. */
static void
begin_check(p2pi_optimality *self, p2pi_check_name check, const p2pi_check_result *previous, uint32_t countdown)
{
    p2pi_check_progress *s = self->s;

    if (s->wave == GRADIENTS)
        self->repeats = false;
    p2pi_check_note_result(self, previous);
    s->check = check;
    s->countdown = countdown;
    s->copied = s->hops;
    s->is_on_time = countdown > 0;
    s->has_last_iterate = false;
    self->present.lacks_start = false;
    self->sums.need = P2PI_NEEDS_NOTHING;
    begin_wave(self, START, P2PI_SENDS_WAVE);
}

/*
 * At the root: begin a check whose iterates are copied after `delay` hops. It waits at least diameter + 1 hops, so
 * that the start reaches all nodes before. A last call ends an open one, also at the nodes that no wave reaches.
 */
static void
lead(p2pi_optimality *self, uint64_t now, const p2pi_check_result *previous, double delay)
{
    const p2pi_check_name check = { self->node->tree.digest, now, 0 };
    const bool was_repairing = self->repair.is_open;

    P2PI_ASSERT(p2pi_check_is_root(self));
    begin_check(self, check, previous, (uint32_t)fmin(fmax(delay, self->node->graph.diameter + 1), INT32_MAX));
    if (was_repairing)
        p2pi_check_start_repair(self, false);
}

static void
lead_without_result(p2pi_optimality *self, uint64_t now, double delay)
{
    lead(self, now, &(p2pi_check_result){ .bound = NAN }, delay);
}

/* ---- sums */

/*
 * Enter the wave GRADIENTS at this point: pass it to the children, and begin the terms of this node. x: the iterate.
 */
static p2p_status
evaluate(p2pi_optimality *self, p2pi_check_name check, p2p_view point, p2p_view x)
{
    p2pi_check_progress *s = self->s;
    const bool has_copy = s->wave == ITERATES && s->check.made == check.made && s->check.tree == check.tree;

    if (p2pi_check_sends_differences(self))
        p2p_vec_copy(self->former_point, p2p_view_of(self->point));
    p2p_vec_copy(self->point, point);
    s->has_start = false;
    if (!has_copy)
        s->copied = s->hops;
    s->countdown = 0;
    s->check = check;
    s->evaluated = check;
    self->request = P2PI_NO_REQUEST;
    begin_wave(self, GRADIENTS, P2PI_SENDS_WAVE | P2PI_AWAITS_SUM);
    memset(self->sites, 0, p2pi_rank_set_bytes(self->node));
    p2pi_rank_set_add(self->sites, self->node->rank);
    self->is_alone_in_sum = true;
    self->measured_with = self->precond.head->made;
    if (self->repair.is_open)
        p2pi_check_leave_sum(self);
    return self->kind->evaluate(self, x, has_copy && s->is_on_time);
}

/* No sum waits for a child that is absent, and the root not for an overdue one. Any point gives a true bound, and a call finds missing gradients. */
static bool
awaits_child(const p2pi_optimality *self)
{
    if (p2pi_check_is_root(self) && self->s->hops >= self->s->repeat_at)
        return false;
    for (size_t i = 0; i < self->node->near.degree; i++)
        if ((self->pending[i] & P2PI_AWAITS_SUM) && p2pi_takes_part(self->node, i))
            return true;
    return false;
}

static bool
has_all_sites(const p2pi_optimality *self)
{
    for (uint32_t rank = 0; rank < p2p_swarm_size(self->node->swarm); rank++)
        if (p2pi_rank_set_has(self->sites, rank) == p2pi_rank_set_has(self->node->tree.missing, rank))
            return false;
    return true;
}

/* At the root: returns true if the sum of the gradients has each site. Otherwise call the missing ones in due time. */
static bool
collects_all(p2pi_optimality *self)
{
    if (has_all_sites(self))
        return true;
    if (self->repair.is_open ? self->s->hops >= self->s->repeat_at : !awaits_child(self))
        p2pi_check_start_repair(self, true);
    return false;
}

/* Send a complete sum to the parent. Returns true instead if this node is the root. */
static bool
completes(p2pi_optimality *self)
{
    if (!p2pi_check_is_in_progress(self) || !self->s->adding || self->sums.need != P2PI_NEEDS_NOTHING ||
        self->sums.is_random)
        return false;
    if (p2pi_check_is_root(self))
        return self->s->wave == GRADIENTS ? collects_all(self) : !awaits_child(self);
    if (awaits_child(self))
        return false;
    if (self->s->wave == ITERATES)
        p2pi_check_round_sum(self, self->s->terms);
    self->s->adding = false;
    offer_sum(self);
    return false;
}

/* The point is in self->sum. A further point of the same check gets a later time. */
static p2p_status
evaluate_sum(p2pi_optimality *self, uint64_t made, p2p_view x)
{
    const p2pi_check_name check = { self->s->check.tree, made, p2pi_check_digest(p2p_view_of(self->sum)) };
    const bool was_repairing = self->repair.is_open;

    self->repair.is_open = false;
    P2P_TRY(evaluate(self, check, p2p_view_of(self->sum), x));
    if (was_repairing)
        p2pi_check_start_repair(self, false);
    return P2P_OK;
}

/*
 * At the root: the sum of the iterates is complete. Turn it into the point, or start again if the kind lacks a copy.
 */
static p2p_status
conclude_iterates(p2pi_optimality *self, uint64_t now, p2p_view x)
{
    if (self->kind->needs_all_copies && self->s->terms < self->node->tree.size) {
        lead_without_result(self, now, 0);
        return P2P_OK;
    }
    self->s->is_trial = false;
    self->s->backtracks = 0;
    P2P_TRY(self->kind->choose_point(self));
    return evaluate_sum(self, self->s->check.made, x);
}

/* At the root: the sums at the point are complete. Go on with another point, end the run, or begin the next check. */
static p2p_status
conclude_gradients(p2pi_optimality *self, uint64_t now, p2p_view x, uint64_t bits)
{
    p2pi_judgement j = { .result = { .made = self->s->check.made, .point = self->s->check.point, .bound = NAN } };
    const p2p_status st = self->kind->conclude(self, bits, &j);

    if (st == P2P_OK && j.has_next_point)
        return evaluate_sum(self, now, x);
    if (p2pi_check_ends_run(self, &j.result))
        p2pi_check_begin_end(self, &j.result);
    else
        lead(self, now, &j.result, j.delay);
    return st;
}

/* ---- received messages */

static bool
is_of_this_check(const p2pi_optimality *self, const p2pi_check_message *m)
{
    return p2pi_check_is_in_progress(self) && m->check.made == self->s->check.made;
}

static p2p_status
take_point(p2pi_optimality *self, const p2pi_check_message *m, p2p_view x)
{
    self->s->bits = m->bits;
    self->s->is_trial = (m->flags & P2PI_IS_TRIAL) != 0;
    self->s->measures = (m->flags & P2PI_MEASURES) != 0;
    self->s->order = m->order;
    return evaluate(self, m->check, p2p_view_of(self->work), x);
}

/* The check of the parent replaces any other one. A parent that repeats its wave may lack the sum. */
static p2p_status
follow(p2pi_optimality *self, const p2pi_check_message *m, uint64_t now, p2p_view x)
{
    if (is_of_this_check(self, m) && m->check.point == self->s->check.point) {
        offer_sum(self);
        return P2P_OK;
    }
    if (m->wave == POINT)
        return take_point(self, m, x);
    begin_check(self, m->check, &m->result, m->countdown);
    if (m->sent != now && !self->node->skips_stragglers)
        self->s->is_on_time = false;
    return P2P_OK;
}

/* A call waits for no hop, so it may have overtaken a wave. */
static bool
follows(const p2pi_optimality *self, size_t i, const p2pi_check_message *m)
{
    if (p2pi_check_is_root(self))
        return false;
    if (p2pi_check_is_repairing(self, m->check))
        return m->wave == POINT;
    return i == self->repair.parent && (!self->repair.is_open || m->check.made > self->repair.check.made);
}

static p2p_status
apply(p2pi_optimality *self, size_t i, const p2pi_check_message *m, const p2pi_packet *packet, uint64_t now,
      p2p_view x)
{
    const p2pi_check_progress *s = self->s;
    const bool is_of_this_wave = is_of_this_check(self, m) && m->check.point == s->check.point && m->wave == s->wave;

    if (m->wave == END)
        return p2pi_check_take_end(self, m, packet);
    if (s->wave == END)
        return P2P_OK;
    if (m->wave == START || m->wave == POINT)
        return follows(self, i, m) ? follow(self, m, now, x) : P2P_OK;
    if (is_of_this_wave && s->adding && (self->pending[i] & P2PI_AWAITS_SUM))
        p2pi_check_add_sums(self, i, m, packet);
    return P2P_OK;
}

/*
 * Returns true if the message must wait. Its hop may still be open, or the neighbour may have learnt of a new tree
 * first. With patience, a child may also copy its iterate before its parent does. An end that comes over an edge that
 * is down belongs to no hop, and never waits.
 */
static bool
is_early(const p2pi_optimality *self, size_t i, const p2pi_check_message *m, uint64_t now)
{
    if (m->wave == END)
        return m->sent > now && p2pi_takes_part(self->node, i);
    if (m->sent > now || m->check.tree != self->node->tree.digest)
        return true;
    return m->wave == ITERATES && self->s->wave == START && is_of_this_check(self, m);
}

/*
 * Apply the kept packets that need not wait, the older one of each neighbour first. A newer one that takes effect
 * makes the older one useless.
 */
static p2p_status
apply_all(p2pi_optimality *self, uint64_t now, p2p_view x)
{
    p2p_status st = P2P_OK;

    for (size_t k = 0; k < 2 * self->node->near.degree && st == P2P_OK; k++) {
        p2pi_packet **kept = self->of[k / 2].kept;
        p2pi_packet **packet = &kept[1 - k % 2];
        p2pi_check_message m;

        if (*packet == NULL || !p2pi_check_unpack(self, *packet, &m) || is_early(self, k / 2, &m, now))
            continue;
        st = apply(self, k / 2, &m, *packet, now, x);
        p2pi_packet_release(self->node, packet);
        p2pi_packet_release(self->node, &kept[1]);
    }
    return st;
}

/* Compute the terms that an open call needs, and send what is due. x: the iterate, or else the point. */
static p2p_status
serve_repair(p2pi_optimality *self, p2p_view x)
{
    if (p2pi_check_must_evaluate(self))
        P2P_TRY(evaluate(self, self->s->check, p2p_view_of(self->point), x));
    p2pi_check_serve_repair(self);
    return P2P_OK;
}

/* Without a grace, the terms may depend on the iterate. Such a node takes a point only when its hop is closed. */
static bool
computes_at_once(const p2pi_optimality *self)
{
    return self->node->grace > 0;
}

/* Returns true for a call, and for the point and the sums of the open one. */
static bool
belongs_to_repair(const p2pi_optimality *self, const p2pi_check_message *m)
{
    const bool is_due = m->wave == GRADIENTS || (m->wave == POINT && computes_at_once(self));

    return m->wave == P2PI_WAVE_REPAIR || (is_due && p2pi_check_is_repairing(self, m->check));
}

/* A node without edges has no hops, and the hops of the others may stand still. So a call takes effect at once. */
static p2p_status
apply_at_once(p2pi_optimality *self, size_t i, const p2pi_check_message *m, const p2pi_packet *packet)
{
    const bool has_begun = p2pi_check_is_last(self) ? self->node->is_closing : self->node->phase == P2PI_RUNNING;

    if (!has_begun || self->s->wave == END)
        return P2P_OK;
    if (m->wave == P2PI_WAVE_REPAIR && m->check.tree == self->node->tree.digest)
        p2pi_check_take_repair(self, i, m, packet);
    else if (m->wave == GRADIENTS)
        p2pi_check_take_answer(self, i, m, packet);
    else if (m->wave == POINT && follows(self, i, m))
        P2P_TRY(follow(self, m, 0, p2p_view_of(self->point)));
    return computes_at_once(self) ? serve_repair(self, p2p_view_of(self->point)) : P2P_OK;
}

p2pi_change
p2pi_optimality_take(p2pi_optimality *self, p2pi_node_message *message)
{
    p2pi_check_message m;
    const p2pi_change change = p2pi_check_read(self, message, &m);

    if (change != P2PI_ACCEPTED)
        return change;
    p2pi_check_review_repair(self);
    if (m.wave == END) {
        self->of[message->from].sent_stale_end = p2pi_check_is_stale_end(self, message->from, &m);
        if (self->of[message->from].sent_stale_end)
            return P2PI_NO_CHANGE;
    }
    if (m.wave == P2PI_WAVE_DATA_DIGESTS)
        p2pi_check_take_data_digests(self, message->from, &m);
    else if (m.wave == P2PI_WAVE_PRECOND) {
        if (!p2pi_check_take_precond(self, message, &m))
            return p2pi_because(P2PI_INVALID, "preconditioner with a number that is out of range");
    } else {
        self->of[message->from].doubts_tree |= m.wave != END && m.check.tree != self->node->tree.digest;
        if (!belongs_to_repair(self, &m))
            return p2pi_check_keep(self, message);
    }
    if (self->repair.status == P2P_OK)
        self->repair.status = apply_at_once(self, message->from, &m, message->packet);
    return P2PI_NO_CHANGE;
}

/* ---- hops and rounds */

/*
 * A root without a check in progress begins one: at the start of the run, or after a change of the tree. The check of
 * a new tree keeps the countdown of the old one. In a service or a swarm with seats, it begins at once.
 */
static void
lead_if_needed(p2pi_optimality *self, uint64_t now, uint64_t bits)
{
    if (!p2pi_check_is_root(self) || p2pi_check_is_in_progress(self) || self->s->wave == END)
        return;
    if (self->node->values->seats > 0 || self->node->values->is_service) {
        p2pi_check_start_over(self);
        lead_without_result(self, now, 0);
    } else if (self->s->wave != NO_WAVE)
        lead_without_result(self, now, self->s->countdown);
    else if (self->repeats || p2pi_check_begins_with_cycle(self) || p2pi_check_is_last(self))
        lead_without_result(self, now, 0);
    else if (!self->is_deferred)
        lead_without_result(self, now, fmin(p2pi_check_next_delay(self, bits), p2pi_check_first_delay_most(self)));
}

/*
 * If a node has returned with other data, the sums of the check are void, and the root begins another one.
 * Test: a_check_starts_again_if_a_node_returns_with_other_data.
 */
p2p_status
p2pi_optimality_hop(p2pi_optimality *self, size_t hop, p2p_view x, uint64_t bits)
{
    const uint64_t now = p2pi_check_time(self, hop);
    p2pi_check_progress *s = self->s;
    p2p_status st;

    P2P_TRY(self->repair.status);
    p2pi_check_review_repair(self);
    p2pi_check_review_offer(self, now);
    P2P_TRY(p2pi_arena_status(self->node->arena)); /* a metric may have needed memory */
    st = apply_all(self, now, x);
    s->hops++;
    if (s->countdown > 0) {
        s->countdown--;
        s->copied = s->hops;
    }
    P2P_TRY(st);
    P2P_TRY(serve_repair(self, x));
    if (p2pi_check_is_root(self) && s->wave == GRADIENTS && p2pi_check_is_outdated(self, s->check.made))
        lead_without_result(self, now, 0);
    if (completes(self))
        return s->wave == ITERATES ? conclude_iterates(self, now, x) : conclude_gradients(self, now, x, bits);
    lead_if_needed(self, now, bits);
    if (p2pi_check_is_due_early(self))
        lead(self, now, &s->result, 0);
    return P2P_OK;
}

/* The sums and the history of the former root are lost, so the new one begins a new check, at the planned time. */
void
p2pi_optimality_begin_round(p2pi_optimality *self)
{
    if (self == NULL)
        return;
    p2pi_check_review_repair(self);
    if (!p2pi_check_takes_role(self))
        return;
    self->repair.is_open = false;
    p2pi_check_start_over(self);
    lead_without_result(self, p2pi_check_time(self, 0), self->s->countdown);
    p2pi_check_start_repair(self, false);
}

p2p_status
p2pi_optimality_last_round(p2pi_optimality *self, p2p_view x)
{
    const p2p_status st = apply_all(self, UINT64_MAX, x);

    if (self->s->wave == END)
        self->s->countdown = 0;
    return st;
}

void
p2pi_optimality_round(p2pi_optimality *self, p2p_view x, p2p_view own, double residual)
{
    const p2pi_round_outcome round = { x, own, residual };
    p2pi_check_progress *s = self->s;

    self->kind->note_round(self, &round);
    if (s->wave != START || s->countdown > 0)
        return;
    if (!p2pi_check_is_in_progress(self)) {
        s->is_on_time = false;
        return;
    }
    s->copied = s->hops;
    s->evidence = (p2pi_evidence){ 0 };
    begin_wave(self, ITERATES, P2PI_AWAITS_SUM);
    self->kind->copy_iterate(self, &round);
    completes(self);
}
