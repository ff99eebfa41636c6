/* Attacks on control messages. They change the messages of a node that follows the protocol, and add forged ones. */
#ifndef P2PI_FORGERY_H
#define P2PI_FORGERY_H

#include "core/attack/byzantine.h"
#include "core/transport/transport.h"
#include "core/wire/header.h"

typedef struct {
    p2pi_link *link;
    const p2pi_role *role;
    size_t signature;             /* bytes after each post; 0: posts are unsigned */
    uint32_t rounds;              /* of the run */
    uint32_t first[P2PI_TACTICS]; /* 1 + the round in which each attack began; 0: it has not */
} p2pi_forgery;

/** Send a message with the changes of the selected attacks. Returns 0 if the link fails. */
int p2pi_forgery_send(p2pi_forgery *self, size_t neighbour, p2pi_header h, const uint8_t *payload);

#endif
