/*
 * The update of x from a gradient estimate g by SGD, momentum methods, Adam and their variants. m and v are the first
 * and second moments, b and b2 their decay factors, lr the learning rate and wd the weight decay. optimiser.h lists
 * the formulas.
 */
#include "core/method/parallel/optimiser.h"

#include "core/method/parallel/orthogonalise.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

/* From ADAM on, the optimisers have second moments. From LAMB on, they work layer by layer. */
enum { SGD, HEAVY_BALL, NESTEROV, ADD, MUON, ADAM, ADAMW, AMSGRAD, ADAM_AMSGRAD, LAMB, LANS };

static p2p_vec
layer_slice(p2p_vec v, const p2p_layer *layer)
{
    return p2pi_slice(v, layer->offset, layer->rows * layer->cols);
}

/* ---- momentum */

static void
step_momentum(p2pi_optimiser *self, p2p_vec x, p2p_vec g, double lr)
{
    const int64_t kind = self->p.kind;

    if (kind != SGD)
        p2p_vec_axpby(self->m, 1 - self->p.damp, p2p_view_of(g), self->p.beta);
    if (kind >= NESTEROV)
        p2p_vec_axpy(g, kind == ADD ? 1 : self->p.beta, p2p_view_of(self->m));
    for (size_t l = 0; kind == MUON && l < self->layers; l++)
        p2pi_orthogonalise(layer_slice(g, &self->layer[l]), &self->layer[l], self->work);
    p2p_vec_axpy(x, -lr, p2p_view_of(kind == HEAVY_BALL ? self->m : g));
}

/* ---- moments */

/* Bias correction: moments start at 0, so they are too small by this factor. */
static double
unbiased(double beta, double took)
{
    return 1 / (1 - pow(beta, took));
}

static void
step_moments(p2pi_optimiser *self, p2p_vec x, p2p_vec g, double lr)
{
    const p2pi_optimiser_param *p = &self->p;
    const bool plain = p->kind == AMSGRAD, largest = self->top.data != NULL;
    const double a = plain ? 1 : unbiased(p->beta, self->took), b = plain ? 1 : unbiased(p->beta2, self->took);

    p2p_map(P2P_MAP_MOMENTS, self->m,
            (p2p_operands){ .a = p->beta, .b = p->beta2, .x = p2p_view_of(g), .w = self->v });
    if (largest)
        p2p_map(P2P_MAP_MAX, self->top, (p2p_operands){ .a = b, .x = p2p_view_of(self->v) });
    const p2p_vec second = largest ? self->top : self->v;
    p2p_map(P2P_MAP_OVER_ROOT, g,
            (p2p_operands){ .a = a,
                            .x = p2p_view_of(self->m),
                            .b = largest ? 1 : b,
                            .y = p2p_view_of(second),
                            .c = plain ? p->eps : 0,
                            .d = plain ? 0 : p->eps });
    p2p_vec_axpy(x, -lr, p2p_view_of(g));
}

/* ---- layers */

/* Trust ratio: the length of an update is relative to the norm of its layer. */
static double
ratio(const p2pi_optimiser_param *p, p2p_vec x, p2p_vec r)
{
    const double of_x = p2p_vec_norm2(p2p_view_of(x)), of_r = p2p_vec_norm2(p2p_view_of(r));

    return of_x > 0 && of_r > 0 ? fmin(fmax(of_x, p->least), p->most) / of_r : 1;
}

static void
normalise(double eps, p2p_vec g)
{
    const double norm = p2p_vec_norm2(p2p_view_of(g));

    if (norm > 0)
        p2p_vec_scale(g, 1 / (norm + eps));
}

/*
 * The LAMB update of one layer: x -= lr ratio r, where r is Adam's direction plus wd x. LANS normalises g first, and
 * gives the weight 1 - beta to a second such direction, with g in place of the first moment.
 */
