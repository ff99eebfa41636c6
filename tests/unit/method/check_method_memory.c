/*
 * The memory of methods: rounds allocate nothing, engines have the expected size, and checkpoints are complete. Every
 * registered method runs on each kind of problem that it supports, with the first topology and compressor that it
 * accepts.
 */
#include "core/method/method_family.h"
#include "core/swarm/spec_families.h"
#include "failing_memory.h"
#include "lockstep.h"
#include "runner.h"

#include <p2popt/coupled.h>
#include <p2popt/data.h>
#include <p2popt/internal/topology_details.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <string.h>

enum { NODES = 4, ROWS = 64, FEATURES = 5, BATCH = 4, ROUNDS = 6 };

static const char *const topologies[] = { "star", "ring", "complete", "one-peer", "directed-exponential" };
static const char *const compressors[] = { "auto",   "identity", "topk:k=4", "qinf:bits=4",
                                           "levels", "clt:k=4",  "randk:k=4" };
static const struct {
    const char *spec;
    int classes;
} kinds[] = {
    { "mlp:hidden=4,classes=3", 3 }, { "logistic:lambda=0.1", 2 }, { "quadratic-game:dim=6", 0 }, { "local", 0 }
};
enum { KINDS = sizeof kinds / sizeof *kinds };

static p2p_data *data[NODES];
static p2p_problem *problems[NODES];
static p2p_topology *topology;
static lockstep swarm;

static p2p_status
local_gradient(void *rank, const double *x, double *g)
{
    for (size_t k = 0; k < 3; k++)
        g[k] = x[k] - (double)(size_t)rank;
    return P2P_OK;
}

/* Opens a problem with local variables: one under a shared budget, one copied from node 0, and a private one. */
static p2p_status
open_local(size_t rank)
{
    const p2p_consensus_constraint copy = { .entry = 1, .node = 0, .source = 1 };
    const p2p_coupled_definition f = { .size = sizeof f,
                                       .dim = 3,
                                       .budgets = 1,
                                       .shared_count = 1,
                                       .copies = &copy,
                                       .copy_count = rank > 0,
                                       .gradient = local_gradient,
                                       .smoothness = 2 };

    return p2p_problem_new_coupled(&problems[rank], &f, (void *)rank);
}

static void
open_problems(size_t kind)
{
    p2p_random r = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    double a[ROWS * FEATURES], labels[ROWS], zero[FEATURES] = { 0 }, hessian[FEATURES * FEATURES];

    for (size_t i = 0; i < NODES; i++) {
        p2p_random_normal(&r, ROWS * FEATURES, a);
        for (size_t j = 0; j < ROWS; j++)
            labels[j] = kinds[kind].classes == 2 ? 2 * (double)(j % 2) - 1 : (double)(j % 3);
        if (kinds[kind].classes > 0)
            ck_ok(p2p_data_from_dense(&data[i], ROWS, FEATURES, a, labels));
        ck_ok(strcmp(kinds[kind].spec, "local") == 0
                  ? open_local(i)
                  : p2p_problem_new_builtin(&problems[i], kinds[kind].spec, data[i], P2P_F64, i, NODES, 1));
        /* A problem allocates its work space at the first Hessian, so that must happen before the rounds. */
        if (kinds[kind].classes == 2)
            ck_ok(p2p_problem_hessian(problems[i], (p2p_view){ zero, FEATURES, P2P_F64 }, hessian));
    }
}

static void
close_problems(void)
{
    for (size_t i = 0; i < NODES; i++) {
        p2p_problem_destroy(&problems[i]);
        p2p_data_destroy(&data[i]);
    }
}

