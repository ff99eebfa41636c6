/*
 * The rules of the methods for rare situations, on diagonal quadratics whose gradients a test can spoil. By default,
 * the curvatures are 1, 0.2, 0.04 and 0.008, so L = 1 and mu = 0.008, and node i has its minimum at i + 1.
 *
 * A probe is an extra gradient at a nearby point, which measures the curvature. To step back is to return to the
 * previous point with a quarter of the step size. A restart continues the run in preconditioned variables.
 */
#include "trial.h"

#include <math.h>
#include <p2popt/random.h>

Suite *rare_rules_suite(void);

enum { DIM = 4 };

static trial t;

/* The gradient of node i is weight[i] curvature[k] (x[k] - centre[i]) + slope + noise. */
static struct {
    double weight[TRIAL_NODES], centre[TRIAL_NODES], curvature[DIM], slope, noise;
    const char *set, *mixing;
    p2p_dtype type;
    uint32_t calls[TRIAL_NODES];
    uint32_t bad_from, bad_calls; /* these gradients of node 0 are infinite */
    double asked[DIM];            /* the last point of node 0 */
} task;

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    const size_t i = (size_t)((uint32_t *)user - task.calls);
    const uint32_t call = task.calls[i]++;
    const bool is_bad = i == 0 && call >= task.bad_from && call < task.bad_from + task.bad_calls;
    p2p_random random = p2p_random_open(1, (uint32_t)i, call, 0);
    double u[DIM];

    (void)samples, (void)count;
    if (p2p_vec_first_nonfinite(x) < DIM)
        return p2p_fail(P2P_EUSER, "a point that is not finite");
    p2p_random_uniform(&random, DIM, u);
    for (size_t k = 0; k < DIM; k++) {
        const double exact = task.weight[i] * task.curvature[k] * (p2p_vec_get(x, k) - task.centre[i]) + task.slope;

        p2p_vec_set(g, k, is_bad ? INFINITY : exact + task.noise * (u[k] - 0.5));
        if (i == 0)
            task.asked[k] = p2p_vec_get(x, k);
    }
    return P2P_OK;
}

static void
set_up(void)
{
    memset(&task, 0, sizeof task);
    task.type = P2P_F64;
    for (size_t i = 0; i < TRIAL_NODES; i++)
        task.weight[i] = 1, task.centre[i] = 1 + (double)i;
    for (size_t k = 0; k < DIM; k++)
        task.curvature[k] = pow(0.2, (double)k);
}

static void
close_trial(void)
{
    trial_close(&t);
}

static void
open_swarm(const char *topology, size_t nodes)
{
    static const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient, .set = task.set
    };
    double sum = 0, weights = 0;

    trial_close(&t);
    t = (trial){ .n = nodes, .d = DIM, .seed = 7 };
    ck_ok(p2p_topology_new(&t.topology, topology, task.mixing, nodes, 1));
    ck_ok(p2p_topology_measure(t.topology, &t.metrics));
    for (size_t i = 0; i < nodes; i++) {
        ck_ok(p2p_problem_new_custom(&t.problems[i], &table, &task.calls[i], task.type));
        sum += task.weight[i] * task.centre[i];
        weights += task.weight[i];
    }
    for (size_t k = 0; k < DIM; k++)
        t.optimum[k] = sum / weights;
}

static void
start_with(p2pi_engine_config config, const void *points)
{
    config.topology = t.topology;
    config.metrics = &t.metrics;
    config.compressor = "identity";
    lockstep_clear(&t.swarm);
    ck_ok(lockstep_new(&t.swarm, &config, t.problems, points));
}

static void
start(const char *method)
{
    start_with((p2pi_engine_config){ .method = method }, NULL);
}

/*
 * Returns the first number of a named state. "least-step" is the smallest step size in the neighbourhood, "curvature"
 * the estimate of L, "steps-back" the number of consecutive steps back, and "friction" the damping that acold's
 * safeguard adds when it detects an instability.
 */
static double
state_of(size_t node, const char *name)
{
    return *(const double *)lockstep_state_named(t.swarm.engines[node], name);
}

static double
first_entry(void)
{
    return p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[0]), 0);
}

/* ---- measured step sizes */

