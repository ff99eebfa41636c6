/*
 * The fixture of most tests of src/core/node: small swarms on the simulated network, a quadratic problem with a known
 * optimum, and a record of each run.
 *
 * All times are seconds on the simulator's virtual clock, so a run is deterministic and a time limit does not depend
 * on the machine. A test either calls simulate(), or steps a p2pi_sim_run and injects faults between its events. It
 * can kill a node, as SIGKILL would, and revive it; freeze it until some time, as SIGSTOP would; put it on another
 * side of a partition; or install a "fate", a callback that can alter or delay each packet and returns the number of
 * copies that arrive (sim_network.h).
 *
 * A node's components identify a neighbour by its index among the neighbours, which are sorted by rank. At node 1 of
 * a path, for example, edges[0] leads to node 0 and edges[1] to node 2.
 */
#ifndef SWARMS_H
#define SWARMS_H

#include "core/sim/sim_run.h"
#include "core/wire/header.h"
#include "runner.h"

enum { SWARM_NODES_MAX = 16, SWARM_DIM = 6, LOG_SIZE = 1 << 16 };

/** The record of a run. The arrays hold the final report of each node, by rank. */
typedef struct {
    size_t ended; /* nodes that came to an end */
    p2p_end end[SWARM_NODES_MAX];
    uint32_t round[SWARM_NODES_MAX];
    size_t absent[SWARM_NODES_MAX]; /* number of absent neighbours */
    /* Bit i is set if the report lists an absence of node i, or an unconfirmed claim that it was missing. */
    unsigned failed[SWARM_NODES_MAX], unconfirmed[SWARM_NODES_MAX];
    double x[SWARM_NODES_MAX][SWARM_DIM];
    uint64_t bits[SWARM_NODES_MAX], local_steps[SWARM_NODES_MAX];
    double seconds[SWARM_NODES_MAX], busy[SWARM_NODES_MAX];
    size_t reports;     /* of all nodes, including progress reports */
    char log[LOG_SIZE]; /* lines of the form "LEVEL node RANK: TEXT"; once it is full, further ones are lost */
} outcome;

/**
 * Returns the configuration of n nodes without endpoints. `keys` lists settings such as "method=cold", up to the
 * first NULL. Unless they say otherwise, there is no parameter search, and a run with `rounds` has no tolerance.
 */
p2p_swarm *swarm_of(size_t n, const char *const *keys);

/** Run the swarm on the problems of quadratic_of() until it ends. If `links` is NULL, the network is ideal. */
p2p_status simulate(p2p_swarm *swarm, const p2p_sim_links *links, outcome *out);

/** Clear `out`, and return a node configuration whose callbacks fill it. */
p2p_node_config config_of(p2p_swarm *swarm, outcome *out);

/**
 * Create f_i(x) = a_i/2 |x - c_i|^2 for i = rank, with a_i from 1 to 1.75. The entries of the c_i differ by about 1
 * between nodes, so an entry of the optimum moves by roughly 1/n if one of n nodes is missing.
 */
p2p_status quadratic_of(void *user, size_t rank, p2p_problem **out);

/** Called by every gradient of such a problem in this process; NULL at first. */
extern void (*quadratic_delay)(void);

/** Compute the optimum, sum a_i c_i / sum a_i, over the nodes marked in `present`, or over all n if it is NULL. */
void optimum_of(size_t n, const int *present, double x[SWARM_DIM]);

/** Largest distance of an entry of node rank's result from the optimum over the marked nodes. */
double distance_of(const outcome *o, size_t rank, size_t n, const int *present);

/** f - f* of node rank's result, where f is the sum over all n nodes. */
double excess_of(const outcome *o, size_t rank, size_t n);

/** Largest difference of an entry between two of n nodes' results. */
double spread_of(const outcome *o, size_t n);

/** Multiply the computing time of a node by this factor. */
void slow_down_node(p2pi_sim_run *run, size_t rank, double factor);

/** Returns 1 if one of the messages in a packet has this kind. */
int carries(const p2pi_packet *packet, p2pi_kind kind);

/** Fail with the end of a run's log unless the condition holds. */
#define ck_with_log(o, condition, format, ...)                                                                       \
    ck_assert_msg((condition), format "; the log ends:\n%s", __VA_ARGS__, end_of_log(o))
const char *end_of_log(const outcome *o);

/** Fail unless the log contains this text. */
#define ck_log(o, part) ck_with_log((o), strstr((o)->log, (part)) != NULL, "\"%s\" is not in the log", (part))

#endif
