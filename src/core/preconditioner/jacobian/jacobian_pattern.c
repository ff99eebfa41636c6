/*
 * Finds the sparsity pattern of a Jacobian by refinement (jacobian_pattern.h). A "block" is a range of columns whose
 * non-zero rows are known. Each "level" splits every block into P2PI_PARTS parts, records which rows of the operator
 * change when a probe moves one part, and makes the parts the next blocks, down to single columns.
 *
 * Blocks without a common row get the same colour and share their probes (Curtis, Powell, Reid). Prices and budgets
 * are counted in operator calls, and t holds the scales of the rows.
 */
#include "core/preconditioner/jacobian/jacobian_pattern.h"

#include "core/base/keep_alive.h"
#include "core/base/numeric/vector_entry.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* ---- constants, chosen empirically */

/* The threshold rises in steps of this factor, and may hide this share of the sum of all scaled changes. */
static const double THRESHOLD_STEP = 4, HIDDEN_MAX = 0.01;
/* Steps beyond the first affordable threshold, which clear the tail of the noise. */
enum { SPARE_STEPS = 2 };
/* If this many blocks affect exactly the same rows, these are taken to be dense. */
enum { DENSE_BLOCKS = 16 };

static bool
reserve_rows(p2pi_jacobian_pattern *self, size_t count)
{
    free(self->rows);
    free(self->changes);
    self->rows = calloc(count + 1, sizeof *self->rows);
    self->changes = calloc(count + 1, P2PI_PARTS * sizeof *self->changes);
    return self->rows != NULL && self->changes != NULL;
}

bool
p2pi_pattern_reset(p2pi_jacobian_pattern *self)
{
    if (self->start == NULL)
        self->start = calloc(3 * self->dim + 1, sizeof *self->start);
    if (self->start == NULL || !reserve_rows(self, self->dim))
        return false;
    self->colours = self->start + self->dim + 1;
    self->marks = self->colours + self->dim;
    for (self->width = 1; P2PI_PARTS * self->width < self->dim;)
        self->width *= P2PI_PARTS;
    for (size_t i = 0; i < self->dim; i++)
        self->rows[i] = (uint32_t)i;
    self->threshold = 0;
    self->blocks = 1;
    self->start[1] = (uint32_t)self->dim;
    return true;
}

void
p2pi_pattern_release(p2pi_jacobian_pattern *self)
{
    free(self->start);
    free(self->rows);
    free(self->changes);
}

/* ---- the probes of a level */

/* Returns true if the block needs a colour, and shares no row with the blocks of the current one. */
static bool
accepts_colour(const p2pi_jacobian_pattern *self, size_t block)
{
    if (self->colours[block] != 0 || self->start[block] == self->start[block + 1])
        return false;
    for (size_t e = self->start[block]; e < self->start[block + 1]; e++)
        if (self->marks[self->rows[e]] == self->colour)
            return false;
    return true;
}

/* Give the next colour to as many blocks as possible. Returns false if none was left. */
static bool
next_colour(p2pi_jacobian_pattern *self)
{
    bool has_any = false;

    self->colour++;
    self->part = 0;
    for (size_t b = 0; b < self->blocks; b++) {
        if (!accepts_colour(self, b))
            continue;
        for (size_t e = self->start[b]; e < self->start[b + 1]; e++)
            self->marks[self->rows[e]] = self->colour;
        self->colours[b] = self->colour;
        has_any = true;
    }
    p2pi_keep_alive();
    return has_any;
}

bool
p2pi_pattern_begin_level(p2pi_jacobian_pattern *self)
{
    memset(self->colours, 0, self->blocks * sizeof *self->colours);
    memset(self->marks, 0, self->dim * sizeof *self->marks);
    self->colour = 0;
    return next_colour(self);
}

bool
p2pi_pattern_take(p2pi_jacobian_pattern *self, p2p_view at_x, p2p_view at_probe)
{
    for (size_t b = 0; b < self->blocks; b++)
        for (size_t e = self->start[b]; self->colours[b] == self->colour && e < self->start[b + 1]; e++)
            self->changes[P2PI_PARTS * e + self->part] =
                p2pi_vector_entry(at_probe, self->rows[e]) - p2pi_vector_entry(at_x, self->rows[e]);
    return ++self->part < P2PI_PARTS || next_colour(self);
}

/* ---- the next level */

/* A part that contains the diagonal always counts, because the columns of a stencil may almost cancel. */
static bool
is_noise(const p2pi_jacobian_pattern *self, p2pi_nonzero e)
{
    return fabs(e.value) * self->t[e.row] < self->threshold && e.row / self->width != e.column;
}

