/* Sums the rises of the walks, and finds witnesses (walk_test.h). */
#include "core/judge/numerics/walk_test.h"

#include "core/base/cursor.h"
#include "core/preconditioner/curvature/precond_builder.h"

#include <math.h>
#include <stdlib.h>
#include <sys/param.h>

/* ---- constants, chosen empirically with the plateaus, saddles and wrong gradients of transformed_problems.py */

/* The steps of a walk grow by this factor. The first of a ladder repeats the last one before. */
enum { GROWTH = 8, LADDER_STEPS = 4 };
/* A walk on level ground ends at LEVEL_STEP_MAX, and one that still descends before a float overflows. */
static const double FIRST_STEP = 0x1p-12, LEVEL_STEP_MAX = 0x1p12, STEP_MAX = 0x1p100;
/* Directions of a fan. A large problem may need fewer gradients in all, and so gets a small fan. */
enum { RANDOM = 8, AXES = 16, FEW_AXES = 4 };
/* A change of f counts above this share of |f|, this multiple of the noise, and that of the accuracy of x. */
static const double VALUE_SHARE = 1e-6;
enum { NOISE_MARGIN = 10, ACCURACY_MARGIN = 10 };
/* Slopes have no |f| to compare with, and count above this share of the descent from x_0. */
static const double SLOPE_SHARE = 1e-4;
/* An abrupt rise is this many times that of a parabola, and follows level ground of at least this step. */
enum { ABRUPTNESS = 4 };
static const double PLATEAU_MIN = 0x1p-6;
/* A survey ends before f has changed by this share, because a steep curve would pass for noise. */
static const double SURVEY_SHARE = 0.1;
/* The cloud lies on a slope, and not in noise, if its second differences are smaller than its rises by this factor. */
enum { SMOOTHNESS = 32 };
/* An error of the gradient counts above this share of the effect of the curvature, which is never quite constant. */
static const double BEND_SHARE = 0x1p-4;
/* A witness is repeated at steps that are up to this share shorter. */
static const double CONFIRMED_SHARE = 0x1p-8;

/* ---- the sums */

size_t
p2pi_walk_random_directions(size_t dim)
{
    return dim <= P2PI_SMALL_DIM_MAX ? RANDOM : P2PI_SCREENED;
}

size_t
p2pi_walk_axes(size_t dim)
{
    return dim <= P2PI_SMALL_DIM_MAX ? MIN(dim, AXES) : FEW_AXES;
}

uint32_t
p2pi_walk_count(p2pi_walk_stage stage, size_t dim)
{
    if (stage == P2PI_WALK_FAN || stage == P2PI_WALK_LADDER)
        return (uint32_t)(2 * (p2pi_walk_random_directions(dim) + p2pi_walk_axes(dim)));
    return stage == P2PI_WALK_SCREEN ? 2 * P2PI_SCREENED : 1;
}

size_t
p2pi_walk_steps(p2pi_walk_stage stage)
{
    if (stage == P2PI_WALK_SECTION)
        return P2PI_SECTION_STEPS;
    return stage == P2PI_WALK_LADDER ? LADDER_STEPS : P2PI_WALK_STEPS;
}

static uint32_t
modulus_of(uint32_t focus)
{
    return focus > 1 ? 1U << (31 - __builtin_clz(focus)) : 1;
}

uint32_t
p2pi_walk_half(uint32_t focus, size_t j)
{
    return focus + (uint32_t)(j + 1) * modulus_of(focus);
}

bool
p2pi_walk_is_in_focus(uint32_t focus, size_t k, bool is_stuck)
{
    return ((2 * k + is_stuck) ^ focus) % modulus_of(focus) == 0;
}

size_t
p2pi_walk_sums_bytes(size_t dim, p2pi_walk_stage stage)
{
    return sizeof(p2pi_walk_sums) + p2pi_walk_count(stage, dim) * sizeof(p2pi_walk_rises);
}

