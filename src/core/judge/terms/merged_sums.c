/*
 * Writes, validates and merges the sums of a check (core/judge/interface/terms.h). Their details consist of these
 * parts, each of which is present only if the layout and the kind of check call for it:
 *
 *     budgets    of a coupled problem (core/problem/budget_sums.h)
 *     gradient   at an auxiliary point of the final check (proximal_finish.h, lbfgs_finish.h), whose sums have no vector
 *     trend      of the final check (gradient_trend.h). It may be NaN or infinite, like the next part
 *     samples    the moments or the profile that the final check has ordered (sgd_finish.h, sampled_residual.h)
 *     blocks     the sums for the residual, one p2pi_block_sums for each block of x (core/problem/residual.h)
 *     curvature  with its sketch (core/preconditioner/curvature/curvature_sums.h), or else the residual's scales
 *     jacobian   at an auxiliary point (core/preconditioner/jacobian/jacobian_sums.h)
 *     walks      likewise (core/judge/numerics/walk_test.h)
 *     changes    the probe sums of a variational inequality (core/preconditioner/vi/row_norm_probes.h)
 */
#include "core/judge/terms/evaluation_point.h"
#include "core/preconditioner/jacobian/jacobian_probes.h"

#include <math.h>
#include <string.h>

/* ---- the sum of the iterates */

bool
p2pi_terms_copy_iterate(p2pi_judge *self, const p2pi_check_facts *facts, const p2pi_round_outcome *round)
{
    self->facts = *facts;
    self->s->evidence = (p2pi_evidence){ 0 };
    return self->kind->copy_iterate(self, round);
}

bool
p2pi_terms_has_stepped(const p2pi_judge *self)
{
    return self->s->attempts.has_stepped != 0;
}

/* The sum keeps the highest precision that any site needs (check_rounding.c). */
void
p2pi_terms_add_iterates(p2pi_judge *self, p2p_view sum, uint32_t precision, bool has_stepped)
{
    self->s->attempts.has_stepped |= has_stepped;
    if (precision > self->s->request.precision)
        self->s->request.precision = precision;
    p2p_vec_axpy(self->sum, 1, sum);
}

void
p2pi_terms_round_iterates(p2pi_judge *self, const p2pi_check_facts *facts)
{
    self->facts = *facts;
    p2pi_check_round_sum(self, facts->contributors);
}

/* ---- the layout */

/* The offset of each part, which is that of the next one if it is absent. */
typedef struct {
    size_t gradient, trend, samples, blocks, curvature, jacobian, walks, changes, end;
} detail_parts;

static bool
has_changes(const p2pi_judge *self, const p2pi_terms_layout *layout)
{
    return !layout->is_auxiliary && p2pi_check_probes_vi(self, layout->measures);
}

static bool
has_blocks(const p2pi_judge *self, const p2pi_terms_layout *layout)
{
    return !layout->is_auxiliary && !p2pi_check_is_final(self) && !has_changes(self, layout);
}

static bool
has_curvature(const p2pi_judge *self, const p2pi_terms_layout *layout)
{
    return has_blocks(self, layout) && layout->measures;
}

static size_t
scales_in(const p2pi_judge *self, const p2pi_terms_layout *layout)
{
    return has_blocks(self, layout) && !layout->measures ? p2pi_check_sums_scales(&self->sums, &layout->evidence) : 0;
}

/* Returns the sums of an order, which consist of doubles. */
static p2p_vec
samples_of(const p2pi_judge *self, p2pi_sampling_order order)
{
    if (order.draws > 0 && self->samples.residual != NULL)
        return p2pi_sampled_residual_sums(self->samples.residual);
    if (order.draws == 0 || self->samples.moments == NULL)
        return (p2p_vec){ 0 };
    if (order.is_profile)
        return (p2p_vec){ &self->samples.profile->sums, sizeof(p2pi_profile_sums) / sizeof(double), P2P_F64 };
    return (p2p_vec){ self->samples.moments->sums, p2pi_moments_bytes(self->samples.moments) / sizeof(double),
                      P2P_F64 };
}

