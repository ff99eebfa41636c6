#ifndef P2POPT_PROBLEM_H
#define P2POPT_PROBLEM_H
#include <p2popt/layer.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
enum {
    P2P_PROBLEM_CONSENSUS = 2,
    P2P_PROBLEM_PROX = 4,
    P2P_PROBLEM_NEURAL_NETWORK = 8,
    P2P_PROBLEM_PSEUDO_GRADIENT = 16,
    P2P_PROBLEM_NONCONVEX = 32,
    P2P_PROBLEM_STRICTLY_CONVEX = 64
};
typedef struct {
    size_t size;
    const p2p_layer *layers;
    size_t layer_count;
    size_t samples;
    p2p_problem_kind kind;
    unsigned flags;
    p2p_status (*gradient)(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g);
    p2p_status (*objective)(void *user, p2p_view x, const size_t *idx, size_t count, double *value);
    double smoothness, strong_convexity;
    const char *set;
    p2p_status (*prox)(void *user, double step, p2p_vec x);
    p2p_status (*regulariser)(void *user, p2p_view x, double *psi);
    p2p_status (*hvp)(void *user, p2p_view x, p2p_view v, p2p_vec h);
    p2p_status (*start)(void *user, p2p_vec x);
    const double *lower, *upper;
} p2p_problem_definition;
typedef struct p2p_problem p2p_problem;
P2P_API p2p_status p2p_problem_new_custom(p2p_problem **out, const p2p_problem_definition *definition, void *user,
                                          p2p_dtype type);
P2P_API void p2p_problem_destroy(p2p_problem **self);
P2P_API size_t p2p_problem_dim(const p2p_problem *self);
#ifdef __cplusplus
}
#endif
#endif
