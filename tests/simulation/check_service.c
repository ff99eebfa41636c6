/*
 * Selected faults of a service, which is a swarm in continuous mode, on the virtual clock. seat_scenario.c has random
 * ones. VERBOSE=1 prints the logs.
 *
 * The founding is the first start-up, in which the sites pool their column statistics. Each then keeps a state file,
 * from which it can restart alone. After a divergence, a stall or the removal of a member, a node starts a new
 * session within its process; sites.restarts counts these. A seat is a rank that a member can take later, and a table
 * is a site's data.
 *
 * service_reach_optimum fails unless all running sites publish the optimum of their current data within the given
 * seconds. An independent solver checks each published model.
 */
#include "core/node/checks/common/check_message.h"
#include "core/node/protocol/components.h"
#include "core/node/protocol/continuous/continuous_mode.h"
#include "core/node/protocol/shutdown/shutdown.h"
#include "core/node/stepping.h"
#include "core/swarm/seats.h"
#include "failing_memory.h"
#include "random_choice.h"
#include "runner.h"
#include "service_sites.h"
#include "tables/data/dataset.h"
#include "tables/data/differences.h"

#include <p2popt/internal/all.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { SITE_0 = 1, SITE_1 = 2, SITE_2 = 4, SITE_3 = 8 }; /* bit masks for sets of ranks */
enum { ALL = (1 << SEATS) - 1, SOON = 120 /* seconds, well below the grace period for an absent site */ };

static const char *const with_seats[] = { "max-nodes", "5", NULL };
static service sites;

int __wrap_fsync(int fd);

int
__wrap_fsync(int fd)
{
    (void)fd;
    return 0;
}

static void
open_service(size_t founders, const char *const *keys, bool tests_reloads)
{
    sites = (service){ .random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA), .keys = keys, .founders = founders };
    sites.tests_reloads = tests_reloads;
    ck_ok(service_open(&sites, getenv("VERBOSE") != NULL));
}

static void
prepare(size_t founders, const char *const *keys)
{
    open_service(founders, keys, false);
}

/* The sites confirm no differences. */
static void
prepare_strict(size_t founders, const char *const *keys)
{
    open_service(founders, keys, true);
}

static void
start_all(void)
{
    ck_ok(service_start(&sites, ALL));
    ck_ok(service_reach_optimum(&sites, SOON));
}

/* Starts a new service with this many sites. */
static void
found(size_t founders, const char *const *keys)
{
    prepare(founders, keys);
    start_all();
}

static void
restart(unsigned ranks)
{
    ck_ok(service_kill(&sites, ranks, 0));
    ck_ok(service_start(&sites, ranks));
}

static void
change_table(size_t rank)
{
    table_draw(&sites.sites[rank].table, &sites.random);
    restart(1u << rank);
}

static void
close_service(void)
{
    service_close(&sites);
}

static p2pi_machine *
machine_of(size_t rank)
{
    return sites.cluster.node[rank]->driver.machine;
}

static void
check_rows(size_t observer, size_t rank)
{
    ck_assert_uint_eq(p2p_data_schema(p2p_node_data(sites.cluster.node[observer]))->site_rows[rank],
                      sites.sites[rank].table.rows);
}

static void
forge(size_t rank, p2pi_kind kind, const void *payload, size_t len)
{
    p2pi_outbox_flood(machine_of(rank)->outbox, P2PI_NOBODY, kind, payload, len);
}

/* Forges a message that makes the swarm jump to this round number, five rounds from now. */
static void
skip_to(size_t sender, uint32_t round)
{
    const p2pi_skip skip = { machine_of(sender)->node.round + 5, round };
    uint8_t bytes[P2PI_CONTROL_MAX];

    forge(sender, P2PI_SKIP, bytes, p2pi_skip_write(bytes, &skip));
    ck_ok(service_run(&sites, 30));
}

/* ---- restarts */

/* A site returns with other rows at each phase of a check. on_model compares each model with the rows that it lists. */
START_TEST(a_model_lists_the_rows_that_it_fits)
{
    static const char *const ring[] = { "topology", "ring", NULL };

    found(4, ring);
    sites.compares_rows = true;
    for (int k = 0; k < 40; k++) {
        ck_ok(service_run(&sites, 0.25 * k));
        p2p_node_leave(sites.cluster.node[1], P2P_LEAVE_TO_REJOIN);
        cluster_exit(&sites.cluster, 1);
        change_table(1);
        ck_ok(service_reach_optimum(&sites, SOON));
    }
}
END_TEST

/*
 * A month has about 2.6 million seconds. The swarm skips to that round, and is then split. One half (`young`, a bit
 * mask) restarts with changed data. After the merge, all must reach the new optimum.
 */
START_TEST(parts_merge_although_they_are_a_month_apart)
{
    const unsigned young = _i == 0 ? SITE_0 | SITE_1 : SITE_2 | SITE_3;

    found(4, with_seats);
    skip_to(3, 2600000);
    ck_assert_uint_ge(machine_of(0)->node.round, 2600000);
    service_split(&sites, young);
    table_edit(&sites.sites[1 + _i].table, &sites.random);
    restart(young);
    ck_ok(service_run(&sites, 40));
    service_split(&sites, 0);
    ck_ok(service_reach_optimum(&sites, SOON));
}
END_TEST

static int
lose_first_edge(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    (void)user, (void)packet, (void)delay;
    return from + to != 1;
}

/*
 * After a crash of all sites, no model appears while site 3 is missing. The broken link 0-1 must not delay it
 * further.
 */
START_TEST(a_start_waits_for_a_late_site_but_for_no_edge)
{
    found(4, with_seats);
    const size_t models = sites.sites[0].models;

    ck_ok(service_kill(&sites, ALL, 0));
    p2pi_sim_set_fate(sites.network, lose_first_edge, NULL);
    ck_ok(service_start(&sites, SITE_0 | SITE_1 | SITE_2));
    ck_ok(service_run(&sites, 60));
    ck_assert_uint_eq(sites.sites[0].models, models);
    start_all();
}
END_TEST

/* The swarm skips to ten rounds before round 4e9, near the limit of 32 bits. It must go on with small numbers. */
START_TEST(a_service_outlasts_its_round_numbers)
{
    found(3, with_seats);
    skip_to(2, 3999999990);
    ck_ok(service_reach_optimum(&sites, SOON));
    ck_assert_uint_lt(sites.sites[0].round, 10000);
}
END_TEST

static double
model_age(size_t rank)
{
    p2p_health health = { .size = sizeof health };

    ck_ok(p2p_node_health(sites.cluster.node[rank], &health, NULL, NULL, 0));
    return health.model_age;
}

/*
 * All four sites crash, and two return, for 100 s each. They are no majority, so their model becomes 200 s old. It is
 * replaced once a third site returns (_i = 0), or the operator allows missing sites (_i = 1).
 */
START_TEST(only_a_majority_replaces_the_model)
{
    found(4, (const char *const[]){ "max-nodes", "5", "return-timeout", "5", "connect-timeout", "30", NULL });
    const size_t models = sites.sites[1].models;

    ck_ok(service_kill(&sites, ALL, 0));
    for (size_t rank = 1; rank <= 2; rank++) {
        ck_ok(service_start(&sites, 1u << rank));
        ck_ok(service_run(&sites, 100));
    }
    ck_assert_uint_eq(sites.sites[1].models, models);
    ck_assert_double_ge(model_age(1), 199);
    if (_i == 0) {
        ck_ok(service_start(&sites, SITE_3));
    } else {
        sites.allows_missing = true;
        restart(SITE_1 | SITE_2);
    }
    ck_ok(service_reach_optimum(&sites, SOON));
    ck_ok(service_run(&sites, 2));
    ck_assert_double_lt(model_age(1), 30);
}
END_TEST

