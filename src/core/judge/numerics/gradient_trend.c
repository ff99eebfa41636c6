/* Compares the early and the late mean gradient, each entry in units of its late size (gradient_trend.h). */
#include "core/judge/numerics/gradient_trend.h"

#include "core/problem/limits.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

/* ---- constants, chosen empirically */

/* The first and the last rounds are the whole run divided by these. */
enum { EARLY_DIVISOR = 16, LATE_DIVISOR = 4 };
/* The squared standard errors of the late mean must exceed this multiple of the entries, plus a margin. */
enum { NOISE_FACTOR = 2, NOISE_MARGIN = 25 };
/* One entry has a slope if it is significant, and a step along it would remove a slight share of the loss. */
enum { ENTRY_SIGNIFICANT = 3 };
static const double SLIGHT = 2e-4, STEEP = 0.1;
/* Saturated units give a healthy network gradients of very different sizes, but few of them have a slope. */
static const double NETWORK_SPREAD = 1000, NETWORK_SHARE = 0.05;

/* The sums of the sites' means, and the 2-norm of their late standard deviations. */
typedef struct {
    float early, late, deviation;
} entry_sums;

typedef struct {
    double sites, weight;
    double inverse_counts; /* of the late gradients */
    entry_sums of[];
} trend_sums;

struct p2pi_gradient_trend {
    const p2p_problem *problem;
    trend_sums *sums;
    double early_count, late_count;
    int64_t late_since; /* the round in which the late sums began */
    struct {
        double early, late, squares;
    } own[];
};

size_t
p2pi_trend_bytes(size_t dim)
{
    return sizeof(trend_sums) + dim * sizeof(entry_sums);
}

p2pi_gradient_trend *
p2pi_trend_new(p2pi_arena *arena, const p2p_problem *problem)
{
    p2pi_gradient_trend *self = p2pi_arena_take(arena, sizeof *self + problem->dim * sizeof *self->own);

    if (self == NULL || (self->sums = p2pi_arena_take(arena, p2pi_trend_bytes(problem->dim))) == NULL)
        return NULL;
    self->problem = problem;
    return self;
}

/* A run may be stopped at any time, so before its last rounds the late sums start afresh whenever its length doubles. */
void
p2pi_trend_note(p2pi_gradient_trend *self, p2p_view g, int64_t round, int64_t rounds)
{
    const int64_t last_rounds = rounds - MAX(rounds / LATE_DIVISOR, 1);
    const bool is_early = round < MAX(rounds / EARLY_DIVISOR, 1);
    const bool has_doubled = round < last_rounds && round >= 2 * self->late_since;
    const bool restarts = round > self->late_since && (round == last_rounds || has_doubled);

    for (size_t k = 0; k < g.dim; k++) {
        const double g_k = p2p_vec_get(g, k);

        self->own[k].early += is_early ? g_k : 0;
        self->own[k].late = (restarts ? 0 : self->own[k].late) + g_k;
        self->own[k].squares = (restarts ? 0 : self->own[k].squares) + g_k * g_k;
    }
    self->early_count += is_early;
    self->late_count = restarts ? 1 : self->late_count + 1;
    if (restarts)
        self->late_since = round;
}

/* A site that has resumed lacks the first rounds, and its NaN leaves the early mean unknown. */
void
p2pi_trend_begin(p2pi_gradient_trend *self, bool counts)
{
    const double n = self->late_count;

    if (self->sums->sites != 0) /* unused memory stays untouched */
        memset(self->sums, 0, p2pi_trend_bytes(self->problem->dim));
    if (!counts || n == 0)
        return;
    *self->sums = (trend_sums){ 1, self->problem->weight, 1 / n };
    for (size_t k = 0; k < self->problem->dim; k++) {
        const double late = self->own[k].late / n;
        const double variance = n > 1 ? (self->own[k].squares - n * late * late) / (n - 1) : late * late;

        self->sums->of[k] = (entry_sums){ (float)(self->own[k].early / self->early_count), (float)late,
                                          (float)sqrt(fmax(variance, 0)) };
    }
}

const void *
p2pi_trend_sums(const p2pi_gradient_trend *self)
{
    return self->sums->sites != 0 ? self->sums : NULL;
}

void
p2pi_trend_add(p2pi_gradient_trend *self, const uint8_t *sums)
{
    trend_sums head;

    memcpy(&head, sums, sizeof head);
    self->sums->sites = fmax(self->sums->sites + head.sites, 1);
    self->sums->weight += head.weight;
    self->sums->inverse_counts += head.inverse_counts;
    for (size_t k = 0; k < self->problem->dim; k++) {
        entry_sums *sum = &self->sums->of[k], term;

        memcpy(&term, sums + sizeof head + k * sizeof term, sizeof term);
        *sum = (entry_sums){ sum->early + term.early, sum->late + term.late, hypotf(sum->deviation, term.deviation) };
    }
}

