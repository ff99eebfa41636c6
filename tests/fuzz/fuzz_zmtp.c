/*
 * The input is what a server sends to the client of ZMTP. Its first byte selects who the server is:
 *
 *     0   anybody, without encryption
 *     1   an impostor, with encryption
 *     2   a member. The next 32 bytes are its transient key, and the rest follows its WELCOME
 *     3   a member after a valid handshake. The rest are the texts of valid boxes, each after one byte of length
 */
#include "core/transport/dial/zmtp.h"
#include "core/transport/zmq/lane_head.h"
#include "curve_server.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

enum { PLAIN, IMPOSTOR, TRANSIENT_KEY, BOXES, MODES };
enum { LONGEST = 256, INPUT_MAX = 2048 };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

/* Read a copy of exactly these bytes. Returns the number of completed handshakes and messages. */
static size_t
read_stream(p2pi_zmtp *client, const uint8_t *bytes, size_t len)
{
    uint8_t *copy = memcpy(malloc(len + (len == 0)), bytes, len), *answer = malloc(P2PI_ZMTP_ANSWER_MAX);
    p2pi_zmtp_frame frame = { .answer = answer };
    size_t accepted = 0;

    for (size_t at = 0;; at += frame.size) {
        const p2pi_zmtp_result got = p2pi_zmtp_read(client, copy + at, len - at, &frame);

        if (got == P2PI_ZMTP_INCOMPLETE || got >= P2PI_ZMTP_MULTIPART)
            break;
        if (frame.size == 0 || frame.size > len - at || frame.answer_len > P2PI_ZMTP_ANSWER_MAX)
            abort();
        if (got == P2PI_ZMTP_MESSAGE && (frame.len > LONGEST || frame.content + frame.len != copy + at + frame.size))
            abort();
        accepted += got != P2PI_ZMTP_PROGRESS;
    }
    free(copy);
    free(answer);
    return accepted;
}

/* Returns the bytes of the stream of a member. */
static size_t
write_stream(uint8_t *out, curve_server *server, const uint8_t *opening, const uint8_t *bytes, size_t len)
{
    size_t end;

    if (bytes[0] % MODES == TRANSIENT_KEY && len > 32) {
        end = curve_welcome(server, out, opening, bytes + 1);
        memcpy(out + end, bytes + 33, len - 33);
        return end + len - 33;
    }
    end = curve_welcome(server, out, opening, NULL);
    end += curve_ready(server, out + end);
    for (size_t at = 1; at < len;) {
        const size_t size = MIN(bytes[at], len - at - 1);

        end += curve_message(server, out + end, bytes + at + 1, size);
        at += 1 + size;
    }
    return end;
}

/* The content of a frame begins with this head. A valid one has only one encoding. */
static void
read_lane_head(const uint8_t *bytes, size_t len)
{
    uint8_t copy[P2PI_LANE_HEAD_MAX];
    p2pi_lane_head head;
    const size_t size = p2pi_lane_head_read(&head, bytes, len);

    if (size > 0 && (p2pi_lane_head_write(copy, &head) != size || memcmp(copy, bytes, size) != 0))
        abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    static uint8_t stream[2 * CURVE_HANDSHAKE_MAX + INPUT_MAX * (1 + CURVE_OVERHEAD)];
    static p2pi_zmtp_keys keys;
    static curve_server server;
    static bool has_keys;
    uint8_t opening[P2PI_ZMTP_ANSWER_MAX];
    p2pi_zmtp client;

    if (len == 0 || len > INPUT_MAX || sodium_init() < 0)
        return 0;
    if (!has_keys) {
        crypto_box_keypair(keys.server, server.secret);
        crypto_box_keypair(keys.public_key, keys.secret_key);
        has_keys = true;
    }
    read_lane_head(bytes, len);
    const int mode = bytes[0] % MODES;

    keys.is_secure = mode != PLAIN;
    p2pi_zmtp_open(&client, &keys, LONGEST, opening);
    if (mode >= TRANSIENT_KEY)
        read_stream(&client, stream, write_stream(stream, &server, opening, bytes, len));
    else if (read_stream(&client, bytes + 1, len - 1) > 0 && mode == IMPOSTOR)
        abort();
    return 0;
}
