/* Code shared by p2popt invite and p2popt join: common options, the meeting, and running the node afterwards. */
#include "meet/site_meeting.h"

#include "common/certificate.h"
#include "common/data_file.h"
#include "common/plugin_arguments.h"
#include "common/progress.h"
#include "common/shell_word.h"
#include "common/signals.h"
#include "common/terminal.h"
#include "meet/dialogue.h"
#include "operate/control_socket.h"
#include "operate/node_command.h"
#include "run/earlier_result.h"
#include "run/folder_lock.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* ---- options */

void
site_meeting_identify(site_meeting *self, const char *word)
{
    uint8_t hash[sizeof self->run.command / 2];

    crypto_generichash(hash, sizeof hash, (const uint8_t *)word, strlen(word), (const uint8_t *)self->run.command,
                       sizeof self->run.command);
    sodium_bin2hex(self->run.command, sizeof self->run.command, hash, sizeof hash);
}

void
site_meeting_init(site_meeting *self, const command *cmd, int argc, char **argv)
{
    *self = (site_meeting){ .cmd = cmd };
    node_request_init(&self->node);
    for (int i = 1; i < argc; i++)
        site_meeting_identify(self, argv[i]);
}

/* A mistake in an option for the node must show before a ticket is used. */
bool
site_meeting_take(site_meeting *self, int opt, int argc, char **argv)
{
    switch (opt) {
    case OPTION_SITE_NAME:
        self->meeting.name = optarg;
        return true;
    case OPTION_SITE_HOST:
        self->meeting.host = optarg;
        return true;
    case OPTION_SITE_YES:
        self->yes = true;
        return true;
    case OPTION_SITE_OUTPUT:
        self->output = optarg;
        return true;
    case OPTION_SITE_KEY:
        self->key = optarg;
        return true;
    case OPTION_SITE_EXPECT:
        if (site_list_add(&self->expected, optarg) != P2P_OK)
            exit(command_usage_error(self->cmd, "--expect: %s", p2p_last_error()));
        self->expected.of[self->expected.count - 1].name[0] = '\0'; /* only the key counts, so names may repeat */
        return true;
    case OPTION_NODE_WEB:
        web_page_take(&self->node.page, self->cmd, argc, argv);
        return true;
    default:
        return node_request_take(&self->node, self->cmd, opt, optarg);
    }
}

void
site_meeting_expect_no_node(site_meeting *self)
{
    for (const command_option *row = node_options; row->name != NULL; row++)
        if (row->code != OPTION_NODE_LISTEN && node_request_argument(&self->node, row->code) != NULL)
            exit(command_usage_error(
                self->cmd, "--%s has no effect without a data file, because no node is started: expected FILE",
                row->name));
}

/* ---- the meeting */

/* A shutdown sends SIGTERM, and a lost terminal SIGHUP. Only a person ends an invitation. */
static p2p_status
on_wait(void *user)
{
    static bool has_explained;
    const site_meeting *self = user;
    const bool invites = self->meeting.on_ticket != NULL;

    progress_postpone();
    if (!has_explained && (has_explained = access(self->folder.journal, F_OK) == 0)) {
        dialogue_interrupt();
        terminal_line(stderr, "p2popt %s: Ctrl-C cancels %s. After a crash, run the same command to continue",
                      self->cmd->name, invites ? "the invitation" : "the wait");
    }
    if (signals_stopped() == SIGINT && invites)
        return p2p_fail(P2P_EREFUSED, "stopped before the swarm was complete: the tickets are void");
    return signals_stopped() ? p2p_fail(P2P_ECANCELED, "stopped before the swarm was complete") : P2P_OK;
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    const site_meeting *self = user;

    (void)rank;
    dialogue_interrupt();
    terminal_line(stderr, "p2popt %s: %s%s", self->cmd->name, level <= P2P_LOG_WARNING ? "warning: " : "", line);
}

static p2p_status
agree(void *user, p2p_swarm *offer, size_t rank, int again)
{
    site_meeting *self = user;

    return offer_review_ask(&self->review, offer, rank, again);
}

