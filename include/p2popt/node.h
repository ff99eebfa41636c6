/*
 * One node of a swarm, and whole swarms in one process. A program can run a node in three ways:
 *
 *     p2p_node_run    runs the node to its end, on the calling thread
 *     p2p_node_step   does one piece of work and never waits, for event loops
 *     p2p_node_next   runs to the next gradient, for programs that compute the gradients in their own loop
 *
 * Callbacks run only in these functions, in p2p_node_layer, in p2p_node_wait_mean, and on the background thread. A
 * callback must not call these functions for its node (P2P_EINVAL). It may throw an exception on a thread of the
 * program. The node then fails with P2P_EUSER. pthread_cancel takes effect between two pieces of work, and the node
 * stays usable.
 *
 * Callbacks and other threads may call p2p_node_keep, _kept, _mean, _admit and _end. Another thread waits until
 * the current piece of work is done.
 *
 * A function that returns a status returns P2P_EINVAL if a required pointer is NULL.
 */
#ifndef P2POPT_NODE_H
#define P2POPT_NODE_H

#include <p2popt/own_optimiser.h>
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

/** One node of a swarm. */
typedef struct p2p_node p2p_node;

/** The CURVE key pair of a node, as strings of Z85. This struct never changes. */
typedef struct {
    char public_key[41];
    char secret_key[41];
} p2p_identity;

/**
 * Read a czmq certificate (the NAME_secret file, ZPL text).
 *
 * @return P2P_OK; P2P_EIO; P2P_EPARSE with file:line; P2P_EREFUSED if the group or others may read or write the file.
 *         No message contains a secret.
 */
P2P_API p2p_status p2p_identity_read(p2p_identity *out, const char *path);
/** A new random key pair. P2P_EIO without a source of randomness. */
P2P_API p2p_status p2p_identity_new(p2p_identity *out);
/** Append a node with its public keys to a description, as p2p_swarm_add does; identity NULL: it has none. */
P2P_API p2p_status p2p_swarm_add_identity(p2p_swarm *swarm, const char *endpoint, const p2p_identity *identity);
/** Overwrite the keys in memory. */
P2P_API void p2p_identity_clear(p2p_identity *self);

/** Why a run ended. */
typedef enum {
    P2P_END_NONE = 0,  /* still running */
    P2P_END_ROUNDS,    /* the limit of the rounds */
    P2P_END_TOLERANCE, /* a check has met the tolerance; the solution is the checked mean of the iterates */
    P2P_END_STOPPED,   /* a node was asked to stop, and all stopped after the same round */
    P2P_END_FAILED,    /* see the status and the message */
    P2P_END_LEFT       /* this node has left, and the others continue */
} p2p_end;

/** A failure. The text is part of the struct, so later failures and other threads cannot change it. This struct never changes. */
typedef struct {
    p2p_status status;
    char text[508];
} p2p_error;

/** Result of p2p_node_step. */
typedef enum {
    P2P_EVENT_MORE,    /* work was done: call again at once */
    P2P_EVENT_WAIT,    /* no work until the file descriptor is readable or `wait` milliseconds have passed */
    P2P_EVENT_ROUND,   /* a round is complete */
    P2P_EVENT_END,     /* the run of this node has ended; further calls return the same event */
    P2P_EVENT_GRADIENT /* own loop: compute the gradient at x. This event comes once for each gradient */
} p2p_event_kind;

/** An event of a node. The program sets `size`; p2p_node_step sets the other members. */
typedef struct {
    size_t size; /* sizeof(p2p_event) */
    p2p_event_kind kind;
    int wait;       /* with P2P_EVENT_WAIT: milliseconds */
    uint32_t round; /* number of complete rounds */
    /**
     * The iterate, valid until the next step. It has no data before the rounds begin, and while a background thread
     * may change it. With P2P_EVENT_GRADIENT: the point. A layer is valid until it is reported.
     */
    p2p_view x;
    p2p_end end;     /* with P2P_EVENT_END: the reason */
    p2p_error error; /* with P2P_END_FAILED: the failure */
    /** With P2P_EVENT_GRADIENT: number of the minibatch. Equal numbers mean equal samples. UINT32_MAX: all samples. */
    uint32_t draw;
} p2p_event;

