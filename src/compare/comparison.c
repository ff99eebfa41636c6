/*
 * Schedules the trials of a comparison. Each call of p2p_comparison_next tries one more candidate per contestant, and
 * the final batch measures the tuned contestants.
 */
#include "compare/comparison_table.h"
#include "compare/grid_search.h"
#include "core/base/grow.h"
#include "core/base/host.h"
#include "core/base/sized.h"

#include <math.h>
#include <p2popt/internal/comparison.h>

enum { TUNING_SEEDS_DEFAULT = 2, SEEDS_DEFAULT = 10, SEEDS_MIN = 2 };

#define LEVEL 0.05 /* of the paired test */

/* A set has SET_SIZE consecutive seeds. Tuning takes its seeds from the first TUNING_SEEDS_MAX. */
enum { SETS = 1000000, SET_SIZE = 1000, TUNING_SEEDS_MAX = 100, SEEDS_MAX = SET_SIZE - TUNING_SEEDS_MAX };
enum { CANDIDATES_PER_GRID = 8, CANDIDATES_MAX = 100 };

typedef struct {
    char *label, *text;
    double sign; /* sign * score is minimised */
    p2pi_grid_search search;
    p2p_candidate *candidates; /* one for each probe of the search */
    size_t capacity;
    p2pi_setting setting;  /* of the open trials */
    char *filled, *values; /* its two texts */
    double scores[SEEDS_MAX], bounds[SEEDS_MAX];
    unsigned char failed[SEEDS_MAX]; /* the run has diverged, or has missed its target */
} competitor;

typedef enum { TUNING, MEASURING, COMPLETE, FAILED } phase;

struct p2p_comparison {
    p2p_comparison_config config;
    phase phase;
    size_t budget; /* candidates for each contestant */
    competitor *entries;
    p2p_standing *standings;
    p2pi_tuned_text *tuned;
    size_t count;
    p2p_trial *trials;
    size_t trial_count;
    char *table;
};

static p2p_status
no_memory(void)
{
    return p2p_fail(P2P_ENOMEM, "comparison: no memory");
}

/* ---- creation */

static p2p_status
take_number(size_t *value, const char *name, size_t standard, size_t least, size_t most)
{
    if (*value == 0)
        *value = standard;
    if (*value < least || *value > most)
        return p2p_fail(P2P_EINVAL, "comparison: %s=%zu: expected %zu to %zu", name, *value, least, most);
    return P2P_OK;
}

static p2p_status
read_config(p2p_comparison_config *own, const p2p_comparison_config *given)
{
    if (given != NULL)
        P2P_TRY(p2pi_sized_read("p2p_comparison_config", given, sizeof(p2p_comparison_config), own, sizeof *own));
    P2P_TRY(take_number(&own->candidates, "candidates", 0, 0, CANDIDATES_MAX));
    P2P_TRY(take_number(&own->tuning_seeds, "tuning_seeds", TUNING_SEEDS_DEFAULT, 1, TUNING_SEEDS_MAX));
    if (own->seed >= SETS)
        return p2p_fail(P2P_EINVAL, "comparison: seed=%llu: expected 0 to %d", (unsigned long long)own->seed,
                        SETS - 1);
    return take_number(&own->seeds, "seeds", SEEDS_DEFAULT, SEEDS_MIN, SEEDS_MAX);
}

static p2p_status
open_entry(competitor *e, const p2p_contestant *contestant)
{
    p2p_status st;

    if (contestant->label == NULL || contestant->text == NULL)
        return p2p_fail(P2P_EINVAL, "comparison: a contestant needs a label and a text");
    e->sign = contestant->maximise ? -1 : 1;
    if ((e->label = strdup(contestant->label)) == NULL || (e->text = strdup(contestant->text)) == NULL)
        return no_memory();
    st = p2pi_grid_text_parse(&e->search.text, e->text);
    if (st == P2P_OK)
        return P2P_OK;
    return p2pi_fail_context(st, "%s", e->label);
}

/* The search changes one value at a time, so each grid of numbers needs its own candidates. */
static size_t
default_candidates(const p2p_comparison *self)
{
    size_t most = 1;

    for (const competitor *e = self->entries; e < self->entries + self->count; e++) {
        size_t numeric = 0;

        for (size_t g = 0; g < e->search.text.count; g++)
            numeric += (size_t)e->search.text.grids[g].numeric;
        most = numeric > most ? numeric : most;
    }
    return CANDIDATES_PER_GRID * most;
}

