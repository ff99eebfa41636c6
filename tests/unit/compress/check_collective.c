/*
 * Compressors in an all-reduce. In each stage, every node emits a buffer, the buffers are reduced without decoding,
 * and every node absorbs the result. All must finish with the mean of what their separate messages would decode to.
 * The residual is the part of a node's vector that compression has lost.
 */
#include "collective_round.h"
#include "runner.h"

#include "core/compress/collective.h"
#include "core/compress/frames/stage_fields.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdlib.h>

enum { NODES = 5, D = 1500 };

static double x[NODES][D], y[NODES][D], residual[D], mean[D], own[D];
static uint8_t buffers[NODES][16 * D], lean[16 * D + 100];

static p2p_message_context
env_of(size_t node)
{
    p2p_message_context env = { .seed = 3, .node = (uint32_t)node, .round = 4, .slot = 0, .scale = 2.5 };

    return env;
}

static void
draw(p2p_dtype type)
{
    for (size_t node = 0; node < NODES; node++) {
        p2p_random r = p2p_random_open(8, (uint32_t)node, 0, 0);
        double g;

        for (size_t i = 0; i < D; i++) {
            p2p_random_normal(&r, 1, &g);
            p2p_vec_set((p2p_vec){ x[node], D, type }, i, g);
        }
    }
}

static const char *const reducible[] = { "identity", "randk:k=10%,shared=1", "randk:k=30%,shared=1,scale=0",
                                         "binary",   "levels:bits=4",        "sign:norm=none" };

START_TEST(all_nodes_hold_the_mean)
{
    p2p_dtype type = _i % 2 ? P2P_F64 : P2P_F32;
    p2p_vector_shape shape = { D, type, NODES };
    p2p_compressor *c[NODES];
    const p2pi_stage *stages;
    p2p_vec total = { mean, D, P2P_F64 };

    draw(type);
    p2p_vec_zero(total);
    for (size_t j = 0; j < NODES; j++) {
        p2p_message_context env = env_of(j);
        double decoded[D];
        size_t len;

        ck_ok(p2p_compressor_new(&c[j], reducible[_i / 2], &shape));
        ck_assert_uint_eq(p2pi_collective_stages(c[j], &env, &stages), 1);
        ck_assert(stages[0].reduction == P2PI_REDUCE_SUM && stages[0].bytes <= sizeof buffers[0]);
        ck_ok(p2p_compressor_encode(c[j], (p2p_view){ x[j], D, type }, &env, lean, sizeof lean, &len));
        ck_ok(p2p_compressor_decode(c[j], &env, lean, len, (p2p_vec){ own, D, type }));
        p2p_vec_convert((p2p_vec){ decoded, D, P2P_F64 }, (p2p_view){ own, D, type });
        p2p_vec_axpy(total, 1.0 / NODES, (p2p_view){ decoded, D, P2P_F64 });
        /* Nothing is written beyond the stage's bytes. */
        memset(buffers[j], 0xA5, sizeof buffers[j]);
        ck_ok(p2pi_collective_emit(c[j], 0, (p2p_view){ x[j], D, type }, &env, buffers[j]));
        ck_assert(buffers[j][stages[0].bytes] == 0xA5);
    }
    /* In two segments, as a ring does. */
    for (size_t j = 1; j < NODES; j++) {
        size_t middle = stages[0].count / 2 / 8 * 8;

        p2pi_stage_reduce(&stages[0], type, 0, middle, buffers[0], buffers[j]);
        p2pi_stage_reduce(&stages[0], type, middle, stages[0].count - middle, buffers[0], buffers[j]);
    }
    for (size_t j = 0; j < NODES; j++) {
        p2p_message_context env = env_of(j);
        p2p_vec rest = { residual, D, type };

        ck_ok(p2pi_collective_absorb(c[j], 0, &env, buffers[0]));
        ck_ok(p2pi_collective_finish(c[j], &env, (p2p_vec){ y[j], D, type }, rest));
        ck_assert_mem_eq(y[0], y[j], D * p2p_dtype_size(type));
        for (size_t i = 0; i < D; i++)
            ck_assert_double_eq_tol(p2p_vec_get((p2p_view){ y[j], D, type }, i), mean[i],
                                    type == P2P_F32 ? 1e-5 : 1e-13);
        if (j == NODES - 1)
            for (size_t i = 0; i < D; i++)
                ck_assert_double_eq_tol(
                    p2p_vec_get(p2p_view_of(rest), i),
                    p2p_vec_get((p2p_view){ x[j], D, type }, i) - p2p_vec_get((p2p_view){ own, D, type }, i), 1e-6);
        p2p_compressor_destroy(&c[j]);
    }
}
END_TEST

