/* The budgets of the members' keys. The token bucket is a virtual scheduler (GCRA). See key_budget.h. */
#include "core/transport/zmq/key_budget.h"

#include "core/base/fail.h"
#include "core/transport/zmq/accepted.h"

#include <math.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

enum { KEY_TEXT = 40 };
enum { DEBT_MAX = 30 }; /* seconds, so that a member that has been repaired soon gets in again */
/* Messages within which the ROUTER, which reads its connections in turn, has served every one that has a message. */
enum { TURN = 4096 };

typedef struct {
    uint32_t rank;
    char key[KEY_TEXT + 1];
    double full_at; /* time at which the bucket is full again */
    unsigned unsettled;
    bool is_quarantined;
    bool was_heard;              /* in this turn */
    uint64_t listens_at, source; /* addresses; 0: unknown */
} key_account;

struct p2pi_budgets {
    atomic_bool are_unsettled;
    pthread_mutex_t lock;  /* protects the members below */
    key_account *accounts; /* by rank */
    size_t count;
    bool has_removal;
    unsigned messages;               /* in this turn */
    size_t strangers, strangers_max; /* unsettled connections of other keys */
};

p2pi_budgets *
p2pi_budgets_new(void)
{
    p2pi_budgets *self = calloc(1, sizeof *self);

    if (self != NULL)
        pthread_mutex_init(&self->lock, NULL);
    return self;
}

void
p2pi_budgets_destroy(p2pi_budgets **self)
{
    if (*self == NULL)
        return;
    pthread_mutex_destroy(&(*self)->lock);
    free((*self)->accounts);
    free(*self);
    *self = NULL;
}

/* ---- members */

void
p2pi_budgets_open(p2pi_budgets *self, size_t clients)
{
    self->strangers_max = P2PI_UNSETTLED_STRANGERS + clients;
}

static int
by_rank(const void *a, const void *b)
{
    const uint32_t first = ((const key_account *)a)->rank, second = ((const key_account *)b)->rank;

    return (first > second) - (first < second);
}

static key_account *
find_rank(const p2pi_budgets *self, uint32_t rank)
{
    return self->count > 0
               ? bsearch(&(key_account){ .rank = rank }, self->accounts, self->count, sizeof(key_account), by_rank)
               : NULL;
}

static key_account *
find_key(const p2pi_budgets *self, const char *key)
{
    for (size_t i = 0; i < self->count; i++)
        if (strcmp(self->accounts[i].key, key) == 0)
            return &self->accounts[i];
    return NULL;
}

static p2p_status
open_account(key_account *out, const p2pi_zmq_member *member)
{
    uint8_t key[32];

    if (member->public_key == NULL || strlen(member->public_key) != KEY_TEXT ||
        zmq_z85_decode(key, member->public_key) == NULL)
        return p2p_fail(P2P_EINVAL, "node %u: its public key is not Z85", member->rank);
    *out =
        (key_account){ .rank = member->rank, .full_at = -INFINITY, .listens_at = p2pi_source_at(member->endpoint) };
    zmq_z85_encode(out->key, key, sizeof key);
    return P2P_OK;
}

/* Carry over the accounts of the keys that stay. Returns their number. */
static size_t
carry_over(const p2pi_budgets *self, key_account *all, size_t count)
{
    size_t kept = 0;

    for (key_account *a = all; a < all + count; a++) {
        const key_account *old = find_rank(self, a->rank);
        const uint64_t listens_at = a->listens_at;

        if (old == NULL || strcmp(old->key, a->key) != 0)
            continue;
        *a = *old;
        if (listens_at != 0)
            a->listens_at = listens_at;
        kept++;
    }
    return kept;
}

p2p_status
p2pi_budgets_admit(p2pi_budgets *self, size_t count, const p2pi_zmq_member *members)
{
    key_account *all = calloc(count + 1, sizeof *all);
    p2p_status st = P2P_OK;

    if (all == NULL)
        return p2pi_fail_memory("keys", count * sizeof *all);
    for (size_t i = 0; st == P2P_OK && i < count; i++)
        st = open_account(&all[i], &members[i]);
    if (st != P2P_OK) {
        free(all);
        return st;
    }
    qsort(all, count, sizeof *all, by_rank);
    pthread_mutex_lock(&self->lock);
    self->has_removal |= carry_over(self, all, count) < self->count;
    free(self->accounts);
    self->accounts = all;
    self->count = count;
    pthread_mutex_unlock(&self->lock);
    return P2P_OK;
}

bool
p2pi_budgets_pop_removal(p2pi_budgets *self)
{
    pthread_mutex_lock(&self->lock);
    const bool has_removal = self->has_removal;

    self->has_removal = false;
    pthread_mutex_unlock(&self->lock);
    return has_removal;
}

uint32_t
p2pi_budgets_rank(p2pi_budgets *self, const char *key)
{
    pthread_mutex_lock(&self->lock);
    const key_account *a = find_key(self, key);
    const uint32_t rank = a != NULL ? a->rank : P2PI_SENDER_UNKNOWN;

    pthread_mutex_unlock(&self->lock);
    return rank;
}

