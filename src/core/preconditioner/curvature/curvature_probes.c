/*
 * Measures the Hessian H of a node's function f_i at the checked point x by finite differences (curvature_probes.h).
 * A "probe" evaluates the gradient g at a nearby point x + v, so that g(x + v) - g(x) is about H v. The main result
 * is one of
 *
 *     the scales t   with which each row of diag(t) H diag(t) has a norm of about 1 (Ruiz equilibration)
 *     T'H T          where T = R^-1, and R'R is the matrix of the current preconditioner
 *
 * The "origin" is the point at which that preconditioner was built. Probe lengths are powers of the precision, which
 * is the relative error of a gradient (DBL_EPSILON or FLT_EPSILON).
 *
 * Some stages take their differences at the "base" instead of x. This is x, moved away from any bound that would cut
 * a probe short (set_base).
 *
 * The stages form a state machine: p2pi_curvature_probes_point produces the next point, and take_for_STAGE consumes
 * its gradient.
 */
#include "core/preconditioner/curvature/curvature_probes.h"

#include "core/base/keep_alive.h"
#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/inline_math.h"
#include "core/base/numeric/probe_direction.h"
#include "core/base/numeric/vector_entry.h"
#include "core/preconditioner/optimality/scaled_residual.h"
#include "core/preconditioner/variables/active_face.h"

#include <float.h>
#include <math.h>
#include <p2popt/unstable/kernels.h>
#include <string.h>

/* ---- constants, chosen empirically */

/* Random directions in one pass for the scales. */
enum { SCALE_PROBES = 8 };
/* Long probes override short ones if they find more than this multiple of the curvature. */
enum { BLUR_RATIO = 2 };
/* A long probe may hit a pole, so it may reduce a scale by at most this factor. */
enum { BLUR_SHRINK = 4 };
/* Maximum number of scaling passes per check. */
enum { PASSES_MAX = 12 };
/* The passes end when no scale changes by more than this factor. */
enum { STEADY = 3 };
/* Power of the precision that gives short_share(). */
static const double SHORT_POWER = 0.25;
/* Power of the precision that gives the relative length of a probe for the scales. */
static const double SCALE_POWER = 0.625;
/* Power of the precision that gives the length of a probe for the Hessian, in multiples of the noise. */
static const double HESSIAN_POWER = -0.25;
/* Noise up to this level is treated like the rounding errors of a float sum in a fixed order. */
static const double FLOAT_NOISE = 1e-6;
/* Floor on the noise in that formula, which keeps the length positive. */
static const double NOISE_MIN = 1e-150;
/* Largest distance of the base of the Hessian probes from x, as a fraction of max |x_k / t_k|. */
static const double BASE_SHIFT_MAX = 0.01;
/* A probe covers at most this share of the distance from the base to a bound, on which a barrier may have its pole. */
static const double FRACTION_TO_BOUNDARY = 0.9;
/* Rounding errors by which the probe for the noise moves each entry. */
enum { NOISE_ROUNDINGS = 4 };
/* An entry is flat if its gradient changes by at most this number of rounding errors. */
enum { FLAT_ROUNDINGS = 16 };
/* Divisor of all scales after a pass with a gradient that is not finite. */
enum { OVERFLOW_SHRINK = 16 };
/* At x = 0, `size` grows by this factor after a pass that left the gradient unchanged. */
enum { UNIT_GROWTH = 100 };
/* Error allowed for in the shortest precision probe, in double-precision rounding errors. */
enum { SLOPE_ROUNDINGS = 64 };
/* Two slopes agree if their relative difference is below this. */
static const double SLOPES_AGREE = 0.1;
/* Two slopes differ if their relative difference is above this. */
static const double SLOPES_DIFFER = 0.3;
/* A value whose last LAST_BITS bits as a float are 0 may be representable as a float by coincidence. */
enum { LAST_BITS = 4 };

enum { PRECISION_PROBES = 3 };
/* Their relative lengths. The first one is below the resolution of a float, and the others are far above it. */
static const double PRECISION_LENGTHS[PRECISION_PROBES] = { 1e-11, 1e-5, 2e-5 };

typedef enum { PRECISION, SCALES, NOISE, LINE, FLAT, HESSIAN, SKETCH, DONE } stage;

/*
 * The stages run one after the other, and share this workspace. Its vectors occupy memory only once they are written
 * (arena.c), and most runs need just the first two:
 *
 *                 change                       move
 *     PRECISION   the first slope              the second slope
 *     SCALES      sum of squared differences   the displacement, then the gradient difference
 *     SKETCH      the sketch's `reach`         as in SCALES
 *     others      the gradient difference
 *
 * The rounds must not share it, because an application-driven loop may run them between two probes.
 */
typedef struct {
    double *change, *move;
    double *of_short;       /* during the long pass: `change` from the preceding short pass */
    double *base, *at_base; /* storage for the base and its gradient, unless these are x and g themselves */
} probe_workspace;