/*
 * These messages cannot be summed without decoding: their indices or scales differ between the nodes, they contain
 * indices (send=1), or their values are narrower than the element type (f16). The wrappers scaled and ef14 offer no
 * reduction, whatever their operand.
 */
START_TEST(others_have_messages_only)
{
    static const char *const specs[] = { "topk:k=1%",
                                         "randk:k=1%",
                                         "qsgd",
                                         "sign",
                                         "identity:vt=f16",
                                         "randk:k=1%,shared=1,send=1",
                                         "scaled(randk:k=1%,shared=1)",
                                         "ef14(topk:k=1%)",
                                         "topk:k=5+binary" };
    p2p_vector_shape shape = { D, P2P_F64, NODES };
    p2p_message_context env = env_of(0);
    const p2pi_stage *stages;
    p2p_compressor *c;

    draw(P2P_F64);
    ck_ok(p2p_compressor_new(&c, specs[_i], &shape));
    ck_assert_uint_eq(p2pi_collective_stages(c, &env, &stages), 1);
    ck_assert(stages[0].reduction == P2PI_REDUCE_NONE);
    ck_assert(!(p2p_compressor_constants_of(c)->traits & P2P_COMPRESSOR_REDUCIBLE));
    ck_fails(p2pi_collective_emit(c, 0, (p2p_view){ x[0], D, P2P_F64 }, &env, buffers[0]), P2P_ENOTSUP,
             "expected a linear or additive one");
    p2p_compressor_destroy(&c);
}
END_TEST

/*
 * The node emits, but never absorbs a result, so its error memory must hold beta x. The memory drains at the rate
 * beta, so a whole x in it would be applied 1 / beta times.
 */
START_TEST(a_lost_all_reduce_of_clt_counts_as_nothing_sent)
{
    const p2p_vector_shape shape = { D, P2P_F64, NODES };
    const p2p_message_context env = env_of(0);
    const p2p_view given = { x[0], D, P2P_F64 };
    p2p_compressor *c;
    const char *name;
    p2p_vec memory;

    draw(P2P_F64);
    ck_ok(p2p_compressor_new(&c, "clt:k=3,beta=0.25", &shape));
    ck_ok(p2pi_collective_emit(c, 0, given, &env, buffers[0]));
    ck_assert(p2p_compressor_state(c, 0, &name, &memory));
    for (size_t i = 0; i < D; i++)
        ck_assert_double_eq_tol(p2p_vec_get(p2p_view_of(memory), i), 0.25 * p2p_vec_get(given, i), 1e-12);
    p2p_compressor_destroy(&c);
}
END_TEST

START_TEST(impossible_sums_are_refused)
{
    static const char *const specs[] = { "identity", "binary" };
    p2p_vector_shape shape = { D, P2P_F64, NODES };
    p2p_message_context env = env_of(0);
    p2p_compressor *c;

    draw(P2P_F64);
    ck_ok(p2p_compressor_new(&c, specs[_i], &shape));
    ck_fails(p2pi_collective_finish(c, &env, (p2p_vec){ y[0], D, P2P_F64 }, (p2p_vec){ NULL, 0, P2P_F64 }),
             P2P_EINVAL, "before anything was absorbed");
    /* All ones: NaN as reals, and 7 votes of 5 nodes. */
    memset(buffers[0], 0xFF, sizeof buffers[0]);
    ck_fails(p2pi_collective_absorb(c, 0, &env, buffers[0]), P2P_EPROTO, "reduced stage");
    p2p_compressor_destroy(&c);
}
END_TEST

