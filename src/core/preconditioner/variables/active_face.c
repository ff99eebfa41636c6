/*
 * Computes a basis T of the active face of the feasible set, and the prox in its coordinates z (active_face.h). The
 * face consists of the points x = c + T z that keep the "held" entries and the total of each simplex:
 *
 *     T'(R'R + damping D'D) T = I
 *     prox(z) = argmin_y step r(c + T y) + |y - z|^2 / 2
 *
 * c and R'R are the preconditioner's origin and matrix, D is its scaling (scaled_residual.h), and r stands for the
 * bounds and the 1-norm. The "reach" of entry k is the norm of row k of T. The prox is a quadratic programme, which
 * an active-set method solves.
 */
#include "core/preconditioner/variables/active_face.h"

#include "core/base/keep_alive.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/eigenvectors.h"
#include "core/base/numeric/portable_hypot.h"
#include "core/preconditioner/optimality/scaled_residual.h"

#include <math.h>
#include <string.h>

/* ---- constants, chosen empirically */

/* Smallest squared pivot of the Gram matrix, which has a unit diagonal. */
static const double PIVOT_MIN = 1e-14;
/* Violations below this fraction of |z| are treated as rounding errors. */
static const double SLACK_SHARE = 1e-13;
/* The active-set method may cycle, so it stops after this many iterations, plus those for the kinks. */
enum { PASSES_BASE = 10 };
/* Additional iterations per kink. */
enum { PASSES_PER_KINK = 5 };
/* Exact rather than empirical: the lower bound, the upper bound and the kink of the 1-norm. */
enum { KINKS_PER_ENTRY = 3 };

/* A non-smooth point of one entry: a bound, or 0 for the 1-norm. Its dual variable lies in [low, high]. */
typedef struct {
    size_t entry;
    double at; /* signed distance from the origin, divided by the entry's reach */
    double low, high, dual;
    bool is_active; /* in the active set, so z is kept exactly on this kink */
} kink;

/* The state of one prox. */
typedef struct {
    const p2pi_active_face *face;
    double *z;
    kink *kinks, **active;
    size_t count, active_count;
    double *lower_factor,
        *move; /* L, where L L' is the Gram matrix of the active kinks; the next move of their duals */
} programme;

/* The origin, the reach and the basis come before the scratch. */
static size_t
kept_doubles(size_t dim)
{
    return dim * (dim + 2);
}

size_t
p2pi_active_face_doubles(size_t dim)
{
    const size_t bytes = KINKS_PER_ENTRY * dim * sizeof(kink) + (dim + 1) * sizeof(kink *);

    return kept_doubles(dim) + p2pi_triangle(dim + 1) + (dim + 1) + bytes / sizeof(double) + 1;
}

p2pi_active_face
p2pi_active_face_in(double *memory, const p2p_problem *problem)
{
    const size_t dim = problem->dim;

    return (p2pi_active_face){ .problem = problem,
                               .rank = 0,
                               .origin = memory,
                               .basis = memory + 2 * dim,
                               .reach = memory + dim,
                               .work = memory + kept_doubles(dim) };
}

static p2p_view
row_of(const p2pi_active_face *self, size_t k)
{
    return view(self->rank, self->basis + k * self->problem->dim);
}

/* ---- the basis */

/*
 * The rank-one update F'F += row row' of the triangle F. Givens rotations keep the digits that forming F'F would
 * lose.
 */
void
p2pi_triangle_add_row(size_t dim, double *restrict triangle, double *restrict row)
{
    for (size_t i = 0; i < dim; i++) {
        double *upper = triangle + p2pi_triangle_at(dim, i, i);
        double length;

        if (row[i] == 0)
            continue;
        length = p2pi_hypot(upper[0], row[i]);
        p2pi_rotate_rows(dim - i, upper, row + i, upper[0] / length, row[i] / length);
        row[i] = 0;
    }
}

