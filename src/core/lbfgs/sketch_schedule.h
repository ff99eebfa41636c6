/*
 * Decides in which trips gossip-lbfgs measures curvature. As in the ski rental problem, a measurement is due once the
 * slow trips before it have cost as much as it will. The decision depends only on the shared model and on the lengths
 * of the messages, so all nodes take the same.
 */
#ifndef P2PI_SKETCH_SCHEDULE_H
#define P2PI_SKETCH_SCHEDULE_H

#include "core/lbfgs/shared_model.h"
#include "core/lbfgs/trip_terms.h"

/** All zeros at a restart of the model. */
typedef struct {
    uint64_t trips;              /* without those that only refine the gradient at b, as after a warm start */
    uint64_t sketched, measured; /* those of the last Nystrom sketch and of the last diagonal */
    double credit, sketch_bytes; /* bytes that the next sketch may take, and those of the last */
} p2pi_sketch_schedule;

/** Returns the plan of the first trip. A run that has come far needs the sketch of `last_rank` that it had. */
p2pi_trip_plan p2pi_schedule_first_trip(const p2pi_shared_model *model, uint32_t last_rank, size_t rank_max);
/** Record a trip that the model has taken. */
void p2pi_schedule_note_trip(p2pi_sketch_schedule *self, const p2pi_shared_model *model, p2pi_trip_plan plan,
                             const p2pi_trip_numbers *sums);
p2pi_trip_plan p2pi_schedule_next_trip(const p2pi_sketch_schedule *self, const p2pi_shared_model *model,
                                       size_t rank_max);

#endif
