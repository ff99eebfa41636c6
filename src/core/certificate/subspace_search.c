/*
 * Grows a subspace in which the excess loss f(x) - min f of a large model x can be estimated, like a block Krylov
 * method (subspace_search.h). In each "level", every site proposes one direction: its preconditioned gradient at a
 * common trial point. The next trial point is the optimum, within the subspace, of the "decisive" set of sites, which
 * is the one with the largest error.
 */
#include "core/certificate/subspace_search.h"

#include "core/base/numeric/double_vectors.h"
#include "core/base/numeric/hessian_free.h"
#include "core/certificate/hessian_factor.h"
#include "core/certificate/saddle_search.h"
#include "core/certificate/subsets.h"
#include "core/certificate/subspace.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

/* ---- constants, chosen empirically */

/* The subspace is large enough once a level changes the decisive excess loss by less than this share. */
static const double SETTLED = 0.05;
/*
 * A direction with the relative curvature c can hold most of the error, yet only sqrt(c) of the gradient. A site's own
 * Newton step therefore continues until its relative residual is this share of the square root of the machine epsilon.
 * Test: test_a_column_in_small_units_hides_no_error.
 */
static const double NEWTON_RESIDUAL = 0.1;
/* A warm start hardly moves, so the scale of x is at least this share of its norm. */
static const double SCALE_MIN = 1e-3;
/* A direction is very flat if it has less than this share of the curvature along the gradient. */
static const double FLAT_RATIO = 1e-7;
/* A long probe has this share of the scale of x. On a quadratic loss, it changes a curvature by less than this share. */
static const double LONG_PROBE = 0.1, QUADRATIC_ERROR = 1e-3;

typedef enum { SHORT_PROBES, LONG_PROBES, ONLY_SHORT_PROBES } probe_kind;

typedef struct {
    p2pi_site_mask omitted; /* including the sites without statistics */
    double error;
} set_error;

struct p2pi_subspace_search {
    const p2pi_all_stats *all;
    p2p_view x;
    p2pi_direction_precond precond;
    size_t levels;  /* reviewed for the current certificate */
    double excess;  /* of the decisive set at the last of them */
    p2p_vec vector; /* a point or a direction, in the type of x */
    double *work;   /* for `newton`, `saddle`, or preconditioning */
    double scale;   /* of x */
    probe_kind probes;
    double first_curvature; /* along the gradient, as a short probe has measured it */
    size_t gradients;       /* used by `newton`, including its restarts */
    p2pi_hessian_free newton;
    bool is_solving; /* the next gradient belongs to `newton` */
    p2pi_saddle_search saddle;
    bool is_seeking_saddle;

    set_error *earlier; /* the sets that omit up to f sites, at the level before the last possible one */
    size_t earlier_count, earlier_columns;
};

p2pi_subspace_search *
p2pi_subspace_search_new(const p2pi_all_stats *all, p2p_view x, p2pi_direction_precond precond, p2pi_arena *arena)
{
    p2pi_subspace_search *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL)
        return NULL;
    *self = (p2pi_subspace_search){ .all = all, .x = x, .precond = precond };
    self->vector = (p2p_vec){ p2pi_arena_array(arena, x.dim, p2p_dtype_size(x.type)), x.dim, x.type };
    static_assert((int)P2PI_SADDLE_SEARCH_VECTORS <= (int)P2PI_HESSIAN_FREE_VECTORS);
    self->work = p2pi_arena_array(arena, P2PI_HESSIAN_FREE_VECTORS * x.dim, sizeof(double));
    self->earlier = p2pi_arena_array(arena, (size_t)p2pi_subsets_count(all->sites, all->f), sizeof *self->earlier);
    return p2pi_arena_status(arena) == P2P_OK ? self : NULL;
}

/* ---- the levels */

static size_t
count_columns(const p2pi_subspace_search *self)
{
    return self->all->subspace->reduced.dim;
}

