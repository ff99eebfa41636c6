/* The feasible set Z of a variational inequality, or the regulariser of a composite problem (domain.h). */
#include "core/problem/domain.h"

#include "core/base/fail.h"
#include "core/base/numeric/subvector.h"

#include <float.h>
#include <math.h>

/* ---- the parts */

static size_t
count_pieces(p2pi_span rest)
{
    p2pi_span piece;
    size_t count = 0;

    while (p2pi_span_next(&rest, '|', &piece))
        count++;
    return count;
}

/*
 * Remove the parentheses around a whole product, as in "(simplex|ball)". Those of "(box)|(ball)" belong to the parts.
 */
static p2pi_span
product_of(const char *text)
{
    p2pi_span all = p2pi_span_of(text), rest = all, first;

    return p2pi_span_next(&rest, '|', &first) && rest.at == NULL ? p2pi_span_unwrap(all) : all;
}

static size_t
end_of(const p2p_layer *layer)
{
    return layer->offset + layer->rows * layer->cols;
}

p2p_status
p2pi_domain_parse(p2pi_domain *out, p2pi_arena *arena, const char *text, size_t count, const p2p_layer *layers)
{
    p2pi_span rest = product_of(text), piece;

    *out = (p2pi_domain){ .count = count_pieces(rest), .bounded = true };
    if (out->count != 1 && out->count != count)
        return p2p_fail(P2P_EINVAL,
                        "set \"%.200s\": %zu parts: expected one for all entries, or one for each of the %zu layers",
                        text, out->count, count);
    if ((out->parts = p2pi_arena_array(arena, out->count, sizeof *out->parts)) == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; p2pi_span_next(&rest, '|', &piece); i++) {
        p2pi_domain_part *part = &out->parts[i];
        const p2p_status st = p2pi_prox_parse(&part->prox, piece);

        if (st != P2P_OK)
            return out->count == 1 ? p2pi_fail_context(st, "set \"%.200s\"", text)
                                   : p2pi_fail_context(st, "set of layer %zu (%s)", i, layers[i].name);
        out->active |= !p2pi_prox_is_free(&part->prox);
        out->bounded &= p2pi_prox_is_bounded(&part->prox);
        part->limits = p2pi_prox_limits(&part->prox);
        part->offset = layers[i].offset;
        part->dim = end_of(&layers[out->count == 1 ? count - 1 : i]) - part->offset;
    }
    return P2P_OK;
}

/* ---- the bounds of single entries */

/* Clipping after the prox is exact only for some sets, so the other sets allow no bounds. */
static p2p_status
check_bounds(const p2pi_domain_part *part, size_t k, double lower, double upper)
{
    p2p_text set;

    if (!(lower <= upper) || lower == INFINITY || upper == -INFINITY)
        return p2p_fail(P2P_EINVAL, "entry %zu has the bounds %g and %g: expected a number from lower to upper", k,
                        lower, upper);
    if (p2pi_prox_allows_bounds(&part->prox) || (isinf(lower) && isinf(upper)))
        return P2P_OK;
    p2pi_prox_format(&part->prox, set.s, sizeof set.s);
    return p2p_fail(P2P_EINVAL,
                    "entry %zu has a bound and the set %s: expected none, l1 or simplex for entries with bounds", k,
                    set.s);
}

/*
 * Narrow the bounds of a simplex to the range from 0 to its total, and refuse them if no point has that total. The
 * test allows for rounding, so that ten upper bounds of 0.1 suffice for the total 1.
 */
static p2p_status
bound_simplex(p2pi_domain_part *part, double *lower, double *upper)
{
    const double total = part->prox.a, rounding = (double)part->dim * DBL_EPSILON * total;
    const size_t end = part->offset + part->dim;
    double least = 0, most = 0;
    bool has_bounds = false;

    for (size_t k = part->offset; k < end; k++)
        has_bounds |= lower[k] > 0 || upper[k] < total;
    if (!has_bounds)
        return P2P_OK;
    for (size_t k = part->offset; k < end; k++) {
        if (upper[k] < 0)
            return p2p_fail(P2P_EINVAL, "entry %zu has the upper bound %g: expected at least 0 on a simplex", k,
                            upper[k]);
        lower[k] = fmax(lower[k], 0);
        upper[k] = fmin(upper[k], fmax(total, lower[k]));
        least += lower[k];
        most += upper[k];
    }
    if (least > total + rounding || most < total - rounding)
        return p2p_fail(P2P_EINVAL,
                        "the simplex of entries %zu to %zu has the total %.15g: its bounds allow %.15g to %.15g",
                        part->offset, end - 1, total, least, most);
    part->simplex = (p2pi_bounded_simplex){ lower + part->offset, upper + part->offset, total };
    return P2P_OK;
}

