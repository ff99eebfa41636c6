/*
 * A swarm's method, compressor and graph, applied to a synthetic quadratic (the surrogate) of any dimension
 * (miniature.h). "Factors" multiply the method's automatic parameters. Three time scales, in rounds, describe it:
 *
 *     mixing   to reach a consensus: 1 / spectral gap, or 1 with a root
 *     delay    for the compressors to transmit the norm of a vector
 *     lag      for them to transmit every entry
 */
#include "core/search/miniature.h"

#include "core/base/fnv.h"
#include "core/compress/compressor_traits.h"
#include "core/engine/engine.h"

#include <p2popt/internal/problem_details.h>
#include <p2popt/internal/topology_details.h>

/* Two values are close if they differ by at most a constant plus a fraction of the smaller one's excess over 1. */
static const double CLOSE_ABSOLUTE = 0.03, CLOSE_RELATIVE = 0.15;

enum {
    CONDITION_MAX = 10000, /* of the surrogate: a trial is too short to distinguish larger ones */
    USUAL_LAG = 16         /* of a compressor without constants */
};

static p2p_status
first_engine(const p2pi_miniature *self, const p2pi_factors *factors, p2pi_engine **out)
{
    p2pi_engine_config config = self->config;
    char spec[P2PI_SPEC_MAX];

    P2P_TRY(p2pi_factors_replace(&self->config, factors->of, spec));
    config.method = spec;
    config.problem = p2pi_surrogate_problem(self->first, 0);
    return p2pi_engine_new(out, &config);
}

/* ---- compressors */

/*
 * With a relative squared error e, the delay is 1 + e for an unbiased compressor, and 1 / (1 - e) for a contractive
 * one.
 */
static p2p_status
delay_of(const p2pi_miniature *self, const p2p_compressor *compressor, double *delay)
{
    const p2p_compressor_constants *c = p2p_compressor_constants_of(compressor);
    double error;

    *delay = INFINITY;
    if (c->traits & P2P_COMPRESSOR_LOSSLESS) {
        *delay = 1;
    } else if ((c->traits & P2P_COMPRESSOR_ABSOLUTE) && (self->config.table->traits & P2P_METHOD_RANGE)) {
        *delay = 2;
    } else if (c->bias < 1 && !(c->traits & (P2P_COMPRESSOR_CONTRACTIVE | P2P_COMPRESSOR_STATEFUL))) {
        *delay = (1 + c->variance) / (1 - c->bias * c->bias);
    } else if ((c->traits & (P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_CONTRACTIVE)) &&
               !(c->traits & P2P_COMPRESSOR_STATEFUL)) {
        P2P_TRY(p2pi_pool_compressor_error(self->config.pool, compressor, &error));
        if ((c->traits & P2P_COMPRESSOR_UNBIASED) || error < 1)
            *delay = c->traits & P2P_COMPRESSOR_UNBIASED ? 1 + error : 1 / (1 - error);
    }
    return P2P_OK;
}

/*
 * A sparsifier's lag is the inverse of the fraction of entries that it sends, estimated from the message size if
 * delta is unknown.
 */
static double
lag_of(const p2pi_miniature *self, const p2p_compressor_constants *c, double delay)
{
    const double dense = 8 * (double)(self->shape.dim * p2p_dtype_size(self->shape.type));
    const double fraction = c->delta > 0 ? c->delta : c->bits_nominal / dense;

    if ((c->traits & P2P_COMPRESSOR_SPARSE) && !(c->traits & P2P_COMPRESSOR_LOSSLESS) && fraction > 0)
        return 1 / fraction;
    if (isfinite(delay))
        return delay;
    return c->traits & P2P_COMPRESSOR_ABSOLUTE ? 1 : USUAL_LAG;
}

/* Finds the largest delay and lag of the method's compressors, which creating an engine has put into the pool. */
static p2p_status
measure_compressors(p2pi_miniature *self)
{
    const p2p_compressor *c;

    self->delay = self->lag = 1;
    for (size_t i = 0; (c = p2pi_pool_at(self->config.pool, i)) != NULL; i++) {
        double delay;

        P2P_TRY(delay_of(self, c, &delay));
        self->delay = fmax(self->delay, delay);
        self->lag = fmax(self->lag, lag_of(self, p2p_compressor_constants_of(c), delay));
        self->compresses |= !(p2pi_compressor_traits(c) & P2PI_IDENTITY);
    }
    return P2P_OK;
}

static bool
are_close(double a, double b)
{
    return a == b || fabs(a - b) <= CLOSE_ABSOLUTE + CLOSE_RELATIVE * (fmin(a, b) - 1);
}

