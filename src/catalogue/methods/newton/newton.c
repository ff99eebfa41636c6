/*
 * Newton methods with compressed Hessians. The estimate H_i tracks worker i's Hessian X_i by one of these updates:
 *
 *     fednl         H_i <- H_i + a C(X_i - H_i), after the update of x
 *     newton-3pc    H_i <- H_i + C(X_i - H_i)
 *     newton-clag   as newton-3pc, unless ||X_i - H_i||^2 <= zeta ||X_i - Y_i||^2, with Y_i the previous Hessian
 *     newton-bag    H_i <- X_i with probability p at all nodes, uncompressed
 *     newton-cbag   as newton-3pc, with probability p at all nodes
 *
 * The root stores H = mean H_i. `option` selects its update:
 *
 *     1      x <- x - [H]^-1 mean g_i         [H] is H with all eigenvalues raised to at least mu
 *     2      x <- x - (H + l I)^-1 mean g_i   l is the mean of l_i = ||H_i - X_i||, which the workers send
 *     auto   1 while each round reduces ||mean g_i|| by 30 %, then 2. 1 is fast near the optimum, and 2 is safe.
 *
 * In round 0 the Hessians are sent uncompressed, unless init=zero. H leaves out a worker that has failed.
 *
 * Sources: Safaryan, Islamov, Qian, Richtarik, "FedNL", ICML 2022, arXiv:2106.02969; Islamov, Qian, Hanzely,
 * Safaryan, Richtarik, TMLR 2023, arXiv:2206.03588.
 */
#include "catalogue/methods/newton/hessians.h"

#include <float.h>

/* Convergence counts as fast while each gradient norm is at most this fraction of the previous one. */
static const double FAST_DECREASE = 0.7;

typedef struct {
    p2pi_newton n;
    double norm; /* of the previous mean gradient; 0 after option=auto has changed to 2 */
} newton;

/* ---- a round */

static p2p_status
up_send(void *instance, p2p_method_context *m)
{
    P2P_TRY(p2pi_send_up(instance, m));
    return p2pi_hessians_send_with_distance(instance, m);
}

/* With option=auto, returns 1 while the norm of the mean gradient (`out`) falls quickly, and 2 from then on. */
static int64_t
choose_option(newton *self)
{
    const double norm = p2p_vec_norm2(p2p_view_of(self->n.base.out));
    const bool fast = self->n.mu > 0 && norm <= FAST_DECREASE * self->norm;

    if (self->n.option != P2P_AUTO_INT)
        return self->n.option;
    self->norm = fast ? norm : 0;
    return fast ? 1 : 2;
}

static p2p_status
up_receive(void *instance, p2p_method_context *m)
{
    newton *self = instance;
    const bool after = self->n.base.row.variant == P2PI_NEWTON_FEDNL && !p2pi_hessians_are_dense(&self->n, m);

    if (!m->root)
        return P2P_OK;
    if (!after)
        P2P_TRY(p2pi_hessians_follow(&self->n, m));
    P2P_TRY(p2pi_receive_up(self, m));
    P2P_TRY(p2pi_hessians_direction(&self->n, m, choose_option(self) == 1));
    return after ? p2pi_hessians_follow(&self->n, m) : P2P_OK;
}

/* ---- start */

static p2p_status
up_start(void *instance, p2p_method_context *m)
{
    newton *self = instance;

    P2P_TRY(p2pi_hessians_start(&self->n, m, 1));
    self->norm = DBL_MAX;
    return p2p_state_scalar(m, "norm", P2P_STATE_REPLICATED, &self->norm);
}

/* ---- the tables */

static const p2pi_compose_link uplink = { .start = up_start, .send = up_send, .receive = up_receive };

#define A P2PI_FRACTION("a", "auto", "fraction of a message that is added to the reference Hessian", p2pi_newton, a)
#define P P2PI_FRACTION("p", "0.5", "probability that Hessians are sent", p2pi_newton, p)
#define ZETA                                                                                                         \
    P2PI_REAL("zeta", "1", "0", NULL, "threshold of the trigger; a larger value skips more messages", p2pi_newton,   \
              zeta)
#define INIT P2PI_CHOICE("init", "hessian", "hessian|zero", "initial reference Hessians", p2pi_newton, from_zero)

static const p2p_option fednl_options[] = { P2PI_NEWTON_OPTIONS("auto"), INIT, A, P2PI_END };
static const p2p_option newton_options[] = { P2PI_NEWTON_OPTIONS("auto"), INIT, P2PI_END };
static const p2p_option lazy_options[] = { P2PI_NEWTON_OPTIONS("auto"), INIT, ZETA, P2PI_END };
static const p2p_option bernoulli_options[] = { P2PI_NEWTON_OPTIONS("auto"), INIT, P, P2PI_END };

#define ROW(id, name, help, paper, options, compressor, traits, words, map)                                          \
    P2PI_ROW(id, newton, name, help, paper, options, P2P_METHOD_EXACT | P2P_METHOD_SECOND_ORDER, compressor,         \
             .up = &uplink, .down = &p2pi_down_model, P2PI_NEEDS(traits, words), .variant = map)

ROW(fednl, "fednl", "FedNL: Newton's method with compressed Hessian differences", "arXiv:2106.02969", fednl_options,
    NULL, P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_CONTRACTIVE, "unbiased or contractive", P2PI_NEWTON_FEDNL);
ROW(newton_3pc, "newton-3pc", "fednl with the Hessians of the current round", "arXiv:2206.03588", newton_options,
    "topk:k=1%", P2P_COMPRESSOR_CONTRACTIVE, "contractive", P2PI_NEWTON_EF21);
ROW(newton_clag, "newton-clag", "newton-3pc that skips sending a Hessian while the stored one is still accurate",
    "arXiv:2206.03588", lazy_options, "topk:k=1%", P2P_COMPRESSOR_CONTRACTIVE, "contractive", P2PI_NEWTON_LAZY);
ROW(newton_bag, "newton-bag", "Newton's method that sends uncompressed Hessians in random rounds", "arXiv:2206.03588",
    bernoulli_options, "identity", 0, "", P2PI_NEWTON_COIN);
ROW(newton_cbag, "newton-cbag", "newton-3pc that sends Hessians in random rounds", "arXiv:2206.03588",
    bernoulli_options, "topk:k=1%", P2P_COMPRESSOR_CONTRACTIVE, "contractive", P2PI_NEWTON_COIN_COMPRESSED);
