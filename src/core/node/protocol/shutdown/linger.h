/*
 * A node that is absent at the end of a run would find no neighbour when it returns, and would get no result.
 * PROTOCOL.md: "An end".
 *
 * After a check has ended the run, a node stays for the neighbours that are absent and still have a grace. It has
 * reported its result, and does no rounds. A neighbour that returns joins as usual, and then gets the end and the bye.
 *
 * A neighbour whose edge is down although it is not absent gets one round-timeout to acknowledge the end with its bye. This
 * also keeps a node that has returned for the result until the neighbours that wait for it have heard from it.
 *
 * A neighbour may also have failed in the last rounds without notice. The node therefore waits for the bye of each
 * neighbour. If one is silent instead, its edge is dropped, and its grace begins.
 *
 * Perhaps only that link is cut. The neighbour can then refute its absence, but only while the other nodes still run. So
 * the byes are followed by as many *beats* as the diameter. A node sends each beat when it has the previous one of all
 * neighbours, so one missing bye keeps all nodes. Test: a_link_that_is_cut_in_the_last_rounds_costs_no_verdict.
 */
#ifndef P2PI_LINGER_H
#define P2PI_LINGER_H

#include "core/node/protocol/components.h"

/** The node has its result. Set self->node.stays in a run with a grace period, or behind a relay. */
void p2pi_linger_begin(p2pi_machine *self);
/** Returns true if the node stays for this neighbour, whose edge is down. */
bool p2pi_linger_awaits(const p2pi_machine *self, size_t i);
/** A heartbeat of a neighbour has arrived. */
void p2pi_linger_take_beat(p2pi_machine *self, size_t i);
/** Send the beats that are due. Returns true if no reason to stay is left. */
bool p2pi_linger_advance(p2pi_machine *self);
/** Call the absent neighbours. Returns a neighbour whose bye is overdue, or P2PI_NOBODY. */
size_t p2pi_linger_tick(p2pi_machine *self);

#endif
