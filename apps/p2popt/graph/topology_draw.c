/* DOT goes through a pipe to the layout program; its picture goes to a file that is renamed when all went well. */
#include "graph/topology_draw.h"

#include "common/output_file.h"
#include "common/signals.h"
#include "os_descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

const char *const topology_draw_engines[] = { "dot", "neato", "fdp", "sfdp", "circo", "twopi", NULL };

static const char *const formats[] = { "svg", "png", "pdf" };

/* "-Tsvg" for a path that ends with .svg; NULL if the format is not one of those above. */
static const char *
format_option(const char *path, char *option, size_t cap)
{
    const char *dot = strrchr(path, '.');

    for (size_t i = 0; dot != NULL && i < sizeof formats / sizeof *formats; i++)
        if (strcmp(dot + 1, formats[i]) == 0) {
            snprintf(option, cap, "-T%s", formats[i]);
            return option;
        }
    return NULL;
}

/* Start the program with these ends as standard input and output; the error number, or 0. */
static int
start(pid_t *child, const char *engine, char *option, int input, int output)
{
    char *argv[] = { (char *)engine, option, NULL };
    posix_spawn_file_actions_t actions;
    int error = posix_spawn_file_actions_init(&actions);

    if (error != 0)
        return error;
    if ((error = posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO)) == 0 &&
        (error = posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO)) == 0)
        error = posix_spawnp(child, engine, &actions, NULL, argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

static p2p_status
finish(pid_t child, const char *engine)
{
    int status;

    while (waitpid(child, &status, 0) < 0)
        if (errno != EINTR)
            return p2p_fail(P2P_EIO, "%s: cannot be waited for: %s", engine, strerror(errno));
    if (WIFSIGNALED(status))
        return p2p_fail(P2P_EIO, "%s: ended by signal %d", engine, WTERMSIG(status));
    if (WEXITSTATUS(status) != 0)
        return p2p_fail(P2P_EIO, "%s: ended with exit status %d", engine, WEXITSTATUS(status));
    return P2P_OK;
}

/* Run the program, feed it, wait for it. */
static p2p_status
lay_out(const p2p_topology *topology, const char *engine, char *option, int output)
{
    int ends[2], error;
    pid_t child;
    FILE *stream;

    if (p2pi_os_pipe(ends) != 0)
        return p2p_fail(P2P_EIO, "%s: no pipe: %s", engine, strerror(errno));
    error = start(&child, engine, option, ends[0], output);
    close(ends[0]);
    if (error != 0) {
        close(ends[1]);
        return p2p_fail(P2P_EIO,
                        "%s: cannot be run: %s; install Graphviz (apt-get install graphviz), or write FILE.dot with "
                        "p2popt topology make",
                        engine, strerror(error));
    }
    /* The exit status reports an early end of the program. This process must get no signal. */
    signals_ignore_broken_pipes();
    if ((stream = fdopen(ends[1], "w")) == NULL)
        close(ends[1]);
    else {
        p2p_topology_print(topology, P2P_TOPOLOGY_DOT, stream);
        fclose(stream);
    }
    return finish(child, engine);
}

p2p_status
topology_draw(const p2p_topology *topology, const char *engine, const char *path)
{
    char option[8];
    output_file file;
    p2p_status st;

    if (format_option(path, option, sizeof option) == NULL)
        return p2p_fail(P2P_EINVAL, "--output %s: expected a name that ends with .svg, .png or .pdf", path);
    if ((st = output_begin_path(&file, path)) != P2P_OK)
        return st;
    if ((st = lay_out(topology, engine, option, fileno(file.stream))) == P2P_OK)
        return output_commit(&file);
    output_abandon(&file);
    return st;
}
