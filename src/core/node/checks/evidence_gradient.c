/* A mean gradient gives a bound or a residual. If the check has measured the curvature, the Newton step follows. */
#include "core/node/checks/evidence.h"

p2p_status
p2pi_assess_gradient(p2pi_optimality *self, p2pi_assessment *a)
{
    if (p2pi_evidence_has_bound(self->problem, &self->s->evidence))
        P2P_TRY(p2pi_assess_bound(self, a));
    else
        P2P_TRY(p2pi_assess_residual(self, a));
    return self->s->measures && !p2pi_meets_goal(a) ? p2pi_assess_newton(self, a) : P2P_OK;
}
