/* Newton attempts despite scarce memory and slow links. The linker redirects calloc to this file. */
#include "swarms.h"

#include <math.h>

enum { NODES = 4, DIM = 101 };

static struct {
    int refused_matrix; /* this allocation of a matrix fails, counted from 1 */
    int converged;      /* nodes */
    uint32_t rounds;
    outcome out;
} trial;

Suite *affine_vi_suite(void);
void *__real_calloc(size_t count, size_t size);
void *__wrap_calloc(size_t count, size_t size);

void *
__wrap_calloc(size_t count, size_t size)
{
    const bool is_matrix = size == sizeof(double) && count % DIM == 0 && count / DIM >= DIM;

    return is_matrix && --trial.refused_matrix == 0 ? NULL : __real_calloc(count, size);
}

static double
solution(size_t k)
{
    return 1.5 + cos((double)k);
}

/* The Jacobian is dense, and its condition number of 1e5 is out of reach for the rounds alone. */
static p2p_status
stiff_operator(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    double mean_error = 0;

    (void)user, (void)idx, (void)count;
    for (size_t k = 0; k < DIM; k++)
        mean_error += (p2p_vec_get(x, k) - solution(k)) / DIM;
    for (size_t k = 0; k < DIM; k++)
        p2p_vec_set(g, k, p2p_vec_get(x, k) - solution(k) + 1e5 * mean_error);
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1 };
    const p2p_problem_vt table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .grad = stiff_operator, .flags = P2P_PROBLEM_GAME
    };

    (void)user, (void)rank;
    return p2p_problem_callback(out, &table, NULL, P2P_F64);
}

static void
note_end(void *user, const p2p_report *report)
{
    (void)user;
    if (!report->end)
        return;
    for (size_t k = 0; k < DIM; k++)
        ck_assert_double_eq_tol(p2p_vec_get(report->x, k), solution(k), 1e-6);
    trial.converged += report->verdict->outcome == P2P_CONVERGED && report->verdict->has_newton_restart;
    trial.rounds = report->round;
}

/* Returns the number of rounds. */
static uint32_t
solve(p2p_sim_links links, int refused_matrix)
{
    p2p_swarm *s = swarm_of(NODES, (const char *const[]){ "topology=ring", "tolerance=auto", "rounds=1000", NULL });
    p2p_node_config config = config_of(s, &trial.out);
    p2pi_sim_run *run;

    trial.refused_matrix = refused_matrix;
    trial.converged = 0;
    config.on_report = note_end;
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
    while (p2pi_sim_run_step(run))
        continue;
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
    ck_with_log(&trial.out, trial.converged == NODES, "%d nodes have converged", trial.converged);
    return trial.rounds;
}

static const p2p_sim_links FAST = { .latency = 0.001 };

/* The root allocates the first two matrices, and each other node one. */
START_TEST(a_lack_of_memory_costs_only_the_attempt)
{
    const uint32_t usual = solve(FAST, 0);

    ck_assert_uint_gt(solve(FAST, _i), usual);
}
END_TEST

/* At 64 kbit/s, a Jacobian takes longer than round-timeout. */
START_TEST(a_slow_link_costs_no_rounds)
{
    const uint32_t usual = solve(FAST, 0);

    ck_assert_uint_eq(solve((p2p_sim_links){ .latency = 0.05, .bandwidth = 8000 }, 0), usual);
}
END_TEST

int
main(void)
{
    Suite *suites[] = { suite_create("newton_restarts"), affine_vi_suite() };
    TCase *tc = tcase_create("newton_restarts");

    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, a_lack_of_memory_costs_only_the_attempt, 1, NODES + 2);
    tcase_add_test(tc, a_slow_link_costs_no_rounds);
    suite_add_tcase(suites[0], tc);
    return run_suites(sizeof suites / sizeof *suites, suites);
}
