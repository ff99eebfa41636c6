/* The layer table of layers(C): parsing sizes such as "8x5/10", merging small layers, and dividing a count k. */
#include "runner.h"

#include "core/compress/wrappers/layer_table.h"
#include "core/compress/wrappers/layers.h"

#include <p2popt/compressor.h>
#include <stdio.h>

Suite *layer_table_suite(void);

/*
 * Consecutive layers merge while they fit into `most` entries. `first` and `last` are sizes of the resulting layers.
 */
START_TEST(layers_are_fused_up_to_a_size)
{
    static const struct {
        size_t most, count, first, last;
    } cases[] = { { 0, 5, 40, 30 }, { 50, 4, 50, 30 }, { 130, 2, 80, 130 }, { 1000, 1, 210, 210 } };
    p2pi_arena *arena;
    p2pi_layer_table t;

    ck_ok(p2pi_arena_new(&arena));
    ck_ok(p2pi_layer_table_read(&t, "8x5/10/30/100/30", 210, arena));
    p2pi_layer_table_fuse(&t, cases[_i].most);
    ck_assert_uint_eq(t.count, cases[_i].count);
    ck_assert_uint_eq(p2pi_layer_size(&t.layer[0]), cases[_i].first);
    ck_assert_uint_eq(p2pi_layer_size(&t.layer[t.count - 1]), cases[_i].last);
    for (size_t i = 0, begin = 0; i < t.count; begin += p2pi_layer_size(&t.layer[i++]))
        ck_assert_uint_eq(t.layer[i].begin, begin);
    p2pi_arena_destroy(&arena);
}
END_TEST

/* The largest remainder method rounds 2.5, 2.4 and 5.1 to 3, 2 and 5. Each layer gets at least 1. */
START_TEST(a_count_is_divided_by_size)
{
    static const uint64_t parts[][3] = { { 3, 2, 5 }, { 1, 1, 1 }, { 25, 24, 51 } };
    static const uint64_t counts[] = { 10, 1, 100 };
    p2pi_arena *arena;
    p2pi_layer_table t;

    ck_ok(p2pi_arena_new(&arena));
    ck_ok(p2pi_layer_table_read(&t, "25/24/51", 100, arena));
    for (size_t i = 0; i < t.count; i++)
        ck_assert_uint_eq(p2pi_layer_table_part(&t, i, counts[_i]), parts[_i][i]);
    p2pi_arena_destroy(&arena);
}
END_TEST

/* The spec lists a layer of 3 entries, 4093 matrices of 2 x 4, and a layer of 5. */
START_TEST(there_may_be_4095_layers)
{
    p2pi_arena *arena;
    p2pi_layer_table t;

    ck_ok(p2pi_arena_new(&arena));
    ck_ok(p2pi_layer_table_read(&t, "3/2x4*4093/5", 8 * 4093 + 8, arena));
    ck_assert_uint_eq(t.count, 4095);
    ck_assert_uint_eq(t.layer[4093].begin, 3 + 8 * 4092);
    ck_assert_uint_eq(t.layer[4094].rows, 5);
    ck_fails(p2pi_layer_table_read(&t, "2*4096", 8192, arena), P2P_EINVAL, "expected 1 to 4095");
    ck_fails(p2pi_layer_table_read(&t, "2*0/4", 4, arena), P2P_EINVAL, "add up to 4");
    ck_fails(p2pi_layer_table_read(&t, "2*3", 4, arena), P2P_EINVAL, "add up to 4");
    p2pi_arena_destroy(&arena);
}
END_TEST

START_TEST(choices_are_of_layers_that_there_are)
{
    static const char *const refused[][2] = { { "2=sign", "layers from 0 to 1" },
                                              { "0", "expected LAYER" },
                                              { "x=sign", "layers from 0 to 1" },
                                              { "0=ef14(sign)", "put the memory outside" },
                                              { "0=sing", "sing" } };
    const p2p_vector_shape shape = { 100, P2P_F64, 1 };
    char spec[128];
    p2p_compressor *c;

    snprintf(spec, sizeof spec, "layers(topk,sizes=50*2,others=(%s))", refused[_i][0]);
    ck_assert(p2p_compressor_new(&c, spec, &shape) != P2P_OK);
    ck_assert_msg(strstr(p2p_last_error(), refused[_i][1]) != NULL, "%s", p2p_last_error());
}
END_TEST

