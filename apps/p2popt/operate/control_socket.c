/*
 * A Unix domain socket through which the owner of a running node can query its status, update its members or stop it.
 */
#include "operate/control_socket.h"

#include "common/json_output.h"
#include "common/side_thread.h"
#include "common/swarm_arguments.h"
#include "operate/node_health.h"
#include "operate/refused_reload.h"
#include "operate/service_result.h"
#include "os_descriptor.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

enum { REQUEST_MAX = 4096, TIMEOUT = 5 /* seconds that either side waits for the other */ };

struct control_socket {
    controlled_node subject;
    int fd;
    struct sockaddr_un at;
    side_thread thread;
};

static p2p_status
address_of(const char *path, struct sockaddr_un *at)
{
    *at = (struct sockaddr_un){ .sun_family = AF_UNIX };
    if (*path == '\0' || strlen(path) >= sizeof at->sun_path)
        return p2p_fail(P2P_EINVAL, "control socket \"%.60s\": expected a path of 1 to %zu bytes", path,
                        sizeof at->sun_path - 1);
    strcpy(at->sun_path, path);
    return P2P_OK;
}

static void
set_timeouts(int fd)
{
    const struct timeval timeout = { TIMEOUT, 0 };

    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
}

/* ---- the node's side */

static bool
is_owner(int fd)
{
    unsigned long user;

    return p2pi_os_peer_user(fd, &user) == 0 && (user == geteuid() || user == 0);
}

/* Reread the configuration and adopt its public keys. The reply contains their number. */
static json_t *
admit(const control_socket *self)
{
    const char *swarm_file = self->subject.swarm_file;
    p2p_swarm *swarm = NULL;
    p2p_status st = swarm_file != NULL ? p2p_swarm_read(&swarm, swarm_file)
                                       : p2p_fail(P2P_ENOTSUP, "the keys of a launched swarm cannot change");
    json_int_t keys, nodes;

    if (st == P2P_OK)
        st = p2p_node_update_members(self->subject.node, swarm);
    if (st != P2P_OK) {
        p2p_swarm_destroy(&swarm);
        return json_pack("{s:s}", "error", p2p_last_error());
    }
    nodes = (json_int_t)p2p_swarm_size(swarm);
    keys = (json_int_t)swarm_count_keys(swarm);
    p2p_swarm_destroy(&swarm);
    return json_pack("{s:I, s:I}", "members", keys, "nodes", nodes);
}

/* Unlike a query from another site, this one may learn why a reload was refused or a fit has failed. */
static json_t *
status(const control_socket *self)
{
    const refused_reload refusal = refused_reload_get();
    const failed_fits fits = service_result_failed_fits();
    json_t *answer = node_health_json(self->subject.node, self->subject.swarm, self->subject.swarm_file);

    if (refusal.is_pending)
        json_object_set_new(answer, "refused_reload_reason", json_text(refusal.reason));
    if (fits.count > 0)
        json_object_set_new(answer, "failed_fit_reason", json_text(fits.reason));
    return answer;
}

static json_t *
stop(const control_socket *self)
{
    json_t *answer = node_health_json(self->subject.node, self->subject.swarm, self->subject.swarm_file);

    p2p_node_stop(self->subject.node);
    json_object_set_new(answer, "robust", json_boolean(self->subject.robust));
    return answer;
}

static json_t *
respond(const control_socket *self, const json_t *request)
{
    const char *what = json_string_value(json_object_get(request, "ask"));

    if (what != NULL && strcmp(what, "survey") == 0)
        p2p_node_survey(self->subject.node);
    if (what != NULL && (strcmp(what, "status") == 0 || strcmp(what, "survey") == 0))
        return status(self);
    if (what != NULL && strcmp(what, "admit") == 0)
        return admit(self);
    if (what != NULL && strcmp(what, "stop") == 0)
        return stop(self);
    return json_pack("{s:s}", "error", "unknown request: expected status, survey, admit or stop");
}

/* One line in, one line out. */
static void
attend(control_socket *self, int fd)
{
    char line[REQUEST_MAX];
    size_t len = 0;
    ssize_t got = 1;
    json_t *request, *answer;

    set_timeouts(fd);
    while (len < sizeof line && memchr(line, '\n', len) == NULL &&
           (got = read(fd, line + len, sizeof line - len)) > 0)
        len += (size_t)got;
    if (!is_owner(fd) || (request = json_loadb(line, len, JSON_DISABLE_EOF_CHECK, NULL)) == NULL)
        return;
    answer = respond(self, request);
    json_dumpfd(answer, fd, JSON_COMPACT);
    json_decref(answer);
    json_decref(request);
}

static void *
serve(void *user)
{
    control_socket *self = user;
    int fd;

    while ((fd = p2pi_os_accept(self->fd)) >= 0 || errno == EINTR || errno == ECONNABORTED) {
        if (fd < 0)
            continue;
        attend(self, fd);
        close(fd);
    }
    return NULL;
}

