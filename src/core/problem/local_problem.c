/*
 * Coupled problems with per-node variables. The engine sees them as callback problems whose dimension is the message
 * length.
 */
#include <p2popt/unstable/method_details.h>

#include "core/base/host.h"
#include "core/base/keep_alive.h"
#include "core/base/sized.h"
#include "core/problem/call_checks.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

/* Gradient steps per local subproblem if the application provides no `solve`. Chosen empirically. */
enum { GRADIENT_STEPS = 30 };
enum { DIM_MAX = 1 << 24 }; /* entries of x, and shared entries of a message */

typedef struct {
    p2p_coupled_definition table;
    void *user;
    double *g;           /* scratch for a gradient */
    char spec[96];       /* neighbours compare it */
    uint64_t *gradients; /* the counter of the enclosing p2p_problem */
} local_problem;

/* ---- the vtable */

static p2p_status
check_sizes(const p2p_coupled_definition *f)
{
    if (f->dim == 0 || f->dim > DIM_MAX)
        return p2p_fail(P2P_EINVAL, "dim is %zu: expected 1 to %d", f->dim, DIM_MAX);
    if (f->budgets > f->dim || f->shared_count > f->dim - f->budgets)
        return p2p_fail(P2P_EINVAL, "%zu budgets and %zu shared entries: expected at most dim = %zu together",
                        f->budgets, f->shared_count, f->dim);
    if (f->equalities > f->budgets)
        return p2p_fail(P2P_EINVAL, "%zu equalities: expected at most the %zu budgets", f->equalities, f->budgets);
    if (f->width < f->shared_count || f->width > DIM_MAX)
        return p2p_fail(P2P_EINVAL, "width is %zu: expected shared = %zu to %d", f->width, f->shared_count, DIM_MAX);
    if (f->budgets + f->width == 0)
        return p2p_fail(P2P_EINVAL, "nothing couples the nodes: expected budgets or shared entries");
    for (size_t k = 0; f->budget_shares != NULL && k < f->budgets; k++)
        if (!isfinite(f->budget_shares[k]) && (k < f->equalities || !(f->budget_shares[k] > 0)))
            return p2p_fail(P2P_EINVAL, "share[%zu] is %g: expected a finite number, or infinity for an inequality",
                            k, f->budget_shares[k]);
    return P2P_OK;
}

static p2p_status
check_warm_start(const p2p_coupled_definition *f)
{
    if ((f->warm_start == NULL) != (f->warm_start_count == 0))
        return p2p_fail(P2P_EINVAL, "warm_start and warm_start_count: expected both or neither");
    for (size_t k = 0; k < f->warm_start_count; k++)
        if (!isfinite(f->warm_start[k]))
            return p2p_fail(P2P_EINVAL, "warm_start[%zu] is %g: expected a finite number", k, f->warm_start[k]);
    return P2P_OK;
}

/* A copy ties a shared entry of this node to one of a neighbour. Both indices must lie in the message. */
static p2p_status
check_copies(const p2p_coupled_definition *f)
{
    if (f->copy_count > 0 && f->copies == NULL)
        return p2p_fail(P2P_EINVAL, "copies is NULL: expected %zu copies", f->copy_count);
    for (size_t i = 0; i < f->copy_count; i++) {
        const p2p_consensus_constraint *c = &f->copies[i];

        if (c->entry < f->budgets || c->entry - f->budgets >= f->shared_count)
            return p2p_fail(P2P_EINVAL, "copy %zu: entry is %zu: expected one of the %zu shared entries from %zu", i,
                            c->entry, f->shared_count, f->budgets);
        if (c->source < f->budgets || c->source - f->budgets >= f->width)
            return p2p_fail(P2P_EINVAL, "copy %zu: source is %zu: expected one of the width = %zu entries from %zu",
                            i, c->source, f->width, f->budgets);
    }
    return P2P_OK;
}

static double
lower_bound(const p2p_coupled_definition *f, size_t k)
{
    return f->lower != NULL ? f->lower[k] : -INFINITY;
}

static double
upper_bound(const p2p_coupled_definition *f, size_t k)
{
    return f->upper != NULL ? f->upper[k] : INFINITY;
}

/* The application either solves its subproblem itself, or provides the gradient and L that `descend` needs. */
static p2p_status
check_solver(const p2p_coupled_definition *f)
{
    if ((f->solve == NULL) == (f->gradient == NULL))
        return p2p_fail(P2P_EINVAL, "solve and gradient: expected exactly one of them");
    if (f->solve != NULL && (f->smoothness != 0 || f->lower != NULL || f->upper != NULL))
        return p2p_fail(P2P_EINVAL, "smoothness, lower and upper have no effect with solve: expected gradient");
    if (f->gradient != NULL && !(f->smoothness > 0 && isfinite(f->smoothness)))
        return p2p_fail(P2P_EINVAL, "smoothness is %g: expected a finite number above 0", f->smoothness);
    for (size_t k = 0; k < f->dim; k++) {
        const double lo = lower_bound(f, k), hi = upper_bound(f, k);

        if (!(lo <= hi && lo < INFINITY && hi > -INFINITY))
            return p2p_fail(P2P_EINVAL, "entry %zu: lower is %g and upper is %g: expected a number between them", k,
                            lo, hi);
    }
    return P2P_OK;
}

/* Returns zeros if `from` is NULL. The arena remembers a failure. */
static void *
copy_of(p2pi_arena *arena, const void *from, size_t count, size_t size)
{
    void *to = count > 0 ? p2pi_arena_array(arena, count, size) : NULL;

    return to != NULL && from != NULL ? memcpy(to, from, count * size) : to;
}

