/*
 * Searches for the most harmful direction of the `worst` attack on the aggregator cgc (worst_push.h). Attackers with
 * the total weight `share` send the constant gradient -push, which moves the model to the equilibrium
 *
 *     x(push) = argmin G(x) - share push'x
 *
 * G is the objective that the honest sites descend, H its Hessian, and F their true loss. The gradient of F(x(push))
 * with respect to the push is proportional to ascent = H^-1 grad F. The search alternates between finding x(push) and
 * maximising ascent'push over the pushes that cgc does not clip. It clips both the Euclidean norm and, with a
 * preconditioner M, the Mahalanobis norm sqrt(g'M^-1 g).
 */
#include "tables/provider/worst_push.h"

#include "core/base/dense/dense.h"
#include "core/base/numeric/ascending.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/eigenvectors.h"
#include "core/node/byzantine/steepness.h"
#include "core/problem/problems.h"

#include <math.h>
#include <p2popt/unstable/oracle.h>
#include <stdlib.h>
#include <string.h>

enum { MIXES = 10, NEWTON_STEPS = 40, HALVINGS = 30, INVERSE_STEPS = 20, POWER_STEPS = 30, SMALL_DIM = 100 };
static const double damping = 1e-9; /* of a Hessian, relative to its diagonal */

/* F is the sum of the honest f_i, divided by the number of all nodes. In G, each f_i has the factor of its site. */
typedef struct {
    p2p_problem *const *parts; /* the honest ones come first */
    double *scales;            /* the factors of their gradients (steepness.h) */
    size_t count, nodes, dim;
    double each;  /* the mean weight of an attacker */
    double share; /* the weight of the attackers */
    const p2pi_column_precond *precond;
    double *inverse;      /* M^-1 */
    double *axes, *costs; /* eigenvectors and eigenvalues of M^-1 */
    double *x, *trial, *g, *part, *step, *ascent, *push, *candidate;
    double *slope;                 /* the gradient of F, whereas g is that of G */
    double *hessian, *factor;      /* of G */
    double euclidean, mahalanobis; /* the radii: the largest norms of a push that pass at x */
    double worst;                  /* the largest F so far */
    p2p_status status;
} push_search;

static void
note(push_search *s, p2p_status status)
{
    if (s->status == P2P_OK)
        s->status = status;
}

static double
mahalanobis_norm(const push_search *s, const double *g)
{
    return s->precond != NULL ? p2pi_column_precond_length(s->precond, view(s->dim, g))
                              : p2p_vec_norm2(view(s->dim, g));
}

/* ---- the honest sites */

/* Returns G if is_scaled, else F. */
static double
value_at(push_search *s, const double *x, bool is_scaled)
{
    double sum = 0;

    for (size_t i = 0; i < s->count; i++) {
        double value = 0;

        note(s, p2p_problem_value(s->parts[i], view(s->dim, x), NULL, 0, &value));
        sum += is_scaled ? s->scales[i] * value : value;
    }
    return sum / (double)s->nodes;
}

/* Sets s->part to the gradient that site i sends at x, without the site's weight. */
static void
site_gradient(push_search *s, size_t i)
{
    note(s, p2p_problem_grad(s->parts[i], view(s->dim, s->x), NULL, 0, vec(s->dim, s->part)));
    p2p_vec_scale(vec(s->dim, s->part), s->scales[i] / s->parts[i]->weight);
}

/* The largest length of the honest gradients, and their largest product of weight and length. */
typedef struct {
    double length, product;
} honest_extent;

static void
extend(honest_extent *e, double weight, double length)
{
    e->length = fmax(e->length, length);
    e->product = fmax(e->product, weight * length);
}

