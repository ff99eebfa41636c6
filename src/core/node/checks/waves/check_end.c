/*
 * The END wave, which stops all nodes after the same round. A node accepts the result only if it holds for its
 * current data (data_digests.c).
 *
 * END is flooded over all edges with the result and the set of excluded sites. It includes the evaluation point for
 * any neighbour that may lack it, for example after a restart.
 *
 * PROTOCOL.md: "Shutdown" and "Convergence checks".
 * Test: the_end_carries_the_model.
 */
#include "core/node/checks/waves/check_waves.h"

#include <math.h>
#include <string.h>

static bool
meets_tolerance(const p2pi_checker *self, const p2pi_check_result *result)
{
    return p2pi_result_meets(result, self->node->values->tolerance);
}

static bool
holds_point_of(const p2pi_wave_progress *s, const p2pi_check_result *result)
{
    return s->evaluated.point_digest != 0 && result->timestamp == s->evaluated.timestamp &&
           result->point_digest == s->evaluated.point_digest;
}

void
p2pi_check_note_result(p2pi_checker *self, const p2pi_check_result *result)
{
    p2pi_wave_progress *s = self->s;

    s->result = *result;
    s->has_point = holds_point_of(s, result);
    p2pi_judge_hear(self->judge, result, s->has_point != 0);
}

/*
 * Queue END for all neighbours. Pending data digests are kept because they may mark the result as outdated, and the
 * nodes downstream would otherwise accept it.
 * Test: the_end_does_not_overtake_the_news_of_other_data.
 */
static void
spread_end(p2pi_checker *self)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        self->pending[i] = (self->pending[i] & P2PI_SENDS_DATA_DIGESTS) | P2PI_SENDS_WAVE;
}

/* Abandon the current check and forward END to all neighbours. The node stops after `countdown` hops. */
static void
adopt_end(p2pi_checker *self, const p2pi_check_result *result, uint32_t countdown)
{
    P2PI_ASSERT(self->s->wave != P2PI_WAVE_END);
    p2pi_check_note_result(self, result);
    self->s->wave = P2PI_WAVE_END;
    self->s->countdown = countdown;
    self->s->adding = false;
    p2pi_terms_cancel(self->judge);
    spread_end(self);
}

/*
 * Root only. Start the END wave with this result. The result excludes the sites outside the tree and, in the final
 * check, those already listed for withholding their scores. A countdown of one diameter lets END reach every node in
 * time.
 */
void
p2pi_check_begin_end(p2pi_checker *self, const p2pi_check_result *result)
{
    P2PI_ASSERT(self->s->wave == P2PI_WAVE_GRADIENTS && !self->node->values->is_continuous);
    if (!p2pi_check_is_final(self))
        memset(self->missing, 0, p2pi_rank_set_bytes(self->node));
    p2pi_rank_set_join(self->node, self->missing, self->node->tree.missing);
    adopt_end(self, result, self->node->graph.diameter);
    if (p2pi_check_knows_standby(self))
        self->s->result.flags |= P2PI_HAD_STANDBY;
}

void
p2pi_checker_end_with(p2pi_checker *self, const p2pi_verdict *v)
{
    const p2pi_check_id id = self->s->evaluated;
    const p2pi_check_result result = { .timestamp = id.timestamp,
                                       .point_digest = id.point_digest,
                                       .bound = v->bound,
                                       .value = v->value,
                                       .nodes = (uint32_t)v->nodes,
                                       .flags = isnan(self->node->values->tolerance) ? P2PI_IS_PRECISE : 0,
                                       .findings = v->found };

    if (self->s->wave != P2PI_NO_WAVE || id.point_digest != p2pi_check_digest(v->point) ||
        p2pi_check_is_outdated(self, id.timestamp))
        return;
    memset(self->missing, 0, p2pi_rank_set_bytes(self->node));
    self->s->check = id;
    adopt_end(self, &result, 0);
}

static void
accept_point(p2pi_checker *self)
{
    self->s->has_point = true;
    p2pi_judge_hear(self->judge, &self->s->result, true);
    spread_end(self);
}

/*
 * Compare the local gradient at the point with the data digest. An application-driven loop supplies gradients only
 * between rounds, so its comparison is deferred. Test: test_an_application_that_returns_after_the_verdict.
 */
static p2p_status
verify_point(p2pi_checker *self)
{
    p2p_view g;

    self->s->has_point = false;
    if (self->flags & P2PI_CHECKS_APP_LOOP) {
        self->request = P2PI_CONFIRM_DUE;
        return P2P_OK;
    }
    P2P_TRY(p2pi_terms_gradient(self->judge, &g));
    p2pi_check_confirm(self, g);
    return P2P_OK;
}

