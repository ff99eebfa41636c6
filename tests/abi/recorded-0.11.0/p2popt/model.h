#ifndef P2POPT_MODEL_H
#define P2POPT_MODEL_H
#include <p2popt/data.h>
#include <p2popt/node.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct p2p_model p2p_model;
P2P_API p2p_status p2p_model_new(p2p_model **out, const p2p_problem *problem, const double *x);
P2P_API p2p_status p2p_model_write(const p2p_model *self, const char *path);
P2P_API p2p_status p2p_model_read(p2p_model **out, const char *path);
P2P_API void p2p_model_destroy(p2p_model **self);
typedef enum {
    P2P_MODEL_NONE,
    P2P_MODEL_LINEAR,
    P2P_MODEL_RELU,
    P2P_MODEL_TANH,
    P2P_MODEL_RVFL,
    P2P_MODEL_FACTORS
} p2p_model_kind;
typedef struct {
    size_t size;
    p2p_model_kind kind;
    const p2p_schema *schema;
    const char *const *feature_names;
    const p2p_array *arrays;
    size_t array_count;
    p2p_outcome outcome;
    p2p_end end;
    size_t failed_sites, unconfirmed_sites;
    const char *const *warnings;
    size_t warning_count;
} p2p_model_info;
P2P_API const p2p_model_info *p2p_model_describe(const p2p_model *self);
typedef struct {
    size_t size;
    size_t rows;
    size_t score_count;
    const double *scores;
    const size_t *classes;
    const double *probabilities;
    size_t labelled;
    size_t unknown_labels;
    double accuracy, auc, rmse, r2;
} p2p_prediction;
P2P_API p2p_status p2p_model_read_rows(const p2p_model *self, const char *path, p2p_data **out);
P2P_API p2p_status p2p_model_predict(const p2p_model *self, const p2p_data *rows, p2p_prediction **out);
P2P_API void p2p_prediction_destroy(p2p_prediction **self);
#ifdef __cplusplus
}
#endif
#endif
