/* Values that every node derives from the configuration. They are shared by all nodes in a process. */
#ifndef P2PI_LAYOUT_H
#define P2PI_LAYOUT_H

#include <p2popt/internal/topology_details.h>
#include <p2popt/swarm.h>
#include <p2popt/topology.h>

#define P2PI_CUT_OFF UINT32_MAX

typedef struct {
    p2p_topology *topology;
    p2p_topology_metrics metrics;
    size_t removed; /* the first node whose key was deleted (p2p_node_update_members); SIZE_MAX: none */
    /* The spanning tree: breadth first from node 0, with neighbours in ascending order. */
    uint32_t *parent; /* the root is its own parent */
    uint64_t hash;    /* of the topology */
    char draws[17];   /* p2pi_draws_text of this machine */
} p2pi_layout;

/** If a setting caused the error, *setting is set to its name. */
p2p_status p2pi_layout_new(p2pi_layout **out, const p2p_swarm *swarm, const char **setting);
void p2pi_layout_destroy(p2pi_layout **self);

/**
 * Make such a tree of the nodes that are not missing, and return the number of its nodes. Other nodes get
 * P2PI_CUT_OFF. At least one node must be present. `missing` may be NULL.
 * The three arrays have an entry for each node, and `queue` is scratch.
 */
size_t p2pi_layout_tree(const p2p_topology *topology, const unsigned char *missing, uint32_t *parent,
                        uint32_t *queue);

/** Returns true if empty seats leave the members without a path to each other. The layout must exist. */
bool p2pi_layout_is_disconnected(const p2p_swarm *swarm);

/** Returns the endpoint of the relay that an edge uses, or NULL. It is that of the lower rank, if both have one. */
const char *p2pi_swarm_relay_between(const p2p_swarm *swarm, size_t i, size_t j);

#endif