bool
p2pi_checker_must_confirm(const p2pi_checker *self)
{
    return self != NULL && (self->request == P2PI_CONFIRM_DUE || self->request == P2PI_CONFIRM_ASKED);
}

void
p2pi_check_confirm(p2pi_checker *self, p2p_view g)
{
    self->request = P2PI_NO_REQUEST;
    if (p2pi_check_matches_data_digest(self, g))
        accept_point(self);
}

/* No comparison is needed if the result excludes this site, or for the final check, which certifies nothing. */
static bool
needs_data_digest(const p2pi_checker *self)
{
    return !p2pi_check_is_final(self) && !p2pi_rank_set_has(self->missing, self->node->rank);
}

/*
 * Take the point attached to an END from self->vectors.scratch. If the result covers this site, the point is accepted only if
 * the local gradient there matches the data digest.
 * Test: the_end_carries_the_model.
 */
static p2p_status
take_point(p2pi_checker *self)
{
    if (p2pi_check_digest(p2p_view_of(self->vectors.scratch)) != self->s->result.point_digest)
        return P2P_OK;
    p2pi_terms_set_point(self->judge, p2p_view_of(self->vectors.scratch));
    if (needs_data_digest(self))
        return verify_point(self);
    accept_point(self);
    return P2P_OK;
}

/*
 * Returns true if an END from neighbour i arrived too late to be usable, so that the node must wait for the next one.
 * An END omits the point while its sender believes that the edge works. If an outage delays it, the receiver may have
 * replaced that point in a check of a new coordinator, and would stop without a result. It keeps running instead,
 * because a converged sender lingers and repeats the END with the point.
 * Test: an_end_that_is_delayed_by_an_outage_costs_no_verdict.
 */
bool
p2pi_check_is_stale_end(const p2pi_checker *self, size_t i, const p2pi_check_message *m)
{
    const bool sender_lingers = p2pi_has_grace_period(self->node) && meets_tolerance(self, &m->result);
    const bool lacks_point = !(m->flags & P2PI_HAS_POINT) && !holds_point_of(self->s, &m->result);

    return sender_lingers && lacks_point && !p2pi_edge_is_active(self->node, i);
}

bool
p2pi_checker_awaits_point(const p2pi_checker *self, size_t i)
{
    return self != NULL && self->of[i].sent_stale_end && self->s->wave != P2PI_WAVE_END;
}

/*
 * Process an END that was just unpacked. The first END fixes the result. A later one can still supply the point, if
 * this node lacks it.
 */
p2p_status
p2pi_check_take_end(p2pi_checker *self, const p2pi_check_message *m, const p2pi_packet *packet)
{
    const size_t bytes = p2pi_rank_set_bytes(self->node);
    const bool has_data_digests = p2pi_has_grace_period(self->node) && !p2pi_check_is_final(self);
    /* a node that has just rejoined, and received the point only a few hops ago */
    const bool owes_gradient = p2pi_terms_need(self->judge) == P2PI_NEEDS_POINT;

    if (self->s->wave != P2PI_WAVE_END) {
        memset(self->missing, 0, bytes);
        /* The set of excluded sites ends the packet, and is omitted if it is empty. */
        if (m->result.nodes < p2p_swarm_size(self->node->swarm))
            memcpy(self->missing, packet->bytes + packet->len - bytes, bytes);
        if (p2pi_check_is_final(self))
            p2pi_final_hear(self->judge, &self->unpacked_scores);
        adopt_end(self, &m->result, m->countdown);
        if (has_data_digests && owes_gradient && self->s->has_point && needs_data_digest(self))
            P2P_TRY(verify_point(self));
    }
    if (self->s->has_point || p2pi_checker_must_confirm(self) || !(m->flags & P2PI_HAS_POINT))
        return P2P_OK;
    /* Without digests, the node cannot verify that a point it never evaluated holds for its data. */
    return has_data_digests || p2pi_check_is_final(self) ? take_point(self) : P2P_OK;
}

static bool
result_lacks(const p2pi_checker *self, size_t i)
{
    return p2pi_rank_set_has(self->missing, self->node->near.peers[i]);
}

/*
 * Returns true if a check ends this node, but neighbour i continues with other nodes. A link that partitions the
 * swarm may still work in one direction, or recover in the last rounds. Two nodes could then stop a hundred others
 * with the optimum of just their two sites, so only a majority's result ends the sites that it excludes.
 * Test: a_minority_does_not_end_the_other_nodes.
 */
bool
p2pi_checker_ends_apart(const p2pi_checker *self, size_t i)
{
    if (self == NULL || self->s->wave != P2PI_WAVE_END || p2pi_check_is_final(self))
        return false;
    return result_lacks(self, i) && 2 * (size_t)self->s->result.nodes <= p2pi_seats_members(self->node->swarm);
}

