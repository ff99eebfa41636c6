#include "core/node/byzantine/plateau.h"

#include "core/base/assertion.h"
#include "core/base/numeric/ascending.h"
#include "core/wire/header.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>

/* These numbers are tuned, unless a comment gives another origin. */

/* In rounds: the windows of the movement and of the gain, the spans, and the divisor of the last round. */
enum { WINDOW = 25, GAIN_WINDOW = 250, FIRST_SPAN = 500, LONGEST_SPAN = 4000, END_MULTIPLE = 50 };
enum { END_DIAMETERS = 4 };  /* that divisor is raised until it exceeds this number of diameters */
enum { BLOCKS = 20 };        /* of a span */
enum { STEADY_WINDOWS = 4 }; /* successive windows with a steady gain that make a plateau */
/* The limit of t^2 is T_SQUARED + T_SQUARED_PER_LOG log(dim). For one entry, this is three standard deviations. */
static const double T_SQUARED = 9, T_SQUARED_PER_LOG = 4;
/* Movement in a round, in units. It is about the ratio of the aggregate to the own gradient, far below any bias. */
static const double resting = 4e-6;
static const double rounding_errors = 64; /* that the model may collect in a window, each of one ulp */
static const double widest_orbit = 0.25;  /* as a part of the distance from the start */
static const double least_growth = 0.8,
                    largest_growth = 1.05; /* of the orbit, from one half of a span to the other */
static const double steady_gain = 0.01;    /* change of the gain that counts as none, as a share of its unit */
static const double time_constants = 3;    /* after these, gradient descent has left 0.25 % of f - f* */

static const double creeping = 0.05;  /* largest speed of a creeping model, in units per round */
static const double slowing = 0.98;   /* largest ratio of its speeds in successive spans */
static const double steepening = 1.2; /* largest growth of its local gradient from one span to the next */

/* One entry of the model. The sums of a span are relative to `base`, so that a large offset costs them no digits. */
typedef struct {
    double first;    /* its value when the node began to watch */
    double anchor;   /* its value at the beginning of the window */
    double base;     /* its value at the beginning of the span */
    double sum;      /* over the rounds of this block */
    double previous; /* mean of the previous block */
    double steps;    /* sum of the squared differences of successive blocks */
    double mean;     /* over the span */
    double shift;    /* mean of the second half of the span, minus that of the first half */
} entry_history;

struct p2pi_plateau {
    const p2pi_node_state *node;
    entry_history *entries;
    double *counts;       /* scratch: one for each neighbour */
    uint32_t watched;     /* successive rounds that the node has seen. A restart or a skip begins them again */
    uint32_t round;       /* the last of them */
    double farthest;      /* distance from the anchor in this window */
    double gradient;      /* length of the own gradient */
    double step;          /* the step size */
    double travelled;     /* the largest distance from the start, at the end of a window */
    double precision;     /* the movement in a window that rounding errors explain */
    double movement;      /* in the last window */
    bool has_movement;    /* a whole window was measured */
    bool rests;           /* the first kind of plateau in plateau.h */
    double squares[2];    /* the mean of |x - base|^2 in each half of the span */
    double gain;          /* at the beginning of the steady windows */
    uint32_t steady;      /* their number */
    bool has_fixed_mean;  /* the second kind, according to the last span */
    double speed;         /* distance per round in the last span; 0: no span was measured */
    double span_gradient; /* `gradient` at its end */
    bool creeps;          /* the fourth kind, according to the last span */
    uint32_t count;       /* the end count of this node; 0: no vote */
    uint32_t of[];        /* the last count of each neighbour */
};

p2pi_plateau *
p2pi_plateau_new(const p2pi_node_state *node, size_t dim)
{
    entry_history *entries = p2pi_arena_array(node->arena, dim, sizeof *entries);
    double *counts = p2pi_arena_array(node->arena, node->near.degree + 1, sizeof *counts);

    if (entries == NULL || counts == NULL)
        return NULL;
    return P2PI_COMPONENT(p2pi_plateau, node, .entries = entries, .counts = counts);
}