void
p2pi_subspace_search_reset(p2pi_subspace_search *self)
{
    self->all->subspace->reduced.dim = 0;
    self->all->subspace->margin = 0;
    self->levels = self->earlier_count = 0;
    self->excess = self->saddle.gain = 0;
}

void
p2pi_subspace_search_begin(p2pi_subspace_search *self, p2p_view start)
{
    self->scale = fmax(p2p_vec_distance(self->x, start), SCALE_MIN * p2p_vec_norm2(self->x));
    self->gradients = 0;
    self->is_solving = self->is_seeking_saddle = false;
    p2p_vec_copy(self->vector, self->x);
}

static set_error
error_record(const p2pi_all_stats *all, const p2pi_site_subset *set)
{
    return (set_error){ set->omitted | p2pi_missing_sites(all), set->error };
}

/* Save the errors of the sets, so that extrapolate can compare the last level with them. */
static p2p_status
remember_level(p2pi_subspace_search *self)
{
    __attribute__((cleanup(p2pi_subsets_clear))) p2pi_subsets subsets = { 0 };

    P2P_TRY(p2pi_subsets_evaluate(&subsets, self->all, NULL, self->all->f, true));
    for (size_t k = 0; k < subsets.count; k++)
        self->earlier[k] = error_record(self->all, &subsets.sets[k]);
    self->earlier_count = subsets.count;
    self->earlier_columns = count_columns(self);
    return P2P_OK;
}

/*
 * Set the margin of an estimate that has not settled, by extrapolating the last level's growth linearly to twice the
 * columns. The set with the least growth counts, or forged statistics could deny a good model its certificate.
 */
static p2p_status
extrapolate(p2pi_subspace_search *self)
{
    __attribute__((cleanup(p2pi_subsets_clear))) p2pi_subsets subsets = { 0 };
    const size_t columns = count_columns(self), further = MIN(columns, self->x.dim - columns);
    double growth = NAN;

    P2P_TRY(p2pi_subsets_evaluate(&subsets, self->all, NULL, self->all->f, true));
    for (size_t k = 0; k < subsets.count; k++) {
        const set_error now = error_record(self->all, &subsets.sets[k]);

        for (const set_error *then = self->earlier; then < self->earlier + self->earlier_count; then++)
            if (then->omitted == now.omitted)
                growth = fmin(growth, 1 - then->error / now.error);
    }
    if (growth > 0 && columns > self->earlier_columns)
        self->all->subspace->margin = growth * (double)further / (double)(columns - self->earlier_columns);
    return P2P_OK;
}

p2p_status
p2pi_subspace_search_deepen(p2pi_subspace_search *self, const bool *is_covered, bool *has_begun)
{
    __attribute__((cleanup(p2pi_subsets_clear))) p2pi_subsets subsets = { 0 };

    *has_begun = false;
    if (count_columns(self) == P2PI_SMALL_DIM_MAX) /* an incomplete level cannot show that the estimate has settled */
        return extrapolate(self);
    P2P_TRY(p2pi_subsets_evaluate(&subsets, self->all, is_covered, self->all->f, true));
    const p2pi_site_subset *worst = subsets.sets;

    for (const p2pi_site_subset *set = subsets.sets; set < subsets.sets + subsets.count; set++)
        if (set->error > worst->error)
            worst = set;
    if (!(fabs(worst->fit.excess - self->excess) > SETTLED * worst->fit.excess))
        return P2P_OK;
    if (++self->levels == P2PI_SUBSPACE_LEVELS_MAX)
        return extrapolate(self);
    if (self->levels + 1 == P2PI_SUBSPACE_LEVELS_MAX || count_columns(self) + self->all->sites >= P2PI_SMALL_DIM_MAX)
        P2P_TRY(remember_level(self));
    *has_begun = true;
    self->excess = worst->fit.excess;
    p2p_vec_copy(self->vector, self->x);
    p2pi_subspace_move(self->all->subspace, worst->step, self->vector);
    return P2P_OK;
}

