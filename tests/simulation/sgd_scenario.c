/* The problem is user-defined, so the nodes have no scores that could turn a bad result into a failure status. */
#include "sgd_scenario.h"

#include "core/base/fail.h"
#include "core/sim/sim_run.h"
#include "random_choice.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SITES_MAX = 6, HIDDEN = 4, DIM = 3 * HIDDEN, GRID = 200, SECONDS_MAX = 10000 };

typedef struct {
    p2p_random random;
    double low, high; /* of its inputs */
    bool succeeds;    /* it has ended with the status 0 */
    bool is_stopped;  /* by request, before the end of its budget */
    double x[DIM];
} site;

typedef struct {
    site sites[SITES_MAX];
    size_t count;
    p2p_swarm *swarm;
    p2p_sim_links links;
    p2pi_sim_run *run;
    size_t victim;                        /* never node 0, whose rounds are the clock of the faults */
    uint32_t kill_in, return_in, stop_in; /* rounds; UINT32_MAX: never */
    int verbose;
} scenario;

/* ---- the problem: a sum of tanh units fits sin(2 t) */

/* Returns the loss and sets the gradient. The weights are x plus fixed offsets, which break the symmetry at x = 0. */
static double
loss_at(const double *x, double t, double *g)
{
    double error = -sin(2 * t);

    for (size_t k = 0; k < HIDDEN; k++) {
        const double *unit = x + 3 * k;
        const double activity = tanh((1 + unit[0]) * t + unit[1] + (double)k - 1.5);

        error += unit[2] * activity;
        g[3 * k + 2] = activity;
        g[3 * k + 1] = unit[2] * (1 - activity * activity);
        g[3 * k] = t * g[3 * k + 1];
    }
    for (size_t k = 0; k < DIM; k++)
        g[k] *= error;
    return error * error / 2;
}

static double
objective(const double *x)
{
    double sum = 0, unused[DIM];

    for (size_t i = 0; i < GRID; i++)
        sum += loss_at(x, 4 * ((double)i + 0.5) / GRID - 2, unused);
    return sum / GRID;
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    site *s = user;

    (void)samples, (void)count;
    loss_at(x.data, s->low + below(&s->random, s->high - s->low), g.data);
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient, .samples = GRID
    };

    return p2p_problem_new_custom(out, &table, &((scenario *)user)->sites[rank], P2P_F64);
}

/* ---- the run */

static void
on_report(void *user, const p2p_report *report)
{
    scenario *self = user;
    site *s = &self->sites[report->rank];

    if (report->end != P2P_END_ROUNDS && report->end != P2P_END_STOPPED)
        return;
    s->succeeds = report->verdict->success && report->verdict->missing == 0;
    s->is_stopped = report->end == P2P_END_STOPPED;
    memcpy(s->x, report->x.data, sizeof s->x);
    if (self->verbose)
        printf("# site %zu ends with f = %g: %s\n", report->rank, objective(s->x), report->verdict->message);
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)level;
    if (((const scenario *)user)->verbose)
        printf("# site %zu: %s\n", rank, line);
}

static uint32_t
maybe_round(p2p_random *random, double chance, double from, double to)
{
    return below(random, 1) < chance ? (uint32_t)(from + below(random, to - from)) : UINT32_MAX;
}

static void
draw_faults(scenario *self, p2p_random *random, double rounds)
{
    self->links = (p2p_sim_links){ .size = sizeof self->links, .latency = 0.01, .compute = 0.01 };
    self->links.loss = below(random, 1) < 0.3 ? between(random, 1e-3, 2e-2) : 0;
    self->links.slow = below(random, 1) < 0.4 ? between(random, 2, 100) : 0;
    self->links.churn = below(random, 1) < 0.3 ? 3 : 0;
    self->links.churn_every = between(random, 1, 10);
    self->links.churn_for = between(random, 0.2, 5);
    self->victim = 1 + (size_t)below(random, (double)self->count - 1);
    self->kill_in = maybe_round(random, 0.5, 1, rounds + 1);
    self->return_in = maybe_round(random, 0.7, self->kill_in % ((uint32_t)rounds + 1), rounds + 1);
    self->stop_in = maybe_round(random, 0.4, rounds / 2, rounds);
}

static p2p_status
describe(scenario *self, p2p_random *random, const char *rounds)
{
    static const char *const graphs[] = { "ring", "path", "complete", "star" };
    static const char *const methods[] = { "acold", "acold", "acold", "cold:step=0.05" };
    const char *graph = PICK(random, graphs);
    const char *method = PICK(random, methods);
    const char *straggler_timeout = below(random, 1) < 0.5 ? "auto" : "none";
    const char *const keys[][2] = {
        { "topology", graph }, { "method", method }, { "straggler-timeout", straggler_timeout },
        { "rounds", rounds },  { "tolerance", "0" }, { "round-timeout", "2" }
    };

    P2P_TRY(p2p_swarm_new(&self->swarm));
    for (size_t i = 0; i < COUNT(keys); i++)
        P2P_TRY(p2p_swarm_set(self->swarm, keys[i][0], keys[i][1]));
    if (strcmp(method, "acold") != 0) /* with a given step size, the nodes do not test for noise */
        P2P_TRY(p2p_swarm_set(self->swarm, "batch", "1"));
    for (size_t i = 0; i < self->count; i++)
        P2P_TRY(p2p_swarm_add(self->swarm, NULL, NULL));
    if (self->verbose)
        printf("# %s on a %s of %zu, straggler-timeout %s\n", method, graph, self->count, straggler_timeout);
    return P2P_OK;
}

