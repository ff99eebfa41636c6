/* Pipes, terminals and sockets (os_descriptor.h). */
#include "config.h"

#include "core/base/os/os_descriptor.h"

#include "core/base/fnv.h"

#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* The C library has an older struct tcp_info, and the two headers exclude each other. */
#ifdef HAVE_TCP_BYTE_COUNTS
#include <linux/tcp.h>
#else
#include <netinet/tcp.h>
#endif

/* The name on macOS. */
#if !defined TCP_KEEPIDLE && defined TCP_KEEPALIVE
#define TCP_KEEPIDLE TCP_KEEPALIVE
#endif

/* If another thread starts a program before this call, that program inherits the descriptor. */
[[maybe_unused]] static int
close_on_exec(int fd)
{
    if (fd >= 0)
        fcntl(fd, F_SETFD, FD_CLOEXEC);
    return fd;
}

/* The size of the kernel's descriptor table, which Linux reports near the start of this file. 0: it is unknown. */
static int
descriptor_table_size(void)
{
    static const char label[] = "\nFDSize:\t";
    const int fd = open("/proc/self/status", O_RDONLY | O_CLOEXEC);
    char text[1024] = "";
    const char *at = fd >= 0 && read(fd, text, sizeof text - 1) > 0 ? strstr(text, label) : NULL;
    int size = 0;

    if (fd >= 0)
        close(fd);
    if (at == NULL)
        return 0;
    for (at += strlen(label); *at >= '0' && *at <= '9'; at++)
        size = 10 * size + (*at - '0');
    return size;
}

/* The resource limit is only the fallback, because some containers set it to a billion. */
int
p2pi_os_descriptor_bound(void)
{
    enum { FALLBACK_MAX = 65536 };
    const int size = descriptor_table_size();
    struct rlimit limit;

    if (size > 0)
        return size;
    return getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < FALLBACK_MAX ? (int)limit.rlim_cur
                                                                                  : FALLBACK_MAX;
}

int
p2pi_os_pipe(int ends[2])
{
#ifdef HAVE_PIPE2
    return pipe2(ends, O_CLOEXEC);
#else
    if (pipe(ends) != 0)
        return -1;
    close_on_exec(ends[0]);
    close_on_exec(ends[1]);
    return 0;
#endif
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
#ifdef HAVE_SOCK_CLOEXEC
    return socket(domain, type | SOCK_CLOEXEC, 0);
#else
    return close_on_exec(socket(domain, type, 0));
#endif
}

int
p2pi_os_accept(int listener)
{
#ifdef HAVE_ACCEPT4
    return accept4(listener, NULL, NULL, SOCK_CLOEXEC);
#else
    const int fd = close_on_exec(accept(listener, NULL, NULL));

    if (fd >= 0) /* the BSDs copy this flag from the listener */
        fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) & ~O_NONBLOCK);
    return fd;
#endif
}

int
p2pi_os_pin_socket(char *path, size_t cap)
{
#if defined HAVE_PROC_SELF && defined O_PATH
    const int fd = open(path, O_PATH | O_CLOEXEC);
    char pinned[32];

    if (fd < 0)
        return -1;
    snprintf(pinned, sizeof pinned, "/proc/self/fd/%d", fd);
    if (access(pinned, F_OK) == 0) {
        snprintf(path, cap, "%s", pinned);
        return fd;
    }
    close(fd);
#else
    (void)path;
    (void)cap;
#endif
    errno = ENOTSUP;
    return -1;
}

/* macOS defines the option, but does not answer it. */
bool
p2pi_os_is_listening(int fd)
{
    int listening = 0;

    if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listening, &(socklen_t){ sizeof listening }) != 0)
        return errno == ENOPROTOOPT;
    return listening != 0;
}

static void
set_option(int fd, int level, int name, int value)
{
    setsockopt(fd, level, name, &value, sizeof value);
}

/* Keepalive tests a silent connection. The user timeout limits these probes, and the repetition of lost bytes. */
void
p2pi_os_watch_connection(int fd, double seconds)
{
    enum { PERIODS = 4, PERIOD_MAX = 30 }; /* several probes fit into the timeout, so one may be lost */
    const int idle = (int)fmax(1, fmin(seconds / PERIODS, PERIOD_MAX));

    set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
    set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, idle);
    set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, idle);
#ifdef HAVE_TCP_USER_TIMEOUT
    set_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, (int)(1000 * seconds));
#else
    set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, seconds < 2 * idle ? 1 : (int)(seconds / idle) - 1);
#endif
}

