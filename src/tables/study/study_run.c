#include "tables/study/study_run.h"

#include "core/base/fail.h"
#include "tables/study/empty_levels.h"
#include "tables/study/study_levels.h"
#include "tables/study/study_tables.h"
#include "tables/study/unit_check.h"

#include <math.h>
#include <stdlib.h>

enum { ENTRIES_MAX = 1 << 20 /* of the shares of all models */ };

static const p2pi_disclosure_filter no_filter;

static p2p_status
open_run(p2p_study *self, const p2pi_study_setup *setup)
{
    const char **names = p2pi_arena_array(self->arena, setup->sites, sizeof *names);
    size_t models;

    P2P_TRY(p2pi_study_parse(&self->plan, setup->origin, setup->text));
    if (names == NULL)
        return P2P_ENOMEM;
    for (size_t rank = 0; rank < setup->sites; rank++)
        names[rank] = p2pi_arena_text(self->arena, setup->names[rank]);
    self->setup = *setup;
    self->setup.origin = NULL;
    self->setup.guesses = NULL;
    self->setup.text = p2pi_arena_text(self->arena, setup->text);
    self->setup.data = p2pi_arena_text(self->arena, setup->data);
    self->setup.names = names;
    self->setup.filter = setup->filter != NULL ? setup->filter : &no_filter;
    self->is_exact = setup->filter == NULL || self->plan->is_exact;
    models = self->plan->model_count;
    self->site_rows = p2pi_arena_array(self->arena, setup->sites, sizeof *self->site_rows);
    self->level_bytes = p2pi_arena_array(self->arena, setup->sites, sizeof *self->level_bytes);
    self->differs = p2pi_arena_array(self->arena, self->plan->column_count, sizeof *self->differs);
    self->gaps = p2pi_arena_array(self->arena, self->plan->column_count, sizeof *self->gaps);
    self->has_other_size = p2pi_arena_array(self->arena, self->plan->column_count, sizeof *self->has_other_size);
    self->fits = p2pi_arena_array(self->arena, models, sizeof *self->fits);
    self->tables = p2pi_arena_array(self->arena, models, sizeof *self->tables);
    self->shares = p2pi_arena_array(self->arena, models, sizeof *self->shares);
    self->is_refused = p2pi_arena_array(self->arena, models, sizeof *self->is_refused);
    P2P_TRY(p2pi_arena_status(self->arena));
    return p2pi_study_site_new(&self->site, self->plan, setup->data, names[setup->rank], setup->guesses);
}

void
p2p_study_destroy(p2p_study **self)
{
    if (self == NULL || *self == NULL)
        return;
    p2pi_study_site_destroy(&(*self)->site);
    p2pi_study_destroy(&(*self)->plan);
    p2pi_arena_destroy(&(*self)->arena);
    free(*self);
    *self = NULL;
}

/* Returns true if the disclosure filter refused, and passes on its reason. */
static bool
is_refusal(const p2p_study *self, p2p_status status)
{
    if (status != P2P_EREFUSED && status != P2P_ENOSPC)
        return false;
    if (self->setup.warn != NULL)
        self->setup.warn(self->setup.user, p2p_last_error());
    return true;
}

/* A member can falsify a sum. The site must then not send the numbers that it has refused. */
static p2p_status
fail_for_lost_refusal(void)
{
    return p2p_fail(P2P_EPROTO, "a sum does not include this site's refusal: restart all sites");
}

/*
 * ---- counts: those below, the rows of each site, the rows and events of each model, the codings and the gaps of
 * each column, and the levels with rows
 */

enum { OUTSIDE, INCOMPLETE, TABLE1_REFUSALS, SITE_ROWS };

static size_t
counts_before_levels(const p2p_study *self)
{
    return SITE_ROWS + self->setup.sites + 2 * self->plan->model_count + 3 * self->plan->column_count;
}

static size_t
count_counts(const p2p_study *self)
{
    return counts_before_levels(self) + p2pi_empty_levels_count(self->site);
}

/* Returns true if a column of numbers without a range has just the two values low and low + 1. */
static bool
has_coding(const p2pi_study_site *site, size_t column, double low)
{
    const p2pi_study_column *c = &site->study->columns[column];
    size_t lower = 0, upper = 0;

    if (c->kind != P2PI_DECLARED_NUMBER || isfinite(c->high))
        return false;
    for (size_t j = 0; j < site->rows; j++) {
        lower += site->values[j * site->study->column_count + column] == low;
        upper += site->values[j * site->study->column_count + column] == low + 1;
    }
    return lower > 0 && upper > 0 && lower + upper == site->rows;
}

