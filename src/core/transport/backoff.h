/*
 * Limits the exponential backoff of TCP's retransmissions. Without a limit, a connection stays silent after an outage
 * for up to as long as the outage itself has lasted. A fixed limit would flood a slow line, on which a packet can
 * wait for many seconds, so the limit follows the longest recent round-trip time.
 *
 * Only Linux 6.15 and later can enforce the limit.
 *
 * CUBIC and Reno also back off by shrinking their window after every loss, which halves the speed of long messages on
 * a lossy path. Such a connection is switched to BBR, which does not take a loss for congestion.
 */
#ifndef P2PI_BACKOFF_H
#define P2PI_BACKOFF_H

#include "core/base/os/os_descriptor.h"

enum { P2PI_BACKOFF_PERIOD = 250 }; /* milliseconds between two updates, well below the shortest limit */

/** What is known about a path. It is zeroed at first, and can outlast a connection. */
typedef struct {
    double peak;       /* the longest recent timeout before any backoff, in seconds */
    double updated_at; /* by p2pi_clock */
    uint64_t bbr_for;  /* p2pi_os_connection_id of the last connection for which BBR was requested */
} p2pi_backoff;

/** Record a measurement of the path. */
void p2pi_backoff_observe(p2pi_backoff *self, const p2pi_os_tcp_state *tcp, double now);
/** Returns the seconds by which the limit of this path exceeds that of a fast one. */
double p2pi_backoff_excess(const p2pi_backoff *self);
/** Measure the TCP connection fd, and set its limit and its congestion control. Call this regularly. */
void p2pi_backoff_update(p2pi_backoff *self, int fd, double now);

#endif
