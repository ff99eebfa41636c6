/* The result of a search, as text and as JSON. */
#include "tune/tune_report.h"

#include "common/json_output.h"
#include "common/plugin_arguments.h"
#include "common/swarm_arguments.h"
#include "common/terminal.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static const char *const ends[] = { "rounds",  "reached", "costlier", "diverged", "time",
                                    "stopped", "silent",  "refused",  "failed" };

/* ---- JSON */

static json_t *
changed_settings(const p2p_swarm *swarm, const p2p_swarm *usual)
{
    json_t *settings = json_pack("{s:s, s:s, s:s}", "topology", p2p_swarm_get(swarm, "topology"), "method",
                                 p2p_swarm_get(swarm, "method"), "compressor", p2p_swarm_get(swarm, "compressor"));

    for (const p2p_option *o = p2p_swarm_options(); o->key != NULL; o++)
        if (strcmp(p2p_swarm_get(swarm, o->key), p2p_swarm_get(usual, o->key)) != 0)
            json_object_set_new(settings, o->key, json_text(p2p_swarm_get(swarm, o->key)));
    return settings;
}

/* The default follows the maximum rounds. A tolerance may end the run before the first report, and leave no curve. */
static void
choose_reports(json_t *settings, const tuner *search)
{
    if (search->goal.kind == GOAL_TOLERANCE)
        json_object_set_new(settings, "report-every", json_sprintf("%u", search->best->rounds / 100 + 1));
    else
        json_object_del(settings, "report-every");
}

/* Returns the settings of the best trial. Nodes can detect only a tolerance, so other goals set the rounds. */
static json_t *
best_settings(const tuner *search)
{
    p2p_swarm *swarm = NULL, *usual = NULL;
    json_t *settings = NULL;

    if (tune_choice_swarm(&search->best->choice, search->request->swarm, &swarm) == P2P_OK &&
        p2p_swarm_new(&usual) == P2P_OK)
        settings = changed_settings(swarm, usual);
    if (!swarm_arguments_given("report-every"))
        choose_reports(settings, search);
    if (search->request->own_shard.s[0] != '\0')
        json_object_set_new(settings, "shard", json_text(search->request->own_shard.s));
    if (search->goal.kind != GOAL_TOLERANCE)
        json_object_set_new(settings, "rounds", json_sprintf("%u", search->best->rounds));
    p2p_swarm_destroy(&swarm);
    p2p_swarm_destroy(&usual);
    return settings;
}

static json_t *
trial_json(const tune_trial *t)
{
    return json_pack("{s:s, s:s, s:o, s:s, s:s, s:s, s:o, s:o, s:o, s:I, s:o, s:o}", "method", t->choice.method.s,
                     "compressor", t->compressor.s, "topology", json_text(t->choice.topology.s), "batch",
                     t->choice.batch.s, "end", ends[t->end], "parameters", t->parameters.s, "bits_per_node",
                     json_number(t->bits), "bytes_per_node", json_number(t->bytes), "gap", json_number(t->measure),
                     "rounds", (json_int_t)t->rounds, "seconds", json_number(t->seconds), "why",
                     json_text(t->message.s));
}

json_t *
tune_report_json(const tuner *search)
{
    const tune_request *request = search->request;
    json_t *trials = json_array();

    for (size_t i = 0; i < search->count; i++)
        json_array_append_new(trials, trial_json(&search->trials[i]));
    return json_pack("{s:s, s:o, s:s, s:s, s:I, s:I, s:b, s:o, s:o, s:o}", "measure", tune_goal_name(&search->goal),
                     "target", json_number(search->goal.target), "minimise", request->by_bits ? "bits" : "seconds",
                     "transport", request->transport, "nodes", (json_int_t)request->nodes, "dimension",
                     (json_int_t)p2p_objective_dim(search->goal.objective), "complete", search->complete, "best",
                     search->best != NULL ? trial_json(search->best) : json_null(), "swarm",
                     search->best != NULL ? best_settings(search) : json_null(), "trials", trials);
}

/* ---- the table */

static int
name_length(const p2p_text *spec)
{
    return (int)strcspn(spec->s, ":");
}

static bool
precedes(const tuner *search, const tune_trial *a, const tune_trial *b)
{
    if (a == search->best || b == search->best)
        return b != search->best;
    return tuner_cost(search, a) != tuner_cost(search, b) ? tuner_cost(search, a) < tuner_cost(search, b) : a < b;
}

/* A refusal has a row only if the user has named the method, and if no trial of the method was accepted. */
static bool
has_row(const tuner *search, const tune_trial *t)
{
    const bool refused = t->end == TRIAL_REFUSED;

    for (const tune_trial *o = search->trials; o < search->trials + search->count; o++) {
        const bool same =
            same_name(&o->compressor, &t->compressor) && same_name(&o->choice.topology, &t->choice.topology);
        const bool accepted = o->end != TRIAL_REFUSED;

        if (!same_name(&o->choice.method, &t->choice.method))
            continue;
        if (refused && (accepted || o < t))
            return false;
        if (!refused && accepted && same && precedes(search, o, t))
            return false;
    }
    return !refused || search->request->methods.count > 0;
}

