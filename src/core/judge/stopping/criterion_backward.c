/*
 * Stopping criterion for a variational inequality with restart cycles: the componentwise backward error
 * (core/problem/backward_error.h). The entries have different units, so a norm of the residual could hide one that
 * has not converged.
 *
 * Each entry of the residual is divided by its change when x moves by its own magnitude, which the nodes measure
 * with probes. A block is a layer of x, or all of x if the prox couples the layers.
 */
#include "core/judge/stopping/criteria.h"
#include "core/problem/backward_error.h"
#include "core/problem/call_checks.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>

static uint32_t
block_with(const p2p_problem *problem, size_t entry)
{
    return p2pi_residual_blocks(problem) > 1 ? (uint32_t)p2pi_layer_of_entry(problem, entry) : 0;
}

/*
 * Returns the backward error that the noise of all nodes causes in at least one entry. A smaller one is luck.
 * Test: test_a_vi_stops_at_the_noise_of_any_node.
 */
static double
noise_floor(const p2pi_judge *self, const double *sizes)
{
    const double noise = p2pi_evidence_noise(self->problem, &self->s->evidence);

    return noise > 0 ? fmin(noise / p2p_vec_norm2((p2p_view){ sizes, self->problem->dim, P2P_F64 }), 1) : 0;
}

/*
 * A single entry can hold the maximum error at 1 until the very end, which would look like a stall, so progress is
 * measured by the mean error.
 * Test: one_unsolved_entry_of_a_game_is_no_stall.
 */
p2p_status
p2pi_assess_backward(p2pi_judge *self, p2pi_assessment *a)
{
    const p2p_view x = p2p_view_of(self->point), f = p2p_view_of(self->sum);
    const double *sizes = p2pi_row_norm_probes_sizes(&self->vi->probes, self->s->evidence.weight);
    const p2pi_backward_error error = p2pi_backward_error_at(self->problem, x, f, sizes);
    const double noise = noise_floor(self, sizes);

    self->problem->noise.swarm_level = noise;
    /* The error is exactly 0 at a vertex of the set, which noise does not move. */
    a->measure_value = error.largest > 0 ? fmax(error.largest, noise) : error.largest;
    a->found = (p2pi_findings){ .measure_value = a->measure_value,
                                .goal = p2pi_residual_goal(self->problem),
                                .duality_gap = NAN,
                                .measure = P2P_MEASURE_RESIDUAL,
                                .block = block_with(self->problem, error.entry) };
    a->goal = p2pi_check_tolerance_or(self, a->found.goal);
    p2pi_check_note_progress(self, error.mean, a->goal);
    /* After a stall, blame the noise or the worst entry. `unsolved` counts from 1, because 0 means none. */
    if (!p2pi_meets_goal(a) && p2pi_check_has_stalled_in_noise(self, error.largest, noise))
        a->found.stall = P2P_STALLED_BY_ROUNDING;
    else if (!p2pi_meets_goal(a) && p2pi_check_has_stalled(&self->s->history))
        a->found.unsolved = 1 + (uint64_t)error.entry;
    if (!self->problem->domain.bounded)
        return P2P_OK;
    return p2p_problem_duality_gap(self->problem, x, f, &a->found.duality_gap);
}