/* ---- the own model */

void
p2pi_plateau_note_gradient(p2pi_plateau *self, double length, double step)
{
    self->gradient = length;
    self->step = step;
}

/*
 * Returns the length with which movements are compared: one step along the own gradient, or the distance from the
 * start if that is shorter.
 *
 * |x| would not do, and neither would the distance alone. With labels near 1e6, both are as large as the intercept,
 * and hide the movement of the other entries. The gradient alone would not do either, because it can be huge at a
 * bound. Tests: tests/cli/cases/tolerate-shifted-labels, a_run_ends_only_if_an_honest_model_has_settled.
 */
static double
unit_of(const p2pi_plateau *self)
{
    return fmin(self->step * self->gradient, self->travelled);
}

/*
 * Returns the movement in these rounds that counts as rest. If all sites have equal data, their gradients vanish at
 * the solution, and so does the unit. The rounding errors are therefore a lower limit.
 * Test: a_run_ends_only_if_an_honest_model_has_settled.
 */
static double
resting_movement(const p2pi_plateau *self, uint32_t rounds)
{
    return fmax(resting * rounds * unit_of(self), self->precision);
}

/* Decide whether the model has rested in this window, and make x the anchor of the next one. */
static void
close_window(p2pi_plateau *self, p2p_view x)
{
    const double ulp = x.type == P2P_F32 ? FLT_EPSILON : DBL_EPSILON;
    double squares = 0;

    for (size_t k = 0; k < x.dim; k++) {
        entry_history *e = &self->entries[k];

        e->anchor = p2p_vec_get(x, k);
        squares += (e->anchor - e->first) * (e->anchor - e->first);
    }
    self->travelled = fmax(self->travelled, sqrt(squares));
    self->precision = rounding_errors * ulp * fmax(p2p_vec_norm2(x), self->travelled);
    if (self->watched > WINDOW) {
        self->movement = self->farthest;
        self->rests = self->movement <= resting_movement(self, WINDOW);
        self->has_movement = true;
    }
    self->farthest = 0;
}

/*
 * Measure how far the model is from the anchor. An orbit can return to its anchor just at the end of a window, so
 * each round counts.
 * Test: a_run_ends_only_if_an_honest_model_has_settled.
 */
static void
watch_window(p2pi_plateau *self, p2p_view x)
{
    double squares = 0;

    for (size_t k = 0; k < x.dim; k++) {
        const double step = p2p_vec_get(x, k) - self->entries[k].anchor;

        squares += step * step;
    }
    self->farthest = fmax(self->farthest, sqrt(squares));
    if (self->round % WINDOW == 0)
        close_window(self, x);
}

/*
 * Add the mean of a block to the sums that has_fixed_mean tests. The first half of the span counts negatively in the
 * shift.
 */
static void
close_block(p2pi_plateau *self, size_t dim, uint32_t block, uint32_t rounds)
{
    const double share = (block < BLOCKS / 2 ? -2.0 : 2.0) / BLOCKS;

    P2PI_ASSERT(block < BLOCKS && rounds > 0);
    for (entry_history *e = self->entries; e < self->entries + dim; e++) {
        const double mean = e->sum / rounds;

        e->steps = block == 0 ? 0 : e->steps + (mean - e->previous) * (mean - e->previous);
        e->shift = (block == 0 ? 0 : e->shift) + share * mean;
        e->mean = (block == 0 ? 0 : e->mean) + mean / BLOCKS;
        e->previous = mean;
        e->sum = 0;
    }
}

/*
 * Returns true if noise explains the shift of each entry between the two halves of the span. This is a t test. Half
 * of the mean squared difference of successive blocks estimates the variance of a block. The shift is a difference of
 * two means of BLOCKS / 2 blocks, so it has 4 / BLOCKS of this variance.
 *
 * A steady drift has t^2 = 1000. The limit grows with the dimension, so that noise rarely exceeds it in any entry.
 * Each entry has its own test, so noise in one entry cannot hide the drift of another one. Shifts that fail the test
 * are ignored if together they are small enough for a model at rest.
 * Test: a_run_ends_only_if_an_honest_model_has_settled.
 */
