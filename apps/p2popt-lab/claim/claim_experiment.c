/* Runs the experiment for a claim: tunes and measures each case, then tests the claim's inequalities. */
#include "claim/claim_experiment.h"

#include "claim/claim_formula.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- commands */

static bool
is_command(const claim_case *of_case, const char *name)
{
    return strcspn(of_case->command, " ") == strlen(name) && strncmp(of_case->command, name, strlen(name)) == 0;
}

static bool
begins_value(const char *words, const char *at)
{
    return at == words || at[-1] == ' ' || at[-1] == '=' || at[-1] == ':';
}

/* A word or a value that begins with "./" is a path relative to the file of the claim. */
static void
put_words(FILE *out, const claim *c, const char *words)
{
    const char *slash = strrchr(c->path, '/');

    fputs(*words != '\0' ? TRIAL_SEPARATOR : "", out);
    for (const char *at = words; *at != '\0'; at++)
        if (slash != NULL && strncmp(at, "./", 2) == 0 && begins_value(words, at))
            fprintf(out, "%.*s", (int)(slash - c->path), c->path);
        else
            fputc(*at == ' ' ? *TRIAL_SEPARATOR : *at, out);
}

static bool
has_option(const claim_case *of_case, const char *option)
{
    return strstr(of_case->command, option) != NULL || strstr(of_case->arguments, option) != NULL;
}

