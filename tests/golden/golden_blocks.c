/*
 * Optimisers, schedules and minibatches. One node runs each optimiser on a given sequence of gradients. The file does not
 * have the options of these parts: they follow from their names.
 */
#include "golden.h"
#include "lockstep.h"

#include "core/engine/step_schedule.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

typedef struct {
    const double *gradient;
    size_t next; /* one is asked for before round 0 */
} sequence;

static const struct {
    const char *golden, *method;
} optimisers[] = {
    { "sgd", "sgd" },
    { "sgd-wd", "sgd:wd=0.1" },
    { "heavy-ball", "heavy-ball" },
    { "heavy-ball-damp", "heavy-ball:damp=0.9" },
    { "nesterov", "nesterov:wd=0.05,decoupled=yes" },
    { "adam", "adam" },
    { "adam-l2", "adam:wd=0.1" },
    { "adamw", "adamw:wd=0.1" },
    { "amsgrad", "amsgrad" },
    { "amsgrad-bias", "compose:optimiser=adam-amsgrad" },
    { "lamb", "lamb" },
    { "lans", "lans" },
    { "lans-bounded", "lans:ratio-least=0.5,ratio-most=1" },
};

static int
blocks_accepts(const char *path, const json_t *file)
{
    (void)path;
    return json_is_object(json_object_get(file, "optimisers")) && json_is_object(json_object_get(file, "schedules"));
}

static p2p_status
next_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    sequence *s = user;

    (void)x;
    (void)idx;
    (void)count;
    p2p_vec_copy(g, (p2p_view){ s->gradient + (s->next > 0 ? s->next - 1 : 0) * g.dim, g.dim, P2P_F64 });
    s->next++;
    return P2P_OK;
}

/* A layer is [name, [rows]] or [name, [rows, columns]]. */
static p2p_problem_definition
table_of(const json_t *file)
{
    const json_t *list = json_object_get(file, "layers");
    p2p_layer *layers = golden_array(json_array_size(list), sizeof *layers);

    for (size_t i = 0, offset = 0; i < json_array_size(list); i++) {
        const json_t *layer = json_array_get(list, i);
        double shape[2] = { 1, 1 };

        golden_numbers(json_array_get(layer, 1), 2, shape);
        layers[i] = (p2p_layer){ .name = json_string_value(json_array_get(layer, 0)),
                                 .rows = (size_t)shape[0],
                                 .cols = (size_t)shape[1],
                                 .offset = offset,
                                 .flags = 0 };
        offset += layers[i].rows * layers[i].cols;
    }
    return (p2p_problem_definition){ .size = sizeof(p2p_problem_definition),
                                     .layers = layers,
                                     .layer_count = json_array_size(list),
                                     .gradient = next_gradient };
}

static p2p_status
follow(const json_t *file, const char *method, const json_t *gradients, const json_t *expected, double *worst)
{
    const p2p_problem_definition table = table_of(file);
    size_t dim, count;
    sequence s = { golden_all_numbers(gradients, &count), 0 };
    double *start = golden_all_numbers(json_object_get(file, "x0"), &dim), *x = golden_vector(dim);
    char spec[96];
    p2p_problem *problem = NULL;
    p2p_topology *graph = NULL;
    lockstep swarm = { 0 };
    p2pi_engine_config config = { .seed = 1, .method = spec };
    p2p_status st;

    snprintf(spec, sizeof spec, "%s%cstep=%.17g", method, strchr(method, ':') ? ',' : ':',
             json_number_value(json_object_get(file, "lr")));
    if ((st = p2p_problem_new_custom(&problem, &table, &s, P2P_F64)) == P2P_OK)
        st = p2p_topology_new(&graph, "complete", NULL, 1, 0);
    config.topology = graph;
    if (st == P2P_OK)
        st = lockstep_new(&swarm, &config, &problem, start);
    s.next = 1;
    for (uint32_t t = 0; t < json_array_size(expected) && st == P2P_OK; t++)
        if ((st = lockstep_round(&swarm, t)) == P2P_OK) {
            golden_numbers(json_array_get(expected, t), dim, x);
            *worst = fmax(*worst, golden_error(dim, p2pi_engine_iterate(swarm.engines[0]).data, x));
        }
    lockstep_clear(&swarm);
    p2p_topology_destroy(&graph);
    p2p_problem_destroy(&problem);
    return st;
}

static const char *
method_of(const char *golden)
{
    for (size_t i = 0; i < sizeof optimisers / sizeof *optimisers; i++)
        if (strcmp(optimisers[i].golden, golden) == 0)
            return optimisers[i].method;
    return "unknown";
}

