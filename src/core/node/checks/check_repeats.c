/*
 * A lost message or a restart would stop a check for ever, because each node waits for its children. So a parent repeats
 * its wave, and the child answers with its sum. No message does harm if it arrives twice. PROTOCOL.md: "A check waits".
 */
#include "core/node/checks/check_state.h"

#include <math.h>

/* The neighbour may have restarted, or have missed a message. A child gets the point again, to test its data. */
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

/* Messages and link-state updates can be lost. The pauses grow, because a check may wait for minutes. */
void
p2pi_check_repeat_if_overdue(p2pi_optimality *self)
{
    p2pi_check_progress *s = self->s;
    const double longest = (double)p2pi_check_longest(self);

    if (!p2pi_check_is_in_progress(self) || !s->adding || s->hops < s->repeat_at)
        return;
    s->repeat_at = s->hops + (uint64_t)fmin(fmax(longest, (double)(s->hops - s->copied) / 2), 16 * longest);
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