bool
p2pi_walk_order_is_valid(p2pi_walk_order order, size_t dim)
{
    const uint32_t count = p2pi_walk_count(P2PI_WALK_FAN, dim);
    const uint32_t end = order.stage == P2PI_WALK_LADDER ? 1U << count / 2 : count;

    if (order.stage < P2PI_WALK_LADDER || order.stage > P2PI_WALK_SECTION)
        return order.stage < P2PI_WALK_LADDER;
    return order.walk < end && order.from > 0 && order.to >= order.from && isfinite(order.to);
}

void
p2pi_walk_sums_clear(p2pi_walk_sums *self, p2pi_walk_stage stage, size_t dim, uint32_t ground)
{
    *self = (p2pi_walk_sums){ .count = p2pi_walk_count(stage, dim), .ground = ground };
    for (size_t w = 0; w < self->count; w++)
        self->of[w] = (p2pi_walk_rises){ .length = p2pi_walk_steps(stage) };
}

void
p2pi_walk_sums_join_start(p2pi_walk_sums *self, uint32_t digest)
{
    if (self->start_digest != 0 && self->start_digest != digest)
        self->totals.start = NAN;
    self->start_digest = digest;
}

static size_t
put(uint8_t *out, size_t at, const void *bytes, size_t len)
{
    if (out != NULL)
        memcpy(out + at, bytes, len);
    return at + len;
}

size_t
p2pi_walk_sums_write(const p2pi_walk_sums *self, uint8_t *out)
{
    size_t at = put(out, 0, &self->start_digest, sizeof self->start_digest);

    at = put(out, at, &self->ground, sizeof self->ground);
    at = put(out, at, &self->totals, sizeof self->totals);
    for (size_t w = 0; w < self->count && !self->is_void; w++) {
        at = put(out, at, &(uint8_t){ (uint8_t)self->of[w].length }, 1);
        at = put(out, at, self->of[w].rise, self->of[w].length * sizeof(double));
    }
    return at;
}

/* Any number is valid, because one that is not finite ends its walk. */
bool
p2pi_walk_sums_add(p2pi_walk_sums *self, const uint8_t *bytes, size_t len)
{
    p2pi_reader in = p2pi_reader_of(bytes, len);

    p2pi_walk_sums_join_start(self, (uint32_t)p2pi_read_uint(&in, sizeof self->start_digest));
    in.failed |= p2pi_read_uint(&in, sizeof self->ground) != self->ground;
    self->totals.size += p2pi_read_double(&in);
    self->totals.start += p2pi_read_double(&in);
    for (size_t j = 0; j < P2PI_CLOUD_POINTS; j++)
        self->totals.cloud[j] += p2pi_read_double(&in);
    self->totals.slopes += p2pi_read_double(&in);
    for (size_t j = 0; j < P2PI_SCREENED; j++)
        self->totals.error[j] += p2pi_read_double(&in);
    for (size_t j = 0; j < P2PI_SCREENED; j++)
        self->totals.bend[j] += p2pi_read_double(&in);
    for (size_t w = 0; w < self->count && !in.failed; w++) {
        const uint64_t length = p2pi_read_uint(&in, 1);

        in.failed |= length > P2PI_SECTION_STEPS;
        for (size_t j = 0; j < length && !in.failed; j++)
            self->of[w].rise[j] += p2pi_read_double(&in);
        self->of[w].length = MIN(self->of[w].length, length);
    }
    const bool is_valid = !in.failed && p2pi_reader_left(&in) == 0;

    self->is_void |= !is_valid;
    return is_valid;
}

double
p2pi_walk_step(p2pi_walk_order order, size_t j)
{
    double step = order.stage == P2PI_WALK_LADDER ? order.from : FIRST_STEP;

    if (order.stage == P2PI_WALK_SECTION)
        return order.from + (order.to - order.from) * (double)j / (P2PI_SECTION_STEPS - 1);
    for (size_t i = 1; i <= j; i++)
        step *= GROWTH;
    return step;
}

