#include "churn_scenario.h"

#include "core/sim/sim_run.h"
#include "random_choice.h"

#include <stdio.h>

enum { NODES_MAX = 20, CUTS_MAX = 3, LARGE = 140, SECONDS_MAX = 3000 };
/* A method without restart cycles starts afresh after every crash, so its faults stop after this many seconds. */
enum { SECONDS_OF_FAULTS = 60 };
typedef enum { MEASURED, DECLARED, GAME } problem_kind; /* the first two say where L and mu come from */

/* The limit on f - f* if mu is declared. The other stopping criteria are relative, and imply it by a wide margin. */
static const double tolerance = 1e-10;

typedef struct churn_run churn_run;

typedef struct {
    const churn_run *run;
    size_t rank;
    double back_at; /* after a crash */
} churn_site;

struct churn_run {
    p2p_random random;
    int verbose;
    size_t nodes, dim;
    problem_kind kind;
    p2p_layer layer;
    p2p_sim_links links;
    double crash_every, absence; /* mean seconds, and longest seconds; 0: no node crashes */
    double root_share;           /* of the crashes that hit node 0 */
    struct {
        uint32_t from, to;
        double at;
        bool is_one_way;
    } cuts[CUTS_MAX];
    size_t cut_count;
    churn_site sites[NODES_MAX];
    p2pi_sim_run *sim;
    size_t successes, ends;
    double worst; /* f - f* of a success */
};

static double
now(const churn_run *self)
{
    return self->sim != NULL ? p2pi_sim_now(p2pi_sim_run_network(self->sim)) : 0;
}

/* ---- the problem: F_i(x) = A_i (x - x*) + b_i, and the b_i have the sum 0. A game adds a rotation */

static double
curvature(size_t rank, size_t k)
{
    return (1 + 0.25 * (double)((rank + k) % 4)) / (double)(1 + 3 * (k % 8));
}

static double
error_of(p2p_view x, size_t k)
{
    return p2p_vec_get(x, k) - 1 - sin((double)k) / 2;
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    const churn_site *site = user;
    const double angle = 2 * acos(-1) * (double)site->rank / (double)site->run->nodes;

    (void)samples, (void)count;
    for (size_t k = 0; k < x.dim; k++) {
        const double sign = k % 2 == 0 ? 1 : -1;
        const double rotation = site->run->kind == GAME ? 0.3 * sign * error_of(x, k ^ 1) : 0;

        p2p_vec_set(g, k, curvature(site->rank, k) * error_of(x, k) + rotation + sin(angle + (double)k));
    }
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    churn_run *self = user;
    p2p_problem_definition table = {
        .size = sizeof table, .layers = &self->layer, .layer_count = 1, .gradient = gradient
    };

    table.kind = self->kind == GAME ? P2P_VARIATIONAL_INEQUALITY : P2P_MINIMISATION;
    if (self->kind == DECLARED) {
        table.smoothness = 1.75;
        table.strong_convexity = 1.0 / 22;
    }
    self->sites[rank] = (churn_site){ self, rank, 0 };
    return p2p_problem_new_custom(out, &table, &self->sites[rank], P2P_F64);
}

static void
on_report(void *user, const p2p_report *report)
{
    churn_run *self = user;
    double gap = 0;

    self->ends += report->end != P2P_END_NONE;
    if (report->end != P2P_END_TOLERANCE || report->missing_count > 0)
        return;
    for (size_t rank = 0; rank < self->nodes; rank++)
        for (size_t k = 0; k < self->dim; k++)
            gap += curvature(rank, k) / 2 * pow(error_of(report->x, k), 2) / (double)self->nodes;
    self->worst = fmax(self->worst, gap);
    self->successes++;
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)level;
    printf("# %8.2f node %zu: %s\n", now(user), rank, line);
}

/* ---- the faults */

static int
cut_links(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    const churn_run *self = user;

    (void)packet, (void)delay;
    for (size_t k = 0; k < self->cut_count; k++) {
        const bool is_forward = from == self->cuts[k].from && to == self->cuts[k].to;
        const bool is_back = to == self->cuts[k].from && from == self->cuts[k].to && !self->cuts[k].is_one_way;

        if ((is_forward || is_back) && now(self) >= self->cuts[k].at)
            return 0;
    }
    return 1;
}

/* The graph has the edges of a ring, and stays connected. */
static void
draw_cuts(churn_run *self)
{
    self->cut_count = below(&self->random, 1) < 0.5 ? 1 + (size_t)below(&self->random, CUTS_MAX) : 0;
    for (size_t k = 0; k < self->cut_count; k++) {
        self->cuts[k].from =
            k == 0 ? (uint32_t)below(&self->random, 2) : (uint32_t)below(&self->random, (double)self->nodes);
        self->cuts[k].to = (self->cuts[k].from + 1) % (uint32_t)self->nodes;
        self->cuts[k].at = below(&self->random, 6);
        self->cuts[k].is_one_way = below(&self->random, 1) < 0.5;
    }
}

static void
draw_faults(churn_run *self)
{
    const double churn = below(&self->random, 1), sickness = below(&self->random, 1);

    self->links = (p2p_sim_links){ .size = sizeof self->links, .latency = 0.05, .compute = 0.005 };
    if (churn < 0.5) {
        self->crash_every = between(&self->random, 2, 10);
        self->absence = between(&self->random, 0.5, 8);
        self->root_share = below(&self->random, 0.5);
    } else if (churn < 0.75) {
        self->links.churn = 10;
        self->links.churn_every = between(&self->random, 2, 6);
        self->links.churn_for = between(&self->random, 0.5, 5);
    }
    self->links.sick_root = below(&self->random, 1) < 0.5;
    if (sickness < 0.25)
        self->links.slow = between(&self->random, 5, 100);
    else if (sickness < 0.5)
        self->links.node_loss = between(&self->random, 0.02, 0.25);
    draw_cuts(self);
}