/* Set the gradients and the Hessian at x, and the radii. */
static void
evaluate_honest_sites(push_search *s)
{
    const p2p_vec hessian = { s->hessian, s->dim * s->dim, P2P_F64 };
    honest_extent euclidean = { 0 }, mahalanobis = { 0 };

    p2p_vec_zero(vec(s->dim, s->g));
    p2p_vec_zero(vec(s->dim, s->slope));
    p2p_vec_zero(hessian);
    for (size_t i = 0; i < s->count; i++) {
        const double weight = s->parts[i]->weight / (double)s->nodes;

        site_gradient(s, i);
        extend(&euclidean, weight, p2p_vec_norm2(view(s->dim, s->part)));
        extend(&mahalanobis, weight, mahalanobis_norm(s, s->part));
        p2p_vec_axpy(vec(s->dim, s->g), weight, view(s->dim, s->part));
        p2p_vec_axpy(vec(s->dim, s->slope), weight / s->scales[i], view(s->dim, s->part));
        note(s, p2p_problem_hessian(s->parts[i], view(s->dim, s->x), s->factor));
        p2p_vec_axpy(hessian, s->scales[i] / (double)s->nodes, view(hessian.dim, s->factor));
    }
    s->euclidean = fmin(euclidean.length, euclidean.product / s->each);
    s->mahalanobis = fmin(mahalanobis.length, mahalanobis.product / s->each);
}

/* v = H^-1 v. Returns false if the Hessian has vanished. */
static bool
solve_with_hessian(const push_search *s, double *v)
{
    memcpy(s->factor, s->hessian, s->dim * s->dim * sizeof *s->factor);
    for (size_t at = 0; at < s->dim * s->dim; at += s->dim + 1)
        s->factor[at] += damping * (s->factor[at] > 0 ? s->factor[at] : 1);
    return p2pi_dense_solve_positive(s->dim, s->factor, v) && isfinite(p2p_vec_norm2(view(s->dim, v)));
}

/* Returns G(x) - share push'x, which the swarm minimises under the attack. */
static double
attacked_objective(push_search *s, const double *x)
{
    return value_at(s, x, true) - s->share * p2p_vec_dot(view(s->dim, s->push), view(s->dim, x));
}

/* One damped Newton step towards the point that balances the push. Returns false if x is there. */
static bool
approach_balance(push_search *s)
{
    const double before = attacked_objective(s, s->x);
    const double margin = 1e-6 * fabs(value_at(s, s->x, true));

    p2p_vec_combine(vec(s->dim, s->step), s->share, view(s->dim, s->push), -1, view(s->dim, s->g));
    if (!solve_with_hessian(s, s->step))
        return false;
    for (int k = 0; k < HALVINGS; k++) {
        p2p_vec_combine(vec(s->dim, s->trial), 1, view(s->dim, s->x), ldexp(1, -k), view(s->dim, s->step));
        if (attacked_objective(s, s->trial) < before - margin) {
            p2p_vec_copy(vec(s->dim, s->x), view(s->dim, s->trial));
            evaluate_honest_sites(s);
            return true;
        }
    }
    return false;
}

/* ---- steep sites */

/* out = matrix v */
static void
multiply(const push_search *s, const double *matrix, const double *v, double *out)
{
    for (size_t k = 0; k < s->dim; k++)
        out[k] = p2p_vec_dot(view(s->dim, matrix + k * s->dim), view(s->dim, v));
}

/* Power iteration on the Hessian at x, in the variables of the run. */
static double
smoothness_of(push_search *s, size_t i)
{
    const bool has_robust_precond = s->precond != NULL && s->precond->has_hessians;
    double length = 1;

    note(s, p2p_problem_hessian(s->parts[i], view(s->dim, s->x), s->hessian));
    for (size_t k = 0; k < s->dim; k++)
        s->step[k] = cos((double)(k * k));
    for (int k = 0; k < POWER_STEPS && length > 0; k++) {
        p2p_vec_scale(vec(s->dim, s->step), 1 / length);
        multiply(s, s->hessian, s->step, s->trial);
        if (has_robust_precond)
            multiply(s, s->inverse, s->trial, s->step);
        else
            p2p_vec_copy(vec(s->dim, s->step), view(s->dim, s->trial));
        length = p2p_vec_norm2(view(s->dim, s->step));
    }
    return length / s->parts[i]->weight;
}

/*
 * Compute the factors by which steep sites scale down their gradients. The search comes before the agreement, so it
 * assumes the automatic step size 1 / L. x is still 0.
 */
static void
find_scales(push_search *s, size_t tolerated, double *sorted)
{
    for (size_t i = 0; i < s->nodes; i++)
        sorted[i] = s->scales[i] = tolerated > 0 ? smoothness_of(s, i) : 1;
    qsort(sorted, s->nodes, sizeof *sorted, p2pi_ascending);
    const double confirmed = sorted[s->nodes - 1 - tolerated];

    for (size_t i = 0; i < s->nodes; i++)
        s->scales[i] = p2pi_steepness_factor(s->scales[i], confirmed, 1 / confirmed);
}

