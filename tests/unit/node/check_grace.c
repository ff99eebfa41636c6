/*
 * Checks that wait for absent nodes, the end that carries the model, and the sites that a result includes.
 *
 * A site that fails remains part of the problem for a grace period, by default 300 s. If it returns in time, the
 * outcome is P2P_CONVERGED, and otherwise P2P_PARTIAL. A round takes about 1 s, so rounds and seconds are
 * interchangeable, and the undisturbed ring of six needs about 100. on_report() verifies every claim of convergence
 * against the closed-form optimum.
 */
#include "core/node/protocol/components.h"
#include "core/node/state/health_record.h"
#include "swarms.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static const double tolerance = 1e-10;
/* The current run, from begin() to end(). */
static outcome out;
static p2p_swarm *swarm;
static p2pi_sim_run *run;
static size_t nodes;
static p2p_verdict_record verdicts[SWARM_NODES_MAX]; /* from the latest report of each node */
static double centres[SWARM_NODES_MAX];              /* the data of a node */
static p2p_report_fn *fill_outcome;                  /* the callback of swarms.c, which on_report() extends */

/* f_i(x) = sum_k a_ik / 2 (x_k - c_i)^2 has the condition number 20. */
static double
curvature(size_t rank, size_t k)
{
    return (1 + 0.25 * (double)(rank % 4)) / (k % 2 ? 20 : 1);
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    const size_t rank = (size_t)user;

    (void)samples, (void)count;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, curvature(rank, k) * (p2p_vec_get(x, k) - centres[rank]));
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **problem)
{
    static const p2p_layer layer = { .name = "x", .rows = SWARM_DIM, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .smoothness = curvature(rank, 0),
                                           .strong_convexity = curvature(rank, 1) };

    (void)user;
    return p2p_problem_new_custom(problem, &table, (void *)rank, P2P_F64);
}

/* f - f* of the sites that the report includes, in closed form. */
static double
gap_of(const p2p_report *report)
{
    bool lacks[SWARM_NODES_MAX] = { false };
    double gap = 0;

    for (size_t i = 0; i < report->missing_count; i++)
        lacks[report->missing[i]] = true;
    for (size_t k = 0; k < SWARM_DIM; k++) {
        double weight = 0, moment = 0;

        for (size_t rank = 0; rank < nodes; rank++) {
            weight += lacks[rank] ? 0 : curvature(rank, k);
            moment += lacks[rank] ? 0 : curvature(rank, k) * centres[rank];
        }
        gap += weight / 2 * pow(p2p_vec_get(report->x, k) - moment / weight, 2);
    }
    return gap / (double)(nodes - report->missing_count);
}

static void
on_report(void *user, const p2p_report *report)
{
    fill_outcome(user, report);
    verdicts[report->rank] = p2p_report_record(report);
    if (report->end != P2P_END_TOLERANCE)
        return;
    ck_assert_int_eq(report->verdict->outcome, report->missing_count > 0 ? P2P_PARTIAL : P2P_CONVERGED);
    ck_assert_uint_eq(report->included + report->missing_count, nodes);
    ck_with_log(&out, gap_of(report) <= 1.001 * tolerance, "node %zu: f - f* is %g", report->rank, gap_of(report));
}

typedef struct {
    size_t nodes;
    double loss;               /* fraction of the messages */
    uint32_t checkpoint_every; /* rounds between checkpoints in the working folder; 0: none */
    bool resumes;
} setup;

static void
begin(setup given, const char *const *keys)
{
    const size_t n = given.nodes;
    const p2p_sim_links links = { .size = sizeof links, .latency = 0.03, .compute = 0.97, .loss = given.loss };
    p2p_node_config config;

    nodes = n;
    memset(verdicts, 0, sizeof verdicts);
    for (size_t rank = 0; rank < n; rank++)
        centres[rank] = sin(1.7 * (double)rank);
    swarm = swarm_of(n, keys);
    config = config_of(swarm, &out);
    fill_outcome = config.on_report;
    config.on_report = on_report;
    config.checkpoint = given.checkpoint_every > 0 ? "." : NULL;
    config.checkpoint_every = given.checkpoint_every;
    config.resume = given.resumes ? P2P_RESUME : P2P_RESUME_NEVER;
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
}

static void
begin_ring(void)
{
    begin((setup){ .nodes = 6 }, KEYS("method=acold", "topology=ring", "tolerance=1e-10", "rounds=5000"));
}

static void
end(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
}

static double
now(void)
{
    return p2pi_sim_now(p2pi_sim_run_network(run));
}

static void
run_for(double seconds)
{
    const double until = now() + seconds;

    while (now() < until && p2pi_sim_run_step(run))
        continue;
}