struct p2pi_curvature_probes {
    const p2p_problem *problem;
    size_t dim;
    bool is_in_step; /* all nodes make the same number of probes */
    p2pi_curvature_sums sums;
    const p2pi_scales *centres; /* of the variables in which the scales are measured, or NULL */
    p2p_view x, g;              /* the point of the check, and the gradient of this node there */
    p2pi_precond precond;       /* a view of the current preconditioner */
    stage stage;
    size_t probe;          /* index within the stage; in SCALES, HESSIAN and SKETCH, probe 0 is at `base` */
    size_t passes;         /* index of the current SCALES pass */
    double failed_at;      /* max |x_k| when a probe of the Hessian last failed; 0: none has */
    bool has_scales;       /* t is from an earlier check, so one pass is enough */
    bool has_offsets;      /* the matrix is regularised in centred variables (scaled_residual.h) */
    bool has_long_pass;    /* copy of the preconditioner's asks_long_probes */
    double longer;         /* factor on the probe length during the long pass; otherwise 1 */
    bool lacks_unit;       /* x is 0, and no probe has changed the gradient */
    double precision;      /* relative error of this node's gradients */
    double length;         /* probe length, in the preconditioned norm */
    double extent;         /* in HESSIAN: the result of preconditioned_extent */
    double size;           /* in SCALES: magnitude of x and g in the scaled variables */
    double *t;             /* the scales of this node */
    uint8_t *is_flat;      /* for each entry: the probes have not changed its gradient */
    const double *base;    /* a point near x, from which the probes stay within the bounds */
    const double *at_base; /* its gradient */
    probe_workspace work;
    double *pulled;             /* scratch: a gradient times T' */
    p2pi_active_face face;      /* T is R^-1 */
    p2pi_sketch_sums *sketch;   /* NULL: this check has none */
    p2pi_flat_directions *flat; /* NULL: this check has no FLAT stage */
};

p2pi_curvature_probes *
p2pi_curvature_probes_new(const p2p_problem *problem, bool is_in_step, p2pi_arena *arena)
{
    const size_t dim = problem->dim;
    p2pi_curvature_probes *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL)
        return NULL;
    *self = (p2pi_curvature_probes){ .problem = problem, .dim = dim, .is_in_step = is_in_step, .sums.dim = dim };
    self->work = (probe_workspace){
        .change = p2pi_arena_array(arena, dim, sizeof(double)),
        .move = p2pi_arena_array(arena, dim, sizeof(double)),
        .of_short = p2pi_arena_array(arena, dim, sizeof(double)),
        .base = p2pi_arena_array(arena, dim, sizeof(double)),
        .at_base = p2pi_arena_array(arena, dim, sizeof(double)),
    };
    self->t = p2pi_arena_array(arena, dim, sizeof(double));
    self->is_flat = p2pi_arena_take(arena, dim);
    self->sums.scales = p2pi_arena_array(arena, dim, sizeof(p2pi_scale));
    return p2pi_arena_status(arena) == P2P_OK ? self : NULL;
}

p2p_status
p2pi_curvature_probes_reserve_hessian(p2pi_curvature_probes *self, p2pi_arena *arena)
{
    const size_t doubles = self->dim + p2pi_active_face_doubles(self->dim);

    if (self->pulled == NULL)
        self->pulled = p2pi_arena_try(arena, doubles * sizeof(double) + p2pi_triangle(self->dim) * sizeof(float));
    if (self->pulled == NULL)
        return P2P_ENOMEM;
    self->sums.hessian = (void *)(self->pulled + doubles);
    self->face = p2pi_active_face_in(self->pulled + self->dim, self->problem);
    return P2P_OK;
}

p2pi_curvature_sums *
p2pi_curvature_probes_sums(p2pi_curvature_probes *self)
{
    return &self->sums;
}

static double
x_at(const p2pi_curvature_probes *self, size_t k)
{
    return p2pi_vector_entry(self->x, k);
}

static double
g_at(const p2pi_curvature_probes *self, size_t k)
{
    return p2pi_vector_entry(self->g, k);
}

static inline double
half_width(const p2pi_curvature_probes *self, size_t k)
{
    const p2pi_limits limits = p2pi_limits_of(self->problem, k);

    return limits.upper / 2 - limits.lower / 2;
}

/*
 * A probe that a bound cuts short would give a wrong curvature. So the probes begin at a base that is `reach` away
 * from the bounds of entry k, or in their middle.
 */
static inline void
set_base(p2pi_curvature_probes *self, size_t k, double reach)
{
    if (!self->problem->domain.active)
        return;
    const p2pi_limits limits = p2pi_limits_of(self->problem, k);

    reach = p2pi_fmin(reach / FRACTION_TO_BOUNDARY, limits.upper / 2 - limits.lower / 2);
    self->work.base[k] = p2pi_fmin(p2pi_fmax(x_at(self, k), limits.lower + reach), limits.upper - reach);
}

/* Returns the entries of v as doubles. Only floats are copied, into `storage`. */
static const double *
doubles_of(p2p_view v, double *storage)
{
    if (v.type == P2P_F64)
        return v.data;
    p2p_vec_convert(vec(v.dim, storage), v);
    return storage;
}

/*
 * Begin a stage whose probe 0 is at the base. If the base is x, its gradient is known, and the node skips that probe
 * unless all nodes must make the same number of probes.
 */
static void
begin_at_base(p2pi_curvature_probes *self, stage next)
{
    self->stage = next;
    self->probe = self->is_in_step ? 0 : 1;
    self->base = self->problem->domain.active ? self->work.base : doubles_of(self->x, self->work.base);
    self->at_base = doubles_of(self->g, self->work.at_base);
    for (size_t k = 0; self->problem->domain.active && k < self->dim; k++)
        if (self->base[k] != x_at(self, k))
            self->probe = 0;
}

static void
begin_stage(p2pi_curvature_probes *self, stage next)
{
    self->stage = next;
    self->probe = 0;
}

/* Returns a relative distance over which the gradient is nearly linear, yet changes far more than by rounding. */
static double
short_share(const p2pi_curvature_probes *self)
{
    return pow(self->precision, SHORT_POWER);
}

