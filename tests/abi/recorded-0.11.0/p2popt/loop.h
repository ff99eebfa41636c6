#ifndef P2POPT_LOOP_H
#define P2POPT_LOOP_H
#include <p2popt/layer.h>
#include <p2popt/vector.h>
#include <stddef.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct {
    size_t size;
    p2p_vec dual;
    double *learning_rates;
    p2p_vec second_moments;
    int *uses_second_moments;
} p2p_optimiser_buffers;
typedef struct {
    size_t size;
    p2p_vec x;
    p2p_vec g;
    const p2p_layer *layers;
    size_t layer_count;
    double smoothness, strong_convexity;
    p2p_problem_kind kind;
    int common_app_state;
    const char *set;
    const double *lower, *upper;
    const p2p_optimiser_buffers *optimiser;
} p2p_loop_config;
#ifdef __cplusplus
}
#endif
#endif
