/*
 * An offer is the text of the settings that an inviter sends to its guests. It must neither reveal the inviter's
 * paths nor let a malicious inviter make a guest read files or weaken its security.
 */
#include "runner.h"
#include "start/meeting/offer.h"

#include <p2popt/internal/swarm_details.h>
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
    /* The inviter's settings, the guest's data file, and the guest's resulting `data` setting. */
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

#define GRAPHML(a, b, c)                                                                                             \
    "<graphml><graph><node id='" a "'/><node id='" b "'/><node id='" c "'/>"                                         \
    "<edge source='" a "' target='" b "'/><edge source='" a "' target='" c "'/></graph></graphml>"

/* Each file describes a star whose hub is listed first. `sites` has the names of the ranks 0 to 2. */
static const struct {
    const char *file, *sites[3], *result; /* the topology of the offer, or a part of the error */
} named_graphs[] = {
    { "c a\nc b\n", { "a", "b", "c" }, "edges:0-2/1-2" },
    { GRAPHML("b", "c", "a"), { "a", "b", "c" }, "edges:0-1/1-2" },
    { "graph { c -- b; c -- a }", { "a", "b", "c" }, "edges:0-2/1-2" },
    { "2 b\n2 a\n", { "a", "b" }, "edges:0-2/1-2" },
    { GRAPHML("n0", "n1", "n2"), { "n2", "n1", "n0" }, "edges:0-2/1-2" },
    { GRAPHML("n0", "n1", "n2"), { "a", "b", "c" }, "edges:0-1/0-2" },
    { "1 2\n1 3\n", { "a", "b", "c" }, "edges:0-1/0-2" },
    { "c a\nc b\n", { NULL }, "edges:0-1/0-2" },
    { "c a\nc b\n", { "host/0", "host/1", "host/2" }, "edges:0-1/0-2" },
    { "c a\nc x\n", { "a", "b", "c" }, "\"x\" is not a site of the swarm: expected a, b, c, or a rank" },
    { "c a\nc 0\n", { "a", "b", "c" }, "two nodes refer to the site of rank 0 (a)" },
};

START_TEST(the_names_of_a_file_mean_the_sites)
{
    const p2p_topology *own, *offered;
    p2p_swarm *swarm, *guest;
    char *text;

    write_text("net", named_graphs[_i].file);
    ck_ok(p2p_swarm_from_text(&swarm, "test", "topology: file:net"));
    for (size_t rank = 0; rank < 3; rank++) {
        ck_ok(p2p_swarm_add(swarm, NULL, NULL));
        if (named_graphs[_i].sites[rank] != NULL)
            ck_ok(p2p_swarm_set_node_name(swarm, rank, named_graphs[_i].sites[rank]));
    }
    if (strncmp(named_graphs[_i].result, "edges:", 6) != 0) {
        ck_fails(p2pi_offer_make(&text, swarm), P2P_EINVAL, named_graphs[_i].result);
        ck_fails(p2p_swarm_topology(swarm, &own), P2P_EINVAL, named_graphs[_i].result);
    } else {
        ck_ok(p2pi_offer_make(&text, swarm));
        ck_ok(p2pi_offer_open(&guest, text, NULL, NULL, 3));
        ck_assert_str_eq(p2p_swarm_get(guest, "topology"), named_graphs[_i].result);
        ck_ok(p2p_swarm_topology(swarm, &own));
        ck_ok(p2p_swarm_topology(guest, &offered));
        ck_assert_uint_eq(p2p_topology_hash(own), p2p_topology_hash(offered));
        p2p_swarm_destroy(&guest);
        free(text);
    }
    p2p_swarm_destroy(&swarm);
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
    ck_fails(make(&text, "topology: file:net.edges,directed=yes"), P2P_ENOTSUP, "cannot be sent with a ticket");
    ck_fails(make(&text, "mixing: file:w.npy"), P2P_ENOTSUP, "cannot be sent with a ticket");
}
END_TEST

static const struct {
    const char *offer, *data, *error;
} attacks[] = {
    { "topology: file:/etc/passwd", NULL, "name a file" },
    { "topology: matchings:(file:/etc/passwd)", NULL, "name a file" },
    { "topology: periodic:/etc/passwd", NULL, "name a file" },
    { "topology: geometric:file=/etc/passwd", NULL, "name a file" },
    { "mixing: file:/etc/passwd", NULL, "names a file" },
    { "security: none", NULL, "tickets need curve" },
    { "data: /etc/passwd\nshard: own", NULL, "need a data set" },
    { "data: csv:/etc/passwd\nshard: own", "b.csv", "names a file" },
    { "data: csv:label=1:/etc/passwd\nshard: own", "b.csv", "names a file" },
    { "data: 'csv:'\nshard: contiguous", "b.csv", "expected own" },
    { "nodes:\n  - endpoint: ipc:///run/socket", NULL, "list nodes" },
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
    tcase_add_loop_test(tc, the_names_of_a_file_mean_the_sites, 0, sizeof named_graphs / sizeof *named_graphs);
    tcase_add_test(tc, an_offer_cannot_hide_a_setting);
    tcase_add_loop_test(tc, an_offer_cannot_name_a_file_or_switch_off_a_protection, 0,
                        sizeof attacks / sizeof *attacks);
    suite_add_tcase(s, tc);
    return s;
}
