#include "restart_scenario.h"

#include "core/node/protocol/components.h"
#include "core/sim/sim_run.h"
#include "random_choice.h"
#include "scratch_folder.h"

#include <p2popt/coupled.h>
#include <stdio.h>
#include <sys/param.h>

enum { NODES_MAX = 8, DIM = 4, RESTARTS = 4 };
/* Well below the default round-timeout of 10 s, but above the few ticks of 1 s in which lost messages are repeated. */
enum { STALL_SECONDS = 6 };
/* The interval between checks grows with the run, so a check may take this many rounds plus those run so far. */
enum { CHECK_ROUNDS = 200 };
/* An event that the simulator ignores. It lets a node return at a chosen time, even if nothing else happens then. */
enum { WAKE_TO_RETURN = P2PI_SIM_WAKE + 100 };

typedef enum { MEASURED, DECLARED, TREE, GAME, BUDGETS, COPIES, KINDS } problem_kind;

typedef struct {
    size_t rank;
    bool is_vi;
    uint32_t round; /* the latest that it has reached */
    double since;   /* time at which it did so, or at which the last node returned */
} restart_site;

typedef struct {
    p2p_random random;
    int verbose;
    size_t nodes;
    problem_kind kind;
    bool is_continuous;
    double latency;
    char folder[FOLDER_MAX]; /* of the checkpoints; "": none */
    restart_site sites[NODES_MAX];
    p2pi_sim_run *sim;
    bool has_ended, has_succeeded; /* at some node, since the last restart */
} restart_run;

static double
now(const restart_run *self)
{
    return self->sim != NULL ? p2pi_sim_now(p2pi_sim_run_network(self->sim)) : 0;
}

/* ---- the problems: each site has a diagonal quadratic, to which a game adds a rotation */

static double
curvature(const restart_site *site, size_t k)
{
    return (1 + 0.25 * (double)((site->rank + k) % 4)) / (double)(1 + 3 * k);
}

static double
centre(const restart_site *site, size_t k)
{
    return 2 + sin((double)(5 * site->rank + k));
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    const restart_site *site = user;

    (void)samples, (void)count;
    for (size_t k = 0; k < DIM; k++) {
        const double rotation = (k % 2 == 0 ? 0.3 : -0.3) * p2p_vec_get(x, k ^ 1);

        p2p_vec_set(g, k, curvature(site, k) * (p2p_vec_get(x, k) - centre(site, k)) + site->is_vi * rotation);
    }
    return P2P_OK;
}

static p2p_status
solve(void *user, const double *w, const double *t, double *x)
{
    for (size_t k = 0; k < DIM; k++)
        x[k] = fmax(0, (curvature(user, k) * centre(user, k) + w[k] * t[k]) / (curvature(user, k) + w[k]));
    return P2P_OK;
}

/* Every graph of the scenario has the edges of a path, along which the copies run. */
static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer layer = { .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    static const double share[DIM] = { 1, 4, 1.5, 0.5 };
    restart_run *self = user;
    restart_site *site = &self->sites[rank];
    const p2p_consensus_constraint copy = { .entry = 0, .node = rank - 1, .source = 1 };
    const p2p_coupled_definition budgets = {
        .size = sizeof budgets, .dim = DIM, .budgets = DIM, .budget_shares = share, .solve = solve
    };
    const p2p_coupled_definition copies = {
        .size = sizeof copies, .dim = DIM, .shared_count = 2, .copies = &copy, .copy_count = rank > 0, .solve = solve
    };
    p2p_problem_definition table = { .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient };

    *site = (restart_site){ .rank = rank, .is_vi = self->kind == GAME };
    if (self->kind >= BUDGETS)
        return p2p_problem_new_coupled(out, self->kind == BUDGETS ? &budgets : &copies, site);
    table.kind = self->kind == GAME ? P2P_VARIATIONAL_INEQUALITY : P2P_MINIMISATION;
    if (self->kind == DECLARED) {
        table.smoothness = 1.75;
        table.strong_convexity = 0.1;
    }
    return p2p_problem_new_custom(out, &table, site, P2P_F64);
}

/* A node that restarts during the last check of a coupled problem has lost its part of the plan, and only stops. */
static void
on_report(void *user, const p2p_report *report)
{
    restart_run *self = user;

    self->has_ended |= report->end != P2P_END_NONE;
    self->has_succeeded |= report->end == P2P_END_TOLERANCE && report->missing_count == 0;
    self->has_succeeded |= report->end == P2P_END_STOPPED && self->kind >= BUDGETS;
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)level;
    printf("# %8.3f node %zu: %s\n", now(user), rank, line);
}