static bool
has_fixed_mean(const p2pi_plateau *self, size_t dim)
{
    const double limit = T_SQUARED + T_SQUARED_PER_LOG * log((double)dim);
    double unexplained = 0;

    for (const entry_history *e = self->entries; e < self->entries + dim; e++) {
        const double variance = e->steps / (2 * (BLOCKS - 1)) * 4 / BLOCKS;

        if (e->shift * e->shift > limit * variance)
            unexplained += e->shift * e->shift;
    }
    return sqrt(unexplained) <= resting_movement(self, FIRST_SPAN / 2);
}

/*
 * The t test takes any rotation for noise, even a spiral that still converges or diverges. So the radius around the
 * mean must be about equal in both halves of the span, and small against the distance from the start. A run may begin
 * at its solution, so one gradient step replaces that distance if it is longer.
 * Test: a_run_ends_only_if_an_honest_model_has_settled.
 */
static bool
has_steady_orbit(const p2pi_plateau *self, size_t dim)
{
    double before = self->squares[0], after = self->squares[1];
    double travelled = 0;

    for (const entry_history *e = self->entries; e < self->entries + dim; e++) {
        before -= e->mean * (e->mean - e->shift);
        after -= e->mean * (e->mean + e->shift);
        travelled += pow(e->base + e->mean - e->first, 2);
    }
    before = sqrt(fmax(before, 0));
    after = sqrt(fmax(after, 0));
    const double size = fmax(sqrt(travelled), self->step * self->gradient);

    if (after <= resting_movement(self, FIRST_SPAN / 2))
        return true;
    return after <= widest_orbit * size && after >= least_growth * before && after <= largest_growth * before;
}

/*
 * The method for sparse graphs has neither momentum nor a preconditioner, so a good model can creep along a flat
 * direction for many thousands of rounds. Accept this once the gradient that drives it is negligible against the local
 * gradient, which at that point reflects only the differences between the sites. The model must also be slowing down, as
 * gradient descent does, because a constant speed indicates a bias or a long way to go (tolerate-stops-too-early). A
 * diverging model could pass by inflating the local gradient, so that gradient must not be growing.
 *
 * The speed is that of a uniform motion with the same variance over the span, so oscillations count as movement too.
 * Test: a_sparse_graph_accepts_a_creeping_model.
 */
static void
judge_creep(p2pi_plateau *self, size_t dim, uint32_t span)
{
    const double previous = self->speed;
    double variance = (self->squares[0] + self->squares[1]) / 2;

    for (const entry_history *e = self->entries; e < self->entries + dim; e++)
        variance -= e->mean * e->mean;
    self->speed = sqrt(12 * fmax(variance, 0)) / span;
    self->creeps = self->speed <= creeping * unit_of(self) && self->speed < slowing * previous &&
                   self->gradient <= steepening * self->span_gradient;
    self->span_gradient = self->gradient;
}

/*
 * Add x to the sums of the span, and test for a fixed mean at its end. Each span is as long as the run before it, up
 * to a limit. `index` counts the rounds from 0.
 */
static void
watch_span(p2pi_plateau *self, p2p_view x, uint32_t index)
{
    uint32_t span = FIRST_SPAN, done;

    while (span < LONGEST_SPAN && 2 * span <= index)
        span *= 2;
    done = index % span + 1;
    if (done == 1)
        self->squares[0] = self->squares[1] = 0;
    for (size_t k = 0; k < x.dim; k++) {
        entry_history *e = &self->entries[k];

        if (done == 1)
            e->base = p2p_vec_get(x, k);
        const double offset = p2p_vec_get(x, k) - e->base;

        e->sum += offset;
        self->squares[2 * done > span] += 2 * offset * offset / span;
    }
    if (done % (span / BLOCKS) == 0)
        close_block(self, x.dim, done / (span / BLOCKS) - 1, span / BLOCKS);
    if (done != span || index < FIRST_SPAN || self->watched < span + span / BLOCKS)
        return;
    self->has_fixed_mean = has_fixed_mean(self, x.dim) && has_steady_orbit(self, x.dim);
    if (self->node->layout->figures.diameter > 1) /* the graph is not complete */
        judge_creep(self, x.dim, span);
}