void
p2pi_os_delay_acknowledgements(int fd)
{
#ifdef TCP_QUICKACK
    set_option(fd, IPPROTO_TCP, TCP_QUICKACK, 0);
#else
    (void)fd;
#endif
}

int
p2pi_os_peer_user(int fd, unsigned long *user)
{
#if defined HAVE_SO_PEERCRED
    struct ucred peer;

    if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof peer }) != 0)
        return -1;
    *user = peer.uid;
    return 0;
#elif defined HAVE_GETPEEREID
    uid_t peer;
    gid_t group;

    if (getpeereid(fd, &peer, &group) != 0)
        return -1;
    *user = peer;
    return 0;
#else
    (void)fd;
    (void)user;
    errno = ENOTSUP;
    return -1;
#endif
}

static uint64_t
inode_of(int fd)
{
    struct stat about;

    return fstat(fd, &about) == 0 && S_ISSOCK(about.st_mode) ? about.st_ino : 0;
}

/* On the BSDs, only local sockets have an inode. The FNV hash of both addresses identifies the others. */
uint64_t
p2pi_os_connection_id(int fd)
{
#ifdef HAVE_SOCKET_INODES
    return inode_of(fd);
#else
    struct sockaddr_storage ends[2] = { 0 };

    if (getsockname(fd, (struct sockaddr *)&ends[0], &(socklen_t){ sizeof *ends }) != 0)
        return 0;
    if (ends[0].ss_family == AF_UNIX)
        return inode_of(fd);
    if (getpeername(fd, (struct sockaddr *)&ends[1], &(socklen_t){ sizeof *ends }) != 0)
        return 0;
    return p2pi_fnv64(P2PI_FNV64_START, ends, sizeof ends) | 1;
#endif
}

bool
p2pi_os_has_tcp_state(void)
{
#ifdef HAVE_TCP_BYTE_COUNTS
    return true;
#else
    return false;
#endif
}

/* Old kernels and some sandboxes leave the counts at 0, although each connection has received a segment. */
int
p2pi_os_tcp_look(int fd, p2pi_os_tcp_state *out)
{
#ifdef HAVE_TCP_BYTE_COUNTS
    struct tcp_info info = { 0 };

    if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){ sizeof info }) == 0 && info.tcpi_segs_in > 0) {
        *out = (p2pi_os_tcp_state){ .received = info.tcpi_bytes_received,
                                    .acknowledged = info.tcpi_bytes_acked,
                                    .segments = info.tcpi_data_segs_in,
                                    .timeouts = info.tcpi_retransmits,
                                    .retransmissions = info.tcpi_total_retrans,
                                    .round_trip = 1e-6 * info.tcpi_rtt,
                                    .round_trip_deviation = 1e-6 * info.tcpi_rttvar,
                                    .least_round_trip = 1e-6 * info.tcpi_min_rtt };
        return 0;
    }
#else
    (void)fd;
#endif
    *out = (p2pi_os_tcp_state){ 0 };
    errno = ENOTSUP;
    return -1;
}

/* The option dates from Linux 6.15. The headers may be older than the kernel, and an old kernel refuses it. */
void
p2pi_os_limit_retransmission_timeout(int fd, double seconds)
{
#ifdef HAVE_TCP_BYTE_COUNTS
    enum { RTO_MAX_MS = 44, SECONDS_MIN = 1, SECONDS_MAX = 120 };

    set_option(fd, IPPROTO_TCP, RTO_MAX_MS, (int)(1000 * fmin(fmax(seconds, SECONDS_MIN), SECONDS_MAX)));
#else
    (void)fd;
    (void)seconds;
#endif
}

void
p2pi_os_request_bbr(int fd)
{
#ifdef HAVE_TCP_BYTE_COUNTS
    char name[sizeof "cubic" + 1] = "";

    getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, &(socklen_t){ sizeof name - 1 });
    if (strcmp(name, "cubic") == 0 || strcmp(name, "reno") == 0)
        setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, "bbr", strlen("bbr"));
#else
    (void)fd;
#endif
}

unsigned long
p2pi_os_unsent_bytes(int fd)
{
#ifdef HAVE_TCP_BYTE_COUNTS
    int bytes = 0;

    return ioctl(fd, TIOCOUTQ, &bytes) == 0 && bytes > 0 ? (unsigned long)bytes : 0;
#else
    (void)fd;
    return 0;
#endif
}

unsigned long
p2pi_os_unread_bytes(int fd)
{
    int bytes = 0;

    return ioctl(fd, FIONREAD, &bytes) == 0 && bytes > 0 ? (unsigned long)bytes : 0;
}
