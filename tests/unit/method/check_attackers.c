/* Robust aggregators ("rules") at a parameter server (the hub, node 0), when the last two of nine nodes attack. */
#include "trial.h"

#include <math.h>
#include <string.h>

enum { NODES = 9, ATTACKERS = 2, DIM = 12 };

/* The forged message is a negative multiple of the honest message. */
static p2p_status
reverse(void *user, uint32_t round, size_t from, size_t to, p2pi_message *message)
{
    static uint8_t bytes[1 + DIM * sizeof(double)];
    double x[DIM];

    (void)user;
    (void)round;
    (void)to;
    if (from < NODES - ATTACKERS || message->len != sizeof bytes)
        return P2P_OK;
    memcpy(x, message->bytes + 1, sizeof x);
    for (size_t i = 0; i < DIM; i++)
        x[i] *= -20;
    bytes[0] = 0;
    memcpy(bytes + 1, x, sizeof x);
    message->bytes = bytes;
    return P2P_OK;
}

/*
 * Returns the hub's relative error after 400 rounds under attack, or infinity if a round fails. For a minimisation,
 * the reference is the optimum of the honest nodes.
 */
static double
error_with(trial *t, const char *topology, const char *rule, const char *method, const char *problem)
{
    int honest[TRIAL_NODES] = { 0 };
    double norm = 0;
    p2p_view x;
    double error;

    trial_open(t, (trial_setup){ .topology = topology, .nodes = NODES, .problem = problem, .seed = 5 });
    for (size_t i = 0; i < NODES - ATTACKERS; i++)
        honest[i] = 1;
    if (strncmp(problem, "quadratic:", 10) == 0)
        trial_optimum(t, honest);
    t->aggregator = rule;
    ck_ok(trial_start(t, method, "identity"));
    t->swarm.said = reverse;
    for (uint32_t k = 0; k < 400; k++)
        if (lockstep_round(&t->swarm, k) != P2P_OK)
            return INFINITY;
    x = p2pi_engine_iterate(t->swarm.engines[0]);
    error = p2p_vec_distance(x, (p2p_view){ t->optimum, t->d, P2P_F64 });
    for (size_t i = 0; i < t->d; i++)
        norm += t->optimum[i] * t->optimum[i];
    return error / sqrt(norm);
}

static const struct {
    const char *method, *problem;
} rows[] = {
    { "gd", "quadratic:dim=12" },
    { "ef-sgd", "quadratic:dim=12" },
    { "sgda-ra:step=0.3/M", "quadratic-game:dim=12" },
    { "m-sgda-ra:step=0.1/M,momentum=0.5", "quadratic-game:dim=12" },
    { "seg-ra", "quadratic-game:dim=12" },
};

/* The nodes have unrelated data, so a rule only keeps the error bounded. The limits 2 and 20 are empirical. */
START_TEST(a_rule_at_the_hub_withstands_attackers)
{
    static trial t;
    double star, complete, mean;

    star = error_with(&t, "star", "nnm|trimmed-mean:f=2", rows[_i].method, rows[_i].problem);
    trial_close(&t);
    complete = error_with(&t, "complete", "nnm|trimmed-mean:f=2", rows[_i].method, rows[_i].problem);
    trial_close(&t);
    mean = error_with(&t, "star", "mean", rows[_i].method, rows[_i].problem);
    trial_close(&t);
    ck_assert_msg(star < 2, "%s: %g with the rule", rows[_i].method, star);
    /* On the complete graph, the honest node 0 aggregates the same vectors as the hub of the star. */
    ck_assert(star == complete);
    ck_assert_msg(!(mean < 20 * star), "%s: %g with the mean", rows[_i].method, mean);
}
END_TEST

/*
 * The trimmed mean needs 2 f + 1 vectors. In gd, only the hub aggregates, and it has four. In gossip, a leaf of the
 * star would have to aggregate too, but has only two.
 */
START_TEST(rules_are_checked_for_the_whole_swarm)
{
    trial t;

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = 4, .problem = "quadratic:dim=12", .seed = 5 });
    t.aggregator = "trimmed-mean:f=1";
    ck_ok(trial_start(&t, "gd", "identity"));
    t.aggregator = "trimmed-mean:f=2";
    ck_fails(trial_start(&t, "gd", "identity"), P2P_EINVAL, "needs at least 5");
    t.aggregator = "trimmed-mean:f=1";
    ck_fails(trial_start(&t, "robust-gossip", "identity"), P2P_EINVAL, "needs at least 3");
    ck_fails(trial_start(&t, "diana", "identity"), P2P_ENOTSUP, "supports only the mean");
    trial_close(&t);
}
END_TEST

Suite *
attackers_suite(void)
{
    Suite *suite = suite_create("attackers");
    TCase *tc = tcase_create("hub");

    tcase_add_loop_test(tc, a_rule_at_the_hub_withstands_attackers, 0, sizeof rows / sizeof rows[0]);
    tcase_add_test(tc, rules_are_checked_for_the_whole_swarm);
    suite_add_tcase(suite, tc);
    return suite;
}
