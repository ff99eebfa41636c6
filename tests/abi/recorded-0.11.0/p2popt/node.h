#ifndef P2POPT_NODE_H
#define P2POPT_NODE_H
#include <p2popt/loop.h>
#include <p2popt/problem.h>
#include <p2popt/status.h>
#include <p2popt/swarm.h>
#include <p2popt/vector.h>
#include <p2popt/verdict.h>
#include <stddef.h>
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct p2p_node p2p_node;
typedef enum {
    P2P_END_NONE = 0,
    P2P_END_ROUNDS,
    P2P_END_TOLERANCE,
    P2P_END_STOPPED,
    P2P_END_FAILED,
    P2P_END_LEFT
} p2p_end;
typedef enum {
    P2P_EVENT_MORE,
    P2P_EVENT_WAIT,
    P2P_EVENT_ROUND,
    P2P_EVENT_END,
    P2P_EVENT_GRADIENT
} p2p_event_kind;
typedef struct {
    size_t size;
    p2p_event_kind kind;
    int wait;
    uint32_t round;
    p2p_view x;
    uint32_t batch_index;
    int is_probe;
    p2p_end end;
    p2p_status status;
    const char *message;
} p2p_event;
#define P2P_STILL_ABSENT UINT32_MAX
typedef struct {
    uint32_t rank;
    uint32_t from;
    uint32_t until;
    uint32_t reachable;
} p2p_absence;
typedef struct {
    double share;
    double for_slowest;
    size_t slowest;
} p2p_waiting;
typedef struct {
    size_t size;
    uint64_t bytes_sent, bytes_received;
    uint64_t bits_sent;
    double bits_nominal;
    uint64_t vectors_sent;
    double seconds;
    double compute, encode, decode;
    double busy;
    p2p_waiting waiting;
    uint64_t local_steps;
    double optimality;
    double local_objective;
    double accuracy;
    double validation_loss, validation_accuracy;
} p2p_statistics;
typedef struct {
    size_t size;
    size_t rank;
    uint32_t round;
    uint32_t resumed;
    p2p_end end;
    const char *parameters;
    const p2p_statistics *statistics;
    const p2p_verdict *verdict;
    const p2p_diagnostics *diagnostics;
    p2p_view x;
    double objective;
    size_t included;
    p2p_view personal;
    double personal_value;
    p2p_view prices, warm_start;
    size_t neighbours, absent;
    const p2p_absence *absences;
    size_t absence_count;
    const uint32_t *unconfirmed;
    size_t unconfirmed_count;
    const uint32_t *missing;
    size_t missing_count;
} p2p_report;
typedef void p2p_report_fn(void *user, const p2p_report *report);
struct p2p_health;
struct p2p_neighbour;
struct p2p_data_config;
typedef void p2p_health_fn(void *user, const struct p2p_health *health, const p2p_statistics *statistics,
                           const struct p2p_neighbour *neighbours);
typedef enum {
    P2P_RESUME_NEVER,
    P2P_RESUME,
    P2P_RESUME_IF_ANY
} p2p_resume;
typedef struct {
    size_t size;
    p2p_swarm *swarm;
    size_t rank;
    const p2p_identity *identity;
    const char *listen;
    int listen_fd;
    int background;
    size_t threads;
    p2p_problem *problem;
    const p2p_loop_config *loop;
    const struct p2p_data_config *data;
    p2p_problem *validation;
    const char *checkpoint;
    uint32_t checkpoint_every;
    p2p_resume resume;
    const char *state_folder;
    int allow_missing;
    uint32_t report_every;
    int report_objective;
    p2p_report_fn *on_report;
    p2p_report_fn *on_model;
    p2p_health_fn *on_health;
    p2p_log_fn *on_log;
    void *user;
} p2p_node_config;
P2P_API p2p_status p2p_node_new(p2p_node **out, const p2p_node_config *config);
P2P_API p2p_status p2p_node_new_from_files(p2p_node **out, const char *swarm_file, const char *key_file, p2p_vec x);
P2P_API p2p_status p2p_node_run(p2p_node *self);
P2P_API p2p_status p2p_node_step(p2p_node *self, p2p_event *event);
P2P_API int p2p_node_fd(p2p_node *self);
P2P_API p2p_status p2p_node_next(p2p_node *self, double seconds, p2p_event *event);
#define P2P_ALL_LAYERS SIZE_MAX
P2P_API p2p_status p2p_node_submit_layer(p2p_node *self, size_t layer);
P2P_API void p2p_node_stop(p2p_node *self);
P2P_API p2p_status p2p_node_finish_training(p2p_node *self);
typedef enum {
    P2P_LEAVE_FOR_GOOD,
    P2P_LEAVE_TO_REJOIN
} p2p_leaving;
P2P_API void p2p_node_leave(p2p_node *self, p2p_leaving how);
P2P_API p2p_status p2p_node_checkpoint(p2p_node *self, const char *path);
P2P_API p2p_status p2p_node_copy_iterate(p2p_node *self, p2p_vec x, uint32_t *round);
P2P_API p2p_status p2p_node_set_app_state(p2p_node *self, const void *bytes, size_t length);
P2P_API size_t p2p_node_get_app_state(p2p_node *self, void *bytes, size_t capacity);
enum { P2P_MEAN_MAX = 4096 };
P2P_API p2p_status p2p_node_mean(p2p_node *self, double *values, size_t count);
P2P_API p2p_status p2p_node_wait_mean(p2p_node *self, double *values, size_t count, double seconds);
P2P_API p2p_status p2p_node_update_members(p2p_node *self, p2p_swarm *swarm);
P2P_API p2p_view p2p_node_solution(const p2p_node *self);
P2P_API p2p_end p2p_node_end(const p2p_node *self);
P2P_API p2p_status p2p_node_verdict(const p2p_node *self, p2p_verdict *out);
P2P_API p2p_status p2p_node_diagnostics(const p2p_node *self, p2p_diagnostics *out);
P2P_API void p2p_node_destroy(p2p_node **self);
P2P_API p2p_status p2p_swarm_run(const p2p_node_config *config, const char *transport,
                                 p2p_status (*problem_of)(void *user, size_t rank, p2p_problem **out),
                                 volatile int *stop);
#ifdef __cplusplus
}
#endif
#endif
