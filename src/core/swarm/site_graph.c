/* Builds a swarm's graph. */
#include "core/swarm/site_graph.h"

#include "core/base/fail.h"
#include "core/swarm/description.h"
#include "core/topology/site_names.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * Only the founders count, because a later peer record must not change the graph. A launcher calls its nodes
 * HOST/RANK, which no file can know. See the_names_of_a_file_mean_the_sites in check_offer.c.
 */
static const char *
name_of(const p2p_swarm *swarm, size_t rank)
{
    const char *name = swarm->members[rank].name, *slash = strrchr(name, '/');
    char ending[32];

    snprintf(ending, sizeof ending, "/%zu", rank);
    return name[0] == '\0' || (slash != NULL && strcmp(slash, ending) == 0) ? NULL : name;
}

p2p_status
p2pi_site_graph(p2p_topology **out, const p2p_swarm *swarm, const char *spec, size_t nodes)
{
    const char **sites = NULL;
    p2p_status st;

    *out = NULL;
    for (size_t rank = 0; rank < swarm->count && rank < nodes; rank++) {
        if (name_of(swarm, rank) == NULL)
            continue;
        if (sites == NULL && (sites = calloc(nodes, sizeof *sites)) == NULL)
            return p2pi_fail_memory("swarm", nodes * sizeof *sites);
        sites[rank] = name_of(swarm, rank);
    }
    st = p2pi_topology_of_sites(out, spec, swarm->values.mixing.s, nodes, (uint64_t)swarm->values.seed, sites);
    free(sites);
    return st;
}
