/*
 * The client of ZMTP and CurveZMQ, without sockets. A server's stream is altered in many ways, and the client must
 * accept only the true messages, in their order. check_zmq_link.c lets the client talk to libzmq.
 */
#include "core/transport/dial/zmtp.h"
#include "curve_server.h"
#include "runner.h"

#include <sodium.h>
#include <stdlib.h>
#include <sys/param.h>

Suite *zmtp_suite(void);

enum { MESSAGES = 3, FRAMES = 2 + MESSAGES /* after the greeting */, LONGEST = 400, STREAM_MAX = 4096 };

static const size_t lengths[MESSAGES] = { 0, 20, 300 };

static p2pi_zmtp_keys keys;
static p2pi_zmtp opened;
static curve_server server;
static uint8_t stream[STREAM_MAX], texts[MESSAGES][1 + 300];
static size_t starts[FRAMES + 1]; /* of the frames in the stream, and its end */

/* Record an honest server's stream. `transient` is as in curve_welcome. */
static void
record(const uint8_t *transient)
{
    uint8_t opening[P2PI_ZMTP_ANSWER_MAX];

    ck_assert_int_ge(sodium_init(), 0);
    keys.is_secure = true;
    crypto_box_keypair(keys.server, server.secret);
    crypto_box_keypair(keys.public_key, keys.secret_key);
    ck_assert_uint_eq(p2pi_zmtp_open(&opened, &keys, LONGEST, opening), CURVE_OPENING);
    starts[0] = CURVE_GREETING;
    starts[1] = curve_welcome(&server, stream, opening, transient);
    starts[2] = starts[1] + curve_ready(&server, stream + starts[1]);
    for (size_t i = 0; i < MESSAGES; i++) {
        memset(texts[i] + 1, 'a' + (int)i, lengths[i]);
        starts[3 + i] = starts[2 + i] + curve_message(&server, stream + starts[2 + i], texts[i], 1 + lengths[i]);
    }
}

typedef struct {
    size_t messages, answered; /* the second in bytes */
    p2pi_zmtp_result last;
} playback;

/* Read a copy of exactly these bytes, so that the sanitizers see any access beyond them. Returns the bytes used. */
static size_t
read_frame(p2pi_zmtp *client, const uint8_t *bytes, size_t len, playback *p)
{
    uint8_t *copy = memcpy(malloc(len), bytes, len), answer[P2PI_ZMTP_ANSWER_MAX];
    p2pi_zmtp_frame frame = { .answer = answer };

    p->last = p2pi_zmtp_read(client, copy, len, &frame);
    p->answered += frame.answer_len;
    if (p->last == P2PI_ZMTP_MESSAGE) {
        const size_t i = p->messages++;

        if (i >= MESSAGES || frame.len != lengths[i] || memcmp(frame.content, texts[i] + 1, frame.len) != 0)
            ck_abort_msg("message %zu is false", i);
    }
    free(copy);
    return p->last != P2PI_ZMTP_INCOMPLETE ? frame.size : 0;
}

/* The bytes arrive `step` at a time. */
static playback
play(const uint8_t *bytes, size_t len, size_t step)
{
    p2pi_zmtp client = opened;
    playback p = { 0 };

    for (size_t at = 0, end = 0; at < len && p.last < P2PI_ZMTP_MULTIPART;) {
        if (p.last == P2PI_ZMTP_INCOMPLETE && end == len)
            break;
        if (p.last == P2PI_ZMTP_INCOMPLETE || at == end)
            end = MIN(end + step, len);
        at += read_frame(&client, bytes + at, end - at, &p);
    }
    return p;
}

START_TEST(a_stream_may_arrive_in_any_portions)
{
    record(NULL);
    for (size_t step = 1; step <= starts[FRAMES]; step += 1 + step / 16)
        ck_assert_uint_eq(play(stream, starts[FRAMES], step).messages, MESSAGES);
}
END_TEST

/* libzmq aborts on such a key. The client must not even send INITIATE, whose boxes anybody could then open. */
START_TEST(a_transient_key_of_low_order_is_refused)
{
    uint8_t key[32];

    curve_low_order_key(key, _i);
    record(key);
    const playback p = play(stream, starts[1], STREAM_MAX);

    ck_assert_int_eq(p.last, P2PI_ZMTP_INVALID);
    ck_assert_uint_eq(p.answered, 0);
    record(NULL);
    ck_assert_uint_gt(play(stream, starts[1], STREAM_MAX).answered, 0);
}
END_TEST

#define READY(properties) "\5READY" properties, sizeof "\5READY" properties - 1

static const struct {
    const char *body;
    size_t len;
    p2pi_zmtp_result result;
} readies[] = {
    { READY("\13Socket-Type\0\0\0\6ROUTER"), P2PI_ZMTP_READY },
    { READY("\10Identity\0\0\0\1a\13socket-type\0\0\0\6ROUTER"), P2PI_ZMTP_READY },
    { READY("\13Socket-Type\0\0\0\6DEALER"), P2PI_ZMTP_INVALID }, /* the client's own, if it is echoed */
    { READY("\13Socket-Type\0\0\0\6ROUTE"), P2PI_ZMTP_INVALID },
    { READY("\13Socket-Type\0\0\0"), P2PI_ZMTP_INVALID },
    { READY("\10Identity\377\377\377\377"), P2PI_ZMTP_INVALID },
    { READY(""), P2PI_ZMTP_INVALID },
};

