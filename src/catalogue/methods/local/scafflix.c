/*
 * scafflix: the personal model z_i of a node lies between a common model and its local optimum x_i*. Nodes take local
 * steps with a control variate and their own step sizes s_i. They average their models in random rounds.
 *
 *     z_i = a_i x_i + (1 - a_i) x_i*;   y_i = x_i - (s_i / a_i) (g_i(z_i) - h_i)
 *     with probability p:  x = sum w_i y_i / sum w_i, w_i = a_i^2 / s_i;
 *                          h_i <- h_i + (p a_i / s_i) (x - y_i);  x_i <- x
 *     else                 x_i <- y_i
 *
 * With a_i = 1 and equal step sizes this is scaffnew. The sum of a_i h_i is 0. A node sends w_i y_i - (a_i / p) h_i,
 * so the next mean restores this sum after a node has failed.
 *
 * Yi, Condat, Richtarik, TMLR 2025, arXiv:2305.13170.
 */
#include "core/method/automatic.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

enum { SOLVER_STEPS_MAX = 100000 };

typedef struct {
    p2p_method_options common;
    p2p_text alphas;
    double step; /* stays auto, because the options are equal at all nodes */
    double p, local_tol;

    double alpha;
    p2p_collective *models, *weights;
    p2p_vec y, h, optimum, weight, next;
    struct {
        double step, t; /* its step size, and its momentum sequence */
        double norm;    /* of its last gradient */
        size_t steps;
    } solver; /* finds the local optimum */
} scafflix;

/*
 * z = a_i x + (1 - a_i) x_i*. The reported z (m->personal) is refreshed only after averaging, because local steps
 * can take the personalised objective below its true minimum.
 */
static void
personalise(const scafflix *self, const p2p_method_context *m, p2p_vec z)
{
    p2p_vec_combine(z, self->alpha, p2p_view_of(m->x), 1 - self->alpha, p2p_view_of(self->optimum));
}

/*
 * ---- the local optimum: accelerated gradient descent with adaptive restarts (O'Donoghue, Candes, Foundations of
 * Computational Mathematics 15, 2015)
 */

/* Returns the point at which the local solver needs its next full gradient, or an empty view if alpha = 1. */
static p2p_view
solver_point(void *instance, p2p_method_context *m)
{
    scafflix *self = instance;

    if (self->alpha == 1)
        return P2P_NO_VECTOR;
    if (self->solver.steps++ == 0) {
        self->solver.t = 1;
        p2p_vec_copy(self->optimum, p2p_view_of(m->x));
        p2p_vec_copy(self->y, p2p_view_of(m->x));
    }
    m->draw = P2P_ALL_SAMPLES;
    return p2p_view_of(self->y);
}

/*
 * One Nesterov step towards the local optimum. The momentum restarts if the move has a positive product with the
 * gradient.
 */
static void
accelerated_step(scafflix *self, const p2p_method_context *m)
{
    const double t = (1 + sqrt(1 + 4 * self->solver.t * self->solver.t)) / 2;

    p2p_vec_combine(self->next, 1, p2p_view_of(self->y), -self->solver.step, p2p_view_of(m->g));
    p2p_vec_sub(self->y, p2p_view_of(self->next), p2p_view_of(self->optimum));
    p2p_vec_copy(self->optimum, p2p_view_of(self->next));
    if (p2p_vec_dot(p2p_view_of(m->g), p2p_view_of(self->y)) > 0) {
        p2p_vec_copy(self->y, p2p_view_of(self->next));
        self->solver.t = 1;
    } else {
        p2p_vec_axpby(self->y, 1, p2p_view_of(self->next), (self->solver.t - 1) / t);
        self->solver.t = t;
    }
}

static void
solver_step(void *instance, p2p_method_context *m)
{
    scafflix *self = instance;

    if (self->alpha < 1) {
        self->solver.norm = p2p_vec_norm2(p2p_view_of(m->g));
        m->again = self->solver.norm > self->local_tol && self->solver.steps < SOLVER_STEPS_MAX;
        accelerated_step(self, m);
    }
    personalise(self, m, m->personal);
}

/* With a wrong local optimum, the rounds would minimise another objective. */
static p2p_status
check_optimum(const scafflix *self)
{
    if (self->solver.norm <= self->local_tol)
        return P2P_OK;
    return p2p_fail(P2P_EDIVERGED,
                    "method \"scafflix\": the search for the local optimum stopped at a gradient norm of %.2g, above "
                    "local-tol=%g: raise local-tol, or add a regulariser",
                    self->solver.norm, self->local_tol);
}

/* ---- a round */

static bool
averages(const scafflix *self, const p2p_method_context *m)
{
    return p2pi_first_uniform(m, 0, m->round, P2P_STREAM_SHARED) < self->p;
}

static p2p_view
personal_model(void *instance, p2p_method_context *m)
{
    scafflix *self = instance;

    personalise(self, m, self->y);
    return p2p_view_of(self->y);
}

/* Takes the local step y = x - (s / a_i) (g - h). An averaging round sends w y - (a_i / p) h and w = a_i^2 / s. */
static p2p_status
scafflix_send(void *instance, p2p_method_context *m)
{
    scafflix *self = instance;
    const double a = m->step / self->alpha, weight = self->alpha * self->alpha / m->step;

    P2P_TRY(check_optimum(self));
    p2p_vec_combine3(self->y, 1, p2p_view_of(m->x), -a, p2p_view_of(m->g), a, p2p_view_of(self->h));
    if (!averages(self, m)) {
        p2p_vec_copy(m->x, p2p_view_of(self->y));
        return P2P_OK;
    }
    p2p_vec_combine(m->g, weight, p2p_view_of(self->y), -self->alpha / self->p, p2p_view_of(self->h));
    p2p_vec_set(self->weight, 0, weight);
    P2P_TRY(p2p_collective_send(m, self->models, p2p_view_of(m->g)));
    return p2p_collective_send(m, self->weights, p2p_view_of(self->weight));
}

