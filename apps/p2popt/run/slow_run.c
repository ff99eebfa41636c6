/* A gradient method needs about max(condition number, 1 / spectral gap) rounds for each digit of f. */
#include "run/slow_run.h"

#include "common/terminal.h"
#include "dense.h"

#include <math.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/unstable/spec_traits.h>
#include <stdlib.h>
#include <string.h>

enum { DENSE_MAX = 256, DIGITS = 20, LARGE_CONDITION = 100, SLOW_MIXING = 20 };
enum { SHORT_RUN = 1000 }; /* rounds that a run with a good step size may well need */

/*
 * From this relative squared error on, a message carries more noise than signal, and gossip is several times slower.
 */
static const double COARSE_ERROR = 1;
enum { ERROR_ENTRIES = 4096 }; /* at least this many entries are compressed to estimate that error */
enum { ERROR_SEED = 1 };       /* of the test vectors; it differs from the compressor's seed, 0 */

/*
 * out = (h T)', where x = T z has the variables z of the method. Two calls give the Hessian in z. h is overwritten.
 */
static void
scale_and_transpose(const slow_run *run, size_t d, double *h, double *out)
{
    for (size_t i = 0; i < d; i++) {
        p2p_problem_scale_gradient(run->parts[0], run->swarm, (p2p_vec){ h + i * d, d, P2P_F64 });
        for (size_t k = 0; k < d; k++)
            out[k * d + i] = h[i * d + k];
    }
}

/* Smallest eigenvalue of the mean Hessian at the solution, or 0. */
static double
curvature_at_solution(const slow_run *run, size_t d)
{
    double *sum = calloc(2 * d * d, sizeof *sum), least = 0;
    bool ok = sum != NULL;

    for (size_t i = 0; i < run->count && ok; i++) {
        ok = p2p_problem_hessian(run->parts[i], (p2p_view){ run->x, d, P2P_F64 }, sum + d * d) == P2P_OK;
        p2p_vec_axpy((p2p_vec){ sum, d * d, P2P_F64 }, 1, (p2p_view){ sum + d * d, d * d, P2P_F64 });
    }
    if (ok) {
        scale_and_transpose(run, d, sum, sum + d * d);
        scale_and_transpose(run, d, sum + d * d, sum);
    }
    if (ok && p2pi_dense_eigenvalues(d, sum, sum + d * d, NULL))
        least = sum[d * d] / (double)run->count;
    free(sum);
    return least;
}

/* In the variables of the method. With scales, only the Hessian shows mu. NaN: the problem has no L. */
static double
condition_number(const slow_run *run)
{
    const size_t dim = p2p_problem_dim(run->parts[0]);
    double largest = 0, least = 0, smoothness, convexity;

    for (size_t i = 0; i < run->count; i++) {
        if (p2p_problem_constants(run->parts[i], &smoothness, &convexity) != P2P_OK || smoothness == 0)
            return NAN;
        if (!p2p_problem_scaled_smoothness(run->parts[i], run->swarm, &smoothness))
            least += convexity / (double)run->count;
        largest = fmax(largest, smoothness);
    }
    if (dim <= DENSE_MAX && !(p2p_problem_flags(run->parts[0]) & P2P_PROBLEM_VI))
        least = fmax(least, curvature_at_solution(run, dim));
    return least > 0 ? largest / least : INFINITY;
}

static double
spectral_gap(p2p_swarm *swarm)
{
    const p2p_topology *topology;
    p2p_topology_metrics metrics;

    if (p2p_swarm_topology(swarm, &topology) != P2P_OK || p2p_topology_measure(topology, &metrics) != P2P_OK)
        return NAN;
    return metrics.gap;
}

/* x and q have the shape of the compressor. The test vectors are Gaussian. */
static double
mean_error(p2p_compressor *compressor, p2p_vec x, p2p_vec q, uint8_t *message)
{
    const uint32_t draws = (uint32_t)(1 + ERROR_ENTRIES / x.dim);
    double sum = 0;
    size_t len;

    for (uint32_t round = 0; round < draws; round++) {
        const p2p_message_context env = { .round = round, .scale = 1 };
        p2p_random random = p2p_random_open(ERROR_SEED, 0, round, 0);

        p2p_random_normal(&random, x.dim, x.data);
        if (p2p_compressor_encode(compressor, p2p_view_of(x), &env, message, p2p_compressor_bound(compressor),
                                  &len) != P2P_OK ||
            p2p_compressor_decode(compressor, &env, message, len, q) != P2P_OK)
            return NAN;
        sum += pow(p2p_vec_distance(p2p_view_of(q), p2p_view_of(x)), 2) / p2p_vec_dot(p2p_view_of(x), p2p_view_of(x));
    }
    return sum / draws;
}

