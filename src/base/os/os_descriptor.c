#include "config.h"

#include "base/os/os_descriptor.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

/* ---- files */

void
p2pi_os_descriptor_path(int fd, char *path, size_t cap)
{
    snprintf(path, cap, "/proc/%ld/fd/%d", (long)getpid(), fd);
}

int
p2pi_os_pipe(int ends[2])
{
    return pipe2(ends, O_CLOEXEC);
}

int
p2pi_os_memory_file(const char *name)
{
    return memfd_create(name, MFD_CLOEXEC);
}

/* A folder can only have read locks. The function takes one, and then asks if a write lock would conflict. */
int
p2pi_os_lock_range(int fd, long first, long count)
{
    const struct flock own = { .l_type = F_RDLCK, .l_start = first, .l_len = count };
    struct flock other = { .l_type = F_WRLCK, .l_start = first, .l_len = count };

    return fcntl(fd, F_OFD_SETLK, &own) == 0 && fcntl(fd, F_OFD_GETLK, &other) == 0 && other.l_type != F_UNLCK;
}

int
p2pi_os_terminal_width(int fd)
{
    struct winsize size = { 0 };

    return ioctl(fd, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

/* ---- sockets */

int
p2pi_os_socket(int domain, int type)
{
    return socket(domain, type | SOCK_CLOEXEC, 0);
}

int
p2pi_os_accept(int listener)
{
    return accept4(listener, NULL, NULL, SOCK_CLOEXEC);
}

/* Keepalive tests a silent connection. The user timeout limits these probes, and the repetition of lost bytes. */
void
p2pi_os_watch_connection(int fd, double seconds)
{
    const int on = 1, idle = seconds < 30 ? (int)seconds : 30, milliseconds = (int)(1000 * seconds);

    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof idle);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &idle, sizeof idle);
    setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &milliseconds, sizeof milliseconds);
}

int
p2pi_os_peer_user(int fd, unsigned long *user)
{
    struct ucred peer;
    socklen_t size = sizeof peer;

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) != 0)
        return -1;
    *user = peer.uid;
    return 0;
}

/* ---- waiting */

int
p2pi_os_event(void)
{
    return eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
}

void
p2pi_os_event_set(int event)
{
    eventfd_write(event, 1);
}

void
p2pi_os_event_clear(int event)
{
    eventfd_t count;

    eventfd_read(event, &count);
}

int
p2pi_os_poll(struct pollfd *fds, size_t count, int milliseconds, const sigset_t *mask)
{
    const struct timespec timeout = { .tv_sec = milliseconds / 1000, .tv_nsec = milliseconds % 1000 * 1000000L };

    return ppoll(fds, count, milliseconds < 0 ? NULL : &timeout, mask);
}
