/* Newton attempts despite scarce memory and slow links. The linker redirects several functions to this file. */
#include "core/node/protocol/components.h"
#include "core/preconditioner/jacobian/jacobian_probes.h"
#include "core/preconditioner/newton/valley_test.h"
#include "swarms.h"

#include <math.h>

/* Only a packet with a matrix is longer than MATRIX_BYTES. */
enum { NODES = 3, MATRIX_BYTES = 3000 };

typedef enum { SMALL_VI, SPARSE_MINIMISATION, DENSE_VI, SPARSE_VI, PROX_VI } test_problem;
/* With 130 entries, the minimisation would earn a dense Hessian, which would take the place of its second attempt. */
static const size_t DIMS[] = {
    [SMALL_VI] = 20, [SPARSE_MINIMISATION] = 200, [DENSE_VI] = 101, [SPARSE_VI] = 130, [PROX_VI] = 20
};

static struct {
    test_problem problem;
    p2pi_sim_run *run;
    bool is_counting;           /* during the first attempt */
    int allocations, refused;   /* the number of the one that fails, counted from 1 */
    int in_klu, packets;        /* allocations of these two kinds */
    int valley_from, valley_to; /* the numbers of the allocations that begin the first valley test */
    int valley_tests;
    int converged, restarted; /* nodes */
    uint32_t rounds;
    outcome out;
} trial;

Suite *affine_vi_suite(void);
void *__real_calloc(size_t count, size_t size);
void *__wrap_calloc(size_t count, size_t size);
p2pi_packet *__real_p2pi_outbox_packet(p2pi_outbox *self, const p2pi_header *header, const void *payload);
p2pi_packet *__wrap_p2pi_outbox_packet(p2pi_outbox *self, const p2pi_header *header, const void *payload);
p2pi_jacobian_probes *__real_p2pi_jacobian_probes_new(const p2p_problem *problem, const p2pi_precond *precond);
p2pi_jacobian_probes *__wrap_p2pi_jacobian_probes_new(const p2p_problem *problem, const p2pi_precond *precond);
typeof(p2pi_valley_test_new) __real_p2pi_valley_test_new, __wrap_p2pi_valley_test_new;
__attribute__((visibility("default"))) void *SuiteSparse_malloc(size_t count, size_t size);

static const p2pi_judge *
checks_of(size_t rank)
{
    return p2pi_checker_judge(p2pi_sim_run_machine(trial.run, rank)->periodic_checks);
}

p2pi_jacobian_probes *
__wrap_p2pi_jacobian_probes_new(const p2p_problem *problem, const p2pi_precond *precond)
{
    trial.is_counting |= trial.allocations == 0;
    return __real_p2pi_jacobian_probes_new(problem, precond);
}

p2pi_valley_test *
__wrap_p2pi_valley_test_new(p2pi_josephy_newton *attempt, p2p_view start)
{
    const int before = trial.allocations;

    if (trial.problem == SPARSE_VI) /* a negligible residual would end the test before its first factorisation */
        attempt->residual = 1;
    p2pi_valley_test *test = __real_p2pi_valley_test_new(attempt, start);

    if (trial.valley_tests++ == 0) {
        trial.valley_from = before + 1;
        trial.valley_to = trial.allocations;
    }
    return test;
}

void *
__wrap_calloc(size_t count, size_t size)
{
    return trial.is_counting && ++trial.allocations == trial.refused ? NULL : __real_calloc(count, size);
}

/* The dynamic linker prefers this definition to KLU's own allocator. To save time, only some of its calls can fail. */
void *
SuiteSparse_malloc(size_t count, size_t size)
{
    enum { STRIDE = 7 };

    return trial.in_klu++ % STRIDE == 0 ? __wrap_calloc(count + 1, size) : __real_calloc(count + 1, size);
}

p2pi_packet *
__wrap_p2pi_outbox_packet(p2pi_outbox *self, const p2pi_header *header, const void *payload)
{
    if (trial.is_counting && header->payload > MATRIX_BYTES &&
        p2pi_terms_describe(checks_of(header->sender)).jacobian_bytes > 0) {
        trial.packets++;
        if (++trial.allocations == trial.refused)
            return NULL;
    }
    return __real_p2pi_outbox_packet(self, header, payload);
}

static double
error_at(p2p_view x, size_t k)
{
    return p2p_vec_get(x, k % x.dim) - 1.5 - (double)(k % x.dim * (k % x.dim) % 17) / 7;
}

/* The Jacobian is dense, and its condition number of 1e5 is out of reach for the rounds alone. */
static p2p_status
stiff_operator(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    double mean_error = 0;

    (void)user, (void)idx, (void)count;
    for (size_t k = 0; k < x.dim; k++)
        mean_error += error_at(x, k) / (double)x.dim;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, error_at(x, k) + 1e5 * mean_error);
    return P2P_OK;
}

static p2p_status
ring_of_springs(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)idx, (void)count;
    for (size_t k = 1; k <= x.dim; k++)
        p2p_vec_set(g, k % x.dim, 2.0001 * error_at(x, k) - error_at(x, k - 1) - error_at(x, k + 1));
    return P2P_OK;
}

