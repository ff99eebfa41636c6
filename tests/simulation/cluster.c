/* Steps the simulator, and after each event calls the application of the site at which it occurred. */
#include "cluster.h"

#include "core/node/stepping.h"

#include <math.h>
#include <p2popt/internal/choice.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

static const double latency = 0.05; /* seconds */

p2p_status
cluster_open(cluster *self, size_t count, int verbose)
{
    *self = (cluster){ .count = count, .verbose = verbose };
    return p2p_simulator_new(&self->simulator, count, latency, 0);
}

void
cluster_close(cluster *self)
{
    for (size_t i = 0; i < self->count; i++)
        p2p_node_destroy(&self->node[i]);
    p2p_simulator_destroy(&self->simulator);
}

p2p_status
cluster_describe(p2p_swarm **out, size_t count, const char *const *keys)
{
    p2p_status st = p2p_swarm_new(out);

    for (; st == P2P_OK && *keys != NULL; keys += 2)
        st = p2p_swarm_set(*out, keys[0], keys[1]);
    /* A test that gives only `rounds` means exactly that many. */
    if (st == P2P_OK && strtod(p2p_swarm_get(*out, "rounds"), NULL) > 0 && !p2p_swarm_is_given(*out, "tolerance"))
        st = p2p_swarm_set(*out, "tolerance", "0");
    for (size_t i = 0; st == P2P_OK && i < count; i++)
        st = p2p_swarm_add(*out, NULL, NULL);
    return st;
}

double
cluster_now(const cluster *self)
{
    return p2p_simulator_now(self->simulator);
}

double
cluster_wake(cluster *self, size_t site, double time)
{
    if (isfinite(time))
        p2p_simulator_wake(self->simulator, site, time);
    return time;
}

p2p_status
cluster_run_for(cluster *self, cluster_app *app, void *user, double seconds)
{
    const double until = cluster_wake(self, 0, cluster_now(self) + seconds);
    size_t site;

    while (cluster_now(self) < until) {
        const p2p_status st = p2p_simulator_step(self->simulator, &site);

        if (st != P2P_OK) /* the clock stands still while no site runs */
            return st == P2P_ETIMEDOUT ? P2P_OK : st;
        if (app != NULL)
            P2P_TRY(app(user, site));
    }
    return P2P_OK;
}

p2p_status
cluster_run(cluster *self, cluster_app *app, void *user, double seconds)
{
    const double deadline = cluster_now(self) + seconds;
    p2p_status st = P2P_OK;
    size_t site;

    while (st == P2P_OK && cluster_now(self) < deadline && p2p_simulator_step(self->simulator, &site) == P2P_OK)
        st = app(user, site);
    for (site = 0; st == P2P_OK && site < self->count; site++)
        if (self->node[site] != NULL)
            st = p2p_fail(P2P_ETIMEDOUT, "site %zu has not ended after %g s", site, seconds);
    return st;
}

void
cluster_exit(cluster *self, size_t site)
{
    uint32_t *finished_runs = self->node[site]->finished_runs;

    p2p_node_destroy(&self->node[site]);
    *finished_runs = 0;
}

/* A partition swallows the last messages of the node. Then its neighbours lose their connections. */
void
cluster_kill(cluster *self, size_t site)
{
    p2pi_sim *network = self->node[site]->driver.simulated.network;

    p2pi_sim_side(network, (uint32_t)site, 1);
    cluster_exit(self, site);
    p2pi_sim_leave(network, (uint32_t)site);
    p2pi_sim_side(network, (uint32_t)site, 0);
}

void
cluster_log(const cluster *self, size_t site, const char *format, ...)
{
    va_list arguments;

    if (!self->verbose)
        return;
    printf("# %9.2f site %zu: ", cluster_now(self), site);
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
}

void
cluster_on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)level;
    cluster_log(user, rank, "%s", line);
}
