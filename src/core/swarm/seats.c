/*
 * Dynamic membership. A *seat* is a rank, and the *founders* are the nodes in the configuration. A peer record
 * signed by the *admitter* replaces a seat's occupant, and the highest serial number wins. See seats.h.
 */
#include "core/swarm/seats.h"

#include "core/base/fail.h"
#include "core/base/file.h"
#include "core/base/host.h"
#include "core/base/words.h"
#include "core/transport/endpoint.h"
#include "core/wire/signing_keys.h"

#include <errno.h>
#include <fcntl.h>
#include <p2popt/internal/swarm_details.h>
#include <p2popt/internal/verdict_record.h>
#include <p2popt/unstable/invitation.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zmq.h>

enum { KEY_TEXT = 40, SIGNATURE_TEXT = 2 * P2PI_SIGNATURE, BODY_AT = SIGNATURE_TEXT + 1, FILE_LIMIT = 64 << 20 };
enum { SIGNED_MAX = 16 + P2P_TEXT_MAX + P2PI_SIGNED_PEER_RECORD_TEXT };

/* ---- reading peer records */

static size_t
signed_bytes(const p2p_swarm *swarm, const char *body, char bytes[SIGNED_MAX])
{
    return (size_t)snprintf(bytes, SIGNED_MAX, "p2popt card\n%s\n%s", swarm->values.admitter.s, body);
}

static bool
is_signed(const p2p_swarm *swarm, const char *line)
{
    uint8_t key[P2PI_SIGNING_PUBLIC], signature[P2PI_SIGNATURE];
    char bytes[SIGNED_MAX], key_text[KEY_TEXT + 1];
    const size_t len = signed_bytes(swarm, line + BODY_AT, bytes);

    snprintf(key_text, sizeof key_text, "%.40s", swarm->values.admitter.s);
    if (sodium_init() < 0 || strlen(key_text) != KEY_TEXT || zmq_z85_decode(key, key_text) == NULL)
        return false;
    return sodium_hex2bin(signature, sizeof signature, line, SIGNATURE_TEXT, NULL, NULL, NULL) == 0 &&
           crypto_sign_verify_detached(signature, (const uint8_t *)bytes, len, key) == 0;
}

/* Adopt the record "SIGNATURE SEAT SERIAL [CARD]" if it is newer than the seat's and signed by the admitter. */
static p2p_status
take_line(p2p_swarm *swarm, p2pi_span line)
{
    p2pi_seat next = { 0 };
    unsigned long long seat, serial;
    char *rest;

    if (line.len <= BODY_AT || line.len >= sizeof next.line || line.at[SIGNATURE_TEXT] != ' ' ||
        memchr(line.at, '\0', line.len) != NULL)
        return p2p_fail(P2P_EPROTO, "a peer record of %zu bytes: expected a signature, a seat and a serial number",
                        line.len);
    memcpy(next.line, line.at, line.len);
    seat = strtoull(next.line + BODY_AT, &rest, 10);
    serial = strtoull(rest, &rest, 10);
    if (seat >= (size_t)swarm->values.seats || serial >= UINT32_MAX)
        return p2p_fail(P2P_EPROTO, "peer record %llu of seat %llu: expected one of %lld seats, and 32 bits", serial,
                        seat, (long long)swarm->values.seats);
    if (serial <= p2pi_seats_serial(swarm, (size_t)seat))
        return P2P_OK;
    if (!is_signed(swarm, next.line))
        return p2p_fail(P2P_EPROTO, "a peer record of seat %llu: expected the signature of the admitting key", seat);
    if (*rest != '\0')
        P2P_TRY(p2pi_peer_record_parse(&next.record, rest + 1, strlen(rest + 1)));
    if (swarm->records == NULL && (swarm->records = calloc(P2P_SEATS_MAX, sizeof next)) == NULL)
        return p2pi_fail_memory("swarm", P2P_SEATS_MAX * sizeof next);
    next.serial = (uint32_t)serial;
    swarm->records[seat] = next;
    return P2P_OK;
}

/* Merge untrusted peer records, one per line. An invalid line is reported, but does not stop the others. */
p2p_status
p2pi_seats_take(p2p_swarm *swarm, p2pi_span text)
{
    p2p_status result = P2P_OK;

    for (size_t at = 0; at < text.len && result != P2P_ENOMEM; at++) {
        const char *end = memchr(text.at + at, '\n', text.len - at);
        const p2pi_span line = { text.at + at, end != NULL ? (size_t)(end - text.at) - at : text.len - at };
        const p2p_status st = line.len > 0 ? take_line(swarm, line) : P2P_OK;

        if (st != P2P_OK)
            result = st;
        at += line.len;
    }
    return result;
}

