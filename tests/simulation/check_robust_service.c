/*
 * Continuous mode with `max-byzantine`, on the virtual clock. VERBOSE=1 prints the logs.
 *
 * Such a service runs a series of *fits*, with a rest between them. The solver of site_tables.h confirms that a
 * published model lies within its certificate.
 */
#include "cluster.h"
#include "core/node/protocol/components.h"
#include "core/node/stepping.h"
#include "core/sim/sim_run.h"
#include "random_choice.h"
#include "runner.h"
#include "scratch_folder.h"
#include "site_tables.h"

#include <p2popt/internal/all.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { NODES = 4, ROWS = 200, NOBODY = 99, SOON = 20 /* seconds */, HOUR = 3600, PATH = FOLDER_MAX + 32 };

typedef struct {
    site_table table;
    p2p_swarm *swarm;
    p2p_data *tested;
    const p2p_data *shards[CLUSTER_CAPACITY];
    p2p_problem *problem; /* NULL: the site reads its file */
    size_t models, rounds, dim;
    double x[FEATURES];
    p2p_verdict_record verdict; /* of x */
} site;

static struct {
    cluster cluster;
    p2p_random random;
    char folder[FOLDER_MAX];
    size_t poisoned; /* its data do not count for the solver */
    site sites[CLUSTER_CAPACITY];
} world;

static void
on_model(void *user, const p2p_report *report)
{
    site *s = user;

    s->models++;
    s->dim = report->x.dim;
    s->verdict = p2p_report_record(report);
    memcpy(s->x, report->x.data, sizeof s->x);
}

static void
on_round(void *user, uint32_t round)
{
    ((site *)user)->rounds += round > 0;
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)user;
    cluster_on_log(&world.cluster, level, rank, line);
}

static const char *
path_of(size_t rank, char path[PATH])
{
    snprintf(path, PATH, "%s/%u.csv", world.folder, (unsigned)rank);
    return path;
}

static void
draw(size_t rank, double slope)
{
    site_table *t = &world.sites[rank].table;
    char path[PATH];

    t->rows = ROWS;
    for (size_t i = 0; i < ROWS; i++) {
        t->y[i] = below(&world.random, 2) - 1;
        for (size_t k = 0; k < FEATURES; k++) {
            t->a[i][k] = below(&world.random, 4) - 2;
            t->y[i] += slope * t->a[i][k] / (double)(k + 1);
        }
    }
    ck_ok(table_write(t, path_of(rank, path)));
}

static void
prepare(size_t count, const char *setting, const char *value)
{
    memset(&world, 0, sizeof world);
    world.random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    world.poisoned = NOBODY;
    ck_ok(scratch_folder_make(world.folder));
    ck_ok(cluster_open(&world.cluster, count, getenv("VERBOSE") != NULL));
    for (size_t rank = 0; rank < count; rank++) {
        char path[PATH], data[PATH + 16];

        snprintf(data, sizeof data, "csv:label=y:%s", path_of(rank, path));
        const char *const keys[] = { "problem",   TABLE_PROBLEM,   "data", data,    "shard", "own", "rounds",
                                     "unlimited", "max-byzantine", "1",    setting, value,   NULL };

        ck_ok(cluster_describe(&world.sites[rank].swarm, count, keys));
        draw(rank, 1);
    }
}

static void
clean_up(void)
{
    cluster_close(&world.cluster);
    for (size_t rank = 0; rank < CLUSTER_CAPACITY; rank++) {
        p2p_swarm_destroy(&world.sites[rank].swarm);
        p2p_data_destroy(&world.sites[rank].tested);
        p2p_problem_destroy(&world.sites[rank].problem);
    }
    scratch_folder_remove(world.folder);
}

