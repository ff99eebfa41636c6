/*
 * A compressed, fault-tolerant all-reduce of gradients. It serves applications that manage their own model and
 * optimiser, such as p2popt.torch.DataParallel. All nodes receive the same means, and the traffic per node stays
 * bounded as the swarm grows. See p2popt-averager(7) for the communication cost, failure handling and an example.
 *
 * Start each operation, or task, with p2p_averager_begin and complete it with p2p_averager_wait. Only one thread at a
 * time may use an averager. Functions that return a status return P2P_EINVAL if a required pointer is NULL.
 */
#ifndef P2POPT_AVERAGER_H
#define P2POPT_AVERAGER_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** An opaque handle for a node that averages an application's gradients. */
typedef struct p2p_averager p2p_averager;

/** The maximum length in bytes of a note, which is an application-defined message attached to a task. */
enum { P2P_NOTE_MAX = 1 << 20 };

/** One layer (tensor) of the gradient. This struct never changes. */
typedef struct {
    const char *name; /* matched against the patterns in the `layer-compressors` setting */
    size_t dim;       /* number of entries, which may be 0 */
    int exact;        /* 1: send this layer uncompressed */
} p2p_averager_layer;

struct p2p_simulator;

/** The arguments of p2p_averager_new, which copies them. Zero the struct, then set the members that you need. */
typedef struct {
    size_t size; /* sizeof(p2p_averager_config) */
    /**
     * The swarm configuration, rank, key pair, socket and log callback. Leave `problem`, `loop` and `checkpoint`
     * unset.
     */
    const p2p_node_config *node;
    /**
     * For tests only; see unstable/simulator.h. If it is NULL, the node uses real sockets and a background thread.
     */
    struct p2p_simulator *simulator;
    const p2p_averager_layer *layers;
    size_t layer_count;
    /**
     * The number of steps already applied to the application's state, and a hash of that state. Nodes that agree on
     * both are assumed to have the same state.
     */
    uint64_t steps, digest;
    /**
     * Link latency in seconds and bandwidth in bytes per second, or 0 if unknown. They determine whether a step takes
     * one hop or two, and must be the same at all nodes.
     */
    double latency, bandwidth;
    p2p_dtype type; /* element type of the gradients */
} p2p_averager_config;

/**
 * Create an averager. It connects to the other nodes during its first task.
 *
 * @param out receives the averager, which the caller frees with p2p_averager_destroy.
 * @return as for p2p_node_new; P2P_ENOTSUP if the configuration has a setting or compressor that averagers do not
 *     support.
 */
P2P_API p2p_status p2p_averager_new(p2p_averager **out, const p2p_averager_config *config);

/** Free an averager. Unless it has completed P2P_TASK_LEAVE, the next averager with this rank rejoins the run. */
P2P_API void p2p_averager_destroy(p2p_averager **self);

/** Return the underlying node, for use with p2p_node_health and p2p_node_stop. The averager owns it. */
P2P_API p2p_node *p2p_averager_node(p2p_averager *self);

/**
 * Submit one layer's gradient for the next step. The call compresses it without blocking on the network, so the last
 * layers can be sent while backpropagation is still computing the first ones. Layers that are not submitted count as
 * zero. Starting any task other than a step discards the submitted layers.
 *
 * @param gradient must have the layer's dimension and the configured type, and may contain non-finite entries. It is
 *     not accessed after the call.
 * @return P2P_OK; P2P_EINVAL if the index, dimension or type is wrong, the layer was already submitted, or a task is
 *     in progress.
 */
P2P_API p2p_status p2p_averager_put(p2p_averager *self, size_t layer, p2p_view gradient);

/** The operations that an averager can perform. */
typedef enum {
    /**
     * Synchronise the application state with the leader, the node that has completed the most steps. Do this before
     * every step. It sends nothing while the nodes are in sync.
     */
    P2P_TASK_SYNC,
    P2P_TASK_STEP,      /* average the gradients */
    P2P_TASK_LAST_STEP, /* the same, and signal that this node would like to finish afterwards */
    P2P_TASK_GATHER,    /* exchange notes with all nodes that are also gathering, even outdated ones */
    P2P_TASK_LEAVE      /* synchronise one last time and leave; destroy the averager afterwards */
} p2p_averager_task;

