/*
 * The round of acold for an application whose own optimiser, such as Adam, supplies the momentum and the step sizes.
 * It also handles nodes that have just joined or have stopped training. optimiser_acold.h has the equations.
 */
#include "core/method/gossip/optimiser_acold.h"

#include "core/method/gossip/cold_state.h"
#include "core/method/gossip/edge_kernels.h"
#include "core/method/gossip/gradient_sizes.h"
#include "core/method/method_steps.h"

#include <float.h>
#include <math.h>
#include <p2popt/unstable/method_details.h>

/* Cap on gossip * beta. Gossip alone diverges at 2, and the difference is a margin for d and the compressor. */
static const double GOSSIP_MAX = 1.4;
/* dual / gossip relative to cold's ratio. Where f has no curvature, heavy momentum puts the stability limit at 1. */
static const double DUAL_SHARE = 0.75;
/* Decay of d_ij per round while either end is not training, a half-life of 7 rounds. The value is not optimised. */
static const double IDLE_DECAY = 0.9;

typedef struct {
    double gossip, dual;
    const p2p_optimiser_buffers *optimiser; /* the application's optimiser, restricted to this part */
    const p2p_layer *layers;
    size_t layer_count;
    p2p_collective *e; /* the references e_j */
    p2p_duals *d;      /* the dual variables d_ij */
    p2pi_gradient_sizes sizes;
    p2p_collective *of_rates;
    /* per layer: the r sent in this round (0: not training), and its slowly decaying maximum */
    p2p_vec rates, recent;
    double rounds; /* rounds completed by this node */
} p2pi_optimiser_acold;

static bool
has_sizes(const p2pi_optimiser_acold *self)
{
    return self->optimiser->second_moments.data != NULL;
}

/*
 * True in the first round of a joining node. It has no second moments, so Adam would move every entry by the full
 * learning rate. The node discards these steps and adopts its neighbours' moments. Test:
 * test_a_node_that_returns_gets_the_second_moments.
 */
static bool
lacks_sizes(const p2pi_optimiser_acold *self, const p2p_method_context *m)
{
    return has_sizes(self) && m->round > 0 && self->rounds == 0;
}

/*
 * Until a node that joins has sent its levels, its edges assume the size 1 for it. Between two such nodes, small
 * gradients would get huge duals. Test: test_two_neighbours_that_return_together_keep_small_duals.
 */
static bool
lacks_levels(const p2pi_optimiser_acold *self, const p2p_method_context *m)
{
    return has_sizes(self) && self->sizes.exchanges == 0 && !p2pi_gradient_sizes_are_due(&self->sizes, m);
}

/* ---- a round */

/*
 * d_i is handed to the application only now, because silent edges decay between rounds (edge_decay.h). The
 * application fills in the rates of the layers that it trains. `uses_second_moments` tells it whether this round
 * needs its second moments.
 */
static p2p_view
at_x(void *instance, p2p_method_context *m)
{
    const p2pi_optimiser_acold *self = instance;
    const p2p_optimiser_buffers *optimiser = self->optimiser;

    p2p_vec_copy(optimiser->dual, p2p_duals_sum(m, self->d));
    memset(optimiser->learning_rates, 0, self->layer_count * sizeof *optimiser->learning_rates);
    if (has_sizes(self) && optimiser->uses_second_moments != NULL)
        *optimiser->uses_second_moments = lacks_sizes(self, m) || p2pi_gradient_sizes_are_due(&self->sizes, m);
    return p2p_view_of(m->x);
}

/*
 * Disagreement between nodes stems from earlier steps, and gossip removes it only slowly. After a sharp drop in the
 * learning rate, s_ij / t would mistake it for a huge gradient, so r may fall no faster than the disagreement does.
 * Test: test_a_steep_fall_of_the_rate_keeps_the_duals_small.
 */