/* The projection onto the plane through the solution on which the first two entries have a fixed difference. */
static p2p_status
project(void *user, double step, p2p_vec x)
{
    const double excess = (error_at(p2p_view_of(x), 0) - error_at(p2p_view_of(x), 1)) / 2;

    (void)user, (void)step;
    p2p_vec_set(x, 0, p2p_vec_get(p2p_view_of(x), 0) - excess);
    p2p_vec_set(x, 1, p2p_vec_get(p2p_view_of(x), 1) + excess);
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const bool is_sparse = trial.problem == SPARSE_MINIMISATION || trial.problem == SPARSE_VI;
    const p2p_layer layer = { .name = "x", .rows = DIMS[trial.problem], .cols = 1 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = is_sparse ? ring_of_springs : stiff_operator,
                                           .prox = trial.problem == PROX_VI ? project : NULL,
                                           .kind = trial.problem == SPARSE_MINIMISATION
                                                       ? P2P_MINIMISATION
                                                       : P2P_VARIATIONAL_INEQUALITY };

    (void)user, (void)rank;
    return p2p_problem_new_custom(out, &table, NULL, P2P_F64);
}

static void
note_end(void *user, const p2p_report *report)
{
    (void)user;
    if (!report->end)
        return;
    bool is_solved = report->verdict->outcome == P2P_CONVERGED;

    for (size_t k = 0; k < report->x.dim; k++)
        is_solved &= fabs(error_at(report->x, k)) < 1e-6;
    trial.converged += is_solved;
    trial.restarted += report->diagnostics->newton_restart;
    trial.rounds = report->round;
}

/* Returns the number of rounds. */
static uint32_t
solve(test_problem problem, p2p_sim_links links, int refused)
{
    const char *method = problem == SPARSE_MINIMISATION ? "method=acold" : NULL;
    p2p_swarm *s =
        swarm_of(NODES, (const char *const[]){ "topology=path", "tolerance=auto", "rounds=1000", method, NULL });

    memset(&trial, 0, sizeof trial);
    trial.problem = problem;
    trial.refused = refused;
    p2p_node_config config = config_of(s, &trial.out);

    config.on_report = note_end;
    ck_ok(p2pi_sim_run_new(&trial.run, &config, &links, problem_of, NULL));
    while (p2pi_sim_run_step(trial.run))
        trial.is_counting = trial.is_counting && p2pi_judge_request(checks_of(0))->is_auxiliary;
    p2pi_sim_run_destroy(&trial.run);
    p2p_swarm_destroy(&s);
    ck_with_log(&trial.out, trial.converged == NODES && trial.restarted == NODES,
                "without allocation %d, %d nodes have converged, and %d have restarted", refused, trial.converged,
                trial.restarted);
    return trial.rounds;
}

static const p2p_sim_links FAST = { .latency = 0.001 };

/*
 * Each allocation fails in turn, at the root, an inner node and a leaf. solve() requires a later attempt to succeed.
 * More than half of the failures must cost rounds, which shows that they hit the first one.
 */
START_TEST(a_lack_of_memory_costs_only_the_attempt)
{
    const uint32_t usual = solve(_i, FAST, 0);
    const int allocations = trial.allocations;
    int delays = 0;

    ck_assert(trial.in_klu > 0 && trial.packets >= NODES - 1);
    for (int refused = 1; refused <= allocations; refused++)
        delays += solve(_i, FAST, refused) > usual;
    ck_assert_int_gt(delays, allocations / 2);
}
END_TEST

/*
 * The valley test allocates its own vectors first (0) and sparse factors last (1). If either allocation fails, the
 * point is untested, so a second attempt must reach the test before the run may succeed.
 */
START_TEST(a_valley_test_without_memory_fails_the_attempt)
{
    solve(SPARSE_VI, FAST, 0);
    ck_assert_int_eq(trial.valley_tests, 1);
    ck_assert_int_gt(trial.valley_to, trial.valley_from);
    solve(SPARSE_VI, FAST, _i == 0 ? trial.valley_from : trial.valley_to);
    ck_assert_int_eq(trial.valley_tests, 2);
}
END_TEST

START_TEST(a_stiff_problem_with_its_own_prox_is_solved)
{
    ck_assert_uint_lt(solve(PROX_VI, FAST, 0), 500);
}
END_TEST

/* At 64 kbit/s, a Jacobian takes longer than round-timeout. */
START_TEST(a_slow_link_costs_no_rounds)
{
    const uint32_t usual = solve(DENSE_VI, FAST, 0);

    ck_assert_uint_eq(solve(DENSE_VI, (p2p_sim_links){ .latency = 0.05, .bandwidth = 8000 }, 0), usual);
}
END_TEST

int
main(void)
{
    Suite *suites[] = { suite_create("newton_restarts"), affine_vi_suite() };
    TCase *tc = tcase_create("newton_restarts");

    tcase_set_timeout(tc, 300);
    tcase_add_loop_test(tc, a_lack_of_memory_costs_only_the_attempt, SMALL_VI, SPARSE_MINIMISATION + 1);
    tcase_add_loop_test(tc, a_valley_test_without_memory_fails_the_attempt, 0, 2);
    tcase_add_test(tc, a_stiff_problem_with_its_own_prox_is_solved);
    tcase_add_test(tc, a_slow_link_costs_no_rounds);
    suite_add_tcase(suites[0], tc);
    return run_suites(sizeof suites / sizeof *suites, suites);
}
