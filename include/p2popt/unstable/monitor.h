/*
 * A monitor joins the reports of all nodes into the figures of each round, and evaluates the objective at the mean of
 * the iterates. The nodes receive nothing from it. One thread at a time may use it, as p2p_swarm_run guarantees for
 * its callbacks.
 */
#ifndef P2POPT_MONITOR_H
#define P2POPT_MONITOR_H

#include <p2popt/node.h>
#include <p2popt/unstable/aggregator_details.h>
#include <p2popt/unstable/objective.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A monitor of a run. One thread at a time may use it. */
typedef struct p2p_monitor p2p_monitor;

/** A round that all running nodes have reported. A number is NaN if it is unknown. */
typedef struct {
    size_t size;               /* sizeof(p2p_round_figures) of the library */
    uint32_t round, resumed;   /* as in p2p_report */
    size_t nodes;              /* that have reported the round */
    size_t absent;             /* sum of their absent neighbours */
    const double *x;           /* mean of their iterates, dim entries; valid until the next report */
    double value, gap;         /* f(x), and the distance of x from the solution; see p2p_gap_kind */
    double personal_value;     /* mean of the f_i at the personalised models */
    double consensus_distance; /* Frobenius norm of the iterates minus x */
    double residual, seconds;  /* maxima over the reports */
    /* Means of bits_sent, bytes_out, bits_nominal and vectors_sent over the reports. */
    double bits, bytes, nominal, vectors;
    /* With config.quality: the accuracy at x, and the value and the accuracy on the held-out rows. */
    double accuracy, validation_value, validation_accuracy;
    /** The verdict of the last report, and in the end of the result. The objective, if any, then sets no_better. */
    p2p_verdict verdict;
} p2p_round_figures;

/** Called for each complete round, in ascending order. It must not call p2p_monitor_report. */
typedef void p2p_monitor_fn(void *user, const p2p_round_figures *figures);

/** The settings of a monitor, for p2p_monitor_new. */
typedef struct {
    size_t size; /* sizeof(p2p_monitor_config) */
    size_t nodes, dim;
    const unsigned char *ignored; /* a flag for each node, 1 if it is Byzantine; borrowed. NULL: none */
    p2p_objective *objective;     /* borrowed. NULL: value, gap and quality are unknown */
    int quality;                  /* 1: also measure accuracies, which takes another pass over the data */
    p2p_monitor_fn *on_round;     /* may be NULL */
    void *user;
} p2p_monitor_config;

/** Make a monitor. P2P_EINVAL: nodes or dim is 0, or the objective has another dimension; P2P_ENOMEM. */
P2P_API p2p_status p2p_monitor_new(p2p_monitor **out, const p2p_monitor_config *config);
/** Free the monitor, and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_monitor_destroy(p2p_monitor **self);

/**
 * Take the report of a node. Nodes may be at different rounds. A round is skipped if there is no memory for it.
 * For a node that has ended without a last report, pass one with only size, rank and end = P2P_END_FAILED.
 *
 * @return P2P_OK; P2P_EINVAL: the size, a rank or the dimension is wrong; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_monitor_report(p2p_monitor *self, const p2p_report *report);

/**
 * The last complete round, owned by self. Before the first one, `nodes` and `round` are 0. When all nodes have ended,
 * these are the figures of the result.
 */
P2P_API const p2p_round_figures *p2p_monitor_last(const p2p_monitor *self);

/**
 * Get the result of the run.
 *
 * After a fault, the nodes may end differently. Only one group of them then has the result. Nodes that reach at least
 * half of the swarm come first, then those that have met the tolerance, and then those that have done all rounds.
 *
 * @param x   set to the mean of the final iterates of these nodes, dim entries; may be NULL.
 * @param end set to their end, or P2P_END_NONE; may be NULL.
 * @return the number of nodes that have the result. If it is 0, x is zero.
 */
P2P_API size_t p2p_monitor_result(const p2p_monitor *self, double *x, p2p_end *end);

/**
 * Join the latest shares that the nodes have reported. See "SHARES" in p2popt-aggregators(7).
 *
 * @param shares set to a list in ascending order of rank. It belongs to self, and is valid until the next call.
 * @return the number of sites in the list; 0 without a robust aggregator.
 */
P2P_API size_t p2p_monitor_shares(p2p_monitor *self, const p2p_site_share **shares);

#ifdef __cplusplus
}
#endif
#endif
