/*
 * Values that all components of a node use.
 *
 * Each component has private state. Components do not call each other, except that they send messages through the
 * outbox. They read the p2pi_node_state, in which each member has one writer. A component gets a received packet as a
 * message, and returns a change. The files in node/protocol pass the change to the other components.
 *
 * A function p2pi_NAME_new takes its memory from the arena of the node, or returns NULL. p2pi_NAME_free releases all
 * other resources, and accepts NULL.
 * Neighbours are named by their index in the neighbourhood.
 */
#ifndef P2PI_NODE_STATE_H
#define P2PI_NODE_STATE_H

#include <p2popt/node.h>
#include <p2popt/unstable/swarm_details.h>

#include "core/base/arena.h"
#include "core/swarm/seats.h"
#include "core/transport/transport.h"
#include "core/wire/control.h"
#include "core/wire/header.h"

#include <stdbool.h>

/* Most heartbeats to one neighbour in a round-timeout. Tuned. */
enum { P2PI_HEARTBEATS_PER_TIMEOUT = 16 };

/** No neighbour. */
#define P2PI_NOBODY SIZE_MAX

enum {
    P2PI_WHY = 200,    /* bytes of the reason why a neighbour takes no part */
    P2PI_WHY_ALL = 800 /* bytes of the reasons of all neighbours */
};

typedef enum {
    P2PI_OPENING,     /* handshakes */
    P2PI_AGREEING,    /* numbers travel up and down the spanning tree */
    P2PI_JOINING,     /* the swarm is in its rounds, and this node waits for their model */
    P2PI_WITHDRAWING, /* the node gives up its start, and waits until its neighbours know it */
    P2PI_RUNNING,     /* rounds */
    P2PI_ENDED
} p2pi_phase;

typedef enum {
    P2PI_ABSENT,  /* the edge is down, and may be restored */
    P2PI_AWAITED, /* the edge is restored in this round, but the state of the neighbour is still missing */
    P2PI_LIVE,
    P2PI_DEPARTED,   /* the neighbour has ended its run */
    P2PI_QUARANTINED /* the neighbour is quarantined */
} p2pi_edge_state;

/** Meaning of a bye: the run has ended, or only this neighbour has left it. */
enum { P2PI_ENDS = 1, P2PI_LEAVES };

/** The edge to a neighbour. */
typedef struct {
    p2pi_edge_state state;
    uint32_t restore;               /* round in which the edge will be restored; P2PI_NEVER: none */
    uint32_t restored;              /* number of times that it was restored */
    uint16_t attempt;               /* number of the attempt to restore it, counted by the end with the lower rank */
    unsigned char leaving;          /* meaning of its bye; 0: none. The neighbour takes part while its vectors last */
    unsigned char was_up;           /* since both ends have started */
    unsigned char finished;         /* its bye was final. 0: it may return to this run */
    unsigned char is_self_isolated; /* according to its last edge message (protocol/recovery/self_isolation.h) */
    bool lacks_model;               /* the neighbour, according to its last edge message */
    char why[P2PI_WHY];             /* reason why the edge is down */
} p2pi_node_edge;

/** The handshake with a neighbour. */
typedef struct {
    uint32_t number;          /* session of the last hello of the neighbour; 0: none */
    uint32_t welcomer;        /* session that sent the last welcome */
    double hello_at;          /* time of the last hello of this node */
    unsigned char greeted;    /* this node has accepted the hello of the neighbour */
    unsigned char welcomed;   /* the neighbour has accepted the hello of this node */
    unsigned char refused;    /* the neighbour has refused this node */
    unsigned char unanswered; /* hellos that this node has sent since the last welcome or connection */
} p2pi_session;

/** The last long message of a neighbour. */
typedef struct {
    size_t received, len; /* bytes. They are equal unless some pieces are missing */
    double began_at;      /* time of its announcement */
    double piece_at;      /* time of its last piece */
} p2pi_incoming;

typedef struct {
    size_t down;       /* edges of the swarm that are down */
    size_t reached;    /* nodes that this node can reach, itself included */
    uint32_t diameter; /* upper bound of the diameter of their graph */
    double changed_at; /* time of the last update; NaN: there was none */
    double lost_at;    /* time at which return-timeout ends for the sites out of reach (membership/presence.h) */
} p2pi_connectivity;

/** The tree on which the optimality checks begin (membership/common_tree.h). */
typedef struct {
    uint64_t digest;  /* equal digests mean equal trees */
    size_t size;      /* number of its nodes; 0: it is not known yet */
    uint32_t root;    /* rank */
    size_t parent;    /* neighbour, or P2PI_NOBODY */
    bool *is_child;   /* by neighbour */
    uint8_t *missing; /* a bit for each rank that it lacks */
    size_t *towards;  /* in a service, by rank: the next neighbour on the path to it, or P2PI_NOBODY */
} p2pi_common_tree;

