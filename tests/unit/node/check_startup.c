/*
 * The length of the start-up, and faults during it. Every link has the same latency and nothing else takes time, so
 * the virtual clock counts one-way trips. The simulator has no TCP or CURVE handshake, which add five.
 *
 * On a ring of four, the start-up tree has the root 0, with the children 1 and 3. Node 2 is the child of node 1.
 */
#include "swarms.h"

#include "core/node/protocol/components.h"
#include "post_office.h"

#include <math.h>
#include <p2popt.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

enum { NODES = 4 };
static const double LATENCY = 0.125;

static p2p_swarm *swarm;
static p2pi_sim_run *run;
static outcome out;
static size_t hellos;        /* apart from the first ones, which leave when the run is created */
static double delay_to_leaf; /* additional seconds from node 1 to node 2 */
static double convexity;     /* as the problem declares it; 0: unknown */
static double noise;         /* of each gradient at node 3 */
static size_t agreements;    /* messages of the kinds welcome, agree and agreed */
static double initial_value; /* of each entry at node 3; the other nodes start at 0 */

/* f_i(x) = |x - i|^2 / 2. Its constants are not declared, so the default method measures its step size. */
static p2p_status
gradient(void *rank, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    static unsigned calls;

    (void)idx, (void)count;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, p2p_vec_get(x, k) - (double)(size_t)rank + ((size_t)rank == 3 ? noise * sin(++calls) : 0));
    return P2P_OK;
}

static p2p_status
initial_point(void *rank, p2p_vec x)
{
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(x, k, (size_t)rank == 3 ? initial_value : 0);
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **problem)
{
    const p2p_layer layer = { .name = "x", .rows = SWARM_DIM, .cols = 1 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .strong_convexity = convexity,
                                           .start = initial_point };

    (void)user;
    return p2p_problem_new_custom(problem, &table, (void *)rank, P2P_F64);
}

static int
fate_of(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    (void)user;
    hellos += (size_t)carries(packet, P2PI_HELLO);
    agreements += carries(packet, P2PI_WELCOME) || carries(packet, P2PI_AGREE) || carries(packet, P2PI_AGREED);
    if (from == 1 && to == 2)
        *delay += delay_to_leaf;
    return 1;
}

static void
begin(const char *const *keys)
{
    const p2p_sim_links links = { .size = sizeof links, .latency = LATENCY };
    p2p_node_config config;

    hellos = agreements = 0;
    delay_to_leaf = 0;
    swarm = swarm_of(NODES, keys);
    config = config_of(swarm, &out);
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
    p2pi_sim_set_fate(p2pi_sim_run_network(run), fate_of, NULL);
}

static void
end(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
    convexity = initial_value = noise = 0;
}

static double
now(void)
{
    return p2pi_sim_now(p2pi_sim_run_network(run));
}

static p2pi_machine_state
look(size_t rank)
{
    return p2pi_machine_look(p2pi_sim_run_machine(run, rank));
}

static void
await_rounds(size_t rank)
{
    while (!look(rank).started)
        ck_with_log(&out, p2pi_sim_run_step(run), "node %zu has not begun", rank);
}

static void
pass_seconds(double seconds)
{
    const double until = now() + seconds;

    while (now() < until && p2pi_sim_run_step(run))
        continue;
}

static void
expect_undisturbed_result(void)
{
    while (p2pi_sim_run_step(run))
        continue;
    for (size_t rank = 0; rank < NODES; rank++)
        ck_with_log(&out, out.end[rank] == P2P_END_TOLERANCE && out.failed[rank] == 0, "at node %zu", rank);
    ck_with_log(&out, strstr(out.log, "is absent") == NULL, "%s", "an edge has failed");
}

/*
 * The hellos take one trip, and an agreement twice the depth of the tree. A given step size needs two agreements. On a
 * complete graph, nodes without constants skip the first one.
 */
START_TEST(the_rounds_begin_after_few_trips)
{
    static const struct {
        const char *keys[3];
        double trips;
    } cases[] = {
        { { "topology=ring", "method=acold" }, 1 + 4 },
        { { "topology=ring", "method=cold:step=0.5" }, 1 + 4 + 4 },
        { { "topology=complete", "method=cold:step=0.5" }, 1 + 2 },
        { { "topology=complete", "method=acold" }, 1 },
        { { "topology=complete", "method=tree-lbfgs" }, 1 },
    };

    begin(cases[_i].keys);
    for (size_t rank = 0; rank < NODES; rank++)
        await_rounds(rank);
    ck_assert_double_eq_tol(now() / LATENCY, cases[_i].trips, 0.1);
    ck_assert_uint_eq(hellos, 0);
    ck_assert_int_eq(agreements == 0, cases[_i].trips == 1);
}
END_TEST