size_t
p2pi_pattern_changes(const p2pi_jacobian_pattern *self, p2pi_nonzero *out)
{
    size_t count = 0;

    for (uint32_t part = 0; part * self->width < self->dim; part++)
        for (size_t e = self->start[part / P2PI_PARTS]; e < self->start[part / P2PI_PARTS + 1]; e++) {
            const p2pi_nonzero change = { part, self->rows[e], self->changes[P2PI_PARTS * e + part % P2PI_PARTS] };

            if (change.value == 0 || is_noise(self, change))
                continue;
            if (out != NULL)
                out[count] = change;
            count++;
        }
    return count;
}

/*
 * Predicts the cost of the remaining levels, assuming that each needs as many colours as the next one. A matrix with
 * a dense row shares no probes, however often it is measured, so it has the price of a dense one.
 */
static size_t
price_of_blocks(p2pi_jacobian_pattern *self)
{
    const size_t limit = p2pi_jacobian_count_max(self->dim), count = self->start[self->blocks];
    size_t colours = 0, rows = 0, probes = 0;

    if (limit / self->dim < self->dim && P2PI_PARTS * count > limit)
        return P2PI_UNAFFORDABLE;
    for (bool has_colour = p2pi_pattern_begin_level(self); has_colour; has_colour = next_colour(self))
        colours++;
    for (size_t i = 0; i < self->dim; i++)
        rows += self->marks[i] != 0;
    if (colours >= DENSE_BLOCKS && count / self->blocks == rows)
        return rows > limit / self->dim ? P2PI_UNAFFORDABLE : P2PI_COLUMN_PRICE * self->dim;
    if (colours == self->blocks && self->width == P2PI_PARTS)
        return P2PI_COLUMN_PRICE * self->dim;
    for (size_t width = self->width; width > 1; width /= P2PI_PARTS)
        probes += P2PI_PARTS * colours;
    return MAX(probes, count * P2PI_PARTS * P2PI_COLUMN_PRICE / self->dim);
}

/* Turn the parts into blocks, and return their price. */
static size_t
make_blocks(p2pi_jacobian_pattern *self, const p2pi_nonzero *found, size_t count)
{
    size_t kept = 0;

    self->blocks = (self->dim + self->width - 1) / self->width;
    for (size_t b = 0, e = 0; b < self->blocks; b++) {
        for (; e < count && found[e].column == b; e++)
            if (!is_noise(self, found[e]))
                self->rows[kept++] = found[e].row;
        self->start[b + 1] = (uint32_t)kept;
    }
    return price_of_blocks(self);
}

/*
 * Noise or a faint dense term makes every row look full. Raise the threshold until the rest is affordable, and return
 * its price, or P2PI_UNAFFORDABLE if that would hide too much.
 *
 * A full pattern may seem affordable as soon as it has a gap, but the remaining noise would multiply at the next
 * level, where it is too much to hide. Such a pattern must therefore lose half of its entries.
 * Test: noise_does_not_make_a_jacobian_dense.
 */
static size_t
raise_threshold(p2pi_jacobian_pattern *self, const p2pi_nonzero *found, size_t count, size_t budget)
{
    const size_t kept_max = count / self->blocks == self->dim ? count / 2 : count;
    size_t price = 0;
    double total = 0;

    for (size_t e = 0; e < count; e++)
        total += fabs(found[e].value) * self->t[found[e].row];
    for (int affordable = 0; affordable <= SPARE_STEPS;) {
        double hidden = 0;

        self->threshold = fmax(THRESHOLD_STEP * self->threshold, DBL_EPSILON * total / (double)count);
        for (size_t e = 0; e < count; e++)
            hidden += is_noise(self, found[e]) ? fabs(found[e].value) * self->t[found[e].row] : 0;
        if (!(self->threshold > 0 && self->threshold < total) || hidden > HIDDEN_MAX * total)
            return P2PI_UNAFFORDABLE;
        price = make_blocks(self, found, count);
        affordable += price <= budget && self->start[self->blocks] <= kept_max;
    }
    return price;
}

bool
p2pi_pattern_refine(p2pi_jacobian_pattern *self, const p2pi_nonzero *found, size_t count, size_t budget,
                    size_t *price)
{
    if (!reserve_rows(self, count))
        return false;
    *price = make_blocks(self, found, count);
    if (*price > budget) {
        const size_t reduced = raise_threshold(self, found, count, budget);

        if (reduced <= budget)
            *price = reduced;
    }
    self->width /= P2PI_PARTS;
    return true;
}
