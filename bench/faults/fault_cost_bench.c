/*
 * Seconds and bytes up to the verdict under each kind of fault, for acold and for gossip-lbfgs. The yardstick
 * is the run of that method without a fault.
 *
 * Usage: fault_cost_bench [--mixed] DATA SEED NODES... SEED determines the quantisation noise and the random
 * faults. With --mixed, it measures only acold with six mixed faults, which is feasible for large swarms. Runs with
 * restarts also list their bytes by kind of message, without framing and encryption.
 *
 * The links have 50 ms and 10 Mbit/s, and a gradient takes 10 ms. A run
 * without a verdict from all sites counts as infinite. It is given up after TIME_FACTOR times the simulated seconds of the
 * run without a fault.
 */
#include "../harness/bench.h"
#include "core/sim/sim_run.h"
#include "core/wire/bundle.h"
#include "core/wire/short_header.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { SECONDS_MAX = 600, TIME_FACTOR = 50, ABSENCE_MAX = 10 };
/* A further limit with restarts. Without a grace, each one floods its links, so a simulated second costs about two real ones. */
enum { SECONDS_MAX_WITH_RESTARTS = 90 };

typedef struct {
    const char *name, *patience;
    p2p_sim_links links;
    double crashes; /* in a second. Each node returns within ABSENCE_MAX seconds */
} fault_setting;

static const fault_setting settings[] = {
    { .name = "no fault" },
    { "six mixed faults", .links = { .churn = 6, .churn_every = 1, .churn_for = 1 } },
    { "link cut one way", .links = { .cut = 1, .one_way = 1 } },
    { "a restart each second", .crashes = 1 },
    { "node 100 times slower", .links = { .slow = 100 } },
    { "slower node, timeout", "auto", .links = { .slow = 100 } },
    { "slow root, timeout", "auto", .links = { .slow = 100, .sick_root = 1 } },
    { "node loses 20 %", .links = { .node_loss = 0.2 } },
    { "node loses 20 %, timeout", "auto", .links = { .node_loss = 0.2 } },
};

typedef struct {
    double seconds, bytes;         /* up to the first verdict; bytes of the mean node */
    double by_kind[P2PI_KIND_END]; /* bytes of the mean node */
} fault_cost;

static int
count_kinds(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    double *by_kind = user;
    p2pi_header header;

    (void)from, (void)to, (void)delay;
    for (p2pi_reader r = p2pi_reader_of(packet->bytes, packet->len); p2pi_reader_left(&r) > 0;) {
        const p2pi_bundled message = p2pi_bundle_next(&r);

        bench_must(p2pi_any_header_read(&header, message.bytes, message.len), "fault costs");
        by_kind[header.kind] += (double)message.len;
    }
    return 1;
}

static void
on_report(void *user, const p2p_report *report)
{
    int *outcome = user;

    if (report->end != P2P_END_NONE && *outcome == 0)
        *outcome = report->end == P2P_END_TOLERANCE && report->missing_count == 0 ? 1 : -1;
}

/* A crashed node keeps its last count. */
static void
update_bytes(p2pi_sim_run *run, size_t nodes, double *bytes)
{
    for (size_t rank = 0; rank < nodes; rank++)
        if (p2pi_sim_run_machine(run, rank) != NULL)
            bytes[rank] = (double)p2pi_machine_totals(p2pi_sim_run_machine(run, rank)).bytes_out;
}

/* back_at: by rank, the time at which a crashed node returns. */
static void
crash_one(p2pi_sim_run *run, p2p_random *random, size_t nodes, double *back_at)
{
    double u[2];

    p2p_random_uniform(random, 2, u);
    const size_t rank = (size_t)(u[0] * (double)nodes);

    if (back_at[rank] > 0)
        return;
    back_at[rank] = p2pi_sim_now(p2pi_sim_run_network(run)) + ABSENCE_MAX * u[1];
    p2pi_sim_run_kill(run, rank);
}