static p2p_status
take_rates(p2pi_optimiser_acold *self, p2p_method_context *m)
{
    const double kept = 1 - self->gossip * m->setting->gap / 2;

    for (size_t i = 0; i < self->layer_count; i++) {
        const double given = self->optimiser->learning_rates[i];
        const double rate = fmax(given, kept * p2pi_entry(p2p_view_of(self->recent), i));
        const bool has_trained = given > 0 && !lacks_sizes(self, m) && !lacks_levels(self, m);

        if (!(given >= 0 && given <= FLT_MAX))
            return p2p_fail(P2P_EINVAL, "optimiser: the learning rate of layer %s is %g: expected 0 to %g",
                            self->layers[i].name, given, FLT_MAX);
        p2p_vec_set(self->recent, i, rate);
        p2p_vec_set(self->rates, i, has_trained ? rate : 0);
    }
    return P2P_OK;
}

/* m->g is x_i - y_i. From here on, m->x is y_i, and the sizes use m->g for their levels. */
static p2p_status
send_y(void *instance, p2p_method_context *m)
{
    p2pi_optimiser_acold *self = instance;

    P2P_TRY(take_rates(self, m));
    if (!lacks_sizes(self, m))
        p2p_vec_axpy(m->x, -1, p2p_view_of(m->g));
    P2P_TRY(p2p_collective_send(m, self->e, p2p_view_of(m->x)));
    P2P_TRY(p2p_collective_send(m, self->of_rates, p2p_view_of(self->rates)));
    return has_sizes(self) ? p2pi_gradient_sizes_send(&self->sizes, m) : P2P_OK;
}

/*
 * Update d_ij layer by layer. A node that is not training ignores its d_i, so its edges would pull the neighbours
 * back to its model until all learning stopped. The duals of such edges decay instead. Test:
 * test_the_others_go_on_learning_after_a_site_has_finished.
 */
static void
use_edge(p2pi_optimiser_acold *self, p2p_method_context *m, const p2p_edge *edge, const p2p_edge *levels,
         p2p_view rates)
{
    const p2p_vec d = p2p_duals_edge(m, self->d, edge->node);
    const double gain = self->dual * edge->weight;

    for (size_t i = 0; i < self->layer_count; i++) {
        const size_t from = self->layers[i].offset, entries = self->layers[i].rows * self->layers[i].cols;
        const double own_rate = p2pi_entry(p2p_view_of(self->rates), i), other_rate = p2pi_entry(rates, i);

        if (own_rate > 0 && other_rate > 0) {
            const p2pi_edge_end own = { edge->own.data, levels->own.data, gain / own_rate };
            const p2pi_edge_end other = { edge->other.data, levels->other.data, gain / other_rate };

            /* d_ij += dual s_ij / max(t_i, t_j) */
            p2pi_edge_add_difference(d, from, from + entries, own, other);
        } else {
            p2p_vec_scale(p2pi_slice(d, from, entries), IDLE_DECAY);
        }
    }
}

/* Update d_ij on each live edge (weight > 0) whose learning rates have arrived, then take the gossip step. */
static p2p_status
update_d_and_x(void *instance, p2p_method_context *m)
{
    p2pi_optimiser_acold *self = instance;
    static const p2p_edge no_levels;
    const p2p_edge *edges, *levels = NULL;
    p2p_heard rates;
    size_t count;

    P2P_TRY(p2p_edges(m, self->e, &edges, &count));
    if (has_sizes(self))
        P2P_TRY(p2pi_gradient_sizes_receive(&self->sizes, m, &levels));
    if (lacks_sizes(self, m))
        p2pi_gradient_sizes_adopt(&self->sizes, levels, count);
    for (size_t i = 0; p2p_collective_message(m, self->of_rates, i, &rates); i++)
        for (size_t j = 0; j < count; j++)
            if (edges[j].node == rates.node && edges[j].weight > 0)
                use_edge(self, m, &edges[j], levels != NULL ? &levels[j] : &no_levels, rates.v);
    p2p_duals_add_up(m, self->d);
    self->rounds++;
    return p2pi_consensus_step(m, self->e, self->gossip);
}