/*
 * Returns the minimum probe length in the variables x / t, a fraction of the displacement from the origin. Without
 * it, errors that the noise probe misses, as with finite-difference gradients near 0, could look like high curvature
 * for ever. Flat entries are excluded, because they could make the probes too long for the others. Tests:
 * test_forward_differences_from_0_converge, the_move_of_a_flat_entry_does_not_lengthen_the_probes.
 */
static double
shortest_probe(const p2pi_curvature_probes *self)
{
    const bool has_common_scales = p2pi_curvature_has_hessian(&self->sums);
    double move = 0;

    if (self->has_offsets) /* the intercept moves far more than the scores, and built-in gradients are exact */
        return 0;
    for (size_t k = 0; self->sums.head.cycle != 0 && k < self->dim; k++)
        if (has_common_scales || !self->is_flat[k]) /* the local scale of a flat entry is arbitrary */
            move = p2pi_fmax(move, fabs(x_at(self, k) - self->precond.origin[k]) / self->t[k]);
    return short_share(self) * move;
}

/* ---- scales */

/*
 * Returns a guess for the scale of an entry without curvature. With the step size 1, its gradient then moves x_k /
 * t_k by at least `size`, and x_k by at least its own size.
 */
static double
flat_scale(double size, double x_k, double g_k)
{
    if (g_k != 0)
        return fmax(size / fabs(g_k), sqrt(fabs(x_k / g_k)));
    return (x_k != 0 ? fabs(x_k) : 1) / size;
}

/*
 * Estimates the scaled magnitude of x before any scale is known. It has the units of sqrt(f), as does sqrt|x_k g_k|
 * whatever the units of x_k.
 */
static double
size_without_scales(const p2pi_curvature_probes *self)
{
    double size = 0;

    for (size_t k = 0; k < self->dim; k++)
        size = p2pi_fmax(size, sqrt(fabs(x_at(self, k))) * sqrt(fabs(g_at(self, k))));
    return size > 0 ? size : self->size;
}

/*
 * Choose the probe length and base point of a scaling pass. An entry on which f_i barely depends has a huge scale,
 * which is capped because so long a probe would spoil the scales of the other entries. Test:
 * the_probes_of_a_weak_entry_stay_near_the_point.
 */
static void
begin_pass(p2pi_curvature_probes *self)
{
    const double longest = short_share(self) * p2p_vec_norminf(self->x);
    double size = 0;

    for (size_t k = 0; k < self->dim; k++)
        if (!self->is_flat[k])
            size = p2pi_fmax(size, p2pi_fmax(self->t[k] * fabs(g_at(self, k)), fabs(x_at(self, k)) / self->t[k]));
    self->size = size > 0 ? size : size_without_scales(self);
    self->length = fmax(pow(self->precision, SCALE_POWER) * self->size, shortest_probe(self));
    for (size_t k = 0; k < self->dim; k++) {
        if (longest > 0)
            self->t[k] = p2pi_fmin(self->t[k], longest / self->length);
        set_base(self, k, P2PI_DIRECTION_MAX * self->length * self->t[k]);
    }
    p2p_vec_zero(vec(self->dim, self->work.change));
    begin_at_base(self, SCALES);
}

/* Guess initial scales with the right units, so that no probe is long relative to x. */
static void
guess_scales(p2pi_curvature_probes *self)
{
    const double size = size_without_scales(self);

    for (size_t k = 0; k < self->dim; k++) {
        const double x_k = fabs(x_at(self, k));
        const double g_k = fabs(g_at(self, k));

        self->t[k] = x_k > 0 && g_k > 0 ? sqrt(x_k / g_k) : flat_scale(size, x_k, g_k);
        self->is_flat[k] = false;
    }
}

/* Begin the passes. With the scales of an earlier check, only the last pass is made. */
static void
begin_scales(p2pi_curvature_probes *self)
{
    self->size = 1;
    self->lacks_unit = p2p_vec_norminf(self->x) == 0 && p2p_vec_norminf(self->g) > 0;
    if (!self->has_scales)
        guess_scales(self);
    self->passes = self->has_scales ? PASSES_MAX - 1 : 0;
    begin_pass(self);
}

/* Returns true if this pass has changed the gradient of the entry only by rounding errors. The entry is then flat. */
static inline bool
is_unchanged(const p2pi_curvature_probes *self, size_t k)
{
    return sqrt(self->work.change[k] / SCALE_PROBES) <= FLAT_ROUNDINGS * self->precision * fabs(g_at(self, k));
}

/*
 * One equilibration step; returns the largest factor by which a scale changed. Flat entries are given longer probes.
 * A non-finite gradient yields no scales, so all probes are shortened instead. Test:
 * test_the_first_rounds_step_back_from_a_wall.
 */
static double
update_scales(p2pi_curvature_probes *self)
{
    double largest = 1;

    if (p2p_vec_first_nonfinite(view(self->dim, self->work.change)) < self->dim) {
        p2p_vec_scale(vec(self->dim, self->t), 1.0 / OVERFLOW_SHRINK);
        return OVERFLOW_SHRINK;
    }
    for (size_t k = 0; k < self->dim; k++) {
        const double change = sqrt(self->work.change[k] / SCALE_PROBES);
        const double old = self->t[k];
        double t;

        self->is_flat[k] = is_unchanged(self, k);
        if (self->is_flat[k])
            t = g_at(self, k) != 0 ? flat_scale(self->size, x_at(self, k), g_at(self, k)) : old;
        else
            /* Row k of the scaled Hessian has the norm old * change / length. Divide the scale by its square root. */
            t = sqrt(old * self->length / change);
        self->t[k] = p2pi_scale_value(p2pi_scale_of(t));
        largest = p2pi_fmax(largest, p2pi_fmax(self->t[k] / old, old / self->t[k]));
    }
    return largest;
}

