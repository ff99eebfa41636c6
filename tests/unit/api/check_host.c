/* A node does not harm the process that contains it. */
#include "applications.h"

#include <dirent.h>
#include <p2popt/internal/listing.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>

static atomic_int calls, flushed;

/* ---- when callbacks are called */

static p2p_status
count_start(void *user, p2p_vec x)
{
    (void)user, (void)x;
    calls++;
    return P2P_OK;
}

static p2p_status
count_prox(void *user, double step, p2p_vec x)
{
    (void)step;
    return count_start(user, x);
}

static p2p_status
count_hvp(void *user, p2p_view x, p2p_view v, p2p_vec h)
{
    (void)x;
    p2p_vec_copy(h, v);
    return count_start(user, h);
}

static p2p_status
count_value(void *user, p2p_view x, const size_t *idx, size_t count, double *value)
{
    (void)user, (void)x, (void)idx, (void)count;
    *value = calls++;
    return P2P_OK;
}

static void
count_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)user, (void)level, (void)rank, (void)line;
    calls++;
}

static void
count_report(void *user, const p2p_report *report)
{
    (void)user;
    ck_assert_uint_eq(report->size, sizeof *report);
    calls++;
}

static p2p_status
open_counting(application *self)
{
    self->table.samples = 4;
    self->table.start = count_start;
    self->table.hvp = count_hvp;
    self->table.objective = count_value;
    self->config.report_objective = 1;
    self->config.on_log = count_log;
    self->config.on_report = count_report;
    return open_callback(self);
}

START_TEST(new_and_destroy_call_no_callback)
{
    const p2p_component_info *method;

    calls = 0;
    for (size_t i = 0; (method = p2p_family_entry(P2P_FAMILY_METHOD, i)) != NULL; i++) {
        DESCRIBE("method", method->name, "topology", "complete");
        apps->table.prox = _i ? count_prox : NULL;
        apps->config.background = 1;
        open_counting(apps);
        close_apps();
        ck_assert_msg(calls == 0 && apps->gradients == 0, "%s", method->name);
    }
}
END_TEST

static void
check_no_gradient_yet(void *user, uint32_t round)
{
    ck_assert_int_eq(((application *)user)->gradients > 0, round > 0);
}

/* There is one gradient per round. gt and dyna-cold need one more, which must not be computed before round 0. */
START_TEST(gradients_are_computed_only_in_rounds)
{
    static const char *const methods[] = { "cold", "gt", "dyna-cold:decay=0.99" };

    DESCRIBE("method", methods[_i], "rounds", "10");
    apps->details.on_round = check_no_gradient_yet;
    open_all(open_callback);
    run_until(UINT32_MAX);
    ck_assert_uint_eq(apps->gradients, _i == 0 ? 10 : 11);
}
END_TEST

START_TEST(a_node_without_neighbours_fails_without_a_report)
{
    calls = 0;
    DESCRIBE("connect-timeout", "0.05");
    apps->config.on_report = count_report;
    apps->x[0] = 7;
    ck_ok(open_own(apps));
    ck_fails(p2p_node_next(apps->node, INFINITY, &apps->event), P2P_ETIMEDOUT, "node");
    ck_assert(apps->event.end == P2P_END_FAILED && calls == 0 && apps->x[0] == 7);
}
END_TEST

/* ---- leaving. The round timeout is an hour, so a test hangs if any node waits for it */

START_TEST(a_node_leaves_although_its_neighbours_hang)
{
    DESCRIBE("rounds", "100");
    open_all(open_callback);
    run_until(5);
    while (apps->event.kind != P2P_EVENT_WAIT)
        ck_ok(p2p_node_step(apps->node, &apps->event));
    p2p_node_leave(apps->node, P2P_LEAVE_FOR_GOOD);
    ck_ok(p2p_node_run(apps->node));
    ck_assert_int_eq(p2p_node_end(apps->node), P2P_END_LEFT);
    run_until(UINT32_MAX);
    ck_assert_int_eq(apps[1].event.end, P2P_END_ROUNDS);
}
END_TEST

START_TEST(a_destroyed_node_informs_its_neighbours)
{
    p2p_health health = { .size = sizeof health };
    p2p_neighbour first = { .size = sizeof first };

    DESCRIBE("rounds", "100");
    open_all(open_counting);
    run_until(5);
    calls = 0;
    p2p_node_destroy(&apps->node);
    ck_assert_int_eq(calls, 0);
    run_until(UINT32_MAX);
    ck_ok(p2p_node_health(apps[1].node, &health, NULL, &first, 1));
    ck_assert_int_eq(health.end, P2P_END_ROUNDS);
    ck_assert_str_eq(first.reason, "it has left");
}
END_TEST

