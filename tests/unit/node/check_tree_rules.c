/*
 * Rules of the tree of the convergence checks that act only after rare timing. The stub judge (stub_judge.h) keeps the
 * root silent after its first check, so that a fault or a forged message is the only cause of what follows.
 */
#include "core/compress/coding/difference_code.h"
#include "core/preconditioner/factor_code.h"
#include "stub_judge.h"

/* Rounds in which a message crosses any of these swarms and is answered. */
enum { SETTLING = 8 };

static const stub_plan ONE_CHECK = { .checks = STUB_NEVER, .delay = STUB_NEVER };
static const stub_plan ONE_PRECOND = { .checks = STUB_NEVER, .delay = STUB_NEVER, .publishes = true };

static void
run_first_check(size_t nodes, const char *const *keys, stub_plan plan)
{
    stub_start(nodes, keys, plan);
    run_until(stub.checks == 1);
    run_rounds(SETTLING);
}

/* ---- the verdict */

/* The check has ended the run, and is then marked as outdated. */
START_TEST(an_end_gives_no_verdict_after_a_return_with_other_data)
{
    stub_start(2, KEYS("method=nids"), (stub_plan){ .checks = 2 });
    run_until(p2pi_checker_verdict(checker_of(0)).end == P2P_END_TOLERANCE);
    const p2pi_check_message news = { .wave = P2PI_WAVE_DATA_DIGESTS, .outdated = stub.facts.timestamp };

    ck_assert_int_eq(offer(0, news, NULL, 0), P2PI_NO_CHANGE);
    ck_assert_int_eq(p2pi_checker_verdict(checker_of(0)).end, P2P_END_STOPPED);
}
END_TEST

/*
 * With stragglers, the nodes' checkpoints may come from different rounds, so their partial sums would not match. Both
 * nodes resume during the countdown of the second check, whose timestamp holds the round in which it began.
 */
START_TEST(a_node_that_skips_stragglers_forgets_its_checkpointed_check)
{
    const bool skips_stragglers = _i == 1;

    run_first_check(2, KEYS("method=cold", skips_stragglers ? "straggler-timeout=1s" : NULL),
                    (stub_plan){ .checks = STUB_NEVER, .delay = 2 * SETTLING });
    const uint64_t resumed_in = node_of(0)->round;

    ck_assert_uint_eq(stub.means, 1);
    p2pi_checker_resume(checker_of(0));
    p2pi_checker_resume(checker_of(1));
    run_until(stub.checks == 2);
    ck_assert_int_eq(stub.facts.timestamp >> 32 >= resumed_in, skips_stragglers);
}
END_TEST

/* ---- the election */

/* A check on two nodes takes at most 8 hops, and the election timeout is three times that, plus the countdown. */
enum { COUNTDOWN = 2, TIMEOUT = 3 * 8 + COUNTDOWN };

static void
offer_start(uint64_t timestamp)
{
    const p2pi_check_message m = { .wave = P2PI_WAVE_START,
                                   .check = { .tree = node_of(1)->tree.digest, .timestamp = timestamp },
                                   .countdown = COUNTDOWN };

    ck_assert_int_eq(offer(1, m, NULL, 0), P2PI_NO_CHANGE);
}

/* Node 1 gets a START from node 0 in each round, which cycles through this many checks. Returns true if it claims the root role. */
static bool
claims_role_despite_waves(uint32_t checks)
{
    const uint64_t first = (uint64_t)node_of(1)->round << 32;

    for (uint32_t k = 0; k < 2 * TIMEOUT; k++) {
        offer_start(first + k % checks);
        run_rounds(1);
        if (p2pi_checker_root(checker_of(1)) == 1)
            return true;
    }
    return false;
}

/* After a root has failed, two old checks can replace each other for ever. Only new ones are signs of life. */
START_TEST(waves_that_circle_do_not_keep_a_failed_root_alive)
{
    run_first_check(2, KEYS("method=nids"), ONE_CHECK);
    ck_assert(!claims_role_despite_waves(STUB_NEVER));
    ck_assert(claims_role_despite_waves(2));
}
END_TEST

/*
 * The parent of node 1 announces a root that has been online only since round 5. Node 1 keeps its senior one, whose
 * timeout the further waves of that parent must not restart.
 */
