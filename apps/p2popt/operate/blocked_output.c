#include "operate/blocked_output.h"

#include "common/side_thread.h"
#include "common/signals.h"
#include "os_descriptor.h"

#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* Milliseconds between inspections, and for which each stream may be blocked. */
enum { INTERVAL = 250, LOG_TIMEOUT = 250, RESULT_TIMEOUT = 3000 };

static pthread_t main_thread;
static atomic_bool must_end, has_closed_results;
static int real_log = -1; /* while standard error is redirected to the sink */
static int sink[2];       /* a pipe in which the dropped lines are counted */
static atomic_ullong dropped;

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

static void
drain_sink(void)
{
    char bytes[4096];

    for (ssize_t len; (len = read(sink[0], bytes, sizeof bytes)) > 0;)
        for (ssize_t k = 0; k < len; k++)
            dropped += bytes[k] == '\n';
}

/* SIGHUP may have opened a new log file in the meantime. */
static bool
is_redirected(void)
{
    struct stat of_log, of_sink;

    return fstat(STDERR_FILENO, &of_log) == 0 && fstat(sink[1], &of_sink) == 0 && of_log.st_dev == of_sink.st_dev &&
           of_log.st_ino == of_sink.st_ino;
}

/* Another process may fill the log again at any moment, and the watchdog must never block. So it has a helper. */
static void *
report_dropped(void *unused)
{
    const unsigned long long count = atomic_exchange(&dropped, 0);

    dprintf(STDERR_FILENO, "p2popt node: warning: dropped %llu line%s while the log was blocked\n", count,
            count == 1 ? "" : "s");
    return unused;
}

static void
restore_log(void)
{
    pthread_t helper;

    if (is_redirected())
        dup2(real_log, STDERR_FILENO);
    close(real_log);
    real_log = -1;
    drain_sink();
    if (dropped > 0 && pthread_create(&helper, NULL, report_dropped, NULL) == 0)
        pthread_detach(helper);
}

static void
inspect_log(void)
{
    if (real_log >= 0) {
        if (!is_blocked(real_log, 0) || !is_redirected())
            restore_log();
    } else if (is_blocked(STDERR_FILENO, LOG_TIMEOUT)) {
        real_log = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
        if (real_log >= 0)
            redirect(STDERR_FILENO, sink[1]);
    }
}

static void *
watch(void *unused)
{
    for (;;) {
        poll((struct pollfd[]){ { sink[0], POLLIN, 0 }, { real_log, POLLOUT, 0 } }, 2, INTERVAL);
        drain_sink();
        inspect_log();
        if (must_end && !has_closed_results && is_blocked(STDOUT_FILENO, RESULT_TIMEOUT)) {
            has_closed_results = true;
            redirect(STDOUT_FILENO, sink[0]); /* writing to this end fails */
        }
    }
    return unused;
}

void
blocked_output_watch(void)
{
    static side_thread watchdog;

    main_thread = pthread_self();
    if (p2pi_os_pipe(sink) == 0 && fcntl(sink[0], F_SETFL, O_NONBLOCK) == 0)
        side_thread_start(&watchdog, watch, NULL);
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
