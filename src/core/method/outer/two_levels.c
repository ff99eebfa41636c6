/*
 * The two optimisers of DiLoCo and its variants (two_levels.h). The inner one takes tau steps per round on a local
 * model y. The outer one updates x, and treats x - y as its gradient.
 */
#include "core/method/outer/two_levels.h"

#include <math.h>
#include <string.h>

/* The compression error from which a compressor counts as coarse. */
static const double COARSE_ERROR = 0.1;

/* ---- a round */

void
p2pi_two_levels_draw(const p2pi_two_levels *self, p2p_method_context *m)
{
    m->draw = (uint32_t)(m->round * self->tau + m->pass);
}

p2p_view
p2pi_two_levels_point(const p2pi_two_levels *self, p2p_method_context *m)
{
    p2pi_two_levels_draw(self, m);
    return p2p_view_of(m->pass == 0 ? m->x : self->y);
}

/* Takes one inner step, and leaves x - y in m->g after the last. A single SGD step needs no vector y. */
void
p2pi_two_levels_step(p2pi_two_levels *self, p2p_method_context *m, double step)
{
    if (self->y.data == NULL) {
        p2p_vec_scale(m->g, step);
        return;
    }
    if (m->pass == 0)
        p2p_vec_copy(self->y, p2p_view_of(m->x));
    p2pi_optimiser_step(&self->inner, self->y, m->g, step);
    if (p2pi_two_levels_is_last(self, m))
        p2p_vec_sub(m->g, p2p_view_of(m->x), p2p_view_of(self->y));
}

/* ---- automatic parameters */

static void
choose_defaults(p2pi_two_levels_options *options, unsigned problem)
{
    const bool network = (problem & P2P_PROBLEM_NEURAL_NETWORK) != 0;

    if (options->tau == P2P_AUTO_INT && (problem & P2P_PROBLEM_PSEUDO_GRADIENT))
        options->tau = 1;
    else if (options->tau == P2P_AUTO_INT)
        options->tau = network ? 30 : 4;
    if (strcmp(options->inner.s, "auto") == 0)
        strcpy(options->inner.s, network ? "adamw" : "sgd");
}

/*
 * Returns the factor of an automatic step size 1/L. A coarse compressor delays the updates or adds noise. The whole
 * update of a round, with all inner steps and the outer momentum, must then be short.
 */
static double
step_share(const p2pi_two_levels *self, p2p_method_context *m, const char *compressor)
{
    const double undamped = self->outer.m.data != NULL ? 1 - self->outer.p.beta : 1;
    const p2p_compressor_constants *c;
    double error, kept;

    if (!(m->setting->smoothness > 0) || p2p_method_compressor_constants(m, compressor, 0, &c, &error) != P2P_OK ||
        error < COARSE_ERROR)
        return 1;
    kept = c->traits & P2P_COMPRESSOR_UNBIASED ? 1 / (1 + error) : pow(fmax(1 - error, 0.05), 2);
    return kept * undamped / (double)self->tau;
}

/* ---- start */

p2p_status
p2pi_two_levels_start(p2pi_two_levels *self, p2p_method_context *m, p2pi_two_levels_options *options,
                      const char *compressor)
{
    p2pi_optimiser_param inner, outer;

    choose_defaults(options, p2p_problem_flags(m->problem));
    self->tau = (size_t)options->tau;
    p2p_method_set_passes(m, self->tau);
    P2P_TRY(p2pi_optimiser_parse("inner", options->inner, &inner, NULL));
    P2P_TRY(p2pi_optimiser_parse("outer", options->outer, &outer, NULL));
    P2P_TRY(p2pi_optimiser_start_own(&self->inner, m, &inner));
    P2P_TRY(p2pi_optimiser_start(&self->outer, m, &outer));
    P2P_TRY(p2pi_optimiser_auto_step(&inner, m, step_share(self, m, compressor)));
    if (self->tau == 1 && strcmp(options->inner.s, "sgd") == 0)
        return P2P_OK;
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->y);
}
