/* A link is cut at each message of a study in turn. A site ends with the tables of the pooled rows, or with an error. */
#include "cluster.h"
#include "node/stepping.h"
#include "random_choice.h"
#include "runner.h"
#include "site_tables.h"

#include <ctype.h>
#include <math.h>
#include <p2popt/unstable/study.h>
#include <stdio.h>
#include <stdlib.h>

enum { SITES = 3, SHORT = 15, LONGEST_RUN = 600 /* seconds */ };

static const char study_text[] = "columns: {age: {}, dose: {}, weight: {}, y: {}}\n"
                                 "table1: all\n"
                                 "models: {main: {formula: 'linear(y) ~ age + dose + weight', errors: robust}}\n";
static const char *const tables[SITES] = { "0.csv", "1.csv", "2.csv" };

/* Site 0 adds the shares. The link between the other two carries their keys for the masks. */
typedef struct {
    uint32_t from, to;
    int cuts_both_directions;
} link_cut;

static const link_cut cuts[] = { { 0, 1, 0 }, { 1, 0, 0 }, { 0, 2, 1 }, { 1, 2, 0 }, { 1, 2, 1 } };

typedef struct {
    cluster cluster;
    link_cut cut;
    size_t step;           /* messages that pass before the cut */
    double length, cut_at; /* seconds */
    size_t messages, results;
} trial;

static p2p_swarm *swarms[SITES];
static p2p_identity identities[SITES];
static char *expected;

static void
describe(size_t rank)
{
    ck_ok(cluster_describe(&swarms[rank], SITES,
                           (const char *const[]){ "data", tables[rank], "connect-timeout", "60", NULL }));
    ck_ok(p2p_swarm_set_study(swarms[rank], "study", study_text));
    ck_ok(p2p_identity_new(&identities[rank]));
}

static void
set_up(void)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    char *folder = realpath(".", NULL);
    static site_table table;
    p2p_study *rehearsal;

    ck_assert(folder != NULL && setenv("XDG_STATE_HOME", folder, 1) == 0);
    free(folder);
    for (size_t rank = 0; rank < SITES; rank++) {
        table_draw(&table, &random);
        table.rows = 10;
        ck_ok(table_write(&table, tables[rank]));
        describe(rank);
    }
    ck_ok(p2p_study_solve(&rehearsal, "study", study_text, tables, SITES, NULL));
    ck_ok(p2p_study_check(rehearsal));
    ck_ok(p2p_study_json(rehearsal, &expected));
    p2p_study_destroy(&rehearsal);
}

static void
tear_down(void)
{
    for (size_t rank = 0; rank < SITES; rank++)
        p2p_swarm_destroy(&swarms[rank]);
    free(expected);
}

static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    trial *t = user;
    const link_cut c = t->cut;

    (void)packet, (void)delay;
    if (!(from == c.from && to == c.to) && !(c.cuts_both_directions && from == c.to && to == c.from))
        return 1;
    if (t->messages++ == t->step)
        t->cut_at = cluster_now(&t->cluster);
    return !(cluster_now(&t->cluster) < t->cut_at + t->length);
}

/* The texts are compared after the names of the sites. A rehearsal rounds its sums differently. */
static int
has_expected_tables(char *found)
{
    char *a = strstr(found, "\"outside\""), *b = strstr(expected, "\"outside\"");

    while (*a != '\0' && *b != '\0')
        if (isdigit((unsigned char)*a) && isdigit((unsigned char)*b)) {
            const double x = strtod(a, &a), y = strtod(b, &b);

            if (fabs(x - y) > 1e-10 * y)
                return 0;
        } else if (*a++ != *b++)
            return 0;
    return *a == *b;
}

static void
check_end(trial *t, size_t rank, const p2p_event *event)
{
    const p2p_study *study = p2p_node_study(t->cluster.node[rank]);
    char *found;

    if (study == NULL) {
        ck_assert_msg(isinf(t->length) && event->error.status != P2P_OK && strstr(event->error.text, "node ") != NULL,
                      "a cut of %g s at message %zu: site %zu has no tables: \"%s\"", t->length, t->step, rank,
                      event->error.text);
        return;
    }
    ck_ok(p2p_study_json(study, &found));
    ck_assert_msg(has_expected_tables(found), "a cut of %g s at message %zu: site %zu has other tables:\n%.3000s",
                  t->length, t->step, rank, found);
    free(found);
    t->results++;
}

static p2p_status
attend(void *user, size_t rank)
{
    trial *t = user;
    p2p_event event = { .size = sizeof event, .kind = P2P_EVENT_MORE };

    while (t->cluster.node[rank] != NULL && event.kind != P2P_EVENT_WAIT) {
        ck_ok(p2p_node_step(t->cluster.node[rank], &event));
        if (event.kind == P2P_EVENT_END) {
            check_end(t, rank, &event);
            cluster_exit(&t->cluster, rank);
        }
    }
    return P2P_OK;
}

static trial
run_trial(link_cut cut, size_t step, double length)
{
    trial t = { .cut = cut, .step = step, .length = length, .cut_at = NAN };

    ck_ok(cluster_open(&t.cluster, SITES, 0));
    for (size_t rank = 0; rank < SITES; rank++) {
        const p2p_node_config config = {
            .size = sizeof config, .swarm = swarms[rank], .rank = rank, .identity = &identities[rank]
        };

        ck_ok(p2p_simulator_node(t.cluster.simulator, &t.cluster.node[rank], &config));
        p2pi_sim_set_fate(t.cluster.node[rank]->driver.simulated.network, fate, &t);
    }
    ck_ok(cluster_run(&t.cluster, attend, &t, LONGEST_RUN));
    cluster_close(&t.cluster);
    return t;
}

START_TEST(a_cut_link_gives_the_right_tables_or_an_error)
{
    const trial calm = run_trial(cuts[_i], SIZE_MAX, 0);
    size_t failures = 0;

    ck_assert_uint_eq(calm.results, SITES);
    for (size_t step = 0; step < calm.messages; step++) {
        ck_assert_uint_eq(run_trial(cuts[_i], step, SHORT).results, SITES);
        failures += SITES - run_trial(cuts[_i], step, INFINITY).results;
    }
    ck_assert_uint_gt(failures, 0);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("study_cuts");
    TCase *tc = tcase_create("study_cuts");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, set_up, tear_down);
    tcase_add_loop_test(tc, a_cut_link_gives_the_right_tables_or_an_error, 0, COUNT(cuts));
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
