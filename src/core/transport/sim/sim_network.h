/*
 * A discrete-event network simulator with a virtual clock. Simultaneous events are processed in order of creation,
 * which makes runs deterministic. Packets are reference-counted.
 */
#ifndef P2PI_SIM_NETWORK_H
#define P2PI_SIM_NETWORK_H

#include <p2popt/unstable/simulator.h>

#include "core/transport/sim/sim_processor.h"
#include "core/transport/transport.h"

typedef struct p2pi_sim p2pi_sim;

/**
 * Decides the fate of a packet, in addition to the latency and bandwidth of its link.
 *
 * @param packet may be changed: it is this receiver's own copy.
 * @param delay  seconds to add, 0 on entry.
 * @return how often it arrives: 0 is lost, 2 is doubled.
 */
typedef int p2pi_sim_fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay);

/** links is copied. seed determines the lost packets. */
p2p_status p2pi_sim_new(p2pi_sim **out, size_t nodes, const p2p_sim_links *links, uint64_t seed);
void p2pi_sim_destroy(p2pi_sim **self);

/**
 * Connect a node to the network, for the first time or again. Its neighbours get P2PI_LINK_UP.
 *
 * @param peers count numbers of neighbours, borrowed.
 * @return its link, owned by the network; NULL without memory (message set).
 */
p2pi_link *p2pi_sim_join(p2pi_sim *self, uint32_t node, size_t count, const uint32_t *peers,
                         const p2pi_link_client *client);
/** Disconnect a node. Packets in transit to it are lost, and its neighbours get P2PI_LINK_DOWN. */
void p2pi_sim_leave(p2pi_sim *self, uint32_t node);
/** Detach the client of a node that has ended. Its last packets still arrive, and its neighbours get no event. */
void p2pi_sim_detach(p2pi_sim *self, uint32_t node);
/** Delay all events of a node until a time. */
void p2pi_sim_freeze(p2pi_sim *self, uint32_t node, double until);
/** Put a node on one side of a partition. Packets between different sides are lost. All nodes begin on side 0. */
void p2pi_sim_side(p2pi_sim *self, uint32_t node, int side);
void p2pi_sim_set_fate(p2pi_sim *self, p2pi_sim_fate *fate, void *user);

/** The packets of a node leave when its processor has completed the work before them. */
p2pi_processor *p2pi_sim_processor(p2pi_sim *self, uint32_t node);

/** Returns the node that the links may slow down, or whose packets they lose. */
uint32_t p2pi_sim_sick_node(const p2pi_sim *self);

double p2pi_sim_now(const p2pi_sim *self);
/** Returns the seconds in which real nodes would open and close their connections. The clock does not count them. */
double p2pi_sim_connection_seconds(const p2pi_sim *self);

enum { P2PI_SIM_OVER = 0, P2PI_SIM_ARRIVAL = 1, P2PI_SIM_WAKE = 2 /* and above */ };

/** Wake a node at a time: then p2pi_sim_next returns reason, P2PI_SIM_WAKE or more. P2P_ENOMEM. */
p2p_status p2pi_sim_wake(p2pi_sim *self, uint32_t node, int reason, double time);

/**
 * Advance the clock to the next event. If it is a packet, the client of its receiver gets it.
 *
 * @return the kind of the event, or P2PI_SIM_OVER if none is left. *node is set to its node before
 *     the client is called.
 */
int p2pi_sim_next(p2pi_sim *self, uint32_t *node);

/** Returns true if a packet was lost for lack of memory. */
bool p2pi_sim_failed(const p2pi_sim *self);

#endif
