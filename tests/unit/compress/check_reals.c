/* Wire formats: every pattern of the short ones, rounding to nearest even and up, what does not fit. */
#include "runner.h"

#include "core/compress/coding/bits.h"
#include "core/compress/kernels/reals.h"

#include <math.h>

static const p2pi_real formats[] = { P2PI_REAL_F32, P2PI_REAL_F64, P2PI_REAL_F16, P2PI_REAL_BF16 };

START_TEST(short_patterns_survive)
{
    p2pi_real format = _i ? P2PI_REAL_BF16 : P2PI_REAL_F16;

    for (unsigned pattern = 0; pattern < 65536; pattern++) {
        uint8_t bytes[2] = { (uint8_t)pattern, (uint8_t)(pattern >> 8) }, again[2];
        double v = p2pi_real_load(format, bytes);

        if (isnan(v))
            continue;
        p2pi_real_store(format, v, again);
        ck_assert_msg(again[0] == bytes[0] && again[1] == bytes[1], "pattern %04x, %g", pattern, v);
        ck_assert(p2pi_real_near(format, v) == v);
    }
}
END_TEST

/*
 * Above 1, the spacing is 2^-10 in binary16 and 2^-7 in bfloat16, so odd multiples of 2^-11 and 2^-8 are ties. The
 * largest binary16 number is 65504, and 65520 is halfway from there to 2^16. Its subnormals are multiples of 2^-24.
 * The largest bfloat16 number is about 3.39e38.
 */
START_TEST(halves_round_to_even)
{
    ck_assert(p2pi_real_near(P2PI_REAL_F16, 1 + 0x1p-11) == 1);
    ck_assert(p2pi_real_near(P2PI_REAL_F16, 1 + 3 * 0x1p-11) == 1 + 0x1p-9);
    ck_assert(p2pi_real_near(P2PI_REAL_F16, 1 + 0x1.01p-11) == 1 + 0x1p-10);
    ck_assert(p2pi_real_near(P2PI_REAL_F16, 65519) == 65504);
    ck_assert(isinf(p2pi_real_near(P2PI_REAL_F16, 65520)));
    ck_assert(p2pi_real_near(P2PI_REAL_F16, 0x1p-25) == 0);
    ck_assert(p2pi_real_near(P2PI_REAL_F16, 0x1.8p-24) == 0x1p-23);
    ck_assert(p2pi_real_near(P2PI_REAL_F16, -0x1.8p-24) == -0x1p-23);
    ck_assert(p2pi_real_near(P2PI_REAL_BF16, 1 + 0x1p-8) == 1);
    ck_assert(p2pi_real_near(P2PI_REAL_BF16, 1 + 3 * 0x1p-8) == 1 + 0x1p-6);
    ck_assert(isinf(p2pi_real_near(P2PI_REAL_BF16, 3.4e38)));
    ck_assert(isinf(p2pi_real_near(P2PI_REAL_BF16, 1e300)));
    ck_assert(isinf(p2pi_real_near(P2PI_REAL_F32, 1e39)));
}
END_TEST

/* The factor 1.37 is arbitrary. The largest binary16 number is 65504, so anything above it rounds up to infinity. */
START_TEST(rounding_up_is_the_next_number)
{
    p2pi_real format = formats[_i];

    for (double v = 1e-4; v < 1e4; v *= 1.37) {
        double up = p2pi_real_up(format, v), near = p2pi_real_near(format, v);

        ck_assert(up >= v && up - v <= 2 * p2pi_real_unit(format) * v);
        ck_assert(near == up || near < v);
        ck_assert(p2pi_real_up(format, up) == up);
    }
    ck_assert(p2pi_real_up(format, 0) == 0);
    ck_assert(isinf(p2pi_real_up(P2PI_REAL_F16, 65505)));
}
END_TEST

/*
 * Both functions return the index of the first bad entry, or the length 4 if there is none. 1e300 overflows a float.
 */
