/* p2popt-lab plan: predicts the round duration at several bandwidths from a model's per-layer profile. */
#include "common/json_output.h"
#include "common/progress.h"
#include "lab_commands.h"
#include "plan/plan_answer.h"
#include "plan/plan_costs.h"
#include "plan/plan_device.h"
#include "plan/plan_profile.h"
#include "plan/plan_search.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    OPTION_PATTERN = 256,
    OPTION_NODES,
    OPTION_BANDWIDTH,
    OPTION_MODEL,
    OPTION_DEGREE,
    OPTION_TARGET,
    OPTION_THREAD,
    OPTION_FUSE,
    OPTION_FUSE_TIMEOUT,
    OPTION_COSTS,
    OPTION_LATENCY,
    OPTION_DTYPE,
    OPTION_JSON
};
/* Bytes of the full header of a message between nodes. */
enum { NODE_HEADER = 64 };
enum { COMPRESSORS_MAX = 33, BANDWIDTHS_MAX = 32, ROWS_MAX = 2 * COMPRESSORS_MAX + 1 };

static const command_option options[] = {
    OPTION_GROUP(GROUP_COMMON),
    { "model", OPTION_MODEL, "FILE", "layers of your model, or the output of p2popt run --profile" },
    { "nodes", OPTION_NODES, "N", "number of nodes [8, or the number in the model]" },
    { "bandwidth", OPTION_BANDWIDTH, "RATE,...", "bandwidth per node, such as 100mbit,12MB [1gbit]" },
    { "latency", OPTION_LATENCY, "TIME", "one-way latency, such as 50us or 10ms [1ms]" },
    { "json", OPTION_JSON, NULL, "print one JSON object" },
    OPTION_GROUP("Training application"),
    { "pattern", OPTION_PATTERN, "gossip|all-reduce|hub", "communication pattern [gossip]" },
    { "degree", OPTION_DEGREE, "N", "neighbours per node in gossip [2, or the recorded number]" },
    { "dtype", OPTION_DTYPE, "f32|f64", "element type [f32, or the recorded type]" },
    { "fuse", OPTION_FUSE, "SIZE", "gradient bucket size of your application, such as 25MB" },
    { "fuse-timeout", OPTION_FUSE_TIMEOUT, "TIME", "time after which a bucket accepts no more layers [none]" },
    { "second-thread", OPTION_THREAD, NULL, "allow a second thread to encode layers" },
    { "costs", OPTION_COSTS, "FILE", "compressor timings on an accelerator [measured on this machine]" },
    { "target", OPTION_TARGET, "SHARE", "target fraction of the speed without a network [90%]" },
    { NULL, 0, NULL, NULL },
};

static int run(int argc, char **argv);

const command plan_command = {
    .name = "plan",
    .summary = "Predict the time per round of a training application",
    .usage = "--model FILE [OPTION]... [COMPRESSOR]...",
    .options = options,
    .run = run,
    .examples = { { "Choose compressors for the layers in layers.txt",
                    "p2popt-lab plan --model layers.txt --bandwidth 100mbit" },
                  { "Compare two compressors at two bandwidths",
                    "p2popt-lab plan --model layers.txt -b 100mbit,1gbit sign topk:k=1%" } },
    .operands = "COMPRESSOR",
};

/* One bandwidth as it was written. */
typedef struct {
    char text[32];
    double bytes;
} link_speed;

typedef struct {
    const char *model, *costs;
    step_pattern pattern;
    step_network net;
    link_speed speed[BANDWIDTHS_MAX];
    size_t speeds;
    double target, fuse; /* fuse: bytes of a bucket; 0: none */
    double fuse_timeout;
    int type; /* p2p_dtype; -1: not given */
    bool second_thread, json;
    plan_profile profile;
    plan_device device;
    costs_bench bench;
    step_compressor compressor[COMPRESSORS_MAX]; /* the first does not compress */
    size_t compressors;
} planning;

/* ---- arguments */