static p2p_status
confirm(void *user, p2p_swarm *swarm, size_t rank, int again)
{
    site_meeting *self = user;

    P2P_TRY(site_check_members(&self->expected, swarm, rank));
    if (self->yes || !self->review.has_terminal || self->node.site.dry_run)
        return P2P_OK;
    return offer_review_confirm(&self->review, swarm, rank, again);
}

/* The key of a meeting is not needed without its journal. */
static void
forget_meeting(const site_meeting *self)
{
    unlink(self->folder.journal);
    certificate_remove(self->folder.new_certificate);
}

bool
site_meeting_is_restart(site_meeting *self, short_form *table, const char *file)
{
    short_form_name_output(table, file);
    return site_folder_name(&self->folder, self->output != NULL ? self->output : table->output) == P2P_OK &&
           site_folder_is_interrupted(&self->folder, &self->run);
}

static void
resume(site_meeting *self)
{
    if (!(self->resumes = site_folder_is_interrupted(&self->folder, &self->run)))
        return;
    self->node.site.allow_disclosure |= self->run.allow_disclosure;
    terminal_line(stderr, "p2popt %s: the meeting in %s is already complete, so this command resumes its run",
                  self->cmd->name, self->folder.path);
    if (command_is_forced())
        terminal_line(stderr, "p2popt %s: for a new swarm, delete %s first", self->cmd->name,
                      self->folder.swarm_file);
}

void
site_meeting_open(site_meeting *self, bool stdin_is_used)
{
    p2p_invitation_config *m = &self->meeting;
    p2p_status st;

    saving_check(self->cmd, &self->node.saving);
    self->review.cmd = self->cmd;
    self->review.site = &self->node.site;
    self->review.has_terminal = !self->yes && dialogue_open(stdin_is_used);
    if (!self->yes && !self->review.has_terminal)
        exit(command_usage_error(self->cmd,
                                 "cannot ask for confirmation without a terminal: expected a terminal, or --yes"));
    st =
        self->resumes ? P2P_OK : saving_prepare(&self->node.saving, &(p2p_node_config){ 0 }, &(p2p_data_config){ 0 });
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
    m->confirm = confirm;
    m->journal = self->folder.journal;
    m->on_wait = on_wait;
    m->on_log = on_log;
    m->user = self;
}

static const char *
name_of(const site_meeting *self)
{
    return self->meeting.name != NULL ? self->meeting.name : "site";
}

/* The new key has its own file, so a failed meeting cannot cost the key of an earlier swarm. */
static p2p_status
save_key(site_meeting *self)
{
    const char *path = self->folder.new_certificate;

    if (self->key == NULL && access(self->folder.journal, F_OK) == 0 && access(path, F_OK) == 0)
        return certificate_read(path, &self->identity);
    if (self->key != NULL)
        P2P_TRY(certificate_read(self->key, &self->identity));
    else
        P2P_TRY(certificate_new(&self->identity));
    return certificate_write(path, name_of(self), &self->identity, true);
}

static p2p_status
prepare_folder(site_meeting *self)
{
    P2P_TRY(site_folder_check_unused(&self->folder));
    P2P_TRY(folder_lock_site(self->folder.path));
    P2P_TRY(site_check_node(&self->node));
    return save_key(self);
}

void
site_meeting_begin(site_meeting *self, const char *folder, bool stdin_is_used)
{
    p2p_status st = site_folder_name(&self->folder, self->output != NULL ? self->output : folder);

    if (st != P2P_OK)
        exit(command_failure(self->cmd, st));
    resume(self);
    site_meeting_open(self, stdin_is_used);
    st = self->resumes ? folder_lock_site(self->folder.path) : prepare_folder(self);
    if (st != P2P_OK)
        exit(command_failure(self->cmd, st));
}

/*
 * Move any earlier result aside, because a restart would mistake it for the result of the new run. Until the
 * configuration is replaced, repeating the command resumes the meeting.
 */
