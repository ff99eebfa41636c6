/* The connecting side of ZMTP 3.1 and CurveZMQ. See zmtp.h. */
#include "core/transport/dial/zmtp.h"

#include "core/base/assertion.h"

#include <sodium.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

enum { GREETING = 64, VERSION_AT = 10, MECHANISM_AT = 12, MECHANISM = 20 };
enum { MORE = 1, LONG = 2, COMMAND = 4, BOXED_COMMAND = 2 }; /* flags of a frame, and within its box */
enum { KEY = 32, MAC = 16, SHORT_NONCE = 8, LONG_NONCE = 16, NONCE = 24, COOKIE = 96, PADDING = 72, SIGNATURE = 64 };
enum { HANDSHAKE_FRAME_MAX = 1024, VALUE_LENGTH = 4, PING_TTL = 2, PING_CONTEXT_MAX = 16 };

static const char hello[] = "\5HELLO\1\0", welcome[] = "\7WELCOME", initiate[] = "\10INITIATE", ready[] = "\5READY",
                  message[] = "\7MESSAGE", ping[] = "\4PING", pong[] = "\4PONG", unknown_key[] = "\5ERROR\003400",
                  metadata[] = "\13Socket-Type\0\0\0\6DEALER\10Identity\0\0\0\0";

#define LEN(text) (sizeof(text) - 1)
#define BEGINS(bytes, len, text) ((len) >= LEN(text) && memcmp(bytes, text, LEN(text)) == 0)

/* ---- bytes and boxes */

static uint8_t *
put(uint8_t *at, const void *bytes, size_t len)
{
    return (uint8_t *)memcpy(at, bytes, len) + len;
}

static uint8_t *
put_number(uint8_t *at, uint64_t value)
{
    for (int shift = 56; shift >= 0; shift -= 8)
        *at++ = (uint8_t)(value >> shift);
    return at;
}

static uint64_t
number_at(const uint8_t *bytes, size_t len)
{
    uint64_t value = 0;

    for (size_t i = 0; i < len; i++)
        value = value << 8 | bytes[i];
    return value;
}

static uint8_t *
put_header(uint8_t *at, int flags, size_t len)
{
    *at++ = (uint8_t)(len > UINT8_MAX ? flags | LONG : flags);
    if (len > UINT8_MAX)
        return put_number(at, len);
    *at++ = (uint8_t)len;
    return at;
}

/* A box is the end of its nonce, a MAC and the text. The label is the beginning of the nonce. Returns the MAC. */
static uint8_t *
read_nonce(uint8_t nonce[NONCE], const char *label, uint8_t *box)
{
    const size_t len = strlen(label);

    put(put(nonce, label, len), box, NONCE - len);
    return box + NONCE - len;
}

/* Encrypt a box in place. Its nonce and text have been written, and it ends at `end`, which is returned. */
static uint8_t *
seal(const char *label, const uint8_t *key, uint8_t *box, uint8_t *end)
{
    uint8_t nonce[NONCE], *mac = read_nonce(nonce, label, box), *text = mac + MAC;

    crypto_box_detached_afternm(text, mac, text, (size_t)(end - text), nonce, key);
    return end;
}

/* Decrypt a box in place. Returns its text, or NULL if it is too short or forged. */
static uint8_t *
unseal(const char *label, const uint8_t *key, uint8_t *box, const uint8_t *end)
{
    if ((size_t)(end - box) < NONCE - strlen(label) + MAC)
        return NULL;
    uint8_t nonce[NONCE], *mac = read_nonce(nonce, label, box), *text = mac + MAC;

    return crypto_box_open_detached_afternm(text, text, mac, (size_t)(end - text), nonce, key) == 0 ? text : NULL;
}

/* Write the next nonce of the connection, and return the place of the box's text. */
static uint8_t *
begin_box(p2pi_zmtp *self, uint8_t *box)
{
    return put_number(box, ++self->sent) + MAC;
}

static uint8_t *
unseal_next(p2pi_zmtp *self, const char *label, uint8_t *box, const uint8_t *end)
{
    uint8_t *text = unseal(label, self->shared, box, end);

    return text != NULL && number_at(box, SHORT_NONCE) == ++self->received ? text : NULL;
}

/* ---- writing */

static void
name_mechanism(uint8_t *out, const p2pi_zmtp *self)
{
    strncpy((char *)out, self->keys->is_secure ? "CURVE" : "NULL", MECHANISM);
}

static uint8_t *
put_hello(p2pi_zmtp *self, uint8_t *at)
{
    at = put_header(at, COMMAND, LEN(hello) + PADDING + KEY + SHORT_NONCE + MAC + SIGNATURE);
    uint8_t *box = put(put(at, hello, LEN(hello)) + PADDING, self->transient_public, KEY);

    return seal("CurveZMQHELLO---", self->shared, box, begin_box(self, box) + SIGNATURE);
}

