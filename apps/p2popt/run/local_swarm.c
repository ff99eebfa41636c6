/* Runs a swarm on this machine with one process per node, each with its own socket, key and report pipe. */
#include "run/local_swarm.h"

#include "common/certificate.h"
#include "common/child.h"
#include "common/monotonic.h"
#include "common/plugin_arguments.h"
#include "common/swarm_arguments.h"
#include "common/temporary_folder.h"
#include "operate/blocked_output.h"
#include "os_descriptor.h"
#include "os_file.h"
#include "os_process.h"
#include "run/report_pipe.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <netinet/in.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PATH_SIZE = sizeof(temporary_folder) + 64, WHY_SIZE = 1100 };

typedef struct {
    local_swarm *swarm;
    size_t rank;
    child_process process;
    int listen_fd; /* -1: the node binds its endpoint itself */
    int report_fd;
    uint32_t kill_after; /* round after which the process is killed and started again; 0: none */
    bool is_restart;     /* its process replaces a killed one */
    bool heard;          /* it has reported a round */
    bool ended;          /* it has sent its last report */
    p2p_status status;   /* its failure; P2P_OK: it has reported none */
    char why[WHY_SIZE];  /* message of this failure */
    report_reader reader;
    p2p_statistics last;   /* from the latest report of this node */
    p2p_statistics killed; /* `last` of its killed process; all 0: there is none */
} child;

struct local_swarm {
    p2p_swarm *configuration;
    size_t nodes, running;
    bool secured;
    char *swarm_text;
    const char *byzantine;         /* NULL: none */
    const p2p_data *const *shards; /* NULL: none */
    temporary_folder folder;
    p2p_identity *identities;
    child *children;
    struct pollfd *polled;
    const local_swarm_handlers *handlers;
    const char *log_level;
    saving_arguments saving;
    double heard;          /* time of the last report, log line or exit. A stuck node still sends its health */
    const child *objector; /* a node that could not start */
};

/* ---- making */

/* A socket on a port that the system chose: no other program can take it before the node runs. */
static p2p_status
listen_tcp(int *fd, char *endpoint, size_t cap)
{
    struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    socklen_t length = sizeof address;

    *fd = p2pi_os_socket(AF_INET, SOCK_STREAM);
    if (*fd < 0 || bind(*fd, (struct sockaddr *)&address, sizeof address) != 0 || listen(*fd, 128) != 0 ||
        getsockname(*fd, (struct sockaddr *)&address, &length) != 0)
        return p2p_fail(P2P_EIO, "cannot open a listening socket on 127.0.0.1: %s", strerror(errno));
    snprintf(endpoint, cap, "tcp://127.0.0.1:%u", (unsigned)ntohs(address.sin_port));
    return P2P_OK;
}

static p2p_status
add_node(local_swarm *self, size_t rank, const char *transport)
{
    child *c = &self->children[rank];
    char endpoint[PATH_SIZE];

    if (p2p_spec_traits("transport", transport) & P2P_SPEC_PORTS)
        P2P_TRY(listen_tcp(&c->listen_fd, endpoint, sizeof endpoint));
    else
        snprintf(endpoint, sizeof endpoint, "ipc://%s/%zu", self->folder.path, rank);
    if (self->secured)
        P2P_TRY(certificate_new(&self->identities[rank]));
    return p2p_swarm_add_key_pair(self->configuration, endpoint, self->secured ? &self->identities[rank] : NULL);
}

