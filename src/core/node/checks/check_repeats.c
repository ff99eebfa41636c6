/*
 * A lost message or a restart would stop a check for ever, because each node waits for its children. So a parent repeats
 * its wave, and the child answers with its sum. No message does harm if it arrives twice. PROTOCOL.md: "A check waits".
 */
#include "core/node/checks/check_state.h"

#include <math.h>

/*
 * Longest pause between two repeats of a wave, in multiples of the duration of a check. Tuned; the benchmark is not
 * recorded.
 */
enum { PAUSE_MOST = 16 };

/*
 * The edge has returned. The neighbour may have restarted, or have missed a message, so it gets the wave again. With
 * a grace, a child gets the point even if its sum has arrived, because its data may have changed (check_end.c). A
 * root that has restarted gets the point back from its child.
 * Tests: a_check_starts_again_if_a_node_returns_with_other_data, a_restart_of_the_root_does_not_cancel_the_check.
 */
static void
repeat_for(p2pi_optimality *self, size_t i)
{
    const p2pi_common_tree *tree = &self->node->tree;
    const uint32_t wave = self->s->wave;

    self->of[i].point = 0;
    self->duties[i] |= P2PI_SENDS_NEWS;
    if (wave == P2PI_WAVE_END) {
        self->duties[i] |= P2PI_SENDS_WAVE;
        return;
    }
    if (!p2pi_check_is_in_progress(self))
        return;
    if (tree->is_child[i] && (wave == P2PI_WAVE_START || (self->s->adding && (self->duties[i] & P2PI_AWAITS_SUM))))
        self->duties[i] |= P2PI_SENDS_WAVE;
    if (tree->is_child[i] && wave == P2PI_WAVE_GRADIENTS && self->node->grace > 0)
        self->duties[i] |= P2PI_SENDS_WAVE;
    if (i == tree->parent && wave == P2PI_WAVE_GRADIENTS && self->node->near.peers[i] == tree->root)
        self->duties[i] |= P2PI_SENDS_WAVE;
}

/*
 * A child may be silent because a message or a link-state update was lost, so it gets both again. A check may wait
 * for minutes, so the pause grows: it is half of the time that the check has taken so far, within limits.
 * Test: all_nodes_get_one_point_from_short_differences.
 */
void
p2pi_check_repeat_if_overdue(p2pi_optimality *self)
{
    p2pi_check_progress *s = self->s;
    const double longest = (double)p2pi_check_longest(self);

    if (!p2pi_check_is_in_progress(self) || !s->adding || s->hops < s->repeat_at)
        return;
    s->repeat_at = s->hops + (uint64_t)fmin(fmax(longest, (double)(s->hops - s->copied) / 2), PAUSE_MOST * longest);
    for (size_t i = 0; i < self->node->near.degree; i++)
        if (self->duties[i] & P2PI_AWAITS_SUM) {
            self->duties[i] |= P2PI_SENDS_WAVE;
            self->of[i].point = 0;
            self->of[i].doubts_tree = true;
        }
}

/* This comes before the messages of a hop are sent, so a root that has restarted gets the point in its first hop. */
void
p2pi_optimality_edge_up(p2pi_optimality *self, size_t i)
{
    if (self == NULL)
        return;
    if (self->meets_tolerance)
        p2pi_check_start_over(self);
    repeat_for(self, i);
}

bool
p2pi_optimality_doubts_tree(p2pi_optimality *self, size_t i)
{
    const bool doubts = self->of[i].doubts_tree;

    self->of[i].doubts_tree = false;
    return doubts && p2pi_takes_part(self->node, i);
}
