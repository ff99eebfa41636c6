/*
 * The exchanges of proposals.h. Start-up has two phases. Phase 0 agrees on the constants of the problem, of which the
 * smoothness L is value 0, and phase 1 on the values of the method and the checkpoints. A node that joins during the
 * rounds receives both results in its neighbours' welcomes.
 */
#include "core/node/byzantine/proposals.h"

#include "core/base/assertion.h"
#include "core/node/byzantine/phase_king.h"
#include "core/node/byzantine/witnesses.h"
#include "core/node/common/quorum.h"

#include <math.h>
#include <p2popt/internal/topology_details.h>
#include <string.h>

static const double retry = 0.5; /* retransmission interval, in seconds */

typedef struct {
    p2pi_proposal last[P2PI_AGREE_PHASES]; /* latest proposal in each phase; exchange 0: none */
    bool running;                          /* the neighbour is in its rounds, and `last` holds its results */
} proposer;

struct p2pi_proposals {
    const p2pi_node_state *node;
    p2pi_outbox *outbox;
    p2pi_proposal sent[P2PI_AGREE_PHASES]; /* exchange P2PI_NEVER: the phase is complete */
    double sent_at, advanced_at;           /* times of the last transmission and the last call of must_wait */
    double lag;                            /* seconds for which this phase has waited for the last f neighbours */
    bool lags;                             /* only those were missing at advanced_at */
    p2pi_ballot ballot;
    p2pi_phase_king phase_king;
    proposer of[];
};

p2pi_proposals *
p2pi_proposals_new(const p2pi_node_state *node, p2pi_outbox *outbox)
{
    const p2pi_ballot ballot = {
        .node = node,
        .received = p2pi_arena_array(node->arena, node->near.degree + 1, sizeof *ballot.received),
        .column = p2pi_arena_array(node->arena, node->near.degree + 1, sizeof *ballot.column),
    };

    if (ballot.received == NULL || ballot.column == NULL)
        return NULL;
    return P2PI_COMPONENT(p2pi_proposals, node, .outbox = outbox, .ballot = ballot);
}

/* ---- the result */

/*
 * Returns the neighbour's latest proposal in this phase, or NULL if there is none with the same number of values as
 * `own`.
 */
static const p2pi_proposal *
proposal_of(const p2pi_proposals *self, size_t i, unsigned phase, const p2pi_numbers *own)
{
    const p2pi_proposal *p = &self->of[i].last[phase];

    return p->own.count == own->count ? p : NULL;
}

/* Returns true if a number is far above the confirmed result. Its node is Byzantine, or has very different data. */
static bool
is_outlier(double number, double result)
{
    return number > P2PI_PLAUSIBLE * fmax(result, 0);
}

/* Log the neighbours whose input k is an outlier and is therefore ignored. */
static void
log_outliers(const p2pi_proposals *self, unsigned phase, const p2pi_numbers *own, size_t k, double result)
{
    for (size_t i = 0; i < self->node->near.degree; i++) {
        const p2pi_proposal *p = proposal_of(self, i, phase, own);

        if (p != NULL && is_outlier(p->own.values[k], result))
            p2pi_quorum_ignore(self->node, i, P2PI_PROPOSE, "%s %.3g instead of %.3g",
                               phase == 0 && k == 0 ? "the smoothness L =" : "a step-size constant of",
                               p->own.values[k], result);
    }
}

/*
 * Returns the (f + 1)-th largest input k. Among at most 2 f inputs, that may be a Byzantine value that is far too
 * low, so the result is then raised to at least this node's own input. Test: the_result_suits_the_own_numbers.
 */
static double
confirmed_of(p2pi_proposals *self, unsigned phase, const p2pi_numbers *own, size_t k)
{
    const p2pi_proposal *p;
    size_t count = 0;
    double result;

    self->ballot.column[count++] = own->values[k];
    for (size_t i = 0; i < self->node->near.degree; i++)
        if ((p = proposal_of(self, i, phase, own)) != NULL)
            self->ballot.column[count++] = p->own.values[k];
    result = p2pi_quorum_value(self->node, self->ballot.column, count);
    if (count <= 2 * p2pi_max_faulty(self->node))
        result = fmax(result, own->values[k]);
    log_outliers(self, phase, own, k, result);
    return result;
}

/*
 * Returns true if this node should copy the result of neighbour i, either because f + 1 running neighbours share it,
 * or because i is the only neighbour and is past its first exchange. Tests: the_result_suits_the_own_numbers,
 * honest_nodes_agree_on_the_largest_confirmed_number.
 */
