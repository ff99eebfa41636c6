/* Invokes the method's callbacks and drives its collectives through the hops of a stage (stages.h). */
#include "core/engine/stages.h"

#include "core/base/assertion.h"
#include "core/base/fail.h"
#include "core/collective/filtering.h"
#include "core/engine/method_options.h"

static void
begin_hop(p2pi_comm *comm)
{
    p2pi_hop_begin(&comm->hop);
    if (comm->radio != NULL)
        p2pi_radio_begin(comm->radio, comm->group.round);
}

/* Reset the part and its collectives for a stage. `number` counts stages across all passes of the round. */
void
p2pi_stage_begin(p2pi_part *self, size_t number)
{
    self->stage = &self->method->stages[number % self->method->stage_count];
    self->context.pass = number / self->method->stage_count;
    self->active = NULL;
    self->hop = 0;
    self->hops = 1;
    self->rescaled = self->has_gradient = false;
    for (p2p_collective *c = self->collectives; c != NULL; c = c->next) {
        c->used = c->transfers;
        c->next_active = NULL;
        c->active = c->arrived = false;
        c->moved = 0;
    }
    begin_hop(&self->comm);
}

/*
 * Returns the point at which the callback wants a gradient, or P2P_NO_VECTOR. The minibatch defaults to that of the
 * round, and the callback may choose another. With a preconditioner, the point is converted from the method's
 * variables to the problem's.
 */
p2p_view
p2pi_stage_point(p2pi_part *self, p2pi_point_fn *point)
{
    p2p_method_context *m = &self->context;
    p2p_view x;

    m->draw = m->round;
    m->sample_count = 0;
    x = point != NULL ? point(self->options, m) : P2P_NO_VECTOR;
    if (x.data != NULL && (x.dim != m->x.dim || x.type != m->x.type))
        self->mistake = "the point of a gradient must have the size and type of the iterate";
    if (x.data == m->g.data)
        self->mistake = "the point of a gradient must not be g";
    self->has_gradient |= x.data != NULL;
    if (x.data != NULL && self->mistake == NULL && p2pi_part_coordinates(self) != NULL)
        return p2pi_coordinates_point(self->coordinates, x);
    return x;
}

/*
 * Run a callback, after validating, preconditioning, weighting and clipping the gradient if it is new. Validation
 * happens here only if gradients.c has left it to the parts, and not for a method that handles non-finite gradients
 * itself.
 */
static p2p_status
run(p2pi_part *self, p2p_status (*function)(void *, p2p_method_context *))
{
    const p2p_view g = p2p_view_of(self->context.g);

    if (self->has_gradient && self->unchecked && !self->context.explores && p2p_vec_first_nonfinite(g) < g.dim)
        return p2p_fail(P2P_EDIVERGED, "the gradient is not finite");
    if (self->has_gradient && p2pi_part_coordinates(self) != NULL)
        p2pi_coordinates_pull(self->coordinates, self->context.g);
    if (self->has_gradient && self->gradient_factor != 1)
        p2p_vec_scale(self->context.g, self->gradient_factor);
    if (self->has_gradient)
        p2pi_options_clip(self);
    if (self->has_gradient && self->measures_gradient)
        self->gradient_length = p2p_vec_norm2(g);
    self->has_gradient = false;
    return p2pi_part_status(self, function != NULL ? P2PI_CALLBACK(function(self->options, &self->context)) : P2P_OK);
}

/*
 * Messages are gone after their hop, so all collectives that read them in `receive` must end in the last hop. A
 * P2P_COLLECTIVE_SUMMED all-reduce has added up its messages by then.
 */
p2p_status
p2pi_stage_send(p2pi_part *self)
{
    p2p_status st;

    P2PI_ASSERT(self->hop == 0 && self->active == NULL); /* `send` runs once in a stage */
    self->context.bits = 0;
    self->caller = P2PI_IN_SEND;
    st = run(self, self->stage->send);
    self->caller = P2PI_IN_OTHER;
    p2pi_hop_count(&self->comm.hop);
    self->comm.hop.counts.bits_nominal += self->context.bits;
    for (const p2p_collective *c = self->active; c != NULL; c = c->next_active)
        if (c->hops < self->hops && !(c->flags & P2P_COLLECTIVE_SUMMED))
            self->mistake = "an all-reduce cannot share a stage with another route: use two stages";
    return p2pi_part_status(self, st);
}

p2p_status
p2pi_stage_next_hop(p2pi_part *self)
{
    p2p_status st = P2P_OK;

    P2PI_ASSERT(0 < self->hop && self->hop < self->hops);
    begin_hop(&self->comm);
    for (p2p_collective *c = self->active; c != NULL && st == P2P_OK; c = c->next_active)
        if (self->hop < c->hops)
            st = c->route->next_hop(c, self->hop);
    p2pi_hop_count(&self->comm.hop);
    return st;
}

p2p_status
p2pi_stage_filter(p2pi_part *self)
{
    for (p2p_collective *c = self->active; c != NULL; c = c->next_active)
        P2P_TRY(p2pi_filter_apply(c));
    return P2P_OK;
}

/*
 * References change after `receive`, in the order in which their messages were sent. The route's `finish` does that.
 * This is also where a scheduled quantiser range is tested for being too small, and where a message filter is shown
 * the neighbours' vectors.
 */
static p2p_status
receive(p2pi_part *self)
{
    P2P_TRY(run(self, self->stage->receive));
    for (p2p_collective *c = self->active; c != NULL; c = c->next_active) {
        if (c->range.first != NULL)
            p2pi_shared_range_watch(&c->range, &self->comm, self->warning, sizeof self->warning);
        if (c->route->finish != NULL)
            P2P_TRY(c->route->finish(c));
        P2P_TRY(p2pi_filter_overhear(c));
    }
    return P2P_OK;
}

/* Let the collectives process this hop's messages, and run the method's `receive` after the stage's last hop. */
p2p_status
p2pi_stage_close(p2pi_part *self)
{
    p2p_status st = P2P_OK;

    P2PI_ASSERT(self->hop < self->hops);
    for (p2p_collective *c = self->active; c != NULL && st == P2P_OK; c = c->next_active) {
        c->arrived = true;
        if (self->hop < c->hops && c->route->end_hop != NULL)
            st = c->route->end_hop(c, self->hop);
    }
    if (++self->hop != self->hops || st != P2P_OK)
        return st;
    return receive(self);
}
