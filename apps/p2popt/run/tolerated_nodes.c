/* Sets the aggregator's option f for a swarm whose Byzantine nodes are known. */
#include "run/tolerated_nodes.h"

#include "common/swarm_part.h"

#include <stdio.h>
#include <string.h>

static size_t
most_neighbours(const p2p_topology *topology, const unsigned char *byzantine)
{
    size_t most = 0;

    for (size_t i = 0; i < p2p_topology_size(topology); i++) {
        const p2p_neighbourhood near = p2p_topology_at(topology, i);
        size_t count = 0;

        for (size_t j = 0; j < near.degree && !byzantine[i]; j++)
            count += byzantine[near.peers[j]] != 0;
        most = count > most ? count : most;
    }
    return most;
}

static bool
has_option_f(const char *name, size_t len)
{
    const p2p_component_info *entry;

    for (size_t i = 0; (entry = p2p_family_entry(P2P_FAMILY_AGGREGATOR, i)) != NULL; i++)
        if (strlen(entry->name) == len && strncmp(entry->name, name, len) == 0)
            for (const p2p_option *o = entry->options; o != NULL && o->key != NULL; o++)
                if (strcmp(o->key, "f") == 0)
                    return true;
    return false;
}

/* Add f to each member of a chain such as nnm|trimmed-mean. */
static void
add_f(const char *spec, size_t f, char *text, size_t cap)
{
    size_t used = 0;

    for (const char *at = spec; *at != '\0' && used < cap; at += *at == '|') {
        const size_t len = strcspn(at, "|"), name = strcspn(at, ":|");
        char option[32] = "";

        if (has_option_f(at, name))
            snprintf(option, sizeof option, "%cf=%zu", name < len ? ',' : ':', f);
        used += (size_t)snprintf(text + used, cap - used, "%s%.*s%s", at > spec ? "|" : "", (int)len, at, option);
        at += len;
    }
}

/* The user may set f to its default, which only the written spec shows. */
p2p_status
tolerate_nodes(p2p_swarm *swarm, size_t nodes, const unsigned char *byzantine)
{
    const char *spec = p2p_swarm_get(swarm, "aggregator"), *canonical = p2p_swarm_spec(swarm, "aggregator")->s;
    p2p_topology *topology = NULL;
    char text[2 * P2P_TEXT_MAX] = "";

    P2P_TRY(swarm_part_topology(swarm, nodes, &topology));
    const size_t f = most_neighbours(topology, byzantine);
    p2p_topology_destroy(&topology);
    add_f(canonical, f, text, sizeof text);
    if (f <= 1 || strstr(spec, ":f=") != NULL || strstr(spec, ",f=") != NULL || strcmp(text, canonical) == 0)
        return P2P_OK;
    fprintf(stderr, "p2popt run: a node has %zu Byzantine neighbours, so the aggregator is set to %s\n", f, text);
    return p2p_swarm_set(swarm, "aggregator", text);
}