/*
 * Returns the entry that compensates for the moves of the others in the simplex containing k, or dim if there is
 * none. It is the free entry of lowest curvature, because a steep partner would make the directions almost parallel
 * in the preconditioned norm. Test: a_steep_entry_of_a_simplex_leaves_the_others_their_digits.
 */
static size_t
partner_of(const p2pi_active_face *self, const p2pi_precond *precond, const uint8_t *held, size_t k)
{
    size_t best = precond->dim;
    p2pi_simplex simplex;

    for (size_t part = 0; held != NULL && p2pi_next_simplex(self->problem, &part, &simplex);)
        for (size_t j = simplex.from; simplex.from <= k && k < simplex.end && j < simplex.end; j++)
            if (!held[j] && (best == precond->dim || precond->scales[j] > precond->scales[best]))
                best = j;
    return best;
}

/* Set the basis to Z, whose columns span the face: e_k for a free entry, or e_k - e_partner within a simplex. */
static void
list_directions(p2pi_active_face *self, const p2pi_precond *precond, const uint8_t *held)
{
    const size_t dim = precond->dim;

    memset(self->basis, 0, dim * dim * sizeof *self->basis);
    self->rank = 0;
    for (size_t k = 0; k < dim; k++) {
        const size_t partner = partner_of(self, precond, held, k);

        if ((held != NULL && held[k]) || partner == k)
            continue;
        self->basis[k * dim + self->rank] = 1;
        if (partner < dim)
            self->basis[partner * dim + self->rank] = -1;
        self->rank++;
    }
}

/* F'F = Z'(R'R + damping D'D) Z, and T = Z F^-1. */
void
p2pi_active_face_build(p2pi_active_face *self, const p2pi_precond *precond, const uint8_t *held, double damping)
{
    const size_t dim = precond->dim;
    const p2pi_regulariser regulariser = p2pi_regulariser_of(self->problem, precond);
    double *factor = self->work, *of_damping = factor + p2pi_triangle(dim) + dim;
    p2p_vec row;

    memcpy(self->origin, precond->origin, dim * sizeof *self->origin);
    list_directions(self, precond, held);
    row = vec(self->rank, factor + p2pi_triangle(dim));
    memset(factor, 0, (p2pi_triangle(dim) + dim) * sizeof *factor);
    for (size_t i = 0; i < dim; i++) {
        for (size_t k = i; k < dim; k++)
            if (self->rank == dim) /* Z is the identity */
                ((double *)row.data)[k] = p2pi_precond_factor(precond, i, k);
            else
                p2p_vec_axpy(row, p2pi_precond_factor(precond, i, k), row_of(self, k));
        p2pi_triangle_add_row(self->rank, factor, row.data);
        p2pi_regulariser_row(regulariser, i, damping, of_damping);
        for (size_t k = 0; k <= i; k++)
            if (of_damping[k] != 0)
                p2p_vec_axpy(row, of_damping[k], row_of(self, k));
        p2pi_triangle_add_row(self->rank, factor, row.data);
        p2pi_keep_alive();
    }
    /* Solve T F = Z in place, row by row. */
    for (size_t k = 0; k < dim; k++) {
        double *t = self->basis + k * dim;

        for (size_t i = 0; i < self->rank; i++) {
            const double *upper = factor + p2pi_triangle_at(self->rank, i, i);

            t[i] /= upper[0];
            if (t[i] != 0)
                p2p_vec_axpy(vec(self->rank - i - 1, t + i + 1), -t[i], view(self->rank - i - 1, upper + 1));
        }
        self->reach[k] = p2p_vec_norm2(row_of(self, k));
        p2pi_keep_alive();
    }
}

/*
 * Returns how many leading zeros of row k of T a product may skip. T is triangular if the face is the whole space.
 * Whole blocks keep the order of a sum (core/base/numeric/sum.h).
 */
static size_t
leading_zeros(const p2pi_active_face *self, size_t k)
{
    enum { BLOCK = 16 };

    return self->rank == self->problem->dim ? k - k % BLOCK : 0;
}