static void
take_speeds(planning *p, const char *list)
{
    const char *text = list;

    for (p->speeds = 0; p->speeds < BANDWIDTHS_MAX;) {
        link_speed *s = &p->speed[p->speeds++];
        const size_t length = strcspn(text, ",");

        if (length >= sizeof s->text)
            break;
        snprintf(s->text, sizeof s->text, "%.*s", (int)length, text);
        s->bytes = command_quantity(&plan_command, "bandwidth", P2P_RATE, s->text, 0.125, 1.25e14);
        if (text[length] == '\0')
            return;
        text += length + 1;
    }
    exit(command_usage_error(
        &plan_command, "--bandwidth %s: expected rates such as 100mbit or 12MB, at most %d, separated by commas",
        list, BANDWIDTHS_MAX));
}

static double
share(const char *text)
{
    char *end;
    const double value = strtod(text, &end) / (*end == '%' ? 100 : 1);

    if (end == text || end[*end == '%'] != '\0' || !(value > 0 && value < 1))
        exit(command_usage_error(&plan_command, "--target %s: expected a fraction above 0 and below 100%%", text));
    return value;
}

static void
take(planning *p, int opt)
{
    static const step_pattern patterns[] = { STEP_GOSSIP, STEP_ALL_REDUCE, STEP_HUB };

    switch (opt) {
    case OPTION_MODEL:
        p->model = optarg;
        break;
    case OPTION_NODES:
        p->net.nodes = (size_t)command_integer(&plan_command, "nodes", optarg, 1, 1000000);
        break;
    case OPTION_PATTERN:
        p->pattern = patterns[command_choice(&plan_command, opt, optarg)];
        break;
    case OPTION_DEGREE:
        p->net.degree = (size_t)command_integer(&plan_command, "degree", optarg, 1, 1000000);
        break;
    case OPTION_BANDWIDTH:
        take_speeds(p, optarg);
        break;
    case OPTION_LATENCY:
        p->net.latency = command_quantity(&plan_command, "latency", P2P_TIME, optarg, 0, 86400);
        break;
    case OPTION_DTYPE:
        p->type = command_choice(&plan_command, opt, optarg) == 0 ? P2P_F32 : P2P_F64;
        break;
    case OPTION_TARGET:
        p->target = share(optarg);
        break;
    case OPTION_FUSE:
        p->fuse = command_quantity(&plan_command, "fuse", P2P_SIZE, optarg, 1, 1e15);
        break;
    case OPTION_FUSE_TIMEOUT:
        p->fuse_timeout = command_quantity(&plan_command, "fuse-timeout", P2P_TIME, optarg, 0, 86400);
        break;
    case OPTION_COSTS:
        p->costs = optarg;
        break;
    case OPTION_THREAD:
        p->second_thread = true;
        break;
    case OPTION_JSON:
        p->json = true;
        break;
    }
}

/* An option that is not given has the value of the recorded run, or else its default. */
static p2p_status
settle(planning *p)
{
    const plan_profile *run = &p->profile;

    if (p->net.nodes == 0)
        p->net.nodes = run->nodes > 0 ? (size_t)run->nodes : 8;
    if (p->net.degree > 0 && p->pattern != STEP_GOSSIP)
        return p2p_fail(P2P_EINVAL, "--degree %zu: needs --pattern gossip", p->net.degree);
    if (p->net.degree == 0)
        p->net.degree = run->degree > 0 ? (size_t)run->degree : 2;
    if (p->type < 0)
        p->type = run->entry == 8 ? P2P_F64 : P2P_F32;
    p->net.entry = p2p_dtype_size((p2p_dtype)p->type);
    p->net.header = run->job.together ? NODE_HEADER : 0;
    if (p->net.degree >= p->net.nodes && p->net.nodes > 1)
        return p2p_fail(P2P_EINVAL, "--degree %zu: expected fewer than the %zu nodes", p->net.degree, p->net.nodes);
    if (isfinite(p->fuse_timeout) && p->fuse == 0)
        return p2p_fail(P2P_EINVAL, "--fuse-timeout needs --fuse");
    if ((p->second_thread || p->fuse > 0) && run->job.together)
        return p2p_fail(P2P_EINVAL,
                        "--%s: p2popt nodes send all layers as one message: expected the --model of an application "
                        "that sends them separately",
                        p->fuse > 0 ? "fuse" : "second-thread");
    return P2P_OK;
}

