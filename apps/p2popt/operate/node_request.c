#include "operate/node_request.h"

#include "operate/log_level.h"
#include "run/failed_sites.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    OPTION_SWARM = 256,
    OPTION_RANK,
    OPTION_CERTIFICATE,
    OPTION_LISTEN,
    OPTION_OUTPUT,
    OPTION_REPORT_EVERY,
    OPTION_JSON,
    OPTION_ALLOW_MISSING,
    OPTION_LOG,
    OPTION_LOG_LEVEL,
    OPTION_CONTROL,
    OPTION_METRICS_LISTEN,
    OPTION_WEB,
    OPTION_BYZANTINE,
    OPTION_KILL_AFTER,
    OPTION_REPORT_HEALTH,
    OPTION_LISTEN_FD,
    OPTION_REPORT_FD
};

const command_option node_options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "swarm", OPTION_SWARM, "FILE", "the swarm description (required without a launcher)" },
    { "rank", OPTION_RANK, "I", "rank of this node, from 0 [the node that has the key of --certificate]" },
    { "certificate", OPTION_CERTIFICATE, "FILE", "the node's key pair (if and only if security is curve)" },
    { "output", OPTION_OUTPUT, "DIR", "folder for model.json, node-I.npy and node-I.jsonl" },
    FORCE_OPTION,
    WEB_OPTION(OPTION_WEB),
    START_OPTION,
    SITE_OPTIONS,
    OPTION_GROUP(GROUP_NETWORK),
    { "listen", OPTION_LISTEN, "ENDPOINT", "endpoint to bind [from the description]" },
    { "control", OPTION_CONTROL, "FILE", "socket for p2popt status, stop and admit, for this user only" },
    { "metrics-listen", OPTION_METRICS_LISTEN, "[ADDRESS:]PORT", "serve metrics to Prometheus [127.0.0.1]" },
    OPTION_GROUP(GROUP_FAILURES),
    SAVING_OPTIONS,
    ALLOW_MISSING_OPTION(OPTION_ALLOW_MISSING),
    OPTION_GROUP(GROUP_BYZANTINE),
    { "byzantine", OPTION_BYZANTINE, "ATTACK[@NODES]", "run an attack at this node or the named nodes, for tests" },
    OPTION_GROUP(GROUP_OUTPUT),
    { "json", OPTION_JSON, NULL, "print one JSON object at the end, and nothing else, on standard output" },
    { "report-every", OPTION_REPORT_EVERY, "N", "rounds between progress lines [from the description]" },
    { "log", OPTION_LOG, "FILE", "log file instead of standard error; SIGHUP reopens it" },
    { "log-level", OPTION_LOG_LEVEL, "error|warning|notice|debug", "least important messages in the log [notice]" },
    OPTION_GROUP("Set by p2popt run"),
    { "listen-fd", OPTION_LISTEN_FD, "N", "descriptor of a listening socket to use" },
    { "report-fd", OPTION_REPORT_FD, "N", "descriptor of a pipe for binary reports" },
    { "report-health", OPTION_REPORT_HEALTH, NULL, "also write health records to that pipe" },
    { "kill-after", OPTION_KILL_AFTER, "ROUND", "end by SIGKILL after this round" },
    { NULL, 0, NULL, NULL },
};

/* The options that p2popt run sets. */
static void
take_option_of_run(node_request *self, const command *cmd, int opt)
{
    switch (opt) {
    case OPTION_LISTEN_FD:
        self->listen_fd = (int)command_integer(cmd, "listen-fd", optarg, 3, 1 << 20);
        break;
    case OPTION_REPORT_FD:
        self->report_fd = (int)command_integer(cmd, "report-fd", optarg, 3, 1 << 20);
        if (fcntl(self->report_fd, F_GETFD) < 0)
            exit(command_usage_error(cmd, "--report-fd %s: expected an open descriptor", optarg));
        break;
    case OPTION_REPORT_HEALTH:
        self->report_health = 1;
        break;
    case OPTION_KILL_AFTER:
        self->kill_after = (uint32_t)command_integer(cmd, "kill-after", optarg, 1, UINT32_MAX);
        break;
    default:
        saving_take(cmd, &self->saving, opt, optarg);
    }
}