/* Schemes of several stages, without what they keep between rounds. */
static const char *const staged[] = {
    "clt:k=10%,beta=0.5",
    "maxnorm:levels=5",
    "maxnorm:levels=20,norm=inf,k=30%",
    "multiscale:levels=3/15/60",
    "multiscale:levels=255/16,k=100,scale=0",
    "powersgd:rank=3,memory=none",
    "powersgd:rows=7,warm=0,memory=none",
    "powersgd+:rank=2,tau=2,memory=none",
    "acpsgd:rank=2,memory=none",
    "greedylore:rank=2,tau=3,memory=none",
    "greedylore:rank=2,rows=100,tau=3,memory=none",
    "powersgd:rank=40,memory=none",
    "sketch:rows=3,cols=10%,k=0",
    "jl:m=90",
    "hdc:rows=30,ratio=3,keys=shared",
    "topk:k=2%+lhc:arith=int",
    "topk:k=2%+lhc:arith=float",
};
enum { STAGED = sizeof staged / sizeof *staged };

/*
 * All nodes get bitwise the same result, the mean of input minus residual. For clt, the mean is checked only in round
 * 0, because it later adds its error memory to the input.
 */
START_TEST(stages_end_in_the_mean_of_what_was_sent)
{
    p2p_dtype type = _i % 2 ? P2P_F64 : P2P_F32;
    p2p_vector_shape shape = { D, type, NODES };
    static double left[NODES][D];
    p2p_compressor *c[NODES];
    p2p_view in[NODES];
    p2p_vec out[NODES], rest[NODES];

    draw(type);
    for (size_t j = 0; j < NODES; j++) {
        ck_ok(p2p_compressor_new(&c[j], staged[_i / 2], &shape));
        ck_assert(p2p_compressor_constants_of(c[j])->traits & P2P_COMPRESSOR_REDUCIBLE);
        in[j] = (p2p_view){ x[j], D, type };
        out[j] = (p2p_vec){ y[j], D, type };
        rest[j] = (p2p_vec){ left[j], D, type };
    }
    for (uint32_t round = 0; round < 5; round++) {
        p2p_message_context env = { .seed = 3, .node = 0, .round = round, .slot = 0, .scale = 1 };
        int owes = strncmp(staged[_i / 2], "clt", 3) == 0 && round > 0;

        ck_ok(collective_round(c, NODES, in, env, out, rest, NULL, NULL));
        for (size_t i = 0; i < D && !owes; i++) {
            double sum = 0;

            for (size_t j = 0; j < NODES; j++)
                sum += p2p_vec_get(in[j], i) - p2p_vec_get(p2p_view_of(rest[j]), i);
            ck_assert_double_eq_tol(p2p_vec_get(p2p_view_of(out[0]), i), sum / NODES, type == P2P_F32 ? 2e-4 : 1e-11);
        }
        for (size_t j = 1; j < NODES; j++)
            ck_assert_mem_eq(y[0], y[j], D * p2p_dtype_size(type));
    }
    for (size_t j = 0; j < NODES; j++)
        p2p_compressor_destroy(&c[j]);
}
END_TEST

/* The error memory of these compressors, their first state vector, must equal the node's own residual. */
START_TEST(own_memory_is_what_was_left)
{
    static const char *const specs[] = { "powersgd:rank=3,memory=own", "powersgd+:rank=2,tau=2,memory=own",
                                         "acpsgd:rank=2,memory=own", "greedylore:rank=2,tau=3,memory=own",
                                         "clt:k=5%" };
    p2p_vector_shape shape = { D, P2P_F64, NODES };
    static double left[NODES][D];
    p2p_compressor *c[NODES];
    p2p_view in[NODES];
    p2p_vec out[NODES], rest[NODES];

    draw(P2P_F64);
    for (size_t j = 0; j < NODES; j++) {
        ck_ok(p2p_compressor_new(&c[j], specs[_i], &shape));
        in[j] = (p2p_view){ x[j], D, P2P_F64 };
        out[j] = (p2p_vec){ y[j], D, P2P_F64 };
        rest[j] = (p2p_vec){ left[j], D, P2P_F64 };
    }
    for (uint32_t round = 0; round < 4; round++) {
        ck_ok(collective_round(c, NODES, in,
                               (p2p_message_context){ .seed = 3, .node = 0, .round = round, .slot = 0, .scale = 1 },
                               out, rest, NULL, NULL));
        for (size_t j = 0; j < NODES; j++)
            ck_assert_double_le(
                p2p_vec_distance(p2p_view_of(p2pi_compressor_codec(c[j])->info.state[0].value), p2p_view_of(rest[j])),
                1e-12);
    }
    for (size_t j = 0; j < NODES; j++)
        p2p_compressor_destroy(&c[j]);
}
END_TEST

