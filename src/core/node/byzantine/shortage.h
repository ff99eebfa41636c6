/*
 * Detects when a robust aggregator receives fewer vectors than it requires, in which case the node learns nothing
 * from the others. Such a shortage is logged, and the node's run fails unless enough neighbours rejoin in time.
 * Tests: too_few_vectors_fail_the_run, too_few_vectors_wait_for_a_return.
 */
#ifndef P2PI_SHORTAGE_H
#define P2PI_SHORTAGE_H

#include "core/node/common/node_state.h"

typedef struct {
    size_t needed;  /* vectors required, including this node's; 0: no minimum */
    double since;   /* start of the current wait; NaN: no shortage */
    uint32_t round; /* in which the shortage began */
    uint64_t count; /* shortages so far, for throttling the log */
    size_t most;    /* highest vector count in this shortage; exceeding it restarts the wait */
} p2pi_shortage;

/** Fails like p2pi_aggregator_minimum. */
p2p_status p2pi_shortage_init(p2pi_shortage *self, const p2pi_node_state *node);

/**
 * Call after each round.
 *
 * @param may_leave 1 if neighbours leave when they run out of data, and this node may finish without them.
 * @return P2P_OK, or P2P_ETIMEDOUT if the shortage has lasted too long or persists in the last round.
 */
p2p_status p2pi_shortage_round(p2pi_shortage *self, const p2pi_node_state *node, bool may_leave);

/**
 * Returns true during the first return-timeout of a shortage, when the node should slow down so as not to use up its
 * rounds.
 */
bool p2pi_shortage_awaits_return(const p2pi_shortage *self, const p2pi_node_state *node);

#endif