static p2p_status
open_entries(p2p_comparison *self, const p2p_contestant *contestants, size_t count)
{
    if (count == 0)
        return p2p_fail(P2P_EINVAL, "comparison: 0 contestants: expected at least 1");
    self->entries = calloc(count, sizeof *self->entries);
    self->standings = calloc(count, sizeof *self->standings);
    self->tuned = calloc(count, sizeof *self->tuned);
    self->trials = calloc(count, (self->config.seeds + self->config.tuning_seeds) * sizeof *self->trials);
    if (self->entries == NULL || self->standings == NULL || self->tuned == NULL || self->trials == NULL)
        return no_memory();
    self->count = count;
    for (size_t i = 0; i < count; i++)
        P2P_TRY(open_entry(&self->entries[i], &contestants[i]));
    if (self->config.candidates == 0)
        self->config.candidates = default_candidates(self);
    self->budget = self->config.candidates;
    return P2P_OK;
}

p2p_status
p2p_comparison_new(p2p_comparison **out, const p2p_contestant *contestants, size_t count,
                   const p2p_comparison_config *config)
{
    p2p_status st;

    if (out != NULL)
        *out = NULL;
    if (out == NULL || (contestants == NULL && count > 0))
        return p2pi_fail_null(__func__);
    if ((*out = calloc(1, sizeof **out)) == NULL)
        return no_memory();
    st = read_config(&(*out)->config, config);
    if (st == P2P_OK)
        st = open_entries(*out, contestants, count);
    if (st != P2P_OK)
        p2p_comparison_destroy(out);
    return st;
}

static void
clear_entry(competitor *e)
{
    for (size_t k = 0; k < e->search.count; k++)
        free((void *)(uintptr_t)e->candidates[k].values);
    free(e->candidates);
    free(e->search.probes);
    free(e->label);
    free(e->text);
    free(e->filled);
    free(e->values);
}

void
p2p_comparison_destroy(p2p_comparison **self)
{
    if (self == NULL || *self == NULL)
        return;
    for (size_t i = 0; i < (*self)->count; i++)
        clear_entry(&(*self)->entries[i]);
    free((*self)->entries);
    free((*self)->standings);
    free((*self)->tuned);
    free((*self)->trials);
    free((*self)->table);
    free(*self);
    *self = NULL;
}

/* ---- trials */

static size_t
seeds_of_phase(const p2p_comparison *self)
{
    return self->phase == MEASURING ? self->config.seeds : self->config.tuning_seeds;
}

/* Each config.seed selects a block of SET_SIZE seeds, of which tuning and measuring use disjoint parts. */
static uint64_t
first_seed(const p2p_comparison *self)
{
    return self->config.seed * SET_SIZE + (self->phase == TUNING ? 0 : TUNING_SEEDS_MAX);
}

/* Ask for the setting of a contestant with each seed of the phase. */
static p2p_status
add_trials(p2p_comparison *self, size_t i)
{
    competitor *e = &self->entries[i];
    const bool optional = self->phase == TUNING && !p2pi_grid_text_lists(&e->search.text, &e->setting);

    free(e->filled);
    free(e->values);
    e->filled = p2pi_grid_text_fill(&e->search.text, &e->setting);
    e->values = p2pi_grid_text_values(&e->search.text, &e->setting);
    if (e->filled == NULL || e->values == NULL)
        return no_memory();
    for (size_t s = 0; s < seeds_of_phase(self); s++)
        self->trials[self->trial_count++] = (p2p_trial){ .contestant = i,
                                                         .text = e->filled,
                                                         .seed = first_seed(self) + s,
                                                         .measuring = self->phase == MEASURING,
                                                         .optional = optional,
                                                         .score = NAN,
                                                         .shortfall = 0,
                                                         .bound = NAN };
    return P2P_OK;
}

/*
 * Allow every contestant one more candidate if any has used up the budget but still has listed values to try, or has
 * its best value at the edge of its grid. The latter can at most double the budget.
 */
static void
raise_budget(p2p_comparison *self)
{
    for (competitor *e = self->entries; e < self->entries + self->count; e++) {
        const p2pi_grid_move need = p2pi_grid_search_propose(&e->search, &e->setting);

        if (e->search.accepted == self->budget &&
            (need == P2PI_LISTED || (need == P2PI_EXTENSION && self->budget < 2 * self->config.candidates))) {
            self->budget++;
            return;
        }
    }
}

