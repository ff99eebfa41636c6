#ifndef P2POPT_ORACLE_H
#define P2POPT_ORACLE_H
#include <p2popt/problem.h>
#ifdef __cplusplus
extern "C" {
#endif
P2P_API size_t p2p_problem_dim(const p2p_problem *self);
P2P_API size_t p2p_problem_samples(const p2p_problem *self);
P2P_API unsigned p2p_problem_flags(const p2p_problem *self);
P2P_API const char *p2p_problem_spec(const p2p_problem *self);
P2P_API void p2p_problem_layers(const p2p_problem *self, size_t *count, const p2p_layer **layers);
P2P_API p2p_status p2p_problem_grad(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, p2p_vec g);
P2P_API p2p_status p2p_problem_value(p2p_problem *self, p2p_view x, const size_t *idx, size_t count, double *value);
P2P_API p2p_status p2p_problem_hessian(p2p_problem *self, p2p_view x, double *hessian);
P2P_API p2p_status p2p_problem_constants(p2p_problem *self, double *smoothness, double *convexity);
P2P_API p2p_status p2p_problem_smoothness_matrix(p2p_problem *self, double *matrix);
P2P_API p2p_status p2p_problem_sample_smoothness(p2p_problem *self, double *each);
P2P_API p2p_status p2p_problem_start(p2p_problem *self, p2p_vec x);
P2P_API p2p_status p2p_problem_regulariser(p2p_problem *self, p2p_view x, double *psi);
typedef struct {
    size_t samples;
    int shuffle;
} p2p_batch;
P2P_API p2p_status p2p_problem_batch(p2p_problem *self, const p2p_batch *batch, uint64_t seed, uint32_t node,
                                     uint32_t t, size_t *idx, size_t *count);
#ifdef __cplusplus
}
#endif
#endif
