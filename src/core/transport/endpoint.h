/* Node addresses in ZeroMQ's endpoint syntax. */
#ifndef P2PI_ENDPOINT_H
#define P2PI_ENDPOINT_H

#include <p2popt/internal/swarm_details.h>

/** The valid forms, for error messages. */
#define P2PI_ENDPOINT_FORM "tcp://HOST:PORT or ipc://PATH"

/** Returns true if the text is an address. Its port must be 1 to 65535, although ZeroMQ accepts any number. */
bool p2pi_endpoint_is(const char *text);
/** Returns true for relay://HOST:PORT. endpoint may be NULL. */
bool p2pi_endpoint_is_relay(const char *endpoint);
/** Returns true if the node accepts no connections: its endpoint is "nat" or a relay. endpoint may be NULL. */
bool p2pi_endpoint_is_outbound(const char *endpoint);
/** Returns true if the endpoint connects threads of one process. */
bool p2pi_endpoint_is_in_process(const char *endpoint);

#endif
