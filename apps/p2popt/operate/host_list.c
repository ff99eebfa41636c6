/* Assigns a swarm's nodes to hosts and ports. */
#include "operate/host_list.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <string.h>
#include <strings.h>

static bool
is_name(const char *text)
{
    for (const char *c = text; *c != '\0'; c++)
        if (!isalnum((unsigned char)*c) && strchr(".-_", *c) == NULL)
            return false;
    return isalnum((unsigned char)text[0]);
}

/* The address may have a zone, as in fe80::1%eth0. */
static bool
is_ipv6(const char *text)
{
    const size_t length = strcspn(text, "%");
    char address[HOST_SIZE];
    struct in6_addr unused;

    snprintf(address, sizeof address, "%.*s", (int)length, text);
    return inet_pton(AF_INET6, address, &unused) == 1 && (text[length] == '\0' || is_name(text + length + 1));
}

/* The usual spellings of 0.0.0.0 and of :: have only these characters. */
static bool
is_wildcard(const char *name, const char *end)
{
    return end > name && name + strspn(name, "0.:[]") >= end;
}

static p2p_status
add_host(host_list *self, const char *text, size_t length)
{
    const bool brackets = length > 2 && text[0] == '[' && text[length - 1] == ']';
    char name[HOST_SIZE - 2];

    snprintf(name, sizeof name, "%.*s", (int)length - 2 * brackets, text + brackets);
    if (self->count == HOSTS_MAX)
        return p2p_fail(P2P_EINVAL, "expected at most %d hosts", HOSTS_MAX);
    if (length < sizeof name && strncmp(name, "relay://", 8) == 0) {
        if (is_wildcard(name + 8, strrchr(name, ':')))
            return p2p_fail(P2P_EINVAL,
                            "%s is not an address that nodes can connect to: expected an address of the relay", name);
        snprintf(self->host[self->count++].name, HOST_SIZE, "%s", name);
        return P2P_OK;
    }
    if (length >= sizeof name || !(is_ipv6(name) || (is_name(name) && !brackets)))
        return p2p_fail(P2P_EINVAL, "expected a host name or address without a port; --port-base sets the ports");
    if (is_wildcard(name, name + strlen(name)))
        return p2p_fail(P2P_EINVAL,
                        "%s is not an address that nodes can connect to: expected an address of the machine; p2popt "
                        "node --listen sets the address to bind",
                        name);
    snprintf(self->host[self->count++].name, HOST_SIZE, is_ipv6(name) ? "[%s]" : "%s", name);
    return P2P_OK;
}

p2p_status
host_list_add(host_list *self, const char *text)
{
    static const char separators[] = ",; \t\r\n";
    const size_t before = self->count;

    for (size_t length; *(text += strspn(text, separators)) != '\0'; text += length) {
        length = strcspn(text, separators);
        P2P_TRY(add_host(self, text, length));
    }
    return self->count > before ? P2P_OK : p2p_fail(P2P_EINVAL, "expected a host name or address");
}

bool
host_list_is_outbound(const char *endpoint)
{
    return strcmp(endpoint, "nat") == 0 || strncmp(endpoint, "relay://", 8) == 0;
}

p2p_status
host_list_place(host_list *self, size_t rank, size_t nodes, char *endpoint, size_t cap)
{
    const size_t entry = self->blocks && nodes > self->count ? rank * self->count / nodes : rank % self->count;
    size_t first = 0;
    int port;

    while (strcasecmp(self->host[first].name, self->host[entry].name) != 0)
        first++;
    if ((port = self->port_base + self->host[first].ports++) > 65535)
        return p2p_fail(P2P_EINVAL, "node %zu would listen on port %d: lower --port-base or name more hosts", rank,
                        port);
    if (host_list_is_outbound(self->host[entry].name))
        snprintf(endpoint, cap, "%s", self->host[entry].name);
    else
        snprintf(endpoint, cap, "tcp://%s:%d", self->host[entry].name, port);
    return P2P_OK;
}

void
host_list_warn_of_loopback(const host_list *self)
{
    const char *local = NULL, *remote = NULL;

    for (size_t i = 0; i < self->count; i++) {
        const char *name = self->host[i].name;
        char endpoint[HOST_SIZE + 16];

        snprintf(endpoint, sizeof endpoint, "tcp://%s:1", name); /* any port will do */
        if (p2p_endpoint_is_local(endpoint))
            local = name;
        else if (!host_list_is_outbound(name))
            remote = name;
    }
    if (local != NULL && remote != NULL)
        fprintf(stderr,
                "p2popt init: warning: %s is reachable only from its own machine: give --host an address that %s can "
                "reach\n",
                local, remote);
}

/* ---- NAT */

enum { PUBLIC = 0, UNKNOWN_NETWORK = 1 };

/* Returns the first 24 bits of a private address (RFCs 1918 and 6598). Names are resolved only by the nodes. */
static unsigned
private_network(const char *endpoint)
{
    unsigned a, b, c, d, port;

    if (endpoint == NULL) /* an empty seat */
        return PUBLIC;
    if (sscanf(endpoint, "tcp://%3u.%3u.%3u.%3u:%5u", &a, &b, &c, &d, &port) != 5)
        return host_list_is_outbound(endpoint) ? UNKNOWN_NETWORK : PUBLIC;
    const bool is_class_b = a == 172 && b / 16 == 1;
    const bool is_class_c = a == 192 && b == 168;
    const bool is_carrier_nat = a == 100 && b / 64 == 1;
    if (a == 10 || is_class_b || is_class_c || is_carrier_nat)
        return a << 16 | b << 8 | c;
    return PUBLIC;
}

void
host_list_warn_of_nat(const p2p_swarm *swarm, const p2p_topology *topology)
{
    for (size_t rank = 0; rank < p2p_swarm_size(swarm); rank++) {
        const p2p_neighbourhood near = p2p_topology_at(topology, rank);
        const char *own = p2p_swarm_endpoint(swarm, rank);
        const unsigned network = private_network(own);

        for (size_t i = 0; network != PUBLIC && i < near.degree; i++) {
            const char *other = p2p_swarm_endpoint(swarm, near.peers[i]);

            if (private_network(other) == PUBLIC || private_network(other) == network)
                continue;
            fprintf(stderr,
                    "p2popt init: warning: nodes %zu (%s) and %u (%s) are in different private networks. "
                    "If they are both behind NAT, they cannot be neighbours: check this with p2popt probe\n",
                    rank, own, near.peers[i], other);
            return;
        }
    }
}
