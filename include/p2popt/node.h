/*
 * Running one node of a swarm, or a whole swarm in one process. There are three ways to run a node:
 *
 *     p2p_node_run   runs to completion on the calling thread
 *     p2p_node_step  does one unit of work without blocking
 *     p2p_node_next  returns whenever the node needs a gradient
 *
 * Callbacks run only inside these functions, p2p_node_submit_layer and p2p_node_wait_mean, or on the background
 * thread. These functions are not reentrant, and return P2P_EINVAL if a callback calls them for its own node. A
 * callback that runs on an application thread may throw a C++ exception, which makes the node fail with P2P_EUSER.
 * pthread_cancel takes effect between two units of work and leaves the node usable.
 *
 * Callbacks and other threads may call p2p_node_set_app_state, p2p_node_get_app_state, p2p_node_mean,
 * p2p_node_update_members, p2p_node_end, p2p_node_verdict, p2p_node_diagnostics and p2p_node_health. A call from
 * another thread blocks until the current unit of work is complete.
 *
 * Functions that return a status return P2P_EINVAL if a required pointer is NULL.
 */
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

/** An opaque handle for one node of a swarm. */
typedef struct p2p_node p2p_node;

/** Why a run ended. */
typedef enum {
    P2P_END_NONE = 0, /* still running */
    P2P_END_ROUNDS,   /* the round limit was reached */
    /** A convergence check met the tolerance. The result is the point that was checked, normally the mean iterate. */
    P2P_END_TOLERANCE,
    P2P_END_STOPPED, /* a node was asked to stop, and all stopped after the same round */
    P2P_END_FAILED,  /* an error occurred; see the status and the message */
    P2P_END_LEFT     /* this node left, and the others continue */
} p2p_end;

/** The kinds of event that p2p_node_step reports. */
typedef enum {
    P2P_EVENT_MORE,    /* work was done; call again immediately */
    P2P_EVENT_WAIT,    /* idle until p2p_node_fd is readable or `wait` milliseconds have passed */
    P2P_EVENT_ROUND,   /* a round is complete */
    P2P_EVENT_END,     /* this node's run has ended; further calls return the same event */
    P2P_EVENT_GRADIENT /* the application must compute the gradient at x; reported once per gradient */
} p2p_event_kind;

/** An event from p2p_node_step or p2p_node_next. The caller sets `size`, and the library fills in the rest. */
typedef struct {
    size_t size; /* sizeof(p2p_event) */
    p2p_event_kind kind;
    int wait;       /* with P2P_EVENT_WAIT: the poll timeout in milliseconds */
    uint32_t round; /* number of completed rounds */
    /**
     * The current iterate, valid until the next step. Its `data` is NULL before the first round and whenever the
     * background thread could modify it. With P2P_EVENT_GRADIENT, it is the point at which to evaluate the gradient,
     * and each layer stays valid until you submit that layer's gradient.
     */
    p2p_view x;
    /**
     * With P2P_EVENT_GRADIENT: the number of the minibatch to use. Requests with the same number must use the same
     * samples, because some methods evaluate one minibatch at several points. UINT32_MAX requests the full gradient.
     * An application without minibatches, as an explicit `batch` of 0 declares, ignores this number.
     */
    uint32_t batch_index;
    /**
     * With P2P_EVENT_GRADIENT: 1 for an extra request, with which the node measures the curvature or checks
     * convergence. Its x need not be an iterate, and the number of such requests differs between nodes.
     */
    int is_probe;
    p2p_end end;       /* with P2P_EVENT_END: the reason */
    p2p_status status; /* with P2P_END_FAILED: the error; otherwise P2P_OK */
    /** With P2P_END_FAILED: the error message. It is never NULL, and is valid until the node is destroyed. */
    const char *message;
} p2p_event;

/** The value of `until` in a p2p_absence for a node that has not returned. */
#define P2P_STILL_ABSENT UINT32_MAX

/**
 * A period during which a node was unreachable. The node is either one to which the reporting node had no path, or
 * the reporting node itself if it joined late. With a robust aggregator on a sparse graph, a neighbour counts as
 * reachable only over paths of at most two edges.
 *
 * This struct never changes.
 */
