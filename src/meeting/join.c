/* p2p_swarm_join: a visit whose offer is a swarm description. */
#include "base/fail.h"
#include "base/host.h"
#include "meeting/meeting_code.h"
#include "meeting/meeting_log.h"
#include "meeting/offer.h"
#include "meeting/own_card.h"
#include "meeting/visit.h"

#include <p2popt/unstable/units.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

typedef struct {
    p2p_meeting meeting;
    p2pi_ticket ticket;
    char *offer;
    size_t nodes;
    p2p_swarm *preview; /* of the offer */
} guest;

static p2p_status
take_offer(guest *self, const char *offer, size_t nodes)
{
    free(self->offer);
    p2p_swarm_destroy(&self->preview);
    self->nodes = nodes;
    if ((self->offer = strdup(offer)) == NULL)
        return p2pi_fail_memory("meeting", strlen(offer));
    return p2pi_offer_open(&self->preview, offer, self->meeting.data, NULL, nodes);
}

static p2p_status
consider(void *user, const char *offer, size_t rank, size_t nodes, int again)
{
    guest *self = user;
    const p2p_meeting *m = &self->meeting;
    const p2p_status st = again ? P2P_OK : take_offer(self, offer, nodes);

    return st == P2P_OK && m->agree != NULL ? P2PI_CALLBACK(m->agree(m->user, self->preview, rank, again)) : st;
}

/* These mistakes do not cost the ticket. */
static p2p_status
check_ticket(const guest *self)
{
    const double age = (double)time(NULL) - (double)self->ticket.expiry;

    if (age > 0)
        return p2p_fail(P2P_EREFUSED, "the ticket expired %s ago, by the clock of this machine: ask for a new one",
                        p2p_quantity_format(P2P_TIME, age).s);
    if (self->ticket.needs_table && self->meeting.data == NULL)
        return p2p_fail(P2P_EINVAL, "the ticket is for a site with a table: expected a join with the member `data`");
    if (!self->ticket.needs_table && self->meeting.data != NULL)
        return p2p_fail(P2P_EINVAL, "%s: the ticket is for a swarm without tables: expected no file",
                        self->meeting.data);
    return self->meeting.data != NULL ? p2pi_offer_check_table(self->meeting.data) : P2P_OK;
}

/* An old member on the same machine has a port that looks free, because its node has ended. */
static p2p_status
visit_with_free_port(guest *self, p2pi_visit *visit, p2p_card **cards)
{
    p2pi_admission refusal;
    p2p_status st;

    visit->refusal = &refusal;
    do {
        refusal = P2PI_ADMITTED;
        st = p2pi_visit_run(visit, cards);
    } while (refusal == P2PI_REFUSED_DUPLICATE && p2pi_own_card_move(&visit->card, &self->meeting));
    visit->refusal = NULL;
    return st;
}

static p2p_status
visit_inviter(guest *self, p2p_swarm **out)
{
    const p2pi_ticket *ticket = &self->ticket;
    p2pi_visit visit = { .meeting = &self->meeting, .ticket = ticket, .consider = consider, .user = self };
    p2p_card *cards;
    p2p_status st = p2pi_own_card(&visit.card, &self->meeting, ticket->address);

    if (st != P2P_OK)
        return st;
    p2pi_meeting_log(&self->meeting, P2PI_MEETING_NOTICE, "pair code %s: the inviter must see this code to approve",
                     p2pi_pair_code(ticket->key, visit.card.public_key, ticket->secret).s);
    if ((st = visit_with_free_port(self, &visit, &cards)) == P2P_OK)
        st = p2pi_offer_open(out, self->offer, self->meeting.data, cards, self->nodes);
    free(cards);
    if (st == P2P_OK && p2p_swarm_rank_of(*out, ticket->key, &(size_t){ 0 }) != P2P_OK)
        return p2p_fail(P2P_EPROTO, "the members from %s do not include the inviter", ticket->address);
    return st;
}

p2p_status
p2p_swarm_join(p2p_swarm **out, const char *ticket, p2p_meeting *meeting)
{
    P2PI_NO_CANCEL;
    guest self = { .offer = NULL };
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || ticket == NULL || meeting == NULL)
        return p2pi_fail_null(__func__);
    if ((st = p2pi_meeting_read(&self.meeting, meeting)) != P2P_OK)
        return st;
    if ((st = p2pi_ticket_parse(&self.ticket, ticket)) == P2P_OK && (st = check_ticket(&self)) == P2P_OK)
        st = visit_inviter(&self, out);
    sodium_memzero(&self.ticket, sizeof self.ticket);
    p2p_swarm_destroy(&self.preview);
    free(self.offer);
    return p2pi_meeting_conclude(meeting, &self.meeting, out, st);
}