/* A socket without a listener was left by a node that was killed. */
static bool
is_stale(const struct sockaddr_un *at)
{
    struct stat found;
    int fd, stale;

    if (lstat(at->sun_path, &found) != 0 || !S_ISSOCK(found.st_mode) ||
        (fd = p2pi_os_socket(AF_UNIX, SOCK_STREAM)) < 0)
        return false;
    stale = connect(fd, (const struct sockaddr *)at, sizeof *at) != 0 && errno == ECONNREFUSED;
    close(fd);
    return stale;
}

static bool
bind_socket(const control_socket *self)
{
    const struct sockaddr *at = (const struct sockaddr *)&self->at;

    if (bind(self->fd, at, sizeof self->at) == 0)
        return true;
    return errno == EADDRINUSE && is_stale(&self->at) && unlink(self->at.sun_path) == 0 &&
           bind(self->fd, at, sizeof self->at) == 0;
}

static p2p_status
open_socket(control_socket *self)
{
    const mode_t before = umask(0177);

    self->fd = p2pi_os_socket(AF_UNIX, SOCK_STREAM);
    const bool ok = self->fd >= 0 && bind_socket(self) && listen(self->fd, 8) == 0;

    umask(before);
    if (ok)
        return P2P_OK;
    return p2p_fail(P2P_EIO, "control socket %s: %s", self->at.sun_path,
                    errno == EADDRINUSE ? "the path already exists, or another node is listening on it"
                                        : strerror(errno));
}

bool
control_socket_is_possible(const char *path)
{
    control_socket probe = { .fd = -1 };
    const bool is_possible = address_of(path, &probe.at) == P2P_OK && open_socket(&probe) == P2P_OK;

    if (probe.fd >= 0)
        close(probe.fd);
    if (is_possible)
        unlink(path);
    return is_possible;
}

p2p_status
control_socket_new(control_socket **out, controlled_node subject, const char *path)
{
    control_socket *self = calloc(1, sizeof *self);
    p2p_status st;
    int error;

    *out = NULL;
    if (self == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for a control socket");
    self->subject = subject;
    self->fd = -1;
    st = address_of(path, &self->at);
    if (st == P2P_OK)
        st = open_socket(self);
    if (st == P2P_OK) {
        if ((error = side_thread_start(&self->thread, serve, self)) == 0) {
            *out = self;
            return P2P_OK;
        }
        unlink(self->at.sun_path);
        st = p2p_fail(P2P_EIO, "control socket %s: cannot start a thread: %s", path, strerror(error));
    }
    if (self->fd >= 0)
        close(self->fd);
    free(self);
    return st;
}

void
control_socket_destroy(control_socket **self)
{
    control_socket *s = *self;

    if (s == NULL)
        return;
    shutdown(s->fd, SHUT_RDWR); /* wakes accept */
    side_thread_join(&s->thread);
    unlink(s->at.sun_path);
    close(s->fd);
    free(s);
    *self = NULL;
}

/* ---- the other side */

p2p_status
control_socket_send(const char *endpoint, const char *what, control_request *out)
{
    const char *path = strncmp(endpoint, "ipc://", 6) == 0 ? endpoint + 6 : endpoint;
    struct sockaddr_un at;
    struct stat file;
    int fd;
    p2p_status st = address_of(path, &at);

    if (strstr(path, "://") != NULL)
        return p2p_fail(
            P2P_EINVAL,
            "endpoint %s: expected the path of a node's --control, or ipc://PATH; other endpoints require --swarm",
            endpoint);
    if (stat(path, &file) == 0 && S_ISREG(file.st_mode))
        return p2p_fail(
            P2P_EINVAL,
            "%s is a regular file: expected a node's --control socket; pass a configuration file with --swarm", path);
    P2P_TRY(st);
    if ((fd = p2pi_os_socket(AF_UNIX, SOCK_STREAM)) < 0 ||
        connect(fd, (const struct sockaddr *)&at, sizeof at) != 0) {
        st = p2p_fail(P2P_EIO, "%s: no node answers: %s", path, strerror(errno));
        if (fd >= 0)
            close(fd);
        return st;
    }
    set_timeouts(fd);
    dprintf(fd, "{\"ask\":\"%s\"}\n", what); /* a failure shows as a missing answer */
    *out = (control_request){ path, fd };
    return P2P_OK;
}

p2p_status
control_socket_receive(control_request request, json_t **answer)
{
    const char *error;
    p2p_status st;

    *answer = json_loadfd(request.fd, 0, NULL);
    close(request.fd);
    if (*answer == NULL)
        return p2p_fail(P2P_EIO, "%s: the node does not answer: check that it runs as this user", request.path);
    if ((error = json_string_value(json_object_get(*answer, "error"))) == NULL)
        return P2P_OK;
    st = p2p_fail(P2P_EREFUSED, "%s: %s", request.path, error);
    json_decref(*answer);
    *answer = NULL;
    return st;
}

p2p_status
control_socket_ask(const char *endpoint, const char *what, json_t **answer)
{
    control_request request = { .fd = -1 };

    *answer = NULL;
    P2P_TRY(control_socket_send(endpoint, what, &request));
    return control_socket_receive(request, answer);
}
