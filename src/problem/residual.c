#include "problem/residual.h"

#include <float.h>
#include <math.h>

static const double probe_length = 1e-3;

typedef struct {
    double game,
        minimum;     /* goals. The error of a minimisation is often 1000 times its residual, and falls steadily */
    double vanished; /* a block below this share of its largest size tends to 0 */
    double roundoff;
} precision;

static const precision *
precision_of(const p2p_problem *problem)
{
    static const precision f32 = { 1e-5, 1e-5, 1e-5, FLT_EPSILON / 2 }, f64 = { 1e-6, 1e-9, 1e-9, DBL_EPSILON / 2 };

    return problem->type == P2P_F32 ? &f32 : &f64;
}

double
p2pi_residual_goal(const p2p_problem *problem)
{
    return problem->flags & P2P_PROBLEM_GAME ? precision_of(problem)->game : precision_of(problem)->minimum;
}

/* ---- blocks */

size_t
p2pi_residual_blocks(const p2p_problem *problem)
{
    const p2pi_domain *domain = &problem->domain;

    if (problem->user.prox != NULL || (domain->count == 1 && !p2pi_prox_is_separable(&domain->parts[0].prox)))
        return 1;
    return problem->layer_count;
}

static size_t
offset_of(const p2p_problem *problem, size_t block)
{
    return block < p2pi_residual_blocks(problem) ? problem->layers[block].offset : problem->dim;
}

static p2p_view
block_of(const p2p_problem *problem, size_t block, p2p_view v)
{
    const size_t from = offset_of(problem, block);

    return (p2p_view){ (const char *)v.data + from * p2p_dtype_size(v.type), offset_of(problem, block + 1) - from,
                       v.type };
}

static p2p_vec
writable_block_of(const p2p_problem *problem, size_t block, p2p_vec v)
{
    const p2p_view part = block_of(problem, block, p2p_view_of(v));

    return (p2p_vec){ (void *)part.data, part.dim, part.type };
}

/* ---- the probe */

/* Relative to its own size, a block that tends to 0 never converges. It therefore keeps a part of a reference size. */
static double
unless_vanished(const precision *p, double size, double reference)
{
    return size > p->vanished * reference ? size : p->vanished / p->game * reference;
}

static void
update_size(const precision *p, p2p_view x, p2pi_block_size *s)
{
    const double size = p2p_vec_norm2(x) / sqrt((double)x.dim);

    s->largest = fmax(s->largest, size);
    s->size = unless_vanished(p, size, s->largest);
}

p2p_status
p2pi_residual_probe(p2p_problem *problem, p2p_view x, p2pi_block_size *sizes, p2p_vec y)
{
    for (size_t b = 0; b < p2pi_residual_blocks(problem); b++) {
        update_size(precision_of(problem), block_of(problem, b, x), &sizes[b]);
        for (size_t k = offset_of(problem, b), end = offset_of(problem, b + 1); k < end; k++) {
            const double s = (k % 2 ? -1 : 1) * (1 + sin((double)k * (double)k) / 2);

            p2p_vec_set(y, k, p2p_vec_get(x, k) + probe_length * sizes[b].size * s);
        }
    }
    return p2p_problem_prox(problem, FLT_MIN, y);
}

void
p2pi_residual_add(const p2p_problem *problem, p2p_view at_x, p2p_view at_probe, p2pi_block_sums *sums)
{
    for (size_t b = 0; b < p2pi_residual_blocks(problem); b++) {
        const double change = pow(p2p_vec_distance(block_of(problem, b, at_x), block_of(problem, b, at_probe)), 2);

        sums[b].gradient += pow(p2p_vec_norm2(block_of(problem, b, at_x)), 2);
        sums[b].change += isfinite(change) ? change : 0;
    }
}

/* ---- the residual */

/* Returns G. Its lower limit keeps the rounding errors of the F_i well below the goal. */
static double
slope_of(const p2p_problem *problem, const p2pi_block_sums *sums, double terms)
{
    const double gradient = sqrt(sums->gradient / terms), slope = sqrt(sums->change / terms) / probe_length;
    const double least = 64 * precision_of(problem)->roundoff / p2pi_residual_goal(problem) * gradient;

    return slope > 0 ? fmax(slope, least) : gradient;
}

/* A block that has always been 0 takes its units from the other blocks. product: their largest X G. */
static double
size_of(double size, double slope, double product)
{
    return size > 0 || slope == 0 ? size : product / slope;
}

/* If F is 0 in a block, only a regulariser can move it. If x is 0, every step size shows whether it moves. */
static double
step_of(double size, double slope)
{
    if (slope == 0)
        return 1e30;
    return size > 0 ? size / slope : 1;
}

static p2p_status
apply_prox(p2p_problem *problem, size_t block, double step, p2p_vec y)
{
    const p2pi_domain *domain = &problem->domain;
    const size_t from = offset_of(problem, block);

    if (p2pi_residual_blocks(problem) == 1)
        return p2p_problem_prox(problem, step, y);
    if (domain->count > 0)
        p2pi_prox_apply(&domain->parts[domain->count > 1 ? block : 0].prox, step, y);
    if (domain->lower != NULL)
        p2pi_prox_clip(domain->lower + from, domain->upper + from, y);
    return P2P_OK;
}

p2p_status
p2pi_residual_at(p2p_problem *problem, p2p_view x, p2p_view g, const p2pi_block_size *sizes,
                 const p2pi_block_sums *sums, double weight, p2p_vec work, p2pi_residual *out)
{
    const size_t blocks = p2pi_residual_blocks(problem);
    double product = 0;

    *out = (p2pi_residual){ 0 };
    for (size_t b = 0; b < blocks; b++)
        product =
            fmax(product, sizes[b].size * slope_of(problem, &sums[b], weight * (double)block_of(problem, b, x).dim));
    for (size_t b = 0; b < blocks; b++) {
        const p2p_vec y = writable_block_of(problem, b, work);
        const double slope = slope_of(problem, &sums[b], weight * (double)y.dim);
        const double own = size_of(sizes[b].size, slope, product), step = step_of(own, slope);
        /* A block may be rounding noise from the start, like the intercept of centred data. */
        const double size = unless_vanished(precision_of(problem), own, slope > 0 ? sqrt(product * step) : 0);
        double moved;
        p2p_status st;

        p2p_vec_combine(y, 1, block_of(problem, b, x), -step, block_of(problem, b, g));
        if ((st = apply_prox(problem, b, step, y)) != P2P_OK)
            return st;
        moved = p2p_vec_distance(p2p_view_of(y), block_of(problem, b, x)) / sqrt((double)y.dim);
        if (!isfinite(moved) || !isfinite(slope))
            moved = INFINITY;
        else
            moved = size > 0 ? moved / size : moved > 0;
        if (moved > out->residual)
            *out = (p2pi_residual){ moved, b };
    }
    return P2P_OK;
}