START_TEST(the_waves_of_a_new_root_do_not_keep_the_old_one_alive)
{
    run_first_check(2, KEYS("method=nids"), ONE_CHECK);
    ck_assert(!claims_role_despite_waves(STUB_NEVER));
    const p2pi_check_message repair = { .wave = P2PI_WAVE_REPAIR,
                                        .check.tree = node_of(1)->tree.digest,
                                        .repair.since = 5 };

    ck_assert_int_eq(offer(1, repair, NULL, 0), P2PI_NO_CHANGE);
    ck_assert(claims_role_despite_waves(STUB_NEVER));
}
END_TEST

/* Node 2 is told wrongly that the root is absent, and claims the next epoch. The root must keep its role, in that epoch. */
START_TEST(a_junior_claim_does_not_depose_a_live_root)
{
    run_first_check(4, KEYS("method=nids", "topology=path"), ONE_CHECK);
    p2pi_checker_miss_root(checker_of(2), 0);
    run_until(p2pi_checker_root(checker_of(2)) == 2);
    for (const uint32_t last = node_of(0)->round + 2 * SETTLING; node_of(0)->round < last;)
        ck_assert(stub_step() && p2pi_checker_root(checker_of(0)) == 0);
    for (size_t rank = 0; rank < stub.nodes; rank++) {
        ck_assert_uint_eq(p2pi_checker_root(checker_of(rank)), 0);
        ck_assert_uint_gt(stub.epochs[rank], 0);
    }
}
END_TEST

/* ---- the preconditioner reaches every node */

/* Node 1 of a ring fails before it can forward the preconditioner to node 2. The tree changes without a grace period. */
START_TEST(a_new_tree_gets_the_preconditioner_before_the_next_check)
{
    stub_start(6, KEYS("method=nids", "topology=ring", "return-timeout=0"), ONE_PRECOND);
    run_until(stub.checks == 1);
    p2pi_sim_run_kill(stub.run, 1);
    run_until(node_of(2)->tree.size == 5);
    run_rounds(2 * SETTLING);
    ck_assert_uint_eq(stub.means, 1);
    for (size_t rank = 2; rank < stub.nodes; rank++)
        ck_assert_msg(shares_precond(rank), "node %zu lacks it", rank);
}
END_TEST

/* Returns the number of preconditioners with which node 0 answers this one. */
static unsigned
answers_to(const p2pi_precond_head *head)
{
    const unsigned before = stub.preconds[1];

    ck_assert_int_eq(
        offer(0, (p2pi_check_message){ .wave = P2PI_WAVE_PRECOND }, head, p2pi_precond_bytes(SWARM_DIM, false)),
        P2PI_NO_CHANGE);
    run_rounds(SETTLING);
    return stub.preconds[1] - before;
}

START_TEST(an_old_preconditioner_is_answered_with_the_new_one)
{
    stub_start(2, KEYS("method=nids"), (stub_plan){ .checks = STUB_NEVER, .publishes = true });
    run_until(stub.checks == 1);
    const uint64_t older = precond_of(0)->head->timestamp;

    stub.plan = (stub_plan){ .dim = SWARM_DIM, .checks = STUB_NEVER, .delay = STUB_NEVER, .publishes = true };
    run_until(stub.checks == 2);
    run_rounds(SETTLING);
    ck_assert_uint_eq(answers_to(precond_of(0)->head), 0);
    ck_assert_uint_eq(answers_to(make_precond(older, 0).head), 1);
}
END_TEST

/* ---- short messages */

/* Give the root a sum of iterates as its difference from the stub's point. */
static p2pi_change
offer_difference(void)
{
    const p2p_view point = { stub.point, STUB_DIM_MAX, P2P_F64 };
    const p2pi_check_message m = { .wave = P2PI_WAVE_ITERATES,
                                   .flags = P2PI_NAMES_POINT,
                                   .check.tree = node_of(0)->tree.digest,
                                   .point_of_sender = p2pi_check_digest(point),
                                   .reference = p2pi_check_digest(point),
                                   .nodes = 1,
                                   .bits = 1 };
    double sum[STUB_DIM_MAX];
    uint8_t code[sizeof sum];

    for (size_t k = 0; k < STUB_DIM_MAX; k++)
        sum[k] = stub.point[k] + 0.5;
    const uint8_t *end =
        p2pi_difference_write((p2p_view){ sum, STUB_DIM_MAX, P2P_F64 }, (p2pi_difference_reference){ point, 1 },
                              m.bits, code, code + sizeof code);

    ck_assert_ptr_nonnull(end);
    return offer(0, m, code, (size_t)(end - code));
}

