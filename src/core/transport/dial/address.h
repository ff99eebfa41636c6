/* A host and port in the form that a proxy or resolver expects. */
#ifndef P2PI_ADDRESS_H
#define P2PI_ADDRESS_H

#include <stddef.h>
#include <stdint.h>

typedef struct {
    char host[256]; /* a name or an address, without brackets */
    unsigned port;
    char text[272]; /* HOST:PORT, with brackets around an IPv6 address */
} p2pi_address;

/** Returns the number of a port, or 0 if the text is no port. */
unsigned p2pi_address_port(const char *text);

/**
 * Read HOST[:PORT] from len characters. Without a port it takes `port`, unless that is 0. Returns false after an
 * error.
 */
bool p2pi_address_read(p2pi_address *self, const char *text, size_t len, unsigned port);

/** Get the bytes of a numeric host. Returns their number: 4, 16, or 0 for a name. */
size_t p2pi_address_bytes(const char *host, uint8_t bytes[16]);

#endif
