/*
 * Methods whose control variates (corrections of the local gradients) must sum to 0. When a node stops contributing,
 * the method has to restore that sum, or it converges to the wrong point.
 */
#include "trial.h"

enum { NODES = 5, LOST = 2 };

static int
loses_one(void *user, uint32_t round, size_t from, size_t to)
{
    (void)user;
    return round < 30 || from != LOST || to == LOST;
}

/* Node 2 takes part for 30 rounds and is then lost. The other four must reach the optimum of their own functions. */
START_TEST(the_rest_find_their_own_optimum)
{
    static const char *const methods[] = { "scafflix:alpha=1",
                                           "scafflix:alpha=1,step=0.5/L",
                                           "scaffnew",
                                           "scaffold:step=0.2/L,tau=5",
                                           "dasha:step=0.2/L",
                                           "dasha-mvr:step=0.2/L",
                                           "fedcomgate:step=0.2/L,tau=5",
                                           "compose:estimator=shift,step=0.2/L",
                                           "compose:estimator=shift,step=0.2/L,rate=0.3" };
    const int is_in[NODES] = { 1, 1, 0, 1, 1 };
    static trial t;

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, methods[_i], "identity"));
    t.swarm.arrives = loses_one;
    ck_ok(lockstep_rounds(&t.swarm, 0, 900));
    trial_optimum(&t, is_in);
    ck_assert_double_lt(
        p2p_vec_distance(p2pi_engine_iterate(t.swarm.engines[0]), (p2p_view){ t.optimum, t.d, P2P_F64 }), 1e-9);
    trial_close(&t);
}
END_TEST

static const struct {
    const char *method, *compressor;
} served[] = {
    { "sgd:step=0.5/L", "identity" },
    { "ef21:step=0.2/L", "topk:k=50%" },
    { "scaffnew", "identity" },
    { "scaffold:step=0.2/L,tau=5", "identity" },
    { "fedcomgate:step=0.2/L,tau=5", "identity" },
    { "compose:estimator=shift,step=0.2/L", "identity" },
    { "compressed-scaffnew", "auto" },
    { "fednl", "topk:k=50%" },
    { "allreduce:step=0.5/L", "identity" },
    { "scafflix:alpha=1", "identity" },
    { "compose:estimator=shift,collective=all-reduce,step=0.2/L", "identity" },
};

/*
 * From round 30, the root abstains: it leaves its own vectors out of its means. It still has a function of its own,
 * so any remaining use of its gradient would move the result away from the workers' optimum.
 */
START_TEST(a_root_that_only_serves_does_not_count)
{
    const int is_in[NODES] = { 0, 1, 1, 1, 1 };
    static trial t;

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, served[_i].method, served[_i].compressor));
    ck_ok(lockstep_rounds(&t.swarm, 0, 30));
    p2pi_engine_abstain(t.swarm.engines[0]);
    ck_ok(lockstep_rounds(&t.swarm, 30, 1500));
    trial_optimum(&t, is_in);
    ck_assert_double_lt(
        p2p_vec_distance(p2pi_engine_iterate(t.swarm.engines[1]), (p2p_view){ t.optimum, t.d, P2P_F64 }), 1e-9);
    trial_close(&t);
}
END_TEST

Suite *
control_variates_suite(void)
{
    Suite *suite = suite_create("control_variates");
    TCase *tc = tcase_create("control variates");

    tcase_add_loop_test(tc, the_rest_find_their_own_optimum, 0, 9);
    tcase_add_loop_test(tc, a_root_that_only_serves_does_not_count, 0, sizeof served / sizeof *served);
    suite_add_tcase(suite, tc);
    return suite;
}
