/*
 * Discrete-event simulation of a network. p2p_swarm_simulate runs a whole swarm to completion, whereas the
 * application steps a p2p_simulator itself, which therefore also supports nodes with an application-driven loop.
 *
 * Only p2p_simulator_step advances the virtual clock. A node function that would block returns P2P_EAGAIN
 * immediately, and the application should then step the simulator and retry. The same sequence of calls always
 * produces the same results and times.
 *
 * A simulator and its nodes may be used by only one thread at a time. Functions that return a status reject NULL
 * pointers with P2P_EINVAL.
 */
#ifndef P2POPT_SIMULATOR_H
#define P2POPT_SIMULATOR_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The parameters of a simulated network. If all members but `size` are 0, the network is ideal. */
typedef struct {
    size_t size;      /* sizeof(p2p_sim_links) */
    double latency;   /* one-way delay in seconds */
    double bandwidth; /* bytes per second for each link and direction; 0: unlimited */
    double compute;   /* seconds per gradient or operator evaluation */
    double loss;      /* fraction of messages that never arrive */
    int64_t churn;    /* number of seeded random faults, which kill and restart, pause or isolate a node */
    double churn_every, churn_for; /* mean interval between faults and mean duration of a fault, in seconds */
    double line; /* bandwidth per node in bytes per second and direction, shared by its links; 0: unlimited */
    double cpu;  /* simulated seconds per second of measured CPU time; if positive, timing is not reproducible */
    double slow; /* makes the last node a straggler by multiplying its `compute` and `cpu`; 0 means 1 */
    /* The next five members apply to the link between the last node and its first neighbour. */
    double slow_link; /* multiplies its latency and divides its bandwidth; 0 means 1 */
    double cut;       /* time in seconds at which it starts to drop all messages; 0: never */
    /** The duration of the outage (0: permanent) and the period with which it repeats (0: only once), in seconds. */
    double cut_for, cut_every;
    int64_t one_way;    /* 1: the outage drops only the messages from the last node */
    double packet_loss; /* fraction of packets on all links that TCP must retransmit, which delays messages */
    double node_loss;   /* the same for the links of the last node */
    int64_t sick_root;  /* 1: `slow` and `node_loss` apply to node 0 instead of the last node */
    /** 1: every fault of `churn` kills and restarts a node, so that there are no pauses or partitions. */
    int64_t restarts_only;
} p2p_sim_links;

/**
 * Run a whole swarm like p2p_swarm_run with the transport "sim", but take the network's parameters from a struct.
 *
 * @param links NULL for an ideal network.
 * @return as p2p_swarm_run; also P2P_EINVAL if a parameter is out of range.
 */
P2P_API p2p_status p2p_swarm_simulate(const p2p_node_config *config, const p2p_sim_links *links,
                                      p2p_status (*problem_of)(void *user, size_t rank, p2p_problem **out),
                                      volatile int *stop);

/** A simulated network with a virtual clock. */
typedef struct p2p_simulator p2p_simulator;

/**
 * Create a simulated network for one swarm.
 *
 * @param out receives the simulator, which the caller owns, or NULL on error.
 * @param nodes from 1 to P2P_TOPOLOGY_NODES_MAX.
 * @param latency the one-way delay in seconds.
 * @param bandwidth bytes per second for each link and direction; 0 means unlimited.
 * @return P2P_OK; P2P_EINVAL if a number is out of range, negative or not finite; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_simulator_new(p2p_simulator **out, size_t nodes, double latency, double bandwidth);
/** Free the simulator and set *self to NULL. Its nodes must be destroyed first. *self may be NULL. */
P2P_API void p2p_simulator_destroy(p2p_simulator **self);

/**
 * Create a node on this network. The caller owns the node, which has no socket, file descriptor or background thread.
 *
 * @return as p2p_node_new; also P2P_EINVAL if the rank is in use or the topology differs from that of earlier nodes,
 *     and P2P_ENOTSUP if a sent log is requested.
 */
P2P_API p2p_status p2p_simulator_node(p2p_simulator *self, p2p_node **out, const p2p_node_config *config);

/**
 * Advance the clock to the next event, and run the node concerned until it has to wait.
 *
 * @param rank receives the rank of that node.
 * @return P2P_OK; P2P_ETIMEDOUT if no events remain; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_simulator_step(p2p_simulator *self, size_t *rank);
/**
 * Schedule a wake-up event for a rank, for example to model the time taken by a gradient evaluation.
 *
 * @param time the absolute virtual time in seconds, which must be finite and not in the past.
 * @return P2P_OK; P2P_EINVAL if the rank or time is out of range; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_simulator_wake(p2p_simulator *self, size_t rank, double time);
/** Return the virtual time in seconds, which starts at 0, or NaN if self is NULL. */
P2P_API double p2p_simulator_now(const p2p_simulator *self);

#ifdef __cplusplus
}
#endif
#endif
