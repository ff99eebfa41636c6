/*
 * Tests the texts used in an invitation. A ticket gives a guest the inviter's address and key, and a secret. A card
 * is a peer record, "KEY SIGNING-KEY ENDPOINT NAME". People compare two hashes to detect an impostor: the pair code
 * covers the inviter, one guest and its ticket, and the swarm code covers all members and the settings.
 */
#include "core/swarm/peer_record_text.h"
#include "runner.h"
#include "start/meeting/base32.h"
#include "start/meeting/meeting_code.h"

#include <ctype.h>
#include <stdio.h>

#define KEY "rq:rM>}U?@Lns47E1%kR.o@n%FcmmsL/@{H8]yf7"
#define OTHER_KEY "Yne@$w-vo<fVvi]a<NY6T1ed:M$fCG*[IaLV{hID"

static const p2pi_ticket example = { .address = "relay://vps.example:443",
                                     .key = KEY,
                                     .secret = { '0', '1', '2', '3', '4', '5', '6', '7', '8', '9', 'a', 'b', 'c', 'd',
                                                 'e', 'f' },
                                     .expiry = 1800000000,
                                     .needs_table = 1 };

START_TEST(base32_is_that_of_the_rfc)
{
    static const char *const words[] = { "my", "mzxq", "mzxw6", "mzxw6yq", "mzxw6ytb", "mzxw6ytboi" };
    uint8_t bytes[6];
    char text[16];

    for (size_t len = 1; len <= 6; len++) {
        p2pi_base32_encode(text, (const uint8_t *)"foobar", len);
        ck_assert_str_eq(text, words[len - 1]);
        ck_assert_uint_eq(p2pi_base32_decode(bytes, len, text), len);
        ck_assert_mem_eq(bytes, "foobar", len);
        ck_assert_uint_eq(p2pi_base32_decode(bytes, len - 1, text), 0);
    }
}
END_TEST

START_TEST(a_ticket_survives_a_mail_program)
{
    char text[P2PI_TICKET_TEXT], mailed[P2PI_TICKET_TEXT + 16];
    p2pi_ticket read;

    p2pi_ticket_format(&example, text);
    snprintf(mailed, sizeof mailed, "  %.72s\r\n %s\n", text, text + 72);
    for (char *c = mailed; *c != '\0'; c++)
        *c = (char)toupper(*c);
    ck_ok(p2pi_ticket_parse(&read, mailed));
    ck_assert_str_eq(read.address, example.address);
    ck_assert_str_eq(read.key, KEY);
    ck_assert_mem_eq(read.secret, example.secret, sizeof read.secret);
    ck_assert(read.expiry == example.expiry && read.needs_table);
}
END_TEST

/* These texts are recorded. A guest of each patch release must read the ticket, and derive the same values. */
START_TEST(a_ticket_its_token_and_the_pair_code_are_fixed)
{
    static const char ticket[] = "p2popt1amanesllabkpzore5ezetfutc35wc7ehfoymdup7csaaij6fstf7vty3yllfembrgiztinjwg"
                                 "44dsylcmnsgkztwobzs4zlymfwxa3dfhi2dim2i2p7ii";
    char text[P2PI_TICKET_TEXT];
    uint8_t token[32];
    p2pi_ticket read;

    p2pi_ticket_format(&example, text);
    ck_assert_str_eq(text, ticket);
    ck_ok(p2pi_ticket_parse(&read, ticket));
    p2pi_ticket_token(read.secret, token);
    p2pi_base32_encode(text, token, sizeof token);
    ck_assert_str_eq(text, "mllpa32v4im5wxgolz6eaje6lubvusiusql2f4hu45ycen2g4xna");
    ck_text_eq(p2pi_pair_code(read.key, OTHER_KEY, read.secret).s, "dosr-5slp-4xy4-lbot");
}
END_TEST

START_TEST(each_changed_or_missing_character_is_found)
{
    char text[P2PI_TICKET_TEXT], altered[P2PI_TICKET_TEXT];
    p2pi_ticket read;
    size_t accepted = 0;

    p2pi_ticket_format(&example, text);
    for (size_t i = 0; text[i] != '\0'; i++)
        for (const char *c = "abcdefghijklmnopqrstuvwxyz0123456789"; *c != '\0'; c++) {
            strcpy(altered, text);
            altered[i] = *c != text[i] ? *c : '\0';
            accepted += p2pi_ticket_parse(&read, altered) != P2P_EPARSE;
        }
    ck_assert_uint_eq(accepted, 0);
    ck_fails(p2pi_ticket_parse(&read, "mine.csv"), P2P_EPARSE, "this is not a ticket");
}
END_TEST

