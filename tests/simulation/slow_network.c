#include "slow_network.h"

#include "random_choice.h"

#include <stdio.h>
#include <string.h>

enum { SECONDS_MAX = 20000, CHECKPOINT_ROUNDS = 20 };
static const double NOISE = 0.1, ROTATION = 0.5;
/* Largest error of an entry of a correct result, which is about 1. SGD cannot fully make up for a late fault. */
static const double EXACT_ERROR = 1e-4, SGD_ERROR = 0.1;

/* ---- the problem */

static double
curvature(size_t rank, size_t k)
{
    return (double)(1 + (rank + k) % 3);
}

static double
centre(size_t rank, size_t k)
{
    return 1 + sin(1.7 * (double)rank + 0.9 * (double)k);
}

/* The operator of the VI is the gradient times a matrix that all sites share, so it has the same solution. */
static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    slow_site *s = user;
    double slope[SLOW_DIM], *out = g.data;

    (void)samples, (void)count;
    for (size_t k = 0; k < SLOW_DIM; k++)
        out[k] = slope[k] = curvature(s->rank, k) * (p2p_vec_get(x, k) - centre(s->rank, k));
    for (size_t k = 0; k < SLOW_DIM; k++)
        if (s->problem == SLOW_VI)
            out[k] += (k % 2 == 0 ? ROTATION : -ROTATION) * slope[k ^ 1];
        else if (s->problem == SLOW_SGD)
            out[k] += below(&s->noise, 2 * NOISE) - NOISE;
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer layer = { .name = "x", .rows = SLOW_DIM, .cols = 1 };
    slow_network *self = user;
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .kind = self->problem == SLOW_VI ? P2P_VARIATIONAL_INEQUALITY
                                                                            : P2P_MINIMISATION };

    self->sites[rank] = (slow_site){ .rank = rank,
                                     .problem = self->problem,
                                     .noise = p2p_random_open(1, (uint32_t)rank, 1, P2P_STREAM_CHANNEL) };
    return p2p_problem_new_custom(out, &table, &self->sites[rank], P2P_F64);
}

static double
solution(size_t count, size_t k)
{
    double sum = 0, weight = 0;

    for (size_t rank = 0; rank < count; rank++) {
        sum += curvature(rank, k) * centre(rank, k);
        weight += curvature(rank, k);
    }
    return sum / weight;
}

/* ---- the run */

static void
on_report(void *user, const p2p_report *report)
{
    slow_site *s = &((slow_network *)user)->sites[report->rank];

    if (report->end != P2P_END_ROUNDS && report->end != P2P_END_TOLERANCE)
        return;
    s->succeeds = report->verdict->success && report->verdict->missing == 0;
    s->had_standby = report->diagnostics->timing_dependent;
    s->failures = report->absent + report->absence_count;
    s->round = report->round;
    s->resumed = report->resumed;
    memcpy(s->x, report->x.data, sizeof s->x);
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    slow_network *self = user;

    (void)level;
    self->entered += strstr(line, "is on standby from") != NULL;
    self->left += strstr(line, "leaves standby") != NULL;
    self->lost += strstr(line, "is absent from") != NULL;
    if (self->verbose)
        printf("# %9.3f site %zu: %s\n", self->run != NULL ? slow_network_now(self) : 0, rank, line);
}

/* As with TCP, a packet never overtakes an earlier one. The gap keeps rounding errors from reordering them. */
static int
delay_packet(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    static const double gap = 1e-9;
    slow_network *self = user;
    const double now = slow_network_now(self);
    const double seconds = self->delay[from][to] - self->jitter * log(1 - below(&self->random, 1));

    (void)packet;
    if (isinf(seconds))
        return 0;
    self->arrival[from][to] = fmax(self->arrival[from][to] + gap, now + seconds);
    *delay = self->arrival[from][to] - now;
    return 1;
}