/* The first column is x or, if that is 0, the first axis. */
static p2p_status
begin_basis(p2pi_subspace_search *self)
{
    P2P_TRY(p2pi_subspace_add(self->all->subspace, self->x));
    if (count_columns(self) > 0)
        return P2P_OK;
    p2p_vec_zero(self->vector);
    p2p_vec_set(self->vector, 0, 1);
    return p2pi_subspace_add(self->all->subspace, p2p_view_of(self->vector));
}

p2p_status
p2pi_subspace_search_accept(p2pi_subspace_search *self, const void *direction)
{
    if (count_columns(self) == 0)
        P2P_TRY(begin_basis(self));
    if (direction == NULL)
        return P2P_OK;
    memcpy(self->vector.data, direction, self->x.dim * p2p_dtype_size(self->x.type));
    return p2pi_subspace_add(self->all->subspace, p2p_view_of(self->vector));
}

/* ---- this site's proposal */

p2p_view
p2pi_subspace_search_point(const p2pi_subspace_search *self)
{
    return p2p_view_of(self->vector);
}

/* g = W'W g for each class. `work` holds two vectors of the preconditioner's width. */
static void
apply_columns(const p2pi_column_precond *columns, double *g, double *work)
{
    const size_t n = p2pi_column_precond_width(columns);
    double *piece = work, *sum = work + n;

    for (size_t c = 0; c < columns->classes; c++) {
        for (size_t k = 0; k < n; k++)
            piece[k] = g[p2pi_column_precond_entry(columns, c, k)];
        p2p_vec_zero(vec(n, sum));
        for (const double *row = columns->whitener; row < columns->whitener + n * n; row += n)
            p2p_vec_axpy(vec(n, sum), dot(n, row, piece), view(n, row));
        for (size_t k = 0; k < n; k++)
            g[p2pi_column_precond_entry(columns, c, k)] = sum[k];
    }
}

/* g = C S S C' g. Test: test_a_robust_model_learns_many_raw_columns. */
static void
apply_scales(const p2pi_scales *scales, p2p_vec g)
{
    p2pi_scales_pull(scales, g);
    for (size_t k = 0; k < g.dim; k++)
        ((double *)g.data)[k] *= p2pi_scales_factor(scales, k);
    p2pi_scales_uncentre(scales, g);
}

static p2p_view
propose_gradient(p2pi_subspace_search *self, p2p_view g)
{
    p2p_vec_convert(vec(g.dim, self->work), g);
    if (self->precond.factor != NULL) {
        p2pi_factor_solve_transposed(g.dim, self->precond.factor, self->work);
        p2pi_factor_solve(g.dim, self->precond.factor, self->work);
    } else if (self->precond.columns != NULL)
        apply_columns(self->precond.columns, self->work, self->work + g.dim);
    else if (self->precond.scales != NULL)
        apply_scales(self->precond.scales, vec(g.dim, self->work));
    p2pi_assign(self->vector, vec(g.dim, self->work));
    return p2p_view_of(self->vector);
}

static void
begin_newton_step(p2pi_subspace_search *self, p2p_view g, probe_kind probes)
{
    const double share = probes == LONG_PROBES ? LONG_PROBE : cbrt(p2p_dtype_epsilon(self->x.type));

    self->probes = probes;
    self->newton = p2pi_hessian_free_begin(self->x, g, g, share * self->scale, self->work);
}

/*
 * Take a step of the conjugate gradients, and return false if they cannot continue. Rounding errors hide a very flat
 * direction from short probes, so they start again with long ones if they meet such a direction. If the first long
 * probe contradicts the first short one, the loss is not quadratic, and they return to short ones.
 * Test: test_several_very_flat_directions_hide_no_error.
 */
static bool
step_or_restart(p2pi_subspace_search *self, p2p_view g)
{
    p2pi_hessian_free *newton = &self->newton;
    const bool is_first = newton->steps == 0, is_curved = g.data != NULL && p2pi_hessian_free_step(newton, g);
    const double ratio = is_curved ? newton->curvature / self->first_curvature : 0;

    if (self->probes == SHORT_PROBES && is_first)
        self->first_curvature = newton->curvature;
    else if (self->probes == SHORT_PROBES && g.data != NULL && ratio < FLAT_RATIO) {
        begin_newton_step(self, p2p_view_of(newton->g), LONG_PROBES);
        return true;
    } else if (self->probes == LONG_PROBES && is_first && fabs(ratio - 1) > QUADRATIC_ERROR) {
        begin_newton_step(self, p2p_view_of(newton->g), ONLY_SHORT_PROBES);
        return true;
    }
    return is_curved;
}

