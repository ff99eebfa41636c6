/* Learns and applies the initial matrix of L-BFGS (sketched_inverse.h). The constants were chosen empirically. */
#include "core/lbfgs/sketched_inverse.h"

#include "core/base/numeric/clones.h"
#include "core/base/numeric/fused.h"
#include "core/base/numeric/ordering.h"
#include "core/base/numeric/sum.h"

#include <math.h>
#include <p2popt/unstable/kernels.h>
#include <sys/param.h>

/* One pair raises an entry of the diagonal by at most this factor, because it has seen only one direction. */
enum { GROWTH_MAX = 10 };
/* A measured diagonal is taken if mean(r) mean(1 / r) reaches this, for its ratios r to the present one. */
enum { SPREAD_MIN = 4 };
/* Its entries within this factor of the median become equal, because noise would destroy clusters of eigenvalues. */
static const double SLACK = 2.5;
/* None exceeds the median by more than this, because an entry that is flat here may be steep nearby. */
static const double FLATNESS_MAX = 1e6;
/* Magnitudes with a standard deviation above so many octaves are units. Normal variates have 1.6. */
enum { UNIT_OCTAVES = 3 };
/* No scale is guessed further than this from the mean, so that a diagonal sketch can still correct it. */
enum { OCTAVES_MAX = 16 };
/* c is at least this share of the steepest column, or I / c - W W' would lose all of its digits. */
static const double LEVEL_SHARE_MIN = 1e-12;
/* It stays positive for a function without curvature. */
static const double LEVEL_MIN = 1e-100;
/* The trace is a difference too. Below this share of 1 / c, it may be only rounding errors. */
static const double TRACE_SHARE_MIN = 1e-6;
/* In `sources`, a position without an entry. */
static const size_t GAP = SIZE_MAX;

void
p2pi_inverse_init(p2pi_sketched_inverse *self, const double *scales, size_t columns, p2pi_lbfgs_memory *memory)
{
    self->head = p2pi_lbfgs_bytes(memory, "inverse", sizeof *self->head);
    self->t = p2pi_lbfgs_vectors(memory, "inverse.scales", 1);
    self->diagonal = p2pi_lbfgs_vectors(memory, "inverse.diagonal", 1);
    self->is_free = p2pi_lbfgs_vectors(memory, "inverse.free", 1);
    self->columns = p2pi_lbfgs_vectors(memory, "inverse.columns", columns);
    self->factors = p2pi_lbfgs_vectors(memory, "inverse.factors", columns);
    self->work = p2pi_lbfgs_vectors(memory, NULL, 1);
    self->sources = p2pi_lbfgs_bytes(memory, NULL, memory->dim * sizeof *self->sources);
    for (size_t k = 0; !memory->has_failed && k < memory->dim; k++)
        p2pi_doubles_of(self->diagonal)[k] = scales != NULL ? scales[k] * scales[k] : 1;
}

void
p2pi_inverse_rescale(p2pi_sketched_inverse *self)
{
    const double *diagonal = self->diagonal.data;
    double *t = self->t.data;

    for (size_t k = 0; k < self->t.dim; k++)
        t[k] = sqrt(diagonal[k]);
}

void
p2pi_inverse_restart(p2pi_sketched_inverse *self)
{
    *self->head = (p2pi_inverse_head){ .level = 1, .gamma = 1 };
    p2pi_inverse_rescale(self);
    p2p_vec_fill(self->is_free, 1);
}

/* ---- products */

/* v = v a, entry by entry. */
static void
multiply(p2p_vec v, p2p_vec a)
{
    p2p_map(P2P_MAP_PRODUCT, v, (p2p_operands){ .x = p2p_view_of(a) });
}

P2PI_CLONES static double
squares_of_products(size_t dim, const double *a, const double *b)
{
    double sum;

    P2PI_SUM(sum, dim, k, (a[k] * b[k]) * (a[k] * b[k]));
    return sum;
}

P2PI_CLONES static double
squares_of_quotients(size_t dim, const double *a, const double *b)
{
    double sum;

    P2PI_SUM(sum, dim, k, (a[k] / b[k]) * (a[k] / b[k]));
    return sum;
}

/* Returns the length of v, multiplied or divided by t. One pass suffices unless the squares overflow or vanish. */
static double
scaled_length(const p2pi_sketched_inverse *self, p2p_vec v, p2p_formula formula)
{
    const double sum = formula == P2P_MAP_PRODUCT ? squares_of_products(v.dim, v.data, self->t.data)
                                                  : squares_of_quotients(v.dim, v.data, self->t.data);

    if (p2pi_squares_are_in_range(sum))
        return sqrt(sum);
    p2pi_assign(self->work, v);
    p2p_map(formula, self->work, (p2p_operands){ .x = p2p_view_of(self->t) });
    return p2pi_length(self->work);
}

