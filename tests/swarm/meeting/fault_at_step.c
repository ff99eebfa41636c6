/*
 * For LD_PRELOAD. FAULT is kill, cut or full. It begins at the step FAULT_STEP, which is NAME:NUMBER. The name is
 * "message" for a write to the network, "file" for the end of any file, the name of one file, or "saved" for the moment
 * after a file. The file "fault" marks the begin.
 *
 * The file "clock" has a number of seconds, which are added to the monotonic clock.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

static atomic_int steps, has_begun;
static const atomic_int *skipped;

/* ---- the clock */

__attribute__((constructor)) static void
map_clock(void)
{
    const int fd = open("clock", O_RDONLY);
    const void *mapped = mmap(NULL, sizeof *skipped, PROT_READ, MAP_SHARED, fd, 0);

    skipped = mapped != MAP_FAILED ? mapped : NULL;
    close(fd);
}

int
clock_gettime(clockid_t clock, struct timespec *now)
{
    static int (*_Atomic real)(clockid_t, struct timespec *);
    int result;

    if (real == NULL)
        real = (int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime");
    if ((result = real(clock, now)) == 0 && clock == CLOCK_MONOTONIC && skipped != NULL)
        now->tv_sec += *skipped;
    return result;
}

/* ---- the faults */

static int
is_active(const char *fault)
{
    const char *given = getenv("FAULT");

    return has_begun && given != NULL && strcmp(given, fault) == 0;
}

static void
step(const char *name)
{
    const char *wanted = getenv("FAULT_STEP");
    const size_t len = strlen(name);

    if (wanted == NULL || strncmp(wanted, name, len) != 0 || wanted[len] != ':' ||
        ++steps != strtol(wanted + len + 1, NULL, 10))
        return;
    close(open("fault", O_WRONLY | O_CREAT, 0600));
    has_begun = 1;
    if (is_active("kill"))
        kill(getpid(), SIGKILL);
    if (is_active("full")) {
        signal(SIGXFSZ, SIG_IGN);
        setrlimit(RLIMIT_FSIZE, &(struct rlimit){ 0, 0 });
    }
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
    step("file");
    step(strrchr(to, '/') != NULL ? strrchr(to, '/') + 1 : to);
    if (is_active("full")) {
        errno = ENOSPC;
        return -1;
    }
    if (renameat(AT_FDCWD, from, AT_FDCWD, to) != 0)
        return -1;
    step("saved");
    return 0;
}

ssize_t
send(int fd, const void *bytes, size_t len, int flags)
{
    if (is_network(fd))
        step("message");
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
