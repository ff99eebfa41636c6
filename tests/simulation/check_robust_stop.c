/*
 * Robust runs on tabular data that survive an attacker and a restart, and are then stopped. The nodes can certify their
 * model only if all stop requests arrive within a second, which real processes on a busy machine cannot guarantee.
 */
#include "cluster.h"
#include "core/sim/sim_run.h"
#include "runner.h"

#include <math.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/internal/swarm_details.h>
#include <stdio.h>
#include <stdlib.h>

enum { RESTARTED = 1, ATTACKER = 4 }; /* neighbours on both graphs */
enum { SECONDS_MAX = 600 };
static const double request_span = 0.9; /* seconds from the first stop request to the last */

static cluster sites;
static p2p_swarm *swarms[CLUSTER_CAPACITY];
static p2p_identity keys[CLUSTER_CAPACITY];
static p2p_node_details attack;
static struct {
    uint32_t round;
    size_t absent;
    double value, accuracy;
} latest[CLUSTER_CAPACITY];

static void
on_report(void *user, const p2p_report *report)
{
    (void)user;
    latest[report->rank].round = report->round;
    latest[report->rank].absent = report->absent;
    latest[report->rank].value = report->statistics->local_objective;
    latest[report->rank].accuracy = report->statistics->accuracy;
}

static void
open_sites(size_t count, const char *const *settings)
{
    ck_ok(cluster_open(&sites, count, 0));
    for (size_t rank = 0; rank < count; rank++)
        ck_ok(p2p_identity_new(&keys[rank]));
    for (size_t rank = 0; rank < count; rank++) {
        ck_ok(cluster_describe(&swarms[rank], 0, settings));
        ck_ok(p2p_swarm_set(swarms[rank], "max-byzantine", "1"));
        ck_ok(p2p_swarm_set(swarms[rank], "rounds", "4000000000"));
        ck_ok(p2p_swarm_set(swarms[rank], "report-every", "10"));
        ck_ok(p2p_swarm_set(swarms[rank], "round-timeout", "10"));
        ck_ok(p2p_swarm_set(swarms[rank], "security", "curve"));
        for (size_t i = 0; i < count; i++)
            ck_ok(p2p_swarm_add_key_pair(swarms[rank], NULL, &keys[i]));
    }
}

static void
close_sites(void)
{
    cluster_close(&sites);
    for (size_t rank = 0; rank < sites.count; rank++)
        p2p_swarm_destroy(&swarms[rank]);
}

static void
start(size_t rank)
{
    const p2p_node_config config = { .size = sizeof config,
                                     .swarm = swarms[rank],
                                     .rank = rank,
                                     .identity = &keys[rank],
                                     .report_objective = 1,
                                     .on_report = on_report,
                                     .on_log = cluster_on_log,
                                     .user = &sites };

    latest[rank].round = 0;
    ck_ok(p2pi_simulator_node(sites.simulator, &sites.node[rank], &config, rank == ATTACKER ? &attack : NULL));
}

static void
step(void)
{
    size_t rank;

    if (p2p_simulator_step(sites.simulator, &rank) != P2P_OK || cluster_now(&sites) > SECONDS_MAX)
        ck_abort_msg("the run is stuck in round %u after %g s", latest[0].round, cluster_now(&sites));
}

/* The restarted node has no checkpoint, so it learns the model from neighbours that include the attacker. */
static void
run_with_restart(const char *byzantine, uint32_t rounds_before, uint32_t rounds_after)
{
    attack.byzantine = byzantine;
    for (size_t rank = 0; rank < sites.count; rank++)
        start(rank);
    while (latest[RESTARTED].round < rounds_before)
        step();
    cluster_kill(&sites, RESTARTED);
    while (latest[0].absent == 0)
        step();
    start(RESTARTED);
    for (const uint32_t until = latest[0].round + rounds_after; latest[RESTARTED].round < until;)
        step();
    ck_assert_uint_eq(latest[RESTARTED].absent, 0);
}

static void
stop_in_turn(void)
{
    for (size_t rank = 0; rank < sites.count; rank++) {
        p2p_node_stop(sites.node[rank]);
        cluster_wake(&sites, rank, cluster_now(&sites));
        ck_ok(cluster_run_for(&sites, NULL, NULL, request_span / (double)(sites.count - 1)));
    }
    ck_ok(cluster_run_for(&sites, NULL, NULL, SECONDS_MAX));
}

static void
expect_one_certified_model(void)
{
    const p2p_view first = p2p_node_solution(sites.node[0]);

    for (size_t rank = 0; rank < sites.count; rank++) {
        p2p_verdict verdict = { .size = sizeof verdict };

        if (rank == ATTACKER)
            continue;
        ck_assert_int_eq(p2p_node_end(sites.node[rank]), P2P_END_STOPPED);
        ck_ok(p2p_node_verdict(sites.node[rank], &verdict));
        ck_assert_msg(verdict.outcome == P2P_APPROXIMATE, "node %zu: %s", rank, verdict.message);
        ck_assert_mem_eq(p2p_node_solution(sites.node[rank]).data, first.data, first.dim * sizeof(double));
    }
}

/* The run is stopped before its learning rate decays, so the noise in the model needs a loose tolerance. */
START_TEST(robust_sgd_is_certified_after_a_restart_and_a_stop)
{
    open_sites(5, (const char *const[]){ "data", "sample:breast-cancer", "shard", "shuffled", "problem",
                                         "logistic:lambda=0.01", "batch", "16", "tolerance", "1", NULL });
    run_with_restart("step-rule", 100, 500);
    stop_in_turn();
    expect_one_certified_model();
    for (size_t rank = 0; rank < ATTACKER; rank++)
        ck_assert_double_gt(latest[rank].accuracy, 0.9);
}
END_TEST

/* The noise in the labels has an RMSE of 0.29. */
static void
give_raw_table(size_t rank)
{
    char data[64];

    snprintf(data, sizeof data, "csv:label=y,scale=none:%zu.csv", rank);
    FILE *file = fopen(strrchr(data, ':') + 1, "w");

    ck_assert_ptr_nonnull(file);
    fputs("pressure,flow,y\n", file);
    for (int row = 0; row < 100; row++) {
        const double pressure = 1000 + 30 * drand48(), flow = drand48() / 100;

        fprintf(file, "%g,%g,%g\n", pressure, flow, pressure / 5 + 700 * flow + drand48());
    }
    ck_assert_int_eq(fclose(file), 0);
    ck_ok(p2p_swarm_set(swarms[rank], "data", data));
}

/* f is half the mean squared error, so a good fit has the RMSE of the uniform label noise, sqrt(1/12) = 0.29. */
START_TEST(raw_tables_on_a_torus_are_certified_after_a_restart_and_a_stop)
{
    open_sites(9, (const char *const[]){ "topology", "torus", "shard", "own", "problem", "least-squares", "tolerance",
                                         "0.25", NULL });
    srand48(1);
    for (size_t rank = 0; rank < sites.count; rank++)
        give_raw_table(rank);
    run_with_restart("sign-flip", 50, 50);
    stop_in_turn();
    expect_one_certified_model();
    ck_assert_double_eq_tol(sqrt(2 * latest[RESTARTED].value), 0.29, 0.04);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("robust_stop");
    TCase *tc = tcase_create("stops");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, NULL, close_sites);
    tcase_add_test(tc, robust_sgd_is_certified_after_a_restart_and_a_stop);
    tcase_add_test(tc, raw_tables_on_a_torus_are_certified_after_a_restart_and_a_stop);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
