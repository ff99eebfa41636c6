/* Reports the passes over a data file to the observer of this thread (passes.h, p2popt/internal/reading.h). */
#include "tables/data/passes.h"

#include <p2popt/internal/reading.h>
#include <stddef.h>

static _Thread_local struct {
    p2p_reading_fn *observer;
    void *user;
    const char *path; /* NULL: no pass is open */
    int number;
} pass;

void
p2p_reading_observe(p2p_reading_fn *observer, void *user)
{
    pass.observer = observer;
    pass.user = user;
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

void
p2pi_pass_advance(double fraction)
{
    if (fraction > 0 && fraction < 1)
        notify(fraction);
}

void
p2pi_pass_end(void)
{
    notify(1);
    pass.path = NULL;
}
