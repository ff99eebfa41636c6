/*
 * What lost messages and churn cost acold on a simulated expander, until the bound on f - f* is 1e-8.
 *
 * Usage: fault_bench NODES SEEDS [LARGE]... A gradient takes a second, and a fault lasts 30 s on average.
 *
 * Mixed faults are restarts, pauses and partitions of the whole swarm. The yardstick of the first rows is the
 * undisturbed run. The last rows compare LARGE nodes with NODES on a tiny problem, with known and with measured L and
 * mu. A run without a verdict has 10000 rounds.
 */
#include "../harness/bench.h"
#include "core/sim/sim_run.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { ROUNDS_MAX = 10000, FAULT_SECONDS = 30, MINUTE = 60 };

typedef struct {
    size_t nodes;
    const char *problem, *data;
    double loss;
    double churn; /* share of the nodes that fail in a minute */
    int restarts_only;
    int measures; /* without `problem`: the tiny problem does not declare L and mu */
} trial_setting;

typedef struct {
    double rounds, bytes; /* of a node that has reached the tolerance, at most; infinite: there is none */
    size_t reached;
    int measures; /* of the setting */
} trial_result;

static void
on_report(void *user, const p2p_report *report)
{
    trial_result *r = user;

    if (report->end != P2P_END_TOLERANCE)
        return;
    r->rounds = fmax(r->rounds, report->round);
    r->bytes = fmax(r->bytes, (double)report->statistics->bytes_sent);
    r->reached++;
}

/* Each node has other curvatures from 0.05 to 1, and another centre. */
static p2p_status
tiny_gradient(void *user, p2p_view x, const size_t *samples, size_t count, p2p_vec g)
{
    const double rank = (double)(size_t)user;

    (void)samples, (void)count;
    for (size_t k = 0; k < x.dim; k++) {
        const double curvature = 0.05 + 0.95 * pow(sin(rank + (double)k), 2) * pow(0.2, (double)k);

        p2p_vec_set(g, k, curvature * (p2p_vec_get(x, k) - 1 - sin(1.7 * rank + 0.9 * (double)k)));
    }
    return P2P_OK;
}

static p2p_status
tiny_problem(void *user, size_t rank, p2p_problem **out)
{
    static const p2p_layer layer = { .name = "x", .rows = 4, .cols = 1, .offset = 0, .flags = 0 };
    p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = tiny_gradient
    };

    if (!((const trial_result *)user)->measures) {
        table.smoothness = 1;
        table.strong_convexity = 0.05;
    }
    return p2p_problem_new_custom(out, &table, (void *)rank, P2P_F64);
}

static p2p_swarm *
describe(const trial_setting *s, int seed)
{
    char seed_text[16], rounds[16];
    const char *const keys[][2] = { { "method", "acold" },     { "topology", "random-regular:degree=4" },
                                    { "problem", s->problem }, { "data", s->data },
                                    { "tolerance", "1e-8" },   { "rounds", rounds },
                                    { "seed", seed_text } };
    p2p_swarm *swarm;

    snprintf(seed_text, sizeof seed_text, "%d", seed);
    snprintf(rounds, sizeof rounds, "%d", ROUNDS_MAX);
    bench_must(p2p_swarm_new(&swarm), "faults");
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        bench_must(keys[i][1] != NULL ? p2p_swarm_set(swarm, keys[i][0], keys[i][1]) : P2P_OK, "faults");
    for (size_t i = 0; i < s->nodes; i++)
        bench_must(p2p_swarm_add(swarm, NULL, NULL), "faults");
    return swarm;
}

static trial_result
run_once(const trial_setting *s, int seed)
{
    const p2p_sim_links links = { .latency = 0.03,
                                  .compute = 0.97,
                                  .loss = s->loss,
                                  .churn = s->churn > 0 ? 1000000 : 0,
                                  .churn_every = MINUTE / (s->churn * (double)s->nodes),
                                  .churn_for = FAULT_SECONDS,
                                  .restarts_only = s->restarts_only };
    trial_result r = { .measures = s->measures };
    p2p_node_config config = {
        .size = sizeof config, .swarm = describe(s, seed), .on_report = on_report, .user = &r
    };
    p2pi_sim_run *run;

    bench_must(p2pi_sim_run_new(&run, &config, &links, s->problem == NULL ? tiny_problem : NULL, NULL), "faults");
    while (2 * r.reached <= s->nodes && p2pi_sim_run_step(run))
        continue;
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&config.swarm);
    return 2 * r.reached > s->nodes ? r : (trial_result){ .rounds = ROUNDS_MAX, .bytes = r.bytes };
}

static void
measure_faults(size_t nodes, int seed)
{
    static const struct {
        const char *name;
        double loss, churn;
        int restarts_only;
    } faults[] = { { "loss of 1e-3", 1e-3, 0, 0 },
                   { "restarts of 1 %", 0, 0.01, 1 },
                   { "restarts of 10 %", 0, 0.1, 1 },
                   { "mixed faults of 1 %", 0, 0.01, 0 },
                   { "mixed faults of 10 %", 0, 0.1, 0 } };
    trial_setting s = { .nodes = nodes, .problem = "logistic:lambda=1e-3", .data = "sample:breast-cancer" };
    const double usual = run_once(&s, seed).rounds;
    char size[64];

    snprintf(size, sizeof size, "%zu nodes, seed %d", nodes, seed);
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        s.loss = faults[i].loss;
        s.churn = faults[i].churn;
        s.restarts_only = faults[i].restarts_only;
        bench_row("faults", faults[i].name, size, run_once(&s, seed).rounds, "rounds", usual);
        fflush(stdout);
    }
}

static void
print_growth(const trial_setting *s, trial_result r, trial_result small)
{
    char name[64], size[64];

    snprintf(name, sizeof name, "restarts of %g %%, %s L and mu", 100 * s->churn, s->measures ? "measured" : "known");
    snprintf(size, sizeof size, "%zu nodes", s->nodes);
    bench_row("faults", name, size, r.rounds, "rounds", small.rounds);
    bench_row("faults", name, size, r.bytes / 1000, "kB", small.bytes / 1000);
    fflush(stdout);
}

/* large: numbers of nodes, up to a NULL. */
static void
measure_growth(trial_setting s, char **large)
{
    const trial_result small = run_once(&s, 1);

    print_growth(&s, small, small);
    for (; *large != NULL; large++) {
        s.nodes = (size_t)atoi(*large);
        print_growth(&s, run_once(&s, 1), small);
    }
}

int
main(int argc, char **argv)
{
    if (argc < 3)
        bench_fail("faults", "usage: fault_bench NODES SEEDS [LARGE]...");
    for (int seed = 1; seed <= atoi(argv[2]); seed++)
        measure_faults((size_t)atoi(argv[1]), seed);
    for (int measures = 0; measures < 2 && argc > 3; measures++) {
        trial_setting s = { .nodes = (size_t)atoi(argv[1]), .churn = 0.01, .restarts_only = 1, .measures = measures };

        measure_growth(s, argv + 3);
        s.churn = 0.1;
        measure_growth(s, argv + 3);
    }
    return 0;
}