/**
 * Start a task without blocking. Complete it with p2p_averager_wait.
 *
 * @param note `length` bytes of application data, at most P2P_NOTE_MAX, which are copied. The note is sent to every
 *     node, so its cost grows with the swarm. Receivers read it with p2p_averager_metadata.
 * @return P2P_OK; P2P_EINVAL if the note is too long, another task is in progress, or the node has left.
 */
P2P_API p2p_status p2p_averager_begin(p2p_averager *self, p2p_averager_task task, const void *note, size_t length);

/** The events that p2p_averager_wait reports. */
typedef enum {
    P2P_AVERAGER_DONE, /* the task is complete */
    /** The step produced no mean, because this node's state is out of date. The next P2P_TASK_SYNC replaces it. */
    P2P_AVERAGER_OUTDATED,
    P2P_AVERAGER_GIVE, /* another node needs the state: call p2p_averager_set_state, then wait again */
    P2P_AVERAGER_TAKE, /* load the leader's state from p2p_averager_get_state, then wait again */
    P2P_AVERAGER_ENDED /* the swarm was stopped, or has completed as many steps as `rounds` allows */
} p2p_averager_event;

/**
 * Wait for the next event of the current task. P2P_AVERAGER_GIVE and P2P_AVERAGER_TAKE occur only during
 * P2P_TASK_SYNC and P2P_TASK_LEAVE.
 *
 * @param seconds the timeout, from 0 to INFINITY.
 * @return P2P_OK if *event was set; P2P_EAGAIN if the timeout expired; P2P_EINVAL if no task is in progress. All
 *     other errors are fatal. They are those of p2p_node_run, P2P_EPROTO, and P2P_EREFUSED if the other nodes left before this one obtained their model.
 */
P2P_API p2p_status p2p_averager_wait(p2p_averager *self, double seconds, p2p_averager_event *event);

/**
 * Provide the application state in response to P2P_AVERAGER_GIVE. It typically consists of the weights and the
 * optimiser's moments, in any format.
 *
 * @param bytes `length` bytes, borrowed until the next event or error.
 * @return P2P_OK; P2P_EINVAL if the state was not requested.
 */
P2P_API p2p_status p2p_averager_set_state(p2p_averager *self, const void *bytes, size_t length);

/**
 * Return the leader's state after P2P_AVERAGER_TAKE, or NULL at any other time. Its *length bytes belong to the
 * averager, and are valid until the next call of p2p_averager_wait.
 */
P2P_API const void *p2p_averager_get_state(const p2p_averager *self, size_t *length);

/**
 * Get the mean gradient of a layer after a step. The result is bitwise identical at all nodes. Call this before
 * submitting another layer or starting another task.
 *
 * @param mean receives the mean, with NaN if some node's gradient for this layer was not finite.
 * @param is_used set to 0 if no node submitted this layer, in which case `mean` is unchanged.
 * @return P2P_OK; P2P_EINVAL if the index, dimension or type is wrong, or no mean is available; P2P_EPROTO if a
 *     message cannot be decoded.
 */
P2P_API p2p_status p2p_averager_get(p2p_averager *self, size_t layer, p2p_vec mean, int *is_used);

/**
 * Return the note that a node attached to the latest task. The result is NULL if the node did not take part in the
 * latest step or gather. After P2P_AVERAGER_GIVE, the available notes are those of the nodes that will receive the
 * state. After P2P_TASK_LEAVE, they are those of the nodes that left with the same state. The *length bytes belong to
 * the averager and are valid until the next task.
 */
P2P_API const void *p2p_averager_metadata(const p2p_averager *self, size_t rank, size_t *length);

/** The progress of an averager. */
typedef struct {
    size_t size;    /* the library's sizeof(p2p_averager_progress) */
    uint64_t steps; /* number of steps applied to the state */
    int hops;       /* network hops that the gradients take in a step: 1 or 2 */
    int is_busy;    /* a task is in progress */
    int is_settled; /* P2P_TASK_SYNC would send nothing */
    int is_last;    /* every participant of the latest step used P2P_TASK_LAST_STEP */
} p2p_averager_progress;

/**
 * Return the progress of an averager. The result belongs to the averager and is valid until the next call. If self is
 * NULL, all members but `size` are 0.
 */
P2P_API const p2p_averager_progress *p2p_averager_get_progress(p2p_averager *self);

#ifdef __cplusplus
}
#endif
#endif