/* Only node 3 has another initial point (0), or noisy gradients (1), so all nodes must hold the agreement. */
START_TEST(one_node_that_is_not_fresh_brings_back_the_agreement)
{
    *(_i == 0 ? &initial_value : &noise) = 1;
    begin(KEYS("topology=complete", "rounds=100000"));
    for (size_t rank = 0; rank < NODES; rank++) {
        await_rounds(rank);
        ck_assert_int_eq(p2pi_sim_run_machine(run, rank)->noise.is_found, _i == 1);
    }
    ck_assert_uint_gt(agreements, 0);
}
END_TEST

/* Node 2 gets its last hello long after the first vectors of the others. */
START_TEST(a_fresh_node_keeps_the_vectors_that_precede_its_last_hello)
{
    begin(KEYS("topology=complete", _i ? "method=tree-lbfgs" : "method=acold", "tolerance=1e-8"));
    p2pi_sim_run_kill(run, 1);
    delay_to_leaf = 4 * LATENCY;
    pass_seconds(0.5);
    ck_ok(p2pi_sim_run_revive(run, 1));
    await_rounds(0);
    ck_assert(!look(2).started);
    expect_undisturbed_result();
}
END_TEST

/* Node 3 greets two others and crashes, before node 0 starts. Without an agreement, they would begin without it. */
START_TEST(fresh_nodes_wait_for_one_that_has_gone_again)
{
    begin(KEYS("topology=complete", "method=acold", "connect-timeout=1h"));
    p2pi_sim_run_kill(run, 0);
    for (size_t rank = 1; rank < NODES; rank++) /* so that the first hellos of node 0 find nobody */
        p2pi_sim_run_kill(run, rank);
    pass_seconds(1);
    for (size_t rank = 1; rank < NODES; rank++)
        ck_ok(p2pi_sim_run_revive(run, rank));
    pass_seconds(5);
    p2pi_sim_run_kill(run, 3);
    ck_ok(p2pi_sim_run_revive(run, 0));
    pass_seconds(20);
    ck_assert(!look(0).started && !look(1).started && !look(2).started);
    ck_ok(p2pi_sim_run_revive(run, 3));
    expect_undisturbed_result();
}
END_TEST

static int
lose_first_hellos(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    (void)user, (void)packet, (void)delay;
    return from != 2 || to != 0 || now() > 1;
}

/*
 * Node 2 has all offers, and withdraws its own before node 0 has heard it. Only that node then waits for the first
 * agreement, and the others for the second, which a given step size needs.
 */
START_TEST(a_root_that_has_missed_an_offer_gets_the_reports)
{
    begin(KEYS("topology=complete", "method=sgd:step=0.5", "connect-timeout=1h"));
    p2pi_sim_set_fate(p2pi_sim_run_network(run), lose_first_hellos, NULL);
    p2pi_sim_run_kill(run, 2);
    p2pi_sim_run_kill(run, 0);
    pass_seconds(0.5);
    ck_ok(p2pi_sim_run_revive(run, 2));
    ck_ok(p2pi_sim_run_revive(run, 0));
    pass_seconds(30);
    for (size_t rank = 0; rank < NODES; rank++)
        ck_with_log(&out, look(rank).started, "node %zu has not begun", rank);
}
END_TEST

static int
fail_to_send(p2pi_link *link, size_t neighbour, p2pi_packet *packet)
{
    (void)link, (void)neighbour, (void)packet;
    return 0;
}

/*
 * Node 1 starts late, and its hello reaches node 0 before that node's own connection is up. The welcome must follow
 * at the next tick, after 0.1 s. Then come one trip for it, one for the reply and four for the two agreements.
 */
START_TEST(a_late_connection_costs_no_retransmission)
{
    begin(KEYS("method=tree-lbfgs"));
    p2pi_link *link = p2pi_sim_run_machine(run, 0)->node.link;
    const p2pi_link_vt *working = link->vt;
    p2pi_link_vt unconnected = *working;

    p2pi_sim_run_kill(run, 1);
    pass_seconds(2.5);
    unconnected.send = fail_to_send;
    link->vt = &unconnected;
    ck_ok(p2pi_sim_run_revive(run, 1));
    pass_seconds(1.5 * LATENCY);
    link->vt = working;
    const double connected_at = now();

    await_rounds(1);
    ck_assert_double_le(now() - connected_at, 0.11 + 6 * LATENCY);
}
END_TEST

