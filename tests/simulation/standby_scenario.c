#include "standby_scenario.h"

#include "random_choice.h"
#include "scratch_folder.h"
#include "slow_network.h"

#include <stdio.h>

typedef enum { CUT, ONE_WAY_CUT, NEW_SLOW_LINK, FREEZE, RESTART, RESUME, LOSS, FAULTS } fault;
static const char *const fault_names[FAULTS] = { "cut",     "one-way cut", "new slow link", "freeze",
                                                 "restart", "resume",      "loss" };

/* All these graphs contain the ring, so the victim has a link to the next rank, and one cut leaves them connected. */
static const char *const graphs[] = { "ring", "ring", "exponential", "complete" };

static p2p_status
strike(slow_network *net, p2p_random *random, fault kind, const char *const *keys)
{
    const size_t victim = (size_t)below(random, (double)net->count), next = (victim + 1) % net->count;
    const double seconds = between(random, 0.1, 20);

    if (net->verbose)
        printf("# %9.3f %s at site %zu\n", slow_network_now(net), fault_names[kind], victim);
    switch (kind) {
    case CUT:
        slow_network_delay(net, victim, next, INFINITY);
        return P2P_OK;
    case ONE_WAY_CUT:
        net->delay[victim][next] = INFINITY;
        return P2P_OK;
    case NEW_SLOW_LINK:
        slow_network_delay(net, victim, next, between(random, 0.1, 2));
        return P2P_OK;
    case FREEZE:
        p2pi_sim_freeze(p2pi_sim_run_network(net->run), (uint32_t)victim, slow_network_now(net) + seconds);
        return P2P_OK;
    case RESUME:
        slow_network_close(net);
        return slow_network_open(net, keys);
    default:
        p2pi_sim_run_kill(net->run, victim);
        return kind == RESTART && slow_network_run_for(net, seconds) ? p2pi_sim_run_revive(net->run, victim) : P2P_OK;
    }
}

static p2p_status
play(slow_network *net, p2p_random *random, fault kind)
{
    const char *const keys[] = { "topology", PICK(random, graphs), "return-timeout", "60", NULL };
    const double typical_run = net->problem == SLOW_SGD ? 3.5 : 1.5; /* seconds */
    /* The fault comes either while the news of the standby spreads, or at any time up to the end of the run. */
    const double calm = below(random, 1) < 0.25 ? between(random, 0.005, 0.2) : below(random, typical_run);

    for (int links = 1 + (int)below(random, 1.5); links > 0; links--) {
        const size_t a = (size_t)below(random, (double)net->count);

        slow_network_delay(net, a, (a + 1) % net->count, between(random, 0.1, 2));
    }
    if (net->verbose)
        printf("# problem %d, %zu sites, topology %s\n", (int)net->problem, net->count, keys[1]);
    P2P_TRY(slow_network_open(net, keys));
    if (slow_network_run_to_standby(net) && slow_network_run_for(net, calm))
        P2P_TRY(strike(net, random, kind, keys));
    P2P_TRY(slow_network_finish(net));
    if (kind != LOSS && slow_network_successes(net) < net->count)
        return p2p_fail(P2P_EPROTO, "problem %d: %zu of %zu sites succeed after a %s", (int)net->problem,
                        slow_network_successes(net), net->count, fault_names[kind]);
    return P2P_OK;
}

p2p_status
standby_scenario(uint64_t seed, int verbose)
{
    p2p_random random = p2p_random_open(seed, 11, 0, P2P_STREAM_CHANNEL);
    const fault kind = (fault)below(&random, FAULTS);
    slow_network net = { .links.latency = 0.01, .verbose = verbose };
    char folder[FOLDER_MAX] = "";
    p2p_status st;

    net.count = 4 + (size_t)below(&random, 5);
    net.problem = (slow_problem)below(&random, SLOW_PROBLEMS);
    net.jitter = below(&random, 1) < 0.3 ? 0.003 : 0;
    if (kind == RESUME || (kind == RESTART && below(&random, 1) < 0.5)) {
        P2P_TRY(scratch_folder_make(folder));
        net.checkpoint = folder;
    }
    st = play(&net, &random, kind);
    slow_network_close(&net);
    scratch_folder_remove(folder);
    return st;
}
