/* The budgets of two keys, with a clock that the tests set. */
#include "core/transport/zmq/accepted.h"
#include "core/transport/zmq/key_budget.h"
#include "runner.h"

Suite *key_budget_suite(void);

enum { HONEST, HOSTILE, SOURCE = 1 };

static p2pi_budgets *budgets;
static p2p_identity identities[2];
static p2pi_zmq_member members[2];

static void
setup(void)
{
    budgets = p2pi_budgets_new();
    for (uint32_t rank = 0; rank < 2; rank++) {
        ck_ok(p2p_identity_new(&identities[rank]));
        members[rank] = (p2pi_zmq_member){ .rank = rank, .public_key = identities[rank].public_key };
    }
    ck_ok(p2pi_budgets_admit(budgets, 2, members));
}

static void
teardown(void)
{
    p2pi_budgets_destroy(&budgets);
}

static bool
connects(uint32_t rank, double now)
{
    return p2pi_budgets_handshake(budgets, identities[rank].public_key, SOURCE, now) == P2PI_HANDSHAKE_GRANTED;
}

/* Returns how many handshakes succeed at this time, at a node that reads everything at once. */
static int
count_handshakes(uint32_t rank, double now)
{
    int count = 0;

    for (; count < 1000 && connects(rank, now); count++)
        p2pi_budgets_settle(budgets);
    return count;
}

START_TEST(a_key_has_a_budget_of_handshakes)
{
    ck_assert_int_eq(count_handshakes(HOSTILE, 0), 256);
    ck_assert_int_eq(count_handshakes(HOSTILE, 1), 32);
    ck_assert_int_eq(count_handshakes(HONEST, 1), 256);
}
END_TEST

/* 4 MiB cost 16 s, of which the full bucket covers 8. */
START_TEST(discarded_bytes_leave_a_debt)
{
    int parsed = 0;

    for (int i = 0; i < 64; i++)
        parsed += p2pi_budgets_charge(budgets, HOSTILE, 65536, 0);
    ck_assert_int_eq(parsed, 32);
    ck_assert(!connects(HOSTILE, 8) && connects(HONEST, 8));
    ck_assert(connects(HOSTILE, 9));
}
END_TEST

START_TEST(a_budget_belongs_to_the_key_and_not_to_the_rank)
{
    count_handshakes(HOSTILE, 0);
    ck_ok(p2pi_budgets_admit(budgets, 2, members));
    ck_assert(!connects(HOSTILE, 0) && !p2pi_budgets_pop_removal(budgets));
    p2pi_budgets_quarantine(budgets, HOSTILE, true);
    ck_ok(p2p_identity_new(&identities[HOSTILE]));
    ck_ok(p2pi_budgets_admit(budgets, 2, members));
    ck_assert(connects(HOSTILE, 0) && p2pi_budgets_pop_removal(budgets));
}
END_TEST

/* The hostile key always has another message waiting, so the node never finds its queue empty. */
START_TEST(a_busy_key_does_not_lock_out_the_others)
{
    for (int i = 0; i < P2PI_UNSETTLED_MAX; i++)
        ck_assert(connects(HONEST, 0) && connects(HOSTILE, 0));
    ck_assert(!connects(HONEST, 100));
    for (int i = 0; i < 10000; i++)
        p2pi_budgets_note_message(budgets, HOSTILE);
    ck_assert(connects(HONEST, 100) && !connects(HOSTILE, 100));
}
END_TEST

/* A member with many addresses must not displace those of the others, or reserve more than its own. */
START_TEST(each_key_reserves_its_own_addresses)
{
    members[HONEST].endpoint = "tcp://192.0.2.1:7000";
    ck_ok(p2pi_budgets_admit(budgets, 2, members));
    ck_assert(connects(HONEST, 0));
    for (uint64_t source = 2; source <= 1000; source++) {
        p2pi_budgets_handshake(budgets, identities[HOSTILE].public_key, source, (double)source);
        p2pi_budgets_settle(budgets);
    }
    ck_assert(p2pi_budgets_knows(budgets, SOURCE) && p2pi_budgets_knows(budgets, p2pi_source_of_host("192.0.2.1")));
    ck_assert(p2pi_budgets_knows(budgets, p2pi_source_of_host("::ffff:192.0.2.1")));
    ck_assert(p2pi_budgets_knows(budgets, 1000) && !p2pi_budgets_knows(budgets, 999));
}
END_TEST

Suite *
key_budget_suite(void)
{
    Suite *suite = suite_create("key_budget");
    TCase *tc = tcase_create("budgets");

    tcase_add_checked_fixture(tc, setup, teardown);
    tcase_add_test(tc, a_key_has_a_budget_of_handshakes);
    tcase_add_test(tc, discarded_bytes_leave_a_debt);
    tcase_add_test(tc, a_budget_belongs_to_the_key_and_not_to_the_rank);
    tcase_add_test(tc, a_busy_key_does_not_lock_out_the_others);
    tcase_add_test(tc, each_key_reserves_its_own_addresses);
    suite_add_tcase(suite, tc);
    return suite;
}
