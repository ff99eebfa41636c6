/*
 * Tunes one contestant by coordinate search on a logarithmic scale: each proposal changes one parameter of the best
 * candidate so far. A *probe* is a candidate that has been tried, together with its result.
 */
#include "compare/grid_search.h"

#include "core/base/decimal.h"
#include "core/base/grow.h"

#include <math.h>

#define RATIO 3.0   /* between neighbours, if a grid has only one value */
#define FINEST 0.02 /* logarithmic distance below which a gap is not divided */

/* ---- results */

static bool
has_failed(const p2pi_probe *probe)
{
    return probe->misses > 0 || probe->shortfall == INFINITY;
}

static bool
has_lower_value(const p2pi_setting *a, const p2pi_setting *b)
{
    for (size_t g = 0; g < P2PI_GRIDS; g++)
        if (a->of[g] != b->of[g])
            return a->of[g] < b->of[g];
    return false;
}

/* If all settings diverge, the search moves to lower values, because most parameters are step sizes. */
static bool
is_better(const p2pi_probe *a, const p2pi_probe *b)
{
    if (a->misses != b->misses)
        return a->misses < b->misses;
    if (a->score != b->score)
        return a->score < b->score;
    if (a->shortfall != b->shortfall)
        return a->shortfall < b->shortfall;
    return has_failed(a) && has_lower_value(&a->setting, &b->setting);
}

p2p_status
p2pi_grid_search_add(p2pi_grid_search *self, const p2pi_probe *probe)
{
    P2P_TRY(p2pi_grow("tuning", &self->probes, &self->capacity, self->count + 1, sizeof *probe));
    self->probes[self->count] = *probe;
    if (!probe->refused && is_better(probe, &self->probes[self->best]))
        self->best = self->count;
    self->accepted += !probe->refused;
    self->count++;
    return P2P_OK;
}

/* ---- the values of one grid */

static double
best_value(const p2pi_grid_search *self, size_t g)
{
    return self->probes[self->best].setting.of[g];
}

static double
log_distance_to_best(const p2pi_grid_search *self, size_t g, const p2pi_probe *probe)
{
    return fabs(log(probe->setting.of[g] / best_value(self, g)));
}

/* Returns true if the probe differs from the best setting only in this grid. */
static bool
is_on_line(const p2pi_grid_search *self, size_t g, const p2pi_probe *probe)
{
    for (size_t other = 0; other < self->text.count; other++)
        if (other != g && probe->setting.of[other] != best_value(self, other))
            return false;
    return true;
}

static bool
was_tried(const p2pi_grid_search *self, size_t g, double value, bool on_line)
{
    for (const p2pi_probe *p = self->probes; p < self->probes + self->count; p++)
        if (p->setting.of[g] == value && (!on_line || is_on_line(self, g, p)))
            return true;
    return false;
}

/* An option takes integers if it has refused a fraction above 1, and has accepted no fraction. */
static bool
takes_integers(const p2pi_grid_search *self, size_t g)
{
    bool refused = false;

    for (const p2pi_probe *p = self->probes; p < self->probes + self->count; p++) {
        const double value = p->setting.of[g];

        if (value != floor(value) && !p->refused)
            return false;
        refused |= value != floor(value) && value > 1;
    }
    return refused;
}

/* The nearest probe above (side 1) or below (side -1) a value. NULL: there is none. */
static const p2pi_probe *
next_probe(const p2pi_grid_search *self, size_t g, double from, int side, bool on_line)
{
    const bool integers = takes_integers(self, g);
    const p2pi_probe *nearest = NULL;

    for (const p2pi_probe *p = self->probes; p < self->probes + self->count; p++) {
        const double value = p->setting.of[g];
        const bool is_fraction = integers && value != floor(value);

        if (side * (value - from) <= 0 || is_fraction || (on_line && !is_on_line(self, g, p)))
            continue;
        if (nearest == NULL || side * (value - nearest->setting.of[g]) < 0)
            nearest = p;
    }
    return nearest;
}

