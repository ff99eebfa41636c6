/*
 * Agrees by max-consensus on a diagonal scaling of x under which no diagonal entry of any node's Hessian exceeds 1
 * (common_scale.h).
 */
#include "core/method/newton/common_scale.h"
#include "core/method/method_steps.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>

static void
raise_to_diagonal(p2p_vec v, const double *matrix)
{
    for (size_t i = 0; i < v.dim; i++)
        p2p_vec_set(v, i, fmax(p2p_vec_get(p2p_view_of(v), i), fabs(matrix[i * v.dim + i])));
}

/*
 * Initialises the curvatures from the diagonals of the Hessian at x_0 and of the smoothness matrix, if there is one.
 * Evaluating the Hessian here also lets the problem allocate its memory before the first round.
 */
p2p_status
p2pi_common_scale_start(p2pi_common_scale *self, p2p_method_context *m, double *matrix)
{
    p2p_status st;

    if ((self->unit = p2p_method_alloc(m, m->setting->dim * sizeof *self->unit)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2p_state_vector(m, "curvature", P2P_STATE_LOCAL, 0, &self->curvature));
    P2P_TRY(p2p_problem_hessian(m->problem, p2p_view_of(m->x), matrix));
    raise_to_diagonal(self->curvature, matrix);
    st = p2p_problem_smoothness_matrix(m->problem, matrix);
    if (st == P2P_OK)
        raise_to_diagonal(self->curvature, matrix);
    if (st == P2P_OK || st == P2P_ENOTSUP)
        return p2pi_open_plain(m, &self->gossip, P2P_ROUTE_GOSSIP, 0);
    return st;
}

void
p2pi_common_scale_receive(p2pi_common_scale *self, p2p_method_context *m)
{
    p2p_heard other;

    for (size_t i = 0; p2p_collective_message(m, self->gossip, i, &other); i++)
        p2p_map(P2P_MAP_MAX, self->curvature, (p2p_operands){ .a = 1, .x = other.v });
}

void
p2pi_common_scale_update(p2pi_common_scale *self)
{
    for (size_t i = 0; i < self->curvature.dim; i++) {
        const double curvature = p2p_vec_get(p2p_view_of(self->curvature), i);

        self->unit[i] = curvature > 0 ? 1 / sqrt(curvature) : 1;
    }
}

p2p_status
p2pi_common_scale_hessian(const p2pi_common_scale *self, p2p_method_context *m, double *matrix, p2p_vec packed)
{
    const p2p_status st = p2p_problem_hessian(m->problem, p2p_view_of(m->x), matrix);
    const size_t d = m->setting->dim;

    for (size_t i = 0; i < d; i++)
        for (size_t j = i; j < d; j++)
            matrix[i * d + j] *= self->unit[i] * self->unit[j];
    p2p_symmetric_pack(d, matrix, packed);
    return st;
}

void
p2pi_common_scale_apply(const p2pi_common_scale *self, p2p_vec v)
{
    for (size_t i = 0; i < v.dim; i++)
        p2p_vec_set(v, i, self->unit[i] * p2p_vec_get(p2p_view_of(v), i));
}
