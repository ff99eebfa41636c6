/* Chooses the points along the floor of a valley (valley_walk.h). */
#include "core/judge/kinds/valley_walk.h"

#include <float.h>
#include <p2popt/internal/problem_details.h>

/* ---- constants, chosen empirically with lines that are fitted to Unix times */

/* Each stride is this many times as long as the previous one. */
enum { GROWTH = 16, STRIDES_MAX = 12 };
/* Newton steps towards the floor after each stride. */
enum { CORRECTIONS_MAX = 8 };
/* If the fall is this multiple of the noise, a further stride along a ray would still have shown more. */
enum { CLEAR_FALL = 1000 };

/* The matrix of such a problem is inaccurate, so the parabola of the last Newton step gives the length of the next. */
static void
adapt_length(p2pi_valley_walk *self, double value)
{
    const double fall = self->length * self->last_slope, bend = 2 * (value - self->last_value + fall);

    if (self->corrections > 0 && bend > 0)
        self->length *= fall / bend;
}

/*
 * A step along the floor would falsify the place of the mark, and follow a slope that finite differences cannot resolve.
 * Test: test_finite_differences_reach_the_end_of_a_valley.
 */
static void
remove_slide(const p2pi_valley_walk *self, const p2pi_judge *judge, double *step)
{
    const p2p_view y = p2p_view_of(judge->point);
    double along = 0, square = 0;

    for (size_t k = 0; k < y.dim; k++) {
        const double t_k = p2pi_scale_value(judge->precond.scales[k]);
        const double d_k = (p2p_vec_get(y, k) - p2p_vec_get(self->x, k)) / t_k;

        along += d_k * step[k] / t_k;
        square += d_k * d_k;
    }
    for (size_t k = 0; k < y.dim && square > 0; k++)
        step[k] -= along / square * (p2p_vec_get(y, k) - p2p_vec_get(self->x, k));
}

/* Set `step` to the suggested Newton step at the evaluation point. */
static void
find_step(p2pi_valley_walk *self, const p2pi_judge *judge, double *step)
{
    const p2p_view y = p2p_view_of(judge->point), g = p2p_view_of(judge->sum);

    adapt_length(self, judge->s->evidence.value);
    p2p_vec_convert((p2p_vec){ step, y.dim, P2P_F64 }, g);
    p2pi_check_apply_inverse_matrix(judge, step);
    if (self->strides > 0 || self->corrections > 0) /* the first step is free to choose the valley */
        remove_slide(self, judge, step);
    self->last_value = judge->s->evidence.value;
    self->last_slope = 0;
    for (size_t k = 0; k < y.dim; k++) {
        if (p2pi_is_at_limit(p2pi_limits_of(judge->problem, k), p2p_vec_get(y, k)))
            step[k] = 0;
        self->last_slope += judge->s->evidence.weight * p2p_vec_get(g, k) * step[k];
    }
}

void
p2pi_valley_walk_begin(p2pi_valley_walk *self, const p2pi_judge *judge, p2p_view x, double margin)
{
    *self = (p2pi_valley_walk){
        .x = x, .point = self->point, .value = judge->s->evidence.value, .margin = margin, .place = 1, .length = 1
    };
    find_step(self, judge, judge->walker->direction);
    self->height = fabs(self->last_slope) / 2;
}

/* Returns the vertex of the parabola through three marks, of which b is the lowest and lies between the others. */
static p2pi_valley_mark
vertex_of(p2pi_valley_mark a, p2pi_valley_mark b, p2pi_valley_mark c)
{
    const double left = (b.gain - a.gain) / (b.place - a.place), right = (c.gain - b.gain) / (c.place - b.place);
    const double bend = (right - left) / (c.place - a.place), slope = left + bend * (b.place - a.place);

    return bend < 0 ? (p2pi_valley_mark){ b.place - slope / (2 * bend), b.gain - slope * slope / (4 * bend) } : b;
}

/* Returns the place of the next stride after this mark, or 0 if the search is over. */
static double
next_place(p2pi_valley_walk *self, p2pi_valley_mark mark, bool falls)
{
    const bool is_first = self->strides++ == 0;

    if (falls) {
        self->behind = self->best;
        self->best = mark;
    }
    if (self->is_last || self->strides == STRIDES_MAX)
        return 0;
    if (falls)
        return GROWTH * mark.place;
    if (is_first) {
        self->behind = mark;
        return -mark.place;
    }
    const p2pi_valley_mark vertex = vertex_of(self->behind, self->best, mark);

    self->is_last = true;
    return vertex.gain + self->height > self->best.gain + self->margin ? vertex.place : 0;
}

bool
p2pi_valley_walk_take(p2pi_valley_walk *self, p2pi_judge *judge)
{
    const p2p_view y = p2p_view_of(judge->point);
    const p2pi_valley_mark mark = { self->place, self->value - judge->s->evidence.value };
    const double noise = p2pi_walk_noise(judge->walker->sums, judge->type);
    const bool falls = mark.gain > self->best.gain + noise;
    double *step = judge->walker->direction;

    if (!p2pi_check_sums_are_finite(&judge->sums))
        return false;
    find_step(self, judge, step);
    if (falls)
        p2p_vec_copy(self->point, y);
    if (falls || self->strides == 0)
        self->noise = noise;
    if (falls && self->is_last) /* this point may become the result, so it must reach the floor */
        self->best = mark;
    if ((falls && !self->is_last) || !(self->length * self->last_slope > noise) ||
        self->corrections++ == CORRECTIONS_MAX) {
        self->corrections = 0;
        self->place = next_place(self, mark, falls);
    }
    for (size_t k = 0; k < y.dim; k++) {
        const double x_k = p2p_vec_get(self->x, k), floor_k = p2p_vec_get(y, k) - self->length * step[k];

        p2p_vec_set(judge->sum, k, x_k + self->place / mark.place * (floor_k - x_k));
    }
    if (self->place == 0 || p2p_vec_first_nonfinite(p2p_view_of(judge->sum)) < y.dim)
        return false;
    return p2p_problem_prox(judge->problem, FLT_MIN, judge->sum) == P2P_OK;
}

bool
p2pi_valley_walk_has_minimum(const p2pi_valley_walk *self)
{
    return self->is_last && self->best.gain > CLEAR_FALL * self->noise;
}

bool
p2pi_valley_walk_has_risen(const p2pi_valley_walk *self)
{
    return self->best.gain == 0 && -self->behind.gain > self->margin + CLEAR_FALL * self->noise;
}
