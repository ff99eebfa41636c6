/* The options for running a node, taken from the command line of p2popt node or filled in by invite and join. */
#include "operate/node_request.h"

#include "common/certificate.h"
#include "common/data_file.h"
#include "run/failed_sites.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const command_option node_options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "swarm", OPTION_NODE_SWARM, "FILE",
      "swarm configuration, as written by p2popt init (required unless mpirun, srun or torchrun starts the nodes)" },
    { "key", OPTION_NODE_CERTIFICATE, "FILE",
      "this node's secret key file; may be omitted if the folder of the configuration contains exactly one" },
    { "output", OPTION_NODE_OUTPUT, "DIR",
      "directory for model.json and the other result files [result-N next to the key file, where N is the node's "
      "number or name]" },
    WEB_OPTION(OPTION_NODE_WEB),
    OPTION_GROUP("Reading the local data file"),
    { "na", OPTION_NODE_NA, "WORDS",
      "additional strings that mark a missing value, separated by /, as in -99/refused" },
    OPTION_GROUP(GROUP_METHOD),
    START_OPTION,
    SITE_OPTIONS,
    OPTION_GROUP(GROUP_COMMON),
    { "listen", OPTION_NODE_LISTEN, "ENDPOINT", "endpoint to listen on [from the configuration]" },
    { "control", OPTION_NODE_CONTROL, "FILE",
      "control socket for p2popt status, stop and admit, accessible only to this user" },
    SAVING_OPTIONS,
    ALLOW_MISSING_OPTION(OPTION_NODE_ALLOW_MISSING),
    OPTION_GROUP(GROUP_NETWORK),
    { "rank", OPTION_NODE_RANK, "I", "rank of this node, counted from 0 [determined by --key]" },
    { "metrics-listen", OPTION_NODE_METRICS_LISTEN, "[ADDRESS:]PORT",
      "serve Prometheus metrics at this address [host 127.0.0.1]" },
    OPTION_GROUP(GROUP_BYZANTINE),
    { "attack", OPTION_NODE_BYZANTINE, "ATTACK[@NODES]",
      "for testing: make this node, or the listed nodes, attack the others" },
    OPTION_GROUP(GROUP_OUTPUT),
    FORCE_OPTION,
    { "json", OPTION_NODE_JSON, NULL, "print the result as one JSON object instead of the summary" },
    { "report-every", OPTION_NODE_REPORT_EVERY, "N",
      "rounds between progress reports; 0: only the last round [from the configuration]" },
    { "log", OPTION_NODE_LOG, "FILE", "write the log to this file instead of standard error; SIGHUP reopens it" },
    { "log-level", OPTION_NODE_LOG_LEVEL, "error|warning|notice|debug",
      "lowest severity of messages to log [notice]" },
    /* p2popt run gives these to its nodes. */
    { "listen-fd", OPTION_NODE_LISTEN_FD, "N", NULL },
    { "shard-fd", OPTION_NODE_SHARD_FD, "N", NULL },
    { "report-fd", OPTION_NODE_REPORT_FD, "N", NULL },
    { "report-health", OPTION_NODE_REPORT_HEALTH, NULL, NULL },
    { "kill-after", OPTION_NODE_KILL_AFTER, "ROUND", NULL },
    { "restarted", OPTION_NODE_RESTARTED, NULL, NULL },
    { NULL, 0, NULL, NULL },
};

/* The place of an option that is kept as it is given. */
typedef struct {
    int code;
    const char **text;
    bool *flag;
} option_place;

