/*
 * Usage: regressions_solve DIM bounded|unbounded
 *
 * Denoises a signal on three simulated nodes, with a pseudo-Huber loss and a quadratic penalty on differences. The
 * gradient is cheap, so the run shows the overhead of the library. regressions.py compiles this file against each of
 * the builds that it compares, and reads the JSON that it prints.
 */
#include <math.h>
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { NODES = 3, SHIFT = 7 }; /* node i observes the signal from entry SHIFT * i onwards */

typedef struct {
    size_t dim;
    const double *signal;
    double callback_seconds[NODES];
} denoising;

static double
seconds_of(clockid_t clock)
{
    struct timespec t;

    clock_gettime(clock, &t);
    return (double)t.tv_sec + 1e-9 * (double)t.tv_nsec;
}

static p2p_status
gradient(void *user, size_t rank, const double *x, double *g)
{
    denoising *task = user;
    const size_t dim = task->dim;
    const double begun = seconds_of(CLOCK_THREAD_CPUTIME_ID), *b = task->signal + SHIFT * rank;

    for (size_t k = 0; k < dim; k++)
        g[k] = (x[k] - b[k]) / sqrt(1 + (x[k] - b[k]) * (x[k] - b[k]));
    for (size_t k = 1; k + 1 < dim; k++)
        g[k] += 2 * (2 * x[k] - x[k - 1] - x[k + 1]);
    g[0] += 2 * (x[0] - x[1]);
    g[dim - 1] += 2 * (x[dim - 1] - x[dim - 2]);
    task->callback_seconds[rank] += seconds_of(CLOCK_THREAD_CPUTIME_ID) - begun;
    return P2P_OK;
}

static int
solve(denoising *task, const double *lower, double *x)
{
    const p2p_solve_config problem = {
        .size = sizeof problem, .dim = task->dim, .gradient = gradient, .user = task, .lower = lower
    };
    p2p_verdict verdict = { .size = sizeof verdict };
    double callbacks = 0;

    if (p2p_solve_in_process(&problem, NODES, x, &verdict) != P2P_OK) {
        fprintf(stderr, "regressions_solve: %s\n", p2p_last_error());
        return 1;
    }
    for (size_t i = 0; i < NODES; i++)
        callbacks += task->callback_seconds[i];
    printf("{\"verdict\": {\"outcome\": \"%s\"}, \"rounds\": %zu, \"bytes_per_node\": %.0f, "
           "\"total / callback CPU\": %g}\n",
           p2p_outcome_name(verdict.outcome), (size_t)verdict.rounds, (double)verdict.bytes_sent,
           seconds_of(CLOCK_PROCESS_CPUTIME_ID) / callbacks);
    return 0;
}

int
main(int argc, char **argv)
{
    const size_t dim = argc == 3 ? strtoul(argv[1], NULL, 10) : 0, length = dim + (size_t)SHIFT * NODES;
    double *x, *zeros, *signal;
    int status;

    if (dim < 2) {
        fprintf(stderr, "usage: regressions_solve DIM bounded|unbounded, with at least 2 variables\n");
        return 2;
    }
    x = calloc(2 * dim + length, sizeof *x);
    if (x == NULL) {
        perror("regressions_solve");
        return 1;
    }
    zeros = x + dim;
    signal = zeros + dim;
    for (size_t k = 0; k < length; k++)
        signal[k] = sin((double)k / 50) + 2 * drand48() - 1;
    status = solve(&(denoising){ .dim = dim, .signal = signal }, strcmp(argv[2], "bounded") == 0 ? zeros : NULL, x);
    free(x);
    return status;
}