/**
 * Memory of a program that computes the gradients itself. The node copies this struct and the layers. It borrows x and
 * g until it is destroyed. Methods that need Hessians or single samples refuse an own loop.
 *
 * If the run has a tolerance, as by default, the node also asks for the gradients of its checks; see p2popt-verdict(7).
 * If the swarm sets `rounds` to a number and does not set `tolerance`, the tolerance is 0 and the loop gets every round.
 */
typedef struct {
    size_t size; /* sizeof(p2p_own_loop) */
    /**
     * p2p_node_new reads x_0 from x. Only p2p_node_next and p2p_node_step write x: the point with P2P_EVENT_GRADIENT,
     * and the solution with the first P2P_EVENT_END, unless the run has failed, or the node has left after reporting
     * only some layers. The program may change x at any time.
     */
    p2p_vec x;
    /**
     * The gradient, with the size and type of x. The program may use a layer of g from P2P_EVENT_GRADIENT until it
     * reports that layer. At other times the node works in g, and overwrites it.
     *
     * No data: an optimiser of the program updates x in place, and the gradient is the point minus x.
     */
    p2p_vec g;
    const p2p_layer *layers;
    size_t layer_count;           /* 0: x is one layer */
    double smoothness, convexity; /* L_i and mu; 0: unknown, see p2popt-methods(7) */
    int game;                     /* 1: g is a monotone operator, as with P2P_PROBLEM_GAME */
    int common_kept;              /* 1: the kept data belong to x_0, so all nodes start with those of one node */
    /** The set or regulariser, as in p2p_problem_vt. x_0 becomes the nearest point of the set. NULL: none. */
    const char *set;
    /** Bounds for each entry of x, as in p2p_problem_vt. They are copied, and also apply to x_0. NULL: none. */
    const double *lower, *upper;
    /** Without g: the optimiser lets the node correct its gradients. The default method is then acold. NULL: it does not. */
    const p2p_optimiser *optimiser;
} p2p_own_loop;

#define P2P_STILL_ABSENT UINT32_MAX

/**
 * A node that the reporting node could not reach on any path, or the reporting node itself if it has joined later.
 * With a robust aggregator on a sparse graph, only paths of up to two edges count for a neighbour.
 *
 * This struct never changes.
 */
typedef struct {
    uint32_t rank;
    uint32_t from;      /* round in which the reporting node learnt of the first failure */
    uint32_t until;     /* round of the last return, or P2P_STILL_ABSENT */
    uint32_t reachable; /* nodes that the reporting node could reach after the failure, itself included */
} p2p_absence;

/** How long the rounds of a node have waited for its neighbours. Shares refer to the time since its first round. This struct never changes. */
typedef struct {
    double share;       /* from 0 to 1; NaN: no time has passed */
    double for_slowest; /* share in which only `slowest` was missing; 0: no neighbour was ever missing alone */
    size_t slowest;     /* rank of the neighbour with the largest such share. It may have waited for others itself */
} p2p_waiting;

struct p2p_report_details;

