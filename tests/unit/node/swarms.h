/* Small swarms for the tests of src/core/node: quadratics with a known optimum, and what happened in a run. */
#ifndef SWARMS_H
#define SWARMS_H

#include "core/sim/sim_run.h"
#include "core/wire/header.h"
#include "runner.h"

enum { SWARM_NODES_MAX = 16, SWARM_DIM = 6, LOG_SIZE = 1 << 16 };

/** What the reports and the log of a run said. */
typedef struct {
    size_t ended; /* nodes that came to an end */
    p2p_end end[SWARM_NODES_MAX];
    uint32_t round[SWARM_NODES_MAX];
    size_t absent[SWARM_NODES_MAX];
    unsigned failed[SWARM_NODES_MAX], unconfirmed[SWARM_NODES_MAX]; /* bit i is set if the last report names node i */
    double x[SWARM_NODES_MAX][SWARM_DIM];
    uint64_t bits[SWARM_NODES_MAX], local_steps[SWARM_NODES_MAX];
    double seconds[SWARM_NODES_MAX], busy[SWARM_NODES_MAX];
    size_t reports;
    char log[LOG_SIZE];
} outcome;

/** n nodes without endpoints; keys: "method=cold", ... ends with NULL. */
p2p_swarm *swarm_of(size_t n, const char *const *keys);

/** Run a simulated swarm from start to end. */
p2p_status simulate(p2p_swarm *swarm, const p2p_sim_links *links, outcome *out);

/** A config whose callbacks fill an outcome. */
p2p_node_config config_of(p2p_swarm *swarm, outcome *out);

/** A quadratic of node rank: f_i(x) = a_i/2 |x - c_i|^2. For p2p_swarm_run. */
p2p_status quadratic_of(void *user, size_t rank, p2p_problem **out);

/** Called by every gradient of such a problem in this process; NULL at first. */
extern void (*quadratic_delay)(void);

/** The optimum of the sum over the nodes that are marked. */
void optimum_of(size_t n, const int *present, double x[SWARM_DIM]);

/** Largest distance of an entry of node rank's result from the optimum over the marked nodes. */
double distance_of(const outcome *o, size_t rank, size_t n, const int *present);

/** f - f* of node rank's result, where f is the sum over all n nodes. */
double excess_of(const outcome *o, size_t rank, size_t n);

/** Largest difference of an entry between two of n nodes' results. */
double spread_of(const outcome *o, size_t n);

/** Returns 1 if one of the messages in a packet has this kind. */
int carries(const p2pi_packet *packet, p2pi_kind kind);

/** Fail with the end of a run's log unless the condition holds. */
#define ck_with_log(o, condition, format, ...)                                                                       \
    ck_assert_msg((condition), format "; the log ends:\n%s", __VA_ARGS__, end_of_log(o))
const char *end_of_log(const outcome *o);

/** The log has this text. */
#define ck_log(o, part) ck_with_log((o), strstr((o)->log, (part)) != NULL, "\"%s\" is not in the log", (part))

#endif
