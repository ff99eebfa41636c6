/* Hessians despite scarce memory and slow arithmetic. The linker redirects several functions to this file. */
#include "core/base/arena.h"
#include "core/base/clock.h"
#include "core/base/sparse/sparse_lu.h"
#include "core/judge/interface/terms.h"
#include "core/node/common/outbox.h"
#include "swarms.h"

#include <math.h>
#include <stdatomic.h>

enum { NODES = 3, DIM = 130 };

/* Three times the round timeout of `solve`. */
static const double PAUSE_SECONDS = 3;

/*
 * Matrix-sized allocations are counted from 1, and fail from number `first_refused` on. The next `pauses`
 * factorisations sleep for PAUSE_SECONDS. The other counters record the outcome of solve().
 */
static atomic_int allocations, first_refused, pauses, solved, memory_warnings, other_warnings;

/* The node `rank` cannot allocate a message that holds a triangle of entries of this size. 0 means no limit. */
typedef struct {
    uint32_t rank;
    size_t entry_bytes;
} packet_limit;

static packet_limit refused_packets;
/* Off in most tests, because a sparse Newton attempt solves the problem before it gets a dense Hessian. */
static bool allows_attempts;

p2pi_packet *__real_p2pi_outbox_packet(p2pi_outbox *self, const p2pi_header *header, const void *payload);
p2pi_packet *__wrap_p2pi_outbox_packet(p2pi_outbox *self, const p2pi_header *header, const void *payload);
void *__real_p2pi_arena_try(p2pi_arena *self, size_t bytes);
void *__wrap_p2pi_arena_try(p2pi_arena *self, size_t bytes);
bool __real_p2pi_dense_spectrum(size_t n, const double *a, double *values, double *vectors, bool wants_vectors);
bool __wrap_p2pi_dense_spectrum(size_t n, const double *a, double *values, double *vectors, bool wants_vectors);
typeof(p2pi_plan_checks) __real_p2pi_plan_checks, __wrap_p2pi_plan_checks;
typeof(p2pi_terms_allow_trips) __wrap_p2pi_terms_allow_trips;
bool __real_p2pi_sparse_lu_factorise(p2pi_sparse_lu *self);
bool __wrap_p2pi_sparse_lu_factorise(p2pi_sparse_lu *self);

void
__wrap_p2pi_plan_checks(p2pi_grant grants[P2PI_FEATURES], const p2pi_configuration *values,
                        const p2p_problem *problem, bool restarts)
{
    __real_p2pi_plan_checks(grants, values, problem, restarts);
    if (!allows_attempts)
        grants[P2PI_NEWTON_RESTARTS] = p2pi_rule_out("the test needs a dense Hessian");
}

/* A descent attempt would solve the problem before it gets any matrix, and no grant denies only that. */
bool
__wrap_p2pi_terms_allow_trips(const p2pi_judge *self)
{
    (void)self;
    return false;
}

bool
__wrap_p2pi_sparse_lu_factorise(p2pi_sparse_lu *self)
{
    if (pauses-- > 0)
        p2pi_await(-1, PAUSE_SECONDS);
    return __real_p2pi_sparse_lu_factorise(self);
}

p2pi_packet *
__wrap_p2pi_outbox_packet(p2pi_outbox *self, const p2pi_header *header, const void *payload)
{
    const size_t limit = refused_packets.entry_bytes * p2pi_triangle(DIM);

    if (limit > 0 && header->sender == refused_packets.rank && header->payload >= limit)
        return NULL;
    return __real_p2pi_outbox_packet(self, header, payload);
}

void *
__wrap_p2pi_arena_try(p2pi_arena *self, size_t bytes)
{
    const int number = bytes >= sizeof(float) * DIM * DIM ? ++allocations : -1;

    return __real_p2pi_arena_try(self, first_refused <= number ? SIZE_MAX : bytes);
}

bool
__wrap_p2pi_dense_spectrum(size_t n, const double *a, double *values, double *vectors, bool wants_vectors)
{
    if (!allows_attempts && pauses-- > 0)
        p2pi_await(-1, PAUSE_SECONDS);
    return __real_p2pi_dense_spectrum(n, a, values, vectors, wants_vectors);
}

