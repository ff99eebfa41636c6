/*
 * Forks a process for each node, and optionally a relay that injects faults. The children write their reports, log
 * lines and results to one pipe, from which crowd_listen updates the test's view of the swarm.
 */
#include "processes.h"

#include "core/base/clock.h"
#include "core/base/fail.h"
#include "core/node/drive.h"
#include "core/node/protocol/components.h"
#include "core/swarm/configuration.h"
#include "core/transport/zmq/zmq_link.h"

#include <arpa/inet.h>
#include <cblas.h>
#include <dirent.h>
#include <errno.h>
#include <malloc.h>
#include <math.h>
#include <p2popt/internal/node_details.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { EVENT_TIMEOUT_MS = 60000 };

/* How many gradients each node has begun since its first report, and how much slower than the others it is to be. */
struct crowd_pace {
    atomic_uint gradients[SWARM_NODES_MAX], slower[SWARM_NODES_MAX];
};

/* ---- in the process of a node */

static int out_fd;
static p2p_node *running;
static const crowd *around;
static size_t self;
static int has_reported;

/* Returns 1 if this node has been slowed down, and must wait for more gradients of another node. */
static int
is_ahead(void)
{
    struct crowd_pace *pace = around->pace;
    const unsigned others = pace->slower[self] * pace->gradients[self];

    for (size_t i = 0; i < around->n; i++)
        if (i != self && pace->gradients[i] < others)
            return 1;
    return 0;
}

/* Called for each gradient. The slowdown counts gradients, so it does not depend on the machine's load. */
static void
take_time(void)
{
    const double pause = around->pause[self];
    const struct timespec all = { (time_t)pause, (long)(fmod(pause, 1) * 1e9) }, moment = { 0, 1000000 };

    if (pause > 0)
        nanosleep(&all, NULL);
    around->pace->gradients[self] += has_reported;
    while (has_reported && is_ahead())
        nanosleep(&moment, NULL);
}

static void
post(process_event *n)
{
    ck_assert(write(out_fd, n, sizeof *n) == sizeof *n);
}

/* KiB that this process has allocated and not freed. */
static long
allocated(void)
{
    const struct mallinfo2 heap = mallinfo2();

    return (long)((heap.uordblks + heap.hblkhd) / 1024);
}

static void
on_report(void *user, const p2p_report *r)
{
    process_event n = { .kind = EVENT_REPORT,
                        .rank = (uint32_t)r->rank,
                        .round = r->round,
                        .end = r->end,
                        .absent = r->absent,
                        .bits = r->statistics->bits_sent,
                        .allocated = allocated() };

    (void)user;
    has_reported = 1;
    for (size_t i = 0; i < SWARM_DIM; i++)
        n.x[i] = p2p_vec_get(r->x, i);
    post(&n);
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    process_event n = { .kind = EVENT_LOG, .rank = (uint32_t)rank };

    (void)user;
    snprintf(n.line, sizeof n.line, "%d node %zu: %.480s", level, rank, line);
    post(&n);
}

static void
on_term(int signal)
{
    (void)signal;
    if (running != NULL)
        p2p_node_stop(running);
}

static p2p_swarm *
describe(const crowd *c, size_t rank, const oddity *odd)
{
    p2p_swarm *s = swarm_of(0, odd->keys ? odd->keys : c->keys);

    ck_ok(p2p_swarm_set(s, "security", c->secure ? "curve" : "none"));
    for (size_t i = 0; i < c->n; i++) {
        const p2p_identity *identity = i == rank && odd->identity ? odd->identity : &c->identity[i];

        ck_ok(p2p_swarm_add_key_pair(s, c->relay > 0 && i != rank ? c->route[rank][i] : c->endpoint[i],
                                     c->secure ? identity : NULL));
    }
    return s;
}

static int
count_entries(const char *folder)
{
    DIR *d = opendir(folder);
    int count = 0;

    ck_assert_ptr_nonnull(d);
    while (readdir(d) != NULL)
        count++;
    closedir(d);
    return count;
}

/* Counts the open descriptors and the threads of this process, to detect leaks. */
static int
count_holdings(void)
{
    return count_entries("/proc/self/fd") + count_entries("/proc/self/task");
}

/* Returns the excess over `before`. It waits up to 2 s, because the kernel may still list a joined thread. */
static int
count_leaks(int before)
{
    const struct timespec moment = { 0, 10000000 };
    const double deadline = p2pi_clock() + 2;
    int leaked;

    while ((leaked = count_holdings() - before) > 0 && p2pi_clock() < deadline)
        nanosleep(&moment, NULL);
    return leaked;
}