/*
 * The state files of sites 0 and 1 are damaged, and their data change. Although they are a majority, they must wait
 * for the state of site 2, because a second founding would give different column statistics.
 */
START_TEST(sites_with_damaged_files_wait_for_the_state)
{
    char path[SERVICE_PATH];

    if (_i == 0) {
        found(2, with_seats);
        ck_ok(service_add(&sites, &(size_t){ 0 }));
        start_all();
    } else {
        found(3, (const char *const[]){ "min-nodes", "2", NULL });
    }
    ck_ok(service_kill(&sites, ALL, 0));
    ck_assert_int_eq(truncate(service_state_path(&sites, 0, path), 100), 0);
    FILE *file = fopen(service_state_path(&sites, 1, path), "r+");

    ck_assert(file != NULL && fseek(file, -12, SEEK_END) == 0);
    ck_assert(fputs("flip", file) >= 0 && fclose(file) == 0);
    change_table(0);
    change_table(1);
    ck_ok(service_run(&sites, 100));
    ck_assert(!machine_of(0)->node.has_saved_startup && !machine_of(1)->node.has_saved_startup);
    start_all();
    ck_assert_uint_eq(sites.quarantines, 0);
}
END_TEST

static const char *const methods[][7] = {
    { "method", "proximal-newton", "topology", "star" },
    { "method", "proximal-newton", "topology", "complete", "tolerance", "1e-12" },
    { "method", "tree-lbfgs", "tolerance", "1e-12" },
    { "method", "gd", "topology", "star" },
    { "method", "ef21", "topology", "complete" },
    { "method", "gt" },
    { "method", "dyna-cold" },
    { "straggler-timeout", "auto" },
};

START_TEST(other_methods_follow_tables_and_restarts)
{
    found(4, methods[_i]);
    for (size_t rank = 0; rank < 4; rank++) {
        table_edit(&sites.sites[rank].table, &sites.random);
        restart(rank == 2 ? ALL : 1u << rank);
        ck_ok(service_reach_optimum(&sites, 3 * SOON));
        ck_ok(service_run(&sites, 100));
    }
}
END_TEST

/*
 * Sites 0 and 1, the coordinator of the checks and its successor, crash in turn, so that one is always absent. The
 * model published meanwhile must match the one that all sites reach afterwards.
 */
START_TEST(a_service_follows_a_table_under_steady_churn)
{
    found(SEATS, with_seats);
    ck_ok(service_kill(&sites, 1, 0));
    change_table(3);
    for (unsigned absent = 1, turn = 0; turn < 40; absent = 3 - absent, turn++) {
        ck_ok(service_kill(&sites, 3 - absent, 0));
        ck_ok(service_start(&sites, absent));
        ck_ok(service_run(&sites, 2 + _i));
    }
    const service_site under_churn = sites.sites[4];

    start_all();
    ck_assert_int_eq(under_churn.verdict.outcome, P2P_CONVERGED);
    for (size_t k = 0; k < FEATURES; k++)
        ck_assert_double_eq_tol(under_churn.x[k], sites.sites[4].x[k], 1e-3);
}
END_TEST

/* There are no convergence checks with tolerance 0, or with the nonconvex problem, which needs binary labels. */
START_TEST(a_service_without_checks_keeps_no_state)
{
    static const char *const keys[][5] = { { "min-nodes", "2", "tolerance", "0" },
                                           { "min-nodes", "2", "problem", "logistic-nc" } };
    char path[SERVICE_PATH];

    prepare(3, keys[_i]);
    for (size_t row = 0; row < ROWS_MAX; row++)
        sites.sites[0].table.y[row] = sites.sites[1].table.y[row] = (double)(row % 2);
    ck_ok(service_start(&sites, SITE_0 | SITE_1));
    ck_ok(service_run(&sites, 20));
    ck_assert_uint_gt(machine_of(0)->node.round, 0);
    ck_assert_int_ne(access(service_state_path(&sites, 0, path), F_OK), 0);
}
END_TEST

/* A divergence ends node 0's session. The stop is requested just after that, and with _i = 1 also just before. */
START_TEST(a_stop_between_two_sessions_reaches_all_nodes)
{
    size_t rank;

    found(4, (const char *const[]){ "topology", "path", NULL });
    const double until = cluster_now(&sites.cluster) + 30;

    if (_i == 1)
        p2pi_machine_stop(machine_of(0), cluster_now(&sites.cluster));
    p2pi_proceed_or_fail(machine_of(0), P2P_EDIVERGED);
    p2p_node_stop(sites.cluster.node[0]);
    while (cluster_now(&sites.cluster) < until && p2p_simulator_step(sites.cluster.simulator, &rank) == P2P_OK)
        continue;
    for (rank = 0; rank < 4; rank++)
        ck_assert_int_eq(p2p_node_end(sites.cluster.node[rank]), P2P_END_STOPPED);
}
END_TEST

/* Each allocation of a new session fails in turn. Later calls on the failed node must be harmless. */
START_TEST(a_new_session_without_memory_ends_the_node)
{
    found(2, with_seats);
    for (long allocations = 0;; allocations++) {
        p2pi_machine *machine = machine_of(1);
        const double now = cluster_now(&sites.cluster);

        ck_assert(p2pi_shutdown_restart(machine, P2PI_RESTART_LAST_ROUND, "a test"));
        failing_memory_after(allocations);
        p2pi_machine_restart(machine, 1, now);
        failing_memory_after(-1);
        if (!p2pi_machine_look(machine).has_ended)
            break;
        ck_assert_int_eq(p2pi_machine_look(machine).status, P2P_ENOMEM);
        ck_assert(!p2pi_machine_drain(machine, &(p2pi_drain){ 0 }, now));
        p2pi_machine_leave(machine, now);
        p2pi_machine_mean(machine, &(double){ 0 }, 1);
        p2pi_machine_verdict(machine);
        restart(SITE_1);
    }
}
END_TEST

/* ---- tables */

/* Site 2 reloads its data more often than a byte can count. Site 0, two links away, must learn its last row count. */
START_TEST(a_site_reads_300_tables)
{
    found(3, (const char *const[]){ "topology", "path", NULL });
    sites.skips_solver = true;
    for (size_t k = 0; k < 300; k++) {
        sites.sites[2].table.rows = 6 + k % 5;
        p2p_node_leave(sites.cluster.node[2], P2P_LEAVE_TO_REJOIN);
        cluster_exit(&sites.cluster, 2);
        ck_ok(service_run(&sites, 0.2));
        ck_ok(service_start(&sites, ALL));
        ck_ok(service_run(&sites, 1));
    }
    sites.sites[2].table.rows = 5;
    restart(SITE_2);
    ck_ok(service_reach_optimum(&sites, SOON));
    check_rows(0, 2);
}
END_TEST