/* All nodes continue in variables in which the largest curvature is 1. */
static void
restart(uint32_t round)
{
    static double memory[64];
    const p2pi_precond precond = p2pi_precond_in(memory, DIM, false);

    *precond.head = (p2pi_precond_head){ .step_limit = P2P_STEP_LIMIT_MAX, .size = 1e6 };
    for (size_t k = 0; k < DIM; k++) {
        precond.origin[k] = p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[0]), k);
        precond.gradient[k] = task.curvature[k] * (precond.origin[k] - t.optimum[k]);
        precond.scales[k] = p2pi_scale_of(1 / sqrt(task.curvature[0]));
    }
    p2pi_precond_seal(&precond, 1, round);
    for (size_t i = 0; i < t.n; i++)
        ck_ok(p2pi_engine_adopt(t.swarm.engines[i], &precond, round, false));
}

/* The next gradients of node 0 are infinite. */
static void
spoil(uint32_t calls)
{
    task.bad_from = task.calls[0];
    task.bad_calls = calls;
}

/*
 * In the new variables, the old mu is so large that it would leave no momentum. The error would then fall only by (1
 * - 0.008)^295 = 0.09.
 */
START_TEST(a_restart_forgets_mu)
{
    for (size_t k = 0; k < DIM; k++)
        task.curvature[k] *= 1e6;
    open_swarm("ring", 4);
    start_with((p2pi_engine_config){ .method = "acold", .convexity = task.curvature[DIM - 1] }, NULL);
    ck_ok(lockstep_rounds(&t.swarm, 0, 5));
    restart(5);
    ck_ok(lockstep_rounds(&t.swarm, 5, 300));
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 1e-5);
}
END_TEST

/* An explicit decay fixes the quantiser's range for each round, so it could not adapt to new variables. */
START_TEST(a_range_with_a_decay_refuses_restarts)
{
    open_swarm("ring", 4);
    ck_ok(trial_start(&t, "dyna-cold", "binary"));
    ck_assert(p2pi_engine_traits_of(t.swarm.engines[0])->restarts);
    ck_ok(trial_start(&t, "dyna-cold:decay=0.99", "binary"));
    ck_assert(!p2pi_engine_traits_of(t.swarm.engines[0])->restarts);
}
END_TEST

/*
 * After an infinite gradient, the node tries again from its last good point. In the flattest entry, a move is mostly
 * momentum, so the second attempt is less than half as long only if the momentum was dropped.
 */
START_TEST(a_step_back_ends_the_momentum)
{
    double last[DIM];

    open_swarm("complete", 1);
    start("acold");
    ck_ok(lockstep_rounds(&t.swarm, 0, 20));
    memcpy(last, task.asked, sizeof last);
    spoil(1);
    ck_ok(lockstep_round(&t.swarm, 20));
    const double bad_move = task.asked[DIM - 1] - last[DIM - 1];

    ck_ok(lockstep_round(&t.swarm, 21));
    ck_assert_double_lt((task.asked[DIM - 1] - last[DIM - 1]) / bad_move, 0.5);
}
END_TEST

/*
 * Each early round has three gradients, and one of them is a probe. Each gradient of two rounds is spoiled in turn,
 * and none may enter the vector of the power iteration.
 */
START_TEST(an_infinite_probe_leaves_a_finite_state)
{
    open_swarm("ring", 3);
    for (uint32_t later = 0; later < 6; later++) {
        start("acold");
        ck_ok(lockstep_rounds(&t.swarm, 0, 3));
        spoil(1);
        task.bad_from += later;
        for (uint32_t k = 3; k < 10; k++) {
            ck_ok(lockstep_round(&t.swarm, k));
            ck_assert(isfinite(state_of(0, "steepest-direction")));
        }
    }
}
END_TEST

/* All gradients of node 0 are infinite from round 10. That ends the run, unless it has been restarted (_i = 1). */
START_TEST(only_a_restart_cycle_may_step_back_for_ever)
{
    open_swarm("ring", 3);
    start("acold");
    ck_ok(lockstep_rounds(&t.swarm, 0, 5));
    if (_i)
        restart(5);
    ck_ok(lockstep_rounds(&t.swarm, 5, 10));
    spoil(100);
    if (_i)
        ck_ok(lockstep_rounds(&t.swarm, 10, 50));
    else
        ck_fails(lockstep_rounds(&t.swarm, 10, 50), P2P_EUSER, "not finite");
}
END_TEST

/* A first round of 50 means that the nodes have joined late. They begin near 1 / L = 1, not at a tenth of it. */
START_TEST(a_joining_node_begins_with_the_inverse_curvature)
{
    open_swarm("ring", 3);
    start("acold");
    ck_ok(lockstep_round(&t.swarm, 50));
    ck_assert_double_eq_tol(state_of(0, "least-step"), 1, 0.2);
}
END_TEST

