#ifndef P2POPT_SOLVE_H
#define P2POPT_SOLVE_H
#include <p2popt/layer.h>
#include <p2popt/status.h>
#include <p2popt/verdict.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef p2p_status p2p_gradient_fn(void *user, size_t rank, const double *x, double *g);
typedef p2p_status p2p_objective_fn(void *user, size_t rank, const double *x, double *value);
typedef int p2p_progress_fn(void *user, const double *x, const p2p_verdict *progress);
typedef struct {
    size_t size;
    size_t dim;
    p2p_gradient_fn *gradient;
    void *user;
    p2p_objective_fn *objective;
    p2p_problem_kind kind;
    const double *lower, *upper;
    const char *set;
    const p2p_layer *layers;
    size_t layer_count;
    double strong_convexity;
    const char *settings;
    p2p_log_fn *on_log;
    p2p_progress_fn *on_progress;
    const volatile int *cancel;
    p2p_diagnostics *diagnostics;
} p2p_solve_config;
P2P_API p2p_status p2p_solve(const p2p_solve_config *problem, const char *swarm_file, const char *key_file, double *x,
                             p2p_verdict *verdict);
P2P_API p2p_status p2p_solve_in_process(const p2p_solve_config *problem, size_t nodes, double *x,
                                        p2p_verdict *verdict);
#ifdef __cplusplus
}
#endif
#endif
