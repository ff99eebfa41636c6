/* Each shortcut of the pipeline gives the results of the general code. */
#include "runner.h"

#include "core/base/numeric/flush.h"
#include "core/compress/collective.h"
#include "core/compress/kernels/reals.h"
#include "core/compress/measured_error.h"

#include <math.h>
#include <p2popt/random.h>
#include <string.h>

#define COUNT(array) (int)(sizeof(array) / sizeof *(array))

enum { D = 40037 };

static const p2p_message_context env = { .seed = 3, .scale = 1 };
static double normal[D], input[D], results[2][D];
static uint8_t message[32 * D];

static p2p_vec
normal_vector(p2p_dtype type)
{
    p2p_random r = p2p_random_open(5, 0, 0, 0);
    const p2p_vec x = { input, D, type };

    p2p_random_normal(&r, D, normal);
    p2p_vec_convert(x, (p2p_view){ normal, D, P2P_F64 });
    return x;
}

/* y = C(x), and then y += 0.3 C(x). */
static p2p_status
round_trip(const char *spec, p2p_vec x, double *result)
{
    const p2p_vec y = { result, D, x.type };
    p2p_compressor *c;
    p2p_status st;
    size_t len;

    ck_ok(p2p_compressor_new(&c, spec, &(p2p_vector_shape){ D, x.type, 1 }));
    if ((st = p2p_compressor_encode(c, p2p_view_of(x), &env, message, sizeof message, &len)) == P2P_OK) {
        ck_ok(p2p_compressor_decode(c, &env, message, len, y));
        ck_ok(p2p_compressor_axpy(c, &env, message, len, 1, 0.3, y));
    }
    p2p_compressor_destroy(&c);
    return st;
}

/* Each pair decodes to the same values, but only the first spec has a fast path. */
static const char *const packed[][2] = {
    { "sign", "sign:code=gamma" },
    { "qinf:bits=4", "qinf:bits=4,code=gamma" },
    { "qinf:bits=6,code=fixed", "qinf:bits=6,code=gamma" },
    { "scaled(qinf:bits=2)", "scaled(qinf:bits=2,code=gamma)" },
    { "fp:type=f16", "fp:type=f16,code=gamma" },
    { "fp:type=bf16", "fp:type=bf16,code=gamma" },
};

START_TEST(packed_symbols_have_the_values_of_listed_ones)
{
    const p2p_vec x = normal_vector((p2p_dtype)(_i % 2));

    for (int k = 0; k < 2; k++)
        ck_ok(round_trip(packed[_i / 2][k], x, results[k]));
    ck_assert(memcmp(results[0], results[1], D * p2p_dtype_size(x.type)) == 0);
}
END_TEST

/*
 * A list of 16 floats takes the fast conversion to 16 bits, and one of 17 the general one. The bit patterns cover all
 * exponents, and lie on and next to rounding ties.
 */
START_TEST(lists_of_any_length_round_to_the_same_halves)
{
    const p2pi_real format = _i ? P2PI_REAL_BF16 : P2PI_REAL_F16;
    const unsigned flush = p2pi_flush_enter();
    int equal = 1;

    for (uint32_t high = 0; high < 1 << 16; high++) {
        float x[17] = { 0 }, y[2][17];
        uint8_t bytes[2][64];
        int fits[2];

        for (uint32_t i = 0; i < 16; i++)
            memcpy(&x[i], &(uint32_t){ (high << 16 | i << 12) + high % 3 - 1 }, sizeof *x);
        if (p2p_vec_first_nonfinite((p2p_view){ x, 16, P2P_F32 }) < 16)
            continue;
        for (size_t k = 0; k < 2; k++)
            if ((fits[k] = p2pi_reals_store(format, (p2p_view){ x, 16 + k, P2P_F32 }, bytes[k]) == 16 + k))
                p2pi_reals_load(format, bytes[k], (p2p_vec){ y[k], 16 + k, P2P_F32 });
        equal &= fits[0] == fits[1] && (!fits[0] || (!memcmp(bytes[0], bytes[1], 32) && !memcmp(y[0], y[1], 64)));
    }
    p2pi_flush_leave(flush);
    ck_assert(equal);
}
END_TEST

static const char *const pickers[] = { "topk",
                                       "topk:k=90%+sign",
                                       "dgc",
                                       "dgc:iters=0,k=5%",
                                       "sidco:stages=4",
                                       "sidco:dist=gamma",
                                       "sidco:sample=999,stages=3" };

/* A picker is a sparsifier that selects entries by their magnitude. It must name the first non-finite entry. */
START_TEST(pickers_refuse_entries_that_are_not_finite)
{
    const p2p_vec x = normal_vector((p2p_dtype)(_i % 2));

    p2p_vec_set(x, D - 1, NAN);
    ck_fails(round_trip(pickers[_i / 2], x, results[0]), P2P_EINVAL, "entry 40036 is not finite");
    p2p_vec_fill(x, 1);
    p2p_vec_set(x, 30000, -INFINITY);
    ck_fails(round_trip(pickers[_i / 2], x, results[0]), P2P_EINVAL, "entry 30000 is not finite");
    p2p_vec_fill(x, NAN);
    ck_fails(round_trip(pickers[_i / 2], x, results[0]), P2P_EINVAL, "entry 0 is not finite");
}
END_TEST