static p2p_status
add_contestant(claim_experiment *self, size_t i)
{
    const claim *c = self->claim;
    const claim_case *of_case = &c->cases[i];
    size_t size;
    FILE *out = open_memstream(&self->commands[i], &size);

    if (out == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for a command");
    fputs(is_command(of_case, "gof") || is_command(of_case, "plan") ? "p2popt-lab" : "p2popt", out);
    put_words(out, c, of_case->command);
    if (is_command(of_case, "run") && !has_option(of_case, "--transport"))
        put_words(out, c, "--transport sim");
    if (is_command(of_case, "run") && has_option(of_case, "--rounds") && !has_option(of_case, "--tolerance"))
        put_words(out, c, "--tolerance 0"); /* the cases of a claim are compared after a fixed number of rounds */
    put_words(out, c, of_case->arguments);
    if (fclose(out) != 0)
        return p2p_fail(P2P_ENOMEM, "no memory for a command");
    self->contest.contestants[i] = (p2p_contestant){ of_case->label, self->commands[i], of_case->maximise };
    self->contest.minima[i] = of_case->minimum;
    if (strchr(of_case->arguments, '{') != NULL)
        self->contest.goals[i] = &c->measures[of_case->goal].of_trial;
    return P2P_OK;
}

/* ---- inequalities */

static double
value_of(const claim_experiment *self, size_t of_case, size_t measure, size_t s)
{
    return trial_measure_value(&self->claim->measures[measure].of_trial, contest_outcome(&self->contest, of_case, s));
}

p2p_median
claim_experiment_median(const claim_experiment *self, size_t of_case, size_t measure)
{
    double values[CLAIM_SEEDS];

    for (size_t s = 0; s < self->contest.seeds; s++)
        values[s] = value_of(self, of_case, measure, s);
    return p2p_median_of(values, self->contest.seeds);
}

static bool
is_quality(const char *field)
{
    static const char *const words[] = { "accuracy", "objective", "value", "loss", "gap" };

    for (size_t i = 0; field != NULL && i < sizeof words / sizeof *words; i++)
        if (strstr(field, words[i]) != NULL)
            return true;
    return false;
}

/*
 * Finer tuning would improve the goal, and the other costs of reaching a limit of the same field.
 * NaN: the tuning has not found its end, which leaves each measure of quality open too.
 */
static double
gain_of(const claim_experiment *self, size_t of_case, size_t measure)
{
    const trial_measure *goal = self->contest.goals[of_case], *m = &self->claim->measures[measure].of_trial;
    const double resolution = p2p_comparison_standing(self->contest.comparison, of_case)->resolution;

    if (goal == NULL)
        return 1;
    if (m == goal || (goal->trigger != NULL && m->trigger != NULL && strcmp(goal->trigger, m->trigger) == 0))
        return resolution;
    return isnan(resolution) && (is_quality(m->field) || is_quality(m->trigger)) ? NAN : 1;
}

static bool
has_failed(const claim_experiment *self, size_t of_case, size_t measure, size_t s)
{
    return contest_outcome(&self->contest, of_case, s)->diverged || isinf(value_of(self, of_case, measure, s));
}

/* Better tuning might also avoid a value that fails with some seeds. These get the median of the other seeds. */
static double
improved_value(const claim_experiment *self, size_t of_case, size_t measure, size_t s)
{
    const bool is_tuned = p2p_comparison_standing(self->contest.comparison, of_case)->candidate_count > 0;
    double good[CLAIM_SEEDS] = { 0 };
    size_t count = 0;

    for (size_t other = 0; other < self->contest.seeds && is_tuned && has_failed(self, of_case, measure, s); other++)
        if (!has_failed(self, of_case, measure, other))
            good[count++] = value_of(self, of_case, measure, other);
    return gain_of(self, of_case, measure) *
           (count > 0 ? p2p_median_of(good, count).median : value_of(self, of_case, measure, s));
}

/* A gain without a bound gives the best value. A positive measure may be a divisor, so its best value is 0. */
static double
favoured_value(const claim_experiment *self, size_t of_case, size_t measure, size_t s, claim_favour favour)
{
    const claim_case *c = &self->claim->cases[of_case];
    const trial_measure *m = &self->claim->measures[measure].of_trial;
    const bool maximise = measure == c->goal ? c->maximise : trial_measure_is_accuracy(m);
    const double least = value_of(self, of_case, measure, s) >= 0 ? 0 : -INFINITY;
    const double improved = improved_value(self, of_case, measure, s);
    double bound = NAN;

    if (isnan(improved))
        return maximise ? INFINITY : least;
    if (favour == CLAIM_MORE_ROUNDS && c->replaces == CLAIM_NONE)
        bound = trial_measure_bound(m, contest_outcome(&self->contest, of_case, s));
    return maximise ? fmax(improved, bound) : fmax(fmin(improved, bound), least);
}

/* The case whose numbers stand for an operand. `control` may be CLAIM_NONE. */
static size_t
source_of(const claim *c, const claim_term *term, size_t control)
{
    return control != CLAIM_NONE && c->cases[control].replaces == term->of_case ? control : term->of_case;
}

/* The case `favoured` gets the favour. It may be CLAIM_NONE. */
static claim_check
test_formula(const claim_experiment *self, const claim_formula *formula, size_t control, size_t favoured,
             claim_favour favour)
{
    const size_t seeds = self->contest.seeds;
    const bool less = formula->relation[0] == '<', or_equal = formula->relation[1] == '=';
    double sides[2][CLAIM_SEEDS];
    const double *lower = sides[!less], *higher = sides[less];
    size_t holding = 0;

    for (size_t s = 0; s < seeds; s++) {
        claim_values values = { 0 };

        for (const claim_term *t = formula->terms; t < formula->terms + formula->count; t++) {
            const size_t source = source_of(self->claim, t, control);

            if (isnan(t->number))
                values.of[t->of_case][t->measure] = source == favoured
                                                        ? favoured_value(self, source, t->measure, s, favour)
                                                        : value_of(self, source, t->measure, s);
        }
        for (int side = 0; side < 2; side++)
            sides[side][s] = claim_formula_side(formula, side, &values);
        holding += or_equal ? higher[s] - lower[s] >= 0 : higher[s] > lower[s];
    }
    return (claim_check){ .result = p2p_paired_less(lower, higher, seeds, or_equal, self->level),
                          .doubt = CLAIM_NO_FAVOUR,
                          .left = p2p_median_of(sides[0], seeds),
                          .right = p2p_median_of(sides[1], seeds),
                          .holding = holding };
}

static p2p_status
check_formula(const claim_experiment *self, claim_check *out, const claim_formula *formula, size_t control)
{
    const claim *c = self->claim;

    for (const claim_term *t = formula->terms; t < formula->terms + formula->count; t++)
        if (isnan(t->number) && isnan(claim_experiment_median(self, source_of(c, t, control), t->measure).median))
            return p2p_fail(P2P_EINVAL, "%s:%u: the output of case %s has no number for measure %s", c->path,
                            formula->line, c->cases[source_of(c, t, control)].label, c->measures[t->measure].label);
    *out = test_formula(self, formula, control, CLAIM_NONE, CLAIM_NO_FAVOUR);
    for (claim_favour favour = CLAIM_BETTER_TUNING; favour <= CLAIM_MORE_ROUNDS; favour++)
        for (size_t i = 0; i < c->case_count && out->result != P2P_UNDECIDED; i++)
            if (test_formula(self, formula, control, i, favour).result != out->result) {
                out->result = P2P_UNDECIDED;
                out->doubt = favour;
            }
    return P2P_OK;
}

/* ---- controls */

static bool
tests_quality(const claim *c, const claim_formula *formula, size_t of_case)
{
    for (const claim_term *t = formula->terms; t < formula->terms + formula->count; t++) {
        const trial_measure *m = &c->measures[t->measure].of_trial;

        if (isnan(t->number) && t->of_case == of_case && (is_quality(m->field) || is_quality(m->trigger)))
            return true;
    }
    return false;
}

static p2p_status
check_control(claim_experiment *self, size_t i)
{
    const claim *c = self->claim;
    claim_control *worst = &self->controls[i];

    worst->formula = CLAIM_NONE;
    for (size_t f = 0; f < c->formula_count; f++) {
        claim_check check = { 0 };

        if (!tests_quality(c, &c->formulas[f], c->cases[i].replaces))
            continue;
        P2P_TRY(check_formula(self, &check, &c->formulas[f], i));
        if (worst->formula == CLAIM_NONE || check.result < worst->check.result)
            *worst = (claim_control){ f, check };
    }
    return P2P_OK;
}

static bool
lacks_control(const claim *c)
{
    for (size_t i = 0; i < c->case_count; i++)
        if (c->cases[i].replaces != CLAIM_NONE)
            return false;
    for (const claim_formula *f = c->formulas; f < c->formulas + c->formula_count; f++)
        for (const claim_term *t = f->terms; t < f->terms + f->count; t++)
            if (isnan(t->number) && trial_measure_is_accuracy(&c->measures[t->measure].of_trial))
                return true;
    return false;
}

/* ---- the verdict */

/* A control matters to a part only if the part tests its case. */
static bool
controls_fail(const claim_experiment *self, size_t part)
{
    const claim *c = self->claim;

    for (size_t i = 0; i < c->case_count; i++) {
        if (c->cases[i].replaces == CLAIM_NONE || self->controls[i].check.result == P2P_WORSE)
            continue;
        for (const claim_formula *f = c->formulas; f < c->formulas + c->formula_count; f++)
            if (part == CLAIM_NONE || (f->part == part && tests_quality(c, f, c->cases[i].replaces)))
                return false;
    }
    return !self->lacks_control;
}

/* The part CLAIM_NONE is the whole claim. */
static claim_verdict
verdict_of(const claim_experiment *self, size_t part)
{
    const claim *c = self->claim;
    bool decided = controls_fail(self, part);

    if (c->modelled != NULL)
        return CLAIM_MODELLED;
    for (size_t f = 0; f < c->formula_count; f++) {
        if (part != CLAIM_NONE && c->formulas[f].part != part)
            continue;
        if (self->checks[f].result == P2P_WORSE)
            return CLAIM_NOT_REPRODUCED;
        decided &= self->checks[f].result == P2P_BETTER;
    }
    return decided ? CLAIM_REPRODUCED : CLAIM_UNDECIDED;
}

static p2p_status
evaluate_claim(claim_experiment *self)
{
    const claim *c = self->claim;

    for (size_t f = 0; f < c->formula_count; f++)
        P2P_TRY(check_formula(self, &self->checks[f], &c->formulas[f], CLAIM_NONE));
    for (size_t i = 0; i < c->case_count; i++)
        if (c->cases[i].replaces != CLAIM_NONE)
            P2P_TRY(check_control(self, i));
    self->lacks_control = lacks_control(c);
    self->verdict = verdict_of(self, CLAIM_NONE);
    for (size_t part = 0; part < c->part_count; part++)
        self->parts[part] = verdict_of(self, part);
    return P2P_OK;
}

p2p_status
claim_experiment_run(claim_experiment *out, const claim *c, const claim_design *design, trial_pool *pool)
{
    const size_t runs = pool->runs;
    const double cpu_seconds = pool->cpu_seconds;
    p2p_status st;

    *out = (claim_experiment){ .claim = c,
                               .level = design->level,
                               .contest = { .config = design->config, .count = c->case_count } };
    out->contest.config.tuning_seeds = c->tuning_seeds;
    for (size_t i = 0; i < c->case_count; i++)
        P2P_TRY(add_contestant(out, i));
    st = contest_run(&out->contest, pool, c->name);
    out->runs = pool->runs - runs;
    out->cpu_seconds = pool->cpu_seconds - cpu_seconds;
    if (st == P2P_OK)
        return evaluate_claim(out);
    if (out->contest.culprit < c->case_count)
        return p2p_fail(st, "%s:%u: %s", c->path, c->cases[out->contest.culprit].line, p2p_last_error());
    return p2p_fail(st, "%s: %s", c->path, p2p_last_error());
}

void
claim_experiment_clear(claim_experiment *self)
{
    contest_clear(&self->contest);
    for (size_t i = 0; i < CLAIM_ITEMS; i++)
        free(self->commands[i]);
}
