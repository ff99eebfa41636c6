/*
 * One site of a star fails at each of the last STEPS messages of a run, or before the first round. The timeouts are
 * those of a swarm made by p2popt invite, so a site that waits in vain would wait for two weeks.
 */
#include "cluster.h"
#include "core/node/stepping.h"
#include "random_choice.h"
#include "runner.h"
#include "site_tables.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { SITES = 3, STEPS = 14, SHORT = 5, MAX_WAIT = 180 /* seconds */, LOG_BYTES = 1 << 14 };

/*
 * INTERRUPT is an orderly exit. CUT drops the victim's packets in both directions, and MUTE only those that it sends.
 */
typedef enum { KILL, INTERRUPT, CUT, MUTE, FAULTS } fault_kind;

typedef struct {
    double started, result_at, ended_at; /* NaN: not yet */
    char log[LOG_BYTES];                 /* of its last start, with the error */
} site_view;

typedef struct {
    cluster cluster;
    p2p_swarm *swarms[SITES];
    size_t victim, step; /* the fault follows this number of messages from and to the victim */
    fault_kind fault;
    double length; /* until the link works again, or the command is repeated */
    size_t messages;
    double fault_at;
    int has_signal, has_restarted;
    site_view of[SITES];
} trial;

static p2p_identity identities[SITES];

static void
set_up(void)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    static site_table table;
    char path[16];

    for (size_t i = 0; i < SITES; i++) {
        table_draw(&table, &random);
        table.rows = 10;
        snprintf(path, sizeof path, "%zu.csv", i);
        ck_ok(table_write(&table, path));
        ck_ok(p2p_identity_new(&identities[i]));
    }
}

/* ---- the sites */

/* Called for each packet. Starts the fault when it is due, and returns 0 to drop the packet. */
static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    trial *t = user;
    const double now = cluster_now(&t->cluster);

    (void)packet, (void)delay;
    if (from != t->victim && to != t->victim)
        return 1;
    if (t->messages++ == t->step) {
        t->fault_at = cluster_wake(&t->cluster, t->victim, now);
        cluster_wake(&t->cluster, t->victim, now + t->length);
    }
    if (t->fault == KILL)
        return isnan(t->fault_at) || t->has_restarted;
    return !(now < t->fault_at + t->length && (t->fault == CUT || (t->fault == MUTE && from == t->victim)));
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    site_view *s = &((trial *)user)->of[rank];

    (void)level;
    snprintf(s->log + strlen(s->log), sizeof s->log - strlen(s->log), "%s\n", line);
}

/* Records when a site has its result, which is when the command-line tool would write the model. */
static void
on_report(void *user, const p2p_report *report)
{
    trial *t = user;
    site_view *s = &t->of[report->rank];

    if (report->end != P2P_END_TOLERANCE)
        return;
    s->result_at = cluster_now(&t->cluster);
}

static void
start(trial *t, size_t rank)
{
    const p2p_node_config config = { .size = sizeof config,
                                     .swarm = t->swarms[rank],
                                     .rank = rank,
                                     .identity = &identities[rank],
                                     .on_report = on_report,
                                     .on_log = on_log,
                                     .user = t };

    t->of[rank] = (site_view){ .started = cluster_now(&t->cluster), .result_at = NAN, .ended_at = NAN, .log = "" };
    ck_ok(p2p_simulator_node(t->cluster.simulator, &t->cluster.node[rank], &config));
    p2pi_sim_set_fate(t->cluster.node[rank]->driver.simulated.network, fate, t);
}

/* Kills or interrupts the victim once, and restarts it after the fault unless it already has its result. */
static void
disturb(trial *t)
{
    p2p_node *node = t->cluster.node[t->victim];

    if (!t->has_signal && node != NULL && t->fault == KILL) {
        t->of[t->victim].ended_at = cluster_now(&t->cluster);
        cluster_kill(&t->cluster, t->victim);
    } else if (!t->has_signal)
        p2p_node_leave(node, P2P_LEAVE_TO_REJOIN);
    t->has_signal = 1;
    if (cluster_now(&t->cluster) >= t->fault_at + t->length && !t->has_restarted && node == NULL &&
        isnan(t->of[t->victim].result_at)) {
        t->has_restarted = 1;
        start(t, t->victim);
    }
}

static void
attend(trial *t, size_t rank)
{
    p2p_event event = { .size = sizeof event, .kind = P2P_EVENT_MORE };

    if (rank == t->victim && t->fault <= INTERRUPT && !isnan(t->fault_at))
        disturb(t);
    while (t->cluster.node[rank] != NULL && event.kind != P2P_EVENT_WAIT) {
        ck_ok(p2p_node_step(t->cluster.node[rank], &event));
        if (event.kind != P2P_EVENT_END)
            continue;
        t->of[rank].ended_at = cluster_now(&t->cluster);
        on_log(t, 0, rank, event.message);
        cluster_exit(&t->cluster, rank);
    }
}

