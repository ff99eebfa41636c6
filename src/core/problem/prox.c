/*
 * Proximal operators of simple functions and projections onto simple sets, selected by specs such as "l1:lambda=0.01"
 * (prox.h).
 */
#include "core/problem/prox.h"

#include <math.h>

enum { NONE, L1, BOX, ORTHANT, BALL, L1_BALL, SIMPLEX };

#define KERNELS "core/problem/prox_kernels.inc"
#include "core/base/numeric/both_types.inc"

static const p2p_option l1_options[] = { { "lambda", P2P_OPT_REAL, "0.01", "0", NULL, "weight of the 1-norm",
                                           offsetof(p2pi_prox, a) },
                                         { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 } };
static const p2p_option box_options[] = {
    { "lo", P2P_OPT_REAL, "0", NULL, NULL, "lower bound of every entry", offsetof(p2pi_prox, a) },
    { "hi", P2P_OPT_REAL, "1", NULL, NULL, "upper bound of every entry", offsetof(p2pi_prox, b) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 }
};
static const p2p_option ball_options[] = { { "r", P2P_OPT_REAL, "1", "(0", NULL, "radius in the 2-norm",
                                             offsetof(p2pi_prox, a) },
                                           { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 } };
static const p2p_option l1_ball_options[] = { { "r", P2P_OPT_REAL, "1", "(0", NULL, "radius in the 1-norm",
                                                offsetof(p2pi_prox, a) },
                                              { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 } };
static const p2p_option simplex_options[] = { { "total", P2P_OPT_REAL, "1", "(0", NULL, "sum of the entries",
                                                offsetof(p2pi_prox, a) },
                                              { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 } };
static const p2p_component_info regularisers[] = {
    [NONE] = { "none", "no regulariser", "", NULL, sizeof(p2pi_prox) },
    [L1] = { "l1", "lambda ||x||_1", "", l1_options, sizeof(p2pi_prox) },
    [BOX] = { "box", "lo <= x_i <= hi", "", box_options, sizeof(p2pi_prox) },
    [ORTHANT] = { "orthant", "x_i >= 0", "", NULL, sizeof(p2pi_prox) },
    [BALL] = { "ball", "||x||_2 <= r", "", ball_options, sizeof(p2pi_prox) },
    [L1_BALL] = { "l1-ball", "||x||_1 <= r", "", l1_ball_options, sizeof(p2pi_prox) },
    [SIMPLEX] = { "simplex", "x_i >= 0, sum x_i = total", "", simplex_options, sizeof(p2pi_prox) },
};

/* Enumerate the table for p2pi_spec_find. Returns NULL after the last entry. */
static const p2p_component_info *
regulariser(size_t i)
{
    return i < sizeof regularisers / sizeof regularisers[0] ? &regularisers[i] : NULL;
}

p2p_status
p2pi_prox_parse(p2pi_prox *out, p2pi_span text)
{
    p2pi_span name, options;
    size_t i;

    p2pi_spec_split(p2pi_span_unwrap(text), &name, &options);
    P2P_TRY(p2pi_spec_find("regulariser", name, regulariser, &i));
    P2P_TRY(p2pi_spec_parse("regulariser", &regularisers[i], options, out));
    out->kind = (int)i;
    if (i == BOX && out->a > out->b)
        return p2p_fail(P2P_EINVAL, "regulariser \"box\": lo=%g is above hi=%g", out->a, out->b);
    return P2P_OK;
}

void
p2pi_prox_format(const p2pi_prox *self, char *text, size_t cap)
{
    p2pi_spec_format(&regularisers[self->kind], self, text, cap);
}

void
p2pi_prox_apply(const p2pi_prox *self, double step, p2p_vec x)
{
    (x.type == P2P_F32 ? apply_f32 : apply_f64)(self, step, x);
}

void
p2pi_prox_clip(const double *lower, const double *upper, p2p_vec x)
{
    (x.type == P2P_F32 ? clip_each_f32 : clip_each_f64)(lower, upper, x);
}

double
p2pi_prox_value(const p2pi_prox *self, p2p_view x)
{
    return self->kind == L1 ? self->a * p2p_vec_norm1(x) : 0;
}

bool
p2pi_prox_is_free(const p2pi_prox *self)
{
    return self->kind == NONE;
}

bool
p2pi_prox_allows_bounds(const p2pi_prox *self)
{
    return self->kind == NONE || self->kind == L1 || self->kind == SIMPLEX;
}

bool
p2pi_prox_is_separable(const p2pi_prox *self)
{
    return self->kind == NONE || self->kind == L1 || self->kind == BOX || self->kind == ORTHANT;
}

bool
p2pi_prox_is_simplex(const p2pi_prox *self)
{
    return self->kind == SIMPLEX;
}

p2pi_limits
p2pi_prox_limits(const p2pi_prox *self)
{
    switch (self->kind) {
    case L1:
        return (p2pi_limits){ -INFINITY, INFINITY, self->a };
    case ORTHANT:
        return (p2pi_limits){ 0, INFINITY, 0 };
    case SIMPLEX:
        return (p2pi_limits){ 0, self->a, 0 };
    case BOX:
        return (p2pi_limits){ self->a, self->b, 0 };
    default:
        return (p2pi_limits){ -INFINITY, INFINITY, 0 };
    }
}

bool
p2pi_prox_is_bounded(const p2pi_prox *self)
{
    return self->kind == BOX || self->kind == BALL || self->kind == L1_BALL || self->kind == SIMPLEX;
}

/* Returns the least g'w over the box. Each w_i is at the bound that the sign of g_i favours. */
static double
lowest_in_box(double lo, double hi, p2p_view g)
{
    double sum = 0;

    for (size_t i = 0; i < g.dim; i++) {
        double at = p2p_vec_get(g, i);

        sum += at * (at > 0 ? lo : hi);
    }
    return sum;
}

static double
smallest(p2p_view g)
{
    double least = INFINITY;

    for (size_t i = 0; i < g.dim; i++)
        least = fmin(least, p2p_vec_get(g, i));
    return least;
}

/* The minimum of g'y over the set, or -infinity for kinds other than these four. */
double
p2pi_prox_lowest(const p2pi_prox *self, p2p_view g)
{
    switch (self->kind) {
    case BOX:
        return lowest_in_box(self->a, self->b, g);
    case BALL:
        return -self->a * p2p_vec_norm2(g);
    case L1_BALL:
        return -self->a * p2p_vec_norminf(g);
    case SIMPLEX:
        return self->a * smallest(g);
    }
    return -INFINITY;
}