/* ---- the push */

/* candidate = (mix / euclidean^2 I + (1 - mix) / mahalanobis^2 M^-1)^-1 ascent, up to a factor. */
static void
maximise_in_mixed_norm(const push_search *s, double mix)
{
    const size_t n = p2pi_column_precond_width(s->precond);
    const double ratio = s->euclidean / s->mahalanobis;

    p2p_vec_zero(vec(s->dim, s->candidate));
    for (size_t class = 0; class < s->precond->classes; class ++)
        for (size_t e = 0; e < n; e++) {
            const double *axis = s->axes + e * n;
            double along = 0;

            for (size_t k = 0; k < n; k++)
                along += axis[k] * s->ascent[p2pi_column_precond_entry(s->precond, class, k)];
            along /= mix + (1 - mix) * ratio * ratio * s->costs[e];
            for (size_t k = 0; k < n; k++)
                s->candidate[p2pi_column_precond_entry(s->precond, class, k)] += along * axis[k];
        }
}

/* With the Hessian preconditioner M, the aggregator ignores the Euclidean norm, so push is parallel to M ascent. */
static void
choose_precond_push(const push_search *s)
{
    memcpy(s->factor, s->inverse, s->dim * s->dim * sizeof *s->factor);
    p2p_vec_copy(vec(s->dim, s->push), view(s->dim, s->ascent));
    if (p2pi_dense_solve_positive(s->dim, s->factor, s->push) && mahalanobis_norm(s, s->push) > 0)
        p2p_vec_scale(vec(s->dim, s->push), s->mahalanobis / mahalanobis_norm(s, s->push));
}

/* push = the vector that passes both norm limits, and has the largest product with `ascent`. */
static void
choose_push(const push_search *s)
{
    double best = 0;

    p2p_vec_zero(vec(s->dim, s->push));
    p2p_vec_copy(vec(s->dim, s->candidate), view(s->dim, s->ascent));
    for (int k = 0; k <= MIXES; k++) {
        double factor, gain;

        if (s->precond != NULL)
            maximise_in_mixed_norm(s, (double)k / MIXES);
        factor = fmin(s->euclidean / p2p_vec_norm2(view(s->dim, s->candidate)),
                      s->mahalanobis / mahalanobis_norm(s, s->candidate));
        gain = factor * p2p_vec_dot(view(s->dim, s->candidate), view(s->dim, s->ascent));
        if (gain > best) {
            best = gain;
            p2p_vec_copy(vec(s->dim, s->push), view(s->dim, s->candidate));
            p2p_vec_scale(vec(s->dim, s->push), factor);
        }
    }
}

/* Local search from the current x and `ascent`. Whenever a push raises F above all earlier ones, its direction is
 * stored in `out`. */
static void
climb(push_search *s, double *out)
{
    for (int turn = 0; turn < (s->dim > SMALL_DIM ? 8 : 25) && s->status == P2P_OK; turn++) {
        double length;

        if (s->precond != NULL && s->precond->has_hessians)
            choose_precond_push(s);
        else
            choose_push(s);
        length = p2p_vec_norm2(view(s->dim, s->push));
        for (int k = 0; k < NEWTON_STEPS && approach_balance(s); k++)
            continue;
        if (length > 0 && value_at(s, s->x, false) > s->worst) {
            s->worst = value_at(s, s->x, false);
            p2p_vec_copy(vec(s->dim, out), view(s->dim, s->push));
            p2p_vec_scale(vec(s->dim, out), 1 / length);
        }
        p2p_vec_copy(vec(s->dim, s->ascent), view(s->dim, s->slope));
        if (!solve_with_hessian(s, s->ascent))
            return;
    }
}

/* ---- initial directions */

/*
 * Set ascent = H^-1 g for the longest gradient g of a site, or the second longest if `place` is 1. A push against the
 * site with the longest gradient makes that gradient, and thus the radius, grow fastest.
 */
