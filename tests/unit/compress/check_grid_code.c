/* The entropy code of p2p_grid_encode. */
#include "runner.h"

#include <math.h>
#include <p2popt/unstable/kernels.h>

enum { DIM = 5000 };

static double given[DIM], rounded[DIM], decoded[DIM];
static uint8_t bytes[9 * DIM + 6];

static size_t
encode_normal(size_t n, double unit, double spacing)
{
    p2p_random random = p2p_random_open(n, 0, 0, P2P_STREAM_DATA);

    p2p_random_normal(&random, n, given);
    for (size_t i = 0; i < n; i++)
        rounded[i] = given[i] *= unit;
    return p2p_grid_encode(n, rounded, spacing * unit, bytes);
}

/* Other bytes may follow the code. */
START_TEST(the_decoder_gets_the_rounded_vector)
{
    static const double units[] = { 1e-200, 1, 1e200 }, spacings[] = { 0, 1e-9, 0.1, 1, 100 };
    const double unit = units[_i % 3], spacing = spacings[_i / 3];

    for (size_t n = 1; n <= DIM; n += 1 + n / 2) {
        const size_t len = encode_normal(n, unit, spacing);

        ck_assert_uint_le(len, p2p_grid_bound(n));
        ck_assert_uint_eq(p2p_grid_decode(bytes, len, n, decoded), len);
        bytes[len] = bytes[len + 1] = 0xff;
        ck_assert_uint_eq(p2p_grid_decode(bytes, len + 2, n, decoded), len);
        ck_assert_mem_eq(decoded, rounded, n * sizeof *decoded);
        for (size_t i = 0; i < n; i++)
            if (!(fabs(rounded[i] - given[i]) <= (spacing / 2 + 1e-14) * unit))
                ck_abort_msg("entry %zu of %zu: %g instead of %g", i, n, rounded[i], given[i]);
    }
}
END_TEST

/*
 * A standard normal number on a fine grid has the entropy log2(sqrt(2 pi e) / spacing). The code may exceed it by an
 * empirical quarter of a bit. With the spacing 100, all entries round to 0 and need almost no bytes.
 */
START_TEST(the_length_is_near_the_entropy)
{
    const double spacing = 1.0 / (1 << 3 * _i), entropy = log2(sqrt(2 * 3.14159 * 2.71828) / spacing);

    ck_assert_double_eq_tol(8.0 * (double)encode_normal(DIM, 1, spacing) / DIM, entropy + 0.1, 0.15);
    ck_assert_uint_le(encode_normal(DIM, 1, 100), 5);
}
END_TEST

START_TEST(wrong_bytes_give_finite_entries_or_fail)
{
    const size_t len = encode_normal(40, 1, 0.1);

    for (size_t shorter = 0; shorter + 1 < len; shorter++)
        ck_assert_uint_le(p2p_grid_decode(bytes, shorter, 40, decoded), shorter);
    for (size_t bit = 0; bit < 8 * len; bit++) {
        size_t taken;

        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        ck_assert_uint_le(taken = p2p_grid_decode(bytes, len, 40, decoded), len);
        ck_assert(taken == 0 || p2p_vec_first_nonfinite((p2p_view){ decoded, 40, P2P_F64 }) == 40);
    }
}
END_TEST

Suite *
grid_code_suite(void)
{
    Suite *suite = suite_create("grid_code");
    TCase *tc = tcase_create("grid code");

    tcase_add_loop_test(tc, the_decoder_gets_the_rounded_vector, 0, 15);
    tcase_add_loop_test(tc, the_length_is_near_the_entropy, 0, 3);
    tcase_add_test(tc, wrong_bytes_give_finite_entries_or_fail);
    suite_add_tcase(suite, tc);
    return suite;
}
