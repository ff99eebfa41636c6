/* p2p_swarm_invite: a reception whose offer is a swarm description. */
#include "base/fail.h"
#include "base/host.h"
#include "meeting/offer.h"
#include "meeting/own_card.h"
#include "meeting/reception.h"
#include "swarm/description.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DAY = 86400, LIFETIME_MAX = 365 * DAY };

typedef struct {
    p2p_meeting meeting;
    p2pi_reception reception;
    p2p_swarm *settings;
    const char *data; /* NULL: none */
    size_t rank;
    char *offer;        /* to which this site has agreed */
    char *draft;        /* about which it is asked */
    p2p_swarm *preview; /* of the draft */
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
        st = P2PI_CALLBACK(m->agree(m->user, self->preview, self->rank, again));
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

/* A site that is a member already keeps its card. Its new port serves only the meeting. */
static p2p_status
take_place(invitation *self, const p2p_swarm *settings, size_t guests)
{
    p2p_meeting *m = &self->meeting;
    p2pi_reception *r = &self->reception;
    char *address = r->ticket.address;
    p2p_card own;
    p2p_status st;

    snprintf(address, sizeof r->ticket.address, "relay://%s", m->relay != NULL ? m->relay : "");
    if (m->relay != NULL && !p2pi_ticket_is_address(address))
        return p2p_fail(P2P_EINVAL, "relay \"%.80s\": expected HOST:PORT", m->relay);
    if ((st = p2pi_own_card(&own, m, m->relay != NULL ? address : NULL)) != P2P_OK)
        return st;
    if (m->relay == NULL)
        strcpy(address, own.endpoint);
    strcpy(r->ticket.key, own.public_key);
    if ((r->cards = calloc(settings->count + 1 + guests, sizeof *r->cards)) == NULL)
        return p2pi_fail_memory("meeting", guests * sizeof *r->cards);
    for (r->first = 0; r->first < settings->count; r->first++)
        p2pi_swarm_card(settings, r->first, &r->cards[r->first]);
    if (p2p_swarm_rank_of(settings, own.public_key, &self->rank) != P2P_OK)
        r->cards[self->rank = r->first++] = own;
    r->nodes = r->first + guests;
    return P2P_OK;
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
    if ((st = check_arguments(&self.meeting, settings->count, guests)) == P2P_OK &&
        (st = take_settings(&self, settings)) == P2P_OK && (st = take_place(&self, settings, guests)) == P2P_OK &&
        (st = p2pi_reception_run(&self.reception)) == P2P_OK)
        st = p2pi_offer_open(out, self.offer, self.data, self.reception.cards, self.reception.nodes);
    p2p_swarm_destroy(&self.settings);
    p2p_swarm_destroy(&self.preview);
    free(self.offer);
    free(self.draft);
    free(self.reception.cards);
    return p2pi_meeting_conclude(meeting, &self.meeting, out, st);
}
