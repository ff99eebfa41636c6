/* A trial runs one choice in the simulator, until it reaches the goal or a limit. */
#include "tune/tune_trial.h"

#include "common/mistake.h"
#include "common/option_names.h"
#include "common/signals.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { MEASURES_PER_OCTAVE = 32 };

typedef struct {
    tune_trial *trial;
    const tune_request *request;
    const tune_goal *goal;
    trial_limits limits;
    p2p_monitor *monitor;
    double deadline; /* of command_cpu_clock */
    volatile int decided;
} watch;

/* The nodes need some more rounds to stop. These do not count. */
static void
decide(watch *self, trial_end end)
{
    if (!self->decided)
        self->trial->end = end;
    self->decided = 1;
}

static bool
has_reached(const watch *self, const p2p_round_metrics *round)
{
    p2p_end end;

    if (self->goal->kind == GOAL_TOLERANCE)
        return p2p_monitor_result(self->monitor, NULL, &end) == self->goal->honest && end == P2P_END_TOLERANCE;
    if (round->gap > self->goal->max_gap_of_mean)
        return false;
    return round->nodes == self->goal->honest && tune_goal_is_met(self->goal, self->trial->measure);
}

static void
on_round(void *user, const p2p_round_metrics *round)
{
    watch *self = user;
    tune_trial *trial = self->trial;

    if (self->decided)
        return;
    trial->measure = tune_goal_measure(self->goal, round);
    trial->gap_of_mean = round->gap;
    if (round->round <= 1)
        trial->first_measure = trial->measure;
    trial->seconds = round->seconds;
    trial->bits = round->bits;
    trial->bytes = round->bytes;
    trial->rounds = round->round;
    if (has_reached(self, round))
        decide(self, TRIAL_REACHED);
    else if ((self->request->by_bits ? round->bytes : round->seconds) > self->limits.cost)
        decide(self, TRIAL_COSTLIER);
    else if (self->limits.rounds > 0 && round->round >= self->limits.rounds)
        decide(self, TRIAL_ROUNDS);
}

/* A measure costs a pass over all data, so later rounds are measured less often. */
static bool
is_measured(uint32_t round)
{
    while (round >= 2 * MEASURES_PER_OCTAVE && round % 2 == 0)
        round /= 2;
    return round < 2 * MEASURES_PER_OCTAVE;
}

/* A method that has scaled its compressor appends " over " and the new spec. One that has handed over comes first. */
static void
note_parameters(tune_trial *trial, const char *parameters)
{
    const char *over = strstr(parameters, " over ");
    const size_t length = over != NULL ? (size_t)(over - parameters) : strlen(parameters);

    if (strstr(parameters, ", then ") != NULL)
        return;
    if (length < sizeof trial->parameters.s)
        memcpy(trial->parameters.s, parameters, length);
    if (over != NULL)
        trial->compressor = text_from(over + strlen(" over "));
}

/* Without faults and attacks, only a timeout can make a neighbour absent. */
static bool
is_cut_off(const watch *self, const p2p_report *report)
{
    return !self->request->faults && self->request->byzantine == NULL && report->end == P2P_END_NONE &&
           report->absent + report->absence_count > 0;
}

static void
on_report(void *user, const p2p_report *report, const p2p_report_details *details)
{
    watch *self = user;

    if (self->decided || !(is_measured(report->round) || report->end != P2P_END_NONE))
        return;
    if (self->trial->parameters.s[0] == '\0' && report->parameters != NULL)
        note_parameters(self->trial, report->parameters);
    if (is_cut_off(self, report))
        decide(self, TRIAL_SILENT);
    p2p_monitor_report(self->monitor, report, details);
    if (signals_stopped())
        decide(self, TRIAL_STOPPED);
    else if (self->trial->rounds > 0 && command_cpu_clock() > self->deadline)
        decide(self, TRIAL_TIME);
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    watch *self = user;

    if (level == P2P_LOG_WARNING && !self->decided && !self->goal->byzantine[rank] &&
        self->trial->message.s[0] == '\0')
        self->trial->message = text_from(with_options(line).s);
}

/* The trials share the shards, so the data are read only once. */
static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const watch *self = user;
    const p2p_swarm *swarm = self->request->swarm;
    const p2p_dtype type = strcmp(p2p_swarm_get(swarm, "dtype"), "f32") == 0 ? P2P_F32 : P2P_F64;

    return p2p_problem_new_builtin(out, p2p_swarm_get(swarm, "problem"),
                                   p2p_objective_shard(self->goal->objective, rank), type, rank, self->request->nodes,
                                   strtoull(p2p_swarm_get(swarm, "seed"), NULL, 10));
}

/* An attack may change the data, so its nodes read their own copies. */
static p2p_status
simulate(watch *self)
{
    const tune_request *request = self->request;
    p2p_node_config config = { .size = sizeof config, .report_every = 1, .on_log = on_log, .user = self };
    const p2p_node_details details = { .byzantine = request->byzantine, .on_report = on_report };
    p2p_status st = tune_choice_swarm(&self->trial->choice, request->swarm, &config.swarm);

    for (size_t rank = 0; rank < request->nodes && st == P2P_OK; rank++)
        st = p2p_swarm_add(config.swarm, NULL, NULL);
    if (st == P2P_OK) {
        self->trial->compressor = text_from(p2p_swarm_get(config.swarm, "compressor"));
        st = p2p_swarm_run_detailed(&config, &details, request->transport, request->byzantine ? NULL : problem_of,
                                    &self->decided);
    }
    p2p_swarm_destroy(&config.swarm);
    return st;
}

static trial_end
end_of_error(p2p_status st)
{
    if (is_mistake(st))
        return TRIAL_REFUSED;
    if (st == P2P_EDIVERGED)
        return TRIAL_DIVERGED;
    return st == P2P_ETIMEDOUT ? TRIAL_SILENT : TRIAL_FAILED;
}

p2p_status
tune_trial_run(tune_trial *self, const tune_request *request, const tune_goal *goal, trial_limits limits)
{
    watch w = { .trial = self,
                .request = request,
                .goal = goal,
                .limits = limits,
                .deadline = command_cpu_clock() + limits.cpu_seconds };
    const bool needs_f = goal->kind != GOAL_ACCURACY && goal->kind != GOAL_TOLERANCE;
    const p2p_monitor_config config = { .size = sizeof config,
                                        .nodes = request->nodes,
                                        .dim = p2p_objective_dim(goal->objective),
                                        .ignored = goal->byzantine,
                                        .objective = needs_f ? goal->objective : NULL,
                                        .on_round = on_round,
                                        .user = &w };
    p2p_status st = p2p_monitor_new(&w.monitor, &config);

    *self = (tune_trial){ .choice = self->choice, .measure = NAN, .seconds = NAN, .bits = NAN, .bytes = NAN };
    if (st == P2P_OK) {
        st = simulate(&w);
        if (st != P2P_OK && !w.decided) {
            self->end = end_of_error(st);
            self->message = text_from(with_options(p2p_last_error()).s);
        }
    }
    p2p_monitor_destroy(&w.monitor);
    return st == P2P_ENOMEM ? st : P2P_OK;
}