typedef struct {
    uint32_t rank;
    uint32_t from;      /* round in which the reporting node learnt of the first failure */
    uint32_t until;     /* round of the latest return, or P2P_STILL_ABSENT */
    uint32_t reachable; /* number of nodes still reachable after the failure, including the reporting node */
} p2p_absence;

/**
 * The time that a node has spent waiting for its neighbours, which helps to find stragglers. Both fractions are
 * relative to the time since its first round. This struct never changes.
 */
typedef struct {
    double share;       /* fraction spent waiting, from 0 to 1; NaN if no time has passed */
    double for_slowest; /* fraction spent waiting for `slowest` alone; 0 if it never waited for just one */
    size_t slowest;     /* rank of the neighbour with the largest such fraction, which may itself be waiting */
} p2p_waiting;

/**
 * The traffic, timing and training progress of a node, as found in a p2p_report or returned by p2p_node_health. It
 * contains no pointers, so a copy stays valid.
 */
typedef struct {
    size_t size; /* sizeof(p2p_statistics), which the caller of p2p_node_health sets */

    uint64_t bytes_sent, bytes_received; /* totals over all neighbours, including framing and encryption */
    uint64_t bits_sent;                  /* payload bits, counting a message once however many nodes receive it */
    double bits_nominal;                 /* `bits_sent` by the idealised formulas used in papers */
    uint64_t vectors_sent;               /* number of full-length vectors that `bits_sent` encodes */

    double seconds; /* time since the first round began, which is virtual in a simulation */
    /**
     * Seconds spent on gradients, on encoding, and on decoding and updating the iterate. Under p2p_swarm_run, they
     * are NaN unless `on_health` is set.
     */
    double compute, encode, decode;
    /**
     * The fraction of `seconds` spent on local steps or on an application-driven loop's gradients, or NaN if neither
     * applies.
     */
    double busy;
    p2p_waiting waiting;  /* time spent waiting for neighbours */
    uint64_t local_steps; /* total since the node started; 0 without the `round-duration` setting */

    double optimality; /* optimality measure of the latest convergence check (see p2p_measure), or NaN */
    /**
     * The local objective f_i(x) plus the shared regulariser, so that its mean over the reachable nodes is their
     * global objective. It is NaN if the problem has no value or config.report_objective is 0. This member and the
     * next three are evaluated only for a report.
     */
    double local_objective;
    /**
     * The classification accuracy of x on the local samples, from 0 to 1, or NaN without classes or
     * config.report_objective. After the final check of a minibatch run, this and the validation scores cover all
     * nodes; see p2popt-sgd(7).
     */
    double accuracy;
    double validation_loss, validation_accuracy; /* loss and accuracy on config.validation, or NaN */
} p2p_statistics;

/**
 * A progress report from a node. The report and everything it points to are valid only during the callback, so copy
 * the values that you need rather than the struct.
 */
typedef struct {
    size_t size; /* the library's sizeof(p2p_report) */
    size_t rank;
    uint32_t round;         /* number of completed rounds */
    uint32_t resumed;       /* round of the checkpoint from which the node resumed, or 0 */
    p2p_end end;            /* P2P_END_NONE except in the final report */
    const char *parameters; /* the method as it runs, such as "cold:step=0.39,gossip=0.5,dual=0.5" */
    const p2p_statistics *statistics;
    const p2p_verdict *verdict; /* its outcome is P2P_NO_OUTCOME, except in a final report or for `on_model` */
    /** The evidence behind the verdict. Once there is an outcome, its arrays have an element for each rank. */
    const p2p_diagnostics *diagnostics;

    p2p_view x;       /* the current iterate */
    double objective; /* f(x) plus the regulariser if a convergence check ended the run, otherwise NaN */
    size_t included;  /* number of nodes whose data `objective` or statistics->optimality includes */
    /** This node's personalised model, shaped like x. Its `data` is NULL if the method has none. */
    p2p_view personal;
    double personal_value; /* f_i at `personal`, or NaN */
    /**
     * Results of a coupled problem, whose `data` is NULL for other problems; see p2popt-coupled(7). `prices` contains
     * one double per budget: the decrease in total cost per additional unit of that budget. Copy `warm_start` to
     * start a later run from this solution.
     */
    p2p_view prices, warm_start;

    size_t neighbours, absent; /* number of neighbours, and how many of them are neither live nor on standby */
    /**
     * All nodes that have been absent since this node started, sorted by rank. With P2P_END_TOLERANCE, the list comes
     * from the final convergence check, so it names the nodes that `objective` excludes.
     */
    const p2p_absence *absences;
    size_t absence_count;
    /**
     * Sorted ranks of nodes whose contribution is in doubt although they are not in `absences`. These are the ends of
     * broken links that may have affected the result and, with a robust aggregator, nodes that others reported as
     * missing. A Byzantine node can forge both kinds of report.
     */
    const uint32_t *unconfirmed;
    size_t unconfirmed_count;
    /** In the final report: the sorted ranks of the nodes whose data the result excludes; see p2popt-faults(7). */
    const uint32_t *missing;
    size_t missing_count;
} p2p_report;