static detail_parts
parts_of(const p2pi_judge *self, const p2pi_terms_layout *layout)
{
    const size_t blocks = has_blocks(self, layout) ? p2pi_residual_blocks(self->problem) : 0;
    const bool has_gradient = p2pi_check_sums_all_rows(self) && layout->is_auxiliary && layout->sampling.draws == 0;
    detail_parts at = { .gradient = self->local.prices.dim * sizeof *self->local.budgets };

    at.trend = at.gradient + (has_gradient ? p2pi_judge_vector_bytes(self) : 0);
    at.samples = at.trend + (layout->has_trend ? p2pi_trend_bytes(self->dim) : 0);
    at.blocks = at.samples + samples_of(self, layout->sampling).dim * sizeof(double);
    at.curvature = at.blocks + blocks * sizeof(p2pi_block_sums);
    at.jacobian = at.curvature + scales_in(self, layout) * sizeof(p2pi_entry_scale);
    if (has_curvature(self, layout))
        at.jacobian += p2pi_curvature_bytes(self->dim, layout->has_hessian) + layout->sketch_bytes;
    at.walks = at.jacobian + layout->jacobian_bytes;
    at.changes = at.walks + layout->walk_bytes;
    at.end = at.changes + (has_changes(self, layout) ? p2pi_row_norm_sums_bytes(self->dim) : 0);
    return at;
}

size_t
p2pi_terms_detail_bytes(const p2pi_judge *self, const p2pi_terms_layout *layout)
{
    return parts_of(self, layout).end;
}

/* A point of a test asks only for a gradient, so it needs no consent to second-order information. */
static bool
allows_auxiliary(const p2pi_judge *self, uint32_t budget, uint32_t jacobian_bytes)
{
    const bool has_tests =
        self->sums.probes != NULL || p2pi_check_sums_all_rows(self) || p2pi_check_allows_walks(self);
    const bool has_krylov_attempts = self->vi != NULL && p2pi_check_may_use(self, P2PI_SECOND_ORDER);
    const bool is_probe = (has_tests || has_krylov_attempts) && budget == 0 && jacobian_bytes == 0;
    const bool fits = budget <= P2PI_BUDGET_MAX && jacobian_bytes <= p2pi_jacobian_bytes_max(self->dim);

    return fits && (is_probe || p2pi_terms_allow_jacobian(self));
}

static bool
allows_walk(const p2pi_judge *self, const p2pi_point_request *request, const p2pi_terms_layout *layout)
{
    const bool is_plain = request->is_auxiliary && !request->is_trip && request->budget == 0;

    return is_plain && p2pi_check_allows_walks(self) && p2pi_walk_order_is_valid(request->walk, self->dim) &&
           layout->walk_bytes <= p2pi_walk_sums_bytes(self->dim, P2PI_WALK_FAN);
}

/* A variance needs two draws, and the end of a profile is no point to score. */
static bool
allows_samples(const p2pi_judge *self, const p2pi_point_request *request)
{
    const p2pi_sampling_order order = request->sampling;
    const bool is_plain = request->budget == 0 && request->walk.stage == P2PI_NO_WALK && !request->is_trip;

    if (self->samples.residual != NULL)
        return is_plain && !request->is_auxiliary && !order.is_profile && order.draws == P2PI_RESIDUAL_DRAWS;
    if (self->samples.moments == NULL || order.draws > P2PI_DRAWS_MAX || !is_plain)
        return false;
    return order.is_profile ? request->is_auxiliary : order.draws >= 2;
}

