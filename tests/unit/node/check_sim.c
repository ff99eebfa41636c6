/*
 * Whole swarms on the simulated network: results, determinism, and every kind of fault.
 *
 * Unless a test says otherwise, the nodes form a ring and minimise the quadratics of swarms.h. Losing one node's data
 * moves their optimum by roughly 0.1, so a distance such as 1e-6 shows that exactly the expected nodes have
 * contributed. The numbers of rounds are simply ample for that accuracy.
 */
#include "core/base/option_value.h"
#include "core/method/method_family.h"
#include "core/node/membership/fingerprint.h"
#include "core/node/protocol/events/message_handlers.h"
#include "core/node/protocol/monitoring/recording.h"
#include "core/node/state/health_record.h"
#include "core/wire/header.h"
#include "swarms.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static const p2p_sim_links ideal = { .size = sizeof ideal };
static outcome out; /* the final reports and the log of the latest run */

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

/*
 * All n nodes have ended for this reason in the same round, with all edges up and within `distance` of the optimum.
 */
static void
expect_all(size_t n, p2p_end end, double distance)
{
    ck_assert_uint_eq(out.ended, n);
    for (size_t i = 0; i < n; i++) {
        ck_with_log(&out, out.end[i] == end, "node %zu ended by %d", i, (int)out.end[i]);
        ck_with_log(&out, out.round[i] == out.round[0], "node %zu after %u rounds", i, out.round[i]);
        ck_with_log(&out, out.absent[i] == 0, "node %zu has %zu absent neighbours", i, out.absent[i]);
        ck_with_log(&out, distance_of(&out, i, n, NULL) <= distance, "node %zu is %g from the optimum", i,
                    distance_of(&out, i, n, NULL));
    }
}