/* ---- the invariants, while all nodes are present */

static p2p_status
step(restart_run *self)
{
    if (!p2pi_sim_run_step(self->sim) && !self->has_ended)
        return p2p_fail(P2P_EPROTO, "no event is left");
    P2P_TRY(p2pi_sim_run_status(self->sim));
    if (self->has_ended && !self->has_succeeded)
        return p2p_fail(P2P_EPROTO, "a node has ended without a success for all sites");
    for (restart_site *site = self->sites; site < self->sites + self->nodes; site++) {
        const uint32_t round = p2pi_machine_look(p2pi_sim_run_machine(self->sim, site->rank)).round;

        if (round != site->round)
            site->since = now(self);
        site->round = round;
        if (now(self) - site->since > STALL_SECONDS)
            return p2p_fail(P2P_ETIMEDOUT, "node %zu waits in round %u since %.3f s", site->rank, round, site->since);
    }
    return P2P_OK;
}

static uint32_t
latest_round(const restart_run *self)
{
    uint32_t round = 0;

    for (size_t rank = 0; rank < self->nodes; rank++)
        round = MAX(round, p2pi_machine_look(p2pi_sim_run_machine(self->sim, rank)).round);
    return round;
}

static p2pi_verdict
latest_check(const restart_run *self)
{
    return p2pi_checker_verdict(p2pi_sim_run_machine(self->sim, 0)->periodic_checks);
}

/* tree-lbfgs has no separate checks, so it must end within the same bound. */
static p2p_status
await_check(restart_run *self)
{
    const uint64_t earlier = latest_check(self).check;
    uint32_t rounds = 0;

    for (uint32_t round = latest_round(self), before = round; !self->has_ended; round = latest_round(self)) {
        const p2pi_verdict checked = latest_check(self);

        if (checked.check != 0 && checked.check != earlier && checked.nodes == self->nodes)
            break;
        P2P_TRY(step(self));
        if (latest_round(self) > round + 1) /* the nodes have loaded their checkpoints, or have skipped rounds */
            before = latest_round(self);
        rounds += latest_round(self) == round + 1;
        if (rounds > CHECK_ROUNDS + before)
            return p2p_fail(P2P_ETIMEDOUT, "no check has completed in the %u rounds up to round %u", rounds, round);
    }
    return P2P_OK;
}

static p2p_status
run_for(restart_run *self, double seconds)
{
    for (const double until = now(self) + seconds; now(self) < until && !self->has_ended;)
        P2P_TRY(step(self));
    return P2P_OK;
}

/* ---- the faults */

/* The links differ, so that messages from different neighbours arrive in any order. */
static int
delay_link(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    restart_run *self = user;

    (void)packet;
    *delay = self->latency * (double)((7 * from + 3 * to + self->kind) % 5);
    return 1;
}

static void
lose_checkpoints(const restart_run *self, size_t rank)
{
    static const char *const endings[] = { "checkpoint", "checkpoint.previous", "checkpoint.partial",
                                           "checkpoint.partial.previous" };
    char path[FOLDER_MAX + 64];

    for (size_t k = 0; k < COUNT(endings); k++) {
        snprintf(path, sizeof path, "%s/node-%zu.%s", self->folder, rank, endings[k]);
        remove(path);
    }
}

static p2p_status
revive_after(restart_run *self, size_t rank, double seconds)
{
    const double at = now(self) + seconds;

    P2P_TRY(p2pi_sim_wake(p2pi_sim_run_network(self->sim), (uint32_t)rank, WAKE_TO_RETURN, at));
    while (now(self) < at && p2pi_sim_run_step(self->sim))
        continue;
    if (self->verbose)
        printf("# %8.3f node %zu returns\n", now(self), rank);
    return p2pi_sim_run_revive(self->sim, rank);
}

/* Discard the messages in transit while no node runs, because a bye of the finished run would end the next one. */
static void
drain(restart_run *self)
{
    uint32_t rank;

    while (p2pi_sim_next(p2pi_sim_run_network(self->sim), &rank) != P2PI_SIM_OVER)
        continue;
}

