/*
 * Makes the start values equal on a sparse graph with up to f Byzantine nodes. A *claim* is a value with f + 1
 * *witnesses*, nodes whose inputs are at least as large. The nodes flood the largest claim and then any objections,
 * and adopt the claim if there are none. See witnesses.h.
 */
#include "core/node/byzantine/witnesses.h"

#include "core/base/assertion.h"

#include <string.h>
#include <sys/param.h>

enum { OBJECTION_EXCHANGES_MAX = 64 }; /* bounds the start-up time of a large swarm */

/* Returns the number of witnesses required: f + 1, so that one is honest, but no more than fit in a message. */
static size_t
needed(const p2pi_node_state *node)
{
    return MIN(node->tolerated + 1, P2PI_WITNESSES_MAX);
}

/*
 * One exchange creates the claims. Flooding them is allowed twice the diameter, because absent nodes lengthen paths.
 */
static size_t
claim_exchanges(const p2pi_node_state *node)
{
    return 1 + 2 * node->layout->metrics.diameter;
}

/*
 * Returns the number of exchanges that an objection needs to reach all honest nodes even if f nodes suppress it. The
 * honest nodes are assumed to be connected by f + 1 disjoint paths, which bounds the length of the shortest.
 */
static size_t
objection_exchanges(const p2pi_node_state *node)
{
    const size_t longest = (p2p_swarm_size(node->swarm) - 2) / (node->tolerated + 1) + 1;

    return 1 + MAX(node->layout->metrics.diameter, MIN(longest, OBJECTION_EXCHANGES_MAX));
}

/*
 * Returns true if the node with this rank could be a witness that input k is at least `value`. Only this node and its
 * neighbours can be checked, and a silent neighbour fails; any other valid rank passes.
 */
static bool
may_reach(const p2pi_ballot *b, uint32_t rank, size_t k, double value)
{
    const size_t i = p2pi_neighbour_of(b->node, rank);

    if (i != P2PI_NOBODY)
        return b->received[i] != NULL && b->received[i]->own.values[k] >= value;
    return rank == b->node->rank ? b->own->own.values[k] >= value : rank < p2p_swarm_size(b->node->swarm);
}

/* Claim the confirmed number k, with witnesses among the neighbours and this node. */
static p2pi_claim
own_claim(const p2pi_ballot *b, size_t k)
{
    const p2p_neighbourhood *near = &b->node->near;
    p2pi_claim claim = { .value = b->confirmed.values[k] };

    for (size_t i = 0; i <= near->degree && claim.count < needed(b->node); i++) {
        const uint32_t rank = i < near->degree ? near->peers[i] : b->node->rank;

        if (may_reach(b, rank, k, claim.value))
            claim.witnesses[claim.count++] = rank;
    }
    return claim;
}

/*
 * A total order on claims, so that all nodes choose the same maximum: by witness count, then value, then witness
 * list.
 */
static int
compare(const p2pi_claim *a, const p2pi_claim *b)
{
    if (a->count != b->count)
        return a->count > b->count ? 1 : -1;
    if (a->value != b->value)
        return a->value > b->value ? 1 : -1;
    return memcmp(a->witnesses, b->witnesses, a->count * sizeof *a->witnesses);
}

/*
 * Returns true if this node may adopt and forward a claim. It must not be an outlier locally, and must name enough
 * distinct witnesses, none of them known to be false. The MAX handles negative values such as -mu. Tests:
 * a_node_forwards_only_a_credible_claim, a_false_witness_confirms_nothing.
 */
static bool
is_credible(const p2pi_ballot *b, const p2pi_claim *claim, size_t k)
{
    const double confirmed = b->confirmed.values[k];
    bool credible = claim->value <= MAX(confirmed * P2PI_PLAUSIBLE, confirmed / P2PI_PLAUSIBLE);

    for (size_t w = 0; w < claim->count; w++) {
        credible &= may_reach(b, claim->witnesses[w], k, claim->value);
        for (size_t v = 0; v < w; v++)
            credible &= claim->witnesses[v] != claim->witnesses[w];
    }
    return credible && claim->count == needed(b->node);
}

/* One flooding step: adopt the largest credible claim among the neighbours. */
static void
take_largest(const p2pi_ballot *b, size_t k)
{
    for (const p2pi_proposal **p = b->received; p < b->received + b->node->near.degree; p++)
        if (*p != NULL && compare(&(*p)->claims[k], &b->own->claims[k]) > 0 && is_credible(b, &(*p)->claims[k], k))
            b->own->claims[k] = (*p)->claims[k];
}

/*
 * Set result k to the claimed value or, if this node objects, to its confirmed value. An objection is encoded as a
 * claim without witnesses.
 */
static void
conclude(const p2pi_ballot *b, size_t k, bool objects)
{
    if (objects)
        b->own->claims[k].count = 0;
    b->own->result.values[k] = objects ? b->confirmed.values[k] : b->own->claims[k].value;
}

/*
 * Returns true if this node must object: a neighbour objects or holds a different claim, or its own claim lacks
 * witnesses.
 */
static bool
is_disputed(const p2pi_ballot *b, size_t k)
{
    for (size_t i = 0; i < b->node->near.degree; i++)
        if (b->received[i] != NULL && compare(&b->received[i]->claims[k], &b->own->claims[k]) != 0)
            return true;
    return b->own->claims[k].count != needed(b->node);
}

/*
 * Close an exchange: the first forms the claims, the next ones spread the largest, and the rest spread objections.
 * Returns true after the last.
 */
bool
p2pi_witnesses_exchange(const p2pi_ballot *b)
{
    const uint32_t exchange = b->own->exchange;

    P2PI_ASSERT(exchange > 0 && exchange <= claim_exchanges(b->node) + objection_exchanges(b->node));
    P2PI_ASSERT(b->confirmed.count == b->own->own.count);
    for (size_t k = 0; k < b->confirmed.count; k++)
        if (exchange == 1)
            b->own->claims[k] = own_claim(b, k);
        else if (exchange <= claim_exchanges(b->node))
            take_largest(b, k);
        else
            conclude(b, k, is_disputed(b, k));
    return exchange >= claim_exchanges(b->node) + objection_exchanges(b->node);
}

void
p2pi_witnesses_object(const p2pi_ballot *b)
{
    for (size_t k = 0; k < b->confirmed.count; k++)
        conclude(b, k, true);
}
