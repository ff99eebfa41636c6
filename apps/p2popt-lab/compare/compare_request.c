/* Parses the command line of p2popt-lab compare. */
#include "compare/compare_request.h"

#include "common/plugin_arguments.h"
#include "common/progress.h"
#include "common/swarm_arguments.h"

#include <stdlib.h>
#include <string.h>

enum {
    OPTION_METHOD = 256,
    OPTION_COMPRESSOR,
    OPTION_AGGREGATOR,
    OPTION_AS,
    OPTION_MEASURE,
    OPTION_CANDIDATES,
    OPTION_TUNING_SEEDS,
    OPTION_SEEDS,
    OPTION_SEED,
    OPTION_JOBS,
    OPTION_OUTPUT,
    OPTION_JSON,
    OPTION_QUIET,
    /* These belong to p2popt run. */
    OPTION_NODES,
    OPTION_COLUMN,
    OPTION_TRANSPORT,
    OPTION_BYZANTINE,
    OPTION_OPTIMUM
};

const command_option compare_options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "method", OPTION_METHOD, "METHOD", "method to compare (repeatable); the first is tested against the others" },
    { "compressor", OPTION_COMPRESSOR, "COMPRESSOR",
      "compressor for the preceding --method, or for all if given first [auto]" },
    { "label", OPTION_COLUMN, "COLUMN", "column of FILE to predict" },
    PROBLEM_SETTINGS,
    { "nodes", OPTION_NODES, "N", "number of nodes [from the topology]" },
    SWARM_SETTING("topology", "TOPOLOGY", NULL),
    { "measure", OPTION_MEASURE, "MEASURE",
      "output field to compare, or an expression such as 'round when gap <= 1e-6' [depends on the problem]" },
    { "jobs", OPTION_JOBS, "N", "number of parallel runs [1]" },
    { "output", OPTION_OUTPUT, "DIR", "directory for the tables, plots and result.json" },
    FORCE_OPTION,
    OPTION_GROUP("Tuning and seeds"),
    { "candidates", OPTION_CANDIDATES, "N", "number of settings to try per method; 1 disables tuning [8 per grid]" },
    { "tuning-seeds", OPTION_TUNING_SEEDS, "N", "number of seeds for tuning [2]" },
    { "seeds", OPTION_SEEDS, "N", "number of separate seeds for measuring [10]" },
    { "seed", OPTION_SEED, "N", "which set of seeds to use [1]" },
    OPTION_GROUP(GROUP_METHOD),
    PLUGIN_OPTION,
    OPTION_GROUP(GROUP_NETWORK),
    { "transport", OPTION_TRANSPORT, "TRANSPORT", "message transport, as for p2popt run [sim]" },
    OPTION_GROUP(GROUP_BYZANTINE),
    { "aggregator", OPTION_AGGREGATOR, "AGGREGATOR",
      "aggregator for the preceding --method, or for all if given first [mean]" },
    { "attack", OPTION_BYZANTINE, "ATTACK@NODES", "simulate an attack by some nodes, as for p2popt run" },
    OPTION_GROUP(GROUP_OUTPUT),
    { "as", OPTION_AS, "TEXT", "name of the preceding --method in tables and plots [its specs]" },
    { "json", OPTION_JSON, NULL, "print only a JSON object on standard output" },
    { "quiet", OPTION_QUIET, NULL, "do not print progress" },
    { "optimum", OPTION_OPTIMUM, "auto|solve|none|FILE", "source of the known optimum [auto]" },
    SWARM_SETTING("report-every", NULL, "rounds between reports [1% of the rounds; 0.1% for a measure with when]"),
    { NULL, 0, NULL, NULL },
};

typedef struct {
    compare_request *request;
    const command *command;
    compare_method shared; /* the options before the first method */
} reader;

const char *
compare_request_get(const compare_request *self, const char *name)
{
    for (size_t i = self->option_count; i-- > 0;)
        if (self->options[i].name != NULL && strcmp(self->options[i].name, name) == 0)
            return self->options[i].value;
    return NULL;
}

