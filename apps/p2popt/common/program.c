#include "common/program.h"

#include "common/data_file.h"
#include "config.h"
#include "os_memory.h"

#include <cblas.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

static void
print_help(const program *self, FILE *out)
{
    fprintf(out, "Usage: %s COMMAND [OPTION]...\n%s\n\n", self->name, self->summary);
    for (const command *const *c = self->commands; *c != NULL; c++)
        fprintf(out, "  %-12s %s\n", (*c)->name, (*c)->summary);
    fprintf(out, "\n%s COMMAND --help lists the options of a command. Manual: man %s\n", self->name, self->name);
}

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

static int
unknown_command(const program *self, const char *word)
{
    p2p_suggestion best = { 0 };

    for (const char *const *name = self->other_commands; *name != NULL; name++)
        if (strcmp(word, *name) == 0) {
            fprintf(stderr, "%s: command \"%s\" belongs to another program: use %s %s\n", self->name, word,
                    self->other, word);
            return EXIT_USAGE;
        }
    for (const command *const *c = self->commands; *c != NULL; c++)
        p2p_suggest(&best, word, strlen(word), (*c)->name);
    p2p_suggest(&best, word, strlen(word), "--help|--version");
    if (best.text[0] != '\0')
        fprintf(stderr, "%s: command \"%s\": unknown%s\n", self->name, word, best.text);
    else
        fprintf(stderr, "%s: command \"%s\": unknown; %s --help lists the commands\n", self->name, word, self->name);
    return EXIT_USAGE;
}

static void
prepare_process(void)
{
    /* A write beyond the file size limit then fails with EFBIG, like a write to a full disk. */
    signal(SIGXFSZ, SIG_IGN);
    fill_standard_descriptors();
    allow_many_files();
    /* ZeroMQ allocates long messages in every round. New pages for each would take a quarter of the time of a node. */
    p2pi_os_keep_freed_memory();
    /* Several nodes share a machine, and results must not depend on the number of its processors. */
    openblas_set_num_threads(1);
    p2p_reading_observe(data_file_progress, NULL);
}

int
program_main(const program *self, int argc, char **argv)
{
    command_program = self->name;
    prepare_process();
    if (argc < 2) {
        print_help(self, stderr);
        return EXIT_USAGE;
    }
    if (strcmp(argv[1], "--help") == 0) {
        print_help(self, stdout);
        return command_flush(NULL);
    }
    if (strcmp(argv[1], "--version") == 0) {
        printf("%s " PACKAGE_VERSION "\n", self->name);
        return command_flush(NULL);
    }
    for (const command *const *c = self->commands; *c != NULL; c++)
        if (strcmp(argv[1], (*c)->name) == 0) {
            command_begin(*c, argc - 1, argv + 1);
            return (*c)->run(argc - 1, argv + 1);
        }
    return unknown_command(self, argv[1]);
}
