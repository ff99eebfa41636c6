/* Computes the reference solutions of trial.h without any of the methods under test. */
#include "trial.h"

#include "core/base/dense/dense.h"
#include "core/search/search.h"
#include "core/swarm/spec_families.h"
#include "tables/problems/built_in.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>
#include <stdio.h>
#include <stdlib.h>

/* Recovers D and l of node i from its gradient D x - l, at x = 0 and at x = (1, ..., 1). */
static void
read_quadratic(trial *t, size_t i)
{
    double x[TRIAL_DIM] = { 0 }, g[TRIAL_DIM];
    float xf[TRIAL_DIM] = { 0 }, gf[TRIAL_DIM];
    p2p_dtype type = p2p_problem_type(t->problems[i]);
    p2p_view at = { type == P2P_F32 ? (void *)xf : (void *)x, t->d, type };
    p2p_vec to = { type == P2P_F32 ? (void *)gf : (void *)g, t->d, type };

    ck_ok(p2p_problem_grad(t->problems[i], at, NULL, 0, to));
    for (size_t k = 0; k < t->d; k++) {
        t->linear[i][k] = -p2p_vec_get(p2p_view_of(to), k);
        x[k] = xf[k] = 1;
    }
    ck_ok(p2p_problem_grad(t->problems[i], at, NULL, 0, to));
    for (size_t k = 0; k < t->d; k++)
        t->diagonal[i][k] = p2p_vec_get(p2p_view_of(to), k) + t->linear[i][k];
}

static void
open_graph(trial *t, const char *topology, size_t nodes)
{
    memset(t, 0, sizeof *t);
    ck_ok(p2p_topology_new(&t->topology, topology, NULL, nodes, 1));
    ck_ok(p2p_topology_measure(t->topology, &t->metrics));
    t->n = p2p_topology_size(t->topology);
    ck_assert_uint_le(t->n, TRIAL_NODES);
    t->convexity = INFINITY;
    t->seed = 7;
}

static void
take_constants(trial *t, size_t i)
{
    double L, mu;

    t->d = p2p_problem_dim(t->problems[i]);
    ck_assert_uint_le(t->d, TRIAL_DIM);
    ck_ok(p2p_problem_constants(t->problems[i], &L, &mu));
    t->smoothness = fmax(t->smoothness, L);
    t->diagonal_max = fmax(t->diagonal_max, p2pi_problem_diagonal(t->problems[i]));
    t->convexity = fmin(t->convexity, mu);
}

static int
is_vi(const trial *t)
{
    return (p2p_problem_flags(t->problems[0]) & P2P_PROBLEM_VI) != 0;
}

/* The largest singular value of the d x d matrix M, by the power method. */
static double
norm_of(size_t d, const double *M)
{
    double x[TRIAL_DIM], y[TRIAL_DIM], norm = 1;

    for (size_t i = 0; i < d; i++)
        x[i] = 1 + 0.1 * (double)i;
    for (int k = 0; k < 1000; k++) {
        for (size_t i = 0; i < d; i++) {
            y[i] = 0;
            for (size_t j = 0; j < d; j++)
                y[i] += M[i * d + j] * x[j];
        }
        for (size_t j = 0; j < d; j++) {
            x[j] = 0;
            for (size_t i = 0; i < d; i++)
                x[j] += M[i * d + j] * y[i];
        }
        norm = p2p_vec_norm2((p2p_view){ x, d, P2P_F64 });
        p2p_vec_scale((p2p_vec){ x, d, P2P_F64 }, 1 / norm);
    }
    return sqrt(norm);
}

/* Sets M to the mean Jacobian at t->optimum. If `moves` is set, also takes a Newton step, and returns its length. */
static double
newton_step(trial *t, double *M, int moves)
{
    static double part[TRIAL_DIM * TRIAL_DIM], factors[TRIAL_DIM * TRIAL_DIM];
    double g[TRIAL_DIM], step[TRIAL_DIM] = { 0 };
    const p2p_view at = { t->optimum, t->d, P2P_F64 };
    int pivots[TRIAL_DIM];

    memset(M, 0, t->d * t->d * sizeof *M);
    for (size_t i = 0; i < t->n; i++) {
        ck_ok(p2p_problem_hessian(t->problems[i], at, part));
        ck_ok(p2p_problem_grad(t->problems[i], at, NULL, 0, (p2p_vec){ g, t->d, P2P_F64 }));
        for (size_t k = 0; k < t->d * t->d; k++)
            M[k] += part[k] / (double)t->n;
        for (size_t k = 0; k < t->d; k++)
            step[k] -= g[k] / (double)t->n;
    }
    if (!moves)
        return 0;
    memcpy(factors, M, t->d * t->d * sizeof *M);
    ck_assert(p2pi_dense_solve(t->d, factors, step, pivots));
    p2p_vec_axpy((p2p_vec){ t->optimum, t->d, P2P_F64 }, 1, (p2p_view){ step, t->d, P2P_F64 });
    return p2p_vec_norm2((p2p_view){ step, t->d, P2P_F64 });
}

static double derivative[TRIAL_DIM * TRIAL_DIM];

/* The operator is affine, so a single Newton step finds its zero. */
static void
solve_game(trial *t)
{
    newton_step(t, derivative, !(p2p_problem_flags(t->problems[0]) & P2P_PROBLEM_PROX));
    t->mean_norm = norm_of(t->d, derivative);
}

