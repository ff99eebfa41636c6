/*
 * The change of variables through which a method is preconditioned:
 *
 *     x = c + T z,   gradient in z = T'(grad f_i(x) + correction),   correction = w_i g - grad f_i(c)
 *
 * c is the origin of the restart cycle, g the mean gradient there, and w_i the weight of this node.
 *
 * This file maps points and gradients between x and z (coordinates.h). T has three forms: the scales alone, a matrix
 * (active_face.h), or a sketch (sketch_map.h).
 *
 * A prox with step size 0 serves as the projection onto the feasible set.
 */
#include "core/preconditioner/variables/coordinates.h"

#include "core/base/assertion.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/fused.h"
#include "core/base/numeric/inline_math.h"
#include "core/base/numeric/vector_entry.h"
#include "core/preconditioner/optimality/scaled_residual.h"
#include "core/preconditioner/variables/sketch_prox.h"
#include "core/problem/scales.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>

/* ---- constants, chosen empirically */

/* An entry snaps to a bound within this fraction of its displacement (its largest possible one, if T is dense). */
static const double SNAP_SHARE = 1e-9;
/* Lower limit of that fraction, in machine epsilons. */
enum { SNAP_ROUNDINGS = 4 };

/* Checkpointed state, free of pointers. The iterate and the gradient correction follow it in memory. */
typedef struct {
    p2pi_cycle cycle;
    uint64_t has_correction; /* p2pi_coordinates_set_correction has been called in this cycle */
} progress;

struct p2pi_coordinates {
    p2p_problem *problem;
    p2pi_arena *arena;
    progress *s;
    p2p_vec iterate, point, zero; /* x at the end of the last round; x of the current gradient; the z of the origin */
    double *correction;           /* w_i g, and then w_i g - grad f_i(c) */
    p2pi_precond_head built;      /* the preconditioner from which the members down to has_sketch were built */
    double *t, *origin;           /* the scales, and c */
    const p2pi_scales *offsets;   /* with a matrix: the centring of the trust region (p2pi_regulariser), or NULL */
    p2pi_active_face face;        /* T, if the preconditioner has a matrix */
    p2pi_sketch_map *map;         /* T, if has_sketch. NULL before the first sketch */
    p2pi_sketch_prox *prox;       /* NULL if the problem has neither constraints nor a 1-norm */
    bool has_sketch;              /* the preconditioner has a sketch, and it was decoded successfully */
    p2p_vec in, out;              /* scratch vectors of doubles */
    p2p_view z;                   /* argument of the last p2pi_coordinates_point */
};

void *
p2pi_coordinates_memory(p2pi_coordinates *self, size_t *bytes)
{
    *bytes = sizeof(progress) + 2 * self->problem->dim * sizeof(double);
    return self->s;
}

p2pi_coordinates *
p2pi_coordinates_new(p2p_problem *problem, p2pi_arena *arena)
{
    const size_t dim = problem->dim;
    p2pi_coordinates *self = p2pi_arena_take(arena, sizeof *self);
    progress *s = p2pi_arena_take(arena, sizeof *s + 5 * dim * sizeof(double));
    double *doubles;

    if (self == NULL || s == NULL)
        return NULL;
    doubles = (void *)(s + 1);
    *self =
        (p2pi_coordinates){ .problem = problem, .arena = arena, .s = s, .iterate = { doubles, dim, problem->type } };
    self->correction = doubles + dim;
    self->t = doubles + 2 * dim;
    self->origin = doubles + 3 * dim;
    self->point = (p2p_vec){ doubles + 4 * dim, dim, problem->type };
    /* Many runs never write these. As separate blocks they then occupy no memory, even with huge pages. */
    self->zero = (p2p_vec){ p2pi_arena_array(arena, dim, sizeof(double)), dim, problem->type };
    self->in = vec(dim, p2pi_arena_array(arena, dim, sizeof(double)));
    self->out = vec(dim, p2pi_arena_array(arena, dim, sizeof(double)));
    return p2pi_arena_status(arena) == P2P_OK ? self : NULL;
}

p2pi_cycle
p2pi_coordinates_cycle(const p2pi_coordinates *self)
{
    return self->s->cycle;
}

/* ---- starting a restart cycle */

/*
 * Build T from the matrix, allocating it on first use. T is restricted to the active face of the feasible set: it
 * leaves the entries in precond->held fixed and preserves the sum of each simplex.
 */
static p2p_status
build_face(p2pi_coordinates *self, const p2pi_precond *precond)
{
    if (self->face.basis == NULL) {
        double *memory = p2pi_arena_try(self->arena, p2pi_active_face_doubles(precond->dim) * sizeof *memory);

        if (memory == NULL)
            return P2P_ENOMEM;
        self->face = p2pi_active_face_in(memory, self->problem);
    }
    p2pi_active_face_build(&self->face, precond, precond->held, precond->head->damping);
    return P2P_OK;
}

