/*
 * Host names in endpoints. ZeroMQ binds only addresses, and a slow name server must not delay a node that reconnects.
 */
#ifndef P2PI_HOST_NAME_H
#define P2PI_HOST_NAME_H

#include <p2popt/status.h>
#include <stddef.h>

enum { P2PI_HOST_ADDRESSES_MAX = 16, P2PI_RESOLVED_SIZE = 352 };

/** One endpoint for each address of a host, those with IPv4 first. */
typedef struct {
    size_t count;
    char at[P2PI_HOST_ADDRESSES_MAX][P2PI_RESOLVED_SIZE];
} p2pi_host_endpoints;

bool p2pi_host_endpoints_have(const p2pi_host_endpoints *self, const char *endpoint);

/**
 * Tracks the addresses of an endpoint's host in the background, with one look-up at a time, and chooses the one to
 * connect to. Initialise it with zeros.
 */
typedef struct {
    struct p2pi_lookup *lookup; /* NULL: none is pending */
    double began, next_at;
    p2pi_host_endpoints all;
    char endpoint[P2PI_RESOLVED_SIZE]; /* the member of `all` whose turn it is; "": none is known */
    size_t failed_turns;               /* since the last connection */
    const char *failure;               /* why the latest look-up has failed or is overdue; NULL: neither */
} p2pi_resolver;

/**
 * Start a look-up if one is due, and wait for it for at most `seconds`. The endpoint must have a host name.
 * Returns true if a look-up has ended. A known address survives a failure unless the name has ceased to exist.
 */
bool p2pi_resolver_poll(p2pi_resolver *self, const char *endpoint, double seconds);
/** Returns true while the first look-up is pending, and not yet overdue. */
bool p2pi_resolver_is_undecided(const p2pi_resolver *self);
/** Returns the seconds that the current address may take to accept a connection. Infinity: it is the only one. */
double p2pi_resolver_turn(const p2pi_resolver *self);
/** Move on to the next address, because the current one has failed. */
void p2pi_resolver_rotate(p2pi_resolver *self);
/** Forget the failures, because an address has accepted a connection. */
void p2pi_resolver_keep(p2pi_resolver *self);
/** Returns true if the host has several addresses, and each has had its turn in vain. */
bool p2pi_resolver_has_tried_all(const p2pi_resolver *self);
/** Write which addresses were tried in vain, or else why the look-up has failed, naming the host. */
void p2pi_resolver_explain(const p2pi_resolver *self, const char *endpoint, char *line, size_t cap);
/** Forget the address, and abandon any look-up without waiting. */
void p2pi_resolver_clear(p2pi_resolver *self);

/**
 * List the endpoints to bind, with addresses in place of a host name. Some may belong to other machines.
 * `seconds` is as in p2pi_resolver_poll.
 *
 * @return P2P_OK; P2P_EIO: the name has no address yet.
 */
p2p_status p2pi_resolver_to_bind(p2pi_resolver *self, const char *endpoint, double seconds, p2pi_host_endpoints *out);
/** The same with a single look-up, which waits for the name server. */
p2p_status p2pi_host_to_bind(const char *endpoint, p2pi_host_endpoints *out);

/** Returns true if the endpoint has a host name instead of an address. */
bool p2pi_host_is_named(const char *endpoint);

/**
 * Returns true if the endpoint has an IPv6 address, or a name with only such addresses. It may wait for a name
 * server.
 */
bool p2pi_host_needs_ipv6(const char *endpoint);

#endif
