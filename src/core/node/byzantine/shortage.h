/*
 * A robust aggregator needs a minimum number of vectors. With fewer, a node learns nothing from the other nodes. Such a
 * shortage is logged, and may end if a neighbour rejoins. Otherwise the run of the node fails.
 * Tests: too_few_vectors_fail_the_run, too_few_vectors_wait_for_a_return.
 */
#ifndef P2PI_SHORTAGE_H
#define P2PI_SHORTAGE_H

#include "core/node/common/node_state.h"

typedef struct {
    size_t needed;  /* vectors, the own one included; 0: the aggregator is the mean */
    double since;   /* start of the present shortage; NaN: there is none */
    uint32_t round; /* in which it began */
    uint64_t count; /* of all shortages */
    size_t most;    /* maximum number of vectors in this shortage. The wait begins again if it grows */
} p2pi_shortage;

/** Errors of p2pi_aggregator_minimum. */
p2p_status p2pi_shortage_init(p2pi_shortage *self, const p2pi_node_state *node);

/**
 * Call this after each round.
 *
 * @param may_leave 1: neighbours leave when their data end, and this node may finish without them.
 * @return P2P_OK; P2P_ETIMEDOUT: the shortage has lasted too long, or until the last round.
 */
p2p_status p2pi_shortage_round(p2pi_shortage *self, const p2pi_node_state *node, int may_leave);

/** Returns true during the first return-timeout of a shortage. The node should then save its rounds. */
bool p2pi_shortage_awaits_return(const p2pi_shortage *self, const p2pi_node_state *node);

#endif
