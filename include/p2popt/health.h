/* The health of a running node: its neighbours, its use of time, and counts of errors. */
#ifndef P2POPT_HEALTH_H
#define P2POPT_HEALTH_H

#include <p2popt/node.h>
#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The states of a neighbour. */
typedef enum {
    P2P_NEIGHBOUR_CONNECTING, /* before the handshake, or while the edge is restored */
    P2P_NEIGHBOUR_LIVE,       /* takes part in the rounds */
    P2P_NEIGHBOUR_ABSENT,     /* has failed, and may rejoin */
    P2P_NEIGHBOUR_REFUSED,    /* one end refuses the key, the description or the messages of the other */
    P2P_NEIGHBOUR_GONE,       /* has ended its run */
    P2P_NEIGHBOUR_EMPTY       /* its seat has no member */
} p2p_neighbour_state;

enum { P2P_WHY_MAX = 200 };

/** The state of the edge to one neighbour, from p2p_node_health. */
typedef struct p2p_neighbour {
    size_t size; /* sizeof(p2p_neighbour); the program sets it in the first entry of an array */
    uint32_t rank;
    p2p_neighbour_state state;
    uint32_t since_round;         /* round in which the state began */
    double seconds;               /* since the state began */
    char why[P2P_WHY_MAX];        /* reason for the state, or "" */
    uint64_t bytes_out, bytes_in; /* to and from it, with framing and encryption */
    double rate_out, rate_in;     /* bits a second, over the last second or more */
    uint64_t resyncs;             /* number of resynchronisations */
    uint64_t bad;                 /* invalid messages from this neighbour */
    double deadline;              /* timeout in seconds */
    uint64_t
        exchanges; /* hops in which all its messages were used. With straggler-timeout, a slow neighbour has fewer */
} p2p_neighbour;

/** The state of a running node, from p2p_node_health. */
typedef struct p2p_health {
    size_t size; /* sizeof(p2p_health), set by the program */
    size_t rank, neighbours;
    uint32_t round;       /* rounds finished */
    int running;          /* the rounds have begun */
    p2p_end end;          /* P2P_END_NONE while it runs */
    double seconds;       /* since the start of the node */
    double compute;       /* seconds in gradients */
    double encode;        /* seconds in encoding */
    double decode;        /* seconds in decoding and updating the iterate */
    double wait;          /* seconds in waiting */
    double consensus;     /* root mean square distance to the neighbours it knows; NaN: it knows none */
    double residual;      /* bound on f - f* from the last optimality check; NaN: there is none */
    double value;         /* as in the last report; NaN: it had none */
    uint32_t value_round; /* round of `value` */
    uint64_t bits_sent;   /* payload bits, once a message */
    uint64_t bytes_out, bytes_in;
    uint64_t refusals; /* refused descriptions and keys */
    uint64_t bad;      /* invalid messages from all senders */
    uint64_t resyncs;
    double accuracy, validation_value, validation_accuracy; /* as in the report of `value` */
    double busy;                                            /* as in p2p_report */
    uint64_t local_steps;                                   /* as in p2p_report */
    p2p_waiting waiting;                                    /* as in p2p_report */
    size_t reached;                                         /* nodes in reach, with this one; 0 before the rounds */
    double check_age;      /* seconds since the last optimality check that gave a figure; NaN: none has */
    double checkpoint_age; /* seconds since the node has written a checkpoint; NaN: it has written none */
    double model_age;      /* seconds since the last good model of a service, also from an earlier start; NaN: none */
} p2p_health;

/**
 * Get the health of the node, which it updates about once a second. Any thread may call this function.
 *
 * @param neighbours array of `capacity` entries, or NULL if capacity is 0. At most out->neighbours entries are set, in
 *                   ascending order of rank.
 * @return P2P_OK; P2P_EINVAL: out->size or neighbours[0].size is not valid.
 */
P2P_API p2p_status p2p_node_health(p2p_node *self, p2p_health *out, p2p_neighbour *neighbours, size_t capacity);

#ifdef __cplusplus
}
#endif
#endif