/** A report of a running node; pointers are valid during the call. */
typedef struct {
    size_t size; /* sizeof(p2p_report) of the library */
    size_t rank;
    uint32_t round;               /* rounds finished */
    p2p_view x;                   /* the iterate */
    uint64_t vectors_sent;        /* whole vectors that bits_sent stands for */
    uint64_t bits_sent;           /* payload bits, counted once for all receivers */
    uint64_t bytes_out, bytes_in; /* of all neighbours, with framing and encryption */
    size_t neighbours, absent;
    double residual;        /* figure of the last check to which the tolerance applies; NaN: there is none */
    double seconds;         /* since round 0; virtual in sim */
    p2p_end end;            /* not P2P_END_NONE in the last report */
    const char *parameters; /* of the method, as in force: "cold:step=0.39,gossip=0.5,dual=0.5" */
    double bits_nominal;    /* bits_sent as papers count them */
    uint32_t resumed;       /* round of the checkpoint from which the node resumed; 0: none */
    /* Seconds in gradients, in encoding, and in decoding with the update. NaN in p2p_swarm_run without on_health. */
    double compute, encode, decode;
    /** f_i(x) with the common regulariser. The mean over the nodes in reach is their f. NaN: none, or no config.values. */
    double value;
    size_t checked;   /* nodes whose data `residual` or `objective` includes */
    double objective; /* after a check that ends the run: f(x) with the common regulariser; else NaN */
    /**
     * All nodes that have been absent since this node started, in ascending order of rank. With
     * P2P_END_TOLERANCE, the list is that of the last check, so it names the nodes that `objective` leaves out.
     */
    const p2p_absence *absences;
    size_t absence_count;
    /* Personalised model of this node, like x, and f_i there. No data and NaN: the method has none. */
    p2p_view personal;
    double personal_value;
    /* NaN without classes or config.values. After a last check (p2popt-sgd(7)): over all sites. */
    double accuracy;                              /* of x on the samples of this node */
    double validation_value, validation_accuracy; /* of x on config.validation; NaN without it */
    /**
     * Ascending ranks that are not in `absences`: the ends of broken links that may have changed the result, and with
     * a robust aggregator the nodes that were missing according to a notice. A Byzantine member can forge both.
     */
    const uint32_t *unconfirmed;
    size_t unconfirmed_count;
    /** Share of `seconds` in local steps, or in the gradients of an own loop, from 0 to 1. NaN: the node has neither. */
    double busy;
    uint64_t local_steps; /* since this node has started; 0 without the swarm key `round-duration` */
    p2p_waiting waiting;
    const p2p_verdict *verdict; /* final in the last report */
    /**
     * With local variables (local.h), else no data. `prices` has one double for each budget: the fall of the total cost
     * if the budget grows by one unit. A copy of `warm_start` lets a later run begin at this solution.
     */
    p2p_view prices, warm_start;
    /** In the last report: the ascending ranks of the sites that the result does not include; see p2popt-verdict(7). */
    const uint32_t *missing;
    size_t missing_count;
    const struct p2p_report_details *details; /* for the tool; see unstable/node_details.h */
} p2p_report;

/**
 * Called on the node's thread, between two rounds, and at the end, before the node serves neighbours that lag.
 *
 * A node whose run ends before its first round sends no report: it has no iterate. p2p_node_end returns how it ended.
 */
typedef void p2p_report_fn(void *user, const p2p_report *report);

/** Called when the rounds begin for the node, and after each round. */
typedef void p2p_round_fn(void *user, uint32_t round);

/** The levels of the log, from the most to the least urgent. */
enum { P2P_LOG_ERROR, P2P_LOG_WARNING, P2P_LOG_NOTICE, P2P_LOG_DEBUG };

/** An event for the log: one line without a newline, and a level P2P_LOG_*. Called on the node's thread. */
typedef void p2p_log_fn(void *user, int level, size_t rank, const char *line);

/** The start of a node has failed with this error. The node will now try for up to 10 s to notify its neighbours. */
typedef void p2p_withdraw_fn(void *user, const char *error);

/**
 * Returns the reply to p2popt-status(1): text from malloc, or NULL for no reply.
 * Called on the node's thread, a few times a second at most.
 */
typedef char *p2p_ask_fn(void *user);

struct p2p_health;
struct p2p_neighbour;
struct p2p_table_config;
struct p2p_node_details;

/**
 * Called on the node's thread about once a second, before each report, and at the end. The structs (health.h) are
 * valid during the call. There are health->neighbours entries, each of neighbours->size bytes.
 */
typedef void p2p_health_fn(void *user, const struct p2p_health *health, const struct p2p_neighbour *neighbours);

/** Whether a node resumes from a checkpoint. */
typedef enum {
    P2P_RESUME_NEVER, /* begin at round 0 */
    P2P_RESUME,       /* use the newest round that all nodes have saved; P2P_EIO: this node has none */
    P2P_RESUME_IF_ANY /* without a checkpoint, join the nodes that resume, or else begin at round 0 */
} p2p_resume;

/**
 * The settings of one node. Set all bytes to 0, then fill the members that you need. Members that an older program
 * lacks count as 0.
 */
