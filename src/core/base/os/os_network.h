/* The network interfaces of this machine. */
#ifndef P2PI_OS_NETWORK_H
#define P2PI_OS_NETWORK_H

#include <sys/socket.h>

typedef void p2pi_os_address_fn(void *user, const char *interface, const struct sockaddr *address);

/** Visit each IPv4 and IPv6 address of the interfaces that are up and have a carrier. Returns 0, or -1 with errno. */
int p2pi_os_addresses(p2pi_os_address_fn *visit, void *user);

#endif
