/*
 * Solving a user-defined problem in one call. Node i has an objective f_i, and the swarm minimises the mean of the
 * f_i. The application supplies the gradient of f_i and an initial point:
 *
 *     p2p_solve_config problem = { .size = sizeof problem, .dim = 3, .gradient = gradient };
 *     double x[3] = { 0, 0, 0 };
 *     p2p_verdict verdict = { .size = sizeof verdict };
 *
 * It then either simulates a whole swarm, here with eight nodes, or runs one node of a real swarm:
 *
 *     p2p_solve_in_process(&problem, 8, x, &verdict);
 *     p2p_solve(&problem, "swarm.yaml", "node-0.cert_secret", x, &verdict);
 *
 * x is a solution if verdict.success is 1, and verdict.message says why it is or is not. This assumes a correct
 * gradient: one that contradicts `objective` only causes a warning in the message.
 */
#ifndef P2POPT_SOLVE_H
#define P2POPT_SOLVE_H

#include <p2popt/layer.h>
#include <p2popt/status.h>
#include <p2popt/verdict.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Callback that evaluates the gradient of a node's objective, or its operator in a variational inequality. For a
 * minimisation, it may return a stochastic (minibatch) gradient; see p2popt-sgd(7).
 *
 * @param rank the index i of the node whose f_i is wanted.
 * @param x the evaluation point, with `dim` entries. It need not be an iterate.
 * @param g receives the gradient. Its `dim` entries are zero on entry.
 * @return P2P_OK, or the result of p2p_fail to abort the run with that status.
 */
typedef p2p_status p2p_gradient_fn(void *user, size_t rank, const double *x, double *g);

/**
 * Callback that evaluates a node's objective. It stores f_i(x) for node `rank` in *value, using all the local samples
 * even if the gradient uses minibatches.
 *
 * @return P2P_OK, or the result of p2p_fail to abort the run with that status.
 */
typedef p2p_status p2p_objective_fn(void *user, size_t rank, const double *x, double *value);

/**
 * Callback that observes the progress of a run, and can stop it. It is called after every round except the last one.
 * p2p_solve_in_process calls it only for node 0 or, with `max-byzantine`, for the fastest node.
 *
 * After a request to stop, the function is not called again, and all nodes end together a few rounds later. The call
 * then returns P2P_OK with a result, whose verdict follows the usual rules; see "Early stopping" in p2popt-sgd(7).
 * With `max-byzantine`, a request stops only the node that makes it, or all nodes of p2p_solve_in_process.
 *
 * @param x the node's current iterate, with `dim` entries. It is valid only during the call.
 * @param progress the verdict so far, valid only during the call. Its outcome is P2P_NO_OUTCOME. The four members that
 *     describe work are current, and `optimality` is that of the latest convergence check.
 * @return 0 to continue, or any other value to stop the run.
 */
typedef int p2p_progress_fn(void *user, const double *x, const p2p_verdict *progress);

/**
 * The problem and options for p2p_solve. Zero the struct, then set the first three members and any others that you
 * need. Pointers are borrowed for the duration of the call, and callbacks run on the calling thread. All nodes must
 * use the same dimension, kind, bounds, set, layers and settings.
 */