static p2p_status
fill_counts(p2p_study *self, double *share)
{
    const p2pi_disclosure_filter *filter = self->setup.filter;
    double *next = share + SITE_ROWS + self->setup.sites;
    p2p_status st = p2pi_table1_begin(&self->table1, self->site, self->arena);

    if (st == P2P_OK && self->plan->has_table1 && filter->moments != NULL)
        st = filter->moments(filter->user, self->table1.own, p2pi_table1_cells(&self->table1));
    self->lacks_table1 = is_refusal(self, st);
    share[OUTSIDE] = (double)self->site->outside;
    share[INCOMPLETE] = (double)self->site->incomplete;
    share[TABLE1_REFUSALS] = self->lacks_table1;
    share[SITE_ROWS + self->setup.rank] = (double)self->site->rows;
    for (size_t i = 0; i < self->plan->model_count; i++, next += 2) {
        const p2pi_design *d = &self->site->designs[i];

        next[0] = (double)d->rows;
        for (size_t j = 0; j < d->rows && (d->family == P2PI_LOGISTIC || d->family == P2PI_COX); j++)
            next[1] += d->y[j];
    }
    for (size_t i = 0; i < self->plan->column_count; i++, next += 3) {
        next[0] = has_coding(self->site, i, 0);
        next[1] = has_coding(self->site, i, 1);
        next[2] = (double)self->site->gaps[i];
    }
    p2pi_empty_levels_fill(self->site, next);
    return self->lacks_table1 ? P2P_OK : st;
}

static size_t
as_count(double sum)
{
    return (size_t)fmin(fmax(sum, 0), UINT32_MAX);
}

static p2p_status
use_counts(p2p_study *self, const double *sums)
{
    const double *next = sums + SITE_ROWS + self->setup.sites;
    size_t entries = 0;

    if (self->lacks_table1 && sums[TABLE1_REFUSALS] == 0)
        return fail_for_lost_refusal();
    if (p2pi_empty_levels_use(self->site, sums + counts_before_levels(self)) != P2P_OK)
        return P2P_ENOMEM;
    self->outside = as_count(sums[OUTSIDE]);
    self->incomplete = as_count(sums[INCOMPLETE]);
    self->lacks_table1 = sums[TABLE1_REFUSALS] != 0;
    if (self->lacks_table1)
        self->table1 = (p2pi_table1){ 0 };
    for (size_t rank = 0; rank < self->setup.sites; rank++)
        self->rows += self->site_rows[rank] = as_count(sums[SITE_ROWS + rank]);
    for (size_t i = 0; i < self->plan->model_count; i++, next += 2) {
        const p2pi_design *d = &self->site->designs[i];

        if ((entries += p2pi_share_count(d->terms)) > ENTRIES_MAX)
            return p2p_fail(P2P_EINVAL, "the models are too large: expected at most %d entries in their Hessians",
                            ENTRIES_MAX);
        self->fits[i] = (p2pi_study_fit){ .design = d,
                                          .is_robust = self->plan->models[i].is_robust,
                                          .is_exact = self->is_exact,
                                          .rows = next[0],
                                          .events = next[1] };
        self->shares[i] = p2pi_arena_array(self->arena, p2pi_share_count(d->terms), sizeof **self->shares);
        P2P_TRY(p2pi_study_fit_begin(&self->fits[i], self->arena));
    }
    for (size_t i = 0; i < self->plan->column_count; i++, next += 3) {
        self->differs[i] |= next[0] > 0 && next[1] > 0;
        self->gaps[i] = as_count(next[2]);
    }
    return P2P_OK;
}

/* ---- Table 1 */

static size_t
count_totals(const p2p_study *self)
{
    return 2 * p2pi_table1_cells(&self->table1);
}

static p2p_status
fill_totals(p2p_study *self, double *share)
{
    p2pi_table1_fill_totals(&self->table1, share);
    return P2P_OK;
}

static p2p_status
use_totals(p2p_study *self, const double *sums)
{
    p2pi_table1_use_totals(&self->table1, sums);
    return P2P_OK;
}

static size_t
count_squares(const p2p_study *self)
{
    return p2pi_table1_cells(&self->table1);
}

static p2p_status
fill_squares(p2p_study *self, double *share)
{
    p2pi_table1_fill_squares(&self->table1, share);
    return P2P_OK;
}

static p2p_status
use_squares(p2p_study *self, const double *sums)
{
    p2pi_table1_use_squares(&self->table1, sums);
    p2pi_units_check_table1(self);
    return P2P_OK;
}

/* ---- refusals: for each model, the sites that refuse its point, and those at their limit */

static size_t
count_refusals(const p2p_study *self)
{
    for (size_t i = 0; i < self->plan->model_count; i++)
        if (p2pi_study_fit_count(&self->fits[i]) > 0)
            return 2 * self->plan->model_count;
    return 0;
}