/* With second=1, the sketch only selects the k largest entries, whose exact values are then averaged. */
START_TEST(a_second_exchange_is_exact)
{
    p2p_vector_shape shape = { D, P2P_F64, NODES };
    p2p_compressor *c[NODES];
    p2p_view in[NODES];
    p2p_vec out[NODES];
    size_t kept = 0;

    draw(P2P_F64);
    for (size_t j = 0; j < NODES; j++) {
        ck_ok(p2p_compressor_new(&c[j], "sketch:rows=5,cols=20%,k=20,second=1", &shape));
        in[j] = (p2p_view){ x[j], D, P2P_F64 };
        out[j] = (p2p_vec){ y[j], D, P2P_F64 };
    }
    ck_ok(collective_round(c, NODES, in,
                           (p2p_message_context){ .seed = 3, .node = 0, .round = 0, .slot = 0, .scale = 1 }, out,
                           NULL, NULL, NULL));
    for (size_t i = 0; i < D; i++) {
        double sum = 0;

        for (size_t j = 0; j < NODES; j++)
            sum += x[j][i];
        kept += y[0][i] != 0;
        if (y[0][i] != 0)
            ck_assert_double_eq_tol(y[0][i], sum / NODES, 1e-14);
    }
    ck_assert_uint_eq(kept, 20);
    for (size_t j = 0; j < NODES; j++)
        p2p_compressor_destroy(&c[j]);
}
END_TEST

/* Each vector has at most 30 nonzero entries, which top-k keeps. lhc adds them as integers, so the mean is exact. */
START_TEST(lhc_loses_nothing)
{
    p2p_vector_shape shape = { D, P2P_F32, NODES };
    p2p_compressor *c[NODES];
    p2p_view in[NODES];
    p2p_vec out[NODES];

    for (size_t j = 0; j < NODES; j++) {
        ck_ok(p2p_compressor_new(&c[j], "topk:k=30+lhc:strict=1", &shape));
        in[j] = (p2p_view){ x[j], D, P2P_F32 };
        out[j] = (p2p_vec){ y[j], D, P2P_F32 };
        memset(x[j], 0, sizeof x[j]);
        for (size_t i = 0; i < 30; i++)
            p2p_vec_set((p2p_vec){ x[j], D, P2P_F32 }, (37 * i + 11 * j * i) % D,
                        ldexp(3 + 2 * (double)i, (int)i - 20));
    }
    ck_ok(collective_round(c, NODES, in,
                           (p2p_message_context){ .seed = 3, .node = 0, .round = 0, .slot = 0, .scale = 1 }, out,
                           NULL, NULL, NULL));
    for (size_t i = 0; i < D; i++) {
        double sum = 0;

        for (size_t j = 0; j < NODES; j++)
            sum += p2p_vec_get(in[j], i);
        ck_assert(p2p_vec_get(p2p_view_of(out[0]), i) == (double)(float)(sum / NODES));
    }
    for (size_t j = 0; j < NODES; j++)
        p2p_compressor_destroy(&c[j]);
}
END_TEST

