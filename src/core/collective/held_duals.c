/*
 * Keeps (*holds*) the dual vectors of a failed edge, so that the method's fixed point does not move, until they are
 * *released*, or set to 0. When the edge returns, the end with the newer version wins, and the other adopts the
 * negative. A node that has lost its vectors *guesses* them from its gradient. See held_duals.h.
 */
#include "core/collective/held_duals.h"

#include "core/base/assertion.h"
#include "core/collective/edge_decay.h"
#include "core/collective/gossip_kernels.h"

#include <string.h>

/* Values of `version`. Vectors from a failure in round k have FAILED + k. Only an offer has PENDING. */
enum { RELEASED, PENDING, SHARED_GUESS, GUESS, FAILED };

/*
 * A guessed dual vector cancels this node's gradient, so guessing for as long as a neighbour is absent would suppress
 * the node's contribution. The first restart cycle repairs a wrong guess, so a node that is waiting for it guesses in
 * at most this many rounds. The value has not been tuned.
 */
enum { GUESSES_MAX = 8 };
enum { SPREAD = 8 }; /* number of different limits for the delays of an edge */

bool
p2pi_is_held(const p2pi_comm *comm, const p2pi_state *s)
{
    return s->kind == P2PI_STATE_DUALS && !comm->screening.gossip;
}

bool
p2pi_holds_duals(const p2pi_comm *comm)
{
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next)
        if (p2pi_is_held(comm, s))
            return true;
    return false;
}

void
p2pi_duals_add_up(p2pi_comm *comm, const p2pi_state *duals)
{
    const size_t degree = comm->group.degree;

    for (size_t j = 0; j < degree; j++)
        comm->target[j] = p2pi_state_at(duals, j).data;
    p2pi_gossip_sum(degree, comm->target, p2pi_state_at(duals, degree));
    for (size_t j = 0; j < degree; j++) {
        const double trust = p2pi_trust(&comm->group, j);

        if (trust < 1)
            p2p_vec_axpy(p2pi_state_at(duals, degree), trust - 1, p2p_view_of(p2pi_state_at(duals, j)));
    }
}

void
p2pi_duals_fade(p2pi_comm *comm)
{
    if (!p2pi_edge_decay_round(&comm->group))
        return;
    for (const p2pi_state *s = comm->states.first; s != NULL; s = s->next)
        if (p2pi_is_held(comm, s))
            p2pi_duals_add_up(comm, s);
}

/* ---- an edge is down */

void
p2pi_hold_begin(p2pi_comm *comm, size_t neighbour)
{
    p2pi_hold *hold = &comm->group.member[neighbour].hold;

    P2PI_ASSERT(comm->group.member[neighbour].alive); /* the edge fails now */
    if (!hold->unknown)
        *hold = (p2pi_hold){ .version = FAILED + comm->group.round };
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

bool
p2pi_hold_is_released(const p2pi_comm *comm, size_t neighbour)
{
    const p2pi_group_member *other = &comm->group.member[neighbour];

    return !other->alive && other->hold.version == RELEASED && !other->hold.unknown;
}

/* Start a hold of `rounds` rounds for each newly failed edge, and release the holds that have expired. */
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

/*
 * Mark all dual vectors of a joining node as unknown. Restoring an edge may be postponed up to `delays` times while
 * neither end knows them. The limit varies by edge, so that one edge in a cycle of such edges gives up first, after
 * which the gradients determine the rest.
 */
void
p2pi_hold_nothing(p2pi_comm *comm, uint8_t delays)
{
    for (size_t j = 0; j < comm->group.degree; j++) {
        p2pi_group_member *other = &comm->group.member[j];
        const unsigned share = SPREAD + (comm->group.rank + other->node) % SPREAD;

        other->hold = (p2pi_hold){ .unknown = 1, .delays = (uint8_t)(delays * share / (2 * SPREAD)) };
    }
}

/*
 * Estimate the unknown dual vectors from the node's gradient. A single one is determined by it. If several are
 * unknown, they split the remainder equally, which is a worse guess.
 *
 * Within a restart cycle, the gradient correction makes 0 the best guess. Any other value would persist while the
 * neighbour is absent and shift the optimum of that cycle. Test:
 * restart_cycles_make_progress_while_two_neighbours_take_turns.
 */
void
p2pi_hold_guess(p2pi_comm *comm, const p2pi_state *duals, double a, p2p_view g)
{
    p2pi_group_member *member = comm->group.member;
    const size_t degree = comm->group.degree;
    double unknown = 0;

    for (size_t j = 0; j < degree; j++)
        unknown += member[j].hold.unknown;
    if (unknown == 0 || !p2pi_is_held(comm, duals) || p2pi_group_cycle(&comm->group) != 0)
        return;
    for (size_t j = 0; comm->group.cycles != NULL && j < degree; j++) {
        if (member[j].hold.unknown && member[j].hold.guesses == GUESSES_MAX)
            return;
        member[j].hold.guesses += member[j].hold.unknown;
    }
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

void
p2pi_shared_vector_copy(p2p_vec to, p2pi_shared_vector from)
{
    if (from.entries != NULL)
        memcpy(to.data, from.entries, p2pi_bytes_of(to));
    else
        p2p_vec_zero(to);
}

/*
 * The version with which this node offers the dual vectors of the edge. A method that has made no guess in its first
 * round will never make one.
 */
uint32_t
p2pi_hold_version(const p2pi_comm *comm, size_t neighbour)
{
    const p2pi_hold *hold = &comm->group.member[neighbour].hold;
    const bool has_run = hold->until > 0;
    const bool may_learn = hold->version == SHARED_GUESS || (hold->version == RELEASED && !has_run);

    return hold->unknown && hold->delays > 0 && may_learn ? PENDING : hold->version;
}

bool
p2pi_hold_postpone(p2pi_comm *comm, size_t neighbour, uint32_t theirs)
{
    if (p2pi_hold_version(comm, neighbour) != PENDING || theirs != PENDING)
        return false;
    comm->group.member[neighbour].hold.delays--;
    return true;
}

/* Adopt the negative of the neighbour's dual vector if its version is newer. The lower rank wins a tie. */
void
p2pi_hold_agree(p2pi_comm *comm, const p2pi_state *duals, size_t neighbour, p2pi_shared_vector offer)
{
    const p2p_vec d = p2pi_state_at(duals, neighbour);
    const uint32_t own = p2pi_hold_version(comm, neighbour);

    if (offer.version < own || (offer.version == own && comm->group.rank < comm->group.member[neighbour].node))
        return;
    p2pi_shared_vector_copy(d, offer);
    if (offer.entries != NULL)
        p2p_vec_scale(d, -1);
    p2pi_duals_add_up(comm, duals);
}
