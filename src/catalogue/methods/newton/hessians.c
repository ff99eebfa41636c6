/*
 * Compressed Hessians for Newton methods (hessians.h). Worker i has the Hessian X_i, and keeps an estimate H_i
 * (`own`), whose mean H the root tracks. With the compressor C, the usual update ("map") is
 *
 *     H_i <- H_i + a C(X_i - H_i),   l_i = |H_i - X_i|
 *
 * The lazy and coin variants skip it in "silent" rounds. To make H definite, option 1 raises its eigenvalues to mu
 * ("clips"), and option 2 adds the mean l_i to its diagonal.
 */
#include "catalogue/methods/newton/hessians.h"
#include "core/method/matrices.h"
#include "core/problem/problems.h"

#include <p2popt/unstable/method_details.h>

enum { DIM_MAX = 4096 };

/* ---- workers */

static double
distance_to(const p2pi_newton *self, p2p_vec matrix)
{
    return p2p_vec_distance(p2p_view_of(self->X), p2p_view_of(matrix));
}

/*
 * Whether this round skips the update of H_i: with probability 1 - p in the coin variants, and if |X_i - H_i|^2 <=
 * zeta |X_i - previous X_i|^2 in the lazy one.
 */
static bool
is_silent(const p2pi_newton *self, const p2p_method_context *m)
{
    if (self->base.row.variant >= P2PI_NEWTON_COIN)
        return !p2p_method_bernoulli(m, P2P_NODE_SHARED, 0, self->p);
    return self->base.row.variant == P2PI_NEWTON_LAZY && m->round > 0 &&
           pow(distance_to(self, self->own), 2) <= self->zeta * pow(distance_to(self, self->before), 2);
}

static p2p_status
send_map(p2pi_newton *self, p2p_method_context *m)
{
    const p2p_view X = p2p_view_of(self->X), Q = p2p_view_of(self->Q);
    const bool dense = p2pi_hessians_are_dense(self, m);

    if (!dense && is_silent(self, m))
        return p2p_collective_send(m, self->change, P2P_NO_VECTOR);
    if (dense || self->base.row.variant == P2PI_NEWTON_COIN) {
        p2p_vec_copy(self->own, X);
        return p2p_collective_send(m, dense ? self->first : self->change, X);
    }
    p2p_vec_sub(self->Q, X, p2p_view_of(self->own));
    P2P_TRY(p2p_collective_send_innovation(m, self->change, Q));
    P2P_TRY(p2p_collective_own_message(m, self->change, self->Q));
    p2p_vec_axpy(self->own, self->a, Q);
    return P2P_OK;
}

/* fednl updates x before H, so its l_i is the distance to the former H_i. */
p2p_status
p2pi_hessians_send(p2pi_newton *self, p2p_method_context *m, double *distance)
{
    P2P_TRY(p2p_problem_hessian(m->problem, p2pi_model(&self->base, m), self->work));
    if (self->base.row.variant != P2PI_NEWTON_COIN)
        p2p_vec_copy(self->own, p2p_collective_memory(m, self->change));
    p2p_symmetric_pack(m->setting->dim, self->work, self->X);
    *distance = distance_to(self, self->own);
    P2P_TRY(send_map(self, m));
    if (self->base.row.variant != P2PI_NEWTON_FEDNL || p2pi_hessians_are_dense(self, m))
        *distance = distance_to(self, self->own);
    if (self->base.row.variant == P2PI_NEWTON_LAZY)
        p2p_vec_copy(self->before, p2p_view_of(self->X));
    return P2P_OK;
}

/*
 * Sends the update of H_i and, unless option=1, the distance l_i. With option=1, a round that a coin variant skips
 * does not compute the Hessian at all.
 */
p2p_status
p2pi_hessians_send_with_distance(p2pi_newton *self, p2p_method_context *m)
{
    const bool has_coin = self->base.row.variant >= P2PI_NEWTON_COIN && !p2pi_hessians_are_dense(self, m);
    double distance;

    if (self->option == 1 && has_coin && is_silent(self, m))
        return p2p_collective_send(m, self->change, P2P_NO_VECTOR);
    P2P_TRY(p2pi_hessians_send(self, m, &distance));
    if (self->option == 1)
        return P2P_OK;
    p2p_vec_set(self->l, 0, distance);
    return p2p_collective_send(m, self->numbers, p2p_view_of(self->l));
}