void
p2pi_active_face_push(const p2pi_active_face *self, const double *z, double *move)
{
    for (size_t k = 0; k < self->problem->dim; k++) {
        const size_t from = leading_zeros(self, k);

        move[k] = dot(self->rank - from, self->basis + k * self->problem->dim + from, z + from);
    }
}

/*
 * The rows of T for the free entries, excluding each simplex's partner, form an upper triangle, so back substitution
 * gives z. A partner has no column of its own, because the sum of its simplex determines it.
 */
void
p2pi_active_face_locate(const p2pi_active_face *self, const p2pi_precond *precond, const double *x, double *z)
{
    size_t column = self->rank;

    memset(z, 0, precond->dim * sizeof *z);
    for (size_t k = precond->dim; k-- > 0;)
        if (!precond->held[k] && partner_of(self, precond, precond->held, k) != k) {
            const double known = p2p_vec_dot(row_of(self, k), view(self->rank, z));

            column--;
            z[column] = (x[k] - self->origin[k] - known) / self->basis[k * precond->dim + column];
        }
}

void
p2pi_active_face_pull(const p2pi_active_face *self, const double *g, double *h)
{
    memset(h, 0, self->problem->dim * sizeof *h);
    for (size_t k = 0; k < self->problem->dim; k++) {
        const size_t from = leading_zeros(self, k), count = self->rank - from;

        p2p_vec_axpy(vec(count, h + from), g[k], view(count, self->basis + k * self->problem->dim + from));
    }
}

/* ---- the prox: an active-set method for the dual programme. Source: Goldfarb, Idnani, Math. Program. 27, 1983 */

/* Returns how far z lies beyond the kink. */
static double
distance_beyond_kink(const programme *p, const kink *k)
{
    return p2p_vec_dot(row_of(p->face, k->entry), view(p->face->rank, p->z)) / p->face->reach[k->entry] - k->at;
}

/* Change the dual variable of a kink, and move z with it. */
static void
move_dual(const programme *p, kink *k, double change)
{
    k->dual += change;
    p2p_vec_axpy(vec(p->face->rank, p->z), -change / p->face->reach[k->entry], row_of(p->face, k->entry));
}

/*
 * Add a kink at the value x_k of an entry, unless x_k is infinite, the dual range is a single point, or the entry is
 * fixed on this face. The dual variable of a 1-norm starts from its value at the origin. Test:
 * a_held_entry_does_not_disturb_the_prox_of_a_face.
 */
static void
add_kink(programme *p, size_t entry, double x_k, double low, double high)
{
    const double reach = p->face->reach[entry];
    kink *k = &p->kinks[p->count];

    if (!isfinite(x_k) || low == high || !(reach > 0))
        return;
    p->count++;
    *k = (kink){ .entry = entry,
                 .at = (x_k - p->face->origin[entry]) / reach,
                 .low = low * reach,
                 .high = high * reach,
                 .dual = 0,
                 .is_active = false };
    if (isfinite(low) && isfinite(high))
        move_dual(p, k, k->at > 0 ? k->low : k->high);
}

static double *
factor_row(const programme *p, size_t i)
{
    return p->lower_factor + p2pi_triangle(i);
}

/*
 * Recompute the Cholesky factor L from row `first` after a change of the active set. A linearly dependent kink is
 * given a tiny pivot, so that the resulting long dual step drives one kink out of the set. Test:
 * the_prox_of_a_face_projects_onto_a_simplex.
 */
static void
factor_from(const programme *p, size_t first)
{
    const p2pi_active_face *face = p->face;

    for (size_t i = first; i < p->active_count; i++) {
        const size_t a = p->active[i]->entry;
        double *row = factor_row(p, i);

        for (size_t j = 0; j <= i; j++) {
            const size_t b = p->active[j]->entry;
            double rest = p2p_vec_dot(row_of(face, a), row_of(face, b)) / face->reach[a] / face->reach[b];

            rest -= dot(j, row, factor_row(p, j));
            row[j] = j < i ? rest / factor_row(p, j)[j] : sqrt(fmax(rest, PIVOT_MIN));
        }
        p2pi_keep_alive();
    }
}