/* Another option gets the code 0. */
static option_place
member_of(node_request *self, int opt)
{
    const option_place members[] = {
        { OPTION_NODE_SWARM, .text = &self->swarm_file },
        { OPTION_NODE_CERTIFICATE, .text = &self->certificate },
        { OPTION_NODE_OUTPUT, .text = &self->output },
        { OPTION_NODE_WEB, .text = &self->page.address },
        { OPTION_START, .text = &self->saving.start },
        { OPTION_DRY_RUN, .flag = &self->site.dry_run },
        { OPTION_LIMITS, .text = &self->site.limits },
        { OPTION_ALLOW_DISCLOSURE, .flag = &self->site.allow_disclosure },
        { OPTION_NODE_LISTEN, .text = &self->listen },
        { OPTION_NODE_CONTROL, .text = &self->control },
        { OPTION_NODE_METRICS_LISTEN, .text = &self->metrics_listen },
        { OPTION_CHECKPOINT, .text = &self->saving.folder },
        { OPTION_CHECKPOINT_EVERY, .text = &self->given_every },
        { OPTION_NODE_ALLOW_MISSING, .flag = &self->allow_missing },
        { OPTION_NODE_BYZANTINE, .text = &self->byzantine },
        { OPTION_NODE_JSON, .flag = &self->json },
        { OPTION_NODE_LOG, .text = &self->log },
        { OPTION_NODE_LOG_LEVEL, .text = &self->given_level },
        { OPTION_NODE_REPORT_HEALTH, .flag = &self->report_health },
        { OPTION_NODE_RESTARTED, .flag = &self->is_restart },
    };

    for (size_t i = 0; i < sizeof members / sizeof *members; i++)
        if (members[i].code == opt)
            return members[i];
    return (option_place){ 0 };
}

void
node_request_init(node_request *self)
{
    *self = (node_request){ .rank = NO_RANK, .log_level = -1, .report_fd = -1 };
}

/* The words of --na add to those that the reader knows. */
static void
take_missing_words(node_request *self, const command *cmd, const char *argument)
{
    const size_t used = strlen(self->reading), space = sizeof self->reading - used;

    if (strpbrk(argument, ",:") != NULL ||
        (size_t)snprintf(self->reading + used, space, ",na=auto/%s", argument) >= space)
        exit(command_usage_error(cmd, "--na %.60s: expected short words separated by /, without commas or colons",
                                 argument));
}

bool
node_request_take(node_request *self, const command *cmd, int opt, const char *argument)
{
    const option_place place = member_of(self, opt);

    if (place.text != NULL)
        *place.text = argument;
    if (place.flag != NULL)
        *place.flag = true;
    switch (opt) {
    case OPTION_NODE_RANK:
        self->rank = (size_t)command_integer(cmd, "rank", argument, 0, UINT32_MAX);
        return true;
    case OPTION_NODE_NA:
        take_missing_words(self, cmd, argument);
        return true;
    case OPTION_NODE_WEB:
        web_page_want(&self->page, cmd, argument);
        return true;
    case OPTION_NODE_REPORT_EVERY:
        self->report_every = (uint32_t)command_integer(cmd, "report-every", argument, 0, UINT32_MAX);
        if (self->report_every == 0) /* in p2p_node_config, 0 would select the configured interval */
            self->report_every = UINT32_MAX;
        return true;
    case OPTION_NODE_LOG_LEVEL:
        self->log_level = command_choice(cmd, opt, argument);
        return true;
    case OPTION_NODE_LISTEN_FD:
        self->listen_fd = (int)command_integer(cmd, "listen-fd", argument, 3, 1 << 20);
        return true;
    case OPTION_NODE_SHARD_FD:
        self->shard_fd = (int)command_integer(cmd, "shard-fd", argument, 3, 1 << 20);
        return true;
    case OPTION_NODE_REPORT_FD:
        self->report_fd = (int)command_integer(cmd, "report-fd", argument, 3, 1 << 20);
        if (fcntl(self->report_fd, F_GETFD) < 0)
            exit(command_usage_error(cmd, "--report-fd %s: expected an open file descriptor", argument));
        return true;
    case OPTION_NODE_KILL_AFTER:
        self->kill_after = (uint32_t)command_integer(cmd, "kill-after", argument, 1, UINT32_MAX);
        return true;
    default:
        return saving_take(cmd, &self->saving, opt, argument) || place.code != 0;
    }
}

const char *
node_request_argument(node_request *self, int opt)
{
    const option_place place = member_of(self, opt);

    if (place.text != NULL)
        return *place.text;
    return place.flag != NULL && *place.flag ? "" : NULL;
}

/* All ranks have the same command line, and their output often goes to one terminal or file. */
static void
take_launcher(node_request *self, int argc, char **argv)
{
    node_launch *launch = &self->launch;

    if (self->listen != NULL || self->listen_fd > 0)
        exit(command_usage_error(&launch->command,
                                 "--listen requires --key; with a launcher, use --interface instead"));
    node_launch_find(launch, self->swarm_file, argc, argv);
    self->is_launched = true;
    self->rank = launch->launcher.rank;
    self->output = node_launch_path(launch, self->output);
    self->log = node_launch_path(launch, self->log);
    self->control = node_launch_path(launch, self->control);
    self->saving.folder = node_launch_path(launch, self->saving.folder);
    self->is_quiet = self->rank != 0 && self->log == NULL && self->log_level < 0;
    self->page.wanted &= self->rank == 0;
}

