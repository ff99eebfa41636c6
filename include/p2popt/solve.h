/*
 * One call solves the problem of a program. Node i has a function f_i, and the swarm minimises the mean of these
 * functions. The program gives the gradient of f_i and a start, and gets the solution:
 *
 *     p2p_solve_config problem = { .size = sizeof problem, .dim = 3, .gradient = gradient };
 *     double x[3] = { 0, 0, 0 };
 *     p2p_verdict verdict = { .size = sizeof verdict };
 *
 *     p2p_solve_in_process(&problem, 8, x, &verdict);                        all 8 nodes, for a first try
 *     p2p_solve(&problem, "swarm.yaml", "node-0.cert_secret", x, &verdict);  one node of a real swarm
 */
#ifndef P2POPT_SOLVE_H
#define P2POPT_SOLVE_H

#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Write the gradient of the function of node `rank` at x to g, which comes as zeros. It is called on the thread of the
 * program. The gradient of a minimisation may be that of a random minibatch; see p2popt-sgd(7).
 *
 * @return P2P_OK, or the result of p2p_fail, which ends the call.
 */
typedef p2p_status p2p_gradient_fn(void *user, size_t rank, const double *x, double *g);

/** Write the value of the function of node `rank` at x, over all its rows, to *value. It returns as a p2p_gradient_fn. */
typedef p2p_status p2p_value_fn(void *user, size_t rank, const double *x, double *value);

/**
 * Observe the progress of a run, and optionally stop it. It is called on the calling thread after every round except
 * the last one. p2p_solve_in_process calls it only for node 0.
 *
 * After a request to stop, the function is not called again, and all nodes end together a few rounds later. The call
 * then returns P2P_OK with the node's latest iterate and the outcome P2P_NOT_CONVERGED, unless the run has met its
 * tolerance in the meantime. With `max-byzantine`, a request stops only the node that makes it, or all nodes of
 * p2p_solve_in_process, and the final error bound decides the outcome as usual.
 *
 * @param x        the node's current iterate, with `dim` entries. It is valid only during the call.
 * @param progress the verdict so far, which is valid only during the call. `rounds`, `gradients`, `bytes_sent` and
 *                 `seconds` are current, and `figure` is that of the latest convergence check, or NaN.
 * @return 0 to continue, or any other value to stop the run.
 */
typedef int p2p_progress_fn(void *user, const double *x, const p2p_verdict *progress);

/**
 * A problem for p2p_solve. Set all bytes to 0, then fill the first three members and the others that you need. All
 * nodes must have the same dimension, layers, bounds, set and settings.
 */
typedef struct {
    size_t size; /* sizeof(p2p_solve_config) */
    size_t dim;  /* entries of x, of the gradient and of the bounds */
    p2p_gradient_fn *gradient;
    void *user; /* for the callbacks */
    /** lower[k] <= x[k] <= upper[k]. NULL, -INFINITY and INFINITY mean no bound. */
    const double *lower, *upper;
    /**
     * A set of p2popt-problems(7), such as "simplex" or "ball:r=2", or one set for each of the `layers`, such as
     * "simplex|ball:r=2". A simplex and "l1" may have bounds. NULL: none.
     */
    const char *set;
    /** 1: `gradient` is a monotone operator F_i, and the swarm solves the variational inequality of their mean. */
    int game;
    /**
     * Keys of p2popt-swarm(5) with spaces between them, such as "topology=complete tolerance=1e-6". They replace those
     * of the file. NULL: none.
     */
    const char *settings;
    p2p_log_fn *on_log; /* gets warnings, such as a failed neighbour. NULL: none */
    /**
     * A signal handler or another thread sets this flag to 1 to cancel the call, also while it waits for neighbours.
     * The call returns P2P_EUSER, unless it has its result already. The other nodes of a real swarm wait for the return
     * of this one, as after P2P_LEAVE_TO_REJOIN. NULL: none.
     */
    const volatile int *cancel;
    /**
     * Evaluates f_i, so that the verdict can report the objective. With minibatches, the result is also compared with
     * the initial point. NULL: the objective is reported as NaN.
     */
    p2p_value_fn *value;
    /**
     * Divides x into consecutive blocks, such as the strategies of two players, each of which can have its own set.
     * The layers must cover exactly `dim` entries.
     */
    const p2p_layer *layers;
    size_t layer_count;           /* 0: x is a single layer */
    p2p_progress_fn *on_progress; /* can stop the run, for example at a time limit. NULL: none */
} p2p_solve_config;

/**
 * Solve a problem as one node of a swarm. Each node calls this function with its own key and its own gradient.
 *
 * @param swarm_file the description that p2popt-init(1) has written.
 * @param key_file   the secret key of this node. Its place in the description is the rank.
 * @param x          the start, and then the result. All nodes begin at the start of node 0, or at the nearest point of
 *                   the set. After a failure, x is unchanged.
 * @param verdict    its member `size` must be set. The others are set to what is known about the result. Test them:
 *                   P2P_OK does not mean that x is a solution.
 * @return P2P_OK: the run has ended in order; P2P_EINVAL, P2P_EPARSE: the problem, the start or a size is invalid;
 *         P2P_EREFUSED: no node has this key, or a neighbour has another problem; P2P_EUSER: the call was
 *         cancelled; other errors of p2p_swarm_read, p2p_identity_read, p2p_node_new and p2p_node_run.
 */
P2P_API p2p_status p2p_solve(const p2p_solve_config *problem, const char *swarm_file, const char *key_file, double *x,
                             p2p_verdict *verdict);

/**
 * As p2p_solve, but run all nodes on the calling thread, with a simulated network. It needs no file and no socket.
 *
 * The verdict counts the work of one node, normally node 0. If `value` is given, the verdict always contains the
 * objective at x, even if the run has not converged.
 *
 * @param nodes number of nodes. The gradient is called with each rank below it.
 * @return as p2p_solve. The failure of one node ends all nodes.
 */
P2P_API p2p_status p2p_solve_in_process(const p2p_solve_config *problem, size_t nodes, double *x,
                                        p2p_verdict *verdict);

#ifdef __cplusplus
}
#endif
#endif