/* If a sparsifier is oblivious to the size of the entries, its delay is only a noisy measurement of its lag. */
bool
p2pi_miniature_resembles(const p2pi_miniature *self, const p2pi_miniature *other)
{
    const bool oblivious = self->delay >= self->lag / 2 && other->delay >= other->lag / 2;

    return (oblivious || are_close(self->delay, other->delay)) && are_close(self->lag, other->lag);
}

/* ---- opening */

static void
choose_shape(p2pi_miniature *self, double diagonal, size_t dim)
{
    const p2pi_engine_config *c = &self->config;
    const bool consensus = (c->table->traits & P2P_METHOD_CONSENSUS) != 0;
    const double L = consensus ? 1 : c->smoothness;

    self->layer = (p2p_layer){ .name = "x", .rows = dim, .cols = 1, .offset = 0, .flags = P2P_LAYER_DECAY };
    self->shape =
        (p2pi_surrogate_config){ .nodes = p2p_topology_size(c->topology),
                                 .dim = dim,
                                 .layer_count = 1,
                                 .layers = &self->layer,
                                 .type = p2p_problem_type(c->problem),
                                 .consensus = consensus,
                                 .vi = (p2p_problem_flags(c->problem) & P2P_PROBLEM_VI) != 0,
                                 .spread = 3,
                                 .smoothness = L,
                                 .convexity = consensus ? 1 : fmin(L, fmax(c->convexity, L / CONDITION_MAX)),
                                 .diagonal = diagonal > 0 ? fmin(diagonal, L) : L };
    if (dim == p2p_problem_dim(c->problem))
        p2p_problem_layers(c->problem, &self->shape.layer_count, &self->shape.layers);
}

static p2p_status
measure_time_scales(p2pi_miniature *self)
{
    p2pi_engine_traits traits;
    p2pi_engine *engine;

    P2P_TRY(first_engine(self, &P2PI_FORMULAS, &engine));
    traits = *p2pi_engine_traits_of(engine);
    p2pi_engine_destroy(&engine);
    self->mixing = traits.uniform || p2p_topology_traits(self->config.topology) ? 1 / self->config.metrics->gap : 1;
    return measure_compressors(self);
}

/* The miniature has its own seed, so that runs with different seeds have equal parameters. */
p2p_status
p2pi_miniature_open(p2pi_miniature *self, const p2pi_engine_config *swarm, double diagonal, size_t dim)
{
    p2pi_surrogate_config single;

    *self = (p2pi_miniature){ .config = { .topology = swarm->topology,
                                          .metrics = swarm->metrics,
                                          .problem = swarm->problem,
                                          .table = swarm->table,
                                          .method = swarm->method,
                                          .compressor = swarm->compressor,
                                          .smoothness = swarm->smoothness,
                                          .convexity = swarm->convexity } };
    choose_shape(self, diagonal, dim);
    single = self->shape;
    single.nodes = 1;
    P2P_TRY(p2pi_pool_new(&self->config.pool));
    P2P_TRY(p2pi_surrogate_new(&self->first, &single));
    return measure_time_scales(self);
}

void
p2pi_miniature_close(p2pi_miniature *self)
{
    p2pi_surrogate_destroy(&self->first);
    p2pi_pool_destroy(&self->config.pool);
}

/* ---- parameters */

p2p_status
p2pi_miniature_parameters(const p2pi_miniature *self, const p2pi_factors *factors, p2pi_parameters *out)
{
    p2pi_engine *engine;
    p2p_status st;

    P2P_TRY(first_engine(self, factors, &engine));
    *out = (p2pi_parameters){ .warns = p2pi_engine_warning(engine) != NULL };
    for (const char *c = p2pi_engine_parameters(engine); *c != '\0'; c++)
        out->hash = p2pi_fnv64_step(out->hash, (unsigned char)*c);
    st = p2pi_factors_values(&self->config, p2pi_engine_options(engine), out->value);
    p2pi_engine_destroy(&engine);
    return st;
}

/*
 * Finds the factors that produce the `wanted` parameter values. They are solved for in order, because an option's
 * formula may use earlier options. The step size (index 0) may depend on all others, so it comes last.
 */
p2p_status
p2pi_miniature_factors(const p2pi_miniature *self, const p2pi_parameters *wanted, p2pi_factors *out)
{
    *out = P2PI_FORMULAS;
    for (size_t k = 1; k <= P2PI_FACTORS_MAX; k++) {
        const size_t i = k % P2PI_FACTORS_MAX;
        p2pi_parameters now;

        if (wanted->value[i] > 0) {
            P2P_TRY(p2pi_miniature_parameters(self, out, &now));
            if (now.value[i] > 0)
                out->of[i] = wanted->value[i] / now.value[i];
        }
    }
    return P2P_OK;
}
