/*
 * Methods with bidirectional compression: the uplink compresses the differences from reference vectors, and the
 * downlink is compressed as well.
 *
 *     uplink     q_i = C(g_i - h_i);  G = mean (h_i + q_i);  h_i <- h_i + lam q_i
 *     artemis    x <- x - step C(G)
 *     mcm        x <- x - step G at the root;  q = C(x - H);  w = H + q;  H <- H + alpha-down q;  g_i is taken at w
 *     dore       r = -step G + eta e;  q = C(r);  e <- r - q;  x <- x + beta q
 *
 * Sources: Philippenko, Dieuleveut, arXiv:2006.14591 (artemis) and arXiv:2102.12528 (mcm); Liu et al.,
 * arXiv:1910.07561 (dore).
 */
#include "core/method/parallel/compose.h"

/* ---- artemis and mcm */

typedef struct {
    p2pi_compose base;
    int64_t pp;
} artemis_pp;

/*
 * Returns the step size times L. `seen` is the uplink's relative variance omega, including that of sampling the
 * workers.
 */
static double
choose_artemis(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    p2pi_compose *p = instance;
    const double omega = p2pi_omega(c), n = (double)at->nodes;
    const double seen = p->part > 0 ? n / (double)p->part * (1 + omega) - 1 : omega;

    p2pi_if_auto(&p->lam, 1 / (2 * (1 + omega)));
    p->nu = 1;
    return 1 / ((1 + p->omega_down) * (1 + 6 * seen / p2pi_independent_senders(c, n)));
}

static double
choose_artemis_pp(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    p2pi_compose *p = instance;

    if (p->part == 0)
        p->part = (int64_t)(at->nodes + 1) / 2;
    if (((artemis_pp *)instance)->pp == 1)
        p->opening.flags = P2P_COLLECTIVE_SENDERS;
    return choose_artemis(p, at, c);
}

/* Returns the step size times L, from the relative variances of the averaged uplink and of the downlink. */
static double
choose_mcm(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    p2pi_compose *p = instance;
    const double up = p2pi_omega(c) / p2pi_independent_senders(c, (double)at->nodes), down = p->omega_down;

    p2pi_if_auto(&p->lam, 1 / (1 + p2pi_omega(c)));
    p->nu = 1;
    return 1 / (2 * (1 + 6 * up) + 8 * down * sqrt(1 + up) + 8 * pow(down, 1.5));
}

/* ---- dore: r = -step G + eta e;  q = C(r) is sent;  e <- r - q;  x <- x + beta q */

typedef struct {
    p2pi_compose base;
    double beta, eta;
    double variance; /* measured variance of the compressor of the downlink */
    p2p_vec e;
} dore;

static p2p_status
update_send(void *instance, p2p_method_context *m)
{
    const dore *self = instance;

    if (m->root)
        p2p_vec_axpby(self->e, -m->step, p2p_view_of(self->base.out), self->eta);
    return p2p_collective_send(m, self->base.down, p2p_view_of(self->e));
}

static p2p_status
update_receive(void *instance, p2p_method_context *m)
{
    const dore *self = instance;

    P2P_TRY(p2p_collective_receive(m, self->base.down, self->base.out));
    if (m->root)
        p2p_vec_axpy(self->e, -1, p2p_view_of(self->base.out));
    p2p_vec_axpy(m->x, self->beta, p2p_view_of(self->base.out));
    return P2P_OK;
}

/*
 * The experiments of the paper use lam = 0.1 and beta = eta = 1. Compressors with a large measured variance need a
 * smaller lam, or eta = 0. In general, e grows from a variance of 1 on. The quantiser of the paper tolerates
 * more, because no entry of its error exceeds the largest entry of its input.
 */
static p2p_status
use_constants_of_paper(dore *self, p2p_method_context *m)
{
    const p2p_compressor_constants *c;
    const char *spec;
    double up, limit;

    p2pi_unwrap(&self->base.down_spec);
    spec = p2pi_down_spec(&self->base, m);
    P2P_TRY(p2p_method_compressor_constants(m, NULL, 0, &c, &up));
    P2P_TRY(p2p_method_compressor_constants(m, spec, 0, &c, &self->variance));
    if (up <= 4)
        p2pi_if_auto(&self->base.lam, 0.1);
    limit = c->traits & P2P_COMPRESSOR_MAX_NORM ? 1.6 : 0.8;
    p2pi_if_auto(&self->eta, self->variance < limit && !p2pi_reaches_worst_case(c) ? 1 : 0);
    p2pi_if_auto(&self->beta, 1);
    return P2P_OK;
}

