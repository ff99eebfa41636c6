/* Wrappers for the application callbacks that both the inviter and the guests use. */
#include "start/meeting/meeting_log.h"

#include "core/base/clock.h"
#include "core/base/fail.h"
#include "core/base/text.h"

#include <p2popt/internal/swarm_details.h>

enum { LONG_WAIT = 120 /* seconds */ };

void
p2pi_meeting_log(const p2p_invitation_config *meeting, p2p_log_level level, const char *format, ...)
{
    char line[1024] = "";
    va_list arguments;

    if (meeting->on_log == NULL)
        return;
    va_start(arguments, format);
    p2pi_text_vappend(line, sizeof line, format, arguments);
    va_end(arguments);
    p2pi_text_make_printable(line);
    meeting->on_log(meeting->user, level, 0, line);
}

void
p2pi_meeting_log_swarm(const p2p_invitation_config *meeting, const p2p_swarm *swarm)
{
    for (size_t rank = 0; rank < p2p_swarm_size(swarm); rank++)
        if (p2p_swarm_endpoint(swarm, rank) != NULL)
            p2pi_meeting_log(meeting, P2P_LOG_NOTICE, "member: %s at %s, with the key %s",
                             p2p_swarm_label(swarm, rank).s, p2p_swarm_endpoint(swarm, rank),
                             p2p_swarm_public_key(swarm, rank));
    p2pi_meeting_log(meeting, P2P_LOG_NOTICE, "swarm code %s: all sites must see this code", p2p_swarm_code(swarm).s);
}

void
p2pi_meeting_remind(const p2p_invitation_config *meeting, double began, bool *has_reminded)
{
    if (!*has_reminded && (*has_reminded = p2pi_clock() - began > LONG_WAIT))
        p2pi_meeting_log(meeting, P2P_LOG_WARNING,
                         "ranks are still missing after %d s: start them, or stop waiting with Ctrl-C or SIGTERM",
                         LONG_WAIT);
}

p2p_status
p2pi_meeting_wait(const p2p_invitation_config *meeting)
{
    return meeting->on_wait != NULL ? P2PI_CALLBACK(meeting->on_wait(meeting->user)) : P2P_OK;
}