/**
 * Callback that receives progress reports. It runs on the node's thread between rounds, and once more at the end of
 * the run, before the node waits for lagging neighbours.
 *
 * If the run ends before its first round, there is no iterate and therefore no report. Use p2p_node_end to find out
 * how it ended.
 */
typedef void p2p_report_fn(void *user, const p2p_report *report);

struct p2p_health;
struct p2p_neighbour;
struct p2p_data_config;

/**
 * Callback that receives the health of a node and its neighbours. It runs on the node's thread about once a second,
 * before each report, and at the end of the run. The array `neighbours` has health->neighbours entries, which are
 * neighbours->size bytes apart. The arguments are valid only during the call.
 */
typedef void p2p_health_fn(void *user, const struct p2p_health *health, const p2p_statistics *statistics,
                           const struct p2p_neighbour *neighbours);

/** Whether a node resumes from a checkpoint. */
typedef enum {
    P2P_RESUME_NEVER, /* start at round 0 */
    P2P_RESUME,       /* use the newest round that the swarm can; P2P_EIO if this node has no checkpoint */
    P2P_RESUME_IF_ANY /* the same, but without a checkpoint, join the nodes that resume or start at round 0 */
} p2p_resume;

/**
 * The arguments of p2p_node_new and p2p_swarm_run. Zero the struct, then set `size` and the members that you need.
 * All callbacks are optional. Members that did not exist when the application was compiled are treated as 0.
 */
typedef struct {
    size_t size;                  /* sizeof(p2p_node_config) */
    p2p_swarm *swarm;             /* the configuration, borrowed until the node is destroyed */
    size_t rank;                  /* index of this node, from 0; see p2p_swarm_rank_of */
    const p2p_identity *identity; /* copied; must be NULL unless the `security` setting is curve */
    const char *listen;           /* endpoint to bind, such as "tcp://0.0.0.0:5600"; NULL: as configured */
    int listen_fd;                /* an existing listening socket, which the node will close; 0: create one */
    /**
     * If 1, a library thread keeps the node running between the application's calls, from the first step on.
     * Neighbours then wait for the application indefinitely. Callbacks may run on this thread and must not throw.
     */
    int background;
    size_t threads; /* number of threads for built-in gradients and chunks; 0: the `threads` setting */

    p2p_problem *problem;        /* borrowed; NULL: built from the `problem` and `data` settings */
    const p2p_loop_config *loop; /* selects an application-driven loop instead of `problem` */
    /**
     * Privacy options and the initial model for a run on a data set, or NULL for the defaults. The struct is declared
     * in p2popt/tables.h, and is borrowed until the node is destroyed.
     */
    const struct p2p_data_config *data;
    p2p_problem *validation; /* held-out samples, used with `report_objective`; borrowed; not for p2p_swarm_run */

    const char *checkpoint; /* existing directory for checkpoints; NULL: no checkpoints */
    /** Rounds between checkpoints. 0 means a tenth of the run but at most 1000, and UINT32_MAX only at the end. */
    uint32_t checkpoint_every;
    p2p_resume resume;
    /**
     * An existing directory in which a continuous-mode node with convergence checks saves its problem and its latest
     * converged model; see p2popt-membership(7). It defaults to `checkpoint`. If both are NULL, the swarm starts from
     * scratch when all nodes restart. Other runs ignore this member.
     */
    const char *state_folder;
    int allow_missing; /* 1: in continuous mode, also accept a model that only a minority converged on */

    uint32_t report_every; /* rounds between reports; 0: the `report-every` setting */
    int report_objective;  /* 1: reports include the objective, at the cost of a pass over the local data */
    p2p_report_fn *on_report;
    /**
     * In continuous mode (rounds=unlimited), receives each converged model, that is, the point of a convergence check
     * that met the tolerance and included more than half of the members. The report's verdict contains the optimality
     * measure and those members. With `max-byzantine`, it receives the model of each certified fit.
     */
    p2p_report_fn *on_model;
    p2p_health_fn *on_health;
    p2p_log_fn *on_log;
    void *user; /* passed to every callback */
} p2p_node_config;

