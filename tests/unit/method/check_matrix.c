/*
 * `make check-matrix` runs every method with every kind of compressor that it accepts, as a simulated swarm with
 * automatic parameters. A pair fails if it diverges, stalls, or ends at a tolerance that it has not reached. Methods
 * for games also solve a game. On a separable quadratic, which is the worst case for sparse messages, no method may
 * diverge.
 *
 * CK_RUN_CASE selects one method. MATRIX_DATA and MATRIX_NODES replace sample:heart and 5 nodes.
 */
#include "trial.h"

#include "core/method/method_family.h"

#include <math.h>
#include <p2popt/coupled.h>
#include <p2popt/node.h>
#include <stdio.h>
#include <stdlib.h>

/* The error is measured every EVERY rounds (a "look"), and is judged by its mean over a block of LOOKS looks. */
enum { EVERY = 50, LOOKS = 4, EXACT_BLOCKS = 8, BLOCKS_MAX = 64 };

static const char *const compressors[] = { "auto", "identity",
                                           /* contractive */
                                           "topk:k=10%", "randk:k=10%,shared=1,scale=0", "sign", "lowrank:rank=1",
                                           "topk:k=30%+qinf:bits=4",
                                           /* unbiased */
                                           "qinf:bits=4", "qsgd:levels=1", "randk:k=10%", "permk", "bernoulli",
                                           "mlmc-topk:k=10%", "jl:m=3", "hdc",
                                           /* with a range, without constants, with memory */
                                           "binary", "sidco:k=30%", "ef14(topk:k=30%)", "powersgd:rank=1", NULL };
static const char *const sparse_compressors[] = { "auto", "topk:k=1", NULL };

typedef struct {
    const p2p_method *method;
    const char *problem, *topology;
    const char *const *compressors;
    double tolerance;
    int may_stall;
    trial t; /* has the optimum */
    size_t pairs, defects;
} matrix_row;

/* The iterates of one round. */
typedef struct {
    size_t nodes;
    double mean[TRIAL_DIM], squares;
} look;

typedef struct {
    const matrix_row *row;
    look looks[BLOCKS_MAX * LOOKS + 1], last;
    double first, goal, error; /* error: mean of the last block */
    uint32_t round;
    p2p_end end;
    const char *defect; /* so far, or NULL */
    volatile int stop;
} run;

/* ---- the verdict */

static double
value_at(const trial *t, const double *x)
{
    double sum = 0, value;

    for (size_t i = 0; i < t->n; i++)
        sum += p2p_problem_value(t->problems[i], (p2p_view){ x, t->d, P2P_F64 }, NULL, 0, &value) == P2P_OK ? value
                                                                                                            : NAN;
    return sum / (double)t->n;
}

static void
add_iterate(const trial *t, look *at, p2p_view x)
{
    p2p_vec_axpy((p2p_vec){ at->mean, t->d, P2P_F64 }, 1 / (double)t->n, x);
    at->squares += pow(p2p_vec_norm2(x), 2);
    at->nodes++;
}

/* Returns the number that the tolerance limits. */
static double
error_of(const matrix_row *row, const look *at)
{
    const trial *t = &row->t;
    const p2p_view mean = { at->mean, t->d, P2P_F64 };

    if (row->method->traits & P2P_METHOD_CONSENSUS)
        return at->squares - (double)t->n * pow(p2p_vec_norm2(mean), 2);
    if (p2p_problem_flags(t->problems[0]) & P2P_PROBLEM_VI)
        return p2p_vec_distance(mean, (p2p_view){ t->optimum, t->d, P2P_F64 });
    return value_at(t, at->mean) - value_at(t, t->optimum);
}

static double
first_error(const matrix_row *row)
{
    double entries[TRIAL_DIM];
    const p2p_vec x = { entries, row->t.d, P2P_F64 };
    look start = { 0 };

    for (size_t i = 0; i < row->t.n; i++) {
        ck_ok(p2p_problem_start(row->t.problems[i], x));
        add_iterate(&row->t, &start, p2p_view_of(x));
    }
    return error_of(row, &start);
}

/*
 * Every method must halve the first error. An exact method must also halve the error of its fourth block, so that a
 * noise floor counts as a stall. A run that is still improving gets more blocks.
 */
static void
assess_block(run *r, size_t block)
{
    const int exact = (r->row->method->traits & P2P_METHOD_EXACT) != 0;
    const size_t fewest = exact ? EXACT_BLOCKS : 4;

    r->error = 0;
    for (size_t k = 0; k < LOOKS; k++)
        r->error += error_of(r->row, &r->looks[block * LOOKS - k]) / LOOKS;
    if (exact && block == 4)
        r->goal = fmax(r->row->tolerance, fmin(r->goal, r->error / 2));
    if (block > 5 && !(r->error <= r->first))
        r->defect = "diverges";
    else if (r->row->may_stall ? block > 5 : block >= fewest && r->error <= r->goal)
        r->defect = NULL;
    else
        return;
    r->stop = 1;
}

static void
take_report(void *user, const p2p_report *report)
{
    run *r = user;
    look *at = report->end != P2P_END_NONE ? &r->last : &r->looks[report->round / EVERY];

    r->round = report->round;
    r->end = report->end;
    add_iterate(&r->row->t, at, report->x);
    if (at != &r->last && at->nodes == r->row->t.n && !r->stop && r->round > 0 && r->round % (EVERY * LOOKS) == 0)
        assess_block(r, r->round / (EVERY * LOOKS));
}

