/*
 * Early stopping; see p2popt-sgd(7). Four sites fit 100 coefficients to only 120 rows, which overfits. The callback
 * stops the swarm once the loss on held-out rows no longer improves.
 *
 * Usage: early-stop [SWARM.yaml KEY]. Without arguments, all nodes run in this process.
 */
#include <math.h>
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>

enum { NODES = 4, DIM = 100, SITE_ROWS = 30, HELD_OUT = 200, ROWS = NODES * SITE_ROWS + HELD_OUT };
enum { BATCH = 8, PATIENCE = 20 };

static double rows[ROWS][DIM], labels[ROWS];

typedef struct {
    double loss;
    uint64_t round;
} best_so_far;

static double
residual(size_t row, const double *x)
{
    double sum = -labels[row];

    for (size_t k = 0; k < DIM; k++)
        sum += rows[row][k] * x[k];
    return sum;
}

static p2p_status
gradient(void *user, size_t rank, const double *x, double *g)
{
    (void)user;
    for (int i = 0; i < BATCH; i++) {
        const size_t row = rank * SITE_ROWS + (size_t)lrand48() % SITE_ROWS;
        const double r = residual(row, x);

        for (size_t k = 0; k < DIM; k++)
            g[k] += r * rows[row][k] / BATCH;
    }
    return P2P_OK;
}

static double
held_out_loss(const double *x)
{
    double sum = 0;

    for (size_t row = ROWS - HELD_OUT; row < ROWS; row++)
        sum += pow(residual(row, x), 2);
    return sum / HELD_OUT;
}

/* x is the iterate of this node alone. A request by any one node stops them all. */
static int
stop_early(void *user, const double *x, const p2p_verdict *progress)
{
    best_so_far *best = user;
    const double loss = held_out_loss(x);

    if (loss < best->loss)
        *best = (best_so_far){ loss, progress->rounds };
    return progress->rounds >= best->round + PATIENCE;
}

int
main(int argc, char **argv)
{
    best_so_far best = { INFINITY, 0 };
    const p2p_solve_config problem = { .size = sizeof problem,
                                       .dim = DIM,
                                       .gradient = gradient,
                                       .on_progress = stop_early,
                                       .user = &best,
                                       .settings = "batch=8 rounds=2000" };
    p2p_verdict verdict = { .size = sizeof verdict };
    double x[DIM] = { 0 };

    srand48(1);
    for (size_t row = 0; row < ROWS; row++) {
        for (size_t k = 0; k < DIM; k++)
            rows[row][k] = 2 * drand48() - 1;
        labels[row] = 3 * rows[row][0] + 4 * (drand48() - 0.5);
    }
    if ((argc == 3 ? p2p_solve(&problem, argv[1], argv[2], x, &verdict)
                   : p2p_solve_in_process(&problem, NODES, x, &verdict)) != P2P_OK) {
        fprintf(stderr, "early-stop: %s\n", p2p_last_error());
        return EXIT_FAILURE;
    }
    printf("%u rounds, held-out loss %.17g\n", (unsigned)verdict.rounds, held_out_loss(x));
    return verdict.success ? EXIT_SUCCESS : EXIT_FAILURE;
}