/**
 * Create a node. This validates the configuration, reads the data, sets up the method and binds the listening socket.
 * It calls no callback except `on_log`. After an error that the neighbours cannot detect themselves, it logs the
 * error and spends up to 10 s trying to notify them.
 *
 * If the host name of the endpoint does not resolve yet, the node keeps trying once it runs, for up to
 * `connect-timeout`; see p2popt-swarm(5).
 *
 * @param out receives the node, which the caller frees with p2p_node_destroy.
 * @return P2P_OK; P2P_EINVAL, P2P_EPARSE or P2P_ENOTSUP if a setting is invalid or unsupported;
 *     P2P_EIO (data, address in use); P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_new(p2p_node **out, const p2p_node_config *config);

/**
 * Create a node for an application whose optimiser updates x in place. The node uses an application-driven loop
 * without a gradient buffer (see p2p_loop_config) and a background thread. Drive it with p2p_node_next.
 *
 * @param out receives the node, which the caller frees with p2p_node_destroy.
 * @param swarm_file the configuration written by p2popt-init(1).
 * @param key_file this node's secret key. The position of its public key in the configuration determines the rank.
 * @param x the parameters, which hold the initial point. They are borrowed until the node is destroyed.
 * @return P2P_OK; P2P_EREFUSED if no node has this key; otherwise the errors of p2p_swarm_read, p2p_identity_read and
 *     p2p_node_new.
 */
P2P_API p2p_status p2p_node_new_from_files(p2p_node **out, const char *swarm_file, const char *key_file, p2p_vec x);

/**
 * Run a node to completion on the calling thread. The node connects to its neighbours, iterates until the run ends,
 * and closes its connections. A node can run only once. Denormal numbers are flushed to zero on this thread during
 * the call.
 *
 * A neighbour that is silent for `round-timeout` is treated as failed, and the run continues. A callback that fails
 * or returns a non-finite gradient ends only this node, whereas divergence ends all nodes, except in continuous mode
 * with convergence checks. Nodes that refuse a neighbour because its configuration differs may log a warning and keep
 * waiting, up to `connect-timeout`, so that it can be corrected and restarted.
 *
 * Some problems use BLAS, whose thread count the library leaves to the application. Limit it to one, for example with
 * openblas_set_num_threads(1), so that nodes on the same machine do not slow each other down and results do not
 * depend on the number of processors.
 *
 * @return P2P_OK if the run ended normally, even without converging (see p2p_node_verdict); P2P_EREFUSED if a key was
 *     rejected or a neighbour's configuration differs; P2P_ETIMEDOUT if a neighbour did not connect within
 *     `connect-timeout`, all neighbours failed, or too few remain for the aggregator; P2P_EDIVERGED; P2P_EUSER if a
 *     callback failed; P2P_EINVAL if the run has already ended or the node uses an application-driven loop;
 *     P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_run(p2p_node *self);

/**
 * Perform one unit of work without blocking on the network. A unit is at most one stage of a round.
 *
 * Successive calls may come from different threads, but must not overlap. Denormal numbers are flushed to zero during
 * the call. You can switch to p2p_node_run after any number of steps.
 *
 * @param event receives the event. The caller must set event->size.
 * @return P2P_OK, even if the node has failed, which event->status reports; P2P_EINVAL if event->size is invalid.
 */
