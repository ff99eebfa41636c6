/*
 * Detects that a node has returned with other data during a convergence check.
 *
 * A restarted node may have different data from those that were checked. Each node therefore deposits a *data
 * digest*, the checksum of its gradient at the point, with its neighbours. After a restart it gets the digest back,
 * and accepts the point only if it computes the same gradient there, bit for bit. A gradient whose order of
 * summation varies therefore looks like changed data, which can cost a check or a verdict after a fault.
 *
 * A node that rejoins during a check receives the point from its parent and computes a new digest. If that differs
 * from the old one, or the old one is lost, it floods a notice that the check is outdated, and the root starts
 * another. If the root has already ended the run, the nodes that have received the notice end without a verdict.
 *
 * Test: a_check_starts_again_if_a_node_returns_with_other_data.
 *
 * An application-driven loop supplies gradients only between rounds, so its node can answer REPAIR only while it has
 * a live edge. If such a node rejoins and receives END, it asks the application for one more gradient, and compares
 * it with the digest before it ends.
 */
#include "core/node/checks/waves/check_waves.h"

#include <string.h>

/* The timestamp of a digest that belongs to no check. It precedes those of all real digests. */
enum { NO_CHECK = 1 };

static const p2pi_check_data_digest *
find_digest(const p2pi_checker *self, uint64_t timestamp)
{
    for (size_t k = 0; k < P2PI_DATA_DIGESTS; k++)
        if (self->data_digests[k].timestamp == timestamp)
            return &self->data_digests[k];
    return NULL;
}

/*
 * Several digests are kept because a root may be cut off just after ending the run. The other nodes then run further
 * checks under a new root until the old END reaches them.
 * Test: a_node_that_is_alone_at_the_end_reports_its_result.
 */
static void
store_digest(p2pi_checker *self, p2pi_check_data_digest data_digest)
{
    if (data_digest.timestamp == 0 || find_digest(self, data_digest.timestamp) != NULL)
        return;
    memmove(self->data_digests + 1, self->data_digests, sizeof self->data_digests - sizeof data_digest);
    self->data_digests[0] = data_digest;
}

static void
spread_data_digests(p2pi_checker *self)
{
    for (size_t k = 0; k < self->node->near.degree; k++)
        self->pending[k] |= P2PI_SENDS_DATA_DIGESTS;
}

/*
 * For a node without a digest for the current check: returns true if it may nevertheless have contributed before it
 * restarted. Either the root lists this site, or the node joined in mid-check and no neighbour returned a digest,
 * possibly because they restarted too.
 * Test: a_check_starts_again_if_a_node_returns_without_its_data_digest.
 */
static bool
may_have_counted(const p2pi_checker *self)
{
    if (p2pi_check_is_repairing(self, self->s->check) && p2pi_rank_set_has(self->route->sites, self->node->rank))
        return true;
    return self->lacks_start && self->data_digest.timestamp == 0;
}

/*
 * Record the digest of the local gradient just computed at the point, and queue it for the neighbours. Only runs with
 * a grace period use digests. The check is outdated if this site's earlier digest for it differs, or if the site may
 * have contributed but that digest is lost.
 */
void
p2pi_check_make_data_digest(p2pi_checker *self)
{
    const uint64_t timestamp = self->s->check.timestamp;

    if (!p2pi_has_grace_period(self->node))
        return;
    const p2pi_check_data_digest *earlier = find_digest(self, timestamp);
    const uint32_t gradient = p2pi_check_digest(self->vectors.own);

    if (earlier != NULL ? earlier->gradient_digest != gradient : may_have_counted(self))
        self->outdated = timestamp;
    self->data_digest = (p2pi_check_data_digest){ timestamp, gradient };
    store_digest(self, self->data_digest);
    spread_data_digests(self);
}