/* Restart one node, two, or all of them, as is necessary after the end of the run. */
static p2p_status
restart(restart_run *self)
{
    static const size_t counts[] = { 1, 1, 1, 2, NODES_MAX };
    const size_t drawn = PICK(&self->random, counts), first = (size_t)below(&self->random, (double)self->nodes);
    const bool has_finished = self->has_ended;
    const size_t count = has_finished ? self->nodes : MIN(drawn, self->nodes);

    for (size_t k = 0; k < count; k++) {
        const size_t rank = (first + k) % self->nodes;
        const bool loses = self->folder[0] != '\0' && below(&self->random, 1) < 0.25;

        p2pi_sim_run_kill(self->sim, rank);
        if (loses)
            lose_checkpoints(self, rank);
        if (self->verbose)
            printf("# %8.3f node %zu is killed%s\n", now(self), rank, loses ? ", and loses its checkpoints" : "");
    }
    self->has_ended = self->has_succeeded = false;
    if (has_finished)
        drain(self);
    for (size_t k = 0; k < count; k++)
        P2P_TRY(revive_after(self, (first + k) % self->nodes, between(&self->random, 1e-3, k == 0 ? 2 : 0.02)));
    for (size_t rank = 0; rank < self->nodes; rank++)
        self->sites[rank].since = now(self);
    return P2P_OK;
}

/* ---- the run */

static p2p_status
run(restart_run *self)
{
    p2pi_sim_set_fate(p2pi_sim_run_network(self->sim), delay_link, self);
    for (int k = 0; k < RESTARTS; k++) {
        P2P_TRY(run_for(self, between(&self->random, 3, 1000) * self->latency));
        P2P_TRY(restart(self));
        if (k + 1 == RESTARTS || below(&self->random, 1) < 0.7)
            P2P_TRY(await_check(self));
    }
    while (!self->is_continuous && !self->has_ended)
        P2P_TRY(await_check(self));
    return P2P_OK;
}

static p2p_status
describe(restart_run *self, p2p_swarm *swarm, uint64_t seed)
{
    static const char *const graphs[] = { "path", "ring", "complete", "exponential" };
    const char *graph = PICK(&self->random, graphs);
    char text[32];

    snprintf(text, sizeof text, "%u", (unsigned)(seed % INT32_MAX));
    P2P_TRY(p2p_swarm_set(swarm, "seed", text));
    P2P_TRY(p2p_swarm_set(swarm, "search", "no"));
    P2P_TRY(p2p_swarm_set(swarm, "topology", graph));
    P2P_TRY(p2p_swarm_set(swarm, "tolerance", "1e-8"));
    P2P_TRY(p2p_swarm_set(swarm, "return-timeout", "1h"));
    if (self->kind == TREE)
        P2P_TRY(p2p_swarm_set(swarm, "method", "tree-lbfgs"));
    if (self->is_continuous)
        P2P_TRY(p2p_swarm_set(swarm, "rounds", "unlimited"));
    for (size_t rank = 0; rank < self->nodes; rank++)
        P2P_TRY(p2p_swarm_add(swarm, NULL, NULL));
    if (self->verbose)
        printf("# kind %d, %zu nodes, %s, continuous %d, checkpoints %d, latency %g\n", self->kind, self->nodes,
               graph, self->is_continuous, self->folder[0] != '\0', self->latency);
    return P2P_OK;
}

p2p_status
restart_scenario(uint64_t seed, int verbose)
{
    restart_run self = { .random = p2p_random_open(seed, 12, 0, P2P_STREAM_CHANNEL), .verbose = verbose };
    p2p_node_config config = { .size = sizeof config, .on_report = on_report, .user = &self };
    p2p_status st;

    self.nodes = (size_t)between(&self.random, 3, NODES_MAX + 1);
    self.kind = (problem_kind)below(&self.random, KINDS);
    self.is_continuous = self.kind != TREE && below(&self.random, 1) < 0.25;
    self.latency = between(&self.random, 1e-4, 5e-3);
    config.on_log = verbose ? on_log : NULL;
    if (below(&self.random, 1) < 0.6) {
        P2P_TRY(scratch_folder_make(self.folder));
        config.checkpoint = self.folder;
        config.checkpoint_every = 10;
    }
    st = p2p_swarm_new(&config.swarm);
    if (st == P2P_OK)
        st = describe(&self, config.swarm, seed);
    if (st == P2P_OK)
        st = p2pi_sim_run_new(&self.sim, &config, &(p2p_sim_links){ .latency = self.latency }, problem_of, NULL);
    if (st == P2P_OK)
        st = run(&self);
    p2pi_sim_run_destroy(&self.sim);
    p2p_swarm_destroy(&config.swarm);
    scratch_folder_remove(self.folder);
    return st;
}
