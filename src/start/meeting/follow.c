/* p2p_swarm_follow: the attendance of an old member (generation.h). */
#include "core/base/clock.h"
#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/swarm/description.h"
#include "start/meeting/attendance.h"
#include "start/meeting/generation.h"
#include "start/meeting/meeting_log.h"
#include "start/meeting/own_card.h"

#include <p2popt/unstable/swarm_details.h>
#include <p2popt/unstable/units.h>

/* After the run, a meeting that began during it is still at the second port. */
static p2p_status
search(p2pi_attendance *self, p2p_swarm **out)
{
    const p2p_meeting *m = &self->meeting;
    const double timeout = m->previous->values.connect_timeout;
    double idle_since = p2pi_clock();
    p2p_status st;

    for (unsigned attempt = 0; p2pi_clock() - idle_since < timeout; attempt++) {
        const int is_running = p2pi_generation_is_running(m);

        if ((st = p2pi_generation_address(m, is_running || attempt % 2 == 1, &self->ticket)) != P2P_OK)
            return st;
        if (attempt == 0)
            p2pi_meeting_log(m, P2PI_MEETING_NOTICE, "waiting for an invitation of %s at %s",
                             p2p_swarm_label(m->previous, 0).s, self->ticket.address);
        if ((st = p2pi_attendance_visit(self, 1, out)) != P2P_OK || *out != NULL)
            return st;
        if (is_running || self->last.was_heard)
            idle_since = p2pi_clock();
    }
    return p2p_fail(P2P_ETIMEDOUT, "%s has not invited for %s: it must run an invitation with `previous`",
                    p2p_swarm_label(m->previous, 0).s, p2p_quantity_format(P2P_TIME, timeout).s);
}

static p2p_status
follow(p2pi_attendance *self, p2p_swarm **out)
{
    const p2p_meeting *m = &self->meeting;
    const char *data;
    size_t rank;
    p2p_status st = p2pi_generation_rank(m, &rank);

    if (st != P2P_OK)
        return st;
    if (rank == 0)
        return p2p_fail(P2P_EINVAL, "this site is node 0, which invites: expected an invitation with `previous`");
    data = p2p_swarm_get(m->previous, "data");
    p2pi_swarm_card(m->previous, rank, &self->card);
    if ((st = p2pi_generation_secret(m, 0, self->ticket.secret)) != P2P_OK ||
        (st = p2pi_attendance_open(self, p2pi_generation_link(m->previous).s, data[0] != '\0' ? data : NULL)))
        return st;
    return search(self, out);
}

p2p_status
p2p_swarm_follow(p2p_swarm **out, p2p_meeting *meeting)
{
    P2PI_NO_CANCEL;
    p2pi_attendance self = { .misses_inviter = 0 };
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || meeting == NULL)
        return p2pi_fail_null(__func__);
    if ((st = p2pi_meeting_read(&self.meeting, meeting)) != P2P_OK)
        return st;
    st = follow(&self, out);
    p2pi_attendance_close(&self);
    return p2pi_meeting_conclude(meeting, &self.meeting, out, st);
}
