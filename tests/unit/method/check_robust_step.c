/*
 * The automatic step size of robust SGD, on noisy quadratics. Two of seven nodes may forge its statistics.
 *
 * An entry's step size is proportional to a common step "length", divided by the entry's "size" (the root mean square
 * of its gradients). The "brake" is a running sum of <gradient, x_0 - x>. While it is positive, the gradients lead
 * outwards and the length may grow. Otherwise the nodes add a "pull" towards x_0. The nodes vote on the length and
 * the brake by trimmed means, and pool their sizes.
 */
#include "core/attack/attack.h"
#include "trial.h"

#include <math.h>
#include <p2popt/internal/filter.h>
#include <p2popt/random.h>

Suite *robust_step_suite(void);

enum { DIM = 4, NODES = 7, HONEST = 5, ROUNDS = 400 };

static const char *const methods[] = { "byz-ef21", "robust-choco" };
static const char *const attacks[] = { "step-rule:kind=inflate", "step-rule:kind=deflate",
                                       "step-rule:kind=equivocate" };

static trial t;

/* The gradient of node i is weight[i] (x - CENTRE + noise). The nodes from `honest` on apply the attack. */
static const double CENTRE = 50;
static struct {
    double weight[NODES];
    uint32_t calls[NODES];
    const char *set;
    p2p_dtype type;
    size_t honest;
    p2pi_attack *attack;
} task;

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    const size_t i = (size_t)((uint32_t *)user - task.calls);
    p2p_random random = p2p_random_open(1, (uint32_t)i, task.calls[i]++, 0);
    double noise[DIM];

    (void)samples, (void)count;
    p2p_random_normal(&random, DIM, noise);
    for (size_t k = 0; k < DIM; k++)
        p2p_vec_set(g, k, task.weight[i] * (p2p_vec_get(x, k) - CENTRE + noise[k]));
    return P2P_OK;
}

/* Only the statistics are forged. tests/cli/cases/tolerate-step-rule has the whole attack. */
static int
forge(void *user, const p2p_passing *what, p2p_vec out)
{
    const p2pi_attack_scene scene = { .own = what->x,
                                      .honest = 1,
                                      .node = what->node,
                                      .round = what->round,
                                      .receiver = what->receiver,
                                      .kind = what->kind };

    (void)user;
    if (task.attack == NULL || what->node < task.honest || what->kind == 0)
        return 0;
    ck_ok(p2pi_attack_apply(task.attack, &scene, out));
    return 1;
}

static void
set_up(void)
{
    memset(&task, 0, sizeof task);
    task.type = P2P_F64;
    task.honest = HONEST;
    for (size_t i = 0; i < NODES; i++)
        task.weight[i] = 1;
}

static void
tear_down(void)
{
    trial_close(&t);
    p2pi_attack_destroy(&task.attack);
}

static void
start(const char *method, const char *aggregator)
{
    static const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    static const p2p_filter filter = { .size = sizeof filter, .flags = P2P_FILTER_EACH, .change = forge };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient, .set = task.set
    };

    t = (trial){ .n = NODES, .d = DIM, .seed = 7 };
    ck_ok(p2p_topology_new(&t.topology, "complete", NULL, NODES, 1));
    ck_ok(p2p_topology_measure(t.topology, &t.metrics));
    for (size_t i = 0; i < NODES; i++)
        ck_ok(p2p_problem_new_custom(&t.problems[i], &table, &task.calls[i], task.type));
    const p2pi_engine_config config = { .topology = t.topology,
                                        .metrics = &t.metrics,
                                        .method = method,
                                        .aggregator = aggregator,
                                        .compressor = "identity",
                                        .noisy_rounds = ROUNDS,
                                        .filter = &filter };

    ck_ok(lockstep_new(&t.swarm, &config, t.problems, NULL));
}

static void
start_attacked(const char *method, const char *attack)
{
    ck_ok(p2pi_attack_new(&task.attack, attack));
    start(method, "trimmed-mean:f=2");
}

static double *
state(size_t node, const char *name)
{
    return lockstep_state_named(t.swarm.engines[node], name);
}

static double
entry_of(size_t node)
{
    return p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[node]), 0);
}

static double
size_of(size_t node)
{
    return sqrt(exp2(*state(node, "levels")));
}

/* Node i votes for the length 1 + i. It only follows the votes, so their result is visible after the round. */
static void
set_lengths(void)
{
    for (size_t i = 0; i < NODES; i++) {
        *state(i, "length") = 1 + (double)i;
        *state(i, "follows") = 1;
    }
}

/*
 * The honest votes are 1 to 5. The result is the geometric mean without the two smallest and two largest of all
 * seven, so two high forged votes leave 3, 4, 5 and two low ones leave 1, 2, 3. Equivocators send high votes to even
 * ranks.
 */
START_TEST(attackers_cannot_push_the_length_outside_the_honest_range)
{
    start_attacked(methods[_i % 2], attacks[_i / 2]);
    set_lengths();
    ck_ok(lockstep_round(&t.swarm, 0));
    for (size_t i = 0; i < HONEST; i++) {
        const bool is_inflated = _i / 2 == 0 || (_i / 2 == 2 && i % 2 == 0);

        ck_assert_double_eq_tol(*state(i, "length"), is_inflated ? cbrt(3 * 4 * 5) : cbrt(1 * 2 * 3), 1e-9);
    }
}
END_TEST

