/*
 * Decides when a robust service leaves its rest for the next fit (protocol/continuous/robust_service.h).
 * PROTOCOL.md: "A robust service".
 *
 * A neighbour requests a fit simply by starting up, which its hello shows. Any member can do so at any time, and a
 * request that honest nodes pass on does not show who made it. The node therefore limits its own work instead of a
 * member's requests, by a token bucket (the generic cell rate algorithm): after a few fits in quick succession, it
 * spends at most a tenth of its time on them. It ignores the limit only for f + 1 neighbours, because one of them is
 * honest, and would otherwise begin the fit without this node. Test: one_member_cannot_keep_the_others_busy.
 *
 * A node has its own reason for a fit if the last one gave no model, or if f + 1 neighbours have another model, as
 * after a partition. Resting nodes learn that from their `rest` messages, which hold a digest of the sender's model
 * (8 bytes; 0: none) and also serve as heartbeats.
 */
#ifndef P2PI_REST_H
#define P2PI_REST_H

#include "core/node/common/outbox.h"

typedef struct p2pi_rest p2pi_rest;

/** The component outlives sessions, so node->arena must too. */
p2pi_rest *p2pi_rest_new(const p2pi_node_state *node, p2pi_outbox *outbox);

/** Record that neighbour i is starting up for a fit in which this node does not take part yet. */
void p2pi_rest_note_request(p2pi_rest *self, size_t i);
/** Record that neighbour i has greeted this node for its present fit, with this run number. */
void p2pi_rest_note_hello(p2pi_rest *self, size_t i, uint32_t run);
/** Process a REST, in any phase. Returns P2PI_INVALID or no change. */
p2pi_change p2pi_rest_take(p2pi_rest *self, const p2pi_node_message *message);
/** Returns true if more than f neighbours are outside the fit of this node, which can therefore not succeed. */
bool p2pi_rest_is_deserted(const p2pi_rest *self);

typedef struct {
    double seconds;  /* of its rounds and its certification */
    uint64_t model;  /* digest of the model that it has published; 0: none */
    bool is_futile;  /* no fit with these settings can have a certificate */
    bool lacks_site; /* it has failed only for want of other nodes */
} p2pi_ended_fit;

/** Begin the rest that follows this fit. */
void p2pi_rest_begin(p2pi_rest *self, p2pi_ended_fit fit);
/** Send the messages that are due. */
void p2pi_rest_tick(p2pi_rest *self);
/** Record that the node's objective has changed. */
void p2pi_rest_note_change(p2pi_rest *self);
/** Record that the connection to neighbour i is up or down. */
void p2pi_rest_connection(p2pi_rest *self, size_t i, bool is_up);
/** Returns true if the next fit is due. */
bool p2pi_rest_is_over(const p2pi_rest *self);
/** Log the reason for the next fit, and forget the requests that it serves. */
void p2pi_rest_end(p2pi_rest *self);

/** Returns true if neighbour i has recently shown that it is running. */
bool p2pi_rest_hears(const p2pi_rest *self, size_t i);
/** Returns the seconds for which the limit on the work still delays a fit. */
double p2pi_rest_pause(const p2pi_rest *self);
/** Returns true until a fit has ended, at this node or, as far as its hello shows, at a neighbour. */
bool p2pi_rest_is_first_fit(const p2pi_rest *self);

#endif
