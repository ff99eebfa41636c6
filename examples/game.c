/*
 * A matrix game as a variational inequality on a product of two simplices. Players u and v play rock, paper and
 * scissors for stakes, and each of three nodes knows one row of the payoff matrix; see p2popt-vi(7).
 */
#include <p2popt.h>
#include <stdio.h>

enum { MOVES = 3, DIM = 2 * MOVES }; /* x holds the mixed strategy u, followed by v */
static const double pays[MOVES][MOVES] = { { 0, 2, -1 }, { -2, 0, 3 }, { 1, -3, 0 } }; /* u pays v */

/* Node i has f_i = u_i (row_i . v). Its operator is the gradient in u and the negative gradient in v. */
static p2p_status
operator_of_row(void *user, size_t i, const double *x, double *f)
{
    const double *u = x, *v = x + MOVES;

    (void)user;
    for (size_t j = 0; j < MOVES; j++) {
        f[i] += pays[i][j] * v[j];
        f[MOVES + j] = -pays[i][j] * u[i];
    }
    return P2P_OK;
}

int
main(void)
{
    const p2p_layer players[] = {
        { .name = "u", .rows = MOVES, .cols = 1, .offset = 0 },
        { .name = "v", .rows = MOVES, .cols = 1, .offset = MOVES, .flags = P2P_LAYER_MAXIMISE },
    };
    const p2p_solve_config problem = {
        .size = sizeof problem,
        .dim = DIM,
        .gradient = operator_of_row,
        .kind = P2P_VARIATIONAL_INEQUALITY,
        .layers = players,
        .layer_count = 2,
        .set = "simplex|simplex", /* one set for each layer */
    };
    double x[DIM] = { 0 };
    p2p_verdict verdict = { .size = sizeof verdict };

    if (p2p_solve_in_process(&problem, MOVES, x, &verdict) != P2P_OK) {
        fprintf(stderr, "game: %s\n", p2p_last_error());
        return 1;
    }
    printf("rock %.4f, paper %.4f, scissors %.4f\n%s\n", x[0], x[1], x[2], verdict.message);
    return verdict.success ? 0 : 1;
}
