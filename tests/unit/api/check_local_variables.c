/* The interface of a node with local variables. python/tests/test_local_swarms.py tests the solutions. */
#include "runner.h"

#include <math.h>
#include <p2popt/internal/all.h>
#include <string.h>

enum { DIM = 3 };
static const double share[] = { 1 };

/* Minimises f(x) + sum_k w_k (x_k - t_k)^2 / 2 for f(x) = |x - (3, 4, 5)|^2 / 2. */
static p2p_status
solve(void *user, const double *w, const double *t, double *x)
{
    (void)user;
    for (size_t k = 0; k < DIM; k++)
        x[k] = (3 + (double)k + w[k] * t[k]) / (1 + w[k]);
    return P2P_OK;
}

static const p2p_coupled_definition table = {
    .size = sizeof table, .dim = DIM, .budgets = 1, .budget_shares = share, .solve = solve
};

/*
 * The budget holds x[0] at the only node's share of 1. The other entries are free, and take their preferred values.
 */
START_TEST(a_node_gives_its_own_variables)
{
    p2p_node_config config = { .size = sizeof config };
    p2p_event event = { .size = sizeof event };
    double x[DIM];
    p2p_node *node;

    ck_ok(p2p_swarm_new(&config.swarm));
    ck_ok(p2p_swarm_set(config.swarm, "security", "none"));
    ck_ok(p2p_swarm_add(config.swarm, "ipc://local-variables.socket", NULL));
    ck_ok(p2p_problem_new_coupled(&config.problem, &table, NULL));
    ck_ok(p2p_node_new(&node, &config));
    ck_assert_int_eq(p2p_node_copy_iterate(node, (p2p_vec){ x, DIM, P2P_F64 }, NULL), P2P_EAGAIN);
    while (event.kind != P2P_EVENT_END) {
        ck_ok(p2p_node_step(node, &event));
        ck_assert_uint_eq(event.x.dim, DIM);
    }
    ck_assert_int_eq(event.end, P2P_END_TOLERANCE);
    ck_ok(p2p_node_copy_iterate(node, (p2p_vec){ x, DIM, P2P_F64 }, NULL));
    ck_assert_mem_eq(x, p2p_node_solution(node).data, sizeof x);
    ck_assert_double_eq_tol(x[0], 1, 1e-5);
    ck_assert_double_eq(x[2], 5);
    p2p_node_destroy(&node);
    p2p_problem_destroy(&config.problem);
    p2p_swarm_destroy(&config.swarm);
}
END_TEST

typedef struct {
    double price, state[256];
    size_t count;
    uint32_t rounds;
} outcome;

static struct {
    const outcome *from;
    outcome to[3];
} runs;

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    p2p_coupled_definition f = table;

    (void)user;
    f.warm_start = runs.from != NULL ? runs.from[rank].state : NULL;
    f.warm_start_count = runs.from != NULL ? runs.from[rank].count : 0;
    return p2p_problem_new_coupled(out, &f, NULL);
}

static void
keep(void *user, const p2p_report *r)
{
    outcome *to = &runs.to[r->rank];

    (void)user;
    *to = (outcome){ .price = p2p_vec_get(r->prices, 0), .count = r->warm_start.dim, .rounds = r->round };
    ck_assert_uint_le(to->count, sizeof to->state / sizeof *to->state);
    memcpy(to->state, r->warm_start.data, to->count * sizeof *to->state);
}

static p2p_status
run_three(const char *rounds, const outcome *from)
{
    p2p_node_config config = { .size = sizeof config, .on_report = keep };
    p2p_status st;

    ck_ok(p2p_swarm_new(&config.swarm));
    ck_ok(p2p_swarm_set(config.swarm, "rounds", rounds));
    ck_ok(p2p_swarm_set(config.swarm, "tolerance", "0"));
    for (size_t i = 0; i < 3; i++)
        ck_ok(p2p_swarm_add(config.swarm, NULL, NULL));
    runs.from = from;
    st = p2p_swarm_run(&config, "sim", problem_of, NULL);
    p2p_swarm_destroy(&config.swarm);
    return st;
}

/*
 * Each node prefers x[0] = 3 but gets its share of 1, so the price (the multiplier of the budget) is 3 - 1 = 2. Two
 * rounds find it only with a warm start.
 */
START_TEST(a_report_has_the_prices_and_a_warm_start)
{
    outcome solved[3];

    ck_ok(run_three("200", NULL));
    ck_assert_double_eq_tol(runs.to[1].price, 2, 1e-5);
    memcpy(solved, runs.to, sizeof solved);
    ck_ok(run_three("2", NULL));
    ck_assert_double_gt(fabs(runs.to[1].price - 2), 1e-2);
    ck_ok(run_three("2", solved));
    ck_assert_double_eq_tol(runs.to[1].price, 2, 1e-5);
    solved[2].count--;
    ck_fails(run_three("2", solved), P2P_EINVAL, "warm_start has");
}
END_TEST

START_TEST(the_automatic_choice_is_admm)
{
    p2p_choice choice = { .size = sizeof choice, .nodes = 8 };
    p2p_swarm *swarm;

    ck_ok(p2p_swarm_new(&swarm));
    ck_ok(p2p_problem_new_coupled(&choice.problem, &table, NULL));
    ck_ok(p2p_swarm_choose(swarm, &choice));
    ck_assert_str_eq(p2p_swarm_get(swarm, "method"), "admm");
    ck_assert_str_eq(p2p_swarm_get(swarm, "topology"), "exponential");
    p2p_problem_destroy(&choice.problem);
    p2p_swarm_destroy(&swarm);
}
END_TEST

START_TEST(there_is_no_common_gradient)
{
    double x[1] = { 0 }, g[1];
    p2p_problem *problem;

    ck_ok(p2p_problem_new_coupled(&problem, &table, NULL));
    ck_fails(p2p_problem_grad(problem, (p2p_view){ x, 1, P2P_F64 }, NULL, 0, (p2p_vec){ g, 1, P2P_F64 }), P2P_ENOTSUP,
             "a coupled problem has no common gradient");
    p2p_problem_destroy(&problem);
}
END_TEST

Suite *
local_suite(void)
{
    Suite *suite = suite_create("local_variables");
    TCase *tc = tcase_create("local");

    tcase_add_test(tc, a_node_gives_its_own_variables);
    tcase_add_test(tc, a_report_has_the_prices_and_a_warm_start);
    tcase_add_test(tc, the_automatic_choice_is_admm);
    tcase_add_test(tc, there_is_no_common_gradient);
    suite_add_tcase(suite, tc);
    return suite;
}
