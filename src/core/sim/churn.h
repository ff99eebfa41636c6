/*
 * Fault injection for a simulated swarm: crashes with restarts, frozen nodes and network partitions. The seed
 * determines when and where they occur.
 */
#ifndef P2PI_CHURN_H
#define P2PI_CHURN_H

#include "core/transport/sim/sim_network.h"

typedef enum { P2PI_FAULT_NONE, P2PI_FAULT_KILL, P2PI_FAULT_START } p2pi_fault;
typedef struct p2pi_churn p2pi_churn;

/** Begin the faults now. network and links are borrowed. *out is from malloc. P2P_ENOMEM. */
p2p_status p2pi_churn_new(p2pi_churn **out, p2pi_sim *network, const p2p_sim_links *links, uint64_t seed,
                          size_t nodes);
/**
 * Apply the faults that are due to the network, up to the next one for which the caller must kill or start a node.
 */
p2pi_fault p2pi_churn_next(p2pi_churn *self, size_t *node);

#endif
