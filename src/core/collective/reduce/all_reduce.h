/*
 * All-reduce of encoded messages. The compressor works in phases (p2pi_stage, core/compress/collective.h), each of
 * which computes a sum, a maximum or a minimum, or distributes a leader's bytes. The number of hops per phase is:
 *
 *     complete graph   1         all nodes send to all, and each reduces in ascending order of node
 *     star             2         the root reduces in the same order, and sends the result back
 *     ring             2 (n-1)   each node adds its segment and passes it on; then the sums go around
 *
 * If a node fails, the others continue without it, and a ring becomes a path. Floating-point means then cover the
 * remaining nodes, while the failed node counts as 0 in integer sums and in maxima.
 *
 * An all-reduce is abandoned if the ring changes while it runs, or if the leader is missing on a complete graph. A
 * node that notices this sends empty messages in the remaining hops, so that no node uses an incomplete sum.
 */
#ifndef P2PI_ALL_REDUCE_H
#define P2PI_ALL_REDUCE_H

#include "core/collective/communicator.h"

/** Open a transfer for all-reduces of dim entries. P2P_ENOTSUP: the messages of the compressor cannot be added. */
p2p_status p2pi_all_reduce_open(p2pi_comm *comm, const char *spec, size_t stream, size_t dim, p2pi_transfer **out);
/** Returns the number of hops. The last ones may have no messages. */
size_t p2pi_all_reduce_hops(const p2pi_transfer *transfer);
/** Send the message of a hop. x is read in hop 0. P2P_EDIVERGED: an entry is not finite. */
p2p_status p2pi_all_reduce_send(p2pi_transfer *transfer, size_t hop, p2p_view x);
/** Use the messages of that hop. P2P_ETIMEDOUT: the root of a star has failed. P2P_EPROTO: the sum is invalid. */
p2p_status p2pi_all_reduce_receive(p2pi_transfer *transfer);
bool p2pi_all_reduce_is_lost(const p2pi_transfer *transfer);
/** After the last hop, unless it is lost: the mean of C(x) over all nodes, and the compression error of this node. */
p2p_status p2pi_all_reduce_finish(p2pi_transfer *transfer, p2p_vec mean, p2p_vec error);

#endif
