/*
 * Converts peer records (p2p_peer) to and from configuration entries and the one-line format "KEY SIGNING-KEY
 * ENDPOINT NAME".
 */
#include "core/swarm/peer_record_text.h"

#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/base/span.h"
#include "core/swarm/configuration.h"

#include <p2popt/internal/swarm_details.h>
#include <stdio.h>
#include <string.h>
#include <zmq.h>

#define ALPHANUMERIC "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

/* Returns false if the text does not fit. It may be NULL. */
static bool
copy(char *field, size_t cap, const char *text)
{
    return (size_t)snprintf(field, cap, "%s", text != NULL ? text : "") < cap;
}

void
p2pi_swarm_peer_record(const p2p_swarm *swarm, size_t rank, p2p_peer *out)
{
    copy(out->name, sizeof out->name, p2p_swarm_node_name(swarm, rank));
    copy(out->endpoint, sizeof out->endpoint, p2p_swarm_endpoint(swarm, rank));
    copy(out->public_key, sizeof out->public_key, p2p_swarm_public_key(swarm, rank));
    copy(out->signing_key, sizeof out->signing_key, p2p_swarm_signing_key(swarm, rank));
}

void
p2pi_swarm_founder(const p2p_swarm *swarm, size_t rank, p2p_peer *out)
{
    const p2pi_member *founder = &swarm->members[rank];

    copy(out->name, sizeof out->name, founder->name);
    copy(out->endpoint, sizeof out->endpoint, founder->endpoint);
    copy(out->public_key, sizeof out->public_key, founder->public_key);
    copy(out->signing_key, sizeof out->signing_key, founder->signing_key);
}

/* Returns true if the text contains only letters, digits and characters from `others`. */
static bool
consists_of(const char *text, const char *others)
{
    for (; *text != '\0'; text++)
        if (strchr(others, *text) == NULL && strchr(ALPHANUMERIC, *text) == NULL)
            return false;
    return true;
}

/* Returns true if the text is a 32-byte key in Z85, which takes 40 characters. */
static bool
is_key(const char *text)
{
    uint8_t bytes[32];

    return strlen(text) == 40 && consists_of(text, ".-:+=^!/*?&<>()[]{}@%$#") && zmq_z85_decode(bytes, text) != NULL;
}

/* ZeroMQ connects only to a host that begins with a letter, a digit or a bracket. */
static bool
has_usable_host(const char *endpoint)
{
    const char *host = endpoint + strlen("tcp://");

    return strncmp(endpoint, "tcp://", strlen("tcp://")) != 0 ||
           (strspn(host, ALPHANUMERIC "[:") > 0 && strchr(host, '/') == NULL);
}

/* A peer record is valid if a configuration accepts it and it does not refer to a local file. */
static p2p_status
check(const p2p_peer *record)
{
    p2p_swarm *trial;
    p2p_status st;

    if (record->endpoint[0] == '\0' || !consists_of(record->endpoint, ".:/_-[]%") ||
        strncmp(record->endpoint, "ipc:", 4) == 0)
        return p2p_fail(P2P_EINVAL, "the endpoint is invalid: expected tcp://HOST:PORT, relay://HOST:PORT or nat");
    if (!has_usable_host(record->endpoint))
        return p2p_fail(P2P_EINVAL,
                        "endpoint %.80s: expected an address, or a host name that begins with a letter or a digit",
                        record->endpoint);
    if (!is_key(record->public_key) || !is_key(record->signing_key))
        return p2p_fail(P2P_EINVAL, "a key is invalid: expected 40 characters of Z85");
    st = p2p_swarm_new(&trial);
    if (st == P2P_OK)
        st = p2p_swarm_add_peer(trial, record);
    p2p_swarm_destroy(&trial);
    return st;
}

p2p_status
p2p_identity_peer(const p2p_identity *self, const char *name, const char *endpoint, p2p_peer *out)
{
    if (self == NULL || out == NULL)
        return p2pi_fail_null(__func__);
    memset(out, 0, sizeof *out);
    if (!copy(out->name, sizeof out->name, name))
        return p2p_fail(P2P_EINVAL, "name \"%.40s...\": expected at most %d bytes", name, P2P_NAME_MAX - 1);
    if (!copy(out->endpoint, sizeof out->endpoint, endpoint))
        return p2p_fail(P2P_EINVAL, "endpoint \"%.40s...\": expected at most 255 bytes", endpoint);
    memcpy(out->public_key, self->public_key, 40);
    return p2p_identity_signing_key(self, out->signing_key);
}

p2p_status
p2p_swarm_add_key_pair(p2p_swarm *self, const char *endpoint, const p2p_identity *identity)
{
    p2p_peer peer;

    if (identity == NULL)
        return p2p_swarm_add(self, endpoint, NULL);
    P2P_TRY(p2p_identity_peer(identity, NULL, endpoint, &peer));
    return p2p_swarm_add_peer(self, &peer);
}

p2p_status
p2pi_peer_record_make(p2p_peer *out, const char *name, const char *endpoint, const p2p_identity *identity)
{
    P2P_TRY(p2p_identity_peer(identity, name, endpoint, out));
    return check(out);
}

bool
p2pi_peer_record_is_same_site(const p2p_peer *a, const p2p_peer *b)
{
    return strcmp(a->public_key, b->public_key) == 0 && strcmp(a->signing_key, b->signing_key) == 0 &&
           strcmp(a->endpoint, b->endpoint) == 0;
}

void
p2pi_peer_record_format(const p2p_peer *record, char text[P2PI_PEER_RECORD_TEXT])
{
    snprintf(text, P2PI_PEER_RECORD_TEXT, "%s %s %s %s", record->public_key, record->signing_key, record->endpoint,
             record->name);
}

/* Take a field and the space after it. Returns false if it is missing or too long. */
static bool
take(p2pi_span *rest, char *field, size_t cap)
{
    const char *space = memchr(rest->at, ' ', rest->len);
    const size_t len = space != NULL ? (size_t)(space - rest->at) : cap;

    if (len >= cap)
        return false;
    memcpy(field, rest->at, len);
    *rest = (p2pi_span){ space + 1, rest->len - len - 1 };
    return true;
}

p2p_status
p2pi_peer_record_parse(p2p_peer *out, const char *text, size_t len)
{
    p2pi_span rest = { text, len };
    p2p_status st;

    memset(out, 0, sizeof *out);
    const bool has_keys = memchr(text, '\0', len) == NULL && take(&rest, out->public_key, sizeof out->public_key) &&
                          take(&rest, out->signing_key, sizeof out->signing_key);
    if (!has_keys || !take(&rest, out->endpoint, sizeof out->endpoint) || rest.len >= sizeof out->name)
        return p2p_fail(P2P_EPROTO, "peer record: expected two keys, an endpoint and a name");
    memcpy(out->name, rest.at, rest.len);
    st = check(out);
    return st == P2P_EINVAL ? p2pi_fail_context(P2P_EPROTO, "peer record") : st;
}
