/*
 * Accelerated methods with compressed gradients. The reference vectors h_i track the gradients at a slowly moving
 * point w, and all nodes update from the estimate G computed by the root.
 *
 *     send q_i = C(g_i(at) - h_i) and s_i = C(g_i(w) - h_i);   G = mean h_i + mean q_i;   h_i <- h_i + lam s_i
 *
 *     adiana   at = th z + w/2 + (1/2 - th) y;  y' = at - step G;  z <- beta z + (1 - beta) at + (gz/step) (y' - at)
 *              w <- y with probability p;  y <- y'.  The iterate is y.
 *     canita   at = th z + (1 - th) w;  z <- z - (eta/th) G;  w <- th z + (1 - th) w with probability 1/(1 + b)
 *              th = 3 (1 + b)/(k + 9 (1 + b + omega)) in round k.  eta grows up to a bound.  The iterate is w.
 *
 * All points start at x_0. All nodes draw the same random numbers.
 *
 * Sources: Li, Kovalev, Qian, Richtarik, ICML 2020, arXiv:2002.11364 (adiana); Li, Richtarik, NeurIPS 2021,
 * arXiv:2107.09461 (canita).
 */
#include "catalogue/methods/parallel/smoothness_aware.h"

typedef struct {
    union {
        p2pi_compose base; /* its model is w */
        p2pi_aware aware;
    };
    struct {
        double p, theta, gz, beta;
    } o, given;                    /* options of adiana, and their values from the user */
    double omega, b, eta, senders; /* of canita */
    p2p_collective *slow;
    p2p_vec z, at, g_at;
} accelerated;

/* ---- both gradients, and their uplink */

static p2p_view
point(void *instance, p2p_method_context *m)
{
    const accelerated *self = instance;

    return m->pass == 0 ? p2p_view_of(self->at) : p2pi_model(&self->base, m);
}

static p2p_status
keep_first(void *instance, p2p_method_context *m)
{
    const accelerated *self = instance;

    if (m->pass == 0)
        p2p_vec_copy(self->g_at, p2p_view_of(m->g));
    return P2P_OK;
}

static p2p_status
both_send(void *instance, p2p_method_context *m)
{
    const accelerated *self = instance;

    P2P_TRY(p2p_collective_send(m, self->base.up, p2p_view_of(self->g_at)));
    return p2p_collective_send(m, self->slow, p2p_view_of(m->g));
}

static p2p_status
start_points(accelerated *self, p2p_method_context *m)
{
    self->base.gradients = 2;
    P2P_TRY(p2pi_need_gradients(m));
    P2P_TRY(p2pi_copy_of_x(m, "z", P2P_STATE_REPLICATED, &self->z));
    P2P_TRY(p2p_state_vector(m, "at", P2P_STATE_REPLICATED, 0, &self->at));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->g_at));
    return p2p_state_scalar(m, "eta", P2P_STATE_REPLICATED, &self->eta);
}

static p2p_status
both_start(void *instance, p2p_method_context *m)
{
    accelerated *self = instance;
    p2p_collective_config *config =
        P2PI_GATHER(NULL, P2PI_REFERENCES(0), .name = "h", .basis = self->base.opening.basis);

    P2P_TRY(p2p_collective_open(m, &self->base.up, config));
    config->of = self->base.up;
    config->agreed_rate = &self->base.lam;
    return p2p_collective_open(m, &self->slow, config);
}

static const p2pi_compose_link both = { .start = both_start, .send = both_send, .receive = p2pi_receive_up };

#define LINKS .up = &both, .down = &p2pi_down_direction, P2PI_NEEDS_UNBIASED

/* ---- adiana */

static void
nesterov_mix(accelerated *self, const p2p_method_context *m)
{
    p2p_vec_combine3(self->at, self->o.theta, p2p_view_of(self->z), 0.5, p2p_view_of(self->base.w),
                     0.5 - self->o.theta, p2p_view_of(m->x));
}

static p2p_status
nesterov_step(void *instance, p2p_method_context *m)
{
    accelerated *self = instance;
    const p2p_view G = p2p_view_of(self->base.out), at = p2p_view_of(self->at);

    p2p_vec_combine3(self->z, self->o.beta, p2p_view_of(self->z), 1 - self->o.beta, at, -self->o.gz, G);
    if (p2p_method_bernoulli(m, P2P_NODE_SHARED, 0, self->o.p))
        p2p_vec_copy(self->base.w, p2p_view_of(m->x));
    p2p_vec_combine(m->x, 1, at, -m->step, G);
    nesterov_mix(self, m);
    return P2P_OK;
}

/* Set the automatic parameters for a compressor of relative variance omega. Returns the step size times L. */
static double
choose_adiana(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    accelerated *self = instance;
    const double omega = p2pi_omega(c), n = p2pi_independent_senders(c, (double)at->nodes), mu = at->convexity;
    const double excess = self->aware.excess > 0 && at->smoothness > 0 ? self->aware.excess / at->smoothness : omega;
    double factor = 0.5, step;

    p2pi_if_auto(&self->base.lam, 1 / (1 + omega));
    p2pi_if_auto(&self->o.p, omega > 0 ? fmin(1, fmax(1, sqrt(n / (32 * omega)) - 1) / (2 * (1 + omega))) : 1);
    if (omega > 0)
        factor = fmin(factor, n / (64 * excess * pow(2 * self->o.p * (omega + 1) + 1, 2)));
    step = p2pi_step_ahead(&self->base, at, factor);
    p2pi_if_auto(&self->o.theta, fmin(0.25, sqrt(step * mu / self->o.p)));
    p2pi_if_auto(&self->o.gz, self->o.theta > 0 ? step / (2 * (self->o.theta + step * mu)) : step);
    p2pi_if_auto(&self->o.beta, 1 - self->o.gz * mu);
    return factor;
}