p2p_status
p2pi_domain_set_bounds(p2pi_domain *self, p2pi_arena *arena, const double *lower, const double *upper)
{
    const p2pi_domain_part *last = &self->parts[self->count - 1];
    double *low = p2pi_arena_array(arena, last->offset + last->dim, sizeof *low);
    double *high = p2pi_arena_array(arena, last->offset + last->dim, sizeof *high);

    if (low == NULL || high == NULL)
        return P2P_ENOMEM;
    self->bounded = true;
    for (const p2pi_domain_part *part = self->parts; part <= last; part++)
        for (size_t k = part->offset; k < part->offset + part->dim; k++) {
            low[k] = lower != NULL ? lower[k] : -INFINITY;
            high[k] = upper != NULL ? upper[k] : INFINITY;
            P2P_TRY(check_bounds(part, k, low[k], high[k]));
            if (isfinite(low[k]) || isfinite(high[k])) {
                self->active = true;
                self->lower = low;
                self->upper = high;
            }
            self->bounded &= p2pi_prox_is_free(&part->prox) ? isfinite(low[k]) && isfinite(high[k])
                                                            : p2pi_prox_is_bounded(&part->prox);
        }
    for (p2pi_domain_part *part = self->parts; part <= last; part++)
        if (p2pi_prox_is_simplex(&part->prox))
            P2P_TRY(bound_simplex(part, low, high));
    return P2P_OK;
}

/* ---- the maps */

void
p2pi_domain_apply_part(const p2pi_domain_part *part, double step, p2p_vec x)
{
    if (part->simplex.lower != NULL)
        p2pi_bounded_simplex_project(&part->simplex, x);
    else
        p2pi_prox_apply(&part->prox, step, x);
}

/* The prox of a function of one entry on an interval is its free prox, clipped to the interval. */
void
p2pi_domain_apply(const p2pi_domain *self, double step, p2p_vec x)
{
    const size_t width = p2p_dtype_size(x.type);

    for (size_t i = 0; i < self->count; i++) {
        p2p_vec part = { (char *)x.data + self->parts[i].offset * width, self->parts[i].dim, x.type };

        p2pi_domain_apply_part(&self->parts[i], step, part);
    }
    if (self->lower != NULL)
        p2pi_prox_clip(self->lower, self->upper, x);
}

static p2p_view
part_of(const p2pi_domain *self, size_t i, p2p_view x)
{
    return p2pi_subview(x, self->parts[i].offset, self->parts[i].dim);
}

double
p2pi_domain_value(const p2pi_domain *self, p2p_view x)
{
    double sum = 0;

    for (size_t i = 0; i < self->count; i++)
        sum += p2pi_prox_value(&self->parts[i].prox, part_of(self, i, x));
    return sum;
}

/* Returns the least g'w for a part that has only the bounds of its entries. Each w_k is then at one of them. */
static double
lowest_in_bounds(const p2pi_domain *self, const p2pi_domain_part *part, p2p_view g)
{
    double sum = 0;

    for (size_t k = part->offset; k < part->offset + part->dim; k++) {
        const double slope = p2p_vec_get(g, k);

        sum += slope * (slope > 0 ? self->lower[k] : self->upper[k]);
    }
    return sum;
}

double
p2pi_domain_lowest(const p2pi_domain *self, p2p_view g)
{
    double sum = 0;

    for (size_t i = 0; i < self->count; i++)
        if (p2pi_prox_is_free(&self->parts[i].prox))
            sum += lowest_in_bounds(self, &self->parts[i], g);
        else if (self->parts[i].simplex.lower != NULL)
            sum += p2pi_bounded_simplex_lowest(&self->parts[i].simplex, part_of(self, i, g));
        else
            sum += p2pi_prox_lowest(&self->parts[i].prox, part_of(self, i, g));
    return sum;
}
