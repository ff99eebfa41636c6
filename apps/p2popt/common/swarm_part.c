/* Runs a swarm from within a command: either all nodes in this process, or one node that connects to the others. */
#include "common/swarm_part.h"

#include "common/certificate.h"
#include "common/option_names.h"

#include <stdlib.h>

p2p_status
swarm_part_topology(const p2p_swarm *swarm, size_t nodes, p2p_topology **out)
{
    return p2p_topology_new(out, p2p_swarm_get(swarm, "topology"), p2p_swarm_get(swarm, "mixing"), nodes,
                            strtoull(p2p_swarm_get(swarm, "seed"), NULL, 10));
}

void
swarm_part_notice(const p2p_topology *topology)
{
    if (p2p_topology_notice(topology)[0] != '\0')
        fprintf(stderr, "%s: %s: %s\n", command_program, p2p_topology_spec(topology),
                with_options(p2p_topology_notice(topology)).s);
}

p2p_status
swarm_part_count(const p2p_swarm *swarm, size_t *nodes)
{
    const char *name = p2p_swarm_spec(swarm, "topology")->row->name;
    p2p_topology *topology;

    /* The user may never have named these topologies, which are the defaults. */
    if (*nodes == 0 && (strcmp(name, "ring") == 0 || strcmp(name, "complete") == 0))
        return p2p_fail(P2P_EINVAL, "--nodes is missing: expected the number of nodes, as in --nodes 4");
    P2P_TRY(swarm_part_topology(swarm, *nodes, &topology));
    *nodes = p2p_topology_size(topology);
    swarm_part_notice(topology);
    p2p_topology_destroy(&topology);
    return P2P_OK;
}

p2p_status
swarm_part_fill(p2p_swarm *swarm, size_t nodes)
{
    const size_t there = p2p_swarm_size(swarm);

    if (there > 0)
        return nodes == 0 ? P2P_OK
                          : p2p_fail(P2P_EINVAL, "--nodes %zu: the number of nodes in the swarm configuration is %zu",
                                     nodes, there);
    P2P_TRY(swarm_part_count(swarm, &nodes));
    for (size_t i = 0; i < nodes; i++)
        P2P_TRY(p2p_swarm_add(swarm, NULL, NULL));
    return P2P_OK;
}

static p2p_status
find_rank(swarm_part *self, const char *swarm_file)
{
    p2p_identity identity;
    p2p_swarm *swarm;
    size_t rank;
    p2p_status st = p2p_swarm_read(&swarm, swarm_file);

    if (st == P2P_OK)
        st = certificate_read(self->certificate, &identity);
    if (st == P2P_OK)
        st = p2p_swarm_rank_of(swarm, identity.public_key, &rank);
    if (st == P2P_OK)
        self->rank = (long long)rank;
    p2p_identity_clear(&identity);
    p2p_swarm_destroy(&swarm);
    return st;
}

p2p_status
swarm_part_check(swarm_part *self, const char *swarm_file)
{
    if (self->certificate == NULL && self->transport == NULL && swarm_file != NULL)
        self->certificate = certificate_find(swarm_file);
    if (self->rank < 0 && self->certificate != NULL && swarm_file != NULL)
        P2P_TRY(find_rank(self, swarm_file));
    if (self->rank >= 0 && swarm_file == NULL)
        return p2p_fail(P2P_EINVAL, "--rank %lld: requires --swarm FILE with the addresses of the other nodes",
                        self->rank);
    if (self->rank >= 0 && self->transport != NULL)
        return p2p_fail(P2P_EINVAL, "--transport %s: with --rank, the endpoints determine the transport",
                        self->transport);
    if (self->rank < 0 && self->certificate != NULL)
        return p2p_fail(P2P_EINVAL, "--key %s: requires a --swarm FILE that lists this key", self->certificate);
    return P2P_OK;
}

static p2p_status
run_node(p2p_node_config *config, p2p_status (*problem_of)(void *user, size_t rank, p2p_problem **out))
{
    p2p_node *node = NULL;
    p2p_status st = problem_of(config->user, config->rank, &config->problem);

    if (st == P2P_OK)
        st = p2p_node_new(&node, config);
    if (st == P2P_OK)
        st = p2p_node_run(node);
    p2p_node_destroy(&node);
    p2p_problem_destroy(&config->problem);
    return st;
}

p2p_status
swarm_part_run(const swarm_part *self, p2p_node_config *config,
               p2p_status (*problem_of)(void *user, size_t rank, p2p_problem **out))
{
    p2p_identity identity;
    p2p_status st;

    if (self->rank < 0)
        return p2p_swarm_run(config, self->transport != NULL ? self->transport : self->usual, problem_of, NULL);
    config->rank = (size_t)self->rank;
    if (self->certificate == NULL)
        return run_node(config, problem_of);
    config->identity = &identity;
    st = certificate_read(self->certificate, &identity);
    if (st == P2P_OK)
        st = run_node(config, problem_of);
    p2p_identity_clear(&identity);
    return st;
}