static void
run_node_to_round(size_t rank, uint32_t round)
{
    while (p2pi_machine_look(p2pi_sim_run_machine(run, rank)).round < round)
        ck_assert(p2pi_sim_run_step(run));
}

/* Kills a node, and restarts it after this time. */
static void
crash_for(size_t rank, double seconds)
{
    p2pi_sim_run_kill(run, rank);
    run_for(seconds);
    ck_ok(p2pi_sim_run_revive(run, rank));
}

/* All nodes have converged with all sites included, and return the same bytes. */
static void
expect_one_result(void)
{
    for (size_t rank = 0; rank < nodes; rank++) {
        ck_with_log(&out, verdicts[rank].outcome == P2P_CONVERGED, "node %zu has not converged", rank);
        ck_assert_mem_eq(out.x[rank], out.x[0], sizeof out.x[0]);
    }
}

/* Returns the last round of the ring without faults, so that a test can place a fault just before the end. */
static uint32_t
undisturbed_rounds(void)
{
    begin_ring();
    run_for(INFINITY);
    expect_one_result();
    end();
    return out.round[0];
}

/*
 * The root, node 0, or its child is down for 100 s from round _i, which covers every stage of the first checks. That
 * is within the grace period, so the distant node 4 never sees the graph change, and the result includes all sites.
 */
START_TEST(a_short_absence_concerns_only_the_neighbours)
{
    const size_t absent = (size_t)_i % 2;

    begin_ring();
    run_node_to_round(absent, (uint32_t)_i);
    crash_for(absent, 100);
    run_for(INFINITY);
    expect_one_result();
    ck_assert(isnan(p2pi_sim_run_machine(run, 4)->node.graph.changed_at));
    ck_assert_uint_eq(out.failed[absent], 1u << absent);
    ck_log(&out, "waiting for the return of node ");
}
END_TEST

/*
 * Nodes 2 and 3 crash after half of the round limit, and node 2 returns first. If it reported its edge to node 3 as
 * failed, the tree would change, and the check in progress would be lost. With the default method it fetches no
 * model, and so joins in round 0.
 */
START_TEST(a_late_restart_keeps_its_grace)
{
    begin((setup){ .nodes = 6 }, KEYS("topology=ring", "tolerance=1e-100", "rounds=400"));
    run_node_to_round(2, 210);
    p2pi_sim_run_kill(run, 3);
    crash_for(2, 5);
    run_for(15);
    ck_ok(p2pi_sim_run_revive(run, 3));
    run_node_to_round(0, 260);
    ck_with_log(&out, isnan(p2pi_sim_run_machine(run, 0)->node.graph.changed_at), "%s", "the graph has changed");
}
END_TEST

/* Node 2 crashes for good. The opposite node counts it until the grace period of 300 s has passed. */
START_TEST(a_node_that_stays_away_costs_the_grace)
{
    begin_ring();
    run_node_to_round(2, 20);
    p2pi_sim_run_kill(run, 2);
    run_for(290);
    ck_assert_uint_eq(p2pi_sim_run_machine(run, 5)->node.graph.reached, nodes);
    run_for(30);
    ck_assert_uint_eq(p2pi_sim_run_machine(run, 5)->node.graph.reached, nodes - 1);
    run_for(INFINITY);
    ck_assert_int_eq(verdicts[5].outcome, P2P_PARTIAL);
    ck_assert_ptr_nonnull(strstr(p2p_verdict_describe(&verdicts[5]).s, "includes 5 of 6 sites, and lacks node 2"));
}
END_TEST

/*
 * Node 2 fails for good, and its neighbours restart again and again. Each restart guesses a dual vector for the dead
 * edge. After the grace period, that guess must be discarded, or the five would never reach their optimum.
 */
START_TEST(restarts_do_not_keep_the_dual_vectors_of_a_lost_site)
{
    begin((setup){ .nodes = 6 }, KEYS("method=acold", "topology=complete", "tolerance=1e-10", "rounds=100000"));
    run_node_to_round(2, 20);
    p2pi_sim_run_kill(run, 2);
    run_for(320);
    for (size_t k = 0; now() < 3000 && out.ended == 0; k++) {
        crash_for(3 + k % 3, 3);
        run_for(20);
    }
    ck_assert_int_eq(out.end[0], P2P_END_TOLERANCE);
    ck_assert_uint_eq(verdicts[0].missing, 1);
}
END_TEST

/*
 * Node 2 fails for good, and node 3 restarts every 200 s. If each restart began a new grace period for node 2, the
 * run would never end. It takes about 500 s.
 */
