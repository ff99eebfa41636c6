/* Builds this site's peer record for a meeting: chooses its name and endpoint, and opens its port. */
#include "start/meeting/own_peer_record.h"

#include "core/base/clock.h"
#include "core/base/sized.h"
#include "core/swarm/peer_record_text.h"
#include "core/swarm/swarm_yaml.h"
#include "core/transport/dial/address.h"
#include "core/transport/dial/dial.h"
#include "core/transport/endpoint.h"
#include "core/transport/host_name.h"
#include "core/transport/listener.h"
#include "core/transport/zmq/zmq_socket.h"
#include "start/meeting/meeting_log.h"
#include "start/meeting/ticket.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { FIRST_PORT = 5600, PORTS = 100, ENDPOINT_SIZE = 300 };

p2p_status
p2pi_meeting_read(p2p_invitation_config *out, const p2p_invitation_config *given)
{
    p2p_status st = p2pi_sized_read("p2p_invitation_config", given, P2PI_SIZE_WITH(p2p_invitation_config, listen_fd),
                                    out, sizeof *out);

    out->listen_fd = 0;
    /* A later failure would use up the ticket. */
    P2P_TRY(st);
    P2P_TRY(p2pi_swarm_require_yaml("tickets"));
    if (out->identity == NULL)
        return p2p_fail(P2P_EINVAL, "p2p_invitation_config: identity is NULL: expected the key pair of this site");
    return sodium_init() >= 0 ? p2pi_zmq_check_identity(out->identity)
                              : p2p_fail(P2P_EIO, "libsodium cannot be initialised");
}

void
p2pi_meeting_close_port(p2p_invitation_config *self)
{
    if (self->listen_fd > 0)
        close(self->listen_fd);
    self->listen_fd = 0;
}

p2p_status
p2pi_meeting_conclude(p2p_invitation_config *given, p2p_invitation_config *self, p2p_swarm **swarm, p2p_status status)
{
    if (status != P2P_OK) {
        p2p_swarm_destroy(swarm);
        p2pi_meeting_close_port(self);
    }
    given->listen_fd = self->listen_fd;
    return status;
}

/*
 * Turn HOST[:PORT] into an endpoint, adding brackets to a bare IPv6 address. Returns true if a port was given;
 * otherwise FIRST_PORT is used.
 */
static bool
complete(const char *host, char endpoint[ENDPOINT_SIZE])
{
    const char *colon = strrchr(host, ':');
    const bool is_bare = host[0] != '[' && colon != strchr(host, ':');
    const bool has_port = colon != NULL && !is_bare && strchr(colon, ']') == NULL;

    if (has_port)
        snprintf(endpoint, ENDPOINT_SIZE, "tcp://%s", host);
    else
        snprintf(endpoint, ENDPOINT_SIZE, is_bare ? "tcp://[%s]:%d" : "tcp://%s:%d", host, FIRST_PORT);
    return has_port;
}

/*
 * Open this site's port and write the endpoint to advertise. If `host` names no port, the search starts at that of
 * the `earlier` endpoint, provided that it has the same host.
 */
static p2p_status
listen_as(p2p_invitation_config *m, const char *host, const char *earlier, char endpoint[ENDPOINT_SIZE])
{
    const bool has_port = complete(host, endpoint);

    if (!p2pi_ticket_is_address(endpoint) || strncmp(endpoint, "tcp://0.0.0.0:", 14) == 0 ||
        strncmp(endpoint, "tcp://[::]:", 11) == 0)
        return p2p_fail(P2P_EINVAL,
                        "host \"%.80s\": expected HOST[:PORT] at which the others reach this site, or nat", host);
    if (m->listen != NULL && !(strncmp(m->listen, "tcp://", 6) == 0 && p2pi_endpoint_is(m->listen)))
        return p2p_fail(P2P_EINVAL, "`listen` \"%.80s\": expected tcp://ADDRESS:PORT", m->listen);
    if (!has_port && strncmp(earlier, endpoint, (size_t)(strrchr(endpoint, ':') + 1 - endpoint)) == 0)
        snprintf(endpoint, ENDPOINT_SIZE, "%s", earlier);
    if (m->listen != NULL)
        P2P_TRY(p2pi_listener_bind(&m->listen_fd, m->listen, 1));
    else
        P2P_TRY(p2pi_listener_bind(&m->listen_fd, endpoint, has_port ? 1 : PORTS));
    if (!has_port)
        snprintf(strrchr(endpoint, ':'), 8, ":%u", p2pi_listener_port(m->listen_fd));
    return P2P_OK;
}

/* The application can cancel the wait for a slow name server. */
static p2p_status
resolve(p2pi_resolver *resolver, const p2p_invitation_config *m, const char *address)
{
    static const double tick_seconds = 0.05;
    p2p_status st = P2P_OK;

    while (st == P2P_OK && !p2pi_resolver_poll(resolver, address, tick_seconds))
        st = p2pi_meeting_wait(m);
    if (st != P2P_OK)
        p2pi_resolver_clear(resolver);
    return st;
}