void
trial_open(trial *t, trial_setup setup)
{
    const p2p_dtype type = setup.floats ? P2P_F32 : P2P_F64;

    open_graph(t, setup.topology, setup.nodes);
    for (size_t i = 0; i < t->n; i++) {
        ck_ok(p2p_problem_new_builtin(&t->problems[i], setup.problem, NULL, type, i, t->n, setup.seed));
        take_constants(t, i);
        if (strncmp(setup.problem, "quadratic", 9) == 0 && !is_vi(t))
            read_quadratic(t, i);
    }
    if (is_vi(t))
        solve_game(t);
    else
        trial_optimum(t, NULL);
}

void
trial_open_logistic(trial *t, const char *topology, size_t nodes, const char *problem, const char *data)
{
    open_graph(t, topology, nodes);
    for (size_t i = 0; i < t->n; i++) {
        ck_ok(p2p_data_read(&t->shards[i], data,
                            &(p2p_shard){ .size = sizeof(p2p_shard), .nodes = t->n, .rank = i, .rule = NULL }));
        ck_ok(p2p_problem_new_builtin(&t->problems[i], problem, t->shards[i], P2P_F64, i, t->n, 0));
        take_constants(t, i);
    }
    for (int k = 0; newton_step(t, derivative, 1) > 1e-12; k++)
        ck_assert_int_lt(k, 50);
}

void
trial_close(trial *t)
{
    lockstep_clear(&t->swarm);
    for (size_t i = 0; i < t->n; i++) {
        p2p_problem_destroy(&t->problems[i]);
        p2p_data_destroy(&t->shards[i]);
    }
    p2p_topology_destroy(&t->topology);
}

void
trial_optimum(trial *t, const int *is_in)
{
    for (size_t k = 0; k < t->d; k++) {
        double D = 0, l = 0;

        for (size_t i = 0; i < t->n; i++)
            if (is_in == NULL || is_in[i]) {
                D += t->diagonal[i][k];
                l += t->linear[i][k];
            }
        t->optimum[k] = l / D;
    }
}

/* Evaluates "/L" or "/M" in a spec. For example, "step=0.2/L" becomes "step=0.02" if L = 10. */
static void
expand(const trial *t, const char *method, char *text, size_t cap)
{
    const char *by_L = strstr(method, "/L"), *mark = by_L ? by_L : strstr(method, "/M"), *number = mark;

    if (mark == NULL) {
        snprintf(text, cap, "%s", method);
        return;
    }
    while (number[-1] != '=')
        number--;
    snprintf(text, cap, "%.*s%.17g%s", (int)(number - method), method,
             strtod(number, NULL) / (by_L ? t->smoothness : t->mean_norm), mark + 2);
}

static p2p_status
start_after_search(trial *t, p2pi_engine_config config)
{
    char method[P2PI_SPEC_MAX];
    p2pi_factors factors;

    config.problem = t->problems[0];
    ck_ok(p2pi_families_method(config.method, &config.table));
    ck_ok(p2pi_search(&config, t->diagonal_max, &factors));
    ck_ok(p2pi_factors_multiply(&config, factors.of, method));
    config.method = method;
    return lockstep_new(&t->swarm, &config, t->problems, NULL);
}

p2p_status
trial_start(trial *t, const char *method, const char *compressor)
{
    char text[256];
    p2pi_engine_config config = {
        .seed = t->seed,
        .topology = t->topology,
        .metrics = &t->metrics,
        .method = text,
        .compressor = compressor,
        .aggregator = t->aggregator,
        .channel = t->channel,
        .batch = t->batch,
        .smoothness = t->smoothness,
        .convexity = t->convexity,
    };

    expand(t, method, text, sizeof text);
    lockstep_clear(&t->swarm);
    return t->searches ? start_after_search(t, config) : lockstep_new(&t->swarm, &config, t->problems, NULL);
}

uint32_t
trial_reach(trial *t, double bound, uint32_t limit)
{
    double error = INFINITY;
    uint32_t k;

    for (k = 0; k < limit; k++) {
        ck_ok(lockstep_round(&t->swarm, k));
        if ((error = lockstep_error(&t->swarm, t->optimum)) < bound)
            return k + 1;
    }
    ck_abort_msg("relative error %g after %u rounds, expected below %g: %s", error, (unsigned)k, bound,
                 p2pi_engine_parameters(t->swarm.engines[0]));
    return k;
}

const double *
trial_state(const trial *t, size_t k, const char *name, size_t row)
{
    const double *data = lockstep_state_named(t->swarm.engines[k], name);

    ck_assert_msg(data != NULL, "no part \"%s\" in the state", name);
    /* Each row is padded to a multiple of 64 bytes, or 8 doubles. */
    return data + row * ((t->d * sizeof(double) + 63) / 64 * 8);
}

double
trial_gap(const trial *t)
{
    double gap = 0;

    for (size_t k = 0; k < t->d; k++) {
        double mean = 0, D = 0;

        for (size_t i = 0; i < t->n; i++) {
            mean += p2p_vec_get(p2pi_engine_iterate(t->swarm.engines[i]), k) / (double)t->n;
            D += t->diagonal[i][k] / (double)t->n;
        }
        gap += 0.5 * D * (mean - t->optimum[k]) * (mean - t->optimum[k]);
    }
    return gap;
}
