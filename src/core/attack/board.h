/*
 * A shared board that makes Byzantine nodes omniscient when the swarm runs in one process. Each honest node posts its
 * vectors before compression, and a Byzantine node delays its messages until all honest nodes have posted for the
 * current hop. This cannot deadlock, because posting does not depend on any message of that hop. All functions are
 * thread-safe.
 */
#ifndef P2PI_BOARD_H
#define P2PI_BOARD_H

#include <p2popt/vector.h>
#include <stdint.h>

typedef struct p2pi_board p2pi_board;

/** depth: number of hops by which one node may be ahead of another. */
p2p_status p2pi_board_new(p2pi_board **out, size_t nodes, size_t depth);
void p2pi_board_destroy(p2pi_board **self);

/** Post a vector of a hop. Numbers of hops increase. kind: as in p2p_passing. Without memory, nothing is posted. */
void p2pi_board_post(p2pi_board *self, size_t node, uint64_t hop, uint32_t kind, p2p_view value);
/** The node has posted all vectors of this hop. UINT64_MAX: no node waits for it any more. */
void p2pi_board_close(p2pi_board *self, size_t node, uint64_t hop);
/** Returns true if all nodes have closed this hop. */
bool p2pi_board_complete(p2pi_board *self, uint64_t hop);
/** Copy a vector. Returns false if it was not posted. */
bool p2pi_board_read(p2pi_board *self, size_t node, uint64_t hop, uint32_t kind, p2p_vec out);

#endif