static p2p_status
ask_for_candidates(p2p_comparison *self)
{
    raise_budget(self);
    for (size_t i = 0; i < self->count; i++) {
        competitor *e = &self->entries[i];

        if (e->search.accepted < self->budget && p2pi_grid_search_propose(&e->search, &e->setting) != P2PI_EXHAUSTED)
            P2P_TRY(add_trials(self, i));
    }
    return P2P_OK;
}

static p2p_status
ask_for_measurements(p2p_comparison *self)
{
    self->phase = MEASURING;
    for (size_t i = 0; i < self->count; i++) {
        competitor *e = &self->entries[i];

        self->standings[i].at_edge = p2pi_grid_search_propose(&e->search, &e->setting) == P2PI_EXTENSION;
        if (e->search.count > 0)
            e->setting = e->search.probes[e->search.best].setting;
        p2pi_grid_text_describe(&e->search.text, &e->setting, self->tuned[i].s, sizeof self->tuned[i].s);
        P2P_TRY(add_trials(self, i));
    }
    return P2P_OK;
}

/* ---- scores */

/*
 * Summarise a candidate's trials. Its score is the mean over the seeds that did not miss, signed so that lower is
 * better.
 */
static p2pi_probe
probe_of(const competitor *e, const p2p_trial *trials, size_t seeds)
{
    p2pi_probe probe = { .setting = e->setting };

    for (const p2p_trial *t = trials; t < trials + seeds; t++) {
        if (isnan(t->score))
            return (p2pi_probe){ .setting = e->setting, .refused = true };
        if (e->sign * t->score == INFINITY)
            probe.misses++;
        else
            probe.score += e->sign * t->score;
        probe.shortfall += isnan(t->shortfall) ? INFINITY : t->shortfall / (double)seeds;
    }
    probe.score /= fmax((double)(seeds - probe.misses), 1);
    return probe;
}

/*
 * Record a candidate's trials. Its reported score is the worst possible if any seed missed, and NaN if it was
 * refused.
 */
static p2p_status
take_candidate(competitor *e, const p2p_trial *trials, size_t seeds)
{
    const p2pi_probe probe = probe_of(e, trials, seeds);
    const double reached = probe.misses > 0 ? INFINITY : probe.score;
    const double score = probe.refused ? NAN : e->sign * reached;
    const size_t k = e->search.count;

    P2P_TRY(p2pi_grow("tuning", &e->candidates, &e->capacity, k + 1, sizeof *e->candidates));
    P2P_TRY(p2pi_grid_search_add(&e->search, &probe));
    e->candidates[k] = (p2p_candidate){ e->values, score };
    e->values = NULL;
    return P2P_OK;
}

/* Pass the finished batch to the contestants. The trials of one contestant are consecutive, one for each seed. */
static p2p_status
take_scores(p2p_comparison *self)
{
    const size_t seeds = seeds_of_phase(self);
    p2p_status st = P2P_OK;

    for (size_t k = 0; k < self->trial_count && st == P2P_OK; k++) {
        const p2p_trial *t = &self->trials[k];
        competitor *e = &self->entries[t->contestant];

        if (isnan(t->score) && !t->optional)
            return p2p_fail(P2P_EINVAL, "%s: the trial with seed %llu has no score", e->label,
                            (unsigned long long)t->seed);
        if (self->phase == MEASURING) {
            e->scores[k % seeds] = t->score;
            e->bounds[k % seeds] = t->bound;
            e->failed[k % seeds] = e->sign * t->score == INFINITY || t->shortfall == INFINITY;
        } else if (k % seeds == seeds - 1)
            st = take_candidate(e, t + 1 - seeds, seeds);
    }
    self->trial_count = 0;
    return st;
}

/* ---- verdicts */

/*
 * Estimate the scores that better tuning might have achieved: replace failed seeds by the median of the others, and
 * apply the factor that a finer grid might gain. If the search has not settled, they are NaN and cannot be beaten.
 */
static void
improve(double *out, const competitor *e, size_t seeds)
{
    const double gain = p2pi_grid_search_resolution(&e->search);
    size_t good = 0;
    double typical;

    for (size_t s = 0; s < seeds; s++)
        if (!e->failed[s])
            out[good++] = e->scores[s];
    typical = p2p_median_of(out, good).median;
    for (size_t s = 0; s < seeds; s++)
        out[s] = gain * (e->failed[s] && good > 0 && e->search.count > 0 ? typical : e->scores[s]);
}

