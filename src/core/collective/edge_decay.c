/*
 * Reduces the influence of a silent edge, one that is down or leads to a skipped straggler, when gradients are noisy.
 * Each edge has a trust factor in [0, 1] that scales its dual vector, decays in silent rounds and recovers
 * afterwards. See edge_decay.h.
 */
#include "core/collective/edge_decay.h"

#include <math.h>

/* The first three constants were chosen empirically on the fault scenarios of BENCH=sgd. */
static const double DECAY = 0.8; /* factor of the trust in a silent round */
enum {
    FULL_ROUNDS = 3,      /* silent rounds with full trust. So a node that is a little slower keeps its weight */
    FORGIVEN_ROUNDS = 12, /* deducted per exchange; too few for a very slow node to regain trust */
    SILENT_MAX = 100      /* cap on the count, at which the trust is negligible but not yet subnormal */
};

/* Count a round of silence or recovery for each edge. Returns true if any trust factor has changed. */
bool
p2pi_edge_decay_round(p2pi_group *group)
{
    bool has_changed = false;

    for (size_t j = 0; j < group->degree; j++) {
        p2pi_group_member *other = &group->member[j];
        const double before = p2pi_trust(group, j);

        if (other->alive && !other->is_straggler)
            other->silent = other->silent > FORGIVEN_ROUNDS ? other->silent - FORGIVEN_ROUNDS : 0;
        else if (other->silent < SILENT_MAX)
            other->silent++;
        has_changed |= p2pi_trust(group, j) != before;
    }
    return has_changed;
}

/* Returns DECAY^max(0, silent - FULL_ROUNDS), the trust factor of the edge to a neighbour. */
double
p2pi_trust(const p2pi_group *group, size_t neighbour)
{
    const int rounds = group->member[neighbour].silent - FULL_ROUNDS;

    return rounds > 0 ? pow(DECAY, rounds) : 1;
}

bool
p2pi_has_faded(const p2pi_group *group)
{
    for (size_t j = 0; j < group->degree; j++)
        if (p2pi_trust(group, j) < 1)
            return true;
    return false;
}
