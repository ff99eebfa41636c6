/* A host and port in the form that a proxy or resolver expects. */
#include "core/transport/dial/address.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"

/* Parse a decimal port number. Returns 0 if it is invalid. */
unsigned
p2pi_address_port(const char *text)
{
    const size_t digits = strspn(text, "0123456789");
    const bool is_number = digits > 0 && digits <= 5 && text[digits] == '\0';

    return is_number && atoi(text) <= 65535 ? (unsigned)atoi(text) : 0;
}

/* Parse HOST or [IPV6], optionally followed by :PORT. `port` is the default, or 0 if the text must have one. */
bool
p2pi_address_read(p2pi_address *self, const char *text, size_t len, unsigned port)
{
    const bool brackets = len > 0 && text[0] == '[';
    char copy[sizeof self->host];
    const char *rest;
    size_t length;

    if (len >= sizeof copy)
        return false;
    snprintf(copy, sizeof copy, "%.*s", (int)len, text);
    length = strspn(copy + brackets, brackets ? NAME_CHARACTERS ":%" : NAME_CHARACTERS);
    rest = copy + brackets + length;
    if (length == 0 || (brackets && *rest++ != ']'))
        return false;
    if (*rest != '\0' && *rest != ':')
        return false;
    snprintf(self->host, sizeof self->host, "%.*s", (int)length, copy + brackets);
    self->port = *rest == ':' ? p2pi_address_port(rest + 1) : port;
    snprintf(self->text, sizeof self->text, brackets ? "[%s]:%u" : "%s:%u", self->host, self->port);
    return self->port != 0;
}

/* Convert a numeric host to bytes, and return their number: 4 for IPv4, 16 for IPv6, or 0 for a name. */
size_t
p2pi_address_bytes(const char *host, uint8_t bytes[16])
{
    if (inet_pton(AF_INET, host, bytes) == 1)
        return 4;
    return inet_pton(AF_INET6, host, bytes) == 1 ? 16 : 0;
}