static p2p_status
fill_refusals(p2p_study *self, double *share)
{
    for (size_t i = 0; i < self->plan->model_count; i++) {
        const p2pi_study_fit *fit = &self->fits[i];
        const p2p_status st =
            p2pi_study_fit_count(fit) > 0 ? p2pi_study_fit_fill(fit, self->setup.filter, self->shares[i]) : P2P_OK;

        if (is_refusal(self, st))
            share[2 * i + (st == P2P_ENOSPC)] = 1;
        else
            P2P_TRY(st);
        self->is_refused[i] = st != P2P_OK;
    }
    return P2P_OK;
}

static p2p_status
use_refusals(p2p_study *self, const double *sums)
{
    for (size_t i = 0; i < self->plan->model_count; i++) {
        const bool is_refused = sums[2 * i] != 0 || sums[2 * i + 1] != 0;

        if (self->is_refused[i] && !is_refused)
            return fail_for_lost_refusal();
        self->is_refused[i] = is_refused;
        if (is_refused && p2pi_study_fit_count(&self->fits[i]) > 0)
            p2pi_study_fit_refuse(&self->fits[i], sums[2 * i + 1] != 0);
    }
    return P2P_OK;
}

/* ---- the shares of the other models */

static size_t
entries_of(const p2p_study *self, size_t model)
{
    return self->is_refused[model] ? 0 : p2pi_study_fit_count(&self->fits[model]);
}

static size_t
count_shares(const p2p_study *self)
{
    size_t count = 0;

    for (size_t i = 0; i < self->plan->model_count; i++)
        count += entries_of(self, i);
    return count;
}

static p2p_status
fill_shares(p2p_study *self, double *share)
{
    for (size_t i = 0; i < self->plan->model_count; share += entries_of(self, i++))
        memcpy(share, self->shares[i], entries_of(self, i) * sizeof *share);
    return P2P_OK;
}

static p2p_status
use_shares(p2p_study *self, const double *sums)
{
    for (size_t i = 0; i < self->plan->model_count; i++) {
        const size_t count = entries_of(self, i);

        if (count > 0 && self->fits[i].points == 0)
            p2pi_units_check_model(self, i, sums);
        if (count > 0)
            p2pi_study_fit_use(&self->fits[i], sums);
        sums += count;
    }
    return P2P_OK;
}

/* ---- the sequence */

enum { SIZES, NAMES, COUNTS, TOTALS, SQUARES, REFUSALS, SHARES, COMPLETE };

static const struct {
    size_t (*count)(const p2p_study *self); /* 0: the step is left out */
    p2p_status (*fill)(p2p_study *self, double *share);
    p2p_status (*use)(p2p_study *self, const double *sums);
} steps[COMPLETE] = {
    [SIZES] = { p2pi_levels_count_sizes, p2pi_levels_fill_sizes, p2pi_levels_use_sizes },
    [NAMES] = { p2pi_levels_count_names, p2pi_levels_fill_names, p2pi_levels_use_names },
    [COUNTS] = { count_counts, fill_counts, use_counts },
    [TOTALS] = { count_totals, fill_totals, use_totals },
    [SQUARES] = { count_squares, fill_squares, use_squares },
    [REFUSALS] = { count_refusals, fill_refusals, use_refusals },
    [SHARES] = { count_shares, fill_shares, use_shares },
};

static size_t
step_after(size_t step)
{
    return step == SHARES ? REFUSALS : step + 1;
}

/* Go to the first step with a sum, from this one on. */
static p2p_status
go_to(p2p_study *self, size_t step)
{
    for (; steps[step].count(self) == 0; step = step_after(step))
        if (step == REFUSALS) {
            P2P_TRY(p2pi_study_tables_make(self));
            self->step = COMPLETE;
            return P2P_OK;
        }
    self->step = step;
    return P2P_OK;
}

p2p_status
p2pi_study_new(p2p_study **out, const p2pi_study_setup *setup)
{
    p2p_status st;

    if ((*out = calloc(1, sizeof **out)) == NULL)
        return p2pi_fail_memory("study", sizeof **out);
    st = p2pi_arena_new(&(*out)->arena);
    if (st == P2P_OK)
        st = open_run(*out, setup);
    if (st == P2P_OK)
        st = go_to(*out, SIZES);
    if (st != P2P_OK)
        p2p_study_destroy(out);
    return st;
}

size_t
p2pi_study_count(const p2p_study *self)
{
    return self->step < COMPLETE ? steps[self->step].count(self) : 0;
}

p2p_status
p2pi_study_fill(p2p_study *self, double *share)
{
    return steps[self->step].fill(self, share);
}

p2p_status
p2pi_study_use(p2p_study *self, const double *sums)
{
    P2P_TRY(steps[self->step].use(self, sums));
    return go_to(self, step_after(self->step));
}
