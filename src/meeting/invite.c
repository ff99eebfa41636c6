/* p2p_swarm_invite: a reception whose offer is a swarm description. */
#include "base/fail.h"
#include "base/host.h"
#include "meeting/generation.h"
#include "meeting/offer.h"
#include "meeting/own_card.h"
#include "meeting/reception.h"
#include "swarm/description.h"
#include "transport/endpoint.h"
#include "transport/listener.h"

#include <p2popt/unstable/swarm_details.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { DAY = 86400, LIFETIME_MAX = 365 * DAY };

typedef struct {
    p2p_meeting meeting;
    p2pi_reception reception;
    p2p_swarm *settings;
    const char *data;    /* NULL: none */
    int has_second_port; /* listen_fd serves only the meeting */
    char *offer;         /* to which this site has agreed */
    char *draft;         /* about which it is asked */
    p2p_swarm *preview;  /* of the draft */
} invitation;

/* ---- the offer */

static p2p_status
add_known_nodes(const invitation *self, p2p_swarm *swarm)
{
    const p2p_card *cards = self->reception.cards;
    p2p_status st = P2P_OK;

    for (size_t rank = 0; rank < self->reception.nodes && st == P2P_OK; rank++)
        st = cards[rank].public_key[0] != '\0' ? p2pi_swarm_add_card(swarm, &cards[rank])
                                               : p2p_swarm_add(swarm, NULL, NULL);
    return st;
}

/* The topology shows that the description is valid with these endpoints. */
static p2p_status
make_draft(invitation *self)
{
    const p2p_meeting *m = &self->meeting;
    p2p_swarm *swarm;
    p2p_status st = p2p_swarm_copy_settings(&swarm, self->settings);

    free(self->draft);
    self->draft = NULL;
    p2p_swarm_destroy(&self->preview);
    if (st == P2P_OK && (st = add_known_nodes(self, swarm)) == P2P_OK && m->choose != NULL)
        st = P2PI_CALLBACK(m->choose(m->user, swarm));
    if (st == P2P_OK && (st = p2p_swarm_topology(swarm, &(const p2p_topology *){ NULL })) == P2P_OK &&
        (st = p2pi_offer_make(&self->draft, swarm)) == P2P_OK)
        st = p2pi_offer_open(&self->preview, self->draft, self->data, NULL, self->reception.nodes);
    p2p_swarm_destroy(&swarm);
    return st;
}

static p2p_status
settle(void *user, int again, const char **offer)
{
    invitation *self = user;
    const p2p_meeting *m = &self->meeting;
    p2p_status st = again && self->preview != NULL ? P2P_OK : make_draft(self);

    if (st == P2P_OK && m->agree != NULL && (self->offer == NULL || strcmp(self->offer, self->draft) != 0))
        st = P2PI_CALLBACK(m->agree(m->user, self->preview, 0, again));
    if (st != P2P_OK)
        return st;
    free(self->offer);
    *offer = self->offer = self->draft;
    self->draft = NULL;
    return P2P_OK;
}

/* ---- the preparation */

static p2p_status
check_arguments(p2p_meeting *m, size_t members, size_t guests)
{
    if (m->on_ticket == NULL)
        return p2p_fail(P2P_EINVAL, "p2p_meeting: on_ticket is NULL: expected a function that passes tickets on");
    if (guests == 0 || guests >= P2PI_OFFER_NODES_MAX || members + guests >= P2PI_OFFER_NODES_MAX)
        return p2p_fail(P2P_EINVAL, "%zu guests: expected at least 1, and at most %d nodes in all", guests,
                        P2PI_OFFER_NODES_MAX);
    if (!(m->lifetime >= 0 && m->lifetime <= LIFETIME_MAX))
        return p2p_fail(P2P_EINVAL, "the lifetime of a ticket is invalid: expected up to 365 days");
    if (m->relay == NULL && m->host != NULL && strcmp(m->host, "nat") == 0)
        return p2p_fail(P2P_EINVAL, "host nat: no guest can reach this site: expected a relay");
    if (m->lifetime == 0)
        m->lifetime = DAY;
    return P2P_OK;
}

/* People answer invitations, and sites can be cut off for days. */
static p2p_status
take_settings(invitation *self, const p2p_swarm *settings)
{
    p2p_status st = p2p_swarm_copy_settings(&self->settings, settings);

    if (st == P2P_OK && !p2pi_swarm_is_given(settings, "connect-timeout"))
        st = p2p_swarm_set(self->settings, "connect-timeout", "14d");
    if (st != P2P_OK)
        return st;
    self->data = *p2p_swarm_get(settings, "data") != '\0' ? p2p_swarm_get(settings, "data") : NULL;
    self->reception.ticket.needs_table = self->data != NULL;
    self->reception.seconds = self->settings->values.connect_timeout;
    return P2P_OK;
}

