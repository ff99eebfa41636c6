/*
 * Each of four nodes knows one row of a matrix and has f_i(x) = |x - row_i|^2 / 2, so the solution is the mean row.
 * "embed" runs all nodes. "embed swarm/swarm.yaml swarm/node-0.cert_secret" runs one node of "p2popt init --nodes 4".
 */
#include <p2popt.h>
#include <stdio.h>

enum { NODES = 4, DIM = 3 };
static const double rows[NODES][DIM] = { { 1, 2, 3 }, { 4, 5, 6 }, { 7, 4, 9 }, { 0, 1, 2 } };

static p2p_status
gradient(void *user, size_t rank, const double *x, double *g)
{
    (void)user;
    for (size_t k = 0; k < DIM; k++)
        g[k] = x[k] - rows[rank % NODES][k];
    return P2P_OK;
}

int
main(int argc, char **argv)
{
    const p2p_solve_config problem = { .size = sizeof problem, .dim = DIM, .gradient = gradient };
    double x[DIM] = { 0, 0, 0 };
    p2p_verdict verdict = { .size = sizeof verdict };
    p2p_status status;

    if (argc == 3)
        status = p2p_solve(&problem, argv[1], argv[2], x, &verdict);
    else
        status = p2p_solve_in_process(&problem, NODES, x, &verdict);
    if (status != P2P_OK) {
        fprintf(stderr, "embed: %s\n", p2p_last_error());
        return 1;
    }
    printf("%.6f %.6f %.6f\n%s\n", x[0], x[1], x[2], verdict.message);
    return verdict.success ? 0 : 1;
}
