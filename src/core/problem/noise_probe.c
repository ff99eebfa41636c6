/* The probe of a noise trial (noise.h). Unlike noise.c, on which problems depend, it may call their prox. */
#include "core/problem/noise.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>

/* The probe moves each entry by this share of its magnitude, like the probes of the convergence checks. */
static const double PROBE_SHARE = 1e-3;
/* An entry near 0 has no units, and gets this magnitude times the square root of the epsilon. Chosen empirically. */
enum { LEAST_MAGNITUDE = 100 };

/*
 * The irregular direction is unlikely to lie in a null space of the problem. If x is infeasible, the projection
 * lengthens the move, which must not enlarge the terms.
 */
p2p_status
p2pi_noise_trial_point(p2pi_noise_trial *self, p2p_problem *problem, p2p_vec out)
{
    const double least = LEAST_MAGNITUDE * sqrt(p2p_dtype_epsilon(out.type));

    for (size_t k = 0; k < out.dim; k++) {
        const double x_k = p2p_vec_get(self->x, k), direction = (k % 2 ? -1 : 1) * (1 + sin((double)k) / 2);

        p2p_vec_set(out, k, x_k + PROBE_SHARE * fmax(fabs(x_k), least) * direction);
    }
    const double intended = p2p_vec_distance(self->x, p2p_view_of(out));

    P2P_TRY(p2p_problem_prox(problem, 0, out));
    self->share = PROBE_SHARE * fmax(p2p_vec_distance(self->x, p2p_view_of(out)) / intended, 1);
    return P2P_OK;
}
