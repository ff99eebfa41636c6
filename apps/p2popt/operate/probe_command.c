/*
 * p2popt probe: measures the latency and bandwidth of a swarm's links by timing rounds with empty and with large
 * messages. As in any run, the slowest neighbour determines the round duration.
 */
#include "commands.h"
#include "common/json_output.h"
#include "common/option_names.h"
#include "common/plugin_arguments.h"
#include "common/progress.h"
#include "common/swarm_part.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    OPTION_SWARM = 256,
    OPTION_RANK,
    OPTION_CERTIFICATE,
    OPTION_NODES,
    OPTION_TOPOLOGY,
    OPTION_TRANSPORT,
    OPTION_BYTES,
    OPTION_ROUNDS,
    OPTION_JSON
};
enum { ROUNDS_MAX = 1000, NODES_MAX = 100000 };

typedef struct {
    size_t neighbours;                  /* to how many it sends in a round */
    double seconds[2 * ROUNDS_MAX + 1]; /* when each round was over */
    bool disturbed;                     /* a node has failed, so the times leave out its link */
} stopwatch;

typedef struct {
    const char *swarm_file, *topology;
    swarm_part part;
    long long nodes, rounds; /* of each kind */
    double bytes;
    bool json;
    p2p_swarm *swarm;
    stopwatch *watch; /* a node each */
} probing;

typedef struct {
    double latency, bandwidth; /* seconds, and what a node sends in one */
    size_t neighbours;
} link_measurements;

/* ---- the method: silence, then vectors */

typedef struct {
    p2p_method_options common;
    int64_t silent;
    p2p_collective *vectors;
} probe_method;

static p2p_status
probe_start(void *instance, p2p_method_context *m)
{
    probe_method *self = instance;

    return p2p_collective_open(m, &self->vectors,
                               &(p2p_collective_config){ .compressor = "identity", .flags = P2P_COLLECTIVE_SILENT });
}

static p2p_status
probe_send(void *instance, p2p_method_context *m)
{
    probe_method *self = instance;

    return p2p_collective_send(m, self->vectors, m->round >= self->silent ? p2p_view_of(m->x) : P2P_NO_VECTOR);
}

static const p2p_option probe_options[] = { { "silent", P2P_OPT_INT, "1", "1", "1000000", "rounds without vectors",
                                              offsetof(probe_method, silent) },
                                            { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 } };

static const p2p_stage probe_stage = { .send = probe_send };
static const p2p_method probe_table = {
    .size = sizeof(p2p_method),
    .entry = { .name = "probe",
               .help = "sends nothing, then vectors",
               .source = NULL,
               .options = probe_options,
               .param_size = offsetof(probe_method, vectors) },
    .instance_size = sizeof(probe_method),
    .start = probe_start,
    .stages = &probe_stage,
    .stage_count = 1,
    .compressor = "identity",
};

static p2p_status
nothing(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user;
    (void)x;
    (void)idx;
    (void)count;
    p2p_vec_zero(g);
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    const probing *self = user;
    const p2p_layer layer = {
        .name = "x", .rows = (size_t)(self->bytes / sizeof(double)), .cols = 1, .offset = 0, .flags = 0
    };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .flags = P2P_PROBLEM_CONSENSUS, .gradient = nothing
    };

    (void)rank;
    return p2p_problem_new_custom(out, &table, NULL, P2P_F64);
}

/* ---- rounds */

static void
on_report(void *user, const p2p_report *r)
{
    const probing *self = user;
    stopwatch *w = &self->watch[r->rank];

    if (r->round <= 2 * (size_t)self->rounds)
        w->seconds[r->round] = r->statistics->seconds;
    w->disturbed |= r->absence_count > 0;
    if (self->part.rank >= 0 && r->round >= self->rounds)
        progress_update((double)r->round / (double)self->rounds - 1, "messages of %s",
                        p2p_quantity_format(P2P_SIZE, self->bytes).s);
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)user;
    if (level <= P2P_LOG_WARNING)
        fprintf(stderr, "node %zu: warning: %s\n", rank, with_options(line).s);
}

/* The timeouts are long, because a slow link must be measured and not left out. */
static p2p_status
set_up(const probing *self)
{
    char method[64], rounds[32];
    const char *const settings[][2] = {
        { "method", method },       { "rounds", rounds },    { "compressor", "identity" },
        { "granularity", "model" }, { "chunk-size", "0" },   { "aggregator", "mean" },
        { "channel", "none" },      { "dtype", "f64" },      { "tolerance", "0" },
        { "batch", "0" },           { "report-every", "1" }, { "max-round-timeout", "1h" },
        { "round-timeout", "1h" },
    };

    if (strtod(p2p_swarm_get(self->swarm, "connect-timeout"), NULL) > 600) /* a person waits for the result */
        P2P_TRY(p2p_swarm_set(self->swarm, "connect-timeout", "600"));
    snprintf(method, sizeof method, "probe:silent=%lld", self->rounds);
    snprintf(rounds, sizeof rounds, "%lld", 2 * self->rounds);
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        P2P_TRY(p2p_swarm_set(self->swarm, settings[i][0], settings[i][1]));
    return P2P_OK;
}