static void
check_files(node_request *self, int argc, char **argv)
{
    const command *cmd = &self->launch.command;
    const char *option = self->launch.place.interface != NULL ? "interface" : self->launch.option;

    if (option != NULL)
        exit(command_usage_error(
            cmd, "--%s applies only with a launcher: either omit --%s or put the settings in the --swarm file",
            option, self->certificate != NULL ? "key" : "rank"));
    if (optind < argc)
        self->table = argv[optind++];
    command_no_operands(cmd, argc, argv);
    if (self->swarm_file == NULL)
        exit(command_usage_error(cmd, "--swarm is missing"));
}

void
node_request_read(node_request *self, const command *node, int argc, char **argv)
{
    const command *cmd = &self->launch.command;
    int opt;

    node_request_init(self);
    node_launch_open(&self->launch, node);
    while ((opt = command_next_option(cmd, argc, argv)) != -1)
        if (opt == OPTION_NODE_WEB)
            web_page_take(&self->page, cmd, argc, argv);
        else if (!node_request_take(self, cmd, opt, optarg))
            node_launch_take(&self->launch, opt, optarg);
    if (self->swarm_file != NULL && self->rank == NO_RANK && self->certificate == NULL)
        self->certificate = certificate_find(self->swarm_file);
    if (self->site.dry_run && self->rank == NO_RANK && self->certificate == NULL)
        exit(command_usage_error(cmd, "--dry-run requires --swarm, and either --key or --rank"));
    if (self->rank == NO_RANK && self->certificate == NULL)
        take_launcher(self, argc, argv);
    else
        check_files(self, argc, argv);
    saving_check(cmd, &self->saving);
    if (self->report_health && self->report_fd < 0)
        exit(command_usage_error(cmd, "--report-health requires --report-fd"));
}

void
node_request_place_attack(node_request *self)
{
    if (self->byzantine != NULL && strchr(self->byzantine, '@') == NULL && strlen(self->byzantine) < P2P_TEXT_MAX) {
        snprintf(self->attack, sizeof self->attack, "%s@%zu", self->byzantine, self->rank);
        self->byzantine = self->attack;
    }
}

/* The secret key's folder is private to the site, whereas the configuration's folder may be shared. */
void
node_request_place_output(node_request *self, const p2p_swarm *swarm)
{
    const char *file = self->certificate != NULL ? self->certificate : self->swarm_file;
    const bool is_reported = self->report_fd >= 0 || (self->is_launched && self->rank != 0);

    if (self->output != NULL || is_reported)
        return;
    if (self->is_launched)
        file = "";
    const char *slash = strrchr(file, '/');
    const int length = slash != NULL ? (int)(slash + 1 - file) : 0;

    snprintf(self->default_output, sizeof self->default_output, "%.*sresult-%s", length, file,
             site_file_name(self->is_launched ? NULL : swarm, self->rank).s);
    self->output = self->default_output;
}

/*
 * Command-line options override those from the file and the configuration. A pipe is read as text.
 */
p2p_status
node_request_place_table(const node_request *self, p2p_swarm *swarm)
{
    char spec[2 * P2P_TEXT_MAX + 8];

    if (self->table != NULL) {
        const p2p_status st = p2p_swarm_set_data_file(swarm, self->table);

        snprintf(spec, sizeof spec, "csv:%s", self->table);
        P2P_TRY(st == P2P_EINVAL && access(self->table, F_OK) == 0 ? p2p_swarm_set_data_file(swarm, spec) : st);
    }
    if (self->reading[0] == '\0')
        return P2P_OK;
    const char *data = p2p_swarm_get(swarm, "data"), *file = data_file_path(data);
    const bool is_array = strncmp(data, "np", 2) == 0 && file != data;

    /* The node reports these errors, and withdraws. */
    if (access(file, F_OK) != 0 || p2p_swarm_check_data_file(swarm) != P2P_OK)
        return P2P_OK;
    snprintf(spec, sizeof spec, "%.3s:%s:%s", is_array ? data : "csv", self->reading + 1, file);
    return p2p_swarm_set_data_file(swarm, spec);
}
