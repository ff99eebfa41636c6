/*
 * A site or a link fails at each message of a study in turn. A site ends with the tables of the pooled rows, or says what
 * its operator can do.
 */
#include "random_choice.h"
#include "runner.h"
#include "study_cluster.h"

#include <ctype.h>
#include <math.h>
#include <stdlib.h>

enum { SITES = 3, ROWS = 10 };
enum { ROUND_TIMEOUT = 10, SHORT = 5, LONGEST_RUN = 600 }; /* seconds */

typedef enum { KILL, INTERRUPT, CUT } fault_kind;

enum { ANY = -1 };

/* The fault follows a number of messages between these sites. `from` is the site that gets a signal. */
typedef struct {
    fault_kind kind;
    int from, to;
    bool both_directions;
} fault;

static const fault faults[] = {
    { CUT, 0, 1, false },   { CUT, 1, 0, false },        { CUT, 0, 2, true },         { CUT, 1, 2, false },
    { CUT, 1, 2, true },    { CUT, 0, ANY, false },      { CUT, 2, ANY, true },       { KILL, 0, ANY, true },
    { KILL, 2, ANY, true }, { INTERRUPT, 0, ANY, true }, { INTERRUPT, 2, ANY, true },
};

typedef struct {
    fault fault;
    size_t step;             /* messages that pass before the fault */
    double length, fault_at; /* seconds until the link works again, or the command is repeated */
    size_t messages, results;
    bool has_signal, has_restarted;
} trial;

static study_cluster sites;
static char *expected;

static void
set_up(void)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    p2p_study *rehearsal;

    ck_ok(study_cluster_open(&sites, SITES, ROWS, &random, 0));
    ck_ok(study_cluster_describe(&sites, SIZE_MAX, EXACT_STUDY,
                                 (const char *const[]){ "connect-timeout", "60", NULL }));
    ck_ok(p2p_study_solve(&rehearsal, "study", EXACT_STUDY,
                          (const char *const[]){ sites.of[0].path, sites.of[1].path, sites.of[2].path }, SITES,
                          NULL));
    ck_ok(p2p_study_check(rehearsal));
    ck_ok(p2p_study_json(rehearsal, &expected));
    p2p_study_destroy(&rehearsal);
}

static void
tear_down(void)
{
    study_cluster_close(&sites);
    free(expected);
}

/* ---- the fault */

static bool
matches(fault f, uint32_t from, uint32_t to)
{
    return (int)from == f.from && (f.to == ANY || (int)to == f.to);
}

static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    trial *t = user;
    const double now = cluster_now(&sites.cluster);

    (void)packet, (void)delay;
    if (!matches(t->fault, from, to) && !(t->fault.both_directions && matches(t->fault, to, from)))
        return 1;
    if (t->messages++ == t->step) {
        t->fault_at = cluster_wake(&sites.cluster, (size_t)t->fault.from, now);
        cluster_wake(&sites.cluster, (size_t)t->fault.from, now + t->length);
    }
    if (t->fault.kind == KILL)
        return isnan(t->fault_at) || t->has_restarted;
    return t->fault.kind == INTERRUPT || !(now < t->fault_at + t->length);
}

static void
signal_site(trial *t, size_t rank)
{
    const study_site *s = &sites.of[rank];

    if (!t->has_signal && s->node != NULL && t->fault.kind == KILL)
        study_cluster_kill(&sites, rank);
    else if (!t->has_signal)
        p2p_node_leave(p2p_study_node_base(s->node), P2P_LEAVE_TO_REJOIN);
    t->has_signal = true;
    if (cluster_now(&sites.cluster) < t->fault_at + t->length || t->has_restarted || s->node != NULL ||
        s->results != NULL)
        return;
    t->has_restarted = true;
    ck_ok(study_cluster_start(&sites, rank));
}

static p2p_status
attend(void *user, size_t rank)
{
    trial *t = user;

    if (t->fault.kind != CUT && (int)rank == t->fault.from && !isnan(t->fault_at))
        signal_site(t, rank);
    study_cluster_attend(&sites, rank);
    return P2P_OK;
}

/* ---- the ends */

/* The texts are compared after the names of the sites. A rehearsal rounds its sums differently. */
static bool
has_expected_tables(char *found)
{
    char *a = strstr(found, "\"outside\""), *b = strstr(expected, "\"outside\"");

    while (*a != '\0' && *b != '\0')
        if (isdigit((unsigned char)*a) && isdigit((unsigned char)*b)) {
            const double x = strtod(a, &a), y = strtod(b, &b);

            if (fabs(x - y) > 1e-10 * y)
                return false;
        } else if (*a++ != *b++)
            return false;
    return *a == *b;
}

static void
demand(const trial *t, size_t rank, bool holds, const char *what)
{
    if (!holds)
        ck_abort_msg("a fault of %g s at message %zu: site %zu %s:\n%.1100s\n%.1100s\n%.1100s", t->length, t->step,
                     rank, what, sites.of[0].log, sites.of[1].log, sites.of[2].log);
}

static void
check_end(trial *t, size_t rank)
{
    const study_site *s = &sites.of[rank];

    if (s->results != NULL) {
        demand(t, rank, has_expected_tables(s->results), "has other tables");
        demand(t, rank, s->error.status == P2P_OK, "fails with the results");
        demand(t, rank, s->ended_at < s->results_at + 3 * ROUND_TIMEOUT + 3, "serves for too long");
        t->results++;
        return;
    }
    demand(t, rank, isinf(t->length), "has lost the results by a short fault");
    if (t->fault.kind == CUT || (int)rank != t->fault.from)
        demand(t, rank, strstr(s->error.text, "node ") && strstr(s->error.text, "for the model"), "has no advice");
}

static trial
run_trial(fault f, size_t step, double length)
{
    trial t = { .fault = f, .step = step, .length = length, .fault_at = NAN };

    ck_ok(study_cluster_reset(&sites));
    sites.fate = fate;
    sites.user = &t;
    for (size_t rank = 0; rank < SITES; rank++)
        ck_ok(study_cluster_start(&sites, rank));
    demand(&t, 0, cluster_run(&sites.cluster, attend, &t, LONGEST_RUN) == P2P_OK, "or another one has no end");
    sites.fate = NULL;
    for (size_t rank = 0; rank < SITES; rank++)
        check_end(&t, rank);
    return t;
}

START_TEST(each_site_has_the_tables_or_says_what_to_do)
{
    const trial calm = run_trial(faults[_i], SIZE_MAX, 0);
    size_t failures = 0;

    for (size_t rank = 0; rank < SITES; rank++)
        demand(&calm, rank, sites.of[rank].ended_at < 5, "waits without a fault");
    for (size_t step = 0; step < calm.messages; step++) {
        run_trial(faults[_i], step, SHORT);
        failures += SITES - run_trial(faults[_i], step, INFINITY).results;
    }
    ck_assert_uint_gt(failures, 0);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("study_cuts");
    TCase *tc = tcase_create("study_cuts");

    tcase_add_checked_fixture(tc, set_up, tear_down);
    tcase_add_loop_test(tc, each_site_has_the_tables_or_says_what_to_do, 0, COUNT(faults));
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