/* Validates new data while the node runs, as a reload does. The site's next node, its successor, gets these rows. */
static p2p_status
try_file(size_t rank)
{
    const p2p_node_config config = { .size = sizeof config, .swarm = sites.sites[rank].swarm, .rank = rank };

    p2p_data_destroy(&sites.sites[rank].tested);
    return p2p_node_check_successor(sites.cluster.node[rank], &config, NULL, &sites.sites[rank].tested);
}

static p2p_status
try_table(size_t rank, const site_table *table)
{
    char path[SERVICE_PATH];

    ck_ok(table_write(table, service_table_path(&sites, rank, path)));
    return try_file(rank);
}

static void
spoil_file(size_t rank, const char *text)
{
    char path[SERVICE_PATH];
    FILE *file = fopen(service_table_path(&sites, rank, path), "w");

    ck_assert(file != NULL && fputs(text, file) >= 0 && fclose(file) == 0);
    sites.sites[rank].keeps_file = true;
}

START_TEST(a_successor_uses_the_rows_that_were_tested)
{
    found(3, with_seats);
    table_draw(&sites.sites[1].table, &sites.random);
    ck_ok(try_table(1, &sites.sites[1].table));
    spoil_file(1, "junk");
    restart(SITE_1);
    ck_ok(service_reach_optimum(&sites, SOON));
}
END_TEST

/* Rows from `first` on follow one law, with ages around `age`. The weight has no effect, and a mean of 0. */
static void
draw_patients(site_table *t, size_t first, size_t rows, double age)
{
    t->rows = rows;
    for (size_t i = first; i < rows; i++) {
        t->a[i][0] = age + below(&sites.random, 2);
        t->a[i][1] = below(&sites.random, 1) < 0.5;
        t->a[i][2] = below(&sites.random, 2) - 1;
        t->y[i] = 2 * t->a[i][0] + 3 * t->a[i][1] + below(&sites.random, 1);
    }
}

static void
found_with_patients(void)
{
    prepare_strict(3, with_seats);
    for (size_t rank = 0; rank < 3; rank++)
        draw_patients(&sites.sites[rank].table, 0, 200, 3);
    start_all();
}

enum { OTHER_UNIT, LABEL_UNIT, ZEROS, SWAPPED_CODES, SWAPPED_COLUMNS, CUT, BREAKAGES };

static void
break_export(site_table *t, size_t first, int how)
{
    for (size_t i = first; i < t->rows; i++) {
        double *a = t->a[i];
        const double age = a[0];

        if (how == OTHER_UNIT)
            a[0] *= 12;
        if (how == LABEL_UNIT)
            t->y[i] *= 2.2;
        if (how == ZEROS)
            a[2] = 0;
        if (how == SWAPPED_CODES)
            a[1] = 1 - a[1];
        if (how == SWAPPED_COLUMNS)
            a[0] = a[2], a[2] = age;
    }
    if (how == CUT)
        t->rows = 15;
}

/* The export has appended rows or has replaced the file. A restart with it fails, and the model stays. */
START_TEST(a_broken_export_is_refused)
{
    const size_t first = _i % 2 == 0 ? 200 : 0;

    found_with_patients();
    const site_table good = sites.sites[1].table;
    site_table *table = &sites.sites[1].table;

    draw_patients(table, first, 260, 3);
    ck_ok(try_table(1, table));
    break_export(table, first, _i / 2);
    ck_assert_int_eq(try_table(1, table), P2P_EREFUSED);
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "confirm a real change with the data option differs="));
    restart(SITE_1);
    ck_assert_int_eq(p2p_node_end(sites.cluster.node[1]), P2P_END_FAILED);
    *table = good;
    restart(SITE_1);
    ck_ok(service_reach_optimum(&sites, SOON));
}
END_TEST

/* The patients get older, and the labels follow. The site is a founder or a later member. */
START_TEST(real_drift_is_accepted)
{
    size_t rank = 1;

    found_with_patients();
    if (_i >= 2) {
        ck_ok(service_add(&sites, &rank));
        draw_patients(&sites.sites[rank].table, 0, 200, 3);
        start_all();
    }
    for (size_t step = 1; step <= 4; step++) {
        site_table *table = &sites.sites[rank].table;

        draw_patients(table, _i % 2 == 0 ? table->rows : 0, table->rows + 40, 3 * pow(2, (double)step));
        restart(1u << rank);
        ck_ok(service_reach_optimum(&sites, SOON));
    }
}
END_TEST

/* The last column is the year, and a sliding window has just left the old one. Any other constant is suspect. */
START_TEST(a_file_may_cover_only_the_latest_period)
{
    site_table *table = &sites.sites[1].table;

    prepare_strict(3, with_seats);
    for (size_t rank = 0; rank < 3; rank++) {
        draw_patients(&sites.sites[rank].table, 0, 200, 3);
        for (size_t i = 0; i < 200; i++)
            sites.sites[rank].table.a[i][2] = i < 100 ? 2025 : 2026;
    }
    start_all();
    draw_patients(table, 0, 200, 3);
    for (const double *year = (const double[]){ 1970, 9999, 2026, 2027, 0 }; *year > 0; year++) {
        for (size_t i = 0; i < 200; i++)
            table->a[i][2] = *year;
        ck_assert_int_eq(try_table(1, table), *year == 2026 || *year == 2027 ? P2P_OK : P2P_EREFUSED);
    }
}
END_TEST

/* After a confirmed change, the site needs the option neither for further rows nor to return to the others' unit. */
START_TEST(a_confirmed_change_becomes_the_reference)
{
    found_with_patients();
    service_site *s = &sites.sites[1];

    for (int step = 0; step < 3; step++) {
        ck_ok(service_kill(&sites, SITE_1, 0));
        draw_patients(&s->table, 0, 200, 3);
        break_export(&s->table, 0, step < 2 ? OTHER_UNIT : BREAKAGES);
        ck_ok(service_configure(&sites, 1, step == 0 ? ",differs=age" : ""));
        start_all();
    }
}
END_TEST

/* The next file lacks the rows from `first` to before `end` of 200. */
static const struct {
    size_t first, end;
    bool ends_in_line, is_cut;
} shorter_files[] = {
    { 199, 200, true, true },   /* the export has stopped in its last line */
    { 57, 200, true, true },    /* or much earlier */
    { 150, 200, false, true },  /* or at the end of a line */
    { 0, 100, true, true },     /* a sliding window whose export has stopped */
    { 0, 160, false, true },    /* too few rows remain */
    { 0, 100, false, false },   /* a sliding window */
    { 0, 20, true, false },     /* one that a logger is writing */
    { 40, 140, false, false },  /* a deletion in the middle */
    { 170, 200, false, false }, /* and one at the end */
    { 200, 200, true, false },  /* a logger has begun a new line */
};

START_TEST(a_cut_is_told_from_a_deletion)
{
    const size_t first = shorter_files[_i].first, end = shorter_files[_i].end;
    char path[SERVICE_PATH];

    found_with_patients();
    site_table table = sites.sites[1].table;

    memmove(table.a + first, table.a + end, (table.rows - end) * sizeof *table.a);
    memmove(table.y + first, table.y + end, (table.rows - end) * sizeof *table.y);
    table.rows -= end - first;
    ck_ok(table_write(&table, service_table_path(&sites, 1, path)));
    FILE *file = fopen(path, "a");

    fputs(shorter_files[_i].ends_in_line ? "3.5,1" : "", file);
    fclose(file);
    ck_assert_int_eq(try_file(1), shorter_files[_i].is_cut ? P2P_EREFUSED : P2P_OK);
    ck_assert(!shorter_files[_i].is_cut || strstr(p2p_last_error(), "may be cut off") != NULL);
}
END_TEST

