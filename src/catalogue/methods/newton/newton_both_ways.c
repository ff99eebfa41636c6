/*
 * newton-3pc-bc: Newton's method with compressed Hessians and a compressed model. Gradients are sent only in some
 * rounds. The root's iterate is x, and the workers' is w.
 *
 *     H_i <- H_i + C(X_i - H_i)           X_i is the Hessian at w
 *     z <- w, g = mean g_i(z)             in round 0, and with probability p at all nodes
 *     x <- z - [H]^-1 g                   equal to w - [H]^-1 (g + [H] (w - z)) of the paper
 *     w <- w + eta C_down(x - w)
 *
 * Source: Islamov, Qian, Hanzely, Safaryan, Richtarik, TMLR 2023, arXiv:2206.03588.
 */
#include "catalogue/methods/newton/hessians.h"

typedef struct {
    p2pi_newton n; /* eta is base.alpha_down, and w is base.w */
    p2p_vec g, z;
} both_ways;

/* ---- a round */

static bool
has_gradient(const both_ways *self, const p2p_method_context *m)
{
    return m->round == 0 || p2p_method_bernoulli(m, P2P_NODE_SHARED, 0, self->n.p);
}

static p2p_view
point(void *instance, p2p_method_context *m)
{
    return has_gradient(instance, m) ? p2pi_model(instance, m) : P2P_NO_VECTOR;
}

static p2p_status
up_send(void *instance, p2p_method_context *m)
{
    both_ways *self = instance;

    if (has_gradient(self, m)) {
        p2p_vec_copy(self->z, p2p_view_of(self->n.base.w));
        P2P_TRY(p2pi_send_up(self, m));
    }
    return p2pi_hessians_send_with_distance(&self->n, m);
}

/* The root takes the Newton step from z, and leaves x - w in `out` for the downlink. */
static p2p_status
up_receive(void *instance, p2p_method_context *m)
{
    both_ways *self = instance;
    const p2p_vec out = self->n.base.out;

    if (!m->root)
        return P2P_OK;
    if (has_gradient(self, m))
        P2P_TRY(p2p_collective_receive(m, self->n.base.up, self->g));
    p2p_vec_copy(out, p2p_view_of(self->g));
    P2P_TRY(p2pi_hessians_follow(&self->n, m));
    P2P_TRY(p2pi_hessians_direction(&self->n, m, self->n.option == 1));
    p2p_vec_sub(m->x, p2p_view_of(self->z), p2p_view_of(out));
    p2p_vec_sub(out, p2p_view_of(m->x), p2p_view_of(self->n.base.w));
    return P2P_OK;
}

static p2p_status
update_w(void *instance, p2p_method_context *m)
{
    const p2pi_compose *self = instance;

    p2p_vec_axpy(self->w, self->alpha_down, p2p_view_of(self->out));
    if (!m->root)
        p2p_vec_copy(m->x, p2p_view_of(self->w));
    return P2P_OK;
}

/* ---- automatic parameters */

/*
 * If the compressor is accurate, gradients are sent in every round by default. H would otherwise follow w while the
 * gradient stays at the old point z, and the step could overshoot.
 */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    both_ways *self = instance;

    (void)at;
    p2pi_if_auto(&self->n.p, p2pi_delta(c) > 0.1 ? 1 : 0.5);
    return 1;
}

/* ---- start */

static p2p_status
start(void *instance, p2p_method_context *m)
{
    both_ways *self = instance;

    P2P_TRY(p2pi_hessians_start(&self->n, m, 1));
    P2P_TRY(p2p_state_vector(m, "g", P2P_STATE_REPLICATED, 0, &self->g));
    P2P_TRY(p2pi_copy_of_x(m, "w", P2P_STATE_REPLICATED, &self->n.base.w));
    P2P_TRY(p2p_state_vector(m, "z", P2P_STATE_REPLICATED, 0, &self->z));
    return p2pi_open_down(&self->n.base, m, (p2p_collective_config){ 0 });
}

/* ---- the tables */

static const p2pi_source source = { .start = start, .point = point, .step = update_w };
static const p2pi_compose_link uplink = { .send = up_send, .receive = up_receive };
static const p2pi_compose_link downlink = { .send = p2pi_send_down, .receive = p2pi_receive_down };

static const p2p_option options[] = {
    P2PI_NEWTON_OPTIONS("2"), P2PI_FRACTION("p", "auto", "probability that gradients are sent", p2pi_newton, p),
    P2PI_TEXT("down", "topk:k=50%", "compressor of the downlink", p2pi_compose, down_spec),
    P2PI_FRACTION("eta", "1", "fraction of a downlink message that is added to the model", p2pi_compose, alpha_down),
    P2PI_END
};

P2PI_ROW(newton_3pc_bc, both_ways, "newton-3pc-bc", "newton-3pc with compression in both directions",
         "arXiv:2206.03588", options, P2P_METHOD_EXACT | P2P_METHOD_SECOND_ORDER, "topk:k=1%", .source = &source,
         .up = &uplink, .down = &downlink, P2PI_NEEDS(P2P_COMPRESSOR_CONTRACTIVE, "contractive"), .choose = choose);
