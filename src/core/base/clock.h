/* The monotonic clock, and waiting with a timeout. */
#ifndef P2PI_CLOCK_H
#define P2PI_CLOCK_H

/** Seconds since an arbitrary start, never going back. */
double p2pi_clock(void);

/** Returns true as soon as fd is readable, or false after this time. A signal does not end the wait. fd may be -1. */
bool p2pi_await(int fd, double seconds);

#endif
