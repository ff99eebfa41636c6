#include "node/byzantine/double_sessions.h"

enum {
    LIFETIME = 60, /* seconds for which a forwarded signed digest is stored. This limits the rate of denials */
    SESSIONS = 8,  /* the other places are reserved for denials */
    DEMANDS = 8    /* until a denial is overdue */
};

typedef struct p2pi_other_session other_session;

/* A signer can invent sessions, so only the denial of the session that sends the vectors counts. */
static int
is_its_denial(const p2pi_double_sessions *self, const other_session *r, const p2pi_signed_digest *record)
{
    const uint32_t denied = p2pi_signed_digest_denied(record);

    return denied != 0 && denied == r->record.session && record->session == self->demanded_of &&
           r->denier != self->demanded_of;
}

/* A signed digest stays while its denial is demanded, however slow the rounds are. */
int
p2pi_double_sessions_want(p2pi_double_sessions *self, const p2pi_signed_digest *record, int direct, double now)
{
    const uint32_t denied = p2pi_signed_digest_denied(record);
    int known = 0;

    for (const other_session *r = self->of; r < self->of + self->count; r++) {
        if (is_its_denial(self, r, record) || (denied != 0 && p2pi_signed_digests_contradict(&r->record, record)))
            return 1;
        known |= r->record.session == record->session && p2pi_signed_digest_denied(&r->record) == denied;
    }
    for (size_t i = self->count; !known && self->count >= SESSIONS && i-- > 0;)
        if (self->of[i].forwarded && self->of[i].demands == 0 && now - self->of[i].stored_at > LIFETIME)
            self->of[i] = self->of[--self->count];
    return !known && !direct && self->count < (denied != 0 ? P2PI_DOUBLE_SESSIONS_MAX : SESSIONS);
}

const p2pi_signed_digest *
p2pi_double_sessions_add(p2pi_double_sessions *self, const p2pi_signed_digest *record, double now)
{
    const uint32_t denied = p2pi_signed_digest_denied(record);
    int known = 0;

    for (other_session *r = self->of; r < self->of + self->count; r++) {
        if (p2pi_signed_digests_contradict(&r->record, record))
            return &r->record;
        if (is_its_denial(self, r, record)) {
            r->denier = record->session;
            r->demands = 0;
        }
        known |= r->record.session == record->session && p2pi_signed_digest_denied(&r->record) == denied;
    }
    if (!known && self->count < P2PI_DOUBLE_SESSIONS_MAX)
        self->of[self->count++] = (other_session){ .record = *record, .stored_at = now };
    return NULL;
}

size_t
p2pi_double_sessions_collect(p2pi_double_sessions *self, p2pi_signed_digest *out, size_t capacity, int last)
{
    size_t count = 0;

    for (other_session *r = self->of; r < self->of + self->count && count < capacity; r++)
        if (!r->forwarded) {
            out[count++] = r->record;
            r->forwarded = last != 0;
        }
    return count;
}

int
p2pi_double_sessions_demand(p2pi_double_sessions *self, uint32_t session)
{
    self->demanded_of = session;
    for (other_session *r = self->of; r < self->of + self->count; r++) {
        if (!r->forwarded || r->record.session == session || r->denier == session)
            continue;
        r->forwarded = 0;
        if ((r->demands = (r->demands + 1) % DEMANDS) == 0)
            return 0;
    }
    return 1;
}