/*
 * The point 0 suggests no length, so the probes grow until they change the gradient. An entry with a weak curvature
 * would otherwise count as flat. Test: probes_at_0_grow_until_they_find_the_curvature.
 */
static void
search_unit(p2pi_curvature_probes *self)
{
    for (size_t k = 0; self->lacks_unit && k < self->dim; k++)
        if (!is_unchanged(self, k))
            self->lacks_unit = false;
    if (self->lacks_unit)
        self->size *= UNIT_GROWTH;
}

/*
 * Start another pass, or merge the scales into the sums, marking those of flat entries as guesses (curvature_sums.h).
 * Only large problems reuse their scales in the next check.
 */
static void
end_pass(p2pi_curvature_probes *self)
{
    search_unit(self);
    const bool is_steady = update_scales(self) <= STEADY;

    self->passes++;
    if (self->passes < PASSES_MAX && (!is_steady || self->is_in_step)) {
        begin_pass(self);
        return;
    }
    self->has_scales = self->dim > P2PI_SMALL_DIM_MAX;
    for (size_t k = 0; k < self->dim; k++) {
        const int guess = g_at(self, k) != 0 ? P2PI_FLAT : P2PI_UNUSED;
        const int scale = p2pi_scale_of(self->t[k]) + (self->is_flat[k] ? guess : 0);

        if (scale < self->sums.scales[k])
            self->sums.scales[k] = (p2pi_scale)scale;
    }
    begin_stage(self, NOISE);
}

/*
 * Compression perturbs every entry by a fraction of the mean displacement. An entry whose curvature is low only at x
 * itself, like a quartic near its minimum, is then far steeper than its scale suggests, and the step size collapses.
 * If the preconditioner asks for it, the pass is therefore repeated with probes as long as that displacement. Returns
 * false if no such pass is started. Test: test_a_large_quartic_is_solved.
 */
static bool
begin_long_pass(p2pi_curvature_probes *self)
{
    double squares = 0;

    /*
     * x = 0 is a trial point, whose entries the root has zeroed speculatively, so its displacement is not a real
     * move.
     */
    if (!self->has_long_pass || !self->has_scales || p2p_vec_norminf(self->x) == 0)
        return false;
    for (size_t k = 0; k < self->dim; k++)
        if (!self->is_flat[k])
            squares += pow((x_at(self, k) - self->precond.origin[k]) / self->t[k], 2);
    self->longer = fmax(sqrt(squares / (double)self->dim) / self->length, 1);
    if (self->longer == 1)
        return false;
    memcpy(self->work.of_short, self->work.change, self->dim * sizeof *self->work.change);
    p2p_vec_zero(vec(self->dim, self->work.change));
    self->probe = 1;
    return true;
}

/*
 * Keep the short pass's result for each entry unless the long pass found clearly higher curvature, which never
 * happens on a quadratic.
 */
static void
end_long_pass(p2pi_curvature_probes *self)
{
    for (size_t k = 0; k < self->dim; k++) {
        /* The value of `change` at which update_scales would divide the scale by BLUR_SHRINK. */
        const double most = SCALE_PROBES * pow(BLUR_SHRINK * BLUR_SHRINK * self->length / self->t[k], 2);
        const double seen = is_unchanged(self, k) ? 0 : p2pi_fmin(self->work.change[k] / pow(self->longer, 2), most);
        const bool is_steeper =
            isfinite(self->work.change[k]) && seen > BLUR_RATIO * BLUR_RATIO * self->work.of_short[k];

        self->work.change[k] = is_steeper ? seen : self->work.of_short[k];
        if (is_steeper)
            self->sums.head.flags |= P2PI_BLURRED;
    }
    self->longer = 1;
}

/*
 * Set `move` to the next random direction, which is drawn in the scaled and centred variables. In a narrow interval,
 * the base is the middle, and the move must stop short of the bounds.
 */
static void
draw_scaling_direction(p2pi_curvature_probes *self)
{
    const double length = self->longer * self->length;
    const size_t number = self->passes * SCALE_PROBES + self->probe;

    p2pi_scaled_direction(self->dim, number, length, self->t, self->work.move);
    p2pi_scales_uncentre(self->centres, vec(self->dim, self->work.move));
    for (size_t k = 0; self->problem->domain.active && k < self->dim; k++) {
        const double longest = FRACTION_TO_BOUNDARY * half_width(self, k);

        self->work.move[k] = p2pi_clip(self->work.move[k], -longest, longest);
    }
}

/* Accumulate the squared gradient difference in the centred variables. The last probe ends the pass. */
static void
take_for_scales(p2pi_curvature_probes *self, p2p_view g)
{
    const p2p_view at_base = view(self->dim, self->at_base);
    const p2p_vec move = vec(self->dim, self->work.move);

    if (g.type != P2P_F64)
        p2p_vec_convert(move, g);
    p2p_vec_sub(move, g.type == P2P_F64 ? g : p2p_view_of(move), at_base);
    p2pi_scales_centre_gradient(self->centres, move);
    p2p_map(P2P_MAP_ADD_SQUARE, vec(self->dim, self->work.change), (p2p_operands){ .a = 1, .x = p2p_view_of(move) });
    if (self->probe++ < SCALE_PROBES)
        return;
    if (self->longer > 1)
        end_long_pass(self);
    else if (begin_long_pass(self))
        return;
    end_pass(self);
}