static p2p_status
make_swarm(probing *self)
{
    if (self->swarm_file != NULL && self->topology != NULL)
        return p2p_fail(P2P_EINVAL, "--topology %s: --swarm %s already sets the topology", self->topology,
                        self->swarm_file);
    if (self->swarm_file != NULL)
        P2P_TRY(p2p_swarm_read(&self->swarm, self->swarm_file));
    else
        P2P_TRY(p2p_swarm_new(&self->swarm));
    if (self->topology != NULL)
        P2P_TRY(p2p_swarm_set(self->swarm, "topology", self->topology));
    return swarm_part_fill(self->swarm, (size_t)self->nodes);
}

/*
 * To how many a node sends in a round first .. last - 1 in which it sends at all, on average: on a graph that
 * changes, fewer than it knows.
 */
static p2p_status
count_neighbours(const p2p_topology *topology, size_t node, uint32_t first, uint32_t last, size_t *usual)
{
    const size_t degree = p2p_topology_at(topology, node).degree;
    double self_weight, *weights = malloc((degree + 1) * sizeof *weights);
    unsigned char *sends = malloc(degree + 1);
    const bool ok = weights != NULL && sends != NULL;
    size_t sent = 0, busy = 0;

    for (uint32_t k = first; k < last && ok; k++) {
        const size_t before = sent;

        p2p_topology_round(topology, node, k, &self_weight, weights, sends);
        for (size_t j = 0; j < degree; j++)
            sent += sends[j];
        busy += sent > before;
    }
    *usual = busy > 0 ? (sent + busy / 2) / busy : 0;
    free(weights);
    free(sends);
    return ok ? P2P_OK : p2p_fail(P2P_ENOMEM, "no memory for %zu neighbours", degree);
}

static p2p_status
look_around(const probing *self)
{
    const uint32_t half = (uint32_t)self->rounds;
    const size_t nodes = p2p_swarm_size(self->swarm);
    const p2p_topology *topology;
    p2p_status st = p2p_swarm_topology(self->swarm, &topology);

    for (size_t i = 0; i < nodes && st == P2P_OK; i++)
        if (self->part.rank < 0 || (size_t)self->part.rank == i)
            st = count_neighbours(topology, i, half, 2 * half, &self->watch[i].neighbours);
    return st;
}

static p2p_status
run_rounds(const probing *self, p2p_node_config *config)
{
    p2p_status st;

    progress_begin("probe");
    st = swarm_part_run(&self->part, config, problem_of);
    progress_end();
    for (size_t i = 0; i < p2p_swarm_size(self->swarm) && st == P2P_OK; i++)
        if (self->watch[i].disturbed)
            return p2p_fail(P2P_EREFUSED, "a node failed, so its link was not measured: restart probe on all nodes");
    return st;
}

