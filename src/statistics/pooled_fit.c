#include "statistics/pooled_fit.h"

#include "base/fail.h"
#include "statistics/site_share.h"

#include <stdlib.h>

/* One fitter computes all shares, because each fitter has several matrices. */
static p2p_status
add_shares(p2pi_fitter *self, p2p_problem *const *sites, size_t count, p2p_vec sums, double *share)
{
    p2p_status st = P2P_OK;

    p2p_vec_zero(sums);
    for (size_t i = 0; i < count && st == P2P_OK; i++) {
        self->problem = sites[i];
        if (count > 1 && !p2pi_fitter_searches(self))
            p2pi_site_share_start(self);
        if ((st = p2pi_fitter_fill(self, share)) == P2P_OK)
            p2p_vec_axpy(sums, 1, (p2p_view){ share, sums.dim, P2P_F64 });
    }
    self->problem = sites[0];
    return st;
}

p2p_status
p2pi_pooled_step(p2pi_fitter *fitter, p2p_problem *const *sites, size_t count)
{
    const size_t most = p2pi_fitter_count(fitter);
    double *sums = calloc(2 * most, sizeof *sums);
    p2p_status st;

    if (sums == NULL)
        return p2pi_fail_memory("Hessian", 2 * most * sizeof *sums);
    do {
        st = add_shares(fitter, sites, count, (p2p_vec){ sums, p2pi_fitter_count(fitter), P2P_F64 }, sums + most);
        if (st == P2P_OK)
            st = p2pi_fitter_use(fitter, sums);
    } while (st == P2P_OK && p2pi_fitter_searches(fitter));
    free(sums);
    return st;
}
