/*
 * The division of a vector into parts, each with its own messages and instance of the method. A part is either a
 * group of whole layers or a chunk of fixed size. A window is a range of chunks that are in transit together.
 *
 * Other tests cover threads, step sizes that change during a run, and gradients that the driver (the engine's caller)
 * supplies layer by layer. The task P2PI_TASK_TIME means that the engine is waiting for such a layer.
 */
#include "core/base/option_value.h"
#include "core/compress/collective.h"
#include "core/compress/pipeline/pipeline.h"
#include "core/engine/engine_state.h"
#include "core/engine/parts.h"
#include "core/engine/stages.h"
#include "core/method/method_family.h"
#include "core/swarm/spec_families.h"
#include "trial.h"

#include <math.h>
#include <p2popt/internal/topology_details.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>

Suite *parts_suite(void);

enum { NODES = 4, LAYERS = 64, WIDTH = 8, DIM = LAYERS * WIDTH, ROUNDS = 8 };

static p2p_problem *problems[NODES];
static p2p_topology *topology;
static p2p_topology_metrics metrics;
static lockstep one, other;
static size_t gradients;
static double spoilt; /* added to entry 3 of each gradient */

/* Node i has the curvatures 1 to 2, and its own centre. */
static double
centre(size_t node, size_t k)
{
    return sin((double)(1 + node + 7 * k));
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)idx, (void)count;
    gradients++;
    if (x.data == g.data)
        return P2P_EINVAL;
    for (size_t k = 0; k < DIM; k++)
        p2p_vec_set(
            g, k, (1 + (double)k / DIM) * (p2p_vec_get(x, k) - centre((size_t)((p2p_problem **)user - problems), k)));
    ((double *)g.data)[3] += spoilt;
    return P2P_OK;
}

static void
open_problems(void)
{
    p2p_layer layers[LAYERS];
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = layers, .layer_count = LAYERS, .gradient = gradient
    };

    for (size_t l = 0; l < LAYERS; l++)
        layers[l] = (p2p_layer){
            .name = "w", .rows = WIDTH, .cols = 1, .offset = l * WIDTH, .flags = l % 2 ? P2P_LAYER_DECAY : 0
        };
    for (size_t i = 0; i < NODES; i++)
        ck_ok(p2p_problem_new_custom(&problems[i], &table, &problems[i], P2P_F64));
    gradients = 0;
    spoilt = 0;
}

static void
close_problems(void)
{
    lockstep_clear(&one);
    lockstep_clear(&other);
    for (size_t i = 0; i < NODES; i++)
        p2p_problem_destroy(&problems[i]);
    p2p_topology_destroy(&topology);
}

static p2pi_engine_config
on(const char *graph, const char *method, const char *compressor)
{
    ck_ok(p2p_topology_new(&topology, graph, NULL, NODES, 1));
    ck_ok(p2p_topology_measure(topology, &metrics));
    return (p2pi_engine_config){ .topology = topology,
                                 .metrics = &metrics,
                                 .problem = problems[0],
                                 .method = method,
                                 .compressor = compressor,
                                 .smoothness = 2,
                                 .convexity = 1 };
}

/* Starts a swarm with this many layers in each part, or with an undivided vector if `layers` is 0. */
static p2p_status
start(lockstep *swarm, p2pi_engine_config config, size_t layers, size_t threads)
{
    config.part = layers * WIDTH * sizeof(double);
    config.threads = threads;
    lockstep_clear(swarm);
    return lockstep_new(swarm, &config, problems, NULL);
}

enum { CHUNK = 100, CHUNKS = DIM / CHUNK }; /* some chunks end within a layer */

static p2p_status
start_in_chunks(lockstep *swarm, p2pi_engine_config config, size_t threads)
{
    config.chunk = CHUNK * sizeof(double);
    config.window = 3 * DIM * sizeof(double);
    return start(swarm, config, 0, threads);
}

