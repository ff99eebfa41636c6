/*
 * Opens a connection that ZeroMQ cannot open: through a proxy, or to a partner at a relay. The relay is
 * magic-wormhole-transit-relay. It joins two connections that present the same token and different sides.
 */
#ifndef P2PI_DIAL_H
#define P2PI_DIAL_H

#include "core/transport/dial/proxy_choice.h"
#include "core/transport/dial/stream.h"

/** The way to a partner. */
typedef struct {
    const char *endpoint; /* tcp://, ipc:// or relay:// */
    uint8_t token[32];    /* at a relay, both partners have the same token, */
    int side;             /* and the sides 0 and 1 */
    double timeout;       /* seconds without an acknowledgement by TCP until a connection is made again; 0: 2 */
    bool direct;          /* ignore the proxy of the environment */
    bool receives;        /* the partner sends its last messages over this connection, and then closes it */
} p2pi_way;

typedef struct {
    p2pi_address to;
    p2pi_proxy proxy;
    char request[128]; /* for the relay; empty: `to` is the partner */
    double timeout;
} p2pi_dial;

/** Read the way and the environment. P2P_EINVAL: the endpoint of a relay, or the variable of a proxy, is invalid. */
p2p_status p2pi_dial_plan(p2pi_dial *self, const p2pi_way *way);
/** Returns false if ZeroMQ can open this connection itself. */
bool p2pi_dial_is_needed(const p2pi_dial *self);

/** Connect the stream to the partner or the relay. The message of an error names the proxy or the relay. */
p2p_status p2pi_dial_connect(const p2pi_dial *self, p2pi_stream *stream);
/** Then wait for the partner, if there is a relay. P2P_ETIMEDOUT: it has not come, so connect again. */
p2p_status p2pi_dial_meet(const p2pi_dial *self, p2pi_stream *stream);

/** Check that relay://HOST:PORT joins two connections of this machine. P2P_EIO; P2P_EINVAL: as p2pi_dial_plan. */
p2p_status p2pi_dial_probe(const char *relay);

#endif
