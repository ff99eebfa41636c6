/*
 * Methods of whole systems, over a star: scafflix and a2sgd on the theory's quadratics, to a last state; clan,
 * acpsgd and laser on gradients that are given, and do not depend on the model.
 */
#include "golden.h"
#include "lockstep.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdio.h>
#include <string.h>

typedef struct {
    const json_t *file;
    size_t n, d;
    char method[4096], channel[64];
    p2p_problem **problems;
    double *start;
    p2p_topology *star;
    lockstep swarm;
} system_case;

/* ---- given gradients */

typedef struct {
    size_t node, n;
    uint64_t seed;   /* of gradients that are drawn in each round */
    const json_t *G; /* or the constant gradients of all nodes */
} given;

static uint32_t now;

static p2p_status
given_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const given *of = user;
    double *all = golden_vector(of->n * x.dim);
    p2p_random r = p2p_random_open(of->seed, now, 0, 0);

    (void)idx;
    (void)count;
    if (of->G != NULL)
        golden_numbers(of->G, of->n * x.dim, all);
    else
        p2p_random_normal(&r, of->n * x.dim, all);
    memcpy(g.data, all + of->node * x.dim, x.dim * sizeof *all);
    return P2P_OK;
}

static p2p_status
allocate(system_case *c)
{
    c->problems = golden_array(c->n, sizeof *c->problems);
    c->start = golden_vector(c->n * c->d);
    return c->n > 0 ? P2P_OK : p2p_fail(P2P_EINVAL, "0 nodes: expected at least 1");
}

static p2p_status
open_given(system_case *c, const p2p_layer *layers, size_t count, given of)
{
    given *users = golden_array(c->n, sizeof *users);
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = layers, .layer_count = count, .gradient = given_gradient
    };
    p2p_status st = allocate(c);

    for (size_t i = 0; i < c->n && st == P2P_OK; i++) {
        users[i] = of;
        users[i].node = i;
        users[i].n = c->n;
        st = p2p_problem_new_custom(&c->problems[i], &table, &users[i], P2P_F64);
    }
    return st;
}

static p2p_status
open_matrices(system_case *c)
{
    const json_t *G = json_object_get(c->file, "G"), *first = json_array_get(G, 0);
    const p2p_layer layer = { .name = "W",
                              .rows = json_array_size(first),
                              .cols = json_array_size(json_array_get(first, 0)),
                              .offset = 0,
                              .flags = 0 };

    c->n = json_array_size(G);
    c->d = layer.rows * layer.cols;
    return open_given(c, &layer, 1, (given){ .G = G });
}

static p2p_status
open_blocks(system_case *c)
{
    const char *gradients = json_string_value(json_object_get(c->file, "gradients"));
    const json_t *blocks = json_object_get(c->file, "blocks");
    size_t numbers;
    const double *ends = golden_all_numbers(blocks, &numbers);
    const size_t count = numbers / 2;
    p2p_layer *layers = golden_array(count, sizeof *layers);
    unsigned long long seed;

    if (gradients == NULL || sscanf(gradients, "normal(%llu,", &seed) != 1)
        return p2p_fail(P2P_EPARSE, "expected gradients normal(SEED, ...)");
    for (size_t i = 0; i < count; i++)
        layers[i] = (p2p_layer){ .name = "block",
                                 .rows = (size_t)(ends[2 * i + 1] - ends[2 * i]),
                                 .cols = 1,
                                 .offset = (size_t)ends[2 * i],
                                 .flags = 0 };
    c->n = (size_t)json_integer_value(json_object_get(c->file, "n"));
    c->d = (size_t)json_integer_value(json_object_get(c->file, "d"));
    return open_given(c, layers, count, (given){ .seed = seed });
}

static p2p_status
open_quadratics(system_case *c)
{
    const json_t *q = json_object_get(c->file, "quadratic");
    char spec[64];
    p2p_status st;

    c->n = (size_t)json_integer_value(json_object_get(q, "n"));
    c->d = (size_t)json_integer_value(json_object_get(q, "d"));
    st = allocate(c);
    snprintf(spec, sizeof spec, "quadratic:dim=%zu", c->d);
    for (size_t i = 0; i < c->n && st == P2P_OK; i++)
        st = p2p_problem_new_builtin(&c->problems[i], spec, NULL, P2P_F64, i, c->n,
                                     (uint64_t)json_integer_value(json_object_get(q, "seed")));
    return st;
}

/* ---- rounds */

static p2p_status
start(system_case *c, uint64_t seed)
{
    p2p_status st = p2p_topology_new(&c->star, "star", NULL, c->n, 0);

    if (st != P2P_OK)
        return st;
    return lockstep_new(&c->swarm,
                        &(p2pi_engine_config){ .seed = seed,
                                               .topology = c->star,
                                               .method = c->method,
                                               .channel = c->channel[0] != '\0' ? c->channel : NULL },
                        c->problems, c->start);
}

static p2p_status
go_on(system_case *c)
{
    const p2p_status st = lockstep_round(&c->swarm, now);

    now++;
    return st;
}

static double
last_error(const system_case *c, const char *key)
{
    double *expected = golden_vector(c->n * c->d), worst = 0;

    golden_numbers(json_object_get(c->file, key), c->n * c->d, expected);
    for (size_t i = 0; i < c->n; i++)
        worst = fmax(worst, golden_error(c->d, p2pi_engine_iterate(c->swarm.engines[i]).data, expected + i * c->d));
    return worst;
}

/* ---- cases */