bool
p2pi_terms_allow(const p2pi_judge *self, const p2pi_point_request *request, const p2pi_terms_layout *layout)
{
    const bool has_grid = request->spacing >= 0 && isfinite(request->spacing);
    const size_t rank_max = p2pi_check_sketch_rank_max(self);

    if ((request->measures && self->precond.dim == 0) || (layout->has_trend && self->samples.trend == NULL))
        return false;
    if ((request->rests || request->is_trip) && !p2pi_terms_allow_trips(self))
        return false;
    if (request->is_trip && !(request->is_auxiliary && request->budget == 0 && has_grid))
        return false;
    if ((request->walk.stage != P2PI_NO_WALK || layout->walk_bytes > 0) && !allows_walk(self, request, layout))
        return false;
    if (request->order.rank > rank_max ||
        layout->sketch_bytes > (rank_max > 0 ? p2pi_sketch_bytes_max(self->dim) : 0))
        return false;
    if (request->sampling.draws > 0)
        return allows_samples(self, request) && layout->jacobian_bytes == 0;
    return !request->is_auxiliary || allows_auxiliary(self, request->budget, layout->jacobian_bytes);
}

/* ---- writing */

p2pi_terms_layout
p2pi_terms_describe(const p2pi_judge *self)
{
    const p2pi_point_request *request = &self->s->request;
    p2pi_terms_layout layout = { .is_auxiliary = request->is_auxiliary,
                                 .measures = request->measures && !request->is_auxiliary,
                                 .sampling = request->sampling,
                                 .evidence = self->s->evidence };

    layout.has_trend = self->samples.trend != NULL && p2pi_trend_sums(self->samples.trend) != NULL;
    if (has_curvature(self, &layout))
        layout.has_hessian = p2pi_curvature_has_hessian(p2pi_curvature_probes_sums(self->sums.probes));
    if (self->sums.jacobian != NULL)
        layout.jacobian_bytes = (uint32_t)p2pi_jacobian_sums_write(&self->sums.jacobian->sums, NULL);
    if (self->sums.walker != NULL)
        layout.walk_bytes = (uint32_t)p2pi_walk_sums_write(self->walker->sums, NULL);
    if (self->is_sketching)
        layout.sketch_bytes = (uint32_t)p2pi_sketch_sums_encode(self->sketches);
    return layout;
}

void
p2pi_terms_write_details(const p2pi_judge *self, const p2pi_terms_layout *layout, uint8_t *out)
{
    const detail_parts at = parts_of(self, layout);

    if (at.gradient > 0)
        memcpy(out, self->local.budgets, at.gradient);
    memcpy(out + at.gradient, self->sum.data, at.trend - at.gradient);
    if (layout->has_trend)
        memcpy(out + at.trend, p2pi_trend_sums(self->samples.trend), at.samples - at.trend);
    if (at.blocks > at.samples)
        memcpy(out + at.samples, samples_of(self, layout->sampling).data, at.blocks - at.samples);
    memcpy(out + at.blocks, self->sums.blocks, at.curvature - at.blocks);
    if (!has_curvature(self, layout))
        memcpy(out + at.curvature, self->sums.scales, at.jacobian - at.curvature);
    else {
        p2pi_curvature_write(p2pi_curvature_probes_sums(self->sums.probes), out + at.curvature);
        if (layout->sketch_bytes > 0)
            memcpy(out + at.jacobian - layout->sketch_bytes, self->sketches->bytes, layout->sketch_bytes);
    }
    if (layout->jacobian_bytes > 0)
        p2pi_jacobian_sums_write(&self->sums.jacobian->sums, out + at.jacobian);
    if (layout->walk_bytes > 0)
        p2pi_walk_sums_write(self->walker->sums, out + at.walks);
    if (has_changes(self, layout))
        memcpy(out + at.changes, self->vi->probes.sums, at.end - at.changes);
}

/* ---- merging */

static p2pi_block_sums
block_in(const uint8_t *blocks, size_t block)
{
    p2pi_block_sums sums;

    memcpy(&sums, blocks + block * sizeof sums, sizeof sums);
    return sums;
}