static void
add_option(const reader *r, const char *name, const char *value)
{
    compare_request *self = r->request;

    if (self->option_count == COMPARE_OPTIONS_MAX)
        exit(command_usage_error(r->command, "too many options: the limit is %d", COMPARE_OPTIONS_MAX));
    self->options[self->option_count++] = (compare_option){ name, value };
}

static void
add_method(const reader *r)
{
    compare_request *self = r->request;

    if (self->method_count == COMPARE_METHODS_MAX)
        exit(
            command_usage_error(r->command, "--method %s: expected at most %d methods", optarg, COMPARE_METHODS_MAX));
    self->methods[self->method_count++] = (compare_method){ .spec = optarg };
}

/* A second value would silently replace a row that the user wants. */
static void
describe_method(reader *r, int opt)
{
    compare_request *self = r->request;
    compare_method *m = self->method_count > 0 ? &self->methods[self->method_count - 1] : &r->shared;
    const char **spec = opt == OPTION_COMPRESSOR ? &m->compressor : &m->aggregator;
    const char **field = opt == OPTION_AS ? &m->label : spec;

    if (*field != NULL || field == &r->shared.label)
        exit(command_usage_error(r->command, "--%s %s: expected its own --method before it",
                                 command_row_of(r->command, opt)->name, optarg));
    *field = optarg;
}

static size_t
number_of(const reader *r, int opt, long long least, long long most)
{
    return (size_t)command_integer(r->command, command_row_of(r->command, opt)->name, optarg, least, most);
}

static void
take_option(reader *r, int opt)
{
    compare_request *self = r->request;

    if (opt == OPTION_METHOD)
        add_method(r);
    else if (opt == OPTION_COMPRESSOR || opt == OPTION_AGGREGATOR || opt == OPTION_AS)
        describe_method(r, opt);
    else if (opt == OPTION_MEASURE)
        self->measure = optarg;
    else if (opt == OPTION_CANDIDATES)
        self->config.candidates = number_of(r, opt, 1, 100);
    else if (opt == OPTION_TUNING_SEEDS)
        self->config.tuning_seeds = number_of(r, opt, 1, 100);
    else if (opt == OPTION_SEEDS)
        self->config.seeds = number_of(r, opt, 2, 900);
    else if (opt == OPTION_SEED)
        self->config.seed = number_of(r, opt, 0, 999999);
    else if (opt == OPTION_JOBS)
        self->jobs = number_of(r, opt, 1, JOBS_MAX);
    else if (opt == OPTION_OUTPUT)
        self->output = optarg;
    else if (opt == OPTION_JSON)
        self->json = true;
    else if (opt == OPTION_QUIET)
        progress_quiet();
    else
        add_option(r, command_row_of(r->command, opt)->name, optarg);
}

void
compare_request_read(compare_request *self, const command *cmd, p2p_swarm *swarm, int argc, char **argv)
{
    reader r = { .request = self, .command = cmd };
    int opt;

    *self = (compare_request){ .config.seed = 1, .jobs = 1 };
    while ((opt = command_next_option(cmd, argc, argv)) != -1)
        if (swarm_arguments_is_setting(opt)) {
            swarm_arguments_take(cmd, swarm, opt, optarg);
            add_option(&r, swarm_arguments_setting(opt), optarg);
        } else
            take_option(&r, opt);
    if (optind < argc)
        add_option(&r, NULL, argv[optind++]);
    command_no_operands(cmd, argc, argv);
    if (self->method_count == 0)
        exit(command_usage_error(cmd, "no method: expected --method A --method B ..."));
    for (compare_method *m = self->methods; m < self->methods + self->method_count; m++) {
        m->compressor = m->compressor != NULL ? m->compressor : r.shared.compressor;
        m->aggregator = m->aggregator != NULL ? m->aggregator : r.shared.aggregator;
    }
    self->rounds = swarm_arguments_rounds(swarm);
}