/* The first vector of node 3 reaches node 2 before anything that its parent sends at the same time. */
START_TEST(the_first_vector_does_not_overtake_the_agreement)
{
    begin(KEYS("topology=ring"));
    delay_to_leaf = LATENCY;
    expect_undisturbed_result();
}
END_TEST

/* Node 2 fails after its report, as if it had no memory for its engine. Node 0 is not its neighbour. */
START_TEST(a_node_that_cannot_begin_ends_the_others_with_its_reason)
{
    begin(KEYS("topology=ring"));
    await_rounds(1);
    p2pi_machine_abandon(p2pi_sim_run_machine(run, 2), p2p_fail(P2P_ENOMEM, "the model is too large"));
    pass_seconds(1);
    for (size_t rank = 0; rank < NODES; rank++) {
        ck_assert_int_eq(look(rank).status, P2P_ENOMEM);
        ck_assert_ptr_nonnull(strstr(look(rank).message, "the model is too large"));
    }
}
END_TEST

/* On a path, node 3 can report before node 0 has started. It then fails, so its report no longer shows anything. */
START_TEST(a_node_that_fails_while_the_swarm_waits_is_awaited)
{
    begin(KEYS("topology=path", "connect-timeout=1h"));
    p2pi_sim_run_kill(run, 0);
    pass_seconds(20);
    p2pi_sim_run_kill(run, 3);
    ck_ok(p2pi_sim_run_revive(run, 0));
    pass_seconds(20);
    ck_assert(!look(0).started);
    ck_ok(p2pi_sim_run_revive(run, 3));
    expect_undisturbed_result();
}
END_TEST

/*
 * Node 2 keeps the first report of node 3, so the agreement finds that the initial points are equal. With a known
 * convexity, the method's own bound ends the run, without a convergence check.
 */
START_TEST(a_restart_with_another_initial_point_gives_one_model)
{
    convexity = 1;
    begin(KEYS("topology=path", "method=tree-lbfgs", "tolerance=1e-8", "connect-timeout=1h"));
    p2pi_sim_run_kill(run, 0);
    pass_seconds(20);
    p2pi_sim_run_kill(run, 3);
    initial_value = 8;
    ck_ok(p2pi_sim_run_revive(run, 3));
    pass_seconds(10);
    ck_ok(p2pi_sim_run_revive(run, 0));
    expect_undisturbed_result();
    ck_assert_double_eq(spread_of(&out, NODES), 0);
    ck_assert_double_eq_tol(out.x[0][0], 1.5, 1e-3);
}
END_TEST

/* Node 1 fails before it passes on the second agreement, so node 2 gives up. All engines exist by then. */
START_TEST(a_node_that_misses_the_second_agreement_fails_alone)
{
    begin(KEYS("topology=ring", "method=cold:step=0.5", "connect-timeout=100s"));
    await_rounds(0);
    p2pi_sim_run_kill(run, 1);
    while (p2pi_sim_run_step(run))
        continue;
    ck_assert_int_ne(look(2).status, P2P_OK);
    ck_with_log(&out, out.end[0] == P2P_END_TOLERANCE && out.end[3] == P2P_END_TOLERANCE, "%s", look(0).message);
}
END_TEST

/* ---- a restart with other data */

enum { SAMPLES = 40 };
static post_office office;
static double scale = 1; /* of the samples of node 2 */

/* Sample j contributes |x - j|^2 / 2. */
static p2p_status
minibatch_gradient(void *rank, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    double mean = idx != NULL ? 0 : (SAMPLES - 1) / 2.0;

    for (size_t j = 0; idx != NULL && j < count; j++)
        mean += (double)idx[j] / (double)count;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, p2p_vec_get(x, k) - mean * ((size_t)rank == 2 ? scale : 1));
    return P2P_OK;
}

static void
run_office_until(uint32_t rank, uint32_t round)
{
    while (office.machine[rank]->node.round < round && !p2pi_machine_look(office.machine[rank]).has_ended) {
        ck_assert_double_lt(office.now, 60);
        if (office.count > 0) {
            message next = office_take(&office, 0);

            office_deliver(&office, &next);
        } else
            office_wait(&office, office_due(&office));
    }
}

