/* p2popt tune: finds the fastest method, compressor, topology and parameters for each network. */
#include "commands.h"
#include "common/json_output.h"
#include "common/link_list.h"
#include "common/progress.h"
#include "common/short_form.h"
#include "common/signals.h"
#include "common/swarm_arguments.h"
#include "tune/tune_report.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    OPTION_NODES = 256,
    OPTION_LINKS,
    OPTION_GOAL,
    OPTION_MINIMISE,
    OPTION_SECONDS,
    OPTION_TRIALS,
    OPTION_OPTIMUM,
    OPTION_BYZANTINE,
    OPTION_TRANSPORT,
    OPTION_JSON,
    OPTION_QUIET
};
enum { MAX_NODES = 100000 };

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    LABEL_OPTION,
    PROBLEM_SETTINGS,
    { "nodes", OPTION_NODES, "N", "number of nodes [the size of the topology]" },
    { "links", OPTION_LINKS, "RATE[,LATENCY],...",
      "bandwidth and latency of each node's uplink; each further rate adds a link to compare [" LINK_DEFAULT "]" },
    SWARM_SETTING("method", "METHOD", "method to try; may be repeated [the methods that suit the problem]"),
    SWARM_SETTING("compressor", "COMPRESSOR",
                  "compressor to try; may be repeated [the compressors that suit each method]"),
    SWARM_SETTING("topology", "TOPOLOGY", "communication graph [chosen for each method]"),
    { "goal", OPTION_GOAL, "MEASURE=X",
      "gap=X: reach this suboptimality, optimality measure of a variational inequality, or consensus distance; "
      "loss=X: this objective value; accuracy=X: this accuracy (0 to 1), on the validation data if there is any" },
    SWARM_SETTING(
        "tolerance", NULL,
        "goal: the nodes stop by themselves at this tolerance [as in run; without convergence checks, the goal "
        "is the gap that run reaches]"),
    SWARM_SETTING("rounds", "N", "maximum number of rounds of a trial [50000; for the default gap, as in run]"),
    OPTION_GROUP(GROUP_METHOD),
    { "minimise", OPTION_MINIMISE, "seconds|bits", "the cost to minimise [seconds]" },
    { "seconds", OPTION_SECONDS, "TIME", "CPU time for all trials on one network [45s]" },
    { "trials", OPTION_TRIALS, "N", "maximum number of trials on one network [1000]" },
    { "optimum", OPTION_OPTIMUM, "auto|solve|none|FILE", "source of the minimiser [auto]" },
    OPTION_GROUP(GROUP_BYZANTINE),
    { "attack", OPTION_BYZANTINE, "ATTACK@NODES", "attack to apply in every trial, such as alie@3" },
    OPTION_GROUP(GROUP_NETWORK),
    { "transport", OPTION_TRANSPORT, "TRANSPORT", "simulated network instead of --links, such as sim:cpu=1,slow=10" },
    OPTION_GROUP(GROUP_OUTPUT),
    { "json", OPTION_JSON, NULL, "print one JSON object, which run and init read with --tuned" },
    { "quiet", OPTION_QUIET, NULL, "print only the best trial" },
    { NULL, 0, NULL, NULL },
};

typedef struct {
    tune_request request;
    short_form table;
    link_list links;
    const char *transport;
    bool default_link, json, quiet;
} tuning;

static command self;

/* setting: "method" or "compressor". */
static void
add_spec(tune_request *request, const char *setting, const char *spec)
{
    named_specs *list = strcmp(setting, "method") == 0 ? &request->methods : &request->compressors;
    p2p_swarm *check;
    p2p_status st;

    if (strcmp(spec, "auto") == 0)
        return;
    if (list->count == NAMED_MAX)
        exit(command_usage_error(&self, "--%s %s: expected at most %d %ss", setting, spec, NAMED_MAX, setting));
    st = p2p_swarm_new(&check);
    if (st == P2P_OK)
        st = p2p_swarm_set(check, setting, spec);
    p2p_swarm_destroy(&check);
    if (st != P2P_OK)
        exit(command_usage_error(&self, "--%s %s: %s", setting, spec, p2p_last_error()));
    list->spec[list->count++] = spec;
}