/* The nodes reach a method's verdict in different rounds, so it has the time of the first, in which no check ends. */
void
p2pi_checker_hold_point(p2pi_checker *self, p2p_view x, p2p_view g)
{
    const p2pi_check_id id = { .timestamp = UINT64_C(1) << 32, .point_digest = p2pi_check_digest(x) };

    /* A new root may have begun checks, which own the point. */
    if (self->s->wave != P2PI_NO_WAVE || self->s->evaluated.point_digest == id.point_digest)
        return;
    p2pi_terms_set_point(self->judge, x);
    self->s->evaluated = id;
    p2p_vec_convert(self->vectors.scratch, g);
    self->data_digest =
        (p2pi_check_data_digest){ id.timestamp, p2pi_check_digest(p2p_view_of(self->vectors.scratch)) };
    store_digest(self, self->data_digest);
    spread_data_digests(self);
}

/*
 * A neighbour that returns takes any digest as a sign that its deposits have survived (may_have_counted). If it has
 * made none since this node saw the check begin, it gets one of no check. Otherwise every restart would void the
 * first check of a run. Test: a_site_that_has_missed_the_first_check_does_not_void_it.
 */
void
p2pi_check_vouch_for(p2pi_checker *self, size_t i)
{
    if (!self->lacks_start && self->of[i].data_digest.timestamp == 0)
        self->of[i].data_digest.timestamp = NO_CHECK;
}

/* Send neighbour i this site's digest, the digest held on its behalf, and the newest outdated check. */
void
p2pi_check_send_data_digests(p2pi_checker *self, size_t i, size_t hop)
{
    p2pi_check_message m = p2pi_check_message_of(self, P2PI_WAVE_DATA_DIGESTS, hop);

    m.of_sender = self->data_digest;
    m.of_receiver = self->of[i].data_digest;
    m.outdated = self->outdated;
    if (m.of_sender.timestamp > 0 || m.of_receiver.timestamp > 0 || m.outdated > 0)
        p2pi_check_send(self, i, &m);
}

bool
p2pi_check_matches_data_digest(const p2pi_checker *self, p2p_view g)
{
    const p2pi_check_data_digest *data_digest = find_digest(self, self->s->result.timestamp);

    return data_digest != NULL && p2pi_check_digest(g) == data_digest->gradient_digest;
}

/*
 * Record that a node's data changed during the check `timestamp`, and flood this with the data digests if it is news.
 */
static void
note_outdated(p2pi_checker *self, uint64_t timestamp)
{
    if (timestamp <= self->outdated)
        return;
    self->outdated = timestamp;
    spread_data_digests(self);
}

/*
 * A grace period hides a restart from the link states, so the neighbours announce it by counting `outdated` up. The
 * count stays within the timestamps of round 0, and therefore never replaces the notice of a later check.
 * Test: test_the_best_point_is_forgotten_if_a_node_returns_with_other_data.
 */
void
p2pi_check_doubt_best_origin(p2pi_checker *self)
{
    if (p2pi_judge_keeps_best_point(self->judge) && p2pi_has_grace_period(self->node) && self->outdated < UINT32_MAX)
        note_outdated(self, self->outdated + 1);
}

/*
 * Store the neighbour's data digest; two different digests for one check mean that its data have
 * changed. The message also returns our own digest, which a restarted node adopts and redistributes if it has not
 * evaluated a point yet.
 */
void
p2pi_check_take_data_digests(p2pi_checker *self, size_t i, const p2pi_check_message *m)
{
    const p2pi_check_data_digest *kept = &self->of[i].data_digest;

    note_outdated(self, m->outdated);
    if (m->of_sender.timestamp == kept->timestamp && m->of_sender.gradient_digest != kept->gradient_digest)
        note_outdated(self, kept->timestamp);
    if (m->of_sender.timestamp > NO_CHECK)
        self->of[i].data_digest = m->of_sender;
    store_digest(self, m->of_receiver);
    if (self->s->evaluated.point_digest != 0 || m->of_receiver.timestamp <= self->data_digest.timestamp)
        return;
    self->data_digest = m->of_receiver;
    spread_data_digests(self);
}
