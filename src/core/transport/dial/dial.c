/*
 * Opens a connection directly, through a proxy or at a relay. The relay joins two connections that present the same
 * *token* and different *sides*.
 */
#include "core/transport/dial/dial.h"

#include "core/base/clock.h"
#include "core/base/fail.h"
#include "core/base/os/os_descriptor.h"
#include "core/transport/dial/proxy_dialogue.h"
#include "core/transport/endpoint.h"

#include <math.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>

enum {
    ANSWER_MAX = 8,   /* seconds for a connection, and again for the reply of a proxy */
    PARTNER_MAX = 25, /* seconds. Routers and proxies forget a connection that is silent for long */
    TIMEOUT_MIN = 2,
    TIMEOUT_MAX = 600
};

static bool
is_local_socket(const char *endpoint)
{
    const size_t path_size = sizeof(((struct sockaddr_un *)NULL)->sun_path);

    return strncmp(endpoint, "ipc://", 6) == 0 && endpoint[6] != '\0' && strlen(endpoint + 6) < path_size;
}

/* Work out the address, the relay request and the proxy for an endpoint, without connecting yet. */
p2p_status
p2pi_dial_plan(p2pi_dial *self, const p2pi_way *way)
{
    const bool relay = p2pi_endpoint_is_relay(way->endpoint);
    const char *address = relay || strncmp(way->endpoint, "tcp://", 6) == 0 ? strchr(way->endpoint, '/') + 2 : "";
    char token[2 * sizeof way->token + 1];

    *self = (p2pi_dial){ .timeout = fmin(fmax(way->timeout, TIMEOUT_MIN), TIMEOUT_MAX), .source = way->source };
    const bool has_host = p2pi_address_read(&self->to, address, strlen(address), 0);

    if (has_host || is_local_socket(way->endpoint))
        snprintf(self->endpoint, sizeof self->endpoint, "%s", way->endpoint);
    if (!has_host)
        return relay ? p2p_fail(P2P_EINVAL, "%.80s: expected relay://HOST:PORT", way->endpoint) : P2P_OK;
    if (relay)
        snprintf(self->request, sizeof self->request, "please relay %s for side %016x\n",
                 sodium_bin2hex(token, sizeof token, way->token, sizeof way->token), (unsigned)way->side);
    if (!way->direct)
        P2P_TRY(p2pi_proxy_choose(&self->proxy, self->to.host));
    self->awaits_end = way->receives || p2pi_dial_is_indirect(self);
    return P2P_OK;
}

bool
p2pi_dial_is_indirect(const p2pi_dial *self)
{
    return self->request[0] != '\0' || self->proxy.kind != P2PI_PROXY_NONE;
}

/* A silent name server delays only the first connection, because the resolver remembers the addresses. */
static p2p_status
connect_by_name(const p2pi_dial *self, p2pi_resolver *resolver, p2pi_stream *stream, double seconds)
{
    static const double tick_seconds = 0.05;
    p2p_status st = P2P_EIO;
    p2pi_address to;
    char why[400];

    while (!p2pi_resolver_poll(resolver, self->endpoint, tick_seconds) && p2pi_resolver_is_undecided(resolver))
        if (p2pi_await(stream->cancel, 0))
            break;
    if (resolver->all.count > 0) {
        const char *address = resolver->endpoint + strlen("tcp://");

        stream->deadline = p2pi_clock() + fmin(seconds, p2pi_resolver_turn(resolver));
        if (p2pi_address_read(&to, address, strlen(address), 0))
            st = p2pi_stream_connect(stream, &to);
    }
    if (st == P2P_OK)
        return P2P_OK;
    p2pi_resolver_rotate(resolver);
    stream->is_unresolved = resolver->failure != NULL || p2pi_resolver_has_tried_all(resolver);
    p2pi_resolver_explain(resolver, self->endpoint, why, sizeof why);
    return p2p_fail(st, "%s", why);
}