START_TEST(restarts_do_not_renew_the_grace_of_a_lost_site)
{
    begin((setup){ .nodes = 6 }, KEYS("method=acold", "topology=complete", "tolerance=1e-10", "rounds=100000"));
    run_node_to_round(2, 20);
    p2pi_sim_run_kill(run, 2);
    while (now() < 3000 && out.ended == 0) {
        crash_for(3, 3);
        run_for(200);
    }
    ck_assert_double_lt(now(), 3000);
    ck_assert_int_eq(out.end[0], P2P_END_TOLERANCE);
    ck_assert_uint_eq(verdicts[0].missing, 1);
}
END_TEST

/* A final bye says that the node will not return, so the swarm stops counting it within seconds. */
START_TEST(a_node_that_leaves_for_good_costs_no_grace)
{
    begin_ring();
    run_node_to_round(2, 20);
    p2pi_machine_set_finality(p2pi_sim_run_machine(run, 2), P2PI_FINAL);
    p2pi_machine_leave(p2pi_sim_run_machine(run, 2), now());
    run_for(5);
    ck_assert_uint_eq(p2pi_sim_run_machine(run, 5)->node.graph.reached, nodes - 1);
}
END_TEST

/*
 * Node 3 is the deepest leaf. It fails after the last check has its gradient, and returns after the end. It gets the
 * model, but must not claim convergence if its data have changed (case 1). The time limit covers its absence of 100
 * s, but not a wait for the whole grace period.
 */
START_TEST(the_end_carries_the_model)
{
    const uint32_t last = undisturbed_rounds();
    const bool has_other_data = _i;

    begin_ring();
    run_node_to_round(3, last - 4);
    p2pi_sim_run_kill(run, 3);
    run_for(100);
    ck_assert_uint_eq(out.ended, nodes - 1);
    centres[3] += has_other_data;
    ck_ok(p2pi_sim_run_revive(run, 3));
    run_for(INFINITY);
    ck_assert_double_lt(now(), last + 150);
    if (has_other_data)
        ck_assert_int_eq(verdicts[3].outcome, P2P_NOT_CONVERGED);
    else
        expect_one_result();
}
END_TEST

/* A path is divided in one direction: the nodes below `border` hear the others, and are slower, so they end later. */
static int
divide_one_way(void *border, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    const size_t first_fast = (size_t)border;

    (void)packet;
    if (from < first_fast && to < first_fast)
        *delay += 4;
    return from >= first_fast || to < first_fast;
}

static void
run_divided_at(size_t border)
{
    begin((setup){ .nodes = 6 },
          KEYS("method=acold", "topology=path", "tolerance=1e-10", "rounds=5000", "return-timeout=20"));
    run_node_to_round(0, 10);
    p2pi_sim_set_fate(p2pi_sim_run_network(run), divide_one_way, (void *)border);
    run_for(INFINITY);
    for (size_t rank = 0; rank < nodes; rank++)
        ck_with_log(&out, out.end[rank] == P2P_END_TOLERANCE, "node %zu has no result", rank);
}

/*
 * The nodes from rank _i on, three or two of six, converge first, and their END gets through. They are no majority,
 * so each side must finish its own problem and list the other side as missing.
 */
START_TEST(a_minority_does_not_end_the_other_nodes)
{
    const size_t border = (size_t)_i;

    run_divided_at(border);
    for (size_t rank = 0; rank < nodes; rank++)
        ck_assert_uint_eq(verdicts[rank].missing, rank < border ? nodes - border : border);
}
END_TEST

/* The faster side has four of six nodes, so nodes 0 and 1 take its model, although node 0 has never lost an edge. */
START_TEST(the_model_of_a_majority_reaches_all_sites_that_it_lacks)
{
    run_divided_at(2);
    for (size_t rank = 0; rank < nodes; rank++) {
        ck_assert_uint_eq(verdicts[rank].missing, 2);
        ck_assert_mem_eq(out.x[rank], out.x[0], sizeof out.x[0]);
    }
}
END_TEST

/*
 * Node 3 crashes one to three rounds before the end, for 3 s or 100 s. Its neighbours may finish without noticing,
 * but must stay to give it the model. The time limit shows that they do not then sit out the grace period.
 */
START_TEST(a_node_that_fails_in_the_last_rounds_gets_the_model)
{
    const uint32_t last = undisturbed_rounds();

    begin_ring();
    run_node_to_round(3, last - 1 - (uint32_t)_i / 2);
    crash_for(3, _i % 2 ? 100 : 3);
    run_for(INFINITY);
    expect_one_result();
    ck_assert_double_lt(now(), last + 150);
}
END_TEST

/*
 * The last check has the gradient of node _i and waits for node 4. Node _i restarts with other data, so completing
 * that check would certify the wrong optimum, which on_report() would detect.
 */
