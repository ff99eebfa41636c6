#include "core/method/gossip/measured_mu.h"

#include "core/method/first_step.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>

p2p_status
p2pi_measured_mu_start(p2pi_measured_mu *self, p2p_context *m)
{
    P2P_TRY(p2p_number(m, "step-mu", P2P_OWN, &self->q));
    P2P_TRY(p2p_number(m, "measures-mu", P2P_OWN, &self->begun));
    P2P_TRY(p2p_vector(m, "mean-point", P2P_OWN, 0, &self->x));
    return p2p_vector(m, "mean-gradient", P2P_OWN, 0, &self->g);
}

/* To save two vectors, self->x and self->g hold x - X and g - G until the last lines make them means again. */
void
p2pi_measured_mu_update(p2pi_measured_mu *self, const p2p_context *m, p2p_view x, double friction, double mixing)
{
    const p2p_view dx = p2p_view_of(self->x), dg = p2p_view_of(self->g);
    const double moved = self->begun ? p2pi_resolved_distance(x, dx, P2PI_POINT_ROUNDINGS) : 0;
    const double kept = self->begun ? 1 - friction : 0;

    p2p_vec_sub(self->x, x, dx);
    p2p_vec_sub(self->g, p2p_view_of(m->g), dg);
    if (moved > 0) {
        const double q = fmin(1, fmax(0, m->step * p2p_vec_dot(dx, dg) / moved / moved));

        self->q += (self->q > 0 ? fmin(friction, mixing) : 1) * (q - self->q);
    }
    p2p_vec_combine(self->x, 1, x, -kept, dx);
    p2p_vec_combine(self->g, 1, p2p_view_of(m->g), -kept, dg);
    self->begun = 1;
}

void
p2pi_measured_mu_hear(p2pi_measured_mu *self, p2p_context *m, const p2p_collective *c, size_t tag)
{
    float tags[P2P_TAGS_MAX];
    size_t heard = 0;

    for (; p2p_tags_of(m, c, heard, tags); heard++)
        self->q += (double)tags[tag];
    self->q /= (double)heard + 1;
}
