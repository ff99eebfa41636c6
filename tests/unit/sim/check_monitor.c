/*
 * The monitor combines the nodes' reports into statistics for each round and a final result. Reports may arrive in
 * any order, and nodes may finish or fail. The consensus distance is the Frobenius norm of the iterates minus their
 * mean.
 */
#include "runner.h"

#include <math.h>
#include <p2popt/internal/monitor.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/internal/objective_details.h>

enum { NODES = 3, DIM = 2 };

static p2p_monitor *m;
static p2p_round_metrics seen[8];
static size_t count;

static void
on_round(void *user, const p2p_round_metrics *f)
{
    (void)user;
    ck_assert_uint_lt(count, 8);
    seen[count++] = *f;
}

static void
open_monitor(void)
{
    p2p_monitor_config config = { .size = sizeof config, .nodes = NODES, .dim = DIM, .on_round = on_round };

    count = 0;
    ck_ok(p2p_monitor_new(&m, &config));
}

static void
close_monitor(void)
{
    p2p_monitor_destroy(&m);
    ck_assert_ptr_null(m);
}

/*
 * Reports the iterate (a, b). The three nodes have sent 10, 20 and 30 bits, of which the monitor takes the mean, and
 * have run for 0, 1 and 2 seconds, of which it takes the maximum.
 */
static void
report(size_t rank, uint32_t round, double a, double b, p2p_end end)
{
    double x[DIM] = { a, b };
    const p2p_statistics statistics = { .bits_sent = 10 * (rank + 1), .optimality = NAN, .seconds = (double)rank };
    p2p_report r = { .size = sizeof r,
                     .rank = rank,
                     .round = round,
                     .x = { x, DIM, P2P_F64 },
                     .statistics = &statistics,
                     .end = end };

    ck_ok(p2p_monitor_report(m, &r, NULL));
}

static void
lose(size_t rank)
{
    ck_ok(p2p_monitor_report(m, &(p2p_report){ .size = sizeof(p2p_report), .rank = rank, .end = P2P_END_FAILED },
                             NULL));
}

static p2p_end
end_of_run(void)
{
    p2p_end end;

    p2p_monitor_result(m, NULL, &end);
    return end;
}

START_TEST(a_round_is_measured_when_the_last_node_has_reported_it)
{
    report(0, 1, 1, 0, P2P_END_NONE);
    report(2, 1, 4, 3, P2P_END_NONE);
    ck_assert_uint_eq(count, 0);
    report(1, 1, 1, 0, P2P_END_NONE);
    ck_assert_uint_eq(count, 1);
    ck_assert_uint_eq(seen[0].round, 1);
    ck_assert_uint_eq(seen[0].nodes, NODES);
    /* The mean is (2, 1): the distances are sqrt(2), sqrt(2), sqrt(8). */
    ck_assert_double_eq_tol(seen[0].consensus_distance, sqrt(12), 1e-14);
    ck_assert_double_eq(seen[0].bits, 20);
    ck_assert_double_eq(seen[0].seconds, 2);
    ck_assert(isnan(seen[0].value));
    ck_assert(isnan(seen[0].residual));
}
END_TEST

/*
 * The monitor stores at most 1024 vectors per round, so these nodes must share them. Their first entries 0, ...,
 * n - 1 have the variance (n^2 - 1) / 12, and the large constant second entry must add nothing to the distance.
 */
START_TEST(many_nodes_share_rows)
{
    const size_t n = 2501;
    const p2p_monitor_config config = { .size = sizeof config, .nodes = n, .dim = DIM, .on_round = on_round };
    double mean[DIM];

    p2p_monitor_destroy(&m);
    ck_ok(p2p_monitor_new(&m, &config));
    for (uint32_t round = 1; round <= 2; round++)
        for (size_t rank = 0; rank < n; rank++)
            report(rank, round, (double)rank, 1e9, round == 2 ? P2P_END_ROUNDS : P2P_END_NONE);
    ck_assert_double_eq_tol(seen[1].consensus_distance, sqrt((double)(n * (n * n - 1)) / 12), 1e-6);
    ck_assert(p2p_monitor_result(m, mean, NULL));
    ck_assert_double_eq_tol(mean[0], 1250, 1e-9);
}
END_TEST

START_TEST(rounds_close_in_order_though_nodes_run_ahead)
{
    for (uint32_t round = 1; round <= 3; round++)
        report(0, round, 0, 0, P2P_END_NONE);
    for (uint32_t round = 1; round <= 2; round++)
        report(1, round, 0, 0, P2P_END_NONE);
    ck_assert_uint_eq(count, 0);
    report(2, 1, 0, 0, P2P_END_NONE);
    report(2, 2, 0, 0, P2P_END_NONE);
    ck_assert_uint_eq(count, 2);
    ck_assert_uint_eq(seen[0].round, 1);
    ck_assert_uint_eq(seen[1].round, 2);
    ck_assert_uint_eq(p2p_monitor_last(m)->round, 2);
}
END_TEST