START_TEST(a_check_starts_again_if_a_node_returns_with_other_data)
{
    const uint32_t last = undisturbed_rounds();

    begin_ring();
    run_node_to_round(4, last - 8);
    p2pi_sim_run_kill(run, 4);
    run_for(30);
    centres[_i]++;
    crash_for((size_t)_i, 10);
    run_for(30);
    ck_ok(p2pi_sim_run_revive(run, 4));
    run_for(INFINITY);
    expect_one_result();
}
END_TEST

/*
 * While the last check waits for node 4, node 2 restarts with other data. Both neighbours restart too and lose the
 * digest that would reveal the change, so the check must be repeated on suspicion.
 */
START_TEST(a_check_starts_again_if_a_node_returns_without_its_data_digest)
{
    const uint32_t last = undisturbed_rounds();

    begin_ring();
    run_node_to_round(4, last - 8);
    p2pi_sim_run_kill(run, 4);
    run_for(5 + 5 * _i);
    for (size_t rank = 1; rank <= 3; rank++)
        p2pi_sim_run_kill(run, rank);
    centres[2]++;
    run_for(3);
    for (size_t rank = 1; rank <= 3; rank++)
        ck_ok(p2pi_sim_run_revive(run, rank));
    run_for(60);
    ck_ok(p2pi_sim_run_revive(run, 4));
    run_for(INFINITY);
    expect_one_result();
}
END_TEST

/*
 * Node 3 returns without a grace just before the end, or with other data after it. Nobody has asked it to stop. It
 * cannot confirm the result, so it must report that it has not converged.
 */
START_TEST(a_node_without_the_model_has_missed_the_tolerance_auto)
{
    const bool has_other_data = _i;
    const char *const *keys =
        KEYS("method=acold", "topology=ring", has_other_data ? "return-timeout=auto" : "return-timeout=0");
    uint32_t last;

    begin((setup){ .nodes = 6 }, keys);
    run_for(INFINITY);
    last = out.round[0];
    end();
    begin((setup){ .nodes = 6 }, keys);
    run_node_to_round(3, last - 5);
    p2pi_sim_run_kill(run, 3);
    run_for(has_other_data ? 100 : 1);
    centres[3] += has_other_data;
    ck_ok(p2pi_sim_run_revive(run, 3));
    run_for(INFINITY);
    ck_assert_int_eq(out.end[3], P2P_END_STOPPED);
    ck_assert_int_eq(verdicts[3].outcome, P2P_NOT_CONVERGED);
}
END_TEST

/*
 * The root has the result of the last check, and loses both neighbours before its last round. It must report that
 * result instead of waiting, and pass it on when they return.
 */
START_TEST(a_node_that_is_alone_at_the_end_reports_its_result)
{
    const uint32_t last = undisturbed_rounds();

    begin_ring();
    run_node_to_round(0, last - 3);
    p2pi_sim_run_kill(run, 1);
    p2pi_sim_run_kill(run, 5);
    run_for(60);
    ck_assert_int_eq(out.end[0], P2P_END_TOLERANCE);
    ck_ok(p2pi_sim_run_revive(run, 1));
    ck_ok(p2pi_sim_run_revive(run, 5));
    run_for(INFINITY);
    expect_one_result();
}
END_TEST

/*
 * The root crashes for 30 s during the last check. That costs 30 rounds, and the limit leaves an empirical 40 more
 * for the election and the rest of the check.
 */
START_TEST(another_root_finishes_the_check_of_a_root_that_restarts)
{
    const uint32_t last = undisturbed_rounds();

    begin_ring();
    run_node_to_round(0, last - 5);
    crash_for(0, 30);
    run_for(INFINITY);
    expect_one_result();
    ck_assert_uint_lt(out.round[0], last + 30 + 40);
}
END_TEST

/*
 * If node 2 failed, its grace period counts towards return-timeout. If it missed start-up, it had no grace period.
 * Either way, the partial result comes only after 900 s.
 */
START_TEST(a_result_without_a_node_waits_for_its_return)
{
    begin((setup){ .nodes = 6 }, KEYS("method=acold", "topology=complete", "tolerance=1e-10", "return-timeout=900",
                                      _i ? "min-nodes=5" : NULL));
    if (!_i)
        run_node_to_round(2, 20);
    p2pi_sim_run_kill(run, 2);
    run_node_to_round(0, 1);
    run_for(890);
    ck_assert_uint_eq(out.ended, 0);
    run_for(200);
    ck_assert_int_eq(verdicts[0].outcome, P2P_PARTIAL);
}
END_TEST

/*
 * In a run without checks, a site is included if it has computed half of the rounds. Node 2 fails after 20 % of them
 * (case 0) or 80 % (case 1), or is away for 30 s at both times (case 2).
 */
