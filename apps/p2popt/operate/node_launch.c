/*
 * Runs p2popt node under a launcher such as srun or mpirun: settings given as options, per-rank paths, and start-up.
 */
#include "operate/node_launch.h"

#include "common/data_file.h"
#include "common/local_data.h"
#include "common/option_names.h"
#include "common/swarm_arguments.h"
#include "common/terminal.h"
#include "os_process.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CLUSTER_LINKS "1gbit,200us"

enum { OPTION_INTERFACE = 1800, MAX_ROWS = 96 };

static const char placeholder[] = "{rank}";

static const command_option options[] = {
    OPTION_GROUP("With a launcher such as mpirun or srun"),
    LABEL_OPTION,
    PROBLEM_SETTINGS,
    { "interface", OPTION_INTERFACE, "NAME",
      "network interface to listen on [the one that the host name resolves to]" },
    METHOD_CHOICE_OPTIONS(CLUSTER_LINKS),
    { NULL, 0, NULL, NULL },
};

/* ---- options */

void
node_launch_open(node_launch *self, const command *node)
{
    static command_option rows[MAX_ROWS];
    const p2p_status st = p2p_swarm_new(&self->swarm);
    size_t n = 0;

    if (st != P2P_OK)
        exit(command_failure(node, st));
    for (; node->options[n].name != NULL; n++)
        rows[n] = node->options[n];
    assert(n + sizeof options / sizeof *options <= MAX_ROWS);
    memcpy(rows + n, options, sizeof options);
    self->command = *node;
    self->command.options = rows;
    self->command = swarm_arguments_join(&self->command, self->swarm);
}

void
node_launch_close(node_launch *self)
{
    p2p_identity_clear(&self->place.identity);
    p2p_swarm_destroy(&self->swarm);
}

bool
node_launch_take(node_launch *self, int opt, const char *argument)
{
    if (opt == OPTION_INTERFACE) {
        self->place.interface = argument;
        return true;
    }
    if (opt == OPTION_LABEL)
        self->table.label = argument;
    else if (swarm_arguments_is_setting(opt))
        swarm_arguments_take(&self->command, self->swarm, opt, argument);
    else if (!method_choice_take(&self->command, &self->choice, self->swarm, opt, argument))
        return false;
    if (self->option == NULL)
        self->option = command_row_of(&self->command, opt)->name;
    return true;
}

/* ---- paths */

static void
expand(const node_launch *self, const char *pattern, char *out, size_t cap)
{
    const char *rest = pattern;
    size_t used = 0;

    for (const char *at; (at = strstr(rest, placeholder)) != NULL && used < cap; rest = at + strlen(placeholder))
        used += (size_t)snprintf(out + used, cap - used, "%.*s%zu", (int)(at - rest), rest, self->launcher.rank);
    if (used >= cap || (size_t)snprintf(out + used, cap - used, "%s", rest) >= cap - used)
        exit(command_usage_error(&self->command, "%.60s...: expected fewer than %zu bytes", pattern, cap));
}

const char *
node_launch_path(node_launch *self, const char *path)
{
    if (path == NULL)
        return NULL;
    assert(self->path_count < sizeof self->paths / sizeof *self->paths);
    expand(self, path, self->paths[self->path_count], sizeof *self->paths);
    return self->paths[self->path_count++];
}

/* Returns the path of "FORMAT:OPTIONS:PATH". `spec` names the format. The text may lack the first two parts. */
static const char *
path_of(const char *text, const char *spec)
{
    const size_t format = strcspn(spec, ":") + 1;

    if (strncmp(text, spec, format) != 0)
        return text;
    text += format;
    return text[strcspn(text, ":/=")] == '=' && strchr(text, ':') != NULL ? strchr(text, ':') + 1 : text;
}

/* Keep the format and the options that the short form has chosen, and replace only the path. */
static p2p_status
replace_path(p2p_text *spec, const char *file)
{
    const p2p_text old = *spec;
    const int kept = (int)(path_of(old.s, old.s) - old.s);

    if (data_file_sample(file) != NULL ||
        snprintf(spec->s, sizeof spec->s, "%.*s%s", kept, old.s, path_of(file, old.s)) < (int)sizeof spec->s)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "%.60s...: the path and its options exceed %d bytes; use a shorter path", file,
                    P2P_TEXT_MAX - 1);
}

