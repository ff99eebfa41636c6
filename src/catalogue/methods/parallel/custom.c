/* The `compose` method, whose source, uplink and downlink are selected by its options. */
#include "catalogue/methods/parallel/flat_onebit.h"
#include "catalogue/methods/parallel/sources.h"

#include <p2popt/unstable/spec_traits.h>

enum { GRADIENT, MOMENTUM, GLOBAL_MOMENTUM, LOCAL_MOMENTUM, DELTA, GATE };
enum { HUB, HUB_MODEL, MAJORITY, FLAT_ONEBIT, ALL_REDUCE };
enum { PLAIN, SHIFT };

typedef struct {
    union {
        p2pi_compose base;
        p2pi_momentum momentum;
        p2pi_local local;
    } as; /* the instance of the chosen source */
    int64_t source, estimator, collective, tau;
    double momentum, lambda, glr;
    p2pi_shifts shifts;
    p2pi_flat flat;
} custom;

static const p2pi_source *const sources[] = { NULL,
                                              &p2pi_source_momentum,
                                              &p2pi_source_global_momentum,
                                              &p2pi_source_local_momentum,
                                              &p2pi_source_delta,
                                              &p2pi_source_delta };
static const p2pi_row collectives[] = {
    [HUB] = { P2PI_AVERAGE(P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED) },
    [HUB_MODEL] = { .up = &p2pi_up_mean, .down = &p2pi_down_replica, .memory = P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED },
    [MAJORITY] = { .up = &p2pi_up_votes, .down = &p2pi_down_majority },
    [FLAT_ONEBIT] = { .up = &p2pi_up_flat, .down = &p2pi_down_flat },
    [ALL_REDUCE] = { P2PI_AVERAGE(P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED), .flags = P2P_COLLECTIVE_SUMMED },
};

static const p2p_option compose_options[] = {
    P2PI_CHOICE("source", "gradient", "gradient|momentum|global-momentum|local-momentum|delta|gate",
                "vector that a node computes", custom, source),
    P2PI_CHOICE("estimator", "plain", "plain|shift",
                "input of the compressor: the vector, or its difference from a reference vector", custom, estimator),
    P2PI_FRACTION("rate", "auto",
                  "fraction of a message that is added to the reference vector; auto: 1/(1+omega), or 1", custom,
                  shifts.rate),
    P2PI_INT("part", "0", "0", "1e6", "number of nodes sampled to take part in each round; 0: all", p2pi_compose,
             part),
    P2PI_CHOICE("collective", "hub", "hub|hub-model|majority|flat-onebit|all-reduce",
                "operation that combines the messages", custom, collective),
    P2PI_LR("auto"),
    P2PI_OPTIMISER("sgd"),
    P2PI_REAL("momentum", "0.9", "0", "1)", "momentum of the source", custom, momentum),
    P2PI_REAL("lambda|lam", "0", "0", "1",
              "weight lambda of the compression error e; the gradient is evaluated at x - lambda e", custom, lambda),
    P2PI_INT("tau", "4", "1", "1e6", "number of local steps per round", custom, tau),
    P2PI_POSITIVE("glr", "1", "global step size, which multiplies the mean model update", custom, glr),
    P2PI_POSITIVE("width", "auto", "width of the dither of flat-onebit; auto: the largest entry of all nodes", custom,
                  flat.width),
    P2PI_CLIP,
    P2PI_UP("identity"),
    P2PI_DOWN("none"),
    P2PI_EF,
    P2PI_END
};

/*
 * Voting has no per-node compression error to feed back, and uses no compressor. With hub-model, the root runs the
 * optimiser, so the source must supply a gradient or momentum instead of a finished update.
 */
static p2p_status
check_collective(const custom *self, const p2p_method_context *m)
{
    const bool votes = self->collective == MAJORITY || self->collective == FLAT_ONEBIT;

    if (votes && (self->as.base.ef == P2PI_EF_YES || self->source == GATE))
        return p2p_fail(
            P2P_ENOTSUP,
            "method \"%s\": voting does not support error memory: use collective=hub or all-reduce, or ef=no",
            m->setting->method);
    if (votes && (p2p_spec_traits("compressor", p2pi_up_spec(&self->as.base, m)) & P2P_SPEC_COMPRESSES))
        return p2p_fail(P2P_ENOTSUP,
                        "method \"%s\": voting sends one bit per entry, so compressor \"%s\" would have no effect; "
                        "remove it, or use collective=hub or all-reduce",
                        m->setting->method, p2pi_up_spec(&self->as.base, m));
    if (self->collective == HUB_MODEL && self->source != GRADIENT && self->source != MOMENTUM)
        return p2p_fail(
            P2P_ENOTSUP,
            "method \"%s\": with collective=hub-model the server updates the model: use source=gradient or momentum",
            m->setting->method);
    return P2P_OK;
}

/* A shift replaces error feedback, and all nodes must know the direction. */
static p2p_status
check_estimator(const custom *self, const p2p_method_context *m)
{
    const bool sums = self->collective == HUB || self->collective == ALL_REDUCE;

    if (self->estimator == PLAIN || (sums && self->as.base.ef != P2PI_EF_YES && self->source != GATE))
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP,
                    "method \"%s\": estimator=shift needs collective=hub or all-reduce, and cannot be combined with "
                    "ef=yes or source=gate",
                    m->setting->method);
}

static p2p_status
check_sampling(const custom *self, const p2p_method_context *m)
{
    const bool all = self->collective == ALL_REDUCE || self->collective == FLAT_ONEBIT || self->source == GATE;

    if (self->as.base.part == 0 || !all)
        return P2P_OK;
    return p2p_fail(P2P_ENOTSUP,
                    "method \"%s\": part=%lld needs collective=hub, hub-model or majority, and cannot be combined "
                    "with source=gate",
                    m->setting->method, (long long)self->as.base.part);
}

static void
choose_source(custom *self, p2pi_row *row)
{
    row->source = sources[self->source];
    if (self->source == DELTA || self->source == GATE) {
        self->as.local.tau = self->tau;
        self->as.base.rate = self->glr;
    } else {
        self->as.momentum.beta = self->momentum;
        self->as.momentum.lambda = self->lambda;
    }
    if (self->source == GLOBAL_MOMENTUM || self->source == LOCAL_MOMENTUM)
        row->choose = p2pi_choose_momentum;
    if (self->source == GATE)
        row->up = &p2pi_up_tracking;
}

static p2p_status
compose_start(void *instance, p2p_method_context *m)
{
    custom *self = instance;
    p2pi_row row = collectives[self->collective];

    P2P_TRY(check_collective(self, m));
    P2P_TRY(check_estimator(self, m));
    P2P_TRY(check_sampling(self, m));
    row.options = compose_options;
    choose_source(self, &row);
    if (self->estimator == SHIFT) {
        row.up = &p2pi_up_shift;
        self->as.base.link = &self->shifts;
    } else if (self->collective == FLAT_ONEBIT) {
        self->as.base.link = &self->flat;
    }
    return p2pi_compose_start(instance, m, &row);
}

P2PI_COMPOSED(compose, custom, "compose", "any combination of source, estimator, collective and optimiser", "-",
              compose_options, 0, "auto");