START_TEST(entries_that_do_not_fit_are_found)
{
    double x[4] = { 1, -2, 1e300, 3 };
    float f[4];
    uint8_t bytes[32];
    p2p_view view = { x, 4, P2P_F64 };
    p2p_vec y = { f, 4, P2P_F32 };

    ck_assert_uint_eq(p2pi_reals_store(P2PI_REAL_F32, view, bytes), 2);
    ck_assert_uint_eq(p2pi_reals_store(P2PI_REAL_F64, view, bytes), 4);
    ck_assert_uint_eq(p2pi_reals_first_bad(P2PI_REAL_F64, bytes, 4, P2P_F64), 4);
    ck_assert_uint_eq(p2pi_reals_first_bad(P2PI_REAL_F64, bytes, 4, P2P_F32), 2);
    p2pi_reals_load(P2PI_REAL_F64, bytes, y);
    ck_assert(f[1] == -2 && isinf(f[2]));
    x[3] = NAN;
    p2pi_reals_store(P2PI_REAL_F64, view, bytes);
    ck_assert_uint_eq(p2pi_reals_first_bad(P2PI_REAL_F64, bytes, 4, P2P_F64), 3);
}
END_TEST

/*
 * Converting a whole vector must agree with converting each number. The values range from the subnormals of binary16
 * to its limit, and fill more than one of the blocks in which vectors are converted.
 */
START_TEST(lists_are_numbers_one_by_one)
{
    enum { N = 2500 };
    const p2pi_real format = formats[_i / 2];
    const p2p_dtype type = _i % 2 ? P2P_F64 : P2P_F32;
    static double memory[N], decoded[N];
    static uint8_t bytes[8 * N + P2PI_BITS_SPARE];
    const size_t width = p2pi_real_bytes(format);
    p2p_vec x = { memory, N, type }, y = { decoded, N, type };

    for (size_t i = 0; i < N; i++)
        p2p_vec_set(x, i, (i % 3 ? 1 : -1) * ldexp(1 + (double)(i % 512) * 0x1p-9 + 0x1p-12, (int)(i % 44) - 28));
    p2p_vec_set(x, N - 1, 65519);
    ck_assert_uint_eq(p2pi_reals_store(format, p2p_view_of(x), bytes), N);
    ck_assert_uint_eq(p2pi_reals_first_bad(format, bytes, N, type), N);
    p2pi_reals_load(format, bytes, y);
    for (size_t i = 0; i < N; i++) {
        const double v = p2p_vec_get(p2p_view_of(x), i);
        uint8_t one[8];

        p2pi_real_store(format, v, one);
        ck_assert_msg(memcmp(bytes + i * width, one, width) == 0, "entry %zu, %g", i, v);
        ck_assert(p2p_vec_get(p2p_view_of(y), i) ==
                  (type == P2P_F32 ? (float)p2pi_real_load(format, one) : p2pi_real_load(format, one)));
    }
    if (format == P2PI_REAL_F16) {
        p2p_vec_set(x, N - 2, -65520);
        ck_assert_uint_eq(p2pi_reals_store(format, p2p_view_of(x), bytes), N - 2);
        bytes[2 * 1500 + 1] = 0x7C; /* an infinity, or NaN */
        ck_assert_uint_eq(p2pi_reals_first_bad(format, bytes, N, type), 1500);
    }
}
END_TEST

Suite *
reals_suite(void)
{
    Suite *suite = suite_create("reals");
    TCase *tc = tcase_create("formats");

    tcase_add_loop_test(tc, short_patterns_survive, 0, 2);
    tcase_add_test(tc, halves_round_to_even);
    tcase_add_loop_test(tc, rounding_up_is_the_next_number, 0, 4);
    tcase_add_test(tc, entries_that_do_not_fit_are_found);
    tcase_add_loop_test(tc, lists_are_numbers_one_by_one, 0, 8);
    suite_add_tcase(suite, tc);
    return suite;
}