/* Every second entry is 0 in the first pass, and a multiple of the smallest subnormal number in the second. */
START_TEST(pickers_take_denormals_for_zeros)
{
    const p2p_vec x = normal_vector((p2p_dtype)(_i % 2));
    const double tiny = x.type == P2P_F32 ? 0x1p-149 : 0x1p-1074;

    for (int k = 0; k < 2; k++) {
        for (size_t i = 0; i < D; i += 2)
            p2p_vec_set(x, i, k * tiny * (double)i);
        ck_ok(round_trip(pickers[_i / 2], x, results[k]));
    }
    ck_assert(memcmp(results[0], results[1], D * p2p_dtype_size(x.type)) == 0);
}
END_TEST

/*
 * The measured relative squared error must match the theory for normal entries, whose mean magnitude is sqrt(2 / pi).
 */
START_TEST(a_sample_gives_the_error_of_a_long_vector)
{
    enum { LONG = 600000 };
    const struct {
        const char *spec;
        double error;
    } cases[] = { { "sign", 1 - 2 / M_PI }, { "qsgd:levels=16", sqrt(2 * LONG / M_PI) / 16 - 1 } };
    p2p_compressor *c;
    double error;

    ck_ok(p2p_compressor_new(&c, cases[_i].spec, &(p2p_vector_shape){ LONG, P2P_F32, 1 }));
    ck_ok(p2pi_measured_error(p2pi_compressor_codec(c), &error));
    ck_assert_double_eq_tol(error / cases[_i].error, 1, 0.03);
    p2p_compressor_destroy(&c);
}
END_TEST

/*
 * One draw of these compressors has an error that is far from the expected one. The measurement must still be near
 * the relative variance, which is 1 / p - 1 for bernoulli and d - 1 for jl.
 */
START_TEST(an_unlucky_draw_does_not_count)
{
    const struct {
        const char *spec;
        double error;
    } cases[] = { { "bernoulli:whole=1,p=0.1", 9 }, { "lhc(bernoulli:whole=1,p=0.1)", 9 }, { "jl:m=1", 4999 } };
    p2p_compressor *c;
    double error;

    ck_ok(p2p_compressor_new(&c, cases[_i].spec, &(p2p_vector_shape){ 5000, P2P_F32, 1 }));
    ck_ok(p2pi_measured_error(p2pi_compressor_codec(c), &error));
    ck_assert_double_eq_tol(error / cases[_i].error, 1, 0.3);
    p2p_compressor_destroy(&c);
}
END_TEST

/*
 * From the second round, the matrix is multiplied by a factor of its own magnitude, which could overflow or
 * underflow. A constant matrix has rank 1, so it must be recovered.
 */
START_TEST(powersgd_works_at_both_ends_of_the_range_of_floats)
{
    const p2p_vec x = { input, 400, P2P_F32 }, y = { results[0], 400, P2P_F32 };
    p2p_compressor *c;
    size_t len;

    p2p_vec_fill(x, _i ? 1e30 : 1e-30);
    ck_ok(p2p_compressor_new(&c, "powersgd:rank=1", &(p2p_vector_shape){ 400, P2P_F32, 1 }));
    for (int round = 0; round < 2; round++)
        ck_ok(p2p_compressor_encode(c, p2p_view_of(x), &env, message, sizeof message, &len));
    ck_ok(p2p_compressor_decode(c, &env, message, len, y));
    ck_assert_double_lt(p2p_vec_distance(p2p_view_of(x), p2p_view_of(y)), 1e-5 * p2p_vec_norm2(p2p_view_of(x)));
    p2p_compressor_destroy(&c);
}
END_TEST

Suite *
shortcuts_suite(void)
{
    Suite *suite = suite_create("shortcuts");
    TCase *tc = tcase_create("shortcuts");

    tcase_add_loop_test(tc, packed_symbols_have_the_values_of_listed_ones, 0, 2 * COUNT(packed));
    tcase_add_loop_test(tc, lists_of_any_length_round_to_the_same_halves, 0, 2);
    tcase_add_loop_test(tc, pickers_refuse_entries_that_are_not_finite, 0, 2 * COUNT(pickers));
    tcase_add_loop_test(tc, pickers_take_denormals_for_zeros, 0, 2 * COUNT(pickers));
    tcase_add_loop_test(tc, a_sample_gives_the_error_of_a_long_vector, 0, 2);
    tcase_add_loop_test(tc, an_unlucky_draw_does_not_count, 0, 3);
    tcase_add_loop_test(tc, powersgd_works_at_both_ends_of_the_range_of_floats, 0, 2);
    suite_add_tcase(suite, tc);
    return suite;
}
