/*
 * Detects a key that runs two sessions at once, to sign different digests without a proof (signed_digests.h).
 *
 * A node that receives a signed digest of another session of its own key signs a denial: "that session began before
 * this one". This is true after a restart, and for any recording. Two sessions that deny each other have run at the
 * same time.
 *
 * All nodes forward denials, and one signed digest of each unexpected session. The neighbours of the signer demand
 * its denial.
 */
#ifndef P2PI_DOUBLE_SESSIONS_H
#define P2PI_DOUBLE_SESSIONS_H

#include "wire/signed_digest.h"

enum { P2PI_DOUBLE_SESSIONS_MAX = 24 };

/** The records of one signer: its unexpected signed digests, and its denials. Set all bytes to 0 first. */
typedef struct {
    struct p2pi_other_session {
        p2pi_signed_digest record;
        double stored_at;
        uint32_t denier; /* session that has denied the session of this record; 0: none */
        unsigned char forwarded, demands;
    } of[P2PI_DOUBLE_SESSIONS_MAX];
    size_t count;
    uint32_t demanded_of; /* session of which this node demands denials; 0: the signer is no neighbour */
} p2pi_double_sessions;

/** Forget old records. Returns 1 if this one is new and useful. direct: the signer itself has sent it. */
int p2pi_double_sessions_want(p2pi_double_sessions *self, const p2pi_signed_digest *record, int direct, double now);
/** Add a record with a valid signature. Returns a stored one that contradicts it, or NULL. */
const p2pi_signed_digest *p2pi_double_sessions_add(p2pi_double_sessions *self, const p2pi_signed_digest *record,
                                                   double now);
/** Copy at most `capacity` records that must be forwarded, and return their number. last: mark them as forwarded. */
size_t p2pi_double_sessions_collect(p2pi_double_sessions *self, p2pi_signed_digest *out, size_t capacity, int last);
/** In each round of a neighbour: repeat the records that its session has to deny. Returns 0 if a denial is overdue. */
int p2pi_double_sessions_demand(p2pi_double_sessions *self, uint32_t session);

#endif