/* ---- the judgement. gossip-lbfgs needs the same bits at all nodes, so this uses only + - * / */

double
p2pi_walk_rounding(const p2pi_walk_sums *self, p2p_dtype type)
{
    return NOISE_MARGIN * p2p_dtype_epsilon(type) * self->totals.size;
}

/* A gradient that omits a penalty leaves a steep slope along the cloud. Test: test_a_slope_is_not_taken_for_noise. */
double
p2pi_walk_noise(const p2pi_walk_sums *self, p2p_dtype type)
{
    const double *cloud = self->totals.cloud;
    double largest = fmax(fabs(cloud[0]), 0), bend = 0;

    for (size_t j = 1; j < P2PI_CLOUD_POINTS; j++) {
        const double second = fabs(cloud[j] - 2 * cloud[j - 1] + (j > 1 ? cloud[j - 2] : 0));

        largest = fmax(largest, fabs(cloud[j]));
        bend = fmax(bend, isnan(second) ? INFINITY : second);
    }
    return NOISE_MARGIN * fmax(p2p_dtype_epsilon(type) * self->totals.size, fmin(largest, SMOOTHNESS * bend));
}

/* Test: test_a_check_and_its_probes_see_the_same_noise. */
double
p2pi_walk_quantum(const p2pi_walk_sums *self, p2p_dtype type)
{
    const double rounding = p2pi_walk_rounding(self, type);
    double least = INFINITY;

    if (self->totals.slopes > 0 || p2pi_walk_noise(self, type) > rounding)
        return 0;
    for (size_t w = 0; w < self->count; w++)
        for (size_t j = 0; j < self->of[w].length; j++)
            if (fabs(self->of[w].rise[j]) > rounding)
                least = fmin(least, fabs(self->of[w].rise[j]));
    return isfinite(least) ? NOISE_MARGIN * least : 0;
}

/*
 * An error of x within the tolerance is no fault. It raises f by its square, relative to the descent from x_0 or to
 * the size of x. A given tolerance may refer to a gradient, which bounds the error only weakly, or to f itself.
 */
double
p2pi_walk_margin(const p2pi_walk_sums *self, const p2p_problem *problem, double tolerance, double size)
{
    const p2pi_walk_totals *t = &self->totals;
    const double error = ACCURACY_MARGIN * p2pi_newton_goal(problem), given = tolerance > 0 ? tolerance : 0;
    const double descent = isfinite(t->start) ? fabs(t->start) : 0;

    return fmax(VALUE_SHARE, given) * t->size + fmax(t->slopes > 0 ? SLOPE_SHARE : 0, given) * descent +
           fmax(error * error, given * given) * fmax(descent, size * size) + p2pi_walk_noise(self, problem->type);
}

/* Neither a loose tolerance nor a large constant in f may turn the rim of a basin into level ground. */
double
p2pi_walk_level(const p2pi_walk_sums *self, p2p_dtype type)
{
    const p2pi_walk_totals *t = &self->totals;
    const double descent = isfinite(t->start) ? fabs(t->start) : 0;

    return (t->slopes > 0 ? SLOPE_SHARE : VALUE_SHARE) * descent + p2pi_walk_noise(self, type);
}

static bool
is_abrupt(double from, double to, double level, double rise)
{
    return from >= PLATEAU_MIN && !(rise <= ABRUPTNESS * fabs(level) * (to / from) * (to / from));
}

/*
 * An entry in tiny units needs a long walk. Unlike one without effect, it has a slope, or a fall that grows from step
 * to step. Test: test_a_small_residual_in_a_ball_hides_no_entry.
 */
