/* Reports the passes over a data file to the observer of this thread (passes.h, p2popt/internal/reading.h). */
#include "tables/data/passes.h"

#include <p2popt/internal/reading.h>
#include <stddef.h>

static thread_local struct {
    p2p_reading_fn *observer;
    void *user;
    p2p_interrupted_fn *is_interrupted;
    const char *path; /* NULL: no pass is open */
    int number;
} pass;

void
p2p_reading_observe(p2p_reading_fn *observer, void *user)
{
    pass.observer = observer;
    pass.user = user;
}

void
p2p_reading_interrupt_by(p2p_interrupted_fn *is_interrupted)
{
    pass.is_interrupted = is_interrupted;
}

p2p_status
p2pi_pass_check(void)
{
    if (pass.is_interrupted == NULL || !pass.is_interrupted())
        return P2P_OK;
    return p2p_fail(P2P_ECANCELED, "reading the data was interrupted");
}

static void
notify(double fraction)
{
    if (pass.observer != NULL && pass.path != NULL)
        pass.observer(pass.user, pass.path, pass.number, fraction);
}

void
p2pi_pass_begin(const char *path, int number)
{
    pass.path = path;
    pass.number = number;
    notify(0);
}

p2p_status
p2pi_pass_advance(double fraction)
{
    if (fraction > 0 && fraction < 1)
        notify(fraction);
    return p2pi_pass_check();
}

void
p2pi_pass_end(void)
{
    notify(1);
    pass.path = NULL;
}
