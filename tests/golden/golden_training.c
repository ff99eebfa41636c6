/* Training methods on a star: the model after every round and the bits both ways; the same bytes at every node. */
#include "golden.h"
#include "lockstep.h"

#include "core/base/option_value.h"
#include "core/base/spec.h"
#include "core/base/text.h"
#include "core/method/method_family.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    OWN_DOWN = 1, /* what is agreed on goes down as it is */
    OWN_BITS = 2, /* our compressors count theirs otherwise */
    SUMS = 4,     /* node 0 sends itself nothing */
    MEAN = 8      /* nodes differ, and the model is their mean */
};

enum { SPEC_MAX = 512 };

typedef struct {
    const char *golden, *method; /* in the spec, key=$ stands for the value that the case gives */
    const char *topology;
    int flags;
} translation;

static const translation translations[] = {
    { "ef-sgd", "sgd:up=topk:k=$", "star", 0 },
    { "comp-ams", "comp-ams:up=topk:k=$", "star", 0 },
    { "comp-ams-sign", "comp-ams", "star", 0 },
    { "clan-topk", "clan:up=topk:k=$", "star", 0 },
    { "gmc", "gmc:up=topk:k=$", "star", 0 },
    { "gmc+", "gmc+:up=(randk:k=$,shared=1,scale=0,draw=whole)", "star", 0 },
    { "def", "def:up=(randk:k=$,shared=1,scale=0,draw=whole)", "star", 0 },
    { "dgc", "dgc:k=$", "star", OWN_DOWN },
    { "adacomp", "adacomp:up=adacomp:bin=$", "star", OWN_BITS },
    { "3lc", "3lc", "star", OWN_BITS },
    { "powersgd", "powersgd:up=powersgd:rank=$", "star", SUMS },
    { "powersgd+", "powersgd+:up=(powersgd+:rank=$,tau=$)", "star", SUMS },
    { "acpsgd", "acpsgd:up=(acpsgd:rank=$,memory=own)", "star", SUMS },
    { "greedylore", "greedylore:up=(greedylore:rank=$,tau=$,start=0,carry=flush,memory=own)", "star", SUMS },
    { "greedylore-adam", "greedylore-adam:up=(greedylore:rank=$,tau=$,start=0,carry=flush,memory=own)", "star",
      SUMS },
    { "scalecom", "scalecom:up=(clt:k=$,beta=0.1)", "star", OWN_BITS },
    { "qsparse-local", "qsparse-local:up=topk:k=$", "star", 0 },
    { "choco-opt", "choco-opt:gossip=0.5", "ring", MEAN | OWN_BITS },
    { "choco-adam", "choco-opt:gossip=0.5,optimiser=adam", "ring", MEAN | OWN_BITS },
    { "a2sgd", "a2sgd", "star", MEAN | SUMS },
    { "a2sgd-adam", "a2sgd:optimiser=adam", "star", MEAN | SUMS },
    { "variance", "variance", "star", OWN_BITS },
    { "def-a", "def-a:up=(randk:k=$,shared=1,scale=0,draw=whole)", "star", MEAN },
    { "sketched-ams", "sketched-ams:hashes=fixed,rows=3,k=$", "star", SUMS | OWN_BITS },
    { "sketched-ams-pa", "sketched-ams:hashes=fixed,rows=3,k=$,averaging=parameter", "star", SUMS | OWN_BITS },
    { "terngrad", "terngrad:up=(terngrad:clip=2.5,mirror=1)", "star", OWN_BITS },
    { "scaffnew", "scaffnew", "star", MEAN },
    { "rosdhb", "rosdhb:k=$", "star", 0 },
    { "qallreduce", "qallreduce", "star", OWN_BITS },
    { "qallreduce-ms", "qallreduce-ms", "star", OWN_BITS },
};

typedef struct {
    const json_t *file;
    translation as;
    size_t n, d;
    char method[SPEC_MAX], sparsifier[SPEC_MAX]; /* sparsifier: of the gossip methods */
    p2p_data *whole, **shards;
    p2p_problem **problems;
    double *start;
} training_case;

static int
training_accepts(const char *path, const json_t *file)
{
    (void)path;
    return json_is_string(json_object_get(file, "method")) && json_is_object(json_object_get(file, "parts")) &&
           json_is_array(json_object_get(file, "model"));
}

