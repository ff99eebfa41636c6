/* The record of a run in its model. */
#ifndef P2POPT_MODEL_DETAILS_H
#define P2POPT_MODEL_DETAILS_H

#include <p2popt/model.h>
#include <p2popt/unstable/aggregator_details.h>
#include <p2popt/unstable/objective.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The run that has found a solution. The file records it. */
typedef struct {
    size_t size;            /* sizeof(p2p_training) */
    const char *problem;    /* spec; NULL: p2p_problem_spec */
    const char *data;       /* path as for p2p_data_read, whose options p2p_model_read_rows uses again; may be NULL */
    size_t nodes;           /* 0: as in p2p_problem_new */
    const p2p_swarm *swarm; /* for the endpoints of the sites; may be NULL */
    const p2p_absence *absences; /* these four members are those of the last p2p_report */
    size_t absence_count;
    const uint32_t *unconfirmed;
    size_t unconfirmed_count;
    double value; /* f(x); NaN: unknown */
    int value_is_estimate;
    double bound;     /* upper bound on f(x) - f* from an optimality check of x; 0: none */
    double tolerance; /* 0: none */
    p2p_tolerance_state reached;
    uint32_t rounds;
    /** A flag for each node whose data f leaves out, such as a Byzantine one; may be NULL. */
    const unsigned char *ignored;
    /** For rows from memory: a column of numbers for each feature, with its name and mean. NULL: as in the data. */
    const p2p_column *columns;
    p2p_end end; /* P2P_END_NONE: unknown */
    /** Number of Byzantine nodes that the run tolerates. If it is not 0, only its share shows the influence of a site. */
    size_t tolerated;
    const p2p_site_share *shares; /* of the last p2p_report, or from p2p_monitor_shares */
    size_t share_count;
    const uint32_t *observer; /* rank of the node that has reported `shares`; NULL: they are from a monitor */
    const char *aggregator;   /* spec; NULL: unknown */
    const char *attack;       /* of a test, see p2p_node_details; NULL: none */
    const uint32_t *missing;  /* the sites that have not contributed, as in the last p2p_report */
    size_t missing_count;
    const p2p_verdict *verdict; /* for the members of a swarm with seats, and the figure of a service; may be NULL */
    double time;                /* of the check of a service, in seconds since 1970; 0: none */
    /** The Hessian of all sites, dim x dim. A plain fit then leaves out its collinear terms. NULL: unknown. */
    const double *hessian;
    const p2p_objective *objective; /* gives that Hessian, if this machine has the rows of all sites; else NULL */
    int is_stationary;              /* the outcome of the run is P2P_STATIONARY */
} p2p_training;

/**
 * As p2p_model_new, with the record of the run.
 *
 * @param training NULL: nothing is known about the run.
 * @return P2P_OK; P2P_EINVAL: training->size, a rank or a column is invalid; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_model_of_run(p2p_model **out, const p2p_problem *problem, const double *x,
                                    const p2p_training *training);

#ifdef __cplusplus
}
#endif
#endif
