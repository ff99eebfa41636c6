/* Starts and waits for child processes. */
#include "common/child.h"

#include "common/command.h"
#include "common/signals.h"
#include "os_descriptor.h"
#include "os_process.h"

#include <errno.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

/* A child finds the process id of its parent in this variable. */
#define PARENT "P2POPT_CHILD_OF"

/* ---- the start */

/* `settings` ends with NULL, and replaces the variables with the same names. The caller frees only the list. */
static char **
environment_with(char *const settings[])
{
    size_t count = 0, added = 0;
    char **list;

    while (environ[count] != NULL)
        count++;
    while (settings[added] != NULL)
        added++;
    if ((list = calloc(count + added + 1, sizeof *list)) == NULL)
        return NULL;
    memcpy(list, settings, added * sizeof *list);
    for (size_t i = 0, kept = added; i < count; i++) {
        size_t k = 0;

        while (k < added && strncmp(environ[i], settings[k], strcspn(settings[k], "=") + 1) != 0)
            k++;
        if (k == added)
            list[kept++] = environ[i];
    }
    return list;
}

/* A descriptor that is duplicated onto itself stays open in the new program. Returns 0 or an error number. */
static int
pass_files(posix_spawn_file_actions_t *actions, const child_request *request)
{
    FILE *const streams[] = { request->in, request->out, request->err };
    int error = 0;

    for (int fd = STDIN_FILENO; error == 0 && fd <= STDERR_FILENO; fd++)
        if (streams[fd] != NULL)
            error = posix_spawn_file_actions_adddup2(actions, fileno(streams[fd]), fd);
    for (size_t i = 0; error == 0 && i < request->kept_count; i++)
        if (request->kept[i] >= 0)
            error = posix_spawn_file_actions_adddup2(actions, request->kept[i], request->kept[i]);
    return error;
}

/* Returns 0 or an error number. */
static int
spawn(pid_t *pid, const char *file, const child_request *request, char *const environment[])
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t mask;
    int error = posix_spawn_file_actions_init(&actions);

    if (error != 0)
        return error;
    if ((error = pass_files(&actions, request)) == 0 && (error = posix_spawnattr_init(&attributes)) == 0) {
        signals_shield(&mask);
        posix_spawnattr_setsigmask(&attributes, &mask);
        posix_spawnattr_setflags(&attributes, request->is_shielded ? POSIX_SPAWN_SETSIGMASK : 0);
        error = posix_spawnp(pid, file, &actions, &attributes, request->argv, environment);
        posix_spawnattr_destroy(&attributes);
    }
    posix_spawn_file_actions_destroy(&actions);
    return error;
}

p2p_status
child_start(child_process *self, const child_request *request)
{
    char parent[sizeof PARENT + 24];
    char *const own[] = { parent, NULL };
    /* Other programs read UTF-8 from us. In the locale C, gnuplot prints a warning for it. */
    char *const other[] = { "LC_ALL=C.UTF-8", NULL };
    const bool is_own = request->own_program != NULL;
    char **environment;
    pid_t pid;
    int error = ENOMEM;

    snprintf(parent, sizeof parent, PARENT "=%ld", (long)getpid());
    if ((environment = environment_with(is_own ? own : other)) != NULL)
        error = spawn(&pid, is_own ? request->own_program : request->argv[0], request, environment);
    free(environment);
    if (error != 0)
        return p2p_fail(error == ENOENT && !is_own ? P2P_ENOTSUP : P2P_EIO, "%s: cannot be run: %s", request->argv[0],
                        strerror(error));
    self->pid = pid;
    return P2P_OK;
}

/* The parent may have ended before the child can ask to end with it. */
void
child_follow_parent(void)
{
    const char *parent = getenv(PARENT);

    if (parent == NULL)
        return;
    p2pi_os_end_with_parent();
    if (getppid() != (pid_t)strtol(parent, NULL, 10))
        _exit(EXIT_RUN);
    unsetenv(PARENT);
}

/* Append all that arrives to `out`. Returns false after an error. */
static bool
collect(int fd, FILE *out)
{
    char block[BUFSIZ];

    for (ssize_t got; (got = read(fd, block, sizeof block)) != 0;)
        if (got < 0 ? errno != EINTR : fwrite(block, 1, (size_t)got, out) < (size_t)got)
            return false;
    return fflush(out) == 0;
}

static p2p_status
run_filter(char *const argv[], FILE *in, FILE *out)
{
    child_process child = { 0 };
    int ends[2];

    if (ferror(in) || fflush(in) != 0 || lseek(fileno(in), 0, SEEK_SET) != 0)
        return p2p_fail(P2P_EIO, "%s: cannot write to its input: %s", argv[0], strerror(errno));
    if (p2pi_os_pipe(ends) != 0)
        return p2p_fail(P2P_EIO, "%s: no pipe for its output: %s", argv[0], strerror(errno));
    FILE *sink = fdopen(ends[1], "w");
    p2p_status st = sink != NULL ? child_start(&child, &(child_request){ .argv = argv, .in = in, .out = sink })
                                 : p2p_fail(P2P_ENOMEM, "%s: no memory", argv[0]);

    if (sink != NULL)
        fclose(sink);
    else
        close(ends[1]);
    if (st == P2P_OK && !collect(ends[0], out))
        st = p2p_fail(P2P_EIO, "%s: cannot read its output: %s", argv[0], strerror(errno));
    close(ends[0]);
    child_wait(&child);
    P2P_TRY(st);
    if (child.signal != 0)
        return p2p_fail(P2P_EIO, "%s: terminated by signal %d", argv[0], child.signal);
    if (child.exit_status != 0)
        return p2p_fail(P2P_EIO, "%s: exited with status %d", argv[0], child.exit_status);
    return P2P_OK;
}

/* gnuplot ignores a failed write, so the program never gets the file itself. */
p2p_status
child_filter(char *const argv[], FILE *in, p2p_save *save, const char *path)
{
    char *bytes = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&bytes, &len);

    if (out == NULL)
        return p2p_fail(P2P_ENOMEM, "%s: no memory", path);
    p2p_status st = run_filter(argv, in, out);

    fclose(out);
    if (st == P2P_OK)
        st = p2p_save_bytes(save, path, bytes, len);
    free(bytes);
    return st;
}

/* ---- the end */

/* User and system time of all children that this process has waited for. */
static double
children_seconds(void)
{
    struct rusage used;

    getrusage(RUSAGE_CHILDREN, &used);
    return (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
           1e-6 * (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec);
}

/* Call waitpid once, and note the end of one of the children. Returns its index, or count. */
static size_t
reap(child_process *children, size_t count, pid_t which)
{
    const double before = children_seconds();
    int status;
    const pid_t pid = waitpid(which, &status, 0);

    for (size_t i = 0; i < count && pid > 0; i++)
        if (children[i].pid == pid) {
            children[i].pid = 0;
            children[i].exit_status = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
            children[i].signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
            children[i].cpu_seconds = children_seconds() - before;
            return i;
        }
    return count;
}

void
child_signal(const child_process *self, int number)
{
    const pid_t pid = self->pid;

    if (pid != 0)
        kill(pid, number);
}

void
child_wait(child_process *self)
{
    while (self->pid != 0)
        reap(self, 1, self->pid);
}

size_t
child_wait_any(child_process *children, size_t count)
{
    return reap(children, count, -1);
}

void
child_kill(child_process *self)
{
    child_signal(self, SIGKILL);
    child_wait(self);
}
