#include "runner.h"
#include "start/meeting/offer.h"

#include <stdlib.h>

/* The offer of three nodes with these settings. */
static p2p_status
make(char **text, const char *settings)
{
    p2p_swarm *swarm;
    p2p_status st;

    ck_ok(p2p_swarm_from_text(&swarm, "test", settings));
    for (int i = 0; i < 3; i++)
        ck_ok(p2p_swarm_add(swarm, NULL, NULL));
    st = p2pi_offer_make(text, swarm);
    p2p_swarm_destroy(&swarm);
    return st;
}

static const struct {
    const char *inviter, *guest, *result;
} tables[] = {
    { "shard: own\ndata: csv:label=y,delimiter=tab:/secret/a.csv", "b.csv", "csv:label=y:b.csv" },
    { "shard: own\ndata: csv:label=y,scale=range:/secret/a", "csv:label=z:b", "csv:label=z,scale=range:b" },
    { "shard: own\ndata: /secret/a.svm", "sample:heart", "sample:heart" },
};

START_TEST(the_guest_has_its_own_path_and_the_options_of_the_inviter)
{
    p2p_swarm *swarm;
    char *text;

    ck_ok(make(&text, tables[_i].inviter));
    ck_assert_ptr_null(strstr(text, "secret"));
    ck_ok(p2pi_offer_open(&swarm, text, tables[_i].guest, NULL, 3));
    ck_assert_str_eq(p2p_swarm_get(swarm, "data"), tables[_i].result);
    p2p_swarm_destroy(&swarm);
    free(text);
}
END_TEST

START_TEST(the_graph_of_a_file_travels_inline)
{
    p2p_swarm *swarm;
    char *text;

    write_text("net.edges", "0 2\n2 1\n");
    ck_ok(make(&text, "topology: file:net.edges"));
    ck_ok(p2pi_offer_open(&swarm, text, NULL, NULL, 3));
    ck_assert_str_eq(p2p_swarm_get(swarm, "topology"), "edges:0-2/1-2");
    p2p_swarm_destroy(&swarm);
    free(text);
    write_text("net.edges", "0 1\n1 2\n2 0\n");
    ck_fails(make(&text, "topology: file:net.edges,directed=yes"), P2P_ENOTSUP, "cannot travel");
    ck_fails(make(&text, "mixing: file:w.npy"), P2P_ENOTSUP, "cannot travel");
}
END_TEST

static const struct {
    const char *offer, *data, *error;
} attacks[] = {
    { "topology: file:/etc/passwd", NULL, "name a file" },
    { "topology: matchings:(file:/etc/passwd)", NULL, "name a file" },
    { "topology: periodic:/etc/passwd", NULL, "name a file" },
    { "method: cafe-s:guide=/etc/passwd", NULL, "names a file" },
    { "mixing: file:/etc/passwd", NULL, "names a file" },
    { "security: none", NULL, "tickets need curve" },
    { "data: /etc/passwd\nshard: own", NULL, "need a table" },
    { "data: csv:/etc/passwd\nshard: own", "b.csv", "name a file" },
    { "data: csv:label=1:/etc/passwd\nshard: own", "b.csv", "name a file" },
    { "data: 'csv:'\nshard: contiguous", "b.csv", "expected own" },
    { "nodes:\n  - endpoint: ipc:///run/socket", NULL, "have nodes" },
};

/* These characters clear the screen, and reverse the text after them. */
START_TEST(an_offer_cannot_hide_a_setting)
{
    p2p_swarm *swarm;

    ck_fails(p2pi_offer_open(&swarm, "name: \"\\x9b2J\"", NULL, NULL, 3), P2P_EINVAL, "expected printable");
    ck_fails(p2pi_offer_open(&swarm, "name: \"\\u202e\"", NULL, NULL, 3), P2P_EINVAL, "expected printable");
}
END_TEST

START_TEST(an_offer_cannot_name_a_file_or_switch_off_a_protection)
{
    p2p_swarm *swarm;

    ck_fails(p2pi_offer_open(&swarm, attacks[_i].offer, attacks[_i].data, NULL, 3), P2P_EPROTO, attacks[_i].error);
    ck_assert_ptr_null(swarm);
}
END_TEST

Suite *
offer_suite(void)
{
    Suite *s = suite_create("offer");
    TCase *tc = tcase_create("offer");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_loop_test(tc, the_guest_has_its_own_path_and_the_options_of_the_inviter, 0,
                        sizeof tables / sizeof *tables);
    tcase_add_test(tc, the_graph_of_a_file_travels_inline);
    tcase_add_test(tc, an_offer_cannot_hide_a_setting);
    tcase_add_loop_test(tc, an_offer_cannot_name_a_file_or_switch_off_a_protection, 0,
                        sizeof attacks / sizeof *attacks);
    suite_add_tcase(s, tc);
    return s;
}