/*
 * Build T and its prox from the sketch, allocating them on first use. An invalid sketch is not an error: every node
 * rejects it and falls back on the scales.
 */
static p2p_status
build_sketch(p2pi_coordinates *self, const p2pi_precond *precond)
{
    if (self->map == NULL)
        self->map = p2pi_sketch_map_new(self->problem, self->arena);
    if (self->map != NULL && self->prox == NULL && self->problem->domain.active)
        self->prox = p2pi_sketch_prox_new(self->map, self->arena);
    if (self->map == NULL || p2pi_arena_status(self->arena) != P2P_OK)
        return P2P_ENOMEM;
    self->has_sketch = p2pi_sketch_map_build(self->map, precond);
    if (self->has_sketch && self->prox != NULL)
        p2pi_sketch_prox_build(self->prox, precond->origin);
    return P2P_OK;
}

p2p_status
p2pi_coordinates_build(p2pi_coordinates *self, const p2pi_precond *precond)
{
    if (self->built.cycle == precond->head->cycle)
        return P2P_OK;
    if (precond->head->has_matrix)
        P2P_TRY(build_face(self, precond));
    self->has_sketch = false;
    if (precond->head->sketch_bytes > 0)
        P2P_TRY(build_sketch(self, precond));
    const p2pi_regulariser regulariser = p2pi_regulariser_of(self->problem, precond);

    self->offsets = regulariser.centres;
    for (size_t k = 0; k < precond->dim; k++) {
        self->t[k] = p2pi_regulariser_scale(regulariser, k);
        self->origin[k] = precond->origin[k];
    }
    self->built = *precond->head;
    return P2P_OK;
}

void
p2pi_coordinates_adopt(p2pi_coordinates *self, const p2pi_precond *precond, uint32_t round, p2p_vec z)
{
    const p2pi_precond_head *head = precond->head;

    self->s->cycle = (p2pi_cycle){ .number = head->cycle,
                                   .round = head->round < round ? head->round : round,
                                   .step_limit = head->step_limit,
                                   .continues = head->continues };
    self->s->has_correction = false;
    for (size_t k = 0; k < z.dim; k++)
        self->correction[k] = self->problem->weight * precond->gradient[k];
    p2p_vec_zero(z);
    p2pi_coordinates_note(self, p2p_view_of(z));
}

/* Returns the diagonal factor of T, if there is no matrix. */
static const double *
diagonal_of(const p2pi_coordinates *self)
{
    return self->has_sketch ? self->map->d : self->t;
}

/* Returns the feature centring C, or NULL (the identity) if the problem has none or T is a matrix. */
static const p2pi_scales *
centres_of(const p2pi_coordinates *self)
{
    return p2pi_precond_centres(&self->built, self->problem);
}

/* Returns v itself if it holds doubles, which makes the conversions to and from the result free. */
static p2p_vec
doubles_for(p2p_vec v, p2p_vec scratch)
{
    return v.type == P2P_F64 ? v : scratch;
}

/* Inverts x = c + T z factor by factor, then projects z onto the feasible set and the trust region. */
void
p2pi_coordinates_join(p2pi_coordinates *self, const p2pi_precond *precond, uint32_t round, p2p_view x, p2p_vec z)
{
    const p2p_vec in = doubles_for(self->point, self->in), out = doubles_for(z, self->out);

    /* Copy x first, because adopting overwrites z, which may alias it. */
    p2p_vec_convert(self->point, x);
    p2pi_coordinates_adopt(self, precond, round, z);
    p2p_vec_convert(in, p2p_view_of(self->point));
    if (self->built.has_matrix)
        p2pi_active_face_locate(&self->face, precond, in.data, out.data);
    else {
        p2p_vec_axpy(in, -1, view(z.dim, self->origin));
        p2pi_scales_centre(centres_of(self), in);
        p2pi_scales_divide(diagonal_of(self), p2p_view_of(in), out);
    }
    if (self->has_sketch) {
        p2pi_sketch_map_expand(self->map, out);
        p2pi_sketch_map_unstretch(self->map, out);
    }
    p2p_vec_convert(z, p2p_view_of(out));
    (void)p2pi_coordinates_prox(self, 0, z); /* if the prox fails, the next round reports it */
    p2pi_coordinates_note(self, p2p_view_of(z));
}

p2p_view
p2pi_coordinates_origin(const p2pi_coordinates *self)
{
    return self->s->has_correction ? (p2p_view){ 0 } : p2p_view_of(self->zero);
}

