#include "meeting/old_members.h"

#include "base/clock.h"
#include "base/fail.h"
#include "base/text.h"
#include "meeting/generation.h"
#include "meeting/meeting_log.h"

#include <p2popt/unstable/swarm_details.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef struct {
    uint8_t secret[P2PI_SECRET_BYTES];
    p2pi_caller caller;
    double heard; /* 0: never */
    p2pi_stance stance;
    uint8_t offer[P2PI_OFFER_DIGEST]; /* to which the stance refers */
    int was_refused;
} old_member;

struct p2pi_old_members {
    const p2p_meeting *meeting;
    p2pi_door *door;
    size_t count, nodes; /* of the earlier generation, and of the new one */
    char *proposal;      /* NULL: none yet */
    uint8_t digest[P2PI_OFFER_DIGEST];
    char *cards; /* NULL until they may leave */
    int are_expected, has_asked_own_node, has_failed;
    old_member of[]; /* by rank. Entry 0 is not used */
};

p2p_status
p2pi_old_members_open(p2pi_old_members **out, const p2p_meeting *meeting, p2pi_door *door, size_t nodes)
{
    const size_t count = p2p_swarm_size(meeting->previous);
    p2pi_old_members *self = *out = calloc(1, sizeof *self + count * sizeof *self->of);
    p2p_status st = P2P_OK;

    if (self == NULL)
        return p2pi_fail_memory("meeting", count * sizeof *self->of);
    *self = (p2pi_old_members){ .meeting = meeting, .door = door, .count = count, .nodes = nodes };
    for (size_t rank = 1; rank < count && st == P2P_OK; rank++)
        st = p2pi_generation_secret(meeting, rank, self->of[rank].secret);
    return st;
}

p2p_status
p2pi_old_members_expect(p2pi_old_members *self)
{
    p2p_status st = P2P_OK;

    for (size_t rank = 1; rank < self->count && !self->are_expected && st == P2P_OK; rank++)
        st = p2pi_door_expect(self->door, self->of[rank].secret);
    self->are_expected = 1;
    return st;
}

void
p2pi_old_members_close(p2pi_old_members **self)
{
    if (*self == NULL)
        return;
    sodium_memzero((*self)->of, (*self)->count * sizeof *(*self)->of);
    free((*self)->proposal);
    free((*self)->cards);
    free(*self);
    *self = NULL;
}

/* ---- one member */

static p2p_node_label
label_of(const p2pi_old_members *self, size_t rank)
{
    return p2p_swarm_label(self->meeting->previous, rank);
}

static int
has_proposal(const p2pi_old_members *self, const old_member *m)
{
    return self->proposal != NULL && memcmp(m->offer, self->digest, sizeof self->digest) == 0;
}

static int
agrees(const p2pi_old_members *self, const old_member *m)
{
    return has_proposal(self, m) && m->stance == P2PI_GUEST_AGREES && p2pi_clock() - m->heard < P2PI_MEETING_SILENCE;
}

/* A refusal also acknowledges that a member leaves. */
static void
answer(p2pi_old_members *self, size_t rank)
{
    const old_member *m = &self->of[rank];
    p2pi_reply reply = { .kind = P2PI_REPLY_WAIT, .rank = rank, .nodes = self->nodes };

    if (self->has_failed || m->stance == P2PI_GUEST_DECLINES || m->stance == P2PI_GUEST_LEAVES) {
        reply = (p2pi_reply){ .kind = P2PI_REPLY_REFUSAL, .number = P2PI_REFUSED_ENDED };
    } else if (self->proposal != NULL && !has_proposal(self, m)) {
        reply.kind = P2PI_REPLY_OFFER;
        reply.text = p2pi_span_of(self->proposal);
    } else if (self->cards != NULL && m->stance == P2PI_GUEST_AGREES) {
        reply.kind = P2PI_REPLY_CARDS;
        reply.text = p2pi_span_of(self->cards);
    }
    if (m->heard > 0)
        p2pi_door_send(self->door, &m->caller, &reply);
}

static void
refuse(p2pi_old_members *self, const p2pi_caller *to, p2pi_admission refusal)
{
    p2pi_door_send(self->door, to, &(p2pi_reply){ .kind = P2PI_REPLY_REFUSAL, .number = refusal });
}

static void
record(p2pi_old_members *self, size_t rank, const p2pi_caller *caller, const p2pi_knock *knock)
{
    old_member *m = &self->of[rank];
    const int had_agreed = agrees(self, m);

    if (m->heard == 0)
        p2pi_meeting_log(self->meeting, P2PI_MEETING_NOTICE, "the member %s has arrived", label_of(self, rank).s);
    m->caller = *caller;
    m->heard = p2pi_clock();
    m->stance = knock->stance;
    memcpy(m->offer, knock->offer, sizeof m->offer);
    if (!had_agreed && agrees(self, m) && self->proposal[0] == P2PI_PROPOSAL_ASKS)
        p2pi_meeting_log(self->meeting, P2PI_MEETING_NOTICE, "the member %s has agreed", label_of(self, rank).s);
}

