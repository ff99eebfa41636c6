/*
 * Host names in endpoints. ZeroMQ binds only addresses. It can connect to a name, but resolves it on its I/O thread
 * at every attempt, so a slow name server would stall all other connections (zeromq/libzmq#3243).
 */
#ifndef P2PI_HOST_NAME_H
#define P2PI_HOST_NAME_H

#include <p2popt/status.h>
#include <stdbool.h>
#include <stddef.h>

/**
 * Tracks the address of an endpoint's host in the background, with one look-up at a time. Initialise it with zeros.
 */
typedef struct {
    struct p2pi_lookup *lookup; /* NULL: none is pending */
    double began, next_at;
    char endpoint[352];  /* with the latest address, IPv4 if possible, in place of the name; "": none is known */
    const char *failure; /* why the latest look-up has failed or is overdue; NULL: neither */
    bool is_in_use;      /* set by the caller to keep the current address if the host has several */
} p2pi_resolver;

/**
 * Start a look-up if one is due, and wait for it for at most `seconds`. The endpoint must have a host name.
 * Returns true if a look-up has ended. A known address survives a failure unless the name has ceased to exist.
 */
bool p2pi_resolver_poll(p2pi_resolver *self, const char *endpoint, double seconds);
/** Write why there is no current address, naming the host. */
void p2pi_resolver_explain(const p2pi_resolver *self, const char *endpoint, char *line, size_t cap);
/** Forget the address, and abandon any look-up without waiting. */
void p2pi_resolver_clear(p2pi_resolver *self);

/**
 * Copy an endpoint for zmq_bind, with an address in place of a host name. `seconds` is as in p2pi_resolver_poll.
 *
 * @return P2P_OK; P2P_EIO: the name has no address yet.
 */
p2p_status p2pi_resolver_to_bind(p2pi_resolver *self, const char *endpoint, double seconds, char *out, size_t cap);
/** The same with a single look-up, which waits for the name server. */
p2p_status p2pi_host_to_bind(const char *endpoint, char *out, size_t cap);

/** Returns true if the endpoint has a host name instead of an address. */
bool p2pi_host_is_named(const char *endpoint);

/**
 * Returns true if the endpoint has an IPv6 address, or a name with only such addresses. It may wait for a name
 * server.
 */
bool p2pi_host_needs_ipv6(const char *endpoint);

#endif
