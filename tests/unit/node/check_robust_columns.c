/* Sites with their own tables agree on their columns, although node 0 has a false table and changes its messages. */
#include "core/base/cursor.h"
#include "core/swarm/description.h"
#include "core/wire/header.h"
#include "post_office.h"
#include "swarms.h"
#include "tables/data/dataset.h"

#include <stdio.h>
#include <zmq.h>

enum { POSTS = 3, SIGNATURE = 64 };

/* Only node 0 has a huge dose, the town Oz and a third class. Only node 1 has Bonn. */
static const char *const tables[] = {
    "ill,dose,town\nno,1e9,Oz\nyes,2e9,Ulm\nmaybe,3e9,Hof\n",
    "ill,dose,town\nno,0,Ulm\nyes,2,Bonn\n",
    "ill,town,dose\nno,Hof,1\nyes,Ulm,3\n",
    "ill,dose,town\nno,2,Hof\nyes,4,Ulm\n",
    "ill,dose,town\nno,1,Hof\nyes,3,Ulm\n",
    "ill,dose,town\nno,2,Hof\nyes,4,Ulm\n",
};
static const char plausible[] = "ill,dose,town\nno,1e9,Oz\nyes,2e9,Ulm\n";

typedef enum { OTHER_PROFILE, OTHER_VOTES, BOTH, SILENCE, FORGED_RELAY } mischief;

static post_office office;
static p2p_swarm *swarms[OFFICE_NODES_MAX];
static p2p_identity keys[OFFICE_NODES_MAX];
static outcome said;
static uint32_t nodes;
static mischief kind;
static unsigned victims; /* bit k - 1 is set if node k gets changed messages */

static void
describe(uint32_t rank, const char *topology, const char *table, int has_keys)
{
    char data[64];

    snprintf(data, sizeof data, "csv:label=ill,scale=standard:%u.csv", rank);
    write_text(strrchr(data, ':') + 1, table);
    swarms[rank] = swarm_of(0, (const char *[]){ topology, "shard=own", "problem=logistic:lambda=0.1", "rounds=30",
                                                 "aggregator=trimmed-mean", "method=robust-choco", "round-timeout=1",
                                                 has_keys ? "security=curve" : "security=none", NULL });
    ck_ok(p2p_swarm_set(swarms[rank], "data", data));
    for (uint32_t i = 0; i < nodes; i++)
        ck_ok(p2p_swarm_add_identity(swarms[rank], NULL, has_keys ? &keys[i] : NULL));
    ck_ok(p2pi_swarm_layout(swarms[rank]));
}

static void
start(uint32_t rank)
{
    office.swarm = swarms[rank];
    ck_ok(office_start(&office, rank));
}

static void
open_sites(uint32_t count, const char *topology, const char *first, int has_keys)
{
    nodes = count;
    for (uint32_t i = 0; i < nodes && has_keys; i++)
        ck_assert_int_eq(zmq_curve_keypair(keys[i].public_key, keys[i].secret_key), 0);
    for (uint32_t i = 0; i < nodes; i++)
        describe(i, topology, i == 0 ? first : tables[i], has_keys);
    ck_ok(office_open(&office, swarms[0]));
    office.on_log = config_of(swarms[0], &said).on_log;
    office.user = &said;
    office.identities = has_keys ? keys : NULL;
    said.log[0] = '\0';
    for (uint32_t i = 0; i < nodes; i++)
        start(i);
}

static void
close_sites(void)
{
    office_close(&office);
    for (uint32_t i = 0; i < nodes; i++)
        p2p_swarm_destroy(&swarms[i]);
}

/* A profile ends with a number whose lowest byte may have any value. Digests of zeros vote against all inputs. */
static void
change_posts(uint8_t *payload, size_t len, uint32_t to)
{
    p2pi_reader r = p2pi_reader_of(payload + 1, len - 1);

    while (p2pi_reader_left(&r) > 0) {
        const uint64_t author = p2pi_read_uint(&r, 4), index = p2pi_read_uint(&r, 4);
        const size_t size = (size_t)p2pi_read_uint(&r, 4);
        uint8_t *bytes = payload + (p2pi_read_bytes(&r, size) - payload);

        p2pi_read_bytes(&r, office.identities != NULL ? SIGNATURE : 0);
        if ((author != 0) != (kind == FORGED_RELAY))
            continue;
        if (index < nodes && kind != OTHER_VOTES)
            bytes[size - 8] ^= (uint8_t)(1 + to % 2);
        if (index >= nodes && kind != OTHER_PROFILE)
            memset(bytes, 0, size);
    }
}

