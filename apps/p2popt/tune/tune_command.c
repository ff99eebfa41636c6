/* p2popt tune: find the fastest method, compressor, topology and parameters for one network. */
#include "common/json_output.h"
#include "common/method_choice.h"
#include "common/progress.h"
#include "common/swarm_arguments.h"
#include "tune/tune_report.h"

#include <stdio.h>
#include <stdlib.h>

enum { OPTION_NODES = 256, OPTION_TRANSPORT, OPTION_JSON, OPTION_QUIET };
enum { MAX_NODES = 100000 };

#define USUAL_LINKS "10mbit,30ms"

static const command_option options[] = {
    { "nodes", OPTION_NODES, "N", "number of nodes [the size of the topology]" },
    { "links", OPTION_LINKS, "RATE,LATENCY", "line of each node, as p2popt probe measures it [" USUAL_LINKS "]" },
    { "transport", OPTION_TRANSPORT, "SPEC", "simulated network instead of --links, such as sim:cpu=1,slow=10" },
    TUNE_REQUEST_OPTIONS,
    { "json", OPTION_JSON, NULL, "print one JSON object, which --plan of run and init reads" },
    { "quiet", OPTION_QUIET, NULL, "print only the best trial" },
    { NULL, 0, NULL, NULL }
};

typedef struct {
    tune_request request;
    const char *links, *transport;
    int json, quiet;
} tuning;

static command self;

static void
set_network(tuning *t)
{
    p2p_sim_links links = { .size = sizeof links };

    if (t->transport == NULL) {
        links = links_argument(&self, t->links != NULL ? t->links : USUAL_LINKS);
        tune_request_links(&t->request, links.bandwidth, links.latency);
        return;
    }
    if (t->links != NULL)
        exit(command_usage_error(&self, "--links and --transport: expected one of them"));
    if (p2p_sim_links_parse(t->transport, &links) != P2P_OK)
        exit(command_usage_error(&self, "--transport %s: %s", t->transport, p2p_last_error()));
    if (!t->request.by_bits && links.latency + links.bandwidth + links.line + links.compute + links.cpu == 0)
        exit(command_usage_error(&self, "--transport %s takes no time: expected latency, line or cpu", t->transport));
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
        else if (opt == OPTION_LINKS)
            t->links = optarg;
        else if (opt == OPTION_TRANSPORT)
            t->transport = optarg;
        else if (opt == OPTION_JSON)
            t->json = 1;
        else if (opt == OPTION_QUIET)
            t->quiet = 1;
        else
            tune_request_take(&t->request, opt, optarg);
    command_no_operands(&self, argc, argv);
    set_network(t);
    if (t->quiet)
        progress_quiet();
}

static int
report(const tuning *t, const tuner *search)
{
    if (t->links == NULL && t->transport == NULL)
        fputs("p2popt tune: notice: the seconds are for --links " USUAL_LINKS ". p2popt probe measures your links\n",
              stderr);
    tune_report_notices(search);
    if (!t->json && !t->quiet)
        tune_report_table(search);
    if (t->json)
        json_print(tune_report_json(search), JSON_COMPACT);
    else
        tune_report_best(search);
    return command_flush(&self) == EXIT_OK && search->best != NULL ? EXIT_OK : EXIT_RUN;
}

static int
run(int argc, char **argv)
{
    static tuning t;
    tuner search;
    p2p_status st;
    int code;

    self = swarm_arguments_join(&tune_command);
    if ((st = tune_request_open(&t.request, &self)) != P2P_OK)
        return command_failure(&self, st);
    read_arguments(&t, argc, argv);
    if ((st = tuner_open(&search, &t.request)) == P2P_OK)
        st = tuner_search(&search);
    code = st == P2P_OK ? report(&t, &search) : command_failure(&self, st);
    tuner_close(&search);
    p2p_swarm_destroy(&t.request.swarm);
    return code;
}

const command tune_command = { "tune", "Find the fastest method for a problem and a network", "[OPTION]...", options,
                               run };
