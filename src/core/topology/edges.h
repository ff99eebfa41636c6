/* The edge list that generators and file readers produce, and from which topologies are built. */
#ifndef P2PI_EDGES_H
#define P2PI_EDGES_H

#include <p2popt/topology.h>
#include <stddef.h>
#include <stdint.h>

/** The weights of a file that become W. Other weights are not checked. */
typedef enum {
    P2PI_MIXING_WEIGHTS, /* only weights that the file marks as a mixing matrix */
    P2PI_ANY_WEIGHTS,
    P2PI_NO_WEIGHTS
} p2pi_wanted_weights;

/** Zero it, add edges, clear it. Edges may come in any order and direction, more than once, and be loops. */
typedef struct {
    size_t nodes, count;
    size_t capacity, weight_capacity, line_capacity; /* allocated entries of the three arrays */
    uint32_t *ends;                                  /* 2 * count */
    double *weights;                                 /* count, or NULL: no weights */
    uint32_t *lines;                                 /* of a file, for messages: count, or NULL */
    char **names;                                    /* nodes, each NULL or from malloc; or NULL: no names */
    char source[1024];                               /* a file's path for messages; "": not from a file */
    bool drop_loops;                                 /* loops carry no weight and are left out */
    bool directed;                                   /* some edge had a direction, which was not kept */
    bool keeps_directions; /* set before reading a file: an edge that is marked as undirected gives two arcs */
    bool arcs;             /* edges are (from, to), and stay so */
    size_t left_out;       /* nodes of smaller components that were dropped */
    bool partial;          /* the file has only some nodes of the swarm, so its numbers are the ranks */
    p2pi_wanted_weights wanted;
    const char *const *sites; /* the names of the swarm, as in site_names.h; or NULL */
    char notice[256];         /* guesses of the reader */
} p2pi_edges;

/** Append a remark to the notice. */
void p2pi_edges_note(p2pi_edges *self, const char *remark);
void p2pi_edges_clear(p2pi_edges *self);

/** Make space for count edges more. P2P_EINVAL beyond P2P_TOPOLOGY_EDGES_MAX, P2P_ENOMEM. */
p2p_status p2pi_edges_reserve(p2pi_edges *self, size_t count);
/** Append an edge. */
p2p_status p2pi_edges_add(p2pi_edges *self, uint32_t u, uint32_t v);
/** Append an edge with its weight (or NULL) and its line in the source (or 0). All edges have each, or none has. */
p2p_status p2pi_edges_add_given(p2pi_edges *self, uint32_t u, uint32_t v, const double *weight, uint32_t line);
/** Join all pairs of the nodes first .. first + nodes - 1. */
p2p_status p2pi_edges_add_clique(p2pi_edges *self, size_t first, size_t nodes);
/** Set the number of nodes. P2P_EINVAL beyond P2P_TOPOLOGY_NODES_MAX. */
p2p_status p2pi_edges_set_nodes(p2pi_edges *self, size_t nodes);
/** The source as messages name it. */
const char *p2pi_edges_source(const p2pi_edges *self);
/** Name a node; nodes must be set. len bytes of name are copied, control characters become blanks. */
p2p_status p2pi_edges_name(p2pi_edges *self, size_t node, const char *name, size_t len);

/** Sort by (smaller end, larger end): order[0 .. count) are indices. O(nodes + count). P2P_ENOMEM. */
p2p_status p2pi_edges_order(const p2pi_edges *self, uint32_t *order);

/** Keep the largest component (of equals the first) and renumber its nodes in order. P2P_ENOMEM. */
p2p_status p2pi_edges_keep_largest(p2pi_edges *self);

/** Refuse more than one component: names one node of each of two. P2P_EINVAL, P2P_ENOMEM. */
p2p_status p2pi_edges_check_connected(const p2pi_edges *self);

/** Whether there is one component. *out; P2P_ENOMEM. */
p2p_status p2pi_edges_connected(const p2pi_edges *self, bool *out);

#endif