static p2p_status
nesterov_start(void *instance, p2p_method_context *m)
{
    accelerated *self = instance;

    P2P_TRY(start_points(self, m));
    P2P_TRY(p2pi_copy_of_x(m, "w", P2P_STATE_REPLICATED, &self->base.w));
    nesterov_mix(self, m);
    return P2P_OK;
}

#define ADIANA_OPTIONS                                                                                               \
    P2PI_STEP, P2PI_GAIN("p", "(0", "1", "probability of a new snapshot w", accelerated, o.p),                       \
        P2PI_LAM("lam|alpha", "(0"), P2PI_REAL("theta", "auto", "(0", "0.5", "weight of z", accelerated, o.theta),   \
        P2PI_POSITIVE("gz", "auto", "step size of z", accelerated, o.gz),                                            \
        P2PI_REAL("beta", "auto", "0", "1", "weight of the previous z", accelerated, o.beta)
#define NESTEROV .start = nesterov_start, .point = point, .compute = keep_first, .step = nesterov_step

static const p2p_option adiana_options[] = { ADIANA_OPTIONS, P2PI_END };
static const p2pi_source nesterov = { NESTEROV };

P2PI_ROW(adiana, accelerated, "adiana", "ADIANA: accelerated diana, for strongly convex problems", "arXiv:2002.11364",
         adiana_options, P2P_METHOD_SEARCH, NULL, .source = &nesterov, LINKS, .choose = choose_adiana);

/* ---- adiana+, see smoothness_aware.c */

static const p2p_option plus_options[] = { ADIANA_OPTIONS, P2PI_SMOOTHNESS, P2PI_END };

static p2p_status
adiana_plus_agreed(void *instance, p2p_method_context *m)
{
    accelerated *self = instance;

    self->o = self->given;
    return p2pi_aware_agreed(self, m);
}

static p2p_status
adiana_plus_start(void *instance, p2p_method_context *m)
{
    static const p2pi_source source = { NESTEROV, .agreed = adiana_plus_agreed };
    static const p2pi_row row = { .options = plus_options, .source = &source, LINKS, .choose = choose_adiana };
    accelerated *self = instance;

    self->given = self->o;
    return p2pi_aware_start(&self->aware, m, &row);
}

P2PI_COMPOSED(adiana_plus, accelerated, "adiana+", "adiana with smoothness-aware compression", "arXiv:2106.03524",
              plus_options, P2P_METHOD_EXACT | P2P_METHOD_SECOND_ORDER, NULL);

/* ---- canita */

static double
theta(const accelerated *self, uint32_t round)
{
    return 3 * (1 + self->b) / ((double)round + 9 * (1 + self->b + self->omega));
}

/* Sets the round's gradient point `at`, and caps eta at step / (beta + 3/2), where beta is the paper's constant. */
static void
anita_prepare(accelerated *self, const p2p_method_context *m, uint32_t round, double eta)
{
    const double b = self->b, omega = self->omega, n = self->senders, th = theta(self, round);
    const double beta = 48 * omega * (1 + omega) * (1 + b + 2 * (1 + omega)) / (n * (1 + b) * (1 + b));

    self->eta = fmin(eta, m->step / (beta + 1.5));
    p2p_vec_combine(self->at, th, p2p_view_of(self->z), 1 - th, p2p_view_of(m->x));
}

/* z <- z - (eta / th) G, and w <- th z + (1 - th) w with probability 1 / (1 + b). The point w is stored in m->x. */
static p2p_status
anita_step(void *instance, p2p_method_context *m)
{
    accelerated *self = instance;
    const double th = theta(self, m->round), growth = 1 + 1 / ((double)m->round + 9 * (1 + self->b + self->omega));

    p2p_vec_axpy(self->z, -self->eta / th, p2p_view_of(self->base.out));
    if (p2p_method_bernoulli(m, P2P_NODE_SHARED, 0, 1 / (1 + self->b)))
        p2p_vec_axpby(m->x, th, p2p_view_of(self->z), 1 - th);
    anita_prepare(self, m, m->round + 1, growth * self->eta);
    return P2P_OK;
}

/* Sets lam = 1 / (1 + omega) and b = min(omega, (1 + omega) sqrt(omega / n)) for n independent senders. */
static double
choose_canita(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    accelerated *self = instance;

    if (p2p_is_auto(self->omega))
        self->omega = p2p_auto_factor(self->omega) * p2pi_omega(c);
    self->base.lam = 1 / (1 + self->omega);
    self->senders = p2pi_independent_senders(c, (double)at->nodes);
    self->b = fmin(self->omega, sqrt(self->omega / self->senders) * (1 + self->omega));
    return 1;
}

static p2p_status
anita_start(void *instance, p2p_method_context *m)
{
    accelerated *self = instance;
    const double sum = 1 + self->b + self->omega;

    P2P_TRY(start_points(self, m));
    anita_prepare(self, m, 0, m->step / (9 * sum * sum / (2 * (1 + self->b)) + 1.5));
    return P2P_OK;
}

static const p2pi_source anita = { .start = anita_start, .point = point, .compute = keep_first, .step = anita_step };
static const p2p_option canita_options[] = {
    P2PI_OPTION_STEP("1/L of the paper's schedule"),
    P2PI_OPTION(P2P_OPT_STEP, "omega", "auto", "0", NULL, "variance of the compressor", accelerated, omega), P2PI_END
};

P2PI_ROW(canita, accelerated, "canita", "CANITA: acceleration with compression, without strong convexity",
         "arXiv:2107.09461", canita_options, P2P_METHOD_SEARCH, NULL, .source = &anita, LINKS,
         .choose = choose_canita);