START_TEST(a_site_counts_with_half_of_the_rounds)
{
    begin((setup){ .nodes = 6 }, KEYS("method=cold", "topology=ring", "rounds=500", "tolerance=0"));
    run_node_to_round(2, 100);
    if (_i == 2)
        crash_for(2, 30);
    run_node_to_round(0, _i == 0 ? 100 : 400);
    if (_i == 2)
        crash_for(2, 30);
    else
        p2pi_sim_run_kill(run, 2);
    run_for(INFINITY);
    for (size_t rank = 0; rank < nodes; rank++)
        if (rank != 2 || _i == 2) {
            ck_assert_int_eq(out.end[rank], P2P_END_ROUNDS);
            ck_assert_int_eq(verdicts[rank].outcome, _i == 0 ? P2P_PARTIAL : P2P_UNCHECKED);
        }
}
END_TEST

/* The node has completed its rounds, and its result lacks no site (count 0) or only node 2 (count 1). */
static void
expect_missing(size_t rank, uint32_t count)
{
    ck_assert_int_eq(out.end[rank], P2P_END_ROUNDS);
    ck_with_log(&out, verdicts[rank].missing == count, "node %zu lacks %u sites", rank, verdicts[rank].missing);
    ck_assert(count == 0 || verdicts[rank].first_missing[0] == 2);
}

/*
 * Node 2 misses two times 150 or 100 of 500 rounds, and all other nodes restart in between. Only 300 rounds (case 1)
 * are more than half and exclude it, so the first absence must have been remembered.
 */
START_TEST(a_restart_keeps_the_rounds_that_others_have_missed)
{
    const uint32_t missed = _i ? 150 : 100;

    begin((setup){ .nodes = 6 }, KEYS("method=cold", "topology=complete", "rounds=500"));
    run_node_to_round(2, 20);
    p2pi_sim_run_kill(run, 2);
    run_node_to_round(0, 20 + missed);
    ck_ok(p2pi_sim_run_revive(run, 2));
    for (size_t rank = 0; rank < nodes; rank++) {
        run_for(20);
        if (rank != 2)
            crash_for(rank, 3);
    }
    run_node_to_round(2, 500 - missed);
    p2pi_sim_run_kill(run, 2);
    run_node_to_round(0, 450);
    crash_for(5, 3);
    run_for(INFINITY);
    for (size_t rank = 0; rank < nodes; rank++)
        if (rank != 2)
            expect_missing(rank, (uint32_t)_i);
}
END_TEST

/*
 * Node 2 misses 300 of 500 rounds. Then all nodes end at once, and resume. They must still know that it has missed
 * more than half.
 */
START_TEST(a_checkpoint_has_the_rounds_that_sites_have_missed)
{
    enter_folder();
    begin((setup){ .nodes = 6, .checkpoint_every = 400 }, KEYS("method=cold", "topology=ring", "rounds=500"));
    run_node_to_round(2, 20);
    p2pi_sim_run_kill(run, 2);
    run_node_to_round(0, 320);
    ck_ok(p2pi_sim_run_revive(run, 2));
    run_node_to_round(0, 420);
    end();
    begin((setup){ .nodes = 6, .checkpoint_every = 400, .resumes = true },
          KEYS("method=cold", "topology=ring", "rounds=500"));
    run_for(INFINITY);
    ck_log(&out, "resuming from round 400");
    for (size_t rank = 0; rank < nodes; rank++)
        expect_missing(rank, 1);
    leave_folder();
}
END_TEST

/*
 * Nodes 3 to 5 restart in round 400 of 500. The neighbours of node 4 know no round yet when they welcome it, which
 * must not make its first 400 rounds count as missed.
 */
START_TEST(nodes_that_restart_together_keep_their_rounds)
{
    begin((setup){ .nodes = 6 }, KEYS("method=cold", "topology=ring", "rounds=500"));
    run_node_to_round(0, 400);
    for (size_t rank = 3; rank < nodes; rank++)
        p2pi_sim_run_kill(run, rank);
    run_for(20);
    for (size_t rank = 3; rank < nodes; rank++)
        ck_ok(p2pi_sim_run_revive(run, rank));
    run_for(INFINITY);
    for (size_t rank = 0; rank < nodes; rank++)
        expect_missing(rank, 0);
}
END_TEST

/*
 * Node 0 claims that all sites have missed all rounds, or that node 2 has missed none. The restarted nodes 2 and 5
 * must believe the others: node 2 was away for 5 rounds (case 0), or for 300, which excludes it (case 1).
 */
