/*
 * Detects a variational inequality without a solution, whose iterates diverge along a ray (infeasibility_ray.h). A
 * restart cycle has moved from c to x by d = x - c, which has changed the operator by D = F(x) - F(c). If the
 * feasible set contains the ray, F is affine and d'D = 0, then every solution z satisfies
 *
 *     (x - z)'D >= -F(x)'d   (Farkas' lemma)
 *
 * The left side is called the loss, and the right side the gain. A cycle passes the test if no feasible z near x
 * satisfies this. Lengths are divided by the preconditioner's scales t.
 */
#include "core/preconditioner/vi/infeasibility_ray.h"

#include "core/problem/residual.h"

#include <math.h>

/* Safety margins for the summation in F, in rounding errors. They were not fitted to experiments. */
enum { FORCE_MIN = 64, CURVATURE_MAX = 4 };

static const double STOPPED_MAX = 0.1; /* fraction of a move that may head for a bound; above qinf's noise */
static const double LAST_MARGIN = 10;  /* safety factor for the final cycle; typical noise allows it */
static const double WEIGHT_MIN = 1e-3; /* slowest listed entry relative to the fastest; arbitrary */
/*
 * The final cycle must move an entry this far. The moves on a ray keep growing, so small units only delay the result.
 */
static const double OUTWARD_MIN = 1e3;

/* The two ends of a cycle: c and F(c) are in the preconditioner, and f = F(x). */
typedef struct {
    const p2p_problem *problem;
    const p2pi_precond *precond;
    p2p_view x, f;
} cycle_ends;

typedef struct {
    double length;    /* the largest |d_k| / t_k of the entries that no bound stops */
    double stopped;   /* the same for the other entries */
    double size;      /* the largest |x_k| / t_k */
    double gain;      /* -F(x)'d, with the 1-norm of the problem */
    double curvature; /* d'D */
    double outward;   /* the largest |d_k| of an entry that no bound stops and that moves away from 0 */
} cycle_move;

/* Returns true if no bound stops an entry that moves in this direction. Only such entries can be part of a ray. */
static bool
is_unbounded_towards(p2pi_limits limits, double direction)
{
    return isinf(direction > 0 ? limits.upper : limits.lower);
}

static cycle_move
measure_move(const cycle_ends *e)
{
    cycle_move move = { 0 };

    for (size_t k = 0; k < e->x.dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(e->problem, k);
        const double t = p2pi_scale_value(e->precond->scales[k]);
        const double x_k = p2p_vec_get(e->x, k);
        const double f_k = p2p_vec_get(e->f, k);
        const double d_k = x_k - e->precond->origin[k];

        move.size = fmax(move.size, fabs(x_k) / t);
        move.curvature += d_k * (f_k - e->precond->gradient[k]);
        if (is_unbounded_towards(limits, d_k)) {
            move.length = fmax(move.length, fabs(d_k) / t);
            move.outward = fmax(move.outward, (x_k > 0) == (d_k > 0) ? fabs(d_k) : 0);
            move.gain -= f_k * d_k + limits.l1 * fabs(d_k);
        } else
            move.stopped = fmax(move.stopped, fabs(d_k) / t);
    }
    return move;
}

/* Returns the largest (x - z)'D for the points z of the set within this radius. */
static double
largest_loss(const cycle_ends *e, double radius)
{
    double loss = 0;

    for (size_t k = 0; k < e->x.dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(e->problem, k);
        const double x_k = p2p_vec_get(e->x, k);
        const double change = p2p_vec_get(e->f, k) - e->precond->gradient[k];
        const double slack = change > 0 ? x_k - limits.lower : limits.upper - x_k;

        loss += fabs(change) * fmin(slack, radius * p2pi_scale_value(e->precond->scales[k]));
    }
    return loss;
}

/*
 * The test of infeasibility_ray.h, with a radius of `margin` displacements. Rounding can make redundant equations
 * inconsistent, so the gain must also exceed what the rounding errors of x could produce. Test:
 * a_force_within_the_rounding_of_x_shows_no_ray.
 */
