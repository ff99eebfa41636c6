#ifndef P2POPT_COUPLED_H
#define P2POPT_COUPLED_H
#include <p2popt/problem.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct {
    size_t entry, node, source;
} p2p_consensus_constraint;
typedef struct {
    size_t size;
    size_t dim;
    size_t budgets;
    size_t equalities;
    const double *budget_shares;
    size_t shared_count;
    size_t width;
    const p2p_consensus_constraint *copies;
    size_t copy_count;
    p2p_status (*solve)(void *user, const double *w, const double *t, double *x);
    p2p_status (*gradient)(void *user, const double *x, double *g);
    double smoothness;
    const double *lower, *upper;
    const double *warm_start;
    size_t warm_start_count;
} p2p_coupled_definition;
P2P_API p2p_status p2p_problem_new_coupled(p2p_problem **out, const p2p_coupled_definition *definition, void *user);
#ifdef __cplusplus
}
#endif
#endif
