/* Makes and removes the listening socket of an ipc:// endpoint. See socket_file.h. */
#include "core/transport/zmq/socket_file.h"

#include "core/base/os/os_descriptor.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

static const char *
path_of(const char *endpoint)
{
    return endpoint + strlen("ipc://");
}

/* Returns true if the endpoint names an existing file. A symbolic link is not followed. */
static bool
find_file(const char *endpoint, struct stat *file)
{
    return path_of(endpoint)[0] != '@' && lstat(path_of(endpoint), file) == 0;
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

static p2p_status
clear_path(const char *endpoint)
{
    struct stat file;

    if (!find_file(endpoint, &file))
        return P2P_OK;
    if (!S_ISSOCK(file.st_mode) || !is_abandoned(path_of(endpoint)))
        return p2p_fail(P2P_EIO, "%s cannot be bound: %s: expected an unused path", endpoint,
                        S_ISSOCK(file.st_mode) ? "the socket is in use" : "a file with this name exists");
    unlink(path_of(endpoint));
    return P2P_OK;
}

static ino_t
inode_of(const char *endpoint)
{
    struct stat file;

    return find_file(endpoint, &file) && S_ISSOCK(file.st_mode) ? file.st_ino : 0;
}

p2p_status
p2pi_socket_file_listen(const char *endpoint, int *fd, ino_t *inode)
{
    struct sockaddr_un at = { .sun_family = AF_UNIX };
    const size_t len = strlen(path_of(endpoint));

    *fd = -1;
    *inode = 0;
    if (len >= sizeof at.sun_path)
        return p2p_fail(P2P_EIO, "%s cannot be bound: %s", endpoint, strerror(ENAMETOOLONG));
    P2P_TRY(clear_path(endpoint));
    memcpy(at.sun_path, path_of(endpoint), len);
    if (at.sun_path[0] == '@')
        at.sun_path[0] = '\0';
    if ((*fd = p2pi_os_socket(AF_UNIX, SOCK_STREAM)) < 0 ||
        bind(*fd, (const struct sockaddr *)&at, (socklen_t)(offsetof(struct sockaddr_un, sun_path) + len)) != 0 ||
        listen(*fd, SOMAXCONN) != 0)
        return p2p_fail(P2P_EIO, "%s cannot be bound: %s", endpoint, strerror(errno));
    *inode = inode_of(endpoint);
    return P2P_OK;
}

void
p2pi_socket_file_remove(const char *endpoint, ino_t inode)
{
    if (inode != 0 && inode == inode_of(endpoint))
        unlink(path_of(endpoint));
}
