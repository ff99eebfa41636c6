/* Encoding steps shared by most routes: compression, error feedback and reference vectors. */
#ifndef P2PI_ENCODING_H
#define P2PI_ENCODING_H

#include "core/collective/route.h"

/** Open a transfer for each compressor. model has the flags, the stream and the drawer of the route. */
p2p_status p2pi_encoding_open(p2p_collective *c, const p2p_collective_config *config, p2pi_transfer model);
/** Allocate the compression error, or the references of all members. */
p2p_status p2pi_encoding_open_memory(p2p_collective *c, const p2p_collective_config *config);
/** Add the message for x to the hop. x may be P2P_NO_VECTOR. change: as in p2pi_route. */
p2p_status p2pi_encoding_send(p2p_collective *c, p2pi_direction direction, p2p_view x, bool change);
/** Add the messages of this stage to the references, until they have moved by `to` times the messages. */
p2p_status p2pi_encoding_move(p2p_collective *c, double to);
/** Move the references by their rate. */
p2p_status p2pi_encoding_finish(p2p_collective *c);

static inline double
p2pi_rate_of(const p2p_collective *c)
{
    return c->agreed_rate != NULL ? *c->agreed_rate : c->rate;
}

/** A single entry beside a longer iterate does not count as a sent vector. */
static inline bool
p2pi_is_single_entry(const p2p_collective *c)
{
    return c->shape.dim == 1 && c->comm->shape.dim > 1;
}

#endif