static bool
is_adopted(const p2pi_proposals *self, size_t i, unsigned phase)
{
    const p2pi_numbers *a = &self->of[i].last[phase].result;
    size_t equal = 0;

    if (self->node->near.degree == 1 && self->of[i].last[phase].exchange > 1)
        return true;
    for (const proposer *p = self->of; p < self->of + self->node->near.degree; p++)
        equal += p->running && memcmp(a->values, p->last[phase].result.values, a->count * sizeof *a->values) == 0;
    return equal > p2pi_max_faulty(self->node);
}

static p2pi_numbers
confirmed_numbers(p2pi_proposals *self, unsigned phase, const p2pi_numbers *own)
{
    p2pi_numbers result = *own;

    for (size_t k = 0; k < own->count; k++)
        result.values[k] = confirmed_of(self, phase, own, k);
    return result;
}

/*
 * Returns the values that this node will use: an adopted result if there is one, and otherwise `result`, except that
 * the node keeps any input of its own that is an outlier. This does not apply to L on a complete graph, because roots
 * that share a model need equal step sizes; a node with a model of its own decides later
 * (protocol/startup/startup.c). Test: the_result_suits_the_own_numbers.
 */
static p2pi_numbers
final_numbers(const p2pi_proposals *self, unsigned phase, const p2pi_numbers *own, p2pi_numbers result)
{
    const bool shares_smoothness = phase == 0 && self->node->layout->metrics.diameter == 1;

    for (size_t i = 0; i < self->node->near.degree; i++)
        if (proposal_of(self, i, phase, own) != NULL && is_adopted(self, i, phase))
            return self->of[i].last[phase].result;
    for (size_t k = shares_smoothness ? 1 : 0; k < own->count; k++)
        if (is_outlier(own->values[k], result.values[k]))
            result.values[k] = own->values[k];
    return result;
}

p2pi_numbers
p2pi_proposals_result(p2pi_proposals *self, unsigned phase, const p2pi_numbers *own)
{
    return final_numbers(self, phase, own, confirmed_numbers(self, phase, own));
}

/* ---- exchanges */

static void
send_to(p2pi_proposals *self, size_t i, const p2pi_proposal *proposal)
{
    uint8_t bytes[P2PI_CONTROL_MAX];

    p2pi_outbox_control(self->outbox, i, P2PI_PROPOSE, 0, bytes, p2pi_proposal_write(bytes, proposal));
}

static bool
is_behind(const p2pi_proposals *self, const p2pi_proposal *sent, size_t i)
{
    return p2pi_quorum_includes(self->node, i) && self->of[i].last[sent->phase].exchange < sent->exchange;
}

/* The open phase is the first one that is not complete. */
static bool
delays_open_phase(const void *stage, size_t i)
{
    const p2pi_proposals *self = stage;
    const p2pi_proposal *sent = self->sent;

    while (sent->exchange == P2PI_NEVER)
        sent++;
    return is_behind(self, sent, i);
}

/* Count the neighbours that have not yet reached the exchange of `sent`. */
static size_t
count_missing(const p2pi_proposals *self, const p2pi_proposal *sent)
{
    size_t missing = 0;

    for (size_t i = 0; i < self->node->near.degree; i++)
        missing += is_behind(self, sent, i);
    return missing;
}

/* Collect this exchange's proposals in the ballot. The first exchange also determines the confirmed values. */
static void
fill_ballot(p2pi_proposals *self, p2pi_proposal *sent)
{
    self->ballot.own = sent;
    for (size_t i = 0; i < self->node->near.degree; i++) {
        const p2pi_proposal *p = proposal_of(self, i, sent->phase, &sent->own);

        self->ballot.received[i] = p != NULL && p->exchange >= sent->exchange ? p : NULL;
    }
    if (sent->exchange == 1)
        sent->result = self->ballot.confirmed = confirmed_numbers(self, sent->phase, &sent->own);
}

/* Apply the protocol that fits the graph. Returns true if the result is final. */
static bool
close_exchange(p2pi_proposals *self, bool has_timed_out)
{
    const p2pi_node_state *node = self->node;
    const size_t diameter = node->layout->metrics.diameter;
    const p2pi_proposal *own = self->ballot.own;

    /* The root of a star finishes after one exchange. A worker needs a second one, to receive the root's result. */
    if (diameter <= 2 && p2p_topology_edges(node->layout->topology) < p2p_swarm_size(node->swarm)) /* a star */
        return has_timed_out || node->near.degree > 1 || own->exchange >= diameter;
    if (diameter == 1)
        return p2pi_phase_king_exchange(&self->phase_king, &self->ballot) || has_timed_out;
    if (has_timed_out)
        p2pi_witnesses_object(&self->ballot);
    else if (!p2pi_witnesses_exchange(&self->ballot))
        return false;
    /* A claim without witnesses is an objection. */
    if (own->phase == 0 && own->claims[0].count == 0)
        p2pi_node_log(node, P2P_LOG_WARNING,
                      "the nodes could not agree on the smoothness L, so their automatic step sizes may differ and "
                      "bias the result; set `step` to avoid this");
    return true;
}

