/*
 * Swarms with noisy gradients: the test for noise, the step rule under faults, and the last check.
 *
 * The last check is the one that averages the models after the last round. The noise moves each centre by up to 0.5,
 * and the limit of 0.1 on the error of the result is empirical.
 */
#include "core/node/protocol/components.h"
#include "swarms.h"

#include <math.h>
#include <p2popt/random.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

enum { NODES = 5, ROUNDS = 300, FINAL_AVERAGE_HOPS = 11 };

static p2p_swarm *swarm;
static p2pi_sim_run *run;
static outcome out;

static struct {
    double unit;  /* of x */
    size_t exact; /* the nodes below this rank have no noise */
    const char *set;
    size_t killed;         /* nodes that the result may lack */
    uint32_t calls[NODES]; /* gradients computed by each node */
} task;

static double
mean_centre(size_t k)
{
    return (double)k - 2;
}

/* The curvature of entry k is 1 + k, and the centres of the nodes are far apart. */
static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const size_t rank = (size_t)((uint32_t *)user - task.calls);
    p2p_random random = p2p_random_open(1, (uint32_t)rank, task.calls[rank]++, 0);
    double noise[SWARM_DIM];

    (void)idx, (void)count;
    p2p_random_uniform(&random, SWARM_DIM, noise);
    for (size_t k = 0; k < SWARM_DIM; k++) {
        const double centre = mean_centre(k) + (double)rank - 2 + (rank >= task.exact ? noise[k] - 0.5 : 0);

        p2p_vec_set(g, k, (1 + (double)k) * (p2p_vec_get(x, k) / task.unit - centre) / task.unit);
    }
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **problem)
{
    static const p2p_layer layer = { .name = "x", .rows = SWARM_DIM, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient, .set = task.set
    };

    (void)user;
    return p2p_problem_new_custom(problem, &table, &task.calls[rank], P2P_F64);
}

static void
set_up(void)
{
    memset(&task, 0, sizeof task);
    task.unit = 1;
}

static void
clean_up(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
}

static void
start(const char *key)
{
    const p2p_sim_links links = { .size = sizeof links, .latency = 0.01, .compute = 0.01 };
    p2p_node_config config;

    swarm = swarm_of(NODES, KEYS("rounds=300", key));
    config = config_of(swarm, &out);
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
}

static void
run_to(uint32_t round, size_t final_average_hops)
{
    const p2pi_machine *first = p2pi_sim_run_machine(run, 0);

    while (first->node.round < round || first->final_average.hops < final_average_hops)
        ck_assert(p2pi_sim_run_step(run));
}

/* All nodes that are left have one model near `expected`. NULL: the mean of the centres. */
static void
ends_at(const double *expected)
{
    while (p2pi_sim_run_step(run))
        continue;
    ck_ok(p2pi_sim_run_status(run));
    const double *model = out.x[p2pi_sim_run_machine(run, 0) != NULL ? 0 : 1];

    for (size_t rank = 0; rank < NODES; rank++)
        for (size_t k = 0; k < SWARM_DIM && p2pi_sim_run_machine(run, rank) != NULL; k++) {
            const p2p_verdict_record verdict = p2pi_machine_verdict(p2pi_sim_run_machine(run, rank));

            ck_assert_uint_le(verdict.missing, task.killed);
            ck_assert_int_eq(verdict.outcome, verdict.missing > 0 ? P2P_PARTIAL : P2P_UNCHECKED);
            ck_assert_uint_eq(out.round[rank], ROUNDS);
            ck_with_log(&out, out.x[rank][k] == model[k], "node %zu has another model", rank);
            ck_assert_double_eq_tol(model[k] / task.unit, expected != NULL ? expected[k] : mean_centre(k), 0.1);
        }
}

/* The unit of x is 1e-6, 1 or 1e6, and no setting says so. */
START_TEST(the_step_size_follows_the_units)
{
    task.unit = pow(1e6, _i - 1);
    start(NULL);
    ends_at(NULL);
}
END_TEST