static fault_cost
run_to_verdict(p2pi_sim_run *run, size_t nodes, uint64_t seed, double crashes, double seconds_max, const int *outcome)
{
    p2p_random random = p2p_random_open(seed, 0, 0, P2P_STREAM_CHANNEL);
    double *back_at = calloc(2 * nodes, sizeof *back_at), *bytes = back_at + nodes;
    double crash_at = crashes > 0 ? 1 : INFINITY, looked_at = 0;
    fault_cost cost = { 0 };

    if (back_at == NULL)
        bench_fail("fault costs", "no memory");
    p2pi_sim_set_fate(p2pi_sim_run_network(run), count_kinds, cost.by_kind);
    while (*outcome == 0 && cost.seconds < seconds_max && p2pi_sim_run_step(run)) {
        cost.seconds = p2pi_sim_now(p2pi_sim_run_network(run));
        if (cost.seconds < looked_at + 0.1)
            continue;
        looked_at = cost.seconds;
        update_bytes(run, nodes, bytes);
        for (; crash_at <= cost.seconds; crash_at += 1 / crashes)
            crash_one(run, &random, nodes, back_at);
        for (size_t rank = 0; rank < nodes; rank++)
            if (back_at[rank] > 0 && back_at[rank] <= cost.seconds) {
                back_at[rank] = 0;
                bench_must(p2pi_sim_run_revive(run, rank), "fault costs");
            }
    }
    p2pi_sim_set_fate(p2pi_sim_run_network(run), NULL, NULL);
    update_bytes(run, nodes, bytes);
    for (size_t rank = 0; rank < nodes; rank++)
        cost.bytes += bytes[rank] / (double)nodes;
    for (size_t kind = 0; kind < P2PI_KIND_END; kind++)
        cost.by_kind[kind] /= (double)nodes;
    free(back_at);
    return *outcome > 0 ? cost : (fault_cost){ .seconds = INFINITY, .bytes = INFINITY };
}

static fault_cost
measure(const char *data, const char *seed, size_t nodes, const char *method, const fault_setting *setting,
        double seconds_max)
{
    const char *const keys[] = { "data",
                                 data,
                                 "seed",
                                 seed,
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
    const fault_cost cost =
        run_to_verdict(run, nodes, strtoull(seed, NULL, 10), setting->crashes, seconds_max, &outcome);

    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&config.swarm);
    return cost;
}

/* Kinds with less than 1 % of the bytes are omitted. */
static void
report_kinds(const char *run, const char *size, const fault_cost *cost, const fault_cost *clean)
{
    char name[96];

    for (int kind = 0; kind < P2PI_KIND_END; kind++)
        if (cost->by_kind[kind] >= cost->bytes / 100) {
            snprintf(name, sizeof name, "%s: %s", run, p2pi_kind_name((p2pi_kind)kind));
            bench_row("fault costs", name, size, cost->by_kind[kind] / 1e3, "kB", clean->by_kind[kind] / 1e3);
        }
}

/* gossip-lbfgs has no straggler timeout. */
static void
compare(const char *data, const char *seed, size_t nodes, const char *method, bool has_patience, bool only_mixed)
{
    fault_cost clean = { 0 };
    char name[64], size[32];

    snprintf(size, sizeof size, "%zu nodes, seed %s", nodes, seed);
    for (const fault_setting *s = settings; s < settings + sizeof settings / sizeof *settings; s++) {
        if (s->patience != NULL && !has_patience)
            continue;
        if (only_mixed && s != settings && s->links.churn == 0)
            continue;
        const double most = s->crashes > 0 ? SECONDS_MAX_WITH_RESTARTS : SECONDS_MAX;
        const fault_cost cost =
            measure(data, seed, nodes, method, s, s == settings ? most : fmin(TIME_FACTOR * clean.seconds, most));

        snprintf(name, sizeof name, "%s, %s", method, s->name);
        bench_row("fault costs", name, size, cost.seconds, "s", clean.seconds);
        bench_row("fault costs", name, size, cost.bytes / 1e3, "kB", clean.bytes / 1e3);
        if (s->crashes > 0 || s->links.churn > 0)
            report_kinds(name, size, &cost, &clean);
        if (s == settings)
            clean = cost;
    }
}

int
main(int argc, char **argv)
{
    const bool only_mixed = argc > 1 && strcmp(argv[1], "--mixed") == 0;
    const int data = only_mixed ? 2 : 1;

    if (argc < data + 3)
        bench_fail("usage", "fault_cost_bench [--mixed] DATA SEED NODES...");
    for (int k = data + 2; k < argc; k++) {
        compare(argv[data], argv[data + 1], strtoul(argv[k], NULL, 10), "acold", true, only_mixed);
        if (!only_mixed)
            compare(argv[data], argv[data + 1], strtoul(argv[k], NULL, 10), "gossip-lbfgs", false, false);
    }
    return 0;
}
