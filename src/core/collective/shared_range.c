/*
 * The range s_k = first decay^k of a quantiser in round k, which all nodes compute for themselves. If a node's
 * reference vector cannot keep up within that range, the node doubles it and sends the number of *doublings*.
 * See shared_range.h.
 */
#include "core/collective/shared_range.h"

#include "core/base/decimal.h"

#include <math.h>

static const double first_local_range = 0x1p-24; /* s_0 of a local range, before any doublings */

enum { LOOK = 64 };

p2p_status
p2pi_shared_range_start(p2pi_shared_range *self, p2pi_comm *comm)
{
    static const char *const names[] = { "s", "s_round", "overloads", "doublings", "lag" };
    double *const numbers[] = { &self->s, &self->round, &self->seen, &self->doublings, &self->lag };

    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        P2P_TRY(p2pi_state_add(&comm->states, names[i], P2PI_STATE_OWN, (p2p_vec){ numbers[i], 1, P2P_F64 }, NULL));
    return P2P_OK;
}

/*
 * Advance s to the current round and pass it to the transfer. s is doubled whenever it falls below the floor first
 * epsilon / max(1 - decay, 1 / (k + 1)).
 */
void
p2pi_shared_range_apply(p2pi_shared_range *self, p2pi_transfer *transfer)
{
    const double first = !self->local && *self->first > 0 ? *self->first : 1;
    const double epsilon = p2p_dtype_epsilon(transfer->shape.type);
    const bool starting = self->s == 0;

    if (starting)
        self->s = self->local ? first_local_range : first;
    for (; self->round < transfer->group->round; self->round++)
        if ((self->s *= self->decay) < first * epsilon / fmax(1 - self->decay, 1 / (self->round + 1))) {
            self->s *= 2;
            self->doublings = fmax(0, self->doublings - 1);
        }
    if (starting && (self->local || transfer->group->starts_anew) && *self->first > self->s)
        self->doublings = fmin(P2PI_DOUBLINGS_MAX, ilogb(*self->first / self->s) + 1.0);
    transfer->scale = self->s;
    transfer->doublings = (unsigned)self->doublings;
}

/*
 * Double the range if entries fall outside it, since even one lagging entry makes its dual variable grow. With
 * `adapts` this happens at once, and with `widens` only after LOOK such rounds in a row. A fixed range is examined
 * every LOOK rounds, and causes a warning instead.
 */
void
p2pi_shared_range_watch(p2pi_shared_range *self, const p2pi_comm *comm, char *warning, size_t cap)
{
    const bool adapts = self->adapts || self->local || comm->group.changed || self->doublings > 0;
    const double entries = LOOK * (double)comm->shape.dim;
    const double outside = (double)comm->hop.counts.overloads - self->seen;

    if (!adapts && !self->widens && (comm->group.round + 1) % LOOK != 0)
        return;
    self->seen += outside;
    self->lag = outside > 0 ? self->lag + 1 : 0;
    if (adapts || self->widens) {
        if (self->lag >= (adapts ? 1 : LOOK))
            self->doublings = fmin(P2PI_DOUBLINGS_MAX, self->doublings + 1);
    } else if (outside > entries / 4 && warning[0] == '\0')
        p2pi_print(warning, cap,
                   "method \"%s\": %.0f of %.0f entries in the last %d rounds were outside the quantiser's range, so "
                   "the reference vectors cannot follow the iterates; raise decay (now %.6g) or scale",
                   comm->method, outside, entries, LOOK, self->decay);
}
