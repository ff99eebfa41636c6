/*
 * For LD_PRELOAD. FAULT is kill, cut or full, and begins at the step FAULT_STEP. A step is the end of a file. With
 * FAULT_SENDS, each write to the network is one too. The description is the last step. The file "fault" marks the begin.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static atomic_int steps, has_begun, has_ended;

static int
is_active(const char *fault)
{
    const char *given = getenv("FAULT");

    return has_begun && given != NULL && strcmp(given, fault) == 0;
}

static void
step(void)
{
    const char *wanted = getenv("FAULT_STEP");

    if (has_ended || wanted == NULL || ++steps != strtol(wanted, NULL, 10))
        return;
    has_begun = 1;
    close(open("fault", O_WRONLY | O_CREAT, 0600));
    if (is_active("kill"))
        kill(getpid(), SIGKILL);
}

static int
is_network(int fd)
{
    struct sockaddr own = { 0 };

    return getsockname(fd, &own, &(socklen_t){ sizeof own }) == 0 && own.sa_family == AF_INET;
}

int
rename(const char *from, const char *to)
{
    step();
    if (is_active("full")) {
        errno = ENOSPC;
        return -1;
    }
    if (strstr(to, "swarm.yaml") != NULL)
        has_ended = 1;
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}

ssize_t
send(int fd, const void *bytes, size_t len, int flags)
{
    if (is_network(fd) && getenv("FAULT_SENDS") != NULL)
        step();
    return is_active("cut") && is_network(fd) ? (ssize_t)len : sendto(fd, bytes, len, flags, NULL, 0);
}

ssize_t
recv(int fd, void *bytes, size_t len, int flags)
{
    const ssize_t got = recvfrom(fd, bytes, len, flags, NULL, NULL);

    if (got <= 0 || !is_active("cut") || !is_network(fd))
        return got;
    errno = EAGAIN;
    return -1;
}