/* Like p2p_node_run, but the node sends through a link that corrupts its vectors. */
static p2p_status
spoil_vectors(const p2p_node_config *config, const oddity *odd)
{
    const volatile int stop = 0;
    p2pi_driver driver = { .stop = &stop };
    spoiler *attacker;
    p2p_status st;

    ck_ok(
        p2pi_machine_new(&driver.machine, config,
                         (p2pi_machine_setup){ .session = (uint32_t)getpid(), .details.byzantine = odd->byzantine }));
    ck_ok(p2pi_machine_dry_run(driver.machine, &driver.limits));
    ck_ok(p2pi_drive_open(&driver, config, NULL));
    p2pi_outbox_use_full_headers(driver.machine->outbox);
    attacker = spoiler_new(driver.link, odd->how, odd->from);
    p2pi_machine_attach(driver.machine, spoiler_link(attacker));
    p2pi_drive(&driver);
    if ((st = p2pi_machine_look(driver.machine).status) != P2P_OK)
        p2p_fail(st, "%s", p2pi_machine_look(driver.machine).message);
    spoiler_destroy(attacker);
    p2pi_machine_destroy(&driver.machine);
    p2pi_zmq_close(&driver.link);
    return st;
}

/* The main function of a node's process. Its last event has the result and the number of leaks. */
static void
be_node(crowd *c, size_t rank, const oddity *odd)
{
    p2p_swarm *s = describe(c, rank, odd);
    const p2p_identity *identity = odd->identity ? odd->identity : &c->identity[rank];
    p2p_node_config config = {
        .size = sizeof config,
        .swarm = s,
        .rank = rank,
        .identity = c->secure ? identity : NULL,
        .listen_fd = c->listener[rank],
        .report_every = 1,
        .on_report = on_report,
        .on_log = on_log,
    };
    const p2p_node_details details = { .byzantine = odd->byzantine };
    process_event n = { .kind = EVENT_RESULT, .rank = (uint32_t)rank };
    struct sigaction term = { .sa_handler = on_term };
    int before;

    openblas_set_num_threads(1); /* or its own threads would be counted */
    before = count_holdings() - (c->listener[rank] > 0 /* which the node takes over */);
    out_fd = c->pipe[1];
    sigaction(SIGTERM, &term, NULL);
    around = c;
    self = rank;
    quadratic_delay = take_time;
    ck_ok(quadratic_of(NULL, rank, &config.problem));
    if (odd->how != SPOIL_NOTHING)
        n.status = spoil_vectors(&config, odd);
    else if ((n.status = p2p_node_new_detailed(&running, &config, &details)) == P2P_OK)
        n.status = p2p_node_run(running);
    else
        close(c->listener[rank]);
    snprintf(n.line, sizeof n.line, "%.500s", n.status == P2P_OK ? "" : p2p_last_error());
    n.end = running != NULL ? p2p_node_end(running) : P2P_END_NONE;
    p2p_node_destroy(&running);
    p2p_problem_destroy(&config.problem);
    p2p_swarm_destroy(&s);
    n.leaked = count_leaks(before);
    post(&n);
}

/* ---- in the process of the test */

/* Returns a socket that is bound to this loopback port. If *port is 0, it receives a free one. */
static int
bind_port(uint16_t *port)
{
    struct sockaddr_in at = { .sin_family = AF_INET,
                              .sin_port = htons(*port),
                              .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    socklen_t len = sizeof at;
    const int fd = socket(AF_INET, SOCK_STREAM, 0);

    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){ 1 }, sizeof(int)), 0);
    ck_assert(bind(fd, (struct sockaddr *)&at, len) == 0 && getsockname(fd, (struct sockaddr *)&at, &len) == 0);
    *port = ntohs(at.sin_port);
    return fd;
}

static int
listen_on(uint16_t *port)
{
    const int fd = bind_port(port);

    ck_assert_int_eq(listen(fd, 64), 0);
    return fd;
}

