/* Validation and type conversion around each evaluation of a problem (call_checks.h). */
#include "core/problem/call_checks.h"

#include "core/base/fail.h"

#include <float.h>
#include <math.h>

p2p_status
p2pi_call_shape(const p2p_problem *self, const char *what, size_t dim, p2p_dtype type)
{
    if (dim == self->dim && type == self->type)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "problem \"%s\": %s has %zu entries of %s: expected %zu of %s", self->spec, what, dim,
                    p2p_dtype_name(type), self->dim, p2p_dtype_name(self->type));
}

p2p_status
p2pi_call_samples(const p2p_problem *self, const size_t *idx, size_t count)
{
    if (idx == NULL)
        return P2P_OK;
    if (count == 0)
        return p2p_fail(P2P_EINVAL,
                        "problem \"%s\": an empty list of samples: expected at least one, or NULL for all",
                        self->spec);
    for (size_t i = 0; i < count; i++)
        if (idx[i] >= self->samples)
            return p2p_fail(P2P_EINVAL, "problem \"%s\": sample %zu: expected 0 to %zu", self->spec, idx[i],
                            self->samples - 1);
    return P2P_OK;
}

/*
 * Returns true if a result that is not finite is the error of a callback, and false if the iterates have diverged. A
 * built-in problem has finite data, so only its point can be the cause. A point has diverged if its square overflows.
 */
static bool
is_callback_error(const p2p_problem *self, p2p_view x)
{
    return self->vt == NULL && p2p_vec_norm2(x) < sqrt(x.type == P2P_F64 ? DBL_MAX : FLT_MAX);
}

size_t
p2pi_layer_of_entry(const p2p_problem *self, size_t entry)
{
    size_t l = self->layer_count - 1;

    while (self->layers[l].offset > entry)
        l--;
    return l;
}

p2p_status
p2pi_call_finite(const p2p_problem *self, const char *what, p2p_view x, p2p_view g)
{
    size_t i = p2p_vec_first_nonfinite(g), l;

    if (i == g.dim)
        return P2P_OK;
    l = p2pi_layer_of_entry(self, i);
    if (is_callback_error(self, x))
        return p2p_fail(P2P_EUSER, "problem \"%s\": %s in layer %s, index %zu, is not finite at a point of norm %.3g",
                        self->spec, what, self->layers[l].name, i - self->layers[l].offset, p2p_vec_norm2(x));
    return p2p_fail(P2P_EDIVERGED, "problem \"%s\": %s in layer %s, index %zu, is not finite: the iterates diverge",
                    self->spec, what, self->layers[l].name, i - self->layers[l].offset);
}

p2p_status
p2pi_call_lacks(const p2p_problem *self, const char *what)
{
    return p2p_fail(P2P_ENOTSUP, "problem \"%s\" offers no %s", self->spec, what);
}

p2p_status
p2pi_call_user(const char *what, p2p_status st)
{
    if (st != P2P_OK)
        return p2pi_fail_context(st, "problem \"callback\": the user's %s", what);
    return P2P_OK;
}

const double *
p2pi_call_entries(p2p_view x, double *scratch)
{
    if (x.type == P2P_F64)
        return x.data;
    p2p_vec_convert((p2p_vec){ scratch, x.dim, P2P_F64 }, x);
    return scratch;
}

double *
p2pi_call_buffer(p2p_vec g, double *scratch)
{
    return g.type == P2P_F64 ? g.data : scratch;
}

void
p2pi_call_deliver(const p2p_problem *self, p2p_vec g, double *computed)
{
    p2p_vec exact = { computed, g.dim, P2P_F64 };

    if (self->weight != 1)
        p2p_vec_scale(exact, self->weight);
    p2p_vec_convert(g, p2p_view_of(exact));
}