/* At most a quarter of the sites are absent. seconds: since the last call. */
static p2p_status
crash_and_restart(churn_run *self, double seconds)
{
    /* A slow site can need longer for the probes of a check than it would stay up. */
    const bool crashes_for_ever = self->kind == MEASURED && self->links.slow == 0;
    const bool may_crash = self->ends == 0 && (crashes_for_ever || now(self) < SECONDS_OF_FAULTS);
    size_t running = 0;

    for (size_t rank = 0; rank < self->nodes; rank++) {
        if (self->sites[rank].back_at > 0 && now(self) >= self->sites[rank].back_at) {
            self->sites[rank].back_at = 0;
            P2P_TRY(p2pi_sim_run_revive(self->sim, rank));
        }
        running += self->sites[rank].back_at == 0;
    }
    if (!may_crash || 4 * running <= 3 * self->nodes || below(&self->random, self->crash_every) >= seconds)
        return P2P_OK;
    const size_t victim =
        below(&self->random, 1) < self->root_share ? 0 : (size_t)below(&self->random, (double)self->nodes);

    if (self->sites[victim].back_at == 0) {
        p2pi_sim_run_kill(self->sim, victim);
        self->sites[victim].back_at = now(self) + below(&self->random, self->absence);
    }
    return P2P_OK;
}

/* ---- the run */

static bool
has_begun(const churn_run *self)
{
    for (size_t rank = 0; rank < self->nodes; rank++) {
        const p2pi_machine *machine = p2pi_sim_run_machine(self->sim, rank);

        if (machine != NULL && p2pi_machine_look(machine).round == 0)
            return false;
    }
    return true;
}

/* A site that crashes in the last seconds may miss the result, so one in four may lack it. */
static p2p_status
run_to_end(churn_run *self)
{
    while (!has_begun(self) && p2pi_sim_run_step(self->sim))
        continue;
    p2pi_sim_set_fate(p2pi_sim_run_network(self->sim), cut_links, self);
    for (double last = now(self); now(self) < SECONDS_MAX && p2pi_sim_run_step(self->sim);)
        if (self->crash_every > 0 && now(self) > last + 0.1) {
            P2P_TRY(crash_and_restart(self, now(self) - last));
            last = now(self);
        }
    if (self->worst > 1.001 * tolerance)
        return p2p_fail(P2P_EPROTO, "a success has f - f* = %g", self->worst);
    if (4 * self->successes < 3 * self->nodes)
        return p2p_fail(P2P_ETIMEDOUT, "%zu of %zu sites have succeeded after %.0f s", self->successes, self->nodes,
                        now(self));
    if (self->verbose)
        printf("# %zu of %zu sites have succeeded, and the last one has exited after %.0f s\n", self->successes,
               self->nodes, now(self));
    return P2P_OK;
}

static p2p_status
describe(churn_run *self, p2p_swarm *swarm, uint64_t seed)
{
    const bool skips_stragglers = self->kind != GAME && below(&self->random, 1) < 0.3;
    char text[32];

    snprintf(text, sizeof text, "%u", (unsigned)(seed % INT32_MAX));
    P2P_TRY(p2p_swarm_set(swarm, "seed", text));
    P2P_TRY(p2p_swarm_set(swarm, "search", "no"));
    P2P_TRY(p2p_swarm_set(swarm, "topology", "exponential"));
    P2P_TRY(p2p_swarm_set(swarm, "tolerance", self->kind == DECLARED ? "1e-10" : "1e-8"));
    P2P_TRY(p2p_swarm_set(swarm, "straggler-timeout", skips_stragglers ? "auto" : "none"));
    for (size_t rank = 0; rank < self->nodes; rank++)
        P2P_TRY(p2p_swarm_add(swarm, NULL, NULL));
    if (self->verbose)
        printf("# kind %d, %zu entries, straggler timeout %d, crash every %g s, churn %d, %zu cuts, slow %g, loss "
               "%g, root %d\n",
               self->kind, self->dim, skips_stragglers, self->crash_every, (int)self->links.churn, self->cut_count,
               self->links.slow, self->links.node_loss, (int)self->links.sick_root);
    return P2P_OK;
}

p2p_status
churn_scenario(uint64_t seed, int verbose)
{
    static const problem_kind kinds[] = { MEASURED, MEASURED, MEASURED, DECLARED, GAME };
    churn_run self = { .random = p2p_random_open(seed, 11, 0, P2P_STREAM_CHANNEL), .verbose = verbose };
    p2p_node_config config = { .size = sizeof config, .on_report = on_report, .user = &self };
    p2p_status st;

    self.nodes = (size_t)between(&self.random, 6, NODES_MAX);
    self.kind = PICK(&self.random, kinds);
    self.dim = self.kind == MEASURED && below(&self.random, 1) < 0.2 ? LARGE : 8;
    self.layer = (p2p_layer){ .name = "x", .rows = self.dim, .cols = 1, .offset = 0, .flags = 0 };
    config.on_log = verbose ? on_log : NULL;
    draw_faults(&self);
    P2P_TRY(p2p_swarm_new(&config.swarm));
    st = describe(&self, config.swarm, seed);
    if (st == P2P_OK)
        st = p2pi_sim_run_new(&self.sim, &config, &self.links, problem_of, NULL);
    if (st == P2P_OK)
        st = run_to_end(&self);
    p2pi_sim_run_destroy(&self.sim);
    p2p_swarm_destroy(&config.swarm);
    return st;
}