typedef struct {
    size_t size;                  /* sizeof(p2p_node_config) */
    p2p_swarm *swarm;             /* borrowed until the node is destroyed */
    size_t rank;                  /* p2p_swarm_rank_of finds it from the key */
    const p2p_identity *identity; /* copied; NULL unless security is curve */
    p2p_problem *problem;         /* borrowed; NULL: made from the swarm's problem and data */
    const char *listen;           /* endpoint to bind ("tcp://0.0.0.0:5600"); NULL: the endpoint in the swarm */
    int listen_fd;                /* a listening socket for the node's endpoint, closed by the node; 0: bind it */
    uint32_t report_every;        /* rounds between reports; 0: the swarm's report-every */
    const char *checkpoint;       /* existing folder for checkpoints; NULL: none */
    uint32_t
        checkpoint_every; /* rounds between checkpoints; 0: a tenth of the run, at most 1000; UINT32_MAX: only at the end */
    p2p_resume resume;
    p2p_report_fn *on_report;
    p2p_log_fn *on_log;
    void *user;              /* for all callbacks */
    p2p_ask_fn *on_ask;      /* NULL: the node does not reply */
    int values;              /* reports have a value, which takes a pass over the node's data each */
    p2p_round_fn *on_round;  /* refused by p2p_swarm_run */
    size_t threads;          /* that encode and mix the parts of a vector. 0: swarm key `threads` */
    const p2p_own_loop *own; /* instead of `problem`: the program computes the gradients itself */
    /**
     * 1: after the first step, a thread of the library steps the node while the program does other work. Neighbours
     * then wait for the program without a timeout. Callbacks may run on this thread, and must not throw exceptions.
     */
    int background;
    p2p_health_fn *on_health; /* also used by p2p_swarm_run */
    p2p_problem *validation;  /* held-out samples for reports with `values`; borrowed. Refused by p2p_swarm_run */
    /**
     * With the swarm key rounds = never: gets each good model. This is the point x of a check that has met the tolerance
     * with more than half of the members. The verdict has its figure and its members.
     */
    p2p_report_fn *on_check;
    /**
     * Existing folder in which a service with checks keeps its problem and its last good model; see p2popt-membership(7).
     * NULL: `checkpoint`. Without a folder, a restart of all nodes founds the service again. Other runs ignore it.
     */
    const char *state_folder;
    int allow_missing;            /* 1: in a service, the partial result of a minority is a good model too */
    p2p_withdraw_fn *on_withdraw; /* NULL: on_log gets the error */
    /** For a built-in problem or a study (p2popt/tables.h); borrowed until the node is destroyed. NULL: the defaults. */
    const struct p2p_table_config *table;
    const struct p2p_node_details *details; /* for the tool, and borrowed as `table`; see unstable/node_details.h */
} p2p_node_config;

/**
 * Make a node: check everything, read its data, build the method, bind the socket.
 *
 * If the host name of the endpoint has no address yet, the running node waits for one, for up to connect-timeout. It
 * calls no callback, except on_withdraw after an error. See "Waits" in p2popt-node(1).
 * @return P2P_OK; P2P_EINVAL, P2P_EPARSE, P2P_ENOTSUP (the message names the value and what is allowed); P2P_EIO
 *         (data, address in use); P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_new(p2p_node **out, const p2p_node_config *config);

/**
 * Make a node from the files of p2popt-init(1), for a program whose optimiser updates x in place. The node has an own
 * loop without g, and a background thread. Its rank is the position of the key in the swarm description.
 *
 * @return as p2p_swarm_read, p2p_identity_read and p2p_node_new; P2P_EREFUSED: no node has this key.
 */
P2P_API p2p_status p2p_node_open(p2p_node **out, const char *swarm_file, const char *key_file, p2p_vec x);

/**
 * Run to the end on this thread: connect, agree, rounds, orderly end. Once per node.
 *
 * A neighbour counts as failed after round-timeout without a message, and the run continues. Denormals
 * are flushed to zero on this thread during the call.
 *
 * If a callback fails, or its gradient is not finite, only this node fails. A divergence ends all nodes, except in a
 * service with checks.
 *
 * Some problems compute with BLAS, whose number of threads belongs to the program. With one thread, such as after
 * openblas_set_num_threads(1), several nodes do not slow each other down, and results are equal on all machines.
 *
 * @return P2P_OK at an orderly end, also without convergence (see p2p_node_verdict);
 *         P2P_EREFUSED (key, or the field of the description that differs); P2P_ETIMEDOUT
 *         (a neighbour is missing after connect-timeout, all have failed, or too few are left for the aggregator);
 *         P2P_EDIVERGED; P2P_EUSER; P2P_ENOMEM; P2P_EINVAL (the run has ended, or the node has an own loop).
 */
