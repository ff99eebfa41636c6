/*
 * A coupled problem in an event loop: each process controls one charger in a car park. Every car must be charged
 * before it leaves, but the total power in any hour is limited to 4 kW per charger. No charger sends its demand or
 * its schedule; see p2popt-coupled(7).
 *
 *     p2popt init --nodes 3 --output park
 *     charge park/swarm.yaml park/node-0.cert_secret KWH HOURS
 */
#include <math.h>
#include <p2popt.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>

enum { HOURS = 6 };
static const double tariff[HOURS] = { 0.40, 0.32, 0.22, 0.20, 0.25, 0.35 }; /* price per kWh */
static const double share[HOURS] = { 4, 4, 4, 4, 4, 4 };                    /* kW */
static const double power = 11, wear = 0.02; /* the cost of x kW in an hour is tariff x + wear x^2 / 2 */

typedef struct {
    double need; /* kWh */
    int hours;   /* until the car leaves */
} car;

/* Writes to x the optimal schedule if a kWh is worth `value`, and returns its energy in kWh. */
static double
plan_for(const car *c, double value, const double *w, const double *t, double *x)
{
    double energy = 0;

    for (int k = 0; k < HOURS; k++) {
        x[k] = fmin(k < c->hours ? power : 0, fmax(0, (value - tariff[k] + w[k] * t[k]) / (wear + w[k])));
        energy += x[k];
    }
    return energy;
}

/* Solves the local subproblem by bisecting on the value of a kWh until the schedule delivers the required energy. */
static p2p_status
solve(void *user, const double *w, const double *t, double *x)
{
    const car *c = user;
    double low = INFINITY, high = -INFINITY;

    for (int k = 0; k < HOURS; k++) {
        low = fmin(low, tariff[k] - w[k] * t[k]);
        high = fmax(high, tariff[k] - w[k] * t[k] + (wear + w[k]) * power);
    }
    for (int step = 0; step < 100; step++) {
        const double middle = (low + high) / 2;

        if (plan_for(c, middle, w, t, x) < c->need)
            low = middle;
        else
            high = middle;
    }
    return P2P_OK;
}

/* The event loop. A real charger would add its other file descriptors to this poll. */
static p2p_status
run(p2p_node *node)
{
    struct pollfd network = { .fd = p2p_node_fd(node), .events = POLLIN };
    p2p_event event = { .size = sizeof event };

    while (p2p_node_step(node, &event) == P2P_OK && event.kind != P2P_EVENT_END)
        if (event.kind == P2P_EVENT_WAIT)
            poll(&network, 1, event.wait);
    if (event.end == P2P_END_FAILED)
        return p2p_fail(event.status, "%s", event.message);
    if (event.end != P2P_END_TOLERANCE)
        return p2p_fail(P2P_EUSER, "no plan after %u rounds", (unsigned)event.round);
    for (size_t k = 0; k < HOURS; k++)
        printf("%.6f%c", p2p_vec_get(event.x, k), k + 1 < HOURS ? ' ' : '\n');
    return P2P_OK;
}

static p2p_status
open_node(p2p_node **out, p2p_node_config *config, const char *key_file)
{
    p2p_identity identity;
    p2p_status st = p2p_identity_read(&identity, key_file);

    config->identity = &identity;
    if (st == P2P_OK && (st = p2p_swarm_rank_of(config->swarm, identity.public_key, &config->rank)) == P2P_OK)
        st = p2p_node_new(out, config);
    config->identity = NULL;
    p2p_identity_clear(&identity);
    return st;
}

int
main(int argc, char **argv)
{
    const p2p_coupled_definition f = {
        .size = sizeof f, .dim = HOURS, .budgets = HOURS, .budget_shares = share, .solve = solve
    };
    car c = { argc == 5 ? atof(argv[3]) : 0, argc == 5 ? atoi(argv[4]) : 0 };
    p2p_node_config config = { .size = sizeof config };
    p2p_node *node = NULL;
    p2p_status st;

    if (c.hours < 1 || c.hours > HOURS || !(c.need >= 0 && c.need <= power * c.hours)) {
        fprintf(stderr, "usage: charge SWARM KEY KWH HOURS, with 1 to %d hours of at most %g kW\n", HOURS, power);
        return 2;
    }
    if ((st = p2p_swarm_read(&config.swarm, argv[1])) == P2P_OK &&
        (st = p2p_problem_new_coupled(&config.problem, &f, &c)) == P2P_OK &&
        (st = open_node(&node, &config, argv[2])) == P2P_OK)
        st = run(node);
    if (st != P2P_OK)
        fprintf(stderr, "charge: %s\n", p2p_last_error());
    p2p_node_destroy(&node);
    p2p_problem_destroy(&config.problem);
    p2p_swarm_destroy(&config.swarm);
    return st == P2P_OK ? EXIT_SUCCESS : EXIT_FAILURE;
}
