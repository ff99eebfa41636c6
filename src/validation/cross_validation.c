#include "validation/cross_validation.h"

#include "base/decimal.h"
#include "base/fail.h"
#include "base/spec.h"
#include "data/split.h"
#include "problem/problems.h"
#include "statistics/fitter.h"
#include "validation/held_out.h"

#include <stdlib.h>

/* Three digits keep the spec of the result short. */
static const double penalties[] = { 100,  31.6,    10,   3.16,    1,    0.316,   0.1, 0.0316,
                                    0.01, 0.00316, 1e-3, 3.16e-4, 1e-4, 3.16e-5, 1e-5 };
enum { PENALTIES = sizeof penalties / sizeof *penalties };
enum { SUMS_MAX = 200 };     /* for one penalty */
enum { ROWS, LOSS, LOSSES }; /* entries of the sum of the losses */

typedef struct {
    p2p_data *own, *others; /* the rows of the fold, and those for its fit */
    p2p_problem *test, *training;
    p2pi_fitter *fitter; /* NULL: the fit of the present penalty is complete */
    double *x;
} fold;

struct p2pi_cross_validation {
    const char *spec;
    char chosen[P2PI_SPEC_MAX];
    p2p_penalty_trial trials[PENALTIES];
    size_t tried, best, sums;
    int is_done;
    size_t count;
    fold of[];
};

static int
has_penalty(const p2pi_problem_vt *problem)
{
    for (const p2p_option *o = problem != NULL ? problem->entry.options : NULL; o != NULL && o->key != NULL; o++)
        if (strncmp(o->key, "lambda", strlen("lambda")) == 0)
            return 1;
    return 0;
}

p2p_status
p2pi_cross_validation_check(const char *spec)
{
    if (!has_penalty(p2pi_problem_named(spec)))
        return p2p_fail(P2P_EINVAL, "folds: the problem %s has no penalty: expected one with the option lambda",
                        spec);
    if (strstr(spec, ":lam") != NULL || strstr(spec, ",lam") != NULL)
        return p2p_fail(P2P_EINVAL, "folds: the problem %s sets lambda: expected none, because the folds choose it",
                        spec);
    return P2P_OK;
}

static void
write_spec(const p2pi_cross_validation *self, double lambda, char text[P2PI_SPEC_MAX])
{
    p2pi_print(text, P2PI_SPEC_MAX, "%s%clambda=%g", self->spec, strchr(self->spec, ':') != NULL ? ',' : ':', lambda);
}

static p2p_status
open_problem(const p2pi_cross_validation *self, p2p_problem **out, const p2p_data *rows, double lambda)
{
    char spec[P2PI_SPEC_MAX];

    write_spec(self, lambda, spec);
    p2p_problem_destroy(out);
    return p2p_problem_new(out, spec, rows, P2P_F64, 0, 1, 0);
}

static p2p_status
begin_fits(p2pi_cross_validation *self)
{
    p2p_status st = P2P_OK;

    self->sums = 0;
    for (fold *f = self->of; f < self->of + self->count && st == P2P_OK; f++)
        if ((st = open_problem(self, &f->training, f->others, penalties[self->tried])) == P2P_OK) {
            p2pi_problem_reweigh(f->training, (double)p2p_data_rows(f->others));
            st = p2pi_fitter_new(&f->fitter, f->training, f->x, NULL);
        }
    return st;
}

/* The penalty of the test has no effect, because p2pi_loss_sum subtracts it. */
static p2p_status
open_fold(const p2pi_cross_validation *self, fold *f, const p2p_data *data, uint8_t number)
{
    p2p_status st;

    if ((st = p2pi_data_select(&f->own, data, data->folds, number, 0)) != P2P_OK ||
        (st = p2pi_data_select(&f->others, data, data->folds, number, 1)) != P2P_OK ||
        (st = open_problem(self, &f->test, f->own, penalties[PENALTIES - 1])) != P2P_OK)
        return st;
    if (!p2pi_fitter_accepts(f->test))
        return p2p_fail(P2P_ENOTSUP,
                        "folds: the method newton cannot fit the problem %s: expected a smooth regression model",
                        self->spec);
    f->x = calloc(p2p_problem_dim(f->test), sizeof *f->x);
    return f->x != NULL ? P2P_OK : p2pi_fail_memory("folds", p2p_problem_dim(f->test) * sizeof *f->x);
}