static void
run_until(trial *t, double time)
{
    for (size_t rank; cluster_now(&t->cluster) < time && p2p_simulator_step(t->cluster.simulator, &rank) == P2P_OK;)
        attend(t, rank);
}

static trial *
new_trial(size_t victim)
{
    trial *t = calloc(1, sizeof *t);

    *t = (trial){ .victim = victim, .step = SIZE_MAX, .fault_at = NAN };
    ck_ok(cluster_open(&t->cluster, SITES, 0));
    for (size_t i = 0; i < SITES; i++) {
        char data[32];

        snprintf(data, sizeof data, "csv:label=y:%zu.csv", i);
        ck_ok(cluster_describe(&t->swarms[i], SITES,
                               (const char *const[]){ "method", "proximal-newton", "topology", "star", "problem",
                                                      TABLE_PROBLEM, "data", data, "shard", "own", "connect-timeout",
                                                      "14d", NULL }));
    }
    return t;
}

static trial *
run_trial(trial *t)
{
    for (size_t i = 0; i < SITES; i++)
        start(t, i);
    run_until(t, t->length + MAX_WAIT);
    return t;
}

static void
free_trial(trial *t)
{
    cluster_close(&t->cluster);
    for (size_t i = 0; i < SITES; i++)
        p2p_swarm_destroy(&t->swarms[i]);
    free(t);
}

/* ---- the end of a run */

static void
demand(const trial *t, size_t rank, int holds, const char *what)
{
    if (!holds)
        ck_abort_msg("fault %d of site %zu for %g s after message %zu: site %zu %s:\n%.3000s", t->fault, t->victim,
                     t->length, t->step, rank, what, t->of[rank].log);
}

/*
 * A site must either exit within a second of its result, or log why it has none. The others may finish without the
 * victim, with a model of their own rows.
 */
static void
check_site(const trial *t, size_t rank)
{
    const site_view *s = &t->of[rank];

    if (isnan(s->result_at)) {
        demand(t, rank, strstr(s->log, "for the model") || strstr(s->log, "no neighbour is left after"),
               "has no advice");
        return;
    }
    demand(t, rank, s->ended_at <= s->result_at + 1, "stays after its result");
}

/*
 * The victim is the hub or a leaf. A run without faults counts its messages, so that the last ones can be targeted.
 */
START_TEST(each_site_has_the_model_or_says_what_to_do)
{
    const size_t victim = _i == 0 ? 0 : SITES - 1;
    trial *calm = run_trial(new_trial(victim));

    for (size_t rank = 0; rank < SITES; rank++)
        demand(calm, rank, calm->of[rank].ended_at < 5, "waits without a fault");
    for (size_t k = 0; k < 2 * FAULTS * STEPS; k++) {
        trial *t = new_trial(victim);

        t->length = k % 2 == 0 ? SHORT : MAX_WAIT;
        t->fault = (fault_kind)(k / 2 % FAULTS);
        t->step = calm->messages - 1 - k / 2 / FAULTS;
        run_trial(t);
        for (size_t rank = 0; rank < SITES; rank++)
            check_site(t, rank);
        free_trial(t);
    }
    free_trial(calm);
}
END_TEST

/* ---- start-up */

/* Site 1 learns the cause from the centre, although it starts later. */
START_TEST(all_sites_learn_of_an_interrupted_start)
{
    trial *t = new_trial(2);

    start(t, 0);
    start(t, 2);
    run_until(t, 2);
    p2p_node_leave(t->cluster.node[2], P2P_LEAVE_TO_REJOIN);
    run_until(t, 4);
    start(t, 1);
    run_until(t, MAX_WAIT);
    for (size_t rank = 0; rank < 2; rank++) {
        demand(t, rank,
               strstr(t->of[rank].log, "node 2 has withdrawn until it is restarted: it was interrupted") != NULL,
               "lacks the cause");
        demand(t, rank, strstr(t->of[rank].log, "Ctrl-C") != NULL, "does not say how to end its wait");
    }
    start(t, 2);
    run_until(t, 2 * MAX_WAIT);
    for (size_t rank = 0; rank < SITES; rank++)
        demand(t, rank, !isnan(t->of[rank].result_at), "has no model");
    free_trial(t);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("last_steps");
    TCase *tc = tcase_create("last_steps");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, set_up, NULL);
    tcase_add_loop_test(tc, each_site_has_the_model_or_says_what_to_do, 0, 2);
    tcase_add_test(tc, all_sites_learn_of_an_interrupted_start);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
