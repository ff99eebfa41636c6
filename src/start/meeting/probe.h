/*
 * Connectivity probes, which find out whether an endpoint is served by a running node or by the beacon of a site that
 * is still in a meeting.
 *
 * A probe sends nine bytes, which a node treats as an incomplete ZeroMQ greeting and answers with its own greeting. A
 * beacon replies with a hash of its public key. Nothing is authenticated, so a reply must never be taken as consent.
 */
#ifndef P2PI_PROBE_H
#define P2PI_PROBE_H

#include "core/transport/dial/dial.h"

#include <stdatomic.h>

enum { P2PI_FOUND_BEACON = 1, P2PI_FOUND_NODE = 2 };

typedef struct {
    size_t rank;
    p2pi_dial dial;
    char key[41];    /* of the beacon */
    unsigned wanted; /* the probe results that stop further attempts */
    atomic_int has_found, attempts;
} p2pi_edge_probe;

typedef struct p2pi_prober p2pi_prober;
typedef struct p2pi_beacon p2pi_beacon;

/** Repeat each probe on other threads until it succeeds. The probes are borrowed. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_prober_start(p2pi_prober **out, p2pi_edge_probe *probes, size_t count);
/** Call this also after an error. */
void p2pi_prober_stop(p2pi_prober **self);

/**
 * Answer the probes at a listening socket and at the other addresses of the endpoint to which it was bound, on another
 * thread. The socket is borrowed. P2P_EIO, P2P_ENOMEM.
 */
p2p_status p2pi_beacon_start(p2pi_beacon **out, int listen_fd, const char *endpoint, const char *public_key);
/** Call this also after an error. */
void p2pi_beacon_stop(p2pi_beacon **self);
/** Returns the number of connections from nodes so far. self may be NULL. */
int p2pi_beacon_visits(const p2pi_beacon *self);

#endif
