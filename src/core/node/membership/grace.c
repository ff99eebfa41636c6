/*
 * Times the *grace period* of each failed edge, during which the failure is not reported to the swarm, so that a
 * short outage does not change the spanning tree. See grace.h.
 */
#include "core/node/membership/grace.h"

#include <math.h>

struct p2pi_grace {
    const p2pi_node_state *node;
    struct {
        bool is_down;
        bool is_new;         /* the edge leads to the new member of a seat, and has not been up yet */
        uint32_t round;      /* of the failure */
        uint32_t skipped;    /* node->skipped at that time */
        double since, until; /* start and end of the grace period */
    } of[];
};

p2pi_grace *
p2pi_grace_new(const p2pi_node_state *node)
{
    return p2pi_component_new(node, &(p2pi_grace){ .node = node }, offsetof(p2pi_grace, of),
                              sizeof((p2pi_grace *)0)->of[0]);
}

/*
 * Record the state of an edge. If the swarm started without the neighbour, every node already knows that it is
 * absent, so a grace period would only delay the checks. Test: a_node_that_has_missed_the_start_costs_no_grace.
 */
void
p2pi_grace_note(p2pi_grace *self, size_t i, bool is_up)
{
    const p2pi_node_state *node = self->node;
    /* The exception ends once the latecomer has joined, which counts as restoring its edge. */
    const bool is_off_roster = p2pi_joins_later(node, i) && node->edges[i].restored == 0;

    if (!is_up && !self->of[i].is_down) {
        self->of[i].round = node->round;
        self->of[i].skipped = node->skipped;
        self->of[i].since = node->now;
        self->of[i].until = is_off_roster ? node->now : node->now + node->grace;
    }
    self->of[i].is_down = !is_up;
    if (is_up)
        self->of[i].is_new = false;
}

void
p2pi_grace_expect(p2pi_grace *self, size_t i)
{
    self->of[i].is_down = false;
    self->of[i].is_new = true;
    p2pi_grace_note(self, i, false);
    self->of[i].until = self->node->now + self->node->grace;
}

bool
p2pi_grace_is_new(const p2pi_grace *self, size_t i)
{
    return self->of[i].is_new;
}

double
p2pi_grace_seconds_down(const p2pi_grace *self, size_t i)
{
    return self->of[i].is_down ? self->node->now - self->of[i].since : 0;
}

void
p2pi_grace_end(p2pi_grace *self)
{
    for (size_t i = 0; i < self->node->near.degree; i++)
        self->of[i].until = -INFINITY;
}

/*
 * Returns true if the grace period must end early because the run is short of rounds. Otherwise it could outlast the
 * run, which would end without a convergence check. Unless the user has set return-timeout, it may use half of the
 * rounds that remained at the failure, leaving the rest for the other nodes to converge. For example, after a failure
 * in round 200 of 1000 it lasts until round 600 at most. Test: the_result_of_the_last_check_passes_a_failure.
 *
 * Skipped rounds do not count as waiting. A restarted node finds its edges down in round 0, and would otherwise report
 * them all at once in the second half of a run. Test: a_late_restart_keeps_its_grace.
 */
static bool
needs_rounds(const p2pi_grace *self, size_t i)
{
    const p2pi_node_state *node = self->node;
    const uint32_t failed_in = self->of[i].round + (node->skipped - self->of[i].skipped);

    return isnan(node->values->return_timeout) && 2 * (int64_t)node->round > node->values->rounds + failed_in;
}

double
p2pi_grace_left(const p2pi_grace *self, size_t i)
{
    if (!p2pi_has_grace_period(self->node) || !self->of[i].is_down)
        return 0;
    /* `finished`: the neighbour has sent a final bye, so it will not return to this run. */
    if (self->node->edges[i].finished || needs_rounds(self, i))
        return 0;
    return fmax(0, self->of[i].until - self->node->now);
}

uint32_t
p2pi_grace_failed_in(const p2pi_grace *self, size_t i)
{
    return self->of[i].is_down ? self->of[i].round : self->node->round;
}

double
p2pi_seconds_to_return(const p2pi_node_state *node)
{
    enum { RECONNECT_SECONDS = 10 }; /* the default round-timeout */
    const double timeout = isnan(node->values->return_timeout) ? P2PI_GRACE_MAX : node->values->return_timeout;

    return timeout + fmax(node->swarm->values.round_timeout, RECONNECT_SECONDS);
}

/* A return-timeout of 0, which launchers set, counts as unset, because no two nodes restart at the same instant. */
double
p2pi_seconds_to_resume(const p2pi_node_state *node)
{
    return p2pi_seconds_to_return(node) + (node->values->return_timeout == 0 ? P2PI_GRACE_MAX : 0);
}
