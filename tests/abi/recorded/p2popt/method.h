#ifndef P2POPT_METHOD_H
#define P2POPT_METHOD_H
#include <p2popt/compressor.h>
#include <p2popt/option.h>
#include <p2popt/oracle.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
#define P2P_ALL_SAMPLES UINT32_MAX
#define P2P_TAGS_MAX 4
#define P2P_STEP_LIMIT_MAX 4
#define P2P_COMPRESSOR_AUTO "auto"
typedef struct p2p_collective p2p_collective;
typedef struct p2p_duals p2p_duals;
enum {
    P2P_SCHEDULE_CONST,
    P2P_SCHEDULE_STEP,
    P2P_SCHEDULE_COSINE,
    P2P_SCHEDULE_INV,
    P2P_SCHEDULE_SQRT,
    P2P_SCHEDULE_POLY,
    P2P_SCHEDULE_AUTO
};
typedef struct {
    int64_t kind, warmup, every, total;
    double factor, least, slope, power;
} p2p_step_schedule;
typedef struct {
    double step;
    p2p_step_schedule schedule;
    double clip, clip_value;
    p2p_text prox;
} p2p_method_options;
typedef struct {
    size_t size;
    const char *method, *aggregator;
    const char *compressor;
    uint64_t seed;
    size_t rank, nodes, dim;
    p2p_dtype type;
    double smoothness, convexity;
    double lambda_2, lambda_n, gap, beta;
    size_t batch, diameter;
    unsigned topology;
    int shuffle;
    size_t roots;
    double noise;
    double least_weight;
    int robust;
    size_t noisy_rounds;
    int patient;
    double edge_interval;
} p2p_setting;
typedef enum {
    P2P_INSEPARABLE,
    P2P_SEPARABLE_BY_LAYERS,
    P2P_SEPARABLE_BY_ENTRIES
} p2p_separability;
typedef struct {
    size_t size;
    const p2p_setting *setting;
    p2p_problem *problem;
    uint32_t round;
    uint32_t draw;
    size_t pass;
    int root;
    double step;
    double step_before;
    double clip;
    double bits;
    p2p_vec x;
    p2p_vec g;
    void *engine;
    const size_t *samples;
    size_t sample_count;
    int again;
    p2p_vec personal;
    p2p_separability separable;
    double dual_gain;
    int explores;
    uint32_t restarted;
    double step_limit;
    double scheduled;
} p2p_context;
typedef struct {
    p2p_view (*send_point)(void *self, p2p_context *m);
    p2p_status (*send)(void *self, p2p_context *m);
    p2p_view (*receive_point)(void *self, p2p_context *m);
    p2p_status (*receive)(void *self, p2p_context *m);
} p2p_stage;
enum {
    P2P_METHOD_EXACT = 1,
    P2P_METHOD_GAMES = 2,
    P2P_METHOD_PROX = 4,
    P2P_METHOD_CONSENSUS = 8,
    P2P_METHOD_PUSH = 16,
    P2P_METHOD_RANGE = 32,
    P2P_METHOD_PAIRS = 64,
    P2P_METHOD_EXACT_IF_LOSSLESS = 512,
    P2P_METHOD_SEARCH = 1024,
    P2P_METHOD_AVERAGES = 4096,
    P2P_METHOD_LOCAL = 8192,
    P2P_METHOD_PATIENT = 16384,
    P2P_METHOD_ROBUST = 32768,
    P2P_METHOD_SKETCHES = 1 << 16,
    P2P_METHOD_ROOT = 1 << 17
};
typedef struct {
    size_t size;
    double bound;
    double value;
    size_t nodes;
    p2p_view prices, warm_start;
    int defers_checks;
    double negligible_use, negligible_price;
} p2p_conclusion;
typedef struct {
    size_t size;
    p2p_entry entry;
    unsigned traits;
    size_t instance_size;
    p2p_status (*start)(void *self, p2p_context *m);
    p2p_status (*agreed)(void *self, p2p_context *m);
    p2p_view (*initial_point)(void *self, p2p_context *m);
    void (*initial)(void *self, p2p_context *m);
    const p2p_stage *stages;
    size_t stage_count;
    const char *compressor;
    void (*end)(void *self);
    void (*conclude)(const void *self, p2p_conclusion *out);
} p2p_method;
typedef enum {
    P2P_GOSSIP,
    P2P_GATHER,
    P2P_BROADCAST,
    P2P_ALL_REDUCE,
    P2P_TREE
} p2p_route;
typedef enum {
    P2P_FORGET,
    P2P_ERROR,
    P2P_REFERENCE,
    P2P_ERROR_IF_BIASED,
    P2P_STORED
} p2p_memory;
enum {
    P2P_BY_RULE = 1,
    P2P_NUMBER = 2,
    P2P_BY_LAYERS = 4,
    P2P_SILENT = 8,
    P2P_OPTIONAL = 16,
    P2P_SUMMED = 32,
    P2P_REPLACES = 64,
    P2P_EACH = 128,
    P2P_SCALED = 256,
    P2P_REPLY = 512,
    P2P_SENDERS = 1024,
    P2P_RELAY = 2048,
    P2P_SUM_ONLY = 4096,
    P2P_WIDENS = 8192,
    P2P_ONE_MODEL = 16384,
    P2P_WEIGHTED = 32768,
    P2P_OWN_RANGE = 65536,
    P2P_RESTARTS = 1 << 17
};
typedef struct {
    int diagonal;
    const double *root, *inverse;
} p2p_basis;
enum {
    P2P_POWER_COLUMN,
    P2P_POWER_NORM,
    P2P_POWER_OPTIMAL,
    P2P_POWER_UNIFORM
};
typedef struct {
    int64_t split;
    double exponent;
} p2p_power;
struct p2p_tree_functions;
typedef struct {
    size_t size;
    const char *name;
    p2p_route route;
    const char *compressor;
    const char *const *others;
    p2p_memory memory;
    double rate, gain;
    p2p_view start;
    p2p_collective *of;
    const p2p_basis *basis;
    size_t dim;
    unsigned flags;
    unsigned stream;
    const double *agreed_rate;
    const p2p_power *power;
    size_t tags;
    const struct p2p_tree_functions *tree;
} p2p_collective_config;
P2P_API p2p_status p2p_open(p2p_context *m, p2p_collective **out, const p2p_collective_config *config);
typedef enum {
    P2P_SCRATCH,
    P2P_OWN,
    P2P_COMMON
} p2p_keeping;
P2P_API p2p_status p2p_vector(p2p_context *m, const char *name, p2p_keeping keeping, size_t dim, p2p_vec *out);
P2P_API p2p_status p2p_number(p2p_context *m, const char *name, p2p_keeping keeping, double *out);
P2P_API void *p2p_alloc(p2p_context *m, size_t bytes);
P2P_API void *p2p_alloc_state(p2p_context *m, const char *name, size_t bytes);
P2P_API p2p_status p2p_duals_new(p2p_context *m, const char *name, p2p_duals **out);
P2P_API p2p_status p2p_duals_for(p2p_context *m, const p2p_collective *c, const char *name, p2p_duals **out);
P2P_API p2p_status p2p_range(p2p_context *m, p2p_collective *c, const double *first, double decay);
P2P_API p2p_status p2p_agree_max(p2p_context *m, double *out);
P2P_API p2p_status p2p_auto_step(p2p_context *m, double factor, double limit);
P2P_API void p2p_repeat(p2p_context *m, size_t times);
P2P_API p2p_status p2p_constants(p2p_context *m, const char *spec, size_t dim, const p2p_compressor_constants **out,
                                 double *error);