/* Runs the swarms `one` and `other` over these rounds, and returns whether their iterates are then identical. */
static int
end_equal(uint32_t first, uint32_t last)
{
    int equal = 1;

    ck_ok(lockstep_rounds(&one, first, last));
    ck_ok(lockstep_rounds(&other, first, last));
    for (size_t i = 0; i < NODES; i++)
        equal &= p2p_vec_distance(p2pi_engine_iterate(one.engines[i]), p2pi_engine_iterate(other.engines[i])) == 0;
    return equal;
}

/*
 * Runs every method on the whole vector and on a divided one. Methods that refuse the configuration or do not divide
 * the vector are skipped, and the minimum of 55 keeps the test from passing by skipping most of them.
 */
START_TEST(parts_change_the_result_of_no_method)
{
    p2pi_engine_config config = on(_i % 2 == 0 ? "star" : "complete", NULL, "identity");
    size_t divided = 0;

    for (size_t i = 0; (config.table = p2pi_method_table(i)) != NULL; i++) {
        config.method = config.table->entry.name;
        if (start(&one, config, 0, 0) != P2P_OK)
            continue;
        ck_ok(_i < 2 ? start(&other, config, 10, 4) : start_in_chunks(&other, config, 3));
        if (p2pi_engine_traits_of(other.engines[0])->messages == p2pi_engine_traits_of(one.engines[0])->messages)
            continue;
        ck_assert_msg(end_equal(0, ROUNDS), "%s", config.method);
        divided++;
    }
    ck_assert_uint_ge(divided, 55);
}
END_TEST

START_TEST(threads_do_not_change_the_result)
{
    static const struct {
        const char *method, *compressor;
        size_t layers, parts;
    } rows[] = { { "cold", "qinf:bits=4", 32, 2 }, { "choco", "randk:k=25%", 10, 7 }, { "dgd", "identity", 1, 64 } };
    const p2pi_engine_config config = on("ring", rows[_i].method, rows[_i].compressor);

    ck_ok(start(&one, config, rows[_i].layers, 1));
    ck_ok(start(&other, config, rows[_i].layers, 4));
    ck_assert(end_equal(0, ROUNDS));
    ck_assert_uint_eq(other.sent[0].count, rows[_i].parts);
}
END_TEST

/*
 * Each of four nodes sends 2 random entries of each half of the vector. With equal random numbers, the halves would
 * change in the same places, about 8. With independent ones, few of the 256 places coincide.
 */
START_TEST(parts_draw_different_random_numbers)
{
    const double *x;
    size_t both = 0;

    ck_ok(start(&one, on("star", "dcgd", "randk:k=2"), LAYERS / 2, 1));
    ck_ok(lockstep_round(&one, 0));
    x = p2pi_engine_iterate(one.engines[0]).data;
    for (size_t k = 0; k < DIM / 2; k++)
        both += x[k] != 0 && x[DIM / 2 + k] != 0;
    ck_assert_double_gt(p2p_vec_norm2(p2pi_engine_iterate(one.engines[0])), 0);
    ck_assert_uint_lt(both, 3);
}
END_TEST

/*
 * P2P_PROBLEM_PSEUDO_GRADIENT declares the gradient to be the result of the application's own steps. The engine may
 * have to assemble the point of evaluation from chunks, and `gradient` fails if it does so in the output vector.
 */
START_TEST(updates_change_no_result_of_local_steps)
{
    static const char *const methods[] = { "streaming-diloco:tau=1,step=0.3",
                                           "streaming-diloco:tau=1,step=0.3,overlap=0,fragments=3",
                                           "local-sgd:step=0.3" };
    p2pi_engine_config config = on("complete", methods[_i], "identity");
    const p2p_layer whole = { .name = "w", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &whole,
                                           .layer_count = 1,
                                           .flags = P2P_PROBLEM_PSEUDO_GRADIENT,
                                           .gradient = gradient };
    p2p_problem *updates[NODES];

    for (size_t i = 0; i < NODES; i++)
        ck_ok(p2p_problem_new_custom(&updates[i], &table, &problems[i], P2P_F64));
    ck_ok(start(&one, config, 0, 1));
    config.chunk = CHUNK * sizeof(double);
    ck_ok(lockstep_new(&other, &config, updates, NULL));
    ck_assert(end_equal(0, ROUNDS));
    lockstep_clear(&other);
    for (size_t i = 0; i < NODES; i++)
        p2p_problem_destroy(&updates[i]);
}
END_TEST

