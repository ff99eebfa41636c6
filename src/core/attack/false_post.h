/* The attack false-post changes the POST messages of its node (core/wire/post_input.h). */
#ifndef P2PI_FALSE_POST_H
#define P2PI_FALSE_POST_H

#include "core/transport/transport.h"
#include "core/wire/header.h"

/** Send a forgery in place of this message. kind: a P2PI_FORGE_* of attack.h. Returns the result of the link. */
int p2pi_false_post_send(p2pi_link *link, size_t neighbour, p2pi_header h, const uint8_t *payload, int kind,
                         uint64_t seed);

#endif