/* ---- work */

static bool
can_pay(const key_account *a, double tokens, double now)
{
    return fmax(a->full_at - now, 0) * P2PI_BUDGET_RATE + tokens <= P2PI_BUDGET_BURST;
}

static void
pay(key_account *a, double tokens, double now)
{
    const double latest = now + (double)P2PI_BUDGET_BURST / P2PI_BUDGET_RATE + DEBT_MAX;

    a->full_at = fmin(fmax(a->full_at, now) + tokens / P2PI_BUDGET_RATE, latest);
}

/* A refusal is free, because an honest node repeats its attempts until it gets in. */
static p2pi_handshake_decision
decide(const p2pi_budgets *self, const key_account *a, double now)
{
    if (a == NULL && self->strangers_max == 0)
        return P2PI_HANDSHAKE_STRANGER;
    if (a == NULL)
        return self->strangers < self->strangers_max ? P2PI_HANDSHAKE_GRANTED : P2PI_HANDSHAKE_DEFERRED;
    if (a->is_quarantined || a->unsettled >= P2PI_UNSETTLED_MAX)
        return P2PI_HANDSHAKE_DEFERRED;
    return can_pay(a, P2PI_HANDSHAKE_PRICE, now) ? P2PI_HANDSHAKE_GRANTED : P2PI_HANDSHAKE_IN_DEBT;
}

p2pi_handshake_decision
p2pi_budgets_handshake(p2pi_budgets *self, const char *key, uint64_t source, double now)
{
    pthread_mutex_lock(&self->lock);
    key_account *a = find_key(self, key);
    const p2pi_handshake_decision decision = decide(self, a, now);

    if (decision == P2PI_HANDSHAKE_GRANTED) {
        self->are_unsettled = true;
        self->strangers += a == NULL;
    }
    if (decision == P2PI_HANDSHAKE_GRANTED && a != NULL) {
        pay(a, P2PI_HANDSHAKE_PRICE, now);
        a->unsettled++;
        a->was_heard = true;
        a->source = source;
    }
    pthread_mutex_unlock(&self->lock);
    return decision;
}

/* The first message into debt passes. Otherwise a handshake could take the token that its one request needs. */
bool
p2pi_budgets_charge(p2pi_budgets *self, uint32_t rank, size_t len, double now)
{
    pthread_mutex_lock(&self->lock);
    key_account *a = find_rank(self, rank);
    const bool is_solvent = a != NULL && can_pay(a, 0, now);

    if (a != NULL)
        pay(a, 1 + (double)len / P2PI_BYTES_PER_TOKEN, now);
    pthread_mutex_unlock(&self->lock);
    return is_solvent;
}

void
p2pi_budgets_quarantine(p2pi_budgets *self, uint32_t rank, bool is_quarantined)
{
    pthread_mutex_lock(&self->lock);
    key_account *a = find_rank(self, rank);

    if (a != NULL)
        a->is_quarantined = is_quarantined;
    pthread_mutex_unlock(&self->lock);
}

/* ---- memory */

bool
p2pi_budgets_are_unsettled(p2pi_budgets *self)
{
    return self->are_unsettled;
}

void
p2pi_budgets_settle(p2pi_budgets *self)
{
    if (!self->are_unsettled)
        return;
    pthread_mutex_lock(&self->lock);
    for (size_t i = 0; i < self->count; i++)
        self->accounts[i].unsettled = 0;
    self->strangers = 0;
    self->messages = 0;
    self->are_unsettled = false;
    pthread_mutex_unlock(&self->lock);
}

/*
 * A member that never lets the queue run empty must not keep the others from connecting. A key that has delivered
 * nothing in a whole turn has no unread messages, so it is settled. Test: a_busy_key_does_not_lock_out_the_others.
 */
void
p2pi_budgets_note_message(p2pi_budgets *self, uint32_t rank)
{
    pthread_mutex_lock(&self->lock);
    key_account *sender = find_rank(self, rank);

    if (sender != NULL)
        sender->was_heard = true;
    self->messages = (self->messages + 1) % TURN;
    for (size_t i = 0; self->messages == 0 && i < self->count; i++) {
        if (!self->accounts[i].was_heard)
            self->accounts[i].unsettled = 0;
        self->accounts[i].was_heard = false;
    }
    pthread_mutex_unlock(&self->lock);
}

/* ---- addresses */

void
p2pi_budgets_expect(p2pi_budgets *self, uint32_t rank, uint64_t source)
{
    pthread_mutex_lock(&self->lock);
    key_account *a = find_rank(self, rank);

    if (a != NULL)
        a->listens_at = source;
    pthread_mutex_unlock(&self->lock);
}

bool
p2pi_budgets_knows(p2pi_budgets *self, uint64_t source)
{
    bool is_known = false;

    pthread_mutex_lock(&self->lock);
    for (size_t i = 0; !is_known && source != 0 && i < self->count; i++)
        is_known = self->accounts[i].listens_at == source || self->accounts[i].source == source;
    pthread_mutex_unlock(&self->lock);
    return is_known;
}