static void
step(void)
{
    p2pi_header h;
    message l;
    int is_changed;

    office_wait(&office, office.now + (office.count > 0 ? 1e-4 : 0.1));
    if (office.count == 0)
        return;
    l = office_take(&office, 0);
    is_changed = l.from == 0 && (victims >> (l.to - 1) & 1) &&
                 p2pi_header_read(&h, l.packet->bytes, l.packet->len) == P2P_OK && h.kind == P2PI_COLUMNS &&
                 h.payload > 0 && l.packet->bytes[P2PI_HEADER_BYTES] == POSTS;
    if (is_changed && kind != SILENCE)
        change_posts(l.packet->bytes + P2PI_HEADER_BYTES, h.payload, l.to);
    if (!is_changed || kind != SILENCE)
        office_deliver(&office, &l);
    office_discard(&l);
}

static void
run_to(uint32_t round)
{
    for (uint32_t i = 1; i < nodes; i++) {
        while (p2pi_machine_look(office.machine[i]).round < round && office.now < 300)
            step();
        ck_with_log(&said, p2pi_machine_look(office.machine[i]).round >= round, "node %u: %s", i,
                    p2pi_machine_look(office.machine[i]).message);
    }
}

/* The honest means are from 1 to 3, and their spreads around such a mean from 1 to sqrt(5). */
static void
check_columns(void)
{
    const p2p_column *first = p2p_data_schema(p2pi_machine_data(office.machine[1]))->columns;

    for (uint32_t i = 1; i < nodes; i++) {
        const p2p_schema *schema = p2p_data_schema(p2pi_machine_data(office.machine[i]));
        const p2p_column *dose = &schema->columns[0], *town = &schema->columns[1];

        ck_assert(dose->offset >= 1 && dose->offset <= 3 && dose->spread >= 1 && dose->spread <= 2.3);
        ck_assert(dose->offset == first->offset && dose->spread == first->spread);
        ck_assert_uint_eq(schema->class_count, 2);
        ck_assert_uint_eq(town->level_count, 2);
        ck_assert_str_eq(town->levels[0], "Hof");
        ck_assert_str_eq(town->levels[1], "Ulm");
    }
}

START_TEST(equivocation_cannot_split_the_sites)
{
    kind = (mischief)(_i / 7);
    victims = 1 + (unsigned)_i % 7;
    open_sites(4, "topology=complete", plausible, 0);
    run_to(3);
    check_columns();
    ck_log(&said, "levels such as \"Bonn\" that fewer than 2 sites have");
}
END_TEST

START_TEST(posts_cross_a_sparse_graph)
{
    kind = _i == 0 ? BOTH : FORGED_RELAY;
    victims = _i == 0 ? 5 : 31;
    open_sites(6, "topology=torus:rows=2,cols=3", plausible, _i);
    run_to(3);
    check_columns();
    if (kind == FORGED_RELAY)
        ck_log(&said, "its signature is wrong");
}
END_TEST

START_TEST(a_site_cannot_add_a_class)
{
    victims = 0;
    open_sites(4, "topology=complete", tables[0], 0);
    run_to(3);
    check_columns();
    ck_assert_ptr_nonnull(strstr(p2pi_machine_look(office.machine[0]).message, "has the class \"maybe\""));
}
END_TEST

START_TEST(a_site_with_other_columns_ends_alone)
{
    victims = 0;
    open_sites(4, "topology=complete", "ill,dose,city\nno,1,Ulm\nyes,2,Ulm\nyes,2,Ulm\n", 0);
    run_to(3);
    check_columns();
    ck_log(&said, "the table of node 0 has no part in the scaling: node 0 has no column \"town\"");
}
END_TEST

START_TEST(a_site_restarts_with_the_same_columns)
{
    victims = 0;
    open_sites(4, "topology=complete", plausible, 0);
    run_to(3);
    office_kill(&office, 2);
    start(2);
    while (p2pi_machine_data(office.machine[2]) == NULL && office.now < 300)
        step();
    ck_assert_ptr_nonnull(p2pi_machine_data(office.machine[2]));
    check_columns();
}
END_TEST

Suite *
robust_columns_suite(void)
{
    Suite *suite = suite_create("robust_columns");
    TCase *tc = tcase_create("sites");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, NULL, close_sites);
    tcase_add_loop_test(tc, equivocation_cannot_split_the_sites, 0, 4 * 7);
    tcase_add_loop_test(tc, posts_cross_a_sparse_graph, 0, 2);
    tcase_add_test(tc, a_site_cannot_add_a_class);
    tcase_add_test(tc, a_site_with_other_columns_ends_alone);
    tcase_add_test(tc, a_site_restarts_with_the_same_columns);
    suite_add_tcase(suite, tc);
    return suite;
}
