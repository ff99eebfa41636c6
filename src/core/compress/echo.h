/*
 * An echo is a locally cached form of a message that is never sent. It is longer than the message, but decodes to the
 * same vector more quickly. It is a by-product of encoding at the sender, or of validation at a receiver.
 */
#ifndef P2PI_ECHO_H
#define P2PI_ECHO_H

#include "core/base/arena.h"

#include <p2popt/compressor.h>

typedef struct {
    uint8_t *symbols; /* a byte for each entry, after space for any head; NULL: no echo is wanted */
    const uint8_t *bytes;
    size_t len; /* 0: the message has no faster form */
} p2pi_echo;

/** P2P_ENOMEM. */
p2p_status p2pi_echo_open(p2pi_echo *self, const p2p_compressor *compressor, p2pi_arena *arena);

/** As p2p_compressor_encode into p2p_compressor_bound bytes. It also writes the echo. */
p2p_status p2pi_compressor_encode_with_echo(p2p_compressor *self, p2p_view x, const p2p_message_context *env,
                                            uint8_t *buf, size_t *len, p2pi_echo *echo);

/** As p2p_compressor_check. It also writes the echo. */
p2p_status p2pi_compressor_check_with_echo(p2p_compressor *self, const p2p_message_context *env, const uint8_t *buf,
                                           size_t len, p2pi_echo *echo);

#endif