static void
take_option(node_request *self, const command *cmd, int opt)
{
    switch (opt) {
    case OPTION_SWARM:
        self->description = optarg;
        break;
    case OPTION_RANK:
        self->rank = (size_t)command_integer(cmd, "rank", optarg, 0, UINT32_MAX);
        break;
    case OPTION_CERTIFICATE:
        self->certificate = optarg;
        break;
    case OPTION_LISTEN:
        self->listen = optarg;
        break;
    case OPTION_OUTPUT:
        self->output = optarg;
        break;
    case OPTION_REPORT_EVERY:
        self->report_every = (uint32_t)command_integer(cmd, "report-every", optarg, 1, UINT32_MAX);
        break;
    case OPTION_JSON:
        self->json = 1;
        break;
    case OPTION_ALLOW_MISSING:
        self->allow_missing = 1;
        break;
    case OPTION_LOG:
        self->log = optarg;
        break;
    case OPTION_LOG_LEVEL:
        self->log_level = log_level_of(cmd, optarg);
        break;
    case OPTION_CONTROL:
        self->control = optarg;
        break;
    case OPTION_METRICS_LISTEN:
        self->metrics_listen = optarg;
        break;
    case OPTION_BYZANTINE:
        self->byzantine = optarg;
        break;
    default:
        take_option_of_run(self, cmd, opt);
    }
}

/* All ranks have the same command line, and their output often goes to one terminal or file. */
static void
take_launcher(node_request *self, web_page *page, int argc, char **argv)
{
    node_launch *launch = &self->launch;

    if (self->listen != NULL || self->listen_fd > 0)
        exit(
            command_usage_error(&launch->command, "--listen needs --certificate; under a launcher, use --interface"));
    node_launch_find(launch, self->description, argc, argv);
    self->is_launched = 1;
    self->rank = launch->launcher.rank;
    self->output = node_launch_path(launch, self->output);
    self->log = node_launch_path(launch, self->log);
    self->control = node_launch_path(launch, self->control);
    self->saving.folder = node_launch_path(launch, self->saving.folder);
    self->site.record = node_launch_path(launch, self->site.record);
    self->is_quiet = self->rank != 0 && self->log == NULL && self->log_level < 0;
    page->wanted &= self->rank == 0;
}

static void
check_files(const node_request *self, int argc, char **argv)
{
    const command *cmd = &self->launch.command;
    const char *option = self->launch.place.interface != NULL ? "interface" : self->launch.option;

    if (option != NULL)
        exit(command_usage_error(cmd,
                                 "--%s is for a start by a launcher: expected no --%s, or the settings in --swarm",
                                 option, self->certificate != NULL ? "certificate" : "rank"));
    command_no_operands(cmd, argc, argv);
    if (self->description == NULL)
        exit(command_usage_error(cmd, "--swarm is missing"));
}

void
node_request_read(node_request *self, const command *node, web_page *page, int argc, char **argv)
{
    const command *cmd = &self->launch.command;
    int opt;

    *self = (node_request){ .rank = NO_RANK, .saving = SAVING_DEFAULT, .log_level = -1, .report_fd = -1 };
    node_launch_open(&self->launch, node);
    while ((opt = command_next_option(cmd, argc, argv)) != -1)
        if (opt == OPTION_WEB)
            web_page_take(page, cmd, argc, argv);
        else if (!site_take(&self->site, opt, optarg) && !node_launch_take(&self->launch, opt, optarg))
            take_option(self, cmd, opt);
    if (self->site.dry_run && self->rank == NO_RANK && self->certificate == NULL)
        exit(command_usage_error(cmd, "--dry-run: needs --swarm, and --certificate or --rank"));
    if (self->rank == NO_RANK && self->certificate == NULL)
        take_launcher(self, page, argc, argv);
    else
        check_files(self, argc, argv);
    if (self->log_level < 0)
        self->log_level = self->is_quiet ? 1 : 2;
    saving_check(cmd, &self->saving);
    self->replaces = command_is_forced() || saving_resumes(&self->saving);
    if (self->report_health && self->report_fd < 0)
        exit(command_usage_error(cmd, "--report-health: needs --report-fd"));
}

void
node_request_place_attack(node_request *self)
{
    if (self->byzantine != NULL && strchr(self->byzantine, '@') == NULL && strlen(self->byzantine) < P2P_TEXT_MAX) {
        snprintf(self->attack, sizeof self->attack, "%s@%zu", self->byzantine, self->rank);
        self->byzantine = self->attack;
    }
}