/* ---- root */

/*
 * Advances `mean` by `a` times the mean message of c. It is first reset to the mean of the stored references if they
 * differ by more than rounding error, as after a worker fails. p2p_collective_receive returns that mean without this
 * round's messages, because the gain of c is 0.
 */
p2p_status
p2pi_hessians_track(const p2pi_newton *self, p2p_method_context *m, p2p_collective *c, p2p_vec mean, p2p_vec scratch)
{
    const double rounding = 256 * p2p_dtype_epsilon(mean.type);

    P2P_TRY(p2p_collective_receive(m, c, scratch));
    const p2p_view z = p2p_view_of(scratch);
    size_t nodes = m->setting->nodes;
    p2p_heard last;

    if (p2p_vec_distance(z, p2p_view_of(mean)) > rounding * p2p_vec_norm2(z))
        p2p_vec_copy(mean, z);
    while (self->part == 0 && nodes > 1 && !p2p_collective_message(m, c, nodes - 1, &last))
        nodes--;
    p2pi_received_sum(m, c, scratch);
    p2p_vec_scale(scratch, 1 / (double)nodes);
    p2p_vec_axpy(mean, self->a, z);
    return P2P_OK;
}

/* Updates the root's mean Hessian H from this round's messages, which are uncompressed in a "dense" round. */
p2p_status
p2pi_hessians_follow(p2pi_newton *self, p2p_method_context *m)
{
    if (p2pi_hessians_are_dense(self, m))
        return p2p_collective_receive(m, self->first, self->H);
    if (self->base.row.variant == P2PI_NEWTON_COIN)
        return is_silent(self, m) ? P2P_OK : p2p_collective_receive(m, self->change, self->H);
    return p2pi_hessians_track(self, m, self->change, self->H, self->Q);
}

/* out <- (H + shift I)^-1 out. If `clips`, eigenvalues below mu are first raised to mu. */
p2p_status
p2pi_hessians_solve(p2pi_newton *self, const p2p_method_context *m, bool clips, double shift)
{
    const size_t d = m->setting->dim;
    double *matrix = self->work, *vectors = matrix + d * d, *b = vectors + d * d;

    p2p_symmetric_unpack(d, p2p_view_of(self->H), matrix);
    for (size_t i = 0; i < d; i++)
        matrix[i * d + i] += shift;
    p2p_vec_convert((p2p_vec){ b, d, P2P_F64 }, p2p_view_of(self->base.out));
    if (clips)
        p2pi_solve_clipped(d, matrix, self->mu, b, vectors, b + d);
    else if (!p2pi_solve_positive(d, matrix, b))
        return p2p_fail(P2P_EDIVERGED, "the mean Hessian is not positive definite: use option=1 with mu above 0");
    p2p_vec_convert(self->base.out, (p2p_view){ b, d, P2P_F64 });
    return P2P_OK;
}

p2p_status
p2pi_hessians_direction(p2pi_newton *self, p2p_method_context *m, bool clips)
{
    p2p_status st;

    if (!clips)
        P2P_TRY(p2p_collective_receive(m, self->numbers, self->l));
    st = p2pi_hessians_solve(self, m, clips, clips ? 0 : p2p_vec_get(p2p_view_of(self->l), 0));
    if (st != P2P_EDIVERGED || !(m->setting->smoothness > 0))
        return st;
    p2p_vec_scale(self->base.out, 1 / m->setting->smoothness); /* an indefinite Hessian: take a gradient step */
    return P2P_OK;
}

/* ---- start */