static p2p_node_config
config_of(size_t rank)
{
    site *s = &world.sites[rank];

    return (p2p_node_config){ .size = sizeof(p2p_node_config),
                              .swarm = s->swarm,
                              .rank = rank,
                              .problem = s->problem,
                              .on_log = on_log,
                              .on_model = on_model,
                              .user = s };
}

/* `rows` come from the test of a reload, as in p2popt node. NULL: the node reads its file. */
static void
start_with(size_t rank, p2p_data *rows)
{
    site *s = &world.sites[rank];
    const p2p_node_config config = config_of(rank);
    const p2p_node_details details = { .shards = s->shards, .on_round = on_round, .is_restart = rows != NULL };

    p2p_data_destroy(&s->tested);
    s->shards[rank] = s->tested = rows;
    cluster_log(&world.cluster, rank, "starts");
    ck_ok(p2pi_simulator_node(world.cluster.simulator, &world.cluster.node[rank], &config, &details));
    p2pi_stepping_settle(world.cluster.node[rank]);
}

static void
start_all(void)
{
    for (size_t rank = 0; rank < world.cluster.count; rank++)
        start_with(rank, NULL);
}

static void
reload(size_t rank)
{
    const p2p_node_config config = config_of(rank);
    p2p_data *rows;

    ck_ok(p2p_node_check_successor(world.cluster.node[rank], &config, NULL, &rows));
    p2p_node_leave(world.cluster.node[rank], P2P_LEAVE_TO_REJOIN);
    p2pi_stepping_settle(world.cluster.node[rank]);
    p2p_node_destroy(&world.cluster.node[rank]);
    start_with(rank, rows);
}

static void
restart(size_t rank)
{
    cluster_kill(&world.cluster, rank);
    start_with(rank, NULL);
}

static void
run(double seconds)
{
    ck_ok(cluster_run_for(&world.cluster, NULL, NULL, seconds));
    for (size_t rank = 0; rank < world.cluster.count; rank++)
        if (world.cluster.node[rank] != NULL && rank != world.poisoned)
            ck_assert_msg(p2p_node_end(world.cluster.node[rank]) == P2P_END_NONE, "site %zu has ended: %s", rank,
                          p2pi_machine_look(world.cluster.node[rank]->driver.machine).message);
}

/* All honest sites but `absent` have the same model, and it is as good for their present rows as it claims. */
static void
expect_model(size_t absent)
{
    static const double zero[FEATURES];
    const site *first = &world.sites[0];
    const site_table *tables[CLUSTER_CAPACITY];
    size_t count = 0;

    for (size_t rank = 0; rank < world.cluster.count; rank++) {
        const site *s = &world.sites[rank];

        if (rank == absent || rank == world.poisoned)
            continue;
        ck_assert_uint_gt(s->models, 0);
        ck_assert_int_eq(s->verdict.certificate, P2P_CERTIFICATE_VALID);
        ck_assert_mem_eq(s->x, first->x, sizeof s->x);
        tables[count++] = &s->table;
    }
    const double minimum = tables_minimum(tables, count);

    ck_assert_double_le(tables_value(tables, count, first->x) - minimum,
                        first->verdict.optimality * (tables_value(tables, count, zero) - minimum) + 1e-9);
}

static void
expect_rest(void)
{
    const size_t rounds = world.sites[0].rounds;

    run(HOUR);
    ck_assert_uint_eq(world.sites[0].rounds, rounds);
}

static void
begin(size_t count, const char *setting, const char *value)
{
    prepare(count, setting, value);
    start_all();
    run(SOON);
    expect_model(NOBODY);
}

static p2p_health
health_of(size_t rank)
{
    p2p_health health = { .size = sizeof health };

    ck_ok(p2p_node_health(world.cluster.node[rank], &health, NULL, NULL, 0));
    return health;
}

/* ---- the tests */