static p2p_status
run_scafflix(system_case *c, double *worst)
{
    const json_t *alpha = json_object_get(c->file, "alpha"), *value;
    p2p_status st = open_quadratics(c);
    size_t i, used;

    used =
        (size_t)snprintf(c->method, sizeof c->method,
                         "scafflix:local-tol=1e-13,p=%.17g,alpha=", json_number_value(json_object_get(c->file, "p")));
    json_array_foreach(alpha, i, value) used += (size_t)snprintf(c->method + used, sizeof c->method - used, "%s%.17g",
                                                                 i > 0 ? "/" : "", json_number_value(value));
    if (st == P2P_OK)
        st = start(c, (uint64_t)json_integer_value(json_object_get(c->file, "seed")));
    while (st == P2P_OK && now < json_array_size(json_object_get(c->file, "coins")))
        st = go_on(c);
    if (st == P2P_OK)
        *worst = last_error(c, "X");
    return st;
}

static p2p_status
run_a2sgd(system_case *c, double *worst)
{
    p2p_status st = open_quadratics(c);

    snprintf(c->method, sizeof c->method, "a2sgd:step=%.17g,sync=%d",
             json_number_value(json_object_get(c->file, "lr")),
             (int)json_integer_value(json_object_get(c->file, "sync")));
    if (st == P2P_OK)
        st = start(c, 1);
    while (st == P2P_OK && now < json_integer_value(json_object_get(c->file, "rounds")))
        st = go_on(c);
    if (st == P2P_OK)
        *worst = last_error(c, "X");
    return st;
}

static p2p_status
run_clan(system_case *c, double *worst)
{
    const json_t *x = json_object_get(c->file, "x");
    double *expected;
    p2p_status st;

    if ((st = open_blocks(c)) != P2P_OK)
        return st;
    expected = golden_vector(c->d);
    snprintf(c->method, sizeof c->method, "clan:step=%.17g", json_number_value(json_object_get(c->file, "lr")));
    for (size_t i = 0; i < c->n; i++)
        golden_numbers(json_array_get(x, 0), c->d, c->start + i * c->d);
    st = start(c, 0);
    while (st == P2P_OK && now + 1 < json_array_size(x)) {
        if ((st = go_on(c)) != P2P_OK)
            return st;
        golden_numbers(json_array_get(x, now), c->d, expected);
        *worst = fmax(*worst, golden_error(c->d, p2pi_engine_iterate(c->swarm.engines[0]).data, expected));
    }
    return st;
}

/* With steps of 1, what is agreed on is how x moves. */
static p2p_status
follow_outputs(system_case *c, double *worst)
{
    const json_t *outputs = json_object_get(c->file, "outputs");
    double *expected = golden_vector(c->d), *before = golden_vector(c->d);
    p2p_status st = P2P_OK;

    while (st == P2P_OK && now < json_array_size(outputs)) {
        const double *x;

        golden_numbers(json_array_get(outputs, now), c->d, expected);
        if ((st = go_on(c)) != P2P_OK)
            return st;
        x = p2pi_engine_iterate(c->swarm.engines[0]).data;
        for (size_t k = 0; k < c->d; k++)
            before[k] -= x[k];
        *worst = fmax(*worst, golden_error(c->d, before, expected));
        memcpy(before, x, c->d * sizeof *x);
    }
    return st;
}

static p2p_status
run_acpsgd(system_case *c, double *worst)
{
    p2p_status st;

    snprintf(c->method, sizeof c->method, "acpsgd:step=1,optimiser=sgd,up=(acpsgd:rank=%d,memory=own)",
             (int)json_integer_value(json_object_get(c->file, "rank")));
    if ((st = open_matrices(c)) == P2P_OK)
        st = start(c, (uint64_t)json_integer_value(json_object_get(c->file, "seed")));
    return st == P2P_OK ? follow_outputs(c, worst) : st;
}

static p2p_status
run_laser(system_case *c, double *worst)
{
    p2p_status st;

    snprintf(c->method, sizeof c->method, "laser:step=1,optimiser=sgd,rank=%d",
             (int)json_integer_value(json_object_get(c->file, "rank")));
    snprintf(c->channel, sizeof c->channel, "awgn:power=%.17g,seed=%d",
             json_number_value(json_object_get(c->file, "power")),
             (int)json_integer_value(json_object_get(c->file, "seed")));
    if ((st = open_matrices(c)) == P2P_OK)
        st = start(c, (uint64_t)json_integer_value(json_object_get(c->file, "init_seed")));
    return st == P2P_OK ? follow_outputs(c, worst) : st;
}

static const struct {
    const char *key; /* that no other case has */
    p2p_status (*run)(system_case *c, double *worst);
} systems[] = {
    { "coins", run_scafflix }, { "sync", run_a2sgd },  { "compress", run_clan },
    { "Q", run_acpsgd },       { "power", run_laser },
};
enum { SYSTEMS = sizeof systems / sizeof *systems };

static size_t
which(const json_t *file)
{
    size_t i = 0;

    while (i < SYSTEMS && json_object_get(file, systems[i].key) == NULL)
        i++;
    return i;
}

static int
accepts(const char *path, const json_t *file)
{
    return strstr(path, "systems/") != NULL && which(file) < SYSTEMS;
}

static void
run(const char *path, const json_t *file)
{
    system_case c = { .file = file };
    double worst = 0;
    char name[256];

    now = 0;
    golden_name(name, sizeof name, path, -1);
    if (systems[which(file)].run(&c, &worst) != P2P_OK)
        golden_report(GOLDEN_FAIL, name, worst, "%s", p2p_last_error());
    else
        golden_report(worst <= 1e-9 ? GOLDEN_PASS : GOLDEN_FAIL, name, worst, NULL);
    lockstep_clear(&c.swarm);
    p2p_topology_destroy(&c.star);
    for (size_t i = 0; i < c.n && c.problems != NULL; i++)
        p2p_problem_destroy(&c.problems[i]);
}

const golden_kind golden_systems = { "systems", accepts, run };