static void
print_row(const tune_trial *t)
{
    if (t->end == TRIAL_REFUSED || t->end == TRIAL_FAILED)
        printf("%-8s  %s: %s\n", ends[t->end], t->choice.method.s, t->message.s);
    else
        printf("%-8s %8s %9s %6u %8.3g %-11.*s %-15.*s %s\n", ends[t->end],
               p2p_quantity_format(P2P_TIME, t->seconds).s, p2p_quantity_format(P2P_SIZE, t->bytes).s, t->rounds,
               t->measure, name_length(&t->choice.topology), t->choice.topology.s, name_length(&t->choice.method),
               t->choice.method.s, t->compressor.s);
}

/* Returns the trial after `last` in the order of the table, or NULL. */
static const tune_trial *
successor(const tuner *search, const tune_trial *last)
{
    const tune_trial *next = NULL;

    for (const tune_trial *t = search->trials; t < search->trials + search->count; t++)
        if ((last == NULL || precedes(search, last, t)) && (next == NULL || precedes(search, t, next)))
            next = t;
    return next;
}

void
tune_report_table(const tuner *search)
{
    printf("%-8s %8s %9s %6s %8s %-11s %-15s %s\n", "end", "time", "traffic", "rounds", "measure", "topology",
           "method", "compressor");
    for (const tune_trial *t = successor(search, NULL); t != NULL; t = successor(search, t))
        if (has_row(search, t))
            print_row(t);
}

/* ---- the best trial */

static void
print_option(const char *setting, const char *value)
{
    const char *quote = value[strspn(value, "abcdefghijklmnopqrstuvwxyz0123456789.,:=+-_/%@")] != '\0' ? "'" : "";

    printf(" --%s %s", setting, quote);
    for (; *value != '\0'; value++)
        if (*value == '\'')
            fputs("'\\''", stdout);
        else
            putchar(*value);
    fputs(quote, stdout);
}

static void
print_command(const tuner *search)
{
    json_t *settings = best_settings(search), *value;
    const bool sites = search->request->own_shard.s[0] != '\0';
    const char *setting;

    printf("  p2popt %s --nodes %zu", sites ? "init --output swarm" : "run", search->request->nodes);
    plugin_print_options(stdout);
    json_object_foreach(settings, setting, value)
    {
        print_option(setting, json_string_value(value));
    }
    if (search->request->byzantine != NULL && !sites)
        print_option("attack", search->request->byzantine);
    putchar('\n');
    json_decref(settings);
}

void
tune_report_best(const tuner *search)
{
    const tune_trial *best = search->best;
    const tune_goal *goal = &search->goal;
    char text[64] = "a smaller loss";

    if (isnan(goal->target))
        strcpy(text, "convergence");
    else if (goal->kind != GOAL_NONE)
        snprintf(text, sizeof text, "%s %s %g", tune_goal_name(goal),
                 goal->kind == GOAL_ACCURACY ? ">=" : "<=", goal->target);
    if (best == NULL) {
        terminal_line(stdout, "none of %zu trials reached %s: use more --rounds or --seconds, or an easier goal",
                      search->count, text);
        return;
    }
    terminal_line(stdout, "best of %zu trials: %s, %s per node and %u rounds to %s", search->count,
                  p2p_quantity_format(P2P_TIME, best->seconds).s, p2p_quantity_format(P2P_SIZE, best->bytes).s,
                  best->rounds, text);
    print_command(search);
}

void
tune_report_notices(const tuner *search)
{
    const tune_trial *best = search->best;
    bool undecided = !search->complete;

    for (const tune_trial *t = search->trials; t < search->trials + search->count; t++)
        undecided |=
            t->end == TRIAL_TIME && !((search->request->by_bits ? t->bytes : t->seconds) > tuner_cost(search, best));
    if (best == NULL && search->count > 0 && search->trials->message.s[0] != '\0')
        fprintf(stderr, "p2popt tune: notice: first trial: %s\n", search->trials->message.s);
    if (best != NULL && undecided)
        fprintf(
            stderr,
            "p2popt tune: notice: the search is incomplete. More --seconds or --trials may give a better result\n");
    if (best != NULL && best->message.s[0] != '\0')
        fprintf(stderr, "p2popt tune: notice: the best trial reached the goal on these data despite a warning: %s\n",
                best->message.s);
    if (best != NULL && strncmp(best->choice.method.s, "newton", 6) == 0)
        fprintf(
            stderr,
            "p2popt tune: notice: Hessians can reveal all rows of a small site, and other methods reveal rows too\n");
}
