/*
 * Makes all nodes stop after the same round, the *stop round*, of which the earliest proposal wins. A node can also
 * vote to stop. Its *end count* is then 1 plus the least previous count among itself and its neighbours, so a count
 * above the diameter shows that all have voted. In a *silent* round, no vectors carry these numbers.
 * See termination.h.
 */
#include "core/node/agreement/termination.h"

#include "core/wire/header.h"

void
p2pi_termination_start(p2pi_termination *self)
{
    *self = (p2pi_termination){ .stop = P2PI_NEVER, .minimum = UINT32_MAX };
}

void
p2pi_termination_merge_stop(p2pi_termination *self, uint32_t stop)
{
    if (stop < self->stop)
        self->stop = stop;
}

void
p2pi_termination_merge_votes(p2pi_termination *self, uint32_t end_count, uint32_t stop)
{
    if (end_count < self->minimum)
        self->minimum = end_count;
    p2pi_termination_merge_stop(self, stop);
}

/*
 * Returns the stop round of a node that decides now. The decision travels one edge in each round, so all nodes know
 * it after `reach` rounds. The result stays below P2PI_NEVER, which means no stop.
 */
static uint32_t
stop_round_after(uint32_t completed, uint32_t reach)
{
    return reach < P2PI_NEVER - 1 - completed ? completed + reach : P2PI_NEVER - 1;
}

/*
 * Returns the next end count of a voting node. It is unchanged in a silent round, which brings no counts from the
 * neighbours.
 */
static uint32_t
next_end_count(const p2pi_termination *self, bool exchanged)
{
    const uint32_t minimum = self->minimum < self->end_count ? self->minimum : self->end_count;

    if (!exchanged)
        return self->end_count;
    return minimum < UINT32_MAX ? minimum + 1 : minimum;
}

/*
 * Update the end count and the stop round after a round. A round without an exchange postpones the stop by one, up to
 * P2PI_SILENCE_MAX times in a row.
 */
void
p2pi_termination_close(p2pi_termination *self, uint32_t completed, bool exchanged, bool votes, bool decides,
                       uint32_t reach)
{
    self->end_count = votes ? next_end_count(self, exchanged) : 0;
    self->minimum = UINT32_MAX;
    self->silence = exchanged ? 0 : self->silence + 1;
    if (!exchanged && self->silence <= P2PI_SILENCE_MAX && self->stop < P2PI_NEVER - 1)
        self->stop++;
    if (self->end_count > reach || decides || (votes && self->silence > P2PI_SILENCE_MAX))
        p2pi_termination_merge_stop(self, stop_round_after(completed, reach));
}
