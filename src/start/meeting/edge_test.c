/*
 * Probes the other sites of a proposed swarm. A *test* finds the neighbours that this site can reach, and a *watch*
 * finds out whether the swarm has started after contact with the inviter was lost. See edge_test.h.
 */
#include "start/meeting/edge_test.h"

#include "core/base/fail.h"
#include "core/swarm/layout.h"
#include "core/transport/endpoint.h"
#include "core/transport/pair_secret.h"

#include <p2popt/internal/swarm_details.h>
#include <stdlib.h>
#include <string.h>

enum { ATTEMPTS = 2 };

/*
 * Reset the test and find this site's neighbours. The graph comes from the preview, a configuration without
 * endpoints, because that can be built even if two neighbours are behind NAT.
 */
static p2p_status
prepare(p2pi_edge_test *self, const p2pi_meeting_proposal *proposal, p2p_neighbourhood *near)
{
    const p2p_topology *graph;
    const p2p_status st = p2p_swarm_topology(proposal->preview, &graph);

    p2pi_edge_test_end(self);
    P2P_TRY(st);
    *near = p2p_topology_at(graph, proposal->rank);
    while (near->degree > 0 && near->peers[near->degree - 1] >= proposal->nodes) /* an empty seat */
        near->degree--;
    self->probes = calloc(proposal->nodes, sizeof *self->probes);
    return self->probes != NULL ? P2P_OK : p2pi_fail_memory("meeting", proposal->nodes * sizeof *self->probes);
}

/* No probe is added if only the other site can connect. At a relay, the probe takes the place of this site's node. */
static p2p_status
add_probe(p2pi_edge_test *self, const p2pi_meeting_proposal *proposal, size_t rank, unsigned wanted)
{
    const p2p_identity *own = proposal->meeting->identity;
    const char *relay = p2pi_swarm_relay_between(proposal->swarm, proposal->rank, rank);
    p2pi_way way = { .endpoint = relay != NULL ? relay : p2p_swarm_endpoint(proposal->swarm, rank), .side = 1 };
    p2pi_edge_probe *probe = &self->probes[self->count];

    if (relay == NULL && p2pi_endpoint_is_outbound(way.endpoint))
        return P2P_OK;
    probe->rank = rank;
    probe->wanted = wanted;
    strcpy(probe->key, p2p_swarm_public_key(proposal->swarm, rank));
    if (relay != NULL)
        p2pi_edge_token(way.token, own, probe->key, p2p_swarm_get(proposal->swarm, "name"), true);
    self->count++;
    return p2pi_dial_plan(&probe->dial, &way);
}

/*
 * Returns true if the edge to `rank` is known to work because every site has reached the meeting address `door`. This
 * covers edges through the relay, and those of an inviter that was reached directly.
 */
static bool
needs_no_probe(const p2pi_meeting_proposal *proposal, size_t rank, const char *door)
{
    const char *relay = p2pi_swarm_relay_between(proposal->swarm, proposal->rank, rank);

    return relay != NULL || (!p2pi_endpoint_is_relay(door) && (proposal->rank == 0 || rank == 0));
}

p2p_status
p2pi_edge_test_begin(p2pi_edge_test *self, const p2pi_meeting_proposal *proposal, const char *door)
{
    p2p_neighbourhood near;

    P2P_TRY(prepare(self, proposal, &near));
    for (size_t k = 0; k < near.degree; k++) {
        const size_t rank = near.peers[k];

        if (needs_no_probe(proposal, rank, door))
            p2pi_place_set_add(&self->known, rank);
        else
            P2P_TRY(add_probe(self, proposal, rank, P2PI_FOUND_BEACON));
    }
    return p2pi_prober_start(&self->prober, self->probes, self->count);
}

/*
 * Start probing the neighbours for running nodes. The meeting address `door` is skipped, because a probe cannot tell
 * the meeting's socket from a node's; only a join request can (visit.h).
 */
p2p_status
p2pi_edge_test_watch(p2pi_edge_test *self, const p2pi_meeting_proposal *proposal, const char *door)
{
    p2p_neighbourhood near;

    P2P_TRY(prepare(self, proposal, &near));
    self->is_watch = true;
    self->visits = p2pi_beacon_visits(self->beacon);
    for (size_t k = 0; k < near.degree; k++)
        if (p2pi_endpoint_is_relay(door) || strcmp(p2p_swarm_endpoint(proposal->swarm, near.peers[k]), door) != 0)
            P2P_TRY(add_probe(self, proposal, near.peers[k], P2PI_FOUND_NODE));
    return p2pi_prober_start(&self->prober, self->probes, self->count);
}

void
p2pi_edge_test_end(p2pi_edge_test *self)
{
    p2pi_prober_stop(&self->prober);
    free(self->probes);
    *self = (p2pi_edge_test){ .beacon = self->beacon };
}

void
p2pi_edge_test_close(p2pi_edge_test *self)
{
    p2pi_edge_test_end(self);
    p2pi_beacon_stop(&self->beacon);
}

bool
p2pi_edge_test_result(const p2pi_edge_test *self, p2pi_place_set *reached)
{
    bool is_complete = true;

    *reached = self->known;
    for (const p2pi_edge_probe *probe = self->probes; probe != NULL && probe < self->probes + self->count; probe++) {
        const bool has_tried = probe->attempts >= ATTEMPTS;

        if (probe->has_found)
            p2pi_place_set_add(reached, probe->rank);
        else
            is_complete &= has_tried;
    }
    return is_complete;
}

/*
 * Returns true if a watch has seen a sign of a running node: an answer to a probe, or a new visit to this site's
 * beacon.
 */
bool
p2pi_edge_test_found_node(const p2pi_edge_test *self)
{
    for (size_t i = 0; i < self->count && self->is_watch; i++)
        if (self->probes[i].has_found)
            return true;
    return self->is_watch && p2pi_beacon_visits(self->beacon) > self->visits;
}