/*
 * The estimate must stay near L = 1 long after convergence in single precision. The centres -999, 1 and 1001 cause
 * large rounding errors in the gradients (_i = 0), and centres near 1000 cause them in x (_i = 1).
 */
START_TEST(rounding_errors_are_no_curvature)
{
    task.type = P2P_F32;
    for (size_t i = 0; i < 3; i++)
        task.centre[i] = _i ? 1000 + (double)i : 1000 * ((double)i - 1) + 1;
    open_swarm("ring", 3);
    start("cold");
    ck_ok(lockstep_rounds(&t.swarm, 0, 20));
    for (uint32_t k = 20; k < 1500; k++) {
        ck_ok(lockstep_round(&t.swarm, k));
        ck_assert_double_eq_tol(state_of(0, "curvature"), 1, 0.2);
    }
}
END_TEST

/* The optimum is 0, so the gradients fall to subnormal numbers. `gradient` fails at a point that is not finite. */
START_TEST(a_probe_is_finite_if_the_gradients_vanish)
{
    const float point[DIM] = { 1e-6F, 1e-6F, 1e-6F, 1e-6F };

    task.type = P2P_F32;
    task.centre[0] = 0;
    open_swarm("complete", 1);
    start_with((p2pi_engine_config){ .method = "acold" }, point);
    ck_ok(lockstep_rounds(&t.swarm, 0, 2000));
}
END_TEST

/* Without any curvature to limit it, the step size could grow for ever. It must not even double in 290 rounds. */
START_TEST(a_constant_operator_does_not_raise_the_step_size)
{
    memset(task.curvature, 0, sizeof task.curvature);
    task.slope = 1;
    task.set = "(box:lo=-1,hi=1)";
    open_swarm("ring", 3);
    start("cold-vi");
    ck_ok(lockstep_rounds(&t.swarm, 0, 10));
    const double early = state_of(0, "least-step");

    ck_ok(lockstep_rounds(&t.swarm, 10, 300));
    ck_assert_double_lt(state_of(0, "least-step"), 2 * early);
}
END_TEST

/*
 * The operator suddenly becomes 1000 times steeper. The box clips the next, far too long step, so the slope that is
 * measured along it is too small, and the node has to measure again with a shorter step. It must end with a step size
 * below 1 / (2 L), the stability limit of the optimistic step.
 */
START_TEST(a_bound_does_not_hide_the_slope_of_an_operator)
{
    task.set = "(box:lo=-2,hi=2)";
    open_swarm("complete", 1);
    start("cold-vi");
    ck_ok(lockstep_rounds(&t.swarm, 0, 10));
    task.weight[0] = 1000;
    ck_ok(lockstep_round(&t.swarm, 10));
    /* The node may have entered a steep region, so it steps back once. */
    ck_assert_double_eq(state_of(0, "steps-back"), 1);
    ck_ok(lockstep_round(&t.swarm, 11));
    /* The slope rises as the step shrinks, which shows that the data have changed. The node goes on. */
    ck_assert_double_eq(state_of(0, "steps-back"), 0);
    ck_assert_double_lt(state_of(0, "least-step") * task.weight[0], 0.5);
}
END_TEST

/* The function of one node becomes much steeper. The step size must adapt before the safeguard adds damping. */
START_TEST(a_measured_step_size_keeps_the_momentum)
{
    open_swarm("ring", 4);
    start("acold");
    ck_ok(lockstep_rounds(&t.swarm, 0, 40));
    task.weight[0] = 300;
    ck_ok(lockstep_rounds(&t.swarm, 40, 300));
    ck_assert_double_eq(state_of(0, "friction"), 0);
}
END_TEST

/*
 * With the true mu, the error would fall by the factor 1 - sqrt(mu / L) in each round. A factor of 1e6 then takes
 * log(1e6) / sqrt(mu) rounds, and measuring mu may cost 20 % more.
 */
START_TEST(a_measured_mu_gives_the_accelerated_rate)
{
    for (size_t k = 0; k < DIM; k++)
        task.curvature[k] = pow(0.05, (double)k);
    open_swarm("complete", 3);
    start("acold");
    trial_reach(&t, 1e-6, (uint32_t)(1.2 * log(1e6) / sqrt(task.curvature[DIM - 1])));
}
END_TEST

/* ---- failures */

/*
 * The parameters are chosen for a complete graph, which then loses all edges but a path. The safeguard must find no
 * instability. The limit on the error is empirical, and shows progress from the initial error of 1.
 */