/* ---- the case as one of our methods */

static translation
translate(const char *golden)
{
    for (size_t i = 0; i < sizeof translations / sizeof *translations; i++)
        if (strcmp(golden, translations[i].golden) == 0)
            return translations[i];
    return (translation){ .golden = golden, .method = golden, .topology = "star", .flags = 0 };
}

static void
add_number(training_case *c, const char *key, double value)
{
    p2pi_text_append(c->method, sizeof c->method, "%c%s=%.17g", strchr(c->method, ':') ? ',' : ':', key, value);
}

/* The case has k at its top level, as a count or a fraction. The other keys are among its options. */
static void
append_value(const training_case *c, const char *key, char out[SPEC_MAX])
{
    const json_t *value;
    char name[16];

    snprintf(name, sizeof name, "%.*s", (int)strcspn(key, "="), key);
    if ((value = json_object_get(json_object_get(c->file, "options"), name)) == NULL)
        value = json_object_get(c->file, name);
    if (json_is_real(value))
        p2pi_text_append(out, SPEC_MAX, "%.12g%%", 100 * json_real_value(value));
    else
        p2pi_text_append(out, SPEC_MAX, "%lld", (long long)json_integer_value(value));
}

static void
expand(const training_case *c, const char *spec, char out[SPEC_MAX])
{
    out[0] = '\0';
    for (const char *at = spec, *key = at; *at != '\0'; at++) {
        if (*at == ':' || *at == ',')
            key = at + 1;
        if (*at == '$')
            append_value(c, key, out);
        else
            p2pi_text_append(out, SPEC_MAX, "%c", *at);
    }
}

/* The method's options that the case gives, and its step. P2P_EPARSE: there is no such method. */
static p2p_status
method_spec(training_case *c)
{
    const json_t *options = json_object_get(c->file, "options"), *value;
    const char *key;
    p2pi_span name, rest;
    p2p_status st;
    size_t index;

    expand(c, c->as.method, c->method);
    expand(c, "topk:k=$", c->sparsifier);
    p2pi_spec_split(p2pi_span_of(c->as.method), &name, &rest);
    if ((st = p2pi_spec_find("method", name, p2pi_method_entry, &index)) != P2P_OK)
        return st;
    add_number(c, "step", json_number_value(json_object_get(c->file, "lr")));
    json_object_foreach((json_t *)options, key,
                        value) if (p2pi_option_find(p2pi_method_entry(index)->options, p2pi_span_of(key)) != NULL)
        add_number(c, key, json_is_true(value) ? 1 : json_number_value(value));
    return P2P_OK;
}

/* ---- the swarm */

static p2p_status
open_problems(training_case *c)
{
    const json_t *data = json_object_get(c->file, "data"), *classes = json_object_get(data, "K");
    const json_t *answers = json_object_get(data, classes ? "c" : "b");
    size_t rows, entries;
    const double *labels = golden_all_numbers(answers, &rows);
    const double *a = golden_all_numbers(json_object_get(data, "A"), &entries);
    char spec[96] = "";
    p2p_status st;

    p2pi_text_append(spec, sizeof spec, "%s:lambda=%.17g", classes ? "softmax" : "logistic",
                     json_number_value(json_object_get(data, "lam")));
    if (classes != NULL)
        p2pi_text_append(spec, sizeof spec, ",classes=%.17g", json_number_value(classes));
    if ((st = p2p_data_from_dense(&c->whole, rows, entries / rows, a, labels)) == P2P_OK)
        st = p2p_data_split(c->whole, NULL, c->n, c->shards);
    for (size_t i = 0; i < c->n && st == P2P_OK; i++) {
        st = p2p_problem_new_builtin(&c->problems[i], spec, c->shards[i], P2P_F64, i, c->n, 1);
        golden_numbers(json_object_get(c->file, "x0"), c->d, c->start + i * c->d);
    }
    return st;
}

static double
number_at(const json_t *table, size_t row, size_t column)
{
    return json_number_value(json_array_get(json_array_get(table, row), column));
}

