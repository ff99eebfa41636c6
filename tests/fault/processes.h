/*
 * A crowd is a swarm of real processes on this machine, which a test starts, watches and kills. The nodes minimise
 * the quadratics of swarms.h. Every wait is for an event, so nothing depends on how fast they run.
 */
#ifndef PROCESSES_H
#define PROCESSES_H

#include "relay.h"
#include "spoiler.h"
#include "swarms.h"

#include <sys/types.h>

typedef enum {
    EVENT_REPORT = 1,
    EVENT_LOG,
    EVENT_RESULT,
    EVENT_FAULTS_OVER /* the relay has no faults left */
} event_kind;

/** A message from a process to the test. It is written in one piece. */
typedef struct {
    event_kind kind;
    uint32_t rank, round;
    p2p_end end;
    p2p_status status;
    size_t absent;
    uint64_t bits;
    double x[SWARM_DIM];
    char line[512]; /* of the log, or the message of the result */
    int leaked;     /* descriptors and threads that a node has left in its process */
    long allocated; /* KiB */
    size_t orders;  /* that the relay has taken */
} process_event;

typedef struct {
    size_t n;
    const char *const *keys; /* the settings, in the format of swarm_of */
    const char *scheme;      /* "tcp" or "ipc" */
    int secure;
    p2p_identity identity[SWARM_NODES_MAX];
    char endpoint[SWARM_NODES_MAX][96];
    int listener[SWARM_NODES_MAX];    /* 0: the node binds its endpoint itself */
    int reservation[SWARM_NODES_MAX]; /* keeps other processes from getting the port while the node is down */
    uint16_t port[SWARM_NODES_MAX];
    char folder[64]; /* of ipc sockets */
    int pipe[2];
    pid_t pid[SWARM_NODES_MAX];
    uint32_t round[SWARM_NODES_MAX]; /* last reported */
    size_t absent[SWARM_NODES_MAX];  /* neighbours, in the same report */
    uint32_t made[SWARM_NODES_MAX];  /* rounds, without those that a node leaves out after an absence */
    size_t absences;                 /* reports that lack a neighbour */
    outcome seen;
    p2p_status status[SWARM_NODES_MAX];
    char message[SWARM_NODES_MAX][512];
    int over[SWARM_NODES_MAX];       /* its result is in */
    long allocated[SWARM_NODES_MAX]; /* KiB, at the last report */
    pid_t relay;                     /* 0: nodes reach each other directly */
    int orders;
    size_t ordered, done;                             /* done: orders the relay had when its last fault was over */
    char route[SWARM_NODES_MAX][SWARM_NODES_MAX][32]; /* endpoints at the relay */
    double pause[SWARM_NODES_MAX]; /* seconds that its gradients take; set between prepare and start */
    struct crowd_pace *pace;       /* shared with all processes */
} crowd;

/** Settings in which a process differs from the crowd. */
typedef struct {
    const char *const *keys;      /* NULL: the crowd's */
    const p2p_identity *identity; /* a separate key, listed at its rank in its configuration; NULL for the crowd's */
    const char *byzantine;        /* as in p2p_node_config */
    spoil how;                    /* it spoils its vectors, */
    uint32_t from;                /* from this round */
} oddity;

typedef struct {
    size_t nodes;
    const char *scheme; /* "tcp" or "ipc" */
    int secure;         /* use CURVE */
} crowd_setup;

/** Prepare endpoints and keys; nothing runs yet. */
void crowd_prepare(crowd *c, crowd_setup setup, const char *const *keys);
/** Between prepare and start, with "tcp": lead every connection between two nodes through a relay. */
void crowd_relay(crowd *c);
/** Begin a fault on a route. */
void crowd_order(crowd *c, relay_order order);
/** Begin a fault in both directions. */
void crowd_order_both(crowd *c, relay_order order);
/** Begin a fault in both directions, until this is in the log. */
void crowd_order_until(crowd *c, relay_order order, const char *text);
/** Wait until all faults of the relay have ended. */
void crowd_outlast_faults(crowd *c);
/** Wait until every node has gone on for so many rounds with all of its neighbours. */
void crowd_until_whole(crowd *c, uint32_t rounds);
/**
 * Wait until each node has done `rounds` rounds with all neighbours, and assert that it is within `distance` of the optimum.
 * Then ask node `rank` to stop the swarm. An absence restarts the count, so a short timeout may expire at any moment.
 */
void crowd_stop_at_optimum(crowd *c, size_t rank, uint32_t rounds, double distance);
/** Start the process of one node. */
void crowd_start(crowd *c, size_t rank, const oddity *odd);
void crowd_start_all(crowd *c);
/** Process the next event. Fail after a minute without one. */
void crowd_listen(crowd *c);
void crowd_signal(crowd *c, size_t rank, int signal);
/** Let the node compute only one gradient for every `times` gradients of each other node. 0 ends the slowdown. */
void crowd_slow(crowd *c, size_t rank, unsigned times);
/** Wait until the node has reported the round. */
void crowd_until_round(crowd *c, size_t rank, uint32_t round);
/** Wait until a line with the text is in the log. */
void crowd_until_log(crowd *c, const char *text);
/** Wait until the results of all nodes but those killed are in. */
void crowd_until_over(crowd *c);
/** Wait for the processes, remove what is left; fails if a node has leaked anything. */
void crowd_finish(crowd *c);

#endif
