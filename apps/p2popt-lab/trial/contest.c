/* Runs a statistical comparison (p2p_comparison) in which each contestant is a command line. */
#include "trial/contest.h"

#include "common/progress.h"

#include <math.h>
#include <stdlib.h>

static p2p_status
check_minima(const contest_minimum *given, const trial_outcome *outcome)
{
    P2P_TRY(trial_check_minimum(outcome, "objective", trial_final(outcome, "optimum")));
    if (given->field == NULL)
        return P2P_OK;
    return trial_check_minimum(outcome, given->field, given->value);
}

/* A made-up value may be refused with a message. A crash is always an error. */
static p2p_status
enter_score(const contest *self, p2p_trial *trial, const trial_outcome *outcome)
{
    const trial_measure *goal = self->goals[trial->contestant];

    if (outcome->error[0] != '\0' && trial->optional && outcome->result != NULL)
        return P2P_OK;
    if (outcome->error[0] != '\0')
        return p2p_fail(outcome->is_refused ? P2P_EINVAL : P2P_EIO, "%s", outcome->error);
    if (check_minima(&self->minima[trial->contestant], outcome) != P2P_OK)
        return trial->optional ? P2P_OK : P2P_EINVAL;
    trial->score = goal != NULL ? trial_measure_value(goal, outcome) : 0;
    trial->shortfall = goal != NULL ? trial_measure_shortfall(goal, outcome) : 0;
    if (trial->contestant < self->bounded)
        trial->bound = trial_measure_bound(goal, outcome);
    if (isnan(trial->score) && !trial->optional)
        return p2p_fail(P2P_EINVAL, "the output has no number for the field %s%s%s", goal->field,
                        goal->trigger != NULL ? " or " : "", goal->trigger != NULL ? goal->trigger : "");
    return P2P_OK;
}

static p2p_status
run_trials(contest *self, trial_pool *pool, p2p_trial *trials, size_t count)
{
    p2p_status st = P2P_OK;

    free(self->outcomes);
    if ((self->outcomes = calloc(count, sizeof *self->outcomes)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu trials", count);
    for (size_t k = 0; k < count; k++) {
        progress_update(NAN, "%s, %zu runs", trials[k].measuring ? "measuring" : "tuning", pool->runs);
        P2P_TRY(trial_pool_start(pool, trials[k].text, trials[k].seed, &self->outcomes[k]));
    }
    P2P_TRY(trial_pool_wait(pool));
    for (size_t k = 0; k < count && st == P2P_OK; k++) {
        st = enter_score(self, &trials[k], self->outcomes[k]);
        if (st != P2P_OK)
            self->culprit = trials[k].contestant;
    }
    return st;
}

p2p_status
contest_run(contest *self, trial_pool *pool, const char *name)
{
    p2p_trial *trials;
    size_t count;
    p2p_status st;

    self->culprit = self->count;
    self->config.size = sizeof self->config;
    progress_begin("%s", name);
    st = p2p_comparison_new(&self->comparison, self->contestants, self->count, &self->config);
    while (st == P2P_OK) {
        st = p2p_comparison_next(self->comparison, &trials, &count);
        if (st != P2P_OK || count == 0)
            break;
        st = run_trials(self, pool, trials, count);
    }
    progress_end();
    if (st == P2P_OK)
        self->seeds = p2p_comparison_standing(self->comparison, 0)->seeds;
    return st;
}

void
contest_clear(contest *self)
{
    p2p_comparison_destroy(&self->comparison);
    free(self->outcomes);
    self->outcomes = NULL;
}

const trial_outcome *
contest_outcome(const contest *self, size_t contestant, size_t s)
{
    return self->outcomes[contestant * self->seeds + s];
}

/* A run that has ended early keeps its last report. After a divergence, it has the worst value. */
static p2p_median
median_at(const contest *self, size_t contestant, size_t report, const char *field, double *values)
{
    for (size_t s = 0; s < self->seeds; s++) {
        const trial_outcome *o = contest_outcome(self, contestant, s);

        if (report >= o->reports.count && o->diverged)
            values[s] = trial_measure_value(&(trial_measure){ .field = field }, o);
        else
            values[s] = trial_reported(o, report < o->reports.count ? report : o->reports.count - 1, field);
    }
    return p2p_median_of(values, self->seeds);
}

size_t
contest_curve(const contest *self, size_t contestant, const char *x, const char *y,
              plot_point out[CONTEST_POINTS_MAX])
{
    double *values = calloc(self->seeds, sizeof *values);
    size_t reports = 0, count;

    for (size_t s = 0; s < self->seeds && values != NULL; s++)
        if (contest_outcome(self, contestant, s)->reports.count > reports)
            reports = contest_outcome(self, contestant, s)->reports.count;
    count = reports < CONTEST_POINTS_MAX ? reports : CONTEST_POINTS_MAX;
    for (size_t k = 0; k < count; k++) {
        const size_t report = count > 1 ? k * (reports - 1) / (count - 1) : 0;
        const p2p_median of_y = median_at(self, contestant, report, y, values);

        out[k] = (plot_point){ .x = median_at(self, contestant, report, x, values).median,
                               .y = of_y.median,
                               .low = of_y.low,
                               .high = of_y.high };
    }
    free(values);
    while (count > 1 && out[count - 2].y == TRIAL_GAP_MIN) /* the curve ends where it reaches the floor */
        count--;
    return count;
}

void
contest_print_candidates(FILE *out, const p2p_standing *standing)
{
    if (standing->candidate_count == 0) {
        fputs("    not tuned\n", out);
        return;
    }
    fprintf(out, "    tuned to %s%s; tried", standing->values, standing->at_edge ? ", AT THE EDGE of its grid" : "");
    for (size_t k = 0; k < standing->candidate_count; k++) {
        const p2p_candidate *c = &standing->candidates[k];

        fprintf(out, "%s %s ", k > 0 ? "," : "", c->values);
        if (isnan(c->score))
            fputs("(refused)", out);
        else
            fprintf(out, "(%.4g)", c->score);
    }
    fputc('\n', out);
}
