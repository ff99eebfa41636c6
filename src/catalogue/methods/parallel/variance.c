/*
 * variance: a node accumulates its gradients. It sends an entry when the sum is large compared with its variance,
 * which it estimates from the gradients g_z of the B samples of a minibatch:
 *
 *     e += g;  s += sum_z (g_z / B)^2
 *     if e_j^2 > alpha s_j:  send e_j, then e_j = s_j = 0;   else s_j *= zeta
 *
 * values=pow2 rounds to the nearest power of two, without error feedback. An entry waits if its exponent is more than
 * 7 below the largest one of the layer.
 *
 * Tsuzuku, Imachi, Akiba, ICLR workshop 2018, arXiv:1802.06058.
 */
#include "core/method/parallel/compose.h"

#include <math.h>
#include <string.h>

enum { POW2, EXACT, DOUBLINGS = 7 };

typedef struct {
    p2pi_compose base;
    double alpha, zeta;
    int64_t values;
    p2p_vec e, s;
    size_t *samples; /* minibatch of the round; each sample has a pass */
} variance;

/* ---- a round */

/* The count is 0 if the minibatch has all samples in their order. */
static p2p_status
draw_batch(variance *self, const p2p_method_context *m, size_t *count)
{
    const p2p_run_info *at = m->setting;
    const p2p_batch batch = { at->batch, at->shuffle };

    return p2p_problem_batch(m->problem, &batch, at->seed, (uint32_t)at->rank, m->round, self->samples, count);
}

static p2p_view
one_sample(void *instance, p2p_method_context *m)
{
    variance *self = instance;
    size_t count;

    if (m->pass == 0)
        (void)draw_batch(self, m, &count); /* start has checked the arguments */
    m->samples = &self->samples[m->pass];
    m->sample_count = 1;
    return p2p_view_of(m->x);
}

/* Returns the exponent of the power of two nearest to |x|. */
static int
exponent_of(double x)
{
    int e;
    const double fraction = frexp(fabs(x), &e);

    return e - 1 + (fraction >= 0.75);
}

static bool
passes_variance_test(const variance *self, double e, double s)
{
    return e * e > self->alpha * s;
}

static int
largest_exponent(const variance *self, const p2p_layer *layer)
{
    const p2p_view sums = p2p_view_of(self->e), squares = p2p_view_of(self->s);
    double largest = 0;

    for (size_t j = layer->offset; j < layer->offset + layer->rows * layer->cols; j++) {
        const double e = p2p_vec_get(sums, j);

        if (fabs(e) > largest && passes_variance_test(self, e, p2p_vec_get(squares, j)))
            largest = fabs(e);
    }
    return exponent_of(largest);
}

/* Moves the entries of e that pass the variance test into the message v, and decays s for the others. */
static void
select_entries(variance *self, const p2p_layer *layer, p2p_vec v)
{
    const p2p_view sums = p2p_view_of(self->e), squares = p2p_view_of(self->s);
    const int pow2 = self->values == POW2, largest = pow2 ? largest_exponent(self, layer) : 0;

    for (size_t j = layer->offset; j < layer->offset + layer->rows * layer->cols; j++) {
        const double e = p2p_vec_get(sums, j), s = p2p_vec_get(squares, j);
        const bool sent = passes_variance_test(self, e, s) && (!pow2 || exponent_of(e) >= largest - DOUBLINGS);

        if (sent && pow2)
            p2p_vec_set(v, j, copysign(ldexp(1, exponent_of(e)), e));
        else
            p2p_vec_set(v, j, sent ? e : 0);
        p2p_vec_set(self->e, j, sent ? 0 : e);
        p2p_vec_set(self->s, j, sent ? 0 : self->zeta * s);
    }
}

/* e += g_z / B and s += (g_z / B)^2. After the last sample, m->g becomes the message. */
static p2p_status
add_sample(void *instance, p2p_method_context *m)
{
    variance *self = instance;
    const double share = 1 / (double)self->base.gradients;
    const p2p_layer *layer;
    size_t layers;

    p2p_vec_axpy(self->e, share, p2p_view_of(m->g));
    p2p_map(P2P_MAP_ADD_SQUARE, self->s, (p2p_operands){ .a = share * share, .x = p2p_view_of(m->g) });
    if (m->pass + 1 < self->base.gradients)
        return P2P_OK;
    p2p_problem_layers(m->problem, &layers, &layer);
    for (size_t l = 0; l < layers; l++)
        select_entries(self, &layer[l], m->g);
    return P2P_OK;
}

/* ---- start */

/* Sets up one pass per sample of the minibatch, and a compressor that encodes the selected entries exactly. */
static p2p_status
certain_start(void *instance, p2p_method_context *m)
{
    variance *self = instance;
    const size_t all = p2p_problem_samples(m->problem);
    size_t count;

    if (all == 0)
        return p2p_fail(P2P_ENOTSUP, "method \"%s\" needs a problem with samples: \"%s\" has none",
                        m->setting->method, p2p_problem_spec(m->problem));
    if ((self->samples = p2p_method_alloc(m, all * sizeof *self->samples)) == NULL)
        return P2P_ENOMEM;
    for (size_t z = 0; z < all; z++)
        self->samples[z] = z;
    P2P_TRY(draw_batch(self, m, &count));
    P2P_TRY(p2p_state_vector(m, "e", P2P_STATE_LOCAL, 0, &self->e));
    self->base.gradients = count > 0 ? count : all;
    strcpy(self->base.up_spec.s, self->values == POW2 ? P2PI_NONZEROS "+cnat" : P2PI_NONZEROS); /* no further loss */
    return p2p_state_vector(m, "s", P2P_STATE_LOCAL, 0, &self->s);
}

/* ---- the tables */

static const p2pi_source certain = { .start = certain_start, .point = one_sample, .compute = add_sample };

static const p2p_option variance_options[] = {
    P2PI_LR("auto"),
    P2PI_REAL("alpha", "1.5", "0.5", "16", "threshold of the squared sum, relative to the second moment", variance,
              alpha),
    P2PI_REAL("zeta", "0.999", "0", "1", "decay of the second moment of entries that are not sent", variance, zeta),
    P2PI_CHOICE("values", "pow2", "pow2|exact", "encoding of the values: powers of two, or exact", variance, values),
    P2PI_OPTIMISER("heavy-ball"),
    P2PI_DOWN("nonzeros"),
    P2PI_END
};

P2PI_ROW(variance, variance, "variance", "delays each entry until its sign is statistically clear",
         "arXiv:1802.06058", variance_options, 0, "auto", .source = &certain, .up = &p2pi_up_mean,
         .down = &p2pi_down_direction);