static p2p_status
measure(probing *self)
{
    p2p_node_config config = { .size = sizeof config, .on_report = on_report, .on_log = on_log, .user = self };
    const double bytes = self->bytes * (double)self->rounds;

    P2P_TRY(p2p_method_register(&probe_table));
    P2P_TRY(make_swarm(self));
    P2P_TRY(set_up(self));
    config.swarm = self->swarm;
    if ((self->watch = calloc(p2p_swarm_size(self->swarm), sizeof *self->watch)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu nodes", p2p_swarm_size(self->swarm));
    P2P_TRY(look_around(self));
    if (self->part.rank >= 0 && bytes >= 1e7)
        fprintf(stderr,
                "p2popt probe: notice: each neighbour receives %s, which takes %s at 1 Mbit/s. On a slow link, pass "
                "--bytes 10kB --rounds 6 on all nodes\n",
                p2p_quantity_format(P2P_SIZE, bytes).s, p2p_quantity_format(P2P_TIME, 8 * bytes / 1e6).s);
    return run_rounds(self, &config);
}

/* ---- what they say */

/*
 * Median time of rounds first + 1 .. last, without the first of them; of two at a time, since a node that began
 * before its neighbour has its rounds in pairs.
 */
static double
median_round(const stopwatch *w, size_t first, size_t last)
{
    double taken[ROUNDS_MAX];
    size_t n = 0;

    for (size_t k = first + 3; k <= last; k++)
        taken[n++] = (w->seconds[k] - w->seconds[k - 2]) / 2;
    return p2p_median_of(taken, n).median;
}

static link_measurements
measurements_of(const probing *self, const stopwatch *w)
{
    const size_t half = (size_t)self->rounds;
    const double empty = median_round(w, 0, half), full = median_round(w, half, 2 * half);

    return (link_measurements){ empty, (double)w->neighbours * self->bytes / fmax(full - empty, 1e-12),
                                w->neighbours };
}

/* All share the round of the slowest. */
static link_measurements
slowest(const probing *self)
{
    link_measurements worst = { 0, INFINITY, 0 };

    for (size_t i = 0; i < p2p_swarm_size(self->swarm); i++) {
        const link_measurements f = measurements_of(self, &self->watch[i]);

        if (self->watch[i].neighbours == 0)
            continue;
        worst.latency = fmax(worst.latency, f.latency);
        worst.bandwidth = fmin(worst.bandwidth, f.bandwidth);
        worst.neighbours = f.neighbours > worst.neighbours ? f.neighbours : worst.neighbours;
    }
    return worst;
}

static void
print(const probing *self, const link_measurements *f)
{
    const size_t nodes = p2p_swarm_size(self->swarm);
    const p2p_quantity_text latency = p2p_quantity_format(P2P_TIME, f->latency);
    const p2p_quantity_text rate = p2p_quantity_format(P2P_RATE, f->bandwidth);

    if (self->json) {
        json_t *object =
            json_pack("{s:I, s:I, s:o, s:o}", "nodes", (json_int_t)nodes, "neighbours", (json_int_t)f->neighbours,
                      "latency", json_number(f->latency), "bytes_per_second", json_number(f->bandwidth));

        json_print(object, JSON_COMPACT);
        return;
    }
    printf("latency %s, %s to %zu neighbour%s\n", latency.s, rate.s, f->neighbours, f->neighbours == 1 ? "" : "s");
    printf("p2popt tune --nodes %zu --links '%s,%s' ...\n", nodes, rate.s, latency.s);
}

/* ---- arguments */

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "swarm", OPTION_SWARM, "FILE", "the swarm's configuration file" },
    { "rank", OPTION_RANK, "I", "rank of this node; start the others on their machines [from --key]" },
    { "key", OPTION_CERTIFICATE, "FILE", "the node's secret key file [the only one next to the configuration]" },
    { "json", OPTION_JSON, NULL, "print one JSON object" },
    PLUGIN_OPTION,
    OPTION_GROUP("Measurement"),
    { "bytes", OPTION_BYTES, "SIZE", "size of a message, such as 100kB [1MB]" },
    { "rounds", OPTION_ROUNDS, "N", "number of rounds with a payload, and of rounds without one [20]" },
    OPTION_GROUP("All nodes in this process"),
    { "nodes", OPTION_NODES, "N", "number of nodes in this process, without --rank [from the topology]" },
    { "topology", OPTION_TOPOLOGY, "TOPOLOGY", "communication graph, without --swarm [as for run]" },
    { "transport", OPTION_TRANSPORT, "TRANSPORT", "transport without --rank: sim or inproc [inproc]" },
    { NULL, 0, NULL, NULL },
};

static void
take(probing *p, int opt)
{
    const command *self = &probe_command;

    switch (opt) {
    case OPTION_SWARM:
        p->swarm_file = optarg;
        break;
    case OPTION_RANK:
        p->part.rank = command_integer(self, "rank", optarg, 0, NODES_MAX);
        break;
    case OPTION_CERTIFICATE:
        p->part.certificate = optarg;
        break;
    case OPTION_NODES:
        p->nodes = command_integer(self, "nodes", optarg, 2, NODES_MAX);
        break;
    case OPTION_TOPOLOGY:
        p->topology = optarg;
        break;
    case OPTION_TRANSPORT:
        p->part.transport = optarg;
        break;
    case OPTION_BYTES:
        p->bytes = command_quantity(self, "bytes", P2P_SIZE, optarg, 8, 1e9);
        break;
    case OPTION_ROUNDS:
        p->rounds = command_integer(self, "rounds", optarg, 4, ROUNDS_MAX);
        break;
    case OPTION_JSON:
        p->json = true;
        break;
    }
}

static int
run(int argc, char **argv)
{
    probing p = { .part = { .usual = "inproc", .rank = -1 }, .rounds = 20, .bytes = 1e6 };
    int opt;
    p2p_status st;

    while ((opt = command_next_option(&probe_command, argc, argv)) != -1)
        take(&p, opt);
    command_no_operands(&probe_command, argc, argv);
    st = swarm_part_check(&p.part, p.swarm_file);
    if (st == P2P_OK)
        st = measure(&p);
    if (st == P2P_OK) {
        const link_measurements f = slowest(&p);

        print(&p, &f);
    }
    free(p.watch);
    p2p_swarm_destroy(&p.swarm);
    if (st != P2P_OK)
        return command_failure(&probe_command, st);
    return command_flush(&probe_command);
}

const command probe_command = {
    .name = "probe",
    .summary = "Measure latency and bandwidth between the nodes of a swarm",
    .usage = "[OPTION]...",
    .options = options,
    .run = run,
    .examples = { { "Measure the links of node 0, while the other nodes do the same",
                    "p2popt probe --swarm swarm.yaml --key node-0.cert_secret" },
                  { "Try it on a simulated link",
                    "p2popt probe --nodes 2 --transport sim:latency=10ms,bandwidth=8Mbps" } },
};