START_TEST(only_a_router_is_a_server)
{
    uint8_t *command = stream + CURVE_GREETING;

    keys.is_secure = false;
    p2pi_zmtp_open(&opened, &keys, LONGEST, stream); /* without CURVE, both greetings are the same */
    command[1] = (uint8_t)readies[_i].len;
    memcpy(command + 2, readies[_i].body, readies[_i].len);
    ck_assert_int_eq(play(stream, CURVE_GREETING + 2 + readies[_i].len, STREAM_MAX).last, readies[_i].result);
}
END_TEST

START_TEST(a_permanent_key_of_low_order_is_unusable)
{
    uint8_t opening[P2PI_ZMTP_ANSWER_MAX];

    record(NULL);
    curve_low_order_key(keys.server, _i);
    ck_assert_uint_eq(p2pi_zmtp_open(&opened, &keys, LONGEST, opening), 0);
}
END_TEST

/* The greeting has padding, which may have any value. */
START_TEST(every_flipped_bit_after_the_greeting_is_noticed)
{
    record(NULL);
    for (size_t bit = 8 * (size_t)CURVE_GREETING; bit < 8 * starts[FRAMES]; bit++) {
        stream[bit / 8] ^= (uint8_t)(1 << bit % 8);
        if (play(stream, starts[FRAMES], STREAM_MAX).messages == MESSAGES)
            ck_abort_msg("bit %zu of byte %zu is not noticed", bit % 8, bit / 8);
        stream[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
}
END_TEST

/* All sequences of five frames, which include READY before WELCOME. */
START_TEST(repeated_missing_and_swapped_frames_are_noticed)
{
    enum { SEQUENCES = FRAMES * FRAMES * FRAMES * FRAMES * FRAMES };
    static uint8_t other[FRAMES * STREAM_MAX];
    size_t complete = 0;

    record(NULL);
    memcpy(other, stream, CURVE_GREETING);
    for (size_t sequence = 0; sequence < SEQUENCES; sequence++) {
        size_t len = CURVE_GREETING;

        for (size_t i = 0, rest = sequence; i < FRAMES; i++, rest /= FRAMES) {
            const size_t frame = rest % FRAMES, size = starts[frame + 1] - starts[frame];

            memcpy(other + len, stream + starts[frame], size);
            len += size;
        }
        complete += play(other, len, len).messages == MESSAGES;
    }
    ck_assert_uint_eq(complete, 1);
}
END_TEST

/* A member can put anything into a valid box. */
START_TEST(the_flags_within_a_box_are_checked)
{
    static const struct {
        const char *text;
        size_t len;
        p2pi_zmtp_result result;
        bool is_answered;
    } cases[] = { { "", 0, P2PI_ZMTP_INVALID, false },
                  { "\1x", 2, P2PI_ZMTP_MULTIPART, false },
                  { "\3x", 2, P2PI_ZMTP_INVALID, false },
                  { "\2", 1, P2PI_ZMTP_PROGRESS, false },
                  { "\2\4PING\0", 7, P2PI_ZMTP_PROGRESS, false },
                  { "\2\4PING\0\0", 8, P2PI_ZMTP_PROGRESS, true } };

    record(NULL);
    const size_t handshake = play(stream, starts[2], STREAM_MAX).answered;

    server.nonce = 1;
    const size_t len = starts[2] + curve_message(&server, stream + starts[2], cases[_i].text, cases[_i].len);
    const playback p = play(stream, len, STREAM_MAX);

    ck_assert_int_eq(p.last, cases[_i].result);
    ck_assert_int_eq(p.answered > handshake, cases[_i].is_answered);
}
END_TEST

/* The header alone must suffice, or the caller would buffer the frame. */
START_TEST(a_long_frame_is_refused_at_its_header)
{
    static const uint8_t text[LONGEST];

    record(NULL);
    curve_message(&server, stream + starts[2], text, sizeof text);
    ck_assert_int_eq(play(stream, starts[2] + 9, STREAM_MAX).last, P2PI_ZMTP_INVALID);
}
END_TEST

Suite *
zmtp_suite(void)
{
    Suite *suite = suite_create("zmtp");
    TCase *tc = tcase_create("client");

    tcase_add_test(tc, a_stream_may_arrive_in_any_portions);
    tcase_add_loop_test(tc, only_a_router_is_a_server, 0, sizeof readies / sizeof *readies);
    tcase_add_loop_test(tc, a_transient_key_of_low_order_is_refused, 0, LOW_ORDER_KEYS);
    tcase_add_loop_test(tc, a_permanent_key_of_low_order_is_unusable, 0, LOW_ORDER_KEYS);
    tcase_add_test(tc, every_flipped_bit_after_the_greeting_is_noticed);
    tcase_add_test(tc, repeated_missing_and_swapped_frames_are_noticed);
    tcase_add_loop_test(tc, the_flags_within_a_box_are_checked, 0, 6);
    tcase_add_test(tc, a_long_frame_is_refused_at_its_header);
    suite_add_tcase(suite, tc);
    return suite;
}
