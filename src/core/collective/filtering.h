/*
 * Applies a node's filter F (p2popt/internal/filter.h) to outgoing vectors. Unless P2P_FILTER_SELF is set, the method
 * continues with the unfiltered x while neighbour j receives C(F(x)). With innovation compression, j receives
 * C(F(x) - h_j), where h_j is its copy of this node's reference vector.
 */
#ifndef P2PI_FILTERING_H
#define P2PI_FILTERING_H

#include "core/collective/route.h"

/** Allocate the memory that the filter needs for an open collective. P2P_ENOTSUP: its route cannot be filtered. */
p2p_status p2pi_filter_open(p2p_collective *c);
/** With P2P_FILTER_SELF: returns F(x). Else returns x. */
p2p_view p2pi_filter_own(p2p_collective *c, p2p_view x);
/** x is being encoded, as a difference to the references unless they are NULL. */
void p2pi_filter_note(p2p_collective *c, p2p_view x, const p2pi_state *references);
/** The filter is ready: encode the messages for the neighbours. P2P_EDIVERGED: F(x) is not finite. */
p2p_status p2pi_filter_apply(p2p_collective *c);
/**
 * In an exchange (straggler_gossip.h), this node's only reference vector for an edge follows F(x). Return it plus
 * x - F(x), so that the method continues with x. Call this at most once per round and neighbour.
 */
p2p_vec p2pi_filter_undo(const p2p_collective *c, size_t neighbour, p2p_vec reference);
/** Show the vectors of the neighbours to the filter, after the stage. */
p2p_status p2pi_filter_overhear(p2p_collective *c);

#endif