/* Returns the probe next to the best value of grid g, below it if side is -1 and above it if side is 1, or NULL. */
static const p2pi_probe *
neighbour(const p2pi_grid_search *self, size_t g, int side, bool on_line)
{
    return next_probe(self, g, best_value(self, g), side, on_line);
}

/* Values have three digits, so that people can copy them. */
static double
rounded(const p2pi_grid_search *self, size_t g, double value)
{
    const char *end;
    char text[32];

    if (takes_integers(self, g))
        return fmax(round(value), 1);
    p2pi_print(text, sizeof text, "%.3g", value);
    return p2pi_decimal(text, &end);
}

/* The ratio of the two outermost listed values on this side. */
static double
outer_ratio(const p2pi_grid_axis *grid, int side)
{
    double outer = 0, inner = 0;

    for (size_t i = 0; i < grid->count; i++)
        outer = fmax(outer, pow(grid->values[i], side));
    for (size_t i = 0; i < grid->count; i++)
        if (pow(grid->values[i], side) < outer)
            inner = fmax(inner, pow(grid->values[i], side));
    return inner > 0 ? outer / inner : RATIO;
}

/* ---- proposals. Each function changes one value of `out`, which is the best setting, or returns 0. */

static bool
propose_listed(const p2pi_grid_search *self, p2pi_setting *out)
{
    for (size_t g = 0; g < self->text.count; g++)
        for (size_t i = 0; i < self->text.grids[g].count; i++)
            if (!was_tried(self, g, self->text.grids[g].values[i], false)) {
                out->of[g] = self->text.grids[g].values[i];
                return true;
            }
    return false;
}

/*
 * If the best value of a parameter is the outermost one tried, propose the next value beyond it. Smaller values come
 * first if the best candidate's shortfall is infinite.
 */
static bool
propose_extension(const p2pi_grid_search *self, p2pi_setting *out)
{
    const int first_side = self->probes[self->best].shortfall == INFINITY ? -1 : 1;

    for (size_t i = 0; i < 2 * self->text.count; i++) {
        const size_t g = i / 2;
        const int side = i % 2 == 0 ? first_side : -first_side;

        if (!self->text.grids[g].numeric || neighbour(self, g, side, false) != NULL)
            continue;
        const double value = rounded(self, g, out->of[g] * pow(outer_ratio(&self->text.grids[g], side), side));

        if (isnormal(value) && !was_tried(self, g, value, true)) {
            out->of[g] = value;
            return true;
        }
    }
    return false;
}

/* A new value for one grid. The widest gap is divided first. */
typedef struct {
    size_t grid;
    double value, width;
} refinement;

static void
keep_widest_untried(const p2pi_grid_search *self, refinement *widest, refinement other)
{
    if (other.width > widest->width && !was_tried(self, other.grid, other.value, true))
        *widest = other;
}

/*
 * Consider refining grid g on one side of its best value. The gap counts double if its far end has not been tried
 * with the other best values, or has failed, since the best step size is often just below one that diverges.
 */
static void
consider_side(const p2pi_grid_search *self, refinement *widest, size_t g, int side)
{
    const p2pi_probe *near = neighbour(self, g, side, true), *any = neighbour(self, g, side, false);

    if (near != NULL)
        keep_widest_untried(self, widest,
                            (refinement){ g, rounded(self, g, sqrt(best_value(self, g)) * sqrt(near->setting.of[g])),
                                          (has_failed(near) ? 2 : 1) * log_distance_to_best(self, g, near) });
    else if (any != NULL)
        keep_widest_untried(self, widest,
                            (refinement){ g, any->setting.of[g], 2 * log_distance_to_best(self, g, any) });
}

/*
 * Propose the untried value with the widest gap next to the best candidate, unless no gap exceeds FINEST. A
 * non-numeric alternative counts as a gap of log(RATIO).
 */
