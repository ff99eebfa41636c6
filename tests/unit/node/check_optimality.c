/* Optimality checks between simulated nodes. tests/swarm/bound.sh compares the bounds with the true errors. */
#include "core/judge/numerics/check_schedule.h"
#include "core/node/checks/common/check_message.h"
#include "core/node/protocol/components.h"
#include "swarms.h"

#include <math.h>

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

/*
 * The bound falls at a linear rate, and reaches its goal after 10,000 hops. A check costs 5 hops. The empirical
 * limits allow 2 % of the run for checks and 4 % for overshooting; the schedule needs 1.5 % and 0.5 %.
 */
START_TEST(few_checks_find_the_end)
{
    p2pi_check_history history = { 0 };
    double now = 1;
    int checks = 0;

    for (; now < 10000; checks++) {
        now += p2pi_check_delay(&history, now, 5);
        p2pi_check_record(&history, now, exp(20 - now / 500), 1);
    }
    ck_assert_int_le(5 * checks, 200);
    ck_assert_double_le(now, 10400);
}
END_TEST

/* Watch an iterate whose distance to the solution falls by e in 10 hops. Returns the time of the next early check. */
static double
watch_until_hurry(p2pi_check_history *history, double now, double end)
{
    for (; now < end; now++) {
        const double x[] = { exp(-now / 10), 1 };

        p2pi_check_watch(history, (p2p_view){ x, 2, P2P_F64 }, now, 4);
        if (p2pi_check_try_hurry(history, true))
            break;
    }
    return now;
}

/*
 * The iterate's speed can bring a check forward ("hurry"), but only once between two results. The first comes when it
 * has slowed down for three to five time constants, an empirical range. The bound exp(30 - t / 5) meets its goal
 * after 150 hops, and the second check must come within 10 % of that.
 */
START_TEST(the_speed_shows_the_first_and_the_last_check)
{
    p2pi_check_history history = { 0 };
    double now = watch_until_hurry(&history, 1, 1000);

    ck_assert(now > 30 && now < 50);
    ck_assert(!p2pi_check_try_hurry(&history, true));
    p2pi_check_record(&history, now, exp(30 - now / 5), 1);
    now = watch_until_hurry(&history, now + 1, 1000);
    ck_assert(now >= 150 && now < 165);
}
END_TEST

/*
 * The optimality measure stays just above its goal, as with an error floor. Without a growing margin, every speed
 * estimate would trigger a check. The limit is empirical; there are 11.
 */
START_TEST(a_misleading_speed_causes_few_checks)
{
    p2pi_check_history history = { 0 };
    double now = 0;
    int checks = 0;

    for (; (now = watch_until_hurry(&history, now + 1, 300)) < 300; checks++)
        p2pi_check_record(&history, now, 1.1, 1);
    ck_assert_int_le(checks, 14);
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
    tcase_add_test(tc, few_checks_find_the_end);
    tcase_add_test(tc, the_speed_shows_the_first_and_the_last_check);
    tcase_add_test(tc, a_misleading_speed_causes_few_checks);
    suite_add_tcase(suite, tc);
    return suite;
}