/*
 * No gradient may be computed before round 0, although gt needs one for its initial state and dyna-cold for its
 * quantiser's range. An edge then fails for five rounds. dyna-cold does not divide its vector.
 */
START_TEST(the_optimum_is_reached_after_a_failure_without_an_early_gradient)
{
    static const char *const rows[][2] = { { "cold", "qinf:bits=4" },
                                           { "dyna-cold", "binary" },
                                           { "gt", "identity" } };
    double optimum[DIM] = { 0 };

    for (size_t k = 0; k < DIM * NODES; k++)
        optimum[k % DIM] += centre(k / DIM, k % DIM) / NODES;
    ck_ok(start(&one, on("ring", rows[_i][0], rows[_i][1]), 16, 1));
    ck_assert_uint_eq(gradients, 0);
    ck_ok(lockstep_rounds(&one, 0, 5));
    lockstep_drop(&one, 0, 1);
    ck_ok(lockstep_rounds(&one, 5, 10));
    ck_ok(lockstep_restore(&one, 0, 1));
    for (uint32_t k = 10; lockstep_error(&one, optimum) > 1e-9; k++) {
        ck_assert_uint_lt(k, 5000);
        ck_ok(lockstep_round(&one, k));
    }
}
END_TEST

static p2p_status
start_scaled(void *self, p2p_method_context *m)
{
    p2p_collective *c;

    (void)self;
    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    return p2p_collective_open(m, &c, &(p2p_collective_config){ .flags = P2P_COLLECTIVE_SCALED });
}

/*
 * P2P_COLLECTIVE_SCALED wraps the compressor in scaled(). Wrapping it again for a part would fail, because it is then
 * biased.
 */
START_TEST(parts_scale_a_compressor_once)
{
    static const p2p_method table = { .size = sizeof table,
                                      .entry = { .name = "scaling",
                                                 .help = "",
                                                 .source = "",
                                                 .options = NULL,
                                                 .param_size = sizeof(p2p_method_options) },
                                      .instance_size = sizeof(p2p_method_options),
                                      .start = start_scaled };
    p2pi_engine_config config = on("ring", "scaling", "randk:k=2");

    config.table = &table;
    ck_ok(start(&one, config, LAYERS / 2, 1));
}
END_TEST

START_TEST(whole_vectors_are_announced)
{
    p2pi_engine_config config = on("complete", "dgd", "identity");

    config.aggregator = "median";
    ck_ok(start(&one, config, 1, 1));
    ck_assert_str_eq(p2pi_engine_warning(one.engines[0]),
                     "method \"dgd\": chunk-size=64 has no effect, because the aggregator needs whole vectors");
}
END_TEST

static p2pi_task_kind
next(p2pi_engine *engine)
{
    p2pi_task task;

    ck_ok(p2pi_engine_next(engine, &task));
    return task.kind;
}

/* Each part has two layers, and the last part is sent first. SIZE_MAX reports all remaining layers as computed. */
START_TEST(a_part_is_sent_when_its_layers_are_final)
{
    p2pi_engine_config config = on("ring", "choco", "sign");
    double g[DIM] = { 0 };
    p2pi_engine *engine;

    config.gradient = (p2p_vec){ g, DIM, P2P_F64 };
    config.part = 2 * WIDTH * sizeof(double);
    ck_ok(lockstep_engine(&engine, &config));
    p2pi_engine_round(engine, 0);
    ck_assert_int_eq(next(engine), P2PI_TASK_GRADIENT);
    p2pi_engine_gradient(engine, LAYERS - 2);
    ck_assert_int_eq(next(engine), P2PI_TASK_TIME);
    p2pi_engine_gradient(engine, LAYERS - 1);
    ck_assert_int_eq(next(engine), P2PI_TASK_SEND);
    ck_assert_int_eq(next(engine), P2PI_TASK_TIME);
    p2pi_engine_gradient(engine, SIZE_MAX);
    for (size_t part = 1; part < LAYERS / 2; part++)
        ck_assert_int_eq(next(engine), P2PI_TASK_SEND);
    ck_assert_int_eq(next(engine), P2PI_TASK_LISTEN);
    ck_assert_uint_eq(gradients, 0);
    p2pi_engine_destroy(&engine);
}
END_TEST

