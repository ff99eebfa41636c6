/* The search behind p2popt tune. */
#include "tune/tuner.h"

#include "common/local_data.h"
#include "common/progress.h"
#include "common/signals.h"
#include "common/swarm_arguments.h"
#include "run/tolerated_nodes.h"
#include "tune/tune_candidates.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { FINALISTS = 5, REFERENCE_ROUNDS = 100 };

/* Better numbers can save this factor, so a candidate within this factor of the best one may still win. */
static const double slack = 3;
/* A smaller relative gain is noise. */
static const double min_gain = 0.02;

/* ---- one trial */

double
tuner_cost(const tuner *self, const tune_trial *trial)
{
    if (trial == NULL || trial->end != TRIAL_REACHED)
        return INFINITY;
    return self->request->by_bits ? trial->bytes : trial->seconds;
}

static bool
keepalives(const tuner *self, const tune_trial *trial, const tune_trial *other)
{
    return tuner_cost(self, trial) < (1 - min_gain) * tuner_cost(self, other);
}

/* Returns the choice with numbers instead of automatic values. Option up implies the compressor. */
static tune_choice
explicit_choice(const tune_trial *trial)
{
    tune_choice choice = trial->choice;

    if (trial->parameters.s[0] != '\0')
        choice.method = trial->parameters;
    choice.compressor = strstr(choice.method.s, ",up=") != NULL ? text_from("") : trial->compressor;
    return choice;
}

static bool
was_tried(const tuner *self, const tune_choice *choice)
{
    for (const tune_trial *t = self->trials; t < self->trials + self->count; t++) {
        tune_choice named = t->choice;

        named.compressor = t->compressor;
        if (memcmp(&t->choice, choice, sizeof *choice) == 0 || memcmp(&named, choice, sizeof *choice) == 0)
            return true;
    }
    return false;
}

/* Returns NULL if the choice is not new, or if the search has ended. share: of the remaining CPU time. */
static const tune_trial *
try_choice(tuner *self, const tune_choice *choice, double max_cost, double share)
{
    const double all = self->request->seconds, left = self->deadline - command_cpu_clock();
    const trial_limits limits = { max_cost, share * left, self->goal.kind == GOAL_NONE ? REFERENCE_ROUNDS : 0 };
    tune_trial *trial = &self->trials[self->count];

    self->complete &= !signals_stopped() && left > 0 && self->count < self->request->trials && self->status == P2P_OK;
    if (!self->complete || was_tried(self, choice))
        return NULL;
    progress_update(1 - left / all, "trial %zu: %.*s", ++self->count, (int)strcspn(choice->method.s, ":"),
                    choice->method.s);
    trial->choice = *choice;
    self->status = tune_trial_run(trial, self->request, &self->goal, limits);
    if (keepalives(self, trial, self->best))
        self->best = trial;
    return trial;
}

/* ---- candidates */

/*
 * If any candidate stops by itself, the default goal is to converge as in p2popt run, with checks and preconditioner.
 */
static void
prefer_convergence(void *user, const tune_choice *choice)
{
    tuner *self = user;
    p2p_swarm *swarm;

    if (tune_choice_swarm(choice, self->request->swarm, &swarm) == P2P_OK &&
        p2p_swarm_expects_checks(swarm, self->goal.first, self->request->byzantine != NULL)) {
        self->goal.kind = GOAL_TOLERANCE;
        self->goal.target = NAN;
        self->goal.is_default_gap = false;
        self->status = p2p_swarm_set(self->request->swarm, "tolerance", "auto");
    }
    p2p_swarm_destroy(&swarm);
}

/* The first candidate that reduces the loss gives the goal, if there is none. */
static void
find_goal(void *user, const tune_choice *choice)
{
    tuner *self = user;
    tune_goal *goal = &self->goal;
    const tune_trial *trial = goal->kind == GOAL_NONE ? try_choice(self, choice, INFINITY, 0.1) : NULL;

    if (trial == NULL || !(trial->measure < goal->initial))
        return;
    goal->kind = GOAL_LOSS;
    goal->target = trial->measure + 0.05 * (goal->initial - trial->measure);
    self->count = 0;
    progress_clear();
    fprintf(stderr, "p2popt tune: notice: the goal is --goal loss=%g, 95 %% of the decrease in %u rounds of %s\n",
            goal->target, trial->rounds, choice->method.s);
}

