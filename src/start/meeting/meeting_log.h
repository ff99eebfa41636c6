/* Wrappers for the application callbacks that both the inviter and the guests use. */
#ifndef P2PI_MEETING_LOG_H
#define P2PI_MEETING_LOG_H

#include <p2popt/unstable/invitation.h>

void p2pi_meeting_log(const p2p_invitation_config *meeting, p2p_log_level level, const char *format, ...)
    P2P_PRINTF(3, 4);
/** Log the members and the swarm code. */
void p2pi_meeting_log_swarm(const p2p_invitation_config *meeting, const p2p_swarm *swarm);
/** Say once how to end a long wait for other ranks. `began` is a time of p2pi_clock. */
void p2pi_meeting_remind(const p2p_invitation_config *meeting, double began, bool *has_reminded);

/** Returns the status of on_wait. */
p2p_status p2pi_meeting_wait(const p2p_invitation_config *meeting);

#endif