/* The last chunk begins one entry before the middle, so the upper half of the layers is not enough to send it. */
START_TEST(a_chunk_waits_for_the_layer_that_it_cuts)
{
    p2pi_engine_config config = on("ring", "choco", "identity");
    double g[DIM] = { 0 };
    p2pi_engine *engine;

    config.gradient = (p2p_vec){ g, DIM, P2P_F64 };
    config.chunk = (DIM / 2 - 1) * sizeof(double);
    ck_ok(lockstep_engine(&engine, &config));
    p2pi_engine_round(engine, 0);
    ck_assert_int_eq(next(engine), P2PI_TASK_GRADIENT);
    for (size_t layer = LAYERS / 2; layer < LAYERS; layer++)
        p2pi_engine_gradient(engine, layer);
    ck_assert_int_eq(next(engine), P2PI_TASK_TIME);
    p2pi_engine_gradient(engine, LAYERS / 2 - 1);
    ck_assert_int_eq(next(engine), P2PI_TASK_SEND);
    p2pi_engine_destroy(&engine);
}
END_TEST

/* A percentage can apply to each chunk. An absolute count, or compression by layer, prevents chunks. */
START_TEST(chunks_keep_the_meaning_of_a_compressor)
{
    static const char *const specs[] = { "topk:k=25%", "topk:k=10", "topk:k=200", "randk:k=10", "layers(sign)" };

    ck_ok(start_in_chunks(&one, on("ring", "choco", specs[_i]), 1));
    ck_assert_uint_eq(p2pi_engine_traits_of(one.engines[0])->messages, _i == 0 ? CHUNKS : 1);
}
END_TEST

/* Delivers this message from both of node 0's neighbours on the ring. */
static void
hand_to_first_node(uint32_t number)
{
    ck_ok(p2pi_engine_hear(one.engines[0], 0, number, one.sent[1].message[number]));
    ck_ok(p2pi_engine_mix(one.engines[0]));
    ck_ok(p2pi_engine_hear(one.engines[0], 1, number, one.sent[NODES - 1].message[number]));
    ck_ok(p2pi_engine_mix(one.engines[0]));
}

/* Message 0 holds the last chunk, which must reach its final value before the other messages arrive. */
START_TEST(a_chunk_is_mixed_while_others_travel)
{
    const p2pi_engine_config config = on("ring", "cold", "identity");
    const double *x, *expected;

    ck_ok(start(&other, config, 0, 1));
    ck_ok(lockstep_round(&other, 0));
    ck_ok(start_in_chunks(&one, config, 1));
    x = p2pi_engine_iterate(one.engines[0]).data;
    expected = p2pi_engine_iterate(other.engines[0]).data;
    for (size_t i = 0; i < NODES; i++)
        ck_ok(lockstep_begin(&one, i, 0));
    hand_to_first_node(0);
    ck_assert(x[DIM - 1] == expected[DIM - 1] && x[0] != expected[0]);
    for (uint32_t number = CHUNKS - 1; number > 0; number--)
        hand_to_first_node(number);
    ck_ok(p2pi_engine_close(one.engines[0]));
    ck_assert_mem_eq(x, expected, DIM * sizeof *x);
}
END_TEST