p2p_status
p2pi_cross_validation_new(p2pi_cross_validation **out, const char *spec, const p2p_data *data, size_t folds)
{
    p2pi_cross_validation *self = *out = calloc(1, sizeof *self + folds * sizeof *self->of);
    p2p_status st = P2P_OK;

    if (self == NULL)
        return p2pi_fail_memory("folds", sizeof *self);
    self->spec = spec;
    self->count = folds;
    for (size_t k = 0; k < folds && st == P2P_OK; k++)
        st = open_fold(self, &self->of[k], data, (uint8_t)k);
    if (st != P2P_OK || (st = begin_fits(self)) != P2P_OK)
        p2pi_cross_validation_destroy(out);
    return st;
}

static void
close_folds(p2pi_cross_validation *self)
{
    for (fold *f = self->of; f < self->of + self->count; f++) {
        p2pi_fitter_destroy(&f->fitter);
        p2p_problem_destroy(&f->test);
        p2p_problem_destroy(&f->training);
        p2p_data_destroy(&f->own);
        p2p_data_destroy(&f->others);
        free(f->x);
        f->x = NULL;
    }
}

void
p2pi_cross_validation_destroy(p2pi_cross_validation **self)
{
    if (*self == NULL)
        return;
    close_folds(*self);
    free(*self);
    *self = NULL;
}

/* ---- sums */

static size_t
entries_of_fits(const p2pi_cross_validation *self)
{
    size_t count = 0;

    for (const fold *f = self->of; f < self->of + self->count; f++)
        count += f->fitter != NULL ? p2pi_fitter_count(f->fitter) : 0;
    return count;
}

size_t
p2pi_cross_validation_count(const p2pi_cross_validation *self)
{
    const size_t entries = entries_of_fits(self);

    if (self->is_done)
        return 0;
    return entries > 0 ? entries : LOSSES;
}

p2p_status
p2pi_cross_validation_fill(p2pi_cross_validation *self, double *share)
{
    const int is_fitted = entries_of_fits(self) == 0;
    p2p_status st = P2P_OK;

    for (fold *f = self->of; f < self->of + self->count && st == P2P_OK; f++)
        if (is_fitted) {
            share[ROWS] += (double)p2p_data_rows(f->own);
            share[LOSS] += p2pi_loss_sum(f->test, f->x);
        } else if (f->fitter != NULL) {
            st = p2pi_fitter_fill(f->fitter, share);
            share += p2pi_fitter_count(f->fitter);
        }
    return st;
}

static p2p_status
choose(p2pi_cross_validation *self)
{
    self->is_done = 1;
    write_spec(self, penalties[self->best], self->chosen);
    close_folds(self);
    return P2P_OK;
}

/* Of two equal losses, the larger penalty wins. */
static p2p_status
use_losses(p2pi_cross_validation *self, const double *sums)
{
    self->trials[self->tried] = (p2p_penalty_trial){ penalties[self->tried], sums[LOSS] / sums[ROWS] };
    if (self->trials[self->tried].loss < self->trials[self->best].loss)
        self->best = self->tried;
    return ++self->tried < PENALTIES ? begin_fits(self) : choose(self);
}

static p2p_status
use_fits(p2pi_cross_validation *self, const double *sums)
{
    for (fold *f = self->of; f < self->of + self->count; f++) {
        const size_t count = f->fitter != NULL ? p2pi_fitter_count(f->fitter) : 0;
        const p2p_status st = count > 0 ? p2pi_fitter_use(f->fitter, sums) : P2P_OK;

        if (st != P2P_OK)
            return st;
        if (count > 0 && p2pi_fitter_has_converged(f->fitter))
            p2pi_fitter_destroy(&f->fitter);
        sums += count;
    }
    return ++self->sums < SUMS_MAX ? P2P_OK : p2p_fail(P2P_EDIVERGED, "no fit after %d steps", SUMS_MAX);
}

p2p_status
p2pi_cross_validation_use(p2pi_cross_validation *self, const double *sums)
{
    p2p_status st;

    if (entries_of_fits(self) == 0)
        return use_losses(self, sums);
    if ((st = use_fits(self, sums)) == P2P_EDIVERGED && self->tried > 0)
        return choose(self);
    return st == P2P_OK ? st : p2pi_fail_context(st, "cross-validation, lambda=%g", penalties[self->tried]);
}

void
p2pi_cross_validation_result(const p2pi_cross_validation *self, p2p_validation *out)
{
    out->folds = self->count;
    out->lambda = penalties[self->best];
    out->problem = self->chosen;
    out->trials = self->trials;
    out->trial_count = self->tried;
}