P2P_API p2p_status p2p_node_step(p2p_node *self, p2p_event *event);

/**
 * Return a file descriptor that becomes readable when p2p_node_step has work to do. Use it with poll, epoll or an
 * event loop, and expect spurious wake-ups. The node owns the descriptor, so do not read from it or close it.
 *
 * @return the descriptor, or -1 if the run has ended or the system is out of descriptors.
 */
P2P_API int p2p_node_fd(p2p_node *self);

/**
 * Submit a gradient and run the node until it needs the next one or ends. This function requires an
 * application-driven loop; see p2p_loop_config. If no gradient has been requested, as on the first call, none is
 * submitted. The node accepts a gradient that is not finite if it can reject the point instead, as with most probes,
 * so the error can come several rounds after the first such gradient.
 *
 * @param seconds the timeout, from 0 to INFINITY. A stage that has already started is completed.
 * @param event as for p2p_node_step. It may be NULL, in which case calls after the end of the run return P2P_EINVAL.
 * @return P2P_OK with P2P_EVENT_GRADIENT or a normal P2P_EVENT_END; P2P_EAGAIN if the gradient was accepted but the
 *     timeout expired, so call again; P2P_ENONFINITE if the gradient was rejected because it is not finite, in
 *     which case the event repeats the request; P2P_EINVAL if the call was invalid. If event->end is P2P_END_FAILED,
 *     the status is a fatal error as for p2p_node_run.
 */
P2P_API p2p_status p2p_node_next(p2p_node *self, double seconds, p2p_event *event);

/** For p2p_node_submit_layer: all layers that have not been submitted yet. */
#define P2P_ALL_LAYERS SIZE_MAX

/**
 * Submit one layer of the gradient in an application-driven loop. If vectors are split into chunks (see the
 * `chunk-size` setting), the node can then send the last layers while backpropagation is still computing the first
 * ones. The call does not block on the network and may come from any thread. An event loop must call p2p_node_step
 * afterwards.
 *
 * @param layer the index of the layer, or P2P_ALL_LAYERS for all remaining layers.
 * @return P2P_OK; P2P_EINVAL if the node is not waiting for this layer; P2P_ENONFINITE if the gradient was rejected
 *     because it is not finite.
 */
P2P_API p2p_status p2p_node_submit_layer(p2p_node *self, size_t layer);

/**
 * Ask all nodes to stop after the same round. The call returns immediately, and is safe in signal handlers and on
 * other threads. The other nodes log which node made the request. A node that has lost its neighbours stops alone.
 *
 * In a Byzantine-robust run, the request stops only this node. If every node is asked within one second, they still
 * stop after the same round.
 */
P2P_API void p2p_node_stop(p2p_node *self);

/**
 * Signal that the application's optimiser has taken its last step. This requires an application-driven loop with a
 * p2p_optimiser_buffers. Keep calling p2p_node_next, without taking further steps, until P2P_EVENT_END.
 *
 * The node continues to gossip until all reachable nodes have finished. They then end with P2P_END_STOPPED, and
 * receive the mean of their models and a common verdict. The verdict lists a node as missing if, after it finished,
 * the others trained for more than 12 rounds and for more than a fifth as many rounds as it did.
 *
 * @return P2P_OK; P2P_ENOTSUP if the method does not use the optimiser; P2P_EINVAL if the node is not iterating.
 */
P2P_API p2p_status p2p_node_finish_training(p2p_node *self);

/** Whether a node leaves its run permanently or temporarily. */
typedef enum {
    /** A new node with this rank waits, for up to `connect-timeout`, until its neighbours start their next run. */
    P2P_LEAVE_FOR_GOOD,
    /** A new node with this rank rejoins the run, as after a crash. You may call p2p_node_destroy immediately. */
    P2P_LEAVE_TO_REJOIN
} p2p_leaving;

/**
 * Leave the run after the current round. The other nodes are notified, so they continue without waiting for
 * `round-timeout`. The call returns immediately, and is safe in signal handlers and on other threads. If it is called
 * with both values of `how`, P2P_LEAVE_TO_REJOIN takes precedence.
 *
 * A node that has waited a second for a neighbour's vector leaves in mid-round, without writing a checkpoint. Before
 * the first round, it leaves immediately, and the other nodes wait for it to restart.
 */