/* The file of the first start is the beginning of the later ones, and less than a quarter of the last. */
START_TEST(an_earlier_version_is_no_cut)
{
    prepare_strict(3, with_seats);
    for (size_t rank = 0; rank < 3; rank++)
        draw_patients(&sites.sites[rank].table, 0, 50, 3);
    start_all();
    site_table *table = &sites.sites[1].table;

    for (size_t rows = 150; rows <= 250; rows += 100) {
        draw_patients(table, table->rows, rows, 3);
        restart(SITE_1);
        ck_ok(service_reach_optimum(&sites, SOON));
    }
    table->rows = 51;
    ck_assert_int_eq(try_table(1, table), P2P_EREFUSED);
    table->rows = 50;
    ck_ok(try_table(1, table));
}
END_TEST

/* What a logger appends: a row, a half-written row, a row with a gap, and a row with an unfinished quoted cell. */
static const char *const appended[] = { "1,2,3,4\n", "1,2,3,4\n5,", "1,,3,4\n", "1,2,3,\"4\n" };

static void
append_before_second_pass(void *user, const char *path, int pass, double fraction)
{
    const char **text = user;

    if (pass != 2 || fraction > 0)
        return;
    FILE *file = fopen(path, "a");

    ck_assert(file != NULL && fputs(*text, file) >= 0 && fclose(file) == 0);
    *text = NULL;
}

/* The reload uses the rows that were complete in its first pass, whatever has been appended since then. */
START_TEST(a_file_may_grow_during_a_reload)
{
    const char *text = appended[_i];

    found(3, with_seats);
    table_draw(&sites.sites[1].table, &sites.random);
    p2p_reading_observe(append_before_second_pass, &text);
    ck_ok(try_table(1, &sites.sites[1].table));
    p2p_reading_observe(NULL, NULL);
    ck_assert_ptr_null(text);
    sites.sites[1].keeps_file = true;
    restart(SITE_1);
    ck_ok(service_reach_optimum(&sites, SOON));
    check_rows(0, 1);
}
END_TEST

/* The rows are validated against the old column statistics, but deleting the state files forces a new founding. */
START_TEST(tested_rows_follow_a_new_pooling)
{
    char path[SERVICE_PATH];

    found(2, with_seats);
    sites.sites[1].table.rows = 7;
    ck_ok(try_table(1, &sites.sites[1].table));
    for (size_t rank = 0; rank < 2; rank++)
        ck_assert_int_eq(unlink(service_state_path(&sites, rank, path)), 0);
    restart(ALL);
    ck_ok(service_reach_optimum(&sites, SOON));
}
END_TEST

/*
 * One site lacks the column v, or has no values in it. Its parent in the spanning tree detects a missing column. Only
 * the site itself detects an empty one, and exits, which service_run reports as P2P_EPROTO.
 */
START_TEST(a_founding_waits_for_a_corrected_table)
{
    static const char *const path[] = { "topology", "path", NULL };
    const size_t culprit = (size_t)_i % 3;
    const bool is_empty = _i >= 6;

    prepare_strict(3, _i % 6 < 3 ? with_seats : path);
    spoil_file(culprit, is_empty ? "u,v,y\n1,,2\n3,,5\n" : "u,y\n1,2\n3,5\n");
    ck_ok(service_start(&sites, ALL));
    ck_assert_int_eq(service_run(&sites, 100), is_empty ? P2P_EPROTO : P2P_OK);
    cluster_exit(&sites.cluster, culprit);
    ck_ok(service_run(&sites, 100));
    sites.sites[culprit].keeps_file = false;
    change_table(culprit);
    ck_ok(service_reach_optimum(&sites, SOON));
}
END_TEST

/* The problem, a table, and the same table with a wrong label. */
static const char *const wrong_labels[][3] = {
    { "logistic:lambda=1", "u,v,y\n1,2,0\n3,1,1\n", "u,v,y\n1,2,0\n3,1,11\n" },
    { "logistic:lambda=1", "u,v,y\n1,2,no\n3,1,yes\n", "u,v,y\n1,2,no\n3,1,yse\n" },
    { "softmax:lambda=1", "u,y\n1,0\n3,1\n2,2\n", "u,y\n1,0\n3,1\n2,2.2\n" },
};

START_TEST(a_founding_waits_for_a_corrected_label)
{
    const char *const *given = wrong_labels[_i / 3];
    const size_t culprit = (size_t)_i % 3;

    prepare_strict(3, (const char *const[]){ "topology", "path", "problem", given[0], NULL });
    sites.skips_solver = true;
    for (size_t rank = 0; rank < 3; rank++)
        spoil_file(rank, given[rank == culprit ? 2 : 1]);
    ck_ok(service_start(&sites, ALL));
    ck_ok(service_run(&sites, 30));
    ck_assert_uint_eq(sites.sites[0].models, 0);
    spoil_file(culprit, given[1]);
    restart(1u << culprit);
    ck_ok(service_run(&sites, 60));
    for (size_t rank = 0; rank < 3; rank++)
        ck_assert_int_eq(sites.sites[rank].verdict.outcome, P2P_CONVERGED);
}
END_TEST

/* A cell of 1000 raises the curvature sharply. Only the first configuration measures its step size and can adapt. */
START_TEST(a_table_that_is_too_steep_is_refused_before_the_node_leaves)
{
    static const char *const keys[][5] = { { "max-nodes", "5" },
                                           { "method", "gt" },
                                           { "max-nodes", "5", "batch", "2" } };

    prepare(3, keys[_i]);
    ck_ok(service_start(&sites, ALL));
    ck_ok(service_run(&sites, 2));
    site_table table = sites.sites[1].table;

    ck_ok(try_table(1, &table));
    table.a[3][0] = 1000;
    ck_assert_int_eq(try_table(1, &table), _i == 0 ? P2P_OK : P2P_EREFUSED);
    ck_ok(service_run(&sites, 1));
}
END_TEST

/*
 * The column has only zeros at the founding, so no later value is rejected as too large. With a fixed step size (_i
 * >= 9), the huge cell must force a new session. The cell is then corrected, or its site removed.
 */
START_TEST(the_service_recovers_from_a_huge_cell)
{
    static const double cells[] = { 1e16, 9.96921e36, 1e150 };
    static const char *const with_step[] = { "max-nodes", "5", "method", "cold:step=0.1", NULL };
    const size_t culprit = _i % 3 == 0 ? 0 : 2;

    prepare(3, _i < 9 ? with_seats : with_step);
    for (size_t rank = 0; rank < 3; rank++)
        for (size_t row = 0; row < ROWS_MAX; row++)
            sites.sites[rank].table.a[row][0] = 0;
    start_all();
    sites.sites[culprit].table.a[3][0] = cells[_i / 3 % 3];
    restart(1u << culprit);
    ck_ok(service_run(&sites, 60));
    ck_assert(_i < 9 || sites.restarts > 0);
    if (_i % 3 == 2) {
        ck_ok(service_remove(&sites, culprit));
    } else {
        sites.sites[culprit].table.a[3][0] = 0.5;
        restart(1u << culprit);
    }
    ck_ok(service_reach_optimum(&sites, _i < 12 ? SOON : 4 * SOON)); /* the optimality measure may start at 1e294 */
}
END_TEST