START_TEST(acold_is_stable_if_only_a_path_is_left)
{
    for (size_t k = 0; k < DIM; k++)
        task.curvature[k] = 1e-3;
    open_swarm("complete", 10);
    start_with((p2pi_engine_config){ .method = "acold", .smoothness = 1, .convexity = 1e-6 }, NULL);
    for (size_t i = 0; i < t.n; i++)
        for (size_t j = i + 2; j < t.n; j++)
            lockstep_drop(&t.swarm, i, j);
    ck_ok(lockstep_rounds(&t.swarm, 0, 3000));
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 1e-2);
    ck_assert_double_eq(state_of(0, "friction"), 0);
}
END_TEST

/*
 * The node restarts at the common optimum 2, with all edges down. Its own gradient leads to 1. It stays at 2 only if
 * it initialises its dual vector to cancel that gradient.
 */
START_TEST(a_node_without_its_duals_guesses_them)
{
    static const char *const methods[] = { "cold:step=0.5", "cold", "acold", "cold-vi" };
    double points[3 * DIM];

    for (size_t k = 0; k < 3 * DIM; k++)
        points[k] = 2;
    open_swarm("ring", 3);
    start_with((p2pi_engine_config){ .method = methods[_i] }, points);
    lockstep_drop(&t.swarm, 0, 1);
    lockstep_drop(&t.swarm, 0, 2);
    p2pi_engine_join(t.swarm.engines[0], 1);
    ck_ok(lockstep_rounds(&t.swarm, 50, 55));
    ck_assert_double_eq_tol(first_entry(), 2, 1e-9);
}
END_TEST

/*
 * ---- noisy gradients
 *
 * As in RMSProp, the step of an entry is divided by its "size", the root of the second moment of its gradients. The
 * state "squares" holds these moments, which neighbours average in every eighth round.
 */

static void
start_noisy(void)
{
    start_with((p2pi_engine_config){ .method = "acold", .noisy_rounds = 300 }, NULL);
}

/* Node 0 has the gradient 0. Its neighbours have -2 and -3 in the first entry, so the mean square exceeds 1. */
START_TEST(a_node_without_gradients_takes_the_sizes_of_its_neighbours)
{
    task.weight[0] = 0;
    open_swarm("ring", 3);
    start_noisy();
    ck_ok(lockstep_round(&t.swarm, 0));
    ck_assert_double_gt(state_of(0, "squares"), 1);
}
END_TEST

/*
 * These weights give the centre of a star a negative self-weight. Its gradient is by far the largest, so a plain
 * weighted mean of the squares would be negative.
 */
START_TEST(a_negative_own_weight_keeps_the_sizes_positive)
{
    task.weight[0] = 1000;
    task.mixing = "best-constant";
    open_swarm("star", 6);
    start_noisy();
    ck_ok(lockstep_round(&t.swarm, 0));
    ck_assert_double_gt(state_of(0, "squares"), 1);
}
END_TEST

/*
 * The nodes begin in round 9, just after an exchange of the sizes. The dual vector "d" balances gradients of at most
 * about 3e-6, and must stay of that order although the neighbours' sizes are unknown.
 */
START_TEST(joining_nodes_with_small_gradients_have_small_duals)
{
    for (size_t i = 0; i < 3; i++)
        task.weight[i] = 1e-6;
    open_swarm("ring", 3);
    task.noise = 1e-6;
    start_noisy();
    ck_ok(lockstep_rounds(&t.swarm, 9, 20));
    ck_assert_double_lt(fabs(trial_state(&t, 0, "d", 0)[0]), 1e-5);
}
END_TEST

/*
 * The step length may grow while the "brake", a running sum of <gradient, x_0 - x>, is positive. Here x rests on the
 * bound 1 with a large gradient, which must not count. It would add about 1000 in each of the 200 rounds.
 */
START_TEST(an_active_bound_does_not_release_the_brake)
{
    task.set = "(box:lo=-1,hi=1)";
    task.noise = 1;
    for (size_t i = 0; i < 3; i++)
        task.centre[i] = 100;
    open_swarm("ring", 3);
    start_noisy();
    ck_ok(lockstep_rounds(&t.swarm, 0, 200));
    ck_assert_double_lt(state_of(0, "brake"), 2000);
}
END_TEST

static int
node_0_is_late(void *user, uint32_t round, size_t from, size_t to)
{
    (void)user, (void)round;
    return from != 0 && to != 0;
}

