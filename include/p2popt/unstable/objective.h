/*
 * The objective of a whole swarm on one machine: f = (1/m) sum of f_i, over the m nodes that are not excluded. With
 * weights=samples, the sum of their weights replaces m. For a game, the objective is the mean F of the operators. The
 * solver finds the solution against which runs are measured.
 *
 * A point x has p2p_objective_dim doubles. One thread at a time may use an objective and its problems.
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
 * Open a built-in problem for every node. The arguments have the meaning of the swarm keys with the same names.
 *
 * @param data  all rows, as for p2p_data_split; copied. NULL: the problem draws its own data.
 * @param shard the rule that divides the rows, and may hold some out. NULL: contiguous.
 * @return P2P_OK; P2P_EINVAL: nodes is 0; the errors of p2p_data_split and p2p_problem_new.
 */
P2P_API p2p_status p2p_objective_new(p2p_objective **out, const char *problem, const p2p_data *data,
                                     const char *shard, size_t nodes, uint64_t seed);
/** Free the objective, and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_objective_destroy(p2p_objective **self);

/** Returns the number of entries of a point x. */
P2P_API size_t p2p_objective_dim(const p2p_objective *self);
/**
 * The problems of all nodes, owned by self: first those of the mean in the order of rank, then the excluded ones.
 *
 * @param count set to m; may be NULL.
 */
P2P_API p2p_problem *const *p2p_objective_problems(const p2p_objective *self, size_t *count);

/* ---- measures at a point */

/** f(x) with the common regulariser, or the saddle function of a game. P2P_ENOTSUP: there is no value, or m is 0. */
P2P_API p2p_status p2p_objective_value(p2p_objective *self, const double *x, double *value);

/* ---- the solver */

/**
 * Called before each Newton step, and after every 50 or 100 steps of the other algorithms.
 *
 * @param residual |x - prox(x - g)|, with g the gradient or the operator. Without a prox, this is |g|.
 * @return P2P_OK to continue. Another status ends p2p_objective_solve with this status.
 */
typedef p2p_status p2p_solver_fn(void *user, uint32_t iterations, double residual);

/** The limits and the callback of p2p_objective_solve. */
typedef struct {
    size_t size;                /* sizeof(p2p_solver_config) */
    uint32_t iterations;        /* maximum number; 0: that of the algorithm */
    double tolerance;           /* the solver ends when the residual is at most this; 0: at machine precision */
    p2p_solver_fn *on_progress; /* may be NULL */
    void *user;
} p2p_solver_config;

/** The result of p2p_objective_solve. The program sets `size`. */
typedef struct {
    size_t size; /* sizeof(p2p_solver_result) */
    uint32_t iterations;
    int converged; /* 0: the tolerance is missed. Without a tolerance: the solver has used all of config.iterations */
    double value;  /* f(x) with the common regulariser, or the saddle function. NaN: a game without a value */
    double residual, gradient_norm; /* |x - prox(x - g)| and |g| */
    const char *warning; /* a constant line, if a regression without a penalty may have no minimiser; else NULL */
} p2p_solver_result;

/**
 * Find the minimiser of f, a stationary point if f is not convex, or the solution of a game.
 *
 *     f without a prox     damped Newton steps, by Cholesky up to 4096 entries, else by conjugate gradients
 *     f with a prox        accelerated proximal gradient steps with restarts
 *     game without a prox  Newton steps, up to 4096 entries
 *     game with a prox     extragradient steps
 *
 * @param config NULL: no limits and no callback.
 * @param x      in: the start, such as zeros or p2p_problem_start; out: the solution.
 * @param result may be NULL.
 * @return P2P_OK, also at a limit of config; P2P_ENOTSUP: the algorithm needs a value, a Hessian or a constant L that
 *         the problem lacks, or m is 0; P2P_EDIVERGED: the residual stays above 1e-8 max(1, first residual);
 *         P2P_EINVAL; P2P_ENOMEM; the status of a callback.
 */
P2P_API p2p_status p2p_objective_solve(p2p_objective *self, const p2p_solver_config *config, double *x,
                                       p2p_solver_result *result);

/* ---- the distance from the solution, which a p2p_monitor reports as `gap` */

/** The measures of the distance from the solution. */
typedef enum {
    P2P_GAP_SUBOPTIMALITY, /* a minimisation: f(x) - f*, or NaN without a solution */
    P2P_GAP_DUALITY,       /* a game on a bounded set: p2p_problem_duality_gap */
    P2P_GAP_DISTANCE,      /* another game with a solution: |z - z*| */
    P2P_GAP_RESIDUAL       /* another game without a solution: |z - P(z - F(z))| */
} p2p_gap_kind;

/** Set the solution, from the solver or from elsewhere. It is copied. Errors: P2P_ENOMEM, and as p2p_objective_value. */
P2P_API p2p_status p2p_objective_set_solution(p2p_objective *self, const double *x);

#ifdef __cplusplus
}
#endif
#endif