/* ---- what is measured here */

/*
 * Messages that are not all-reducible are forwarded around the ring unchanged. A training framework's parameter
 * server sums the messages if the compressor allows it.
 */
static step_pattern
pattern_of(const planning *p, unsigned traits)
{
    if (p->pattern == STEP_HUB && (traits & P2P_COMPRESSOR_REDUCIBLE) && !p->profile.job.together)
        return STEP_ADDING_HUB;
    return p->pattern == STEP_ALL_REDUCE && !(traits & P2P_COMPRESSOR_REDUCIBLE) ? STEP_ALL_GATHER : p->pattern;
}

static double
entries_of(const step_job *job)
{
    double sum = 0;

    for (size_t i = 0; i < job->count; i++)
        sum += job->layers[i].entries;
    return sum;
}

static p2p_status
open_costs(planning *p)
{
    const step_job *job = &p->profile.job;
    const bool parts = job->count > 1 || !job->together;
    const p2p_vector_shape shape = { (size_t)fmin(entries_of(job), parts ? 1e6 : INFINITY), (p2p_dtype)p->type,
                                     p->net.nodes };

    if (p->costs != NULL)
        P2P_TRY(device_read(&p->device, p->costs, p->net.entry));
    return costs_open(&p->bench, &shape, parts, p->costs == NULL);
}

static p2p_status
add_compressor(planning *p, const char *spec)
{
    const step_job *job = &p->profile.job;
    step_compressor *c = &p->compressor[p->compressors];
    unsigned traits;
    size_t worst;

    if (p->compressors == COMPRESSORS_MAX)
        return p2p_fail(P2P_EINVAL, "%s: expected at most %d compressors", spec, COMPRESSORS_MAX - 1);
    P2P_TRY(costs_measure(c, &traits, &p->bench, spec, &worst));
    if (p->costs != NULL)
        P2P_TRY(device_times(&p->device, c));
    c->pattern = pattern_of(p, traits);
    if (job->together && c->pattern == STEP_ALL_GATHER)
        return p2p_fail(P2P_EINVAL,
                        "%s: its messages are not all-reducible: expected a compressor such as powersgd, maxnorm, "
                        "clt or randk:shared=1",
                        spec);
    p->compressors++;
    if (worst > 0)
        fprintf(stderr,
                "p2popt-lab plan: %s: its time is not linear in the size: the largest deviation is at %zu entries\n",
                spec, worst);
    return P2P_OK;
}

/* What the nodes of a run did to their vectors, and do under any compressor. */
static void
add_vector_work(plan_profile *run, const step_compressor *plain, const step_network *net)
{
    run->job.update += fmax(0, run->encode + run->decode - step_coding(plain, entries_of(&run->job), net));
}

static p2p_status
measure(planning *p, char *const *specs)
{
    static char *const usual[] = { "sign",       "qinf:bits=2", "qinf:bits=4", "topk:k=1%",
                                   "topk:k=10%", "fp:type=f16", NULL };
    static char *const adding[] = { "powersgd", "maxnorm", "clt:k=1%", "randk:k=1%,shared=1", NULL };

    P2P_TRY(profile_read(&p->profile, p->model));
    P2P_TRY(settle(p));
    P2P_TRY(open_costs(p));
    P2P_TRY(add_compressor(p, "identity"));
    add_vector_work(&p->profile, p->compressor, &p->net);
    if (*specs == NULL && p->costs != NULL)
        specs = p->device.specs;
    else if (*specs == NULL)
        specs = p->profile.job.together && p->pattern == STEP_ALL_REDUCE ? adding : usual;
    for (; *specs != NULL; specs++)
        if (strcmp(*specs, p->compressor->name) != 0)
            P2P_TRY(add_compressor(p, *specs));
    return P2P_OK;
}

/* ---- plans */

/* Whether layers can have compressors of their own: an all-reduce of p2popt's nodes has one for all. */
static bool
mixes(const planning *p)
{
    return !p->profile.job.together || (p->profile.job.count > 1 && p->pattern != STEP_ALL_REDUCE);
}