/* ---- the precision */

/* Publish the precision. A check that measures the Hessian uses the preconditioner's scales, so it skips SCALES. */
static void
end_precision(p2pi_curvature_probes *self)
{
    self->precision = fmax(self->precision, p2pi_gradient_precision(self->problem));
    /* The probes for a Hessian follow the noise that this check measures, and resolve as much as with floats. */
    if (p2pi_curvature_has_hessian(&self->sums))
        self->precision = fmin(self->precision, FLT_EPSILON);
    if (p2pi_noise_level(&self->problem->noise) > FLOAT_NOISE)
        self->sums.head.flags |= P2PI_HAS_NOISE;
    self->sums.head.precision = fmax(self->sums.head.precision, self->precision);
    if (p2pi_curvature_has_hessian(&self->sums))
        begin_stage(self, NOISE);
    else
        begin_scales(self);
}

/*
 * Returns true if every entry of the gradient is representable as a float. Round numbers such as 2.5 are so by
 * coincidence, so at least one entry must use the last bits of a float. This detects single precision where the
 * slopes cannot, as at x = 0. Test: the_bits_of_a_gradient_show_floats_at_0.
 */
static bool
has_only_floats(const p2pi_curvature_probes *self)
{
    bool is_long = false;

    for (size_t k = 0; k < self->dim; k++) {
        int exponent;
        const double fraction = frexp(g_at(self, k), &exponent);

        if (fmod(p2pi_ldexp(fraction, FLT_MANT_DIG), 1) != 0)
            return false;
        is_long = is_long || fmod(p2pi_ldexp(fraction, FLT_MANT_DIG - LAST_BITS), 1) != 0;
    }
    return is_long;
}

static double
precision_slope(const p2pi_curvature_probes *self, p2p_view g, size_t k)
{
    return (p2pi_vector_entry(g, k) - g_at(self, k)) / PRECISION_LENGTHS[self->probe];
}

/*
 * An application may compute in floats although its vectors hold doubles, and probes sized for doubles would then
 * measure only rounding errors. The symptom is that the two long probes give the same slope and the short one a
 * different slope. If most entries show it, single precision is assumed. Test: the_slopes_of_a_gradient_show_floats.
 *
 * Large terms that cancel disturb the short probe in doubles too, whereas floats leave its gradient unchanged or
 * disturb it far more. Test: seed 631732 of transformed_problems.py.
 */
static void
take_for_precision(p2pi_curvature_probes *self, p2p_view g)
{
    double *const slopes[PRECISION_PROBES - 1] = { self->work.change, self->work.move };
    size_t moved = 0;
    size_t coarse = 0;
    double size = 0;

    if (self->probe < PRECISION_PROBES - 1) {
        for (size_t k = 0; k < self->dim; k++)
            slopes[self->probe][k] = precision_slope(self, g, k);
        self->probe++;
        return;
    }
    for (size_t k = 0; p2pi_curvature_has_hessian(&self->sums) && k < self->dim; k++)
        size = p2pi_fmax(size, fabs(x_at(self, k)) / self->t[k]);
    for (size_t k = 0; k < self->dim; k++) {
        const double slope = fabs(slopes[1][k]);
        const double cancelled = size > 0 && slopes[0][k] != 0 ? size / self->t[k] : 0;
        const double rounding =
            SLOPE_ROUNDINGS * DBL_EPSILON * (fabs(g_at(self, k)) + cancelled) / PRECISION_LENGTHS[0];

        moved += slope > 0;
        coarse += fabs(precision_slope(self, g, k) - slopes[1][k]) < SLOPES_AGREE * slope &&
                  fabs(slopes[0][k] - slopes[1][k]) > SLOPES_DIFFER * slope + rounding;
    }
    if (2 * coarse > moved || has_only_floats(self))
        self->precision = FLT_EPSILON;
    end_precision(self);
}

/* ---- the sketch */

/*
 * Start the sketch stage, if there is one. A direction may move most entries far less than their reach, so these
 * probes are longer than those for the scales. An entry with very tight bounds would shrink every probe to the noise
 * level, and is left out of the sketch. Test: test_a_narrow_interval_does_not_spoil_the_sketch.
 */
static void
begin_sketch_or_end(p2pi_curvature_probes *self)
{
    if (self->sketch == NULL) {
        self->stage = DONE;
        return;
    }
    const double length = fmax(cbrt(self->precision) * self->size, shortest_probe(self));
    const double longest = short_share(self) * p2p_vec_norminf(self->x);

    for (size_t k = 0; k < self->dim; k++) {
        const double reach = p2pi_fmin(length * self->t[k], longest > 0 ? longest : INFINITY);
        const double width = half_width(self, k);

        self->sketch->reach[k] =
            width > short_share(self) * reach ? p2pi_fmin(reach, FRACTION_TO_BOUNDARY * width) : 0;
        set_base(self, k, self->sketch->reach[k]);
    }
    begin_at_base(self, SKETCH);
}

static void
take_for_sketch(p2pi_curvature_probes *self, p2p_view g)
{
    p2p_vec_convert(vec(self->dim, self->work.move), g);
    p2p_vec_axpy(vec(self->dim, self->work.move), -1, view(self->dim, self->at_base));
    if (!p2pi_sketch_sums_take(self->sketch, self->work.move))
        self->stage = DONE;
}

/* ---- the noise */