START_TEST(a_ticket_cannot_lead_to_another_kind_of_address)
{
    static const char *const addresses[] = { "tcp://a;b:1", "tcp://a:0", "tcp://a\033[2J:1", "relay://a",
                                             "tcp://*:1" };
    p2pi_ticket ticket = example;
    char text[P2PI_TICKET_TEXT];

    strcpy(ticket.address, addresses[_i]);
    p2pi_ticket_format(&ticket, text);
    ck_fails(p2pi_ticket_parse(&ticket, text), P2P_EPARSE, "altered");
}
END_TEST

static const char *const wrong_cards[] = {
    KEY " " KEY " ipc:///home/me/table.csv a",
    KEY " " KEY " tcp://a:1;b:2 a",
    KEY " " KEY " tcp://a:1 a\033[2J",
    KEY " " KEY " tcp://a:1",
    KEY " short tcp://a:1 a",
    "######################################## " KEY " tcp://a:1 a",
};

START_TEST(wrong_cards_are_refused)
{
    p2p_peer record;

    ck_fails(p2pi_peer_record_parse(&record, wrong_cards[_i], strlen(wrong_cards[_i])), P2P_EPROTO, "peer record: ");
}
END_TEST

static p2p_code
code_of(const char *line, const char *key, const char *value)
{
    p2p_swarm *swarm;
    p2p_peer record;
    p2p_code code;

    ck_ok(p2p_swarm_new(&swarm));
    ck_ok(p2pi_peer_record_parse(&record, line, strlen(line)));
    ck_ok(p2p_swarm_add_peer(swarm, &record));
    ck_ok(p2p_swarm_set(swarm, key, value));
    code = p2p_swarm_code(swarm);
    p2p_swarm_destroy(&swarm);
    return code;
}

START_TEST(the_swarm_code_covers_members_and_settings_but_not_the_own_file)
{
    static const char line[] = KEY " " KEY " nat St. Anna";
    const p2p_code code = code_of(line, "data", "a.csv");

    ck_assert_uint_eq(strlen(code.s), 29);
    ck_text_eq(code_of(line, "data", "b.csv").s, code.s);
    ck_text_ne(code_of(line, "seed", "2").s, code.s);
    ck_text_ne(code_of(OTHER_KEY " " KEY " nat St. Anna", "seed", "1").s, code.s);
    ck_text_ne(code_of(KEY " " OTHER_KEY " nat St. Anna", "seed", "1").s, code.s);
    ck_text_ne(code_of(KEY " " KEY " tcp://a:1 St. Anna", "seed", "1").s, code.s);
    ck_text_ne(code_of(KEY " " KEY " nat St. Anne", "seed", "1").s, code.s);
}
END_TEST

/* The setting `previous` stores this code, so all releases must compute the same value. */
START_TEST(the_swarm_code_is_fixed)
{
    ck_text_eq(code_of(KEY " " KEY " nat St. Anna", "seed", "2").s, "vkmb-7iiy-ityj-vb4u-h5j3-odwx");
}
END_TEST

/* The 80 bits of a pair code are printed as 16 characters with 3 separators. */
START_TEST(a_thief_has_another_pair_code)
{
    const p2p_code code = p2pi_pair_code(KEY, KEY, example.secret);

    ck_assert_uint_eq(strlen(code.s), 19);
    ck_text_ne(p2pi_pair_code(KEY, OTHER_KEY, example.secret).s, code.s);
    ck_text_ne(p2pi_pair_code(OTHER_KEY, KEY, example.secret).s, code.s);
    ck_text_ne(p2pi_pair_code(KEY, KEY, (const uint8_t *)"another secret..").s, code.s);
}
END_TEST

Suite *
ticket_suite(void)
{
    Suite *s = suite_create("ticket");
    TCase *tc = tcase_create("ticket");

    tcase_add_test(tc, base32_is_that_of_the_rfc);
    tcase_add_test(tc, a_ticket_survives_a_mail_program);
    tcase_add_test(tc, a_ticket_its_token_and_the_pair_code_are_fixed);
    tcase_add_test(tc, each_changed_or_missing_character_is_found);
    tcase_add_loop_test(tc, a_ticket_cannot_lead_to_another_kind_of_address, 0, 5);
    tcase_add_loop_test(tc, wrong_cards_are_refused, 0, sizeof wrong_cards / sizeof *wrong_cards);
    tcase_add_test(tc, the_swarm_code_covers_members_and_settings_but_not_the_own_file);
    tcase_add_test(tc, the_swarm_code_is_fixed);
    tcase_add_test(tc, a_thief_has_another_pair_code);
    suite_add_tcase(s, tc);
    return s;
}
