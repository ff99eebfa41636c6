/*
 * One name look-up. getaddrinfo can take many seconds and cannot be interrupted, so it runs on a detached thread,
 * which cleans up after itself if the caller has lost interest.
 */
#ifndef P2PI_LOOKUP_H
#define P2PI_LOOKUP_H

#include <netdb.h>

/** The format of the message for a failure, with the host and the reason. */
#define P2PI_LOOKUP_FAILURE "cannot resolve the host name %s: %s"

typedef struct p2pi_lookup p2pi_lookup;

/** Look up the TCP addresses of a host. Returns NULL if resources have run out. */
p2pi_lookup *p2pi_lookup_start(const char *host, unsigned port);
/** Returns a descriptor that is readable once the look-up has ended. */
int p2pi_lookup_fd(const p2pi_lookup *self);
/** Returns 0 and a list that self owns, or an error of getaddrinfo. It is EAI_AGAIN while the look-up is pending. */
int p2pi_lookup_result(p2pi_lookup *self, const struct addrinfo **addresses);
/** Never waits. *self may be NULL. */
void p2pi_lookup_release(p2pi_lookup **self);

#endif