/* NaN fails each test. */
bool
p2pi_terms_are_valid(const p2pi_judge *self, const p2pi_terms_layout *layout, const uint8_t *details)
{
    const detail_parts at = parts_of(self, layout);

    if (has_changes(self, layout) && !p2pi_row_norm_sums_are_valid(details + at.changes, self->dim))
        return false;
    for (size_t b = 0; has_blocks(self, layout) && b < p2pi_residual_blocks(self->problem); b++)
        if (!(block_in(details + at.blocks, b).gradient >= 0 && block_in(details + at.blocks, b).change >= 0))
            return false;
    if (has_curvature(self, layout) &&
        !p2pi_curvature_is_valid(details + at.curvature, self->dim, layout->has_hessian))
        return false;
    return p2pi_evidence_is_valid(&layout->evidence);
}

/* Add the block sums, and merge the per-entry scales that follow them by taking the maximum. */
static void
add_blocks(p2pi_judge *self, const uint8_t *blocks, const uint8_t *scales, size_t count)
{
    for (size_t k = 0; k < count; k++) {
        p2pi_entry_scale scale;

        memcpy(&scale, scales + k * sizeof scale, sizeof scale);
        if (scale > self->sums.scales[k])
            self->sums.scales[k] = scale;
    }
    for (size_t b = 0; b < p2pi_residual_blocks(self->problem); b++) {
        self->sums.blocks[b].gradient += block_in(blocks, b).gradient;
        self->sums.blocks[b].change += block_in(blocks, b).change;
    }
}

/* The sum becomes unusable if the other lacks the curvature. Returns false if it used another preconditioner. */
static bool
add_curvature(p2pi_judge *self, const p2pi_terms_layout *layout, const uint8_t *curvature, const uint8_t *end)
{
    p2pi_curvature_sums *sums = p2pi_curvature_probes_sums(self->sums.probes);
    const bool agrees = !layout->measures || p2pi_curvature_add(sums, curvature);

    if (!layout->measures)
        sums->head.flags |= P2PI_OTHER_PRECOND;
    if (self->is_sketching)
        p2pi_sketch_sums_add(self->sketches, end - layout->sketch_bytes, layout->sketch_bytes);
    return agrees;
}

/* Samples of another order are left out, and the root then misses their sites. */
void
p2pi_check_add_samples(p2pi_judge *self, const p2pi_terms_layout *layout, const uint8_t *details)
{
    const p2pi_sampling_order order = self->s->request.sampling;
    const detail_parts at = parts_of(self, layout);
    const p2p_vec sums = samples_of(self, order);

    if (layout->has_trend)
        p2pi_trend_add(self->samples.trend, details + at.trend);
    if (layout->sampling.draws != order.draws || layout->sampling.is_profile != order.is_profile)
        return;
    for (size_t k = 0; k < sums.dim; k++) {
        double term;

        memcpy(&term, details + at.samples + k * sizeof term, sizeof term);
        ((double *)sums.data)[k] += term;
    }
}

bool
p2pi_terms_add(p2pi_judge *self, const p2pi_terms_layout *layout, p2p_view sum, const uint8_t *details)
{
    const detail_parts at = parts_of(self, layout);

    p2p_vec_axpy(self->sum, 1, sum);
    p2pi_evidence_add(self->problem, &self->s->evidence, &layout->evidence, p2p_view_of(self->sum));
    if (at.gradient > 0)
        p2pi_budget_sums_add(self->local.budgets, self->local.prices.dim, details);
    if (self->sums.jacobian != NULL)
        p2pi_jacobian_sums_add(&self->sums.jacobian->sums, details + at.jacobian, layout->jacobian_bytes);
    if (self->sums.walker != NULL)
        return p2pi_walk_sums_add(self->walker->sums, details + at.walks, layout->walk_bytes);
    if (has_changes(self, layout))
        return p2pi_row_norm_sums_add(self->vi->probes.sums, details + at.changes, self->dim);
    if (!has_blocks(self, layout))
        return true;
    add_blocks(self, details + at.blocks, details + at.curvature, scales_in(self, layout));
    return !self->s->request.measures || self->vi != NULL ||
           add_curvature(self, layout, details + at.curvature, details + at.jacobian);
}