/* Exact methods converge despite compression, on several graphs and down to a single node. */
START_TEST(swarms_reach_the_optimum)
{
    static const struct {
        size_t n;
        const char *topology, *method, *compressor;
    } cases[] = {
        { 8, "topology=ring", "method=cold", "compressor=qinf:bits=2" },
        { 8, "topology=ring", "method=nids", "compressor=identity" },
        { 6, "topology=star", "method=cold", "compressor=topk:k=50%" },
        { 5, "topology=path", "method=lead", "compressor=qinf:bits=4" },
        { 7, "topology=complete", "method=dyna-cold", "compressor=binary" },
        { 2, "topology=path", "method=cold", "compressor=identity" },
        { 1, "topology=complete", "method=cold", "compressor=qinf:bits=2" },
        { 1, "topology=complete", "method=nids", "compressor=identity" },
    };
    p2p_swarm *s =
        swarm_of(cases[_i].n, KEYS(cases[_i].topology, cases[_i].method, cases[_i].compressor, "rounds=600"));

    ck_ok(simulate(s, &ideal, &out));
    expect_all(cases[_i].n, P2P_END_ROUNDS, 1e-6);
    ck_assert_uint_eq(out.round[0], 600);
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * Each method that has its own compressor is asked for `identity`. If it has the option `up`, a worker must then send
 * at least one vector of 64-bit entries in each of the 4 rounds. Otherwise the setting must be refused.
 */
START_TEST(identity_compresses_nothing_or_is_refused)
{
    const p2p_component_info *entry;

    for (size_t i = 0; (entry = p2pi_method_entry(i)) != NULL; i++) {
        char method[64];
        p2p_swarm *s;
        p2p_status st;

        if (p2pi_method_table(i)->compressor == NULL ||
            strcmp(p2pi_method_table(i)->compressor, P2P_COMPRESSOR_AUTO) != 0)
            continue;
        snprintf(method, sizeof method, "method=%s", entry->name);
        s = swarm_of(3, KEYS("topology=star", method, "compressor=identity", "rounds=4"));
        st = simulate(s, &ideal, &out);
        if (p2pi_option_find(entry->options, p2pi_span_of("up")) == NULL)
            ck_fails(st, P2P_ENOTSUP, "always uses its own compression");
        else {
            ck_ok(st);
            ck_with_log(&out, out.bits[1] >= 4 * 64 * SWARM_DIM, "%s: %llu bits in 4 rounds", method,
                        (unsigned long long)out.bits[1]);
        }
        p2p_swarm_destroy(&s);
    }
}
END_TEST

/* Catches a kind that is added to kinds.def without an entry in message_handlers.c. */
START_TEST(every_kind_has_rules)
{
    for (int kind = 1; kind < P2PI_KIND_END; kind++) {
        const p2pi_kind_rules *rules = &p2pi_message_kinds[kind];

        ck_assert_msg(rules->phases != 0 && rules->take != NULL, "%s", p2pi_kind_name(kind));
    }
}
END_TEST

/*
 * Node 0 receives heartbeats of the next protocol version from its second neighbour, as many as it tolerates invalid
 * messages. Its health record must give the reason for that neighbour, and leave the other one alone.
 */
START_TEST(another_protocol_is_refused_by_name)
{
    p2p_swarm *s = swarm_of(4, KEYS("topology=ring"));
    p2p_node_config config = config_of(s, &out);
    p2p_neighbour neighbours[2] = { { .size = sizeof *neighbours } };
    p2pi_sim_run *run;
    p2pi_machine *m;
    p2p_health h = { .size = sizeof h };

    ck_ok(p2pi_sim_run_new(&run, &config, &ideal, quadratic_of, NULL));
    m = p2pi_sim_run_machine(run, 0);
    ck_ok(p2pi_machine_health_record(m));
    for (int i = 0; i < P2PI_STRIKES; i++) {
        const p2pi_header beat = { .kind = P2PI_HEARTBEAT, .sender = m->node.near.peers[1], .session = 1 };
        p2pi_packet *packet = m->node.link->vt->packet(m->node.link, P2PI_HEADER_BYTES);
        p2pi_link_client client = p2pi_machine_client(m);

        p2pi_header_write(&beat, packet->bytes);
        packet->bytes[4] = P2PI_PROTOCOL + 1; /* the version field of the header */
        client.arrived(client.user, beat.sender, packet);
    }
    p2pi_recording_health(m);
    p2pi_health_record_read(p2pi_machine_health(m), &h, NULL, neighbours, 2);
    ck_assert_int_eq(neighbours[0].state, P2P_NEIGHBOUR_CONNECTING);
    ck_assert_int_eq(neighbours[1].state, P2P_NEIGHBOUR_REFUSED);
    char expected[64];

    snprintf(expected, sizeof expected, "message of protocol %d: expected %d", P2PI_PROTOCOL + 1, P2PI_PROTOCOL);
    ck_assert_msg(strstr(neighbours[1].reason, expected) != NULL, "%s", neighbours[1].reason);
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * Node 0 has the neighbours 1 and 3. Node 3 computes ten times more slowly and is skipped as a straggler, so by the
 * first check it has completed fewer than half as many exchanges. The age of that check then follows the clock.
 */
START_TEST(the_health_shows_a_slow_neighbour_and_the_last_check)
{
    static const p2p_sim_links links = { .size = sizeof links, .compute = 0.01 };
    p2p_swarm *s = swarm_of(4, KEYS("method=cold", "compressor=qinf:bits=2", "topology=ring",
                                    "straggler-timeout=auto", "tolerance=1e-300", "rounds=100000"));
    p2p_node_config config = config_of(s, &out);
    p2p_neighbour neighbours[2] = { { .size = sizeof *neighbours } };
    p2p_health h = { .size = sizeof h };
    p2p_statistics statistics = { .size = sizeof statistics };
    p2pi_sim_run *run;
    p2pi_machine *m;
    double checked_at;

    ck_ok(p2pi_sim_run_new(&run, &config, &links, quadratic_of, NULL));
    slow_down_node(run, 3, 10);
    m = p2pi_sim_run_machine(run, 0);
    ck_ok(p2pi_machine_health_record(m));
    ck_ok(p2pi_health_record_read(p2pi_machine_health(m), &h, &statistics, neighbours, 2));
    ck_assert(h.reachable == 0 && isnan(h.check_age));
    while (isnan(statistics.optimality) && p2pi_sim_run_step(run))
        ck_ok(p2pi_health_record_read(p2pi_machine_health(m), &h, &statistics, neighbours, 2));
    ck_assert(h.reachable == 4 && h.check_age == 0 && isnan(h.checkpoint_age));
    ck_assert_uint_gt(neighbours[1].exchanges, 0);
    ck_assert_uint_gt(neighbours[0].exchanges, 2 * neighbours[1].exchanges);
    checked_at = m->node.now;
    m->node.now += 5;
    p2pi_recording_health(m);
    ck_ok(p2pi_health_record_read(p2pi_machine_health(m), &h, &statistics, neighbours, 2));
    ck_assert_double_eq_tol(h.check_age, m->node.now - checked_at, 1e-9);
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * The window budget limits how much of a long vector is sent in one hop, so builds that differ in it cannot work
 * together. Node 0 accepts a copy of its own hello, but not once that value is changed.
 */
START_TEST(another_window_budget_is_refused_by_name)
{
    static const char key[] = "window";
    p2p_swarm *s = swarm_of(2, KEYS("topology=complete", "method=dgd:step=1", "problem=consensus:dim=300000"));
    p2p_node_config config = config_of(s, &out);
    p2pi_node_message hello = { .header = { .kind = P2PI_HELLO, .sender = 1, .session = 1 } };
    p2pi_settings theirs;
    p2pi_sim_run *run;
    p2pi_machine *m;
    size_t at = 0;

    ck_ok(p2pi_sim_run_new(&run, &config, &ideal, NULL, NULL));
    m = p2pi_sim_run_machine(run, 0);
    ck_ok(p2pi_fingerprint_take(&theirs, &m->node, m->provider->problem, &m->provider->marks, 1));
    hello.payload = theirs.hello.bytes;
    hello.header.payload = theirs.hello.len;
    ck_ok(p2pi_handshake_check(m->handshake, &hello));
    while (memcmp(theirs.hello.bytes + at, key, strlen(key)) != 0)
        ck_assert_uint_lt(++at, theirs.hello.len);
    theirs.hello.bytes[at + strlen(key) + 2]++; /* the first digit of the value */
    ck_fails(p2pi_handshake_check(m->handshake, &hello), P2P_EREFUSED, key);
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

/* With mu >= 1, f - f* <= 1e-12 implies a distance of at most sqrt(2e-12), well within the limit. */
START_TEST(all_end_together_by_tolerance)
{
    p2p_swarm *s = swarm_of(9, KEYS("topology=ring", "rounds=5000", "tolerance=1e-12"));

    ck_ok(simulate(s, &ideal, &out));
    expect_all(9, P2P_END_TOLERANCE, 1e-4);
    ck_assert_uint_lt(out.round[0], 5000);
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * scaffnew communicates in a random fifth of its rounds, and the nodes must still agree on the last one. The
 * tolerance applies to the mean of the f_i, so their sum may be off by n times as much.
 */
START_TEST(all_end_together_without_vectors_in_some_rounds)
{
    static const struct {
        size_t n;
        const char *topology;
    } cases[] = {
        { 3, "topology=complete" }, { 4, "topology=complete" }, { 5, "topology=complete" }, { 6, "topology=star" }
    };
    const size_t n = cases[_i].n;
    p2p_swarm *s = swarm_of(n, KEYS("method=scaffnew:p=0.2", "compressor=identity", cases[_i].topology,
                                    "rounds=20000", "tolerance=1e-5"));

    ck_ok(simulate(s, &ideal, &out));
    expect_all(n, P2P_END_TOLERANCE, 1);
    for (size_t i = 0; i < n; i++)
        ck_with_log(&out, excess_of(&out, i, n) <= 1e-5 * (double)n, "node %zu: n (f - f*) is %g", i,
                    excess_of(&out, i, n));
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * Latency, bandwidth and the time of computing move the clock, not the results. Each of the 50 rounds needs a
 * gradient and a message; the limit leaves a margin of 10 %.
 */
START_TEST(links_change_the_time_alone)
{
    static const p2p_sim_links links[] = {
        { .latency = 0.01 },
        { .bandwidth = 1e5 },
        { .compute = 0.002 },
        { .latency = 0.02, .bandwidth = 1e4, .compute = 0.001 },
    };
    p2p_swarm *s = swarm_of(8, KEYS("rounds=50")), *t = swarm_of(8, KEYS("rounds=50"));
    outcome first;

    ck_ok(simulate(s, &ideal, &first));
    ck_assert(first.seconds[0] == 0);
    ck_ok(simulate(t, &links[_i], &out));
    ck_assert_mem_eq(first.x, out.x, sizeof out.x);
    ck_assert_mem_eq(first.bits, out.bits, sizeof out.bits);
    ck_assert(out.seconds[0] >= 50 * (links[_i].latency + links[_i].compute) * 0.9);
    ck_assert(out.seconds[0] > 0);
    p2p_swarm_destroy(&t);
    p2p_swarm_destroy(&s);
}
END_TEST

/* Two runs agree in everything, including their logs. Each node reports in rounds 7, 14, ..., 35 and at its end. */
START_TEST(one_description_one_run)
{
    static const p2p_sim_links links = { .latency = 0.003, .bandwidth = 1e6, .compute = 0.0007 };
    p2p_swarm *s = swarm_of(8, KEYS("rounds=40", "seed=9", "report-every=7"));
    outcome first;

    ck_ok(simulate(s, &links, &first));
    ck_ok(simulate(s, &links, &out));
    ck_assert_mem_eq(&first, &out, sizeof out);
    ck_assert_uint_eq(out.reports, 8 * (5 + 1));
    p2p_swarm_destroy(&s);
}
END_TEST

typedef struct {
    size_t reports;
    double worst; /* difference from the value that the node's problem has there */
} value_errors;

static void
compare_value(void *user, const p2p_report *report)
{
    value_errors *errors = user;
    p2p_problem *own;
    double value;

    ck_ok(p2p_problem_new_builtin(&own, "quadratic:dim=6", NULL, P2P_F64, report->rank, 4, 1));
    ck_ok(p2p_problem_value(own, report->x, NULL, 0, &value));
    errors->worst = fmax(errors->worst, isnan(report->statistics->local_objective)
                                            ? INFINITY
                                            : fabs(report->statistics->local_objective - value));
    errors->reports++;
    p2p_problem_destroy(&own);
}

/*
 * A node evaluates its local function only if the application requests the value. Case 0 does and case 1 does not, so
 * that it gets NaN. Each of the 4 nodes reports in rounds 5, 10 and 12.
 */
START_TEST(reports_have_a_value_on_request)
{
    p2p_swarm *s = swarm_of(4, KEYS("problem=quadratic:dim=6", "seed=1", "rounds=12", "report-every=5"));
    value_errors errors = { 0 };
    p2p_node_config config = {
        .size = sizeof config, .swarm = s, .on_report = compare_value, .user = &errors, .report_objective = !_i
    };

    ck_ok(p2p_swarm_simulate(&config, &ideal, NULL, NULL));
    ck_assert_uint_eq(errors.reports, 4 * 3);
    ck_assert(_i ? isinf(errors.worst) : errors.worst == 0);
    p2p_swarm_destroy(&s);
}
END_TEST

/* The default compressor rounds at random, so the iterates depend on the seed. */
START_TEST(seeds_matter)
{
    p2p_swarm *s = swarm_of(8, KEYS("rounds=3", "seed=1")), *t = swarm_of(8, KEYS("rounds=3", "seed=2"));
    outcome first;

    ck_ok(simulate(s, &ideal, &first));
    ck_ok(simulate(t, &ideal, &out));
    ck_assert_mem_ne(first.x, out.x, sizeof out.x);
    p2p_swarm_destroy(&t);
    p2p_swarm_destroy(&s);
}
END_TEST

/* ---- stopping */

typedef struct {
    outcome base; /* first: callbacks fill it */
    volatile int stop;
    uint32_t at;
} stopping;

/* Raises the flag that asks all nodes to stop once node 3 reports round `at`, and records how they end. */
static void
stop_at(void *user, const p2p_report *report)
{
    stopping *s = user;

    if (report->rank == 3 && report->round == s->at)
        s->stop = 1;
    if (report->end != P2P_END_NONE) {
        s->base.ended++;
        s->base.end[report->rank] = report->end;
        s->base.round[report->rank] = report->round;
    }
}

/*
 * A stop is requested in round 10. On a ring of diameter 4, another node can be 4 rounds ahead, and the stop round
 * lies another 4 ahead so that it reaches everybody. The limit adds 2 for the rounds in progress.
 */
START_TEST(a_request_ends_all_after_one_round)
{
    p2p_swarm *s = swarm_of(8, KEYS("rounds=100000"));
    p2p_node_config config = config_of(s, &out);
    stopping st = { .at = 10 };

    config.on_report = stop_at;
    config.on_log = NULL;
    config.report_every = 1;
    config.user = &st;
    ck_ok(p2p_swarm_run(&config, "sim", quadratic_of, &st.stop));
    ck_assert_uint_eq(st.base.ended, 8);
    for (size_t i = 0; i < 8; i++) {
        ck_assert_int_eq(st.base.end[i], P2P_END_STOPPED);
        ck_assert_uint_eq(st.base.round[i], st.base.round[0]);
    }
    ck_assert_uint_ge(st.base.round[0], 10);
    ck_assert_uint_le(st.base.round[0], 10 + 2 * 4 + 2);
    p2p_swarm_destroy(&s);
}
END_TEST

/* The stop round travels with the vectors, which these methods send in only a tenth of their rounds. */
START_TEST(a_request_waits_for_rounds_with_vectors)
{
    static const char *const methods[] = { "method=scaffnew:p=0.1", "method=scafflix:p=0.1",
                                           "method=compressed-scaffnew:p=0.1" };
    const char *compressor = _i < 2 ? "compressor=identity" : "compressor=auto";
    p2p_swarm *s = swarm_of(4, KEYS("rounds=100000", "topology=complete", compressor, methods[_i]));
    p2p_node_config config = config_of(s, &out);
    stopping st = { .at = 10 };

    config.on_report = stop_at;
    config.on_log = NULL;
    config.report_every = 1;
    config.user = &st;
    ck_ok(p2p_swarm_run(&config, "sim", quadratic_of, &st.stop));
    ck_assert_uint_eq(st.base.ended, 4);
    for (size_t i = 0; i < 4; i++) {
        ck_assert_int_eq(st.base.end[i], P2P_END_STOPPED);
        ck_assert_uint_eq(st.base.round[i], st.base.round[0]);
    }
    p2p_swarm_destroy(&s);
}
END_TEST

static void
stop_at_begin(void *user, p2p_log_level level, size_t rank, const char *line)
{
    stopping *s = user;

    (void)level;
    (void)rank;
    s->stop |= strcmp(line, "the rounds begin") == 0;
}

/* The stop is requested as the first node begins its rounds, while distant nodes still wait for the start values. */
START_TEST(a_request_at_the_start_ends_all_after_one_round)
{
    p2p_swarm *s = swarm_of(8, KEYS("rounds=100000"));
    p2p_node_config config = config_of(s, &out);
    stopping st = { .at = UINT32_MAX };

    config.on_report = stop_at;
    config.on_log = stop_at_begin;
    config.user = &st;
    ck_ok(p2p_swarm_run(&config, "sim:latency=0.01", quadratic_of, &st.stop));
    ck_assert_uint_eq(st.base.ended, 8);
    for (size_t i = 0; i < 8; i++) {
        ck_assert_int_eq(st.base.end[i], P2P_END_STOPPED);
        ck_assert_uint_eq(st.base.round[i], st.base.round[0]);
    }
    ck_assert_uint_ge(st.base.round[0], 1);
    p2p_swarm_destroy(&s);
}
END_TEST

/* ---- faults */

static p2pi_sim_run *
start(p2p_swarm *s, const p2p_sim_links *links)
{
    p2p_node_config config = config_of(s, &out);
    p2pi_sim_run *run;

    ck_ok(p2pi_sim_run_new(&run, &config, links, quadratic_of, NULL));
    return run;
}

static void
run_until(p2pi_sim_run *run, size_t rank, uint32_t round)
{
    while (p2pi_machine_look(p2pi_sim_run_machine(run, rank)).round < round)
        ck_with_log(&out, p2pi_sim_run_step(run), "the run ended before round %u", round);
}

static void
run_out(p2pi_sim_run *run)
{
    while (p2pi_sim_run_step(run))
        continue;
}

static const p2p_sim_links usual = { .size = sizeof usual, .latency = 0.001, .compute = 0.0005 };

/*
 * Node 3 crashes for good, which leaves a path. Its neighbours warn (log level 1), and the rest solve their problem.
 */
START_TEST(survivors_go_on_to_their_optimum)
{
    const int present[8] = { 1, 1, 1, 0, 1, 1, 1, 1 };
    p2p_swarm *s = swarm_of(8, KEYS("method=acold", "rounds=3000", "tolerance=1e-14"));
    p2pi_sim_run *run = start(s, &usual);

    run_until(run, 0, 20);
    p2pi_sim_run_kill(run, 3);
    run_out(run);
    ck_ok(p2pi_sim_run_status(run));
    ck_assert_uint_eq(out.ended, 7);
    for (size_t i = 0; i < 8; i++)
        if (present[i]) {
            ck_assert_int_eq(out.end[i], P2P_END_TOLERANCE);
            ck_assert_uint_eq(out.round[i], out.round[0]);
            ck_with_log(&out, distance_of(&out, i, 8, present) < 1e-5, "node %zu: %g", i,
                        distance_of(&out, i, 8, present));
        }
    ck_log(&out, "1 node 2: node 3 is absent from round");
    ck_log(&out, "1 node 4: node 3 is absent from round");
    ck_log(&out, "7 of 8 nodes are reachable, and continue towards the optimum of their own data; failed: 3");
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

/* Crashes of nodes 3 and 6 cut the ring into 7-0-1-2 and 4-5. Each part finds its own optimum and names the rest. */
START_TEST(a_partition_is_logged)
{
    const int left[8] = { 1, 1, 1, 0, 0, 0, 0, 1 }, right[8] = { 0, 0, 0, 0, 1, 1, 0, 0 };
    p2p_swarm *s = swarm_of(8, KEYS("rounds=600"));
    p2pi_sim_run *run = start(s, &usual);

    run_until(run, 0, 20);
    p2pi_sim_run_kill(run, 3);
    run_until(run, 0, 40);
    p2pi_sim_run_kill(run, 6);
    run_out(run);
    ck_ok(p2pi_sim_run_status(run));
    ck_assert_uint_eq(out.ended, 6);
    for (size_t i = 0; i < 8; i++)
        if (left[i] || right[i])
            ck_with_log(&out, distance_of(&out, i, 8, left[i] ? left : right) < 1e-6, "node %zu: %g", i,
                        distance_of(&out, i, 8, left[i] ? left : right));
    ck_log(&out,
           "node 0: 4 of 8 nodes are reachable, and continue towards the optimum of their own data; failed: 3-6");
    ck_log(
        &out,
        "node 4: 2 of 8 nodes are reachable, and continue towards the optimum of their own data; failed: 0-3, 6-7");
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

/* ---- checkpoints of swarms that are not whole */

static char saved[32]; /* the folder for checkpoints */

static void
make_folder(void)
{
    strcpy(saved, "saved.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(saved));
}

static void
clear_folder(void)
{
    static const char *const kinds[] = { "", ".previous", ".partial", ".partial.previous" };
    char path[96];

    for (size_t i = 0; i < 8; i++)
        for (size_t k = 0; k < 4; k++) {
            snprintf(path, sizeof path, "%s/node-%zu.checkpoint%s", saved, i, kinds[k]);
            unlink(path);
        }
    ck_assert_int_eq(rmdir(saved), 0);
}

static p2pi_sim_run *
start_saving(p2p_swarm *s, int resume)
{
    p2p_node_config config = config_of(s, &out);
    p2pi_sim_run *run;

    config.checkpoint = saved;
    config.checkpoint_every = 20;
    config.resume = resume;
    ck_ok(p2pi_sim_run_new(&run, &config, &usual, quadratic_of, NULL));
    return run;
}

static void
finish_saving(p2pi_sim_run *run, p2p_swarm *s)
{
    run_out(run);
    ck_ok(p2pi_sim_run_status(run));
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}

static int
is_saved(const char *name)
{
    char path[96];

    snprintf(path, sizeof path, "%s/%s", saved, name);
    return access(path, F_OK) == 0;
}

/*
 * Checkpoints are written every 20 rounds, and node 3 crashes in round 50, so the last complete set is that of round
 * 40. The others go on to round 300. The swarm must resume from there, and reach the optimum of all nodes.
 */
START_TEST(a_failed_node_rejoins_the_newest_round)
{
    p2p_swarm *s = swarm_of(8, KEYS("rounds=300"));
    p2pi_sim_run *run = start_saving(s, P2P_RESUME_NEVER);

    run_until(run, 3, 50);
    p2pi_sim_run_kill(run, 3);
    finish_saving(run, s);
    ck_log(&out, "exclude the failed nodes; the complete checkpoint of round 40 is kept");
    ck_assert(is_saved("node-0.checkpoint.partial"));
    s = swarm_of(8, KEYS("rounds=2000"));
    finish_saving(start_saving(s, P2P_RESUME), s);
    ck_log(&out, "resuming from round 300");
    ck_log(&out, "covers 40 rounds, so it rejoins the nodes that resume from round 300");
    ck_assert(!is_saved("node-0.checkpoint.partial"));
    expect_all(8, P2P_END_ROUNDS, 1e-6);
}
END_TEST

/*
 * The ring is partitioned from round 50 to its end, so the checkpoints of each half record the other as failed. After
 * resuming from them, the halves must reconnect and reach the common optimum.
 */
START_TEST(halves_resume_as_one_swarm)
{
    static const unsigned char sides[8] = { 0, 0, 0, 0, 1, 1, 1, 1 };
    p2p_swarm *s = swarm_of(8, KEYS("rounds=300"));
    p2pi_sim_run *run = start_saving(s, P2P_RESUME_NEVER);

    run_until(run, 0, 50);
    for (uint32_t i = 0; i < 8; i++)
        p2pi_sim_side(p2pi_sim_run_network(run), i, sides[i]);
    finish_saving(run, s);
    s = swarm_of(8, KEYS("rounds=2000"));
    finish_saving(start_saving(s, P2P_RESUME), s);
    ck_log(&out, "resuming from round 300");
    expect_all(8, P2P_END_ROUNDS, 1e-6);
}
END_TEST

/*
 * Node 0 loses its only neighbour in round 20, and waits 5 s for it. "round 2" matches the first digit of that round.
 */
START_TEST(a_node_alone_waits_and_then_fails)
{
    p2p_swarm *s = swarm_of(2, KEYS("rounds=1000", "topology=path", "connect-timeout=5"));
    p2pi_sim_run *run = start(s, &usual);

    run_until(run, 0, 20);
    p2pi_sim_run_kill(run, 1);
    run_out(run);
    ck_fails(p2pi_sim_run_status(run), P2P_ETIMEDOUT, "node 0: no neighbour is left after round 2");
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "none has rejoined in 5 s: node 1: the connection was lost"));
    ck_assert_int_eq(out.end[0], P2P_END_FAILED);
    ck_log(&out, "waiting for a neighbour for up to 5 s");
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

/* A node is down from round 20 to 60 and has no checkpoint. It rejoins, and the result includes its data. */
START_TEST(a_node_that_is_started_again_joins)
{
    static const char *const topologies[] = { "topology=ring", "topology=complete", "topology=star" };
    static const size_t victims[] = { 3, 0, 7 };
    p2p_swarm *s = swarm_of(8, KEYS("rounds=1500", topologies[_i]));
    p2pi_sim_run *run = start(s, &usual);
    size_t victim = victims[_i];

    run_until(run, 1, 20);
    p2pi_sim_run_kill(run, victim);
    run_until(run, 1, 60);
    ck_ok(p2pi_sim_run_revive(run, victim));
    run_out(run);
    ck_ok(p2pi_sim_run_status(run));
    expect_all(8, P2P_END_ROUNDS, 1e-6);
    ck_log(&out, "joining a swarm that is already running");
    ck_with_log(&out, strstr(out.log, "no neighbour is left after round 0") == NULL,
                "node %zu: a warning about nothing", victim);
    ck_log(&out, "all 8 nodes are reachable again");
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * The neighbours are ahead of the new, slower process, so that an attempt to restore an edge fails. The restarted
 * node 2 must log this as a problem of the link, and not declare its neighbour absent.
 */
START_TEST(a_restarted_node_reports_no_healthy_neighbour)
{
    p2p_swarm *s = swarm_of(8, KEYS("rounds=200", "topology=ring"));
    p2pi_sim_run *run = start(s, &usual);

    run_until(run, 2, 25);
    p2pi_sim_run_kill(run, 2);
    slow_down_node(run, 2, 3);
    ck_ok(p2pi_sim_run_revive(run, 2));
    run_out(run);
    ck_ok(p2pi_sim_run_status(run));
    ck_log(&out, "node 3: node 2 is back from round");
    ck_log(&out, "node 2: the link to node 3 is up from round");
    ck_log(&out, "did not come up");
    ck_with_log(&out, strstr(out.log, "node 2: node ") == NULL, "node %d reports a neighbour", 2);
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

/* A node is frozen for 5 s, which exceeds the timeout of 2 s. It is dropped, and then skips to the others' round. */
START_TEST(a_node_that_was_frozen_catches_up)
{
    static const size_t victims[] = { 0, 3, 7 };
    p2p_swarm *s = swarm_of(8, KEYS("rounds=6000", "round-timeout=2"));
    p2pi_sim_run *run = start(s, &usual);
    size_t victim = victims[_i];

    run_until(run, 1, 20);
    p2pi_sim_freeze(p2pi_sim_run_network(run), (uint32_t)victim, p2pi_sim_now(p2pi_sim_run_network(run)) + 5);
    run_out(run);
    ck_ok(p2pi_sim_run_status(run));
    expect_all(8, P2P_END_ROUNDS, 1e-6);
    ck_log(&out, "are skipped");
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

typedef struct {
    p2p_random random;
    double late, swapped, lost, doubled, spoilt; /* probabilities */
    size_t count;                                /* packets that were swapped, corrupted or lost */
    const p2pi_sim_run *run;
    double free_at[SWARM_NODES_MAX][SWARM_NODES_MAX]; /* arrival of each link's last packet */
} packet_faults;

static double
draw(packet_faults *faults)
{
    double u;

    p2p_random_uniform(&faults->random, 1, &u);
    return u;
}

/*
 * A late packet takes up to 50 ms longer and holds up those behind it, whereas a swapped one can be overtaken. A
 * spoilt one has a wrong byte in its header, which is either a full one that begins with 'P' or a short one of 6
 * bytes.
 */
static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    packet_faults *faults = user;
    double now = p2pi_sim_now(p2pi_sim_run_network(faults->run)), *free_at = &faults->free_at[from][to];

    if (draw(faults) < faults->late)
        *delay = 0.05 * draw(faults);
    if (now + *delay < *free_at)
        *delay = *free_at - now + 1e-9;
    *free_at = now + *delay;
    if (draw(faults) < faults->swapped) {
        *delay += 0.05 * draw(faults);
        faults->count++;
    }
    if (draw(faults) < faults->spoilt) {
        packet->bytes[(size_t)(draw(faults) * (packet->bytes[0] == 'P' ? P2PI_HEADER_BYTES : 6))] ^=
            (uint8_t)(1 + 254 * draw(faults));
        faults->count++;
    }
    if (draw(faults) < faults->lost) {
        faults->count++;
        return 0;
    }
    return draw(faults) < faults->doubled ? 2 : 1;
}

/* Applies the faults from round 1 to 400 of 4000. By the end, all edges must be up and all nodes at the optimum. */
static void
expect_recovery_from(packet_faults *faults, const char *timeout, double distance)
{
    p2p_swarm *s = swarm_of(8, KEYS("rounds=4000", timeout, "topology=torus:rows=2,cols=4"));
    p2pi_sim_run *run = start(s, &usual);

    faults->run = run;
    run_until(run, 0, 1);
    p2pi_sim_set_fate(p2pi_sim_run_network(run), fate, faults);
    run_until(run, 0, 400);
    faults->late = faults->swapped = faults->lost = faults->doubled = faults->spoilt = 0;
    run_out(run);
    ck_ok(p2pi_sim_run_status(run));
    expect_all(8, P2P_END_ROUNDS, distance);
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}

/* The delays are far below the timeout, so no edge may fail. In this and the following tests, _i is the seed. */
START_TEST(late_messages_do_no_harm)
{
    packet_faults faults = { .random = p2p_random_open((uint64_t)_i, 0, 0, P2P_STREAM_CHANNEL), .late = 0.3 };

    expect_recovery_from(&faults, "round-timeout=1", 1e-6);
    ck_assert_ptr_null(strstr(out.log, "absent"));
}
END_TEST

/* A vector that overtakes another looks like a loss, so its edge is dropped and restored. */
START_TEST(swapped_messages_are_made_up_for)
{
    packet_faults faults = { .random = p2p_random_open((uint64_t)_i, 0, 0, P2P_STREAM_CHANNEL), .swapped = 0.002 };

    expect_recovery_from(&faults, "round-timeout=0.5", 1e-6);
    ck_assert_uint_gt(faults.count, 0);
    ck_log(&out, "is back from round");
}
END_TEST

/* Duplicates are recognised by their sequence numbers, so no edge may fail. */
START_TEST(doubled_messages_do_no_harm)
{
    packet_faults faults = { .random = p2p_random_open((uint64_t)_i, 0, 0, P2P_STREAM_CHANNEL), .doubled = 0.3 };

    expect_recovery_from(&faults, "round-timeout=1", 1e-6);
    ck_assert_ptr_null(strstr(out.log, "absent"));
}
END_TEST

/* A lost vector leaves the ends of its edge with different reference vectors, so the edge is dropped and restored. */
START_TEST(lost_messages_are_made_up_for)
{
    packet_faults faults = { .random = p2p_random_open((uint64_t)_i, 0, 0, P2P_STREAM_CHANNEL), .lost = 0.002 };

    expect_recovery_from(&faults, "round-timeout=0.5", 1e-6);
    ck_assert_uint_gt(faults.count, 0);
    ck_log(&out, "is back from round");
}
END_TEST

/* A corrupt header is logged and its message discarded, after which the swarm recovers as from a loss. */
START_TEST(spoilt_messages_are_made_up_for)
{
    packet_faults faults = { .random = p2p_random_open((uint64_t)_i, 0, 0, P2P_STREAM_CHANNEL), .spoilt = 0.001 };

    expect_recovery_from(&faults, "round-timeout=0.5", 1e-6);
    ck_assert_uint_gt(faults.count, 0);
    ck_log(&out, "bad message");
}
END_TEST

/* Start-up needs all nodes. Without node 5, the others time out, name it, and report no iterate. */
START_TEST(a_node_lost_before_the_first_round_ends_it)
{
    p2p_swarm *s = swarm_of(8, KEYS("rounds=100", "connect-timeout=4"));
    p2pi_sim_run *run = start(s, &usual);

    p2pi_sim_run_kill(run, 5);
    run_out(run);
    ck_fails(p2pi_sim_run_status(run), P2P_ETIMEDOUT, "node ");
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "node 5"));
    ck_assert_uint_eq(out.reports, 0);
    for (size_t i = 0; i < 8; i++)
        if (i != 5)
            ck_assert_int_eq(p2pi_machine_look(p2pi_sim_run_machine(run, i)).end, P2P_END_FAILED);
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

/* The step size is hundreds of times the stability limit 2 / L, where L = 1.75. */
START_TEST(divergence_ends_all)
{
    p2p_swarm *s = swarm_of(8, KEYS("rounds=100000", "method=cold:step=1e3"));

    ck_fails(simulate(s, &ideal, &out), P2P_EDIVERGED, "");
    ck_assert_uint_eq(out.ended, 8);
    for (size_t i = 0; i < 8; i++)
        ck_assert_int_eq(out.end[i], P2P_END_FAILED);
    p2p_swarm_destroy(&s);
}
END_TEST

static p2p_status
failing_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    size_t *calls = user;

    (void)idx;
    (void)count;
    if (++*calls > 30)
        return p2p_fail(P2P_EUSER, "the sensor is gone");
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(g, i, p2p_vec_get(x, i));
    return P2P_OK;
}

static p2p_status
failing_of(void *user, size_t rank, p2p_problem **out_problem)
{
    static size_t calls;
    static const p2p_layer layer = { .name = "x", .rows = SWARM_DIM, .cols = 1, .offset = 0, .flags = 0 };
    p2p_problem_definition table = { .size = sizeof table,
                                     .layers = &layer,
                                     .layer_count = 1,
                                     .gradient = failing_gradient,
                                     .smoothness = 1,
                                     .strong_convexity = 1 };

    calls = 0;
    if (rank != 2)
        return quadratic_of(user, rank, out_problem);
    return p2p_problem_new_custom(out_problem, &table, &calls, P2P_F64);
}

/* The 31st gradient of node 2 returns an error. The run reports it, while the other five reach their own optimum. */
START_TEST(a_failing_callback_ends_its_node_alone)
{
    const int present[6] = { 1, 1, 0, 1, 1, 1 };
    p2p_swarm *s = swarm_of(6, KEYS("rounds=600"));
    p2p_node_config config = config_of(s, &out);

    ck_fails(p2p_swarm_simulate(&config, &usual, failing_of, NULL), P2P_EUSER, "the sensor is gone");
    ck_assert_uint_eq(out.ended, 6);
    for (size_t i = 0; i < 6; i++) {
        ck_assert_int_eq(out.end[i], present[i] ? P2P_END_ROUNDS : P2P_END_FAILED);
        if (present[i])
            ck_assert_msg(distance_of(&out, i, 6, present) < 1e-6, "node %zu: %g", i,
                          distance_of(&out, i, 6, present));
    }
    ck_log(&out, "node 2 is gone from round");
    ck_log(&out, "the sensor is gone");
    p2p_swarm_destroy(&s);
}
END_TEST

/* Invalid transports for a swarm within one process. */
START_TEST(settings_that_cannot_run_are_refused)
{
    static const struct {
        const char *transport, *message;
        p2p_status status;
    } bad[] = {
        { "tcp", "connects separate processes; within one process, use sim or inproc", P2P_ENOTSUP },
        { "smi", "transport \"smi\": unknown; expected one of: tcp, ipc, inproc, sim", P2P_EPARSE },
        { "sim:latency=-1", "latency=-1: expected a time", P2P_EINVAL },
        { "sim:delay=1", "unknown option \"delay\"; allowed: latency, bandwidth, compute", P2P_EPARSE },
        { "inproc:x=1", "unknown option \"x\"; it has none", P2P_EPARSE },
    };
    p2p_swarm *s = swarm_of(4, NULL);
    p2p_node_config config = config_of(s, &out);

    ck_fails(p2p_swarm_run(&config, bad[_i].transport, quadratic_of, NULL), bad[_i].status, bad[_i].message);
    p2p_swarm_destroy(&s);
}
END_TEST

/* A run without faults gives the same bytes on real threads as on the virtual clock. */
START_TEST(threads_do_what_the_simulator_does)
{
    static const char *const keys[] = { "rounds=120", "tolerance=1e-9" };
    p2p_swarm *s = swarm_of(8, KEYS(keys[0], keys[1]));
    p2p_node_config config;
    static outcome threads;

    ck_ok(simulate(s, &ideal, &out));
    config = config_of(s, &threads);
    ck_ok(p2p_swarm_run(&config, "inproc", quadratic_of, NULL));
    ck_assert_uint_eq(threads.ended, 8);
    ck_assert_mem_eq(threads.x, out.x, sizeof out.x);
    ck_assert_mem_eq(threads.round, out.round, sizeof out.round);
    ck_assert_mem_eq(threads.bits, out.bits, sizeof out.bits);
    p2p_swarm_destroy(&s);
}
END_TEST

Suite *
sim_suite(void)
{
    Suite *suite = suite_create("sim");
    TCase *runs = tcase_create("runs"), *faults = tcase_create("faults"), *saving = tcase_create("saving");

    tcase_set_timeout(runs, 60);
    tcase_add_loop_test(runs, swarms_reach_the_optimum, 0, 8);
    tcase_add_test(runs, identity_compresses_nothing_or_is_refused);
    tcase_add_test(runs, every_kind_has_rules);
    tcase_add_test(runs, another_protocol_is_refused_by_name);
    tcase_add_test(runs, the_health_shows_a_slow_neighbour_and_the_last_check);
    tcase_add_test(runs, another_window_budget_is_refused_by_name);
    tcase_add_test(runs, all_end_together_by_tolerance);
    tcase_add_loop_test(runs, all_end_together_without_vectors_in_some_rounds, 0, 4);
    tcase_add_loop_test(runs, links_change_the_time_alone, 0, 4);
    tcase_add_test(runs, one_description_one_run);
    tcase_add_loop_test(runs, reports_have_a_value_on_request, 0, 2);
    tcase_add_test(runs, seeds_matter);
    tcase_add_test(runs, a_request_ends_all_after_one_round);
    tcase_add_loop_test(runs, a_request_waits_for_rounds_with_vectors, 0, 3);
    tcase_add_test(runs, a_request_at_the_start_ends_all_after_one_round);
    tcase_add_loop_test(runs, settings_that_cannot_run_are_refused, 0, 5);
    tcase_add_test(runs, threads_do_what_the_simulator_does);
    suite_add_tcase(suite, runs);
    tcase_set_timeout(faults, 60);
    tcase_add_test(faults, survivors_go_on_to_their_optimum);
    tcase_add_test(faults, a_partition_is_logged);
    tcase_add_test(faults, a_node_alone_waits_and_then_fails);
    tcase_add_loop_test(faults, a_node_that_is_started_again_joins, 0, 3);
    tcase_add_test(faults, a_restarted_node_reports_no_healthy_neighbour);
    tcase_add_loop_test(faults, a_node_that_was_frozen_catches_up, 0, 3);
    tcase_add_loop_test(faults, late_messages_do_no_harm, 0, 3);
    tcase_add_loop_test(faults, swapped_messages_are_made_up_for, 0, 3);
    tcase_add_loop_test(faults, doubled_messages_do_no_harm, 0, 3);
    tcase_add_loop_test(faults, lost_messages_are_made_up_for, 0, 3);
    tcase_add_loop_test(faults, spoilt_messages_are_made_up_for, 0, 3);
    tcase_add_test(faults, a_node_lost_before_the_first_round_ends_it);
    tcase_add_test(faults, divergence_ends_all);
    tcase_add_test(faults, a_failing_callback_ends_its_node_alone);
    suite_add_tcase(suite, faults);
    tcase_set_timeout(saving, 60);
    tcase_add_checked_fixture(saving, make_folder, clear_folder);
    tcase_add_test(saving, a_failed_node_rejoins_the_newest_round);
    tcase_add_test(saving, halves_resume_as_one_swarm);
    suite_add_tcase(suite, saving);
    return suite;
}