static void
set_goal(tune_request *request, goal_kind goal, double target)
{
    if (request->goal != GOAL_NONE && request->goal != goal)
        exit(command_usage_error(&self, "more than one goal: expected one --goal or --tolerance"));
    request->goal = goal;
    request->target = target;
}

static void
take_goal(tune_request *request, const char *argument)
{
    static const struct {
        const char *prefix, *option;
        goal_kind kind;
        double low, high;
    } goals[] = { { "gap=", "goal gap", GOAL_GAP, 1e-300, 1e300 },
                  { "loss=", "goal loss", GOAL_LOSS, -1e300, 1e300 },
                  { "accuracy=", "goal accuracy", GOAL_ACCURACY, 0, 1 } };

    for (size_t i = 0; i < sizeof goals / sizeof *goals; i++) {
        const size_t length = strlen(goals[i].prefix);

        if (strncmp(argument, goals[i].prefix, length) == 0) {
            set_goal(request, goals[i].kind,
                     command_number(&self, goals[i].option, argument + length, goals[i].low, goals[i].high));
            return;
        }
    }
    exit(command_usage_error(&self, "--goal %s: expected gap=X, loss=X or accuracy=X", argument));
}

static void
take_setting(tune_request *request, int opt, const char *argument)
{
    const char *setting = swarm_arguments_setting(opt);

    if (strcmp(setting, "step") == 0)
        exit(command_usage_error(
            &self, "--step %s: tune searches for the step size: give a starting value as in --method cold:step=%s",
            argument, argument));
    if (strcmp(setting, "tolerance") == 0)
        set_goal(request, GOAL_TOLERANCE, command_number(&self, setting, argument, 1e-300, 1e300));
    if (strcmp(setting, "method") == 0 || strcmp(setting, "compressor") == 0)
        add_spec(request, setting, argument);
    else
        swarm_arguments_take(&self, request->swarm, opt, argument);
}

static void
take_search_option(tune_request *request, int opt)
{
    if (opt == OPTION_GOAL)
        take_goal(request, optarg);
    else if (opt == OPTION_SECONDS)
        request->seconds = command_quantity(&self, "seconds", P2P_TIME, optarg, 0.01, 14 * 86400);
    else if (opt == OPTION_TRIALS)
        request->trials = (size_t)command_integer(&self, "trials", optarg, 1, 10000);
    else if (opt == OPTION_OPTIMUM)
        request->optimum = optarg;
    else if (opt == OPTION_BYZANTINE)
        request->byzantine = optarg;
    else if (opt == OPTION_MINIMISE)
        request->by_bits = command_choice(&self, opt, optarg) == 1;
    else
        take_setting(request, opt, optarg);
}

static void
set_network(tuning *t)
{
    p2p_sim_links links = { .size = sizeof links };

    if (t->transport == NULL) {
        t->default_link = t->links.count == 0;
        if (t->default_link)
            link_list_take(&self, &t->links, LINK_DEFAULT);
        return;
    }
    if (t->links.count > 0)
        exit(command_usage_error(&self, "--links and --transport: expected only one of them"));
    if (p2p_sim_links_parse(t->transport, &links) != P2P_OK)
        exit(command_usage_error(&self, "--transport %s: %s", t->transport, p2p_last_error()));
    if (!t->request.by_bits && links.latency + links.bandwidth + links.line + links.compute + links.cpu == 0)
        exit(command_usage_error(&self, "--transport %s simulates no delay: expected the option latency, line or cpu",
                                 t->transport));
    t->request.faults = links.churn > 0 || links.loss > 0;
    snprintf(t->request.transport, sizeof t->request.transport, "%s", t->transport);
}

