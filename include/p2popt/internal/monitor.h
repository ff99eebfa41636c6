/*
 * A monitor combines the reports of all nodes into per-round statistics, and evaluates the objective at the mean
 * iterate. It only observes: nothing is fed back to the nodes. It may be used by only one thread at a time, which
 * p2p_swarm_run guarantees for its callbacks.
 */
#ifndef P2POPT_MONITOR_H
#define P2POPT_MONITOR_H

#include <p2popt/internal/aggregator_details.h>
#include <p2popt/internal/objective.h>
#include <p2popt/internal/verdict_record.h>
#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

struct p2p_report_details;

/** An opaque monitor for one run. */
typedef struct p2p_monitor p2p_monitor;

/** Statistics of a round that all running nodes have reported. Unknown values are NaN. */
typedef struct {
    size_t size;               /* sizeof(p2p_round_metrics) of the library */
    uint32_t round, resumed;   /* as in p2p_report */
    size_t nodes;              /* number of nodes that reported this round */
    size_t absent;             /* number of absent neighbours, summed over these nodes */
    size_t standby;            /* number of links on standby */
    const double *x;           /* mean of their iterates, dim entries; valid until the next report */
    double value, gap;         /* f(x), and the error of x as defined by p2p_gap_kind */
    double personal_value;     /* mean of the f_i at the personalised models */
    double consensus_distance; /* Frobenius norm of the iterates minus x */
    double residual, seconds;  /* maxima over the reports */
    /* Means of bits_sent, bytes_sent, bits_nominal and vectors_sent over the reports. */
    double bits, bytes, nominal, vectors;
    /* With config.quality: the training accuracy at x, and the loss and accuracy on the held-out rows. */
    double accuracy, validation_loss, validation_accuracy;
    /**
     * The verdict of the latest report or, once the run has ended, of the result. In the latter case,
     * no_better_than is computed from the objective if there is one.
     */
    p2p_verdict_record verdict;
} p2p_round_metrics;

/** Called for each complete round, in ascending order. It must not call p2p_monitor_report. */
typedef void p2p_monitor_fn(void *user, const p2p_round_metrics *metrics);

/** The settings of a monitor, for p2p_monitor_new. */
typedef struct {
    size_t size; /* sizeof(p2p_monitor_config) */
    size_t nodes, dim;
    const unsigned char *ignored; /* borrowed array of `nodes` flags that mark Byzantine nodes; may be NULL */
    p2p_objective *objective;     /* borrowed; if NULL, the value, gap and accuracies are unknown */
    int quality;                  /* 1 to measure accuracies too, at the cost of another pass over the data */
    p2p_monitor_fn *on_round;     /* may be NULL */
    void *user;
    const struct p2p_model *start; /* borrowed; the model from which the run starts, or NULL */
} p2p_monitor_config;

/**
 * Create a monitor. The config struct is copied.
 *
 * @param out receives the monitor, which the caller owns, or NULL on error.
 * @return P2P_OK; P2P_EINVAL if nodes or dim is 0, or dim differs from that of the objective; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_monitor_new(p2p_monitor **out, const p2p_monitor_config *config);
/** Free the monitor, and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_monitor_destroy(p2p_monitor **self);

/**
 * Record a node's report, and call on_round for any round that it completes. Nodes may be in different rounds. A
 * round is skipped if memory for it cannot be allocated. If a node ends without a final report, pass one in which
 * only rank and end = P2P_END_FAILED are set.
 *
 * @param details the aggregator shares and the links on standby, or NULL.
 * @return P2P_OK; P2P_EINVAL if a rank or the dimension is wrong; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_monitor_report(p2p_monitor *self, const p2p_report *report,
                                      const struct p2p_report_details *details);

/**
 * Return the statistics of the latest complete round, which are owned by self and overwritten by later reports.
 * `nodes` and `round` are 0 until a round is complete. Once all nodes have ended, the statistics describe the result.
 */
P2P_API const p2p_round_metrics *p2p_monitor_last(const p2p_monitor *self);

/**
 * Get the result of the run.
 *
 * After a fault, nodes may end in different ways, so the result is taken from one consistent group. Preference goes
 * to nodes that can reach at least half of the swarm, then to those that met the tolerance, then to those that
 * completed all rounds.
 *
 * @param x receives the mean of the group's final iterates (dim entries); may be NULL.
 * @param end receives the reason why they ended, or P2P_END_NONE if none is known; may be NULL.
 * @return the number of nodes in the group. If it is 0, x is set to zero.
 */
P2P_API size_t p2p_monitor_result(const p2p_monitor *self, double *x, p2p_end *end);

/**
 * Combine the latest aggregator shares reported by the nodes. See "SHARES" in p2popt-aggregators(7).
 *
 * @param shares receives an array sorted by rank, which is owned by self and valid until the next call.
 * @return the length of the array; 0 without a robust aggregator.
 */
P2P_API size_t p2p_monitor_shares(p2p_monitor *self, const p2p_site_share **shares);

#ifdef __cplusplus
}
#endif
#endif
