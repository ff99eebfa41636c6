/* Effects of a run on its process. */
#include "swarms.h"

#include <cblas.h>
#include <stdio.h>
#include <unistd.h>

enum { THREADS = 3 };

static int seen;

static void
look(void *user, uint32_t round)
{
    (void)user;
    (void)round;
    seen = openblas_get_num_threads();
}

/* The application's number of BLAS threads must hold in its callbacks and after the run, here of a single node. */
START_TEST(a_run_leaves_the_blas_threads_to_the_application)
{
    const char *const keys[] = { "topology=complete", "security=none", "rounds=3", NULL };
    const int before = openblas_get_num_threads();
    p2p_node_config config = { .size = sizeof config };
    char endpoint[64];
    p2p_node *node;

    openblas_set_num_threads(THREADS);
    snprintf(endpoint, sizeof endpoint, "ipc:///tmp/p2popt-drive-%d", (int)getpid());
    config.swarm = swarm_of(0, keys);
    ck_ok(p2p_swarm_add(config.swarm, endpoint, NULL));
    ck_ok(quadratic_of(NULL, 0, &config.problem));
    ck_ok(p2p_node_new_detailed(&node, &config, &(p2p_node_details){ .on_round = look }));
    ck_ok(p2p_node_run(node));
    ck_assert_int_eq(seen, THREADS);
    ck_assert_int_eq(openblas_get_num_threads(), THREADS);
    p2p_node_destroy(&node);
    p2p_problem_destroy(&config.problem);
    p2p_swarm_destroy(&config.swarm);
    openblas_set_num_threads(before);
}
END_TEST

/* ---- an end before the first round */

static void
count_report(void *user, const p2p_report *report)
{
    (void)report;
    ++*(int *)user;
}

/* The neighbour never arrives, so the node has no iterate that an application could use. */
START_TEST(a_node_without_neighbours_reports_nothing)
{
    const char *const keys[] = { "topology=path", "security=none", "connect-timeout=0.1", NULL };
    int reports = 0;
    p2p_node_config config = { .size = sizeof config, .on_report = count_report, .user = &reports };
    char endpoint[64];
    p2p_node *node;

    config.swarm = swarm_of(0, keys);
    for (int i = 0; i < 2; i++) {
        snprintf(endpoint, sizeof endpoint, "ipc:///tmp/p2popt-drive-%d-%d", (int)getpid(), i);
        ck_ok(p2p_swarm_add(config.swarm, endpoint, NULL));
    }
    ck_ok(quadratic_of(NULL, 0, &config.problem));
    ck_ok(p2p_node_new(&node, &config));
    ck_fails(p2p_node_run(node), P2P_ETIMEDOUT, "the swarm is not complete after 100 ms");
    ck_assert_int_eq(reports, 0);
    ck_assert_int_eq(p2p_node_end(node), P2P_END_FAILED);
    ck_assert_ptr_null(p2p_node_solution(node).data);
    p2p_node_destroy(&node);
    p2p_problem_destroy(&config.problem);
    p2p_swarm_destroy(&config.swarm);
}
END_TEST

START_TEST(a_swarm_that_is_stopped_at_once_reports_nothing)
{
    volatile int stop = 1;
    int reports = 0;
    p2p_node_config config = { .size = sizeof config, .on_report = count_report, .user = &reports };

    config.swarm = swarm_of(3, NULL);
    ck_ok(p2p_swarm_run(&config, "sim", quadratic_of, &stop));
    ck_assert_int_eq(reports, 0);
    p2p_swarm_destroy(&config.swarm);
}
END_TEST

Suite *
drive_suite(void)
{
    Suite *suite = suite_create("drive");
    TCase *tc = tcase_create("nodes");

    tcase_set_timeout(tc, 60);
    tcase_add_test(tc, a_run_leaves_the_blas_threads_to_the_application);
    tcase_add_test(tc, a_node_without_neighbours_reports_nothing);
    tcase_add_test(tc, a_swarm_that_is_stopped_at_once_reports_nothing);
    suite_add_tcase(suite, tc);
    return suite;
}
