/* Optimality checks between simulated nodes. tests/swarm/bound.sh compares the bounds with the true errors. */
#include "core/node/checks/common/check_message.h"
#include "core/node/protocol/components.h"
#include "swarms.h"

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static const p2p_sim_links links = { .size = sizeof links, .latency = 0.001 };
static outcome out;

/*
 * The present nodes return the same point. With mu >= 1, the tolerance 1e-11 implies a distance below sqrt(2e-11) <
 * 1e-5.
 */
static void
expect_one_solution(size_t n, const int *present)
{
    for (size_t i = 0; i < n; i++)
        if (present == NULL || present[i]) {
            ck_with_log(&out, out.end[i] == P2P_END_TOLERANCE, "node %zu ended by %d", i, (int)out.end[i]);
            ck_assert_uint_eq(out.round[i], out.round[n - 1]);
            ck_assert_mem_eq(out.x[i], out.x[n - 1], sizeof out.x[i]);
            ck_assert_double_le(distance_of(&out, i, n, present), 1e-5);
        }
}

START_TEST(all_nodes_return_the_checked_mean)
{
    static const struct {
        size_t n;
        const char *topology, *method;
    } cases[] = {
        { 1, "topology=complete", "method=nids" }, { 2, "topology=path", "method=gt" },
        { 9, "topology=path", "method=nids" },     { 6, "topology=star", "method=nesterov" },
        { 5, "topology=complete", "method=gd" },   { 8, "topology=exponential", "method=opapc" },
    };
    p2p_swarm *s = swarm_of(cases[_i].n, KEYS(cases[_i].topology, cases[_i].method, "compressor=identity",
                                              "rounds=3000", "tolerance=1e-11"));

    ck_ok(simulate(s, &links, &out));
    expect_one_solution(cases[_i].n, NULL);
    p2p_swarm_destroy(&s);
}
END_TEST

/* The iterates of dgd stop moving at a distance from the optimum. */
START_TEST(a_fixed_point_is_no_evidence)
{
    p2p_swarm *s = swarm_of(6, KEYS("method=dgd", "compressor=identity", "rounds=500", "tolerance=1e-11"));

    ck_ok(simulate(s, &links, &out));
    ck_assert_int_eq(out.end[0], P2P_END_ROUNDS);
    p2p_swarm_destroy(&s);
}
END_TEST

/* The failures fall into all four waves of the first check. Node 0 is its leader. */
START_TEST(a_check_survives_a_failure)
{
    int present[6] = { 1, 1, 1, 1, 1, 1 };
    p2p_swarm *s = swarm_of(6, KEYS("method=acold", "rounds=3000", "tolerance=1e-11"));
    p2p_node_config config = config_of(s, &out);
    p2pi_sim_run *run;

    ck_ok(p2pi_sim_run_new(&run, &config, &links, quadratic_of, NULL));
    while (p2pi_machine_look(p2pi_sim_run_machine(run, 0)).round < (uint32_t)_i)
        ck_assert(p2pi_sim_run_step(run));
    present[_i % 2] = 0;
    p2pi_sim_run_kill(run, (size_t)_i % 2);
    while (p2pi_sim_run_step(run))
        continue;
    expect_one_solution(6, present);
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

START_TEST(a_robust_swarm_logs_that_it_cannot_check)
{
    p2p_swarm *s = swarm_of(5, KEYS("topology=complete", "method=dgd", "compressor=identity",
                                    "aggregator=trimmed-mean:f=1", "rounds=50", "tolerance=1e9"));

    ck_ok(simulate(s, &links, &out));
    ck_assert_int_eq(out.end[0], P2P_END_ROUNDS);
    ck_log(&out, "cannot check the tolerance and will run all rounds: the aggregator expects Byzantine nodes");
    p2p_swarm_destroy(&s);
}
END_TEST

/* Payloads of several lengths, filled with zeros or with ones. */
START_TEST(invalid_messages_are_refused)
{
    static const size_t lengths[] = { 0, 119, 120, 121, 120 + 8 * SWARM_DIM, 4000 };
    p2p_swarm *s = swarm_of(3, KEYS("tolerance=1e-11"));
    p2p_node_config config = config_of(s, &out);
    p2pi_node_message message = { .header.payload = lengths[_i / 2] };
    p2pi_sim_run *run;
    p2pi_machine *m;

    ck_ok(p2pi_sim_run_new(&run, &config, &links, quadratic_of, NULL));
    for (m = p2pi_sim_run_machine(run, 0); m->periodic_checks == NULL;)
        ck_assert(p2pi_sim_run_step(run));
    message.packet = m->node.link->vt->packet(m->node.link, P2PI_HEADER_BYTES + message.header.payload);
    memset(message.packet->bytes, _i % 2 ? 0xff : 0, message.packet->len);
    ck_assert_int_eq(p2pi_checker_take(m->periodic_checks, &message), P2PI_INVALID);
    p2pi_packet_release(&m->node, &message.packet);
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

Suite *
optimality_suite(void)
{
    Suite *suite = suite_create("optimality");
    TCase *tc = tcase_create("optimality");

    tcase_add_loop_test(tc, all_nodes_return_the_checked_mean, 0, 6);
    tcase_add_test(tc, a_fixed_point_is_no_evidence);
    tcase_add_loop_test(tc, a_check_survives_a_failure, 2, 18);
    tcase_add_test(tc, a_robust_swarm_logs_that_it_cannot_check);
    tcase_add_loop_test(tc, invalid_messages_are_refused, 0, 12);
    suite_add_tcase(suite, tc);
    return suite;
}
