/*
 * Tests dynamic membership. A seat is a rank that may be empty, and a card is a signed peer record that fills or
 * empties it. `holder` owns the admitting key and occupies seat 0, `founder` occupies seat 1, and two seats are free.
 */
#include "core/swarm/seats.h"
#include "runner.h"

#include <p2popt/internal/swarm_details.h>
#include <p2popt/unstable/invitation.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

Suite *seats_suite(void);

static p2p_identity holder, founder, guest;
static p2p_swarm *signer, *member; /* the configurations of the admitting site and of another site */
static p2p_peer record;

static p2p_swarm *
found(const p2p_identity *admitter)
{
    p2p_swarm *swarm;
    char key[41];

    ck_assert_int_eq(p2p_swarm_new(&swarm), P2P_OK);
    ck_assert_int_eq(p2p_swarm_set(swarm, "max-nodes", "4"), P2P_OK);
    ck_assert_int_eq(p2p_identity_signing_key(admitter, key), P2P_OK);
    ck_assert_int_eq(p2p_swarm_set_admitter(swarm, key), P2P_OK);
    ck_assert_int_eq(p2p_swarm_add_key_pair(swarm, "tcp://10.0.0.1:1", &holder), P2P_OK);
    ck_assert_int_eq(p2p_swarm_add_key_pair(swarm, "tcp://10.0.0.2:1", &founder), P2P_OK);
    return swarm;
}

static void
set_up(void)
{
    p2p_identity_new(&holder);
    p2p_identity_new(&founder);
    p2p_identity_new(&guest);
    signer = found(&holder);
    member = found(&holder);
    ck_assert_int_eq(p2p_swarm_set(member, "admission-key", p2p_swarm_get(signer, "admission-key")), P2P_OK);
    ck_assert_int_eq(p2pi_peer_record_make(&record, "bonn", "nat", &guest), P2P_OK);
}

static void
tear_down(void)
{
    p2p_swarm_destroy(&signer);
    p2p_swarm_destroy(&member);
}

/* Returns the signed card. */
static p2pi_seat
seat_guest(p2p_swarm *swarm, const p2p_identity *admitter)
{
    size_t seat;

    ck_assert_int_eq(p2p_swarm_fill_seat(swarm, admitter, &record, &seat), P2P_OK);
    ck_assert_uint_eq(seat, 2);
    return swarm->records[seat];
}

static p2p_status
take(const char *line)
{
    return p2pi_seats_take(member, p2pi_span_of(line));
}

/* Even the holder of the key can neither empty its own seat nor give the same guest a second one. */
START_TEST(only_the_admitting_key_signs)
{
    size_t seat;

    ck_assert_int_eq(p2p_swarm_fill_seat(signer, &founder, &record, &seat), P2P_EREFUSED);
    ck_assert_int_eq(p2p_swarm_remove_member(signer, &founder, 0), P2P_EREFUSED);
    ck_assert_int_eq(p2p_swarm_remove_member(signer, &holder, 0), P2P_EINVAL);
    ck_assert_int_eq(take(seat_guest(signer, &holder).line), P2P_OK);
    ck_assert_str_eq(p2p_swarm_public_key(member, 2), guest.public_key);
    ck_assert_int_eq(p2p_swarm_fill_seat(signer, &holder, &record, &seat), P2P_EINVAL);
}
END_TEST

/*
 * The forgeries are a card signed with another key, a card signed with the right key for another swarm, and copies of
 * a valid card with one bit flipped.
 */
START_TEST(a_forged_card_has_no_effect)
{
    const p2pi_seat valid = seat_guest(signer, &holder);
    p2p_swarm *of_founder = found(&founder), *of_same_key = found(&holder);

    ck_assert_int_eq(take(seat_guest(of_founder, &founder).line), P2P_EPROTO);
    ck_assert_int_eq(take(seat_guest(of_same_key, &holder).line), P2P_EPROTO);
    for (size_t at = 0; valid.line[at] != '\0'; at++) {
        p2pi_seat changed = valid;

        changed.line[at] ^= 1;
        take(changed.line);
        ck_assert_ptr_null(member->records);
    }
    p2p_swarm_destroy(&of_founder);
    p2p_swarm_destroy(&of_same_key);
}
END_TEST

/* The guest is admitted, removed and admitted again. The highest serial number wins in any order of arrival. */
START_TEST(an_old_or_repeated_card_has_no_effect)
{
    const p2pi_seat old = seat_guest(signer, &holder);
    p2pi_seat removal;

    ck_assert_int_eq(p2p_swarm_remove_member(signer, &holder, 2), P2P_OK);
    removal = signer->records[2];
    ck_assert_int_eq(take(removal.line), P2P_OK);
    ck_assert_int_eq(take(old.line), P2P_OK);
    ck_assert(p2pi_seats_is_empty(member, 2));
    ck_assert_int_eq(take(seat_guest(signer, &holder).line), P2P_OK);
    ck_assert_int_eq(take(removal.line), P2P_OK);
    ck_assert_uint_eq(p2pi_seats_members(member), 3);
}
END_TEST

