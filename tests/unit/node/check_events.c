/* Nodes driven by an application's event loop: several nodes in one thread, over real sockets. */
#include "runner.h"

#include <p2popt/node.h>

#include <math.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { NODES = 3, DIM = 4 };

static p2p_swarm *swarm;
static p2p_node *nodes[NODES];
static p2p_event events[NODES];

static void
open_nodes(const char *rounds)
{
    char endpoint[64];

    ck_assert_int_eq(p2p_swarm_new(&swarm), P2P_OK);
    ck_assert_int_eq(p2p_swarm_set(swarm, "security", "none"), P2P_OK);
    ck_assert_int_eq(p2p_swarm_set(swarm, "topology", "complete"), P2P_OK);
    ck_assert_int_eq(p2p_swarm_set(swarm, "problem", "quadratic:dim=4"), P2P_OK);
    ck_assert_int_eq(p2p_swarm_set(swarm, "rounds", rounds), P2P_OK);
    ck_assert_int_eq(p2p_swarm_set(swarm, "tolerance", "0"), P2P_OK);
    for (int i = 0; i < NODES; i++) {
        snprintf(endpoint, sizeof endpoint, "ipc:///tmp/p2popt-events-%d-%d", (int)getpid(), i);
        ck_assert_int_eq(p2p_swarm_add(swarm, endpoint, NULL), P2P_OK);
    }
    for (size_t i = 0; i < NODES; i++) {
        const p2p_node_config config = { .size = sizeof config, .swarm = swarm, .rank = i };

        ck_assert_msg(p2p_node_new(&nodes[i], &config) == P2P_OK, "%s", p2p_last_error());
        events[i] = (p2p_event){ .size = sizeof events[i] };
    }
}

static void
close_nodes(void)
{
    for (int i = 0; i < NODES; i++)
        p2p_node_destroy(&nodes[i]);
    p2p_swarm_destroy(&swarm);
}

/* Sleep until one of the nodes has work. */
static void
wait_for_work(void)
{
    struct pollfd fds[NODES];
    int most = 1000;

    for (int i = 0; i < NODES; i++) {
        fds[i] =
            (struct pollfd){ .fd = events[i].kind == P2P_EVENT_END ? -1 : p2p_node_fd(nodes[i]), .events = POLLIN };
        if (events[i].kind == P2P_EVENT_WAIT && events[i].wait < most)
            most = events[i].wait;
    }
    ck_assert_int_ge(poll(fds, NODES, most), 0);
}

/* Step all nodes until each has ended. each is called after each event. */
static void
run_loop(void (*each)(int node))
{
    int busy, ended;

    do {
        busy = ended = 0;
        for (int i = 0; i < NODES; i++) {
            ck_assert_int_eq(p2p_node_step(nodes[i], &events[i]), P2P_OK);
            busy += events[i].kind == P2P_EVENT_MORE || events[i].kind == P2P_EVENT_ROUND;
            ended += events[i].kind == P2P_EVENT_END;
            if (each != NULL)
                each(i);
        }
        if (busy == 0 && ended < NODES)
            wait_for_work();
    } while (ended < NODES);
}

static uint32_t rounds_seen[NODES];

static void
count_rounds(int i)
{
    if (events[i].kind != P2P_EVENT_ROUND)
        return;
    ck_assert_uint_eq(events[i].round, ++rounds_seen[i]);
    ck_assert_uint_eq(events[i].x.dim, DIM);
}

START_TEST(three_nodes_run_in_one_thread)
{
    double x[DIM];
    uint32_t round = 0;

    open_nodes("300");
    run_loop(count_rounds);
    for (int i = 0; i < NODES; i++) {
        ck_assert_int_eq(events[i].end, P2P_END_ROUNDS);
        ck_assert_uint_eq(rounds_seen[i], 300);
        ck_assert_int_eq(p2p_node_copy_iterate(nodes[i], (p2p_vec){ x, DIM, P2P_F64 }, &round), P2P_OK);
        ck_assert_uint_eq(round, 300);
        for (size_t k = 0; k < DIM; k++)
            ck_assert_double_eq_tol(x[k], p2p_vec_get(events[0].x, k), 1e-6);
    }
    close_nodes();
}
END_TEST

static void
leave_and_stop(int i)
{
    if (i == 2 && events[i].kind == P2P_EVENT_ROUND && events[i].round == 20)
        p2p_node_leave(nodes[i], P2P_LEAVE_FOR_GOOD);
    if (i == 0 && events[i].kind == P2P_EVENT_ROUND && events[i].round == 60)
        p2p_node_stop(nodes[i]);
}

/* A node that leaves ends after its round. The others go on until one of them is asked to stop all. */
START_TEST(one_node_leaves_and_the_others_continue)
{
    open_nodes("1000000");
    run_loop(leave_and_stop);
    ck_assert_int_eq(events[2].end, P2P_END_LEFT);
    ck_assert_uint_eq(events[2].round, 20);
    for (int i = 0; i < 2; i++) {
        ck_assert_int_eq(events[i].end, P2P_END_STOPPED);
        ck_assert_uint_eq(events[i].round, events[0].round);
        ck_assert_uint_ge(events[i].round, 60);
    }
    close_nodes();
}
END_TEST

static void
read_in_the_middle(int i)
{
    static int asked;
    double x[DIM];
    uint32_t round = 0;
    p2p_status st;

    if (i != 1 || events[i].kind != P2P_EVENT_MORE || events[i].round < 5)
        return;
    st = p2p_node_copy_iterate(nodes[i], (p2p_vec){ x, DIM, P2P_F64 }, &round);
    if (!asked++)
        ck_assert_int_eq(st, P2P_EAGAIN);
    else if (st == P2P_OK)
        ck_assert_uint_eq(round, events[i].round);
}

/* A read in the middle of a round first times out, and later returns the iterate of a completed round. */
START_TEST(the_iterate_is_read_between_two_rounds)
{
    double x[DIM];

    open_nodes("40");
    ck_assert_int_eq(p2p_node_copy_iterate(nodes[0], (p2p_vec){ x, DIM + 1, P2P_F64 }, NULL), P2P_EINVAL);
    run_loop(read_in_the_middle);
    close_nodes();
}
END_TEST

/* No version of p2p_event has had a size of 3 bytes. */
START_TEST(an_event_of_another_size_is_refused)
{
    p2p_event event = { .size = 3 };

    open_nodes("1");
    ck_assert_int_eq(p2p_node_step(nodes[0], &event), P2P_EINVAL);
    close_nodes();
}
END_TEST

Suite *
events_suite(void)
{
    Suite *suite = suite_create("events");
    TCase *tc = tcase_create("events");

    tcase_add_test(tc, three_nodes_run_in_one_thread);
    tcase_add_test(tc, one_node_leaves_and_the_others_continue);
    tcase_add_test(tc, the_iterate_is_read_between_two_rounds);
    tcase_add_test(tc, an_event_of_another_size_is_refused);
    suite_add_tcase(suite, tc);
    return suite;
}
