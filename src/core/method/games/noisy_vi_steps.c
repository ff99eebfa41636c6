/* The step sizes of a stochastic variational inequality. noisy_vi_steps.h has the formulas. */
#include "core/method/games/noisy_vi_steps.h"

#include <math.h>

/* These constants were chosen empirically on tests/campaigns/stochastic_games.py. */

static const double FACTOR = 3, DELAY = 10; /* of t; the delay, in rounds, keeps the first steps short */
static const double RATE = 0.015;           /* least weight of a round in size^2, and the rate at which r falls */
static const double BRAKE_RATE = 0.05;      /* weight of a round in the brake */
static const double BOOST_MAX = 8;          /* limit of b, for an entry whose operator is only rounding noise */
/* The change of log h in a round, and the limit of h, whose logarithm falls to 0 within so many rounds. */
static const double HASTE_RISE = 0.05, HASTE_FALL = 0.3, HASTE_MAX = 8, HASTE_ROUNDS = 400;
static const double KNOWN_SHARE = 0.3; /* if L is known, r is at least this multiple of size / L */
/* r is at least this share of |x_0|, or this length if x_0 is 0. */
static const double FIRST_SHARE = 1e-4, FIRST_LENGTH = 1e-6;

static double
least_length(const p2pi_noisy_vi_steps *self, size_t k)
{
    const double start = fabs(p2pi_entry(p2p_view_of(self->origin), k));

    return start > 0 ? FIRST_SHARE * start : FIRST_LENGTH;
}

double
p2pi_noisy_vi_decay(const p2p_method_context *m)
{
    return 1 / sqrt(m->round + DELAY);
}

/* A constant that is added to all payoffs on a simplex does not move x, so it must not shorten the steps. */
static void
update_sizes(p2pi_noisy_vi_steps *self, const p2p_method_context *m, p2p_view f)
{
    const double rate = fmax(RATE, 1 / self->rounds);
    double *sample = self->t, *squares = self->levels.v.data;

    for (size_t k = 0; k < f.dim; k++)
        sample[k] = p2pi_entry(f, k);
    p2p_prox_remove_offsets(m, sample);
    for (size_t k = 0; k < f.dim; k++)
        squares[k] += rate * (sample[k] * sample[k] - squares[k]);
    p2p_prox_pool(m, squares);
}

/*
 * If the noise dwarfs the mean operator, r grows too slowly to find the solution: robust-ls on sample:heart with
 * batches of 16 would cover only half of the way in 1000 rounds. Later on, the longer steps would only add noise.
 */
static void
update_haste(p2pi_noisy_vi_steps *self, const p2p_method_context *m)
{
    const double most = log(HASTE_MAX) * (1 - m->round / HASTE_ROUNDS);

    self->haste = fmax(fmin(self->haste + (self->brake > 0 ? HASTE_RISE : -HASTE_FALL), most), 0);
}

/* Without the brake, a larger factor, as in step=auto*3, lets bilinear games spiral outwards. */
static void
update_distances(p2pi_noisy_vi_steps *self, const p2p_method_context *m, p2p_view f, p2p_view anchor)
{
    const p2p_view origin = p2p_view_of(self->origin);
    double *squares = self->t, outwards = 0;

    for (size_t k = 0; k < f.dim; k++) {
        const double distance = fmax(fabs(p2pi_entry(anchor, k) - p2pi_entry(origin, k)), least_length(self, k));

        squares[k] = distance * distance;
        outwards += p2pi_entry(f, k) * (p2pi_entry(origin, k) - p2pi_entry(p2p_view_of(m->x), k));
    }
    p2p_prox_pool(m, squares);
    self->brake += BRAKE_RATE * (outwards - self->brake);
    update_haste(self, m);
    for (size_t k = 0; k < f.dim; k++) {
        const double distance = sqrt(squares[k]);

        if (distance < self->r[k])
            self->r[k] += RATE * (distance - self->r[k]);
        else if (self->brake >= 0)
            self->r[k] = distance;
    }
}

/* A node that joins does not know how far the others have come, and learns that from their step sizes. */
static bool
has_just_joined(const p2pi_noisy_vi_steps *self, const p2p_method_context *m)
{
    return self->rounds == 1 && m->round > 0;
}

