/* Operations that methods of all kinds share. */
#ifndef P2PI_METHOD_STEPS_H
#define P2PI_METHOD_STEPS_H

#include <p2popt/random.h>
#include <p2popt/unstable/kernels.h>
#include <p2popt/unstable/method.h>

/** Open a collective of uncompressed vectors. */
p2p_status p2pi_open_plain(p2p_method_context *m, p2p_collective **out, p2p_route route, unsigned flags);
/**
 * Open an all-reduce with P2P_COLLECTIVE_SUMMED. dim is as in p2p_collective_config. stream: its random stream, from
 * 0.
 */
p2p_status p2pi_open_sum(p2p_method_context *m, p2p_collective **out, const char *spec, size_t dim, unsigned stream);
/** As p2p_state_vector, but the vector starts at x_0. */
p2p_status p2pi_copy_of_x(p2p_method_context *m, const char *name, p2p_keeping keeping, p2p_vec *out);

/** Point function of stages that need the gradient at the iterate. */
p2p_view p2pi_at_x(void *self, p2p_method_context *m);
/** z = prox(x - step g). */
p2p_status p2pi_prox_step(p2p_method_context *m, double step, p2p_vec g, p2p_vec z);
/** Returns the first number in [0, 1) of a random stream. */
double p2pi_first_uniform(const p2p_method_context *m, uint32_t node, uint32_t round, uint32_t stream);
/** z = sum of the vectors of this stage, including the vector of this node. Returns their number. */
size_t p2pi_received_sum(p2p_method_context *m, p2p_collective *c, p2p_vec z);
/** z = w_ii z + sum_j w_ij v_j, over the neighbours j whose vectors have arrived. */
void p2pi_add_neighbours(p2p_method_context *m, p2p_collective *c, p2p_vec z);

/** The dim entries of x from entry `from` on, without a copy. */
static inline p2p_vec
p2pi_slice(p2p_vec x, size_t from, size_t dim)
{
    return (p2p_vec){ (char *)x.data + from * p2p_dtype_size(x.type), dim, x.type };
}

#endif