static void
aim_against_site(push_search *s, size_t place)
{
    double limit = INFINITY;

    for (size_t k = 0; k <= place; k++) {
        double longest = -1;

        for (size_t i = 0; i < s->count; i++) {
            site_gradient(s, i);
            if (mahalanobis_norm(s, s->part) > longest && mahalanobis_norm(s, s->part) < limit) {
                longest = mahalanobis_norm(s, s->part);
                p2p_vec_copy(vec(s->dim, s->ascent), view(s->dim, s->part));
            }
        }
        limit = longest;
    }
    solve_with_hessian(s, s->ascent);
}

/* Inverse iteration finds the flattest direction. */
static void
aim_along_flattest(const push_search *s, double sign)
{
    for (size_t k = 0; k < s->dim; k++)
        s->ascent[k] = sign * cos((double)(k * k));
    for (int k = 0; k < INVERSE_STEPS && solve_with_hessian(s, s->ascent); k++)
        p2p_vec_scale(vec(s->dim, s->ascent), 1 / p2p_vec_norm2(view(s->dim, s->ascent)));
}

/*
 * Runs the local search from up to four initial pushes: two aimed against a site, and both directions of least
 * curvature. A large problem uses only the first.
 */
static void
search_from_starts(push_search *s, const double *optimum, double *out)
{
    for (size_t start = 0; start < (s->dim > SMALL_DIM ? 1 : 4); start++) {
        p2p_vec_copy(vec(s->dim, s->x), view(s->dim, optimum));
        evaluate_honest_sites(s);
        if (start < 2)
            aim_against_site(s, start);
        else
            aim_along_flattest(s, start == 2 ? 1 : -1);
        climb(s, out);
    }
}

/*
 * Compute M^-1 = W'W from the whitening matrix W, and its eigendecomposition. The Hessian is still free, and serves
 * as scratch.
 */
static void
find_axes(const push_search *s, double *work)
{
    const size_t n = p2pi_column_precond_width(s->precond);
    const double *w = s->precond->whitener;

    p2pi_dense_multiply(P2P_F64, n, n, n, (p2pi_dense_factor){ w, n, 1 }, (p2pi_dense_factor){ w, n, 0 },
                        (p2pi_dense_product){ s->inverse, n, 0 });
    memcpy(s->hessian, s->inverse, n * n * sizeof *s->hessian);
    p2pi_eigenvectors(n, s->hessian, s->costs, s->axes, work);
}

p2p_status
p2pi_worst_push(const p2p_objective *honest, size_t nodes, size_t tolerated, const p2pi_column_precond *precond,
                const double *optimum, double *push)
{
    push_search s = {
        .nodes = nodes, .dim = p2p_objective_dim(honest), .share = 1, .precond = precond, .worst = -INFINITY
    };
    double **const vectors[] = { &s.costs, &s.x,    &s.trial,  &s.g,    &s.slope,
                                 &s.part,  &s.step, &s.ascent, &s.push, &s.candidate };
    double *work;
    p2pi_arena *arena;

    P2P_TRY(p2pi_arena_new(&arena));
    s.parts = p2p_objective_problems(honest, &s.count);
    for (size_t i = 0; i < s.count; i++)
        s.share -= s.parts[i]->weight / (double)nodes;
    s.each = s.share / (double)(nodes - s.count);
    for (size_t k = 0; k < sizeof vectors / sizeof *vectors; k++)
        *vectors[k] = p2pi_arena_array(arena, s.dim, sizeof(double));
    s.inverse = p2pi_arena_array(arena, s.dim * s.dim, sizeof *s.inverse);
    s.axes = p2pi_arena_array(arena, s.dim * s.dim, sizeof *s.axes);
    s.hessian = p2pi_arena_array(arena, s.dim * s.dim, sizeof *s.hessian);
    s.factor = p2pi_arena_array(arena, s.dim * s.dim, sizeof *s.factor);
    s.scales = p2pi_arena_array(arena, nodes, sizeof *s.scales);
    work = p2pi_arena_array(arena, 2 * s.dim + nodes, sizeof *work);
    s.status = p2pi_arena_status(arena);
    if (s.status == P2P_OK && precond != NULL)
        find_axes(&s, work);
    if (s.status == P2P_OK)
        find_scales(&s, tolerated, work);
    if (s.status == P2P_OK)
        search_from_starts(&s, optimum, push);
    p2pi_arena_destroy(&arena);
    return s.status;
}