/* 10 entries are shorter than a sketch. The tables for 600 entries are so small that some hashes fail. */
START_TEST(lhc_adds_small_layers)
{
    const p2p_vector_shape shape = { _i == 0 ? 10 : 600, P2P_F64, NODES };
    p2p_compressor *c[NODES];
    p2p_view in[NODES];
    p2p_vec out[NODES];

    memset(x, 0, sizeof x);
    for (size_t j = 0; j < NODES; j++) {
        ck_ok(p2p_compressor_new(&c[j], "topk:k=2%+lhc:strict=1", &shape));
        in[j] = (p2p_view){ x[j], shape.dim, P2P_F64 };
        out[j] = (p2p_vec){ y[j], shape.dim, P2P_F64 };
        for (size_t i = j; i < shape.dim; i += 50)
            x[j][i] = NODES * (double)(i + 1);
    }
    for (uint64_t seed = 0; seed < 50; seed++) {
        ck_ok(collective_round(c, NODES, in,
                               (p2p_message_context){ .seed = seed, .node = 0, .round = 0, .slot = 0, .scale = 1 },
                               out, NULL, NULL, NULL));
        for (size_t i = 0; i < shape.dim; i++)
            if (fabs(y[0][i] - (i % 50 < NODES ? (double)(i + 1) : 0)) > 1e-9)
                ck_abort_msg("seed %d: entry %zu is %g", (int)seed, i, y[0][i]);
    }
    for (size_t j = 0; j < NODES; j++)
        p2p_compressor_destroy(&c[j]);
}
END_TEST

/* Fields of most widths cross the borders of words and bytes. */
START_TEST(packed_fields_add)
{
    enum { N = 203 };
    const p2pi_stage stage = p2pi_fields_stage(P2PI_REDUCE_SUM, N, UINT32_MAX >> (32 - _i));
    p2p_random r = p2p_random_open(1, 0, 0, 0);
    uint32_t a[N], b[N], sum[N];

    p2p_random_words(&r, N, a);
    p2p_random_words(&r, N, b);
    for (size_t i = 0; i < N; i++) {
        a[i] &= stage.largest / 2;
        b[i] &= stage.largest / 2;
    }
    p2pi_fields_put(&stage, 0, N, a, buffers[0]);
    p2pi_fields_put(&stage, 0, N, b, buffers[1]);
    p2pi_stage_reduce(&stage, P2P_F64, 8, N - 8, buffers[0], buffers[1]);
    p2pi_fields_get(&stage, 0, N, buffers[0], sum);
    for (size_t i = 8; i < N; i++)
        a[i] += b[i];
    ck_assert_mem_eq(sum, a, sizeof sum);
}
END_TEST

/* In each stage, a buffer with all bits set is rejected, because no combination of valid messages produces it. */
START_TEST(impossible_stages_are_refused)
{
    p2p_vector_shape shape = { D, P2P_F64, NODES };
    p2p_message_context env = env_of(0);
    const p2pi_stage *stages;
    p2p_compressor *c;
    size_t count;

    draw(P2P_F64);
    ck_ok(p2p_compressor_new(&c, staged[_i], &shape));
    count = p2pi_collective_stages(c, &env, &stages);
    ck_fails(p2pi_collective_finish(c, &env, (p2p_vec){ y[0], D, P2P_F64 }, (p2p_vec){ NULL, 0, P2P_F64 }),
             P2P_EINVAL, "finish before");
    for (size_t s = 0; s < count; s++) {
        /* The exception is a stage of one-bit values, in which every pattern is valid. */
        int full = stages[s].largest == 1;

        ck_assert_uint_le(stages[s].bytes, sizeof buffers[0]);
        ck_ok(p2pi_collective_emit(c, s, (p2p_view){ x[0], D, P2P_F64 }, &env, buffers[0]));
        memset(buffers[1], 0xFF, sizeof buffers[1]);
        if (!full)
            ck_assert_int_eq(p2pi_collective_absorb(c, s, &env, buffers[1]), P2P_EPROTO);
        ck_ok(p2pi_collective_absorb(c, s, &env, buffers[0]));
    }
    p2p_compressor_destroy(&c);
}
END_TEST

/*
 * multiscale first reduces the largest norm, and then the smallest scale of each entry. The node has contributed to
 * both, so it refuses a maximum below its own value or a minimum above it.
 */
