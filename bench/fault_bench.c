/*
 * What lost messages and churn cost acold on a simulated expander, until the bound on f - f* is 1e-8.
 *
 * Usage: fault_bench NODES SEEDS [LARGE]. A round takes a second, and a fault lasts 30 s on average.
 *
 * The first rows use the faults of the transport sim, a quarter of which split the whole swarm. Their yardstick is the
 * undisturbed run. The last rows compare LARGE nodes with NODES on a tiny problem. There, only single nodes crash.
 */
#include "bench.h"
#include "core/sim/sim_run.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>

enum { ROUNDS_MAX = 10000, FAULT_SECONDS = 30, MINUTE = 60 };

typedef struct {
    size_t nodes;
    const char *problem, *data;
    double loss;
    double churn, crashes; /* share of the nodes in a minute */
} trial_setting;

typedef struct {
    double rounds, bytes; /* of a node that has reached the tolerance, at most; infinite: there is none */
    size_t reached;
} trial_result;

static void
must(p2p_status st)
{
    if (st != P2P_OK)
        bench_fail("faults", p2p_last_error());
}

static void
on_report(void *user, const p2p_report *report)
{
    trial_result *r = user;

    if (report->end != P2P_END_TOLERANCE)
        return;
    r->rounds = fmax(r->rounds, report->round);
    r->bytes = fmax(r->bytes, (double)report->bytes_out);
    r->reached++;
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
    must(p2p_swarm_new(&swarm));
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        must(keys[i][1] != NULL ? p2p_swarm_set(swarm, keys[i][0], keys[i][1]) : P2P_OK);
    for (size_t i = 0; i < s->nodes; i++)
        must(p2p_swarm_add(swarm, NULL, NULL));
    return swarm;
}

/* Call this once a second. A node restarts without a checkpoint. Node 0 stays, and shows when the run is over. */
static void
crash_and_restart(p2pi_sim_run *run, const trial_setting *s, p2p_random *random)
{
    const p2pi_machine_state first = p2pi_machine_look(p2pi_sim_run_machine(run, 0));

    for (size_t rank = 1; rank < s->nodes && first.round > 0 && first.end == P2P_END_NONE; rank++) {
        double u;

        p2p_random_uniform(random, 1, &u);
        if (p2pi_sim_run_machine(run, rank) != NULL && u < s->crashes / MINUTE)
            p2pi_sim_run_kill(run, rank);
        else if (p2pi_sim_run_machine(run, rank) == NULL && u < 1.0 / FAULT_SECONDS)
            must(p2pi_sim_run_revive(run, rank));
    }
}

static trial_result
run_once(const trial_setting *s, int seed)
{
    const p2p_sim_links links = { .latency = 0.03,
                                  .compute = 0.97,
                                  .loss = s->loss,
                                  .churn = s->churn > 0 ? 1000000 : 0,
                                  .churn_every = MINUTE / (s->churn * (double)s->nodes),
                                  .churn_for = FAULT_SECONDS };
    trial_result r = { 0 };
    p2p_node_config config = {
        .size = sizeof config, .swarm = describe(s, seed), .on_report = on_report, .user = &r
    };
    p2p_random random = p2p_random_open((uint64_t)seed, 0, 1, P2P_STREAM_CHANNEL);
    p2pi_sim_run *run;
    double due = 0;

    must(p2pi_sim_run_new(&run, &config, &links, NULL, NULL));
    while (2 * r.reached <= s->nodes && p2pi_sim_run_step(run))
        for (; s->crashes > 0 && due < p2pi_sim_now(p2pi_sim_run_network(run)); due++)
            crash_and_restart(run, s, &random);
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&config.swarm);
    return 2 * r.reached > s->nodes ? r : (trial_result){ ROUNDS_MAX, r.bytes, 0 };
}

static void
measure_faults(size_t nodes, int seed)
{
    static const struct {
        const char *name;
        double loss, churn;
    } faults[] = { { "loss of 1e-3", 1e-3, 0 }, { "churn of 1 %", 0, 0.01 }, { "churn of 10 %", 0, 0.1 } };
    trial_setting s = { nodes, "logistic:lambda=1e-3", .data = "sample:breast-cancer" };
    const double usual = run_once(&s, seed).rounds;
    char size[64];

    snprintf(size, sizeof size, "%zu nodes, seed %d", nodes, seed);
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        s.loss = faults[i].loss;
        s.churn = faults[i].churn;
        bench_row("faults", faults[i].name, size, run_once(&s, seed).rounds, "rounds", usual);
        fflush(stdout);
    }
}

static void
measure_growth(size_t nodes, size_t large)
{
    const trial_result small = run_once(&(trial_setting){ nodes, "quadratic:dim=4", .crashes = 0.01 }, 1);
    const trial_result r = run_once(&(trial_setting){ large, "quadratic:dim=4", .crashes = 0.01 }, 1);
    char size[64];

    snprintf(size, sizeof size, "%zu nodes", large);
    bench_row("faults", "crashes of 1 %, against few nodes", size, r.rounds, "rounds", small.rounds);
    bench_row("faults", "crashes of 1 %, against few nodes", size, r.bytes / 1000, "kB", small.bytes / 1000);
}

int
main(int argc, char **argv)
{
    if (argc < 3)
        bench_fail("faults", "usage: fault_bench NODES SEEDS [LARGE]");
    for (int seed = 1; seed <= atoi(argv[2]); seed++)
        measure_faults((size_t)atoi(argv[1]), seed);
    if (argc > 3)
        measure_growth((size_t)atoi(argv[1]), (size_t)atoi(argv[3]));
    return 0;
}