static void
draw_sites(scenario *self, p2p_random *random, uint64_t seed)
{
    const bool is_sorted = below(random, 1) < 0.5;

    self->count = 3 + (size_t)below(random, SITES_MAX - 2);
    for (size_t i = 0; i < self->count; i++) {
        const double width = is_sorted ? 4 / (double)self->count : 4;
        const double low = is_sorted ? (double)i * width - 2 : -2;

        self->sites[i] = (site){ .random = p2p_random_open(seed, (uint32_t)i, 1, P2P_STREAM_CHANNEL),
                                 .low = low,
                                 .high = low + width };
    }
}

static bool
is_running(const p2pi_machine *machine)
{
    return machine != NULL && !p2pi_machine_look(machine).has_ended;
}

/* Returns true once, when node 0 has reached the round. */
static bool
is_due(const p2pi_machine *first, uint32_t *round)
{
    if (p2pi_machine_look(first).round < *round)
        return false;
    *round = UINT32_MAX;
    return true;
}

static p2p_status
apply_faults(scenario *self)
{
    p2pi_machine *first = p2pi_sim_run_machine(self->run, 0);

    if (!is_running(first))
        return P2P_OK;
    if (is_due(first, &self->stop_in))
        p2pi_machine_stop(first, p2pi_sim_now(p2pi_sim_run_network(self->run)));
    if (is_due(first, &self->kill_in) && is_running(p2pi_sim_run_machine(self->run, self->victim)))
        p2pi_sim_run_kill(self->run, self->victim);
    if (is_due(first, &self->return_in) && p2pi_sim_run_machine(self->run, self->victim) == NULL)
        return p2pi_sim_run_revive(self->run, self->victim);
    return P2P_OK;
}

/* A node may time out, for example if it returns after the others have ended. */
static p2p_status
train(scenario *self)
{
    const p2p_node_config config = {
        .size = sizeof config, .swarm = self->swarm, .on_report = on_report, .on_log = on_log, .user = self
    };

    P2P_TRY(p2pi_sim_run_new(&self->run, &config, &self->links, problem_of, NULL));
    while (p2pi_sim_run_step(self->run)) {
        if (p2pi_sim_now(p2pi_sim_run_network(self->run)) > SECONDS_MAX)
            return p2p_fail(P2P_ETIMEDOUT, "the sites have not ended after %d s", SECONDS_MAX);
        P2P_TRY(apply_faults(self));
    }
    const p2p_status st = p2pi_sim_run_status(self->run);

    return st == P2P_ETIMEDOUT ? P2P_OK : st;
}

/*
 * A run that is stopped halfway returns an iterate whose step size has not decayed yet. Its loss fluctuates, now and then
 * up to that of the initial point, and nodes without an objective cannot notice this. It must only be free of divergence.
 */
static const double STOPPED_LOSS_FACTOR = 2;

static p2p_status
assess(const scenario *self)
{
    const double start = objective((double[DIM]){ 0 });
    const site *first = NULL;

    for (size_t i = 0; i < self->count; i++) {
        const site *s = &self->sites[i];

        if (!s->succeeds)
            continue;
        if (!(objective(s->x) < (s->is_stopped ? STOPPED_LOSS_FACTOR * start : start)))
            return p2p_fail(P2P_EPROTO, "site %zu succeeds with f = %g, but began at %g", i, objective(s->x), start);
        if (first == NULL)
            first = s;
        if (p2p_vec_distance((p2p_view){ s->x, DIM, P2P_F64 }, (p2p_view){ first->x, DIM, P2P_F64 }) != 0)
            return p2p_fail(P2P_EPROTO, "site %zu succeeds with another model than site %td", i, first - self->sites);
    }
    return P2P_OK;
}

p2p_status
sgd_scenario(uint64_t seed, int verbose)
{
    static const char rounds[] = "200";
    p2p_random random = p2p_random_open(seed, 9, 0, P2P_STREAM_CHANNEL);
    scenario self = { .verbose = verbose };
    p2p_status st;

    draw_sites(&self, &random, seed);
    draw_faults(&self, &random, atof(rounds));
    st = describe(&self, &random, rounds);
    if (st == P2P_OK)
        st = train(&self);
    if (st == P2P_OK)
        st = assess(&self);
    p2pi_sim_run_destroy(&self.run);
    p2p_swarm_destroy(&self.swarm);
    return st;
}