/* The run stalls, which starts a new session. That may happen only once or twice at each of the two sites. */
START_TEST(a_tolerance_out_of_reach_causes_few_restarts)
{
    prepare(2, (const char *const[]){ "tolerance", "1e-300", NULL });
    ck_ok(service_start(&sites, ALL));
    ck_ok(service_run(&sites, 250));
    ck_assert_uint_ge(sites.restarts, 2);
    ck_assert_uint_le(sites.restarts, 4);
}
END_TEST

/* ---- new levels and classes */

/*
 * The only feature is a ward from a to g, so the ridge regression has a closed form. A set of wards is a bit mask, and
 * the founders have b, d and f. A new ward therefore moves the coefficients of the later ones.
 */
enum { WARD_A = 1, WARD_C = 4, WARD_E = 16, FIRST_WARDS = 2 | 8 | 32, WARDS = 7, WARD_ROWS = 6 };
static unsigned wards[SEATS];

static double
label_of(size_t rank, int ward, int row)
{
    return 1 + ward + 0.1 * (double)rank + 0.01 * row;
}

static void
write_wards(size_t rank, unsigned added)
{
    char text[2048] = "ward,y\n";

    wards[rank] = FIRST_WARDS | added;
    for (int k = 0; k < WARDS * WARD_ROWS; k++)
        if (wards[rank] >> k % WARDS & 1)
            sprintf(text + strlen(text), "%c,%.2f\n", 'a' + k % WARDS, label_of(rank, k % WARDS, k / WARDS));
    spoil_file(rank, text);
}

/* Returns the number of coefficients. The model has the wards of all members, and the rows of those that run. */
static size_t
solve_wards(double x[WARDS])
{
    double rows = 0, counts[WARDS] = { 0 }, sums[WARDS] = { 0 };
    unsigned all = 0;
    size_t dim = 0;

    for (size_t rank = 0; rank < sites.cluster.count; rank++) {
        all |= p2pi_seats_is_empty(sites.signer, rank) ? 0 : wards[rank];
        for (int k = 0; k < WARDS * WARD_ROWS && service_has(&sites, rank); k++)
            if (wards[rank] >> k % WARDS & 1) {
                rows++, counts[k % WARDS]++;
                sums[k % WARDS] += label_of(rank, k % WARDS, k / WARDS);
            }
    }
    for (int k = 0; k < WARDS; k++)
        if (all >> k & 1)
            x[dim++] = sums[k] / (counts[k] + TABLE_LAMBDA * rows);
    return dim;
}

static bool
all_have_model(const double *x, size_t dim)
{
    for (size_t rank = 0; rank < sites.cluster.count; rank++)
        for (size_t k = 0; k < dim && service_has(&sites, rank); k++)
            if (sites.sites[rank].dim != dim || (x != NULL && !(fabs(sites.sites[rank].x[k] - x[k]) < 1e-4)))
                return false;
    return true;
}

/* x may be NULL. */
static void
reach_model(const double *x, size_t dim, int seconds)
{
    for (size_t rank = 0; rank < SEATS; rank++)
        sites.sites[rank].dim = 0;
    for (; seconds > 0 && !all_have_model(x, dim); seconds--)
        ck_ok(service_run(&sites, 1));
    ck_assert(all_have_model(x, dim));
    ck_assert_uint_eq(sites.quarantines, 0);
}

static void
reach_wards(int seconds)
{
    double x[WARDS];
    const size_t dim = solve_wards(x);

    reach_model(x, dim, seconds);
}

static void
found_with_wards(size_t founders, const char *const *keys)
{
    prepare_strict(founders, keys);
    sites.skips_solver = true;
    for (size_t rank = 0; rank < founders; rank++)
        write_wards(rank, 0);
    ck_ok(service_start(&sites, ALL));
    reach_wards(SOON);
}

/* The other sites' files are broken by now, so they must use the rows in their memory. */
START_TEST(a_new_level_continues_from_the_present_model)
{
    static const char *const keys[][5] = { { "max-nodes", "5" },
                                           { "topology", "path" },
                                           { "method", "gt" },
                                           { "method", "tree-lbfgs", "tolerance", "1e-12" } };

    found_with_wards(4, keys[_i]);
    const service_site before = sites.sites[0];
    const double carried[] = { before.x[0], 0, before.x[1], before.x[2] };
    const p2p_vec *saved = &machine_of(0)->continuous.state.model;

    for (size_t rank = 0; rank < 3; rank++)
        spoil_file(rank, "junk");
    write_wards(3, WARD_C);
    restart(SITE_3);
    for (int k = 0; k < 10000 && saved->dim == 3; k++)
        ck_ok(service_run(&sites, 0.001));
    ck_assert_uint_eq(saved->dim, 4);
    for (size_t k = 0; k < 4; k++)
        ck_assert_double_eq_tol(((double *)saved->data)[k], carried[k], 1e-4);
    reach_wards(SOON);
    ck_assert_int_eq(sites.sites[0].verdict.outcome, P2P_CONVERGED);
    ck_assert_uint_eq(sites.restarts, 3);
}
END_TEST

/* The service gets the new model without site 2, which returns with another new level. */
START_TEST(a_new_level_waits_for_no_absent_site)
{
    found_with_wards(3, (const char *const[]){ "return-timeout", "5", NULL });
    ck_ok(service_kill(&sites, SITE_2, 0));
    write_wards(1, WARD_A);
    restart(SITE_1);
    reach_wards(SOON);
    write_wards(2, WARD_E);
    ck_ok(service_start(&sites, ALL));
    reach_wards(SOON);
}
END_TEST

/* A new member brings a level. It ends with a correction of its file, or with its removal. */
START_TEST(a_level_lasts_as_long_as_a_member_has_it)
{
    size_t seat;

    found_with_wards(2, with_seats);
    ck_ok(service_add(&sites, &seat));
    write_wards(seat, WARD_A);
    ck_ok(service_start(&sites, ALL));
    reach_wards(SOON);
    if (_i == 0) {
        write_wards(seat, 0);
        restart(1u << seat);
    } else {
        ck_ok(service_remove(&sites, seat));
    }
    reach_wards(SOON);
}
END_TEST

static int
lose_some_columns(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    p2pi_header header;

    (void)user, (void)from, (void)to, (void)delay;
    return p2pi_header_read(&header, packet->bytes, packet->len) != P2P_OK || header.kind != P2PI_COLUMNS ||
           below(&sites.random, 1) < 0.7;
}

/* Sites change their levels amid kills, partitions, lost messages and lost state files. Site 0 keeps its state. */
START_TEST(levels_agree_after_random_faults)
{
    char path[SERVICE_PATH];

    found_with_wards(4, _i % 2 == 0 ? with_seats : (const char *const[]){ "topology", "ring", NULL });
    sites.random = p2p_random_open((uint64_t)_i, 0, 0, P2P_STREAM_DATA);
    p2pi_sim_set_fate(sites.network, lose_some_columns, NULL);
    for (int step = 0; step < 25; step++) {
        const size_t rank = (size_t)below(&sites.random, 4);
        const double fault = below(&sites.random, 1);

        ck_ok(service_kill(&sites, fault < 0.7 ? 1u << rank : 0, 0));
        if (fault < 0.4)
            write_wards(rank, (unsigned)below(&sites.random, 1 << WARDS));
        if (fault < 0.1 && rank > 0)
            unlink(service_state_path(&sites, rank, path));
        if (fault > 0.85)
            service_split(&sites, (unsigned)below(&sites.random, 16));
        ck_ok(service_start(&sites, (unsigned)below(&sites.random, 16) | (fault < 0.4 ? 1u << rank : 0)));
        ck_ok(service_run(&sites, pow(10, below(&sites.random, 3) - 2)));
    }
    service_split(&sites, 0);
    ck_ok(service_start(&sites, ALL));
    reach_wards(3 * SOON);
}
END_TEST