static bool
excludes_nearby_solution(const cycle_ends *e, const cycle_move *move, double margin)
{
    const double rounding = FORCE_MIN * p2p_dtype_epsilon(e->x.type) * move->size * move->length;

    return margin * move->stopped <= STOPPED_MAX * move->length &&
           move->gain > rounding + largest_loss(e, margin * move->length);
}

/*
 * Weak curvature barely changes F, yet eventually stops the iterates, so d'D must vanish in the final cycle. This
 * test is insensitive to noise, because d'D is 0 for any displacement in a linear program. Test:
 * test_a_problem_with_a_solution_shows_no_ray.
 */
static bool
is_flat(const cycle_ends *e, const cycle_move *move)
{
    return move->curvature <= CURVATURE_MAX * p2p_dtype_epsilon(e->x.type) * move->gain;
}

void
p2pi_infeasibility_ray_follow(p2pi_infeasibility_ray *self, const p2p_problem *problem, const p2pi_precond *precond,
                              p2p_view x, p2p_view f)
{
    /* There is no move before the first cycle, and balls and user-defined proxes have no bounds to test against. */
    if (!p2pi_precond_exists(precond) || !p2pi_set_is_preconditionable(problem))
        return;

    const cycle_ends ends = { .problem = problem, .precond = precond, .x = x, .f = f };
    const cycle_move move = measure_move(&ends);

    if (!excludes_nearby_solution(&ends, &move, 1)) {
        *self = (p2pi_infeasibility_ray){ 0 };
        return;
    }
    if (self->first_gain == 0)
        self->first_gain = move.gain;

    /* p2pi_residual_goal is the automatic tolerance. */
    const bool is_long = p2pi_residual_goal(problem) * move.gain >= self->first_gain;

    /*
     * F also looks constant while the scales recover from being far too small, and while x returns from far away on the
     * flat side of exp(x) - b. Test: test_a_long_way_back_is_no_ray.
     */
    self->is_shown = is_long && move.outward > OUTWARD_MIN && is_flat(&ends, &move) &&
                     excludes_nearby_solution(&ends, &move, LAST_MARGIN);
}

/* ---- diverging entries: x_k / t_k moves at speed t_k F_k, which any node can read from its preconditioner */

/*
 * Returns the speed at which an entry grows along the ray. It is not positive if a bound or the 1-norm stops the
 * entry.
 */
static double
divergence_speed(const void *ends, size_t k)
{
    const cycle_ends *e = ends;
    const p2pi_limits limits = p2pi_limits_of(e->problem, k);
    const double f_k = e->precond->gradient[k];

    return is_unbounded_towards(limits, -f_k) ? p2pi_scale_value(e->precond->scales[k]) * (fabs(f_k) - limits.l1) : 0;
}

static bool
is_listed(const uint32_t *list, uint32_t count, size_t k)
{
    for (uint32_t i = 0; i < count; i++)
        if (list[i] == k)
            return true;
    return false;
}

uint32_t
p2pi_fastest_entries(p2pi_speed_fn *speed_of, const void *context, size_t dim, uint32_t *out, uint32_t most)
{
    for (uint32_t count = 0; count < most; count++) {
        const double least = count > 0 ? WEIGHT_MIN * speed_of(context, out[0]) : 0;
        double best = least;

        for (size_t k = 0; k < dim; k++) {
            const double weight = speed_of(context, k);

            if (weight > best && !is_listed(out, count, k)) {
                best = weight;
                out[count] = (uint32_t)k;
            }
        }
        if (best == least)
            return count;
    }
    return most;
}

uint32_t
p2pi_infeasibility_ray_entries(const p2p_problem *problem, const p2pi_precond *precond, uint32_t *out, uint32_t most)
{
    const cycle_ends ends = { .problem = problem, .precond = precond };

    return p2pi_fastest_entries(divergence_speed, &ends, precond->dim, out, most);
}