static p2pi_walk_course
course_at_end(const p2pi_walk_rises *w, p2pi_walk_order order, p2pi_walk_limits limits)
{
    const size_t last = w->length - 1;
    const double step = p2pi_walk_step(order, last);
    const bool descends = w->rise[last] < fmin(2 * w->rise[last - 1], -limits.rounding);
    const bool has_effect = descends || -limits.slope * STEP_MAX > limits.margin;
    const bool lasts = order.stage != P2PI_WALK_SECTION && step < (has_effect ? STEP_MAX : LEVEL_STEP_MAX);

    return (
        p2pi_walk_course){ .course = lasts ? P2PI_WALK_LASTS : P2PI_WALK_RISES, .from = step, .descends = descends };
}

/*
 * A rise is no rim if it is negligible beside the fall behind it, as that of a penalty on a stair of a rounded loss.
 * Test: test_a_penalty_does_not_hide_a_rounded_loss.
 */
static double
level_before(double level, double gain)
{
    return level + VALUE_SHARE * gain;
}

static double
deepest_fall(const p2pi_walk_rises *w)
{
    double fall = 0;

    for (size_t j = 0; j < w->length && isfinite(w->rise[j]); j++)
        fall = fmax(fall, -w->rise[j]);
    return fall;
}

p2pi_walk_course
p2pi_walk_course_of(const p2pi_walk_sums *self, p2pi_walk_order order, uint32_t walk, p2pi_walk_limits limits)
{
    const p2pi_walk_rises *w = &self->of[walk];
    p2pi_walk_course c = { .course = P2PI_WALK_RISES };
    const double level = level_before(limits.level, deepest_fall(w));
    size_t j = 0;

    for (; j < w->length && w->rise[j] <= level - c.gain && isfinite(w->rise[j]); j++)
        if (-w->rise[j] > c.gain) {
            c.gain = -w->rise[j];
            c.to = p2pi_walk_step(order, j);
        }
    if (c.gain > limits.margin)
        c.course = P2PI_WALK_FALLS;
    else if (j == p2pi_walk_steps(order.stage))
        c = course_at_end(w, order, limits);
    else if (j > 0 && j < w->length &&
             is_abrupt(p2pi_walk_step(order, j - 1), p2pi_walk_step(order, j), w->rise[j - 1], w->rise[j]))
        c = (p2pi_walk_course){ .course = P2PI_WALK_BREAKS,
                                .from = p2pi_walk_step(order, j - 1),
                                .to = p2pi_walk_step(order, j) };
    return c;
}

p2pi_walk_order
p2pi_walk_continuation(uint32_t directions, double step)
{
    p2pi_walk_order order = { .stage = P2PI_WALK_LADDER, .walk = directions, .from = step };

    order.to = p2pi_walk_step(order, LADDER_STEPS - 1);
    return order;
}

/* An offset makes the first step long beside the basin of a minimum. Test: test_a_walk_stays_in_a_narrow_basin. */
p2pi_walk_order
p2pi_walk_approach(uint32_t walk)
{
    return p2pi_walk_continuation(1U << walk / 2, FIRST_STEP / (GROWTH * GROWTH * GROWTH * GROWTH));
}

bool
p2pi_walk_has_rim(const p2pi_walk_sums *self, uint32_t walk, double level, double gain)
{
    const p2pi_walk_rises *w = &self->of[walk];

    for (size_t j = 0; j < w->length && w->rise[j] >= -level; j++)
        if (w->rise[j] > level_before(level, gain))
            return true;
    return false;
}

/* An entry has about 1 / entries of the curvature of its direction. Test: test_a_penalty_hides_no_wrong_entry. */
uint32_t
p2pi_walk_next_focus(const p2pi_walk_sums *self, uint32_t focus, size_t dim, double noise, double margin)
{
    const double entries = (double)dim / modulus_of(focus);
    uint32_t next = 0;
    double largest = noise;

    for (size_t j = 0; j < P2PI_SCREENED && entries > 1; j++) {
        const double error = fabs(self->totals.error[j]), bend = fabs(self->totals.bend[j]);
        const bool is_complete = MIN(self->of[2 * j].length, self->of[2 * j + 1].length) > 1;

        if (is_complete && error > fmax(largest, BEND_SHARE * bend) && entries * error * error > 8 * bend * margin) {
            largest = error;
            next = focus > 0 ? p2pi_walk_half(focus, j) : 1;
        }
    }
    return next < 1U << (32 - P2PI_WALK_STAGE_BITS) ? next : 0;
}

