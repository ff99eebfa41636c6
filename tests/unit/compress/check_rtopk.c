/* rtopk against its definition, and its convergence with a reference. */
#include "runner.h"

#include <math.h>
#include <p2popt/compressor.h>

Suite *rtopk_suite(void);

enum { D = 12, K = 2, R = 5, DRAWS = 2000 };

static const double x[D] = { 3, -12, 1, 8, -5, 7, -10, 2, 9, -4, 6, 11 };

static void
compress(uint32_t round, const double *v, double *q)
{
    const p2p_message_context env = { .seed = 1, .node = 0, .round = round, .slot = 0, .scale = 1 };
    p2p_compressor *c;
    uint8_t bytes[256];
    size_t len;

    ck_ok(p2p_compressor_new(&c, "rtopk:k=2,ratio=2.5", &(p2p_vector_shape){ D, P2P_F64, 1 }));
    ck_ok(p2p_compressor_encode(c, (p2p_view){ v, D, P2P_F64 }, &env, bytes, sizeof bytes, &len));
    ck_ok(p2p_compressor_decode(c, &env, bytes, len, (p2p_vec){ q, D, P2P_F64 }));
    p2p_compressor_destroy(&c);
}

/* The magnitudes are 1 to D. The tolerance is four standard deviations. */
START_TEST(k_of_the_r_largest_are_kept_equally_often)
{
    double q[D], frequency[D] = { 0 };

    for (uint32_t round = 0; round < DRAWS; round++) {
        size_t kept = 0, zeros = 0;

        compress(round, x, q);
        for (size_t i = 0; i < D; i++) {
            kept += q[i] == x[i] && fabs(x[i]) > D - R;
            zeros += q[i] == 0;
            frequency[i] += q[i] / x[i] / DRAWS;
        }
        ck_assert(kept == K && zeros == D - K);
    }
    for (size_t i = 0; i < D; i++)
        ck_assert_double_eq_tol(frequency[i], fabs(x[i]) > D - R ? (double)K / R : 0, 0.044);
}
END_TEST

/* A kept entry is sent exactly, so its error becomes 0. 50 rounds are ample for each entry to be drawn. */
START_TEST(compressed_differences_reach_the_vector)
{
    double error[D], q[D];

    memcpy(error, x, sizeof x);
    for (uint32_t round = 0; round < 50; round++) {
        compress(round, error, q);
        for (size_t i = 0; i < D; i++)
            error[i] -= q[i];
    }
    ck_assert_double_eq(p2p_vec_norm2((p2p_view){ error, D, P2P_F64 }), 0);
}
END_TEST

Suite *
rtopk_suite(void)
{
    Suite *suite = suite_create("rtopk");
    TCase *tc = tcase_create("rtopk");

    tcase_add_test(tc, k_of_the_r_largest_are_kept_equally_often);
    tcase_add_test(tc, compressed_differences_reach_the_vector);
    suite_add_tcase(suite, tc);
    return suite;
}
