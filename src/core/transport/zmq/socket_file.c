/*
 * Manages the socket file of an ipc://PATH endpoint, because zmq_bind removes whatever it finds at PATH and zmq_close
 * leaves the socket file behind.
 */
#include "core/transport/zmq/socket_file.h"

#include "core/base/os/os_descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

static const char scheme[] = "ipc://";

static const char *
path_of(const char *endpoint)
{
    return endpoint + strlen(scheme);
}

/* Returns true if the endpoint names an existing file. A symbolic link is not followed. */
static bool
find_file(const char *endpoint, struct stat *file)
{
    return strncmp(endpoint, scheme, strlen(scheme)) == 0 && lstat(path_of(endpoint), file) == 0;
}

/*
 * Returns true if no process listens at the socket file. A killed node leaves a socket that refuses connections. The
 * attempt must not wait for a busy listener.
 */
static bool
is_abandoned(const char *path)
{
    struct sockaddr_un at = { .sun_family = AF_UNIX };
    int fd, refused;

    if (strlen(path) >= sizeof at.sun_path || (fd = p2pi_os_socket(AF_UNIX, SOCK_STREAM)) < 0)
        return false;
    strcpy(at.sun_path, path);
    refused = fcntl(fd, F_SETFL, O_NONBLOCK) == 0 && connect(fd, (const struct sockaddr *)&at, sizeof at) != 0 &&
              errno == ECONNREFUSED;
    close(fd);
    return refused;
}

p2p_status
p2pi_socket_file_check(const char *endpoint)
{
    struct stat file;

    if (!find_file(endpoint, &file) || (S_ISSOCK(file.st_mode) && is_abandoned(path_of(endpoint))))
        return P2P_OK;
    return p2p_fail(P2P_EIO, "%s cannot be bound: %s: expected an unused path", endpoint,
                    S_ISSOCK(file.st_mode) ? "the socket is in use" : "a file with this name exists");
}

ino_t
p2pi_socket_file_inode(const char *endpoint)
{
    struct stat file;

    return find_file(endpoint, &file) && S_ISSOCK(file.st_mode) ? file.st_ino : 0;
}

void
p2pi_socket_file_remove(const char *endpoint, ino_t inode)
{
    if (inode != 0 && inode == p2pi_socket_file_inode(endpoint))
        unlink(path_of(endpoint));
}