/*
 * All that is worth a row: what travels together in one part; other models as they are and in groups; the best
 * mixture.
 */
static size_t
make_plans(const planning *p, plan_row *rows, step_group *groups)
{
    const step_job *job = &p->profile.job;
    size_t n = 0;

    for (size_t i = 0; i < p->compressors; i++) {
        const step_compressor *c = &p->compressor[i];

        if (!job->together) {
            rows[n] =
                (plan_row){ c->name, p->fuse > 0 ? "buckets" : "layers", { .groups = groups + n * job->count } };
            plan_by_buckets(&rows[n++].plan, job, c, p->fuse / (double)p->net.entry, p->fuse_timeout, &p->net);
        }
        rows[n] = (plan_row){ c->name, "groups", { .groups = groups + n * job->count } };
        plan_by_groups(&rows[n++].plan, job, c, &p->net);
    }
    if (mixes(p)) {
        rows[n] = (plan_row){ "best mixture", "layers", { .groups = groups + n * job->count } };
        plan_by_choice(&rows[n].plan, job, p->compressor, p->compressors, p->second_thread, &p->net);
        n++;
    }
    return n;
}

/* ---- answers */

static p2p_status
answer(planning *p)
{
    static plan_row rows[ROWS_MAX];
    step_group *groups = calloc(ROWS_MAX * p->profile.job.count, sizeof *groups);
    json_t *speeds = json_array();

    if (groups == NULL) {
        json_decref(speeds);
        return p2p_fail(P2P_ENOMEM, "no memory for plans of %zu layers", p->profile.job.count);
    }
    if (p->net.nodes == 1 && !p->json)
        printf("a single node sends nothing: %s per round\n",
               p2p_quantity_format(P2P_TIME, step_alone(&p->profile.job)).s);
    for (size_t i = 0; i < p->speeds && p->net.nodes > 1; i++) {
        plan_answer a = { .profile = &p->profile, .net = &p->net, .speed = p->speed[i].text, .target = p->target };
        const double begun = command_cpu_clock();

        p->net.bandwidth = p->speed[i].bytes;
        a.rows = rows;
        a.count = make_plans(p, rows, groups);
        a.search_seconds = command_cpu_clock() - begun;
        a.mixture = mixes(p) ? &rows[a.count - 1] : NULL;
        a.needed = plan_ratio_needed(&rows[0].plan, &p->profile.job, p->compressor, p->target, &p->net);
        if (p->json)
            json_array_append_new(speeds, plan_answer_json(&a));
        else {
            if (i > 0)
                putchar('\n');
            plan_answer_print(&a);
        }
    }
    if (p->json) {
        json_t *object =
            json_pack("{s:I, s:b, s:o, s:o, s:o, s:O}", "nodes", (json_int_t)p->net.nodes, "together",
                      p->profile.job.together, "latency", json_number(p->net.latency), "seconds_alone",
                      json_number(step_alone(&p->profile.job)), "target", json_number(p->target), "links", speeds);

        json_print(object, JSON_INDENT(2));
    }
    json_decref(speeds);
    free(groups);
    return P2P_OK;
}

static int
run(int argc, char **argv)
{
    static planning p = { .pattern = STEP_GOSSIP,
                          .net = { .latency = 1e-3, .additions = 2e9 },
                          .target = 0.9,
                          .fuse_timeout = INFINITY,
                          .type = -1 };
    p2p_status st;
    int opt;

    take_speeds(&p, "1gbit");
    while ((opt = command_next_option(&plan_command, argc, argv)) != -1)
        take(&p, opt);
    if (p.model == NULL)
        return command_usage_error(&plan_command, "--model is missing");
    progress_begin("plan");
    st = measure(&p, argv + optind);
    progress_end();
    if (st == P2P_OK)
        st = answer(&p);
    costs_close(&p.bench);
    device_clear(&p.device);
    profile_clear(&p.profile);
    if (st != P2P_OK)
        return command_failure(&plan_command, st);
    return command_flush(&plan_command);
}