/* The problem, and the rows of the founders and of the new class. */
static const char *const new_classes[][3] = {
    { "softmax:lambda=1", "1,cat\n2,dog\n3,fox\n4,cat\n", "5,bee\n6,bee\n" },
    { "softmax:lambda=1", "1,0\n2,1\n3,2\n4,0\n", "5,3\n6,3\n" },
    { "logistic:lambda=1", "1,no\n2,yes\n3,no\n4,yes\n", "5,yse\n6,yse\n" },
};

/* A third class does not fit a logistic regression, which must end only the site that has it. */
START_TEST(a_new_class_is_added_if_the_problem_allows_it)
{
    const char *const *given = new_classes[_i];
    char text[200];

    prepare_strict(3, (const char *const[]){ "problem", given[0], "return-timeout", "5", NULL });
    sites.skips_solver = true;
    snprintf(text, sizeof text, "u,y\n%s", given[1]);
    for (size_t rank = 0; rank < 3; rank++)
        spoil_file(rank, text);
    ck_ok(service_start(&sites, ALL));
    ck_ok(service_run(&sites, 30));
    const size_t dim = sites.sites[0].dim;

    snprintf(text, sizeof text, "u,y\n%s%s", given[1], given[2]);
    spoil_file(2, text);
    restart(SITE_2);
    if (_i == 2) {
        ck_assert_int_ne(service_run(&sites, 10), P2P_OK);
        cluster_exit(&sites.cluster, 2);
    }
    reach_model(NULL, _i == 2 ? dim : dim + 2, SOON);
}
END_TEST

/* ---- a member that forges messages */

/* Reports the edges 0-2 and 1-2 as down, with the largest possible version number. */
static void
forge_edges(size_t sender)
{
    uint8_t bytes[P2PI_CONTROL_MAX];

    for (uint32_t low = 0; low < 2; low++)
        forge(
            sender, P2PI_LINK_STATE, bytes,
            p2pi_edge_write(bytes, &(p2pi_edge){ .low = low, .high = 2, .version = UINT32_MAX, .up = 0, .left = 0 }));
}

/* Sends a forged message about the columns, in which node 1 has the largest possible row count and revision. */
static void
forge_rows(size_t sender)
{
    const p2pi_span columns = p2pi_provider_columns(machine_of(sender)->provider);
    uint8_t bytes[4096];

    ck_assert_uint_le(columns.len, sizeof bytes);
    memcpy(bytes, columns.at, columns.len);
    memset(bytes + 6, 0xff, 5);
    forge(sender, P2PI_COLUMNS, bytes, columns.len);
}

static void
forge_round(size_t sender)
{
    skip_to(sender, 3900000000);
}

static const p2pi_precond *
precond_of(size_t rank)
{
    return p2pi_judge_stored_precond(p2pi_checker_judge(machine_of(rank)->periodic_checks));
}

/* Spreads a preconditioner with the largest possible timestamp, so that no honest one would count as newer. */
static void
forge_precond(size_t sender)
{
    p2pi_machine *machine = machine_of(sender);
    double memory[FEATURES * FEATURES + 64] = { 0 };
    uint8_t payload[P2PI_CHECK_MESSAGE_MAX + sizeof memory];
    const p2pi_precond *own = precond_of(sender);
    const p2pi_precond forged = p2pi_precond_in(memory, own->dim, own->head->has_matrix);
    const p2pi_check_message m = { .wave = P2PI_WAVE_PRECOND, .flags = own->head->has_matrix ? P2PI_HAS_HESSIAN : 0 };
    const size_t start = p2pi_check_message_write(payload, &m), bytes = p2pi_precond_length(own->dim, *own->head);

    ck_assert_uint_le(bytes, sizeof memory);
    memcpy(memory, own->head, bytes);
    p2pi_precond_seal(&forged, UINT64_MAX, machine->node.round);
    memcpy(payload + start, memory, bytes);
    p2pi_outbox_flood(machine->outbox, P2PI_NOBODY, P2PI_CHECK, payload, start + bytes);
    ck_ok(service_run(&sites, 10));
    ck_assert(precond_of(2)->head->timestamp == UINT64_MAX);
}

static int
lose_cards(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    p2pi_header header;

    (void)user, (void)from, (void)to, (void)delay;
    return p2pi_header_read(&header, packet->bytes, packet->len) != P2P_OK || header.kind != P2PI_PEER_RECORDS;
}

/*
 * Node 3 forges a message, and is removed while node 2 is cut off. Node 2 reconnects before it receives the record of
 * the removal (a card), so only nodes 0 and 1 have started new sessions by then. In the end, none of the four
 * forgeries may have left a trace.
 */
START_TEST(a_removal_ends_the_harm)
{
    static void (*const lies[])(size_t) = { forge_edges, forge_rows, forge_round, forge_precond };

    found(4, with_seats);
    lies[_i](3);
    ck_ok(service_run(&sites, 5));
    service_split(&sites, SITE_2);
    ck_ok(service_remove(&sites, 3));
    ck_ok(service_run(&sites, 30));
    p2pi_sim_set_fate(sites.network, lose_cards, NULL);
    service_split(&sites, 0);
    ck_ok(service_run(&sites, 30));
    ck_assert_uint_eq(sites.restarts, 2);
    p2pi_sim_set_fate(sites.network, NULL, NULL);
    change_table(1);
    ck_ok(service_reach_optimum(&sites, SOON));
    for (size_t rank = 0; rank < 3; rank++) {
        check_rows(rank, 1);
        ck_assert_uint_lt(sites.sites[rank].round, 10000);
        ck_assert_uint_lt(precond_of(rank)->head->timestamp >> 32, 10000);
        ck_assert_uint_eq(machine_of(rank)->node.graph.down, 0);
    }
}
END_TEST

/* Makes the first `receivers` sites publish a false model, as a forged convergence check would. */
static void
forge_model(size_t receivers, double size)
{
    const double x[FEATURES] = { size };

    for (size_t rank = 0; rank < receivers; rank++)
        ck_assert(p2pi_continuous_publish(machine_of(rank), (p2p_view){ x, FEATURES, P2P_F64 },
                                          &sites.sites[rank].verdict));
}

/*
 * Both sites restart from a saved model so large that the error bound overflows. They must still reach the optimum,
 * rather than accept that model as converged.
 */
START_TEST(a_model_whose_bound_overflows_is_not_good)
{
    found(2, with_seats);
    forge_model(2, 1e300);
    restart(ALL);
    ck_ok(service_reach_optimum(&sites, SOON));
}
END_TEST

/*
 * Sites 0 and 1 have saved a huge model, as if site 2 had forged it. Any removal invalidates the saved model, so
 * once site 2 is removed they must start from x_0 and reach the optimum. In the second case, a power cut follows the
 * removal at once, and they must not use the model in their state files either.
 */
