#ifndef P2POPT_VERDICT_H
#define P2POPT_VERDICT_H
#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef enum {
    P2P_NO_OUTCOME,
    P2P_CONVERGED,
    P2P_STATIONARY,
    P2P_APPROXIMATE,
    P2P_UNCHECKED,
    P2P_PARTIAL,
    P2P_NOT_CONVERGED
} p2p_outcome;
typedef enum {
    P2P_REASON_NONE,
    P2P_REASON_ERROR,
    P2P_REASON_MISSING_NODES,
    P2P_REASON_UNBOUNDED,
    P2P_REASON_NO_IMPROVEMENT,
    P2P_REASON_BADLY_SCALED,
    P2P_REASON_NOT_CERTIFIED,
    P2P_REASON_REFUTED,
    P2P_REASON_PRECISION,
    P2P_REASON_STALLED,
    P2P_REASON_STOPPED,
    P2P_REASON_NOT_CHECKED,
    P2P_REASON_ROUND_LIMIT
} p2p_reason;
typedef enum {
    P2P_MEASURE_NONE,
    P2P_MEASURE_SUBOPTIMALITY_BOUND,
    P2P_MEASURE_RESIDUAL,
    P2P_MEASURE_ERROR_IN_X,
    P2P_MEASURE_GRADIENT_NORM,
    P2P_MEASURE_EXCESS_LOSS_BOUND,
    P2P_MEASURE_EXCESS_LOSS_ESTIMATE,
    P2P_MEASURE_LOSS_RATIO_BOUND,
    P2P_MEASURE_SUBOPTIMALITY_ESTIMATE
} p2p_measure;
enum { P2P_MESSAGE_MAX = 512 };
typedef struct {
    size_t size;
    int success;
    p2p_outcome outcome;
    p2p_reason reason;
    p2p_measure measure;
    double optimality;
    double tolerance;
    double objective;
    size_t nodes;
    size_t missing;
    size_t excluded;
    uint64_t rounds;
    uint64_t gradients;
    uint64_t bytes_sent;
    double seconds;
    char message[P2P_MESSAGE_MAX];
} p2p_verdict;
P2P_API const char *p2p_outcome_name(p2p_outcome outcome);
P2P_API const char *p2p_reason_name(p2p_reason reason);
P2P_API const char *p2p_measure_name(p2p_measure measure);
typedef enum {
    P2P_NODE_VACANT,
    P2P_NODE_INCLUDED,
    P2P_NODE_MISSING,
    P2P_NODE_EXCLUDED,
    P2P_NODE_OMITTED
} p2p_participation;
typedef enum {
    P2P_CERTIFICATE_NONE,
    P2P_CERTIFICATE_VALID,
    P2P_CERTIFICATE_EXCLUDES_SELF,
    P2P_CERTIFICATE_ABOVE_TOLERANCE,
    P2P_CERTIFICATE_NO_QUORUM,
    P2P_CERTIFICATE_NO_COMMON_MODEL,
    P2P_CERTIFICATE_NO_STATISTICS,
    P2P_CERTIFICATE_NONCONVEX,
    P2P_CERTIFICATE_TOO_MANY_PARAMETERS,
    P2P_CERTIFICATE_TOO_MANY_NODES,
    P2P_CERTIFICATE_NO_HESSIANS
} p2p_certificate;
P2P_API const char *p2p_certificate_name(p2p_certificate certificate);
typedef enum {
    P2P_BASELINE_NONE,
    P2P_BASELINE_INITIAL_POINT,
    P2P_BASELINE_CONSTANT,
    P2P_BASELINE_LOCAL_MODEL
} p2p_baseline;
typedef enum {
    P2P_TREND_NONE,
    P2P_TREND_MOVING,
    P2P_TREND_DRIFTING,
    P2P_TREND_UNKNOWN,
    P2P_TREND_LOSS_FALLING
} p2p_trend;
typedef struct {
    size_t size;
    p2p_participation *participation;
    double *influence;
    size_t capacity;
    uint64_t round_limit;
    double initial_objective;
    double duality_gap;
    size_t worst_layer;
    size_t influential_node;
    size_t suspect_count;
    size_t suspect_entries[8];
    p2p_baseline no_better_than;
    p2p_trend trend;
    double drift;
    p2p_certificate certificate;
    p2p_baseline baseline;
    uint64_t skipped_gradients, clipped_gradients;
    int newton_restart;
    int lbfgs_restart;
    int timing_dependent;
    int wrong_gradient;
} p2p_diagnostics;
#ifdef __cplusplus
}
#endif
#endif
