/*
 * The global objective of a swarm, evaluated on a single machine, and a centralised solver that computes the
 * reference solution against which runs are measured.
 *
 * The objective is f = (1/m) sum f_i over the m nodes that are not excluded; with weights=samples, the divisor is the
 * sum of their weights. For a variational inequality (VI), it is the mean F of the nodes' operators.
 *
 * Every point x is an array of p2p_objective_dim doubles. An objective and its problems may be used by only one
 * thread at a time.
 */
#ifndef P2POPT_OBJECTIVE_H
#define P2POPT_OBJECTIVE_H

#include <p2popt/data.h>
#include <p2popt/swarm.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The objective of a whole swarm on one machine. */
typedef struct p2p_objective p2p_objective;

/**
 * Instantiate a built-in problem for every node. The arguments correspond to the swarm settings of the same names.
 *
 * @param out receives the objective, which the caller owns, or NULL on error.
 * @param data the whole data set, as for p2p_data_split, which is copied; NULL if the problem generates its data.
 * @param shard the partitioning spec, which may hold out validation rows; NULL means contiguous.
 * @return P2P_OK; P2P_EINVAL if nodes is 0; an error of p2p_data_split or p2p_problem_new_builtin.
 */
P2P_API p2p_status p2p_objective_new(p2p_objective **out, const char *problem, const p2p_data *data,
                                     const char *shard, size_t nodes, uint64_t seed);
/** Free the objective, and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_objective_destroy(p2p_objective **self);

/** Return the dimension of x. */
P2P_API size_t p2p_objective_dim(const p2p_objective *self);
/**
 * Return an array with the problem of every node, all owned by self. The m included problems come first, in rank
 * order, followed by the excluded ones.
 *
 * @param count receives m; may be NULL.
 */
P2P_API p2p_problem *const *p2p_objective_problems(const p2p_objective *self, size_t *count);

/* ---- evaluation */

/**
 * Evaluate f(x) including the common regulariser or, for a VI, its saddle function.
 *
 * @return P2P_OK; P2P_ENOTSUP if the problem has no function value or m is 0; an error of p2p_problem_value.
 */
P2P_API p2p_status p2p_objective_value(p2p_objective *self, const double *x, double *value);

/* ---- the solver */

/**
 * Progress callback, invoked before each Newton step, or every 50 or 100 steps of the other algorithms.
 *
 * @param residual |x - prox(x - g)|, where g is the gradient or the operator; simply |g| if there is no proximal
 *     operator.
 * @return P2P_OK to continue. Any other status aborts p2p_objective_solve, which returns it.
 */
typedef p2p_status p2p_solver_fn(void *user, uint32_t iterations, double residual);

/** The limits and the callback of p2p_objective_solve. */
typedef struct {
    size_t size;                /* sizeof(p2p_solver_config) */
    uint32_t iterations;        /* iteration limit; 0 selects the algorithm's default */
    double tolerance;           /* stop once the residual is at most this; 0 solves to machine precision */
    p2p_solver_fn *on_progress; /* may be NULL */
    void *user;
} p2p_solver_config;

/** The result of p2p_objective_solve. The caller must set `size`. */
typedef struct {
    size_t size; /* sizeof(p2p_solver_result) */
    uint32_t iterations;
    int converged; /* 1 if the tolerance was met or, without one, if config.iterations was not exhausted */
    double value;  /* as from p2p_objective_value; NaN for a VI without a saddle function */
    double residual, gradient_norm; /* |x - prox(x - g)| and |g| */
} p2p_solver_result;

/**
 * Find a minimiser of f (a stationary point if f is not convex), or solve the VI. The algorithm depends on the
 * problem:
 *
 *     f without a prox     damped Newton, with Cholesky up to dimension 4096 and conjugate gradients above
 *     f with a prox        accelerated proximal gradient with restarts
 *     VI without a prox    Newton, up to dimension 4096
 *     VI with a prox       extragradient
 *
 * @param config may be NULL for the defaults.
 * @param x on entry the initial point, such as zero or p2p_problem_start; on return the solution.
 * @param result may be NULL.
 * @return P2P_OK, even if a limit in config stopped the solver; P2P_ENOTSUP if m is 0, or the algorithm requires a
 *     value, Hessian or Lipschitz constant that the problem does not provide; P2P_EDIVERGED if the residual stays
 *     above 1e-8 max(1, initial residual); P2P_EINVAL; P2P_ENOMEM; the status of a failed callback.
 */
P2P_API p2p_status p2p_objective_solve(p2p_objective *self, const p2p_solver_config *config, double *x,
                                       p2p_solver_result *result);

/* ---- the distance from the solution, which a p2p_monitor reports as `gap` */

/** The measures of the distance from the solution. */
typedef enum {
    P2P_GAP_SUBOPTIMALITY, /* minimisation: f(x) - f*, or NaN if no reference solution is set */
    P2P_GAP_DUALITY,       /* VI on a bounded set: p2p_problem_duality_gap */
    P2P_GAP_DISTANCE,      /* any other VI with a reference solution: |z - z*| */
    P2P_GAP_RESIDUAL       /* any other VI without one: |z - P(z - F(z))| */
} p2p_gap_kind;

/**
 * Set the reference solution against which gaps are measured; p2p_objective_solve does not set it. x need not outlive
 * the call.
 *
 * @return as p2p_objective_value; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_objective_set_solution(p2p_objective *self, const double *x);

#ifdef __cplusplus
}
#endif
#endif
