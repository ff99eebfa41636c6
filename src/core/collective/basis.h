/*
 * Compression in a sender-specific basis (p2p_basis). A vector x is sent as C(R^-1 x), and receivers multiply it by
 * R. The symmetric matrix R is sent once, as its upper triangle or its diagonal. The diagonal of R^2 is passed to the
 * compressor as per-entry weights.
 */
#ifndef P2PI_BASIS_H
#define P2PI_BASIS_H

#include "core/collective/communicator.h"

typedef struct p2pi_basis p2pi_basis;

/** Set comm->basis. */
p2p_status p2pi_basis_open(p2pi_comm *comm, const p2p_basis *given);
/** In round 0, add R to the hop, before the first vector. */
p2p_status p2pi_basis_send(p2pi_comm *comm, p2pi_direction direction);

/* For transfers with P2PI_DECODED whose owner is the basis. */
p2p_status p2pi_basis_encode(p2pi_transfer *transfer, p2p_view x);
/** As p2pi_transfer_encode_for. */
p2p_status p2pi_basis_encode_for(p2pi_transfer *transfer, size_t neighbour, const p2p_message_context *env,
                                 p2p_view x);
/** y = the vector in a message of this node. */
p2p_status p2pi_basis_decode(const p2pi_transfer *transfer, const p2p_message_context *env, p2pi_message message,
                             p2p_vec y);
p2pi_accept_fn p2pi_basis_accept;

#endif
