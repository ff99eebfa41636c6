#include "node/agreement/termination.h"

#include "wire/header.h"

void
p2pi_termination_start(p2pi_termination *self)
{
    *self = (p2pi_termination){ .stop = P2PI_NEVER, .least = UINT32_MAX };
}

void
p2pi_termination_hear(p2pi_termination *self, uint32_t stop)
{
    if (stop < self->stop)
        self->stop = stop;
}

void
p2pi_termination_fold(p2pi_termination *self, uint32_t calm, uint32_t stop)
{
    if (calm < self->least)
        self->least = calm;
    p2pi_termination_hear(self, stop);
}

/* Returns completed + reach, but less than P2PI_NEVER. */
static uint32_t
ahead(uint32_t completed, uint32_t reach)
{
    return reach < P2PI_NEVER - 1 - completed ? completed + reach : P2PI_NEVER - 1;
}

/* The count grows only in a round with vectors. */
static uint32_t
count(const p2pi_termination *self, int exchanged)
{
    const uint32_t least = self->least < self->calm ? self->least : self->calm;

    if (!exchanged)
        return self->calm;
    return least < UINT32_MAX ? least + 1 : least;
}

void
p2pi_termination_close(p2pi_termination *self, uint32_t completed, int exchanged, int votes, int decides,
                       uint32_t reach)
{
    self->calm = votes ? count(self, exchanged) : 0;
    self->least = UINT32_MAX;
    if (!exchanged && self->stop < P2PI_NEVER - 1)
        self->stop++;
    if (self->calm > reach || decides)
        p2pi_termination_hear(self, ahead(completed, reach));
}