/* Only the last node has noise. The number of gradients at node 0 shows that it follows the stochastic rules too. */
START_TEST(one_noisy_node_decides_for_all)
{
    enum {
        NOISE_TEST = 2,  /* gradients at x_0, which start-up compares (noise_test.h) */
        LOCAL_STEPS = 4, /* in each round, by default (noisy_acold.h) */
        FINISH_MIN = 8   /* at the final model, to see whether the loss still falls (sgd_finish.h) */
    };

    task.exact = NODES - 1;
    start("tolerance=auto");
    ends_at(NULL);
    ck_assert_uint_ge(task.calls[0], NOISE_TEST + LOCAL_STEPS * ROUNDS + FINISH_MIN);
}
END_TEST

START_TEST(a_given_step_size_stays_constant)
{
    start("step=0.01");
    ends_at(NULL);
    ck_log(&out, "acold:step=0.01,");
    ck_assert_ptr_null(strstr(out.log, "schedule"));
}
END_TEST

/*
 * The free optimum is (-2, -1, 0, 1, 2, 3). The box clips it, and the 1-norm shrinks entry k by 3 / (1 + k). On the
 * simplex, the last two entries are 2 - m / 5 and 3 - m / 6, which add up to 3 for the multiplier m = 60 / 11.
 */
START_TEST(sets_and_a_1_norm_have_their_solutions)
{
    static const struct {
        const char *set;
        double solution[SWARM_DIM];
    } cases[] = { { "(box:lo=-1.5,hi=0.5)", { -1.5, -1, 0, 0.5, 0.5, 0.5 } },
                  { "l1:lambda=3", { 0, 0, 0, 0.25, 1.4, 2.5 } },
                  { "simplex:total=3", { 0, 0, 0, 0, 10.0 / 11, 23.0 / 11 } } };

    task.set = cases[_i].set;
    start(NULL);
    ends_at(cases[_i].solution);
}
END_TEST

START_TEST(a_restarted_node_takes_the_step_size_of_its_neighbours)
{
    start(_i == 0 ? NULL : "straggler-timeout=auto");
    run_to(20, 0);
    p2pi_sim_run_kill(run, 4);
    run_to(80, 0);
    ck_ok(p2pi_sim_run_revive(run, 4));
    ends_at(NULL);
}
END_TEST

/* Node 4 is slower and computes fewer gradients, but the result must remain the unweighted mean of the centres. */
START_TEST(a_skipped_straggler_keeps_its_weight)
{
    start("straggler-timeout=1ms");
    slow_down_node(run, 4, 1.8);
    ends_at(NULL);
    ck_assert_uint_lt(task.calls[4], task.calls[1]);
}
END_TEST

START_TEST(the_last_check_survives_a_failure_in_any_hop)
{
    start(NULL);
    run_to(ROUNDS, (size_t)_i / 3);
    p2pi_sim_run_kill(run, (size_t)_i % 3); /* the root, an inner node, and a leaf */
    task.killed = 1;
    ends_at(NULL);
}
END_TEST

static int
lose_one(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    int *countdown = user;

    (void)from, (void)to, (void)packet, (void)delay;
    return (*countdown)-- != 0;
}

/* Each case loses one packet, seven later than in the case before. The last assertion shows that it was sent. */
START_TEST(the_last_check_survives_a_lost_message)
{
    int countdown = 7 * _i;

    start("topology=path");
    run_to(ROUNDS, 1);
    p2pi_sim_set_fate(p2pi_sim_run_network(run), lose_one, &countdown);
    ends_at(NULL);
    ck_assert_int_lt(countdown, 0);
}
END_TEST

Suite *
noise_suite(void)
{
    Suite *suite = suite_create("noise");
    TCase *tc = tcase_create("noise");

    tcase_add_checked_fixture(tc, set_up, clean_up);
    tcase_add_loop_test(tc, the_step_size_follows_the_units, 0, 3);
    tcase_add_test(tc, one_noisy_node_decides_for_all);
    tcase_add_test(tc, a_given_step_size_stays_constant);
    tcase_add_loop_test(tc, sets_and_a_1_norm_have_their_solutions, 0, 3);
    tcase_add_loop_test(tc, a_restarted_node_takes_the_step_size_of_its_neighbours, 0, 2);
    tcase_add_test(tc, a_skipped_straggler_keeps_its_weight);
    tcase_add_loop_test(tc, the_last_check_survives_a_failure_in_any_hop, 0, 3 * FINAL_AVERAGE_HOPS);
    tcase_add_loop_test(tc, the_last_check_survives_a_lost_message, 0, 24);
    suite_add_tcase(suite, tc);
    return suite;
}
