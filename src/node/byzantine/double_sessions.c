#include "node/byzantine/double_sessions.h"

enum {
    LIFETIME = 60, /* seconds for which a forwarded seal is stored. This limits the rate of denials */
    SESSIONS = 8,  /* the other places are reserved for denials */
    DEMANDS = 8    /* until a denial is overdue */
};

typedef struct p2pi_rival rival;

/* A signer can invent sessions, so only the denial of the session that sends the vectors counts. */
static int
answers(const p2pi_double_sessions *self, const rival *r, const p2pi_signed_digest *seal)
{
    const uint32_t denied = p2pi_signed_digest_denied(seal);

    return denied != 0 && denied == r->seal.session && seal->session == self->asked && r->denier != self->asked;
}

/* A seal stays while its denial is demanded, however slow the rounds are. */
int
p2pi_double_sessions_want(p2pi_double_sessions *self, const p2pi_signed_digest *seal, int direct, double now)
{
    const uint32_t denied = p2pi_signed_digest_denied(seal);
    int known = 0;

    for (const rival *r = self->of; r < self->of + self->count; r++) {
        if (answers(self, r, seal) || (denied != 0 && p2pi_signed_digests_contradict(&r->seal, seal)))
            return 1;
        known |= r->seal.session == seal->session && p2pi_signed_digest_denied(&r->seal) == denied;
    }
    for (size_t i = self->count; !known && self->count >= SESSIONS && i-- > 0;)
        if (self->of[i].forwarded && self->of[i].demands == 0 && now - self->of[i].stored_at > LIFETIME)
            self->of[i] = self->of[--self->count];
    return !known && !direct && self->count < (denied != 0 ? P2PI_DOUBLE_SESSIONS_MAX : SESSIONS);
}

const p2pi_signed_digest *
p2pi_double_sessions_add(p2pi_double_sessions *self, const p2pi_signed_digest *seal, double now)
{
    const uint32_t denied = p2pi_signed_digest_denied(seal);
    int known = 0;

    for (rival *r = self->of; r < self->of + self->count; r++) {
        if (p2pi_signed_digests_contradict(&r->seal, seal))
            return &r->seal;
        if (answers(self, r, seal)) {
            r->denier = seal->session;
            r->demands = 0;
        }
        known |= r->seal.session == seal->session && p2pi_signed_digest_denied(&r->seal) == denied;
    }
    if (!known && self->count < P2PI_DOUBLE_SESSIONS_MAX)
        self->of[self->count++] = (rival){ .seal = *seal, .stored_at = now };
    return NULL;
}

size_t
p2pi_double_sessions_collect(p2pi_double_sessions *self, p2pi_signed_digest *out, size_t capacity, int last)
{
    size_t count = 0;

    for (rival *r = self->of; r < self->of + self->count && count < capacity; r++)
        if (!r->forwarded) {
            out[count++] = r->seal;
            r->forwarded = last != 0;
        }
    return count;
}

int
p2pi_double_sessions_demand(p2pi_double_sessions *self, uint32_t session)
{
    self->asked = session;
    for (rival *r = self->of; r < self->of + self->count; r++) {
        if (!r->forwarded || r->seal.session == session || r->denier == session)
            continue;
        r->forwarded = 0;
        if ((r->demands = (r->demands + 1) % DEMANDS) == 0)
            return 0;
    }
    return 1;
}