bool
p2pi_plateau_wants_gain(const p2pi_plateau *self, double rate)
{
    return self->node->round % GAIN_WINDOW == 0 && self->node->round * rate >= time_constants;
}

/*
 * Changes of the gain are compared with the gain itself. But a distant start makes the gain huge, and any change
 * would look small. So the unit is at most |g|^2 / (2 mu), the most by which the own loss can still fall.
 * Test: a_run_ends_only_if_an_honest_model_has_settled.
 */
void
p2pi_plateau_note_gain(p2pi_plateau *self, double gain, double convexity)
{
    const double unit = fmin(gain, self->gradient * self->gradient / (2 * convexity));

    self->steady = fabs(gain - self->gain) < steady_gain * unit ? self->steady + 1 : 0;
    if (self->steady == 0)
        self->gain = gain;
}

bool
p2pi_plateau_is_reached(const p2pi_plateau *self)
{
    return self->rests || self->has_fixed_mean || self->steady >= STEADY_WINDOWS || self->creeps;
}

bool
p2pi_plateau_movement(const p2pi_plateau *self, double *out)
{
    if (self->has_movement)
        *out = self->movement / fmax(unit_of(self), self->precision);
    return self->has_movement;
}

/* ---- votes */

void
p2pi_plateau_hear(p2pi_plateau *self, size_t i, uint32_t end_count)
{
    self->of[i] = end_count > P2PI_PLATEAU_COUNTS ? end_count - P2PI_PLATEAU_COUNTS : 0;
}

uint32_t
p2pi_plateau_count(const p2pi_plateau *self)
{
    return self->count > 0 ? P2PI_PLATEAU_COUNTS + self->count : 0;
}

/*
 * Returns the end count of this node, as in agreement/termination.h, without the f lowest counts of its neighbours. A
 * node with at most f neighbours has no vote, because its aggregator no longer works. A node that is on no plateau
 * votes only if f + 1 neighbours are about to decide.
 */
static uint32_t
next_count(const p2pi_plateau *self, uint32_t reach)
{
    const size_t f = p2pi_max_faulty(self->node);
    size_t live = 0;

    for (size_t i = 0; i < self->node->near.degree; i++)
        if (p2pi_takes_part(self->node, i))
            self->counts[live++] = self->of[i];
    if (live <= f)
        return 0;
    qsort(self->counts, live, sizeof *self->counts, p2pi_ascending);
    if (!p2pi_plateau_is_reached(self) && self->counts[live - 1 - f] < reach)
        return 0;
    return 1 + (uint32_t)fmin(self->count, self->counts[f]);
}

uint32_t
p2pi_plateau_round(p2pi_plateau *self, p2p_view x)
{
    const uint32_t round = self->node->round;
    const uint32_t reach = (uint32_t)self->node->layout->figures.diameter;
    const uint32_t multiple = END_MULTIPLE * (1 + END_DIAMETERS * reach / END_MULTIPLE);

    self->watched = round == self->round + 1 ? self->watched + 1 : 1;
    self->round = round;
    for (size_t k = 0; k < x.dim && self->watched == 1; k++)
        self->entries[k].first = p2p_vec_get(x, k);
    watch_window(self, x);
    watch_span(self, x, round - 1);
    self->count = next_count(self, reach);
    return self->count > reach ? ((round + reach) / multiple + 1) * multiple : P2PI_NEVER;
}