/*
 * Minibatches, robust aggregators and inexact methods have an error floor, which is not known in advance. The default
 * gap is therefore relaxed to the result of the first trial that makes progress, which becomes the one to beat.
 */
static void
relax_default_gap(tuner *self, tune_trial *trial)
{
    const bool has_run_out = trial->end == TRIAL_ROUNDS || trial->end == TRIAL_TIME;

    if (has_run_out && trial->measure < trial->first_measure) {
        self->goal.max_gap_of_mean = fmax((1 + min_gain) * trial->gap_of_mean, self->goal.target);
        self->goal.target = (1 + min_gain) * trial->measure;
        progress_clear();
        fprintf(stderr, "p2popt tune: notice: the goal is --goal gap=%g, which %s reaches in %u rounds%s\n",
                self->goal.target, trial->choice.method.s, trial->rounds,
                trial->end == TRIAL_TIME ? ". Increase --seconds to let that trial finish" : "");
        trial->end = TRIAL_REACHED;
        self->best = trial;
    }
    self->has_reference = self->best != NULL;
}

/*
 * Returns true if a longer timeout or a smaller step size may cure the trial. The error of an inexact method falls
 * with its step size, which is worth many rounds if nothing has reached the goal.
 */
static bool
find_remedy(const tuner *self, const tune_trial *trial, tune_choice *out)
{
    *out = explicit_choice(trial);
    if (trial->end == TRIAL_DIVERGED || (trial->end == TRIAL_ROUNDS && self->best == NULL))
        return tune_choice_scale(out, 0, 0.25, 0);
    out->timeout = text_from("600");
    return trial->end == TRIAL_SILENT && !swarm_arguments_given("round-timeout");
}

/* A remedy is repeated as long as it halves the measure. */
static void
try_candidate(void *user, const tune_choice *choice)
{
    tuner *self = user;
    const double share = self->best != NULL ? 0.1 : 0.3;
    const tune_trial *before, *trial = NULL;
    tune_choice next = *choice;

    do {
        before = trial;
        trial = try_choice(self, &next, slack * tuner_cost(self, self->best), share);
        if (trial != NULL && self->goal.is_default_gap && !self->has_reference)
            relax_default_gap(self, &self->trials[self->count - 1]);
    } while (trial != NULL && (before == NULL || trial->measure < before->measure / 2) &&
             find_remedy(self, trial, &next));
}

/* ---- numbers */

/* Multiply one number as long as this helps. Returns the last trial that has helped, or `from`. */
static const tune_trial *
walk(tuner *self, const tune_trial *from, size_t number, double factor)
{
    const unsigned keep = (self->request->compressors.count > 0 ? KEEP_COMPRESSOR : 0) |
                          (swarm_arguments_given("batch") ? KEEP_BATCH : 0);

    for (;;) {
        tune_choice choice = explicit_choice(from);
        const tune_trial *next = tune_choice_scale(&choice, number, factor, keep)
                                     ? try_choice(self, &choice, tuner_cost(self, from), 1)
                                     : NULL;

        if (!keepalives(self, next, from))
            return from;
        from = next;
    }
}

/* The speed can rise steeply just below the limit of stability, so the step size also tries half of the move. */
static const tune_trial *
improve(tuner *self, const tune_trial *from, double factor)
{
    for (size_t number = 0; number < TUNE_NUMBERS; number++) {
        const tune_trial *larger = walk(self, from, number, factor);

        if (number == 0 && larger == from)
            larger = walk(self, from, number, sqrt(factor));
        from = larger != from ? larger : walk(self, from, number, 1 / factor);
    }
    return from;
}

/* Returns the best trial whose method is not among the finalists yet, or NULL. */
static const tune_trial *
next_finalist(const tuner *self, const tune_trial *const *finalists, size_t count)
{
    const tune_trial *next = NULL;

    for (const tune_trial *t = self->trials; t < self->trials + self->count; t++) {
        bool known = false;

        for (size_t i = 0; i < count; i++)
            known |= same_name(&t->choice.method, &finalists[i]->choice.method) &&
                     strcmp(t->compressor.s, finalists[i]->compressor.s) == 0;
        if (!known && keepalives(self, t, next))
            next = t;
    }
    return next;
}

