/*
 * Means of gradients, for a program that keeps its model and its optimiser to itself, as p2popt.torch.DataParallel does.
 * The traffic of a node does not grow with the swarm, and all nodes apply the same means. p2popt-averager(7) has the
 * traffic, the failures and an example.
 *
 * The program begins a task, and then waits until it is done. One thread at a time may use an averager. A function that
 * returns a status returns P2P_EINVAL if a required pointer is NULL.
 */
#ifndef P2POPT_AVERAGER_H
#define P2POPT_AVERAGER_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A node that averages the gradients of a program. */
typedef struct p2p_averager p2p_averager;

/** Bytes of the longest note. */
enum { P2P_NOTE_MAX = 1 << 20 };

/** A layer of the gradient. This struct never changes. */
typedef struct {
    const char *name; /* for the swarm key `layer` */
    size_t dim;       /* entries; may be 0 */
    int exact;        /* 1: it is sent without compression */
} p2p_averager_layer;

struct p2p_simulator;

/** The settings of an averager, which are copied. Set all bytes to 0, then fill the members that you need. */
typedef struct {
    size_t size; /* sizeof(p2p_averager_config) */
    /** The description, the rank, the identity, the socket and the log. It has no problem, own loop or checkpoint. */
    const p2p_node_config *node;
    struct p2p_simulator
        *simulator; /* for tests (unstable/simulator.h). NULL: the node has sockets, and a background thread */
    const p2p_averager_layer *layers;
    size_t layer_count;
    /** The steps that the state of the program includes, and a hash of it. Nodes with equal pairs have equal states. */
    uint64_t steps, digest;
    /** The latency (s) and the bandwidth (bytes/s) of the links decide between one hop and two. 0: unknown. */
    double latency, bandwidth;
    p2p_dtype type;
} p2p_averager_config;

/**
 * Make an averager. It connects in its first task.
 *
 * @return as p2p_node_new. P2P_ENOTSUP: the description has a key or a compressor that an averager cannot follow.
 */
P2P_API p2p_status p2p_averager_new(p2p_averager **out, const p2p_averager_config *config);

/** Free the averager. Unless it has done P2P_TASK_LEAVE, the next averager of this rank rejoins the run. */
P2P_API void p2p_averager_destroy(p2p_averager **self);

/** The node, for p2p_node_health and p2p_node_stop. It belongs to the averager. */
P2P_API p2p_node *p2p_averager_node(p2p_averager *self);

/**
 * Compress the final gradient of a layer for the next step, without waiting. The last layers are sent while the program
 * computes the first ones. A layer that is not put counts as zeros. Any task but a step discards the layers.
 *
 * @param gradient is not used after the call. Its entries need not be finite.
 * @return P2P_OK; P2P_EINVAL: wrong index, size or type, the layer was put before, or a task is not done.
 */
P2P_API p2p_status p2p_averager_put(p2p_averager *self, size_t layer, p2p_view gradient);

/** The tasks of an averager. */
typedef enum {
    /** Give all nodes the state of the leader. Do this before each step. It sends nothing if the states are equal. */
    P2P_TASK_SETTLE,
    P2P_TASK_STEP,      /* average the gradients */
    P2P_TASK_LAST_STEP, /* as P2P_TASK_STEP, from a node that would like to end after this step */
    P2P_TASK_GATHER,    /* exchange notes with the nodes that do so now, also with outdated ones */
    P2P_TASK_LEAVE      /* compare and settle the states a last time. Then destroy the averager */
} p2p_averager_task;

/**
 * Begin a task, without waiting.
 *
 * @param note up to P2P_NOTE_MAX bytes, which are copied. Each node gets them, so long notes make the traffic grow.
 * @return P2P_OK; P2P_EINVAL: the note is too long, another task is not done, or the node has left.
 */
P2P_API p2p_status p2p_averager_begin(p2p_averager *self, p2p_averager_task task, const void *note, size_t length);

/** Result of p2p_averager_wait. */
typedef enum {
    P2P_AVERAGER_DONE,
    /** The step has ended without a mean, because this node has an old state. The next settling replaces it. */
    P2P_AVERAGER_OUTDATED,
    P2P_AVERAGER_GIVE, /* call p2p_averager_give, and wait again */
    P2P_AVERAGER_TAKE, /* load the bytes of p2p_averager_state, and wait again */
    P2P_AVERAGER_ENDED /* the swarm was stopped, or has done the steps of its key `rounds` */
} p2p_averager_event;

/**
 * Continue the task. Only settling and leaving have the events P2P_AVERAGER_GIVE and P2P_AVERAGER_TAKE.
 *
 * @param seconds maximum time, from 0 to INFINITY.
 * @return P2P_OK with an event. P2P_ETIMEDOUT while p2p_averager_look has is_busy: call again. P2P_EINVAL: there is no
 *         task. All other errors are final: those of p2p_node_run; P2P_EPROTO; P2P_EREFUSED: the other nodes are gone,
 *         and this node does not have their model.
 */
P2P_API p2p_status p2p_averager_wait(p2p_averager *self, double seconds, p2p_averager_event *event);

/**
 * After P2P_AVERAGER_GIVE: provide the state of the program, such as its weights and the moments of its optimiser.
 *
 * @param bytes borrowed until the next event or error.
 * @return P2P_OK; P2P_EINVAL: the averager has not asked for a state.
 */
P2P_API p2p_status p2p_averager_give(p2p_averager *self, const void *bytes, size_t length);

/** After P2P_AVERAGER_TAKE: returns the state of the leader, which is valid until the next wait. Otherwise NULL. */
P2P_API const void *p2p_averager_state(const p2p_averager *self, size_t *length);

/**
 * After a step: write the mean of a layer. It has the same bits at all nodes. The call must come before the next layer
 * is put and before the next task.
 *
 * @param mean    gets NaN if the layer was not finite at some node.
 * @param is_used set to 0 if no node has put the layer. `mean` is then unchanged.
 * @return P2P_OK; P2P_EINVAL: wrong index, size or type, or there is no mean; P2P_EPROTO.
 */
P2P_API p2p_status p2p_averager_get(p2p_averager *self, size_t layer, p2p_vec mean, int *is_used);

/**
 * Returns the note of a node that has taken part in the last step or gathering, or NULL if it has not. After
 * P2P_AVERAGER_GIVE, the notes are those of the nodes that take the state. After leaving, they are those of the
 * nodes that leave with the same state. A note is valid until the next task.
 */
P2P_API const void *p2p_averager_note(const p2p_averager *self, size_t rank, size_t *length);

/** The progress of an averager. */
typedef struct {
    size_t size;    /* sizeof(p2p_averager_progress) of the library */
    uint64_t steps; /* that the state includes */
    int hops;       /* of a step without its vote: 1 or 2 */
    int is_busy;    /* a task is not done */
    int is_settled; /* P2P_TASK_SETTLE would send nothing */
    int is_last;    /* all nodes of the last step have done it as P2P_TASK_LAST_STEP */
} p2p_averager_progress;

/** Returns the progress, which belongs to self, and is valid until the next call. It has zeros if self is NULL. */
P2P_API const p2p_averager_progress *p2p_averager_look(p2p_averager *self);

#ifdef __cplusplus
}
#endif
#endif
