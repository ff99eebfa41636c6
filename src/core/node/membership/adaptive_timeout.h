/*
 * A round may take milliseconds or minutes. A fixed timeout would drop slow neighbours, or notice a failure late.
 *
 * Adaptive timeout of one neighbour. It uses the longest silence of each recent round: twice their median plus eight
 * times their median absolute deviation. If a neighbour exceeds its timeout and rejoins, the timeout is doubled for
 * the next P2PI_SILENCES rounds.
 */
#ifndef P2PI_ADAPTIVE_TIMEOUT_H
#define P2PI_ADAPTIVE_TIMEOUT_H

#include <stddef.h>

enum { P2PI_SILENCES = 15 };

typedef struct {
    float silence[P2PI_SILENCES]; /* seconds, in a ring; the latest is at count - 1 */
    unsigned count;
    float longest;           /* of the current round so far */
    double backoff;          /* doubled timeout after a rejoin; 0: none */
    unsigned backoff_rounds; /* rounds since then */
} p2pi_adaptive_timeout;

/** A message has arrived after this many seconds of silence. */
void p2pi_adaptive_timeout_received(p2pi_adaptive_timeout *self, double silence);

/** A round is over. */
void p2pi_adaptive_timeout_round(p2pi_adaptive_timeout *self);

/** The neighbour has exceeded a timeout of `seconds`, and has rejoined. */
void p2pi_adaptive_timeout_returned(p2pi_adaptive_timeout *self, double seconds);

/** The timeout in seconds, from `minimum` to `maximum`. */
double p2pi_adaptive_timeout_seconds(const p2pi_adaptive_timeout *self, double minimum, double maximum);

#endif
