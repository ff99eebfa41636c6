#include "meet/site_meeting.h"

#include "commands.h"
#include "common/certificate.h"
#include "common/json_output.h"
#include "common/plugin_arguments.h"
#include "common/progress.h"
#include "common/shell_word.h"
#include "common/signals.h"
#include "common/terminal.h"
#include "meet/dialogue.h"
#include "operate/control_socket.h"
#include "operate/log_level.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- options */

/* Returns word_count if there is no such option. */
static size_t
find_word(const site_meeting *self, const char *name)
{
    size_t i = 0;

    while (i < self->word_count && strcmp(self->words[i], name) != 0)
        i += 2;
    return i;
}

void
site_meeting_pass(site_meeting *self, const char *name, const char *argument)
{
    const size_t i = find_word(self, name);

    self->words[i] = name;
    self->words[i + 1] = argument;
    self->word_count += i == self->word_count ? 2 : 0;
}

const char *
site_meeting_argument(const site_meeting *self, const char *name)
{
    const size_t i = find_word(self, name);

    return i < self->word_count ? self->words[i + 1] : NULL;
}

static const command_option *
row_of(const command *cmd, int opt)
{
    const command_option *row = cmd->options;

    while (row->code != opt)
        row++;
    return row;
}

/* A mistake must show before a ticket is used. */
static int
take_for_node(site_meeting *self, int opt, int argc, char **argv)
{
    const command_option *row = row_of(self->cmd, opt);
    const char *argument = row->argument != NULL ? optarg : NULL;
    const int next = optind;

    if ((opt < OPTION_NODE_LISTEN || opt >= OPTION_NODE_END) && !site_take(&self->site, opt, optarg) &&
        !saving_take(self->cmd, &self->saving, opt, optarg))
        return 0;
    if (opt == OPTION_NODE_LISTEN)
        self->meeting.listen = optarg;
    if (opt == OPTION_NODE_LOG_LEVEL)
        log_level_of(self->cmd, optarg);
    if (opt == OPTION_NODE_WEB)
        web_page_take(&(web_page){ 0 }, self->cmd, argc, argv);
    site_meeting_pass(self, row->name, optind > next ? argv[next] : argument);
    return 1;
}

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
    default:
        return take_for_node(self, opt, argc, argv);
    }
}

/* A consent holds only for the run for which it was given. */
static int
is_lasting(const char *name)
{
    return strcmp(name, "allow-unmasked") != 0 && strcmp(name, "dry-run") != 0 && strcmp(name, "start") != 0 &&
           strcmp(name, "json") != 0;
}

void
site_meeting_default(site_meeting *self, const char *name, const char *argument)
{
    const command_option *row = self->cmd->options;

    while (row->name != NULL && (command_row_is_group(row) || strcmp(row->name, name) != 0))
        row++;
    if (row->name == NULL || !is_lasting(name) || find_word(self, name) < self->word_count)
        return;
    optarg = (char *)argument;
    if (row->code == OPTION_NODE_WEB)
        site_meeting_pass(self, name, argument);
    else if ((argument != NULL) == (row->argument != NULL))
        take_for_node(self, row->code, 0, NULL);
}

static json_t *
lasting_options(const site_meeting *self)
{
    json_t *options = json_object();

    for (size_t i = 0; i < self->word_count; i += 2)
        if (is_lasting(self->words[i]))
            json_object_set_new(options, self->words[i], json_text(self->words[i + 1]));
    return options;
}

void
site_meeting_expect_no_node(const site_meeting *self)
{
    for (size_t i = 0; i < self->word_count; i += 2)
        if (strcmp(self->words[i], "listen") != 0)
            exit(command_usage_error(
                self->cmd, "--%s does nothing without a table, because no node runs: expected FILE", self->words[i]));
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

    saving_check(self->cmd, &self->saving);
    self->review.cmd = self->cmd;
    self->review.site = &self->site;
    self->review.has_terminal = !self->yes && dialogue_open(stdin_is_used);
    if (!self->yes && !self->review.has_terminal)
        exit(command_usage_error(self->cmd, "there is no terminal for the questions: expected one, or --yes"));
    st = saving_prepare(&self->saving, &(p2p_node_config){ 0 });
    saving_clear(&self->saving);
    signals_watch_once();
    signals_ignore_broken_pipes(); /* a script may read only the first tickets */
    if (st != P2P_OK)
        exit(command_failure(self->cmd, st));
    self->review.folder = self->folder.path;
    m->size = sizeof *m;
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
write_folder(const site_meeting *self, const p2p_swarm *swarm)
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
print_restart(const site_meeting *self)
{
    fprintf(stderr, "p2popt %s: to %s this site: p2popt node", self->cmd->name,
            self->site.dry_run ? "start" : "restart");
    for (size_t i = 0; i < self->word_count; i += 2)
        if (self->words[i + 1] != NULL)
            fprintf(stderr, " --%s %s", self->words[i], shell_quoted(self->words[i + 1]).s);
        else if (strcmp(self->words[i], "dry-run") != 0)
            fprintf(stderr, " --%s", self->words[i]);
    plugin_print_options(stderr);
    fputs(self->saving.folder != NULL ? " --resume-if-any\n" : "\n", stderr);
}

/* The node reads a command line, so it behaves exactly as after a restart. */
static int
call_node(const site_meeting *self)
{
    char names[NODE_WORDS / 2][32], *argv[NODE_WORDS + 2] = { (char[]){ "node" } };
    int argc = 1;

    for (size_t i = 0; i < self->word_count; i += 2) {
        snprintf(names[i / 2], sizeof *names, "--%s", self->words[i]);
        argv[argc++] = names[i / 2];
        if (self->words[i + 1] != NULL)
            argv[argc++] = (char *)self->words[i + 1];
    }
    optind = 0; /* getopt starts again */
    return node_command.run(argc, argv);
}

int
site_meeting_run_node(site_meeting *self)
{
    char descriptor[16];

    site_meeting_pass(self, "swarm", self->folder.description);
    site_meeting_pass(self, "certificate", self->folder.certificate);
    site_meeting_pass(self, "output", self->folder.path);
    if (self->site.allow_unmasked)
        site_meeting_pass(self, "allow-unmasked", NULL);
    if (site_meeting_argument(self, "control") == NULL && control_socket_is_possible(self->folder.control))
        site_meeting_pass(self, "control", self->folder.control);
    print_restart(self);
    if (signals_stopped()) /* while the last messages of the meeting were on their way */
        return command_failure(self->cmd, p2p_fail(P2P_EUSER, "stopped before the node has started"));
    progress_postpone();
    snprintf(descriptor, sizeof descriptor, "%d", self->meeting.listen_fd);
    if (self->meeting.listen_fd > 0)
        site_meeting_pass(self, "listen-fd", descriptor);
    return call_node(self);
}

int
site_meeting_print_use(const site_meeting *self)
{
    fprintf(stderr, "p2popt %s: the swarm has no table, so a program must run this site: ", self->cmd->name);
    fprintf(stderr, "p2popt.Swarm.read(\"%s\", key=\"%s_secret\"), or p2p_node_open\n", self->folder.description,
            self->folder.certificate);
    return command_flush(self->cmd);
}