/* Sets x to the method's result: the mean of the iterates if the case has the flag MEAN, else that of node 0. */
static void
reported(const training_case *c, const lockstep *swarm, double *x)
{
    const size_t count = c->as.flags & MEAN ? c->n : 1;

    memset(x, 0, c->d * sizeof *x);
    for (size_t i = 0; i < count; i++)
        for (size_t k = 0; k < c->d; k++)
            x[k] += p2p_vec_get(p2pi_engine_iterate(swarm->engines[i]), k) / (double)count;
}

static p2p_status
compare(const training_case *c, const lockstep *swarm, size_t round, double *worst)
{
    const json_t *bits = json_object_get(c->file, "bits");
    const double senders = (double)c->n - ((c->as.flags & SUMS) != 0);
    const double up = senders * number_at(bits, round, 0), down = number_at(bits, round, 1);
    double *expected = golden_vector(c->d), *x = golden_vector(c->d);

    golden_numbers(json_array_get(json_object_get(c->file, "model"), round), c->d, expected);
    reported(c, swarm, x);
    *worst = fmax(*worst, golden_error(c->d, x, expected));
    for (size_t i = 1; i < c->n && !(c->as.flags & MEAN); i++)
        if (memcmp(x, p2pi_engine_iterate(swarm->engines[i]).data, c->d * sizeof *x) != 0)
            return p2p_fail(P2P_EINVAL, "nodes 0 and %zu differ after round %zu", i, round);
    if (c->as.flags & OWN_BITS)
        return P2P_OK;
    if (fabs(swarm->bits_up - up) > 1e-6 || (!(c->as.flags & OWN_DOWN) && swarm->bits_down != down))
        return p2p_fail(P2P_EINVAL, "%.0f bits up, %.0f down after round %zu: expected %.0f, %.0f", swarm->bits_up,
                        swarm->bits_down, round, up, down);
    return P2P_OK;
}

static p2p_status
run(training_case *c, const char *topology, double *worst)
{
    const size_t rounds = json_array_size(json_object_get(c->file, "model"));
    const json_t *batch = json_object_get(json_object_get(c->file, "options"), "batch");
    p2pi_engine_config config = { .seed = (uint64_t)json_integer_value(json_object_get(c->file, "seed")),
                                  .method = c->method,
                                  .compressor = strncmp(c->method, "choco", 5) == 0 ? c->sparsifier : NULL,
                                  .batch = { (size_t)json_integer_value(batch), 1 } };
    p2p_topology *graph = NULL;
    lockstep swarm = { 0 };
    p2p_status st = p2p_topology_new(&graph, topology, NULL, c->n, 0);

    config.topology = graph;
    if (st == P2P_OK)
        st = lockstep_new(&swarm, &config, c->problems, c->start);
    for (size_t t = 0; t < rounds && st == P2P_OK; t++)
        if ((st = lockstep_round(&swarm, (uint32_t)t)) == P2P_OK)
            st = compare(c, &swarm, t, worst);
    lockstep_clear(&swarm);
    p2p_topology_destroy(&graph);
    return st;
}

static void
training_run(const char *path, const json_t *file)
{
    static training_case c;
    double worst = 0;
    char name[256];

    memset(&c, 0, sizeof c);
    c.file = file;
    c.n = (size_t)json_integer_value(json_object_get(file, "n"));
    c.d = (size_t)json_integer_value(json_object_get(file, "d"));
    c.as = translate(json_string_value(json_object_get(file, "method")));
    golden_name(name, sizeof name, path, -1);
    c.start = golden_vector(c.n * c.d);
    c.shards = golden_array(c.n, sizeof *c.shards);
    c.problems = golden_array(c.n, sizeof *c.problems);
    if (method_spec(&c) != P2P_OK) {
        golden_report(GOLDEN_SKIP, name, NAN, "%s", c.as.method);
        return;
    }
    if (open_problems(&c) != P2P_OK || run(&c, c.as.topology, &worst) != P2P_OK)
        golden_report(GOLDEN_FAIL, name, worst, "%s", p2p_last_error());
    else
        golden_report(worst <= 1e-9 ? GOLDEN_PASS : GOLDEN_FAIL, name, worst, NULL);
    for (size_t i = 0; i < c.n; i++) {
        p2p_problem_destroy(&c.problems[i]);
        p2p_data_destroy(&c.shards[i]);
    }
    p2p_data_destroy(&c.whole);
}

const golden_kind golden_training = { "training", training_accepts, training_run };