/* Test vectors say nothing about a compressor whose error depends on earlier messages or on the method's range. */
static bool
is_measurable(const p2p_compressor *compressor)
{
    const unsigned traits = p2p_compressor_constants_of(compressor)->traits;

    return !(traits & P2P_COMPRESSOR_ABSOLUTE) && !p2p_has_error_feedback(traits);
}

/* The relative squared error of the compressor, including any rotation that the method has added. NaN: unknown. */
static double
compression_error(const slow_run *run)
{
    const size_t dim = p2p_problem_dim(run->parts[0]);
    const bool is_rotated = run->parameters != NULL && strstr(run->parameters, " over rotated(") != NULL;
    const p2p_topology *topology;
    char spec[P2P_TEXT_MAX + sizeof "rotated()"];
    p2p_compressor *compressor;
    double error = NAN, *x;

    snprintf(spec, sizeof spec, is_rotated ? "rotated(%s)" : "%s", p2p_swarm_spec(run->swarm, "compressor")->s);
    if (p2p_swarm_topology(run->swarm, &topology) != P2P_OK ||
        p2p_compressor_new(&compressor, spec, &(p2p_vector_shape){ dim, P2P_F64, p2p_topology_size(topology) }) !=
            P2P_OK)
        return NAN;
    x = malloc(2 * dim * sizeof *x + p2p_compressor_bound(compressor));
    if (x != NULL && is_measurable(compressor))
        error = mean_error(compressor, (p2p_vec){ x, dim, P2P_F64 }, (p2p_vec){ x + dim, dim, P2P_F64 },
                           (uint8_t *)(x + 2 * dim));
    free(x);
    p2p_compressor_destroy(&compressor);
    return error;
}

static bool
has_minibatches(const slow_run *run)
{
    return strcmp(p2p_swarm_get(run->swarm, "batch"), "0") != 0;
}

/* The choice is exact with a convex function, full gradients, the mean, no channel, and one undirected graph. */
static bool
has_exact_method(const slow_run *run)
{
    const unsigned unsuited =
        P2P_PROBLEM_VI | P2P_PROBLEM_CONSENSUS | P2P_PROBLEM_NEURAL_NETWORK | P2P_PROBLEM_NONCONVEX;

    if ((p2p_problem_flags(run->parts[0]) & unsuited) || has_minibatches(run) ||
        (p2p_swarm_spec(run->swarm, "channel")->traits & P2P_SPEC_NOISY))
        return false;
    return p2p_swarm_tolerated(run->swarm) == 0;
}

/* The verdict of a run uses the same traits of the method. */
static bool
is_inexact(const slow_run *run)
{
    const unsigned method = p2p_swarm_spec(run->swarm, "method")->traits;
    const bool is_lossy = p2p_swarm_spec(run->swarm, "compressor")->traits & P2P_SPEC_COMPRESSES;

    return !p2p_is_exact_method(method, is_lossy);
}

/* Returns false if the run has no error floor. */
static bool
explain_floor(const slow_run *run, FILE *out)
{
    if (p2p_swarm_tolerated(run->swarm) > 0)
        terminal_line(out, "not exact: a robust aggregator has an error floor, which grows with the heterogeneity of "
                           "the data. More rounds help only until that floor is reached");
    else if (has_minibatches(run))
        terminal_line(out, "slow: minibatch noise limits the accuracy. Try --batch 0, or more rounds%s",
                      run->method_named ? " with the default method and step size" : "");
    else if (is_inexact(run))
        terminal_line(out, "slow: the method %s is not exact, so an error floor may limit the accuracy. Try %s",
                      p2p_swarm_spec(run->swarm, "method")->row->name,
                      has_exact_method(run) ? "--method auto, which chooses an exact one" : "a smaller step size");
    else
        return false;
    return true;
}

/* More rounds hardly help a run that has stalled. */
static const char *
first_remedy(const slow_run *run, const char *other)
{
    return run->has_stalled ? other : "more --rounds";
}

/* The COLD family relies on convergence checks for the preconditioner that remedies ill-conditioning. */
static bool
lacks_checks(const slow_run *run)
{
    return (p2p_swarm_spec(run->swarm, "method")->traits & P2P_SPEC_SCALES) && has_exact_method(run) &&
           strcmp(p2p_swarm_get(run->swarm, "tolerance"), "0") == 0;
}

static void
explain_condition(const slow_run *run, double condition, FILE *out)
{
    const bool unscaled = run->data != NULL && !p2p_problem_is_matrix(run->parts[0]) &&
                          p2p_data_schema(run->data)->column_count > 0 &&
                          p2p_data_schema(run->data)->scale == P2P_SCALE_NONE;
    const char *method = run->method_named ? ", or --method auto" : "";
    const char *remedy = lacks_checks(run) ? "--tolerance auto" : first_remedy(run, "another method");
    char cause[64] = "the condition number has no known bound";

    if (!isinf(condition))
        snprintf(cause, sizeof cause, "the condition number is about %.3g", condition);
    terminal_line(out, "slow: %s. Try %s%s%s%s", cause, remedy, unscaled ? ", or scale=standard in --data" : "",
                  p2p_problem_samples(run->parts[0]) > 0 ? ", or a larger lambda" : "", method);
}