p2p_status
p2pi_noisy_vi_steps_send(p2pi_noisy_vi_steps *self, p2p_method_context *m, p2p_view f, p2p_view anchor, double factor)
{
    const double scale = factor * FACTOR * p2pi_noisy_vi_decay(m);
    const double smoothness = m->setting->smoothness;
    double *squares = self->levels.v.data, payoff = 0;

    if (self->rounds++ == 0)
        p2p_vec_copy(self->origin, p2p_view_of(m->x));
    update_sizes(self, m, f);
    update_distances(self, m, f, anchor);
    for (size_t k = 0; k < f.dim; k++) {
        payoff += self->r[k] * sqrt(squares[k]) / (double)f.dim;
    }
    for (size_t k = 0; k < f.dim; k++) {
        const double size = fmax(sqrt(squares[k]), self->levels.of_level[-P2PI_LEVEL_MAX]);
        const double r = fmax(self->r[k], smoothness > 0 ? KNOWN_SHARE * size / smoothness : 0);
        const double boost = fmin(cbrt(payoff / (r * size)), BOOST_MAX);

        self->t[k] = has_just_joined(self, m) ? 0 : exp(self->haste) * scale * boost * r / size;
        squares[f.dim + k] = self->t[k] > 0 ? 1 / (self->t[k] * self->t[k]) : 0;
    }
    return p2pi_gradient_sizes_send(&self->levels, m);
}

/* Choose r so that t equals the neighbours' step size, and x_0 so that it explains this r. */
static void
follow_neighbours(p2pi_noisy_vi_steps *self, const p2p_method_context *m)
{
    const double *squares = self->levels.v.data, *inverse = squares + m->x.dim, unknown = ldexp(2, -P2PI_LEVEL_MAX);

    for (size_t k = 0; k < m->x.dim; k++)
        if (inverse[k] > unknown) {
            self->r[k] = sqrt(squares[k] / inverse[k]) / (FACTOR * p2pi_noisy_vi_decay(m));
            p2p_vec_set(self->origin, k, p2pi_entry(p2p_view_of(m->x), k) - self->r[k]);
        }
}

/*
 * Half a gossip step keeps size^2 positive, although the levels are rounded. It also preserves the sum over the nodes,
 * which the multiplicative mixing of gradient_sizes.h would raise if it ran in every round.
 */
static void
mix_sizes(p2pi_noisy_vi_steps *self, const p2p_edge *edges, size_t count)
{
    const double *size = self->levels.of_level;
    double *squares = self->levels.v.data;

    for (size_t k = 0; k < self->origin.dim; k++) {
        double flow = 0;

        for (const p2p_edge *edge = edges; edge < edges + count; edge++)
            if (edge->weight > 0 && !edge->is_straggler) {
                const double own = size[p2pi_level_at(edge->own, k)], other = size[p2pi_level_at(edge->other, k)];

                flow += edge->weight * (other * other - own * own);
            }
        squares[k] = fmax(squares[k] + flow / 2, squares[k] / 4);
    }
}

p2p_status
p2pi_noisy_vi_steps_receive(p2pi_noisy_vi_steps *self, p2p_method_context *m, const p2p_edge **levels)
{
    size_t count;

    P2P_TRY(p2p_edges(m, self->levels.collective, levels, &count));
    if (has_just_joined(self, m)) {
        p2pi_gradient_sizes_adopt(&self->levels, *levels, count);
        follow_neighbours(self, m);
    } else {
        mix_sizes(self, *levels, count);
    }
    return P2P_OK;
}

p2p_status
p2pi_noisy_vi_steps_start(p2pi_noisy_vi_steps *self, p2p_method_context *m)
{
    const size_t dim = m->x.dim, bytes = dim * sizeof(double);
    const p2p_vec squares = { p2p_state_bytes(m, "squares", 2 * bytes), 2 * dim, P2P_F64 };
    p2p_vec levels;

    self->r = p2p_state_bytes(m, "distances", bytes);
    self->t = p2p_method_alloc(m, bytes);
    if (squares.data == NULL || self->r == NULL || self->t == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2p_state_scalar(m, "haste", P2P_STATE_LOCAL, &self->haste));
    P2P_TRY(p2p_state_scalar(m, "brake", P2P_STATE_LOCAL, &self->brake));
    P2P_TRY(p2p_state_scalar(m, "noisy-rounds", P2P_STATE_LOCAL, &self->rounds));
    P2P_TRY(p2p_state_vector(m, "origin", P2P_STATE_LOCAL, 0, &self->origin));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, squares.dim, &levels));
    return p2pi_gradient_sizes_start_eager(&self->levels, m, squares, levels);
}
