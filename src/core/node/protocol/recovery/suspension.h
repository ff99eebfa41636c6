/*
 * SGD has a fixed budget of rounds and forgets the data of an absent site. The other nodes therefore train only while
 * enough rounds remain for that site to catch up, and then suspend the run until it returns or return-timeout
 * expires. This applies to the runs of p2pi_waits_for_sites. PROTOCOL.md: "Why a node waits".
 */
#ifndef P2PI_SUSPENSION_H
#define P2PI_SUSPENSION_H

#include "core/node/protocol/components.h"

/** Between rounds, or hops of the final check, returns true while the node must wait for an absent site. */
bool p2pi_suspension_holds(const p2pi_machine *self);
/** Returns true if the node has the result of the final check, and stays for a neighbour that may return for it. */
bool p2pi_suspension_has_pending_result(const p2pi_machine *self);

#endif
