#include "start/meeting/generation.h"

#include "core/base/fail.h"
#include "core/swarm/card_text.h"
#include "core/transport/endpoint.h"
#include "core/transport/listener.h"
#include "core/transport/pair_secret.h"
#include "start/meeting/meeting_log.h"

#include <p2popt/unstable/swarm_details.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Sites on one machine take consecutive ports, so the second port is not the next one. */
enum { PORT_DISTANCE = 100, PORT_MAX = 65535 };

p2p_status
p2pi_generation_rank(const p2p_meeting *m, size_t *rank)
{
    if (m->previous == NULL)
        return p2p_fail(P2P_EINVAL, "p2p_meeting: previous is NULL: expected the description of the swarm");
    for (size_t i = 0; i < p2p_swarm_size(m->previous); i++)
        if (p2p_swarm_endpoint(m->previous, i) == NULL || p2p_swarm_public_key(m->previous, i) == NULL ||
            p2p_swarm_signing_key(m->previous, i) == NULL)
            return p2p_fail(
                P2P_EINVAL,
                "%s lacks its endpoint, key or signing-key: complete its entry, or delete it at all sites",
                p2p_swarm_label(m->previous, i).s);
    return p2p_swarm_rank_of(m->previous, m->identity->public_key, rank);
}

p2p_text
p2pi_generation_link(const p2p_swarm *previous)
{
    p2p_text link;

    snprintf(link.s, sizeof link.s, "%zu:%s", p2p_swarm_size(previous), p2p_swarm_code(previous).s);
    return link;
}

/* The code names both public keys, and the generation. */
p2p_status
p2pi_generation_secret(const p2p_meeting *m, size_t other, uint8_t secret[P2PI_SECRET_BYTES])
{
    char context[64];
    const int length = snprintf(context, sizeof context, "p2popt generation %s", p2p_swarm_code(m->previous).s);
    const int valid = p2pi_pair_secret(secret, P2PI_SECRET_BYTES, m->identity,
                                       p2p_swarm_public_key(m->previous, other), context, (size_t)length);

    return valid ? P2P_OK : p2p_fail(P2P_EINVAL, "%s: its key is invalid", p2p_swarm_label(m->previous, other).s);
}

void
p2pi_generation_second_port(char *endpoint, size_t cap)
{
    char *colon = strrchr(endpoint, ':');
    const long port = strtol(colon + 1, NULL, 10);

    snprintf(colon, cap - (size_t)(colon - endpoint), ":%ld",
             port + PORT_DISTANCE <= PORT_MAX ? port + PORT_DISTANCE : port - PORT_DISTANCE);
}

static const char *
usual_address(const p2p_swarm *swarm)
{
    for (size_t rank = 0; rank < p2p_swarm_size(swarm); rank++)
        if (p2pi_endpoint_is_relay(p2p_swarm_endpoint(swarm, rank)))
            return p2p_swarm_endpoint(swarm, rank);
    return p2p_swarm_endpoint(swarm, 0);
}

p2p_status
p2pi_generation_address(const p2p_meeting *m, int is_running, p2pi_ticket *ticket)
{
    if (m->relay != NULL)
        snprintf(ticket->address, sizeof ticket->address, "relay://%s", m->relay);
    else
        snprintf(ticket->address, sizeof ticket->address, "%s", usual_address(m->previous));
    if (!p2pi_ticket_is_address(ticket->address))
        return p2p_fail(P2P_EINVAL, "the sites cannot meet at %.80s: expected a relay as HOST:PORT", ticket->address);
    if (is_running && !p2pi_endpoint_is_relay(ticket->address))
        p2pi_generation_second_port(ticket->address, sizeof ticket->address);
    strcpy(ticket->key, p2p_swarm_public_key(m->previous, 0));
    return P2P_OK;
}

/* The inviter may add sites. It must not replace a member, or move one to another address. */
p2p_status
p2pi_generation_check(const p2p_meeting *m, const p2p_swarm *next)
{
    if (p2p_swarm_size(next) <= p2p_swarm_size(m->previous) ||
        strcmp(p2p_swarm_get(next, "previous"), p2pi_generation_link(m->previous).s) != 0)
        return p2p_fail(P2P_EPROTO, "the proposal of the inviter does not continue the description of this site");
    for (size_t i = 0; i < p2p_swarm_size(m->previous); i++) {
        p2p_card before, after;

        p2pi_swarm_card(m->previous, i, &before);
        p2pi_swarm_card(next, i, &after);
        if (!p2pi_card_is_same_site(&before, &after) || strcmp(before.name, after.name) != 0)
            return p2p_fail(P2P_EPROTO, "the proposal of the inviter changes %s", p2p_swarm_label(m->previous, i).s);
    }
    return P2P_OK;
}

void
p2pi_generation_listen(p2p_meeting *m, const p2p_card *own)
{
    const char *listen = m->listen != NULL ? m->listen : own->endpoint;

    if (m->previous != NULL && m->listen_fd <= 0 && !p2pi_generation_is_running(m) &&
        strncmp(listen, "tcp://", 6) == 0 && p2pi_endpoint_is(listen) &&
        p2pi_listener_bind(&m->listen_fd, listen, 1) != P2P_OK)
        m->listen_fd = 0;
}

int
p2pi_generation_is_running(const p2p_meeting *m)
{
    return m->is_running != NULL && m->is_running(m->user);
}

int
p2pi_generation_stop(const p2p_meeting *m, int *was_asked)
{
    if (!p2pi_generation_is_running(m))
        return 1;
    if (!*was_asked)
        p2pi_meeting_log(m, P2PI_MEETING_NOTICE, "all sites have agreed: the earlier run stops");
    if (!*was_asked && m->stop != NULL)
        m->stop(m->user);
    *was_asked = 1;
    return 0;
}