/* Attempts are kept short, because TCP's exponential back-off would be slow to notice that a partition has healed. */
static p2p_status
connect_directly(const p2pi_dial *self, p2pi_resolver *resolver, p2pi_stream *stream)
{
    const double seconds = resolver != NULL ? fmin(self->timeout, ANSWER_MAX) : ANSWER_MAX;
    const bool rotates = resolver != NULL && p2pi_host_is_named(self->endpoint);

    if (self->to.port == 0)
        return p2pi_stream_connect_locally(stream, self->endpoint + strlen("ipc://"));
    stream->source = self->source;
    stream->deadline = p2pi_clock() + seconds;
    P2P_TRY(rotates ? connect_by_name(self, resolver, stream, seconds) : p2pi_stream_connect(stream, &self->to));
    p2pi_os_watch_connection(stream->fd, self->timeout);
    return P2P_OK;
}

p2p_status
p2pi_dial_connect(const p2pi_dial *self, p2pi_resolver *resolver, p2pi_stream *stream)
{
    const p2pi_proxy *proxy = self->proxy.kind != P2PI_PROXY_NONE ? &self->proxy : NULL;
    p2p_status st;

    if (!p2pi_dial_is_indirect(self))
        return connect_directly(self, resolver, stream);
    stream->deadline = p2pi_clock() + ANSWER_MAX;
    st = p2pi_stream_connect(stream, proxy != NULL ? &proxy->address : &self->to);
    if (st != P2P_OK)
        return proxy == NULL ? p2pi_fail_context(st, "the relay %s cannot be reached", self->to.text)
                             : p2pi_fail_context(st, "the proxy %s (%s) cannot be reached", proxy->address.text,
                                                 proxy->variable);
    p2pi_os_watch_connection(stream->fd, self->timeout);
    stream->deadline = p2pi_clock() + ANSWER_MAX;
    if (proxy != NULL) {
        st = p2pi_proxy_ask(stream, proxy, &self->to);
        if (st != P2P_OK)
            return p2pi_fail_context(st, "the proxy %s (%s) did not connect to %s", proxy->address.text,
                                     proxy->variable, self->to.text);
    }
    return P2P_OK;
}

static p2p_status
send_request(const p2pi_dial *self, p2pi_stream *stream)
{
    const p2p_status st = p2pi_stream_write(stream, self->request, strlen(self->request));

    if (st != P2P_OK)
        return p2pi_fail_context(st, "the relay %s has failed", self->to.text);
    return P2P_OK;
}

static p2p_status
await_partner(const p2pi_dial *self, p2pi_stream *stream)
{
    char reply[32];
    const p2p_status st = p2pi_stream_line(stream, reply, sizeof reply);

    if (st != P2P_OK)
        return p2pi_fail_context(st, "the relay %s has failed", self->to.text);
    if (strcmp(reply, "ok") != 0)
        return p2p_fail(P2P_EPROTO, "%s replies \"%s\": expected a magic-wormhole-transit-relay", self->to.text,
                        reply);
    return P2P_OK;
}

p2p_status
p2pi_dial_meet(const p2pi_dial *self, p2pi_stream *stream)
{
    if (self->request[0] == '\0')
        return P2P_OK;
    stream->deadline = p2pi_clock() + PARTNER_MAX;
    P2P_TRY(send_request(self, stream));
    return await_partner(self, stream);
}

/* Check that the relay works, by letting it join two connections from this machine under a random token. */
p2p_status
p2pi_dial_probe(const char *relay)
{
    p2pi_stream sides[] = { { .fd = -1, .cancel = -1 }, { .fd = -1, .cancel = -1 } };
    p2pi_way way = { .endpoint = relay };
    p2pi_dial dial;
    p2p_status st = P2P_OK;

    randombytes_buf(way.token, sizeof way.token);
    for (way.side = 0; way.side < 2 && st == P2P_OK; way.side++) {
        st = p2pi_dial_plan(&dial, &way);
        if (st == P2P_OK)
            st = p2pi_dial_connect(&dial, NULL, &sides[way.side]);
        if (st == P2P_OK)
            st = send_request(&dial, &sides[way.side]);
    }
    if (st == P2P_OK)
        st = await_partner(&dial, &sides[1]);
    p2pi_stream_close(&sides[0]);
    p2pi_stream_close(&sides[1]);
    if (st == P2P_OK || st == P2P_EINVAL)
        return st;
    return P2P_EIO;
}
