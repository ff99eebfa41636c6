/* With second-order=no, no message contains a matrix or a sketch, and the run still stops at the solution. */
#include "core/node/checks/common/check_message.h"
#include "core/preconditioner/precond.h"
#include "core/wire/bundle.h"
#include "core/wire/short_header.h"
#include "swarms.h"

#include <math.h>

enum { NODES = 4, SMALL = 100, LARGE = 200 };

/* No first-order message is longer than this many vectors of doubles. */
enum { VECTORS_PER_MESSAGE = 4 };

typedef struct {
    size_t dim;
    p2p_problem_kind kind;
    const char *setting;
    double accuracy; /* empirical limit on the error of an entry; a robust aggregator leaves a bias */
} scenario;

static const scenario scenarios[] = {
    { .dim = SMALL, .setting = "topology=ring", .accuracy = 1e-5 },
    { .dim = LARGE, .setting = "topology=ring", .accuracy = 1e-5 },
    { .dim = SMALL, .setting = "method=gt", .accuracy = 1e-5 },
    { .dim = SMALL, .setting = "max-byzantine=1", .accuracy = 0.05 },
    { .dim = SMALL, .kind = P2P_VARIATIONAL_INEQUALITY, .setting = "topology=ring", .accuracy = 1e-3 },
};

static const scenario *current;
static bool forges_request;
static struct {
    size_t matrices; /* messages that announce a matrix or a sketch, or are long enough to hide one */
    size_t forgeries, ended;
    uint32_t rounds;
    double error;
} seen;

static double
solution(size_t k)
{
    return 1.5 + cos((double)k);
}

/* A quadratic with one steep direction and a dense Hessian. The nodes' linear terms cancel. */
static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const double offset = 0.01 * ((double)(size_t)user - (NODES - 1) / 2.0);
    double mean_error = 0;

    (void)idx, (void)count;
    for (size_t k = 0; k < x.dim; k++)
        mean_error += (p2p_vec_get(x, k) - solution(k)) / (double)x.dim;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, p2p_vec_get(x, k) - solution(k) + 30 * mean_error + offset);
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const p2p_layer layer = { .name = "x", .rows = current->dim, .cols = 1 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient, .kind = current->kind
    };

    (void)user;
    return p2p_problem_new_custom(out, &table, (void *)rank, P2P_F64);
}

/* Turn the diagonal preconditioner that ends at `end` into a valid request for the Hessian. */
static void
forge_request(uint8_t *end)
{
    static double memory[VECTORS_PER_MESSAGE * SMALL];
    const size_t bytes = p2pi_precond_bytes(SMALL, false);
    const p2pi_precond precond = p2pi_precond_in(memcpy(memory, end - bytes, bytes), SMALL, false);

    precond.head->asks_hessian = true;
    precond.head->asks_long_probes = precond.head->continues = false;
    p2pi_precond_seal(&precond, precond.head->timestamp + 1, precond.head->round);
    ck_assert(p2pi_precond_is_valid((const uint8_t *)memory, SMALL, false));
    memcpy(end - bytes, memory, bytes);
    seen.forgeries++;
}

static int
inspect(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    (void)user, (void)from, (void)to, (void)delay;
    for (p2pi_reader r = p2pi_reader_of(packet->bytes, packet->len); p2pi_reader_left(&r) > 0;) {
        const p2pi_bundled message = p2pi_bundle_next(&r);
        uint8_t *end = packet->bytes + (message.bytes - packet->bytes) + message.len;
        p2pi_check_message m = { 0 };
        p2pi_header h;

        if (p2pi_any_header_read(&h, message.bytes, message.len) != P2P_OK ||
            (h.kind == P2PI_CHECK && p2pi_check_message_read(end - h.payload, h.payload, &m) == 0))
            ck_abort_msg("node %u sent a malformed message", from);
        ck_assert(m.walk_bytes <= p2pi_walk_sums_bytes(current->dim, P2PI_WALK_FAN)); /* it does not grow with dim */
        seen.matrices += (m.flags & (P2PI_HAS_HESSIAN | P2PI_SKETCHES)) ||
                         h.payload - m.walk_bytes > VECTORS_PER_MESSAGE * current->dim * sizeof(double);
        if (forges_request && seen.forgeries == 0 && m.wave == P2PI_WAVE_PRECOND)
            forge_request(end);
    }
    return 1;
}

static void
note_end(void *user, const p2p_report *report)
{
    (void)user;
    if (!report->end || report->end == P2P_END_FAILED)
        return;
    for (size_t k = 0; k < current->dim; k++)
        seen.error = fmax(seen.error, fabs(p2p_vec_get(report->x, k) - solution(k)));
    seen.rounds = report->round;
    seen.ended++;
}

static void
solve(const char *second_order)
{
    p2p_swarm *s = swarm_of(
        NODES, (const char *const[]){ current->setting, second_order, "tolerance=auto", "rounds=10000", NULL });
    const p2p_node_config config = { .size = sizeof config, .swarm = s, .on_report = note_end };
    p2pi_sim_run *run;

    memset(&seen, 0, sizeof seen);
    ck_ok(p2pi_sim_run_new(&run, &config, &(p2p_sim_links){ .latency = 0.001 }, problem_of, NULL));
    p2pi_sim_set_fate(p2pi_sim_run_network(run), inspect, NULL);
    while (p2pi_sim_run_step(run))
        continue;
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
    ck_assert_uint_eq(seen.ended, NODES);
    ck_assert_uint_lt(seen.rounds, 10000);
    ck_assert_double_lt(seen.error, current->accuracy);
}

/* The first run shows that the problem would get a matrix, and that inspect() notices one. */
START_TEST(only_auto_sends_matrices)
{
    current = &scenarios[_i];
    forges_request = false;
    solve("second-order=auto");
    ck_assert_uint_gt(seen.matrices, 0);
    solve("second-order=no");
    ck_assert_uint_eq(seen.matrices, 0);
}
END_TEST

/* A forged preconditioner asks a node for its Hessian. The node's own setting must prevail. */
START_TEST(a_request_for_the_hessian_is_refused)
{
    current = &scenarios[0];
    forges_request = true;
    solve("second-order=no");
    ck_assert_uint_eq(seen.forgeries, 1);
    ck_assert_uint_eq(seen.matrices, 0);
}
END_TEST

static const char *const second_order_methods[] = { "method=tree-lbfgs",    "method=newton-tracking",
                                                    "method=fednl",         "method=newton-3pc-bc",
                                                    "method=newton-3pc-pp", "method=proximal-newton",
                                                    "method=diana+",        "method=adiana+" };

START_TEST(a_method_that_sends_hessians_is_refused)
{
    static outcome o;
    p2p_swarm *s =
        swarm_of(NODES, (const char *const[]){ "topology=star", second_order_methods[_i], "second-order=no", NULL });

    ck_assert_int_eq(simulate(s, NULL, &o), P2P_EINVAL);
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "sends Hessian information"));
    p2p_swarm_destroy(&s);
}
END_TEST

Suite *
second_order_suite(void)
{
    Suite *suite = suite_create("second_order");
    TCase *tc = tcase_create("second_order");

    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, only_auto_sends_matrices, 0, sizeof scenarios / sizeof *scenarios);
    tcase_add_test(tc, a_request_for_the_hessian_is_refused);
    tcase_add_loop_test(tc, a_method_that_sends_hessians_is_refused, 0,
                        sizeof second_order_methods / sizeof *second_order_methods);
    suite_add_tcase(suite, tc);
    return suite;
}