p2p_status
local_swarm_new(local_swarm **out, p2p_swarm *swarm, size_t nodes, const char *transport, const char *byzantine)
{
    local_swarm *self = calloc(1, sizeof *self);
    p2p_status st;

    *out = NULL;
    if (self == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for a swarm");
    self->configuration = swarm;
    self->byzantine = byzantine;
    self->secured = swarm_is_encrypted(swarm);
    self->identities = calloc(nodes, sizeof *self->identities);
    self->polled = calloc(nodes, sizeof *self->polled);
    self->children = calloc(nodes, sizeof *self->children);
    if (self->identities == NULL || self->polled == NULL || self->children == NULL)
        st = p2p_fail(P2P_ENOMEM, "no memory for %zu nodes", nodes);
    else
        st = temporary_folder_make(&self->folder, "run");
    if (st == P2P_OK) /* only the scheduler delays these processes, and the result must not depend on it */
        st = p2p_swarm_set(swarm, "standby", "no");
    for (size_t rank = 0; st == P2P_OK && rank < nodes; rank++, self->nodes++) {
        self->children[rank] = (child){ .swarm = self, .rank = rank, .listen_fd = -1, .report_fd = -1 };
        st = add_node(self, rank, transport);
    }
    if (st != P2P_OK) {
        local_swarm_destroy(&self);
        return st;
    }
    *out = self;
    return P2P_OK;
}

void
local_swarm_share(local_swarm *self, const p2p_data *const *shards)
{
    self->shards = shards;
}

void
local_swarm_kill(local_swarm *self, size_t rank, uint32_t round)
{
    self->children[rank].kill_after = round;
}

/* ---- starting */

/* The nodes inherit their files as descriptors without a name, so a run that is killed leaves no keys on the disk. */
#define INHERITED P2PI_OS_OWN_DESCRIPTORS

/* Returns 0 or -1. Outside Linux, the node continues at the position of this descriptor. */
static int
write_file(int *fd, const char *name, const char *text)
{
    const ssize_t len = (ssize_t)strlen(text);

    if ((*fd = p2pi_os_memory_file(name)) < 0 || fchmod(*fd, 0600) != 0 || write(*fd, text, (size_t)len) != len)
        return -1;
    return (int)lseek(*fd, 0, SEEK_SET);
}

/* On Linux, the key never reaches a disk. This process keeps a copy only if it will start the node again. */
static p2p_status
write_key(child *c, int *fd)
{
    p2p_identity *identity = &c->swarm->identities[c->rank];
    char text[128];
    p2p_status st = P2P_OK;

    snprintf(text, sizeof text, "public-key = \"%s\"\nsecret-key = \"%s\"\n", identity->public_key,
             identity->secret_key);
    if (write_file(fd, "key", text) != 0)
        st = p2p_fail(P2P_EIO, "node %zu: cannot pass the key to its process: %s", c->rank, strerror(errno));
    sodium_memzero(text, sizeof text);
    if (c->kill_after == 0)
        p2p_identity_clear(identity);
    return st;
}

/* Returns a descriptor, or -1. The node then reads the file itself, so a limit on the size of files does no harm. */
static int
write_shard(const child *c)
{
    const p2p_data *shard = c->swarm->shards != NULL ? c->swarm->shards[c->rank] : NULL;
    const int fd = shard != NULL ? p2pi_os_memory_file("shard") : -1;

    if (fd < 0 || (p2p_data_export(shard, fd) == P2P_OK && lseek(fd, 0, SEEK_SET) == 0))
        return fd;
    close(fd);
    return -1;
}

enum { REPORT_FD, SWARM_FD, KEY_FD, LISTEN_FD, SHARD_FD, NODE_FDS };

/* The command line of a node, and the texts in it. */
typedef struct {
    char *argv[22 + PLUGIN_WORDS + SAVING_WORDS];
    char configuration[32], certificate[32], rank[24], listen_fd[24], report_fd[24], kill_after[24],
        every[SAVING_TEXT];
    char shard_fd[24];
} node_words;

static void
write_words(node_words *w, const child *c, const int *fds)
{
    const local_swarm *self = c->swarm;
    int n = 10;

    *w = (node_words){ .argv = { "p2popt", "node", "--swarm", w->configuration, "--rank", w->rank, "--report-fd",
                                 w->report_fd, "--log-level", (char *)self->log_level } };
    snprintf(w->configuration, sizeof w->configuration, INHERITED "%d", fds[SWARM_FD]);
    snprintf(w->rank, sizeof w->rank, "%zu", c->rank);
    snprintf(w->report_fd, sizeof w->report_fd, "%d", fds[REPORT_FD]);
    if (self->secured) {
        snprintf(w->certificate, sizeof w->certificate, INHERITED "%d", fds[KEY_FD]);
        w->argv[n++] = "--key";
        w->argv[n++] = w->certificate;
    }
    if (self->byzantine != NULL) {
        w->argv[n++] = "--attack";
        w->argv[n++] = (char *)self->byzantine;
    }
    if (fds[LISTEN_FD] >= 0) {
        snprintf(w->listen_fd, sizeof w->listen_fd, "%d", fds[LISTEN_FD]);
        w->argv[n++] = "--listen-fd";
        w->argv[n++] = w->listen_fd;
    }
    if (fds[SHARD_FD] >= 0) {
        snprintf(w->shard_fd, sizeof w->shard_fd, "%d", fds[SHARD_FD]);
        w->argv[n++] = "--shard-fd";
        w->argv[n++] = w->shard_fd;
    }
    if (self->handlers->health != NULL)
        w->argv[n++] = "--report-health";
    if (c->is_restart)
        w->argv[n++] = "--restarted";
    if (c->kill_after > 0) {
        snprintf(w->kill_after, sizeof w->kill_after, "%u", (unsigned)c->kill_after);
        w->argv[n++] = "--kill-after";
        w->argv[n++] = w->kill_after;
    }
    saving_words(&self->saving, w->argv, plugin_words(w->argv, n), w->every);
}

/*
 * The caller closes fds, also after an error. Only the node keeps its socket, so a failed node refuses connections.
 * The socket of a node that will start again stays open, so that no other program takes its port.
 */
static p2p_status
open_descriptors(child *c, int *fds)
{
    int pipe_fd[2];

    fds[REPORT_FD] = fds[SWARM_FD] = fds[KEY_FD] = -1;
    fds[SHARD_FD] = write_shard(c);
    fds[LISTEN_FD] = c->listen_fd;
    c->listen_fd = c->kill_after > 0 && c->listen_fd >= 0 ? fcntl(c->listen_fd, F_DUPFD_CLOEXEC, 0) : -1;
    if (p2pi_os_pipe(pipe_fd) != 0)
        return p2p_fail(P2P_EIO, "node %zu: cannot create a pipe: %s", c->rank, strerror(errno));
    c->report_fd = pipe_fd[0];
    fds[REPORT_FD] = pipe_fd[1];
    if (write_file(&fds[SWARM_FD], "swarm", c->swarm->swarm_text) != 0)
        return p2p_fail(P2P_EIO, "node %zu: cannot pass the configuration to its process: %s", c->rank,
                        strerror(errno));
    return c->swarm->secured ? write_key(c, &fds[KEY_FD]) : P2P_OK;
}

/* Ctrl-C and a hangup also reach this process, which then stops all nodes after the same round. */
static p2p_status
start_node(child *c)
{
    int fds[NODE_FDS];
    p2p_status st = open_descriptors(c, fds);
    node_words words;
    const child_request request = { .own_program = p2pi_os_own_program(),
                                    .argv = words.argv,
                                    .err = blocked_output_open_log(),
                                    .kept = fds,
                                    .kept_count = NODE_FDS,
                                    .is_shielded = true };

    write_words(&words, c, fds);
    if (st == P2P_OK) {
        st = child_start(&c->process, &request);
        if (st != P2P_OK)
            p2p_fail(st, "node %zu: %s", c->rank, p2p_last_error());
    }
    if (request.err != NULL)
        fclose(request.err);
    for (int i = 0; i < NODE_FDS; i++)
        if (fds[i] >= 0)
            close(fds[i]);
    c->swarm->running += st == P2P_OK;
    return st;
}

static p2p_status
start_all(local_swarm *self)
{
    p2p_status st = p2p_swarm_to_text(self->configuration, &self->swarm_text);

    for (size_t rank = 0; st == P2P_OK && rank < self->nodes; rank++)
        st = start_node(&self->children[rank]);
    /* Only the sockets of ipc still need the folder. */
    if (strncmp(p2p_swarm_endpoint(self->configuration, 0), "tcp", 3) == 0)
        temporary_folder_remove(&self->folder);
    return st;
}

/* ---- listening */

static uint64_t
excess(uint64_t total, uint64_t saved)
{
    return total > saved ? total - saved : 0;
}

/* A new process counts from its checkpoint, or from 0. Add what the killed one has reported beyond that. */
static p2p_statistics
with_killed_process(p2p_statistics sum, const p2p_statistics *killed, const p2p_report_details *details)
{
    sum.bytes_sent += excess(killed->bytes_sent, details->saved_bytes_out);
    sum.bytes_received += excess(killed->bytes_received, details->saved_bytes_in);
    sum.bits_sent += excess(killed->bits_sent, details->saved_bits);
    sum.vectors_sent += excess(killed->vectors_sent, details->saved_vectors);
    sum.bits_nominal += fmax(killed->bits_nominal - details->saved_bits_nominal, 0);
    sum.seconds += killed->seconds;
    return sum;
}

static void
on_report(void *user, const p2p_report *report, const p2p_report_details *details)
{
    child *c = user;
    p2p_report total = *report;

    c->swarm->heard = monotonic_seconds();
    if (report->rank != c->rank)
        return;
    c->last = with_killed_process(*report->statistics, &c->killed, details);
    total.statistics = &c->last;
    c->heard |= report->x.data != NULL && (report->round > 0 || report->end != P2P_END_FAILED);
    c->ended = report->end != P2P_END_NONE && report->end != P2P_END_FAILED;
    c->swarm->handlers->report(c->swarm->handlers->user, &total, details);
}

static void
on_log(void *user, p2p_log_level level, const char *line)
{
    child *c = user;

    c->swarm->heard = monotonic_seconds();
    c->swarm->handlers->log(c->swarm->handlers->user, level, c->rank, line);
}

static void
on_health(void *user, const p2p_health *health, const p2p_statistics *statistics, const p2p_neighbour *neighbours)
{
    const local_swarm_handlers *handlers = ((child *)user)->swarm->handlers;

    handlers->health(handlers->user, health, statistics, neighbours);
}

static void
on_failure(void *user, p2p_status status, const char *message)
{
    child *c = user;

    c->status = status;
    snprintf(c->why, sizeof c->why, "%s", message);
}

/* No node starts again after this. */
static void
signal_all(const local_swarm *self, int number)
{
    for (size_t rank = 0; rank < self->nodes; rank++) {
        self->children[rank].kill_after = 0;
        child_signal(&self->children[rank].process, number);
    }
}

/* It fails for what another node has said, which will end next, and say so in its own words. */
static bool
repeats_another(const child *c)
{
    size_t from;

    return sscanf(c->why, "node %zu: ", &from) == 1 && from != c->rank;
}

/* A node that cannot start fails the whole run, because the others cannot begin without it. This is reported once. */
static bool
objects(const child *c)
{
    static const p2p_status at_start[] = { P2P_EINVAL, P2P_EPARSE, P2P_ENOTSUP, P2P_EREFUSED, P2P_EIO };

    for (size_t i = 0; !c->heard && i < sizeof at_start / sizeof *at_start; i++)
        if (c->status == at_start[i])
            return true;
    return false;
}

/* Returns true if the node was killed as planned, and runs again. It continues from its checkpoint if it has one. */
static bool
restarts(child *c)
{
    local_swarm *self = c->swarm;

    if (c->kill_after == 0 || c->process.signal != SIGKILL)
        return false;
    c->kill_after = 0;
    c->is_restart = true;
    c->killed = c->last;
    self->saving.resume = P2P_RESUME_IF_ANY;
    self->handlers->log(self->handlers->user, P2P_LOG_WARNING, c->rank, "killed by --kill; restarting its process");
    if (start_node(c) == P2P_OK)
        return true;
    snprintf(c->why, sizeof c->why, "%s", p2p_last_error());
    return false;
}

/* The pipe is closed: the process has ended, or is about to. */
static void
reap(child *c)
{
    local_swarm *self = c->swarm;

    child_wait(&c->process);
    close(c->report_fd);
    c->report_fd = -1;
    report_reader_clear(&c->reader);
    self->running--;
    self->heard = monotonic_seconds();
    if (c->ended || self->objector != NULL || restarts(c))
        return;
    if (objects(c) && repeats_another(c))
        return;
    if (objects(c)) {
        self->objector = c;
        signal_all(self, SIGKILL);
        return;
    }
    if (c->why[0] == '\0' && c->process.signal != 0)
        snprintf(c->why, sizeof c->why, "killed by signal %d (%s)", c->process.signal, strsignal(c->process.signal));
    else if (c->why[0] == '\0')
        snprintf(c->why, sizeof c->why, "exited with status %d without a result", c->process.exit_status);
    self->handlers->lost(self->handlers->user, c->rank, c->why);
}

static void
take(child *c)
{
    const report_handlers handlers = {
        .user = c, .report = on_report, .log = on_log, .failure = on_failure, .health = on_health
    };
    const int got = report_reader_take(&c->reader, c->report_fd, &handlers);

    if (got < 0) {
        snprintf(c->why, sizeof c->why, "cannot read its reports");
        child_signal(&c->process, SIGKILL);
    }
    if (got <= 0)
        reap(c);
}

/* Once one node has ended normally, the others must follow, so a node that stays silent for this long is stuck. */
static double
silence_timeout(const local_swarm *self)
{
    return 5 + 2 * strtod(p2p_swarm_get(self->configuration, "round-timeout"), NULL);
}

static void
end_stuck(local_swarm *self)
{
    bool someone_ended = false;

    for (size_t rank = 0; rank < self->nodes; rank++)
        someone_ended |= self->children[rank].process.pid == 0 && self->children[rank].ended;
    if (!someone_ended || monotonic_seconds() - self->heard < silence_timeout(self))
        return;
    for (size_t rank = 0; rank < self->nodes; rank++)
        if (self->children[rank].process.pid != 0 && self->children[rank].why[0] == '\0')
            snprintf(self->children[rank].why, WHY_SIZE,
                     "killed because it stopped reporting after other nodes had finished");
    signal_all(self, SIGKILL);
}

/* Wait for something to read, a signal, or a fifth of a second. */
static void
wait_for_news(local_swarm *self)
{
    for (size_t rank = 0; rank < self->nodes; rank++)
        self->polled[rank] = (struct pollfd){ self->children[rank].report_fd, POLLIN, 0 };
    if (poll(self->polled, self->nodes, 200) <= 0)
        return;
    for (size_t rank = 0; rank < self->nodes; rank++)
        if (self->polled[rank].revents != 0)
            take(&self->children[rank]);
}

static void
listen_to_all(local_swarm *self, volatile sig_atomic_t *interrupts)
{
    sig_atomic_t answered = 0;

    self->heard = monotonic_seconds();
    while (self->running > 0) {
        if (*interrupts > answered) {
            bool first = *interrupts == 1;

            answered = *interrupts;
            signal_all(self, first ? SIGTERM : SIGKILL);
            if (first)
                self->handlers->stopping(self->handlers->user);
        }
        wait_for_news(self);
        end_stuck(self);
    }
}

/* Report the error of the node that could not start, omitting the location in the generated configuration. */
static p2p_status
objection(const local_swarm *self)
{
    const char *why = self->objector->why, *behind;
    size_t length = strlen(INHERITED);

    if (strncmp(why, INHERITED, length) == 0 && (behind = strstr(why + length, ": ")) != NULL)
        why = behind + 2;
    return p2p_fail(self->objector->status, "%s", why);
}

p2p_status
local_swarm_run(local_swarm *self, const char *log_level, const saving_arguments *saving,
                const local_swarm_handlers *handlers, volatile sig_atomic_t *interrupts)
{
    self->handlers = handlers;
    self->log_level = log_level;
    self->saving = *saving;
    P2P_TRY(start_all(self));
    listen_to_all(self, interrupts);
    if (self->objector == NULL)
        return P2P_OK;
    return objection(self);
}

/* ---- ending */

void
local_swarm_destroy(local_swarm **self)
{
    local_swarm *s = *self;

    if (s == NULL)
        return;
    signal_all(s, SIGKILL);
    for (size_t rank = 0; rank < s->nodes; rank++) {
        child *c = &s->children[rank];

        child_wait(&c->process);
        if (c->report_fd >= 0)
            close(c->report_fd);
        if (c->listen_fd >= 0)
            close(c->listen_fd);
        report_reader_clear(&c->reader);
        p2p_identity_clear(&s->identities[rank]);
    }
    free(s->swarm_text);
    temporary_folder_remove(&s->folder);
    free(s->identities);
    free(s->children);
    free(s->polled);
    free(s);
    *self = NULL;
}