static void
read_arguments(tuning *t, int argc, char **argv)
{
    int opt;

    while ((opt = command_next_option(&self, argc, argv)) != -1)
        if (opt == OPTION_NODES)
            t->request.nodes = (size_t)command_integer(&self, "nodes", optarg, 1, MAX_NODES);
        else if (opt == OPTION_LABEL)
            t->table.label = optarg;
        else if (opt == OPTION_LINKS)
            link_list_take(&self, &t->links, optarg);
        else if (opt == OPTION_TRANSPORT)
            t->transport = optarg;
        else if (opt == OPTION_JSON)
            t->json = true;
        else if (opt == OPTION_QUIET)
            t->quiet = true;
        else
            take_search_option(&t->request, opt);
    set_network(t);
    if (t->quiet)
        progress_quiet();
    short_form_take(&self, &t->table, argc, argv, t->request.swarm, &t->request.nodes);
    short_form_print(&self, &t->table);
}

static void
print_text(const tuning *t, const tuner *search, size_t network)
{
    if (t->links.count > 1)
        printf("%s--links %s\n", network > 0 ? "\n" : "", t->links.link[network].text);
    if (!t->quiet)
        tune_report_table(search);
    tune_report_best(search);
    fflush(stdout);
}

/* With --json, the result is appended to `results`. */
static p2p_status
search_network(tuning *t, tuner *search, size_t network, json_t *results)
{
    const node_link *link = &t->links.link[network];

    if (t->transport == NULL) /* each node computes as fast as this machine */
        snprintf(t->request.transport, sizeof t->request.transport, "sim:latency=%g,line=%g,cpu=1", link->latency,
                 link->bandwidth);
    P2P_TRY(tuner_search(search));
    if (t->default_link)
        fputs("p2popt tune: notice: the seconds are for --links " LINK_DEFAULT ". p2popt probe measures your links\n",
              stderr);
    tune_report_notices(search);
    if (!t->json) {
        print_text(t, search, network);
        return P2P_OK;
    }
    if (json_array_append_new(results, tune_report_json(search)) != 0)
        return p2p_fail(P2P_ENOMEM, "no memory for the result");
    if (t->transport == NULL)
        json_object_set_new(json_array_get(results, network), "link", json_string(link->text));
    return P2P_OK;
}

static int
search_all(tuning *t, tuner *search)
{
    const size_t networks = t->transport != NULL ? 1 : t->links.count;
    json_t *results = json_array();
    size_t reached = 0;
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < networks && st == P2P_OK && !signals_stopped(); i++) {
        st = search_network(t, search, i, results);
        reached += search->best != NULL;
    }
    if (st == P2P_OK && t->json)
        json_print(networks > 1 ? json_pack("{s:O}", "links", results) : json_incref(json_array_get(results, 0)),
                   JSON_COMPACT);
    json_decref(results);
    if (st != P2P_OK)
        return command_failure(&self, st);
    return command_flush(&self) == EXIT_OK && reached == networks ? EXIT_OK : EXIT_RUN;
}

static int
run(int argc, char **argv)
{
    static tuning t;
    tuner search;
    p2p_status st;
    int code;

    t.request = (tune_request){ .optimum = "auto", .seconds = 45, .trials = 1000 };
    st = p2p_swarm_new(&t.request.swarm);
    if (st == P2P_OK)
        st = p2p_swarm_set(t.request.swarm, "rounds", "50000");
    if (st == P2P_OK) /* every goal other than a tolerance results in a fixed number of rounds */
        st = p2p_swarm_set(t.request.swarm, "tolerance", "0");
    if (st != P2P_OK)
        return command_failure(&tune_command, st);
    self = swarm_arguments_join(&tune_command, t.request.swarm);
    read_arguments(&t, argc, argv);
    st = tuner_open(&search, &t.request);
    if (st == P2P_OK)
        code = search_all(&t, &search);
    else
        code = command_failure(&self, st);
    tuner_close(&search);
    p2p_swarm_destroy(&t.request.swarm);
    return code;
}

const command tune_command = {
    .name = "tune",
    .summary = "Find the fastest method for a problem and a network",
    .usage = "[FILE --label COLUMN] [OPTION]...",
    .options = options,
    .run = run,
    .examples = { { "Find the fastest method for slow links, in at most 10 trials",
                    "p2popt tune --nodes 4 --data sample:heart --links 1mbit,30ms --trials 10" },
                  { "Save the result for run --tuned or init --tuned",
                    "p2popt tune --nodes 4 --data sample:heart --trials 10 --json > tuned.json" } },
    .operands = "FILE",
};