/* A finer pass gains less, so it needs a trial that is nearer to the best one. */
static void
improve_finalists(tuner *self)
{
    static const struct {
        double factor, slack;
    } passes[] = { { 2, 6 }, { 1.4, 2 }, { 1.15, 1.25 } };
    const tune_trial *finalists[FINALISTS];
    size_t count = 0;

    while (count < FINALISTS && (finalists[count] = next_finalist(self, finalists, count)) != NULL)
        count++;
    for (size_t p = 0; p < sizeof passes / sizeof *passes; p++)
        for (size_t i = 0; i < count; i++)
            if (tuner_cost(self, finalists[i]) < passes[p].slack * tuner_cost(self, self->best))
                finalists[i] = improve(self, finalists[i], passes[p].factor);
}

/* Numbers spare the run the search before round 0, which the seconds of a trial do not include. */
static void
prefer_numbers(tuner *self)
{
    const tune_choice choice = explicit_choice(self->best);
    const tune_trial *trial = try_choice(self, &choice, slack * tuner_cost(self, self->best), 1);

    if (isfinite(tuner_cost(self, trial)) && trial->rounds == self->best->rounds && trial->bits == self->best->bits)
        self->best = trial;
}

/* ---- the search */

static p2p_status
check_refusals(const tuner *self)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->trials[i].end != TRIAL_REFUSED)
            return P2P_OK;
    return self->count > 0 ? p2p_fail(P2P_EINVAL, "%s", self->trials->message.s) : P2P_OK;
}

p2p_status
tuner_search(tuner *self)
{
    p2p_status st;

    if (self->request->goal == GOAL_NONE)
        P2P_TRY(tune_candidates(self->request, &self->goal, prefer_convergence, self));
    /* The learning rate decays towards the last round, so the trials need the round limit of p2popt run. */
    if (self->goal.is_default_gap && !swarm_arguments_given("rounds"))
        P2P_TRY(p2p_swarm_set(self->request->swarm, "rounds", "auto"));
    self->count = 0;
    self->best = NULL;
    self->complete = true;
    self->deadline = command_cpu_clock() + self->request->seconds;
    signals_watch();
    progress_begin("tune");
    st = tune_candidates(self->request, &self->goal, find_goal, self);
    if (st == P2P_OK)
        st = tune_candidates(self->request, &self->goal, try_candidate, self);
    if (self->best != NULL) {
        improve_finalists(self);
        prefer_numbers(self);
    }
    progress_end();
    P2P_TRY(st);
    return self->status != P2P_OK ? self->status : check_refusals(self);
}

/* The aggregator is not tuned, because one that is fast under one attack may fail under another. */
static p2p_status
defend(const tuner *self)
{
    static const char rule[] = "arc|trimmed-mean";
    const tune_request *request = self->request;

    if (!swarm_arguments_given("aggregator") && !swarm_arguments_given("max-byzantine")) {
        fprintf(stderr, "p2popt tune: notice: the trials use --aggregator '%s'\n", rule);
        P2P_TRY(p2p_swarm_set(request->swarm, "aggregator", rule));
    }
    if (!swarm_arguments_given("topology"))
        P2P_TRY(p2p_swarm_set(request->swarm, "topology", "complete"));
    return tolerate_nodes(request->swarm, request->nodes, self->goal.byzantine);
}

/* A site has only its local file, so the trials partition that file. The result specifies `shard: own` again. */
static p2p_status
replace_own_shard(tune_request *request)
{
    const char *rule = p2p_swarm_get(request->swarm, "shard");

    if (!has_local_data(request->swarm))
        return P2P_OK;
    request->own_shard = text_from(rule);
    fprintf(stderr, "p2popt tune: notice: the trials split this site's file among the nodes. If the data are "
                    "heterogeneous across sites, the run may need more rounds or a smaller step size\n");
    return p2p_swarm_set(request->swarm, "shard", "contiguous");
}

p2p_status
tuner_open(tuner *self, tune_request *request)
{
    *self = (tuner){ .request = request, .trials = calloc(request->trials, sizeof *self->trials) };
    if (self->trials == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu trials", request->trials);
    P2P_TRY(replace_own_shard(request));
    P2P_TRY(tune_goal_open(&self->goal, request));
    if (request->byzantine == NULL)
        return P2P_OK;
    return defend(self);
}

void
tuner_close(tuner *self)
{
    tune_goal_close(&self->goal);
    free(self->trials);
    self->trials = NULL;
}