START_TEST(a_service_publishes_once_and_rests_until_it_is_stopped)
{
    begin(NODES, NULL, NULL);
    expect_rest();
    ck_assert_uint_eq(world.sites[0].models, 1);
    ck_assert(health_of(0).running && health_of(0).reachable == NODES && health_of(0).model_age > HOUR);
    p2p_node_stop(world.cluster.node[3]);
    p2pi_stepping_settle(world.cluster.node[3]);
    ck_assert_int_eq(p2p_node_end(world.cluster.node[3]), P2P_END_STOPPED);
    ck_assert_int_eq(p2p_node_record(world.cluster.node[3]).certificate, P2P_CERTIFICATE_VALID);
    cluster_exit(&world.cluster, 3);
    expect_rest();
    ck_assert_uint_eq(health_of(0).reachable, NODES - 1);
}
END_TEST

/* Site 0 has not reloaded, so the fit must not read its file. The second graph is sparse. */
START_TEST(a_reload_causes_one_fit)
{
    char path[PATH];

    begin(_i == 0 ? NODES : 9, "topology", _i == 0 ? "complete" : "torus");
    const double before = world.sites[0].x[0];
    FILE *file = fopen(path_of(0, path), "w");

    ck_assert(file != NULL && fputs("broken\n", file) >= 0 && fclose(file) == 0);
    draw(2, 1.2);
    reload(2);
    run(SOON);
    expect_model(NOBODY);
    ck_assert(world.sites[0].x[0] != before);
    ck_assert_uint_eq(world.sites[0].models, 2);
    expect_rest();
}
END_TEST

/* In the second case, the site is waiting for a fit, and so has only the columns of the previous one. */
START_TEST(a_reload_in_other_units_is_refused)
{
    begin(NODES, NULL, NULL);
    const p2p_node_config config = config_of(1);
    site_table *t = &world.sites[1].table;
    char path[PATH];
    p2p_data *rows;

    if (_i == 1) {
        cluster_kill(&world.cluster, 3);
        reload(0);
        run(SOON);
    }
    for (size_t i = 0; i < ROWS; i++)
        t->a[i][0] *= 18;
    ck_ok(table_write(t, path_of(1, path)));
    ck_assert_int_ne(p2p_node_check_successor(world.cluster.node[1], &config, NULL, &rows), P2P_OK);
    ck_assert_msg(strstr(p2p_last_error(), "other units") != NULL, "%s", p2p_last_error());
}
END_TEST

static void
write_classes(size_t rank, size_t classes)
{
    site_table *t = &world.sites[rank].table;
    char path[PATH];

    for (size_t i = 0; i < ROWS; i++)
        t->y[i] = i % 5 == 0 ? (double)(i / 5 % classes) : t->a[i][0] > 0;
    ck_ok(table_write(t, path_of(rank, path)));
}

/* The first site with the class stays, although the fits go on without it. */
START_TEST(a_new_class_is_used_once_two_sites_have_it)
{
    prepare(NODES, "problem", "softmax:lambda=0.1");
    for (size_t rank = 0; rank < NODES; rank++)
        write_classes(rank, 3);
    start_all();
    run(2 * SOON);
    const size_t dim = p2p_node_solution(world.cluster.node[0]).dim;

    for (size_t rank = 1; rank <= 2; rank++) {
        ck_assert_uint_eq(world.sites[0].dim, dim);
        write_classes(rank, 4);
        reload(rank);
        run(HOUR / 4);
    }
    for (size_t rank = 0; rank < NODES; rank++) {
        ck_assert_uint_eq(world.sites[rank].dim, dim / 3 * 4);
        ck_assert_mem_eq(world.sites[rank].x, world.sites[0].x, sizeof world.sites->x);
    }
    expect_rest();
}
END_TEST

