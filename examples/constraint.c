/* Three plants must jointly deliver 10 units at minimum cost. Plant i pays cost[i] u[i]^2 / 2. */
#include <math.h>
#include <p2popt.h>
#include <stdio.h>

enum { PLANTS = 3, PRICE = PLANTS, DIM }; /* x holds the outputs u, followed by the multiplier v */
static const double cost[PLANTS] = { 1, 2, 4 }, demand = 10;

/* Plant i contributes the term cost[i] u[i]^2 / 2 + v (demand / 3 - u[i]) to the Lagrangian. */
static p2p_status
saddle(void *user, size_t i, const double *x, double *f)
{
    (void)user;
    f[i] = cost[i] * x[i] - x[PRICE];  /* the gradient in u */
    f[PRICE] = x[i] - demand / PLANTS; /* the negative gradient in v */
    return P2P_OK;
}

int
main(void)
{
    const double lower[DIM] = { 0, 0, 0, 0 }, upper[DIM] = { 4, 8, 8, INFINITY };
    const p2p_solve_config problem = { .size = sizeof problem,
                                       .dim = DIM,
                                       .gradient = saddle,
                                       .lower = lower,
                                       .upper = upper,
                                       .kind = P2P_VARIATIONAL_INEQUALITY };
    double x[DIM] = { 0, 0, 0, 0 };
    p2p_verdict verdict = { .size = sizeof verdict };

    if (p2p_solve_in_process(&problem, PLANTS, x, &verdict) != P2P_OK) {
        fprintf(stderr, "constraint: %s\n", p2p_last_error());
        return 1;
    }
    printf("outputs %.3f %.3f %.3f, price %.3f; %s\n", x[0], x[1], x[2], x[PRICE], verdict.message);
    return verdict.success ? 0 : 1;
}