/* ---- runs */

static void
set_number(p2p_swarm *swarm, const char *key, double value)
{
    char text[32];

    snprintf(text, sizeof text, "%g", value);
    ck_ok(p2p_swarm_set(swarm, key, text));
}

/* The shards are read only once. */
static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const matrix_row *row = ((const run *)user)->row;

    return p2p_problem_new_builtin(out, row->problem, row->t.shards[rank], P2P_F64, rank, row->t.n, 1);
}

static p2p_status
simulate(run *r, const char *compressor)
{
    p2p_node_config config = { .size = sizeof config, .on_report = take_report, .user = r };
    p2p_status st;

    ck_ok(p2p_swarm_new(&config.swarm));
    ck_ok(p2p_swarm_set(config.swarm, "method", r->row->method->entry.name));
    ck_ok(p2p_swarm_set(config.swarm, "compressor", compressor));
    ck_ok(p2p_swarm_set(config.swarm, "topology", r->row->topology));
    /* The tolerance of a game limits its relative residual, which is below its error. */
    set_number(config.swarm, "tolerance",
               r->row->tolerance / (p2p_problem_flags(r->row->t.problems[0]) & P2P_PROBLEM_VI ? 100 : 1));
    set_number(config.swarm, "report-every", EVERY);
    set_number(config.swarm, "rounds", EVERY * LOOKS * BLOCKS_MAX + 1);
    for (size_t i = 0; i < r->row->t.n; i++)
        ck_ok(p2p_swarm_add(config.swarm, NULL, NULL));
    st = p2p_swarm_run(&config, "sim", problem_of, &r->stop);
    p2p_swarm_destroy(&config.swarm);
    return st;
}

/* Returns 0 if the method refuses the compressor or the topology. */
static int
run_pair(matrix_row *row, const char *compressor)
{
    static run r;
    p2p_status st;

    r = (run){ .row = row, .first = first_error(row), .goal = first_error(row) / 2, .defect = "stalls" };
    st = simulate(&r, compressor);
    if (r.round == 0 && (st == P2P_EINVAL || st == P2P_ENOTSUP))
        return 0;
    if (st != P2P_OK)
        r.defect = p2p_last_error();
    else if (r.end == P2P_END_TOLERANCE)
        r.defect = (r.error = error_of(row, &r.last)) <= row->tolerance ? NULL : "ends too early";
    if (r.defect != NULL)
        printf("# %s with %s on %s: %s: error %.2g after %u rounds\n", row->method->entry.name, compressor,
               row->problem, r.defect, r.error, (unsigned)r.round);
    row->pairs++;
    row->defects += r.defect != NULL;
    return 1;
}

/* Each pair runs on the first topology that accepts it. */
static void
run_problem(matrix_row *row, const char *problem, const char *data, double tolerance)
{
    static const char *const topologies[] = { "ring", "star", "matchings" };
    const char *nodes = getenv("MATRIX_NODES");
    const size_t n = nodes != NULL ? strtoul(nodes, NULL, 10) : 5;

    row->problem = problem;
    row->tolerance = tolerance;
    if (data != NULL)
        trial_open_logistic(&row->t, "ring", n, problem, data);
    else
        trial_open(&row->t, (trial_setup){ .topology = "ring", .nodes = n, .problem = problem, .seed = 1 });
    for (size_t i = 0; row->compressors[i] != NULL; i++)
        for (size_t k = 0; k < sizeof topologies / sizeof *topologies; k++) {
            row->topology = topologies[k];
            if (run_pair(row, row->compressors[i]))
                break;
        }
    trial_close(&row->t);
}

START_TEST(automatic_parameters_are_safe)
{
    const char *data = getenv("MATRIX_DATA");
    static matrix_row row;

    row = (matrix_row){ .method = p2pi_method_table((size_t)_i), .compressors = compressors };
    if (row.method->traits & P2P_METHOD_COUPLED) /* python/tests/test_local_swarms.py has its problems */
        return;
    if (row.method->traits & P2P_METHOD_CONSENSUS)
        run_problem(&row, "consensus", NULL, 1e-6);
    else
        run_problem(&row, "logistic:lambda=1e-2", data != NULL ? data : "sample:heart", 1e-6);
    if (row.method->traits & P2P_METHOD_VI)
        run_problem(&row, "quadratic-game", NULL, 1e-3);
    row.compressors = sparse_compressors;
    row.may_stall = 1;
    /* These nodes have unrelated data, so the bias of cafe-s exceeds the initial error with any step size. */
    if (!(row.method->traits & P2P_METHOD_CONSENSUS) && strcmp(row.method->entry.name, "cafe-s") != 0)
        run_problem(&row, "quadratic:dim=36", NULL, 1e-6);
    printf("# %s: %zu of %zu pairs pass\n", row.method->entry.name, row.pairs - row.defects, row.pairs);
    fflush(stdout);
    ck_assert_msg(row.pairs > 0, "every compressor is refused: %s", p2p_last_error());
    ck_assert_uint_eq(row.defects, 0);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("matrix");

    for (int i = 0; p2pi_method_entry((size_t)i) != NULL; i++) {
        TCase *tc = tcase_create(p2pi_method_entry((size_t)i)->name);

        tcase_set_timeout(tc, 600);
        tcase_add_loop_test(tc, automatic_parameters_are_safe, i, i + 1);
        suite_add_tcase(suite, tc);
    }
    return run_suites(1, &suite);
}
