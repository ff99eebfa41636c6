/* Derives a swarm's graph and spanning tree from its configuration, and finds the relay of an edge (layout.h). */
#include "core/swarm/layout.h"

#include "core/base/fail.h"
#include "core/swarm/configuration.h"
#include "core/swarm/seats.h"
#include "core/swarm/site_graph.h"
#include "core/transport/endpoint.h"
#include "core/wire/hello.h"

#include <p2popt/internal/swarm_details.h>
#include <p2popt/internal/verdict_record.h>
#include <stdlib.h>
#include <string.h>

void
p2pi_layout_destroy(p2pi_layout **self)
{
    if (*self == NULL)
        return;
    p2p_topology_destroy(&(*self)->topology);
    free((*self)->parent);
    free(*self);
    *self = NULL;
}

typedef struct {
    const char *text;
    size_t rank;
} named;

/* Order by text, and break ties by rank. */
static int
by_text(const void *a, const void *b)
{
    int order = strcmp(((const named *)a)->text, ((const named *)b)->text);

    return order ? order : (((const named *)a)->rank > ((const named *)b)->rank) * 2 - 1;
}

/* Put "FILE:LINE: " before the error if the node was read from a file. */
static p2p_status
blame_member(const p2p_swarm *swarm, size_t rank, p2p_status status)
{
    if (swarm->path == NULL || swarm->members[rank].line == 0)
        return status;
    return p2pi_fail_context(status, "%s:%u", swarm->path, swarm->members[rank].line);
}

/*
 * Endpoints and keys are each used once. With signed peer records, the admitting site has checked that, and a member
 * may have withheld the removal that freed one. Test: a_withheld_card_does_not_prevent_a_restart.
 */
static p2p_status
check_unique(const p2p_swarm *swarm, const char *what, const char *(*text_of)(const p2p_swarm *, size_t))
{
    named *all;
    size_t n = 0;
    p2p_status st = P2P_OK;

    if (swarm->records != NULL)
        return P2P_OK;
    if ((all = calloc(swarm->count + 1, sizeof *all)) == NULL)
        return p2pi_fail_memory("swarm", swarm->count * sizeof *all);
    for (size_t i = 0; i < swarm->count; i++)
        if (text_of(swarm, i) != NULL && !p2pi_endpoint_is_outbound(text_of(swarm, i)))
            all[n++] = (named){ text_of(swarm, i), i };
    qsort(all, n, sizeof *all, by_text);
    for (size_t i = 1; i < n && st == P2P_OK; i++)
        if (strcmp(all[i - 1].text, all[i].text) == 0)
            st = blame_member(swarm, all[i].rank,
                              p2p_fail(P2P_EINVAL, "node %zu: %s \"%s\" already belongs to node %zu", all[i].rank,
                                       what, all[i].text, all[i - 1].rank));
    free(all);
    return st;
}

/*
 * Returns the relay for an edge on which neither end accepts connections, preferring that of the lower rank, or NULL.
 */
const char *
p2pi_swarm_relay_between(const p2p_swarm *swarm, size_t i, size_t j)
{
    const char *lower = p2p_swarm_endpoint(swarm, i < j ? i : j), *higher = p2p_swarm_endpoint(swarm, i < j ? j : i);

    if (!p2pi_endpoint_is_outbound(lower) || !p2pi_endpoint_is_outbound(higher))
        return NULL;
    if (p2pi_endpoint_is_relay(lower))
        return lower;
    return p2pi_endpoint_is_relay(higher) ? higher : NULL;
}

/*
 * Reject edges between two nodes behind NAT that have no relay. Once the membership has changed (swarm->records),
 * such edges are tolerated and simply stay down.
 */
static p2p_status
check_nat(const p2p_topology *topology, const p2p_swarm *swarm)
{
    for (size_t i = 0; i < swarm->count && swarm->records == NULL; i++) {
        const p2p_neighbourhood near = p2p_topology_at(topology, i);

        if (!p2pi_endpoint_is_outbound(p2p_swarm_endpoint(swarm, i)))
            continue;
        if (swarm->values.security != P2PI_SECURITY_CURVE)
            return blame_member(swarm, i, p2p_fail(P2P_EINVAL, "node %zu is behind NAT: expected security curve", i));
        for (size_t k = 0; k < near.degree; k++)
            if (p2pi_endpoint_is_outbound(p2p_swarm_endpoint(swarm, near.peers[k])) &&
                p2pi_swarm_relay_between(swarm, i, near.peers[k]) == NULL)
                return blame_member(
                    swarm, i,
                    p2p_fail(P2P_EINVAL,
                             "nodes %zu and %u are both behind NAT and cannot be neighbours: "
                             "give one of them a relay or a port, or use another topology, such as star",
                             i, near.peers[k]));
    }
    return P2P_OK;
}