P2P_API p2p_status p2p_node_run(p2p_node *self);

/**
 * Do the next piece of work, at most one stage of a round, without waiting for the network.
 *
 * The thread may change from call to call, but two calls must not overlap. Denormals are flushed to zero only during
 * the call. p2p_node_run continues a node that was stepped before.
 *
 * @param event event->size must be set. The other members are set.
 * @return P2P_OK; P2P_EINVAL: event->size is not valid. The failure of a node is not an error of this function: it is
 *         in event->error.
 */
P2P_API p2p_status p2p_node_step(p2p_node *self, p2p_event *event);

/**
 * File descriptor that becomes readable when p2p_node_step has work, for poll, epoll and event loops. The node owns it.
 * Only poll it, do not read it. A readable descriptor can be a false alarm.
 *
 * @return the descriptor; -1: the system has no more descriptors, or the node has run to its end.
 */
P2P_API int p2p_node_fd(p2p_node *self);

/**
 * Own loop: report that the gradient is final, and run until the node needs the next gradient or ends. If the node has
 * not asked for a gradient, as in the first call, none is reported.
 *
 * @param seconds maximum time, from 0 to INFINITY. A stage that has begun is completed.
 * @param event   as in p2p_node_step. If it is NULL, calls after the end of the run return P2P_EINVAL.
 * @return P2P_OK: P2P_EVENT_GRADIENT or an orderly P2P_EVENT_END. With P2P_END_FAILED: the failure, as p2p_node_run.
 *         In all other cases the node continues with the next call. P2P_ETIMEDOUT: the time is up, and the gradient
 *         was taken. P2P_EDIVERGED: the gradient is not finite, and was not taken. P2P_EINVAL.
 */
P2P_API p2p_status p2p_node_next(p2p_node *self, double seconds, p2p_event *event);

#define P2P_ALL_LAYERS SIZE_MAX

/**
 * Own loop: report that a layer of the gradient is final, without waiting for the network. With the swarm key `chunk-size`,
 * the node sends the last layers while the program computes the first ones. Any thread may call this function. An
 * event loop must step the node afterwards.
 *
 * @param layer index of the layer, or P2P_ALL_LAYERS for all that are not yet reported.
 * @return P2P_OK; P2P_EINVAL: the node does not wait for this layer; P2P_EDIVERGED: as in p2p_node_next.
 */
P2P_API p2p_status p2p_node_layer(p2p_node *self, size_t layer);

/**
 * Ask all nodes to end after the same round. Their logs name this node. A node that has lost its neighbours ends
 * alone. Signal handlers and other threads may call this function at any time.
 *
 * If the aggregator tolerates Byzantine nodes, only the nodes that are asked end. They end after the same round if all
 * are asked within a second.
 */
P2P_API void p2p_node_stop(p2p_node *self);

/**
 * Own loop with an optimiser: the program has done its last step. Go on calling p2p_node_next, without further steps,
 * until P2P_EVENT_END. The node relays the gossip until all nodes in reach have finished. All then get the mean of
 * their models and one verdict, with P2P_END_STOPPED. It lacks a site after whose end the others have trained for more
 * than 12 rounds, and for more than a fifth of the rounds of that site.
 *
 * @return P2P_OK; P2P_ENOTSUP: the method does not use the optimiser; P2P_EINVAL: the node is not in its rounds.
 */
P2P_API p2p_status p2p_node_finish(p2p_node *self);

/** Whether the next node of a rank continues the run that a node leaves. */
typedef enum {
    /** The next node waits until its neighbours have begun the next run, for at most connect-timeout. */
    P2P_LEAVE_FOR_GOOD,
    /** The next node rejoins the run, as after a failure. p2p_node_destroy may follow at once. */
    P2P_LEAVE_TO_REJOIN
} p2p_leaving;

