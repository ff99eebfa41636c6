/* cold-vi for a stochastic operator. noisy_vi.h has the equations of a round. */
#include "core/method/games/noisy_vi.h"

#include "core/method/gossip/error_gains.h"

#include <math.h>

/* These constants were chosen empirically on tests/campaigns/stochastic_games.py. */
static const double GOSSIP_BETA = 0.9; /* gossip times beta without compression */
static const double DUAL_RATIO = 0.3;  /* of the automatic dual to that of error_gains.h; more amplifies the noise */

p2p_status
p2pi_noisy_vi_send(p2pi_noisy_vi *self, p2p_method_context *m)
{
    const double q = p2pi_noisy_vi_decay(m);
    const p2p_view f = p2p_view_of(m->g);

    if (self->steps.rounds == 0)
        p2p_vec_copy(self->anchor, p2p_view_of(m->x));
    p2p_vec_axpy(m->g, 1, p2p_duals_sum(m, self->d));
    P2P_TRY(p2pi_noisy_vi_steps_send(&self->steps, m, f, p2p_view_of(self->anchor), self->factor * m->scheduled));
    p2p_vec_combine(self->y, 1 - q, p2p_view_of(m->x), q, p2p_view_of(self->anchor));
    for (size_t k = 0; k < f.dim; k++)
        p2p_vec_set(self->y, k, p2pi_entry(p2p_view_of(self->y), k) - self->steps.t[k] * p2pi_entry(f, k));
    P2P_TRY(p2p_prox_by_entries(m, self->steps.t, self->y));
    m->dual_gain = self->dual;
    return p2p_collective_send(m, self->e, p2p_view_of(self->y));
}

/* Add s_ij to the edge's dual vector and to x. Both ends use the same levels, so their duals stay opposite. */
static void
exchange(const p2pi_noisy_vi *self, p2p_method_context *m, const p2p_edge *edge, const p2p_edge *levels)
{
    const p2p_vec d = p2p_duals_edge(m, self->d, edge->node);

    for (size_t k = 0; k < d.dim; k++) {
        const double own = p2pi_noisy_vi_inverse_step(&self->steps, levels->own, k);
        const double other = p2pi_noisy_vi_inverse_step(&self->steps, levels->other, k);
        const double s = edge->weight * fmin(own, other) * (p2pi_entry(edge->own, k) - p2pi_entry(edge->other, k));

        p2p_vec_set(d, k, p2pi_entry(p2p_view_of(d), k) + edge->dual_gain * s);
        p2p_vec_set(m->x, k, p2pi_entry(p2p_view_of(m->x), k) - self->gossip * s / own);
    }
}

/* An edge to a straggler pulls x towards the midpoint of its references, as in p2p_collective_laplacian. */
p2p_status
p2pi_noisy_vi_receive(p2pi_noisy_vi *self, p2p_method_context *m)
{
    const double q = p2pi_noisy_vi_decay(m);
    const p2p_edge *edges, *levels;
    size_t count;

    P2P_TRY(p2p_edges(m, self->e, &edges, &count));
    P2P_TRY(p2pi_noisy_vi_steps_receive(&self->steps, m, &levels));
    p2p_vec_copy(m->x, p2p_view_of(self->y));
    for (size_t j = 0; j < count; j++) {
        const double pull = edges[j].trust * edges[j].weight * self->gossip;

        if (edges[j].weight != 0 && !edges[j].is_straggler) {
            exchange(self, m, &edges[j], &levels[j]);
        } else if (edges[j].weight != 0) {
            p2p_vec_combine3(m->x, 1, p2p_view_of(m->x), pull / 2, edges[j].own, pull / 2, edges[j].other);
            p2p_vec_axpy(m->x, -pull, p2p_view_of(self->y));
        }
    }
    p2p_duals_add_up(m, self->d);
    P2P_TRY(p2p_method_prox(m, 0, m->x));
    p2p_vec_axpby(self->anchor, q, p2p_view_of(m->x), 1 - q);
    return P2P_OK;
}

p2p_status
p2pi_noisy_vi_start(p2pi_noisy_vi *self, p2p_method_context *m, double *gossip, double *dual)
{
    const bool chooses_dual = p2p_is_auto(*dual);
    p2pi_reference_gains references;

    P2P_TRY(p2pi_error_gains(m, GOSSIP_BETA, gossip, dual, &references));
    *dual *= chooses_dual ? DUAL_RATIO : 1;
    self->gossip = *gossip;
    self->dual = *dual;
    self->factor = p2p_auto_factor(m->step);
    const p2p_collective_config e = { .size = sizeof e,
                                      .name = "e",
                                      .memory = P2P_MEMORY_REFERENCE,
                                      .rate = references.rate,
                                      .gain = 1,
                                      .start = p2p_view_of(m->x),
                                      .flags = references.flags };

    P2P_TRY(p2p_collective_open(m, &self->e, &e));
    P2P_TRY(p2p_duals_new(m, "d", &self->d));
    P2P_TRY(p2p_state_vector(m, "anchor", P2P_STATE_LOCAL, 0, &self->anchor));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->y));
    return p2pi_noisy_vi_steps_start(&self->steps, m);
}