/* The honest sizes are nearly equal, so a single forged one in the mean would show. */
START_TEST(attackers_cannot_push_the_sizes_outside_the_honest_range)
{
    double least = INFINITY, most = 0;

    start_attacked(methods[_i % 2], attacks[_i / 2]);
    ck_ok(lockstep_round(&t.swarm, 0));
    for (size_t i = 0; i < HONEST; i++) {
        least = fmin(least, size_of(i));
        most = fmax(most, size_of(i));
    }
    for (size_t i = 0; i < HONEST; i++) {
        ck_assert_double_ge(*state(i, "pooled-sizes"), least * (1 - 1e-12));
        ck_assert_double_le(*state(i, "pooled-sizes"), most * (1 + 1e-12));
    }
}
END_TEST

/* The model gains distance in every round. The attackers vote against the brakes of the honest nodes. */
START_TEST(only_the_honest_brakes_decide_whether_the_length_grows)
{
    const bool leads_outwards = _i == 1;

    start_attacked("byz-ef21", attacks[_i]);
    ck_ok(lockstep_rounds(&t.swarm, 0, 20));
    const double before = *state(0, "length"), from = entry_of(0);

    for (size_t i = 0; i < HONEST; i++)
        *state(i, "brake") = leads_outwards ? 1e6 : -1e6;
    ck_ok(lockstep_rounds(&t.swarm, 20, 25));
    ck_assert_double_gt(entry_of(0), from);
    ck_assert_int_eq(*state(0, "length") > before, leads_outwards);
}
END_TEST

/* The honest brakes are huge, so that neither the gradients nor the attackers' opposite votes change their sign. */
START_TEST(only_the_honest_brakes_decide_on_the_pull)
{
    const bool leads_back = _i == 0;

    start_attacked("byz-ef21", leads_back ? "step-rule:kind=evade" : "step-rule:kind=shrink");
    ck_ok(lockstep_rounds(&t.swarm, 0, 20));
    for (size_t i = 0; i < HONEST; i++)
        *state(i, "brake") = leads_back ? -1e6 : 1e6;
    ck_ok(lockstep_round(&t.swarm, 20));
    for (size_t i = 0; i < HONEST; i++)
        ck_assert_double_eq(*state(i, "pulls"), leads_back);
}
END_TEST

/* Once the gradients have vanished and the momentum has faded, only the pull can move the model. */
START_TEST(the_pull_leads_towards_the_initial_point)
{
    task.type = _i / 2 == 0 ? P2P_F64 : P2P_F32;
    start(methods[_i % 2], "trimmed-mean:f=2");
    ck_ok(lockstep_rounds(&t.swarm, 0, 100));
    const double before = entry_of(0);

    for (size_t i = 0; i < NODES; i++) {
        task.weight[i] = 0;
        *state(i, "brake") = -1e6;
    }
    ck_ok(lockstep_rounds(&t.swarm, 100, ROUNDS));
    ck_assert_double_lt(fabs(entry_of(0)), before / 2);
}
END_TEST

/*
 * Clearing node 0's state imitates a late join. Such a node knows only the model with which it joined, and not x_0.
 */
START_TEST(a_node_that_joins_does_not_pull)
{
    start(methods[_i], "trimmed-mean:f=2");
    ck_ok(lockstep_rounds(&t.swarm, 0, 20));
    *state(0, "length") = *state(0, "noisy-rounds") = 0;
    for (size_t i = 0; i < NODES; i++)
        *state(i, "brake") = -1e6;
    ck_ok(lockstep_rounds(&t.swarm, 20, 22));
    ck_assert_double_eq(*state(0, "pulls"), 0);
    ck_assert_double_eq(*state(1, "pulls"), 1);
}
END_TEST

/* Node 0 keeps two honest neighbours and one attacker, so it has 4 values, whereas trimming needs 2 f + 1 = 5. */
START_TEST(a_node_with_too_few_values_uses_its_own)
{
    task.weight[0] = 100;
    start_attacked(methods[_i % 2], attacks[_i / 2]);
    for (size_t i = 3; i < 6; i++)
        lockstep_drop(&t.swarm, 0, i);
    set_lengths();
    ck_ok(lockstep_round(&t.swarm, 0));
    ck_assert_double_eq(*state(0, "length"), 1);
    ck_assert_double_eq_tol(*state(0, "pooled-sizes"), size_of(0), 1e-9);
}
END_TEST

/* The node has lost its state, as after a restart without a checkpoint. */
START_TEST(a_node_that_joins_takes_the_length_of_its_neighbours)
{
    start(methods[_i], "trimmed-mean:f=2");
    ck_ok(lockstep_rounds(&t.swarm, 0, 100));
    const double length = *state(1, "length");

    *state(0, "length") = *state(0, "noisy-rounds") = 0;
    ck_ok(lockstep_round(&t.swarm, 100));
    ck_assert_double_eq_tol(*state(0, "length"), length, 0.1 * length);
}
END_TEST