/* Only one chunk is delivered, and only to node 0, before all edges fail. Restoring them must rebalance the duals. */
START_TEST(a_failure_within_a_hop_keeps_the_optimum)
{
    double optimum[DIM] = { 0 };

    for (size_t k = 0; k < DIM * NODES; k++)
        optimum[k % DIM] += centre(k / DIM, k % DIM) / NODES;
    ck_ok(start_in_chunks(&one, on("ring", "cold", "identity"), 1));
    for (size_t i = 0; i < NODES; i++)
        ck_ok(lockstep_begin(&one, i, 0));
    hand_to_first_node(0);
    for (size_t i = 0; i < NODES; i++)
        ck_ok(p2pi_engine_close(one.engines[i]));
    for (size_t i = 0; i < NODES; i++)
        ck_ok(lockstep_restore(&one, i, (i + 1) % NODES));
    ck_ok(lockstep_rounds(&one, 1, 300));
    ck_assert_double_lt(lockstep_error(&one, optimum), 1e-9);
}
END_TEST

START_TEST(an_infinite_gradient_in_a_chunk_is_named_in_its_round)
{
    static const char *const rows[][2] = {
        { "dgd", "identity" },      { "dgd:order=atc", "identity" },   { "choco", "topk:k=25%" },
        { "choco", "randk:k=10%" }, { "choco:delay=1", "topk:k=25%" }, { "cold", "identity" },
        { "nids", "identity" }
    };

    ck_ok(start_in_chunks(&one, on("ring", rows[_i][0], rows[_i][1]), 1));
    ck_assert_uint_eq(p2pi_engine_traits_of(one.engines[0])->messages, CHUNKS);
    spoilt = INFINITY;
    ck_fails(lockstep_round(&one, 0), P2P_EUSER, "the gradient in layer w, index 3, is not finite");
}
END_TEST

/*
 * The vector has 64 chunks, and a node holds the messages of 4 senders. A budget of 4 vectors, or none (0), allows a
 * single window. Otherwise two windows must fit, because a neighbour can be one hop ahead, so each has 64 / 4 / 2 = 8
 * chunks per vector of the budget.
 */
START_TEST(two_hops_keep_the_budget_of_the_windows)
{
    static const struct {
        size_t vectors;
        size_t first_window; /* chunks */
    } rows[] = { { 1, 8 }, { 3, 24 }, { 4, 64 }, { 0, 64 } };
    p2pi_engine_config config = on("complete", "dgd", "identity");
    size_t sent = 0;
    p2pi_task task;

    config.chunk = WIDTH * sizeof(double);
    config.window = rows[_i].vectors * DIM * sizeof(double);
    ck_ok(start(&one, config, 0, 1));
    p2pi_engine_round(one.engines[0], 0);
    do {
        ck_ok(p2pi_engine_next(one.engines[0], &task));
        if (task.kind != P2PI_TASK_LISTEN)
            continue;
        ck_assert_uint_eq(task.number, MIN(rows[_i].first_window, LAYERS - sent));
        sent += task.number;
        ck_ok(p2pi_engine_close(one.engines[0]));
    } while (task.kind != P2PI_TASK_NONE);
    ck_assert(sent == LAYERS && gradients == 1);
}
END_TEST

START_TEST(windows_keep_delays_and_clipping)
{
    static const char *const methods[] = { "sgd:step=0.1,delay=1", "choco:delay=1", "sgd:step=0.1,clip-value=0.1",
                                           "sgd:step=0.1,delay=1,clip-value=0.1" };
    const p2pi_engine_config config = on("complete", methods[_i], "identity");

    ck_ok(start(&one, config, 0, 1));
    ck_ok(start_in_chunks(&other, config, 2));
    ck_assert_uint_gt(p2pi_engine_traits_of(other.engines[0])->messages,
                      p2pi_engine_traits_of(one.engines[0])->messages);
    ck_assert(end_equal(0, ROUNDS));
}
END_TEST

