/* p2popt: picks the subcommand. */
#include "common/command.h"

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

static const command *const commands[] = {
#define P2P_COMMAND(name) &name##_command,
#include "commands.def"
#undef P2P_COMMAND
    NULL
};

static void
print_help(FILE *out)
{
    size_t i;

    fputs("Usage: p2popt COMMAND [OPTION]...\n"
          "Decentralised optimisation by compressed gossip.\n\n",
          out);
    for (i = 0; commands[i] != NULL; i++)
        fprintf(out, "  %-12s %s\n", commands[i]->name, commands[i]->summary);
    fputs("\np2popt COMMAND --help lists the options of a command. Manual: man p2popt\n", out);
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

static void
unknown_command(const char *word)
{
    p2p_suggestion best = { 0 };

    for (size_t i = 0; commands[i] != NULL; i++)
        p2p_suggest(&best, word, strlen(word), commands[i]->name);
    p2p_suggest(&best, word, strlen(word), "--help|--version");
    fprintf(stderr, "p2popt: command \"%s\": unknown%s\n", word,
            best.text[0] != '\0' ? best.text : "; p2popt --help lists the commands");
}

int
main(int argc, char **argv)
{
    size_t i;

    /* A write beyond the file size limit then fails with EFBIG, like a write to a full disk. */
    signal(SIGXFSZ, SIG_IGN);
    fill_standard_descriptors();
    allow_many_files();
    /* ZeroMQ allocates long messages in every round. New pages for each would take a quarter of the time of a node. */
    p2pi_os_keep_freed_memory();
    /* Several nodes share a machine, and results must not depend on the number of its processors. */
    openblas_set_num_threads(1);
    p2p_reading_observe(data_file_progress, NULL);

    if (argc > 1 && strcmp(argv[1], "--help") == 0) {
        print_help(stdout);
        return command_flush(NULL);
    }
    if (argc > 1 && strcmp(argv[1], "--version") == 0) {
        puts("p2popt " PACKAGE_VERSION);
        return command_flush(NULL);
    }
    for (i = 0; argc > 1 && commands[i] != NULL; i++)
        if (strcmp(argv[1], commands[i]->name) == 0) {
            command_begin(commands[i], argc - 1, argv + 1);
            return commands[i]->run(argc - 1, argv + 1);
        }
    if (argc > 1)
        unknown_command(argv[1]);
    else
        print_help(stderr);
    return EXIT_USAGE;
}
