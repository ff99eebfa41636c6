#ifndef P2POPT_DATA_H
#define P2POPT_DATA_H
#include <p2popt/problem.h>
#include <p2popt/schema.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct p2p_data p2p_data;
typedef struct {
    size_t size;
    size_t nodes, rank;
    const char *rule;
} p2p_shard;
P2P_API p2p_status p2p_data_read(p2p_data **out, const char *path, const p2p_shard *shard);
P2P_API p2p_status p2p_data_from_dense(p2p_data **out, size_t rows, size_t features, const double *a,
                                       const double *labels);
P2P_API p2p_status p2p_data_from_sparse(p2p_data **out, size_t rows, size_t features, const size_t *starts,
                                        const uint32_t *columns, const double *values, const double *labels);
P2P_API void p2p_data_destroy(p2p_data **self);
P2P_API size_t p2p_data_rows(const p2p_data *self);
P2P_API size_t p2p_data_features(const p2p_data *self);
P2P_API p2p_status p2p_problem_new_builtin(p2p_problem **out, const char *spec, const p2p_data *data, p2p_dtype type,
                                           size_t node, size_t nodes, uint64_t seed);
struct p2p_model;
struct p2p_swarm;
P2P_API p2p_status p2p_swarm_set_data_file(struct p2p_swarm *swarm, const char *file);
typedef struct p2p_data_config {
    size_t size;
    const char *limits;
    int allow_disclosure;
    const char *audit_log;
    const struct p2p_model *initial_model;
} p2p_data_config;
#ifdef __cplusplus
}
#endif
#endif
