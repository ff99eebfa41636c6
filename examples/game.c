/*
 * Players u and v play rock, paper and scissors with stakes. Each of three nodes knows the payments of one move of u.
 * The swarm finds the equilibrium without a step size or a constant; see p2popt-own-game(7).
 */
#include <p2popt.h>
#include <stdio.h>
#include <stdlib.h>

enum { MOVES = 3 };
static double pays[MOVES][MOVES] = { { 0, 2, -1 }, { -2, 0, 3 }, { 1, -3, 0 } }; /* u pays v */

/* Node i has f_i = u_i (row_i . v). Its operator is the gradient in u, and the negative gradient in v. */
static p2p_status
operator_of_a_row(void *user, p2p_view z, const size_t *idx, size_t count, p2p_vec f)
{
    const double *row = user, *u = z.data, *v = u + MOVES;
    const size_t i = (size_t)(row - pays[0]) / MOVES;
    double *out = f.data;

    (void)idx, (void)count;
    p2p_vec_zero(f);
    for (size_t j = 0; j < MOVES; j++) {
        out[i] += row[j] * v[j];
        out[MOVES + j] = -row[j] * u[i];
    }
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer players[] = { { "u", MOVES, 1, 0, 0 }, { "v", MOVES, 1, MOVES, P2P_LAYER_MAX } };
    const p2p_problem_vt game = { .size = sizeof game,
                                  .layers = players,
                                  .layer_count = 2,
                                  .flags = P2P_PROBLEM_GAME,
                                  .grad = operator_of_a_row,
                                  .set = "simplex|simplex" };

    (void)user;
    return p2p_problem_callback(out, &game, pays[rank], P2P_F64);
}

static void
report(void *user, const p2p_report *r)
{
    (void)user;
    if (r->end != P2P_END_NONE && r->rank == 0)
        printf("rock %.4f, paper %.4f, scissors %.4f\n%s\n", p2p_vec_get(r->x, 0), p2p_vec_get(r->x, 1),
               p2p_vec_get(r->x, 2), p2p_verdict_text(r->verdict).s);
}

int
main(void)
{
    p2p_swarm *swarm = NULL;
    p2p_node_config config = { .size = sizeof config, .on_report = report };
    p2p_status st;

    if ((st = p2p_swarm_new(&swarm)) == P2P_OK && (st = p2p_swarm_set(swarm, "method", "cold-vi")) == P2P_OK)
        for (size_t i = 0; i < MOVES && st == P2P_OK; i++)
            st = p2p_swarm_add(swarm, NULL, NULL);
    config.swarm = swarm;
    if (st == P2P_OK)
        st = p2p_swarm_run(&config, "sim", NULL, problem_of, NULL); /* or "inproc": a thread each */
    if (st != P2P_OK)
        fprintf(stderr, "game: %s\n", p2p_last_error());
    p2p_swarm_destroy(&swarm);
    return st == P2P_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
