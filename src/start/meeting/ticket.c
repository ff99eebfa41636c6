/* Encoding of invitation tickets. See ticket.h. */
#include "start/meeting/ticket.h"

#include "core/base/cursor.h"
#include "core/transport/endpoint.h"
#include "start/meeting/base32.h"

#include <sodium.h>
#include <stdio.h>
#include <strings.h>
#include <zmq.h>

#define PREFIX "p2popt1"

enum { AT_RELAY = 1, NEEDS_TABLE = 2, ALL_FLAGS = 3 };
enum { EXPIRY = 5, KEY = 32, CHECKSUM = 4, FIXED = 1 + EXPIRY + KEY + P2PI_SECRET_BYTES + CHECKSUM };
enum { PLACE_MAX = 240 }; /* bytes of HOST:PORT */

static void
checksum_of(const uint8_t *bytes, size_t len, uint8_t sum[CHECKSUM])
{
    uint8_t hash[crypto_generichash_BYTES_MIN];

    crypto_generichash(hash, sizeof hash, bytes, len, NULL, 0);
    memcpy(sum, hash, CHECKSUM);
}

void
p2pi_ticket_token(const uint8_t secret[P2PI_SECRET_BYTES], uint8_t token[32])
{
    static const uint8_t purpose[] = "p2popt ticket at a relay";

    crypto_generichash(token, 32, purpose, sizeof purpose, secret, P2PI_SECRET_BYTES);
}

/* Returns true if a ticket can carry this address: a TCP or relay endpoint of limited length and alphabet. */
bool
p2pi_ticket_is_address(const char *address)
{
    static const char allowed[] = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.:_-[]%";
    const char *place;

    if (!p2pi_endpoint_is_relay(address) && !(strncmp(address, "tcp://", 6) == 0 && p2pi_endpoint_is(address)))
        return false;
    place = strchr(address, '/') + 2;
    return place[strspn(place, allowed)] == '\0' && strlen(place) <= PLACE_MAX;
}

void
p2pi_ticket_format(const p2pi_ticket *ticket, char text[P2PI_TICKET_TEXT])
{
    const char *place = strchr(ticket->address, '/') + 2;
    uint8_t bytes[FIXED + PLACE_MAX], key[KEY], sum[CHECKSUM];
    p2pi_writer w = p2pi_writer_of(bytes, sizeof bytes);

    zmq_z85_decode(key, ticket->key);
    p2pi_write_uint(
        &w, (p2pi_endpoint_is_relay(ticket->address) ? AT_RELAY : 0) | (ticket->needs_table ? NEEDS_TABLE : 0), 1);
    p2pi_write_uint(&w, ticket->expiry, EXPIRY);
    p2pi_write_bytes(&w, key, KEY);
    p2pi_write_bytes(&w, ticket->secret, P2PI_SECRET_BYTES);
    p2pi_write_bytes(&w, place, strlen(place));
    checksum_of(bytes, (size_t)(w.at - bytes), sum);
    p2pi_write_bytes(&w, sum, CHECKSUM);
    p2pi_base32_encode(stpcpy(text, PREFIX), bytes, (size_t)(w.at - bytes));
    sodium_memzero(bytes, sizeof bytes);
}

/* Returns false if the bytes are not a valid ticket. */
static bool
read_bytes(p2pi_ticket *out, const uint8_t *bytes, size_t len)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);
    uint8_t sum[CHECKSUM];
    uint64_t flags;

    if (len <= FIXED)
        return false;
    checksum_of(bytes, len - CHECKSUM, sum);
    flags = p2pi_read_uint(&r, 1);
    out->needs_table = (flags & NEEDS_TABLE) != 0;
    out->expiry = p2pi_read_uint(&r, EXPIRY);
    zmq_z85_encode(out->key, p2pi_read_bytes(&r, KEY), KEY);
    memcpy(out->secret, p2pi_read_bytes(&r, P2PI_SECRET_BYTES), P2PI_SECRET_BYTES);
    snprintf(out->address, sizeof out->address, "%s://%.*s", flags & AT_RELAY ? "relay" : "tcp", (int)(len - FIXED),
             (const char *)r.at);
    return memcmp(sum, bytes + len - CHECKSUM, CHECKSUM) == 0 && flags <= ALL_FLAGS &&
           memchr(r.at, '\0', len - FIXED) == NULL && p2pi_ticket_is_address(out->address);
}

p2p_status
p2pi_ticket_parse(p2pi_ticket *out, const char *text)
{
    uint8_t bytes[FIXED + PLACE_MAX];
    bool is_valid;

    memset(out, 0, sizeof *out);
    text += strspn(text, " \t\r\n");
    if (strncasecmp(text, PREFIX, strlen(PREFIX)) != 0)
        return p2p_fail(P2P_EPARSE,
                        "this is not a ticket: expected a line printed by p2popt invite, which begins with " PREFIX);
    is_valid = read_bytes(out, bytes, p2pi_base32_decode(bytes, sizeof bytes, text + strlen(PREFIX)));
    sodium_memzero(bytes, sizeof bytes);
    if (is_valid)
        return P2P_OK;
    sodium_memzero(out, sizeof *out);
    return p2p_fail(P2P_EPARSE, "the ticket is incomplete or altered: copy its whole line again");
}