START_TEST(one_neighbour_cannot_falsify_the_counts)
{
    const uint32_t sites = 6, away = _i ? 300 : 5;
    p2pi_round_count *forged;

    begin((setup){ .nodes = sites },
          KEYS("method=byz-ef21", "aggregator=cgc:f=1", "topology=complete", "rounds=500"));
    run_node_to_round(2, 20);
    p2pi_sim_run_kill(run, 2);
    run_node_to_round(0, 20 + away);
    ck_ok(p2pi_sim_run_revive(run, 2));
    run_node_to_round(0, 400);
    forged = &p2pi_sim_run_machine(run, 0)->round_count;
    for (uint32_t rank = 0; rank < sites; rank++)
        forged->missed[rank] = _i ? 0 : 400;
    crash_for(2, 3);
    run_for(20);
    crash_for(5, 3);
    run_for(INFINITY);
    expect_missing(2, (uint32_t)_i);
    expect_missing(5, (uint32_t)_i);
}
END_TEST

/* The hint appears after 3600 s without a neighbour. */
START_TEST(a_node_that_is_alone_for_an_hour_says_that_the_swarm_may_have_ended)
{
    begin((setup){ .nodes = 2 }, KEYS("method=cold", "topology=path", "return-timeout=5000", "rounds=500"));
    run_node_to_round(0, 20);
    p2pi_sim_run_kill(run, 1);
    run_for(3500);
    ck_assert_ptr_null(strstr(out.log, "may have ended"));
    run_for(200);
    ck_log(&out, "so the swarm may have ended: ask another site for the model");
}
END_TEST

/* Node 2 is ten times slower and is skipped, so it computes fewer than half of the rounds and counts as missing. */
START_TEST(all_nodes_name_a_neglected_straggler)
{
    begin((setup){ .nodes = 6 },
          KEYS("method=cold", "topology=ring", "rounds=500", "straggler-timeout=auto", "round-timeout=100"));
    slow_down_node(run, 2, 10);
    run_for(INFINITY);
    for (size_t rank = 0; rank < nodes; rank++) {
        ck_assert_int_eq(verdicts[rank].outcome, P2P_PARTIAL);
        ck_assert(verdicts[rank].missing == 1 && verdicts[rank].first_missing[0] == 2);
    }
}
END_TEST

/*
 * The swarm is stopped during the grace period of node 2. The health record names only that node, even if asked about
 * a rank that does not exist, and each survivor's result lacks one site.
 */
START_TEST(a_stop_names_the_nodes_that_it_has_not_reached)
{
    p2pi_machine *neighbour;

    begin_ring();
    neighbour = p2pi_sim_run_machine(run, 1);
    ck_ok(p2pi_machine_health_record(neighbour));
    run_node_to_round(2, 20);
    p2pi_sim_run_kill(run, 2);
    run_for(30);
    for (size_t rank = 0; rank <= nodes; rank++)
        ck_assert_int_eq(p2pi_health_record_misses(p2pi_machine_health(neighbour), rank), rank == 2);
    p2pi_machine_stop(p2pi_sim_run_machine(run, 5), now());
    run_for(INFINITY);
    ck_log(&out, "the request to stop may not have reached node 2");
    for (size_t rank = 0; rank < nodes; rank++)
        ck_assert_int_eq(verdicts[rank].missing, rank != 2);
}
END_TEST

/*
 * With a step size of 1e-300, the optimality measure is the same at every check. A check shows as a fall in the age,
 * which must happen although the measure has not changed.
 */
START_TEST(each_check_resets_the_age_of_the_last_check)
{
    p2p_health health = { .size = sizeof health };
    p2p_statistics statistics = { .size = sizeof statistics };
    size_t checks = 0;
    double measure_value = NAN;

    begin((setup){ .nodes = 4 }, KEYS("method=nids:step=1e-300", "topology=ring", "tolerance=1e-10", "rounds=1000"));
    ck_ok(p2pi_machine_health_record(p2pi_sim_run_machine(run, 0)));
    for (double age = NAN; now() < 900; age = health.check_age) {
        run_for(1);
        ck_ok(p2pi_health_record_read(p2pi_machine_health(p2pi_sim_run_machine(run, 0)), &health, &statistics, NULL,
                                      0));
        checks += health.check_age < age && statistics.optimality == measure_value;
        measure_value = statistics.optimality;
    }
    ck_assert_uint_gt(checks, 1);
}
END_TEST

static double
draw(p2p_random *random)
{
    double u;

    p2p_random_uniform(random, 1, &u);
    return u;
}

/* The crashes end after 2000 seconds, so that each run has a verdict. */
static bool
may_crash(const p2pi_machine *m)
{
    return m != NULL && m->node.round > 10 && m->end.reason == P2P_END_NONE && now() < 2000;
}