static double
error_at(p2p_view x, size_t k)
{
    return p2p_vec_get(x, k % DIM) - 2 - cos((double)(k % DIM * (k % DIM)));
}

/* An elastic ring with the condition number 5000. It is slow, but solvable without a matrix. */
static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)idx, (void)count;
    for (size_t k = 0; k < DIM; k++) {
        const double bend = 6 * error_at(x, k + 2) - 4 * (error_at(x, k + 1) + error_at(x, k + 3)) + error_at(x, k) +
                            error_at(x, k + 4);

        p2p_vec_set(g, (k + 2) % DIM, error_at(x, k + 2) + 300 * bend);
    }
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient
    };

    (void)user, (void)rank;
    return p2p_problem_new_custom(out, &table, NULL, P2P_F64);
}

static void
note_end(void *user, const p2p_report *report)
{
    bool is_solved = report->end == P2P_END_TOLERANCE;

    (void)user;
    for (size_t k = 0; is_solved && k < DIM; k++)
        is_solved = fabs(error_at(report->x, k)) < 1e-3;
    solved += is_solved;
}

static void
note_line(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)user, (void)rank;
    if (strstr(line, "not enough memory for a dense Hessian") != NULL)
        memory_warnings++;
    else if (level <= P2P_LOG_WARNING)
        other_warnings++;
}

static void
solve(const char *transport, int first)
{
    p2p_swarm *s = swarm_of(NODES, (const char *const[]){ "topology=path", "tolerance=auto", "rounds=10000",
                                                          "round-timeout=1s", "max-round-timeout=1s", NULL });
    const p2p_node_config config = { .size = sizeof config, .swarm = s, .on_report = note_end, .on_log = note_line };

    allocations = solved = memory_warnings = other_warnings = 0;
    first_refused = first;
    ck_ok(p2p_swarm_run(&config, transport, problem_of, NULL));
    p2p_swarm_destroy(&s);
    ck_assert_int_eq(solved, NODES);
    ck_assert_int_eq(other_warnings, 0);
}

/* The root fails first, then a leaf, the workspace of the root, a change of variables, and the second workspace. */
static const int failing[] = { 1, 2 * NODES, 2 * NODES + 1, 3 * NODES + 1, 3 * NODES + 2 };

/*
 * All allocations from one on fail. The root must not ask again in every check. The test allows two warnings per
 * node.
 */
START_TEST(a_run_continues_without_its_matrix)
{
    solve("sim", failing[_i]);
    ck_assert_int_gt(memory_warnings, 0);
    ck_assert_int_le(memory_warnings, 2 * NODES);
}
END_TEST

/* A leaf cannot send its Hessian, the root cannot send the factor, or its child cannot decode it. */
static const packet_limit packet_limits[] = {
    { .rank = 2, .entry_bytes = sizeof(float) },
    { .rank = 0, .entry_bytes = sizeof(double) },
    { .rank = 1, .entry_bytes = sizeof(double) },
};

/* No other allocation fails. The test allows two warnings per node, so the root cannot ask in every check. */
START_TEST(a_run_continues_if_its_matrix_fits_no_message)
{
    refused_packets = packet_limits[_i];
    solve("sim", INT32_MAX);
    refused_packets = (packet_limit){ 0 };
    ck_assert_int_gt(memory_warnings, 0);
    ck_assert_int_le(memory_warnings, 2 * NODES);
}
END_TEST

/* The slow factorisation is a dense one in the first case, and a sparse one in the second. */
START_TEST(a_node_that_factorises_is_not_taken_for_dead)
{
    pauses = 1;
    allows_attempts = _i;
    solve("inproc", INT32_MAX);
    allows_attempts = false;
    ck_assert_int_le(pauses, 0);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("dense_hessians");
    TCase *tc = tcase_create("dense_hessians");

    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, a_run_continues_without_its_matrix, 0, sizeof failing / sizeof *failing);
    tcase_add_loop_test(tc, a_run_continues_if_its_matrix_fits_no_message, 0,
                        sizeof packet_limits / sizeof *packet_limits);
    tcase_add_loop_test(tc, a_node_that_factorises_is_not_taken_for_dead, 0, 2);
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