START_TEST(a_forged_model_ends_with_its_sender)
{
    found(3, with_seats);
    forge_model(2, 1e160);
    ck_ok(service_remove(&sites, 2));
    if (_i == 1)
        restart(ALL);
    ck_ok(service_reach_optimum(&sites, SOON));
}
END_TEST

/*
 * Nodes 0 and 2 remove the key of node 3, which is the second neighbour of each, and it attacks between the two
 * removals. Node 1 is not its neighbour, but must recover too.
 */
START_TEST(a_removed_key_ends_the_harm_without_seats)
{
    found(4, (const char *const[]){ "topology", "ring", "return-timeout", "5", NULL });
    p2pi_machine_client(machine_of(0)).changed(machine_of(0), 1, P2PI_LINK_REMOVED);
    ck_ok(service_reach_optimum(&sites, SOON));
    forge_round(3);
    forge_precond(3);
    forge_model(3, 1e160);
    ck_ok(service_kill(&sites, SITE_3, 0));
    p2pi_machine_client(machine_of(2)).changed(machine_of(2), 1, P2PI_LINK_REMOVED);
    ck_ok(service_reach_optimum(&sites, SOON));
    ck_assert_uint_lt(sites.sites[1].round, 10000);
    ck_assert_uint_lt(precond_of(1)->head->timestamp >> 32, 10000);
}
END_TEST

START_TEST(the_last_member_makes_models)
{
    found(2, with_seats);
    ck_ok(service_remove(&sites, 1));
    ck_ok(service_reach_optimum(&sites, SOON));
    change_table(0);
    ck_ok(service_reach_optimum(&sites, SOON));
    ck_ok(service_add(&sites, &(size_t){ 0 }));
    start_all();
}
END_TEST

/* In a run with a round limit, seat 2 gets a new member, and then a founder or a later member changes its data. */
START_TEST(a_seat_takes_other_data_only_from_a_new_member)
{
    const size_t changed = _i == 0 ? 1 : 3;

    prepare(3, (const char *const[]){ "max-nodes", "5", "rounds", "1000000", "tolerance", "0", NULL });
    sites.skips_solver = true;
    ck_ok(service_start(&sites, ALL));
    ck_ok(service_run(&sites, 3));
    ck_ok(service_remove(&sites, 2));
    ck_ok(service_run(&sites, 3));
    for (int k = 0; k < 2; k++) {
        ck_ok(service_add(&sites, &(size_t){ 0 }));
        ck_ok(service_start(&sites, ALL));
        ck_ok(service_run(&sites, 3));
    }
    check_rows(0, 2);
    change_table(changed);
    ck_assert_int_ne(service_run(&sites, 3), P2P_OK);
    ck_assert_ptr_nonnull(strstr(p2pi_machine_look(machine_of(changed)).message, "have changed since it took part"));
}
END_TEST

/* Node 0 removes the member in seat 2 from within its on_model callback. The two others restart once each. */
START_TEST(a_callback_removes_a_member)
{
    found(3, with_seats);
    sites.unwanted = 2;
    ck_ok(service_run(&sites, SOON));
    ck_assert_uint_eq(sites.restarts, 2);
    ck_ok(service_reach_optimum(&sites, SOON));
}
END_TEST

/* edges[1] leads to node 2. Once its first quarantine has expired, a single bad message starts the next. */
START_TEST(junk_of_a_member_leads_to_its_quarantine)
{
    found(3, with_seats);
    for (int k = 0; k < P2PI_STRIKES; k++)
        forge(2, P2PI_LINK_STATE, "junk", 4);
    ck_ok(service_run(&sites, 60));
    for (size_t rank = 0; rank < 2; rank++)
        ck_assert_int_eq(machine_of(rank)->node.edges[1].state, P2PI_QUARANTINED);
    ck_ok(service_reach_optimum(&sites, 4 * SOON));
    ck_ok(service_run(&sites, 10));
    forge(2, P2PI_LINK_STATE, "junk", 4);
    ck_ok(service_run(&sites, 1));
    ck_assert_int_eq(machine_of(0)->node.edges[1].state, P2PI_QUARANTINED);
}
END_TEST

/* ---- an average, which has no state folder */

static double averages[4];

static void
keep_average(void *user, const p2p_report *report)
{
    (void)user;
    averages[report->rank] = *(const double *)report->x.data;
}

static void
start_averaging(cluster *nodes, p2p_swarm *swarm, size_t count)
{
    for (size_t rank = 0; rank < count; rank++) {
        const p2p_node_config config = {
            .size = sizeof config, .swarm = swarm, .rank = rank, .on_model = keep_average
        };

        ck_ok(p2p_simulator_node(nodes->simulator, &nodes->node[rank], &config));
        p2pi_stepping_settle(nodes->node[rank]);
    }
}

/* Three nodes begin again with their inputs, while the fourth one has the old average. */
START_TEST(an_average_survives_a_restart_during_a_partition)
{
    static const char *const keys[] = { "problem",   "consensus:dim=1", "rounds", "unlimited",
                                        "tolerance", "1e-12",           NULL };
    p2p_swarm *swarm;
    cluster nodes;

    ck_ok(cluster_open(&nodes, 4, 0));
    ck_ok(cluster_describe(&swarm, 4, keys));
    ck_ok(p2p_swarm_set(swarm, "min-nodes", "3"));
    ck_ok(p2p_swarm_set(swarm, "return-timeout", "20"));
    ck_ok(p2p_swarm_set(swarm, "connect-timeout", "300"));
    start_averaging(&nodes, swarm, 4);
    ck_ok(cluster_run_for(&nodes, NULL, NULL, SOON));
    p2pi_sim *network = nodes.node[3]->driver.simulated.network;
    const double of_all = averages[0];

    p2pi_sim_side(network, 3, 1);
    for (size_t rank = 0; rank < 3; rank++)
        cluster_kill(&nodes, rank);
    start_averaging(&nodes, swarm, 3);
    ck_ok(cluster_run_for(&nodes, NULL, NULL, SOON));
    ck_assert_double_ne_tol(averages[0], of_all, 0.01);
    p2pi_sim_side(network, 3, 0);
    ck_ok(cluster_run_for(&nodes, NULL, NULL, SOON));
    for (size_t rank = 0; rank < 4; rank++)
        ck_assert_double_eq_tol(averages[rank], of_all, 1e-5);
    cluster_close(&nodes);
    p2p_swarm_destroy(&swarm);
}
END_TEST

START_TEST(a_forged_version_does_not_last)
{
    found(4, with_seats);
    forge_edges(3);
    ck_ok(service_run(&sites, 30));
    for (size_t rank = 0; rank < 4; rank++)
        ck_assert_uint_eq(machine_of(rank)->node.graph.down, 0);
}
END_TEST

/* Changing the saved smoothness constant makes site 1's state look like that of a different founding. */
START_TEST(a_site_of_another_founding_is_quarantined)
{
    found(2, with_seats);
    restart(SITE_1);
    machine_of(1)->continuous.state.agreed[0].values[P2PI_AGREED_L] += 1;
    ck_ok(service_run(&sites, 5));
    ck_assert_int_eq(machine_of(1)->node.edges[0].state, P2PI_QUARANTINED);
}
END_TEST

/*
 * Node 3 is new to node 0. It is reachable at first, but then reports that its edges are still down. Its absence must
 * be recorded from round 0, as for a site that has not yet joined.
 */