static bool
is_better(const p2p_comparison *self, const double *a, const double *b)
{
    return p2p_paired_less(a, b, self->config.seeds, 0, LEVEL) ==
           (self->entries[0].sign > 0 ? P2P_BETTER : P2P_WORSE);
}

/*
 * Returns true if `winner` stays ahead even if the loser's scores are improved and then replaced by any better
 * bounds. If only the bounds prevent this, the loser is marked as too_short.
 */
static bool
keepalives(p2p_comparison *self, size_t winner, size_t loser)
{
    const competitor *e = &self->entries[loser];
    const double *scores = self->entries[winner].scores;
    double improved[SEEDS_MAX];

    improve(improved, e, self->config.seeds);
    if (!is_better(self, scores, e->scores) || !is_better(self, scores, improved))
        return false;
    for (size_t s = 0; s < self->config.seeds; s++)
        if (e->sign * e->bounds[s] < e->sign * improved[s])
            improved[s] = e->bounds[s];
    if (is_better(self, scores, improved))
        return true;
    self->standings[loser].too_short = 1;
    return false;
}

/* Fill in the standings, ranking each contestant against the first. */
static void
conclude(p2p_comparison *self)
{
    self->phase = COMPLETE;
    for (size_t i = 0; i < self->count; i++) {
        const competitor *e = &self->entries[i];

        self->standings[i] = (p2p_standing){ .label = e->label,
                                             .text = e->filled,
                                             .values = e->values,
                                             .candidates = e->candidates,
                                             .candidate_count = e->search.count,
                                             .at_edge = self->standings[i].at_edge,
                                             .resolution = p2pi_grid_search_resolution(&e->search),
                                             .scores = e->scores,
                                             .seeds = self->config.seeds,
                                             .first_seed = first_seed(self),
                                             .score = p2p_median_of(e->scores, self->config.seeds) };
        if (keepalives(self, 0, i))
            self->standings[i].verdict = P2P_WORSE;
        else
            self->standings[i].verdict = keepalives(self, i, 0) ? P2P_BETTER : P2P_UNDECIDED;
    }
}

/* Collect the scores of the last batch, and then prepare the next batch or conclude the comparison. */
static p2p_status
advance(p2p_comparison *self)
{
    if (self->phase == FAILED)
        return p2p_fail(P2P_EINVAL, "comparison: aborted by an earlier error");
    P2P_TRY(take_scores(self));
    if (self->phase != TUNING) {
        conclude(self);
        return P2P_OK;
    }
    if (self->config.candidates > 1)
        P2P_TRY(ask_for_candidates(self));
    return self->trial_count > 0 ? P2P_OK : ask_for_measurements(self);
}

p2p_status
p2p_comparison_next(p2p_comparison *self, p2p_trial **trials, size_t *count)
{
    p2p_status st;

    if (self == NULL || trials == NULL || count == NULL)
        return p2pi_fail_null(__func__);
    st = advance(self);
    *trials = self->trials;
    *count = 0;
    if (st == P2P_OK)
        *count = self->trial_count;
    else
        self->phase = FAILED;
    return st;
}

/* ---- results */

const p2p_standing *
p2p_comparison_standing(const p2p_comparison *self, size_t contestant)
{
    return self != NULL && self->phase == COMPLETE && contestant < self->count ? &self->standings[contestant] : NULL;
}

p2p_status
p2p_comparison_table(p2p_comparison *self, p2p_comparison_format format, const char *measure, const char **text)
{
    if (self == NULL || measure == NULL || text == NULL)
        return p2pi_fail_null(__func__);
    if (self->phase != COMPLETE)
        return p2p_fail(P2P_EINVAL, "comparison: the table is not available until all trials have been scored");
    if ((unsigned)format > P2P_COMPARISON_LATEX)
        return p2p_fail(P2P_EINVAL, "comparison: format %d: expected 0 to %d", (int)format, P2P_COMPARISON_LATEX);
    free(self->table);
    *text = self->table = p2pi_comparison_table(self->standings, self->tuned, self->count, format, measure);
    return self->table != NULL ? P2P_OK : no_memory();
}
