/*
 * Resolves the host names in endpoints, because ZeroMQ binds only addresses and a slow name server must not delay the
 * node.
 */
#include "core/transport/host_name.h"

#include "core/base/clock.h"
#include "core/base/text.h"
#include "core/transport/dial/lookup.h"

#include <math.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

enum { NAME_SIZE = 256, ADDRESS_SIZE = 64 };
enum { PAUSE = 1, OVERDUE = 3 }; /* seconds between two look-ups, and until a pending one counts as a failure */
/*
 * Seconds for which one of several addresses is tried. A turn lasts 1 s in the first pass and 1 s more in each further
 * one, so that slow links connect too.
 */
enum { TURN_MAX = 4 };

static const char scheme[] = "tcp://", no_answer[] = "the name server has not answered";

static const char *
host_of(const char *tcp_endpoint)
{
    return tcp_endpoint + strlen(scheme);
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

bool
p2pi_host_endpoints_have(const p2pi_host_endpoints *self, const char *endpoint)
{
    for (size_t i = 0; i < self->count; i++)
        if (strcmp(self->at[i], endpoint) == 0)
            return true;
    return false;
}

static void
add_endpoint(p2pi_host_endpoints *self, const char *endpoint)
{
    if (self->count < P2PI_HOST_ADDRESSES_MAX && !p2pi_host_endpoints_have(self, endpoint))
        snprintf(self->at[self->count++], sizeof *self->at, "%s", endpoint);
}

static void
add_family(p2pi_host_endpoints *self, const char *endpoint, const struct addrinfo *all, int family)
{
    char address[ADDRESS_SIZE], resolved[P2PI_RESOLVED_SIZE];

    for (const struct addrinfo *a = all; a != NULL; a = a->ai_next) {
        if (a->ai_family != family ||
            getnameinfo(a->ai_addr, a->ai_addrlen, address, sizeof address, NULL, 0, NI_NUMERICHOST) != 0)
            continue;
        snprintf(resolved, sizeof resolved, family == AF_INET ? "%.*s%s%s" : "%.*s[%s]%s",
                 (int)(host_of(endpoint) - endpoint), endpoint, address, strrchr(endpoint, ':'));
        add_endpoint(self, resolved);
    }
}

static void
take_addresses(p2pi_resolver *self, const char *endpoint, const struct addrinfo *all)
{
    self->all = (p2pi_host_endpoints){ 0 };
    add_family(&self->all, endpoint, all, AF_INET);
    add_family(&self->all, endpoint, all, AF_INET6);
    if (p2pi_host_endpoints_have(&self->all, self->endpoint))
        return;
    memcpy(self->endpoint, self->all.at[0], sizeof self->endpoint);
    p2pi_resolver_keep(self);
}

void
p2pi_resolver_keep(p2pi_resolver *self)
{
    self->failure = NULL;
    self->failed_turns = 0;
}

/* Returns the host's next address in lexicographic order, because the name server's order may change at any time. */
static const char *
next_endpoint(const p2pi_resolver *self)
{
    const char *first = self->all.at[0], *next = NULL;

    for (size_t i = 0; i < self->all.count; i++) {
        const char *candidate = self->all.at[i];

        if (strcmp(candidate, first) < 0)
            first = candidate;
        if (strcmp(candidate, self->endpoint) > 0 && (next == NULL || strcmp(candidate, next) < 0))
            next = candidate;
    }
    return next != NULL ? next : first;
}

bool
p2pi_resolver_is_undecided(const p2pi_resolver *self)
{
    return self->lookup != NULL && self->all.count == 0 && self->failure == NULL;
}

/*
 * Returns the seconds that the current address may take to connect, which grow with each failed pass over all
 * addresses. A sole address has no limit.
 */
double
p2pi_resolver_turn(const p2pi_resolver *self)
{
    if (self->all.count < 2)
        return INFINITY;
    const size_t passes = self->failed_turns / self->all.count;

    return (double)MIN(1 + passes, TURN_MAX);
}

void
p2pi_resolver_rotate(p2pi_resolver *self)
{
    if (self->all.count < 2)
        return;
    memcpy(self->endpoint, next_endpoint(self), sizeof self->endpoint);
    self->failed_turns++;
}

bool
p2pi_resolver_has_tried_all(const p2pi_resolver *self)
{
    return self->all.count > 1 && self->failed_turns >= self->all.count;
}

/*
 * Start a look-up if one is due, and wait up to `seconds` for it. Returns true if it has ended. Known addresses
 * survive any failure except an unknown name.
 */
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
        take_addresses(self, endpoint, all);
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
    if (!p2pi_resolver_has_tried_all(self)) {
        snprintf(line, cap, P2PI_LOOKUP_FAILURE, name, reason_of(self));
        return;
    }
    snprintf(line, cap, "no address of %s answers: tried", name);
    for (size_t i = 0; i < self->all.count; i++)
        p2pi_text_append(line, cap, "%s %s", i > 0 ? "," : "", host_of(self->all.at[i]));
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

/* List the endpoints to bind, with addresses in place of a host name. Some may belong to other machines. */
p2p_status
p2pi_resolver_to_bind(p2pi_resolver *self, const char *endpoint, double seconds, p2pi_host_endpoints *out)
{
    const char *port = strrchr(endpoint, ':');
    char name[NAME_SIZE];

    out->count = 0;
    if (!name_of(endpoint, name) || if_nametoindex(name) != 0) {
        add_endpoint(out, endpoint);
        return P2P_OK;
    }
    p2pi_resolver_poll(self, endpoint, seconds);
    if (self->endpoint[0] == '\0')
        return p2p_fail(P2P_EIO, "%s cannot be bound: %s; use `listen` tcp://0.0.0.0%s", endpoint, reason_of(self),
                        port);
    const bool needs_wildcard = hides_machine(name, host_of(self->all.at[0]));

    if (needs_wildcard)
        snprintf(out->at[out->count++], sizeof *out->at, "tcp://0.0.0.0%s", port);
    for (size_t i = 0; i < self->all.count; i++)
        if (!needs_wildcard || strchr(self->all.at[i], '[') != NULL)
            add_endpoint(out, self->all.at[i]);
    return P2P_OK;
}

/* Resolve an endpoint to the addresses to bind, blocking until the look-up has ended. */
p2p_status
p2pi_host_to_bind(const char *endpoint, p2pi_host_endpoints *out)
{
    p2pi_resolver resolver = { 0 };
    p2p_status st;

    do
        st = p2pi_resolver_to_bind(&resolver, endpoint, OVERDUE, out);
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