/* ---- the tests */

typedef struct {
    double early, late, deviation, error; /* the last two are of one late gradient, and of their mean */
} entry_trend;

/* Returns the part of a slope that neither a bound nor the 1-norm can balance. */
static double
unbalanced(p2pi_limits limits, double slope)
{
    if (isfinite(slope > 0 ? limits.lower : limits.upper))
        return 0;
    return fabs(slope) <= limits.l1 ? 0 : slope - copysign(limits.l1, slope);
}

static entry_trend
trend_of(const p2pi_gradient_trend *self, size_t k)
{
    const trend_sums *s = self->sums;
    const p2pi_limits limits = p2pi_limits_of(self->problem, k);
    const double deviation = s->of[k].deviation * sqrt(s->sites) / s->weight;

    return (entry_trend){ .early = unbalanced(limits, s->of[k].early / s->weight),
                          .late = unbalanced(limits, s->of[k].late / s->weight),
                          .deviation = deviation,
                          .error = deviation * sqrt(s->inverse_counts) / s->sites };
}

static bool
is_usable(const p2pi_gradient_trend *self, size_t sites)
{
    return sites > 0 && self->sums->sites == (double)sites && p2pi_is_separable_minimisation(self->problem);
}

/* Each entry counts at most as a sample of its size can show, or one without noise would decide alone. */
bool
p2pi_trend_is_untrained(const p2pi_gradient_trend *self, size_t sites)
{
    const double count = pow(self->sums->sites, 2) / self->sums->inverse_counts;
    double kept = 0, early = 0, evidence = 0, entries = 0;

    for (size_t k = 0; is_usable(self, sites) && k < self->problem->dim; k++) {
        const entry_trend t = trend_of(self, k);
        const double size = hypot(t.late, t.deviation);

        if (size == 0)
            continue;
        kept += t.early / size * (t.late / size);
        early += pow(t.early / size, 2);
        evidence += fmin(pow(t.late / t.error, 2), NOISE_FACTOR * count);
        entries++;
    }
    return evidence > NOISE_FACTOR * entries + NOISE_MARGIN && kept > early / 2;
}

/* Returns the share of the loss that a step along this entry would remove, or 0 if it is slight or could be noise. */
static double
steepness_of(const p2pi_gradient_trend *self, size_t k, double batch)
{
    const entry_trend t = trend_of(self, k);
    const double steepness = t.late * t.late / (t.late * t.late + batch * t.deviation * t.deviation);

    return steepness > SLIGHT && fabs(t.late) > ENTRY_SIGNIFICANT * t.error ? steepness : 0;
}

/* Insert entry k by its steepness. If the list is full, its last entry drops out. */
static void
insert_missed(const p2pi_gradient_trend *self, size_t k, double batch, p2pi_missed_entries *list)
{
    uint32_t i = list->count;

    for (; i > 0 && steepness_of(self, list->at[i - 1], batch) < steepness_of(self, k, batch); i--)
        if (i < P2PI_NAMED_ENTRIES)
            list->at[i] = list->at[i - 1];
    if (i < P2PI_NAMED_ENTRIES)
        list->at[i] = (uint32_t)k;
    list->count += list->count < P2PI_NAMED_ENTRIES;
}

/* A steep slope towards 0 does not count, because that is how weight decay acts on weights that are not in use. */
p2pi_missed_entries
p2pi_trend_missed(const p2pi_gradient_trend *self, size_t sites, double batch, p2p_view x)
{
    p2pi_missed_entries missed = { 0 };
    double largest = 0, count = 0;

    if (!is_usable(self, sites))
        return missed;
    for (size_t k = 0; k < x.dim; k++)
        largest = fmax(largest, trend_of(self, k).deviation);
    for (size_t k = 0; k < x.dim; k++) {
        const entry_trend t = trend_of(self, k);
        const double steepness = steepness_of(self, k, batch);
        const bool is_decay = t.late * p2p_vec_get(x, k) > 0 && steepness > STEEP;

        if (steepness == 0 || is_decay || !(largest > NETWORK_SPREAD * t.deviation))
            continue;
        insert_missed(self, k, batch, &missed);
        count++;
    }
    return count < NETWORK_SHARE * (double)x.dim ? (p2pi_missed_entries){ 0 } : missed;
}