P2P_API void p2p_node_leave(p2p_node *self, p2p_leaving how);

/**
 * Write a checkpoint to a file immediately. To resume from the file, it must be named node-RANK.checkpoint and be in
 * the directory config.checkpoint.
 *
 * The node must either be between rounds, or be waiting for the first gradient of a round with no layer submitted
 * yet. In the latter case, it requests that gradient again when it resumes.
 *
 * @return P2P_OK; P2P_ENOTSUP in round 0 or at any other point of a round; P2P_EIO; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_checkpoint(p2p_node *self, const char *path);

/**
 * Copy the iterate of the latest completed round. This is safe on other threads while the node is running.
 *
 * @param x receives the iterate, and must have the problem's dimension and element type.
 * @param round receives the number of completed rounds, unless it is NULL.
 * @return P2P_OK; P2P_EINVAL if x has the wrong dimension or type; P2P_EAGAIN if no round has completed since this
 *     function was first called, in which case try again later; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_copy_iterate(p2p_node *self, p2p_vec x, uint32_t *round);

/**
 * Store application data, such as optimiser state, for crash recovery. The bytes are copied and replace any earlier
 * data. The node saves them in every checkpoint, and sends them to neighbours that join without one. Retrieve them
 * with p2p_node_get_app_state.
 *
 * @param length the number of bytes: at most 64 KiB plus four times the size of the iterate, and never more than 1
 *     GiB.
 * @return P2P_OK; P2P_EINVAL if the data are too long; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_set_app_state(p2p_node *self, const void *bytes, size_t length);

/**
 * Retrieve the application data stored by p2p_node_set_app_state. At most `capacity` bytes are copied. Data recovered
 * from a checkpoint or a neighbour are available once the node starts iterating. If the aggregator tolerates f
 * Byzantine nodes, data from neighbours are accepted only if f + 1 of them sent identical copies.
 *
 * @return the full length of the data in bytes, which may exceed `capacity`, or 0 if there are none.
 */
P2P_API size_t p2p_node_get_app_state(p2p_node *self, void *bytes, size_t capacity);

/** The maximum number of values that p2p_node_mean averages at once. */
enum { P2P_MEAN_MAX = 4096 };

/**
 * Average a few numbers over the swarm without blocking. Typical uses are losses and batch normalisation statistics.
 *
 * The first call copies and sends the values. Calls then return P2P_EAGAIN until the values of all reachable nodes
 * have arrived, which takes about one round per hop. The call that returns P2P_OK overwrites `values` with the means,
 * and the following call starts a new average. All nodes must perform the same sequence of averages, and get bitwise
 * identical results unless a node fails in the meantime.
 *
 * If the aggregator tolerates f Byzantine nodes, the result is a trimmed mean without the f lowest and f highest
 * values.
 *
 * @param values `count` numbers between -1e150 and 1e150.
 * @param count from 1 to P2P_MEAN_MAX, and the same at all nodes.
 * @return P2P_OK; P2P_EAGAIN if the result is not ready, so let the node run and call again; P2P_EINVAL if an
 *     argument is out of range or the run has ended; P2P_ENOTSUP in a Byzantine-robust run on a graph that is not
 *     complete; P2P_ETIMEDOUT if no more than 2 f nodes have contributed, which leaves the values unchanged and lets
 *     the run continue; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_mean(p2p_node *self, double *values, size_t count);

/**
 * Average a few numbers over the swarm and wait for the result. This is the blocking form of p2p_node_mean for
 * application-driven loops. Call it after a P2P_EVENT_GRADIENT whose `is_probe` is 0, before submitting any layer.
 *
 * The mean includes the nodes that call this function for the same gradient, and excludes those that fail, leave, or
 * submit their gradient without calling it. The nodes of a swarm must not mix this function with p2p_node_mean.
 *
 * @param seconds the timeout, from 0 to INFINITY. After P2P_EAGAIN, call again with the same values.
 * @return as for p2p_node_mean.
 */
P2P_API p2p_status p2p_node_wait_mean(p2p_node *self, double *values, size_t count, double seconds);