static bool
try_connection(const char *endpoint)
{
    static const double answer_seconds = 2;
    const char *text = endpoint + strlen("tcp://");
    p2pi_stream stream = { .fd = -1, .cancel = -1, .deadline = p2pi_clock() + answer_seconds };
    p2pi_address to;
    const bool accepts = p2pi_address_read(&to, text, strlen(text), 0) && p2pi_stream_connect(&stream, &to) == P2P_OK;

    p2pi_stream_close(&stream);
    return accepts;
}

/* Of several addresses, one that answers shows which network this site shares with the inviter. */
static const char *
find_inviter(const p2pi_host_endpoints *all)
{
    for (size_t i = 0; all->count > 1 && i < all->count; i++)
        if (try_connection(all->at[i]))
            return all->at[i];
    return all->count > 0 ? all->at[0] : NULL;
}

/*
 * Guess the address at which others reach this site, given the inviter's `address` or NULL. Loopback is accepted only
 * if the inviter is local too.
 */
static p2p_status
guess_host(char host[P2PI_ADDRESS_TEXT], const p2p_invitation_config *m, const char *address)
{
    p2pi_resolver resolver = { 0 };
    p2pi_address inviter = { .host = "" };

    if (address != NULL && p2p_endpoint_is_local(address)) {
        strcpy(host, strchr(address, '[') != NULL ? "[::1]" : "127.0.0.1");
        return P2P_OK;
    }
    if (address != NULL && p2pi_host_is_named(address)) {
        P2P_TRY(resolve(&resolver, m, address));
        address = find_inviter(&resolver.all);
    }
    if (address != NULL)
        p2pi_address_read(&inviter, address + strlen("tcp://"), strlen(address) - strlen("tcp://"), 0);
    P2P_TRY(p2pi_own_address(host, NULL, address != NULL ? inviter.host : NULL));
    if (strncmp(host, "127.", 4) == 0)
        return p2p_fail(
            P2P_EIO,
            "this machine has no network address: connect it, or give the host 127.0.0.1 if all sites run here");
    return P2P_OK;
}

/*
 * Choose the endpoint to advertise. Unless a host is given, a site that reaches the meeting through a proxy or relay
 * is assumed to be unreachable, and opens no port.
 */
static p2p_status
find_endpoint(p2p_invitation_config *m, const char *address, const char *earlier, char endpoint[ENDPOINT_SIZE])
{
    char host[P2PI_ADDRESS_TEXT];
    p2pi_dial dial;

    if (m->host != NULL && strcmp(m->host, "nat") != 0)
        return listen_as(m, m->host, earlier, endpoint);
    if (address != NULL)
        P2P_TRY(p2pi_dial_plan(&dial, &(p2pi_way){ .endpoint = address }));
    if (m->host != NULL || (address != NULL && p2pi_dial_is_indirect(&dial))) {
        strcpy(endpoint, p2pi_endpoint_is_relay(address) ? address : "nat");
        return m->listen == NULL
                   ? P2P_OK
                   : p2p_fail(P2P_EINVAL,
                              "listen %.80s has no effect at a site with the endpoint %s: expected a host too",
                              m->listen, endpoint);
    }
    P2P_TRY(guess_host(host, m, address));
    P2P_TRY(listen_as(m, host, earlier, endpoint));
    p2pi_meeting_log(m, P2P_LOG_NOTICE,
                     "guessing that the others reach this site at %s; if not, give a host or use a relay", endpoint);
    return P2P_OK;
}

p2p_status
p2pi_own_peer_record(p2p_peer *out, p2p_invitation_config *meeting, const char *address, const char *earlier)
{
    char endpoint[ENDPOINT_SIZE], machine[256] = "";

    P2P_TRY(find_endpoint(meeting, address, earlier, endpoint));
    if (meeting->name != NULL)
        return p2pi_peer_record_make(out, meeting->name, endpoint, meeting->identity);
    gethostname(machine, sizeof machine - 1);
    machine[strcspn(machine, ".")] = '\0';
    if (p2pi_peer_record_make(out, machine, endpoint, meeting->identity) == P2P_OK)
        return P2P_OK;
    return p2pi_peer_record_make(out, NULL, endpoint, meeting->identity);
}

/*
 * Move the peer record and the listening socket to the next free port. Returns false if the port was given explicitly
 * or none is free.
 */
bool
p2pi_own_peer_record_move(p2p_peer *record, p2p_invitation_config *m)
{
    char endpoint[ENDPOINT_SIZE], *colon = strrchr(record->endpoint, ':');
    const unsigned port = m->listen_fd > 0 ? p2pi_listener_port(m->listen_fd) : 0;
    int fd;

    if (port < FIRST_PORT || port >= FIRST_PORT + PORTS || m->listen != NULL)
        return false;
    if ((m->host != NULL && complete(m->host, endpoint)) ||
        p2pi_listener_bind(&fd, record->endpoint, PORTS) != P2P_OK)
        return false;
    close(m->listen_fd);
    m->listen_fd = fd;
    snprintf(colon, sizeof record->endpoint - (size_t)(colon - record->endpoint), ":%u", p2pi_listener_port(fd));
    p2pi_meeting_log(m, P2P_LOG_NOTICE, "a member already has that endpoint, so this site uses %s", record->endpoint);
    return true;
}