START_TEST(extremes_without_this_node_are_refused)
{
    p2p_vector_shape shape = { D, P2P_F64, NODES };
    p2p_message_context env = env_of(0);
    const p2pi_stage *stages;
    p2p_compressor *c;

    draw(P2P_F64);
    ck_ok(p2p_compressor_new(&c, "multiscale:levels=3/15/60", &shape));
    ck_assert_uint_eq(p2pi_collective_stages(c, &env, &stages), 3);
    ck_ok(p2pi_collective_emit(c, 0, (p2p_view){ x[0], D, P2P_F64 }, &env, buffers[0]));
    memset(buffers[1], 0, sizeof buffers[1]);
    ck_fails(p2pi_collective_absorb(c, 0, &env, buffers[1]), P2P_EPROTO, "the largest norm is 0: expected");
    ck_ok(p2pi_collective_absorb(c, 0, &env, buffers[0]));
    ck_ok(p2pi_collective_emit(c, 1, (p2p_view){ x[0], D, P2P_F64 }, &env, buffers[0]));
    /* 0xAA sets every 2-bit field to the last scale, 2, for which the node's largest entries are too large. */
    memset(buffers[1], 0xAA, sizeof buffers[1]);
    ck_fails(p2pi_collective_absorb(c, 1, &env, buffers[1]), P2P_EPROTO, "the smallest scale of an entry is 2");
    p2p_compressor_destroy(&c);
}
END_TEST

/*
 * Maxima and minima, for schemes that agree on a scale first. With largest = 15, each hexadecimal digit is one field.
 */
START_TEST(maxima_and_minima)
{
    static const p2pi_reduction ops[] = { P2PI_REDUCE_MAX, P2PI_REDUCE_MIN };
    double a[3] = { 1, -2, 5 }, b[3] = { 0, 7, 5 };
    uint8_t integers[2] = { 0x12, 0x34 };
    const uint8_t others[2] = { 0x31, 0x25 };
    p2pi_stage reals = { .reduction = ops[_i], .count = 3, .largest = 0, .bytes = 24 },
               fields = { .reduction = ops[_i], .count = 4, .largest = 15, .bytes = 2 };

    p2pi_stage_reduce(&reals, P2P_F64, 0, 3, (uint8_t *)a, (const uint8_t *)b);
    ck_assert(a[0] == (_i ? 0 : 1) && a[1] == (_i ? -2 : 7) && a[2] == 5);
    p2pi_stage_reduce(&fields, P2P_F64, 0, 4, integers, others);
    ck_assert_uint_eq(integers[0], _i ? 0x11 : 0x32);
    ck_assert_uint_eq(integers[1], _i ? 0x24 : 0x35);
}
END_TEST

Suite *
collective_suite(void)
{
    Suite *suite = suite_create("collective");
    TCase *tc = tcase_create("stages");

    tcase_add_loop_test(tc, all_nodes_hold_the_mean, 0, 12);
    tcase_add_loop_test(tc, others_have_messages_only, 0, 9);
    tcase_add_loop_test(tc, impossible_sums_are_refused, 0, 2);
    tcase_add_test(tc, a_lost_all_reduce_of_clt_counts_as_nothing_sent);
    tcase_add_loop_test(tc, maxima_and_minima, 0, 2);
    tcase_add_test(tc, extremes_without_this_node_are_refused);
    tcase_add_loop_test(tc, stages_end_in_the_mean_of_what_was_sent, 0, 2 * STAGED);
    tcase_add_loop_test(tc, own_memory_is_what_was_left, 0, 5);
    tcase_add_test(tc, a_second_exchange_is_exact);
    tcase_add_test(tc, lhc_loses_nothing);
    tcase_add_loop_test(tc, lhc_adds_small_layers, 0, 2);
    tcase_add_loop_test(tc, packed_fields_add, 2, 33);
    tcase_add_loop_test(tc, impossible_stages_are_refused, 0, STAGED);
    suite_add_tcase(suite, tc);
    return suite;
}
