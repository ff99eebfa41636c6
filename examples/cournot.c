/* Five firms find their Nash equilibrium. Each one knows only its own costs; see p2popt-own-game(7). */
#include <p2popt.h>
#include <stdio.h>

enum { FIRMS = 5 };
static double cost[FIRMS] = { 10, 20, 30, 40, 70 }; /* of a unit. The price is 100 minus the total output */

/* Entry i is the marginal cost of firm i minus its marginal revenue. */
static p2p_status
margin(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec f)
{
    const size_t i = (size_t)((double *)user - cost);

    (void)idx, (void)count;
    p2p_vec_zero(f);
    p2p_vec_set(f, i, cost[i] - (100 - p2p_vec_norm1(x)) + p2p_vec_get(x, i));
    return P2P_OK;
}

static p2p_status
firm(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer outputs = { "outputs", FIRMS, 1, 0, 0 };
    const p2p_problem_vt game = { sizeof game, &outputs, 1, 0, P2P_PROBLEM_GAME, margin, .set = "orthant" };

    (void)user;
    return p2p_problem_callback(out, &game, &cost[rank], P2P_F64);
}

static void
report(void *user, const p2p_report *r)
{
    (void)user;
    if (r->end != P2P_END_NONE)
        printf("firm %zu makes %.2f; %s\n", r->rank, p2p_vec_get(r->x, r->rank), p2p_verdict_text(&r->verdict).s);
}

int
main(void)
{
    p2p_node_config config = { .size = sizeof config, .on_report = report };
    p2p_swarm *swarm = NULL;
    p2p_status st = p2p_swarm_new(&swarm);

    for (size_t i = 0; i < FIRMS && st == P2P_OK; i++)
        st = p2p_swarm_add(swarm, NULL, NULL);
    config.swarm = swarm;
    if (st != P2P_OK || (st = p2p_swarm_set(swarm, "method", "cold-vi")) != P2P_OK ||
        (st = p2p_swarm_run(&config, "sim", NULL, firm, NULL)) != P2P_OK)
        fprintf(stderr, "cournot: %s\n", p2p_last_error());
    p2p_swarm_destroy(&swarm);
    return st != P2P_OK;
}
