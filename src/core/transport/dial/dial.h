/*
 * Opens a connection to a partner: directly, through a proxy, or at a relay. The relay is
 * magic-wormhole-transit-relay. It joins two connections that present the same token and different sides.
 */
#ifndef P2PI_DIAL_H
#define P2PI_DIAL_H

#include "core/transport/dial/proxy_choice.h"
#include "core/transport/dial/stream.h"
#include "core/transport/host_name.h"

/** The way to a partner. */
typedef struct {
    const char *endpoint; /* tcp://, ipc:// or relay:// */
    uint8_t token[32];    /* at a relay, both partners have the same token, */
    int side;             /* and the sides 0 and 1 */
    double timeout;       /* seconds without an acknowledgement by TCP until a connection is made again; 0: 2 */
    uint32_t source;      /* as in p2pi_stream */
    bool direct;          /* ignore the proxy of the environment */
    bool receives;        /* the partner sends its last messages over this connection, and then closes it */
} p2pi_way;

typedef struct {
    char endpoint[288]; /* empty: the way has no usable one */
    p2pi_address to;    /* its port is 0 for a local socket */
    p2pi_proxy proxy;
    char request[128]; /* for the relay; empty: `to` is the partner */
    double timeout;
    uint32_t source;
    bool awaits_end; /* closing the connection before the partner does could lose the last bytes */
} p2pi_dial;

/** Read the way and the environment. P2P_EINVAL: the endpoint of a relay, or the variable of a proxy, is invalid. */
p2p_status p2pi_dial_plan(p2pi_dial *self, const p2pi_way *way);
/** Returns true if the way leads through a proxy or a relay. */
bool p2pi_dial_is_indirect(const p2pi_dial *self);

/**
 * Connect the stream to the partner or the relay. The message of an error names the proxy or the relay.
 *
 * @param resolver for a caller that keeps trying. Each call then makes a short attempt at one address of a direct
 *                 partner. NULL: the call tries all addresses.
 */
p2p_status p2pi_dial_connect(const p2pi_dial *self, p2pi_resolver *resolver, p2pi_stream *stream);
/** Then wait for the partner, if there is a relay. P2P_ETIMEDOUT: it has not come, so connect again. */
p2p_status p2pi_dial_meet(const p2pi_dial *self, p2pi_stream *stream);

/** Check that relay://HOST:PORT joins two connections of this machine. P2P_EIO; P2P_EINVAL: as p2pi_dial_plan. */
p2p_status p2pi_dial_probe(const char *relay);

#endif
