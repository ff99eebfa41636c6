/* An all-gather of peer records among ranks that share a secret. */
#include "start/meeting/secret_meeting.h"

#include "core/base/fail.h"
#include "core/base/host.h"
#include "core/transport/host_name.h"
#include "core/transport/listener.h"
#include "start/meeting/proposal.h"
#include "start/meeting/reception.h"
#include "start/meeting/visit.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zmq.h>

/* Derive the key pair of rank 0's meeting socket (`door`) and the ticket from a hash of the shared secret. */
static void
derive(const char *secret, p2p_identity *door, p2pi_ticket *ticket)
{
    static const uint8_t purpose[] = "p2popt meeting of ranks";
    uint8_t bytes[32 + P2PI_SECRET_BYTES];

    crypto_generichash(bytes, sizeof bytes, (const uint8_t *)secret, strlen(secret), purpose, sizeof purpose);
    zmq_z85_encode(door->secret_key, bytes, 32);
    zmq_curve_public(door->public_key, door->secret_key);
    memcpy(ticket->key, door->public_key, sizeof ticket->key);
    memcpy(ticket->secret, bytes + 32, sizeof ticket->secret);
    sodium_memzero(bytes, sizeof bytes);
}

/*
 * At rank 0, offer the note (a text for all ranks) and finish once every rank has acknowledged it twice. A rank may
 * have failed since its first answer, so all ranks answer again when the last one has arrived.
 */
static p2p_status
give_note(void *user, p2pi_guest_list *list, bool *is_done)
{
    const p2pi_secret_meeting *c = user;
    const char *note = c->note != NULL ? c->note : "";

    if (list->offer == NULL || list->offered != list->roster)
        return p2pi_guest_list_publish(list, P2PI_STEP_SETTINGS, note);
    if (!p2pi_guest_list_all_agree(list) || (*is_done = list->offer[0] == P2PI_STEP_PROMISE))
        return P2P_OK;
    return p2pi_guest_list_publish(list, P2PI_STEP_PROMISE, note);
}

/* Copy the note of rank 0, which follows the first character of the offer, to *note_out. */
static p2p_status
take_note(void *user, const char *offer, size_t rank, size_t nodes, bool again)
{
    const p2pi_secret_meeting *c = user;

    (void)rank, (void)nodes, (void)again;
    if (c->note_out == NULL || offer[0] == '\0')
        return P2P_OK;
    free(*c->note_out);
    return (*c->note_out = strdup(offer + 1)) != NULL ? P2P_OK : p2pi_fail_memory("meeting", strlen(offer));
}

static p2p_status
receive_ranks(p2pi_secret_meeting *c, p2p_invitation_config *meeting, const p2pi_ticket *ticket, p2p_peer *all)
{
    p2pi_reception reception = { .meeting = meeting,
                                 .ticket = *ticket,
                                 .shares_secret = true,
                                 .records = all,
                                 .nodes = c->nodes,
                                 .seconds = c->seconds,
                                 .lead = give_note,
                                 .user = c };
    char anywhere[32];
    p2p_status st;

    snprintf(anywhere, sizeof anywhere, "tcp://%s%s", p2pi_host_needs_ipv6(c->address) ? "[::]" : "0.0.0.0",
             strrchr(c->address, ':'));
    memset(all, 0, c->nodes * sizeof *all);
    all[0] = *c->record;
    st = p2pi_listener_bind(&meeting->listen_fd, anywhere, 1);
    if (st == P2P_OK) {
        st = p2pi_reception_run(&reception);
        close(meeting->listen_fd);
    }
    sodium_memzero(&reception, sizeof reception);
    return st;
}

static p2p_status
visit_rank_0(p2pi_secret_meeting *c, const p2p_invitation_config *meeting, const p2pi_ticket *ticket, p2p_peer *all)
{
    const p2pi_visit visit = { .meeting = meeting,
                               .ticket = ticket,
                               .record = *c->record,
                               .rank = c->rank,
                               .nodes = c->nodes,
                               .seconds = c->seconds,
                               .consider = take_note,
                               .user = c };
    p2p_peer *records;
    const p2p_status st = p2pi_visit_run(&visit, &records);

    if (st == P2P_OK)
        memcpy(all, records, c->nodes * sizeof *all);
    free(records);
    return st;
}

p2p_status
p2pi_meet_with_secret(const p2pi_secret_meeting *config, p2p_peer *all)
{
    P2PI_NO_CANCEL;
    p2pi_secret_meeting c = *config;
    p2p_identity door;
    p2p_invitation_config meeting = { .identity = c.rank == 0 ? &door : c.identity,
                                      .on_log = c.on_log,
                                      .user = c.user };
    p2pi_ticket ticket = { .expiry = 0 };
    p2p_status st;

    if (c.note_out != NULL)
        *c.note_out = NULL;
    if (strncmp(c.address, "tcp://", 6) != 0 || !p2pi_ticket_is_address(c.address))
        return p2p_fail(P2P_EINVAL, "the meeting at \"%.80s\": expected tcp://HOST:PORT", c.address);
    if (sodium_init() < 0)
        return p2p_fail(P2P_EIO, "libsodium cannot be initialised");
    strcpy(ticket.address, c.address);
    derive(c.secret, &door, &ticket);
    st = c.rank == 0 ? receive_ranks(&c, &meeting, &ticket, all) : visit_rank_0(&c, &meeting, &ticket, all);
    p2p_identity_clear(&door);
    sodium_memzero(&ticket, sizeof ticket);
    return st;
}
