/*
 * An inexact run has no checks, so it may end on its way to the solution. Each node therefore watches its own iterate
 * in the second half of the run. There are two tests:
 *
 *   - Travel. The distance from the start has grown in each round, and has doubled. Noise would also shorten it. This
 *     test is lenient, because a good model may drift for ever.
 *   - Drift against noise, for a noisy game. The half is cut into blocks. For some entry, the mean move in a block is far
 *     above its standard error. At the noise floor, the moves cancel. A run that slows down on its way fails only this test.
 *
 * A game watches each entry alone, because the noise of other entries would hide its drift. The test of travel adds up
 * the entries anyway. So a minimisation watches sums of groups of entries, and its memory does not grow with the model.
 */
#ifndef P2PI_DRIFT_H
#define P2PI_DRIFT_H

#include "core/node/common/node_state.h"

#include <stdbool.h>

typedef struct p2pi_drift p2pi_drift;

/** The result is in the arena. NULL: P2P_ENOMEM. */
p2pi_drift *p2pi_drift_new(p2pi_arena *arena, size_t dim, bool is_game);
/** The state for a checkpoint. Without it, a finished run that resumes would pass both tests. */
void *p2pi_drift_memory(p2pi_drift *self, size_t *bytes);
/** Take the iterate after this number of complete rounds. limit: the rounds of the run. */
void p2pi_drift_note(p2pi_drift *self, p2p_view x, uint32_t round, uint32_t limit);

/** The two tests. A run that is too short for a test counts as moving, unless its limit has changed or it has ended early. */
bool p2pi_drift_travels(const p2pi_drift *self);
bool p2pi_drift_exceeds_noise(const p2pi_drift *self);

#endif
