#ifndef P2POPT_AVERAGER_H
#define P2POPT_AVERAGER_H
#include <p2popt/node.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct p2p_averager p2p_averager;
enum { P2P_NOTE_MAX = 1 << 20 };
typedef struct {
    const char *name;
    size_t dim;
    int exact;
} p2p_averager_layer;
struct p2p_simulator;
typedef struct {
    size_t size;
    const p2p_node_config *node;
    struct p2p_simulator *simulator;
    const p2p_averager_layer *layers;
    size_t layer_count;
    uint64_t steps, digest;
    double latency, bandwidth;
    p2p_dtype type;
} p2p_averager_config;
P2P_API p2p_status p2p_averager_new(p2p_averager **out, const p2p_averager_config *config);
P2P_API void p2p_averager_destroy(p2p_averager **self);
P2P_API p2p_node *p2p_averager_node(p2p_averager *self);
P2P_API p2p_status p2p_averager_put(p2p_averager *self, size_t layer, p2p_view gradient);
typedef enum {
    P2P_TASK_SETTLE,
    P2P_TASK_STEP,
    P2P_TASK_LAST_STEP,
    P2P_TASK_GATHER,
    P2P_TASK_LEAVE
} p2p_averager_task;
P2P_API p2p_status p2p_averager_begin(p2p_averager *self, p2p_averager_task task, const void *note, size_t length);
typedef enum {
    P2P_AVERAGER_DONE,
    P2P_AVERAGER_OUTDATED,
    P2P_AVERAGER_GIVE,
    P2P_AVERAGER_TAKE,
    P2P_AVERAGER_ENDED
} p2p_averager_event;
P2P_API p2p_status p2p_averager_wait(p2p_averager *self, double seconds, p2p_averager_event *event);
P2P_API p2p_status p2p_averager_give(p2p_averager *self, const void *bytes, size_t length);
P2P_API const void *p2p_averager_state(const p2p_averager *self, size_t *length);
P2P_API p2p_status p2p_averager_get(p2p_averager *self, size_t layer, p2p_vec mean, int *is_used);
P2P_API const void *p2p_averager_note(const p2p_averager *self, size_t rank, size_t *length);
typedef struct {
    size_t size;
    uint64_t steps;
    int hops;
    int is_busy;
    int is_settled;
    int is_last;
} p2p_averager_progress;
P2P_API const p2p_averager_progress *p2p_averager_look(p2p_averager *self);
#ifdef __cplusplus
}
#endif
#endif