/* Returns the lowest rank whose key has been removed, or SIZE_MAX. A simulated swarm has no keys to begin with. */
static size_t
find_removed(const p2p_swarm *swarm)
{
    size_t keys = 0, first = SIZE_MAX;

    for (size_t i = swarm->count; i-- > 0;)
        if (p2p_swarm_public_key(swarm, i) != NULL)
            keys++;
        else
            first = i;
    return keys > 0 && swarm->values.security == P2PI_SECURITY_CURVE ? first : SIZE_MAX;
}

/*
 * Build the breadth-first tree from the lowest rank that is not missing, and return its size. Nodes outside it get
 * the parent P2PI_CUT_OFF, which has all bits set.
 */
size_t
p2pi_layout_tree(const p2p_topology *topology, const unsigned char *missing, uint32_t *parent, uint32_t *queue)
{
    size_t head = 0, tail = 0;
    uint32_t root = 0;

    memset(parent, 0xff, p2p_topology_size(topology) * sizeof *parent);
    while (missing != NULL && missing[root])
        root++;
    parent[root] = root;
    queue[tail++] = root;
    while (head < tail) {
        uint32_t i = queue[head++];
        p2p_neighbourhood near = p2p_topology_at(topology, i);

        for (size_t e = 0; e < near.degree; e++)
            if (parent[near.peers[e]] == P2PI_CUT_OFF && (missing == NULL || !missing[near.peers[e]])) {
                parent[near.peers[e]] = i;
                queue[tail++] = near.peers[e];
            }
    }
    return tail;
}

bool
p2pi_layout_is_disconnected(const p2p_swarm *swarm)
{
    unsigned char is_empty[P2P_SEATS_MAX];
    uint32_t parent[P2P_SEATS_MAX], queue[P2P_SEATS_MAX];
    const size_t members = p2pi_seats_members(swarm);

    if (swarm->values.seats == 0 || members == 0)
        return false;
    for (size_t seat = 0; seat < (size_t)swarm->values.seats; seat++)
        is_empty[seat] = p2pi_seats_is_empty(swarm, seat);
    return p2pi_layout_tree(swarm->layout->topology, is_empty, parent, queue) < members;
}

static p2p_status
grow_tree(p2pi_layout *self)
{
    const size_t n = p2p_topology_size(self->topology);
    uint32_t *queue = calloc(n, sizeof *queue);

    self->parent = malloc(n * sizeof *self->parent);
    if (queue == NULL || self->parent == NULL) {
        free(queue);
        return p2pi_fail_memory("swarm", n * sizeof *queue);
    }
    p2pi_layout_tree(self->topology, NULL, self->parent, queue);
    free(queue);
    return P2P_OK;
}

p2p_status
p2pi_layout_new(p2pi_layout **out, const p2p_swarm *swarm, const char **setting)
{
    const p2pi_configuration *v = &swarm->values;
    p2pi_layout *self;
    p2p_status st;

    *out = NULL;
    P2P_TRY(check_unique(swarm, "endpoint", p2p_swarm_endpoint));
    P2P_TRY(check_unique(swarm, "key", p2p_swarm_public_key));
    if ((self = calloc(1, sizeof *self)) == NULL)
        return p2pi_fail_memory("swarm", sizeof *self);
    st = p2pi_site_graph(&self->topology, swarm, v->topology.s, p2p_swarm_size(swarm));
    if (st != P2P_OK)
        *setting = "topology";
    if (st == P2P_OK)
        st = p2p_topology_measure(self->topology, &self->metrics);
    if (st == P2P_OK)
        st = check_nat(self->topology, swarm);
    if (st == P2P_OK)
        st = grow_tree(self);
    if (st != P2P_OK) {
        p2pi_layout_destroy(&self);
        return st;
    }
    self->removed = v->seats == 0 ? find_removed(swarm) : SIZE_MAX;
    self->hash = p2p_topology_hash(self->topology);
    p2pi_draws_text(self->draws);
    *out = self;
    return P2P_OK;
}