P2P_API p2p_status p2p_options_parse(const char *family, const p2p_entry *entry, const char *text, void *param);
#define p2p_nothing ((p2p_view){ NULL, 0, P2P_F32 })
P2P_API p2p_status p2p_send(p2p_context *m, p2p_collective *c, p2p_view x);
P2P_API p2p_status p2p_send_change(p2p_context *m, p2p_collective *c, p2p_view d);
P2P_API void p2p_use_other(p2p_context *m, p2p_collective *c, size_t i);
P2P_API int p2p_sample(p2p_context *m, size_t count, uint32_t round);
P2P_API int p2p_select(p2p_context *m, const unsigned char *sends);
P2P_API p2p_status p2p_receive(p2p_context *m, p2p_collective *c, p2p_vec z);
P2P_API p2p_status p2p_receive_into(p2p_context *m, p2p_collective *c, double a, p2p_view y, double b, p2p_vec z);
P2P_API p2p_status p2p_laplacian(p2p_context *m, p2p_collective *c, double gain, p2p_duals *duals, p2p_vec s);
P2P_API p2p_status p2p_sent(p2p_context *m, p2p_collective *c, p2p_vec q);
typedef struct {
    uint32_t node;
    double weight;
    p2p_view v;
    p2p_vec stored;
} p2p_heard;
P2P_API int p2p_hear_one(p2p_context *m, p2p_collective *c, size_t i, p2p_heard *out);
P2P_API p2p_view p2p_remembered(const p2p_context *m, const p2p_collective *c);
P2P_API void p2p_rescale(p2p_context *m, p2p_collective *c, double factor);
P2P_API p2p_view p2p_duals_sum(const p2p_context *m, const p2p_duals *duals);
P2P_API void p2p_duals_blend(p2p_context *m, p2p_duals *duals, double a, const p2p_duals *others, double b);
P2P_API void p2p_duals_guess(p2p_context *m, p2p_duals *duals, double a, p2p_view g);
P2P_API p2p_status p2p_prox(p2p_context *m, double step, p2p_vec x);
P2P_API int p2p_coin(const p2p_context *m, uint32_t node, unsigned word, double p);
P2P_API void p2p_warn(p2p_context *m, const char *format, ...) P2P_PRINTF(2, 3);
P2P_API p2p_status p2p_method_register(const p2p_method *table);
#ifdef __cplusplus
}
#endif
#endif
