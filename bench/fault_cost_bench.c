/*
 * Seconds and bytes up to the verdict under each kind of fault, for the default method and for tree-lbfgs. The yardstick
 * is the run of that method without a fault.
 *
 * Usage: fault_cost_bench DATA NODES... The links have 50 ms and 10 Mbit/s, and a round computes for 10 ms. A run
 * without a verdict from all sites counts as infinite. It is given up after TIME_FACTOR times the simulated seconds of the
 * run without a fault. The slowest run with a verdict needs 15 times as long.
 */
#include "bench.h"
#include "core/sim/sim_run.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>

enum { SECONDS_MAX = 600, TIME_FACTOR = 20, ABSENCE_MOST = 10 };
/* A further limit with restarts. Without a grace, each one floods its links, so a simulated second costs about two real ones. */
enum { SECONDS_MAX_WITH_RESTARTS = 90 };

typedef struct {
    const char *name, *patience;
    p2p_sim_links links;
    double crashes; /* in a second. Each node returns within ABSENCE_MOST seconds */
} fault_setting;

static const fault_setting settings[] = {
    { .name = "no fault" },
    { "link cut one way", .links = { .cut = 2, .one_way = 1 } },
    { "a restart each second", .crashes = 1 },
    { "node 100 times slower", .links = { .slow = 100 } },
    { "slower node, timeout", "auto", .links = { .slow = 100 } },
    { "slow root, timeout", "auto", .links = { .slow = 100, .sick_root = 1 } },
    { "node loses 20 %", .links = { .node_loss = 0.2 } },
    { "node loses 20 %, timeout", "auto", .links = { .node_loss = 0.2 } },
};

typedef struct {
    double seconds, bytes; /* up to the first verdict; bytes of the mean node */
} fault_cost;

static void
on_report(void *user, const p2p_report *report)
{
    int *outcome = user;

    if (report->end != P2P_END_NONE && *outcome == 0)
        *outcome = report->end == P2P_END_TOLERANCE && report->missing_count == 0 ? 1 : -1;
}

/* back_at: by rank, the time at which a crashed node returns. bytes: that it had sent. */
static void
crash_one(p2pi_sim_run *run, p2p_random *random, size_t nodes, double *back_at, double *bytes)
{
    double u[2];

    p2p_random_uniform(random, 2, u);
    const size_t rank = (size_t)(u[0] * (double)nodes);

    if (back_at[rank] > 0)
        return;
    bytes[rank] = (double)p2pi_machine_totals(p2pi_sim_run_machine(run, rank)).bytes_out;
    back_at[rank] = p2pi_sim_now(p2pi_sim_run_network(run)) + ABSENCE_MOST * u[1];
    p2pi_sim_run_kill(run, rank);
}

static fault_cost
run_to_verdict(p2pi_sim_run *run, size_t nodes, double crashes, double seconds_max, const int *outcome)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_CHANNEL);
    double *back_at = calloc(2 * nodes, sizeof *back_at), *bytes = back_at + nodes;
    double crash_at = crashes > 0 ? 2 : INFINITY, looked_at = 0;
    fault_cost cost = { 0 };

    if (back_at == NULL)
        bench_fail("fault costs", "no memory");
    while (*outcome == 0 && cost.seconds < seconds_max && p2pi_sim_run_step(run)) {
        cost.seconds = p2pi_sim_now(p2pi_sim_run_network(run));
        if (cost.seconds < looked_at + 0.1)
            continue;
        looked_at = cost.seconds;
        for (; crash_at <= cost.seconds; crash_at += 1 / crashes)
            crash_one(run, &random, nodes, back_at, bytes);
        for (size_t rank = 0; rank < nodes; rank++)
            if (back_at[rank] > 0 && back_at[rank] <= cost.seconds) {
                back_at[rank] = 0;
                bench_must(p2pi_sim_run_revive(run, rank), "fault costs");
            }
    }
    for (size_t rank = 0; rank < nodes; rank++)
        cost.bytes +=
            back_at[rank] > 0 ? bytes[rank] : (double)p2pi_machine_totals(p2pi_sim_run_machine(run, rank)).bytes_out;
    free(back_at);
    return *outcome > 0 ? (fault_cost){ cost.seconds, cost.bytes / (double)nodes }
                        : (fault_cost){ INFINITY, INFINITY };
}

static fault_cost
measure(const char *data, size_t nodes, const char *method, const fault_setting *setting, double seconds_max)
{
    const char *const keys[] = { "data",
                                 data,
                                 "problem",
                                 "logistic:lambda=1e-3",
                                 "shard",
                                 "shuffled",
                                 "method",
                                 method,
                                 "topology",
                                 "exponential",
                                 "straggler-timeout",
                                 setting->patience != NULL ? setting->patience : "none" };
    int outcome = 0;
    p2p_node_config config = { .size = sizeof config, .on_report = on_report, .user = &outcome };
    p2p_sim_links links = setting->links;
    p2pi_sim_run *run;

    links.latency = 0.05;
    links.line = 10e6 / 8;
    links.compute = 0.01;
    bench_must(p2p_swarm_new(&config.swarm), "fault costs");
    for (size_t k = 0; k < sizeof keys / sizeof *keys; k += 2)
        bench_must(p2p_swarm_set(config.swarm, keys[k], keys[k + 1]), "fault costs");
    for (size_t rank = 0; rank < nodes; rank++)
        bench_must(p2p_swarm_add(config.swarm, NULL, NULL), "fault costs");
    bench_must(p2pi_sim_run_new(&run, &config, &links, NULL, NULL), "fault costs");
    const fault_cost cost = run_to_verdict(run, nodes, setting->crashes, seconds_max, &outcome);

    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&config.swarm);
    return cost;
}

/* tree-lbfgs has no straggler timeout. */
static void
compare(const char *data, size_t nodes, const char *method, bool has_patience)
{
    fault_cost clean = { 0 };
    char name[64], size[32];

    snprintf(size, sizeof size, "%zu nodes", nodes);
    for (const fault_setting *s = settings; s < settings + sizeof settings / sizeof *settings; s++) {
        if (s->patience != NULL && !has_patience)
            continue;
        const double most = s->crashes > 0 ? SECONDS_MAX_WITH_RESTARTS : SECONDS_MAX;
        const fault_cost cost =
            measure(data, nodes, method, s, s == settings ? most : fmin(TIME_FACTOR * clean.seconds, most));

        snprintf(name, sizeof name, "%s, %s", method, s->name);
        bench_row("fault costs", name, size, cost.seconds, "s", clean.seconds);
        bench_row("fault costs", name, size, cost.bytes / 1e3, "kB", clean.bytes / 1e3);
        if (s == settings)
            clean = cost;
    }
}

int
main(int argc, char **argv)
{
    if (argc < 3)
        bench_fail("usage", "fault_cost_bench DATA NODES...");
    for (int k = 2; k < argc; k++) {
        compare(argv[1], strtoul(argv[k], NULL, 10), "acold", true);
        compare(argv[1], strtoul(argv[k], NULL, 10), "tree-lbfgs", false);
    }
    return 0;
}
