/* Plans the measurements of curvature (sketch_schedule.h). The constants were chosen with bench/wan and smooth.py. */
#include "core/lbfgs/sketch_schedule.h"

#include <math.h>
#include <sys/param.h>

/* Of the first sketch of a built-in problem. It is cheap, and on many tables the only one. */
enum { FIRST_RANK = 12 };
/* The latency and the headers of a trip are worth a message of this size. A measured price would not be repeatable. */
enum { TRIP_BYTES = 400 };
/* A run whose gain falls by this factor in a trip ends soon, and needs no sketch. */
enum { FAST_FALL = 6 };
/* The first trips in which a built-in problem may get another sketch, and a user's one a diagonal or a Hessian. */
enum { SKETCH_TRIP_MIN = 3, DIAGONAL_TRIP_MIN = 8, HESSIAN_TRIP_MIN = 12 };
/* Each further one must wait until the number of trips has grown by this factor. */
static const double SKETCH_GROWTH = 1.6, DIAGONAL_GROWTH = 3, HESSIAN_GROWTH = 2;
/* A diagonal discards the Hessian, which first gets this much time to work. */
static const double HESSIAN_LIFE = 1.5;
/* A user's problem is slow if it gains fewer bits per trip. After so many bits, a measurement no longer pays. */
static const double SLOW_BITS = 0.75, DIAGONAL_BITS_MAX = 13, HESSIAN_ERROR_MIN = 1e-5;

p2pi_trip_plan
p2pi_schedule_first_trip(const p2pi_shared_model *model, uint32_t last_rank, size_t rank_max)
{
    if (!p2pi_problem_is_built_in(model->problem))
        return (p2pi_trip_plan){ .kind = P2PI_TRIP_CURVATURE };
    return (p2pi_trip_plan){ .kind = P2PI_TRIP_SKETCH, .rank = (uint32_t)MIN(MAX(last_rank, FIRST_RANK), rank_max) };
}

void
p2pi_schedule_note_trip(p2pi_sketch_schedule *self, const p2pi_shared_model *model, p2pi_trip_plan plan,
                        const p2pi_trip_numbers *sums)
{
    self->trips += !model->head->stays;
    self->credit += TRIP_BYTES + sums->plain_bytes;
    if (plan.kind == P2PI_TRIP_DIAGONAL && sums->status == P2PI_HAS_TERMS)
        self->measured = self->trips;
    if (plan.kind != P2PI_TRIP_SKETCH)
        return;
    self->sketched = self->trips;
    self->sketch_bytes = sums->measured_bytes;
    self->credit = 0;
}

/* The units of a user's variables are measured once the run has proved slow, and then at growing intervals. */
static bool
needs_diagonal(const p2pi_sketch_schedule *self, const p2pi_shared_model *model)
{
    const p2pi_model_head *h = model->head;
    const double trips = (double)self->trips;
    const bool is_slow = h->error > ldexp(h->size, -(int)fmin(SLOW_BITS * trips, DIAGONAL_BITS_MAX));
    const bool has_new_sketch = model->inverse.head->has_sketch && trips < HESSIAN_LIFE * (double)self->sketched;

    return is_slow && !has_new_sketch && trips >= fmax(DIAGONAL_TRIP_MIN, DIAGONAL_GROWTH * (double)self->measured);
}

/* A user's gradients are the main cost, so only a whole Hessian pays, for as many as the trips since the last one. */
static bool
needs_hessian(const p2pi_sketch_schedule *self, const p2pi_shared_model *model, size_t rank_max)
{
    const p2pi_model_head *h = model->head;
    const bool is_paid = rank_max == model->b.dim && self->trips - self->sketched >= model->b.dim;

    return is_paid && h->error > HESSIAN_ERROR_MIN * h->size &&
           (double)self->trips >= fmax(HESSIAN_TRIP_MIN, HESSIAN_GROWTH * (double)self->sketched);
}

static bool
needs_sketch(const p2pi_sketch_schedule *self)
{
    return self->credit >= self->sketch_bytes &&
           (double)self->trips >= fmax(SKETCH_TRIP_MIN, SKETCH_GROWTH * (double)self->sketched);
}

p2pi_trip_plan
p2pi_schedule_next_trip(const p2pi_sketch_schedule *self, const p2pi_shared_model *model, size_t rank_max)
{
    const p2pi_model_head *h = model->head;
    const bool is_built_in = p2pi_problem_is_built_in(model->problem);

    if (!h->stays && !is_built_in && needs_diagonal(self, model))
        return (p2pi_trip_plan){ .kind = P2PI_TRIP_DIAGONAL };
    if (h->stays || h->gain < h->earlier_gain / FAST_FALL)
        return (p2pi_trip_plan){ .kind = P2PI_TRIP_PLAIN };
    if (is_built_in ? needs_sketch(self) : needs_hessian(self, model, rank_max))
        return (p2pi_trip_plan){ .kind = P2PI_TRIP_SKETCH, .rank = (uint32_t)rank_max };
    return (p2pi_trip_plan){ .kind = P2PI_TRIP_PLAIN };
}
