/* Monitoring a running node: the state of its neighbours, timing, traffic and error counts. */
#ifndef P2POPT_HEALTH_H
#define P2POPT_HEALTH_H

#include <p2popt/node.h>
#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The state of the connection to a neighbour. */
typedef enum {
    P2P_NEIGHBOUR_CONNECTING, /* the handshake is incomplete, or the link is being resynchronised */
    P2P_NEIGHBOUR_LIVE,       /* the neighbour is taking part in the rounds */
    P2P_NEIGHBOUR_ABSENT,     /* it has failed and may rejoin */
    P2P_NEIGHBOUR_REFUSED,    /* one side has rejected the other's key, configuration or messages */
    P2P_NEIGHBOUR_GONE,       /* it has ended its run */
    P2P_NEIGHBOUR_EMPTY,      /* with dynamic membership: no node currently has this rank */
    P2P_NEIGHBOUR_STANDBY     /* it is taking part, but the link to it is slow, and unused while there is a detour */
} p2p_neighbour_state;

/** The size in bytes of the `reason` member of p2p_neighbour. */
enum { P2P_NEIGHBOUR_REASON_MAX = 200 };

/** The state and statistics of the link to one neighbour, as reported by p2p_node_health. */
typedef struct p2p_neighbour {
    size_t size; /* sizeof(p2p_neighbour), which the caller sets in the first element of an array */
    uint32_t rank;
    p2p_neighbour_state state;
    uint32_t since_round;                  /* round in which the state began */
    double seconds;                        /* time since the state began */
    char reason[P2P_NEIGHBOUR_REASON_MAX]; /* reason for the state, or "" */
    uint64_t bytes_sent, bytes_received;   /* traffic on this link, including framing and encryption */
    double rate_out, rate_in;              /* bits per second, averaged over at least the last second */
    uint64_t resyncs;                      /* number of resynchronisations */
    uint64_t invalid_messages;             /* number of invalid messages from this neighbour */
    double timeout;                        /* current failure-detection timeout in seconds */
    /**
     * The number of exchanges in which all its messages were used. `straggler-timeout` reduces it for a slow node.
     */
    uint64_t exchanges;
} p2p_neighbour;

/** The state of a running node, as reported by p2p_node_health. It contains no pointers, so a copy stays valid. */
typedef struct p2p_health {
    size_t size; /* sizeof(p2p_health), which the caller sets */
    size_t rank;
    uint32_t round;           /* number of completed rounds */
    uint32_t objective_round; /* round of the report that supplied the objective and the scores in p2p_statistics */
    int running;              /* 1 once the node has started iterating */
    p2p_end end;              /* P2P_END_NONE until the run ends */

    size_t neighbours; /* number of neighbours, including vacant seats */
    size_t reachable;  /* number of reachable nodes, including this one; 0 before the first round */
    double consensus;  /* root mean square distance to the neighbours whose vectors it knows, or NaN */

    uint64_t refusals;         /* number of rejected configurations and keys */
    uint64_t invalid_messages; /* number of invalid messages from all senders */
    uint64_t resyncs;          /* number of link resynchronisations */

    double uptime;         /* seconds since the node started, including the time taken to connect */
    double wait;           /* seconds of `uptime` not spent on gradients, encoding or decoding */
    double check_age;      /* seconds since a convergence check last produced a measure, or NaN */
    double checkpoint_age; /* seconds since the node last wrote a checkpoint, or NaN */
    double model_age; /* in continuous mode: age in seconds of the latest converged model, across restarts, or NaN */
} p2p_health;

/**
 * Copy a consistent snapshot of a node's health and statistics into the caller's structs. The node refreshes it about
 * once a second, and any thread may read it.
 *
 * @param out receives the node's state. The caller must set out->size.
 * @param statistics receives its traffic, timing and training progress, unless it is NULL. The caller must set
 *     statistics->size.
 * @param neighbours an array of `capacity` elements, or NULL if `capacity` is 0. The caller must set
 *     neighbours[0].size. Up to out->neighbours elements are filled in, sorted by rank.
 * @return P2P_OK; P2P_EINVAL if a `size` member is invalid.
 */
P2P_API p2p_status p2p_node_health(p2p_node *self, p2p_health *out, p2p_statistics *statistics,
                                   p2p_neighbour *neighbours, size_t capacity);

#ifdef __cplusplus
}
#endif
#endif
