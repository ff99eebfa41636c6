/*
 * The messages of gossip-lbfgs, which carry the sums of a trip (trip_terms.h). The gradient travels as a quantised
 * innovation, as in Dyna-COLD. The sender and its receivers hold the same reference e, and with the model's slope and
 * scales t,
 *
 *     r = gradient - e,   beta = least-squares fit of r to the slope,   q = round(t (r - beta slope)),
 *     e += beta slope + q / t
 *
 * A good step removes the slope from every node's gradient, so beta predicts most of r. PROTOCOL.md lists the fields.
 */
#ifndef P2PI_TRIP_MESSAGE_H
#define P2PI_TRIP_MESSAGE_H

#include "core/lbfgs/shared_model.h"
#include "core/lbfgs/trip_terms.h"

typedef struct {
    const p2pi_shared_model *model;
    p2pi_trip_terms *sums;
    p2p_vec error, work; /* scratch */
    p2p_vec packed;      /* scratch for a matrix */
} p2pi_trip_code;

/** Where a message goes. */
typedef enum {
    P2PI_TO_EVERYONE, /* the sender reads it too, and only then moves its reference */
    P2PI_TO_PARENT    /* it is added to others, and sent on */
} p2pi_trip_receiver;

void p2pi_trip_code_init(p2pi_trip_code *self, const p2pi_shared_model *model, p2pi_trip_terms *sums,
                         p2pi_lbfgs_memory *memory);
/** Returns the length of the longest message. */
size_t p2pi_trip_code_bound(const p2pi_trip_code *self);
/** Each message has this digest of x and the plan, so that gradients at different points are never added. */
uint32_t p2pi_trip_code_digest(const p2pi_trip_code *self, p2pi_trip_plan plan);
/** Encode the sums, which are then spoilt. Returns the length. */
size_t p2pi_trip_code_write(p2pi_trip_code *self, p2pi_trip_plan plan, p2p_vec reference, p2pi_trip_receiver receiver,
                            uint8_t *out);
/** Add a message to the sums. P2P_EPROTO: it is invalid, and the sums and the reference are spoilt. */
p2p_status p2pi_trip_code_read(p2pi_trip_code *self, p2pi_trip_plan plan, p2p_vec reference, p2pi_field_reader in);

#endif
