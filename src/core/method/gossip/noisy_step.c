/*
 * A parameter-free step length r for stochastic gradients (noisy_step.h). As in DoG (arXiv:2302.12022), r follows a
 * target that is proportional to the distance rms(x - x_0) from the initial point (`origin`). The "brake" b
 * accumulates <gradient, x_0 - x>, and lets r grow only while it is positive, which means that descent leads
 * "outwards", away from x_0. Neighbours average r and b, which travel as tags of their messages.
 */
#include "core/method/gossip/noisy_step.h"

#include <math.h>

/* These constants were chosen empirically, unless noted otherwise. */

/* The first r is rms(x_0) divided by this number. */
static const double FIRST_LENGTH_DIVISOR = 100;
/* Minimum initial r, in the units of x, if x_0 gives no hint of those units. */
static const double FALLBACK_LENGTH = 1e-4;
/*
 * Factor by which r grows per round from a tiny x_0, and the rounds that suffice to get from `shortest` to the above.
 */
static const double SEARCH_RISE = 32;
enum { SEARCH_ROUNDS = 16 };
/* Two points count as equal up to this relative distance. */
static const double SAME_POINT = 1e-6;
/* The factor of target_length, and the rounds that it adds to keep the first steps short. */
static const double TARGET_FACTOR = 4, TARGET_DELAY = 11;
/* Limits on the factor by which r changes in one round. */
static const double LENGTH_FALL = 0.8, LENGTH_RISE = 2;
/* Factor of b in each round, so that b forgets gradients after about 100 rounds. */
static const double BRAKE_MEMORY = 0.99;

static const double shortest = 1e-25, longest = 1e30; /* floats must hold r, and the end of its schedule */

/*
 * The initial r is proportional to the magnitude of x_0. If x_0 is merely the projection of 0, as with a lower bound
 * of 1e-8, it says nothing about the units, and r is at least FALLBACK_LENGTH. A prox error is left for the first
 * step to report. Test: a_tiny_bound_does_not_set_the_first_length.
 */
static double
first_length(p2p_method_context *m, p2p_vec scratch)
{
    const p2p_view x = p2p_view_of(m->x);
    const double norm = p2p_vec_norm2(x);

    p2p_vec_zero(scratch);
    (void)p2p_method_prox(m, 0, scratch);
    const bool shows_units = norm > 0 && p2p_vec_distance(x, p2p_view_of(scratch)) > SAME_POINT * norm;

    return fmax(norm / sqrt((double)x.dim) / FIRST_LENGTH_DIVISOR, shows_units ? shortest : FALLBACK_LENGTH);
}

/*
 * A joining node waits for a neighbour's r. If every node is in that position, none has one, so after as many rounds
 * as there are nodes it initialises r as in a new run. Tests: a_short_absence_costs_little,
 * noisy_nodes_move_even_if_all_have_joined.
 */
void
p2pi_noisy_step_begin(p2pi_noisy_step *self, p2p_method_context *m)
{
    self->rounds++;
    if (self->r > 0)
        return;
    self->follows = m->round > 0 && self->rounds <= (double)m->setting->nodes;
    if (self->follows == 0)
        self->r = first_length(m, self->origin);
    p2p_vec_copy(self->origin, p2p_view_of(m->x));
}

/* factor n^(1/4) r for n nodes, scaled by the step size schedule. */
double
p2pi_noisy_step_length(const p2pi_noisy_step *self, const p2p_method_context *m, double factor)
{
    return factor * sqrt(sqrt((double)m->setting->nodes)) * self->r * m->scheduled;
}

double
p2pi_noisy_step_outwards(const p2pi_noisy_step *self, p2p_view v, p2p_view x)
{
    return p2p_vec_dot(v, p2p_view_of(self->origin)) - p2p_vec_dot(v, x);
}

void
p2pi_noisy_step_tag(const p2pi_noisy_step *self, float tags[P2PI_NOISY_TAGS])
{
    tags[P2PI_TAG_LENGTH] = (float)fmin(self->r, longest);
    tags[P2PI_TAG_OUTWARDS] = (float)fmin(fmax(self->b, 0), longest);
    tags[P2PI_TAG_INWARDS] = (float)fmin(fmax(-self->b, 0), longest);
}

