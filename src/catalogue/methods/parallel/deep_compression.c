/*
 * Deep gradient compression:
 *
 *     u = beta u + g;  e += u;  q = top-k(e) is sent;  the entries of q are cleared in e, and with mask=yes in u
 *
 * k decreases exponentially in the first `warm` epochs. Each node clips its gradient to clip / sqrt(n).
 *
 * Source: Lin et al., arXiv:1712.01887.
 */
#include "catalogue/methods/parallel/sources.h"

#include <stdio.h>

enum { WARM_MAX = 8, SPEC_MAX = 64 };

typedef struct {
    union {
        p2pi_compose base;
        p2pi_momentum momentum; /* beta, and u as m */
    };
    p2p_count k;
    int64_t nesterov, mask, warm, epoch, sampled;
    p2p_vec e;
    char specs[WARM_MAX][SPEC_MAX];
    const char *others[WARM_MAX + 1];
} dgc;

/* ---- a round */

static p2p_status
send(void *instance, p2p_method_context *m)
{
    const dgc *self = instance;
    const p2p_view g = p2p_view_of(m->g), u = p2p_view_of(self->momentum.m), e = p2p_view_of(self->e);
    const int64_t epoch = m->round / self->epoch;

    if (self->nesterov) {
        p2p_vec_axpy(self->momentum.m, 1, g);
        p2p_vec_scale(self->momentum.m, self->momentum.beta);
        p2p_vec_combine3(self->e, 1, e, 1, u, 1, g);
    } else {
        p2p_vec_axpby(self->momentum.m, 1, g, self->momentum.beta);
        p2p_vec_axpy(self->e, 1, u);
    }
    p2p_collective_use_compressor(m, self->base.up, (size_t)(epoch < self->warm ? epoch : self->warm));
    return p2p_collective_send(m, self->base.up, e);
}

static p2p_status
receive(void *instance, p2p_method_context *m)
{
    dgc *self = instance;
    const p2p_vec q = self->base.out;

    P2P_TRY(p2p_collective_own_message(m, self->base.up, q));
    p2p_map(P2P_MAP_CLEAR, self->e, (p2p_operands){ .x = p2p_view_of(q) });
    if (self->mask)
        p2p_map(P2P_MAP_CLEAR, self->momentum.m, (p2p_operands){ .x = p2p_view_of(q) });
    return p2pi_receive_up(self, m);
}

/* ---- automatic parameters */

/* The step size must suit the sparsity after the warm-up. */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *unused)
{
    const dgc *self = instance;
    const p2p_compressor_constants last = { .delta = (double)p2p_count_of(self->k, at->dim) / (double)at->dim };

    (void)unused;
    return p2pi_choose_momentum(instance, at, &last);
}

/* ---- start */

/*
 * Writes the spec that keeps the fraction k^((epoch + 1) / (warm + 1)) of the entries, and at least k. The
 * percentage is written as an exact fraction, because the decimal point depends on the locale.
 */
static const char *
spec_of_epoch(const dgc *self, size_t dim, int64_t epoch, char *spec)
{
    const bool whole = self->k.share == 0 || (self->sampled && epoch < self->warm); /* k is rounded to entries */
    const double k = whole ? (double)p2p_count_of(self->k, dim) / (double)dim : self->k.share;
    const double fraction = fmax(k, pow(k, ((double)epoch + 1) / ((double)self->warm + 1)));
    int exponent;
    const double mantissa = frexp(100 * fmin(1, fraction), &exponent);

    snprintf(spec, SPEC_MAX, "%s:k=%.0f/%.0f%%", self->sampled ? "dgc" : "topk", ldexp(mantissa, 53),
             ldexp(1, 53 - exponent));
    return spec;
}

static p2p_status
start(void *instance, p2p_method_context *m)
{
    dgc *self = instance;

    spec_of_epoch(self, m->setting->dim, 0, self->base.up_spec.s);
    for (int64_t i = 0; i < self->warm; i++)
        self->others[i] = spec_of_epoch(self, m->setting->dim, i + 1, self->specs[i]);
    self->base.opening.others = self->others;
    m->clip /= sqrt((double)m->setting->nodes);
    P2P_TRY(p2pi_open_up(&self->base, m, NULL, P2P_MEMORY_NONE));
    P2P_TRY(p2p_state_vector(m, "u", P2P_STATE_LOCAL, 0, &self->momentum.m));
    return p2p_state_vector(m, "e", P2P_STATE_LOCAL, 0, &self->e);
}

/* ---- the tables */

static const p2pi_compose_link uplink = { .start = start, .send = send, .receive = receive, .separable = true };

static const p2p_option options[] = {
    P2PI_LR("auto"),
    P2PI_COUNT("k", "0.1%", "number or percentage of the entries of a layer that are sent", dgc, k),
    P2PI_REAL("beta", "0.9", "0", "1)", "momentum", dgc, momentum.beta),
    P2PI_BOOL("nesterov", "no", "use Nesterov momentum", dgc, nesterov),
    P2PI_BOOL("mask", "yes", "set the momentum of the sent entries to 0", dgc, mask),
    P2PI_INT("warm", "4", "0", "8", "number of warm-up epochs, in which more entries are sent", dgc, warm),
    P2PI_INT("epoch", "100", "1", "1e9", "number of rounds per epoch", dgc, epoch),
    P2PI_BOOL("sampled", "no", "select the largest entries with a sampled threshold, as the compressor dgc does", dgc,
              sampled),
    P2PI_OPTIONS_SCHEDULE,
    P2PI_CLIP,
    P2PI_LAYERS,
    P2PI_DOWN("nonzeros"),
    P2PI_END
};

P2PI_ROW(dgc, dgc, "dgc", "Deep Gradient Compression: top-k with momentum correction and a warm-up",
         "arXiv:1712.01887", options, 0, "auto", .up = &uplink, .down = &p2pi_down_direction, .choose = choose);