/* ---- before the start */

static bool
has_operand(const node_launch *self)
{
    return optind < self->argc;
}

static bool
has_file_per_rank(const node_launch *self)
{
    return strstr(self->data.s, placeholder) != NULL;
}

static void
read_configuration(node_launch *self, const char *path)
{
    p2p_status st;

    if (self->option != NULL)
        exit(command_usage_error(
            &self->command,
            "--swarm cannot be combined with --%s: give the settings either in the file or as options",
            self->option));
    p2p_swarm_destroy(&self->swarm);
    st = p2p_swarm_read(&self->swarm, path);
    if (st != P2P_OK)
        exit(command_failure(&self->command, st));
    if (p2p_swarm_size(self->swarm) > 0)
        exit(command_usage_error(&self->command, "--key is missing; for a swarm without keys, give --rank instead"));
    command_no_operands(&self->command, self->argc, self->argv);
    self->choice.method = "described";
}

/* A path with {rank} implies that each rank has its own data file. */
static void
take_data(node_launch *self)
{
    const char *data = has_operand(self) ? self->argv[optind] : p2p_swarm_get(self->swarm, "data");
    p2p_status st = P2P_OK;

    snprintf(self->data.s, sizeof self->data.s, "%s", data);
    expand(self, data, self->own_data.s, sizeof self->own_data.s);
    if (has_operand(self))
        self->argv[optind] = self->own_data.s;
    else if (has_file_per_rank(self))
        st = p2p_swarm_set(self->swarm, "data", self->own_data.s);
    if (st == P2P_OK && has_file_per_rank(self) && !swarm_arguments_given("shard") &&
        !(p2p_swarm_spec(self->swarm, "shard")->traits & P2P_SPEC_NEEDS_DATA))
        st = p2p_swarm_set(self->swarm, "shard", "own");
    if (st != P2P_OK)
        exit(command_failure(&self->command, st));
}

void
node_launch_find(node_launch *self, const char *swarm_file, int argc, char **argv)
{
    const command *cmd = &self->command;
    p2p_status st;

    self->argc = argc;
    self->argv = argv;
    if (swarm_file != NULL)
        read_configuration(self, swarm_file);
    self->launcher.size = sizeof self->launcher;
    st = p2p_launcher_find(&self->launcher);
    if (st != P2P_OK)
        exit(command_failure(cmd, st));
    if (swarm_file == NULL && self->option == NULL && !has_operand(self))
        exit(command_usage_error(cmd, "--swarm is missing%s",
                                 self->launcher.name != NULL ? ": give either --swarm FILE or FILE --label COLUMN"
                                                             : ""));
    swarm_arguments_check(cmd, self->swarm);
    take_data(self);
    if (!p2p_swarm_is_given(self->swarm, "return-timeout")) /* a launched rank cannot rejoin */
        p2p_swarm_set(self->swarm, "return-timeout", "0");
}

/* ---- the start */

static void
print_choices(node_launch *self, const p2p_swarm *swarm, size_t nodes)
{
    if (self->table.choice.path != NULL && has_file_per_rank(self) &&
        replace_path(&self->table.choice.data_spec, self->data.s) == P2P_OK)
        strcpy(self->table.output, "model");
    short_form_print(&self->command, &self->table);
    if (self->table.choice.path != NULL && !has_local_data(swarm))
        terminal_line(stderr,
                      "p2popt node: splitting the rows of %s among %zu ranks; use --shard own if each rank has a "
                      "separate data set",
                      self->data.s, nodes);
    method_choice_print(&self->command, &self->choice);
    if (strcmp(self->launcher.name, "P2POPT_MEET") == 0)
        fprintf(stderr, "p2popt node: rank 0 is waiting for the other ranks at %s\n", getenv("P2POPT_MEET"));
}

