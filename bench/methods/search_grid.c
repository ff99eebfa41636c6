/*
 * search_grid PROBLEM DATA [METHOD[/COMPRESSOR]]...
 *
 * Compares the search for automatic parameters with a grid; see bench/README.md. Without methods, it runs all exact
 * ones. The environment can set NODES (8), SHARD (contiguous), ROUNDS (20000) and GRID (all, bounded or none).
 */
#include "lockstep.h"

#include "core/method/method_family.h"
#include "core/search/search.h"
#include "core/swarm/spec_families.h"
#include "tables/problems/built_in.h"

#include <p2popt/internal/topology_details.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

static const double goal = 1e-6; /* suboptimality */

typedef struct {
    size_t nodes;
    p2p_problem **problems;
    p2pi_engine_config config;
    p2p_topology *graphs[2];
    p2p_topology_metrics metrics[2];
    double diagonal, minimum;
    p2p_vec mean;
} experiment;

static void
require(p2p_status st)
{
    if (st != P2P_OK) {
        fprintf(stderr, "search_grid: %s\n", p2p_last_error());
        exit(1);
    }
}

static const char *
setting(const char *name, const char *usual)
{
    return getenv(name) != NULL ? getenv(name) : usual;
}

static void *
allocate(size_t count, size_t size)
{
    void *memory = calloc(count, size);

    require(memory != NULL ? P2P_OK : p2p_fail(P2P_ENOMEM, "no memory"));
    return memory;
}

/* ---- runs */

static double
value_at_mean(const experiment *e, const lockstep *swarm)
{
    double sum = 0, value;

    p2p_vec_zero(e->mean);
    for (size_t i = 0; i < e->nodes; i++)
        p2p_vec_axpy(e->mean, 1 / (double)e->nodes, p2pi_engine_iterate(swarm->engines[i]));
    for (size_t i = 0; i < e->nodes; i++)
        sum += p2p_problem_value(e->problems[i], p2p_view_of(e->mean), NULL, 0, &value) == P2P_OK ? value : NAN;
    return sum / (double)e->nodes;
}

/* Returns the rounds to the goal, within 5 %, or `limit`. above: the side of the limit from L that is run. */
static uint32_t
rounds_with(const experiment *e, p2pi_factors factors, uint32_t limit, int above)
{
    p2pi_engine_config config = e->config;
    char spec[P2PI_SPEC_MAX];
    lockstep swarm = { 0 };
    uint32_t done = 0;
    double gap = 1;

    require(p2pi_factors_multiply(&config, factors.of, spec));
    config.method = spec;
    if (lockstep_new(&swarm, &config, e->problems, NULL) == P2P_OK &&
        (p2pi_engine_warning(swarm.engines[0]) != NULL) == above)
        for (uint32_t next = 1; done < limit && gap > goal && gap < 1e6; done = next, next += 1 + next / 20)
            gap = lockstep_rounds(&swarm, done, next) == P2P_OK ? value_at_mean(e, &swarm) - e->minimum : NAN;
    lockstep_clear(&swarm);
    return gap <= goal && done < limit ? done : limit;
}

/* Multiply the step size, alone and with half and twice each other factor. A run ends when it cannot be the best. */
static uint32_t
best_of_grid(const experiment *e, p2pi_factors centre, uint32_t best, int above, p2pi_factors *point)
{
    static const double steps[] = { 4, 2, 1.4, 1, 0.7, 0.5 };
    p2pi_scope scope;

    require(p2pi_factors_scope(&e->config, &scope));
    for (size_t other = 1; other < 2 * scope.count; other++)
        for (size_t k = 0; k < sizeof steps / sizeof *steps; k++) {
            p2pi_factors at = centre;
            uint32_t rounds;

            at.of[0] *= steps[k];
            if (other > 1)
                at.of[other / 2] *= other % 2 ? 2 : 0.5;
            if ((rounds = rounds_with(e, at, best, above)) < best) {
                best = rounds;
                *point = at;
            }
        }
    return best;
}

/* compressor NULL: the default. Returns 0 if the method accepts none of the graphs. */
static int
select_method(experiment *e, const char *method, const char *compressor)
{
    p2p_status st = P2P_EINVAL;

    e->config.method = method;
    require(p2pi_families_method(method, &e->config.table));
    compressor = compressor != NULL ? compressor : e->config.table->compressor;
    e->config.compressor = compressor != NULL ? compressor : "qinf:bits=4";
    for (size_t k = 0; k < 2 && st != P2P_OK; k++) {
        p2pi_engine *engine = NULL;

        e->config.topology = e->graphs[k];
        e->config.metrics = &e->metrics[k];
        st = p2pi_engine_new(&engine, &e->config);
        p2pi_engine_destroy(&engine);
    }
    return st == P2P_OK;
}