typedef struct {
    size_t size; /* sizeof(p2p_solve_config) */
    size_t dim;  /* number of entries in x, in the gradient and in each array of bounds */
    p2p_gradient_fn *gradient;
    void *user; /* passed to every callback */

    /* ---- the problem */

    /** Evaluates f_i. Without it, verdict.objective is NaN, and a minibatch run cannot notice that its loss rose. */
    p2p_objective_fn *objective;
    p2p_problem_kind kind;
    /** Box constraints lower[k] <= x[k] <= upper[k]. A NULL array or an infinite entry means no bound. */
    const double *lower, *upper;
    /**
     * A feasible set or regulariser from p2popt-problems(7), such as "simplex", "ball:r=2" or "l1", or NULL. To give
     * each of the `layers` its own, separate them as in "simplex|ball:r=2". "simplex" and "l1" can be combined with
     * bounds.
     */
    const char *set;
    const p2p_layer *layers; /* consecutive blocks that cover exactly `dim` entries */
    size_t layer_count;      /* 0: x is a single layer */
    /**
     * The modulus of strong convexity mu of each f_i, such as lambda for a convex loss plus lambda |x|^2 / 2, or 0 if
     * it is unknown. With it, a minimisation stops on P2P_MEASURE_SUBOPTIMALITY_BOUND, to which a tolerance then
     * refers. A run that observes less curvature logs a warning and certifies nothing; see p2popt-verdict(7).
     */
    double strong_convexity;

    /* ---- the run */

    /**
     * Space-separated settings from p2popt-swarm(5), such as "topology=complete tolerance=1e-6", or NULL. They
     * override those in the configuration file. `batch` declares that `gradient` draws its own minibatches of that
     * size. With "dtype=f32", the nodes compute in single precision, but x and the callbacks still use doubles.
     */
    const char *settings;
    p2p_log_fn *on_log; /* receives log messages, such as warnings about failed neighbours */
    p2p_progress_fn *on_progress;
    /**
     * A flag that a signal handler or another thread can set to 1 to cancel the call, even while it is waiting for
     * neighbours. The call then returns P2P_ECANCELED, unless the run has already finished. The other nodes of a
     * real swarm wait for this one to return, as after a crash.
     */
    const volatile int *cancel;
    p2p_diagnostics *diagnostics; /* if not NULL, it is filled in together with the verdict */
} p2p_solve_config;

/**
 * Solve a problem as one node of a swarm. Every node calls this function with its own key and gradient, and blocks
 * until the run ends. If one node has a different problem or settings, the others may log a warning and wait for it to
 * be corrected and restarted, for up to `connect-timeout`.
 *
 * @param swarm_file the configuration written by p2popt-init(1).
 * @param key_file this node's secret key. The position of its public key in the configuration determines the rank.
 * @param x problem->dim doubles: a finite initial point on entry, and the result after P2P_OK. All nodes start from
 *     node 0's point, projected onto the feasible set; libp2popt(3) has the exceptions. After an error, x is unchanged.
 *     A minimisation that has not converged may return an earlier point than its last iterate, even the initial one.
 * @param verdict receives the termination status. The caller must set verdict->size. After any error other than an
 *     invalid verdict->size, `success` is 0 and `message` repeats the error, so testing `success` alone is enough.
 *     The counts are then 0.
 * @return P2P_OK if the run ended normally, which does not imply success; P2P_EINVAL or P2P_EPARSE if the problem, the
 *     initial point, a setting, a file or a `size` member is invalid; P2P_ENOTSUP if the settings cannot be combined;
 *     P2P_EIO if a file cannot be read or the address is in use; P2P_EREFUSED if the key is not accepted, a neighbour
 *     has a different problem, or the swarm was stopped before its first round; P2P_ETIMEDOUT if neighbours did not
 *     connect or have all failed; P2P_EDIVERGED; P2P_ECANCELED; P2P_ENOMEM; or the error of a callback.
 */
P2P_API p2p_status p2p_solve(const p2p_solve_config *problem, const char *swarm_file, const char *key_file, double *x,
                             p2p_verdict *verdict);

/**
 * Solve a problem by simulating all nodes on the calling thread. This works like p2p_solve, but needs no files or
 * sockets. The verdict counts the work of one node, normally node 0. If `objective` is given, the verdict always
 * contains its value at x, even if the run has not converged.
 *
 * With `max-byzantine` f, a success may exclude up to f nodes, so check verdict->excluded. Up to f nodes may also
 * diverge or have a gradient that is not finite. The others then continue, and a success has the outcome P2P_PARTIAL.
 *
 * @param nodes the number of nodes, at least 1. The callbacks are called with every rank from 0 to nodes - 1.
 * @return as for p2p_solve. Any other failure of one node stops all of them.
 */
P2P_API p2p_status p2p_solve_in_process(const p2p_solve_config *problem, size_t nodes, double *x,
                                        p2p_verdict *verdict);

#ifdef __cplusplus
}
#endif
#endif