bool
p2pi_checker_is_ending(const p2pi_checker *self)
{
    return self != NULL && self->s->wave == P2PI_WAVE_END;
}

/*
 * A neighbour is certain to hold the point only if it contributed to the check, its edge has never failed, and no
 * repair or later check can have replaced the point. Any other neighbour could end without a model.
 * Tests: the_end_carries_the_model, the_model_of_a_majority_reaches_all_sites_that_it_lacks.
 */
static bool
may_lack_point(const p2pi_checker *self, size_t i)
{
    const p2pi_node_edge *edge = &self->node->edges[i];
    const bool has_moved_on =
        self->route->term.number > 0 || self->s->evaluated.timestamp != self->s->result.timestamp;

    return result_lacks(self, i) || has_moved_on || edge->restored > 0 || edge->state != P2PI_LIVE;
}

/*
 * Send END, unless the result is a minority's and excludes the neighbour. If sites can return for the result (during
 * a grace period or the final check), a neighbour that may lack the point also receives it and the data digests.
 */
void
p2pi_check_send_end(p2pi_checker *self, size_t i, size_t hop)
{
    p2pi_check_message m = p2pi_check_message_of(self, P2PI_WAVE_END, hop);
    const bool serves_returns = p2pi_has_grace_period(self->node) || self->node->rejoins_late;

    if (p2pi_checker_ends_apart(self, i))
        return;
    if (self->s->has_point && serves_returns && may_lack_point(self, i)) {
        m.flags = P2PI_HAS_POINT;
        p2pi_check_send_data_digests(self, i, hop);
    }
    p2pi_check_send(self, i, &m);
}

void
p2pi_checker_repeat_end(p2pi_checker *self, size_t i)
{
    p2pi_check_send_end(self, i, 0);
}

/*
 * Returns the findings so far. If a node rejoined with different data just before the end, the result does not
 * describe the current data and yields no verdict. Test: an_end_gives_no_verdict_after_a_return_with_other_data.
 */
p2pi_verdict
p2pi_checker_verdict(const p2pi_checker *self)
{
    if (self == NULL)
        return (p2pi_verdict){ .bound = NAN, .value = NAN };
    const p2pi_checked_point checked = p2pi_judge_report(self->judge, self->s->wave == P2PI_WAVE_END);
    p2pi_verdict v = { .bound = checked.bound,
                       .nodes = checked.nodes,
                       .is_mu_refuted = checked.is_mu_refuted,
                       .value = NAN,
                       .point = checked.point,
                       .prices = checked.prices,
                       .found = checked.found,
                       .has_ray = checked.has_ray };

    if (self->s->result.findings.measure != P2P_MEASURE_NONE)
        v.check = self->s->result.timestamp;
    if (self->s->wave != P2PI_WAVE_END || self->s->countdown > 0 || p2pi_checker_must_confirm(self))
        return v;
    if (!self->s->has_point || p2pi_check_is_outdated(self, self->s->result.timestamp)) {
        v.end = P2P_END_STOPPED;
        return v;
    }
    if (p2pi_check_is_final(self))
        v.nodes = self->s->result.nodes;
    v.missing = self->missing;
    v.end = P2P_END_ROUNDS;
    if (meets_tolerance(self, &self->s->result)) {
        v.end = P2P_END_TOLERANCE;
        v.value = self->s->result.value;
    }
    return v;
}

bool
p2pi_checker_had_standby(const p2pi_checker *self)
{
    return self != NULL && (self->s->result.flags & P2PI_HAD_STANDBY);
}

const p2pi_scores *
p2pi_checker_scores(const p2pi_checker *self)
{
    return p2pi_checker_verdict(self).end == P2P_END_ROUNDS ? p2pi_final_scores(self->judge) : NULL;
}

/* START passes only between nodes with the same tree, so the current tree is the one that its result refers to. */
p2pi_verdict
p2pi_checker_interim(const p2pi_checker *self)
{
    const p2pi_wave_progress *s = self->s;
    p2pi_verdict v = p2pi_checker_verdict(self);

    if (s->wave != P2PI_WAVE_START || !s->has_point || s->evaluated.tree != self->node->tree.digest ||
        p2pi_check_is_outdated(self, s->result.timestamp))
        v.check = 0;
    v.missing = self->node->tree.missing;
    v.end = meets_tolerance(self, &s->result) ? P2P_END_TOLERANCE : P2P_END_ROUNDS;
    v.value = isnan(s->result.bound) ? NAN : s->result.value;
    return v;
}

void
p2pi_checker_choose_fallback(p2pi_checker *self, p2p_view x, double slope)
{
    const p2pi_check_facts facts = p2pi_check_facts_of(self);

    p2pi_judge_choose_fallback(self->judge, &facts, x, slope);
}