/* The handshake has proved the key. The secret shows that the member has the same description. */
int
p2pi_old_members_take(p2pi_old_members *self, const p2pi_delivery *delivery, const p2pi_knock *knock)
{
    size_t rank = 1;

    while (rank < self->count && strcmp(p2p_swarm_public_key(self->meeting->previous, rank), delivery->key) != 0)
        rank++;
    if (rank >= self->count)
        return 0;
    if (sodium_memcmp(self->of[rank].secret, knock->secret, P2PI_SECRET_BYTES) == 0) {
        record(self, rank, &delivery->from, knock);
        answer(self, rank);
        return 1;
    }
    if (!self->of[rank].was_refused)
        p2pi_meeting_log(self->meeting, P2PI_MEETING_WARNING, "the member %s was refused: %s", label_of(self, rank).s,
                         p2pi_refusal_reason(P2PI_REFUSED_GENERATION));
    self->of[rank].was_refused = 1;
    refuse(self, &delivery->from, P2PI_REFUSED_GENERATION);
    return 1;
}

/* ---- all members */

static void
answer_all(p2pi_old_members *self)
{
    for (size_t rank = 1; rank < self->count; rank++)
        answer(self, rank);
}

static void
publish(p2pi_old_members *self, char step)
{
    self->proposal[0] = step;
    p2pi_offer_digest(p2pi_span_of(self->proposal), self->nodes, self->digest);
    answer_all(self);
}

static void
log_wait(const p2pi_old_members *self)
{
    char names[512] = "";

    for (size_t rank = 1; rank < self->count; rank++)
        p2pi_text_append(names, sizeof names, "%s%s", rank > 1 ? ", " : "", label_of(self, rank).s);
    if (self->count > 1)
        p2pi_meeting_log(self->meeting, P2PI_MEETING_NOTICE, "waiting for the agreement of %s", names);
}

/* Another guest, or other settings, need a new agreement. */
static p2p_status
propose(p2pi_old_members *self, const char *offer, const char *cards)
{
    const size_t size = strlen(offer) + strlen(cards) + 3;
    char *text = malloc(size);

    if (text == NULL)
        return p2pi_fail_memory("meeting", size);
    snprintf(text, size, "%c%s%c%s", P2PI_PROPOSAL_ASKS, cards, P2PI_PROPOSAL_SEPARATOR, offer);
    if (self->proposal != NULL && strcmp(self->proposal + 1, text + 1) == 0) {
        free(text);
        return P2P_OK;
    }
    free(self->proposal);
    self->proposal = text;
    log_wait(self);
    publish(self, P2PI_PROPOSAL_ASKS);
    return P2P_OK;
}

static p2p_status
check_stances(const p2pi_old_members *self, int *all_agree)
{
    *all_agree = 1;
    for (size_t rank = 1; rank < self->count; rank++) {
        if (has_proposal(self, &self->of[rank]) && self->of[rank].stance == P2PI_GUEST_DECLINES)
            return p2p_fail(P2P_EREFUSED, "%s has not agreed, so the swarm stays as it is", label_of(self, rank).s);
        *all_agree &= agrees(self, &self->of[rank]);
    }
    return P2P_OK;
}

p2p_status
p2pi_old_members_advance(p2pi_old_members *self, const char *offer, const char *cards, int *is_done)
{
    int all_agree;
    p2p_status st;

    if ((*is_done = self->count == 0))
        return P2P_OK;
    if ((st = propose(self, offer, cards)) != P2P_OK || (st = check_stances(self, &all_agree)) != P2P_OK)
        return st;
    if (self->proposal[0] == P2PI_PROPOSAL_ASKS) {
        if (all_agree)
            publish(self, P2PI_PROPOSAL_STOPS);
        return P2P_OK;
    }
    if (!p2pi_generation_stop(self->meeting, &self->has_asked_own_node) || !all_agree)
        return P2P_OK;
    if ((self->cards = strdup(cards)) == NULL)
        return p2pi_fail_memory("meeting", strlen(cards));
    answer_all(self);
    *is_done = 1;
    return P2P_OK;
}

int
p2pi_old_members_lack(const p2pi_old_members *self, size_t rank)
{
    return rank > 0 && rank < self->count && !agrees(self, &self->of[rank]);
}

int
p2pi_old_members_await_receipt(const p2pi_old_members *self)
{
    for (size_t rank = 1; rank < self->count; rank++)
        if (self->of[rank].heard > 0 && self->of[rank].stance <= P2PI_GUEST_AGREES &&
            p2pi_clock() - self->of[rank].heard < P2PI_MEETING_SILENCE)
            return 1;
    return 0;
}

int
p2pi_old_members_own(const p2pi_old_members *self, int fd)
{
    for (size_t rank = 1; rank < self->count; rank++)
        if (self->of[rank].heard > 0 && self->of[rank].caller.fd == fd)
            return 1;
    return 0;
}

void
p2pi_old_members_dismiss(p2pi_old_members *self)
{
    self->has_failed = 1;
    answer_all(self);
}
