/*
 * Problems with local variables. Each node i has its own vector x_i, its own cost f_i and its own set X_i:
 *
 *     minimise    sum_i f_i(x_i) with x_i in X_i
 *     subject to  x_i[entry] = x_j[source]                  for each copy that node i holds of its neighbour j
 *                 sum_i x_i[k] <= sum_i share_i[k]          for each budget k, or with =
 *
 * The costs and the sets must be convex. The method admm solves these problems. p2popt-local(7) has a whole program.
 */
#ifndef P2POPT_LOCAL_H
#define P2POPT_LOCAL_H

#include <p2popt/problem.h>

#ifdef __cplusplus
extern "C" {
#endif

/** x[entry] of this node must equal x[source] of a neighbour. Both are shared entries. Only the holder declares it. This struct never changes. */
typedef struct {
    size_t entry, node, source;
} p2p_copy;

/**
 * The part of one node. Set all bytes to 0, then fill the members that you need.
 *
 * x begins with `budgets` entries, the use of each budget. Then follow `shared` entries, which all neighbours see. The
 * other entries are private. `budgets`, `equalities` and `width` must be equal at all nodes.
 */
typedef struct {
    size_t size;            /* sizeof(p2p_local_vt) */
    size_t dim;             /* entries of x */
    size_t budgets;         /* number of budgets */
    size_t equalities;      /* the first budgets of this number hold with = */
    const double *share;    /* `budgets` numbers: the contribution of this node to each budget. NULL: zeros */
    size_t shared;          /* number of shared entries, including the copies */
    size_t width;           /* the largest `shared` of all nodes, or more. 0: `shared` */
    const p2p_copy *copies; /* at most one for each pair of entry and node */
    size_t copy_count;
    /**
     * x = argmin of f_i(x) + sum_k w[k] (x[k] - t[k])^2 / 2 on X_i. The arrays have dim entries. x has the last result,
     * at first zeros. w[k] >= 0, and it is 0 for private entries. An error ends this node.
     *
     * The search for the first penalty and the check of the budgets also call it, with extreme w and t. These results are
     * no iterates, and their errors are ignored.
     */
    p2p_status (*solve)(void *user, const double *w, const double *t, double *x);
    /** Instead of `solve`: g = gradient of f_i at x. The library does 30 projected gradient steps in each round. */
    p2p_status (*grad)(void *user, const double *x, double *g);
    double smoothness;     /* with grad: Lipschitz constant of the gradient, above 0 */
    const double *lo, *hi; /* with grad: dim bounds of X_i, which may be infinite. NULL: none */
    /**
     * The doubles of `warm_start` in a report of this node from an earlier run; NULL: none. Costs, sets and shares may
     * have changed since then. The sizes, the units and the graph must be the same.
     */
    const double *warm_start;
    size_t warm_start_count;
} p2p_local_vt;

/**
 * Make the problem of one node, for p2p_node_config or p2p_swarm_run. The table and its arrays are copied.
 *
 * Unless the swarm has other values, the node uses the method admm and the tolerance 1e-6. The tolerance applies to the
 * relative residuals, which bound no error. Events, reports, p2p_node_read and p2p_node_solution give the own x: dim
 * doubles. Reports also have the prices of the budgets.
 * A budget that cannot be met ends all nodes with P2P_EDIVERGED.
 *
 * The problem has no oracles. Its p2p_problem_dim is the length of the messages, budgets + width.
 *
 * @param out  set to the new problem, owned by the caller; NULL on error.
 * @param user passed to the functions of the table.
 * @return P2P_OK; P2P_EINVAL: the message names the member; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_problem_local(p2p_problem **out, const p2p_local_vt *table, void *user);

#ifdef __cplusplus
}
#endif
#endif
