/* Transfers the application's state from one node to others, one portion per hop. */
#ifndef P2PI_STATE_TRANSFER_H
#define P2PI_STATE_TRANSFER_H

#include "averager/averager_message.h"

/** The giver. Its bytes are borrowed. */
typedef struct {
    const uint8_t *bytes;
    size_t len, sent;
} p2pi_giving;

/** Returns the message with the next portion, of at most `portion` bytes. */
p2pi_averager_message p2pi_giving_next(p2pi_giving *self, p2pi_state_version version, size_t portion);

/** A taker. It is zeroed at first. */
typedef struct {
    uint8_t *bytes; /* NULL: no state is on its way */
    size_t len, received, giver;
    p2pi_state_version version;
} p2pi_taking;

/** Add a message with a portion. It is ignored unless it begins a state, or continues the one so far. P2P_ENOMEM. */
p2p_status p2pi_taking_add(p2pi_taking *self, size_t sender, const p2pi_averager_message *message);
bool p2pi_taking_is_complete(const p2pi_taking *self);
void p2pi_taking_clear(p2pi_taking *self);

#endif
