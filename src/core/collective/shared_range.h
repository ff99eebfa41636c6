/*
 * Dynamic scaling of a quantiser. Every node computes the range s_k = first decay^k itself, so it is not transmitted.
 *
 * Reference vectors can move by at most first min(k, 1 / (1 - decay)) in k rounds. A range below the rounding error
 * of entries of that size would have no effect, so it is doubled at that point and then decays again.
 *
 * When an edge of the swarm fails or is restored, the optimum shifts and the range may be too small to track it. From
 * then on, a node whose reference lags behind doubles its own range until the reference catches up, and sends the
 * number of doublings with each message. With minibatches it does so from the first round, because their noise does
 * not decay.
 *
 * If `first` depends on a gradient computed by the application, it is unknown before the first round and the nodes
 * cannot agree on it. s_0 is then a small constant, which each node doubles up to its own `first` and adapts from the
 * outset.
 */
#ifndef P2PI_SHARED_RANGE_H
#define P2PI_SHARED_RANGE_H

#include "core/collective/communicator.h"

typedef struct {
    const double *first; /* NULL: the compressor needs no range */
    double decay;
    bool adapts;      /* the node adapts its range from the start */
    bool widens;      /* it begins to adapt, instead of a warning, if the range is too small */
    bool local;       /* *first is not equal at all nodes */
    double s, round;  /* s_k and k */
    double seen;      /* entries outside the range so far */
    double doublings; /* of this node's range */
    double lag;       /* successive rounds with an entry outside the range */
} p2pi_shared_range;

/** Register the state. */
p2p_status p2pi_shared_range_start(p2pi_shared_range *self, p2pi_comm *comm);
/** Set the range of this round in the transfer. s_k is bitwise identical at a node that joined later. */
void p2pi_shared_range_apply(p2pi_shared_range *self, p2pi_transfer *transfer);
/**
 * Call this after the messages of each round. If entries fell outside the range, it is doubled. If it cannot grow and
 * `warning` is empty, a warning of at most `cap` bytes is written instead.
 */
void p2pi_shared_range_watch(p2pi_shared_range *self, const p2pi_comm *comm, char *warning, size_t cap);

#endif
