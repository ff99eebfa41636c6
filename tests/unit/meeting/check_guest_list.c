/*
 * Tests the inviter's record of tickets and guests. The swarm has three places (ranks), and the inviter holds the
 * first. A ticket contains a secret that admits one guest to one place. A knock is a guest's join request, which it
 * repeats while it waits, and a card is its peer record. Times are in seconds.
 */
#include "runner.h"
#include "start/meeting/guest_list.h"

#include <stdio.h>
#include <stdlib.h>

static const p2p_invitation_config meeting = { .lifetime = 100 };
static p2p_peer records[3];
static p2pi_guest_list list;

static void
open_list(void)
{
    memset(records, 0, sizeof records);
    records[0] =
        (p2p_peer){ .name = "site", .endpoint = "tcp://inviter:1", .public_key = "inviter", .signing_key = "" };
    list = (p2pi_guest_list){ .meeting = &meeting, .records = records, .nodes = 3 };
    ck_ok(p2pi_guest_list_open(&list));
}

static void
close_list(void)
{
    p2pi_guest_list_close(&list);
}

/* Returns the secret of the next ticket at the time `now`, or NULL if no place needs a ticket. */
static const uint8_t *
issue(double now)
{
    const p2pi_issued_ticket *ticket;

    p2pi_guest_list_review(&list, now);
    ck_ok(p2pi_guest_list_issue(&list, 5000, now, &ticket));
    return ticket != NULL ? ticket->secret : NULL;
}

/* The guest's key also serves as its host name, so that different guests have different endpoints. */
static p2pi_admission
knock_as(size_t rank, size_t nodes, const char *key, const uint8_t *secret, double now)
{
    p2pi_knock knock = { .rank = rank, .nodes = nodes, .record = { .name = "site" } };

    memcpy(knock.secret, secret, sizeof knock.secret);
    snprintf(knock.record.public_key, sizeof knock.record.public_key, "%s", key);
    snprintf(knock.record.endpoint, sizeof knock.record.endpoint, "tcp://%s:1", key);
    return p2pi_guest_list_admit(&list, &knock, now, &rank);
}

static p2pi_admission
knock(const char *key, const uint8_t *secret, double now)
{
    return knock_as(0, 0, key, secret, now);
}

START_TEST(a_ticket_works_once)
{
    const uint8_t *first = issue(0), *second = issue(0);

    ck_assert_ptr_null(issue(0));
    ck_assert_int_eq(knock("thief", (const uint8_t *)"0123456789abcdef", 1), P2PI_REFUSED_UNKNOWN);
    ck_assert_int_eq(knock("b", second, 1), P2PI_ADMITTED);
    ck_assert_int_eq(knock("thief", second, 2), P2PI_REFUSED_USED);
    ck_assert_int_eq(knock("b", second, 3), P2PI_ADMITTED);
    ck_assert_int_eq(knock("b", first, 3), P2PI_REFUSED_DUPLICATE);
    ck_assert_int_eq(knock("a", first, 4), P2PI_ADMITTED);
    ck_assert_str_eq(records[1].public_key, "a");
    ck_assert_str_eq(records[2].public_key, "b");
    ck_assert_str_eq(records[2].name, "site-2");
}
END_TEST

/* The last argument is the time. Tickets issued at 0 expire at 100, except for a guest that is already admitted. */
START_TEST(the_inviter_enforces_the_expiry)
{
    const uint8_t *first = issue(0), *second = issue(0);

    ck_assert_int_eq(knock("a", first, 99), P2PI_ADMITTED);
    ck_assert_int_eq(knock("b", second, 100), P2PI_REFUSED_EXPIRED);
    ck_assert_int_eq(knock("a", first, 101), P2PI_ADMITTED);
    ck_assert_int_eq(knock("b", issue(101), 102), P2PI_ADMITTED);
    ck_assert_int_eq(knock("c", second, 102), P2PI_REFUSED_EXPIRED);
}
END_TEST

START_TEST(a_refused_guest_cannot_try_again)
{
    const uint8_t *ticket = issue(0);

    ck_assert_int_eq(knock("thief", ticket, 1), P2PI_ADMITTED);
    p2pi_guest_list_remove(&list, 1, P2PI_REFUSED_BY_INVITER);
    ck_assert_int_eq(knock("thief", ticket, 2), P2PI_REFUSED_BY_INVITER);
    ck_assert_int_eq(knock("a", issue(2), 3), P2PI_ADMITTED);
    ck_assert_str_eq(records[1].public_key, "a");
}
END_TEST

/*
 * The numbers are times in seconds. Once guest a has been silent for more than P2PI_MEETING_SILENCE (8 s), its place
 * gets a spare ticket. Whichever of the two tickets is presented first then withdraws the other.
 */
START_TEST(a_silent_guest_keeps_its_place_until_the_new_ticket_is_used)
{
    const uint8_t *ticket = issue(0), *spare;

    issue(0);
    ck_assert_int_eq(knock("a", ticket, 1), P2PI_ADMITTED);
    list.places[1].is_approved = 1;
    ck_assert_ptr_null(issue(1 + P2PI_MEETING_SILENCE));
    ck_assert_ptr_nonnull(spare = issue(20));
    ck_assert_int_eq(knock("a", ticket, 21), P2PI_ADMITTED);
    ck_assert(list.places[1].is_approved);
    ck_assert_int_eq(knock("b", spare, 22), P2PI_REFUSED_WITHDRAWN);
    ck_assert_int_eq(knock("b", issue(40), 41), P2PI_ADMITTED);
    ck_assert(!list.places[1].is_approved);
    ck_assert_int_eq(knock("a", ticket, 42), P2PI_REFUSED_WITHDRAWN);
}
END_TEST

