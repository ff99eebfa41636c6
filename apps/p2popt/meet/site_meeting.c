#include "meet/site_meeting.h"

#include "common/certificate.h"
#include "common/json_output.h"
#include "common/plugin_arguments.h"
#include "common/progress.h"
#include "common/shell_word.h"
#include "common/signals.h"
#include "common/terminal.h"
#include "meet/dialogue.h"
#include "operate/control_socket.h"
#include "operate/node_command.h"

#include <stdio.h>
#include <stdlib.h>

/* ---- options */

void
site_meeting_init(site_meeting *self, const command *cmd)
{
    *self = (site_meeting){ .cmd = cmd };
    node_request_init(&self->node);
}

/* A mistake in an option for the node must show before a ticket is used. */
int
site_meeting_take(site_meeting *self, int opt, int argc, char **argv)
{
    switch (opt) {
    case OPTION_SITE_NAME:
        self->meeting.name = optarg;
        return 1;
    case OPTION_SITE_HOST:
        self->meeting.host = optarg;
        return 1;
    case OPTION_SITE_YES:
        self->yes = 1;
        return 1;
    case OPTION_SITE_OUTPUT:
        self->output = optarg;
        return 1;
    case OPTION_SITE_INTO:
        self->into = optarg;
        return 1;
    case OPTION_NODE_WEB:
        web_page_take(&self->node.page, self->cmd, argc, argv);
        return 1;
    default:
        return node_request_take(&self->node, self->cmd, opt, optarg);
    }
}

/* A consent holds only for the run for which it was given. */
static int
is_lasting(int opt)
{
    return opt != OPTION_ALLOW_UNMASKED && opt != OPTION_DRY_RUN && opt != OPTION_START && opt != OPTION_NODE_JSON;
}

void
site_meeting_inherit(site_meeting *self, const json_t *options)
{
    for (const command_option *row = self->cmd->options; row->name != NULL; row++) {
        const json_t *earlier = json_object_get(options, row->name);

        if (json_is_string(earlier) && is_lasting(row->code) && node_request_argument(&self->node, row->code) == NULL)
            node_request_take(&self->node, self->cmd, row->code, json_string_value(earlier));
    }
}

static json_t *
lasting_options(site_meeting *self)
{
    json_t *options = json_object();
    const char *argument;

    for (const command_option *row = node_options; row->name != NULL; row++)
        if (is_lasting(row->code) && (argument = node_request_argument(&self->node, row->code)) != NULL)
            json_object_set_new(options, row->name, json_text(argument));
    return options;
}

void
site_meeting_expect_no_node(site_meeting *self)
{
    for (const command_option *row = node_options; row->name != NULL; row++)
        if (row->code != OPTION_NODE_LISTEN && node_request_argument(&self->node, row->code) != NULL)
            exit(command_usage_error(
                self->cmd, "--%s does nothing without a table, because no node runs: expected FILE", row->name));
}

/* ---- the meeting */

static p2p_status
on_wait(void *user)
{
    (void)user;
    progress_postpone();
    return signals_stopped() ? p2p_fail(P2P_EUSER, "stopped before the swarm was complete") : P2P_OK;
}

static void
on_log(void *user, int level, size_t rank, const char *line)
{
    const site_meeting *self = user;

    (void)rank;
    dialogue_interrupt();
    terminal_line(stderr, "p2popt %s: %s%s", self->cmd->name, level <= 1 ? "warning: " : "", line);
}

static p2p_status
agree(void *user, p2p_swarm *offer, size_t rank, int again)
{
    site_meeting *self = user;

    return offer_review_ask(&self->review, offer, rank, again);
}