size_t
p2pi_zmtp_open(p2pi_zmtp *self, const p2pi_zmtp_keys *keys, size_t longest, uint8_t out[P2PI_ZMTP_ANSWER_MAX])
{
    static const char signature[] = "\377\0\0\0\0\0\0\0\1\177\3\1";
    uint8_t *at = out + GREETING;

    *self = (p2pi_zmtp){ .keys = keys, .longest = longest };
    memset(out, 0, P2PI_ZMTP_ANSWER_MAX); /* also the padding and the signature of HELLO */
    name_mechanism(put(out, signature, LEN(signature)), self);
    if (!keys->is_secure) {
        at = put(put_header(at, COMMAND, LEN(ready) + LEN(metadata)), ready, LEN(ready));
        return (size_t)(put(at, metadata, LEN(metadata)) - out);
    }
    crypto_box_keypair(self->transient_public, self->transient_secret);
    if (crypto_box_beforenm(self->shared, keys->server, self->transient_secret) != 0)
        return 0;
    return (size_t)(put_hello(self, at) - out);
}

/* The vouch binds the transient key to the permanent one, for this server only. */
static uint8_t *
put_initiate(p2pi_zmtp *self, uint8_t *at, const uint8_t *cookie, const uint8_t *vouch_key)
{
    const size_t text = KEY + LONG_NONCE + MAC + 2 * KEY + LEN(metadata);

    at = put_header(at, COMMAND, LEN(initiate) + COOKIE + SHORT_NONCE + MAC + text);
    uint8_t *box = put(put(at, initiate, LEN(initiate)), cookie, COOKIE);
    uint8_t *vouch = put(begin_box(self, box), self->keys->public_key, KEY);

    randombytes_buf(vouch, LONG_NONCE);
    at = put(put(vouch + LONG_NONCE + MAC, self->transient_public, KEY), self->keys->server, KEY);
    at = put(seal("VOUCH---", vouch_key, vouch, at), metadata, LEN(metadata));
    return seal("CurveZMQINITIATE", self->shared, box, at);
}

static size_t
write_frame(p2pi_zmtp *self, uint8_t *out, const void *content, size_t len, int flags)
{
    if (!self->keys->is_secure)
        return (size_t)(put(put_header(out, flags, len), content, len) - out);
    uint8_t *box = put(put_header(out, 0, LEN(message) + SHORT_NONCE + MAC + 1 + len), message, LEN(message));
    uint8_t *text = begin_box(self, box);

    *text = (uint8_t)(flags == COMMAND ? BOXED_COMMAND : flags);
    return (size_t)(seal("CurveZMQMESSAGEC", self->shared, box, put(text + 1, content, len)) - out);
}

size_t
p2pi_zmtp_write(p2pi_zmtp *self, uint8_t *out, const void *content, size_t len, bool has_more)
{
    P2PI_ASSERT(self->stage == P2PI_AWAITS_MESSAGE);
    return write_frame(self, out, content, len, has_more ? MORE : 0);
}

/* ---- reading */

/* Each part is checked as it arrives, because a server of another protocol may never send a whole greeting. */
static p2pi_zmtp_result
read_greeting(p2pi_zmtp *self, const uint8_t *bytes, size_t len, p2pi_zmtp_frame *frame)
{
    uint8_t mechanism[MECHANISM];

    frame->size = GREETING;
    if (len > 0 && bytes[0] != 0xff)
        return P2PI_ZMTP_INVALID;
    if (len > VERSION_AT && (bytes[VERSION_AT - 1] != 0x7f || bytes[VERSION_AT] < 3))
        return P2PI_ZMTP_INVALID;
    if (len < GREETING)
        return P2PI_ZMTP_INCOMPLETE;
    name_mechanism(mechanism, self);
    if (memcmp(bytes + MECHANISM_AT, mechanism, MECHANISM) != 0)
        return P2PI_ZMTP_INVALID;
    self->stage = self->keys->is_secure ? P2PI_AWAITS_WELCOME : P2PI_AWAITS_READY;
    return P2PI_ZMTP_PROGRESS;
}

/* libsodium refuses a transient key of low order, such as zero. ZeroMQ asserts that this never happens. */
static p2pi_zmtp_result
read_welcome(p2pi_zmtp *self, uint8_t *body, size_t len, p2pi_zmtp_frame *frame)
{
    uint8_t vouch_key[KEY];

    if (len != LEN(welcome) + LONG_NONCE + MAC + KEY + COOKIE || !BEGINS(body, len, welcome))
        return P2PI_ZMTP_INVALID;
    const uint8_t *transient = unseal("WELCOME-", self->shared, body + LEN(welcome), body + len);
    const bool is_valid = transient != NULL &&
                          crypto_box_beforenm(self->shared, transient, self->transient_secret) == 0 &&
                          crypto_box_beforenm(vouch_key, transient, self->keys->secret_key) == 0;

    if (is_valid) {
        frame->answer_len = (size_t)(put_initiate(self, frame->answer, transient + KEY, vouch_key) - frame->answer);
        self->stage = P2PI_AWAITS_READY;
    }
    sodium_memzero(vouch_key, sizeof vouch_key);
    sodium_memzero(self->transient_secret, sizeof self->transient_secret);
    return is_valid ? P2PI_ZMTP_PROGRESS : P2PI_ZMTP_INVALID;
}