/*
 * If the node's data have changed, its gradient at c may not be finite. It then runs without a correction until the
 * next cycle. Test: a_restart_cycle_continues_without_a_gradient_at_its_origin.
 */
void
p2pi_coordinates_set_correction(p2pi_coordinates *self, p2p_view g)
{
    const bool is_finite = p2p_vec_first_nonfinite(g) == g.dim;

    for (size_t k = 0; k < g.dim; k++)
        self->correction[k] = is_finite ? self->correction[k] - p2p_vec_get(g, k) : 0;
    self->s->has_correction = true;
}

/* ---- points and gradients */

static bool
has_centres(const p2pi_coordinates *self)
{
    return centres_of(self) != NULL && centres_of(self)->centre_count > 0;
}

/* Returns z after the low-rank factors of T, as doubles. The result is z itself or `scratch`. */
static p2p_view
apply_low_rank_factors(const p2pi_coordinates *self, p2p_view z, p2p_vec scratch)
{
    const bool has_columns = self->has_sketch && self->map->w.head->count + self->map->u.head->count > 0;

    P2PI_ASSERT(self->built.cycle != 0 && self->built.cycle == self->s->cycle.number);
    if (!has_columns && z.type == P2P_F64)
        return z;
    p2p_vec_convert(scratch, z);
    if (has_columns) {
        p2pi_sketch_map_stretch(self->map, scratch);
        p2pi_sketch_map_shrink(self->map, scratch);
    }
    return p2p_view_of(scratch);
}

/* Returns T z before the centring is undone, in `out`. */
static p2p_vec
centred_displacement_of(p2pi_coordinates *self, p2p_view z, p2p_vec out)
{
    if (self->built.has_matrix)
        p2pi_active_face_push(&self->face, apply_low_rank_factors(self, z, self->in).data, out.data);
    else
        p2pi_scales_multiply(diagonal_of(self), apply_low_rank_factors(self, z, out), out);
    return out;
}

/* Returns T z, in `out`. */
static p2p_vec
displacement_of(p2pi_coordinates *self, p2p_view z, p2p_vec out)
{
    p2pi_scales_uncentre(centres_of(self), centred_displacement_of(self, z, out));
    return out;
}

/*
 * The prox works on z, so rounding errors in z make x = c + T z miss an active bound slightly. Entries within that
 * error are snapped to the bound, so that the convergence checks recognise it as active. Test:
 * test_a_closed_road_does_no_harm.
 */
static void
map_into_set(p2pi_coordinates *self, p2p_view z, p2p_vec x)
{
    const double precision = fmax(SNAP_SHARE, SNAP_ROUNDINGS * p2p_dtype_epsilon(self->problem->type));
    const double length = p2p_vec_norm2(z);
    const double *move = displacement_of(self, z, doubles_for(x, self->out)).data;
    /* How far each entry can move with |z| = 1. */
    const double *reach = self->has_sketch ? self->map->d : self->face.reach;
    const bool is_coupled = self->has_sketch || self->built.has_matrix;
    const double rounding = length > 0 ? p2pi_limits_rounding(self->problem) : 0;

    for (size_t k = 0; k < x.dim; k++) {
        const double x_k = self->origin[k] + move[k];
        const double blur = precision * (is_coupled ? length * reach[k] : fabs(move[k]));

        p2pi_set_entry(
            x, k, p2pi_limits_snap(p2pi_limits_of(self->problem, k), x_k, p2pi_fmax(blur, rounding * fabs(x_k))));
    }
    if (length > 0)
        p2pi_limits_restore_totals(self->problem, x);
}

/* Compute x = c + T z, keeping it feasible. */
static void
map_to_x(p2pi_coordinates *self, p2p_view z, p2p_vec x)
{
    if (self->problem->domain.active) {
        map_into_set(self, z, x);
        return;
    }
    const p2p_vec sum = doubles_for(x, self->out);

    if (self->built.has_matrix || has_centres(self))
        p2p_vec_axpy(displacement_of(self, z, sum), 1, view(x.dim, self->origin));
    else
        p2pi_scale_and_shift(x.dim, diagonal_of(self), apply_low_rank_factors(self, z, sum).data, self->origin,
                             sum.data);
    p2p_vec_convert(x, p2p_view_of(sum));
    if (self->problem->user.prox != NULL) /* undo rounding that left the set; the round reports any failure */
        (void)p2p_problem_prox(self->problem, 0, x);
}

p2p_view
p2pi_coordinates_point(p2pi_coordinates *self, p2p_view z)
{
    self->z = z;
    map_to_x(self, z, self->point);
    return p2p_view_of(self->point);
}

