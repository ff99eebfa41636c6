/* The public simulator interface. The simulator drives its nodes in place of their background threads. */
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/node/stepping.h"
#include "core/sim/sim_run.h"
#include "core/swarm/configuration.h"
#include "core/swarm/node_config.h"

#include <math.h>
#include <p2popt/unstable/simulator.h>
#include <stdlib.h>

/* The process of a rank. */
typedef struct {
    p2p_node *node; /* borrowed; NULL: none */
    uint32_t finished_runs;
} process;

struct p2p_simulator {
    p2pi_sim *network;
    uint64_t topology; /* hash; 0: there was no node yet */
    size_t count;
    process of[];
};

p2p_status
p2p_simulator_new(p2p_simulator **out, size_t nodes, double latency, double bandwidth)
{
    const p2p_sim_links links = { .latency = latency, .bandwidth = bandwidth };
    p2p_status st;

    if (out == NULL)
        return p2pi_fail_null(__func__);
    *out = NULL;
    if (nodes == 0 || nodes > P2P_TOPOLOGY_NODES_MAX)
        return p2p_fail(P2P_EINVAL, "simulator: %zu nodes: expected 1 to %d", nodes, P2P_TOPOLOGY_NODES_MAX);
    if (!isfinite(latency + bandwidth) || latency < 0 || bandwidth < 0)
        return p2p_fail(P2P_EINVAL, "simulator: latency %g, bandwidth %g: expected finite, non-negative numbers",
                        latency, bandwidth);
    if ((*out = calloc(1, sizeof **out + nodes * sizeof(process))) == NULL)
        return p2pi_fail_memory("simulator", nodes * sizeof(process));
    (*out)->count = nodes;
    st = p2pi_sim_new(&(*out)->network, nodes, &links, 0);
    if (st != P2P_OK)
        p2p_simulator_destroy(out);
    return st;
}

void
p2p_simulator_destroy(p2p_simulator **self)
{
    if (self == NULL || *self == NULL)
        return;
    p2pi_sim_destroy(&(*self)->network);
    free(*self);
    *self = NULL;
}

static p2p_status
check_place(const p2p_simulator *self, p2p_swarm *swarm, size_t rank)
{
    P2P_TRY(p2pi_swarm_layout(swarm));
    if (p2p_swarm_size(swarm) != self->count || (self->topology != 0 && swarm->layout->hash != self->topology))
        return p2p_fail(P2P_EINVAL, "simulator: node %zu: expected one topology of %zu nodes for all", rank,
                        self->count);
    if (rank >= self->count || self->of[rank].node != NULL)
        return p2p_fail(P2P_EINVAL, "simulator: rank %zu: expected an unused one from 0 to %zu", rank,
                        self->count - 1);
    return P2P_OK;
}

p2p_status
p2p_simulator_node(p2p_simulator *self, p2p_node **out, const p2p_node_config *config)
{
    return self != NULL && out != NULL ? p2pi_simulator_node(self, out, config, NULL) : p2pi_fail_null(__func__);
}

p2p_status
p2pi_simulator_node(p2p_simulator *self, p2p_node **out, const p2p_node_config *given,
                    const p2p_node_details *details)
{
    p2p_node_config config;

    *out = NULL;
    P2P_TRY(p2pi_config_take(&config, given));
    if (p2pi_table_of(&config).audit_log != NULL)
        return p2p_fail(P2P_ENOTSUP,
                        "simulator: config.data->audit_log is for a real site: leave it 0, or use p2p_node_new");
    P2P_TRY(check_place(self, config.swarm, config.rank));
    P2P_TRY(p2pi_node_new(out, &config, details, self->network, &self->of[config.rank].finished_runs));
    self->topology = config.swarm->layout->hash;
    self->of[config.rank].node = *out;
    (*out)->listed = &self->of[config.rank].node;
    return P2P_OK;
}

p2p_status
p2p_simulator_step(p2p_simulator *self, size_t *rank)
{
    uint32_t node;

    if (self == NULL || rank == NULL)
        return p2pi_fail_null(__func__);
    if (p2pi_sim_next(self->network, &node) == P2PI_SIM_OVER)
        return p2p_fail(P2P_ETIMEDOUT, "simulator: no event is left");
    *rank = node;
    if (self->of[node].node != NULL)
        p2pi_stepping_settle(self->of[node].node);
    return p2pi_sim_failed(self->network) ? p2p_fail(P2P_ENOMEM, "simulator: no memory for an event") : P2P_OK;
}

p2p_status
p2p_simulator_wake(p2p_simulator *self, size_t rank, double time)
{
    if (self == NULL)
        return p2pi_fail_null(__func__);
    if (rank >= self->count || !isfinite(time) || time < p2pi_sim_now(self->network))
        return p2p_fail(P2P_EINVAL, "simulator: event for rank %zu at %g s: expected 0 to %zu, from %g s on", rank,
                        time, self->count - 1, p2pi_sim_now(self->network));
    return p2pi_sim_wake(self->network, (uint32_t)rank, P2PI_SIM_WAKE, time);
}

double
p2p_simulator_now(const p2p_simulator *self)
{
    return self != NULL ? p2pi_sim_now(self->network) : NAN;
}
