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

enum {
    ANSWER_MAX = 8,   /* seconds for a connection, and again for the reply of a proxy */
    PARTNER_MAX = 25, /* seconds. Routers and proxies forget a connection that is silent for long */
    TIMEOUT_MIN = 2,
    TIMEOUT_MAX = 600
};

p2p_status
p2pi_dial_plan(p2pi_dial *self, const p2pi_way *way)
{
    const bool relay = p2pi_endpoint_is_relay(way->endpoint);
    const char *address = relay || strncmp(way->endpoint, "tcp://", 6) == 0 ? strchr(way->endpoint, '/') + 2 : "";
    char token[2 * sizeof way->token + 1];

    *self = (p2pi_dial){ .timeout = fmin(fmax(way->timeout, TIMEOUT_MIN), TIMEOUT_MAX) };
    if (!p2pi_address_read(&self->to, address, strlen(address), 0))
        return relay ? p2p_fail(P2P_EINVAL, "%.80s: expected relay://HOST:PORT", way->endpoint) : P2P_OK;
    if (relay)
        snprintf(self->request, sizeof self->request, "please relay %s for side %016x\n",
                 sodium_bin2hex(token, sizeof token, way->token, sizeof way->token), (unsigned)way->side);
    return way->direct ? P2P_OK : p2pi_proxy_choose(&self->proxy, self->to.host);
}

bool
p2pi_dial_is_needed(const p2pi_dial *self)
{
    return self->request[0] != '\0' || self->proxy.kind != P2PI_PROXY_NONE;
}

p2p_status
p2pi_dial_connect(const p2pi_dial *self, p2pi_stream *stream)
{
    const p2pi_proxy *proxy = self->proxy.kind != P2PI_PROXY_NONE ? &self->proxy : NULL;
    p2p_status st;

    stream->deadline = p2pi_clock() + ANSWER_MAX;
    st = p2pi_stream_connect(stream, proxy != NULL ? &proxy->address : &self->to);
    if (st != P2P_OK && !p2pi_dial_is_needed(self))
        return st;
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
            st = p2pi_dial_connect(&dial, &sides[way.side]);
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