/* Find the move of the active duals that puts z on all their kinks. */
static void
find_dual_step(const programme *p)
{
    for (size_t i = 0; i < p->active_count; i++) {
        const double *row = factor_row(p, i);
        const double known = dot(i, row, p->move);

        p->move[i] = (distance_beyond_kink(p, p->active[i]) - known) / row[i];
    }
    for (size_t i = p->active_count; i-- > 0;) {
        p->move[i] /= factor_row(p, i)[i];
        p2p_vec_axpy(vec(i, p->move), -p->move[i], view(i, factor_row(p, i)));
    }
}

/* Take the dual step, with a ratio test. Returns false if a dual reached its limit and its kink was deactivated. */
static bool
take_dual_step(programme *p)
{
    size_t blocking = p->active_count;
    double length = 1;
    kink *k;

    find_dual_step(p);
    for (size_t i = 0; i < p->active_count; i++) {
        const double distance = (p->move[i] > 0 ? p->active[i]->high : p->active[i]->low) - p->active[i]->dual;

        if (p->move[i] != 0 && distance / p->move[i] < length) {
            length = distance / p->move[i];
            blocking = i;
        }
    }
    for (size_t i = 0; i < p->active_count; i++)
        move_dual(p, p->active[i], length * p->move[i]);
    if (blocking == p->active_count)
        return true;
    k = p->active[blocking];
    k->dual = p->move[blocking] > 0 ? k->high : k->low;
    k->is_active = false;
    p->active_count--;
    memmove(p->active + blocking, p->active + blocking + 1, (p->active_count - blocking) * sizeof(kink *));
    factor_from(p, blocking);
    return false;
}

/* Activate the most violated kink. Returns false if no violation exceeds `slack`, or the active set is full. */
static bool
activate_worst(programme *p, double slack)
{
    kink *worst = NULL;

    for (kink *k = p->kinks; k < p->kinks + p->count; k++) {
        /*
         * An inactive dual sits at one end of its range: z belongs below the kink at `low`, and above it at `high`.
         */
        const double violation = k->dual == k->low ? distance_beyond_kink(p, k) : -distance_beyond_kink(p, k);

        if (!k->is_active && violation > slack) {
            slack = violation;
            worst = k;
        }
    }
    if (worst == NULL || p->active_count > p->face->rank)
        return false;
    worst->is_active = true;
    p->active[p->active_count++] = worst;
    factor_from(p, p->active_count - 1);
    return true;
}

/*
 * Starting from the unconstrained z, alternately put z on all active kinks and activate the most violated one. A
 * bound can push z in only one direction, so its dual range is a half-line.
 */
void
p2pi_active_face_prox(const p2pi_active_face *self, double step, double *z)
{
    const size_t dim = self->problem->dim;
    const double slack = SLACK_SHARE * p2p_vec_norm2(view(self->rank, z));
    programme p = { .face = self, .z = z, .lower_factor = self->work, .move = self->work + p2pi_triangle(dim + 1) };

    p.kinks = (void *)(p.move + dim + 1);
    p.active = (void *)(p.kinks + KINKS_PER_ENTRY * dim);
    for (size_t k = 0; k < dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(self->problem, k);

        add_kink(&p, k, limits.lower, -INFINITY, 0);
        add_kink(&p, k, limits.upper, 0, INFINITY);
        add_kink(&p, k, 0, -step * limits.l1, step * limits.l1);
    }
    for (size_t pass = 0; pass < PASSES_BASE + PASSES_PER_KINK * p.count; pass++)
        if (take_dual_step(&p) && !activate_worst(&p, slack))
            return;
}
