/*
 * The server's side of CurveZMQ (RFC 26), written independently of the client, so that a test can choose every byte.
 */
#ifndef CURVE_SERVER_H
#define CURVE_SERVER_H

#include <stddef.h>
#include <stdint.h>

enum { CURVE_GREETING = 64, CURVE_OPENING = CURVE_GREETING + 202 /* with the client's HELLO */ };
enum { CURVE_HANDSHAKE_MAX = 256, CURVE_OVERHEAD = 9 + 8 + 8 + 16 }; /* bytes of one answer, and added to a box */

typedef struct {
    uint8_t secret[32]; /* the permanent key, which the caller sets */
    uint8_t session[32];
    uint64_t nonce;
} curve_server;

/* The functions write to `out`, and return the number of bytes. */

/**
 * Answer a client's opening with the greeting and WELCOME.
 *
 * @param transient the public key to announce for the session; NULL: a valid one.
 */
size_t curve_welcome(curve_server *self, uint8_t *out, const uint8_t opening[CURVE_OPENING],
                     const uint8_t *transient);
size_t curve_ready(curve_server *self, uint8_t *out);
/** The first byte of the text has the flags: 1 if more frames follow, and 2 for a command. */
size_t curve_message(curve_server *self, uint8_t *out, const void *text, size_t len);

/** The points of Curve25519 whose shared secret is zero with every key, including their non-canonical encodings. */
enum { LOW_ORDER_KEYS = 7 };
void curve_low_order_key(uint8_t key[32], int index);

#endif
