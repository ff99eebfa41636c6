/* The results of the sums of a run (sums.h). A node that starts again gets them from its neighbours. */
#ifndef P2PI_SUM_HISTORY_H
#define P2PI_SUM_HISTORY_H

#include "collective/pair_masks.h"

/** The oldest results are freed if all together have more bytes. */
enum { P2PI_HISTORY_BYTES = 256 << 20 };

typedef struct {
    double *sums;
    size_t count;
} p2pi_sum_result;

/** Zero it first. */
typedef struct {
    uint32_t number;          /* of results so far */
    uint32_t oldest;          /* number of the first one that is stored */
    p2pi_bytes32 hash;        /* of all results */
    p2pi_sum_result *results; /* from the oldest one on */
    size_t capacity, bytes;
} p2pi_sum_history;

void p2pi_sum_history_clear(p2pi_sum_history *self);
/** Append a result, whose sums are from malloc. They belong to the history, unless it returns P2P_ENOMEM. */
p2p_status p2pi_sum_history_add(p2pi_sum_history *self, p2pi_sum_result result);
/** The result with this number, or NULL. */
const p2pi_sum_result *p2pi_sum_history_get(const p2pi_sum_history *self, uint32_t number);

#endif
