/*
 * The messages of a *meeting*, the rendezvous before a run. An invited site (*guest*) repeats its whole state in a
 * *knock*, and the inviter replies with its own. See meeting_message.h.
 */
#include "start/meeting/meeting_message.h"

#include "core/base/cursor.h"
#include "core/transport/pair_secret.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

enum { VERSION = 1, REPLY_HEADER = 14 };

#define NEW_TICKET "ask the inviter for a new one"

static const struct {
    const char *reason, *remedy;
} refusals[P2PI_REFUSALS] = {
    [P2PI_REFUSED_UNKNOWN] = { "the ticket does not belong to this invitation", NEW_TICKET },
    [P2PI_REFUSED_USED] = { "the ticket has been used", "if that was not you, tell the inviter at once" },
    [P2PI_REFUSED_EXPIRED] = { "the ticket has expired", NEW_TICKET },
    [P2PI_REFUSED_WITHDRAWN] = { "the ticket's place belongs to another guest", NEW_TICKET },
    [P2PI_REFUSED_BY_INVITER] = { "the inviter has not approved this guest", "ask the inviter for the reason" },
    [P2PI_REFUSED_PEER_RECORD] = { "the guest's peer record is invalid",
                                   "use the same version of p2popt at all sites" },
    [P2PI_REFUSED_DUPLICATE] = { "another site has the same endpoint or key",
                                 "name another host or port, and use the ticket again" },
    [P2PI_REFUSED_VERSION] = { "the protocols differ", "use the same version of p2popt at all sites" },
    [P2PI_REFUSED_NODES] = { "the numbers of ranks differ", "give all ranks the same number" },
    [P2PI_REFUSED_RANK] = { "another process has the same rank", "give each process its own rank" },
    [P2PI_REFUSED_ENDED] = { "the meeting has ended without a swarm", "the log of node 0 has the reason" },
};

const char *
p2pi_refusal_reason(p2pi_admission refusal)
{
    return refusals[refusal].reason;
}

const char *
p2pi_refusal_remedy(p2pi_admission refusal)
{
    return refusals[refusal].remedy;
}

p2pi_trouble
p2pi_trouble_of(p2p_status status)
{
    switch (status) {
    case P2P_ECANCELED:
    case P2P_EUSER:
        return P2PI_TROUBLE_STOPPED;
    case P2P_EREFUSED:
    case P2P_EPROTO:
        return P2PI_TROUBLE_DECLINED;
    case P2P_EIO:
        return P2PI_TROUBLE_FILE;
    case P2P_ETIMEDOUT:
        return P2PI_TROUBLE_LATE;
    default:
        return P2PI_TROUBLE_UNFIT;
    }
}

const char *
p2pi_trouble_text(p2pi_trouble trouble)
{
    static const char *const texts[P2PI_TROUBLES] = {
        [P2PI_TROUBLE_NONE] = "",
        [P2PI_TROUBLE_SILENT] = "does not answer",
        [P2PI_TROUBLE_STOPPED] = "has left",
        [P2PI_TROUBLE_DECLINED] = "has not accepted the settings or the members",
        [P2PI_TROUBLE_UNFIT] = "has not accepted the settings, which do not fit its data set or its options",
        [P2PI_TROUBLE_FILE] = "cannot use a file or a port, for example because its disk is full",
        [P2PI_TROUBLE_LATE] = "has timed out",
        [P2PI_TROUBLE_EDGE] = ("cannot reach each other: one of them must open its port, or repeat its command with "
                               "another `host`. Otherwise the inviter needs `relay`"),
    };

    return texts[trouble];
}

bool
p2pi_knock_proof(uint8_t proof[P2PI_SECRET_BYTES], const p2p_identity *own, const char *other,
                 const char *one_time_key)
{
    char subject[64];
    const int len = snprintf(subject, sizeof subject, "p2popt knock %.40s", one_time_key);

    return p2pi_pair_secret(proof, P2PI_SECRET_BYTES, own, other, subject, (size_t)len);
}

size_t
p2pi_knock_encode(const p2pi_knock *knock, uint8_t bytes[P2PI_KNOCK_MAX])
{
    p2pi_writer w = p2pi_writer_of(bytes, P2PI_KNOCK_MAX);
    char record[P2PI_PEER_RECORD_TEXT];

    p2pi_peer_record_format(&knock->record, record);
    p2pi_write_uint(&w, VERSION, 1);
    p2pi_write_uint(&w, knock->stance, 1);
    p2pi_write_uint(&w, knock->trouble, 1);
    p2pi_write_bytes(&w, knock->secret, sizeof knock->secret);
    p2pi_write_uint(&w, knock->rank, 4);
    p2pi_write_uint(&w, knock->nodes, 4);
    p2pi_write_bytes(&w, knock->offer, sizeof knock->offer);
    p2pi_write_bytes(&w, knock->proof, sizeof knock->proof);
    p2pi_write_bytes(&w, &knock->reached, sizeof knock->reached);
    p2pi_write_bytes(&w, record, strlen(record));
    return (size_t)(w.at - bytes);
}

