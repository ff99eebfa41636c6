/* User-defined problems: a node's objective or operator, supplied through callbacks. */
#ifndef P2POPT_PROBLEM_H
#define P2POPT_PROBLEM_H

#include <p2popt/layer.h>
#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Flags for the `flags` member of p2p_problem_definition. */
enum {
    P2P_PROBLEM_CONSENSUS = 2, /* f = 0, so methods need not request gradients */
    P2P_PROBLEM_PROX = 4,      /* has a feasible set or shared regulariser, which the method must support */
    /** A neural network whose inputs are of order 1. If L is unknown, step=auto guesses a step size. */
    P2P_PROBLEM_NEURAL_NETWORK = 8,
    /**
     * `gradient` returns a pseudo-gradient: x minus the result of local steps from x. If L is unknown, step=auto is
     * 1.
     */
    P2P_PROBLEM_PSEUDO_GRADIENT = 16,
    /** f_i is known to be nonconvex, so methods that need positive definite Hessians reject the problem. */
    P2P_PROBLEM_NONCONVEX = 32,
    /** f_i is strictly convex and thus has at most one minimiser, although mu may be 0, as with an intercept. */
    P2P_PROBLEM_STRICTLY_CONVEX = 64
};

/*
 * A problem is either a minimisation or a variational inequality. A solution of the
 * latter is a point z* in the feasible set Z such that
 *
 *     F(z*)'(z - z*) >= 0 for all z in Z,    F(z) = (1/n) sum_i F_i(z).
 *
 * Without constraints, this reduces to F(z*) = 0. To minimise f(u, v) over u and maximise it over v, use z = (u, v)
 * and F = (df/du, -df/dv). For a variational inequality, read "gradient", "Hessian", "smoothness" and "strong
 * convexity" as "operator", "Jacobian", "Lipschitz constant" and "strong monotonicity".
 */

/**
 * The callbacks and properties of a user-defined problem, for p2p_problem_new_custom. Zero the struct, then set
 * `size`, `gradient`, at least one layer, and any other members that you need.
 *
 * Vectors have as many entries as all layers together, and the node's element type. `idx` lists `count` local sample
 * indices, or is NULL for all samples. Callbacks run only on the node's thread, and return P2P_OK or the result of
 * p2p_fail.
 */
typedef struct {
    size_t size; /* sizeof(p2p_problem_definition) */
    const p2p_layer *layers;
    size_t layer_count;
    size_t samples; /* number of local samples, or 0 if the objective is not a sum over samples */
    /** In a variational inequality, `gradient` evaluates a monotone operator F_i. */
    p2p_problem_kind kind;
    unsigned flags; /* P2P_PROBLEM_* flags */
    /** Store the gradient or operator value at x in g. Returning an error makes the node fail. */
    p2p_status (*gradient)(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g);
    /** Store f_i(x) in *value. If this is NULL, the objective is not reported. */
    p2p_status (*objective)(void *user, p2p_view x, const size_t *idx, size_t count, double *value);
    /** The gradient's Lipschitz constant L_i and the strong convexity mu, or 0 if unknown; see p2popt-methods(7). */
    double smoothness, strong_convexity;
    /**
     * A feasible set or regulariser from p2popt-problems(7), such as "simplex" or "(box:lo=0,hi=1)", or NULL. To give
     * each layer its own, separate them as in "simplex|ball:r=2". The string is not retained. Neighbours with
     * different sets reject each other.
     */
    const char *set;
    /**
     * An alternative to `set` that replaces x with its projection onto the feasible set, or with prox_{step psi}(x)
     * for a shared regulariser psi. It must be the same function at all nodes, which neighbours test by comparing its
     * results at 14 points with entries from 2e-4 to 3e7 in magnitude.
     */
    p2p_status (*prox)(void *user, double step, p2p_vec x);
    /** Evaluate the regulariser psi that `prox` belongs to. Leave it NULL if `prox` is a projection. */
    p2p_status (*regulariser)(void *user, p2p_view x, double *psi);
    /**
     * Store in h the product of v with the Hessian of f_i at x over all samples. Forming a full Hessian takes dim
     * calls. If this is NULL, Newton-type methods reject the problem.
     */
    p2p_status (*hvp)(void *user, p2p_view x, p2p_view v, p2p_vec h);
    /**
     * Store the initial point in x, which is zero on entry and is projected onto the feasible set afterwards. All
     * nodes should produce the same point, so derive it from a shared seed rather than from local data. If this is
     * NULL, the initial point is zero, from which a neural network cannot train because only its last bias has a
     * nonzero gradient.
     */
    p2p_status (*start)(void *user, p2p_vec x);
    /**
     * Box constraints lower[k] <= x[k] <= upper[k], which must be the same at all nodes. Each array has one double
     * per entry of x, and is copied. A NULL array or an infinite entry means no bound. Bounds cannot be combined with
     * `prox`. With `set`, they are allowed only on entries whose set is "none", "l1" or "simplex".
     */
    const double *lower, *upper;
} p2p_problem_definition;

/** An opaque handle for one node's objective or operator. Only one thread at a time may use it. */
typedef struct p2p_problem p2p_problem;

/**
 * Create a user-defined problem from callbacks.
 *
 * @param out receives the problem, which the caller frees with p2p_problem_destroy, or NULL on error.
 * @param definition copied, together with its layers and bounds.
 * @param user passed to every callback.
 * @param type the element type of the vectors that the callbacks receive.
 * @return P2P_OK; P2P_EINVAL if a member is missing or invalid; P2P_EPARSE if `set` is malformed; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_problem_new_custom(p2p_problem **out, const p2p_problem_definition *definition, void *user,
                                          p2p_dtype type);
/** Free a problem and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_problem_destroy(p2p_problem **self);

/** Return the dimension of x, summed over all layers. For a coupled problem, see p2p_problem_new_coupled instead. */
P2P_API size_t p2p_problem_dim(const p2p_problem *self);

#ifdef __cplusplus
}
#endif
#endif