/* Close the current exchange. If a neighbour is still missing, the phase has used up its time and ends here. */
static void
next_exchange(p2pi_proposals *self, p2pi_proposal *sent)
{
    P2PI_ASSERT(sent->exchange > 0 && sent->exchange != P2PI_NEVER);
    fill_ballot(self, sent);
    if (close_exchange(self, count_missing(self, sent) > 0)) {
        sent->result = final_numbers(self, sent->phase, &sent->own, sent->result);
        sent->exchange = P2PI_NEVER;
    } else
        sent->exchange++;
}

/*
 * Returns true while the exchange must wait for missing proposals. With a timeout per exchange, a Byzantine neighbour
 * could delay every exchange almost to its limit. All exchanges of a phase therefore share one time budget, against
 * which `lag` accumulates the waits for the last f neighbours. Test: all_exchanges_share_one_time_limit.
 */
static bool
must_wait(p2pi_proposals *self, const p2pi_proposal *sent)
{
    const p2pi_node_state *node = self->node;
    const size_t missing = count_missing(self, sent);

    self->lag += self->lags ? node->now - self->advanced_at : 0;
    self->lags = missing > 0 && missing <= p2pi_max_faulty(node);
    self->advanced_at = node->now;
    /* The wait is passed as if it had begun `lag` seconds ago. It is unlimited while more than f are missing. */
    return p2pi_quorum_stage_waits(node, missing, &(double){ node->now - self->lag }, delays_open_phase, self);
}

/*
 * Close the exchanges that are due, and send or retransmit the proposal. Returns true, with the result in `numbers`,
 * when the phase is complete (exchange == P2PI_NEVER).
 */
bool
p2pi_proposals_advance(p2pi_proposals *self, unsigned phase, p2pi_numbers *numbers)
{
    const p2pi_node_state *node = self->node;
    p2pi_proposal *sent = &self->sent[phase];
    const uint32_t before = sent->exchange;

    P2PI_ASSERT(phase == 0 || self->sent[phase - 1].exchange == P2PI_NEVER); /* the earlier phase is complete */
    if (sent->exchange == 0) {
        *sent = (p2pi_proposal){ .phase = phase, .exchange = 1, .own = *numbers, .result = *numbers };
        self->lag = 0;
        self->lags = false;
    }
    while (sent->exchange != P2PI_NEVER && !must_wait(self, sent))
        next_exchange(self, sent);
    if (sent->exchange == before && node->now - self->sent_at < retry)
        return false;
    self->sent_at = node->now;
    for (size_t i = 0; i < node->near.degree; i++)
        if (p2pi_quorum_includes(node, i))
            send_to(self, i, sent);
    if (sent->exchange == P2PI_NEVER)
        *numbers = sent->result;
    return sent->exchange == P2PI_NEVER;
}

/*
 * Process a PROPOSE. A neighbour that retransmits a proposal for a completed phase has missed the result, so it is
 * sent again. Test: a_repeated_exchange_gets_the_result_again.
 */
p2pi_change
p2pi_proposals_take(p2pi_proposals *self, const p2pi_node_message *message)
{
    const size_t i = message->from;
    p2pi_proposal got, *last;

    if (p2pi_proposal_read(message->payload, message->header.payload, &got) != P2P_OK)
        return P2PI_INVALID;
    last = &self->of[i].last[got.phase];
    const bool repeats_exchange = got.exchange != P2PI_NEVER && got.exchange <= last->exchange;
    /* node->phase is the node's life cycle. Once the rounds have begun, only active neighbours get an answer. */
    if (self->sent[got.phase].exchange == P2PI_NEVER && repeats_exchange &&
        (self->node->phase < P2PI_RUNNING || p2pi_edge_is_active(self->node, i)))
        send_to(self, i, &self->sent[got.phase]);
    *last = got;
    /* A neighbour that sends an unfinished proposal is in start-up, and no longer counts as running. */
    self->of[i].running &= got.exchange == P2PI_NEVER;
    return P2PI_ACCEPTED;
}

bool
p2pi_proposals_welcome(p2pi_proposals *self, size_t i, const p2pi_welcome *welcome)
{
    size_t running = 0;

    self->of[i].running = true;
    for (unsigned phase = 0; phase < P2PI_AGREE_PHASES; phase++)
        self->of[i].last[phase] = (p2pi_proposal){
            .phase = phase, .exchange = P2PI_NEVER, .own = welcome->agreed[phase], .result = welcome->agreed[phase]
        };
    for (size_t k = 0; k < self->node->near.degree; k++)
        running += (size_t)self->of[k].running;
    return running > p2pi_max_faulty(self->node);
}