/**
 * Update the public keys that a running node accepts. The keys are copied from `swarm`, which may be destroyed
 * afterwards. The call may come from any thread.
 *
 * A neighbour whose key was removed or changed is treated as failed, and a node with the new key can join. Call this
 * function at every neighbour of the affected node.
 *
 * With dynamic membership (the `max-nodes` setting), the node accepts only peer records (see p2p_peer) that are
 * signed with the admitting key. It forwards them to the others, so a call at one node is enough.
 *
 * @return P2P_OK; P2P_EINVAL if the run has ended, or if `swarm` changes the topology, the endpoints, this node's key
 *     or, with dynamic membership, a founder's key; P2P_EIO if the peer records cannot be saved; P2P_ENOTSUP unless
 *     the `security` setting is curve; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_update_members(p2p_node *self, p2p_swarm *swarm);

/**
 * Return a view of the node's iterate, which is the result once the run has ended. If another thread is running the
 * node, use p2p_node_copy_iterate instead.
 *
 * The view's `data` is NULL before the first round, and stays NULL if the run fails or is stopped before then. The
 * view is valid until the node is destroyed. In continuous mode, it is valid only until the next step, because the
 * node may restart internally; see p2popt-membership(7).
 */
P2P_API p2p_view p2p_node_solution(const p2p_node *self);
/** Return the reason why the run ended, or P2P_END_NONE if it is still going. */
P2P_API p2p_end p2p_node_end(const p2p_node *self);
/**
 * Get the termination status of the run. Until the run has ended, its outcome is P2P_NO_OUTCOME.
 *
 * @param out receives the verdict. The caller must set out->size.
 * @return P2P_OK; P2P_EINVAL if out->size is invalid.
 */
P2P_API p2p_status p2p_node_verdict(const p2p_node *self, p2p_verdict *out);

/**
 * Get the evidence behind the verdict. It is provisional until the run has ended.
 *
 * @param out receives the diagnostics. The caller must zero it and set out->size, and may supply its arrays.
 * @return P2P_OK; P2P_EINVAL if out->size is invalid.
 */
P2P_API p2p_status p2p_node_diagnostics(const p2p_node *self, p2p_diagnostics *out);

/**
 * Free a node and set the pointer to NULL. A running node leaves the swarm immediately, without calling callbacks or
 * writing a checkpoint. The call may block for up to `round-timeout`, but at most a minute, to flush outgoing
 * messages. It has no effect if *self is NULL, or inside one of the node's callbacks.
 *
 * If the process is restarted, it rejoins the run. A new node in the same process does so only if the old one left
 * with P2P_LEAVE_TO_REJOIN.
 */
P2P_API void p2p_node_destroy(p2p_node **self);

/**
 * Run a whole swarm in this process. Callbacks in `config` are never called concurrently. Each node's final report,
 * whose `end` is not P2P_END_NONE, contains its result and verdict. A run that ends before round 1 produces no
 * reports.
 *
 * @param config applies to all nodes. Its members rank, identity, problem, validation, listen, listen_fd, on_model,
 *     loop, background and data->audit_log must be 0.
 * @param transport "sim" for a deterministic single-threaded simulation with a virtual clock, optionally with
 *     parameters as in "sim:latency=1ms,bandwidth=1Gbps,compute=10ms", or "inproc" for one thread per node. With
 *     "inproc", callbacks run on library threads and must not throw. p2popt-run(1) lists the parameters.
 * @param problem_of creates the problem for each rank, of which the node takes ownership. If it is NULL, the
 *     `problem` and `data` settings are used.
 * @param stop an optional flag that a signal handler or another thread can set to stop the run, like p2p_node_stop.
 *     With "inproc", the library also sets it if the threads cannot all be started.
 * @return P2P_OK if every node ended normally; P2P_ENOTSUP if `config` sets an unsupported member; otherwise the
 *     first error, with "node N: " prepended to its message.
 */
P2P_API p2p_status p2p_swarm_run(const p2p_node_config *config, const char *transport,
                                 p2p_status (*problem_of)(void *user, size_t rank, p2p_problem **out),
                                 volatile int *stop);

#ifdef __cplusplus
}
#endif
#endif