/* Only the last chunk is touched. The rest of the vector is address space without memory. */
START_TEST(entries_beyond_2_to_the_32_are_sent)
{
    const size_t dim = ((size_t)1 << 32) + 5, bytes = dim * sizeof(float);
    const p2p_layer layer = { .name = "x", .rows = dim, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = {
        .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient
    };
    float *data = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    const p2p_vec x = { data, dim, P2P_F32 };
    p2pi_engine_config config = on("ring", "dgd", "identity");
    p2pi_message message;
    p2pi_arena *arena;
    p2pi_parts parts;

    ck_assert_ptr_ne(data, MAP_FAILED);
    data[dim - 1] = 7;
    config.chunk = P2PI_CHUNK_BYTES;
    config.threads = 1;
    ck_ok(p2pi_families_method(config.method, &config.table));
    ck_ok(p2p_problem_new_custom(&config.problem, &table, NULL, P2P_F32));
    ck_ok(p2pi_pool_new(&config.pool));
    ck_ok(p2pi_arena_new(&arena));
    ck_ok(p2pi_parts_init(&parts, &config, x, x, arena));
    ck_assert_uint_eq(parts.count, P2PI_PARTS_MAX);
    p2pi_stage_begin(parts.at[0], 0);
    ck_ok(p2pi_stage_send(parts.at[0]));
    message = p2pi_transfer_sent_to(parts.at[0]->comm.hop.sent[0], 0);
    ck_assert_mem_eq(message.bytes + message.len - sizeof *data, &data[dim - 1], sizeof *data);
    p2pi_parts_clear(&parts);
    p2pi_arena_destroy(&arena);
    p2pi_pool_destroy(&config.pool);
    p2p_problem_destroy(&config.problem);
    munmap(data, bytes);
}
END_TEST

/*
 * The automatic parameters depend on the length for both compressors. With qsgd (_i = 1), a long vector is chunked
 * and gets those of two chunks. The count k=10 prevents chunks, so the parameters then differ.
 */
START_TEST(a_long_vector_has_the_parameters_of_two_chunks)
{
    const char *compressor = _i ? "qsgd:levels=500" : "topk:k=10";
    char parameters[2][P2PI_SPEC_MAX];

    for (size_t k = 0; k < 2; k++) {
        const p2p_layer layer = { .name = "x",
                                  .rows = k ? P2PI_LONG_VECTOR : 2 * P2PI_CHUNK_BYTES / sizeof(float),
                                  .cols = 1,
                                  .offset = 0,
                                  .flags = 0 };
        const p2p_problem_definition table = {
            .size = sizeof table, .layers = &layer, .layer_count = 1, .gradient = gradient
        };
        p2pi_engine_config config = on("ring", "choco", compressor);
        p2pi_engine *engine;

        config.chunk = P2PI_CHUNK_BYTES;
        ck_ok(p2pi_families_method(config.method, &config.table));
        ck_ok(p2p_problem_new_custom(&config.problem, &table, NULL, P2P_F32));
        ck_ok(p2pi_engine_new(&engine, &config));
        snprintf(parameters[k], sizeof parameters[k], "%s", p2pi_engine_parameters(engine));
        ck_assert_int_eq(p2pi_engine_traits_of(engine)->messages > 1, _i);
        p2pi_engine_destroy(&engine);
        p2p_problem_destroy(&config.problem);
        p2p_topology_destroy(&topology);
    }
    ck_assert_int_eq(strcmp(parameters[0], parameters[1]) == 0, _i);
}
END_TEST

static size_t
encode_sines(p2p_compressor *compressor, size_t dim, uint8_t *message)
{
    static float x[1 << 17];
    size_t len;

    for (size_t k = 0; k < dim; k++)
        x[k] = k % 3 ? 0 : sinf((float)(k * dim));
    ck_ok(p2p_compressor_encode(compressor, (p2p_view){ x, dim, P2P_F32 }, &(p2p_message_context){ .seed = 1 },
                                message, p2p_compressor_bound(compressor), &len));
    return len;
}

/*
 * The second compressor needs larger work arrays than the pool has, and the third reuses them. Each must still
 * produce the same message as a compressor with private arrays.
 */
START_TEST(compressors_of_other_lengths_share_their_work_memory)
{
    static const char *const specs[] = { "qinf:bits=4", "topk:k=10%+sign", "randk:k=10%" };
    static const size_t dims[] = { 40000, 70000, 50000 };
    static uint8_t expected[1 << 20], message[1 << 20];
    p2p_compressor *shared[3], *own;
    p2pi_pool *pool;

    ck_ok(p2pi_pool_new(&pool));
    for (size_t k = 0; k < 6; k++) {
        const p2p_vector_shape shape = { dims[k % 3], P2P_F32, 1 };
        size_t len;

        ck_ok(p2pi_pool_compressor(pool, specs[_i], (p2pi_layers){ 0 }, &shape, &shared[k % 3]));
        ck_ok(p2p_compressor_new(&own, specs[_i], &shape));
        ck_assert_uint_eq(encode_sines(shared[k % 3], shape.dim, message),
                          len = encode_sines(own, shape.dim, expected));
        ck_assert_mem_eq(message, expected, len);
        p2p_compressor_destroy(&own);
    }
    ck_assert_ptr_eq(((p2pi_pipeline_work *)p2pi_compressor_codec(shared[1])->work)->clean,
                     ((p2pi_pipeline_work *)p2pi_compressor_codec(shared[2])->work)->clean);
    p2pi_pool_destroy(&pool);
}
END_TEST

static uint8_t *
provide(void *user, size_t place, size_t len)
{
    ck_assert(place == 0 && len == 1 + DIM * sizeof(double));
    return user;
}

/* The engine encodes into the buffer that `provide` returns, or into its own if that is NULL. */
START_TEST(messages_go_where_the_driver_wants_them)
{
    static uint8_t mine[1 + DIM * sizeof(double)];

    ck_ok(start(&one, on("ring", "cold", "identity"), 0, 1));
    p2pi_engine_place(one.engines[0], provide, mine);
    ck_ok(lockstep_round(&one, 0));
    ck_assert_ptr_eq(one.sent[0].message[0].bytes, mine);
    p2pi_engine_place(one.engines[0], provide, NULL);
    ck_ok(lockstep_round(&one, 1));
    ck_assert_ptr_ne(one.sent[0].message[0].bytes, mine);
}
END_TEST

static const char *const delayed[] = { "sgd:step=0.1,delay=1", "choco:step=0.1,gossip=1,schedule=const,delay=1",
                                       "dgd:step=0.1,order=atc,delay=1" };

START_TEST(a_delay_sends_before_the_gradient)
{
    p2pi_engine_config config = on("complete", delayed[_i], "identity");
    double g[DIM] = { 0 };
    p2pi_engine *engine;

    config.gradient = (p2p_vec){ g, DIM, P2P_F64 };
    ck_ok(lockstep_engine(&engine, &config));
    p2pi_engine_round(engine, 0);
    ck_assert_int_eq(next(engine), P2PI_TASK_SEND);
    ck_assert_int_eq(next(engine), P2PI_TASK_GRADIENT);
    p2pi_engine_destroy(&engine);
}
END_TEST

/*
 * Follows entry 0, whose curvature is 1, on a complete graph. sgd (_i = 0) applies the previous round's mean
 * gradient. The gossip methods add their own current gradient step to the mean of the previous iterates.
 */
START_TEST(a_delay_follows_its_equations)
{
    double target = 0, mean = 0, own = 0, late = 0;

    for (size_t i = 0; i < NODES; i++)
        target += centre(i, 0) / NODES;
    ck_ok(start(&one, on("complete", delayed[_i], "identity"), 0, 1));
    for (uint32_t k = 0; k < ROUNDS; k++) {
        const double g = mean - target;

        own = mean - 0.1 * (_i == 0 ? late : own - centre(0, 0));
        mean -= 0.1 * (_i == 0 ? late : g);
        late = g;
        ck_ok(lockstep_round(&one, k));
        ck_assert_double_eq_tol(p2p_vec_get(p2pi_engine_iterate(one.engines[0]), 0), own, 1e-14);
    }
}
END_TEST

static int
has_option_step(const p2p_method *table)
{
    const p2p_option *options = table->entry.options;
    const p2p_option *step = options != NULL ? p2pi_option_find(options, p2pi_span_of("step")) : NULL;

    return step != NULL && step->offset == offsetof(p2p_method_options, step);
}

/*
 * A method that has copied its step size in start would ignore a schedule. The step size of one of two equal swarms
 * is changed, so their iterates must differ. The minimum of 90 keeps the test from passing by skipping most methods.
 */
START_TEST(every_method_follows_a_new_step_size)
{
    p2pi_engine_config config = on("star", NULL, NULL);
    char deaf[1024] = "";
    size_t changed = 0;

    for (size_t i = 0; (config.table = p2pi_method_table(i)) != NULL; i++) {
        config.method = config.table->entry.name;
        if (!has_option_step(config.table) || start(&one, config, 0, 0) != P2P_OK ||
            lockstep_round(&one, 0) != P2P_OK)
            continue;
        ck_ok(start(&other, config, 0, 0));
        ck_ok(lockstep_round(&other, 0));
        for (size_t k = 0; k < NODES; k++)
            p2pi_first_part(other.engines[k])->options->step = 0.00123;
        if (end_equal(1, 12))
            snprintf(deaf + strlen(deaf), sizeof deaf - strlen(deaf), " %s", config.method);
        changed++;
    }
    ck_assert_str_eq(deaf, "");
    ck_assert_uint_ge(changed, 90);
}
END_TEST

Suite *
parts_suite(void)
{
    Suite *suite = suite_create("parts");
    TCase *tc = tcase_create("parts");

    tcase_add_checked_fixture(tc, open_problems, close_problems);
    tcase_add_loop_test(tc, threads_do_not_change_the_result, 0, 3);
    tcase_add_test(tc, parts_draw_different_random_numbers);
    tcase_add_loop_test(tc, updates_change_no_result_of_local_steps, 0, 3);
    tcase_add_loop_test(tc, the_optimum_is_reached_after_a_failure_without_an_early_gradient, 0, 3);
    tcase_add_test(tc, parts_scale_a_compressor_once);
    tcase_add_test(tc, whole_vectors_are_announced);
    tcase_add_test(tc, a_part_is_sent_when_its_layers_are_final);
    tcase_add_test(tc, a_chunk_waits_for_the_layer_that_it_cuts);
    tcase_add_loop_test(tc, a_long_vector_has_the_parameters_of_two_chunks, 0, 2);
    tcase_add_loop_test(tc, compressors_of_other_lengths_share_their_work_memory, 0, 3);
    tcase_add_loop_test(tc, chunks_keep_the_meaning_of_a_compressor, 0, 5);
    tcase_add_test(tc, a_chunk_is_mixed_while_others_travel);
    tcase_add_test(tc, a_failure_within_a_hop_keeps_the_optimum);
    tcase_add_loop_test(tc, an_infinite_gradient_in_a_chunk_is_named_in_its_round, 0, 7);
    tcase_add_loop_test(tc, two_hops_keep_the_budget_of_the_windows, 0, 4);
    tcase_add_loop_test(tc, windows_keep_delays_and_clipping, 0, 4);
    tcase_add_test(tc, messages_go_where_the_driver_wants_them);
    tcase_add_loop_test(tc, a_delay_sends_before_the_gradient, 0, 3);
    tcase_add_loop_test(tc, a_delay_follows_its_equations, 0, 3);
    suite_add_tcase(suite, tc);
    tc = tcase_create("all methods");
    tcase_set_tags(tc, "native");
    tcase_add_checked_fixture(tc, open_problems, close_problems);
    tcase_add_loop_test(tc, parts_change_the_result_of_no_method, 0, 4);
    tcase_add_test(tc, every_method_follows_a_new_step_size);
    suite_add_tcase(suite, tc);
    tc = tcase_create("address space");
    tcase_set_tags(tc, "once");
    tcase_add_checked_fixture(tc, open_problems, close_problems);
    tcase_add_test(tc, entries_beyond_2_to_the_32_are_sent);
    suite_add_tcase(suite, tc);
    return suite;
}