START_TEST(each_layer_has_a_codec)
{
    const p2p_vector_shape shape = { 50, P2P_F64, 1 };
    p2pi_arena *arena;
    p2pi_codec *c;

    ck_ok(p2pi_arena_new(&arena));
    ck_ok(p2pi_codec_open(&c, "layers(sign,sizes=40/10)", &shape, arena));
    ck_assert_uint_eq(p2pi_codec_of_layer(c, 0)->shape.dim, 40);
    ck_assert_uint_eq(p2pi_codec_of_layer(c, 1)->shape.dim, 10);
    ck_assert_ptr_null(p2pi_codec_of_layer(c, 2));
    ck_ok(p2pi_codec_open(&c, "sign", &shape, arena));
    ck_assert_ptr_null(p2pi_codec_of_layer(c, 0));
    p2pi_arena_destroy(&arena);
}
END_TEST

/* A count is divided among the layers, so the part of one layer depends on the others. */
START_TEST(layers_are_independent_without_counts_and_own_sizes)
{
    static const p2p_layer layers[] = { { "weights", 8, 5, 0, 0 }, { "bias", 10, 1, 40, 0 } };
    static const struct {
        const char *spec;
        int are_independent;
    } cases[] = { { "layers(topk:k=10%)", 1 },
                  { "scaled(layers(randk:k=10%))", 1 },
                  { "layers(topk:k=5)", 0 },
                  { "layers(scaled(randk:k=5))", 0 },
                  { "layers(sign,sizes=25/25)", 0 },
                  { "layers(sign,fuse=50)", 0 },
                  { "layers(sign,others=(1=identity))", 0 },
                  { "sign", 0 } };
    const p2p_vector_shape shape = { 50, P2P_F64, 1 };
    p2pi_arena *arena;
    p2pi_codec *c;

    ck_ok(p2pi_arena_new(&arena));
    ck_ok(p2pi_codec_open_layered(&c, cases[_i].spec, &shape, (p2pi_layers){ layers, 2 }, arena));
    ck_assert_int_eq(p2pi_layers_are_independent(c), cases[_i].are_independent);
    p2pi_arena_destroy(&arena);
}
END_TEST

/* k=7 is divided among the layers, even inside a wrapper. The last spec keeps 1 entry of layer 0 and 6 of layer 1. */
START_TEST(a_count_in_a_spec_is_of_the_whole_vector)
{
    static const char *const specs[] = { "layers(topk:k=7,sizes=50/50)", "layers(scaled(topk:k=7+qinf),sizes=50/50)",
                                         "layers(topk:k=50%,sizes=2/98,others=(1=topk:k=6))" };
    const p2p_vector_shape shape = { 100, P2P_F64, 1 };
    const p2p_message_context env = { .seed = 1, .node = 0, .round = 0, .slot = 0, .scale = 1 };
    double x[100], y[100];
    uint8_t bytes[4096];
    size_t len, kept = 0;
    p2p_compressor *c;

    for (size_t i = 0; i < 100; i++)
        x[i] = 1;
    ck_ok(p2p_compressor_new(&c, specs[_i], &shape));
    ck_ok(p2p_compressor_encode(c, (p2p_view){ x, 100, P2P_F64 }, &env, bytes, sizeof bytes, &len));
    ck_ok(p2p_compressor_decode(c, &env, bytes, len, (p2p_vec){ y, 100, P2P_F64 }));
    for (size_t i = 0; i < 100; i++)
        kept += y[i] != 0;
    ck_assert_uint_eq(kept, 7);
    p2p_compressor_destroy(&c);
}
END_TEST

Suite *
layer_table_suite(void)
{
    Suite *s = suite_create("layer_table");
    TCase *tc = tcase_create("layers");

    tcase_add_loop_test(tc, layers_are_fused_up_to_a_size, 0, 4);
    tcase_add_loop_test(tc, a_count_is_divided_by_size, 0, 3);
    tcase_add_loop_test(tc, a_count_in_a_spec_is_of_the_whole_vector, 0, 3);
    tcase_add_test(tc, there_may_be_4095_layers);
    tcase_add_loop_test(tc, choices_are_of_layers_that_there_are, 0, 5);
    tcase_add_test(tc, each_layer_has_a_codec);
    tcase_add_loop_test(tc, layers_are_independent_without_counts_and_own_sizes, 0, 8);
    suite_add_tcase(s, tc);
    return s;
}
