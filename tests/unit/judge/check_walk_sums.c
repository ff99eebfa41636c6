/* The code of the sums of the walk test, which arrives from other sites. */
#include "core/judge/numerics/walk_test.h"
#include "runner.h"

#include <p2popt/random.h>
#include <stdlib.h>
#include <string.h>

enum { DIM = 5, GROUND = 7, SEEDS = 20 };

static p2pi_walk_sums *
new_sums(uint32_t ground)
{
    p2pi_walk_sums *sums = malloc(p2pi_walk_sums_bytes(DIM, P2PI_WALK_FAN));

    ck_assert_ptr_nonnull(sums);
    p2pi_walk_sums_clear(sums, P2PI_WALK_FAN, DIM, ground);
    return sums;
}

/* Returns the code of random sums, which the caller frees. */
static uint8_t *
draw_code(int seed, p2pi_walk_sums *sums, size_t *len)
{
    p2p_random random = p2p_random_open((uint64_t)seed, 0, 0, P2P_STREAM_METHOD);
    uint8_t *code = malloc(p2pi_walk_sums_bytes(DIM, P2PI_WALK_FAN));
    uint32_t word;

    ck_assert_ptr_nonnull(code);
    for (size_t w = 0; w < sums->count; w++) {
        p2p_random_words(&random, 1, &word);
        sums->of[w].length = word % (P2PI_WALK_STEPS + 1);
        p2p_random_normal(&random, P2PI_WALK_STEPS, sums->of[w].rise);
    }
    *len = p2pi_walk_sums_write(sums, code);
    ck_assert_uint_le(*len, p2pi_walk_sums_bytes(DIM, P2PI_WALK_FAN));
    return code;
}

START_TEST(a_sum_has_the_steps_that_all_sites_have_taken)
{
    p2pi_walk_sums *sum = new_sums(GROUND), *a = new_sums(GROUND), *b = new_sums(GROUND);
    size_t of_a, of_b;
    uint8_t *first = draw_code(_i, a, &of_a), *second = draw_code(SEEDS + _i, b, &of_b);

    ck_assert(p2pi_walk_sums_add(sum, first, of_a) && p2pi_walk_sums_add(sum, second, of_b) && !sum->is_void);
    for (size_t w = 0; w < sum->count; w++) {
        ck_assert_uint_eq(sum->of[w].length, a->of[w].length < b->of[w].length ? a->of[w].length : b->of[w].length);
        for (size_t j = 0; j < sum->of[w].length; j++)
            ck_assert_double_eq(sum->of[w].rise[j], a->of[w].rise[j] + b->of[w].rise[j]);
    }
    free(first), free(second), free(sum), free(a), free(b);
}
END_TEST

START_TEST(a_truncated_code_or_another_ground_voids_the_sums)
{
    p2pi_walk_sums *sum = new_sums(GROUND + 1), *own = new_sums(GROUND);
    size_t len;
    uint8_t *code = draw_code(_i, own, &len);

    ck_assert(!p2pi_walk_sums_add(sum, code, len) && sum->is_void);
    for (size_t cut = 0; cut < len; cut++) {
        p2pi_walk_sums_clear(sum, P2PI_WALK_FAN, DIM, GROUND);
        ck_assert(!p2pi_walk_sums_add(sum, code, cut) && sum->is_void);
    }
    free(code), free(sum), free(own);
}
END_TEST

Suite *walk_sums_suite(void);

Suite *
walk_sums_suite(void)
{
    Suite *suite = suite_create("walk_sums");
    TCase *tc = tcase_create("walk_sums");

    tcase_add_loop_test(tc, a_sum_has_the_steps_that_all_sites_have_taken, 0, SEEDS);
    tcase_add_loop_test(tc, a_truncated_code_or_another_ground_voids_the_sums, 0, 2);
    suite_add_tcase(suite, tc);
    return suite;
}