/* Returns false if the compressor is no likely cause. The error floor of a robust aggregator hides its effect. */
static bool
explain_compressor(const slow_run *run, FILE *out)
{
    const p2p_spec *compressor = p2p_swarm_spec(run->swarm, "compressor");
    double error;

    if (!(compressor->traits & P2P_SPEC_COMPRESSES) || p2p_swarm_tolerated(run->swarm) > 0)
        return false;
    error = compression_error(run);
    if (!(error >= COARSE_ERROR))
        return false;
    terminal_line(out,
                  "slow: the compressor %s is very coarse, with a relative squared error of about %.3g. Try "
                  "--compressor qinf:bits=4%s",
                  compressor->s, error, run->has_stalled ? "" : ", or more --rounds");
    return true;
}

static void
explain_graph(const slow_run *run, double gap, FILE *out)
{
    const bool own_weights = (p2p_swarm_spec(run->swarm, "mixing")->traits & P2P_SPEC_FILE) != 0;
    const bool is_acold = strcmp(p2p_swarm_spec(run->swarm, "method")->row->name, "acold") == 0;
    const char *method = is_acold ? "another method" : "--method acold";

    terminal_line(
        out,
        "slow: the spectral gap of the topology is only %.2g, which slows gossip down. Try %s, or more edges, as "
        "in --topology exponential",
        gap, own_weights ? "--mixing metropolis" : first_remedy(run, method));
}

static void
explain_round_limit(FILE *out)
{
    terminal_line(out, "slow: the run reached its round limit before it could converge. Try more --rounds, or omit "
                       "that option");
}

/* These methods have no step size or compressor to blame, and would have handed over if they were slow. */
static bool
ended_in_lbfgs(const slow_run *run)
{
    return strstr(p2p_swarm_spec(run->swarm, "method")->row->name, "-lbfgs") != NULL &&
           (run->parameters == NULL || strstr(run->parameters, ", then ") == NULL);
}

static void
explain_method(const slow_run *run, double condition, FILE *out)
{
    const char *precision = strcmp(p2p_swarm_get(run->swarm, "dtype"), "f32") == 0 ? ", or --dtype f64" : "";
    const bool compresses = p2p_swarm_spec(run->swarm, "compressor")->traits & P2P_SPEC_COMPRESSES;

    if (run->rounds < SHORT_RUN && !run->has_stalled && !run->no_better)
        explain_round_limit(out);
    else if (isnan(condition))
        terminal_line(out, "slow: the condition number is unknown. Try %s, or p2popt tune for the step size",
                      first_remedy(run, "another method"));
    else
        terminal_line(
            out,
            "slow: neither the condition number (about %.3g) nor the spectral gap explains the slow convergence. The "
            "step size may be too large. Try p2popt tune%s%s%s",
            condition, run->has_stalled ? precision : ", or more --rounds", compresses ? ", or less compression" : "",
            run->method_named ? ", or --method auto" : "");
}

bool
slow_run_is(const slow_run *run)
{
    return run->end == P2P_END_ROUNDS && run->inaccurate;
}

void
slow_run_explain(const slow_run *run, FILE *out)
{
    double condition, gap, digits;
    bool by_floor, by_compressor, by_condition, by_graph;

    if (run->count == 0 || !slow_run_is(run))
        return;
    if (ended_in_lbfgs(run)) {
        explain_round_limit(out);
        return;
    }
    condition = condition_number(run);
    gap = spectral_gap(run->swarm);
    by_floor = explain_floor(run, out);
    by_compressor = explain_compressor(run, out);
    /* With an error floor, the rate matters only if the rounds were too few for one digit. */
    digits = by_floor ? 1 : DIGITS;
    /* A robust aggregator stays inexact, however well the problem is conditioned. */
    by_condition =
        p2p_swarm_tolerated(run->swarm) == 0 && condition >= LARGE_CONDITION && digits * condition >= run->rounds;
    by_graph = 1 / gap >= SLOW_MIXING && digits / gap >= run->rounds;
    if (run->no_better) /* more rounds would not help */
        by_condition = by_graph = false;
    if (by_compressor && !lacks_checks(run)) /* the preconditioner deals with the condition number */
        by_condition = false;
    if (by_condition)
        explain_condition(run, condition, out);
    if (by_graph)
        explain_graph(run, gap, out);
    if (!by_floor && !by_compressor && !by_condition && !by_graph)
        explain_method(run, condition, out);
}