double
p2pi_inverse_gradient_norm(const p2pi_sketched_inverse *self, p2p_vec g)
{
    return scaled_length(self, g, P2P_MAP_PRODUCT);
}

double
p2pi_inverse_step_norm(const p2pi_sketched_inverse *self, p2p_vec s)
{
    return scaled_length(self, s, P2P_MAP_QUOTIENT);
}

/* out = (I / c - W W') v, with the first `count` columns of W, which have the length of v. */
static void
invert(const p2pi_sketched_inverse *self, size_t count, p2p_vec v, p2p_vec out)
{
    enum { GROUP = 4 }; /* columns that are used twice while they are in the cache */

    p2pi_assign(out, v);
    p2p_vec_scale(out, 1 / self->head->level);
    for (size_t j = 0; j < count; j += GROUP) {
        const p2p_vec group = p2pi_nth(vec(v.dim, self->factors.data), j);
        const size_t size = MIN(GROUP, count - j);
        double products[GROUP] = { 0 };

        p2pi_column_products(group, size, v, products);
        for (size_t i = 0; i < GROUP; i++)
            products[i] = -products[i];
        p2pi_add_columns(out, products, group, size);
    }
}

/*
 * A lasso has few free entries, so W leaves out the others. Choose their positions in a shorter vector, and return its
 * length. Each entry keeps its accumulator of sum.h and its turn there, so products do not depend on the packing. Unused
 * positions have the source GAP.
 */
static size_t
place_free_entries(const p2pi_sketched_inverse *self)
{
    const double *is_free = self->is_free.data;
    size_t used[P2PI_SUM_LANES] = { 0 }, length = 0;

    for (size_t k = 0; k < self->is_free.dim; k++) {
        const size_t lane = k % P2PI_SUM_LANES;

        self->sources[k] = GAP;
        if (is_free[k] == 0)
            continue;
        const size_t position = P2PI_SUM_LANES * used[lane]++ + lane;

        self->sources[position] = k;
        length = MAX(length, position + 1);
    }
    return length;
}

/* Copy the free entries of v to their positions in `packed`, which may be the start of v. */
static void
pack(const p2pi_sketched_inverse *self, const double *v, p2p_vec packed)
{
    for (size_t i = 0; i < packed.dim; i++)
        p2pi_doubles_of(packed)[i] = self->sources[i] != GAP ? v[self->sources[i]] : 0;
}

/* Each column of V is one Sherman-Morrison update. */
void
p2pi_inverse_factorise(p2pi_sketched_inverse *self)
{
    if (self->head->columns == 0)
        return;
    const p2p_vec u = vec(place_free_entries(self), self->work.data);

    for (size_t j = 0; j < self->head->columns; j++) {
        const p2p_vec w = p2pi_nth(vec(u.dim, self->factors.data), j);

        pack(self, p2pi_nth(self->columns, j).data, u);
        invert(self, j, u, w);
        p2p_vec_scale(w, 1 / sqrt(1 + fabs(p2pi_inner(w, u))));
    }
}

/* v = (I / c - W W') v on the free entries, and 0 on the others. */
static void
invert_free_entries(const p2pi_sketched_inverse *self, p2p_vec v)
{
    const p2p_vec packed = vec(place_free_entries(self), v.data), image = vec(packed.dim, self->work.data);

    pack(self, v.data, packed);
    invert(self, self->head->columns, packed, image);
    p2p_vec_zero(v);
    for (size_t i = 0; i < image.dim; i++)
        if (self->sources[i] != GAP)
            p2pi_doubles_of(v)[self->sources[i]] = p2pi_doubles_of(image)[i];
}

void
p2pi_inverse_apply(const void *inverse, p2p_vec v)
{
    const p2pi_sketched_inverse *self = inverse;

    multiply(v, self->t);
    if (self->head->columns > 0)
        invert_free_entries(self, v);
    else {
        multiply(v, self->is_free);
        p2p_vec_scale(v, 1 / self->head->level);
    }
    multiply(v, self->t);
    p2p_vec_scale(v, self->head->gamma);
}

double
p2pi_inverse_trace(const p2pi_sketched_inverse *self)
{
    const p2pi_inverse_head *h = self->head;
    const p2p_vec w = vec(h->columns > 0 ? place_free_entries(self) : 0, self->factors.data);
    double trace = p2pi_inner(self->is_free, self->is_free) / h->level;

    for (size_t j = 0; j < h->columns; j++)
        trace -= p2pi_inner(p2pi_nth(w, j), p2pi_nth(w, j));
    return h->gamma * fmax(trace, TRACE_SHARE_MIN / h->level);
}