/**
 * Leave the run after the current round. The other nodes continue, and do not wait for a timeout. Signal handlers and
 * other threads may call this function at any time. If it is called with both values, the node may rejoin.
 *
 * If the node has waited for the vector of a neighbour for a second, it ends within the round, without a checkpoint.
 * Before the first round, it ends at once, and the other nodes wait for its restart.
 */
P2P_API void p2p_node_leave(p2p_node *self, p2p_leaving how);

/**
 * Write a checkpoint to a file now. A node resumes from it under the name node-RANK.checkpoint in config.checkpoint.
 *
 * The node must be between two rounds, or wait for all layers of the first gradient of a round. A node that resumes
 * asks for this gradient again.
 * @return P2P_OK; P2P_ENOTSUP: the node is in round 0 or at another point; P2P_EIO; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_save(p2p_node *self, const char *path);

/**
 * Copy the iterate after the last complete round. Other threads may call this function while the node runs.
 *
 * @param x     as many entries, of the same type, as the problem has.
 * @param round set to the number of complete rounds; may be NULL.
 * @return P2P_OK; P2P_EINVAL: x has another size or type; P2P_ETIMEDOUT: no round is complete since the first call of
 *         this function, so call it again later; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_read(p2p_node *self, p2p_vec x, uint32_t *round);

/**
 * Store a copy of data of the program, such as the state of its optimiser, in place of the earlier data. The node
 * saves them in each checkpoint, and sends them to neighbours that join without a checkpoint.
 *
 * @param length bytes: at most 64 KiB plus four times the size of the iterate, and at most 1 GiB.
 * @return P2P_OK; P2P_EINVAL: too long; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_keep(p2p_node *self, const void *bytes, size_t length);

/**
 * Copy at most `capacity` bytes of the kept data. The data of a checkpoint or a neighbour are there when the rounds begin.
 * If the aggregator tolerates f Byzantine nodes, f + 1 neighbours must have sent identical data.
 *
 * @return the full length in bytes; 0: there are none.
 */
P2P_API size_t p2p_node_kept(p2p_node *self, void *bytes, size_t capacity);

enum { P2P_MEAN_MAX = 4096 };

/**
 * Replace a few numbers, such as losses or batch-norm statistics, by their means over the swarm. It never waits.
 *
 * The first call copies the values and sends them. Calls return P2P_ETIMEDOUT until the values of all reachable nodes
 * have arrived, which takes about one round for each edge on their path. The call that returns P2P_OK writes the
 * means, and the call after it begins the next mean. All nodes must compute the same sequence of means. The results
 * are bitwise identical unless a node fails meanwhile. If the aggregator tolerates f Byzantine nodes, the f lowest and
 * the f highest values are left out. If at most 2 f nodes contribute, the values stay unchanged, and the node logs a warning.
 *
 * @param values count numbers from -1e150 to 1e150.
 * @param count  1 to P2P_MEAN_MAX, equal at all nodes.
 * @return P2P_OK; P2P_ETIMEDOUT: let the node continue, and call again; P2P_EINVAL: invalid count or value, or the run
 *         has ended; P2P_ENOTSUP: the aggregator tolerates Byzantine nodes, and the graph is not complete; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_mean(p2p_node *self, double *values, size_t count);

/**
 * Own loop: as p2p_node_mean, but wait for the result. Call it after P2P_EVENT_GRADIENT, before any layer is reported.
 *
 * The mean includes the nodes that call this function for the same gradient. Nodes that fail, leave, or report their
 * gradient instead are left out. All nodes must use either this function or p2p_node_mean.
 *
 * @param seconds maximum time, from 0 to INFINITY. After P2P_ETIMEDOUT, call again with the same values.
 * @return as p2p_node_mean.
 */
P2P_API p2p_status p2p_node_wait_mean(p2p_node *self, double *values, size_t count, double seconds);

/**
 * Take the members' keys from this description from now on, while the swarm is in its rounds.
 *
 * A neighbour whose key was removed or changed counts as failed. A node with a new key can join. Call this function
 * at each neighbour of the changed node, from any thread. The description may be destroyed afterwards.
 *
 * In a swarm with seats, the node takes only the cards that the admitting key has signed. It passes
 * them on, so a call at one node is enough. An edited key of a founder then gives P2P_EINVAL.
 *
 * @return P2P_OK; P2P_EIO: the cards cannot be saved; P2P_EINVAL (other topology or endpoints, another key for the node itself, the run has ended);
 *         P2P_ENOTSUP (security is not curve); P2P_ENOMEM.
 */