/*
 * A site moves from seat 2 to seat 1. `member` receives the new card but not the removal, so it sees the same
 * endpoint in two seats. Its configuration must still be accepted.
 */
START_TEST(a_withheld_card_does_not_prevent_a_restart)
{
    size_t seat;

    ck_assert_int_eq(p2p_swarm_add_key_pair(signer, "tcp://10.0.0.3:1", &guest), P2P_OK);
    ck_assert_int_eq(p2p_swarm_add_key_pair(member, "tcp://10.0.0.3:1", &guest), P2P_OK);
    ck_assert_int_eq(p2p_swarm_remove_member(signer, &holder, 1), P2P_OK);
    ck_assert_int_eq(p2p_swarm_remove_member(signer, &holder, 2), P2P_OK);
    ck_assert_int_eq(p2pi_peer_record_make(&record, "bonn", "tcp://10.0.0.3:1", &guest), P2P_OK);
    ck_assert_int_eq(p2p_swarm_fill_seat(signer, &holder, &record, &seat), P2P_OK);
    ck_assert_int_eq(take(signer->records[seat].line), P2P_OK);
    ck_assert_str_eq(p2p_swarm_endpoint(member, 1), p2p_swarm_endpoint(member, 2));
    ck_assert_int_eq(p2p_swarm_set(member, "shard", "own"), P2P_OK);
    ck_assert_msg(p2pi_swarm_layout(member) == P2P_OK, "%s", p2p_last_error());
}
END_TEST

/*
 * A crash has truncated the last line of the cards file. The two removals appended after it must still be read back,
 * which leaves only the holder.
 */
START_TEST(cards_outlast_a_restart)
{
    char folder[] = "/tmp/p2popt-seats-XXXXXX", path[64], records[80];
    const p2pi_seat old = seat_guest(signer, &holder);
    FILE *file;

    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(path, sizeof path, "%s/swarm.yaml", folder);
    snprintf(records, sizeof records, "%s.cards", path);
    ck_assert_int_eq(p2p_swarm_write(signer, path), P2P_OK);
    ck_assert_ptr_nonnull(file = fopen(records, "w"));
    fprintf(file, "%.140s", old.line);
    fclose(file);
    tear_down();
    ck_assert_int_eq(p2p_swarm_read(&signer, path), P2P_OK);
    ck_assert_str_eq(p2p_swarm_node_name(signer, 2), "bonn");
    ck_assert_int_eq(p2p_swarm_remove_member(signer, &holder, 2), P2P_OK);
    ck_assert_int_eq(p2p_swarm_remove_member(signer, &holder, 1), P2P_OK);
    ck_assert_int_eq(p2p_swarm_read(&member, path), P2P_OK);
    ck_assert_int_eq(take(old.line), P2P_OK);
    ck_assert_uint_eq(p2pi_seats_members(member), 1);
    ck_assert_int_eq(p2p_swarm_rank_of(member, founder.public_key, &(size_t){ 0 }), P2P_EREFUSED);
    ck_assert(unlink(path) == 0 && unlink(records) == 0 && rmdir(folder) == 0);
}
END_TEST

/* A configuration is rejected if its graph has a seat with no edge to a lower seat. */
START_TEST(the_usual_graph_is_connected_at_each_size)
{
    static const char *const seats[] = { "2", "16", "17", "64", "256" };

    ck_assert_int_eq(p2p_swarm_set(signer, "max-nodes", seats[_i]), P2P_OK);
    ck_assert_int_eq(p2pi_swarm_layout(signer), P2P_OK);
    ck_assert_int_eq(p2p_swarm_set(member, "topology", "edges:0-1/0-3/2-3"), P2P_OK);
    ck_assert_int_eq(p2pi_swarm_layout(member), P2P_EINVAL);
    ck_assert_ptr_nonnull(strstr(p2p_last_error(), "seat 2 has no edge to a lower seat"));
}
END_TEST

Suite *
seats_suite(void)
{
    Suite *suite = suite_create("seats");
    TCase *tc = tcase_create("seats");

    tcase_add_checked_fixture(tc, set_up, tear_down);
    tcase_set_timeout(tc, 60);
    tcase_add_test(tc, only_the_admitting_key_signs);
    tcase_add_test(tc, a_forged_card_has_no_effect);
    tcase_add_test(tc, an_old_or_repeated_card_has_no_effect);
    tcase_add_test(tc, a_withheld_card_does_not_prevent_a_restart);
    tcase_add_test(tc, cards_outlast_a_restart);
    tcase_add_loop_test(tc, the_usual_graph_is_connected_at_each_size, 0, 5);
    suite_add_tcase(suite, tc);
    return suite;
}