START_TEST(a_lost_node_is_not_waited_for)
{
    report(0, 5, 1, 1, P2P_END_NONE);
    report(1, 5, 3, 3, P2P_END_NONE);
    lose(2);
    ck_assert_uint_eq(count, 1);
    ck_assert_uint_eq(seen[0].nodes, 2);
    ck_assert_double_eq_tol(seen[0].consensus_distance, 2, 1e-14);
}
END_TEST

START_TEST(a_round_of_lost_nodes_alone_is_not_measured)
{
    report(0, 5, 1, 1, P2P_END_NONE);
    lose(0);
    lose(1);
    lose(2);
    ck_assert_uint_eq(count, 0);
}
END_TEST

START_TEST(a_failed_nodes_last_report_counts_for_nothing)
{
    report(0, 5, 1, 1, P2P_END_ROUNDS);
    report(1, 5, 1, 1, P2P_END_ROUNDS);
    report(2, 5, 100, 100, P2P_END_FAILED);
    ck_assert_uint_eq(count, 1);
    ck_assert_uint_eq(seen[0].nodes, 2);
    ck_assert_double_eq(seen[0].consensus_distance, 0);
    ck_assert_uint_eq(p2p_monitor_result(m, NULL, NULL), 2);
    ck_assert_int_eq(end_of_run(), P2P_END_ROUNDS);
}
END_TEST

START_TEST(the_solution_is_the_mean_of_final_iterates)
{
    double mean[DIM];

    ck_assert(!p2p_monitor_result(m, mean, NULL));
    report(2, 9, 0.3, 3, P2P_END_STOPPED);
    report(0, 9, 0.1, 1, P2P_END_STOPPED);
    report(1, 9, 0.2, 2, P2P_END_STOPPED);
    ck_assert(p2p_monitor_result(m, mean, NULL));
    /* Added in the order of ranks, whatever the order of arrival. */
    ck_assert_double_eq(mean[0], (0.1 + 0.2 + 0.3) * (1 / 3.0));
    ck_assert_double_eq(mean[1], (1.0 + 2.0 + 3.0) * (1 / 3.0));
    ck_assert_int_eq(end_of_run(), P2P_END_STOPPED);
}
END_TEST

/* Sends a node's final report, with the iterate (a, 0). Bit k of `lacking` says that it considers node k absent. */
static void
end_without(size_t rank, uint32_t round, double a, p2p_end end, unsigned lacking)
{
    const double x[DIM] = { a, 0 };
    p2p_absence absences[NODES];
    p2p_report r = {
        .size = sizeof r, .rank = rank, .round = round, .x = { x, DIM, P2P_F64 }, .end = end, .absences = absences
    };
    p2p_reported_verdict verdict;

    r.statistics = &(p2p_statistics){ 0 };
    p2p_report_set_verdict(
        &r, &verdict,
        (p2p_verdict_record){ .end = end, .outcome = end == P2P_END_TOLERANCE ? P2P_CONVERGED : P2P_NOT_CONVERGED });
    for (uint32_t other = 0; other < NODES; other++)
        if (lacking >> other & 1)
            absences[r.absence_count++] =
                (p2p_absence){ .rank = other, .from = round, .until = P2P_STILL_ABSENT, .reachable = 1 };
    ck_ok(p2p_monitor_report(m, &r, NULL));
}

/* Nodes 0 and 1 have x = 1 after round 5. Node 2 ends in another way, before or after them. */
START_TEST(the_result_is_that_of_the_nodes_that_have_finished)
{
    static const struct {
        p2p_end end, other_end;
        unsigned lacking, other_lacking;
    } cases[] = {
        { P2P_END_TOLERANCE, P2P_END_STOPPED, 0, 1 },   /* it has missed the result */
        { P2P_END_TOLERANCE, P2P_END_ROUNDS, 0, 0 },    /* it has missed the last check */
        { P2P_END_TOLERANCE, P2P_END_TOLERANCE, 4, 3 }, /* it has solved its own problem */
        { P2P_END_TOLERANCE, P2P_END_TOLERANCE, 0, 1 }, /* it has checked fewer nodes */
        { P2P_END_ROUNDS, P2P_END_TOLERANCE, 4, 3 },    { P2P_END_ROUNDS, P2P_END_ROUNDS, 0, 3 },
    };
    const p2p_end end = cases[_i / 2].end;
    const unsigned lacking = cases[_i / 2].lacking;
    p2p_absence absence;
    double mean[DIM];

    for (size_t k = 0; k < NODES; k++) {
        const size_t rank = _i % 2 ? k : NODES - 1 - k;

        if (rank < 2)
            end_without(rank, 5, 1, end, lacking);
        else
            end_without(rank, 6, 100, cases[_i / 2].other_end, cases[_i / 2].other_lacking);
    }
    ck_assert_uint_eq(p2p_monitor_result(m, mean, NULL), 2);
    ck_assert_int_eq(end_of_run(), end);
    ck_assert(mean[0] == 1 && p2p_monitor_last(m)->x[0] == 1 && p2p_monitor_last(m)->round == 5);
    ck_assert_int_eq(p2p_monitor_last(m)->verdict.outcome == P2P_CONVERGED, end == P2P_END_TOLERANCE);
    ck_assert(p2p_monitor_has_result(m, 0, &absence) && absence.reachable == 0);
    ck_assert(!p2p_monitor_has_result(m, 2, &absence));
    ck_assert_int_eq(absence.until == P2P_STILL_ABSENT, lacking != 0);
}
END_TEST