/* The choices depend on the data, so only rank 0 makes them. */
static p2p_status
choose(void *user, p2p_swarm *swarm, size_t nodes)
{
    node_launch *self = user;

    short_form_take(&self->command, &self->table, self->argc, self->argv, swarm, &nodes);
    if (self->choice.method == NULL && !self->choice.links_given)
        method_choice_take(&self->command, &self->choice, swarm, OPTION_LINKS, CLUSTER_LINKS);
    P2P_TRY(method_choice_apply(&self->choice, swarm, nodes, NULL));
    print_choices(self, swarm, nodes);
    return P2P_OK;
}

static void
print_warning(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)user;
    (void)level;
    fprintf(stderr, "p2popt node: rank %zu: %s\n", rank, with_options(line).s);
}

/* The choices of rank 0 may add options to a spec, and replace auto. */
static void
warn_of_replaced(const node_launch *self, const p2p_swarm *given)
{
    for (const char *const *setting = swarm_arguments_all_given(NULL); *setting != NULL; setting++) {
        const char *own = p2p_swarm_get(given, *setting), *taken = p2p_swarm_get(self->swarm, *setting);
        const p2p_spec *spec = p2p_swarm_spec(given, *setting);

        if (spec != NULL && strcmp(spec->s, p2p_swarm_spec(self->swarm, *setting)->s) == 0)
            continue;
        if (strcmp(*setting, "data") != 0 &&
            (strncmp(own, taken, strlen(own)) != 0 || strchr(":,", taken[strlen(own)]) == NULL))
            fprintf(stderr, "p2popt node: warning: rank %zu was given --%s %s, but uses %s from rank 0\n",
                    self->launcher.rank, *setting, own, taken);
    }
}

static p2p_status
keep_own_data(node_launch *self, bool is_short_form)
{
    p2p_text spec = self->own_data;

    if (is_short_form) {
        snprintf(spec.s, sizeof spec.s, "%s", p2p_swarm_get(self->swarm, "data"));
        P2P_TRY(replace_path(&spec, self->own_data.s));
    }
    if (spec.s[0] == '\0')
        return P2P_OK;
    return p2p_swarm_set(self->swarm, "data", spec.s);
}

static void
print_connected(const node_launch *self)
{
    if (p2p_swarm_size(self->swarm) == 1)
        fputs("p2popt node: warning: the launcher started only one rank\n", stderr);
    else
        terminal_line(stderr, "p2popt node: %zu ranks connected through %s; rank 0 is listening on %s",
                      p2p_swarm_size(self->swarm), self->launcher.name, p2p_swarm_endpoint(self->swarm, 0));
}

/* Add all ranks to self->swarm. The settings of rank 0 replace those that this rank was `given`, except its data. */
static p2p_status
meet_ranks(node_launch *self, const p2p_swarm *given)
{
    const bool is_short_form = has_operand(self) || self->table.label != NULL;

    self->place.size = sizeof self->place;
    self->place.prepare = choose;
    self->place.on_log = print_warning;
    self->place.user = self;
    P2P_TRY(p2p_swarm_bootstrap(self->swarm, &self->place));
    if (self->place.rank == 0) {
        print_connected(self);
        return P2P_OK;
    }
    warn_of_replaced(self, given);
    return keep_own_data(self, is_short_form);
}

/* Meet the other ranks, and pass the ownership of the configuration to the caller, even after a failure. */
p2p_status
node_launch_start(node_launch *self, p2p_swarm **swarm, const char **output)
{
    p2p_swarm *given;
    p2p_status st = p2p_swarm_copy_settings(&given, self->swarm);

    p2pi_os_forbid_core_dumps(); /* the process is about to hold a secret key */
    if (st == P2P_OK)
        st = meet_ranks(self, given);
    p2p_swarm_destroy(&given);
    *output = short_form_output(&self->table, *output);
    *swarm = self->swarm;
    self->swarm = NULL;
    return st;
}

void
node_launch_place(const node_launch *self, p2p_node_config *config)
{
    config->listen_fd = self->place.listen_fd;
    if (swarm_is_encrypted(config->swarm))
        config->identity = &self->place.identity;
}