/*
 * Returns the preconditioned norm of the gradient v, which may be overwritten. With `absolute`, its entries are
 * treated as errors of unknown sign, which cannot cancel.
 */
static double
preconditioned_norm(p2pi_curvature_probes *self, double *v, bool absolute)
{
    if (!p2pi_curvature_has_hessian(&self->sums)) {
        for (size_t k = 0; k < self->dim; k++)
            v[k] *= self->t[k];
        return p2p_vec_norm2(view(self->dim, v));
    }
    p2p_vec_zero(vec(self->dim, self->pulled));
    for (size_t i = 0; i < self->dim * self->dim; i++) {
        const double term = self->face.basis[i] * v[i / self->dim];

        self->pulled[i % self->dim] += absolute ? fabs(term) : term;
    }
    return p2p_vec_norm2(view(self->dim, self->pulled));
}

/*
 * Estimates the preconditioned magnitude of the terms that make up the gradient, to which its rounding error is
 * proportional. With `skips_limits`, the gradient of entries on a bound is ignored.
 */
static double
size_of_terms(p2pi_curvature_probes *self, bool skips_limits)
{
    double size;

    for (size_t k = 0; k < self->dim; k++)
        self->work.change[k] = x_at(self, k) / self->t[k];
    size = p2p_vec_norm2(view(self->dim, self->work.change));
    for (size_t k = 0; k < self->dim; k++) {
        const bool is_skipped = skips_limits && p2pi_is_at_limit(p2pi_limits_of(self->problem, k), x_at(self, k));

        self->work.change[k] = is_skipped ? 0 : g_at(self, k);
    }
    return size + preconditioned_norm(self, self->work.change, true);
}

/*
 * The noise is the gradient difference over a move of a few rounding errors, plus the rounding error of the
 * gradient's terms. It also sets the length of the Hessian probes. Entries on a bound are ignored, because their
 * large gradients do not disturb the others. Test: test_a_closed_road_does_no_harm.
 */
static void
take_for_noise(p2pi_curvature_probes *self, p2p_view g)
{
    const double terms = size_of_terms(self, true);
    double noise;

    for (size_t k = 0; k < self->dim; k++) {
        self->work.change[k] = p2pi_vector_entry(g, k) - g_at(self, k);
        if (!isfinite(self->work.change[k]) || p2pi_is_at_limit(p2pi_limits_of(self->problem, k), x_at(self, k)))
            self->work.change[k] = 0;
    }
    noise = preconditioned_norm(self, self->work.change, false) + p2p_dtype_epsilon(self->problem->type) * terms;
    self->sums.head.noise += isnan(noise) ? INFINITY : noise;
    noise = fmax(noise, self->precision * (terms > 0 ? terms : size_of_terms(self, false)));
    self->length = pow(self->precision, HESSIAN_POWER) * fmax(noise, NOISE_MIN);
    if (self->sums.head.cycle != 0)
        begin_stage(self, LINE);
    else
        begin_sketch_or_end(self);
}

/* ---- the Hessian */

/*
 * Returns the longest move of an entry. Once a probe has left the domain of f, all are as short as those for scales.
 * The Hessian could otherwise fail in each check. Test: test_probes_that_have_left_the_domain_become_shorter.
 */
static double
longest_move(const p2pi_curvature_probes *self)
{
    return self->failed_at > 0 ? short_share(self) * fmax(self->failed_at, p2p_vec_norminf(self->x)) : INFINITY;
}

/*
 * Returns the longest move of entry k that its bounds allow, if the base may be `shift` away from x in the variables
 * x / t. A probe along a singular direction is very long. Accommodating it would move the base to where the
 * curvature is quite different.
 *
 * An entry next to a bound other than 0 may be kept there by a barrier, whose curvature fades within a short distance. Its
 * base therefore also stays close in the entry's own units. The Hessian would otherwise miss the barrier, which
 * inflates the measured noise, and with it the next probes.
 * Tests: tests/cli/cases/run-bounds-with-redundant-column, test_a_pole_in_single_precision_gives_no_false_success.
 */
static double
longest_feasible_move(const p2pi_curvature_probes *self, size_t k, double shift)
{
    const double slack = p2pi_limits_slack(p2pi_limits_of(self->problem, k), x_at(self, k));
    double moved = shift * self->t[k];

    if (p2pi_is_next_to_bound(self->problem, k, x_at(self, k)))
        moved = p2pi_fmin(moved, BASE_SHIFT_MAX * fabs(x_at(self, k)));
    return FRACTION_TO_BOUNDARY * p2pi_fmin(half_width(self, k), slack + moved);
}

/*
 * Returns the probe length along column j of T, shortened to fit the bounds of every entry that is not fixed. A move
 * along a flat valley is long only in x / t, and a share of that would take a probe far up the steep sides, where the
 * curvature is quite different. Test: seed 596674 of transformed_problems.py.
 */
static double
probe_length_along_column(const p2pi_curvature_probes *self, size_t j)
{
    const double longest = longest_move(self);
    double length;
    double reach = 0, size = 0;

    for (size_t k = 0; k < self->dim; k++) {
        reach = p2pi_fmax(reach, fabs(self->face.basis[k * self->dim + j]) / self->t[k]);
        size = p2pi_fmax(size, fabs(x_at(self, k)) / self->t[k]);
    }
    length = fmax(self->length, fmin(shortest_probe(self) / reach, short_share(self) * self->extent));
    /* Near x = 0, the probes must still rise above the noise. */
    const double shift = fmax(BASE_SHIFT_MAX * size, self->length);

    for (size_t k = 0; k < self->dim; k++) {
        const double allowed = p2pi_fmin(longest, longest_feasible_move(self, k, shift));

        if (allowed > 0)
            length = p2pi_fmin(length, allowed / fabs(self->face.basis[k * self->dim + j]));
    }
    return length;
}