/* A node crashes once in 10 minutes, and returns after 30 s on average. A few stay away for longer than the grace. */
static void
disturb(p2p_random *random, double *back_at)
{
    for (size_t rank = 0; rank < nodes; rank++) {
        const p2pi_machine *m = p2pi_sim_run_machine(run, rank);

        if (m == NULL && now() >= back_at[rank])
            ck_ok(p2pi_sim_run_revive(run, rank));
        else if (may_crash(m) && draw(random) < 1.0 / 600) {
            back_at[rank] = now() - log(1 - draw(random)) * (draw(random) < 0.1 ? 1000 : 30);
            p2pi_sim_run_kill(run, rank);
        }
    }
}

/*
 * _i seeds a swarm of 6 to 10 nodes with random crashes. on_report compares each verdict with the optimum of the
 * sites that it lists.
 */
START_TEST(no_verdict_under_random_faults_is_false)
{
    static const char *const topologies[] = { "topology=ring", "topology=random-regular:degree=4",
                                              "topology=complete" };
    static const char *const methods[] = { "method=acold", "method=cold", "method=nids", "method=gt" };
    p2p_random random = p2p_random_open((uint64_t)_i, 0, 0, P2P_STREAM_CHANNEL);
    double back_at[SWARM_NODES_MAX] = { 0 };
    size_t proven = 0;
    const double loss = draw(&random) < 0.3 ? 0.001 : 0;
    const size_t size = 6 + (size_t)(5 * draw(&random));

    begin((setup){ .nodes = size, .loss = loss },
          KEYS(methods[_i / 3 % 4], topologies[_i % 3], "tolerance=1e-10", "rounds=100000", "connect-timeout=1000",
               _i % 5 ? "return-timeout=auto" : "return-timeout=0"));
    while (now() < 20000 && p2pi_sim_run_step(run)) {
        run_for(1);
        disturb(&random, back_at);
    }
    for (size_t rank = 0; rank < nodes; rank++)
        proven += out.end[rank] == P2P_END_TOLERANCE;
    ck_with_log(&out, proven > 0, "seed %d: no node has a verdict", _i);
}
END_TEST

/* Node 2 is isolated for 100 s. The grace period hides that from the swarm, so the node must record it itself. */
START_TEST(a_node_that_is_cut_off_records_its_absence)
{
    begin_ring();
    run_node_to_round(2, 20);
    p2pi_sim_side(p2pi_sim_run_network(run), 2, 1);
    run_for(100);
    p2pi_sim_side(p2pi_sim_run_network(run), 2, 0);
    run_for(INFINITY);
    expect_one_result();
    ck_assert_uint_eq(out.failed[2], 1u << 2);
}
END_TEST

/* The swarm starts without node 2, so everybody knows of its absence long before a grace period would end. */
START_TEST(a_node_that_has_missed_the_start_costs_no_grace)
{
    begin((setup){ .nodes = 6 }, KEYS("method=acold", "topology=ring", "tolerance=1e-10", "min-nodes=5"));
    p2pi_sim_run_kill(run, 2);
    run_node_to_round(5, 20);
    ck_assert_uint_eq(p2pi_sim_run_machine(run, 5)->node.graph.reached, nodes - 1);
}
END_TEST

/*
 * The dual vector of a failed edge is normally retained ("held") for as many rounds as have passed, here 50. During
 * the grace period it must stay for longer, or node 1 would move to the optimum without node 2, about 0.08 away.
 */
START_TEST(a_hold_lasts_as_long_as_the_grace)
{
    double before;

    begin((setup){ .nodes = 6 }, KEYS("method=acold", "topology=ring", "tolerance=1e-10", "rounds=5000"));
    run_node_to_round(2, 50);
    p2pi_sim_run_kill(run, 2);
    run_for(30);
    before = p2p_vec_get(p2pi_machine_solution(p2pi_sim_run_machine(run, 1)), 0);
    run_for(240);
    ck_assert_double_eq_tol(p2p_vec_get(p2pi_machine_solution(p2pi_sim_run_machine(run, 1)), 0), before, 1e-3);
}
END_TEST

/* Nodes 3 and 4 fail in the last rounds, and return together after the end. */
START_TEST(two_nodes_that_return_after_the_end_get_the_model)
{
    const uint32_t last = undisturbed_rounds();

    begin_ring();
    run_node_to_round(3, last - (uint32_t)_i);
    p2pi_sim_run_kill(run, 3);
    p2pi_sim_run_kill(run, 4);
    run_for(100);
    ck_ok(p2pi_sim_run_revive(run, 3));
    ck_ok(p2pi_sim_run_revive(run, 4));
    run_for(INFINITY);
    expect_one_result();
}
END_TEST

/* Nodes under a launcher (case 1) restart together and each need a checkpoint, so they save one after round 1. */
START_TEST(a_launched_node_saves_its_first_round)
{
    enter_folder();
    begin((setup){ .nodes = 6, .checkpoint_every = 400 },
          KEYS("method=acold", "topology=ring", "tolerance=1e-10", "rounds=5000"));
    swarm->is_launched = _i;
    run_node_to_round(2, 5);
    ck_assert_int_eq(access("node-2.checkpoint", F_OK) == 0, _i);
    leave_folder();
}
END_TEST