p2p_status
p2pi_seats_copy(p2p_swarm *swarm, const p2p_swarm *from)
{
    for (size_t seat = 0; seat < P2P_SEATS_MAX; seat++)
        if (p2pi_seats_serial(from, seat) > 0)
            P2P_TRY(take_line(swarm, p2pi_span_of(from->records[seat].line)));
    return P2P_OK;
}

char *
p2pi_seats_text(const p2p_swarm *swarm)
{
    char *text = calloc((size_t)swarm->values.seats + 1, P2PI_SIGNED_PEER_RECORD_TEXT);
    size_t used = 0;

    for (size_t seat = 0; text != NULL && seat < (size_t)swarm->values.seats; seat++)
        if (p2pi_seats_serial(swarm, seat) > 0)
            used +=
                (size_t)snprintf(text + used, P2PI_SIGNED_PEER_RECORD_TEXT + 1, "%s\n", swarm->records[seat].line);
    return text;
}

/* ---- the file, which may contain peer records of an earlier swarm, or a line truncated by a crash */

/* Merge the peer records in peer_records_file, if it exists. Invalid lines are ignored. */
p2p_status
p2pi_seats_load(p2p_swarm *swarm)
{
    uint8_t *text;
    size_t len;
    p2p_status st;

    if (swarm->peer_records_file == NULL || (access(swarm->peer_records_file, F_OK) != 0 && errno == ENOENT))
        return P2P_OK;
    P2P_TRY(p2pi_file_read(swarm->peer_records_file, FILE_LIMIT, &text, &len));
    st = p2pi_seats_take(swarm, (p2pi_span){ (const char *)text, len });
    free(text);
    return st == P2P_EPROTO ? P2P_OK : st;
}

/* Append and sync the peer records that are missing from `known`, the contents of the file. */
static bool
append_new(const p2p_swarm *swarm, int fd, const char *known)
{
    for (size_t seat = 0; seat < P2P_SEATS_MAX; seat++) {
        char line[P2PI_SIGNED_PEER_RECORD_TEXT + 2];

        if (p2pi_seats_serial(swarm, seat) == 0)
            continue;
        snprintf(line, sizeof line, "\n%s\n", swarm->records[seat].line);
        if (strstr(known, line) == NULL && (!p2pi_file_put(fd, line, strlen(line)) || fsync(fd) != 0))
            return false;
    }
    return true;
}

p2p_status
p2pi_seats_save(const p2p_swarm *swarm)
{
    const char *path = swarm->peer_records_file;
    uint8_t *known = NULL;
    p2p_status st = P2P_OK;
    size_t len;
    int fd;

    if (path == NULL)
        return P2P_OK;
    fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);
    if (fd >= 0)
        st = p2pi_file_read(path, FILE_LIMIT, &known, &len);
    if (fd < 0 || (st == P2P_OK && !append_new(swarm, fd, (const char *)known)))
        st = p2p_fail(P2P_EIO, "%s: the members' peer records cannot be saved: %s", path, strerror(errno));
    if (fd >= 0)
        close(fd);
    free(known);
    return st;
}

/* ---- signing peer records */

/* The setting consists of the signing key and a random 96-bit name. */
p2p_status
p2p_swarm_set_admitter(p2p_swarm *self, const char *signing_key)
{
    uint32_t name[3];
    p2p_text value;

    if (self == NULL || signing_key == NULL)
        return p2pi_fail_null(__func__);
    if (strlen(signing_key) != KEY_TEXT || sodium_init() < 0)
        return p2p_fail(P2P_EINVAL, "`admission-key` \"%.80s\": expected a signing key, 40 characters of Z85",
                        signing_key);
    randombytes_buf(name, sizeof name);
    snprintf(value.s, sizeof value.s, "%s %08x%08x%08x", signing_key, name[0], name[1], name[2]);
    return p2p_swarm_set(self, "admission-key", value.s);
}

/* Another process may have signed peer records since the configuration was read. */
static p2p_status
prepare_signing(p2p_swarm *swarm, const p2p_identity *admitter)
{
    char key[KEY_TEXT + 1];

    if (swarm == NULL || admitter == NULL)
        return p2pi_fail_null("seats");
    if (swarm->values.seats == 0)
        return p2p_fail(P2P_EINVAL,
                        "the swarm has no `max-nodes`, so its members are fixed: a new site needs a new swarm");
    P2P_TRY(p2p_identity_signing_key(admitter, key));
    if (strncmp(key, swarm->values.admitter.s, KEY_TEXT) != 0)
        return p2p_fail(P2P_EREFUSED, "key %.40s cannot admit members: expected the key of the inviting site",
                        admitter->public_key);
    return p2pi_seats_load(swarm);
}

