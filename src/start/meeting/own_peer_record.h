/* Builds this site's peer record for a meeting: chooses its name and endpoint, and opens its port. */
#ifndef P2PI_OWN_PEER_RECORD_H
#define P2PI_OWN_PEER_RECORD_H

#include <p2popt/unstable/invitation.h>

/** Copy and validate the application's meeting parameters. P2P_EINVAL, P2P_ENOTSUP, P2P_EIO. */
p2p_status p2pi_meeting_read(p2p_invitation_config *out, const p2p_invitation_config *given);
/** Close listen_fd, if it is open. */
void p2pi_meeting_close_port(p2p_invitation_config *self);
/** Hand listen_fd over to the application or, after a failure, close it and destroy the swarm. Returns the status. */
p2p_status p2pi_meeting_conclude(p2p_invitation_config *given, p2p_invitation_config *self, p2p_swarm **swarm,
                                 p2p_status status);

/**
 * Build the peer record, and set meeting->listen_fd if the site listens.
 *
 * @param address the meeting's address: a relay, or the inviter as seen by a guest. NULL if this site invites without
 *     a relay.
 * @param earlier the endpoint used before a restart, or "". Its port overrides the default.
 * @return P2P_OK; P2P_EINVAL; P2P_EIO if the machine has no address or the port cannot be opened; P2P_ENOMEM.
 */
p2p_status p2pi_own_peer_record(p2p_peer *out, p2p_invitation_config *meeting, const char *address,
                                const char *earlier);

/**
 * Move the peer record and meeting->listen_fd to the next free port. Returns false if the port was given explicitly
 * or none is free.
 */
bool p2pi_own_peer_record_move(p2p_peer *record, p2p_invitation_config *meeting);

#endif
