/* The part of main() that p2popt and p2popt-lab share: it prepares the process and runs a command. */
#include "common/program.h"

#include "common/child.h"
#include "common/completion.h"
#include "common/data_file.h"
#include "common/help.h"
#include "common/output_file.h"
#include "common/signals.h"
#include "config.h"
#include "dense.h"
#include "os_memory.h"
#include "os_process.h"

#include <czmq.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

/*
 * With standard input, output or error closed, the next file or socket would take its place, and be written to. What
 * stands there instead refuses to be used, so that lost output is an error as before.
 */
static void
fill_standard_descriptors(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        if (fcntl(fd, F_GETFD) == -1 && errno == EBADF)
            (void)!open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}

/* The soft limit is often meant for select(), which nothing here uses; a swarm in one process wants many sockets. */
static void
allow_many_files(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return;
    limit.rlim_cur = limit.rlim_max;
    setrlimit(RLIMIT_NOFILE, &limit);
}

static const command *
command_named(const program *self, const char *name)
{
    const command *const *c = self->commands;

    while (*c != NULL && strcmp(name, (*c)->name) != 0)
        c++;
    return *c;
}

static int
unknown_command(const program *self, const char *word)
{
    p2p_suggestion best = { 0 };

    if ((strcmp(word, "train") == 0 || strcmp(word, "fit") == 0) && command_named(self, "run") != NULL) {
        fprintf(stderr, "%s: command \"%s\": unknown; use %s run FILE --label COLUMN\n", self->name, word,
                self->name);
        return EXIT_USAGE;
    }
    for (const char *const *name = self->other_commands; *name != NULL; name++)
        if (strcmp(word, *name) == 0) {
            fprintf(stderr, "%s: command \"%s\" belongs to another program: use %s %s\n", self->name, word,
                    self->other, word);
            return EXIT_USAGE;
        }
    for (const command *const *c = self->commands; *c != NULL; c++)
        p2p_suggest(&best, word, strlen(word), (*c)->name);
    p2p_suggest(&best, word, strlen(word), "help|--help|--version");
    if (best.text[0] != '\0')
        fprintf(stderr, "%s: command \"%s\": unknown%s\n", self->name, word, best.text);
    else
        fprintf(stderr, "%s: command \"%s\": unknown; %s --help lists the commands\n", self->name, word, self->name);
    return EXIT_USAGE;
}

static int fatal_signal; /* 0: the process exits normally */

/* systemd counts termination by SIGTERM as a clean stop, unlike any exit status other than 0. */
static void
raise_fatal_signal(void)
{
    if (fatal_signal == 0)
        return;
    fflush(NULL);
    signals_die(fatal_signal);
}

static void
prepare_process(void)
{
    static char error_line[16384];

    signals_prepare();
    atexit(raise_fatal_signal); /* registered first, so that it runs after all other clean-up */
    zsys_handler_set(NULL);     /* czmq would take SIGINT and SIGTERM */
    fill_standard_descriptors();
    /* Nodes often share a terminal or a log. Each line is one write, however many calls print it. */
    setvbuf(stderr, error_line, _IOLBF, sizeof error_line);
    allow_many_files();
    /*
     * ZeroMQ allocates long messages in every round. New pages for each would take a quarter of the time of a node.
     */
    p2pi_os_keep_freed_memory();
    if (p2pi_os_memory_is_limited())
        p2pi_os_shrink_threads();
    /* Several nodes share a machine, and results must not depend on the number of its processors. */
    p2pi_dense_use_one_thread();
    p2p_reading_observe(data_file_progress, NULL);
    p2p_reading_interrupt_by(signals_stopped);
}

static int
run_named(const program *self, int argc, char **argv)
{
    const command *named = command_named(self, argv[0]);
    int status;

    if (named == NULL)
        return unknown_command(self, argv[0]);
    command_begin(named, argc, argv);
    if ((status = named->run(argc, argv)) == EXIT_OK)
        output_keep_folders();
    if (status > EXIT_SIGNAL)
        fatal_signal = status - EXIT_SIGNAL;
    return status;
}

static bool
is_help(const char *word)
{
    return strcmp(word, "help") == 0 || strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0 ||
           strcmp(word, "--help-all") == 0;
}

/* argv: COMPLETION_REQUEST and the words of the line. A command completes its own words. */
static int
complete(const program *self, int argc, char **argv)
{
    if (argc > 2 && command_named(self, argv[1]) != NULL) {
        char *request = argv[0];

        argv[0] = argv[1];
        argv[1] = request;
        return run_named(self, argc, argv);
    }
    if (argc == 2 || (argc == 3 && is_help(argv[1])))
        completion_of_program(self->commands, argv[argc - 1]);
    return command_flush(NULL);
}

int
program_main(const program *self, int argc, char **argv)
{
    command_program = self->name;
    p2pi_os_find_own_program(argc > 0 ? argv[0] : "");
    child_follow_parent();
    prepare_process();
    if (argc < 2) {
        help_of_program(stderr, self);
        return EXIT_USAGE;
    }
    if (is_help(argv[1]) && argc > 2 && !is_help(argv[2]))
        return run_named(self, 2, (char *[]){ argv[2], argv[1][0] == '-' ? argv[1] : (char[]){ "--help" }, NULL });
    if (is_help(argv[1])) {
        help_of_program(stdout, self);
        return command_flush(NULL);
    }
    if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "-V") == 0) {
        printf("%s " PACKAGE_VERSION "\n", self->name);
        return command_flush(NULL);
    }
    if (strcmp(argv[1], COMPLETION_REQUEST) == 0)
        return complete(self, argc - 1, argv + 1);
    return run_named(self, argc - 1, argv + 1);
}
