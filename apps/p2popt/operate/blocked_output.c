/*
 * Keeps a node or a run working when nobody reads its output, as under a stalled log collector or on a paused
 * terminal. See blocked_output.h.
 */
#include "operate/blocked_output.h"

#include "common/side_thread.h"
#include "common/signals.h"
#include "os_descriptor.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Milliseconds between inspections, and for which each stream may be blocked. */
enum { INTERVAL = 250, LOG_TIMEOUT = 250, RESULT_TIMEOUT = 3000 };
/* Milliseconds between inspections at exit, and for which the backlog may delay the exit after a signal. */
enum { EXIT_INTERVAL = 20, EXIT_TIMEOUT = 1000 };
enum { BACKLOG_SIZE = 65536 };

static const char *command_name;
static pid_t process;
static pthread_t main_thread;
static atomic_bool must_end, has_closed_results;
static int sink[2];              /* a pipe that leads to the backlog */
static atomic_int real_log = -1; /* while standard error is redirected to the sink */

/* Guards the backlog and the redirection. It is never held during a call that can block. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
    char text[BACKLOG_SIZE];
    size_t len;
    unsigned long long dropped; /* lines that preceded the text */
    bool is_writing;            /* a line has been taken, but not yet written */
} backlog;

static bool
is_blocked(int fd, int milliseconds)
{
    return poll(&(struct pollfd){ fd, POLLOUT, 0 }, 1, milliseconds) == 0;
}

static void
redirect(int fd, int target)
{
    dup2(target, fd);
    signals_interrupt(main_thread);
}

/* Call it with the lock held. Returns the length. A longer line is taken in pieces. */
static size_t
take_line(char line[PIPE_BUF])
{
    const size_t limit = backlog.len < PIPE_BUF ? backlog.len : PIPE_BUF;
    const char *end = memchr(backlog.text, '\n', limit);
    const size_t len = end != NULL ? (size_t)(end - backlog.text) + 1 : limit;

    memcpy(line, backlog.text, len);
    backlog.len -= len;
    memmove(backlog.text, backlog.text + len, backlog.len);
    return len;
}

/*
 * The oldest lines give way, because the last ones say why a run has ended. Returns true if any are still unwritten.
 */
static bool
drain_sink(void)
{
    char line[PIPE_BUF];

    pthread_mutex_lock(&lock);
    for (ssize_t len; (len = read(sink[0], backlog.text + backlog.len, PIPE_BUF)) > 0;) {
        backlog.len += (size_t)len;
        while (backlog.len > BACKLOG_SIZE - PIPE_BUF)
            backlog.dropped += memchr(line, '\n', take_line(line)) != NULL;
    }
    const bool is_pending = backlog.len > 0 || backlog.is_writing;

    pthread_mutex_unlock(&lock);
    return is_pending;
}

/* SIGHUP may have opened a new log file in the meantime. */
static bool
is_redirected(void)
{
    struct stat of_log, of_sink;

    return fstat(STDERR_FILENO, &of_log) == 0 && fstat(sink[1], &of_sink) == 0 && of_log.st_dev == of_sink.st_dev &&
           of_log.st_ino == of_sink.st_ino;
}

/* Returns false, with standard error restored, if no line was left. */
static bool
replay_line(void)
{
    char line[PIPE_BUF];
    size_t len;

    drain_sink();
    pthread_mutex_lock(&lock);
    if (backlog.dropped > 0)
        len =
            (size_t)snprintf(line, sizeof line, "p2popt %s: warning: dropped %llu line%s while the log was blocked\n",
                             command_name, backlog.dropped, backlog.dropped == 1 ? "" : "s");
    else
        len = take_line(line);
    backlog.dropped = 0;
    if (len > 0) {
        backlog.is_writing = true;
        pthread_mutex_unlock(&lock);
        (void)!write(real_log, line, len);
        pthread_mutex_lock(&lock);
        backlog.is_writing = false;
    } else {
        if (is_redirected())
            dup2(real_log, STDERR_FILENO);
        close(real_log);
        real_log = -1;
    }
    pthread_mutex_unlock(&lock);
    return len > 0;
}

/*
 * Another process may fill the log again at any moment, and the watchdog must never block. So this has its own
 * thread.
 */
static void *
replay(void *unused)
{
    while (is_blocked(real_log, INTERVAL) || replay_line())
        continue;
    return unused;
}

static int
duplicate(int fd)
{
    return fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
}

static void
divert_log(void)
{
    pthread_t writer;

    pthread_mutex_lock(&lock);
    if (real_log >= 0) { /* the log has been reopened during the replay */
        dup2(STDERR_FILENO, real_log);
        fcntl(real_log, F_SETFD, FD_CLOEXEC);
    } else {
        real_log = duplicate(STDERR_FILENO);
        if (real_log >= 0 && pthread_create(&writer, NULL, replay, NULL) == 0)
            pthread_detach(writer);
        else if (real_log >= 0)
            close(atomic_exchange(&real_log, -1));
    }
    if (real_log >= 0)
        redirect(STDERR_FILENO, sink[1]);
    pthread_mutex_unlock(&lock);
}

static void *
watch(void *unused)
{
    for (;;) {
        poll(&(struct pollfd){ sink[0], POLLIN, 0 }, 1, INTERVAL);
        const bool is_pending = drain_sink();

        if (!is_redirected() && (is_pending || is_blocked(STDERR_FILENO, LOG_TIMEOUT)))
            divert_log();
        if (must_end && !has_closed_results && is_blocked(STDOUT_FILENO, RESULT_TIMEOUT)) {
            has_closed_results = true;
            redirect(STDOUT_FILENO, sink[0]); /* writing to this end fails */
        }
    }
    return unused;
}

static void
await_backlog(void)
{
    if (getpid() != process) /* a plug-in has forked, and the threads are gone */
        return;
    fflush(stderr);
    for (int waited = 0; waited < EXIT_TIMEOUT && drain_sink();) {
        poll(NULL, 0, EXIT_INTERVAL);
        if (must_end || signals_stopped())
            waited += EXIT_INTERVAL;
    }
}

void
blocked_output_watch(const char *name)
{
    static side_thread watchdog;

    command_name = name;
    process = getpid();
    main_thread = pthread_self();
    if (p2pi_os_pipe(sink) == 0 && fcntl(sink[0], F_SETFL, O_NONBLOCK) == 0 &&
        side_thread_start(&watchdog, watch, NULL) == 0)
        atexit(await_backlog);
}

void
blocked_output_await_log(void)
{
    while (is_blocked(STDERR_FILENO, INTERVAL))
        continue;
}

FILE *
blocked_output_open_log(void)
{
    pthread_mutex_lock(&lock);
    const int fd = duplicate(real_log >= 0 ? real_log : STDERR_FILENO);

    pthread_mutex_unlock(&lock);
    if (fd < 0)
        return NULL;
    FILE *stream = fdopen(fd, "w");

    if (stream == NULL)
        close(fd);
    return stream;
}

void
blocked_output_hurry(void)
{
    must_end = true;
}

bool
blocked_output_lost_results(void)
{
    return has_closed_results && ferror(stdout);
}