/*
 * tree-lbfgs computes its own error bound, here without the dead node 3. The test edits the record of node 0 to say
 * that node 3 has returned. The result must remain partial, because the bound does not cover that site.
 */
START_TEST(a_return_after_the_last_bound_does_not_count)
{
    p2pi_absences *absences;

    begin((setup){ .nodes = 6 }, KEYS("method=tree-lbfgs", "topology=ring", "tolerance=1e-10", "return-timeout=0"));
    run_node_to_round(3, 1);
    p2pi_sim_run_kill(run, 3);
    absences = p2pi_link_state_absences(p2pi_sim_run_machine(run, 0)->link_state);
    while (absences->count == 0)
        ck_assert(p2pi_sim_run_step(run));
    absences->list[0].until = absences->list[0].from + 1;
    run_for(INFINITY);
    ck_assert_int_eq(verdicts[0].outcome, P2P_PARTIAL);
}
END_TEST

Suite *
grace_suite(void)
{
    const char *seeds = getenv("GRACE_SEEDS");
    Suite *suite = suite_create("grace");
    TCase *tc = tcase_create("grace");
    TCase *random = tcase_create("random-faults");

    tcase_add_checked_fixture(tc, NULL, end);
    tcase_add_loop_test(tc, a_short_absence_concerns_only_the_neighbours, 4, 24);
    tcase_add_test(tc, a_late_restart_keeps_its_grace);
    tcase_add_test(tc, a_node_that_stays_away_costs_the_grace);
    tcase_add_test(tc, restarts_do_not_keep_the_dual_vectors_of_a_lost_site);
    tcase_add_test(tc, restarts_do_not_renew_the_grace_of_a_lost_site);
    tcase_add_test(tc, a_node_that_leaves_for_good_costs_no_grace);
    tcase_add_loop_test(tc, the_end_carries_the_model, 0, 2);
    tcase_add_loop_test(tc, a_minority_does_not_end_the_other_nodes, 3, 5);
    tcase_add_test(tc, the_model_of_a_majority_reaches_all_sites_that_it_lacks);
    tcase_add_loop_test(tc, a_check_starts_again_if_a_node_returns_without_its_data_digest, 0, 6);
    tcase_add_loop_test(tc, a_check_starts_again_if_a_node_returns_with_other_data, 0, 4);
    tcase_add_loop_test(tc, a_node_without_the_model_has_missed_the_tolerance_auto, 0, 2);
    tcase_add_test(tc, a_node_that_is_alone_at_the_end_reports_its_result);
    tcase_add_test(tc, another_root_finishes_the_check_of_a_root_that_restarts);
    tcase_add_loop_test(tc, a_result_without_a_node_waits_for_its_return, 0, 2);
    tcase_add_loop_test(tc, a_site_counts_with_half_of_the_rounds, 0, 3);
    tcase_add_loop_test(tc, a_node_that_fails_in_the_last_rounds_gets_the_model, 0, 6);
    tcase_add_loop_test(tc, a_restart_keeps_the_rounds_that_others_have_missed, 0, 2);
    tcase_add_test(tc, a_checkpoint_has_the_rounds_that_sites_have_missed);
    tcase_add_test(tc, nodes_that_restart_together_keep_their_rounds);
    tcase_add_loop_test(tc, one_neighbour_cannot_falsify_the_counts, 0, 2);
    tcase_add_test(tc, a_node_that_is_alone_for_an_hour_says_that_the_swarm_may_have_ended);
    tcase_add_test(tc, all_nodes_name_a_neglected_straggler);
    tcase_add_test(tc, a_stop_names_the_nodes_that_it_has_not_reached);
    tcase_add_test(tc, each_check_resets_the_age_of_the_last_check);
    tcase_add_test(tc, a_node_that_is_cut_off_records_its_absence);
    tcase_add_test(tc, a_node_that_has_missed_the_start_costs_no_grace);
    tcase_add_test(tc, a_hold_lasts_as_long_as_the_grace);
    tcase_add_loop_test(tc, two_nodes_that_return_after_the_end_get_the_model, 1, 6);
    tcase_add_loop_test(tc, a_launched_node_saves_its_first_round, 0, 2);
    tcase_add_test(tc, a_return_after_the_last_bound_does_not_count);
    suite_add_tcase(suite, tc);
    tcase_add_checked_fixture(random, NULL, end);
    tcase_add_loop_test(random, no_verdict_under_random_faults_is_false, 0, seeds != NULL ? atoi(seeds) : 60);
    suite_add_tcase(suite, random);
    return suite;
}