/* Returns true if the metadata are those of a ROUTER. In each property, the name and the value follow their lengths. */
static bool
is_router(const uint8_t *at, const uint8_t *end)
{
    static const char key[] = "Socket-Type", type[] = "ROUTER";

    while (at < end && end - at >= 1 + *at + VALUE_LENGTH) {
        const uint8_t *value = at + 1 + *at + VALUE_LENGTH;
        const uint64_t len = number_at(value - VALUE_LENGTH, VALUE_LENGTH);

        if (len > (size_t)(end - value))
            return false;
        if (*at == LEN(key) && strncasecmp((const char *)at + 1, key, LEN(key)) == 0)
            return len == LEN(type) && BEGINS(value, len, type);
        at = value + len;
    }
    return false;
}

static p2pi_zmtp_result
read_ready(p2pi_zmtp *self, uint8_t *body, size_t len)
{
    if (!BEGINS(body, len, ready))
        return P2PI_ZMTP_INVALID;
    const uint8_t *properties = body + LEN(ready), *end = body + len;

    if (self->keys->is_secure)
        properties = unseal_next(self, "CurveZMQREADY---", body + LEN(ready), end);
    if (properties == NULL || !is_router(properties, end))
        return P2PI_ZMTP_INVALID;
    self->stage = P2PI_AWAITS_MESSAGE;
    return P2PI_ZMTP_READY;
}

/* Answer a PING, and ignore its time to live and all other commands. */
static p2pi_zmtp_result
read_command(p2pi_zmtp *self, const uint8_t *body, size_t len, p2pi_zmtp_frame *frame)
{
    uint8_t text[LEN(pong) + PING_CONTEXT_MAX];
    const size_t head = LEN(ping) + PING_TTL;

    if (frame->answer != NULL && len >= head && BEGINS(body, len, ping)) {
        const size_t context = MIN(len - head, PING_CONTEXT_MAX);

        put(put(text, pong, LEN(pong)), body + head, context);
        frame->answer_len = write_frame(self, frame->answer, text, LEN(pong) + context, COMMAND);
    }
    return P2PI_ZMTP_PROGRESS;
}

/* With CURVE, only the flags within the box are authentic, so the frame must have none. */
static p2pi_zmtp_result
read_message(p2pi_zmtp *self, int flags, uint8_t *body, size_t len, p2pi_zmtp_frame *frame)
{
    const uint8_t *end = body + len;

    if (self->keys->is_secure) {
        if (flags != 0 || !BEGINS(body, len, message))
            return P2PI_ZMTP_INVALID;
        body = unseal_next(self, "CurveZMQMESSAGES", body + LEN(message), end);
        if (body == NULL || body == end || *body > BOXED_COMMAND)
            return P2PI_ZMTP_INVALID;
        flags = *body == BOXED_COMMAND ? COMMAND : *body;
        body++;
    }
    frame->content = body;
    frame->len = (size_t)(end - body);
    if (flags == COMMAND)
        return read_command(self, body, frame->len, frame);
    if (flags == MORE)
        return P2PI_ZMTP_MULTIPART;
    return flags == 0 ? P2PI_ZMTP_MESSAGE : P2PI_ZMTP_INVALID;
}

static p2pi_zmtp_result
read_body(p2pi_zmtp *self, int flags, uint8_t *body, size_t len, p2pi_zmtp_frame *frame)
{
    if (self->stage == P2PI_AWAITS_MESSAGE)
        return read_message(self, flags, body, len, frame);
    if (flags != COMMAND)
        return P2PI_ZMTP_INVALID;
    if (BEGINS(body, len, unknown_key))
        return P2PI_ZMTP_REFUSED;
    return self->stage == P2PI_AWAITS_WELCOME ? read_welcome(self, body, len, frame) : read_ready(self, body, len);
}

p2pi_zmtp_result
p2pi_zmtp_read(p2pi_zmtp *self, uint8_t *bytes, size_t len, p2pi_zmtp_frame *frame)
{
    P2PI_ASSERT(frame->answer != NULL || self->stage == P2PI_AWAITS_MESSAGE);
    frame->answer_len = 0;
    if (self->stage == P2PI_AWAITS_GREETING)
        return read_greeting(self, bytes, len, frame);
    const size_t header = frame->size = len > 0 && (bytes[0] & LONG) ? 9 : 2;

    if (len < header)
        return P2PI_ZMTP_INCOMPLETE;
    const uint64_t body = number_at(bytes + 1, header - 1);

    if (body > (self->stage == P2PI_AWAITS_MESSAGE ? self->longest : HANDSHAKE_FRAME_MAX))
        return P2PI_ZMTP_INVALID;
    frame->size += (size_t)body;
    if (len < frame->size)
        return P2PI_ZMTP_INCOMPLETE;
    return read_body(self, bytes[0] & ~LONG, bytes + header, (size_t)body, frame);
}
