/*
 * Simulated swarms whose convergence checks have a stub judge, for tests of the tree (core/node/checks/common/checker.h).
 * The linker replaces the functions of core/judge/interface/judge.h that make decisions. The stub chooses the mean
 * iterate as the point, and ends the run after a fixed number of checks, whatever the gradients are.
 *
 * Node r has f_r(x) = |x - 2^r|^2 / 2, so a sum of gradients reveals which sites it contains, and how often.
 */
#ifndef STUB_JUDGE_H
#define STUB_JUDGE_H

#include "core/node/checks/common/check_message.h"
#include "core/node/checks/common/checker.h"
#include "swarms.h"

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

enum {
    STUB_DIM_MAX = 200,
    STUB_DELAY = 10, /* hops before the first check, and by default between two checks */
    STUB_NEVER = 100000
};

/** What the stub does. A test may change it at any time. */
typedef struct {
    size_t dim;              /* 0: SWARM_DIM */
    unsigned checks;         /* the one with this number ends the run, or a later one if it lacks sites */
    unsigned further_points; /* of each check. Each adds 1 to all entries of the previous one */
    double delay;            /* hops between two checks; 0: STUB_DELAY */
    bool publishes;          /* each check yields a preconditioner, whose origin is the point */
    double factor;           /* the value of every entry of its factor; 0: it has no matrix */
} stub_plan;

/** The current run. */
extern struct stub_run {
    stub_plan plan;
    size_t nodes;
    p2p_swarm *swarm;
    p2pi_sim_run *run;
    outcome out;

    unsigned means, sums, checks; /* sums of iterates and of gradients, and results, that any root has had */
    double point[STUB_DIM_MAX];   /* the latest one */
    p2pi_check_facts facts;       /* of the latest sum of gradients */
    size_t root;                  /* which received it */
    double sites;                 /* the sum of 2^r over its terms */

    unsigned preconds[SWARM_NODES_MAX]; /* PRECOND messages by receiver */
    size_t precond_bytes;               /* the payload of the latest one */
    uint32_t epochs[SWARM_NODES_MAX];   /* of the latest REPAIR that each node has sent */
    unsigned cut;                       /* 2^a + 2^b: all packets between the nodes a and b are lost */
} stub;

/** Start a swarm whose links have a latency of 10 ms. `keys` must name a method, which should have one hop per round. */
void stub_start(size_t nodes, const char *const *keys, stub_plan plan);
void stub_tear_down(void);

/** Run until the condition holds, and fail if it never does. */
#define run_until(condition)                                                                                         \
    while (!(condition))                                                                                             \
    ck_with_log(&stub.out, stub_step(), "the run has ended without %s", #condition)
/** Process one event. Returns false if the run is over, or has taken far too long. */
bool stub_step(void);
/** Run for this many rounds of the last node. */
void run_rounds(uint32_t rounds);

const p2pi_node_state *node_of(size_t rank);
p2pi_checker *checker_of(size_t rank);
const p2pi_precond *precond_of(size_t rank);
/** Returns true if a node has the same preconditioner as node 0, byte for byte. */
bool shares_precond(size_t rank);

/** Returns a valid preconditioner in static memory, which the next call overwrites. `factor` is as in the plan. */
p2pi_precond make_precond(uint64_t timestamp, double factor);
/** Give a node a CHECK message from its first neighbour, and return what the tree makes of it. */
p2pi_change offer(size_t rank, p2pi_check_message m, const void *arrays, size_t bytes);

Suite *tree_rules_suite(void);

#endif
