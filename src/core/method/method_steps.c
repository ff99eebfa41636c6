/*
 * Operations that methods of all kinds share, such as opening a collective, taking a proximal gradient step and
 * summing the received vectors (method_steps.h).
 */
#include "core/method/method_steps.h"

p2p_status
p2pi_open_plain(p2p_method_context *m, p2p_collective **out, p2p_route route, unsigned flags)
{
    return p2p_collective_open(m, out,
                               &(p2p_collective_config){ .route = route, .compressor = "identity", .flags = flags });
}

p2p_status
p2pi_open_sum(p2p_method_context *m, p2p_collective **out, const char *spec, size_t dim, unsigned stream)
{
    const p2p_collective_config config = { .route = P2P_ROUTE_ALL_REDUCE,
                                           .compressor = spec,
                                           .dim = dim,
                                           .flags = P2P_COLLECTIVE_SUMMED,
                                           .stream = stream + 1 };

    return p2p_collective_open(m, out, &config);
}

p2p_status
p2pi_copy_of_x(p2p_method_context *m, const char *name, p2p_keeping keeping, p2p_vec *out)
{
    P2P_TRY(p2p_state_vector(m, name, keeping, 0, out));
    p2p_vec_copy(*out, p2p_view_of(m->x));
    return P2P_OK;
}

p2p_view
p2pi_at_x(void *self, p2p_method_context *m)
{
    (void)self;
    return p2p_view_of(m->x);
}

p2p_status
p2pi_prox_step(p2p_method_context *m, double step, p2p_vec g, p2p_vec z)
{
    p2p_vec_combine(z, 1, p2p_view_of(m->x), -step, p2p_view_of(g));
    return p2p_method_prox(m, step, z);
}

double
p2pi_first_uniform(const p2p_method_context *m, uint32_t node, uint32_t round, uint32_t stream)
{
    p2p_random random = p2p_random_open(m->setting->seed, node, round, stream);
    double u;

    p2p_random_uniform(&random, 1, &u);
    return u;
}

size_t
p2pi_received_sum(p2p_method_context *m, p2p_collective *c, p2p_vec z)
{
    size_t count = 0;
    p2p_heard one;

    p2p_vec_zero(z);
    for (size_t i = 0; p2p_collective_message(m, c, i, &one); i++)
        if (one.v.data != NULL) {
            p2p_vec_axpy(z, 1, one.v);
            count++;
        }
    return count;
}

/* z = w_ii z + sum_j w_ij v_j, where v_j is the vector received from neighbour j. */
void
p2pi_add_neighbours(p2p_method_context *m, p2p_collective *c, p2p_vec z)
{
    p2p_heard one;

    for (size_t i = 0; p2p_collective_message(m, c, i, &one); i++)
        if (one.node == m->setting->rank)
            p2p_vec_scale(z, one.weight);
    for (size_t i = 0; p2p_collective_message(m, c, i, &one); i++)
        if (one.node != m->setting->rank && one.v.data != NULL)
            p2p_vec_axpy(z, one.weight, one.v);
}