void
crowd_prepare(crowd *c, crowd_setup setup, const char *const *keys)
{
    memset(c, 0, sizeof *c);
    c->n = setup.nodes;
    c->keys = keys;
    c->secure = setup.secure;
    snprintf(c->folder, sizeof c->folder, "/tmp/p2popt-crowd-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(c->folder));
    ck_assert_int_eq(pipe(c->pipe), 0);
    c->pace = mmap(NULL, sizeof *c->pace, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ck_assert(c->pace != MAP_FAILED);
    for (size_t i = 0; i < c->n; i++) {
        ck_ok(p2p_identity_new(&c->identity[i]));
        if (strcmp(setup.scheme, "tcp") == 0) {
            c->reservation[i] = bind_port(&c->port[i]);
            c->listener[i] = listen_on(&c->port[i]);
            snprintf(c->endpoint[i], sizeof c->endpoint[i], "tcp://127.0.0.1:%u", c->port[i]);
        } else
            snprintf(c->endpoint[i], sizeof c->endpoint[i], "ipc://%s/%zu", c->folder, i);
    }
}

/* ---- the relay */

static void
post_faults_over(void *user, size_t orders)
{
    process_event n = { .kind = EVENT_FAULTS_OVER, .orders = orders };

    (void)user;
    post(&n);
}

static void
be_relay(crowd *c, const relay_route *routes, size_t count, const int orders[2])
{
    for (size_t i = 0; i < c->n; i++)
        close(c->listener[i]);
    close(c->pipe[0]);
    close(orders[1]);
    out_fd = c->pipe[1];
    relay_run(routes, count, orders[0], post_faults_over, NULL);
    _exit(0);
}

void
crowd_relay(crowd *c)
{
    relay_route routes[SWARM_NODES_MAX * SWARM_NODES_MAX];
    size_t count = 0;
    int orders[2];

    for (size_t i = 0; i < c->n; i++)
        for (size_t j = 0; j < c->n; j++) {
            relay_route *w = &routes[count];
            uint16_t port = 0;

            if (i == j)
                continue;
            *w = (relay_route){
                .from = (uint32_t)i, .to = (uint32_t)j, .listener = listen_on(&port), .port = c->port[j]
            };
            snprintf(c->route[i][j], sizeof c->route[i][j], "tcp://127.0.0.1:%u", port);
            count++;
        }
    ck_assert_int_eq(pipe(orders), 0);
    fflush(NULL);
    c->relay = fork();
    ck_assert(c->relay >= 0);
    if (c->relay == 0)
        be_relay(c, routes, count, orders);
    for (size_t i = 0; i < count; i++)
        close(routes[i].listener);
    close(orders[0]);
    c->orders = orders[1];
}

void
crowd_order(crowd *c, relay_order order)
{
    ck_assert_int_eq(write(c->orders, &order, sizeof order), sizeof order);
    c->ordered++;
}

void
crowd_order_both(crowd *c, relay_order o)
{
    crowd_order(c, o);
    crowd_order(
        c, (relay_order){ .from = o.to, .to = o.from, .fault = o.fault, .amount = o.amount, .seconds = o.seconds });
}

void
crowd_order_until(crowd *c, relay_order o, const char *text)
{
    o.seconds = 3600;
    crowd_order_both(c, o);
    crowd_until_log(c, text);
    crowd_order_both(c, (relay_order){ .from = o.from, .to = o.to, .fault = RELAY_NOTHING });
}

void
crowd_outlast_faults(crowd *c)
{
    while (c->done < c->ordered)
        crowd_listen(c);
}

/* ---- processes */

void
crowd_start(crowd *c, size_t rank, const oddity *odd)
{
    static const oddity none;

    fflush(NULL);
    c->pid[rank] = fork();
    ck_assert(c->pid[rank] >= 0);
    if (c->pid[rank] == 0) {
        for (size_t i = 0; i < c->n; i++)
            if (i != rank && c->listener[i] > 0)
                close(c->listener[i]);
        if (c->relay > 0)
            close(c->orders);
        close(c->pipe[0]);
        be_node(c, rank, odd ? odd : &none);
        _exit(0);
    }
    /* From now on the socket is the node's; one that is started again binds again. */
    if (c->listener[rank] > 0)
        close(c->listener[rank]);
    c->listener[rank] = 0;
    c->over[rank] = 0;
}

void
crowd_start_all(crowd *c)
{
    for (size_t i = 0; i < c->n; i++)
        crowd_start(c, i, NULL);
}

static void
take_report(crowd *c, const process_event *n)
{
    outcome *o = &c->seen;

    c->round[n->rank] = n->round;
    c->made[n->rank]++;
    c->absent[n->rank] = n->absent;
    c->allocated[n->rank] = n->allocated;
    c->absences += n->absent > 0;
    o->reports++;
    memcpy(o->x[n->rank], n->x, sizeof n->x);
    if (n->end == P2P_END_NONE)
        return;
    o->ended++;
    o->end[n->rank] = n->end;
    o->round[n->rank] = n->round;
    o->absent[n->rank] = n->absent;
    o->bits[n->rank] = n->bits;
}

void
crowd_listen(crowd *c)
{
    struct pollfd p = { .fd = c->pipe[0], .events = POLLIN };
    size_t used = strlen(c->seen.log);
    process_event n;
    int ready;

    do
        ready = poll(&p, 1, EVENT_TIMEOUT_MS);
    while (ready < 0 && errno == EINTR);
    ck_with_log(&c->seen, ready == 1, "no event for %d ms", EVENT_TIMEOUT_MS);
    ck_assert_int_eq(read(c->pipe[0], &n, sizeof n), sizeof n);
    if (n.kind == EVENT_REPORT)
        take_report(c, &n);
    else if (n.kind == EVENT_LOG)
        snprintf(c->seen.log + used, sizeof c->seen.log - used, "%s\n", n.line);
    else if (n.kind == EVENT_FAULTS_OVER)
        c->done = n.orders;
    else {
        ck_with_log(&c->seen, n.leaked == 0, "node %u has left %d descriptors and threads (%s)", n.rank, n.leaked,
                    n.line);
        c->over[n.rank] = 1;
        if (n.end != P2P_END_NONE) /* a node that ends before its first round sends no report */
            c->seen.end[n.rank] = n.end;
        c->status[n.rank] = n.status;
        memcpy(c->message[n.rank], n.line, sizeof n.line);
    }
}

void
crowd_signal(crowd *c, size_t rank, int signal)
{
    ck_assert_int_eq(kill(c->pid[rank], signal), 0);
    if (signal != SIGKILL)
        return;
    waitpid(c->pid[rank], NULL, 0);
    c->pid[rank] = 0;
}

void
crowd_slow(crowd *c, size_t rank, unsigned times)
{
    c->pace->slower[rank] = times;
}

void
crowd_until_round(crowd *c, size_t rank, uint32_t round)
{
    while (c->round[rank] < round) {
        ck_with_log(&c->seen, !c->over[rank], "node %zu is over before round %u: %s", rank, round, c->message[rank]);
        crowd_listen(c);
    }
}

void
crowd_until_log(crowd *c, const char *text)
{
    while (strstr(c->seen.log, text) == NULL)
        crowd_listen(c);
}

/* Whether every node has made the rounds with all of its neighbours; one that has not begins to count again. */
static int
all_passed(const crowd *c, uint32_t *from, uint32_t rounds)
{
    int passed = 1;

    for (size_t i = 0; i < c->n; i++) {
        if (c->absent[i] > 0)
            from[i] = c->made[i];
        passed &= c->made[i] >= from[i] + rounds;
    }
    return passed;
}

void
crowd_until_whole(crowd *c, uint32_t rounds)
{
    uint32_t from[SWARM_NODES_MAX];

    memcpy(from, c->made, sizeof from);
    while (!all_passed(c, from, rounds))
        crowd_listen(c);
}

void
crowd_until_over(crowd *c)
{
    for (size_t i = 0; i < c->n; i++)
        while (c->pid[i] > 0 && !c->over[i])
            crowd_listen(c);
}

static void
expect_optimum(const crowd *c, double distance)
{
    for (size_t i = 0; i < c->n; i++)
        ck_with_log(&c->seen, distance_of(&c->seen, i, c->n, NULL) <= distance, "node %zu is %g from the optimum", i,
                    distance_of(&c->seen, i, c->n, NULL));
}

void
crowd_stop_at_optimum(crowd *c, size_t rank, uint32_t rounds, double distance)
{
    size_t absences;

    crowd_until_whole(c, rounds);
    expect_optimum(c, distance);
    absences = c->absences;
    crowd_signal(c, rank, SIGTERM);
    crowd_until_over(c);
    for (size_t i = 0; i < c->n; i++) {
        ck_with_log(&c->seen, c->status[i] == P2P_OK, "node %zu: %s", i, c->message[i]);
        ck_with_log(&c->seen, c->seen.end[i] == P2P_END_STOPPED, "node %zu ended by %d", i, (int)c->seen.end[i]);
    }
    if (c->absences == absences) /* a timeout in the last rounds moves the optimum */
        expect_optimum(c, distance);
}

void
crowd_finish(crowd *c)
{
    char path[128];

    for (size_t i = 0; i < c->n; i++) {
        if (c->pid[i] > 0)
            waitpid(c->pid[i], NULL, 0);
        if (c->listener[i] > 0)
            close(c->listener[i]);
        if (c->reservation[i] > 0)
            close(c->reservation[i]);
        snprintf(path, sizeof path, "%s/%zu", c->folder, i);
        unlink(path);
    }
    if (c->relay > 0) {
        close(c->orders);
        waitpid(c->relay, NULL, 0);
    }
    ck_assert_msg(rmdir(c->folder) == 0, "%s is not empty", c->folder);
    munmap(c->pace, sizeof *c->pace);
    close(c->pipe[0]);
    close(c->pipe[1]);
}
