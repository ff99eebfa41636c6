/* The replicas of gossip-lbfgs without a network: their agreement, their certificate and their decoder. */
#include "replica_pool.h"
#include "runner.h"

#include <math.h>

enum { DIM = 20, TRIPS_MAX = 200 };

static replica_pool pool;

static void
close_pool(void)
{
    pool_close(&pool);
}

static bool
have_same_point(void)
{
    for (size_t rank = 1; rank < POOL_NODES; rank++)
        if (memcmp(pool.replicas->model.x.data, pool.replicas[rank].model.x.data, DIM * sizeof(double)) != 0)
            return false;
    return true;
}

static void
run_to_verdict(void)
{
    while (!pool.replicas->is_acknowledged) {
        ck_assert_uint_lt(pool.round, TRIPS_MAX);
        pool_trip(&pool);
    }
    for (size_t rank = 0; rank < POOL_NODES; rank++)
        ck_assert(pool.replicas[rank].is_acknowledged && pool.replicas[rank].verdict.result.passes);
    ck_assert(have_same_point());
}

static double
mean_value(p2p_vec x)
{
    double sum = 0, value;

    for (size_t rank = 0; rank < POOL_NODES; rank++) {
        ck_ok(p2p_problem_value(pool.problems[rank], p2p_view_of(x), NULL, 0, &value));
        sum += value;
    }
    return sum / POOL_NODES;
}

/* With equal curvatures, the bound is exact, so it would fall below the gap if it ignored the coarse first grid. */
START_TEST(the_certificate_allows_for_quantisation)
{
    static const char *const specs[] = { "quadratic:dim=20,mu=1,L=1", "quadratic:dim=20,mu=1,L=1000" };
    const char *spec = specs[_i % 2];

    pool_open(&pool, spec, DIM, NULL, 1e-20);
    run_to_verdict();
    const double least = mean_value(pool.replicas->model.b);

    pool_close(&pool);
    pool_open(&pool, spec, DIM, NULL, pow(10, 2 - _i / 2));
    run_to_verdict();
    ck_assert_int_eq(pool.replicas->verdict.result.measure, P2P_MEASURE_SUBOPTIMALITY_BOUND);
    ck_assert_double_le(mean_value(pool.replicas->model.b) - least, pool.replicas->verdict.result.optimality + 1e-14);
}
END_TEST

/* Replica 2 reads another beta than the others, which stands for any difference in its arithmetic. */
static void
mislead_one_replica(void)
{
    enum { AT_BETA = 5 };

    pool_write(&pool);
    ck_ok(pool_read(&pool, 0));
    ck_ok(pool_read(&pool, 1));
    pool.messages[0][AT_BETA] ^= 1;
    ck_ok(pool_read(&pool, 2));
}

START_TEST(a_difference_is_detected_and_repaired)
{
    pool_open(&pool, NULL, DIM, NULL, NAN);
    for (int trip = 0; trip < 1 + _i; trip++)
        pool_trip(&pool);
    mislead_one_replica();
    ck_assert(!have_same_point());
    pool_trip(&pool);
    pool_trip(&pool);
    ck_assert(have_same_point());
    run_to_verdict();
    ck_assert_uint_eq(pool.replicas->s->mismatches, 0); /* or resuming the finished run would add them up */
}
END_TEST

START_TEST(repeated_differences_end_the_method)
{
    pool_open(&pool, NULL, DIM, NULL, NAN);
    for (int differences = 0; differences < 3; differences++) {
        ck_assert(!p2pi_replica_gives_up(pool.replicas));
        pool_trip(&pool);
        mislead_one_replica();
        pool_trip(&pool);
        pool_trip(&pool);
    }
    for (size_t rank = 0; rank < POOL_NODES; rank++)
        ck_assert(p2pi_replica_gives_up(&pool.replicas[rank]));
}
END_TEST

/* A new tree costs one trip to find out that all nodes still have the same model. */
START_TEST(a_regrouping_keeps_a_common_model)
{
    pool_open(&pool, NULL, DIM, NULL, NAN);
    for (int trip = 0; trip < 5; trip++)
        pool_trip(&pool);
    for (size_t rank = 0; rank < POOL_NODES; rank++)
        p2pi_replica_regroup(&pool.replicas[rank], POOL_NODES);
    pool_trip(&pool);
    ck_assert_uint_eq(pool.replicas->model.head->trips, 5);
    run_to_verdict();
}
END_TEST

/* The runs pass through every kind of trip. A spare replica reads the wrong messages, because they spoil its sums. */
START_TEST(every_truncation_and_extension_is_refused)
{
    static replica_pool spare;
    const char *spec = _i == 0 ? "quadratic:dim=20" : NULL;
    const size_t dim = _i == 2 ? P2PI_SMALL_DIM_MAX + 1 : DIM;

    pool_open(&pool, spec, dim, NULL, NAN);
    for (uint32_t trip = 0; !pool.replicas->is_acknowledged; trip++) {
        ck_assert_uint_lt(trip, TRIPS_MAX);
        pool_trip(&pool);
        pool_open(&spare, spec, dim, NULL, NAN);
        while (spare.round < trip)
            pool_trip(&spare);
        pool_write(&spare);
        for (size_t len = 0; len <= spare.lengths[1] + 1; len++) {
            if (len != spare.lengths[1])
                ck_assert_int_eq(p2pi_replica_read(spare.replicas, 1, spare.messages[1], len), P2P_EPROTO);
        }
        pool_close(&spare);
    }
}
END_TEST

Suite *
replicas_suite(void)
{
    Suite *suite = suite_create("replicas");
    TCase *tc = tcase_create("replicas");

    tcase_add_checked_fixture(tc, NULL, close_pool);
    tcase_add_loop_test(tc, the_certificate_allows_for_quantisation, 0, 20);
    tcase_add_loop_test(tc, a_difference_is_detected_and_repaired, 0, 4);
    tcase_add_test(tc, repeated_differences_end_the_method);
    tcase_add_test(tc, a_regrouping_keeps_a_common_model);
    tcase_add_loop_test(tc, every_truncation_and_extension_is_refused, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