/* Once node 0 is alone, it never has to wait for a message. It must still notice that node 1 wants to rejoin. */
START_TEST(a_busy_node_admits_a_neighbour)
{
    DESCRIBE("rounds", "4000000000");
    open_all(open_own);
    run_until(5);
    p2p_node_leave(apps[1].node, P2P_LEAVE_TO_REJOIN);
    p2p_node_destroy(&apps[1].node);
    p2p_node_destroy(&apps[2].node);
    run_until(20);
    apps[1].event = (p2p_event){ .size = sizeof(p2p_event) };
    memset(apps[1].x, 0, sizeof apps[1].x);
    ck_ok(open_own(&apps[1]));
    while (apps[1].event.kind != P2P_EVENT_ROUND)
        for (application *p = apps; p < apps + 2; p++) {
            ck_ok(p2p_node_step(p->node, &p->event));
            ck_assert_int_ne(p->event.kind, P2P_EVENT_END);
            if (p->event.kind == P2P_EVENT_GRADIENT) {
                compute(p);
                ck_ok(p2p_node_submit_layer(p->node, P2P_ALL_LAYERS));
            }
        }
    ck_assert_uint_gt(apps[1].event.round, 20);
}
END_TEST

/* ---- threads */

/* Records whether the thread flushes denormal numbers to zero, a mode that the library must not leave switched on. */
static void
note_flushing(void *unused)
{
    volatile double tiny = 1e-310, one = 1;

    (void)unused;
    flushed = tiny * one == 0;
}

static void *
run(void *transport)
{
    pthread_cleanup_push(note_flushing, NULL);
    if (transport != NULL)
        p2p_swarm_run(&apps->config, transport, problem_of, NULL);
    else
        p2p_node_run(apps->node);
    pthread_cleanup_pop(0);
    return NULL;
}

static void
run_and_cancel(const char *transport)
{
    pthread_t thread;
    void *result;

    calls = 0;
    flushed = 1;
    ck_assert_int_eq(pthread_create(&thread, NULL, run, (void *)transport), 0);
    while (calls == 0)
        poll(NULL, 0, 1);
    pthread_cancel(thread);
    pthread_join(thread, &result);
    ck_assert(result == PTHREAD_CANCELED && !flushed);
}

static int
open_descriptors(void)
{
    DIR *folder = opendir("/proc/self/fd");
    int count = 0;

    while (readdir(folder) != NULL)
        count++;
    closedir(folder);
    return count;
}

START_TEST(a_node_continues_after_its_thread_is_cancelled)
{
    const int before = open_descriptors();

    DESCRIBE("rounds", "4000000000");
    apps->config.on_report = count_report;
    apps[1].config.background = apps[2].config.background = 1;
    open_all(open_callback);
    run_until(1);
    run_and_cancel(NULL);
    p2p_node_stop(apps->node);
    for (size_t i = 0; i < NODES; i++) {
        ck_ok(p2p_node_run(apps[i].node));
        ck_assert_int_eq(p2p_node_end(apps[i].node), P2P_END_STOPPED);
    }
    close_apps();
    ck_assert_int_eq(open_descriptors(), before);
}
END_TEST

START_TEST(a_cancelled_swarm_frees_its_nodes)
{
    const int before = open_descriptors();

    DESCRIBE("rounds", "4000000000");
    apps->config.on_report = count_report;
    run_and_cancel(_i ? "sim" : "inproc");
    ck_assert_int_eq(open_descriptors(), before);
}
END_TEST

static void
cancel_in_report(void *user, const p2p_report *report)
{
    (void)user, (void)report;
    pthread_cancel(pthread_self());
    pthread_testcancel();
    calls++;
}

START_TEST(a_simulation_is_not_cancelled_within_a_callback)
{
    pthread_t thread;
    void *result;

    DESCRIBE("rounds", "4000000000");
    apps->config.on_report = cancel_in_report;
    calls = 0;
    ck_assert_int_eq(pthread_create(&thread, NULL, run, "sim"), 0);
    pthread_join(thread, &result);
    ck_assert(result == PTHREAD_CANCELED && calls > 0);
}
END_TEST

Suite *
host_suite(void)
{
    Suite *suite = suite_create("host");
    TCase *tc = tcase_create("host");

    tcase_add_checked_fixture(tc, NULL, close_apps);
    tcase_add_loop_test(tc, new_and_destroy_call_no_callback, 0, 2);
    tcase_add_loop_test(tc, gradients_are_computed_only_in_rounds, 0, 3);
    tcase_add_test(tc, a_node_without_neighbours_fails_without_a_report);
    tcase_add_test(tc, a_node_leaves_although_its_neighbours_hang);
    tcase_add_test(tc, a_busy_node_admits_a_neighbour);
    tcase_add_test(tc, a_destroyed_node_informs_its_neighbours);
    tcase_add_test(tc, a_node_continues_after_its_thread_is_cancelled);
    tcase_add_loop_test(tc, a_cancelled_swarm_frees_its_nodes, 0, 2);
    tcase_add_test(tc, a_simulation_is_not_cancelled_within_a_callback);
    suite_add_tcase(suite, tc);
    return suite;
}
