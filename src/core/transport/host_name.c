#include "core/transport/host_name.h"

#include "core/base/clock.h"
#include "core/transport/dial/lookup.h"

#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { NAME_SIZE = 256, ADDRESS_SIZE = 64 };
enum { PAUSE = 1, OVERDUE = 3 }; /* seconds between two look-ups, and until a pending one counts as a failure */

static const char scheme[] = "tcp://", no_answer[] = "the name server has not answered";

/* A source address and a semicolon may precede the host. */
static const char *
host_of(const char *tcp_endpoint)
{
    const char *semicolon = strrchr(tcp_endpoint, ';');

    return semicolon != NULL ? semicolon + 1 : tcp_endpoint + strlen(scheme);
}

/* Returns false if the endpoint has no host name. */
static bool
name_of(const char *endpoint, char name[NAME_SIZE])
{
    const char *port = strrchr(endpoint, ':');

    name[0] = '\0';
    if (strncmp(endpoint, scheme, strlen(scheme)) != 0 || port <= host_of(endpoint))
        return false;
    snprintf(name, NAME_SIZE, "%.*s", (int)(port - host_of(endpoint)), host_of(endpoint));
    return name[strspn(name, "0123456789.")] != '\0' && strpbrk(name, "[*:") == NULL;
}

static void
choose_address(p2pi_resolver *self, const char *endpoint, const struct addrinfo *all)
{
    char address[ADDRESS_SIZE], candidate[sizeof self->endpoint], best[sizeof self->endpoint] = "";

    for (const struct addrinfo *a = all; a != NULL; a = a->ai_next) {
        if (getnameinfo(a->ai_addr, a->ai_addrlen, address, sizeof address, NULL, 0, NI_NUMERICHOST) != 0)
            continue;
        snprintf(candidate, sizeof candidate, a->ai_family == AF_INET ? "%.*s%s%s" : "%.*s[%s]%s",
                 (int)(host_of(endpoint) - endpoint), endpoint, address, strrchr(endpoint, ':'));
        if (self->is_in_use && strcmp(candidate, self->endpoint) == 0)
            return;
        if (best[0] == '\0' || (a->ai_family == AF_INET && strchr(best, '[') != NULL))
            memcpy(best, candidate, sizeof best);
    }
    memcpy(self->endpoint, best, sizeof best);
}

bool
p2pi_resolver_poll(p2pi_resolver *self, const char *endpoint, double seconds)
{
    const struct addrinfo *all = NULL;
    char name[NAME_SIZE];

    if (self->lookup == NULL) {
        if (p2pi_clock() < self->next_at)
            return false;
        name_of(endpoint, name);
        self->began = p2pi_clock();
        self->lookup = p2pi_lookup_start(name, 0);
    }
    if (self->lookup != NULL && !p2pi_await(p2pi_lookup_fd(self->lookup), seconds)) {
        if (p2pi_clock() - self->began > OVERDUE)
            self->failure = no_answer;
        return false;
    }
    const int error = self->lookup != NULL ? p2pi_lookup_result(self->lookup, &all) : EAI_MEMORY;

    if (error == 0 || error == EAI_NONAME)
        choose_address(self, endpoint, all);
    self->failure = error != 0 ? gai_strerror(error) : NULL;
    self->next_at = p2pi_clock() + PAUSE;
    p2pi_lookup_release(&self->lookup);
    return true;
}

static const char *
reason_of(const p2pi_resolver *self)
{
    return self->failure != NULL ? self->failure : no_answer;
}

void
p2pi_resolver_explain(const p2pi_resolver *self, const char *endpoint, char *line, size_t cap)
{
    char name[NAME_SIZE];

    name_of(endpoint, name);
    snprintf(line, cap, P2PI_LOOKUP_FAILURE, name, reason_of(self));
}

void
p2pi_resolver_clear(p2pi_resolver *self)
{
    p2pi_lookup_release(&self->lookup);
    *self = (p2pi_resolver){ 0 };
}

/* Many systems map their own name to a loopback address, which other machines cannot reach. */
static bool
hides_machine(const char *name, const char *address)
{
    static const char of_debian[] = "127.0.1.1:";
    char own[NAME_SIZE] = "";

    if (strncmp(address, "127.", 4) != 0 || strcmp(name, "localhost") == 0)
        return false;
    return strncmp(address, of_debian, strlen(of_debian)) == 0 ||
           (gethostname(own, sizeof own - 1) == 0 && strcmp(own, name) == 0);
}

p2p_status
p2pi_resolver_to_bind(p2pi_resolver *self, const char *endpoint, double seconds, char *out, size_t cap)
{
    const char *port = strrchr(endpoint, ':');
    char name[NAME_SIZE];

    if (!name_of(endpoint, name) || if_nametoindex(name) != 0) {
        snprintf(out, cap, "%s", endpoint);
        return P2P_OK;
    }
    p2pi_resolver_poll(self, endpoint, seconds);
    if (self->endpoint[0] == '\0')
        return p2p_fail(P2P_EIO, "%s cannot be bound: %s; use `listen` tcp://0.0.0.0%s", endpoint, reason_of(self),
                        port);
    if (hides_machine(name, host_of(self->endpoint)))
        snprintf(out, cap, "tcp://0.0.0.0%s", port);
    else
        snprintf(out, cap, "%s", self->endpoint);
    return P2P_OK;
}

p2p_status
p2pi_host_to_bind(const char *endpoint, char *out, size_t cap)
{
    p2pi_resolver resolver = { 0 };
    p2p_status st;

    do
        st = p2pi_resolver_to_bind(&resolver, endpoint, OVERDUE, out, cap);
    while (resolver.lookup != NULL);
    return st;
}

bool
p2pi_host_is_named(const char *endpoint)
{
    char name[NAME_SIZE];

    return name_of(endpoint, name);
}

bool
p2pi_host_needs_ipv6(const char *endpoint)
{
    p2pi_resolver resolver = { 0 };

    if (!p2pi_host_is_named(endpoint))
        return strchr(endpoint, '[') != NULL;
    while (!p2pi_resolver_poll(&resolver, endpoint, OVERDUE))
        continue;
    return strchr(resolver.endpoint, '[') != NULL;
}