START_TEST(the_steps_do_not_depend_on_the_unit_of_the_loss)
{
    task.type = _i / 2 == 0 ? P2P_F64 : P2P_F32;
    for (size_t i = 0; i < NODES; i++)
        task.weight[i] = _i / 2 == 0 ? 1e-9 : 1e9;
    start_attacked(methods[_i % 2], "step-rule:kind=equivocate");
    ck_ok(lockstep_rounds(&t.swarm, 0, ROUNDS));
    ck_assert_double_eq_tol(entry_of(0), CENTRE, 0.5);
}
END_TEST

/* All nodes add noise that far exceeds the first step length, as a filter for privacy would. */
START_TEST(noise_on_the_statistics_does_not_prevent_convergence)
{
    task.honest = 0;
    start_attacked(methods[_i], "noise:sigma=0.05");
    ck_ok(lockstep_rounds(&t.swarm, 0, ROUNDS));
    ck_assert_double_eq_tol(entry_of(0), CENTRE, 0.5);
}
END_TEST

/* At the bound, the gradients lead outwards for ever, but the model gains no distance. */
START_TEST(the_length_falls_at_an_active_bound)
{
    task.set = "(box:lo=-1,hi=1)";
    start_attacked("byz-ef21", "step-rule");
    ck_ok(lockstep_rounds(&t.swarm, 0, 100));
    const double before = *state(0, "length");

    ck_ok(lockstep_rounds(&t.swarm, 100, ROUNDS));
    ck_assert_double_eq(entry_of(0), 1);
    ck_assert_double_lt(*state(0, "length"), 0.6 * before);
}
END_TEST

/*
 * At the bound, the gradients lead outwards, so there is no pull. A zero gradient then shrinks the average by its
 * weight, which is 1 / sqrt(256) in the 256th round, and 0.1 near either end of the run or if the user says so.
 */
START_TEST(the_automatic_weight_of_a_gradient_is_small_in_the_middle_of_a_run)
{
    static const struct {
        const char *method, *average;
        uint32_t round;
        double weight;
    } cases[] = {
        { "byz-ef21", "u", 255, 1.0 / 16 },    { "robust-choco", "v", 255, 1.0 / 16 },
        { "byz-ef21", "u", 50, 0.1 },          { "robust-choco", "v", ROUNDS - 50, 0.1 },
        { "byz-ef21:eta=0.1", "u", 255, 0.1 }, { "robust-choco:momentum=0.9", "v", 255, 0.1 },
    };

    task.set = "(box:lo=-1,hi=1)";
    start(cases[_i].method, "trimmed-mean:f=2");
    ck_ok(lockstep_rounds(&t.swarm, 0, cases[_i].round));
    const double before = *state(0, cases[_i].average);

    task.weight[0] = 0;
    ck_ok(lockstep_round(&t.swarm, cases[_i].round));
    ck_assert_double_eq_tol(*state(0, cases[_i].average) / before, 1 - cases[_i].weight, 1e-12);
}
END_TEST

/* The references of the sizes do not pass the aggregator, so they do not disturb its memory. */
START_TEST(an_aggregator_with_memory_is_accepted)
{
    start("robust-choco", "centered-clip");
    ck_ok(lockstep_rounds(&t.swarm, 0, 10));
    ck_assert_double_gt(entry_of(0), 0);
}
END_TEST

Suite *
robust_step_suite(void)
{
    Suite *suite = suite_create("robust_step");
    TCase *tc = tcase_create("robust-step");

    tcase_add_checked_fixture(tc, set_up, tear_down);
    tcase_add_loop_test(tc, attackers_cannot_push_the_length_outside_the_honest_range, 0, 6);
    tcase_add_loop_test(tc, attackers_cannot_push_the_sizes_outside_the_honest_range, 0, 6);
    tcase_add_loop_test(tc, only_the_honest_brakes_decide_whether_the_length_grows, 0, 2);
    tcase_add_loop_test(tc, only_the_honest_brakes_decide_on_the_pull, 0, 2);
    tcase_add_loop_test(tc, the_pull_leads_towards_the_initial_point, 0, 4);
    tcase_add_loop_test(tc, a_node_that_joins_does_not_pull, 0, 2);
    tcase_add_loop_test(tc, a_node_with_too_few_values_uses_its_own, 0, 4);
    tcase_add_loop_test(tc, a_node_that_joins_takes_the_length_of_its_neighbours, 0, 2);
    tcase_add_loop_test(tc, the_steps_do_not_depend_on_the_unit_of_the_loss, 0, 4);
    tcase_add_loop_test(tc, noise_on_the_statistics_does_not_prevent_convergence, 0, 2);
    tcase_add_test(tc, the_length_falls_at_an_active_bound);
    tcase_add_loop_test(tc, the_automatic_weight_of_a_gradient_is_small_in_the_middle_of_a_run, 0, 6);
    tcase_add_test(tc, an_aggregator_with_memory_is_accepted);
    suite_add_tcase(suite, tc);
    return suite;
}
