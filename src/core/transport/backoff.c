/* Limits the backoff of TCP's retransmissions to a multiple of the timeout of RFC 6298. See backoff.h. */
#include "core/transport/backoff.h"

#include <math.h>

/*
 * Seconds. A line that is idle between two bursts has short round trips, which must not erase the memory of a burst.
 */
enum { HALF_LIFE = 60 };
enum { BACKOFF_FACTOR = 2 }; /* TCP may still back off once, in case the queues have grown */
enum { SHORTEST_LIMIT = 1 }; /* seconds; Linux allows no less */
/*
 * Unacknowledged bytes from which a connection counts as a bulk transfer, a little more than TCP's initial window. On
 * lossy paths, BBR was twice as fast as CUBIC with messages of 60 kB, but 5 to 15 % slower with 7 kB.
 */
enum { BULK_BYTES = 16384 };

void
p2pi_backoff_observe(p2pi_backoff *self, const p2pi_os_tcp_state *tcp, double now)
{
    const double remembered = self->peak * exp2((self->updated_at - now) / HALF_LIFE);

    self->peak = fmax(remembered, tcp->round_trip + 4 * tcp->round_trip_deviation);
    self->updated_at = now;
}

double
p2pi_backoff_excess(const p2pi_backoff *self)
{
    return fmax(BACKOFF_FACTOR * self->peak - SHORTEST_LIMIT, 0);
}

/* Ask only once, because the kernel searches for a missing module at every request of a privileged process. */
static void
choose_congestion_control(p2pi_backoff *self, int fd, const p2pi_os_tcp_state *tcp)
{
    if (tcp->retransmissions == 0 || p2pi_os_unsent_bytes(fd) < BULK_BYTES)
        return;
    const uint64_t connection = p2pi_os_connection_id(fd);

    if (connection != self->bbr_for)
        p2pi_os_request_bbr(fd);
    self->bbr_for = connection;
}

void
p2pi_backoff_update(p2pi_backoff *self, int fd, double now)
{
    p2pi_os_tcp_state tcp;

    p2pi_os_tcp_look(fd, &tcp);
    p2pi_backoff_observe(self, &tcp, now);
    p2pi_os_limit_retransmission_timeout(fd, SHORTEST_LIMIT + p2pi_backoff_excess(self));
    choose_congestion_control(self, fd, &tcp);
}