typedef struct {
    /* constant */
    const p2p_swarm *swarm; /* with seats, card_exchange.c changes its members */
    const p2pi_description *values;
    const struct p2p_model *start; /* of the config */
    const p2pi_layout *layout;
    p2p_neighbourhood near;
    uint32_t rank, session;
    size_t dim;
    p2p_dtype type;
    size_t tolerated;     /* number of Byzantine neighbours that the aggregator tolerates */
    int skips_stragglers; /* a round may continue without late neighbours (swarm key patience) */
    uint64_t fingerprint;
    p2pi_arena *arena;
    p2pi_link *link;
    p2p_log_fn *on_log;
    void *user;

    /* written by protocol/continuous/service.c */
    bool founds_once; /* the node expects a service with checks, and has a folder for its state */
    bool is_founded;  /* it has this state, so each of its starts is a join */

    /* written by node/protocol. A service that starts again has a new session and arena, and clears all from here on */
    double now;
    p2pi_phase phase;
    bool stays;         /* the node has its result, and stays for neighbours that may return (linger.h) */
    bool is_closing;    /* the rounds are over, and the last check has begun (final_average.h) */
    bool rejoins_late;  /* edges are also restored during the last check */
    bool lacks_model;   /* the node has joined without a model, and does no round until it has the common state */
    uint32_t round;     /* number of complete rounds, and of the current round */
    double mean_weight; /* of the f_i of the nodes in reach (tables/weights.c) */
    double grace;       /* seconds for which only the ends of an edge know of its failure (membership/grace.h) */

    /* written by one component each */
    const p2pi_node_edge *edges;   /* members.c */
    const p2pi_session *sessions;  /* handshake.c */
    const uint32_t *roster;        /* roster.c: replaces layout->parent; NULL: the swarm begins with all nodes */
    p2pi_run run;                  /* readmission.c */
    p2pi_connectivity graph;       /* link_state.c */
    p2pi_common_tree tree;         /* link_state.c */
    const p2pi_incoming *incoming; /* failure_detector.c: by neighbour */
    double congestion;             /* failure_detector.c: seconds by which long messages may delay any other one */
    unsigned waiting;  /* failure_detector.c: length of the queue of nodes whose rounds wait for this node */
    uint64_t *ignored; /* quorum.c: by neighbour, a bit for each kind of claim that was logged */
} p2pi_node_state;

/** Change the phase. doc/PROTOCOL.md shows the permitted transitions. */
void p2pi_node_enter(p2pi_node_state *node, p2pi_phase phase);

/** Make a component with the given members. Its last member `of` gets a zeroed entry for each neighbour. */
#define P2PI_COMPONENT(type, state, ...)                                                                             \
    p2pi_component_new(state, &(type){ .node = state, __VA_ARGS__ }, offsetof(type, of), sizeof((type *)0)->of[0])
void *p2pi_component_new(const p2pi_node_state *node, const void *head, size_t bytes, size_t each);

/** A received packet whose header was checked. */
typedef struct {
    size_t from; /* neighbour, or P2PI_NOBODY */
    p2pi_header header;
    const uint8_t *payload;
    p2pi_packet *packet; /* a component that keeps the packet sets this member to NULL */
} p2pi_node_message;

/** A finding of a component about a neighbour. From P2PI_INVALID on, the reason is in p2p_last_error(). */
typedef enum {
    P2PI_NO_CHANGE,
    P2PI_ACCEPTED,    /* the message has an effect, which the function describes */
    P2PI_UNNEEDED,    /* the message is valid and has no use */
    P2PI_UNREACHABLE, /* a message could not be sent */
    P2PI_INVALID,     /* the message violates the protocol */
    P2PI_LOST,        /* the edge has failed, and the neighbour does not know it */
    P2PI_CLOSED,      /* the edge is down, and the neighbour needs no DROPPED */
    P2PI_POSTPONED,   /* the edge is restored in a later round; this counts as no failure */
    P2PI_EXPELLED     /* the neighbour must be quarantined */
} p2pi_change;

/** Set the reason of a change, and return the change. */
#define p2pi_because(change, ...) (p2p_fail(P2P_EPROTO, __VA_ARGS__), (change))

/** Returns true if the bytes of encryption count. The description decides, so all transports count the same bytes. */
static inline bool
p2pi_is_encrypted(const p2pi_node_state *node)
{
    return node->values->security == P2PI_SECURITY_CURVE;
}

/** Returns true if the neighbour takes part in the current round. */
static inline bool
p2pi_takes_part(const p2pi_node_state *node, size_t i)
{
    return node->edges[i].state == P2PI_LIVE || node->edges[i].state == P2PI_AWAITED;
}

/** Returns true if a message may reach the neighbour, even if its edge is down. */
static inline bool
p2pi_is_reachable(const p2pi_node_state *node, size_t i)
{
    return node->sessions[i].greeted && node->edges[i].state < P2PI_DEPARTED;
}

/** Returns true if the neighbour has completed the run. It may still linger (protocol/shutdown/linger.h). */
static inline bool
p2pi_has_completed(const p2pi_node_state *node, size_t i)
{
    return node->edges[i].leaving == P2PI_ENDS && node->edges[i].finished;
}

/** Returns the upper limit of the timeout of a neighbour. */
static inline double
p2pi_longest_timeout(const p2pi_description *values)
{
    return values->round_timeout > values->max_round_timeout ? values->round_timeout : values->max_round_timeout;
}