/*
 * Returns the step size times L. With eta = 0 this is artemis. e also enters the gradient, so it shrinks if (eta +
 * step L)^2 variance < 1.
 */
static double
choose_dore(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    const dore *self = instance;

    return fmin(choose_artemis(instance, at, c), fmax(0.01, (1 / sqrt(self->variance) - self->eta) / 2));
}

static p2p_status
update_start(void *instance, p2p_method_context *m)
{
    dore *self = instance;

    P2P_TRY(p2pi_open_down(&self->base, m, (p2p_collective_config){ 0 }));
    return p2p_state_vector(m, "e-down", P2P_STATE_REPLICATED, 0, &self->e);
}

static const p2pi_compose_link update = {
    .start = update_start, .send = update_send, .receive = update_receive, .separable = 1
};

/* ---- rows */

#define LAM P2PI_LAM("lam|alpha", "0")
#define ALPHA_DOWN(value)                                                                                            \
    P2PI_OPTION(P2P_OPT_STEP, "alpha-down", value, "0", "1",                                                         \
                "fraction of a downlink message that is added to its reference vector", p2pi_compose, alpha_down)

static const p2p_option artemis_options[] = { P2PI_STEP, LAM, ALPHA_DOWN("0"), P2PI_DOWN_SAME, P2PI_END };
static const p2p_option artemis_pp_options[] = {
    P2PI_STEP,
    LAM,
    ALPHA_DOWN("0"),
    P2PI_INT("part", "0", "0", NULL, "number of workers per round; 0: half of them", p2pi_compose, part),
    P2PI_INT("pp", "2", "1", "2",
             "reference vectors used in the estimate: 1 for the active workers, 2 for all workers", artemis_pp, pp),
    P2PI_DOWN_SAME,
    P2PI_END
};
static const p2p_option mcm_options[] = { P2PI_STEP, LAM, ALPHA_DOWN("auto"), P2PI_DOWN_SAME, P2PI_END };
static const p2p_option dore_options[] = {
    P2PI_STEP,
    LAM,
    P2PI_GAIN("beta", "(0", "1", "fraction of a downlink message that is added to the model", dore, beta),
    P2PI_REAL("eta", "auto", "0", "1", "weight of the compression error of the downlink", dore, eta),
    P2PI_DOWN_SAME,
    P2PI_END
};

#define LINKS(downlink) .up = &p2pi_up_reference, .down = &(downlink), P2PI_NEEDS(P2P_COMPRESSOR_UNBIASED, "unbiased")

P2PI_ROW(artemis, p2pi_compose, "artemis",
         "Artemis: diana with a compressed gradient estimate in the downlink; exact", "arXiv:2006.14591",
         artemis_options, P2P_METHOD_EXACT, NULL, LINKS(p2pi_down_estimate), .choose = choose_artemis);
P2PI_ROW(artemis_pp, artemis_pp, "artemis-pp", "artemis with partial participation", "arXiv:2006.14591",
         artemis_pp_options, P2P_METHOD_EXACT, NULL, LINKS(p2pi_down_estimate), .choose = choose_artemis_pp);
P2PI_ROW(mcm, p2pi_compose, "mcm", "MCM: diana with a compressed model in the downlink; exact", "arXiv:2102.12528",
         mcm_options, P2P_METHOD_EXACT, NULL, LINKS(p2pi_down_mcm), .choose = choose_mcm);
P2PI_ROW(rand_mcm, p2pi_compose, "rand-mcm", "mcm with an independent downlink message for each worker",
         "arXiv:2102.12528", mcm_options, P2P_METHOD_EXACT, NULL, LINKS(p2pi_down_mcm_each), .choose = choose_mcm);

static p2p_status
dore_start(void *instance, p2p_method_context *m)
{
    static const p2pi_row row = { .options = dore_options, LINKS(update), .choose = choose_dore };

    P2P_TRY(use_constants_of_paper(instance, m));
    return p2pi_compose_start(instance, m, &row);
}

P2PI_COMPOSED(dore, dore, "dore", "DORE: diana with error feedback in the downlink; exact", "arXiv:1910.07561",
              dore_options, P2P_METHOD_EXACT, NULL);
