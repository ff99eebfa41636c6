/* The monotonic clock, and waiting with a timeout (clock.h). */
#include "core/base/clock.h"

#include <errno.h>
#include <math.h>
#include <poll.h>
#include <time.h>

double
p2pi_clock(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + 1e-9 * (double)t.tv_nsec;
}

bool
p2pi_await(int fd, double seconds)
{
    const double until = p2pi_clock() + seconds;
    int ready;

    do
        ready = poll(&(struct pollfd){ fd, POLLIN, 0 }, 1, (int)ceil(1000 * fmax(until - p2pi_clock(), 0)));
    while (ready < 0 && errno == EINTR);
    return ready > 0;
}
