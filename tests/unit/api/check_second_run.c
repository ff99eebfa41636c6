/* An application opens a second node while its neighbours are still in the first run. */
#include "applications.h"

#include <poll.h>

Suite *second_run_suite(void);

enum { ROUNDS = 20 };
enum { DESTROY, DISCONNECT, LEAVE, WAYS };

static void
reopen(application *self)
{
    p2p_node_destroy(&self->node);
    self->event = (p2p_event){ .size = sizeof self->event };
    self->gradients = 0;
    ck_ok(open_own(self));
}

static void
step(application *self)
{
    ck_ok(p2p_node_step(self->node, &self->event));
    if (self->event.kind == P2P_EVENT_GRADIENT) {
        compute(self);
        ck_ok(p2p_node_submit_layer(self->node, P2P_ALL_LAYERS));
    }
    poll(NULL, 0, self->event.kind == P2P_EVENT_WAIT);
}

/*
 * Steps only this node until it has sent its handshake (HELLO) to both neighbours. They will then find it queued
 * together with the last messages of the application's previous node.
 */
static void
send_hellos(application *self)
{
    p2p_neighbour neighbours[] = { { .size = sizeof *neighbours }, { .size = sizeof *neighbours } };
    p2p_health health = { .size = sizeof health };

    while (neighbours[0].bytes_sent == 0 || neighbours[1].bytes_sent == 0) {
        step(self);
        ck_ok(p2p_node_health(self->node, &health, NULL, neighbours, NODES - 1));
    }
}

static void
begin_first_run(const char *rounds)
{
    DESCRIBE("method", "sgd", "topology", "complete", "rounds", rounds, "search", "no");
    open_all(open_own);
    run_until(5);
    while (apps->event.kind != P2P_EVENT_WAIT)
        step(apps);
}

/*
 * Application 0 leaves for good, in each of three ways, and opens a new node. That node must not join the old run: it
 * computes nothing until the others have reopened too, and then does all the rounds.
 */
START_TEST(a_node_that_has_left_begins_a_new_run)
{
    begin_first_run("20");
    if (_i == DISCONNECT)
        ck_ok(p2p_node_disconnect(apps->node, 60));
    if (_i == LEAVE)
        p2p_node_leave(apps->node, P2P_LEAVE_FOR_GOOD);
    while (_i == LEAVE && apps->event.kind != P2P_EVENT_END)
        step(apps);
    reopen(apps);
    send_hellos(apps);
    while (apps[1].event.kind != P2P_EVENT_END || apps[2].event.kind != P2P_EVENT_END)
        for (application *p = apps; p < apps + NODES; p++)
            step(p);
    reopen(&apps[1]);
    reopen(&apps[2]);
    ck_assert_uint_eq(apps->gradients, 0);
    run_until(UINT32_MAX);
    for (application *p = apps; p < apps + NODES; p++) {
        ck_assert_int_eq(p->event.end, P2P_END_ROUNDS);
        ck_assert_uint_eq(p->gradients, ROUNDS);
    }
}
END_TEST

START_TEST(a_suspended_node_rejoins_its_run)
{
    begin_first_run("4000000000");
    p2p_node_leave(apps->node, P2P_LEAVE_TO_REJOIN);
    reopen(apps);
    send_hellos(apps);
    while (apps->gradients == 0)
        for (application *p = apps; p < apps + NODES; p++)
            step(p);
    ck_assert_uint_ge(apps->event.round, 5);
}
END_TEST

Suite *
second_run_suite(void)
{
    Suite *suite = suite_create("second_run");
    TCase *tc = tcase_create("second run");

    tcase_add_checked_fixture(tc, NULL, close_apps);
    tcase_add_loop_test(tc, a_node_that_has_left_begins_a_new_run, 0, WAYS);
    tcase_add_test(tc, a_suspended_node_rejoins_its_run);
    suite_add_tcase(suite, tc);
    return suite;
}
