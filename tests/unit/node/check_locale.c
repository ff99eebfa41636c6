/* An interactive application adopts its user's locale, which must not affect any spec, file or result. */
#include "swarms.h"

#include <p2popt/internal/swarm_details.h>
#include <p2popt/internal/topology_details.h>
#include <stdio.h>
#include <stdlib.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

Suite *locale_suite(void);

static char *
text_of(const char *path)
{
    FILE *f = fopen(path, "r");
    char *text = NULL;
    size_t capacity = 0;

    ck_assert_ptr_nonnull(f);
    ck_assert_int_gt(getdelim(&text, &capacity, '\0', f), 0);
    fclose(f);
    return text;
}

START_TEST(descriptions_are_the_same)
{
    p2p_swarm *s = swarm_of(0, KEYS("method=cold:gossip=0.3,step=auto*2.5", "round-timeout=2.5", "tolerance=1/8")),
              *t;
    char *text;

    ck_assert_str_eq(p2p_swarm_get(s, "tolerance"), "0.125");
    ck_ok(p2p_swarm_add(s, "tcp://127.0.0.1:1", NULL));
    ck_ok(p2p_swarm_write(s, "swarm.yaml"));
    text = text_of("swarm.yaml");
    ck_assert_ptr_nonnull(strstr(text, "\nround-timeout: 2.5 s\n"));
    ck_ok(p2p_swarm_read(&t, "swarm.yaml"));
    ck_assert_str_eq(p2p_swarm_get(t, "method"), p2p_swarm_get(s, "method"));
    ck_fails(p2p_swarm_set(s, "tolerance", "0,5"), P2P_EINVAL, "tolerance=0,5: expected a number");
    free(text);
    p2p_swarm_destroy(&s);
    p2p_swarm_destroy(&t);
}
END_TEST

START_TEST(topologies_are_the_same)
{
    static const struct {
        p2p_topology_format format;
        const char *path, *weight;
    } files[] = { { P2P_TOPOLOGY_EDGES, "ring.edges", "0 1 0.25\n" },
                  { P2P_TOPOLOGY_GRAPHML, "ring.graphml", ">0.25<" } };
    p2p_topology *ring, *again;
    char *text;

    ck_ok(p2p_topology_new(&ring, "ring", "lazy:stay=0.25", 4, 1));
    ck_ok(p2p_topology_write(ring, files[_i].format, files[_i].path));
    text = text_of(files[_i].path);
    ck_assert_msg(strstr(text, files[_i].weight) != NULL, "%s", text);
    ck_ok(p2p_topology_read(&again, files[_i].path, "auto", 0));
    free(text);
    p2p_topology_destroy(&ring);
    p2p_topology_destroy(&again);
}
END_TEST

/* The first row of the table is no header, though its numbers end at their points for a reader of commas. */
START_TEST(runs_are_the_same)
{
    static const char *const cases[][3] = {
        { "method=nids", "problem=elastic-net:l1=0.015", "topology=ring" },
        { "method=scafflix:alpha=0.3/0.5/1", "problem=ridge:lambda=0.1", "topology=complete" },
        { "method=dgc:k=12.5%", "problem=ridge:lambda=0.1", "topology=complete" },
    };
    static outcome there, here;
    p2p_node_config config;
    p2p_swarm *s;

    write_text("x.csv",
               "0.5,0.25,1.5,-0.5,0.1,0.7,0.3\n1.5,1.25,0.5,0.5,0.2,0.6,0.1\n-0.5,0.75,0.1,0.3,0.9,0.2,0.4\n");
    s = swarm_of(3, KEYS(cases[_i][0], cases[_i][1], cases[_i][2], "data=x.csv", "rounds=20"));
    config = config_of(s, &there);
    ck_ok(p2p_swarm_run(&config, "sim", NULL, NULL));
    leave_decimal_comma();
    config = config_of(s, &here);
    ck_ok(p2p_swarm_run(&config, "sim", NULL, NULL));
    ck_assert(here.x[0][0] != 0);
    ck_assert_mem_eq(there.x, here.x, sizeof here.x);
    ck_assert_str_eq(there.log, here.log);
    p2p_swarm_destroy(&s);
}
END_TEST

Suite *
locale_suite(void)
{
    Suite *suite = suite_create("locale");
    TCase *tc = tcase_create("comma");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, take_decimal_comma, leave_decimal_comma);
    tcase_add_test(tc, descriptions_are_the_same);
    tcase_add_loop_test(tc, topologies_are_the_same, 0, 2);
    tcase_add_loop_test(tc, runs_are_the_same, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