p2p_status
p2pi_knock_decode(p2pi_knock *out, const uint8_t *bytes, size_t len)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);
    const uint64_t version = p2pi_read_uint(&r, 1), stance = p2pi_read_uint(&r, 1), trouble = p2pi_read_uint(&r, 1);
    const uint8_t *secret = p2pi_read_bytes(&r, sizeof out->secret), *offer, *proof, *reached;

    out->rank = (size_t)p2pi_read_uint(&r, 4);
    out->nodes = (size_t)p2pi_read_uint(&r, 4);
    offer = p2pi_read_bytes(&r, sizeof out->offer);
    proof = p2pi_read_bytes(&r, sizeof out->proof);
    reached = p2pi_read_bytes(&r, sizeof out->reached);
    if (version != VERSION)
        return p2p_fail(P2P_ENOTSUP, "a knock has version %u: expected %d", (unsigned)version, VERSION);
    if (r.failed || stance > P2PI_GUEST_HAS_PEER_RECORDS || trouble >= P2PI_TROUBLE_EDGE)
        return p2p_fail(P2P_EPROTO, "a knock is invalid");
    out->stance = (p2pi_stance)stance;
    memcpy(out->secret, secret, sizeof out->secret);
    memcpy(out->offer, offer, sizeof out->offer);
    out->trouble = (p2pi_trouble)trouble;
    memcpy(out->proof, proof, sizeof out->proof);
    memcpy(&out->reached, reached, sizeof out->reached);
    return p2pi_peer_record_parse(&out->record, (const char *)r.at, p2pi_reader_left(&r));
}

uint8_t *
p2pi_reply_encode(const p2pi_reply *reply, size_t *len)
{
    uint8_t *bytes = malloc(*len = REPLY_HEADER + reply->text.len);
    p2pi_writer w;

    if (bytes == NULL)
        return NULL;
    w = p2pi_writer_of(bytes, *len);
    p2pi_write_uint(&w, reply->kind, 1);
    p2pi_write_uint(&w, reply->trouble, 1);
    p2pi_write_uint(&w, reply->rank, 4);
    p2pi_write_uint(&w, reply->nodes, 4);
    p2pi_write_uint(&w, reply->number, 4);
    if (reply->text.len > 0)
        p2pi_write_bytes(&w, reply->text.at, reply->text.len);
    return bytes;
}

/* `number` is the reason in a refusal, and cannot exceed the number of nodes in any other reply. */
static bool
is_valid(const p2pi_reply *reply)
{
    if (reply->kind == P2PI_REPLY_REFUSAL)
        return reply->number != P2PI_ADMITTED && reply->number < P2PI_REFUSALS;
    return reply->rank < reply->nodes && reply->nodes <= P2PI_MEETING_NODES_MAX && reply->number <= reply->nodes &&
           memchr(reply->text.at, '\0', reply->text.len) == NULL;
}

p2p_status
p2pi_reply_decode(p2pi_reply *out, const uint8_t *bytes, size_t len)
{
    p2pi_reader r = p2pi_reader_of(bytes, len);
    const uint64_t kind = p2pi_read_uint(&r, 1), trouble = p2pi_read_uint(&r, 1);

    out->trouble = (p2pi_trouble)trouble;
    out->kind = (p2pi_reply_kind)kind;
    out->rank = (size_t)p2pi_read_uint(&r, 4);
    out->nodes = (size_t)p2pi_read_uint(&r, 4);
    out->number = (size_t)p2pi_read_uint(&r, 4);
    out->text = (p2pi_span){ (const char *)r.at, p2pi_reader_left(&r) };
    if (r.failed || kind > P2PI_REPLY_REFUSAL || trouble >= P2PI_TROUBLES || !is_valid(out))
        return p2p_fail(P2P_EPROTO, "the inviter sent an invalid reply: expected the same version of p2popt");
    return P2P_OK;
}

void
p2pi_offer_digest(p2pi_span offer, size_t nodes, uint8_t digest[P2PI_OFFER_DIGEST])
{
    const uint64_t number = nodes;
    crypto_generichash_state hash;

    crypto_generichash_init(&hash, NULL, 0, P2PI_OFFER_DIGEST);
    crypto_generichash_update(&hash, (const uint8_t *)&number, sizeof number);
    crypto_generichash_update(&hash, (const uint8_t *)offer.at, offer.len);
    crypto_generichash_final(&hash, digest, P2PI_OFFER_DIGEST);
}

char *
p2pi_peer_records_format(const p2p_peer *records, size_t count)
{
    char *text = calloc(count + 1, P2PI_PEER_RECORD_TEXT), *end = text;

    for (size_t i = 0; i < count && text != NULL; i++) {
        p2pi_peer_record_format(&records[i], end);
        end += strlen(end);
        *end++ = '\n';
    }
    return text;
}

p2p_status
p2pi_peer_records_parse(p2p_peer *records, size_t count, p2pi_span text)
{
    const char *at = text.at, *const end = text.at + text.len, *newline;
    size_t i = 0;

    for (; i < count && (newline = memchr(at, '\n', (size_t)(end - at))) != NULL; i++, at = newline + 1)
        P2P_TRY(p2pi_peer_record_parse(&records[i], at, (size_t)(newline - at)));
    return i == count && at == end ? P2P_OK : p2p_fail(P2P_EPROTO, "expected the peer records of %zu nodes", count);
}