/* At 20 s, guest a counts as absent, so its endpoint may move to the place of the second ticket. */
START_TEST(a_silent_guest_does_not_block_its_endpoint)
{
    const uint8_t *first = issue(0), *second = issue(0);

    ck_assert_int_eq(knock("a", first, 1), P2PI_ADMITTED);
    ck_assert_ptr_nonnull(issue(20));
    ck_assert_int_eq(knock("a", second, 21), P2PI_ADMITTED);
    ck_assert_str_eq(records[1].endpoint, "");
}
END_TEST

/* The tickets are issued at the wall-clock time 5000 and last 100 s. Restored at 5090, they have 10 s left. */
START_TEST(a_restored_list_has_the_tickets_and_the_guests)
{
    uint8_t first[P2PI_SECRET_BYTES], second[P2PI_SECRET_BYTES], *bytes;
    size_t len;

    memcpy(first, issue(0), sizeof first);
    memcpy(second, issue(0), sizeof second);
    ck_assert_int_eq(knock("thief", first, 1), P2PI_ADMITTED);
    p2pi_guest_list_remove(&list, 1, P2PI_REFUSED_BY_INVITER);
    bytes = p2pi_guest_list_encode(&list, &len);
    close_list();
    open_list();
    ck_assert(p2pi_guest_list_decode(&list, bytes, len, 5090, 0));
    free(bytes);
    ck_assert_int_eq(knock("thief", first, 1), P2PI_REFUSED_BY_INVITER);
    ck_assert_int_eq(knock("b", second, 10), P2PI_REFUSED_EXPIRED);
    ck_assert_int_eq(knock("b", second, 9), P2PI_ADMITTED);
}
END_TEST

/* Each ticket expires before the next call, which uses up the two original tickets and then all replacements. */
START_TEST(the_number_of_tickets_is_limited)
{
    const p2pi_issued_ticket *ticket;

    for (int i = 0; i < 2 + P2PI_SPARE_TICKETS; i++)
        ck_assert_ptr_nonnull(issue(200.0 * i));
    ck_fails(p2pi_guest_list_issue(&list, 5000, 1e6, &ticket), P2P_EREFUSED, "invite again");
}
END_TEST

/* With a shared secret there are no tickets. A guest must state the right swarm size, 3, and the rank 1 or 2. */
START_TEST(ranks_that_share_a_secret_state_their_places)
{
    const uint8_t *secret = list.secret = (const uint8_t *)"0123456789abcdef";

    ck_assert_ptr_null(issue(0));
    ck_assert_int_eq(knock_as(2, 3, "a", (const uint8_t *)"0123456789abcdeg", 0), P2PI_REFUSED_UNKNOWN);
    ck_assert_int_eq(knock_as(2, 4, "a", secret, 0), P2PI_REFUSED_NODES);
    ck_assert_int_eq(knock_as(0, 3, "a", secret, 0), P2PI_REFUSED_RANK);
    ck_assert_int_eq(knock_as(3, 3, "a", secret, 0), P2PI_REFUSED_RANK);
    ck_assert_int_eq(knock_as(2, 3, "a", secret, 0), P2PI_ADMITTED);
}
END_TEST

/*
 * A second process that claims rank 2 has to wait. It is refused if the holder knocks more than 1 s after the claim,
 * which proves that the holder is alive. It takes over once the holder has been silent for over 8 s.
 */
START_TEST(a_rank_replaces_its_dead_self_but_no_live_process)
{
    const uint8_t *secret = list.secret = (const uint8_t *)"0123456789abcdef";

    ck_assert_int_eq(knock_as(2, 3, "first", secret, 0), P2PI_ADMITTED);
    ck_assert_int_eq(knock_as(2, 3, "twin", secret, 1), P2PI_UNDECIDED);
    ck_assert_int_eq(knock_as(2, 3, "first", secret, 2.5), P2PI_ADMITTED);
    ck_assert_int_eq(knock_as(2, 3, "twin", secret, 3), P2PI_REFUSED_RANK);
    ck_assert_int_eq(knock_as(2, 3, "restarted", secret, 4), P2PI_UNDECIDED);
    ck_assert_int_eq(knock_as(2, 3, "first", secret, 4.1), P2PI_ADMITTED); /* it was in transit */
    ck_assert_int_eq(knock_as(2, 3, "restarted", secret, 5), P2PI_UNDECIDED);
    ck_assert_ptr_null(issue(13));
    ck_assert_int_eq(knock_as(2, 3, "restarted", secret, 13), P2PI_ADMITTED);
    ck_assert_str_eq(records[2].public_key, "restarted");
}
END_TEST

Suite *
guest_list_suite(void)
{
    Suite *s = suite_create("guest_list");
    TCase *tc = tcase_create("guest_list");

    tcase_add_checked_fixture(tc, open_list, close_list);
    tcase_add_test(tc, a_ticket_works_once);
    tcase_add_test(tc, the_inviter_enforces_the_expiry);
    tcase_add_test(tc, a_refused_guest_cannot_try_again);
    tcase_add_test(tc, a_silent_guest_keeps_its_place_until_the_new_ticket_is_used);
    tcase_add_test(tc, a_silent_guest_does_not_block_its_endpoint);
    tcase_add_test(tc, a_restored_list_has_the_tickets_and_the_guests);
    tcase_add_test(tc, the_number_of_tickets_is_limited);
    tcase_add_test(tc, ranks_that_share_a_secret_state_their_places);
    tcase_add_test(tc, a_rank_replaces_its_dead_self_but_no_live_process);
    suite_add_tcase(s, tc);
    return s;
}
