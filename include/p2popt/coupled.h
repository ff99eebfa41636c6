/*
 * Coupled problems with per-node variables. Each node i has its own vector x_i, cost f_i and feasible set X_i:
 *
 *     minimise    sum_i f_i(x_i) with x_i in X_i
 *     subject to  x_i[entry] = x_j[source]          for each copy
 *                 sum_i x_i[k] <= sum_i share_i[k]  for each budget k
 *
 * A copy is a consensus constraint between neighbours i and j. A budget is a shared resource, whose constraint may
 * also be an equality. The costs and sets must be convex. The method admm (Bastianello et al., arXiv:1901.09252)
 * solves these problems; see p2popt-coupled(7) for a complete program.
 */
#ifndef P2POPT_COUPLED_H
#define P2POPT_COUPLED_H

#include <p2popt/problem.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * A consensus constraint between two neighbours. This node's x[entry] must equal x[source] at the neighbour with rank
 * `node`. Both must be shared entries, and only the node that holds the copy declares it. This struct never changes.
 */
typedef struct {
    size_t entry, node, source;
} p2p_consensus_constraint;

/**
 * One node's part of a coupled problem. Zero the struct, then set the members that you need.
 *
 * The first `budgets` entries of x are the node's use of each budget. They are followed by `shared_count` entries
 * that all neighbours can see, and the remaining entries are private. `budgets`, `equalities` and `width` must be the
 * same at all nodes.
 */
typedef struct {
    size_t size;                 /* sizeof(p2p_coupled_definition) */
    size_t dim;                  /* number of entries in x */
    size_t budgets;              /* number of budgets */
    size_t equalities;           /* how many budgets, counting from the first, are equality constraints */
    const double *budget_shares; /* this node's part of each budget; NULL: zeros; INFINITY: no limit */
    size_t shared_count;         /* number of shared entries, including the copies */
    size_t width;                /* at least the largest `shared_count` of any node; 0: this node's `shared_count` */
    const p2p_consensus_constraint *copies; /* at most one for each pair of entry and node */
    size_t copy_count;
    /**
     * Store in x the minimiser of f_i(x) + sum_k w[k] (x[k] - t[k])^2 / 2 over X_i. All arrays have `dim` entries. On
     * entry, x holds the previous result, or zeros at first. The weights are non-negative, and 0 for private entries.
     * Returning an error makes this node fail.
     *
     * The initial penalty search and the feasibility test for the budgets also call this function, with extreme w and
     * t. Those results are not iterates, and errors from those calls are ignored.
     */
    p2p_status (*solve)(void *user, const double *w, const double *t, double *x);
    /**
     * An alternative to `solve` that stores the gradient of f_i at x in g, which is zero on entry. The library then
     * solves the subproblem approximately, with 30 projected gradient steps per round.
     */
    p2p_status (*gradient)(void *user, const double *x, double *g);
    double smoothness; /* with `gradient`: the Lipschitz constant of the gradient, which must be positive */
    /** With `gradient`: `dim` lower and upper bounds, which may be infinite. A NULL array means no bounds. */
    const double *lower, *upper;
    /**
     * The `warm_start_count` doubles that this node reported as `warm_start` in an earlier run, or NULL. The costs,
     * sets and shares may have changed since, but the dimensions, units and graph must be the same.
     */
    const double *warm_start;
    size_t warm_start_count;
} p2p_coupled_definition;

/**
 * Create one node's part of a coupled problem. Pass the result to p2p_node_new or p2p_swarm_run.
 *
 * By default, the node uses the method admm and stops on relative residuals (p2popt-coupled(7)), which do not bound
 * the error. Events, reports, p2p_node_copy_iterate and p2p_node_solution return the node's local x as `dim` doubles,
 * and reports also contain the prices (Lagrange multipliers) of the budgets. An infeasible budget makes all nodes
 * fail with P2P_EDIVERGED.
 *
 * The problem cannot be evaluated through oracle.h, and p2p_problem_dim returns its message length, budgets + width.
 *
 * @param out receives the problem, which the caller frees with p2p_problem_destroy, or NULL on error.
 * @param definition copied, together with its arrays.
 * @param user passed to the callbacks.
 * @return P2P_OK; P2P_EINVAL if a member is invalid; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_problem_new_coupled(p2p_problem **out, const p2p_coupled_definition *definition, void *user);

#ifdef __cplusplus
}
#endif
#endif