static p2p_status
open_first(invitation *self)
{
    p2p_meeting *m = &self->meeting;
    p2pi_reception *r = &self->reception;
    char *address = r->ticket.address;
    p2p_card *own = &r->cards[0];
    p2p_status st;

    snprintf(address, sizeof r->ticket.address, "relay://%s", m->relay != NULL ? m->relay : "");
    if (m->relay != NULL && !p2pi_ticket_is_address(address))
        return p2p_fail(P2P_EINVAL, "relay \"%.80s\": expected HOST:PORT", m->relay);
    if ((st = p2pi_own_card(own, m, m->relay != NULL ? address : NULL)) != P2P_OK)
        return st;
    if (m->relay == NULL)
        strcpy(address, own->endpoint);
    strcpy(r->ticket.key, own->public_key);
    return P2P_OK;
}

/* The members keep their cards. */
static p2p_status
open_next(invitation *self)
{
    p2p_meeting *m = &self->meeting;
    p2pi_reception *r = &self->reception;
    const int is_running = p2pi_generation_is_running(m);
    char listen[sizeof r->ticket.address + 8];
    size_t rank;
    p2p_status st = p2pi_generation_rank(m, &rank);

    if (st == P2P_OK && rank > 0)
        return p2p_fail(P2P_EINVAL, "this site is %s, but only %s invites: expected a join with `previous`",
                        p2p_swarm_label(m->previous, rank).s, p2p_swarm_label(m->previous, 0).s);
    if (st != P2P_OK || (st = p2pi_generation_address(m, is_running, &r->ticket)) != P2P_OK ||
        (st = p2p_swarm_set(self->settings, "previous", p2pi_generation_link(m->previous).s)) != P2P_OK)
        return st;
    for (rank = 0; rank < r->first; rank++)
        p2pi_swarm_card(m->previous, rank, &r->cards[rank]);
    if (p2pi_endpoint_is_relay(r->ticket.address))
        return P2P_OK;
    snprintf(listen, sizeof listen, "%s", m->listen != NULL ? m->listen : r->cards[0].endpoint);
    if (!p2pi_ticket_is_address(listen))
        return p2p_fail(P2P_EINVAL, "`listen` \"%.80s\": expected tcp://ADDRESS:PORT", listen);
    if ((self->has_second_port = is_running))
        p2pi_generation_second_port(listen, sizeof listen);
    return p2pi_listener_bind(&m->listen_fd, listen, 1);
}

static p2p_status
take_place(invitation *self, size_t guests)
{
    p2pi_reception *r = &self->reception;

    r->first = self->meeting.previous != NULL ? p2p_swarm_size(self->meeting.previous) : 1;
    r->nodes = r->first + guests;
    if ((r->cards = calloc(r->nodes, sizeof *r->cards)) == NULL)
        return p2pi_fail_memory("meeting", r->nodes * sizeof *r->cards);
    return self->meeting.previous != NULL ? open_next(self) : open_first(self);
}

p2p_status
p2p_swarm_invite(p2p_swarm **out, const p2p_swarm *settings, size_t guests, p2p_meeting *meeting)
{
    P2PI_NO_CANCEL;
    invitation self = { .reception = { .meeting = &self.meeting, .settle = settle, .user = &self } };
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || settings == NULL || meeting == NULL)
        return p2pi_fail_null(__func__);
    if ((st = p2pi_meeting_read(&self.meeting, meeting)) != P2P_OK)
        return st;
    if ((st = check_arguments(&self.meeting, p2p_swarm_size(self.meeting.previous), guests)) == P2P_OK &&
        (st = take_settings(&self, settings)) == P2P_OK && (st = take_place(&self, guests)) == P2P_OK &&
        (st = p2pi_reception_run(&self.reception)) == P2P_OK)
        st = p2pi_offer_open(out, self.offer, self.data, self.reception.cards, self.reception.nodes);
    if (self.has_second_port && self.meeting.listen_fd > 0) {
        close(self.meeting.listen_fd);
        self.meeting.listen_fd = 0;
    }
    p2p_swarm_destroy(&self.settings);
    p2p_swarm_destroy(&self.preview);
    free(self.offer);
    free(self.draft);
    free(self.reception.cards);
    return p2pi_meeting_conclude(meeting, &self.meeting, out, st);
}