void
site_meeting_open(site_meeting *self, int stdin_is_used)
{
    p2p_meeting *m = &self->meeting;
    p2p_status st;

    saving_check(self->cmd, &self->node.saving);
    self->review.cmd = self->cmd;
    self->review.site = &self->node.site;
    self->review.has_terminal = !self->yes && dialogue_open(stdin_is_used);
    if (!self->yes && !self->review.has_terminal)
        exit(command_usage_error(self->cmd, "there is no terminal for the questions: expected one, or --yes"));
    st = saving_prepare(&self->node.saving, &(p2p_node_config){ 0 });
    saving_clear(&self->node.saving);
    signals_watch_once();
    signals_ignore_broken_pipes(); /* a script may read only the first tickets */
    if (st != P2P_OK)
        exit(command_failure(self->cmd, st));
    self->review.folder = self->folder.path;
    m->size = sizeof *m;
    m->listen = self->node.listen;
    m->identity = &self->identity;
    m->agree = agree;
    m->on_wait = on_wait;
    m->on_log = on_log;
    m->user = self;
}

void
site_meeting_begin(site_meeting *self, const char *folder, int stdin_is_used)
{
    p2p_status st = site_folder_name(&self->folder, self->output != NULL ? self->output : folder);

    site_meeting_open(self, stdin_is_used);
    if (st != P2P_OK || (st = site_folder_claim(&self->folder)) != P2P_OK ||
        (st = certificate_new(&self->identity)) != P2P_OK)
        exit(command_failure(self->cmd, st));
}

/* A failed meeting writes nothing, so it cannot cost the key of an earlier swarm. */
static p2p_status
write_folder(site_meeting *self, const p2p_swarm *swarm)
{
    const char *name = self->meeting.name != NULL ? self->meeting.name : "site";
    p2p_status st = self->previous != NULL
                        ? site_folder_archive(&self->folder, self->previous)
                        : certificate_write(self->folder.certificate, name, &self->identity, command_is_forced());

    if (st == P2P_OK && (st = p2p_swarm_write(swarm, self->folder.description)) == P2P_OK)
        st = site_folder_record(&self->folder, lasting_options(self));
    return st;
}

int
site_meeting_end(site_meeting *self, p2p_swarm **swarm, p2p_status status)
{
    dialogue_interrupt();
    if (status == P2P_OK)
        status = write_folder(self, *swarm);
    p2p_identity_clear(&self->identity);
    p2p_swarm_destroy(swarm);
    signals_release();
    return status == P2P_OK ? EXIT_OK : command_failure(self->cmd, status);
}

/* ---- after the meeting */

static void
print_restart(site_meeting *self)
{
    node_request *node = &self->node;

    fprintf(stderr, "p2popt %s: to %s this site: p2popt node", self->cmd->name,
            node->site.dry_run ? "start" : "restart");
    for (const command_option *row = node_options; row->name != NULL; row++) {
        const char *argument = node_request_argument(node, row->code);

        if (argument == NULL || row->code == OPTION_DRY_RUN)
            continue;
        fprintf(stderr, " --%s", row->name);
        if (row->argument != NULL)
            fprintf(stderr, "%c%s", command_row_needs_argument(row) ? ' ' : '=', shell_quoted(argument).s);
    }
    plugin_print_options(stderr);
    fputs(node->saving.folder != NULL ? " --resume-if-any\n" : "\n", stderr);
}

int
site_meeting_run_node(site_meeting *self)
{
    node_request *node = &self->node;

    node->description = self->folder.description;
    node->certificate = self->folder.certificate;
    node->output = self->folder.path;
    if (node->control == NULL && control_socket_is_possible(self->folder.control))
        node->control = self->folder.control;
    if (self->meeting.listen_fd > 0)
        node->listen_fd = self->meeting.listen_fd;
    print_restart(self);
    if (signals_stopped()) /* while the last messages of the meeting were on their way */
        return command_failure(self->cmd, p2p_fail(P2P_EUSER, "stopped before the node has started"));
    progress_postpone();
    return node_command_run(node);
}

int
site_meeting_print_use(const site_meeting *self)
{
    fprintf(stderr, "p2popt %s: the swarm has no table, so a program must run this site: ", self->cmd->name);
    fprintf(stderr, "p2popt.Swarm.read(\"%s\", key=\"%s_secret\"), or p2p_node_open\n", self->folder.description,
            self->folder.certificate);
    return command_flush(self->cmd);
}