/* ---- learning */

void
p2pi_inverse_take_magnitudes(p2pi_sketched_inverse *self, p2p_vec x)
{
    const double *entries = x.data;
    double count = 0, sum = 0, squares = 0;

    for (size_t k = 0; k < x.dim; k++)
        if (entries[k] != 0) {
            const double octave = ilogb(entries[k]);

            count++;
            sum += octave;
            squares += octave * octave;
        }
    if (count * squares - sum * sum <= UNIT_OCTAVES * UNIT_OCTAVES * count * count)
        return;
    for (size_t k = 0; k < x.dim; k++) {
        const double octaves = entries[k] != 0 ? ilogb(entries[k]) - rint(sum / count) : 0;

        p2pi_doubles_of(self->diagonal)[k] = ldexp(1, 2 * (int)fmax(-OCTAVES_MAX, fmin(octaves, OCTAVES_MAX)));
    }
}

void
p2pi_inverse_take_sketch(p2pi_sketched_inverse *self, const p2pi_hessian_sketch *sum, size_t nodes)
{
    p2pi_inverse_head *h = self->head;
    double steepest = 0;

    h->has_sketch = true;
    h->columns = sum->head->count;
    for (size_t j = 0; j < h->columns; j++) {
        const p2p_vec v = p2pi_nth(self->columns, j);

        p2pi_assign(v, p2pi_nth(sum->columns, j));
        p2p_vec_scale(v, 1 / sqrt((double)nodes));
        steepest = fmax(steepest, p2pi_inner(v, v));
    }
    h->level = fmax(fmax(sum->head->level / (double)nodes, LEVEL_SHARE_MIN * steepest), LEVEL_MIN);
    h->gamma = 1;
}

/*
 * The diagonal of the BFGS update, rescaled to fit the pair. Source: Gilbert, Lemarechal, "Some numerical experiments
 * with variable-storage quasi-Newton algorithms", Math. Program. 45, 1989.
 */
P2PI_CLONES static void
learn_diagonal(p2pi_sketched_inverse *self, p2p_vec s, p2p_vec y, double sy)
{
    const double *step = s.data, *change = y.data, *is_free = self->is_free.data;
    double *d = self->diagonal.data, *squares = self->work.data, ydy = 0, sbs = 0, after = 0;

    for (size_t k = 0; k < s.dim; k++) {
        squares[k] = is_free[k] * change[k] * change[k] / sy;
        ydy += squares[k] * d[k];
        sbs += step[k] * step[k] / sy / d[k];
    }
    if (!isnormal(ydy * sbs))
        return;
    for (size_t k = 0; k < s.dim; k++) {
        const double b = ydy / d[k], least = b / GROWTH_MAX;
        const double next = b + squares[k] - b * step[k] * b * step[k] / sy / (ydy * sbs);

        d[k] = 1 / MAX(next, least);
        after += squares[k] * d[k];
    }
    if (isnormal(after))
        p2p_vec_scale(self->diagonal, 1 / after);
}

void
p2pi_inverse_take_pair(p2pi_sketched_inverse *self, p2p_vec s, p2p_vec y, double sy)
{
    learn_diagonal(self, s, y, sy);
}

/* Turn the curvatures into a diagonal, with 0 where there is none. Returns the median of the others, or 0. */
static double
invert_curvatures(const p2pi_sketched_inverse *self, p2p_vec sum, size_t nodes)
{
    const double *t = self->t.data;
    double *c = sum.data, *sorted = self->work.data;
    size_t count = 0;

    for (size_t k = 0; k < sum.dim; k++)
        if (c[k] > 0)
            sorted[count++] = c[k] = t[k] * t[k] * (double)nodes / c[k];
    p2pi_sort(count, sorted);
    return count > 0 ? sorted[count / 2] : 0;
}

bool
p2pi_inverse_take_curvatures(p2pi_sketched_inverse *self, p2p_vec sum, size_t nodes)
{
    const double median = invert_curvatures(self, sum, nodes), *d = self->diagonal.data;
    double *next = sum.data, ratios = 0, inverses = 0;

    if (!isnormal(median))
        return false;
    for (size_t k = 0; k < sum.dim; k++) {
        const double own = next[k] > 0 ? fmin(next[k], FLATNESS_MAX * median) : median;

        next[k] = own < SLACK * median && median < SLACK * own ? median : own;
        ratios += next[k] / d[k] / (double)sum.dim;
        inverses += d[k] / next[k] / (double)sum.dim;
    }
    if (!(ratios * inverses >= SPREAD_MIN))
        return false;
    p2pi_assign(self->diagonal, sum);
    *self->head = (p2pi_inverse_head){ .level = 1, .gamma = 1, .has_measured_scales = true };
    return true;
}