/* Copy the vtable and its arrays into the problem, so that the application need not keep them. */
static p2p_status
attach(p2p_problem *problem, p2p_coupled_definition f, void *user)
{
    p2pi_arena *arena = problem->arena;
    local_problem *self = p2pi_arena_take(arena, sizeof *self);

    if (self == NULL)
        return P2P_ENOMEM;
    f.size = sizeof f;
    f.budget_shares = copy_of(arena, f.budget_shares, f.budgets, sizeof *f.budget_shares);
    f.copies = copy_of(arena, f.copies, f.copy_count, sizeof *f.copies);
    f.warm_start = copy_of(arena, f.warm_start, f.warm_start_count, sizeof *f.warm_start);
    f.lower = f.lower != NULL ? copy_of(arena, f.lower, f.dim, sizeof *f.lower) : NULL;
    f.upper = f.upper != NULL ? copy_of(arena, f.upper, f.dim, sizeof *f.upper) : NULL;
    *self = (local_problem){ .table = f, .user = user, .g = copy_of(arena, NULL, f.dim, sizeof *self->g) };
    snprintf(self->spec, sizeof self->spec, "local:budgets=%zu,equalities=%zu,width=%zu", f.budgets, f.equalities,
             f.width);
    self->gradients = &problem->gradients;
    problem->spec = self->spec;
    problem->user_data = self;
    return p2pi_arena_status(arena);
}

/* A callback problem needs a gradient, but this one has none. p2p_local_table recognises it by this function. */
static p2p_status
refuse_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)x, (void)idx, (void)count, (void)g;
    return p2p_fail(P2P_ENOTSUP, "a coupled problem has no common gradient");
}

p2p_status
p2p_problem_new_coupled(p2p_problem **out, const p2p_coupled_definition *given, void *user)
{
    p2p_layer layer = { .name = "message", .rows = 0, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition message = { .size = sizeof message,
                                             .layers = &layer,
                                             .layer_count = 1,
                                             .samples = 0,
                                             .flags = P2P_PROBLEM_CONSENSUS,
                                             .gradient = refuse_gradient };
    p2p_coupled_definition f;
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || given == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(p2pi_sized_read("p2p_coupled_definition", given, P2PI_SIZE_WITH(p2p_coupled_definition, warm_start_count),
                            &f, sizeof f));
    f.width = f.width > 0 ? f.width : f.shared_count;
    st = check_sizes(&f);
    if (st == P2P_OK)
        st = check_copies(&f);
    if (st == P2P_OK)
        st = check_solver(&f);
    if (st == P2P_OK)
        st = check_warm_start(&f);
    if (st != P2P_OK)
        return p2pi_fail_context(st, "local problem");
    layer.rows = f.budgets + f.width;
    P2P_TRY(p2p_problem_new_custom(out, &message, NULL, P2P_F64));
    st = attach(*out, f, user);
    if (st != P2P_OK)
        p2p_problem_destroy(out);
    return st;
}

const p2p_coupled_definition *
p2p_local_table(const p2p_problem *problem)
{
    if (problem == NULL || problem->user.gradient != refuse_gradient)
        return NULL;
    return &((const local_problem *)problem->user_data)->table;
}

/* ---- the local solver */

/* Turn a failed callback or a result that is not finite into an error that names the callback. */
static p2p_status
check_result(const char *function, p2p_status st, const double *result, size_t dim)
{
    if (st != P2P_OK)
        return p2pi_call_user(function, st);
    const size_t bad = p2p_vec_first_nonfinite((p2p_view){ result, dim, P2P_F64 });
    if (bad < dim)
        return p2p_fail(P2P_EUSER, "local problem: entry %zu of the result of %s is not finite", bad, function);
    return P2P_OK;
}

static double
project(const p2p_coupled_definition *f, size_t k, double value)
{
    return fmin(fmax(value, lower_bound(f, k)), upper_bound(f, k));
}

/*
 * Do one projected gradient step on f(x) + sum_k w_k (x_k - t_k)^2 / 2. A step d leaves an error of at most L |d| in
 * the optimality condition of the new point, which is the residual.
 */
static p2p_status
descend(local_problem *self, const double *w, const double *t, double *x, double *residual)
{
    const p2p_coupled_definition *f = &self->table;

    *residual = 0;
    ++*self->gradients;
    memset(self->g, 0, f->dim * sizeof *self->g);
    P2P_TRY(check_result("gradient", P2PI_CALLBACK(f->gradient(self->user, x, self->g)), self->g, f->dim));
    p2pi_keep_alive();
    for (size_t k = 0; k < f->dim; k++) {
        const double next = project(f, k, x[k] - (self->g[k] + w[k] * (x[k] - t[k])) / (f->smoothness + w[k]));

        *residual = fmax(*residual, f->smoothness * fabs(next - x[k]));
        x[k] = next;
    }
    return P2P_OK;
}

p2p_status
p2p_local_solve(p2p_problem *problem, const double *w, const double *t, double *x, double *residual)
{
    const p2p_coupled_definition *f = p2p_local_table(problem);
    local_problem *self;

    if (f == NULL)
        return p2p_fail(P2P_EINVAL, "%s: expected a problem created by p2p_problem_new_coupled", __func__);
    if (problem->muted)
        return p2p_fail(P2P_EINVAL, "%s: the run has not started", __func__);
    self = problem->user_data;
    *residual = 0;
    if (f->solve != NULL)
        return check_result("solve", P2PI_CALLBACK(f->solve(self->user, w, t, x)), x, f->dim);
    for (size_t k = 0; k < f->dim; k++)
        x[k] = project(f, k, x[k]);
    for (int step = 0; step < GRADIENT_STEPS; step++)
        P2P_TRY(descend(self, w, t, x, residual));
    return P2P_OK;
}