START_TEST(a_difference_from_another_point_is_ignored)
{
    stub_plan plan = ONE_CHECK;

    plan.dim = STUB_DIM_MAX;
    run_first_check(2, KEYS("method=nids"), plan);
    ck_assert_int_eq(offer_difference(), P2PI_NO_CHANGE);
    run_rounds(SETTLING);
    stub.point[0]++;
    ck_assert_int_eq(offer_difference(), P2PI_UNNEEDED);
}
END_TEST

/* The root publishes a factor with this value in every entry. Returns true if it travels in the short code. */
static bool
transmit_factor(size_t dim, double entry)
{
    stub_plan plan = ONE_PRECOND;

    plan.dim = dim;
    plan.factor = entry;
    stub_start(2, KEYS("method=acold"), plan);
    run_until(stub.checks == 1 && p2pi_precond_exists(precond_of(1)));
    ck_assert(shares_precond(1) && precond_of(1)->head->has_matrix);
    return stub.precond_bytes < p2pi_precond_bytes(dim, true) / 3;
}

/* Give node 1 a newer preconditioner, whose factor is 0 and has the short code. */
static p2pi_change
offer_singular_factor(size_t dim)
{
    static const double zeros[STUB_DIM_MAX * STUB_DIM_MAX];
    const p2pi_precond precond = make_precond(precond_of(1)->head->timestamp + 1, 1);
    const size_t bytes = p2pi_triangle(dim) * sizeof(double);
    const size_t coded = p2pi_factor_encode(dim, zeros, (uint8_t *)precond.factor, bytes - 1);

    ck_assert_uint_gt(coded, 0);
    return offer(1, (p2pi_check_message){ .wave = P2PI_WAVE_PRECOND, .flags = P2PI_HAS_HESSIAN }, precond.head,
                 p2pi_precond_bytes(dim, true) - bytes + coded);
}

/*
 * In the larger dimension, the vectors of the same message travel as differences. 1.5 and 0 lie on the grid of the
 * short code, whereas 0.1 must be sent as a double.
 */
START_TEST(a_factor_arrives_unchanged_unless_it_is_singular)
{
    const size_t dim = _i == 0 ? P2PI_SMALL_DIM_MAX : STUB_DIM_MAX;

    ck_assert(!transmit_factor(dim, 0.1));
    stub_tear_down();
    ck_assert(transmit_factor(dim, 1.5));
    ck_assert_int_eq(offer_singular_factor(dim), P2PI_INVALID);
    ck_assert_msg(strstr(p2p_last_error(), "singular") != NULL, "another reason: %s", p2p_last_error());
}
END_TEST

/* No honest node sets the flag without a sketch, and this problem is too small for one. */
START_TEST(an_empty_sketch_is_refused)
{
    p2pi_check_message m = { .wave = P2PI_WAVE_POINT, .flags = P2PI_MEASURES };

    run_first_check(2, KEYS("method=nids"), ONE_CHECK);
    ck_assert_int_eq(offer(1, m, stub.point, SWARM_DIM * sizeof(double)), P2PI_NO_CHANGE);
    m.flags |= P2PI_SKETCHES;
    ck_assert_int_eq(offer(1, m, stub.point, SWARM_DIM * sizeof(double)), P2PI_INVALID);
}
END_TEST

Suite *
tree_rules_suite(void)
{
    Suite *suite = suite_create("tree_rules");
    TCase *tc = tcase_create("tree_rules");

    tcase_set_timeout(tc, 60);
    tcase_add_checked_fixture(tc, NULL, stub_tear_down);
    tcase_add_test(tc, an_end_gives_no_verdict_after_a_return_with_other_data);
    tcase_add_loop_test(tc, a_node_that_skips_stragglers_forgets_its_checkpointed_check, 0, 2);
    tcase_add_test(tc, waves_that_circle_do_not_keep_a_failed_root_alive);
    tcase_add_test(tc, the_waves_of_a_new_root_do_not_keep_the_old_one_alive);
    tcase_add_test(tc, a_junior_claim_does_not_depose_a_live_root);
    tcase_add_test(tc, a_new_tree_gets_the_preconditioner_before_the_next_check);
    tcase_add_test(tc, an_old_preconditioner_is_answered_with_the_new_one);
    tcase_add_test(tc, a_difference_from_another_point_is_ignored);
    tcase_add_loop_test(tc, a_factor_arrives_unchanged_unless_it_is_singular, 0, 2);
    tcase_add_test(tc, an_empty_sketch_is_refused);
    suite_add_tcase(suite, tc);
    return suite;
}
