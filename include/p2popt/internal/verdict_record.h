/*
 * The library's own record of a verdict. It is a plain value, which the node, the monitor and the commands copy and
 * amend. p2p_verdict_publish derives the public verdict and diagnostics from it, including `success` and `reason`.
 */
#ifndef P2POPT_VERDICT_RECORD_H
#define P2POPT_VERDICT_RECORD_H

#include <p2popt/node.h>
#include <p2popt/verdict.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The maximum number of nodes for which a Byzantine-robust run can be certified. */
enum { P2P_COVERED_MAX = 1024 };

/** The maximum number of nodes for which a Byzantine-robust run has a final refit and reports their influence. */
enum { P2P_INFLUENCE_MAX = 64 };

/** The largest value of the `max-nodes` setting, which limits the size of a swarm with dynamic membership. */
enum { P2P_SEATS_MAX = 256 };

/** Whether the run has stopped making progress. */
typedef enum {
    P2P_NOT_STALLED,
    P2P_STALLED,               /* no progress in the last third of the run */
    P2P_STALLED_BY_ROUNDING,   /* rounding errors or noise in the gradients prevent further progress */
    P2P_STALLED_ABOVE_WITNESS, /* the result is a point with a lower objective than the one that the method has found */
    P2P_STALLED_BY_GRADIENT    /* likewise, and the gradient has led from there to a higher one */
} p2p_stall;

/** Members without a comment are those of p2p_verdict or p2p_diagnostics. */
typedef struct {
    p2p_end end;         /* P2P_END_NONE while the verdict is provisional */
    p2p_outcome outcome; /* provisional until the end, and P2P_NOT_CONVERGED after an error */
    p2p_measure measure;
    int has_checks; /* 1: periodic convergence checks decide the outcome */
    int is_pooled;  /* 1: `optimality` is not in `measure`, but the relative error of p2p_objective_check */
    double optimality, tolerance, duality_gap, drift, standard_error;
    double objective, initial_objective;
    p2p_baseline no_better_than;
    p2p_stall stall;
    p2p_trend trend;
    uint32_t round_limit;
    size_t worst_layer;
    char layer[32];     /* its name, or "" if x was measured as a whole */
    uint32_t ranks;     /* the size of the swarm, including vacant ranks */
    uint32_t tolerated; /* the number of missing nodes that a success allows; set at the end */
    uint32_t nodes, missing;
    uint32_t first_missing[16]; /* the lowest ranks of the missing nodes, sorted */
    /**
     * With dynamic membership, a bitmap of the members that the result includes, and otherwise all zeros. Rank r is
     * bit r % 8 of byte r / 8.
     */
    uint8_t members[P2P_SEATS_MAX / 8];
    int is_unbounded; /* 1: x grows along a ray, so the problem seems to be unbounded or infeasible */
    uint32_t suspect_count, suspect_entries[8];
    p2p_certificate certificate;
    p2p_baseline baseline;
    uint8_t covered[P2P_COVERED_MAX / 8]; /* the nodes that the certificate covers, laid out like `members` */
    uint64_t omitted;                     /* bit r is set if the model was refitted without the data of node r */
    size_t influence_count;               /* one per node, or 0 if the influence was not measured */
    double influence[P2P_INFLUENCE_MAX];
    uint64_t rounds, gradients, bytes_sent;
    double seconds;
    uint64_t skipped_gradients, clipped_gradients;
    int newton_restart, lbfgs_restart, timing_dependent, wrong_gradient;
} p2p_verdict_record;

/** Return an empty record, whose measurements are NaN. */
P2P_API p2p_verdict_record p2p_verdict_none(void);
/** Return the record behind p2p_node_verdict. For NULL, it is that of a node that has failed. */
P2P_API p2p_verdict_record p2p_node_record(const p2p_node *self);

/* ---- conversion */

/**
 * Fill in the caller's verdict and diagnostics, either of which may be NULL.
 *
 * @param missing the sorted ranks of the self->missing nodes. If it is NULL, only `first_missing` is known.
 * @return P2P_OK; P2P_EINVAL if a `size` member is invalid.
 */
P2P_API p2p_status p2p_verdict_publish(const p2p_verdict_record *self, const uint32_t *missing, p2p_verdict *verdict,
                                       p2p_diagnostics *diagnostics);
/** Return the JSON object `verdict` as text, to be released with free(), or NULL without memory or jansson. */
P2P_API char *p2p_verdict_json(const p2p_verdict_record *self, const uint32_t *missing);

typedef struct {
    char s[P2P_MESSAGE_MAX];
} p2p_verdict_line;

/** Describe a record in one line, even if it is provisional. */
P2P_API p2p_verdict_line p2p_verdict_describe(const p2p_verdict_record *self);

/** Return the static name of a value in JSON and Python, like p2p_outcome_name. */
P2P_API const char *p2p_participation_name(p2p_participation participation);
P2P_API const char *p2p_baseline_name(p2p_baseline baseline);
P2P_API const char *p2p_trend_name(p2p_trend trend);

/* ---- reports */

/** The storage behind a report's `verdict` and `diagnostics`, through which p2p_report_record finds the record. */
typedef struct {
    p2p_verdict verdict; /* must come first */
    p2p_diagnostics diagnostics;
    p2p_verdict_record record;
} p2p_reported_verdict;

/**
 * Copy and publish a record in `storage`, and point the report there. The arrays of the diagnostics are NULL. Set
 * report->missing first.
 */
P2P_API void p2p_report_set_verdict(p2p_report *report, p2p_reported_verdict *storage, p2p_verdict_record record);
/** Return the record of a report that comes from a node or p2p_report_set_verdict, or an empty one if it has none. */
P2P_API p2p_verdict_record p2p_report_record(const p2p_report *report);

/* ---- queries and changes */

/** Return 1 if a run has failed only because its result was not checked, so that the result may well be good. */
P2P_API int p2p_verdict_lacks_check(const p2p_verdict_record *self);
/**
 * Return the outcome of a run that includes all sites and has met its tolerance in this measure: P2P_STATIONARY for
 * P2P_MEASURE_GRADIENT_NORM, and P2P_CONVERGED otherwise.
 */
P2P_API p2p_outcome p2p_outcome_at_tolerance(p2p_measure measure);
/**
 * Return 1 if the outcome of a robust run was decided by the sites' final statistics, or by there being too few of
 * them.
 */
P2P_API int p2p_verdict_has_statistics(const p2p_verdict_record *self);
/** Return 1 if the certificate of a robust run covers site `rank`. Ranks from P2P_COVERED_MAX upwards give 0. */
P2P_API int p2p_verdict_covers(const p2p_verdict_record *self, size_t rank);
/** Return 1 if the run has a certificate, even one above the tolerance, and it or the refit leaves out site `rank`. */
P2P_API int p2p_verdict_excludes(const p2p_verdict_record *self, size_t rank);
/** Return the site with the largest influence if that is unusually large, and otherwise -1. */
P2P_API int p2p_verdict_influential_site(const p2p_verdict_record *self);
/** With dynamic membership, return 1 if the result includes member `rank`. */
P2P_API int p2p_verdict_has_member(const p2p_verdict_record *self, size_t rank);
/**
 * Record that a site is missing from the result. Add ranks in ascending order. The outcome becomes P2P_PARTIAL unless
 * it is P2P_NOT_CONVERGED.
 */
P2P_API void p2p_verdict_add_missing(p2p_verdict_record *self, uint32_t rank);

#ifdef __cplusplus
}
#endif
#endif
