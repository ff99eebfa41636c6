/* Verifies a problem's gradient against finite differences. */
#include "core/problem/call_checks.h"

#include "core/base/fail.h"

#include <p2popt/internal/problem_details.h>
#include <p2popt/random.h>

#include <math.h>
#include <stdlib.h>

enum { COORDINATES = 20 }; /* random entries that are compared. Each costs two values of f */

/* (f(x + h e_i) - f(x - h e_i)) / 2h, with the h that the element type can represent around x_i. */
static p2p_status
difference(p2p_problem *self, p2p_vec x, size_t i, double h, double *slope)
{
    const double at = p2p_vec_get(p2p_view_of(x), i);
    double ahead, behind, f_ahead, f_behind = 0;
    p2p_status st;

    p2p_vec_set(x, i, at + h);
    ahead = p2p_vec_get(p2p_view_of(x), i);
    st = p2p_problem_value(self, p2p_view_of(x), NULL, 0, &f_ahead);
    p2p_vec_set(x, i, at - h);
    behind = p2p_vec_get(p2p_view_of(x), i);
    if (st == P2P_OK)
        st = p2p_problem_value(self, p2p_view_of(x), NULL, 0, &f_behind);
    p2p_vec_set(x, i, at);
    if (st == P2P_OK && ahead == behind)
        return p2p_fail(P2P_EINVAL, "step %g: does not change x[%zu] = %g", h, i, at);
    if (st == P2P_OK)
        *slope = (f_ahead - f_behind) / (ahead - behind);
    return st;
}

/*
 * Returns -1 for the entries that a saddle-point problem maximises over, where its operator is the negated
 * derivative.
 */
static double
sign_of(const p2p_problem *self, size_t i)
{
    return self->layers[p2pi_layer_of_entry(self, i)].flags & P2P_LAYER_MAX ? -1 : 1;
}

/* *worst is the largest difference in a few random entries, relative to the largest entry of g if that exceeds 1. */
static p2p_status
check_at(p2p_problem *self, p2p_vec x, p2p_vec g, double h, double *worst)
{
    p2p_random r = p2p_random_open(0, 0, 0, P2P_STREAM_INIT);
    double scale;

    P2P_TRY(p2p_problem_grad(self, p2p_view_of(x), NULL, 0, g));
    scale = fmax(1, p2p_vec_norminf(p2p_view_of(g)));
    *worst = 0;
    for (int k = 0; k < COORDINATES; k++) {
        double u, slope = NAN;
        size_t i;

        p2p_random_uniform(&r, 1, &u);
        i = (size_t)(u * (double)self->dim);
        P2P_TRY(difference(self, x, i, h, &slope));
        *worst = fmax(*worst, fabs(sign_of(self, i) * slope - p2p_vec_get(p2p_view_of(g), i)) / scale);
    }
    return P2P_OK;
}

p2p_status
p2p_problem_check(p2p_problem *self, p2p_view x, double h, double *worst)
{
    const size_t bytes = self->dim * p2p_dtype_size(self->type);
    void *memory;
    p2p_vec copy, g;
    p2p_status st;

    if (!(h > 0) || !isfinite(h))
        return p2p_fail(P2P_EINVAL, "step %g: expected a positive number", h);
    P2P_TRY(p2pi_call_shape(self, "x", x.dim, x.type));
    if ((memory = malloc(2 * bytes)) == NULL)
        return p2pi_fail_memory("gradient check", 2 * bytes);
    copy = (p2p_vec){ memory, self->dim, self->type };
    g = (p2p_vec){ (char *)memory + bytes, self->dim, self->type };
    p2p_vec_copy(copy, x);
    st = check_at(self, copy, g, h, worst);
    free(memory);
    return st;
}