static const p2p_stage optimiser_round = {
    .send_point = at_x, .send = send_y, .receive_point = NULL, .receive = update_d_and_x
};

/* ---- start */

static bool
is_fine(const p2pi_compression *c)
{
    return c->loss == P2PI_EXACT || (c->loss == P2PI_LOW_VARIANCE && c->error < P2PI_LARGE_ERROR);
}

/*
 * With an accurate compressor, gossip = 2 / (gap + beta) mixes fastest. Coarse compressors need the gains of cold,
 * with which the duals track the optimiser too slowly, hence the warning. *flags receives the flags for e.
 */
static p2p_status
choose_gains(p2p_method_context *m, double *gossip, double *dual, unsigned *flags)
{
    const bool has_automatic_dual = p2p_is_auto(*dual);
    const double beta = m->setting->beta;
    p2pi_compression c;

    P2P_TRY(p2pi_compressor_class_of(m, &c));
    if (beta > 0 && !is_fine(&c))
        p2p_method_warn(
            m, "method \"acold\": the compressor is too coarse for an optimiser, so the model may be far less "
               "accurate: use qinf:bits=4 and more steps per round");
    if (beta > 0 && is_fine(&c))
        p2pi_if_auto(gossip, fmin(2 / (m->setting->gap + beta), GOSSIP_MAX / beta));
    P2P_TRY(p2pi_cold_gains(m, gossip, dual, &c));
    if (has_automatic_dual)
        *dual *= DUAL_SHARE;
    *flags = c.flags;
    if (*gossip * beta < 2)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "method \"acold\": gossip=%g: expected less than 2/beta = %.6g", *gossip, 2 / beta);
}

static p2p_status
open_rates(p2pi_optimiser_acold *self, p2p_method_context *m)
{
    const p2p_collective_config config = { .name = "rates", .compressor = "identity", .dim = self->layer_count };

    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, self->layer_count, &self->rates));
    P2P_TRY(p2p_state_vector(m, "recent-rates", P2P_STATE_LOCAL, self->layer_count, &self->recent));
    return p2p_collective_open(m, &self->of_rates, &config);
}

p2p_status
p2pi_optimiser_acold_new(p2pi_chosen_round *out, p2p_method_context *m, double *gossip, double *dual)
{
    p2p_collective_config e = { .size = sizeof e,
                                .name = "e",
                                .memory = P2P_MEMORY_REFERENCE,
                                .rate = 1,
                                .gain = 1,
                                .start = p2p_view_of(m->x) };
    p2pi_optimiser_acold *self = p2p_method_alloc(m, sizeof *self);

    *out = (p2pi_chosen_round){ &optimiser_round, self };
    if (self == NULL)
        return P2P_ENOMEM;
    P2P_TRY(choose_gains(m, gossip, dual, &e.flags));
    *self =
        (p2pi_optimiser_acold){ .gossip = *gossip, .dual = *dual, .optimiser = p2p_problem_optimiser(m->problem) };
    p2p_problem_layers(m->problem, &self->layer_count, &self->layers);
    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    /* Fix the step size at 1, since the optimiser's updates already include its learning rate. */
    P2P_TRY(p2p_method_auto_step(m, 1, 0));
    P2P_TRY(p2p_collective_open(m, &self->e, &e));
    P2P_TRY(p2p_duals_new(m, "d", &self->d));
    P2P_TRY(p2p_state_scalar(m, "computed-rounds", P2P_STATE_LOCAL, &self->rounds));
    P2P_TRY(open_rates(self, m));
    return has_sizes(self) ? p2pi_gradient_sizes_borrow(&self->sizes, m, self->optimiser->second_moments, m->g)
                           : P2P_OK;
}