/*
 * Returns |R (x - origin)| + |t g|. The gradient counts because its errors, as with finite differences, do not vanish
 * with the move. Test: test_a_line_is_fitted_to_unix_milliseconds.
 */
static double
preconditioned_extent(p2pi_curvature_probes *self)
{
    double move = 0;

    for (size_t i = 0; i < self->dim; i++) {
        double z_i = 0;

        for (size_t k = i; k < self->dim; k++)
            z_i += p2pi_precond_factor(&self->precond, i, k) * (x_at(self, k) - self->precond.origin[k]);
        move = hypot(move, z_i);
        self->work.change[i] = g_at(self, i) * self->t[i];
    }
    return move + p2p_vec_norm2(view(self->dim, self->work.change));
}

/* Choose a base point far enough from the bounds for all Hessian probes. */
static void
begin_hessian(p2pi_curvature_probes *self)
{
    /* Floats need the long probes where a loss saturates. Test: test_separable_data_end_promptly. */
    self->extent = self->problem->type == P2P_F32 ? INFINITY : preconditioned_extent(self);
    p2p_vec_zero(vec(self->dim, self->work.change));
    for (size_t j = 0; j < self->dim; j++) {
        const double length = probe_length_along_column(self, j);

        for (size_t k = 0; k < self->dim; k++)
            self->work.change[k] =
                p2pi_fmax(self->work.change[k], length * fabs(self->face.basis[k * self->dim + j]));
        p2pi_keep_alive();
    }
    for (size_t k = 0; k < self->dim; k++)
        set_base(self, k, self->work.change[k]);
    begin_at_base(self, HESSIAN);
}

/* Add one column of T'H T to the sums. Each off-diagonal entry is the mean of two measurements. */
static void
take_for_hessian(p2pi_curvature_probes *self, p2p_view g)
{
    const size_t j = self->probe - 1;
    const double length = probe_length_along_column(self, j);

    for (size_t k = 0; k < self->dim; k++)
        self->work.change[k] = half_width(self, k) > 0 ? (p2pi_vector_entry(g, k) - self->at_base[k]) / length : 0;
    p2pi_active_face_pull(&self->face, self->work.change, self->pulled);
    for (size_t i = 0; i < self->dim; i++) {
        const size_t at = i < j ? p2pi_triangle_at(self->dim, i, j) : p2pi_triangle_at(self->dim, j, i);

        if (fabs(self->pulled[i]) <= (double)P2PI_CURVATURE_MAX)
            self->sums.hessian[at] += (float)(i == j ? self->pulled[i] : self->pulled[i] / 2);
        else {
            self->sums.head.flags |= P2PI_NO_HESSIAN;
            self->failed_at = p2p_vec_norminf(self->x);
        }
    }
    if (self->probe++ == self->dim)
        self->stage = DONE;
}

/* ---- the line */

/* Add the slope of f_i at one point of the line, for the test of descent (backtracking.h). */
static void
take_for_line(p2pi_curvature_probes *self, p2p_view g)
{
    double slope = self->sums.head.slopes[self->probe];

    for (size_t k = 0; k < self->dim; k++)
        slope += p2pi_vector_entry(g, k) * (x_at(self, k) - self->precond.origin[k]);
    self->sums.head.slopes[self->probe] = slope;
    if (++self->probe < P2PI_LINE_PROBES)
        return;
    if (p2pi_curvature_has_hessian(&self->sums))
        begin_hessian(self);
    else if (self->flat != NULL)
        begin_stage(self, FLAT);
    else
        begin_sketch_or_end(self);
}

/* ---- the flat directions */

static void
take_for_flat(p2pi_curvature_probes *self, p2p_view g)
{
    for (size_t k = 0; k < self->dim; k++)
        self->work.change[k] = p2pi_vector_entry(g, k) - g_at(self, k);
    p2pi_flat_directions_take(self->flat, self->probe, vec(self->dim, self->work.change), &self->sums);
    if (++self->probe == self->flat->basis.head->count)
        begin_sketch_or_end(self);
}

/* ---- the sequence */

void
p2pi_curvature_probes_begin(p2pi_curvature_probes *self, const p2pi_precond *precond, p2p_view x, p2p_view g)
{
    self->precond = *precond;
    self->sketch = NULL;
    self->flat = NULL;
    self->has_long_pass = precond->head->asks_long_probes;
    self->centres = p2pi_precond_centres(precond->head, self->problem);
    self->has_offsets = p2pi_regulariser_of(self->problem, precond).centres != NULL;
    self->longer = 1;
    memset(self->sums.bends, 0, sizeof self->sums.bends);
    self->x = x;
    self->g = g;
    self->precision = p2p_dtype_epsilon(self->problem->type);
    self->sums.head = (p2pi_curvature_head){ .cycle = precond->head->cycle };
    self->sums.head.flags = precond->head->asks_hessian ? P2PI_WITH_HESSIAN : 0;
    begin_stage(self, PRECISION);
    /* The scales are merged by their minimum, so they start at the largest value that a node can report. */
    for (size_t k = 0; k < self->dim; k++)
        self->sums.scales[k] = P2PI_UNUSED + P2PI_SCALE_MAX;
    if (!p2pi_curvature_has_hessian(&self->sums))
        return;
    memset(self->sums.hessian, 0, p2pi_triangle(self->dim) * sizeof(float));
    /* With no held entries and no damping, the basis is simply R^-1. */
    p2pi_active_face_build(&self->face, precond, NULL, 0);
    for (size_t k = 0; k < self->dim; k++)
        self->t[k] = p2pi_scale_value(precond->scales[k]);
}