START_TEST(a_second_report_of_a_round_is_not_counted_twice)
{
    report(0, 1, 0, 0, P2P_END_NONE);
    report(0, 1, 1, 1, P2P_END_ROUNDS);
    report(1, 1, 1, 1, P2P_END_ROUNDS);
    ck_assert_uint_eq(count, 0);
    report(2, 1, 1, 1, P2P_END_ROUNDS);
    ck_assert_uint_eq(count, 1);
    ck_assert_uint_eq(seen[0].nodes, NODES);
    ck_assert_double_eq(seen[0].consensus_distance, 0);
    report(2, 1, 7, 7, P2P_END_ROUNDS);
    ck_assert_uint_eq(count, 1);
}
END_TEST

/* The original and everything that it points to change after the callback. */
START_TEST(a_stored_report_does_not_refer_to_the_original)
{
    double x[DIM] = { 0 };
    char parameters[] = "cold";
    p2p_absence absence = { .rank = 1 };
    uint32_t ranks[] = { 2, 3, 4 };
    p2p_statistics statistics = { .bits_sent = 5 };
    const p2p_view view = { x, DIM, P2P_F64 };
    const p2p_report original = { .parameters = parameters,
                                  .statistics = &statistics,
                                  .x = view,
                                  .personal = view,
                                  .prices = view,
                                  .warm_start = view,
                                  .absences = &absence,
                                  .absence_count = 1,
                                  .unconfirmed = ranks,
                                  .unconfirmed_count = 1,
                                  .missing = ranks + 1,
                                  .missing_count = 2 };
    p2p_stored_report stored = { 0 };
    const p2p_report *r = &stored.report;

    ck_ok(p2p_stored_report_set(&stored, &original));
    parameters[0] = '\0';
    statistics.bits_sent = absence.rank = ranks[0] = ranks[2] = 0;
    ck_assert_str_eq(r->parameters, "cold");
    ck_assert(r->statistics->bits_sent == 5 && r->verdict == &stored.verdict.verdict);
    ck_assert(r->absences[0].rank == 1 && r->unconfirmed[0] == 2 && r->missing[1] == 4);
    ck_assert(r->x.dim == DIM && r->x.data == NULL && r->personal.data == NULL);
    ck_assert(r->prices.data == NULL && r->warm_start.data == NULL);
    p2p_stored_report_clear(&stored);
}
END_TEST

START_TEST(reports_of_strangers_are_refused)
{
    double x[1] = { 0 };
    p2p_report r = { .size = sizeof r, .rank = 0, .round = 1, .x = { x, 1, P2P_F64 } };

    ck_fails(p2p_monitor_report(m, &r, NULL), P2P_EINVAL, "node 0 reports 1 entries: expected 2");
    r.rank = NODES;
    ck_fails(p2p_monitor_report(m, &r, NULL), P2P_EINVAL, "node 3: expected 0 to 2");
    report(1, 1, 0, 0, P2P_END_NONE);
    report(2, 1, 0, 0, P2P_END_NONE);
    ck_assert_uint_eq(count, 0);
}
END_TEST