/*
 * The active face may have fewer dimensions than z. The surplus entries are given the gradient z_k, which pulls them
 * back to 0 when compression errors disturb them.
 */
void
p2pi_coordinates_pull(p2pi_coordinates *self, p2p_vec g)
{
    const p2p_vec out = doubles_for(g, self->out), in = self->built.has_matrix ? self->in : out;

    p2p_vec_convert(in, p2p_view_of(g));
    if (self->built.has_matrix) {
        p2p_vec_axpy(in, 1, view(g.dim, self->correction));
        p2pi_active_face_pull(&self->face, in.data, out.data);
        for (size_t k = self->face.rank; k < g.dim; k++)
            p2p_vec_set(out, k, p2p_vec_get(self->z, k));
    } else if (has_centres(self)) {
        p2p_vec_axpy(in, 1, view(g.dim, self->correction));
        p2pi_scales_centre_gradient(centres_of(self), in);
        p2pi_scales_multiply(diagonal_of(self), p2p_view_of(in), out);
    } else
        p2pi_shift_and_scale(g.dim, diagonal_of(self), in.data, self->correction, out.data);
    if (self->has_sketch) {
        p2pi_sketch_map_shrink(self->map, out);
        p2pi_sketch_map_stretch(self->map, out);
    }
    p2p_vec_convert(g, p2p_view_of(out));
    if (self->z.data != NULL)
        self->s->cycle.slope = p2p_vec_dot(p2p_view_of(g), self->z);
}

/* ---- the prox */

/* With T = diag(t), the prox in z is the prox in x with the step size step t_k^2 for entry k. */
static p2p_status
prox_with_scales(const p2pi_coordinates *self, double step, double *z)
{
    double *steps = self->out.data;

    for (size_t k = 0; k < self->problem->dim; k++) {
        z[k] = self->origin[k] + self->t[k] * z[k];
        steps[k] = step * self->t[k] * self->t[k];
    }
    P2P_TRY(p2pi_prox_with_steps(self->problem, steps, z, self->point));
    for (size_t k = 0; k < self->problem->dim; k++)
        z[k] = (z[k] - self->origin[k]) / self->t[k];
    return P2P_OK;
}

/* Returns |(x - c) / t|. No gradient is pending during the prox, so `point` can serve as scratch. */
static double
scaled_distance(p2pi_coordinates *self, p2p_view z)
{
    if (!self->built.has_matrix && !self->has_sketch)
        return p2p_vec_norm2(z);
    const p2p_vec move = centred_displacement_of(self, z, doubles_for(self->point, self->out));

    p2pi_scales_centre(self->offsets, move);
    p2pi_scales_divide(self->t, p2p_view_of(move), move);
    return p2pi_length(move);
}

/*
 * The preconditioner is accurate only near c, so z is scaled back to the trust radius step_limit * size (0: no
 * limit). This preserves feasibility, because the set is convex and contains c. With a sketch, a cheap upper bound on
 * the distance often saves applying T. Returns the factor for z. Test: a_restart_cycle_stays_within_its_radius.
 */
static double
share_within_radius(p2pi_coordinates *self, p2p_vec z)
{
    const double radius = self->built.step_limit * self->built.size;

    if (self->has_sketch && self->map->stretch * p2pi_length(z) <= radius)
        return 1;
    const double distance = scaled_distance(self, p2p_view_of(z));

    return radius > 0 && distance > radius ? radius / distance : 1;
}

bool
p2pi_coordinates_prox_keeps(p2pi_coordinates *self, p2p_vec z)
{
    return !self->problem->domain.active && self->problem->user.prox == NULL && share_within_radius(self, z) == 1;
}

p2p_status
p2pi_coordinates_prox(p2pi_coordinates *self, double step, p2p_vec z)
{
    if (self->problem->domain.active || self->problem->user.prox != NULL) {
        const p2p_vec v = doubles_for(z, self->in);

        p2p_vec_convert(v, p2p_view_of(z));
        if (self->built.has_matrix)
            p2pi_active_face_prox(&self->face, step, v.data);
        else if (self->has_sketch)
            p2pi_sketch_prox_apply(self->prox, step, v.data);
        else
            P2P_TRY(prox_with_scales(self, step, v.data));
        p2p_vec_convert(z, p2p_view_of(v));
    }
    const double share = share_within_radius(self, z);

    if (share != 1)
        p2p_vec_scale(z, share);
    return P2P_OK;
}

/* ---- the iterate */

void
p2pi_coordinates_note(p2pi_coordinates *self, p2p_view z)
{
    map_to_x(self, z, self->iterate);
}

p2p_view
p2pi_coordinates_iterate(const p2pi_coordinates *self)
{
    return p2p_view_of(self->iterate);
}
