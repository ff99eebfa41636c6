/* See curve_server.h. */
#include "curve_server.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

enum { LONG_FRAME = 2, COMMAND = 4, CLIENT_KEY_AT = CURVE_GREETING + 2 + 80, COOKIE = 96 };

typedef struct {
    int flags;
    const char *name, *label; /* of the command, and the fixed part of its nonce */
} frame_kind;

static void
put_big_endian(uint8_t out[8], uint64_t value)
{
    for (int i = 0; i < 8; i++)
        out[i] = (uint8_t)(value >> (56 - 8 * i));
}

static size_t
write_box(uint8_t *out, frame_kind kind, uint64_t number, const uint8_t *key, const void *text, size_t len)
{
    const size_t name = strlen(kind.name), label = strlen(kind.label), tail = crypto_box_NONCEBYTES - label;
    const size_t body = name + tail + crypto_box_MACBYTES + len;
    uint8_t nonce[crypto_box_NONCEBYTES] = { 0 };

    memcpy(nonce, kind.label, label);
    put_big_endian(nonce + sizeof nonce - 8, number);
    out[0] = (uint8_t)(kind.flags | LONG_FRAME);
    put_big_endian(out + 1, body);
    memcpy(out + 9, kind.name, name);
    memcpy(out + 9 + name, nonce + label, tail);
    crypto_box_easy_afternm(out + 9 + name + tail, text, len, nonce, key);
    return 9 + body;
}

size_t
curve_welcome(curve_server *self, uint8_t *out, const uint8_t opening[CURVE_OPENING], const uint8_t *transient)
{
    static const uint8_t greeting[CURVE_GREETING] = { 0xff, [9] = 0x7f, 3, 1, 'C', 'U', 'R', 'V', 'E', [32] = 1 };
    const uint8_t *client = opening + CLIENT_KEY_AT;
    uint8_t text[32 + COOKIE] = { 0 }, transient_secret[32], first[32];

    crypto_box_keypair(text, transient_secret);
    if (transient != NULL)
        memcpy(text, transient, 32);
    if (crypto_box_beforenm(first, client, self->secret) != 0 ||
        crypto_box_beforenm(self->session, client, transient_secret) != 0)
        abort();
    self->nonce = 0;
    memcpy(out, greeting, sizeof greeting);
    return sizeof greeting + write_box(out + sizeof greeting, (frame_kind){ COMMAND, "\7WELCOME", "WELCOME-" }, 9,
                                       first, text, sizeof text);
}

size_t
curve_ready(curve_server *self, uint8_t *out)
{
    static const char metadata[] = "\13Socket-Type\0\0\0\6ROUTER";

    return write_box(out, (frame_kind){ COMMAND, "\5READY", "CurveZMQREADY---" }, ++self->nonce, self->session,
                     metadata, sizeof metadata - 1);
}

size_t
curve_message(curve_server *self, uint8_t *out, const void *text, size_t len)
{
    return write_box(out, (frame_kind){ 0, "\7MESSAGE", "CurveZMQMESSAGES" }, ++self->nonce, self->session, text,
                     len);
}

/* Source: https://cr.yp.to/ecdh.html#validate */
void
curve_low_order_key(uint8_t key[32], int index)
{
    static const char *const keys[LOW_ORDER_KEYS] = {
        "0000000000000000000000000000000000000000000000000000000000000000",
        "0100000000000000000000000000000000000000000000000000000000000000",
        "e0eb7a7c3b41b8ae1656e3faf19fc46ada098deb9c32b1fd866205165f49b800",
        "5f9c95bca3508c24b1d0b1559c83ef5b04445cc4581c8e86d8224eddd09f1157",
        "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    };

    sodium_hex2bin(key, 32, keys[index], 64, NULL, NULL, NULL);
}