/* The kills hit the start-up, the rounds, the certification and the rest, and one to three sites. */
START_TEST(killed_sites_come_back_by_themselves)
{
    static const double delays[] = { 0, 0.03, 0.07, 0.12, 0.22, 0.4, 0.62, 0.9, 1.2, 1.3, 3, 6.3, 6.5, 6.7, 10 };

    begin(NODES, NULL, NULL);
    for (size_t k = 0; k < COUNT(delays); k++) {
        reload(0);
        run(delays[k]);
        for (size_t rank = 1; rank <= (size_t)_i; rank++) {
            draw(rank, 1 + 0.01 * (double)k);
            restart(rank);
        }
        run(HOUR / 4);
        expect_model(NOBODY);
        ck_assert_uint_eq(world.sites[0].verdict.missing, 0);
    }
    expect_rest();
}
END_TEST

START_TEST(a_site_that_has_missed_a_fit_catches_up)
{
    begin(NODES, NULL, NULL);
    p2pi_sim *network = world.cluster.node[0]->driver.simulated.network;

    p2pi_sim_side(network, 3, 2);
    draw(1, 1.2);
    reload(1);
    run(HOUR);
    expect_model(3);
    ck_assert_uint_eq(world.sites[3].models, 1);
    p2pi_sim_side(network, 3, 0);
    run(SOON);
    expect_model(NOBODY);
    expect_rest();
}
END_TEST

/* A poisoned member restarts as soon as it has had its fit. An honest site's reload still takes effect. */
START_TEST(one_member_cannot_keep_the_others_busy)
{
    enum { SECONDS = 600, FREE_FITS = 4, SECONDS_PER_FIT = 10 };

    prepare(NODES, NULL, NULL);
    world.poisoned = 3;
    draw(3, 0.3);
    start_all();
    for (size_t seen = 0; cluster_now(&world.cluster) < SECONDS; run(0.25))
        if (world.sites[3].models > seen) {
            seen = world.sites[3].models;
            restart(3);
        }
    ck_assert_uint_gt(world.sites[0].models, FREE_FITS);
    ck_assert_uint_le(world.sites[0].models, FREE_FITS + SECONDS / SECONDS_PER_FIT);
    run(SOON);
    draw(1, 1.2);
    reload(1);
    run(SOON);
    expect_model(NOBODY);
}
END_TEST

/* A digest of another model, and one of the wrong length, from one member. */
START_TEST(a_forged_rest_causes_no_fit)
{
    static const uint8_t bytes[9] = { 1 };

    begin(NODES, NULL, NULL);
    for (size_t i = 0; i < NODES - 1; i++)
        for (size_t len = 7; len <= sizeof bytes; len++)
            ck_assert(
                p2pi_outbox_control(world.cluster.node[3]->driver.machine->outbox, i, P2PI_REST, 0, bytes, len));
    expect_rest();
}
END_TEST

/* Two sites differ from the others, so that no model meets the tolerance until they are corrected. */
START_TEST(an_uncertified_fit_keeps_the_model)
{
    begin(NODES, "tolerance", "0.01");
    draw(1, 0.5);
    draw(2, 1.5);
    reload(1);
    reload(2);
    run(HOUR);
    const size_t rounds = world.sites[0].rounds;

    for (size_t rank = 0; rank < NODES; rank++)
        ck_assert_uint_eq(world.sites[rank].models, 1);
    run(HOUR / 4); /* the attempts have become rare */
    ck_assert_uint_le(world.sites[0].rounds - rounds, rounds / 5);
    draw(1, 1);
    draw(2, 1);
    reload(1);
    reload(2);
    run(SOON);
    expect_model(NOBODY);
    ck_assert_uint_eq(world.sites[0].models, 2);
}
END_TEST

/* Site 3 is too different to be covered. */
START_TEST(an_excluded_site_has_the_outcome_of_the_others)
{
    prepare(NODES, "tolerance", "0.01");
    world.poisoned = 3;
    draw(3, 0.5);
    start_all();
    run(SOON);
    expect_model(NOBODY);
    const site *excluded = &world.sites[3];

    ck_assert_int_eq(excluded->verdict.certificate, P2P_CERTIFICATE_EXCLUDES_SELF);
    ck_assert_int_eq(excluded->verdict.outcome, P2P_APPROXIMATE);
    ck_assert_mem_eq(excluded->x, world.sites[0].x, sizeof excluded->x);
    ck_assert_ptr_nonnull(strstr(p2p_verdict_describe(&excluded->verdict).s, "may not suit this site"));
}
END_TEST