static p2p_status
start(const char *method, const char *graph, const char *compressor, size_t batch)
{
    p2p_topology_metrics metrics;
    p2p_status st = p2p_topology_new(&topology, graph, NULL, NODES, 1);

    if (st != P2P_OK || (st = p2p_topology_measure(topology, &metrics)) != P2P_OK)
        return st;
    return lockstep_new(&swarm,
                        &(p2pi_engine_config){ .topology = topology,
                                               .metrics = &metrics,
                                               .method = method,
                                               .compressor = compressor,
                                               .smoothness = 20,
                                               .convexity = 0.1,
                                               .batch = { batch, 1 } },
                        problems, NULL);
}

static void
stop(void)
{
    lockstep_clear(&swarm);
    p2p_topology_destroy(&topology);
}

static int
starts(const char *method, const char *graph, const char *compressor, size_t batch)
{
    if (start(method, graph, compressor, batch) == P2P_OK)
        return 1;
    stop();
    return 0;
}

static int
starts_anyhow(const char *method)
{
    const size_t batch = p2p_problem_samples(problems[0]) > 0 ? BATCH : 0;

    for (size_t g = 0; g < sizeof topologies / sizeof *topologies; g++)
        for (size_t c = 0; c < sizeof compressors / sizeof *compressors; c++)
            if (starts(method, topologies[g], compressors[c], batch) ||
                starts(method, topologies[g], compressors[c], 0))
                return 1;
    return 0;
}

static size_t
count_methods(void)
{
    size_t count = 0;

    while (p2pi_method_entry(count) != NULL)
        count++;
    return count;
}

START_TEST(a_round_allocates_nothing)
{
    const char *method = p2pi_method_entry((size_t)_i)->name;
    int taken = 0;

    for (size_t kind = 0; kind < KINDS; kind++) {
        p2p_status st = P2P_OK;

        open_problems(kind);
        if (starts_anyhow(method)) {
            taken++;
            failing_memory_after(0);
            st = lockstep_rounds(&swarm, 0, ROUNDS);
            failing_memory_after(-1);
            ck_assert_msg(st == P2P_OK, "%s on %s: %s", method, kinds[kind].spec, p2p_last_error());
            stop();
        }
        close_problems();
    }
    ck_assert_msg(taken > 0, "%s has not started: %s", method, p2p_last_error());
}
END_TEST

/* ---- the vectors of an engine */

/* The vectors are long enough for the code of long vectors, and so short that an arena maps no pages for them. */
enum { ENTRIES = 4160 };

static size_t
bytes_of_engine(p2pi_engine_config config, size_t dim)
{
    char spec[32];
    p2pi_engine *engine;
    size_t bytes;

    snprintf(spec, sizeof spec, "quadratic:dim=%zu", dim);
    ck_ok(p2p_problem_new_builtin(&config.problem, spec, NULL, P2P_F32, 0, NODES, 1));
    ck_ok(p2pi_families_method(config.method, &config.table));
    bytes = failing_memory_requested();
    ck_ok(p2pi_engine_new(&engine, &config));
    bytes = failing_memory_requested() - bytes;
    p2pi_engine_destroy(&engine);
    p2p_problem_destroy(&config.problem);
    return bytes;
}

/*
 * Each engine has six vectors: x, g, a copy of x that shows its movement, its own message, and two of scratch. `more`
 * counts the method's further vectors. Comparing two dimensions cancels the fixed overhead.
 */
START_TEST(an_engine_allocates_the_vectors_of_its_method)
{
    static const struct {
        const char *method, *topology;
        int more;
    } rows[] = {
        { "dgd:step=0.1", "ring", 0 },      { "dgd:step=0.1", "complete", 0 },
        { "sgd:step=0.1", "complete", 0 },  { "choco:step=0.1", "ring", 3 }, /* references: own and 2 neighbours */
        { "cold:step=0.1", "ring", 6 }, /* and a dual vector of each edge, and their sum */
        { "cold:step=0.1", "complete", 8 },
    };
    p2p_topology_metrics metrics;
    p2pi_engine_config config = { .metrics = &metrics, .method = rows[_i].method, .compressor = "identity" };
    double growth;

    ck_ok(p2p_topology_new(&topology, rows[_i].topology, NULL, NODES, 1));
    ck_ok(p2p_topology_measure(topology, &metrics));
    config.topology = topology;
    growth = (double)bytes_of_engine(config, ENTRIES + 1024) - (double)bytes_of_engine(config, ENTRIES);
    ck_assert_double_eq_tol(growth / (1024 * sizeof(float)), 6 + rows[_i].more, 0.1);
    p2p_topology_destroy(&topology);
}
END_TEST

