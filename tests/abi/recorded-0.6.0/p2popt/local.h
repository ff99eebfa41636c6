#ifndef P2POPT_LOCAL_H
#define P2POPT_LOCAL_H
#include <p2popt/problem.h>
#ifdef __cplusplus
extern "C" {
#endif
typedef struct {
    size_t entry, node, source;
} p2p_copy;
typedef struct {
    size_t size;
    size_t dim;
    size_t budgets;
    size_t equalities;
    const double *share;
    size_t shared;
    size_t width;
    const p2p_copy *copies;
    size_t copy_count;
    p2p_status (*solve)(void *user, const double *w, const double *t, double *x);
    p2p_status (*grad)(void *user, const double *x, double *g);
    double smoothness;
    const double *lo, *hi;
    const double *warm_start;
    size_t warm_start_count;
} p2p_local_vt;
P2P_API p2p_status p2p_problem_local(p2p_problem **out, const p2p_local_vt *table, void *user);
#ifdef __cplusplus
}
#endif
#endif