static void
step_layer(p2pi_optimiser *self, const p2p_layer *layer, p2p_vec x, p2p_vec g, double lr)
{
    const p2pi_optimiser_param *p = &self->p;
    const p2p_vec m = layer_slice(self->m, layer), v = layer_slice(self->v, layer), r = layer_slice(self->r, layer);
    const double b = unbiased(p->beta2, self->took), gradient_weight = p->kind == LANS ? 1 - p->beta : 0;
    double along_r, along_g = 0;

    if (gradient_weight > 0)
        normalise(p->eps, g);
    p2p_map(P2P_MAP_MOMENTS, m, (p2p_operands){ .a = p->beta, .b = p->beta2, .x = p2p_view_of(g), .w = v });
    p2p_map(P2P_MAP_OVER_ROOT, r,
            (p2p_operands){
                .a = unbiased(p->beta, self->took), .x = p2p_view_of(m), .b = b, .y = p2p_view_of(v), .d = p->eps });
    p2p_vec_axpy(r, p->wd, p2p_view_of(x));
    along_r = lr * (1 - gradient_weight) * ratio(p, x, r);
    if (gradient_weight > 0) {
        p2p_map(P2P_MAP_OVER_ROOT, g,
                (p2p_operands){ .a = 1, .x = p2p_view_of(g), .b = b, .y = p2p_view_of(v), .d = p->eps });
        p2p_vec_axpy(g, p->wd, p2p_view_of(x));
        along_g = lr * gradient_weight * ratio(p, x, g);
    }
    p2p_vec_axpy(x, -along_r, p2p_view_of(r));
    if (gradient_weight > 0)
        p2p_vec_axpy(x, -along_g, p2p_view_of(g));
}

static void
step_layers(p2pi_optimiser *self, p2p_vec x, p2p_vec g, double lr)
{
    for (size_t l = 0; l < self->layers; l++)
        step_layer(self, &self->layer[l], layer_slice(x, &self->layer[l]), layer_slice(g, &self->layer[l]), lr);
}

/* ---- all optimisers */

typedef struct {
    p2p_method_options common;
    p2pi_optimiser_param p;
} parsed_spec;

p2p_status
p2pi_optimiser_parse(const char *key, p2p_text spec, p2pi_optimiser_param *p, p2p_step_schedule *schedule)
{
    static const p2p_option plain[] = { P2PI_OPTIMISER_OPTIONS("sgd", parsed_spec, p), P2PI_END };
    static const p2p_option all[] = { P2PI_OPTIMISER_OPTIONS("sgd", parsed_spec, p), P2PI_OPTIONS_SCHEDULE,
                                      P2PI_END };
    const p2p_component_info entry = { .name = key,
                                       .help = "",
                                       .source = "",
                                       .options = schedule != NULL ? all : plain,
                                       .param_size = sizeof(parsed_spec) };
    char text[P2P_TEXT_MAX + 16], *colon;
    parsed_spec parsed;

    p2pi_unwrap(&spec);
    snprintf(text, sizeof text, "optimiser=%s", spec.s);
    if ((colon = strchr(text, ':')) != NULL)
        *colon = ',';
    P2P_TRY(p2p_options_parse("option", &entry, text, &parsed));
    *p = parsed.p;
    if (schedule != NULL)
        *schedule = parsed.common.schedule;
    return P2P_OK;
}

static p2p_status
start_muon(p2pi_optimiser *self, p2p_method_context *m)
{
    size_t most = 1;

    for (size_t l = 0; l < self->layers; l++)
        if (p2pi_orthogonalise_work(&self->layer[l]) > most)
            most = p2pi_orthogonalise_work(&self->layer[l]);
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, most, &self->work);
}

static p2p_status
start(p2pi_optimiser *self, p2p_method_context *m, p2pi_optimiser_param *p, p2p_keeping keeping)
{
    const double adam_eps = 1e-8, layerwise_eps = 1e-6, default_weight_decay = 0.01;
    const bool own = keeping == P2P_STATE_LOCAL;

    if (p->kind >= ADAM) {
        p2pi_if_auto(&p->eps, p->kind >= LAMB ? layerwise_eps : adam_eps);
        p2pi_normalises(m);
    }
    p2pi_if_auto(&p->wd, p->kind == ADAMW || p->kind >= LAMB ? default_weight_decay : 0);
    self->p = *p;
    if (p->kind >= LAMB && m->separable == P2P_SEPARABLE_BY_ENTRIES)
        m->separable = P2P_SEPARABLE_BY_LAYERS;
    p2p_problem_layers(m->problem, &self->layers, &self->layer);
    if (p->kind != SGD)
        P2P_TRY(p2p_state_vector(m, own ? "own-m" : "m", keeping, 0, &self->m));
    if (p->kind >= ADAM)
        P2P_TRY(p2p_state_vector(m, own ? "own-v" : "v", keeping, 0, &self->v));
    if (p->kind == AMSGRAD || p->kind == ADAM_AMSGRAD)
        P2P_TRY(p2p_state_vector(m, own ? "own-top" : "top", keeping, 0, &self->top));
    if (p->kind >= LAMB)
        P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->r));
    if (p->kind >= ADAM)
        P2P_TRY(p2p_state_scalar(m, own ? "own-took" : "took", keeping, &self->took));
    if (p->kind != MUON)
        return P2P_OK;
    return start_muon(self, m);
}

