/*
 * The end of a robust run, which has no checks. Each node watches its own model. The model is on a *plateau* in four cases:
 *
 *   - It rests: it has moved by at most 1e-4 units in the last 25 rounds, or only by rounding errors. The *unit* is one step
 *     along the own gradient, or the distance from the start if that is shorter. Neither depends on the origin of x.
 *   - It moves around a fixed mean. A span of rounds has 20 blocks. For each entry, the means of the two halves of the
 *     span differ by no more than the steps between the means of the blocks explain. The first span ends with round 1000,
 *     and the spans grow. The orbit must be small against the distance from the start, and have
 *     the same radius in both halves.
 *   - It drifts, but the own loss has stayed within 1 % of its gain for 1000 rounds. Slow convergence along a flat
 *     direction looks the same. So this counts only after a run without attackers must have converged.
 *   - On a graph that is not complete, it creeps: it moves by at most 0.05 units per round, and it has slowed down without a
 *     growth of the local gradient since the previous span. This is first known after round 2000.
 *
 * A node with such a model votes for the end, with an end count as in agreement/termination.h. It ignores the f lowest
 * counts of its neighbours, so f members can neither end the run nor prolong it. It also votes if f + 1 neighbours are
 * about to decide. The last round is a round number, so nodes that decide a little later still choose the same one.
 *
 * PROTOCOL.md: An end. Test: a_run_ends_only_if_an_honest_model_has_settled.
 */
#ifndef P2PI_PLATEAU_H
#define P2PI_PLATEAU_H

#include "core/node/common/node_state.h"

#include <stdbool.h>

typedef struct p2pi_plateau p2pi_plateau;

/** In a header, these counts are added to this number. Lower ones belong to requests to stop. */
enum { P2PI_PLATEAU_COUNTS = 1 << 20 };

/** The result is in the arena of the node. NULL: P2P_ENOMEM. */
p2pi_plateau *p2pi_plateau_new(const p2pi_node_state *node, size_t dim);

/** Note the end count in a vector of a neighbour. */
void p2pi_plateau_hear(p2pi_plateau *self, size_t i, uint32_t end_count);
/** Note the length of the own gradient and the step size, before the next functions of each round. */
void p2pi_plateau_note_gradient(p2pi_plateau *self, double length, double step);
/** Returns true if the node must call the next function before p2pi_plateau_round. rate: the step size times mu. */
bool p2pi_plateau_wants_gain(const p2pi_plateau *self, double rate);
/** gain: the own loss at the start, minus the present one. NaN: it is unknown. */
void p2pi_plateau_note_gain(p2pi_plateau *self, double gain, double convexity);
/** A round is complete. Returns the number of rounds of the run if the node decides on the end, else P2PI_NEVER. */
uint32_t p2pi_plateau_round(p2pi_plateau *self, p2p_view x);
/** The end count for the headers of the next round. */
uint32_t p2pi_plateau_count(const p2pi_plateau *self);

/** Returns true if the model of this node is on a plateau. The votes do not count. */
bool p2pi_plateau_is_reached(const p2pi_plateau *self);
/** The movement of the model in the last 25 measured rounds, in units. Returns false if there are none. */
bool p2pi_plateau_movement(const p2pi_plateau *self, double *out);

#endif