/* Advance the conjugate gradients for H s = g by one gradient. Returns s, or no data while they continue. */
static p2p_view
propose_newton_step(p2pi_subspace_search *self, p2p_view g)
{
    p2pi_hessian_free *newton = &self->newton;
    const double residual_max = NEWTON_RESIDUAL * sqrt(p2p_dtype_epsilon(self->x.type));
    bool may_continue = true;

    if (self->is_solving)
        may_continue = step_or_restart(self, g);
    else
        begin_newton_step(self, g, SHORT_PROBES);
    self->is_solving = may_continue && self->gradients++ < P2PI_SUBSPACE_NEWTON_STEPS_MAX &&
                       p2pi_hessian_free_residual(newton) > residual_max;
    if (self->is_solving) {
        p2pi_hessian_free_point(newton, self->vector);
        return (p2p_view){ 0 };
    }
    p2pi_assign(self->vector, newton->steps > 0 ? newton->solution : newton->g);
    return p2p_view_of(self->vector);
}

/*
 * Returns true if the run has a preconditioner other than a multiple of the identity. The identity of an easy problem
 * does not count, because it reflects only the curvature at the initial point.
 */
static bool
has_precond(const p2pi_subspace_search *self)
{
    const double *factor = self->precond.factor;
    const size_t dim = self->x.dim;

    if (factor == NULL)
        return self->precond.columns != NULL;
    for (size_t i = 0; i < dim; i++)
        for (size_t k = i; k < dim; k++)
            if (factor[p2pi_triangle_at(dim, i, k)] != (k == i ? factor[0] : 0))
                return true;
    return false;
}

/*
 * Plain gradients miss the flat directions, which hold most of the spread. Without a preconditioner, a site's first
 * proposal is therefore its own Newton step.
 */
static p2p_view
propose_descent(p2pi_subspace_search *self, p2p_view g)
{
    return count_columns(self) > 0 || has_precond(self) ? propose_gradient(self, g) : propose_newton_step(self, g);
}

/* The search for a saddle point precedes the first proposal. */
static p2p_view
seek_saddle(p2pi_subspace_search *self, p2p_view g)
{
    p2pi_saddle_search *saddle = &self->saddle;
    const double length = cbrt(p2p_dtype_epsilon(self->x.type)) * (self->scale > 0 ? self->scale : 1);

    if (self->is_seeking_saddle)
        self->is_seeking_saddle = g.data != NULL && p2pi_saddle_search_step(saddle, g);
    else
        self->is_seeking_saddle = p2pi_saddle_search_begin(saddle, self->x, g, length, self->work);
    if (self->is_seeking_saddle) {
        p2pi_saddle_search_point(saddle, self->vector);
        return (p2p_view){ 0 };
    }
    p2pi_assign(self->vector, saddle->g);
    return propose_descent(self, p2p_view_of(self->vector));
}

double
p2pi_subspace_search_saddle_gain(const p2pi_subspace_search *self)
{
    return self->saddle.gain;
}

/* If the evaluation has failed (g.data is NULL), a search ends early, and any other proposal is empty. */
p2p_view
p2pi_subspace_search_propose(p2pi_subspace_search *self, p2p_view g)
{
    if (self->is_solving)
        return propose_newton_step(self, g);
    if (g.data == NULL && !self->is_seeking_saddle)
        return (p2p_view){ self->vector.data, 0, self->x.type };
    const bool may_be_saddle = count_columns(self) == 0 && p2pi_is_relative_to_spread(self->all->shape);

    return may_be_saddle ? seek_saddle(self, g) : propose_descent(self, g);
}
