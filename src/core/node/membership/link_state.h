/*
 * A node sees only its own edges. But it must know which nodes are in reach, and the diameter and the spanning tree
 * of their graph. PROTOCOL.md: "The kinds of messages" and "A check".
 *
 * Floods link-state updates: a node that loses or restores an edge informs its neighbours, and each node forwards the
 * updates that are new to it. An update counts if it comes from an end of its edge, or from f + 1 neighbours.
 * A failed edge is reported only after its grace (grace.h).
 */
#ifndef P2PI_LINK_STATE_H
#define P2PI_LINK_STATE_H

#include "core/node/common/outbox.h"
#include "core/node/membership/absences.h"
#include "core/node/membership/broken_edges.h"
#include "core/node/membership/presence.h"

typedef struct p2pi_link_state p2pi_link_state;

/** The component keeps *graph and *tree up to date. */
p2pi_link_state *p2pi_link_state_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2pi_connectivity *graph,
                                     p2pi_common_tree *tree);
void p2pi_link_state_free(p2pi_link_state *self);

/** The records of unreachable nodes, of broken edges and of all sites, which the component keeps up to date. */
p2pi_absences *p2pi_link_state_absences(p2pi_link_state *self);
const p2pi_broken_edges *p2pi_link_state_broken(const p2pi_link_state *self);
p2pi_presence *p2pi_link_state_sites(const p2pi_link_state *self);
/** At the end of the run: also record the edges that have stayed down since one of their ends has returned. */
void p2pi_link_state_finish(p2pi_link_state *self);
/** Returns false if the last update of the edge between these ranks has reported its failure, or if a seat is empty. */
bool p2pi_link_state_is_up(const p2pi_link_state *self, uint32_t a, uint32_t b);

/** Before each hop of a run with checks: compute the tree again if its edges have changed. false: no memory. */
bool p2pi_link_state_renew_tree(p2pi_link_state *self);

/** Returns the seconds for which the swarm does not yet learn that the edge to a neighbour is down. */
double p2pi_link_state_grace(const p2pi_link_state *self, size_t i);
/** Returns the round in which the edge to a neighbour has failed, or the current round if it is up. */
uint32_t p2pi_link_state_failed_in(const p2pi_link_state *self, size_t i);
/** Returns the round from which this node has missed a neighbour that greets it. It is 0 for a new member. */
uint32_t p2pi_link_state_absent_from(const p2pi_link_state *self, size_t i);
/** Report the edges that are down now, whatever their grace. Returns true if the graph has changed. */
bool p2pi_link_state_end_grace(p2pi_link_state *self);

/** Returns the seconds for which the edge to a neighbour has been down, or 0. */
double p2pi_link_state_seconds_down(const p2pi_link_state *self, size_t i);

/** A seat has got a new card. The edges of an empty seat are down without any update. */
void p2pi_link_state_seat(p2pi_link_state *self, uint32_t seat);
/** Returns true if the seat has got its card so recently that its member may not have joined yet. */
bool p2pi_link_state_is_new(const p2pi_link_state *self, uint32_t seat);

/** The edge to a neighbour is up or down. */
void p2pi_link_state_spread(p2pi_link_state *self, size_t i, int up);
/** Process a LINK_STATE message. P2PI_ACCEPTED: the update is new. */
p2pi_change p2pi_link_state_take(p2pi_link_state *self, const p2pi_node_message *message);
/**
 * After each round and tick: send the updates that the rate limit has delayed, repeat old ones, and log unconfirmed
 * ones. Returns true if the graph has changed, because the state of an edge of this node was wrong.
 */
bool p2pi_link_state_review(p2pi_link_state *self);
/** Correct the state of the edges of this node now. Returns true if the graph has changed. */
bool p2pi_link_state_correct(p2pi_link_state *self);
/** On a complete graph: returns true if all edges between the nodes in reach are up. */
bool p2pi_link_state_is_clique(const p2pi_link_state *self);
/** Send the table of the sites and all known updates to a neighbour that rejoins. */
void p2pi_link_state_repeat(p2pi_link_state *self, size_t i);

#endif
