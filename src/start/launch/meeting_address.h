/* Exchanges peer records at the rendezvous address given by P2POPT_MEET. */
#ifndef P2PI_MEETING_ADDRESS_H
#define P2PI_MEETING_ADDRESS_H

#include "start/launch/gather.h"

#include <p2popt/internal/node_details.h>

typedef struct {
    char endpoint[P2P_TEXT_MAX], host[P2P_TEXT_MAX];
    size_t rank, nodes;
    double seconds;
    const p2p_launch *launch;
} p2pi_meeting_address;

/**
 * Read the variable and wait until its host name resolves, because the route to that host determines the local
 * address. Rank 0 does not wait, since its name may not be published until it is listening.
 *
 * @return P2P_OK; P2P_EINVAL; P2P_ETIMEDOUT.
 */
p2p_status p2pi_meeting_address_find(p2pi_meeting_address *self, const p2p_launcher *launcher,
                                     const p2p_launch *launch, double seconds);

/** As p2pi_gather_peer_records. */
p2p_status p2pi_meeting_address_peer_records(const p2pi_meeting_address *self, const p2p_peer *own,
                                             char note[P2PI_NOTE_SIZE], p2p_peer *records);

#endif