static void
run_optimisers(const json_t *file)
{
    const char *key;
    json_t *expected;

    json_object_foreach(json_object_get(file, "optimisers"), key, expected)
    {
        double worst = 0;
        char name[96];

        snprintf(name, sizeof name, "blocks %s", key);
        if (follow(file, method_of(key), json_object_get(file, "grads"), expected, &worst) != P2P_OK)
            golden_report(GOLDEN_FAIL, name, worst, "%s", p2p_last_error());
        else
            golden_report(worst <= 1e-9 ? GOLDEN_PASS : GOLDEN_FAIL, name, worst, NULL);
    }
}

static void
run_schedules(const json_t *file)
{
    static const char *const kinds[] = { "const", "step", "cosine", "inv", "sqrt", "poly" };
    char name[96];

    for (size_t k = 0; k <= sizeof kinds / sizeof *kinds; k++) {
        const int warm = k == sizeof kinds / sizeof *kinds;
        const p2p_step_schedule s = { .kind = warm ? 2 : (int64_t)k,
                                      .warmup = warm ? 5 : 0,
                                      .every = 5,
                                      .total = 20,
                                      .factor = 0.1,
                                      .least = warm ? 0 : 0.01,
                                      .slope = 0.1,
                                      .power = 2 };
        const char *kind = warm ? "cosine-warm5" : kinds[k];
        size_t times;
        const double *expected =
            golden_all_numbers(json_object_get(json_object_get(file, "schedules"), kind), &times);
        double *found = golden_vector(times);

        for (uint32_t t = 0; t < times; t++)
            found[t] = p2pi_schedule_at(&s, 0.2, t);
        snprintf(name, sizeof name, "blocks schedule %s", kind);
        golden_report(times > 0 && golden_error(times, found, expected) <= 1e-9 ? GOLDEN_PASS : GOLDEN_FAIL, name,
                      golden_error(times, found, expected), NULL);
    }
}

/* One step along a gradient that is cut to its norm. */
static void
run_clip(const json_t *file, const json_t *clip)
{
    json_t *x = json_array(), *expected = json_pack("[o]", x);
    size_t dim;
    double *start = golden_all_numbers(json_object_get(file, "x0"), &dim), *cut = golden_vector(dim), worst = 0;
    char method[64];

    golden_numbers(json_object_get(clip, "out"), dim, cut);
    for (size_t i = 0; i < dim; i++)
        json_array_append_new(x, json_real(start[i] - json_number_value(json_object_get(file, "lr")) * cut[i]));
    snprintf(method, sizeof method, "sgd:clip=%.17g", json_number_value(json_object_get(clip, "c")));
    if (follow(file, method, json_object_get(clip, "g"), expected, &worst) != P2P_OK)
        golden_report(GOLDEN_FAIL, "blocks clip", worst, "%s", p2p_last_error());
    else
        golden_report(worst <= 1e-9 ? GOLDEN_PASS : GOLDEN_FAIL, "blocks clip", worst, NULL);
    json_decref(expected);
}

/* The format has no fields for the node and its number of samples. */
static void
run_batches(const json_t *file, const char *kind, int shuffle)
{
    enum { NODE = 3, SAMPLES = 13 };
    const p2p_layer layer = { .name = "x", .rows = 1, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .samples = SAMPLES, .gradient = next_gradient
    };
    const json_t *expected = json_object_get(json_object_get(file, "batches"), kind);
    const p2p_batch batch = { json_array_size(json_array_get(expected, 0)), shuffle };
    p2p_problem *problem = NULL;
    p2p_status st = p2p_problem_new_custom(&problem, &table, NULL, P2P_F64);
    int same = json_array_size(expected) > 0;
    char name[64];

    for (uint32_t t = 0; t < json_array_size(expected) && st == P2P_OK; t++) {
        size_t drawn[SAMPLES], count;

        st = p2p_problem_batch(problem, &batch, (uint64_t)json_integer_value(json_object_get(file, "seed")), NODE, t,
                               drawn, &count);
        same &= st == P2P_OK && count == batch.samples;
        for (size_t i = 0; i < batch.samples && same; i++)
            same = (json_int_t)drawn[i] == json_integer_value(json_array_get(json_array_get(expected, t), i));
    }
    snprintf(name, sizeof name, "blocks batches %s", kind);
    golden_report(same ? GOLDEN_PASS : GOLDEN_FAIL, name, same ? 0 : NAN, NULL);
    p2p_problem_destroy(&problem);
}

static void
blocks_run(const char *path, const json_t *file)
{
    (void)path;
    run_optimisers(file);
    run_schedules(file);
    for (size_t i = 0; i < json_array_size(json_object_get(file, "clip")); i++)
        run_clip(file, json_array_get(json_object_get(file, "clip"), i));
    run_batches(file, "shuffle", 1);
    run_batches(file, "replace", 0);
}

const golden_kind golden_blocks = { "blocks", blocks_accepts, blocks_run };