void
p2pi_curvature_probes_keep_scales(p2pi_curvature_probes *self, const p2pi_precond *precond)
{
    memcpy(self->sums.scales, precond->scales, self->dim * sizeof *precond->scales);
    self->sums.head.precision = self->precision;
    begin_stage(self, LINE);
}

void
p2pi_curvature_probes_add_sketch(p2pi_curvature_probes *self, p2pi_sketch_sums *sketch)
{
    self->sketch = sketch;
    sketch->reach = self->work.change;
    sketch->move = self->work.move;
}

void
p2pi_curvature_probes_add_flat(p2pi_curvature_probes *self, p2pi_flat_directions *flat)
{
    self->flat = flat;
}

/* Returns entry k of the next probe point, before clipping to the bounds. Only HESSIAN uses `length`. */
static double
entry_of_probe(const p2pi_curvature_probes *self, size_t k, double length)
{
    const double x_k = x_at(self, k);

    if (self->stage == PRECISION)
        return x_k * (1 + PRECISION_LENGTHS[self->probe] * p2pi_direction_entry(k, 0));
    if (self->stage == NOISE)
        return x_k * (1 + NOISE_ROUNDINGS * fmin(self->precision, FLT_EPSILON) * p2pi_direction_entry(k, 0));
    if (self->stage == LINE)
        return self->precond.origin[k] + (x_k - self->precond.origin[k]) * (double)self->probe / P2PI_LINE_PROBES;
    if (self->stage == FLAT)
        return x_k + self->flat->length *
                         p2pi_vector_entry(p2p_view_of(p2pi_nth(self->flat->basis.columns, self->probe)), k);
    if (self->probe == 0)
        return self->base[k];
    if (self->stage == SCALES || self->stage == SKETCH)
        return self->base[k] + self->work.move[k];
    return self->base[k] + length * self->face.basis[k * self->dim + self->probe - 1];
}

/* Clip finite doubles to the bounds of p2pi_limits_of, without looking these up for each entry. */
static void
clip_to_bounds(const p2pi_domain *domain, p2p_vec x)
{
    for (size_t i = 0; i < domain->count; i++) {
        const p2pi_domain_part part = domain->parts[i];
        const bool is_unbounded = isinf(part.limits.lower) && isinf(part.limits.upper);
        double *entries = (double *)x.data + part.offset;

        for (size_t k = 0; !is_unbounded && k < part.dim; k++)
            entries[k] = p2pi_clip(entries[k], part.limits.lower, part.limits.upper);
    }
    if (domain->lower != NULL)
        p2pi_prox_clip(domain->lower, domain->upper, x);
}

/* The vectorised form of most probes of a large problem. Returns false if the entries need individual treatment. */
static bool
add_move_to_base(const p2pi_curvature_probes *self, p2p_vec out)
{
    const bool has_move = (self->stage == SCALES || self->stage == SKETCH) && self->probe > 0;

    if (!has_move || out.type != P2P_F64)
        return false;
    p2p_vec_combine(out, 1, view(self->dim, self->base), 1, view(self->dim, self->work.move));
    if (p2p_vec_first_nonfinite(p2p_view_of(out)) < out.dim)
        return false;
    clip_to_bounds(&self->problem->domain, out);
    return true;
}

/*
 * PRECISION is skipped except for user-defined problems in doubles, since only they can be less precise than their
 * type.
 */
void
p2pi_curvature_probes_point(p2pi_curvature_probes *self, p2p_vec out)
{
    double length;

    if (self->stage == PRECISION && (self->problem->type == P2P_F32 || p2pi_problem_is_built_in(self->problem)))
        end_precision(self);
    if (self->stage == SCALES)
        draw_scaling_direction(self);
    if (self->stage == SKETCH)
        p2pi_sketch_sums_aim(self->sketch);
    length =
        self->stage == HESSIAN && self->probe > 0 ? probe_length_along_column(self, self->probe - 1) : self->length;
    if (add_move_to_base(self, out))
        return;
    for (size_t k = 0; k < self->dim; k++) {
        const p2pi_limits limits = p2pi_limits_of(self->problem, k);
        const double entry = entry_of_probe(self, k, length);

        p2pi_set_entry(out, k,
                       isfinite(entry) ? p2pi_fmin(p2pi_fmax(entry, limits.lower), limits.upper) : x_at(self, k));
    }
}

bool
p2pi_curvature_probes_take(p2pi_curvature_probes *self, p2p_view g)
{
    static void (*const takers[])(p2pi_curvature_probes *, p2p_view) = {
        [PRECISION] = take_for_precision, [SCALES] = take_for_scales,   [NOISE] = take_for_noise,
        [LINE] = take_for_line,           [HESSIAN] = take_for_hessian, [SKETCH] = take_for_sketch,
        [FLAT] = take_for_flat,
    };

    /* Probe 0 of SCALES, HESSIAN and SKETCH only supplies the gradient at the base, for the later differences. */
    if (self->probe == 0 && (self->stage == SCALES || self->stage >= HESSIAN)) {
        p2p_vec_convert(vec(self->dim, self->work.at_base), g);
        self->at_base = self->work.at_base;
        self->probe = 1;
    } else
        takers[self->stage](self, g);
    return self->stage != DONE;
}
