/* Problems: what is minimised (or solved), as an oracle on a node's own data. */
#ifndef P2POPT_PROBLEM_H
#define P2POPT_PROBLEM_H

#include <p2popt/status.h>
#include <p2popt/vector.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A part of the parameter vector: rows x cols entries, row-major, from offset; cols = 1 for vectors. This struct never changes. */
typedef struct {
    const char *name;
    size_t rows, cols, offset;
    unsigned flags;
} p2p_layer;
enum {
    P2P_LAYER_DECAY = 1, /* weight decay and regularisation apply */
    P2P_LAYER_MAX = 2,   /* of a game: the value is maximised over it, and grad has the negative gradient */
    P2P_LAYER_F16 = 4,   /* the program stores it as float16, so compressors send its entries in this format */
    P2P_LAYER_BF16 = 8   /* the program stores it as bfloat16 */
};

enum {
    P2P_PROBLEM_GAME = 1, /* grad is a monotone operator F, not a gradient: sought is its zero, see below */
    P2P_PROBLEM_ZERO = 2, /* f = 0: methods need not ask for gradients */
    P2P_PROBLEM_PROX = 4, /* it has a set or a common regulariser: methods that do not keep to it refuse */
    /** A neural network with inputs of about size 1. Without L, step=auto guesses a step size. */
    P2P_PROBLEM_NETWORK = 8,
    /** The gradient is x minus the result of local steps from x. Without L, step=auto is 1. */
    P2P_PROBLEM_UPDATES = 16,
    /** f_i is known not to be convex. Methods that need positive definite Hessians refuse the problem. */
    P2P_PROBLEM_NONCONVEX = 32,
    /** f_i is strictly convex although mu may be 0, as with an intercept. It has at most one minimiser. */
    P2P_PROBLEM_STRICT = 64
};

/*
 * A problem is a minimisation, or a game: a variational inequality. Its solution z* lies in a set Z and has
 *
 *     F(z*)'(z - z*) >= 0 for all z in Z,    F(z) = (1/n) sum_i F_i(z).
 *
 * Without a set that is F(z*) = 0. For min over u, max over v of f(u, v) it is z = (u, v), F = (df/du, -df/dv). What
 * is said below of gradients, Hessians, smoothness and strong convexity is said of operators, their derivatives,
 * Lipschitz constants and strong monotonicity as well.
 */

/**
 * A user's problem: fill this table and give it to p2p_problem_callback.
 *
 * Vectors have the node's element type. idx lists local samples (NULL: all of them). Every function is called from
 * the node's thread only.
 */
typedef struct {
    size_t size; /* sizeof(p2p_problem_vt) */
    const p2p_layer *layers;
    size_t layer_count;
    size_t samples; /* local; 0: no notion of a sample */
    unsigned flags;
    /** g = gradient (or operator) at x. Required. Not P2P_OK stops the node with p2p_fail's message. */
    p2p_status (*grad)(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g);
    /** Value at x. NULL: not reported. */
    p2p_status (*value)(void *user, p2p_view x, const size_t *idx, size_t count, double *value);
    double smoothness, convexity; /* L_i and mu; 0: unknown, see p2popt-methods(7) */
    /**
     * The set, the same at all nodes, in the words of p2popt-problems(7): "simplex", "(box:lo=0,hi=1)", or one for
     * each of any number of layers, "simplex|ball:r=2". NULL: none. The text is not kept. Neighbours with different sets
     * refuse each other.
     */
    const char *set;
    /**
     * Instead of set: x = the nearest point of Z, or prox_{step r}(x) of a common regulariser. It must be the same at
     * all nodes. Neighbours compare its results at 14 points, with entries from 2e-4 to 3e7 in magnitude.
     */
    p2p_status (*prox)(void *user, double step, p2p_vec x);
    /** psi(x), where prox is that of a common regulariser. NULL: a set. */
    p2p_status (*regulariser)(void *user, p2p_view x, double *psi);
    /** h = Hessian of f_i over all samples at x, times v. A Hessian takes dim calls. NULL: Newton methods refuse. */
    p2p_status (*hvp)(void *user, p2p_view x, p2p_view v, p2p_vec h);
    /**
     * x = x_0, which must be the same at all nodes: drawn from a seed that all have, not from the node's data. x comes
     * as zeros, and the nearest point of the set is taken. NULL: zero, where the gradient of a network vanishes in all
     * layers but the last bias, so that it cannot train.
     */
    p2p_status (*start)(void *user, p2p_vec x);
    /**
     * Bounds lower[k] <= x[k] <= upper[k], equal at all nodes. Each array has one double for each entry of x, and is
     * copied. NULL, -INFINITY and INFINITY mean no bound. They exclude prox. With `set`, only entries under "none", "l1"
     * or "simplex" may have bounds.
     */
    const double *lower, *upper;
} p2p_problem_vt;

/** An oracle on local data. One thread at a time. */
typedef struct p2p_problem p2p_problem;

/**
 * Make a problem from the callbacks of a program.
 *
 * @param out   set to the new problem, owned by the caller; NULL on error.
 * @param table is copied, with its layers and bounds.
 * @param user  is passed to each callback.
 * @return P2P_OK; P2P_EINVAL: a member of the table is missing or invalid; P2P_EPARSE: the set; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_problem_callback(p2p_problem **out, const p2p_problem_vt *table, void *user, p2p_dtype type);
/** Free a problem, and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_problem_destroy(p2p_problem **self);

#ifdef __cplusplus
}
#endif
#endif