START_TEST(the_gap_needs_a_solution)
{
    p2p_monitor_config config = { .size = sizeof config, .nodes = NODES, .dim = DIM + 1, .on_round = on_round };
    double best[DIM] = { 0 }, value;

    p2p_monitor_destroy(&m);
    ck_ok(p2p_objective_new(&config.objective, "quadratic:dim=2", NULL, NULL, NODES, 1));
    ck_fails(p2p_monitor_new(&m, &config), P2P_EINVAL, "dimension 3: expected the 2 of the objective");
    config.dim = DIM;
    ck_ok(p2p_monitor_new(&m, &config));
    for (size_t rank = 0; rank < NODES; rank++)
        report(rank, 1, (double)rank, 2, P2P_END_NONE);
    ck_ok(p2p_objective_solve(config.objective, NULL, best, NULL));
    ck_ok(p2p_objective_set_solution(config.objective, best));
    for (size_t rank = 0; rank < NODES; rank++)
        report(rank, 2, (double)rank, 2, P2P_END_NONE);
    ck_ok(p2p_objective_value(config.objective, (double[]){ 1, 2 }, &value));
    ck_assert_double_eq(seen[0].value, value);
    ck_assert(isnan(seen[0].gap));
    ck_assert_double_eq(seen[1].gap, value - p2p_objective_optimum(config.objective));
    ck_assert_double_gt(seen[1].gap, 0);
    p2p_objective_destroy(&config.objective);
}
END_TEST

/* Every node reports round 1 twice with a NaN iterate, but the round must be measured only once. */
START_TEST(a_diverged_round_stays_closed)
{
    for (size_t i = 0; i < 2 * NODES; i++)
        report(i % NODES, 1, NAN, 0, P2P_END_NONE);
    ck_assert_uint_eq(count, 1);
}
END_TEST

/*
 * A share is a site's influence on a robust aggregate, and each entry is { rank, { weight, share, clipped, rejected }
 * }. Nodes 0 and 1 reject node 2. A node's view of itself is ignored, so the sites get 0.5 + 0.1, 0.5 and 0, out of a
 * total of 1.1.
 */
START_TEST(only_other_nodes_decide_on_a_share)
{
    const p2p_site_share strict[] = { { 0, { 0.25, 0.5, 0, 0 } },
                                      { 1, { 0.25, 0.5, 0, 0 } },
                                      { 2, { 0.5, 0, 0, 1 } } };
    const p2p_site_share alone[] = { { 0, { 0.25, 0.1, 1, 0 } },
                                     { 1, { 0.25, 0, 0, 1 } },
                                     { 2, { 0.5, 0.9, 0, 0 } } };
    p2p_report_details details = { .share_count = NODES };
    p2p_report r = { .size = sizeof r };
    const p2p_site_share *joined;
    char text[200];

    ck_assert_uint_eq(p2p_monitor_shares(m, &joined), 0);
    for (r.rank = 0; r.rank < NODES; r.rank++) {
        details.shares = r.rank < 2 ? strict : alone;
        ck_ok(p2p_monitor_report(m, &r, &details));
    }
    ck_assert_uint_eq(p2p_monitor_shares(m, &joined), NODES);
    ck_assert_double_eq_tol(joined[0].use.share, 0.6 / 1.1, 1e-15);
    ck_assert(joined[0].use.clipped == 0.5 && joined[1].use.rejected == 0.5);
    ck_assert(joined[2].use.weight == 0.5 && joined[2].use.share == 0 && joined[2].use.rejected == 1);
    ck_assert(!p2p_share_warning(&joined[1], text, sizeof text) && p2p_share_warning(&joined[2], text, sizeof text));
    r.rank = 0;
    details = (p2p_report_details){ .shares = &(p2p_site_share){ .rank = NODES }, .share_count = 1 };
    ck_fails(p2p_monitor_report(m, &r, &details), P2P_EINVAL, "share of site 3: expected 0 to 2");
}
END_TEST

int
main(void)
{
    Suite *s = suite_create("monitor");
    TCase *t = tcase_create("rounds");

    tcase_add_checked_fixture(t, open_monitor, close_monitor);
    tcase_add_test(t, a_round_is_measured_when_the_last_node_has_reported_it);
    tcase_add_test(t, many_nodes_share_rows);
    tcase_add_test(t, rounds_close_in_order_though_nodes_run_ahead);
    tcase_add_test(t, a_lost_node_is_not_waited_for);
    tcase_add_test(t, a_round_of_lost_nodes_alone_is_not_measured);
    tcase_add_test(t, a_failed_nodes_last_report_counts_for_nothing);
    tcase_add_test(t, the_solution_is_the_mean_of_final_iterates);
    tcase_add_loop_test(t, the_result_is_that_of_the_nodes_that_have_finished, 0, 12);
    tcase_add_test(t, a_second_report_of_a_round_is_not_counted_twice);
    tcase_add_test(t, a_stored_report_does_not_refer_to_the_original);
    tcase_add_test(t, reports_of_strangers_are_refused);
    tcase_add_test(t, the_gap_needs_a_solution);
    tcase_add_test(t, a_diverged_round_stays_closed);
    tcase_add_test(t, only_other_nodes_decide_on_a_share);
    suite_add_tcase(s, t);
    return run_suites(1, &s);
}
