/* A fast timer interrupts the calls of the library. No call fails, and no thread or descriptor remains. */
#include "applications.h"

#include "core/base/clock.h"
#include "core/base/host.h"
#include "core/transport/listener.h"
#include "tables/privacy/sent_log.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>
#include <zmq.h>

static p2p_identity identities[NODES];
static int descriptors;

/* ---- the timer */

static void
on_timer(int number)
{
    (void)number;
}

/* The calls of Check do not survive a signal. A test therefore checks its results after the timer has stopped. */
static void
set_timer(long microseconds)
{
    sigaction(SIGALRM, &(struct sigaction){ .sa_handler = on_timer }, NULL);
    setitimer(ITIMER_REAL, &(struct itimerval){ { 0, microseconds }, { 0, microseconds } }, NULL);
}

#define ck_ok_with_timer(call)                                                                                       \
    do {                                                                                                             \
        set_timer(100);                                                                                              \
        const p2p_status timed = (call);                                                                             \
        set_timer(0);                                                                                                \
        ck_assert_msg(timed == P2P_OK, "%s: %s", #call, p2p_last_error());                                           \
    } while (0)

static int
count_descriptors(void)
{
    DIR *folder = opendir("/proc/self/fd");
    int count = 0;

    while (readdir(folder) != NULL)
        count++;
    closedir(folder);
    return count;
}

static void
set_up(void)
{
    enter_folder();
    for (size_t i = 0; i < NODES; i++)
        ck_ok(p2p_identity_new(&identities[i]));
    descriptors = count_descriptors();
}

/* Each thread of the library and of ZeroMQ holds a descriptor, so the count also reveals leaked threads. */
static void
tear_down(void)
{
    close_apps();
    ck_assert_int_eq(count_descriptors(), descriptors);
    leave_folder();
}

/* ---- nodes */

/* Returns a socket that listens on a free port. */
static int
listen_on_loopback(char endpoint[64])
{
    int fd;

    ck_ok(p2pi_listener_bind(&fd, "tcp://127.0.0.1:0", 1));
    snprintf(endpoint, 64, "tcp://127.0.0.1:%u", p2pi_listener_port(fd));
    return fd;
}

static void
describe_with_curve(const char *rounds)
{
    p2p_swarm *plain;
    char endpoint[64];

    DESCRIBE("rounds", rounds, "security", "curve", "search", "no");
    plain = swarm;
    ck_ok(p2p_swarm_copy_settings(&swarm, plain));
    p2p_swarm_destroy(&plain);
    for (size_t i = 0; i < NODES; i++) {
        apps[i].config.swarm = swarm;
        apps[i].config.identity = &identities[i];
        apps[i].config.listen_fd = listen_on_loopback(endpoint);
        apps[i].config.background = i > 0;
        ck_ok(p2p_swarm_add_key_pair(swarm, endpoint, &identities[i]));
    }
}

static p2p_status
come_and_go(void)
{
    p2p_status st = P2P_OK;

    for (int i = 0; i < 50 && st == P2P_OK; i++) {
        if ((st = open_own(apps)) == P2P_OK)
            st = p2p_node_step(apps->node, &apps->event);
        p2p_node_destroy(&apps->node);
    }
    return st;
}

START_TEST(nodes_are_made_and_destroyed)
{
    DESCRIBE("search", "no");
    ck_ok_with_timer(come_and_go());
}
END_TEST

static p2p_status
start_nodes(void)
{
    p2p_status st = P2P_OK;

    for (size_t i = 0; i < NODES && st == P2P_OK; i++)
        if ((st = open_callback(&apps[i])) == P2P_OK)
            st = p2p_node_step(apps[i].node, &apps[i].event);
    return st;
}

START_TEST(a_swarm_runs_with_curve)
{
    describe_with_curve("300");
    ck_ok_with_timer(start_nodes());
    for (size_t i = 0; i < NODES; i++) {
        ck_ok_with_timer(p2p_node_run(apps[i].node));
        ck_assert_int_eq(p2p_node_end(apps[i].node), P2P_END_ROUNDS);
        ck_assert_double_lt(error_of(p2p_node_solution(apps[i].node).data), 1e-6);
    }
}
END_TEST

START_TEST(a_swarm_runs_in_threads)
{
    DESCRIBE("rounds", "20", "search", "no");
    for (int i = 0; i < 10; i++)
        ck_ok_with_timer(p2p_swarm_run(&apps->config, "inproc", problem_of, NULL));
}
END_TEST

static char *
answer(void *user)
{
    (void)user;
    return strdup("{}");
}

START_TEST(a_node_is_asked)
{
    char *health;

    describe_with_curve("300");
    apps[1].details.on_ask = apps[2].details.on_ask = answer;
    ck_ok(start_nodes());
    for (size_t i = 1; i < NODES; i++) {
        ck_ok_with_timer(p2p_swarm_ask(swarm, &identities[0], p2p_swarm_endpoint(swarm, i), 60, &health));
        free(health);
    }
}
END_TEST

static p2p_status
ask_in_vain(const char *endpoint)
{
    char *health;

    return p2p_swarm_ask(swarm, NULL, endpoint, 0.1, &health) == P2P_ETIMEDOUT ? P2P_OK : P2P_EIO;
}

/* The peer never answers, so the wait is interrupted many times before it expires. */
START_TEST(a_signal_does_not_repeat_a_request)
{
    void *context = zmq_ctx_new(), *silent = zmq_socket(context, ZMQ_DEALER);
    int requests = 0;
    char byte;

    DESCRIBE("rounds", "1");
    ck_assert_int_eq(zmq_bind(silent, p2p_swarm_endpoint(swarm, 0)), 0);
    ck_ok_with_timer(ask_in_vain(p2p_swarm_endpoint(swarm, 0)));
    while (zmq_recv(silent, &byte, 1, ZMQ_DONTWAIT) >= 0)
        requests++;
    ck_assert_int_le(requests, 1);
    zmq_close(silent);
    zmq_ctx_term(context);
    unlink(p2p_swarm_endpoint(swarm, 0) + strlen("ipc://"));
}
END_TEST

/* ---- an invitation. Only the main thread gets the signals, so it takes each role in turn */

typedef struct {
    p2p_invitation_config meeting;
    p2p_swarm *swarm;
    p2p_status status;
} site;

static site sites[2];
static char ticket[1024];
static atomic_int has_ticket;

static void
keep_ticket(void *user, size_t rank, const char *text)
{
    (void)user, (void)rank;
    snprintf(ticket, sizeof ticket, "%s", text);
    has_ticket = 1;
}

static p2p_status
agree(void *user, p2p_swarm *offer, size_t rank, int again)
{
    (void)user, (void)offer, (void)rank, (void)again;
    return P2P_OK;
}

static p2p_status
meet(site *self)
{
    if (self == sites)
        return self->status = p2p_swarm_invite(&self->swarm, swarm, 1, &self->meeting);
    while (!has_ticket)
        p2pi_await(-1, 0.01);
    return self->status = p2p_swarm_join(&self->swarm, ticket, &self->meeting);
}

static void *
meet_aside(void *self)
{
    meet(self);
    return NULL;
}

START_TEST(two_sites_meet)
{
    pthread_t thread;

    has_ticket = 0;
    ck_ok(p2p_swarm_new(&swarm));
    for (size_t i = 0; i < 2; i++)
        sites[i].meeting = (p2p_invitation_config){ .size = sizeof(p2p_invitation_config),
                                                    .identity = &identities[i],
                                                    .name = i ? "guest" : "inviter",
                                                    .host = "127.0.0.1",
                                                    .agree = agree,
                                                    .on_ticket = keep_ticket };
    ck_assert_int_eq(p2pi_start_thread(&thread, meet_aside, &sites[1 - _i]), 0);
    ck_ok_with_timer(meet(&sites[_i]));
    pthread_join(thread, NULL);
    ck_assert_int_eq(sites[1 - _i].status, P2P_OK);
    ck_text_eq(p2p_swarm_code(sites[0].swarm).s, p2p_swarm_code(sites[1].swarm).s);
    for (size_t i = 0; i < 2; i++) {
        p2p_swarm_destroy(&sites[i].swarm);
        close(sites[i].meeting.listen_fd);
    }
}
END_TEST

/* ---- pipes */

typedef struct {
    const char *from, *to;
    pthread_t thread;
} slow_copy;

/* The pauses make the other end wait. */
static void *
copy_slowly(void *argument)
{
    const slow_copy *self = argument;
    char bytes[1 << 15];
    int from, to;

    p2pi_await(-1, 0.02);
    from = open(self->from, O_RDONLY);
    to = open(self->to, O_WRONLY | O_CREAT, 0600);
    for (ssize_t len = 0; !p2pi_await(-1, 0.02) && (len = read(from, bytes, sizeof bytes)) > 0;)
        if (write(to, bytes, (size_t)len) != len)
            break;
    close(from);
    close(to);
    return NULL;
}

#define ck_ok_while_copying(source, target, call)                                                                    \
    do {                                                                                                             \
        slow_copy copy = { .from = source, .to = target };                                                           \
        ck_assert_int_eq(p2pi_start_thread(&copy.thread, copy_slowly, &copy), 0);                                    \
        ck_ok_with_timer(call);                                                                                      \
        pthread_join(copy.thread, NULL);                                                                             \
    } while (0)

/* The 160 kB exceed the buffer of a pipe, so the reads and writes block, and can be interrupted. */
START_TEST(an_array_passes_through_a_pipe)
{
    static double values[20000];
    p2p_array array = { .data = values, .rows = 20000, .cols = 1, .axes = 1, .type = P2P_F64 };

    for (size_t i = 0; i < array.rows; i++)
        values[i] = (double)i;
    ck_assert_int_eq(mkfifo("pipe", 0600), 0);
    ck_ok_while_copying("pipe", "file", p2p_array_write(&array, "pipe"));
    ck_ok_while_copying("file", "pipe", p2p_array_read(&array, "pipe"));
    ck_assert_mem_eq(array.data, values, sizeof values);
    p2p_array_clear(&array);
}
END_TEST

START_TEST(texts_are_read_from_a_pipe)
{
    p2p_problem *problem;
    p2p_model *model;
    p2p_data *data;

    ck_assert_int_eq(mkfifo("pipe", 0600), 0);
    write_text("swarm.yaml", "rounds: 7\nnodes:\n  - endpoint: ipc://a\n");
    ck_ok_while_copying("swarm.yaml", "pipe", p2p_swarm_read(&swarm, "pipe"));
    write_text("table.csv", "x,y\n1,2\n2,4.5\n3,7\n");
    ck_ok_while_copying("table.csv", "pipe", p2p_data_read(&data, "csv:label=y:pipe", NULL));
    ck_ok(p2p_problem_new_builtin(&problem, "ridge", data, P2P_F64, 0, 1, 1));
    ck_ok(p2p_model_new(&model, problem, (double[]){ 1, 1 }));
    ck_ok(p2p_model_write(model, "model.json"));
    p2p_model_destroy(&model);
    ck_ok_while_copying("model.json", "pipe", p2p_model_read(&model, "pipe"));
    p2p_model_destroy(&model);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

/* The first line is longer than the buffer of the pipe. */
START_TEST(a_record_is_written_to_a_pipe)
{
    static char disclosure[200000];
    slow_copy copy = { .from = "pipe", .to = "record" };
    p2pi_sent_log *record;

    DESCRIBE("rounds", "1");
    memset(disclosure, 'a', sizeof disclosure - 1);
    ck_assert_int_eq(mkfifo("pipe", 0600), 0);
    ck_assert_int_eq(p2pi_start_thread(&copy.thread, copy_slowly, &copy), 0);
    ck_ok_with_timer(p2pi_sent_log_open(&record, "pipe", swarm, 0, disclosure));
    p2pi_sent_log_close(&record);
    pthread_join(copy.thread, NULL);
}
END_TEST

static p2p_status
pause_for(double seconds)
{
    const double until = p2pi_clock() + seconds;

    return !p2pi_await(-1, seconds) && p2pi_clock() >= until ? P2P_OK : p2p_fail(P2P_EIO, "it has ended early");
}

START_TEST(a_signal_does_not_shorten_a_pause)
{
    ck_ok_with_timer(pause_for(0.02));
}
END_TEST

Suite *
signals_suite(void)
{
    Suite *suite = suite_create("signals");
    TCase *tc = tcase_create("signals"), *parts = tcase_create("parts");

    tcase_add_checked_fixture(tc, set_up, tear_down);
    tcase_add_test(tc, nodes_are_made_and_destroyed);
    tcase_add_test(tc, a_swarm_runs_with_curve);
    tcase_add_test(tc, a_swarm_runs_in_threads);
    tcase_add_test(tc, a_node_is_asked);
    tcase_add_test(tc, a_signal_does_not_repeat_a_request);
    tcase_add_test(tc, a_signal_does_not_shorten_a_pause);
    suite_add_tcase(suite, tc);
    tcase_set_tags(parts, "all-parts");
    tcase_add_checked_fixture(parts, set_up, tear_down);
    tcase_add_loop_test(parts, two_sites_meet, 0, 2);
    tcase_add_test(parts, an_array_passes_through_a_pipe);
    tcase_add_test(parts, texts_are_read_from_a_pipe);
    tcase_add_test(parts, a_record_is_written_to_a_pipe);
    suite_add_tcase(suite, parts);
    return suite;
}