/** Returns true while a long message to the neighbour is on its way. Its repetition would only fill the line. */
static inline bool
p2pi_is_sending(const p2pi_node_state *node, size_t i)
{
    return p2pi_link_unsent(node->link, i) > 0;
}

/** Returns true while the pieces of a long message of the neighbour arrive. */
static inline bool
p2pi_is_arriving(const p2pi_node_state *node, size_t i)
{
    const p2pi_incoming *m = &node->incoming[i];

    return m->received < m->len && node->now - m->piece_at <= p2pi_longest_timeout(node->values);
}

/** Returns true if the neighbour has left the run in order, which is no failure. i may be P2PI_NOBODY. */
static inline bool
p2pi_has_left(const p2pi_node_state *node, size_t i)
{
    return i != P2PI_NOBODY && node->edges[i].leaving == P2PI_LEAVES;
}

/** Returns true if the rank is a seat without a member. */
static inline bool
p2pi_is_empty(const p2pi_node_state *node, uint32_t rank)
{
    return node->values->seats > 0 && p2pi_seats_is_empty(node->swarm, rank);
}

/** Returns true if the seat of the neighbour is empty, or if its key was deleted before this node started. */
static inline bool
p2pi_is_removed(const p2pi_node_state *node, size_t i)
{
    if (p2pi_is_empty(node, node->near.peers[i]))
        return true;
    return node->layout->removed != SIZE_MAX && p2p_swarm_public_key(node->swarm, node->near.peers[i]) == NULL;
}

/**
 * Returns true if the swarm begins with a roster (agreement/roster.h), and the node with this rank is not on it. The
 * start does not wait for such a node. Until the roster is closed, this is true of all nodes.
 */
static inline bool
p2pi_is_latecomer(const p2pi_node_state *node, uint32_t rank)
{
    return node->roster != NULL && node->roster[rank] == P2PI_CUT_OFF;
}

/** Returns true if the neighbour is a latecomer. It can join when the rounds have begun. */
static inline bool
p2pi_joins_later(const p2pi_node_state *node, size_t i)
{
    return p2pi_is_latecomer(node, node->near.peers[i]);
}

/** Number of neighbours whose messages alone prove nothing. A node with one neighbour depends on it anyway (quorum.h). */
static inline size_t
p2pi_max_faulty(const p2pi_node_state *node)
{
    return node->near.degree > 1 ? node->tolerated : 0;
}

/** The key return-timeout, in seconds. With auto, the swarm waits only during the grace. */
static inline double
p2pi_return_timeout(const p2pi_node_state *node)
{
    return node->values->return_timeout > 0 ? node->values->return_timeout : 0;
}

/** Bytes of a set with one bit for each rank. */
static inline size_t
p2pi_rank_set_bytes(const p2pi_node_state *node)
{
    return (p2p_swarm_size(node->swarm) + 7) / 8;
}

static inline bool
p2pi_rank_set_has(const uint8_t *set, uint32_t rank)
{
    return (set[rank / 8] >> rank % 8 & 1) != 0;
}

static inline void
p2pi_rank_set_add(uint8_t *set, uint32_t rank)
{
    set[rank / 8] |= (uint8_t)(1 << rank % 8);
}

static inline void
p2pi_rank_set_join(const p2pi_node_state *node, uint8_t *set, const uint8_t *others)
{
    for (size_t k = 0; k < p2pi_rank_set_bytes(node); k++)
        set[k] |= others[k];
}

/** Returns the least number of seconds between two heartbeats. */
static inline double
p2pi_heartbeat_period(const p2pi_node_state *node)
{
    return node->values->round_timeout / P2PI_HEARTBEATS_PER_TIMEOUT;
}

/** Sort the values, and return their mean without the `left_out` lowest and highest ones. count > 2 left_out. */
double p2pi_mean_without_extremes(double *values, size_t count, size_t left_out);
/** Do this for each entry of `count` vectors, which have the shape of `out` and any alignment. column: `count` numbers. */
void p2pi_vector_without_extremes(p2p_vec out, const void *const *vectors, size_t count, size_t left_out,
                                  double *column);

/** Return a packet to the link, and set the pointer to NULL. It may be NULL already. */
static inline void
p2pi_packet_release(const p2pi_node_state *node, p2pi_packet **packet)
{
    if (*packet != NULL)
        node->link->vt->release(node->link, *packet);
    *packet = NULL;
}

/** The neighbour with this rank, or P2PI_NOBODY. */
size_t p2pi_neighbour_of(const p2pi_node_state *node, uint32_t rank);

/** Returns true if the rounds only carry the messages of an averager or a study, and seek no optimum. */
bool p2pi_carries_messages(const p2pi_node_state *node);

void p2pi_node_log(const p2pi_node_state *node, int level, const char *format, ...) P2P_PRINTF(3, 4);
/** Returns true if an event is logged when it occurs for the count-th time: 1, 2, 3, 4, 8, 16, ... */
bool p2pi_worth_a_line(uint64_t count);

#endif