START_TEST(a_new_member_with_edges_that_are_down_has_not_failed)
{
    found(3, with_seats);
    ck_ok(service_add(&sites, &(size_t){ 0 }));
    start_all();
    p2pi_machine *machine = machine_of(0);
    const size_t i = p2pi_neighbour_of(&machine->node, 3);
    const p2pi_absences *absences = p2pi_link_state_absences(machine->link_state);
    uint8_t bytes[P2PI_CONTROL_MAX];

    ((p2pi_node_edge *)(uintptr_t)machine->node.edges)[i].was_up = 0;
    p2pi_link_state_seat(machine->link_state, 3);
    for (uint32_t rank = 0; rank < 3; rank++) {
        const size_t len = p2pi_edge_write(bytes, &(p2pi_edge){ .low = rank, .high = 3, .version = 5 });

        p2pi_link_state_take(machine->link_state, &(p2pi_node_message){ .header.payload = len, .payload = bytes });
    }
    ck_assert_uint_eq(machine->node.graph.reached, 3);
    ck_assert_uint_gt(absences->count, 0);
    ck_assert_uint_eq(absences->list[absences->count - 1].rank, 3);
    ck_assert_uint_eq(absences->list[absences->count - 1].from, 0);
}
END_TEST

/* ---- parts of different ages */

/*
 * Two sites restart in round 1 during a partition, which heals before any grace period has expired. They must catch
 * up with the round number of the others.
 */
START_TEST(parts_merge_within_the_grace)
{
    const unsigned young = _i == 0 ? SITE_0 | SITE_1 : SITE_2 | SITE_3;

    found(4, with_seats);
    skip_to(3, 2600000);
    service_split(&sites, young);
    restart(young);
    ck_ok(service_run(&sites, 3));
    service_split(&sites, 0);
    ck_ok(service_run(&sites, 30));
    for (size_t rank = 0; rank < 4; rank++)
        ck_assert_uint_ge(machine_of(rank)->node.round, 2600000);
}
END_TEST

/* ---- a second founding */

static int
lose_edge_of_new_members(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    (void)user, (void)packet, (void)delay;
    return from < 2 || to < 2;
}

START_TEST(a_founding_needs_no_edge_between_new_members)
{
    char path[SERVICE_PATH];

    found(2, with_seats);
    for (int k = 0; k < 3; k++) {
        ck_ok(service_add(&sites, &(size_t){ 0 }));
        start_all();
    }
    ck_ok(service_kill(&sites, ALL, 0));
    for (size_t rank = 0; rank < 5; rank++)
        ck_assert_int_eq(unlink(service_state_path(&sites, rank, path)), 0);
    p2pi_sim_set_fate(sites.network, lose_edge_of_new_members, NULL);
    start_all();
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("service");
    TCase *tc = tcase_create("service");

    tcase_add_checked_fixture(tc, NULL, close_service);
    tcase_add_test(tc, a_model_lists_the_rows_that_it_fits);
    tcase_add_loop_test(tc, parts_merge_although_they_are_a_month_apart, 0, 2);
    tcase_add_loop_test(tc, a_service_follows_a_table_under_steady_churn, 0, 4);
    tcase_add_test(tc, a_start_waits_for_a_late_site_but_for_no_edge);
    tcase_add_test(tc, a_service_outlasts_its_round_numbers);
    tcase_add_loop_test(tc, only_a_majority_replaces_the_model, 0, 2);
    tcase_add_loop_test(tc, sites_with_damaged_files_wait_for_the_state, 0, 2);
    tcase_add_loop_test(tc, other_methods_follow_tables_and_restarts, 0, COUNT(methods));
    tcase_add_loop_test(tc, a_service_without_checks_keeps_no_state, 0, 2);
    tcase_add_loop_test(tc, a_removal_ends_the_harm, 0, 4);
    tcase_add_test(tc, a_model_whose_bound_overflows_is_not_good);
    tcase_add_loop_test(tc, a_forged_model_ends_with_its_sender, 0, 2);
    tcase_add_test(tc, a_removed_key_ends_the_harm_without_seats);
    tcase_add_test(tc, the_last_member_makes_models);
    tcase_add_loop_test(tc, a_seat_takes_other_data_only_from_a_new_member, 0, 2);
    tcase_add_loop_test(tc, a_stop_between_two_sessions_reaches_all_nodes, 0, 2);
    tcase_add_test(tc, a_new_session_without_memory_ends_the_node);
    tcase_add_test(tc, a_successor_uses_the_rows_that_were_tested);
    tcase_add_loop_test(tc, a_file_may_grow_during_a_reload, 0, COUNT(appended));
    tcase_add_loop_test(tc, a_broken_export_is_refused, 0, 2 * BREAKAGES);
    tcase_add_loop_test(tc, real_drift_is_accepted, 0, 4);
    tcase_add_test(tc, a_file_may_cover_only_the_latest_period);
    tcase_add_test(tc, a_confirmed_change_becomes_the_reference);
    tcase_add_loop_test(tc, a_cut_is_told_from_a_deletion, 0, COUNT(shorter_files));
    tcase_add_test(tc, an_earlier_version_is_no_cut);
    tcase_add_test(tc, tested_rows_follow_a_new_pooling);
    tcase_add_loop_test(tc, a_founding_waits_for_a_corrected_table, 0, 12);
    tcase_add_loop_test(tc, a_founding_waits_for_a_corrected_label, 0, 3 * COUNT(wrong_labels));
    tcase_add_test(tc, a_tolerance_out_of_reach_causes_few_restarts);
    tcase_add_test(tc, a_callback_removes_a_member);
    tcase_add_loop_test(tc, a_table_that_is_too_steep_is_refused_before_the_node_leaves, 0, 3);
    tcase_add_test(tc, junk_of_a_member_leads_to_its_quarantine);
    tcase_add_loop_test(tc, the_service_recovers_from_a_huge_cell, 0, 18);
    tcase_add_test(tc, a_forged_version_does_not_last);
    tcase_add_test(tc, a_new_member_with_edges_that_are_down_has_not_failed);
    tcase_add_test(tc, a_site_of_another_founding_is_quarantined);
    tcase_add_loop_test(tc, parts_merge_within_the_grace, 0, 2);
    tcase_add_test(tc, a_founding_needs_no_edge_between_new_members);
    suite_add_tcase(suite, tc);
    tc = tcase_create("levels");
    tcase_add_checked_fixture(tc, NULL, close_service);
    tcase_add_loop_test(tc, a_new_level_continues_from_the_present_model, 0, 4);
    tcase_add_test(tc, a_new_level_waits_for_no_absent_site);
    tcase_add_loop_test(tc, a_level_lasts_as_long_as_a_member_has_it, 0, 2);
    tcase_add_loop_test(tc, levels_agree_after_random_faults, 0, 8);
    tcase_add_loop_test(tc, a_new_class_is_added_if_the_problem_allows_it, 0, COUNT(new_classes));
    suite_add_tcase(suite, tc);
    tc = tcase_create("average");
    tcase_add_test(tc, an_average_survives_a_restart_during_a_partition);
    suite_add_tcase(suite, tc);
    tc = tcase_create("tables");
    tcase_set_tags(tc, "once");
    tcase_add_checked_fixture(tc, NULL, close_service);
    tcase_add_test(tc, a_site_reads_300_tables);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