static p2p_status
add_files(site_meeting *self, const p2p_swarm *swarm, result_save *files)
{
    const site_folder *folder = &self->folder;
    size_t rank;

    P2P_TRY(p2p_swarm_rank_of(swarm, self->identity.public_key, &rank));
    P2P_TRY(earlier_result_keep(files, folder->path, rank, earlier_result_stamp(folder->path).s));
    self->run.allow_disclosure = self->node.site.allow_disclosure;
    P2P_TRY(site_folder_record(folder, &files->save, swarm, &self->run));
    P2P_TRY(certificate_save(&files->save, folder->certificate, name_of(self), &self->identity, true));
    return p2p_swarm_save(swarm, &files->save, folder->swarm_file);
}

static p2p_status
write_folder(site_meeting *self, const p2p_swarm *swarm)
{
    result_save files = { 0 };

    return result_save_finish(&files, add_files(self, swarm, &files), "node");
}

/*
 * Tell the other sites, which are starting their nodes, that this one withdraws. A swarm without data files has no
 * running nodes yet.
 */
static void
withdraw(const site_meeting *self, p2p_swarm *swarm, p2p_status status)
{
    p2p_node_config config = { .size = sizeof config,
                               .swarm = swarm,
                               .identity = &self->identity,
                               .listen = self->node.listen,
                               .listen_fd = self->meeting.listen_fd };

    if (*p2p_swarm_get(swarm, "data") != '\0' &&
        p2p_swarm_rank_of(swarm, self->identity.public_key, &config.rank) == P2P_OK)
        p2p_node_withdraw(&config, NULL, status);
}

int
site_meeting_end(site_meeting *self, p2p_swarm **swarm, p2p_status status)
{
    dialogue_interrupt();
    if (status == P2P_OK && *swarm != NULL) {
        status = write_folder(self, *swarm);
        if (status != P2P_OK || signals_stopped())
            withdraw(self, *swarm, status != P2P_OK ? status : P2P_ECANCELED);
    }
    if (status == P2P_OK || access(self->folder.journal, F_OK) != 0)
        forget_meeting(self);
    else
        terminal_line(stderr, "p2popt %s: the meeting is saved in %s: run the same command to continue it",
                      self->cmd->name, self->folder.path);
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
    p2p_swarm *swarm;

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
    if (node->saving.folder != NULL)
        fputs(" --resume=auto", stderr);
    if (p2p_swarm_read(&swarm, node->swarm_file) == P2P_OK && p2p_swarm_check_data_file(swarm) != P2P_OK)
        fprintf(stderr, " %s", shell_quoted(data_file_path(p2p_swarm_get(swarm, "data"))).s);
    p2p_swarm_destroy(&swarm);
    fputc('\n', stderr);
}

/* The other sites have confirmed the members, so only a new meeting can replace one. */
static const char *
remedy_of(const site_meeting *self)
{
    static char text[2 * sizeof self->folder.swarm_file + 256];
    const site_folder *folder = &self->folder;

    snprintf(text, sizeof text,
             "if a site never returns, the others must meet again: stop this command, delete %s, and %s",
             folder->swarm_file,
             strcmp(self->cmd->name, "invite") == 0 ? "repeat the command with --force for new tickets"
                                                    : "join with --force and a new ticket");
    return text;
}

int
site_meeting_run_node(site_meeting *self)
{
    node_request *node = &self->node;

    node->remedy = remedy_of(self);
    node->has_own_settings = true;
    node->swarm_file = self->folder.swarm_file;
    node->certificate = self->folder.certificate;
    node->output = self->folder.path;
    if (node->control == NULL && control_socket_is_possible(self->folder.control))
        node->control = self->folder.control;
    if (self->meeting.listen_fd > 0)
        node->listen_fd = self->meeting.listen_fd;
    print_restart(self);
    if (signals_stopped()) /* while the last messages of the meeting were on their way */
        return command_failure(self->cmd, p2p_fail(P2P_ECANCELED, "stopped before the node started"));
    progress_postpone();
    return node_command_run(node);
}

int
site_meeting_print_use(const site_meeting *self)
{
    fprintf(stderr,
            "p2popt %s: the swarm has no data set, so your application must run this site's node: ", self->cmd->name);
    fprintf(stderr, "p2popt.Swarm.read(\"%s\", key=\"%s_secret\"), or p2p_node_new_from_files\n",
            self->folder.swarm_file, self->folder.certificate);
    return command_flush(self->cmd);
}
