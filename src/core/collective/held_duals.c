#include "core/collective/held_duals.h"

#include "core/base/assertion.h"
#include "core/collective/gossip_kernels.h"

#include <string.h>

/* Values of `version`. Vectors from a failure in round k have FAILED + k. */
enum { RELEASED, SHARED_GUESS, GUESS, FAILED };

int
p2pi_is_held(const p2pi_comm *comm, const p2pi_state *s)
{
    return s->kind == P2PI_STATE_DUALS && !comm->screening.gossip;
}

int
p2pi_holds_duals(const p2pi_comm *comm)
{
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next)
        if (p2pi_is_held(comm, s))
            return 1;
    return 0;
}

void
p2pi_duals_add_up(p2pi_comm *comm, const p2pi_state *duals)
{
    const size_t degree = comm->group.degree;

    for (size_t j = 0; j < degree; j++)
        comm->target[j] = p2pi_state_at(duals, j).data;
    p2pi_gossip_sum(degree, comm->target, p2pi_state_at(duals, degree));
}

/* ---- an edge is down */

void
p2pi_hold_begin(p2pi_comm *comm, size_t neighbour)
{
    p2pi_hold *hold = &comm->group.member[neighbour].hold;

    P2PI_ASSERT(comm->group.member[neighbour].alive); /* the edge fails now */
    *hold = (p2pi_hold){ .version = hold->unknown ? RELEASED : FAILED + comm->group.round, .unknown = hold->unknown };
}

void
p2pi_hold_release(p2pi_comm *comm, size_t neighbour)
{
    P2PI_ASSERT(!comm->group.member[neighbour].alive); /* both ends of a live edge have opposite vectors */
    comm->group.member[neighbour].hold = (p2pi_hold){ .version = RELEASED };
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next)
        if (p2pi_is_held(comm, s)) {
            p2p_vec_zero(p2pi_state_at(s, neighbour));
            p2pi_duals_add_up(comm, s);
        }
}

int
p2pi_hold_is_released(const p2pi_comm *comm, size_t neighbour)
{
    const p2pi_group_member *other = &comm->group.member[neighbour];

    return !other->alive && other->hold.version == RELEASED && !other->hold.unknown;
}

void
p2pi_hold_review(p2pi_comm *comm, uint32_t round, uint32_t rounds)
{
    for (size_t j = 0; j < comm->group.degree; j++) {
        p2pi_hold *hold = &comm->group.member[j].hold;

        if (comm->group.member[j].alive || p2pi_hold_is_released(comm, j))
            continue;
        if (hold->until == 0)
            hold->until = round + rounds;
        if (round >= hold->until)
            p2pi_hold_release(comm, j);
    }
}

/* ---- a node without state */

void
p2pi_hold_nothing(p2pi_comm *comm)
{
    for (size_t j = 0; j < comm->group.degree; j++)
        comm->group.member[j].hold.unknown = 1;
}

/* The gradient determines a single unknown vector. Several ones share the rest equally, which is a worse guess. */
void
p2pi_hold_guess(p2pi_comm *comm, const p2pi_state *duals, double a, p2p_view g)
{
    p2pi_group_member *member = comm->group.member;
    const size_t degree = comm->group.degree;
    double unknown = 0;

    for (size_t j = 0; j < degree; j++)
        unknown += member[j].hold.unknown;
    if (unknown == 0 || !p2pi_is_held(comm, duals))
        return;
    for (size_t j = 0; j < degree; j++)
        if (member[j].hold.unknown) {
            const p2p_vec d = p2pi_state_at(duals, j);

            p2p_vec_combine3(d, 1, p2p_view_of(d), a / unknown, g, -1 / unknown,
                             p2p_view_of(p2pi_state_at(duals, degree)));
            member[j].hold.version = unknown == 1 ? GUESS : SHARED_GUESS;
        }
    p2pi_duals_add_up(comm, duals);
}

/* ---- an edge is restored */

size_t
p2pi_hold_bytes(const p2pi_state *duals)
{
    return p2pi_bytes_of(duals->first) + sizeof(uint32_t);
}

void
p2pi_hold_offer(const p2pi_comm *comm, const p2pi_state *duals, size_t neighbour, uint8_t *out)
{
    const size_t bytes = p2pi_bytes_of(duals->first);

    memcpy(out, p2pi_state_at(duals, neighbour).data, bytes);
    memcpy(out + bytes, &comm->group.member[neighbour].hold.version, sizeof(uint32_t));
}

void
p2pi_hold_agree(p2pi_comm *comm, const p2pi_state *duals, size_t neighbour, const uint8_t *offer)
{
    const p2pi_group_member *other = &comm->group.member[neighbour];
    const p2p_vec d = p2pi_state_at(duals, neighbour);
    uint32_t theirs;

    memcpy(&theirs, offer + p2pi_bytes_of(d), sizeof theirs);
    if (theirs < other->hold.version || (theirs == other->hold.version && comm->group.rank < other->node))
        return;
    memcpy(d.data, offer, p2pi_bytes_of(d));
    p2p_vec_scale(d, -1);
    p2pi_duals_add_up(comm, duals);
}
