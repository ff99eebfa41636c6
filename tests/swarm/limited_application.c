/* For memory_limits.sh: four nodes minimise an ill-conditioned chain of springs, whose minimiser is x_k = sin k. */
#include <math.h>
#include <p2popt.h>
#include <stdio.h>

enum { NODES = 4, DIM = 96 };

static p2p_status
gradient(void *user, size_t rank, const double *x, double *g)
{
    const double stiffness = 1 + (double)rank;

    (void)user;
    for (size_t k = 0; k < DIM; k++) {
        const double error = x[k] - sin((double)k), next = k + 1 < DIM ? x[k + 1] - sin((double)k + 1) : 0;

        g[k] += 0.01 * error + stiffness * (error - next);
        if (k + 1 < DIM)
            g[k + 1] -= stiffness * (error - next);
    }
    return P2P_OK;
}

int
main(void)
{
    const p2p_solve_config problem = { .size = sizeof problem, .dim = DIM, .gradient = gradient };
    p2p_verdict verdict = { .size = sizeof verdict };
    double x[DIM] = { 0 }, error = 0;

    if (p2p_solve_in_process(&problem, NODES, x, &verdict) != P2P_OK) {
        fprintf(stderr, "%s\n", p2p_last_error());
        return 1;
    }
    for (size_t k = 0; k < DIM; k++)
        error = fmax(error, fabs(x[k] - sin((double)k)));
    printf("error %g\n", error);
    return !(error < 1e-5);
}