/* x = the weighted mean; h <- h + (p a_i / s) (x - y). */
static p2p_status
scafflix_receive(void *instance, p2p_method_context *m)
{
    scafflix *self = instance;
    const double a = self->p * self->alpha / m->step;

    if (!averages(self, m))
        return P2P_OK;
    P2P_TRY(p2p_collective_receive(m, self->weights, self->weight));
    P2P_TRY(p2p_collective_receive(m, self->models, m->x));
    p2p_vec_scale(m->x, 1 / p2p_vec_get(p2p_view_of(self->weight), 0));
    p2p_vec_combine3(self->h, 1, p2p_view_of(self->h), a, p2p_view_of(m->x), -a, p2p_view_of(self->y));
    personalise(self, m, m->personal);
    return P2P_OK;
}

/* ---- automatic parameters */

/* The step size of the rounds may exceed 2 / L_i, so the solver takes it only if L_i is unknown. */
static p2p_status
choose_steps(scafflix *self, p2p_method_context *m)
{
    double smoothness, convexity;

    P2P_TRY(p2p_problem_constants(m->problem, &smoothness, &convexity));
    if (p2p_is_auto(self->step) && !(smoothness > 0))
        return p2p_fail(P2P_EINVAL, "method \"scafflix\": step=auto: the smoothness constant L of the problem is "
                                    "unknown; set step explicitly");
    m->step = self->common.step = p2p_is_auto(self->step) ? p2p_auto_factor(self->step) / smoothness : self->step;
    self->solver.step = smoothness > 0 ? 1 / smoothness : m->step;
    return P2P_OK;
}

/* ---- start */

static bool
read_fraction(const char *text, size_t len, double *out)
{
    static const p2p_option options[] = { { "a", P2P_OPT_REAL, "1", "(0", "1", "", 0 }, P2PI_END };
    static const p2p_component_info entry = {
        .name = "alpha", .help = "", .source = "", .options = options, .param_size = sizeof(double)
    };
    char pair[P2P_TEXT_MAX + 2];

    snprintf(pair, sizeof pair, "a=%.*s", (int)len, text);
    return p2p_options_parse("option", &entry, pair, out) == P2P_OK;
}

static p2p_status
read_alpha(scafflix *self, const p2p_method_context *m)
{
    size_t count = 0, len;
    double value;

    for (const char *at = self->alphas.s; *at != '\0'; at += len + (at[len] == '/'), count++) {
        len = strcspn(at, "/");
        if (!read_fraction(at, len, &value))
            return p2p_fail(P2P_EINVAL,
                            "method \"scafflix\": alpha=%s: expected numbers above 0 and at most 1, either one for "
                            "all nodes or one per node, as in 0.3/1",
                            self->alphas.s);
        if (count == 0 || count == m->setting->rank)
            self->alpha = value;
    }
    if (count == 1 || count == m->setting->nodes)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "method \"scafflix\": alpha=%s: %zu numbers for %zu nodes", self->alphas.s, count,
                    m->setting->nodes);
}

static p2p_status
scafflix_start(void *instance, p2p_method_context *m)
{
    scafflix *self = instance;

    p2pi_if_auto(&self->p, p2pi_averaging_probability(m->setting));
    P2P_TRY(read_alpha(self, m));
    if (self->alpha < 1)
        P2P_TRY(p2pi_need_gradients(m));
    P2P_TRY(choose_steps(self, m));
    P2P_TRY(p2p_state_vector(m, "h", P2P_STATE_LOCAL, 0, &self->h));
    P2P_TRY(p2p_state_vector(m, "own", P2P_STATE_LOCAL, 0, &self->optimum));
    P2P_TRY(p2p_state_vector(m, "personal", P2P_STATE_LOCAL, 0, &m->personal));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->y));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->next));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 1, &self->weight));
    P2P_TRY(p2pi_open_sum(m, &self->models, "identity", m->x.dim, 0));
    return p2pi_open_sum(m, &self->weights, "identity", 1, 1);
}

/* ---- the tables */

static const p2p_stage stages[] = { { personal_model, scafflix_send, NULL, scafflix_receive } };

static const p2p_option scafflix_options[] = {
    P2PI_TEXT("alpha", "0.5", "weight of the global model: one number, or one per node as in 0.3/1", scafflix,
              alphas),
    P2PI_OPTION(P2P_OPT_STEP, "step|lr", "auto", "(0", NULL, "step size; auto: 1/L_i at node i", scafflix, step),
    P2PI_FRACTION("p", "auto", "probability of averaging in a round", scafflix, p),
    P2PI_POSITIVE("local-tol", "1e-6", "gradient norm at which the search for the local optimum ends", scafflix,
                  local_tol),
    P2PI_END
};

P2PI_METHOD(scafflix, scafflix, alpha, "scafflix", "Scafflix: scaffnew with a personalised model for each node",
            "arXiv:2305.13170", scafflix_options, .initial_point = solver_point, .initial = solver_step,
            .start = scafflix_start, P2PI_STAGES(stages), .compressor = "identity");