static p2p_status
describe(slow_network *self, const char *const *keys)
{
    P2P_TRY(p2p_swarm_new(&self->swarm));
    P2P_TRY(p2p_swarm_set(self->swarm, "search", "no"));
    P2P_TRY(p2p_swarm_set(self->swarm, "topology", "ring"));
    if (self->problem == SLOW_MINIMISATION) /* gossip-lbfgs would end before a link goes on standby */
        P2P_TRY(p2p_swarm_set(self->swarm, "method", "acold"));
    if (self->problem == SLOW_SGD)
        P2P_TRY(p2p_swarm_set(self->swarm, "rounds", "300"));
    for (; *keys != NULL; keys += 2)
        P2P_TRY(p2p_swarm_set(self->swarm, keys[0], keys[1]));
    for (size_t i = 0; i < self->count; i++)
        P2P_TRY(p2p_swarm_add(self->swarm, NULL, NULL));
    return P2P_OK;
}

p2p_status
slow_network_open(slow_network *self, const char *const *keys)
{
    P2P_TRY(describe(self, keys));
    p2p_node_config config = {
        .size = sizeof config, .swarm = self->swarm, .on_report = on_report, .on_log = on_log, .user = self
    };

    if (self->checkpoint != NULL) {
        config.checkpoint = self->checkpoint;
        config.checkpoint_every = CHECKPOINT_ROUNDS;
        config.resume = P2P_RESUME_IF_ANY;
    }
    self->random = p2p_random_open(1, 0, 0, P2P_STREAM_CHANNEL);
    self->entered = self->left = self->lost = 0;
    memset(self->arrival, 0, sizeof self->arrival);
    P2P_TRY(p2pi_sim_run_new(&self->run, &config, &self->links, problem_of, NULL));
    p2pi_sim_set_fate(p2pi_sim_run_network(self->run), delay_packet, self);
    return P2P_OK;
}

void
slow_network_close(slow_network *self)
{
    p2pi_sim_run_destroy(&self->run);
    p2p_swarm_destroy(&self->swarm);
}

void
slow_network_delay(slow_network *self, size_t a, size_t b, double seconds)
{
    self->delay[a][b] = self->delay[b][a] = seconds;
}

double
slow_network_now(const slow_network *self)
{
    return p2pi_sim_now(p2pi_sim_run_network(self->run));
}

bool
slow_network_run_for(slow_network *self, double seconds)
{
    const double until = slow_network_now(self) + seconds;

    while (slow_network_now(self) < until)
        if (!p2pi_sim_run_step(self->run))
            return false;
    return true;
}

bool
slow_network_run_to_standby(slow_network *self)
{
    while (self->entered == 0 && slow_network_now(self) < SECONDS_MAX && p2pi_sim_run_step(self->run))
        continue;
    return self->entered > 0;
}

static p2p_status
check_success(const slow_network *self, const slow_site *s, const slow_site *first)
{
    for (size_t k = 0; k < SLOW_DIM; k++) {
        const double error = fabs(s->x[k] - solution(self->count, k));

        if (!(error < (self->problem == SLOW_SGD ? SGD_ERROR : EXACT_ERROR)))
            return p2p_fail(P2P_EPROTO, "site %zu succeeds with an error of %g", s->rank, error);
        if (s->x[k] != first->x[k] || s->had_standby != first->had_standby)
            return p2p_fail(P2P_EPROTO, "sites %zu and %zu succeed with different results", first->rank, s->rank);
    }
    return P2P_OK;
}

/* A node may time out, for example if it is cut off. */
p2p_status
slow_network_finish(slow_network *self)
{
    const slow_site *first = NULL;

    if (slow_network_run_for(self, SECONDS_MAX))
        return p2p_fail(P2P_ETIMEDOUT, "the sites have not ended after %d s", SECONDS_MAX);
    for (const slow_site *s = self->sites; s < self->sites + self->count; s++) {
        if (!s->succeeds)
            continue;
        if (first == NULL)
            first = s;
        P2P_TRY(check_success(self, s, first));
    }
    const p2p_status st = p2pi_sim_run_status(self->run);

    return st == P2P_ETIMEDOUT ? P2P_OK : st;
}

size_t
slow_network_successes(const slow_network *self)
{
    size_t count = 0;

    for (size_t i = 0; i < self->count; i++)
        count += self->sites[i].succeeds;
    return count;
}
