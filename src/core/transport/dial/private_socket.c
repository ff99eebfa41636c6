/* The local socket through which this process forwards a connection to a ROUTER. See private_socket.h. */
#include "core/transport/dial/private_socket.h"

#include "core/base/os/os_descriptor.h"
#include "core/transport/dial/stream.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A container with a read-only file system usually still has /dev/shm. */
p2p_status
p2pi_private_socket_open(p2pi_private_socket *self, const char *purpose)
{
    static const char name[] = "/p2popt-XXXXXX";
    const char *parents[] = { getenv("TMPDIR"), "/tmp", "/dev/shm" };
    char folder[sizeof self->folder];

    for (size_t i = 0; i < sizeof parents / sizeof *parents; i++) {
        if (parents[i] == NULL || parents[i][0] != '/' || strlen(parents[i]) + sizeof name > sizeof folder)
            continue;
        snprintf(folder, sizeof folder, "%s%s", parents[i], name);
        if (mkdtemp(folder) == NULL)
            continue;
        memcpy(self->folder, folder, sizeof folder);
        snprintf(self->path, sizeof self->path, "%s/tunnel", folder);
        snprintf(self->endpoint, sizeof self->endpoint, "ipc://%s", self->path);
        return p2pi_fork_guard_new(&self->fork_guard, self->endpoint);
    }
    return p2p_fail(P2P_EIO, "the connection to %s needs a temporary folder for a local socket: %s; set TMPDIR",
                    purpose, strerror(errno));
}

static void
remove_folder(p2pi_private_socket *self)
{
    if (self->folder[0] == '\0')
        return;
    unlink(self->endpoint + strlen("ipc://"));
    rmdir(self->folder);
    self->folder[0] = '\0';
}

void
p2pi_private_socket_hide(p2pi_private_socket *self)
{
    self->pin = p2pi_os_pin_socket(self->path, sizeof self->path);
    self->is_pinned = self->pin >= 0;
    if (self->is_pinned)
        remove_folder(self);
}

bool
p2pi_has_spare_files(int fd)
{
    int spares[P2PI_SPARE_FILES];
    size_t count = 0;

    while (count < P2PI_SPARE_FILES && (spares[count] = fcntl(fd, F_DUPFD_CLOEXEC, 0)) >= 0)
        count++;
    for (size_t i = 0; i < count; i++)
        close(spares[i]);
    return count == P2PI_SPARE_FILES;
}

p2p_status
p2pi_private_socket_connect(const p2pi_private_socket *self, int *fd)
{
    p2pi_stream local = { .fd = -1, .cancel = -1 };
    const p2p_status st = p2pi_stream_connect_locally(&local, self->path);

    *fd = local.fd;
    return st;
}

void
p2pi_private_socket_close(p2pi_private_socket *self)
{
    remove_folder(self);
    if (self->is_pinned)
        close(self->pin);
    p2pi_fork_guard_destroy(&self->fork_guard);
}
