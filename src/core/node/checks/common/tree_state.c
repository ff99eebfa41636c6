/* Questions about the tree of the convergence checks, and the facts that it passes to its judge. */
#include "core/node/checks/common/tree_state.h"

#include "core/base/crc32.h"

#include <string.h>

p2pi_judge *
p2pi_checker_judge(const p2pi_checker *self)
{
    return self != NULL ? self->judge : NULL;
}

uint32_t
p2pi_check_digest(p2p_view v)
{
    return p2pi_crc32(0, v.data, v.dim * p2p_dtype_size(v.type)) | 1;
}

/*
 * Apart from a Jacobian, the sums are smaller than the preconditioner, so PRECOND determines the maximum. It also
 * limits the memory that a neighbour can tie up, so a large matrix counts only in a run that may use one. The
 * run plan does not exist yet, so this assumes that the method and the constraints allow a matrix.
 */
size_t
p2pi_checker_payload_max(const p2pi_node_state *node)
{
    const bool may_buy = p2pi_is_granted(p2pi_plan_matrix(node->values, node->dim, P2PI_MATRIX_DIM_MAX));
    const bool fits_matrix = node->dim <= P2PI_CHEAP_MATRIX_DIM_MAX || (may_buy && !p2pi_is_robust(node));

    return P2PI_CHECK_MESSAGE_MAX + p2pi_precond_bytes(node->dim, fits_matrix) + p2pi_sketch_bytes_max(node->dim) +
           p2pi_walk_sums_bytes(node->dim, P2PI_WALK_FAN) + 2 * p2pi_rank_set_bytes(node);
}

/*
 * Returns true while a neighbour may send a Jacobian that the root has requested. During a repair, a node may have to
 * forward answers before it has received their point.
 */
bool
p2pi_checker_expects_jacobian(const p2pi_checker *self)
{
    if (self == NULL || !p2pi_terms_allow_jacobian(self->judge))
        return false;
    if (self->route->is_collecting && !p2pi_check_is_repairing(self, self->s->check))
        return true;
    return self->s->wave == P2PI_WAVE_GRADIENTS && self->point_request->budget > 0;
}

void
p2pi_checker_reset(p2pi_checker *self)
{
    if (self == NULL)
        return;
    self->s->wave = P2PI_NO_WAVE;
    self->s->adding = false;
    self->s->countdown = 0;
    self->s->check = (p2pi_check_id){ 0 };
    self->s->evaluated = (p2pi_check_id){ 0 };
    memset(self->pending, 0, self->node->near.degree);
    self->repeats = false;
    p2pi_terms_cancel(self->judge);
}

void
p2pi_checker_defer(p2pi_checker *self, bool defers)
{
    self->is_deferred = defers;
    self->was_deferred |= defers;
}

/* `repeats` is set when a finished run resumes, for as long as its solution is being checked again. */
bool
p2pi_checker_repeats(const p2pi_checker *self)
{
    return self != NULL && self->repeats;
}

static bool
has_waited(const p2pi_node_state *node)
{
    return node->now >= node->graph.lost_at;
}

/*
 * Returns true if a sum over this many nodes may end the run. A result that excludes some members counts only after
 * they have been silent for return-timeout. Test: a_result_without_a_node_waits_for_its_return.
 */
static bool
includes_enough(const p2pi_node_state *node, size_t nodes)
{
    if (nodes != node->tree.size)
        return false;
    return nodes == p2pi_seats_members(node->swarm) || (nodes == node->graph.reached && has_waited(node));
}

/*
 * Returns true at the root if only return-timeout keeps the run from ending. 
 */
bool
p2pi_checker_awaits_return(const p2pi_checker *self)
{
    if (self == NULL || !p2pi_check_is_root(self))
        return false;
    return p2pi_judge_lacks_only_sites(self->judge, self->node->graph.changed_at) &&
           self->node->graph.reached < p2pi_seats_members(self->node->swarm) && !has_waited(self->node);
}

/* Waves of a check: START, ITERATES, POINT and GRADIENTS. Each takes at most diameter + 1 hops. */
enum { WAVES = 4 };
/* Rounds allowed for an application-driven loop to supply its gradients. Chosen empirically. */
enum { DRIVER_ROUNDS = 4 };

/* Returns the smallest integer above the average number of hops per round, counting the current round. */
static uint64_t
hops_per_round(const p2pi_checker *self)
{
    return self->s->hops / ((uint64_t)self->node->round + 1) + 1;
}

/*
 * Returns the maximum duration of a check in hops, provided that no node is absent or late. An application-driven
 * loop computes gradients only between rounds, which lengthens the check.
 */
uint64_t
p2pi_check_hops_max(const p2pi_checker *self)
{
    return WAVES * ((uint64_t)self->node->graph.diameter + 1) +
           (self->flags & P2PI_CHECKS_APP_LOOP ? DRIVER_ROUNDS * hops_per_round(self) : 0);
}

p2pi_check_facts
p2pi_check_facts_of(const p2pi_checker *self)
{
    const p2pi_node_state *node = self->node;
    const p2pi_wave_progress *s = self->s;

    return (p2pi_check_facts){ .round = node->round,
                               .hops = s->hops,
                               .hops_per_round = hops_per_round(self),
                               .bits = self->bits,
                               .first_rounds = node->first_method.rounds,
                               .first_curvature = node->first_method.least_curvature,
                               .timestamp = s->check.timestamp,
                               .point_digest = s->check.point_digest,
                               .copied = s->copied,
                               .countdown = s->countdown,
                               .hops_max = p2pi_check_hops_max(self),
                               .contributors = s->contributors,
                               .tree_digest = node->tree.digest,
                               .tree_size = node->tree.size,
                               .tree_depth = node->tree.depth,
                               .diameter = node->graph.diameter,
                               .graph_changed_at = node->graph.changed_at,
                               .outdated = self->outdated,
                               .is_root = p2pi_check_is_root(self),
                               .includes_enough = includes_enough(node, (size_t)s->contributors),
                               .is_repairing = self->route->is_collecting,
                               .is_ending = s->wave == P2PI_WAVE_END,
                               .lacks_start = self->lacks_start,
                               .has_handed_over = node->has_handed_over,
                               .first_had_absences = node->first_method.had_absences,
                               .repeats = self->repeats,
                               .had_converged = self->had_converged };
}

void
p2pi_check_restart_judge(p2pi_checker *self)
{
    const p2pi_check_facts facts = p2pi_check_facts_of(self);

    p2pi_judge_start_over(self->judge, &facts);
}

bool
p2pi_checker_meets_tolerance(const p2pi_checker *self)
{
    return self != NULL && p2pi_judge_meets_tolerance(self->judge) && p2pi_check_is_root(self);
}

uint32_t
p2pi_checker_idle_latency(const p2pi_checker *self)
{
    return P2PI_IDLE_HOPS + 2 * (uint32_t)p2pi_check_hops_max(self);
}

/*
 * Each node decides alone. It resumes its rounds as soon as a repair begins or the next point is overdue, so a lost
 * root or message never stops the gossip for longer than a check takes.
 */
bool
p2pi_checker_rests(const p2pi_checker *self)
{
    if (self == NULL || !self->point_request->rests || !p2pi_check_is_in_progress(self))
        return false;
    return !self->route->is_collecting && self->s->hops <= self->s->copied + p2pi_check_hops_max(self);
}
