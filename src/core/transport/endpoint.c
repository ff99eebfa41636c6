/* Node addresses in ZeroMQ's endpoint syntax. */
#include "core/transport/endpoint.h"

#include "core/base/text.h"
#include "core/transport/dial/address.h"

#include <stddef.h>
#include <string.h>

enum { ENDPOINT_LENGTH_MAX = 255 };

/* Returns true if the text has the form ipc://PATH or tcp://HOST:PORT. */
bool
p2pi_endpoint_is(const char *text)
{
    const char *port = strrchr(text, ':');

    if (strchr(text, ' ') != NULL || !p2pi_text_is_printable(text) || strlen(text) > ENDPOINT_LENGTH_MAX)
        return false;
    if (strncmp(text, "ipc://", 6) == 0)
        return text[6] != '\0';
    return strncmp(text, "tcp://", 6) == 0 && port > text + 6 && p2pi_address_port(port + 1) != 0;
}

bool
p2pi_endpoint_is_relay(const char *endpoint)
{
    p2pi_address unused;

    return endpoint != NULL && strncmp(endpoint, "relay://", 8) == 0 && strlen(endpoint) <= ENDPOINT_LENGTH_MAX &&
           p2pi_address_read(&unused, endpoint + 8, strlen(endpoint + 8), 0);
}

bool
p2pi_endpoint_is_outbound(const char *endpoint)
{
    return endpoint != NULL && (strcmp(endpoint, "nat") == 0 || p2pi_endpoint_is_relay(endpoint));
}

/* Returns the text after a prefix, or NULL if the text does not begin with it. */
static const char *
after(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/*
 * Returns true if only this machine can reach the endpoint. A prefix proves nothing: 127.example.org is a name, and
 * ZeroMQ connects to the address after a semicolon.
 */
int
p2p_endpoint_is_local(const char *endpoint)
{
    const char *rest;

    if (after(endpoint, "ipc://") != NULL || after(endpoint, "inproc://") != NULL)
        return true;
    if ((rest = after(endpoint, "tcp://127.")) != NULL)
        rest += strspn(rest, "0123456789.");
    else if ((rest = after(endpoint, "tcp://[::1]")) == NULL && (rest = after(endpoint, "tcp://localhost")) == NULL)
        return false;
    return rest[0] == ':' && p2pi_address_port(rest + 1) != 0;
}

bool
p2pi_endpoint_is_in_process(const char *endpoint)
{
    return strncmp(endpoint, "inproc://", 9) == 0;
}
