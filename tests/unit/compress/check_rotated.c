/* rotated(C) applies C after a random rotation, and sends a scale factor that removes the bias. */
#include "runner.h"

#include <math.h>
#include <p2popt/compressor.h>
#include <p2popt/internal/compressor_frames.h>

Suite *rotated_suite(void);

enum { D = 300, DRAWS = 400, CAP = 4096 };

static uint8_t bytes[CAP];
static size_t len;

static p2p_compressor *
open_spec(const char *spec, size_t dim)
{
    p2p_compressor *c;

    ck_ok(p2p_compressor_new(&c, spec, &(p2p_vector_shape){ dim, P2P_F64, 1 }));
    return c;
}

static void
compress(p2p_compressor *c, uint32_t round, p2p_view x, p2p_vec q)
{
    const p2p_message_context env = { .seed = 1, .node = 0, .round = round, .slot = 0, .scale = 1 };

    ck_ok(p2p_compressor_encode(c, x, &env, bytes, CAP, &len));
    ck_ok(p2p_compressor_decode(c, &env, bytes, len, q));
}

/*
 * The rotation works on blocks whose length is a power of two. They overlap almost fully at 129, and hardly at 255.
 */
START_TEST(the_rotation_is_undone)
{
    static const size_t dims[] = { 1, 2, 3, 128, 129, 255 };
    double x[D], q[D];
    const p2p_view in = { x, dims[_i], P2P_F64 };
    const p2p_vec out = { q, dims[_i], P2P_F64 };
    p2p_compressor *c = open_spec("rotated(identity)", in.dim);

    for (size_t i = 0; i < in.dim; i++)
        x[i] = sin((double)i + 1);
    compress(c, 0, in, out);
    ck_assert_double_lt(p2p_vec_distance(in, p2p_view_of(out)), 1e-13);
    p2p_compressor_destroy(&c);
}
END_TEST

/*
 * Plain sign loses almost all of a vector with one nonzero entry, and plain binary needs its range. After rotation,
 * the relative squared error is w = pi/2 - 1 in theory, and that of the mean of unbiased draws is w / DRAWS.
 */
START_TEST(one_bit_keeps_a_single_entry_without_bias)
{
    static const size_t places[] = { 0, D / 2, D - 1 };
    static const double sizes[] = { 1, 1e-200, 1e200 };
    const double size = sizes[_i % 3], w = acos(-1) / 2 - 1;
    double x[D] = { 0 }, q[D], sum[D] = { 0 }, error = 0;
    const p2p_view in = { x, D, P2P_F64 };
    const p2p_vec out = { q, D, P2P_F64 }, mean = { sum, D, P2P_F64 };
    p2p_compressor *c = open_spec(_i < 3 ? "rotated(sign)" : "rotated(binary)", D);

    for (uint32_t round = 0; round < DRAWS; round++) {
        x[places[_i % 3]] = size;
        compress(c, round, in, out);
        x[places[_i % 3]] = 1;
        p2p_vec_scale(out, 1 / size);
        ck_assert_double_eq_tol(q[places[_i % 3]], 1, 1e-5); /* the error is orthogonal to x */
        error += pow(p2p_vec_distance(in, p2p_view_of(out)), 2) / DRAWS;
        p2p_vec_axpy(mean, 1.0 / DRAWS, p2p_view_of(out));
    }
    ck_assert_double_lt(error, w + 0.03);
    ck_assert_double_lt(p2p_vec_distance(in, p2p_view_of(mean)), 1.25 * sqrt(w / DRAWS));
    p2p_compressor_destroy(&c);
}
END_TEST

START_TEST(the_factor_is_the_upper_half_of_a_little_endian_double)
{
    static const uint8_t three[] = { 0x00, 0x00, 0x08, 0x40 }, high_bytes[] = { 0xc0, 0x7f };
    const p2p_message_context env = { .seed = 1, .node = 0, .round = 0, .slot = 0, .scale = 1 };
    const double x = -3;
    double q;
    p2p_compressor *c = open_spec("rotated(sign)", 1);

    compress(c, 0, (p2p_view){ &x, 1, P2P_F64 }, (p2p_vec){ &q, 1, P2P_F64 });
    ck_assert_double_eq(q, x);
    ck_assert_mem_eq(bytes, three, sizeof three);
    bytes[2] = 0xf8;
    for (size_t i = 0; i < sizeof high_bytes; i++) { /* a negative number, and NaN */
        bytes[3] = high_bytes[i];
        ck_fails(p2p_compressor_check(c, &env, bytes, len), P2P_EPROTO, "the scale of the rotated vector");
    }
    p2p_compressor_destroy(&c);
}
END_TEST

START_TEST(only_an_unbiased_compressor_passes_on_its_class)
{
    p2p_compressor *unbiased = open_spec("rotated(randk:k=25%)", D), *biased = open_spec("rotated(topk:k=25%)", D);

    ck_assert_uint_eq(p2p_compressor_constants_of(unbiased)->traits, P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_RANDOM);
    ck_assert_double_eq_tol(p2p_compressor_constants_of(unbiased)->omega, 3, 1e-12);
    ck_assert_uint_eq(p2p_compressor_constants_of(biased)->traits, P2P_COMPRESSOR_RANDOM);
    p2p_compressor_destroy(&unbiased);
    p2p_compressor_destroy(&biased);
    ck_fails(p2p_compressor_new(&biased, "rotated(ef14(sign))", &(p2p_vector_shape){ D, P2P_F64, 1 }), P2P_EINVAL,
             "cannot wrap a compressor with memory");
}
END_TEST

Suite *
rotated_suite(void)
{
    Suite *suite = suite_create("rotated");
    TCase *tc = tcase_create("rotated");

    tcase_add_loop_test(tc, the_rotation_is_undone, 0, 6);
    tcase_add_loop_test(tc, one_bit_keeps_a_single_entry_without_bias, 0, 6);
    tcase_add_test(tc, the_factor_is_the_upper_half_of_a_little_endian_double);
    tcase_add_test(tc, only_an_unbiased_compressor_passes_on_its_class);
    suite_add_tcase(suite, tc);
    return suite;
}
