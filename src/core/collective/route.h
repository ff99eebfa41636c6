/*
 * The state of a collective, and the vtable that each route implements. To add a route, define such a vtable in a new
 * file.
 */
#ifndef P2PI_ROUTE_H
#define P2PI_ROUTE_H

#include "core/collective/gossip_kernels.h"
#include "core/collective/shared_range.h"

#include <p2popt/unstable/method_details.h>

typedef struct {
    /** P2P_ENOTSUP: the topology does not support the route. NULL: all topologies do. */
    p2p_status (*fits)(p2pi_comm *comm, const p2p_collective_config *config);
    p2p_status (*open)(p2p_collective *c, const p2p_collective_config *config);
    /** Send x in the first hop. change: x is a difference to the reference already. */
    p2p_status (*send)(p2p_collective *c, p2p_view x, bool change);
    /** Send the messages of a later hop. Only for routes with several hops. */
    p2p_status (*next_hop)(p2p_collective *c, size_t hop);
    /** Use the messages of a hop. May be NULL. */
    p2p_status (*end_hop)(p2p_collective *c, size_t hop);
    /** z = the result, see p2p_collective_receive. NULL: there is none. */
    p2p_status (*receive)(p2p_collective *c, p2p_vec z);
    /** Update the references after the stage. May be NULL. */
    p2p_status (*finish)(p2p_collective *c);
    /** See p2p_collective_laplacian. Only for gossip. */
    p2p_status (*laplacian)(p2p_collective *c, double gain, const p2pi_state *duals, p2pi_gossip_result out);
    /** Fill c->edges, see p2p_edges. Only for gossip. */
    p2p_status (*edges)(p2p_collective *c);
} p2pi_route;

/** A vector that waits for the filter of the node (filtering.h). */
typedef struct {
    p2p_vec x;
    bool waiting;
    const p2pi_state *references; /* the difference to them is sent; NULL: x itself is sent */
} p2pi_filtered;

struct p2p_collective {
    p2p_collective *next;
    const p2pi_route *route;
    p2pi_comm *comm;
    p2p_view shape; /* of its vectors; no data */
    unsigned flags;
    unsigned stream;          /* 1 + its stream of random numbers; 0: it does not compress */
    size_t hops;              /* exchanges with the neighbours in one stage */
    p2pi_transfer *transfers; /* for the compressor; those for `others` follow in the list */
    size_t others;

    p2p_memory memory;
    double rate, gain;
    const double *agreed_rate;
    p2pi_state *references; /* of each member; NULL: none */
    p2p_vec stored;         /* the compression error, or the reference of this node; no data: none */
    p2pi_shared_range range;
    p2pi_filtered filtered;
    p2p_edge *edges;      /* of gossip with innovation compression, by neighbour */
    void *own;            /* state of the route */
    p2p_vec sent, result; /* P2P_ROUTE_ALL_REDUCE: vectors that outlast their hop. Straggler gossip: its Laplacian */

    /* This stage. */
    p2pi_transfer *used;         /* the transfer of the selected compressor */
    p2p_collective *next_active; /* in the order of sending */
    bool active, arrived;        /* p2p_collective_send was called; the messages have arrived */
    double moved;                /* multiple of the messages that was added to the references */
};

#endif
