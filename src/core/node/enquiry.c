/*
 * The client with which an operator inspects or stops a node without being its neighbour. It sends one ENQUIRY and
 * reads the HEALTH reply. With encryption, any member's key may query a node, but only the node's own key may stop
 * it. PROTOCOL.md: "The kinds of messages".
 */
#include <p2popt/internal/node_details.h>
#include <p2popt/internal/swarm_details.h>

#include "core/base/host.h"
#include "core/base/text.h"
#include "core/swarm/configuration.h"
#include "core/transport/endpoint.h"
#include "core/transport/transport.h"
#include "core/transport/zmq/zmq_call.h"
#include "core/wire/header.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* Bytes of the longest reply. Parsed JSON takes many times the memory of its text. */
enum { REPLY_BASE = 256 << 10, REPLY_PER_NODE = 2 << 10 };

/* Find the rank of the node at this endpoint, which is needed to look up its public key. */
static p2p_status
find_endpoint(const p2p_swarm *swarm, const char *endpoint, size_t *rank)
{
    if (p2pi_endpoint_is_outbound(endpoint))
        return p2p_fail(P2P_EINVAL,
                        "endpoint %s: this node accepts no incoming connections: query it from its own machine",
                        endpoint);
    for (*rank = 0; *rank < p2p_swarm_size(swarm); ++*rank) {
        const char *own = p2p_swarm_endpoint(swarm, *rank);

        if (own != NULL && strcmp(own, endpoint) == 0)
            return P2P_OK;
    }
    return p2p_fail(P2P_EINVAL, "endpoint %s: no node in the swarm configuration has this endpoint", endpoint);
}

/* Check the reply, and move its text to the start of its buffer. The text is untrusted, so it is made printable. */
static p2p_status
read_health(const char *endpoint, uint8_t *reply, size_t len)
{
    p2pi_header h;

    P2P_TRY(p2pi_header_read(&h, reply, len));
    if (h.kind != P2PI_HEALTH)
        return p2p_fail(P2P_EPROTO, "%s: unexpected reply of kind %s", endpoint, p2pi_kind_name(h.kind));
    /* The extra byte is the NUL that p2pi_zmq_call appends. */
    memmove(reply, reply + P2PI_HEADER_BYTES, h.payload + 1);
    p2pi_text_make_printable((char *)reply);
    return P2P_OK;
}

/*
 * Set the header's sender, which with encryption is the rank that owns the key. A node obeys a stop only from its own
 * rank, so any other key is rejected here with a clear error.
 */
static p2p_status
name_sender(p2pi_header *h, const p2p_swarm *swarm, const p2p_identity *identity, size_t receiver)
{
    const bool stops = (h->flags & P2PI_FLAG_STOP) != 0, secure = swarm->values.security == P2PI_SECURITY_CURVE;
    size_t sender = stops ? receiver : P2PI_SENDER_UNKNOWN;

    P2P_TRY(p2pi_swarm_check_key_pair(swarm, identity != NULL));
    if (secure && p2p_swarm_public_key(swarm, receiver) == NULL)
        return p2p_fail(P2P_EINVAL, "node %zu: the swarm configuration has no key for it", receiver);
    if (secure)
        P2P_TRY(p2p_swarm_rank_of(swarm, identity->public_key, &sender));
    if (stops && sender != receiver)
        return p2p_fail(P2P_EREFUSED, "the key of node %zu cannot stop node %zu: expected its own key", sender,
                        receiver);
    h->sender = (uint32_t)sender;
    return P2P_OK;
}

/*
 * Repeat the request for up to `seconds`, and return the reply in *text, which the caller frees. The flags of `h` turn
 * the query into a stop or a survey of all sites, and its round announces the next query in milliseconds. The nodes
 * of a launcher are contacted without a proxy.
 */
static p2p_status
enquire(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint, double seconds, p2pi_header h,
        char **text)
{
    P2PI_NO_CANCEL;
    uint8_t request[P2PI_HEADER_BYTES], *reply;
    const bool secure = swarm->values.security == P2PI_SECURITY_CURVE;
    const p2pi_way way = { .endpoint = endpoint, .direct = swarm->is_launched };
    size_t rank = 0, len;
    p2p_status st;

    *text = NULL;
    if (!(seconds >= 0))
        return p2p_fail(P2P_EINVAL, "%s: %g seconds: expected at least 0", endpoint, seconds);
    P2P_TRY(find_endpoint(swarm, endpoint, &rank));
    P2P_TRY(name_sender(&h, swarm, identity, rank));
    h.kind = P2PI_ENQUIRY;
    p2pi_header_write(&h, request);
    st = p2pi_zmq_call(&way, secure ? p2p_swarm_public_key(swarm, rank) : NULL, identity, request, sizeof request,
                       REPLY_BASE + REPLY_PER_NODE * p2p_swarm_size(swarm), seconds, &reply, &len);
    if (st == P2P_OK)
        st = read_health(endpoint, reply, len);
    if (st == P2P_OK)
        *text = (char *)reply;
    else
        free(reply);
    return st;
}

p2p_status
p2p_swarm_ask(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint, double seconds, char **text)
{
    if (swarm == NULL || endpoint == NULL || text == NULL)
        return p2pi_fail_null(__func__);
    return enquire(swarm, identity, endpoint, seconds, (p2pi_header){ 0 }, text);
}

p2p_status
p2p_swarm_watch(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint, double seconds,
                double again, char **text)
{
    const p2pi_header h = { .round = (uint32_t)fmin(fmax(1000 * again, 0), UINT32_MAX) };

    if (swarm == NULL || endpoint == NULL || text == NULL)
        return p2pi_fail_null(__func__);
    return enquire(swarm, identity, endpoint, seconds, h, text);
}

p2p_status
p2p_swarm_survey(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint, double seconds,
                 char **text)
{
    if (swarm == NULL || endpoint == NULL || text == NULL)
        return p2pi_fail_null(__func__);
    return enquire(swarm, identity, endpoint, seconds, (p2pi_header){ .flags = P2PI_FLAG_SURVEY }, text);
}

p2p_status
p2p_swarm_stop(const p2p_swarm *swarm, const p2p_identity *identity, const char *endpoint, double seconds,
               char **text)
{
    char *reply;
    p2p_status st;

    if (swarm == NULL || endpoint == NULL)
        return p2pi_fail_null(__func__);
    st = enquire(swarm, identity, endpoint, seconds, (p2pi_header){ .flags = P2PI_FLAG_STOP }, &reply);
    if (text != NULL)
        *text = reply;
    else
        free(reply);
    return st;
}