/* A NULL record empties the seat. */
static p2p_status
sign(p2p_swarm *swarm, const p2p_identity *admitter, size_t seat, const p2p_peer *record)
{
    uint8_t secret[P2PI_SIGNING_SECRET], key[P2PI_SIGNING_PUBLIC], signature[P2PI_SIGNATURE];
    char line[P2PI_SIGNED_PEER_RECORD_TEXT], text[P2PI_PEER_RECORD_TEXT] = "", bytes[SIGNED_MAX];
    p2p_status st;

    P2P_TRY(p2pi_signing_keys(admitter, secret, key));
    if (record != NULL)
        p2pi_peer_record_format(record, text);
    snprintf(line + BODY_AT, sizeof line - BODY_AT, "%u %u%s%s", (unsigned)seat, p2pi_seats_serial(swarm, seat) + 1,
             record != NULL ? " " : "", text);
    crypto_sign_detached(signature, NULL, (const uint8_t *)bytes, signed_bytes(swarm, line + BODY_AT, bytes), secret);
    sodium_memzero(secret, sizeof secret);
    sodium_bin2hex(line, BODY_AT, signature, sizeof signature);
    line[SIGNATURE_TEXT] = ' ';
    st = take_line(swarm, p2pi_span_of(line));
    if (st == P2P_EPROTO)
        return p2pi_fail_context(P2P_EINVAL, "seat %zu", seat);
    P2P_TRY(st);
    return p2pi_seats_save(swarm);
}

p2p_status
p2pi_seats_find(p2p_swarm *swarm, const p2p_identity *admitter, size_t *seat)
{
    P2P_TRY(prepare_signing(swarm, admitter));
    for (*seat = 0; *seat < (size_t)swarm->values.seats; ++*seat)
        if (p2pi_seats_is_empty(swarm, *seat))
            return P2P_OK;
    return p2p_fail(P2P_ENOSPC, "all %zu seats are taken: remove a member first", *seat);
}

p2p_status
p2pi_seats_check_unique(const p2p_swarm *swarm, const p2p_peer *record)
{
    for (size_t seat = 0; seat < (size_t)swarm->values.seats; seat++) {
        p2p_peer other;

        p2pi_swarm_peer_record(swarm, seat, &other);
        if (p2pi_seats_is_empty(swarm, seat))
            continue;
        const bool has_same_name = record->name[0] != '\0' && p2pi_words_match(record->name, other.name);
        const bool has_same_endpoint =
            strcmp(record->endpoint, other.endpoint) == 0 && !p2pi_endpoint_is_outbound(record->endpoint);
        if (strcmp(record->public_key, other.public_key) == 0 || has_same_name || has_same_endpoint)
            return p2p_fail(
                P2P_EINVAL,
                "%s has the same key, name or endpoint as the new member: expected all three to be unique",
                p2p_swarm_label(swarm, seat).s);
    }
    return P2P_OK;
}

p2p_status
p2p_swarm_fill_seat(p2p_swarm *self, const p2p_identity *admitter, const p2p_peer *record, size_t *seat)
{
    P2PI_NO_CANCEL;
    if (record == NULL || seat == NULL)
        return p2pi_fail_null(__func__);
    P2P_TRY(p2pi_seats_find(self, admitter, seat));
    P2P_TRY(p2pi_seats_check_unique(self, record));
    return sign(self, admitter, *seat, record);
}

p2p_status
p2p_swarm_remove_member(p2p_swarm *self, const p2p_identity *admitter, size_t seat)
{
    P2PI_NO_CANCEL;

    P2P_TRY(prepare_signing(self, admitter));
    const char *key = p2p_swarm_public_key(self, seat);
    if (seat >= (size_t)self->values.seats || p2pi_seats_is_empty(self, seat))
        return p2p_fail(P2P_EINVAL, "seat %zu has no member: expected the rank of a member", seat);
    if (key != NULL && strcmp(key, admitter->public_key) == 0)
        return p2p_fail(P2P_EINVAL, "%s has the admitting key: expected another member",
                        p2p_swarm_label(self, seat).s);
    return sign(self, admitter, seat, NULL);
}