/* Without Hessians, the certificate is a loss ratio, which counts only with an explicit tolerance. */
START_TEST(an_excluded_site_publishes_no_model_that_the_others_reject)
{
    prepare(NODES, "second-order", "no");
    world.poisoned = 3;
    draw(3, -1);
    start_all();
    run(10); /* before the second attempt */
    ck_assert_int_eq(p2p_node_record(world.cluster.node[3]).certificate, P2P_CERTIFICATE_EXCLUDES_SELF);
    for (size_t rank = 0; rank < NODES; rank++)
        ck_assert_uint_eq(world.sites[rank].models, 0);
}
END_TEST

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    const site_table *t = user;
    const double *at = x.data;
    double *out = g.data;

    (void)samples, (void)count;
    for (size_t k = 0; k < FEATURES; k++)
        out[k] = TABLE_LAMBDA * at[k];
    for (size_t i = 0; i < t->rows; i++) {
        double residual = -t->y[i];

        for (size_t k = 0; k < FEATURES; k++)
            residual += t->a[i][k] * at[k];
        for (size_t k = 0; k < FEATURES; k++)
            out[k] += residual * t->a[i][k] / (double)t->rows;
    }
    return P2P_OK;
}

START_TEST(a_change_of_a_user_defined_objective_causes_a_fit)
{
    const p2p_layer layer = { .name = "x", .rows = FEATURES, .cols = 1 };
    const p2p_problem_definition definition = {
        .size = sizeof definition, .layers = &layer, .layer_count = 1, .gradient = gradient
    };

    prepare(NODES, NULL, NULL);
    for (site *s = world.sites; s < world.sites + NODES; s++) {
        p2p_swarm_destroy(&s->swarm);
        ck_ok(cluster_describe(&s->swarm, NODES,
                               (const char *const[]){ "rounds", "unlimited", "max-byzantine", "1", NULL }));
        ck_ok(p2p_problem_new_custom(&s->problem, &definition, &s->table, P2P_F64));
    }
    start_all();
    run(SOON);
    expect_model(NOBODY);
    expect_rest();
    draw(2, 1.05);
    run(SOON);
    ck_assert_uint_eq(world.sites[0].models, 2);
    expect_model(NOBODY);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("robust_service");
    TCase *tc = tcase_create("robust_service");

    setvbuf(stdout, NULL, _IOLBF, 0);
    tcase_add_checked_fixture(tc, NULL, clean_up);
    tcase_add_test(tc, a_service_publishes_once_and_rests_until_it_is_stopped);
    tcase_add_loop_test(tc, a_reload_causes_one_fit, 0, 2);
    tcase_add_loop_test(tc, a_reload_in_other_units_is_refused, 0, 2);
    tcase_add_test(tc, a_new_class_is_used_once_two_sites_have_it);
    tcase_add_loop_test(tc, killed_sites_come_back_by_themselves, 1, NODES);
    tcase_add_test(tc, a_site_that_has_missed_a_fit_catches_up);
    tcase_add_test(tc, one_member_cannot_keep_the_others_busy);
    tcase_add_test(tc, a_forged_rest_causes_no_fit);
    tcase_add_test(tc, an_uncertified_fit_keeps_the_model);
    tcase_add_test(tc, an_excluded_site_has_the_outcome_of_the_others);
    tcase_add_test(tc, an_excluded_site_publishes_no_model_that_the_others_reject);
    tcase_add_test(tc, a_change_of_a_user_defined_objective_causes_a_fit);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