p2p_status
p2pi_optimiser_start(p2pi_optimiser *self, p2p_method_context *m, p2pi_optimiser_param *p)
{
    return start(self, m, p, P2P_STATE_REPLICATED);
}

p2p_status
p2pi_optimiser_start_own(p2pi_optimiser *self, p2p_method_context *m, p2pi_optimiser_param *p)
{
    return start(self, m, p, P2P_STATE_LOCAL);
}

p2pi_optimiser
p2pi_optimiser_slice(const p2pi_optimiser *self, size_t from, const p2p_layer *layer)
{
    p2pi_optimiser slice = *self;
    p2p_vec *const state[] = { &slice.m, &slice.v, &slice.top, &slice.r };

    for (size_t i = 0; i < sizeof state / sizeof *state; i++)
        if (state[i]->data != NULL)
            *state[i] = p2pi_slice(*state[i], from, layer->rows * layer->cols);
    slice.layer = layer;
    slice.layers = 1;
    return slice;
}

void
p2pi_optimiser_step(p2pi_optimiser *self, p2p_vec x, p2p_vec g, double lr)
{
    const p2pi_optimiser_param *p = &self->p;
    const bool decays = p->wd > 0 && p->kind < LAMB; /* step_layer applies the weight decay itself */

    self->took++;
    if (decays && (p->decoupled || p->kind == ADAMW))
        p2p_vec_scale(x, 1 - lr * p->wd);
    else if (decays)
        p2p_vec_axpy(g, p->wd, p2p_view_of(x));
    if (p->kind >= LAMB)
        step_layers(self, x, g, lr);
    else if (p->kind >= ADAM)
        step_moments(self, x, g, lr);
    else
        step_momentum(self, x, g, lr);
}

bool
p2pi_optimiser_heeds_curvature(const p2pi_optimiser_param *p)
{
    return p->kind < ADAM;
}

/* With exact gradients and known constants, Nesterov's momentum is (1 - q) / (1 + q) for q = sqrt(mu / L). */
double
p2pi_optimiser_auto_beta(p2pi_optimiser_param *p, const p2p_run_info *at, bool exact)
{
    const double default_beta = 0.9;
    const bool has_auto_nesterov = p->kind == NESTEROV && p2p_is_auto(p->beta) && p->damp == 0;
    const bool accelerates = exact && has_auto_nesterov && at->smoothness > 0;
    const double q = accelerates ? sqrt(at->convexity / at->smoothness) : 0;

    if (p->kind != SGD)
        p2pi_if_auto(&p->beta, q > 0 ? (1 - q) / (1 + q) : default_beta);
    return accelerates ? 1 / (1 - p->beta) : 1;
}

/*
 * Adam moves every entry by about the step size, so a small neural network tolerates a larger one. A lans update has
 * a fixed length, of which compression noise leaves only the fraction sqrt(share) for the gradient.
 */
p2p_status
p2pi_optimiser_auto_step(const p2pi_optimiser_param *p, p2p_method_context *m, double share)
{
    if (p->kind == SGD)
        return p2pi_momentum_step(m, share, 2);
    if (p2pi_optimiser_heeds_curvature(p))
        return p2pi_momentum_step(m, (1 - p->beta) / (1 - p->damp) * share, 2 * (1 + p->beta));
    if (p->kind == ADAM && (p2p_problem_flags(m->problem) & P2P_PROBLEM_NEURAL_NETWORK))
        return p2p_method_auto_step(m, fmax(1e-3, fmin(0.03, 75 / (double)m->setting->dim)), 0);
    return p2p_method_auto_step(m, p->kind == LANS ? fmin(1e-2, 1e-3 / sqrt(share)) : 1e-3, 0);
}