static p2p_status
open_collectives(p2pi_newton *self, p2p_method_context *m, size_t packed, size_t numbers)
{
    const int map = self->base.row.variant;
    const char *spec = map == P2PI_NEWTON_COIN ? "identity" : NULL;
    const p2p_memory memory = map == P2PI_NEWTON_COIN ? P2P_MEMORY_NONE : P2P_MEMORY_REFERENCE;
    const unsigned flags = map >= P2PI_NEWTON_LAZY ? P2P_COLLECTIVE_SILENT : 0;
    p2p_collective_config *first = P2PI_GATHER("identity", .memory = memory, .rate = 1, .gain = 1, .dim = packed);
    const p2p_compressor_constants *c;

    P2P_TRY(p2p_collective_open(m, &self->base.up, P2PI_GATHER("identity")));
    P2P_TRY(p2p_method_compressor_constants(m, spec, packed, &c, NULL));
    if (map != P2PI_NEWTON_FEDNL)
        self->a = 1;
    p2pi_if_auto(&self->a, c->traits & P2P_COMPRESSOR_UNBIASED ? 1 / (1 + p2pi_omega(c)) : 1);
    P2P_TRY(p2p_collective_open(
        m, &self->change,
        P2PI_GATHER(spec, .name = "H-each", .memory = memory, .rate = self->a, .dim = packed, .flags = flags)));
    first->of = memory == P2P_MEMORY_REFERENCE ? self->change : NULL;
    P2P_TRY(p2p_collective_open(m, &self->first, first));
    return p2p_collective_open(m, &self->numbers,
                               P2PI_GATHER("identity", .name = "z-each",
                                           .memory = self->part > 0 ? memory : P2P_MEMORY_NONE, .rate = 1,
                                           .dim = numbers));
}

static p2p_status
allocate(p2pi_newton *self, p2p_method_context *m, size_t packed, size_t numbers)
{
    const size_t d = m->setting->dim;

    if ((self->work = p2p_method_alloc(m, (2 * d * d + 2 * d) * sizeof *self->work)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(
        p2p_state_vector(m, "H", m->setting->roots > 1 ? P2P_STATE_REPLICATED : P2P_STATE_LOCAL, packed, &self->H));
    P2P_TRY(p2p_state_vector(m, "own", P2P_STATE_LOCAL, packed, &self->own));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, packed, &self->X));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, packed, &self->Q));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, numbers, &self->l));
    return self->base.row.variant == P2PI_NEWTON_LAZY
               ? p2p_state_vector(m, "y", P2P_STATE_LOCAL, packed, &self->before)
               : P2P_OK;
}

/*
 * An indefinite Hessian needs L for a gradient step. The hinge loss has no curvature at x_0, so full steps jump
 * between its linear pieces. Only option 1 can use such Hessians.
 */
static p2p_status
check_curvature(const p2pi_newton *self, const p2p_method_context *m)
{
    const bool hinge = m->problem->vt != NULL && (m->problem->vt->traits & P2PI_PROBLEM_HINGE);
    const bool convex = !(p2p_problem_flags(m->problem) & P2P_PROBLEM_NONCONVEX);
    double L, mu;

    P2P_TRY(p2p_problem_constants(m->problem, &L, &mu));
    if (((L > 0 || convex) && !hinge) || self->option == 1)
        return P2P_OK;
    if (hinge)
        return p2p_fail(P2P_ENOTSUP, "method \"%s\": full Newton steps diverge on problem svm", m->setting->method);
    return p2p_fail(
        P2P_ENOTSUP,
        "method \"%s\": problem \"%s\" is not convex; option=1,mu=M raises the eigenvalues of the Hessian to M",
        m->setting->method, p2p_problem_spec(m->problem));
}

/* The first Hessian shows that the problem has one, and lets it allocate its memory before the rounds. */
p2p_status
p2pi_hessians_start(p2pi_newton *self, p2p_method_context *m, size_t numbers)
{
    const size_t packed = m->setting->dim * (m->setting->dim + 1) / 2;

    self->base.rate = 1;
    p2pi_if_auto(&self->mu, m->setting->convexity);
    P2P_TRY(p2pi_check_matrix_size(m, DIM_MAX));
    P2P_TRY(p2pi_need_all_samples(m));
    P2P_TRY(open_collectives(self, m, packed, numbers));
    P2P_TRY(allocate(self, m, packed, numbers));
    if (self->option == 1 && !(self->mu > 0))
        return p2p_fail(P2P_EINVAL, "method \"%s\": option=1 requires mu above 0; set mu, or use option=2",
                        m->setting->method);
    P2P_TRY(p2p_problem_hessian(m->problem, p2p_view_of(m->x), self->work));
    return check_curvature(self, m);
}