/* ---- checkpoints */

enum { KEPT_MAX = 1 << 18 };
static char kept[NODES][KEPT_MAX];

typedef struct {
    char *at, *end;
} cursor;

static p2p_status
keep(void *user, const char *name, void *data, size_t bytes)
{
    cursor *c = user;

    ck_assert_msg(bytes <= (size_t)(c->end - c->at), "%s: %zu bytes do not fit", name, bytes);
    memcpy(c->at, data, bytes);
    c->at += bytes;
    return P2P_OK;
}

static p2p_status
give_back(void *user, const char *name, void *data, size_t bytes)
{
    cursor *c = user;

    (void)name;
    memcpy(data, c->at, bytes);
    c->at += bytes;
    return P2P_OK;
}

static void
visit(p2pi_memory_fn *fn)
{
    for (size_t i = 0; i < NODES; i++)
        ck_ok(p2pi_engine_memory(swarm.engines[i], fn, &(cursor){ kept[i], kept[i] + KEPT_MAX }));
}

/* Specs to test besides the registered methods. At their default ranks, they keep no state for such small layers. */
static const char *const low_ranks[] = { "powersgd:up=powersgd:rank=1", "powersgd+:up=(powersgd+:rank=1,tau=4)",
                                         "acpsgd:up=(acpsgd:rank=1,memory=own)", "laser:rank=1",
                                         "greedylore:up=(greedylore:rank=1,tau=4,memory=own)" };
enum { LOW_RANKS = sizeof low_ranks / sizeof *low_ranks };

/* A new swarm that continues from the state after three rounds must end bitwise equal to the uninterrupted one. */
START_TEST(a_checkpoint_changes_nothing)
{
    const char *method = _i < LOW_RANKS ? low_ranks[_i] : p2pi_method_entry((size_t)_i - LOW_RANKS)->name;

    for (size_t kind = 0; kind < KINDS; kind++) {
        char expected[NODES][64 * sizeof(double)];
        size_t bytes;

        open_problems(kind);
        bytes = p2p_problem_dim(problems[0]) * sizeof(double);
        ck_assert_uint_le(bytes, sizeof *expected);
        if (starts_anyhow(method)) {
            ck_ok(lockstep_rounds(&swarm, 0, 3));
            visit(keep);
            ck_ok(lockstep_rounds(&swarm, 3, 2 * ROUNDS));
            for (size_t i = 0; i < NODES; i++)
                memcpy(expected[i], p2pi_engine_iterate(swarm.engines[i]).data, bytes);
            stop();
            ck_assert(starts_anyhow(method));
            visit(give_back);
            ck_ok(lockstep_rounds(&swarm, 3, 2 * ROUNDS));
            for (size_t i = 0; i < NODES; i++)
                ck_assert_msg(memcmp(expected[i], p2pi_engine_iterate(swarm.engines[i]).data, bytes) == 0,
                              "%s on %s: node %zu goes on otherwise", method, kinds[kind].spec, i);
            stop();
        }
        close_problems();
    }
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("method_memory");
    TCase *tc = tcase_create("methods");

    tcase_add_loop_test(tc, a_round_allocates_nothing, 0, (int)count_methods());
    tcase_add_loop_test(tc, an_engine_allocates_the_vectors_of_its_method, 0, 6);
    tcase_add_loop_test(tc, a_checkpoint_changes_nothing, 0, LOW_RANKS + (int)count_methods());
    suite_add_tcase(suite, tc);
    return run_suites(1, &suite);
}