/*
 * Node 0 stops hearing its neighbours, and its own minimum moves by 1. Unrestrained, it would follow by 1 - 0.99^100
 * = 0.63 even without momentum. The neighbours' last vectors must hold it within the empirical limit 0.2.
 */
START_TEST(a_late_edge_holds_a_node_near_its_references)
{
    open_swarm("ring", 3);
    start_with((p2pi_engine_config){ .method = "acold:step=0.01", .noisy_rounds = 300, .skips_stragglers = 1 }, NULL);
    ck_ok(lockstep_rounds(&t.swarm, 0, 200));
    const double before = first_entry();

    t.swarm.arrives = node_0_is_late;
    task.centre[0] += 1;
    ck_ok(lockstep_rounds(&t.swarm, 200, 300));
    ck_assert_double_eq_tol(first_entry(), before, 0.2);
}
END_TEST

/* byz-ef21 warns when it halves its step size. This run is noisy but stable, so there must be no warning. */
START_TEST(noise_does_not_halve_the_step_size_of_byz_ef21)
{
    const p2pi_engine_config config = { .method = "byz-ef21:eta=0.9",
                                        .aggregator = "trimmed-mean:f=1",
                                        .smoothness = 1 };

    task.noise = 10;
    for (size_t k = 0; k < DIM; k++)
        task.curvature[k] = 1;
    open_swarm("complete", 4);
    start_with(config, NULL);
    ck_ok(lockstep_rounds(&t.swarm, 0, 3000));
    ck_assert_ptr_null(p2pi_engine_warning(t.swarm.engines[0]));
}
END_TEST

/*
 * The noise has the variance 1/12. On a single node with curvature 1, the step size s gives the mean squared error s
 * / (2 - s) / 12: 0.083 for s = 1 / L, and 1.6 for the 1.9 / L of exact gradients. Averaging over the nodes lowers
 * both. The first 20 rounds are left out as a transient.
 */
START_TEST(cold_takes_shorter_steps_with_noise)
{
    double squares = 0;

    task.noise = 1;
    open_swarm("ring", 3);
    start_with((p2pi_engine_config){ .method = "cold", .noisy_rounds = 1000, .smoothness = 1, .convexity = 0.008 },
               NULL);
    for (uint32_t k = 0; k < 200; k++) {
        ck_ok(lockstep_round(&t.swarm, k));
        squares += k < 20 ? 0 : pow(first_entry() - t.optimum[0], 2);
    }
    ck_assert_double_lt(squares / 180, 0.08);
}
END_TEST

Suite *
rare_rules_suite(void)
{
    Suite *suite = suite_create("rare_rules");
    TCase *tc = tcase_create("rare rules");

    tcase_add_checked_fixture(tc, set_up, close_trial);
    tcase_add_test(tc, a_restart_forgets_mu);
    tcase_add_test(tc, a_range_with_a_decay_refuses_restarts);
    tcase_add_test(tc, a_step_back_ends_the_momentum);
    tcase_add_test(tc, an_infinite_probe_leaves_a_finite_state);
    tcase_add_loop_test(tc, only_a_restart_cycle_may_step_back_for_ever, 0, 2);
    tcase_add_test(tc, a_joining_node_begins_with_the_inverse_curvature);
    tcase_add_loop_test(tc, rounding_errors_are_no_curvature, 0, 2);
    tcase_add_test(tc, a_probe_is_finite_if_the_gradients_vanish);
    tcase_add_test(tc, a_constant_operator_does_not_raise_the_step_size);
    tcase_add_test(tc, a_bound_does_not_hide_the_slope_of_an_operator);
    tcase_add_test(tc, a_measured_step_size_keeps_the_momentum);
    tcase_add_test(tc, a_measured_mu_gives_the_accelerated_rate);
    tcase_add_test(tc, acold_is_stable_if_only_a_path_is_left);
    tcase_add_loop_test(tc, a_node_without_its_duals_guesses_them, 0, 4);
    tcase_add_test(tc, a_node_without_gradients_takes_the_sizes_of_its_neighbours);
    tcase_add_test(tc, a_negative_own_weight_keeps_the_sizes_positive);
    tcase_add_test(tc, joining_nodes_with_small_gradients_have_small_duals);
    tcase_add_test(tc, an_active_bound_does_not_release_the_brake);
    tcase_add_test(tc, a_late_edge_holds_a_node_near_its_references);
    tcase_add_test(tc, noise_does_not_halve_the_step_size_of_byz_ef21);
    tcase_add_test(tc, cold_takes_shorter_steps_with_noise);
    suite_add_tcase(suite, tc);
    return suite;
}
