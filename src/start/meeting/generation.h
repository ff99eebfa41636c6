/* The next generation of a swarm. Node 0 invites. The old members derive its address and their secrets without a ticket. */
#ifndef P2PI_GENERATION_H
#define P2PI_GENERATION_H

#include "start/meeting/ticket.h"

#include <p2popt/meeting.h>

/** Check meeting->previous, and find the rank of this site in it. P2P_EINVAL, P2P_EREFUSED. */
p2p_status p2pi_generation_rank(const p2p_meeting *meeting, size_t *rank);

/** The value of the key previous in the next description. */
p2p_text p2pi_generation_link(const p2p_swarm *previous);

/** The secret that this site shares with another member, in place of a ticket. P2P_EINVAL: its key is invalid. */
p2p_status p2pi_generation_secret(const p2p_meeting *meeting, size_t other, uint8_t secret[P2PI_SECRET_BYTES]);

/**
 * The address of the meeting: meeting->relay, a relay of the members, or else the endpoint of node 0.
 *
 * @param is_running the node of the inviter has its port, so the meeting has the second port.
 * @return P2P_OK; P2P_EINVAL: there is no such address.
 */
p2p_status p2pi_generation_address(const p2p_meeting *meeting, int is_running, p2pi_ticket *ticket);
/** Turn tcp://HOST:PORT into the endpoint with the second port. */
void p2pi_generation_second_port(char *endpoint, size_t cap);

/** Check that the next description has the old members unchanged. P2P_EPROTO. */
p2p_status p2pi_generation_check(const p2p_meeting *meeting, const p2p_swarm *next);
/** Set meeting->listen_fd for an old member whose port is free, so that the others can test their edges. */
void p2pi_generation_listen(p2p_meeting *meeting, const p2p_card *own);

/** Returns 1 while the node of this site is in the earlier run. */
int p2pi_generation_is_running(const p2p_meeting *meeting);
/** Ask this node to stop, unless *was_asked. Returns 1 if it has ended. */
int p2pi_generation_stop(const p2p_meeting *meeting, int *was_asked);

#endif