static bool
propose_refinement(const p2pi_grid_search *self, p2pi_setting *out)
{
    refinement widest = { .width = FINEST };

    for (size_t g = 0; g < self->text.count; g++) {
        const p2pi_grid_axis *grid = &self->text.grids[g];

        for (int side = 1; side >= -1 && grid->numeric; side -= 2)
            consider_side(self, &widest, g, side);
        for (size_t i = 0; i < grid->count && !grid->numeric; i++)
            keep_widest_untried(self, &widest, (refinement){ g, grid->values[i], log(RATIO) });
    }
    if (widest.width > FINEST)
        out->of[widest.grid] = widest.value;
    return widest.width > FINEST;
}

/* Propose an untried setting: first the listed values, then values beyond them, and finally values between them. */
p2pi_grid_move
p2pi_grid_search_propose(const p2pi_grid_search *self, p2pi_setting *out)
{
    *out = self->count > 0 ? self->probes[self->best].setting : (p2pi_setting){ { 0 } };
    if (self->count == 0) {
        for (size_t g = 0; g < self->text.count; g++)
            out->of[g] = self->text.grids[g].values[0];
        return self->text.count > 0 ? P2PI_LISTED : P2PI_EXHAUSTED;
    }
    if (propose_listed(self, out))
        return P2PI_LISTED;
    if (propose_extension(self, out))
        return P2PI_EXTENSION;
    return propose_refinement(self, out) ? P2PI_REFINEMENT : P2PI_EXHAUSTED;
}

/* ---- resolution */

/*
 * The score improves from the runner-up to the best value. It may continue to improve in the gap behind the best
 * value, and the estimate is the same slope over at most the same distance. Returns the logarithm of the factor.
 */
static double
gain_of_grid(const p2pi_grid_search *self, size_t g)
{
    const p2pi_probe *best = &self->probes[self->best], *second = NULL, *behind;

    for (const p2pi_probe *p = self->probes; p < self->probes + self->count; p++) {
        const bool has_result = !p->refused && !has_failed(p);

        if (has_result && p->setting.of[g] != best_value(self, g) && (second == NULL || is_better(p, second)))
            second = p;
    }
    if (second == NULL || has_failed(best) || !isnormal(best->score / second->score) ||
        best->score / second->score < 0)
        return 0;
    behind = neighbour(self, g, second->setting.of[g] < best_value(self, g) ? 1 : -1, false);
    return log(best->score / second->score) *
           (behind != NULL ? fmin(log_distance_to_best(self, g, behind) / log_distance_to_best(self, g, second), 1)
                           : 1);
}

/*
 * Returns the absolute log ratio of two results, which is not finite if they are incomparable, as after divergence.
 */
static double
gain_between(const p2pi_probe *a, const p2pi_probe *b, bool by_score)
{
    if (a->misses != b->misses)
        return NAN;
    return fabs(log(by_score ? a->score / b->score : a->shortfall / b->shortfall));
}

/*
 * Returns true if extending the grid is unnecessary or promises little. If each extension gains at most half as much
 * as the one before, all further ones gain at most as much as the last.
 */
static bool
has_settled(const p2pi_grid_search *self)
{
    p2pi_setting next;
    size_t g = 0;

    if (self->count == 0 || p2pi_grid_search_propose(self, &next) != P2PI_EXTENSION)
        return true;
    while (next.of[g] == best_value(self, g))
        g++;
    const int inwards = next.of[g] > best_value(self, g) ? -1 : 1;
    const p2pi_probe *best = &self->probes[self->best], *second = neighbour(self, g, inwards, false);
    const p2pi_probe *third = second != NULL ? next_probe(self, g, second->setting.of[g], inwards, false) : NULL;

    if (third == NULL)
        return false;
    const bool by_score = best->score != third->score;

    return 2 * gain_between(best, second, by_score) <= gain_between(second, third, by_score);
}

/* Returns the factor by which a finer grid might change the best score, or NaN if the search has not settled. */
double
p2pi_grid_search_resolution(const p2pi_grid_search *self)
{
    double largest = 0;

    for (size_t g = 0; g < self->text.count && self->count > 0; g++) {
        const double gain = self->text.grids[g].numeric ? gain_of_grid(self, g) : 0;

        if (fabs(gain) > fabs(largest))
            largest = gain;
    }
    return has_settled(self) ? exp(largest) : NAN;
}
