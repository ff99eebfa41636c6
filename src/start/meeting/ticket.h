/*
 * Encoding of invitation tickets. A ticket is "p2popt1" followed by these bytes in Base32:
 *
 *     flags (1)  expiry (5)  inviter's public key (32)  secret (16)  HOST:PORT  checksum (4)
 *
 * The checksum only detects copying errors. For authentication, the inviter keeps its own list of secrets and expiry
 * times.
 */
#ifndef P2PI_TICKET_H
#define P2PI_TICKET_H

#include <p2popt/status.h>
#include <stdint.h>

enum { P2PI_SECRET_BYTES = 16, P2PI_TICKET_TEXT = 512 };

typedef struct {
    char address[256]; /* tcp://HOST:PORT of the inviter, or relay://HOST:PORT */
    char key[41];      /* Z85 */
    uint8_t secret[P2PI_SECRET_BYTES];
    uint64_t expiry; /* seconds since 1970 */
    int needs_table; /* so a guest that forgets its file does not lose its ticket */
} p2pi_ticket;

void p2pi_ticket_format(const p2pi_ticket *ticket, char text[P2PI_TICKET_TEXT]);
/** P2P_EPARSE. No error quotes the text. */
p2p_status p2pi_ticket_parse(p2pi_ticket *out, const char *text);

/** Returns true for an address that a ticket can have. */
bool p2pi_ticket_is_address(const char *address);

/** The token with which both ends find each other at a relay. It does not reveal the secret. */
void p2pi_ticket_token(const uint8_t secret[P2PI_SECRET_BYTES], uint8_t token[32]);

#endif
