/* Own loops on the virtual clock. */
#include "programs.h"

Suite *simulator_suite(void);

static p2p_simulator *simulator;

static p2p_status
open_simulated(program *self)
{
    self->config.own = &self->own;
    return p2p_simulator_node(simulator, &self->node, &self->config);
}

static void
close_all(void)
{
    close_programs();
    p2p_simulator_destroy(&simulator);
}

/* Returns 1 if the node has ended. It is then destroyed, while its last messages still travel. */
static int
work(program *self)
{
    p2p_status st;

    while ((st = p2p_node_next(self->node, INFINITY, &self->event)) == P2P_OK && self->event.end == P2P_END_NONE)
        compute(self);
    if (st == P2P_ETIMEDOUT && self->event.end == P2P_END_NONE)
        return 0;
    ck_ok(st);
    ck_assert_double_lt(error_of(self->x), 1e-6);
    p2p_node_destroy(&self->node);
    return 1;
}

START_TEST(a_round_of_a_star_takes_two_latencies)
{
    size_t rank;

    DESCRIBE("method", "gd", "topology", "star", "rounds", "200");
    ck_ok(p2p_simulator_new(&simulator, NODES, 2, 0));
    open_all(open_simulated);
    for (int ended = 0; ended < NODES; ended += programs[rank].node != NULL && work(&programs[rank]))
        ck_ok(p2p_simulator_step(simulator, &rank));
    ck_assert_double_eq_tol(p2p_simulator_now(simulator), 820, 20);
    while (p2p_simulator_step(simulator, &rank) == P2P_OK)
        continue;
}
END_TEST

START_TEST(wrong_calls_are_refused)
{
    p2p_node *second;

    DESCRIBE("rounds", "1");
    ck_fails(p2p_simulator_new(&simulator, NODES, NAN, 0), P2P_EINVAL, "latency");
    ck_ok(p2p_simulator_new(&simulator, NODES, 0, 0));
    ck_ok(open_simulated(programs));
    ck_assert_int_eq(p2p_node_fd(programs->node), -1);
    ck_fails(p2p_simulator_node(simulator, &second, &programs->config), P2P_EINVAL, "unused");
    ck_fails(p2p_simulator_wake(simulator, NODES, 1), P2P_EINVAL, "rank 3");
    close_programs();
    DESCRIBE("topology", "star");
    ck_fails(open_simulated(programs), P2P_EINVAL, "one topology");
}
END_TEST

/* Node 2 sends zeros. Each node attaches its rank and the round, and reads those of the other nodes. */
static void
average(program *self)
{
    const size_t rank = self->config.rank;

    while (p2p_node_next(self->node, INFINITY, &self->event) == P2P_OK && self->event.end == P2P_END_NONE) {
        const uint32_t round = self->event.round, own[] = { (uint32_t)rank, round };
        uint32_t got[3];

        for (size_t other = (rank + 1) % NODES; other != rank; other = (other + 1) % NODES) {
            ck_assert_uint_eq(p2p_node_attachment(self->node, other, round - 1, got, sizeof got),
                              round > 0 ? sizeof own : 0);
            ck_assert(round == 0 || (got[0] == other && got[1] == round - 1));
            ck_ok(p2p_node_attach(self->node, other, own, sizeof own));
        }
        ck_assert_double_eq_tol(self->x[DIM - 1], round > 0 ? pow(1e4, round - 1) : 0, 1e-9 * pow(1e4, round));
        for (size_t i = 0; i < DIM; i++)
            self->g[i] = rank < 2 ? (double)(rank + 1) * pow(1e4, round) : 0;
        self->gradients++;
    }
}

static void
open_averages(void)
{
    p2p_method_register(p2p_average_method()); /* An earlier test of this process may have done it. */
    DESCRIBE("method", "average", "topology", "complete", "rounds", "20", "part", "64");
    ck_ok(p2p_simulator_new(&simulator, NODES, 2, 0));
    open_all(open_simulated);
}

START_TEST(means_of_any_size_arrive_with_their_attachments)
{
    size_t rank;

    open_averages();
    while (programs[0].event.end == P2P_END_NONE) {
        ck_ok(p2p_simulator_step(simulator, &rank));
        average(&programs[rank]);
    }
    ck_assert_int_eq(programs[0].event.end, P2P_END_ROUNDS);
    ck_assert_uint_eq(programs[0].gradients, 20);
}
END_TEST

START_TEST(wrong_attachments_are_refused)
{
    static const char bytes[1 << 17];
    size_t rank;

    open_averages();
    ck_fails(p2p_node_attach(programs[0].node, 1, bytes, 1), P2P_EINVAL, "layer 0");
    do
        ck_ok(p2p_simulator_step(simulator, &rank));
    while (p2p_node_next(programs[rank].node, INFINITY, &programs[rank].event) != P2P_OK);
    ck_fails(p2p_node_attach(programs[rank].node, rank, bytes, 1), P2P_EINVAL, "expected a neighbour");
    ck_fails(p2p_node_attach(programs[rank].node, NODES, bytes, 1), P2P_EINVAL, "expected a neighbour");
    ck_fails(p2p_node_attach(programs[rank].node, (rank + 1) % NODES, bytes, sizeof bytes), P2P_EINVAL, "at most");
}
END_TEST

Suite *
simulator_suite(void)
{
    Suite *suite = suite_create("simulator");
    TCase *tc = tcase_create("simulator");

    tcase_add_checked_fixture(tc, NULL, close_all);
    tcase_add_test(tc, a_round_of_a_star_takes_two_latencies);
    tcase_add_test(tc, wrong_calls_are_refused);
    tcase_add_test(tc, means_of_any_size_arrive_with_their_attachments);
    tcase_add_test(tc, wrong_attachments_are_refused);
    suite_add_tcase(suite, tc);
    return suite;
}