/* One gossip step on r and b, skipping neighbours without an r. A node that has none copies a neighbour's. */
static void
mix(p2pi_noisy_step *self, const p2p_edge *edges, size_t count)
{
    const double r = self->r;

    for (const p2p_edge *edge = edges; edge < edges + count; edge++) {
        const float *own = edge->own_tags, *other = edge->other_tags;

        if (other[P2PI_TAG_LENGTH] == 0)
            continue;
        self->r = r > 0 ? self->r + edge->weight * (other[P2PI_TAG_LENGTH] - r) : other[P2PI_TAG_LENGTH];
        self->b += edge->weight * ((double)other[P2PI_TAG_OUTWARDS] - other[P2PI_TAG_INWARDS]);
        self->b -= edge->weight * ((double)own[P2PI_TAG_OUTWARDS] - own[P2PI_TAG_INWARDS]);
    }
}

static double
rms_distance_from_origin(const p2pi_noisy_step *self, const p2p_method_context *m)
{
    return p2p_vec_distance(p2p_view_of(m->x), p2p_view_of(self->origin)) / sqrt((double)m->x.dim);
}

/*
 * Returns the target for r after `round` rounds of `local` steps each. This is DoG's rule, distance / sqrt(sum of the
 * squared gradients), for gradients of unit size. The distance so far stands in for that to the solution.
 */
static double
target_length(double distance, double local, uint32_t round)
{
    return TARGET_FACTOR * distance / sqrt(local * (round + TARGET_DELAY));
}

/*
 * A tiny x_0 may show the units of the problem, or may be just a residue, from which the usual rule would need
 * hundreds of rounds to recover. In the first rounds, r therefore grows quickly for as long as descent leads
 * outwards, up to the length with which a run from 0 begins. Returns the resulting lower limit of r.
 * Test: test_a_tiny_initial_point_is_as_good_as_zero.
 */
static double
least_length(const p2pi_noisy_step *self, const p2p_method_context *m, bool leads_outwards)
{
    if (m->round >= SEARCH_ROUNDS || !leads_outwards)
        return shortest;
    const double first = p2p_vec_norm2(p2p_view_of(self->origin)) / sqrt((double)m->x.dim) / FIRST_LENGTH_DIVISOR;

    return first > 0 && first < FALLBACK_LENGTH ? fmin(SEARCH_RISE * self->r, FALLBACK_LENGTH) : shortest;
}

/*
 * Mixes r and b with the neighbours, and moves r towards its target within the factors LENGTH_FALL and LENGTH_RISE.
 */
void
p2pi_noisy_step_update(p2pi_noisy_step *self, const p2p_method_context *m, double local, const p2p_edge *edges,
                       size_t count)
{
    const double target =
        fmax(LENGTH_FALL * self->r, target_length(rms_distance_from_origin(self, m), local, m->round));

    mix(self, edges, count);
    self->b *= BRAKE_MEMORY;
    if (self->follows == 0)
        self->r =
            fmax(fmin(target, self->b > 0 ? LENGTH_RISE * self->r : self->r), least_length(self, m, self->b > 0));
}

/* If no distance is gained, r decays like 1 / sqrt(round), as `target` does at a constant distance. */
void
p2pi_noisy_step_update_by_gain(p2pi_noisy_step *self, const p2p_method_context *m, bool leads_outwards,
                               double *distance)
{
    const double now = rms_distance_from_origin(self, m), gain = leads_outwards ? fmax(0, now - *distance) : 0;
    const double earned = self->r * (1 - 0.5 / (m->round + TARGET_DELAY)) + target_length(gain, 1, m->round);
    const double target = fmax(LENGTH_FALL * self->r, target_length(now, 1, m->round));

    *distance = now;
    self->b *= BRAKE_MEMORY;
    if (self->follows == 0)
        self->r = fmax(fmin(fmin(earned, target), LENGTH_RISE * self->r), least_length(self, m, leads_outwards));
}

p2p_status
p2pi_noisy_step_start(p2pi_noisy_step *self, p2p_method_context *m)
{
    P2P_TRY(p2p_state_scalar(m, "length", P2P_STATE_LOCAL, &self->r));
    P2P_TRY(p2p_state_scalar(m, "brake", P2P_STATE_LOCAL, &self->b));
    P2P_TRY(p2p_state_scalar(m, "noisy-rounds", P2P_STATE_LOCAL, &self->rounds));
    P2P_TRY(p2p_state_scalar(m, "follows", P2P_STATE_LOCAL, &self->follows));
    return p2p_state_vector(m, "origin", P2P_STATE_LOCAL, 0, &self->origin);
}