/* The first step is too short to show a low curvature, so the second decides. */
double
p2pi_walk_curvature(const p2pi_walk_sums *self, uint32_t walk)
{
    const p2pi_walk_rises *there = &self->of[walk], *back = &self->of[walk ^ 1];
    const double step = p2pi_walk_step((p2pi_walk_order){ 0 }, 1), bend = there->rise[1] + back->rise[1];

    return MIN(there->length, back->length) > 1 && isfinite(bend) ? bend / (step * step) : INFINITY;
}

uint32_t
p2pi_walk_flattest(const p2pi_walk_sums *self, size_t dim)
{
    uint32_t flattest = 0;

    for (uint32_t k = 2; k < MIN(self->count, 2 * p2pi_walk_random_directions(dim)); k += 2)
        if (p2pi_walk_curvature(self, k) < p2pi_walk_curvature(self, flattest))
            flattest = k;
    return flattest + (self->of[flattest + 1].rise[1] < self->of[flattest].rise[1]);
}

p2pi_walk_order
p2pi_walk_survey(const p2pi_walk_sums *self)
{
    const p2pi_walk_rises *w = &self->of[0];
    size_t last = 0;

    while (last + 1 < w->length && fabs(w->rise[last + 1]) <= SURVEY_SHARE * self->totals.size)
        last++;
    const double to = p2pi_walk_step((p2pi_walk_order){ 0 }, last);

    return (p2pi_walk_order){ .stage = P2PI_WALK_SECTION, .from = to / P2PI_SECTION_STEPS, .to = to };
}

static int
compare_doubles(const void *a, const void *b)
{
    return (*(const double *)a > *(const double *)b) - (*(const double *)a < *(const double *)b);
}

/*
 * High differences remove a smooth function and leave its noise, and their median ignores a single cliff.
 * Source: More, Wild, SIAM J. Sci. Comput. 33(3), 2011.
 */
double
p2pi_walk_roughness(const p2pi_walk_sums *self)
{
    enum { ORDER = 6, COUNT = P2PI_SECTION_STEPS - ORDER, MEDIAN_PER_DEVIATION = 20 };
    double d[P2PI_SECTION_STEPS];

    memcpy(d, self->of[0].rise, sizeof d);
    for (size_t order = 1; order <= ORDER; order++)
        for (size_t j = 0; j + order < P2PI_SECTION_STEPS; j++)
            d[j] = d[j + 1] - d[j];
    for (size_t j = 0; j < COUNT; j++)
        d[j] = isfinite(d[j]) ? fabs(d[j]) : 0;
    qsort(d, COUNT, sizeof *d, compare_doubles);
    return NOISE_MARGIN * d[COUNT / 2] / MEDIAN_PER_DEVIATION;
}

p2pi_walk_order
p2pi_walk_confirmation(uint32_t walk, double step)
{
    return (p2pi_walk_order){
        .stage = P2PI_WALK_SECTION, .walk = walk, .from = step * (1 - CONFIRMED_SHARE), .to = step
    };
}

/* All points must be lower, by more than they differ from each other. */
bool
p2pi_walk_confirms(const p2pi_walk_sums *self, double margin)
{
    double highest = -INFINITY, lowest = INFINITY;

    for (size_t j = 0; j < P2PI_SECTION_STEPS; j++) {
        if (j >= self->of[0].length || !isfinite(self->of[0].rise[j]))
            return false;
        highest = fmax(highest, self->of[0].rise[j]);
        lowest = fmin(lowest, self->of[0].rise[j]);
    }
    return highest + (highest - lowest) < -margin;
}
