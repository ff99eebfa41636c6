/*
 * Adaptive timeout for one neighbour. A round can take milliseconds or minutes, so a fixed timeout would either drop
 * slow neighbours or detect failures late.
 *
 * The estimate resembles TCP's retransmission timeout, but uses robust statistics. Each of the last P2PI_SILENCES
 * rounds contributes its longest silence, and the timeout is twice their median plus eight times their median
 * absolute deviation. If a neighbour times out and then rejoins, its timeout is doubled for the next P2PI_SILENCES
 * rounds.
 */
#ifndef P2PI_ADAPTIVE_TIMEOUT_H
#define P2PI_ADAPTIVE_TIMEOUT_H

#include <stddef.h>

enum { P2PI_SILENCES = 15 };

typedef struct {
    float silence[P2PI_SILENCES]; /* ring buffer: longest silence of each round, in seconds */
    unsigned count;               /* samples recorded so far */
    float longest;                /* longest silence in the current round */
    double backoff;               /* doubled timeout after a rejoin; 0: none */
    unsigned backoff_rounds;      /* rounds sampled since `backoff` was set */
} p2pi_adaptive_timeout;

/** Record that a message arrived after `silence` seconds. */
void p2pi_adaptive_timeout_received(p2pi_adaptive_timeout *self, double silence);

/** Store the sample of the round that has just ended. */
void p2pi_adaptive_timeout_round(p2pi_adaptive_timeout *self);

/** Back off because the neighbour exceeded a timeout of `seconds` and then rejoined. */
void p2pi_adaptive_timeout_returned(p2pi_adaptive_timeout *self, double seconds);

/** Returns the timeout in seconds, clamped to [minimum, maximum]. The minimum wins if the two conflict. */
double p2pi_adaptive_timeout_seconds(const p2pi_adaptive_timeout *self, double minimum, double maximum);

#endif