P2P_API p2p_status p2p_node_admit(p2p_node *self, p2p_swarm *swarm);

/**
 * The iterate; valid until the node is destroyed. While another thread runs the node, use p2p_node_read instead.
 *
 * Its data is NULL before the first round. It stays NULL if the run fails or is stopped before that.
 * In a service, it is valid only until the next step, because the node may start again (p2popt-membership(7)).
 */
P2P_API p2p_view p2p_node_solution(const p2p_node *self);
/** Returns the reason why the run has ended. P2P_END_NONE: it has not ended. */
P2P_API p2p_end p2p_node_end(const p2p_node *self);
/** Get the verdict of the run. It is final when the run has ended. P2P_EINVAL: out->size is not valid. */
P2P_API p2p_status p2p_node_verdict(const p2p_node *self, p2p_verdict *out);

/**
 * Free the node. A node that is in its rounds leaves the swarm at once, without callback and checkpoint. Messages that
 * were sent get up to round-timeout to leave, at most a minute. A call from a callback of the node has no effect.
 *
 * A restart of the program rejoins the run. The next node of this process does so only after P2P_LEAVE_TO_REJOIN.
 */
P2P_API void p2p_node_destroy(p2p_node **self);

/** Links of a simulated network; zero: ideal. */
typedef struct {
    size_t size;      /* sizeof(p2p_sim_links) */
    double latency;   /* seconds */
    double bandwidth; /* bytes a second, of each link and direction; 0: unbounded */
    double compute;   /* seconds a node needs for a stage */
    double loss;      /* share of messages that never arrive */
    int64_t churn;    /* faults, by the seed: nodes are killed and started again, stand still, or are cut off */
    double churn_every, churn_for; /* mean seconds between two faults, and of one fault */
    double line; /* bytes per second that all links of a node share, in each direction; 0: unbounded */
    double cpu;  /* seconds of a node for each second of measured CPU time. Above 0, the clock is not reproducible */
    double slow; /* factor of `compute` and `cpu` at the last node; 0: 1 */
    /* The next five members describe one edge: that between the last node and its first neighbour. */
    double slow_link; /* factor of its latency, and divisor of its bandwidth; 0: 1 */
    double cut;       /* time from which it loses all messages; 0: never */
    double cut_for,
        cut_every;      /* seconds of the cut, and until the next one begins; 0: the cut stays, or comes once */
    int64_t one_way;    /* 1: the cut loses only the messages of the last node */
    double packet_loss; /* share of the packets of all links that TCP must send again, which delays their messages */
    double node_loss;   /* the same for the links of the last node */
    int64_t sick_root;  /* 1: `slow` and `node_loss` apply to node 0 instead */
} p2p_sim_links;

/**
 * Run a whole swarm in this process. With "inproc", callbacks run on threads of the library, and must not throw.
 *
 * @param config     rank, identity, problem, validation, listen, listen_fd, on_ask, on_round, own, background and
 *                   table->sent_log must be 0 (P2P_ENOTSUP). Callbacks come from one thread at a time. The last report of
 *                   each node (end is not P2P_END_NONE) has its solution and its verdict. A run that ends before
 *                   round 1 has no reports.
 * @param transport  "sim" or "sim:latency=1ms,bandwidth=1Gbps,compute=10ms" (one thread, virtual clock: same
 *                   description, same events, same reports), or "inproc" (a thread a node).
 * @param links      of "sim"; NULL: those of the spec.
 * @param problem_of gives each node its problem, which the node then owns; NULL: the swarm's problem and data.
 * @param stop       set to not 0 (signal handler, other thread) to end the run as p2p_node_stop does; may be NULL.
 * @return P2P_OK if every node came to an orderly end; else the first failure, with "node N: " before its message.
 */
P2P_API p2p_status p2p_swarm_run(const p2p_node_config *config, const char *transport, const p2p_sim_links *links,
                                 p2p_status (*problem_of)(void *user, size_t rank, p2p_problem **out),
                                 volatile int *stop);

#ifdef __cplusplus
}
#endif
#endif