static void
open_office(size_t nodes, const char *const *keys)
{
    const p2p_layer layer = { .name = "x", .rows = SWARM_DIM, .cols = 1 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .samples = SAMPLES, .gradient = minibatch_gradient
    };

    scale = 1;
    swarm = swarm_of(nodes, keys);
    ck_ok(office_open(&office, swarm));
    for (size_t rank = 0; rank < nodes; rank++) {
        ck_ok(p2p_problem_new_custom(&office.problems[rank], &table, (void *)rank, P2P_F64));
        ck_ok(office_start(&office, (uint32_t)rank));
    }
    run_office_until(2, 10);
}

/* Start node 2 again with scaled samples, and close the office. Returns the status of that node. */
static p2p_status
return_with(double factor)
{
    scale = factor;
    ck_ok(office_start(&office, 2));
    run_office_until(2, 1);
    const p2p_status st = office.machine[2]->end.status;

    for (uint32_t rank = 0; rank < p2p_swarm_size(swarm); rank++) {
        office_kill(&office, rank);
        p2p_problem_destroy(&office.problems[rank]);
    }
    office_close(&office);
    return st;
}

/* _i is 1 if the samples change by 1 %, which is far less than the minibatches differ. */
START_TEST(a_node_with_minibatches_cannot_return_with_other_data)
{
    open_office(OFFICE_NODES, KEYS("batch=4", "rounds=100000"));
    office_kill(&office, 2);
    ck_assert_int_eq(return_with(_i ? 1.01 : 1), _i ? P2P_EREFUSED : P2P_OK);
}
END_TEST

/* Node 0 restarts while node 2 is away, and then sends it the first of the f + 1 welcomes. */
START_TEST(one_welcome_without_a_mark_admits_no_other_data)
{
    open_office(OFFICE_NODES_MAX, KEYS("max-byzantine=1", "second-order=no", "batch=4", "rounds=100000"));
    office_kill(&office, 2);
    office_kill(&office, 0);
    ck_ok(office_start(&office, 0));
    run_office_until(0, 20);
    ck_assert_int_eq(return_with(1.01), P2P_EREFUSED);
}
END_TEST

/* Node _i holds a false mark of node 2, and returns it in its welcome. The data are unchanged. */
START_TEST(one_false_mark_excludes_no_site)
{
    open_office(OFFICE_NODES_MAX, KEYS("max-byzantine=1", "second-order=no", "batch=4", "rounds=100000"));
    office_kill(&office, 2);
    p2pi_machine *liar = office.machine[_i];
    uint8_t entry[4 + P2PI_MARK_BYTES] = { 2 };
    const p2pi_node_message forged = { .from = p2pi_neighbour_of(&liar->node, 2),
                                       .header.payload = sizeof entry,
                                       .payload = entry };
    p2pi_gradient_mark mark = p2pi_gradient_marks_held(liar->gradient_marks, forged.from);

    ck_assert_uint_ne(mark.point, 0);
    mark.projections[0] += 1e6;
    p2pi_gradient_mark_write(entry + 4, &mark);
    ck_assert_int_eq(p2pi_gradient_marks_take(liar->gradient_marks, &forged), P2PI_NO_CHANGE);
    ck_assert_int_eq(return_with(1), P2P_OK);
}
END_TEST

Suite *
startup_suite(void)
{
    Suite *suite = suite_create("startup");
    TCase *tc = tcase_create("startup");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, NULL, end);
    tcase_add_loop_test(tc, the_rounds_begin_after_few_trips, 0, 5);
    tcase_add_loop_test(tc, one_node_that_is_not_fresh_brings_back_the_agreement, 0, 2);
    tcase_add_loop_test(tc, a_fresh_node_keeps_the_vectors_that_precede_its_last_hello, 0, 2);
    tcase_add_test(tc, fresh_nodes_wait_for_one_that_has_gone_again);
    tcase_add_test(tc, a_root_that_has_missed_an_offer_gets_the_reports);
    tcase_add_test(tc, a_late_connection_costs_no_retransmission);
    tcase_add_test(tc, the_first_vector_does_not_overtake_the_agreement);
    tcase_add_test(tc, a_node_that_cannot_begin_ends_the_others_with_its_reason);
    tcase_add_test(tc, a_node_that_fails_while_the_swarm_waits_is_awaited);
    tcase_add_test(tc, a_restart_with_another_initial_point_gives_one_model);
    tcase_add_loop_test(tc, a_node_with_minibatches_cannot_return_with_other_data, 0, 2);
    tcase_add_test(tc, one_welcome_without_a_mark_admits_no_other_data);
    tcase_add_loop_test(tc, one_false_mark_excludes_no_site, 0, 2);
    tcase_add_test(tc, a_node_that_misses_the_second_agreement_fails_alone);
    suite_add_tcase(suite, tc);
    return suite;
}
