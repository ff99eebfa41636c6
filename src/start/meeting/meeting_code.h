/* Fingerprints that operators compare out of band. The swarm code is declared in p2popt/internal/swarm_details.h. */
#ifndef P2PI_MEETING_CODE_H
#define P2PI_MEETING_CODE_H

#include "start/meeting/ticket.h"

#include <p2popt/internal/swarm_details.h>
#include <p2popt/unstable/invitation.h>

/** The pair code: 80 bits of a hash of the keys of inviter and guest, and of the secret of the ticket. */
p2p_code p2pi_pair_code(const char *inviter, const char *guest, const uint8_t secret[P2PI_SECRET_BYTES]);

#endif