static void
compare(const experiment *e)
{
    const char *grid = setting("GRID", "all");
    const clock_t begun = clock();
    p2pi_factors found, best;
    uint32_t searched, bounded, all;

    require(p2pi_search(&e->config, e->diagonal, &found));
    printf("%-19s %-12s %5.2f", e->config.method, e->config.compressor, (double)(clock() - begun) / CLOCKS_PER_SEC);
    searched = rounds_with(e, best = found, (uint32_t)atoi(setting("ROUNDS", "20000")), 0);
    bounded = strcmp(grid, "none") != 0 ? best_of_grid(e, found, searched, 0, &best) : searched;
    all = strcmp(grid, "all") == 0 ? best_of_grid(e, found, bounded, 1, &best) : bounded;
    printf(" %6u %7u %5.2f %6u %5.2f  %.3g,%.3g,%.3g  %.3g,%.3g,%.3g\n", searched, bounded,
           (double)searched / bounded, all, (double)searched / all, found.of[0], found.of[1], found.of[2], best.of[0],
           best.of[1], best.of[2]);
    fflush(stdout);
}

/* ---- the problem. Its memory lasts until the program ends. */

static void
open_shard(experiment *e, const char *problem, const char *data, size_t i)
{
    const p2p_shard shard = { .size = sizeof shard, .nodes = e->nodes, .rank = i, .rule = getenv("SHARD") };
    p2p_data *rows;
    double L, mu;

    require(p2p_data_read(&rows, data, &shard));
    require(p2p_problem_new_builtin(&e->problems[i], problem, rows, P2P_F64, i, e->nodes, 1));
    require(p2p_problem_constants(e->problems[i], &L, &mu));
    e->config.smoothness = fmax(e->config.smoothness, L);
    e->config.convexity = fmin(e->config.convexity, mu);
    e->diagonal = fmax(e->diagonal, p2pi_problem_diagonal(e->problems[i]));
}

/* Nesterov's method divides the suboptimality by e in sqrt(L / mu) rounds. */
static void
find_minimum(experiment *e)
{
    lockstep swarm;

    require(e->config.convexity > 0 ? P2P_OK : p2p_fail(P2P_EINVAL, "mu = 0: expected a problem with lambda > 0"));
    select_method(e, "nesterov", NULL);
    require(lockstep_new(&swarm, &e->config, e->problems, NULL));
    require(lockstep_rounds(&swarm, 0, (uint32_t)(20 * sqrt(e->config.smoothness / e->config.convexity))));
    e->minimum = value_at_mean(e, &swarm);
    lockstep_clear(&swarm);
}

static void
open_experiment(experiment *e, const char *problem, const char *data)
{
    *e = (experiment){ .nodes = (size_t)atoi(setting("NODES", "8")), .config = { .seed = 1, .convexity = INFINITY } };
    for (size_t k = 0; k < 2; k++) {
        require(p2p_topology_new(&e->graphs[k], k == 0 ? "ring" : "star", NULL, e->nodes, 1));
        require(p2p_topology_measure(e->graphs[k], &e->metrics[k]));
    }
    e->problems = allocate(e->nodes, sizeof *e->problems);
    for (size_t i = 0; i < e->nodes; i++)
        open_shard(e, problem, data, i);
    e->config.problem = e->problems[0];
    e->mean = (p2p_vec){ NULL, p2p_problem_dim(e->config.problem), P2P_F64 };
    e->mean.data = allocate(e->mean.dim, sizeof(double));
    find_minimum(e);
}

int
main(int argc, char **argv)
{
    experiment e;

    if (argc < 3) {
        fputs("usage: search_grid PROBLEM DATA [METHOD[/COMPRESSOR]]...\n", stderr);
        return 2;
    }
    open_experiment(&e, argv[1], argv[2]);
    printf("# %s, %s: L = %.3g, mu = %.3g, diagonal = %.3g\n", argv[1], argv[2], e.config.smoothness,
           e.config.convexity, e.diagonal);
    puts("# method            compressor   CPU s search bounded ratio    all ratio  factors: found, best");
    for (size_t i = 0; argc == 3 && p2pi_method_entry(i) != NULL; i++)
        if ((p2pi_method_table(i)->traits & (P2P_METHOD_EXACT | P2P_METHOD_CONSENSUS)) == P2P_METHOD_EXACT &&
            select_method(&e, p2pi_method_entry(i)->name, NULL))
            compare(&e);
    for (int i = 3; i < argc; i++) {
        const char *method = strtok(argv[i], "/"), *compressor = strtok(NULL, "");

        require(select_method(&e, method, compressor) ? P2P_OK : P2P_EINVAL);
        compare(&e);
    }
    return 0;
}
