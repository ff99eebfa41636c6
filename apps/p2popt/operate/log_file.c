/* Redirects standard error to a log file, so that all diagnostics end up there, and supports log rotation. */
#include "operate/log_file.h"

#include "common/option_names.h"
#include "common/signals.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static const char *file;
static int before = -1; /* standard error as it was */

/* Of calls that a signal handler may make. */
static bool
take_over(void)
{
    const int fd = open(file, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);
    bool taken;

    if (fd < 0)
        return false;
    taken = dup2(fd, STDERR_FILENO) >= 0;
    close(fd);
    return taken;
}

/* If it cannot be opened, what there is goes on. */
void
log_file_reopen(int number)
{
    const int error = errno;

    (void)number;
    if (file != NULL)
        take_over();
    errno = error;
}

p2p_status
log_file_open(const char *path)
{
    if (path == NULL || file != NULL)
        return P2P_OK;
    file = path;
    if (before < 0)
        before = fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    if (!take_over()) {
        file = NULL;
        return p2p_fail(P2P_EIO, "log %s: %s", path, strerror(errno));
    }
    signals_take_hangup(log_file_reopen);
    return P2P_OK;
}

void
log_file_failure(const char *name, const char *message)
{
    char time[LOG_TIME];

    if (file == NULL)
        return;
    fprintf(stderr, "%sp2popt %s: %s\n", log_file_time(time), name, with_options(message).s);
    fflush(stderr);
    dup2(before, STDERR_FILENO);
    file = NULL;
}

const char *
log_file_time(char text[LOG_TIME])
{
    const time_t now = time(NULL);
    struct tm utc;

    text[0] = '\0';
    if (file != NULL)
        strftime(text, LOG_TIME, "%Y-%m-%dT%H:%M:%SZ ", gmtime_r(&now, &utc));
    return text;
}
