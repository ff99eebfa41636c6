#ifndef P2POPT_VERDICT_H
#define P2POPT_VERDICT_H
#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef enum {
    P2P_UNCHECKED,
    P2P_APPROXIMATE,
    P2P_CONVERGED,
    P2P_STATIONARY,
    P2P_NOT_CONVERGED,
    P2P_PARTIAL
} p2p_outcome;
typedef enum {
    P2P_MEASURE_NONE,
    P2P_MEASURE_BOUND,
    P2P_MEASURE_RESIDUAL,
    P2P_MEASURE_NEWTON,
    P2P_MEASURE_GRADIENT,
    P2P_MEASURE_ERROR_BOUND,
    P2P_MEASURE_ERROR_ESTIMATE,
    P2P_MEASURE_LOSS_RATIO,
    P2P_MEASURE_SUBOPTIMALITY,
    P2P_MEASURE_POOLED
} p2p_measure;
typedef enum {
    P2P_PROOF_NONE,
    P2P_PROOF_GIVEN,
    P2P_PROOF_UNCOVERED,
    P2P_PROOF_ABOVE_LIMIT,
    P2P_PROOF_TOO_FEW_POSTS,
    P2P_PROOF_NO_COMMON_MODEL,
    P2P_PROOF_NO_POSTS,
    P2P_PROOF_NONCONVEX,
    P2P_PROOF_TOO_MANY_PARAMETERS,
    P2P_PROOF_TOO_MANY_SITES,
    P2P_PROOF_NO_HESSIANS
} p2p_proof;
enum { P2P_COVERED_MAX = 1024 };
enum { P2P_INFLUENCE_MAX = 64 };
enum { P2P_SEATS_MAX = 256 };
typedef enum {
    P2P_LIKE_NONE,
    P2P_LIKE_START,
    P2P_LIKE_CONSTANT,
    P2P_LIKE_ONE_SITE
} p2p_likeness;
typedef enum {
    P2P_NOT_STALLED,
    P2P_STALLED,
    P2P_STALLED_BY_ROUNDING
} p2p_stall;
typedef enum {
    P2P_MOTION_NONE,
    P2P_MOTION_STEADY,
    P2P_MOTION_DRIFT,
    P2P_MOTION_UNMEASURED,
    P2P_MOTION_DOWNHILL
} p2p_motion;
typedef struct {
    size_t size;
    p2p_outcome outcome;
    p2p_measure measure;
    double figure;
    double tolerance;
    double duality_gap;
    double movement;
    p2p_likeness no_better;
    p2p_stall stall;
    p2p_motion motion;
    uint32_t limit;
    char layer[32];
    uint32_t sites;
    uint32_t missing_count;
    uint32_t missing[16];
    uint8_t members[P2P_SEATS_MAX / 8];
    int has_ray;
    uint32_t growing_count;
    uint32_t growing[8];
    double value;
    double start_value;
    uint8_t covered[P2P_COVERED_MAX / 8];
    p2p_proof proof;
    p2p_likeness baseline;
    uint64_t rounds;
    uint64_t gradients;
    uint64_t bytes_sent;
    double seconds;
    uint64_t has_newton_restart;
    uint64_t had_standby;
    uint64_t skipped_gradients, clipped_gradients;
    uint64_t has_lbfgs_restart;
    uint64_t omitted;
    size_t influence_count;
    double influence[P2P_INFLUENCE_MAX];
    uint64_t has_wrong_gradient;
} p2p_verdict;
P2P_API const char *p2p_outcome_name(p2p_outcome outcome);
P2P_API int p2p_verdict_is_success(const p2p_verdict *self, size_t allowed_missing);
P2P_API p2p_text p2p_verdict_text(const p2p_verdict *self);
P2P_API p2p_text p2p_verdict_text_sized(const p2p_verdict *self, size_t capacity);
#define p2p_verdict_text(self) p2p_verdict_text_sized(self, sizeof(p2p_verdict))
#ifdef __cplusplus
}
#endif
#endif
