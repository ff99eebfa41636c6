/*
 * Builds a contest (contest.h) from the command line: one command per method, a control run without communication,
 * and the measure by which they are ranked.
 */
#include "compare/compare_study.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#define CONTROL_LABEL "no communication"
#define WORD TRIAL_SEPARATOR
#define ONE_ROUND WORD "--rounds" WORD "1"

enum { LOCAL_STEPS_MAX = 1000000 };

/* ---- commands */

/* The control has the problem of the methods, but not their network. */
static bool
describes_problem(const char *name)
{
    static const char *const names[] = { "label", "data",          "problem", "shard",  "site-rows",
                                         "batch", "batch-shuffle", "dtype",   "optimum" };

    for (size_t i = 0; i < sizeof names / sizeof *names && name != NULL; i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return name == NULL;
}

/* A random split has its own seed. It follows the trial, so that the spread includes the split. */
static bool
lacks_seed(const compare_option *o)
{
    return o->name != NULL && strcmp(o->name, "shard") == 0 && strstr(o->value, "seed=") == NULL &&
           (p2p_spec_traits("shard", o->value) & P2P_SPEC_DRAWS);
}

static void
put_option(FILE *out, const char *name, const char *value)
{
    if (name != NULL && value != NULL)
        fprintf(out, WORD "--%s", name);
    if (value != NULL)
        fprintf(out, WORD "%s", value);
}

static void
put_common(FILE *out, const compare_request *r, bool is_control)
{
    fputs("p2popt" WORD "run", out);
    for (const compare_option *o = r->options; o < r->options + r->option_count; o++) {
        if (is_control && !describes_problem(o->name))
            continue;
        put_option(out, o->name, o->value);
        if (lacks_seed(o))
            fprintf(out, "%cseed=" TRIAL_SEED, strchr(o->value, ':') != NULL ? ',' : ':');
    }
    if (is_control || compare_request_get(r, "transport") == NULL)
        put_option(out, "transport", "sim");
    if (is_control || compare_request_get(r, "tolerance") == NULL) /* every method runs all rounds */
        put_option(out, "tolerance", "0");
}

static FILE *
begin_command(compare_study *self, size_t i, size_t *size)
{
    free(self->commands[i]);
    self->commands[i] = NULL;
    return open_memstream(&self->commands[i], size);
}

static p2p_status
end_command(compare_study *self, size_t i, FILE *out)
{
    if (out == NULL || fclose(out) != 0)
        return p2p_fail(P2P_ENOMEM, "no memory for a command");
    self->contest.contestants[i] = (p2p_contestant){ self->labels[i], self->commands[i], 0 };
    self->contest.count = i + 1;
    return P2P_OK;
}

static const char *
plus_before(const char *part)
{
    return part != NULL ? " + " : "";
}

static void
name_method(char label[COMPARE_TEXT_SIZE], const compare_method *m)
{
    if (m->label != NULL)
        snprintf(label, COMPARE_TEXT_SIZE, "%s", m->label);
    else
        snprintf(label, COMPARE_TEXT_SIZE, "%s%s%s%s%s", m->spec, plus_before(m->compressor),
                 m->compressor != NULL ? m->compressor : "", plus_before(m->aggregator),
                 m->aggregator != NULL ? m->aggregator : "");
}

/* `ending` has further words. */
static p2p_status
add_method(compare_study *self, size_t i, const char *ending)
{
    const compare_method *m = &self->request->methods[i];
    char spec[2 * COMPARE_TEXT_SIZE];
    size_t size;
    FILE *out;

    P2P_TRY(p2p_step_grid(spec, sizeof spec, m->spec));
    name_method(self->labels[i], m);
    if ((out = begin_command(self, i, &size)) != NULL) {
        put_common(out, self->request, false);
        put_option(out, "method", spec);
        put_option(out, "compressor", m->compressor);
        put_option(out, "aggregator", m->aggregator);
        fputs(ending, out);
    }
    return end_command(self, i, out);
}

static p2p_status
add_methods(compare_study *self, const char *ending)
{
    for (size_t i = 0; i < self->request->method_count; i++)
        P2P_TRY(add_method(self, i, ending));
    return P2P_OK;
}

/* Each node makes as many steps as the methods have rounds. */
static p2p_status
add_control(compare_study *self, double nodes)
{
    const compare_request *r = self->request;
    const size_t i = r->method_count;
    size_t size;
    FILE *out = begin_command(self, i, &size);

    strcpy(self->labels[i], CONTROL_LABEL);
    if (out != NULL) {
        put_common(out, r, true);
        fprintf(out, WORD "--nodes" WORD "%.0f" WORD "--topology" WORD "star", nodes);
        fprintf(out, WORD "--method" WORD "local-sgd:step=auto*{1},tau=%lu" ONE_ROUND,
                r->rounds < LOCAL_STEPS_MAX ? r->rounds : LOCAL_STEPS_MAX);
    }
    return end_command(self, i, out);
}

/* ---- the pilot: one round of each contestant finds mistakes at once, and shows which fields the problem has */

static p2p_status
run_pilot(compare_study *self, size_t first, const trial_outcome **outcome)
{
    contest pilot = { .config = { .seed = self->request->config.seed, .candidates = 1, .seeds = 2 },
                      .count = self->contest.count - first };
    p2p_status st;

    memcpy(pilot.contestants, self->contest.contestants + first, pilot.count * sizeof *pilot.contestants);
    st = contest_run(&pilot, &self->pool, "first round");
    if (st == P2P_OK)
        *outcome = contest_outcome(&pilot, 0, 0);
    else if (pilot.culprit < pilot.count)
        p2p_fail(st, "%s: %s", pilot.contestants[pilot.culprit].label, p2p_last_error());
    contest_clear(&pilot);
    return st;
}

/* The suboptimality of a run with minibatches has a floor, so such a run may reach no limit. */
static const char *
default_measure(const compare_request *r, const trial_outcome *pilot)
{
    const char *batch = compare_request_get(r, "batch");

    if (!isnan(trial_final(pilot, "validation_accuracy")))
        return "validation_accuracy";
    if (!isnan(trial_final(pilot, "validation_loss")))
        return "validation_loss";
    if (isnan(trial_final(pilot, "gap")))
        return "objective";
    return batch != NULL && strcmp(batch, "0") != 0 ? "gap" : "bits_per_node when gap <= 1e-6";
}

static p2p_status
choose_measure(compare_study *self, const trial_outcome *pilot)
{
    const compare_request *r = self->request;

    if (pilot->diverged)
        return p2p_fail(P2P_EINVAL, "%s diverges in its first round: expected a smaller initial step size",
                        self->labels[0]);
    self->measure_text = r->measure != NULL ? r->measure : default_measure(r, pilot);
    snprintf(self->measure_words, sizeof self->measure_words, "%s", self->measure_text);
    if (trial_measure_parse(&self->measure, self->measure_words) != P2P_OK)
        return p2p_fail(P2P_EPARSE, "--measure '%s': %s", self->measure_text, p2p_last_error());
    if (isnan(trial_measure_value(&self->measure, pilot)))
        return p2p_fail(P2P_EINVAL,
                        "--measure '%s': these runs do not report this value: expected fields of run.jsonl, such as "
                        "objective, round or bits_per_node",
                        self->measure_text);
    return P2P_OK;
}

/* Some problems, such as variational inequalities, have no method that trains without communication. */
static p2p_status
try_control(compare_study *self, double nodes)
{
    const trial_outcome *pilot;
    p2p_status st;

    P2P_TRY(add_control(self, nodes));
    st = run_pilot(self, self->request->method_count, &pilot);
    if (st == P2P_EINVAL) {
        fprintf(stderr, "p2popt-lab compare: notice: this row is omitted: %s\n", p2p_last_error());
        self->contest.count--;
        return P2P_OK;
    }
    return st;
}

/* ---- the study */

/*
 * All methods get the same number of rounds. The reports of p2popt run depend on the clock, and are too coarse for
 * the first passage of a limit.
 */
static void
choose_rounds(char *out, size_t capacity, const compare_study *self)
{
    const unsigned long every = self->request->rounds / (self->measure.reading == MEASURE_WHEN ? 1000 : 100);
    const size_t used = (size_t)snprintf(out, capacity, WORD "--rounds" WORD "%lu", self->request->rounds);

    if (compare_request_get(self->request, "report-every") == NULL)
        snprintf(out + used, capacity - used, WORD "--report-every" WORD "%lu", every > 0 ? every : 1);
}

p2p_status
compare_study_run(compare_study *self, const compare_request *request)
{
    contest *c = &self->contest;
    const trial_outcome *pilot = NULL;
    char reports[64];
    p2p_status st;

    self->request = request;
    self->pool.jobs.size = request->jobs;
    P2P_TRY(add_methods(self, ONE_ROUND));
    P2P_TRY(run_pilot(self, 0, &pilot));
    P2P_TRY(choose_measure(self, pilot));
    choose_rounds(reports, sizeof reports, self);
    P2P_TRY(add_methods(self, reports));
    P2P_TRY(try_control(self, trial_final(pilot, "nodes")));
    c->config = request->config;
    c->bounded = request->method_count;
    for (size_t i = 0; i < c->count; i++) {
        c->contestants[i].maximise = trial_measure_is_accuracy(&self->measure);
        c->goals[i] = &self->measure;
    }
    st = contest_run(c, &self->pool, "compare");
    if (st != P2P_OK && c->culprit < c->count)
        return p2p_fail(st, "%s: %s", self->labels[c->culprit], p2p_last_error());
    return st;
}

void
compare_study_clear(compare_study *self)
{
    contest_clear(&self->contest);
    trial_pool_clear(&self->pool);
    for (size_t i = 0; i < CONTESTANTS_MAX; i++)
        free(self->commands[i]);
}
