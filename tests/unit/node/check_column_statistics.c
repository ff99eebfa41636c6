/*
 * Three sites with raw tables reach the model of the pooled table, or name the difference of their columns.
 *
 * At start-up, the sites add up the names, levels and sums of their columns over a tree, in COLUMNS messages. Node 0
 * sends the result back, so that all scale and encode their rows in the same way. Site i reads the file i.csv, which
 * holds tables[i] unless the test overwrites it.
 */
#include "core/base/text.h"
#include "core/node/protocol/components.h"
#include "core/swarm/configuration.h"
#include "core/wire/header.h"
#include "post_office.h"
#include "swarms.h"
#include "tables/data/dataset.h"
#include "tables/data/differences.h"
#include "tables/provider/table_provider.h"

#include <math.h>
#include <p2popt/internal/data_details.h>
#include <p2popt/unstable/oracle.h>
#include <stdio.h>
#include <sys/param.h>

#define COUNT(array) ((int)(sizeof array / sizeof *array))
#define OPTIONS "label=kind,missing=mean,scale="
#define PROBLEM "softmax:lambda=0.5,intercept=no"

/* Only site 1 has Bonn and fir, and it has no dose. Site 2 has no town. The times have a large mean. */
static const char *const tables[] = {
    "kind,time,town,dose\noak,1000000001,Ulm,2\nash,1000000004,Hof,\noak,1000000002,Ulm,0\n",
    "dose;town;time;kind\nNA;Bonn;1000000007,5;fir\nNA;Ulm;1000000003;fir\n",
    ",town,kind,dose,time\n0,,ash,5,1000000000\n1,,oak,7,?\n2,,ash,-1,1000000009\n3,,,1,1\n",
};
/* The same rows in one file, without the last one of site 2, which has no label. */
static const char pooled_table[] =
    "kind,time,town,dose\noak,1000000001,Ulm,2\nash,1000000004,Hof,\noak,1000000002,Ulm,0\n"
    "fir,1000000007.5,Bonn,\nfir,1000000003,Ulm,\n"
    "ash,1000000000,,5\noak,,,7\nash,1000000009,,-1\n";

/* Three classes, times the features: time, dose and three towns. */
enum { PARAMETERS = 3 * 5 };

static post_office office;
static p2p_swarm *swarms[OFFICE_NODES];
static outcome said; /* only its log is used */
/* Sees each COLUMNS message, and returns 0 to lose it. */
static int (*meddle)(message *l);

static void
describe_run(const char *topology, const char *scale, const char *method, const char *rounds)
{
    for (int i = 0; i < OFFICE_NODES; i++) {
        char data[96];

        snprintf(data, sizeof data, "data=csv:" OPTIONS "%s:%d.csv", scale, i);
        write_text(strrchr(data, ':') + 1, tables[i]);
        swarms[i] = swarm_of(3, (const char *[]){ data, topology, "shard=own", ("problem=" PROBLEM), method,
                                                  "compressor=identity", rounds, "connect-timeout=60", NULL });
        ck_ok(p2pi_swarm_layout(swarms[i]));
    }
    ck_ok(office_open(&office, swarms[0]));
    office.on_log = config_of(swarms[0], &said).on_log;
    office.user = &said;
    said.log[0] = '\0';
    meddle = NULL;
}

static void
describe_sites(const char *topology, const char *scale)
{
    describe_run(topology, scale, "method=nids:step=0.04", "rounds=1000");
}

static void
close_sites(void)
{
    office_close(&office);
    for (int i = 0; i < OFFICE_NODES; i++)
        p2p_swarm_destroy(&swarms[i]);
}

static void
start_ranks(uint32_t first, uint32_t last)
{
    for (uint32_t rank = first; rank <= last; rank++) {
        office.swarm = swarms[rank];
        ck_ok(office_start(&office, rank));
    }
}

static void
start_all(void)
{
    start_ranks(0, OFFICE_NODES - 1);
}

static int
have_reached(uint32_t round)
{
    for (int i = 0; i < OFFICE_NODES; i++)
        if (office.machine[i] != NULL && p2pi_machine_look(office.machine[i]).end == P2P_END_NONE &&
            p2pi_machine_look(office.machine[i]).round < round)
            return 0;
    return 1;
}

/* Delivers the oldest message after 10 ms, or lets 0.25 s pass if there is none. */
static void
step(void)
{
    p2pi_header h;
    message l;

    office_wait(&office, office.now + (office.count > 0 ? 0.01 : 0.25));
    if (office.count == 0)
        return;
    l = office_take(&office, 0);
    if (meddle == NULL || p2pi_header_read(&h, l.packet->bytes, l.packet->len) != P2P_OK || h.kind != P2PI_COLUMNS ||
        meddle(&l))
        office_deliver(&office, &l);
    office_discard(&l);
}

static void
run_to(uint32_t round)
{
    while (!have_reached(round) && office.now < 1000)
        step();
    ck_with_log(&said, have_reached(round), "round %u is not reached", round);
}

static void
run_to_end(void)
{
    run_to(UINT32_MAX);
}

/* The gradient of the pooled table vanishes at the result of each node. scale NULL: the scaling of node 0 counts. */
static void
check_optimum(const char *scale)
{
    const size_t rows[] = { 3, 2, 3 };
    p2p_problem *problem;
    p2p_data *all;
    char path[96];
    double g[PARAMETERS];

    write_text("all.csv", pooled_table);
    snprintf(path, sizeof path, "csv:" OPTIONS "%s:all.csv", scale != NULL ? scale : "none");
    ck_ok(scale != NULL ? p2p_data_read(&all, path, NULL)
                        : p2p_data_read_as(&all, path, p2p_data_schema(p2pi_machine_data(office.machine[0]))));
    ck_ok(p2p_problem_new_builtin(&problem, PROBLEM, all, P2P_F64, 0, 1, 1));
    for (int i = 0; i < OFFICE_NODES; i++) {
        ck_assert_str_eq(p2pi_machine_look(office.machine[i]).message, "");
        ck_assert_mem_eq(p2p_data_schema(p2pi_machine_data(office.machine[i]))->site_rows, rows, sizeof rows);
        ck_ok(p2p_problem_grad(problem, p2pi_machine_solution(office.machine[i]), NULL, 0,
                               (p2p_vec){ g, PARAMETERS, P2P_F64 }));
        for (int k = 0; k < PARAMETERS; k++)
            ck_with_log(&said, fabs(g[k]) < 1e-7, "node %d: gradient %g", i, g[k]);
    }
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&all);
}

static void
check_failure(uint32_t rank, const char *part)
{
    const char *message = p2pi_machine_look(office.machine[rank]).message;

    ck_assert_msg(strstr(message, part) != NULL, "node %u: \"%s\"", rank, message);
}

/* Nodes 0, 1 and 2 receive no COLUMNS message for the first 3, 7 and 11 s. */
static int
lose_at_first(message *l)
{
    return office.now > 3 + 4 * l->to;
}

/* The files differ in their separators, column order and missing values. Cases 3 to 5 also need retransmissions. */
START_TEST(sites_reach_the_pooled_model)
{
    static const char *const topologies[] = { "topology=path", "topology=star", "topology=complete" };
    const char *scale = _i % 2 ? "range" : "standard";

    describe_sites(topologies[_i % 3], scale);
    meddle = _i >= 3 ? lose_at_first : NULL;
    start_all();
    run_to_end();
    check_optimum(scale);
    ck_assert_ptr_null(strstr(said.log, "do not include"));
}
END_TEST

/*
 * Each site restarts during the handshakes, at each stage of the pooling, and in the rounds. `steps` gives these
 * moments as numbers of delivered messages.
 */
START_TEST(a_site_restarts)
{
    static const int steps[] = { 3, 8, 11, 14, 18, 24, 200 };
    const uint32_t rank = (uint32_t)_i % 3;

    describe_sites("topology=complete", "standard");
    start_all();
    for (int i = 0; i < steps[_i / 3]; i++)
        step();
    office_kill(&office, rank);
    start_ranks(rank, rank);
    run_to_end();
    check_optimum("standard");
}
END_TEST

static size_t profiles; /* COLUMNS messages with a sum or a result */

/* A site's sums may go only to a neighbour whose hello it has accepted. */
static int
count_columns(message *l)
{
    const p2pi_node_state *sender = &office.machine[l->from]->node;

    ck_assert(sender->sessions[p2pi_neighbour_of(sender, l->to)].greeted);
    profiles += l->packet->len > P2PI_HEADER_BYTES && l->packet->bytes[P2PI_HEADER_BYTES] <= 1;
    return 1;
}

/* Each site sends its profile to the two others, and then only confirms the result, which is that of a tree. */
START_TEST(fresh_sites_pool_their_columns_in_one_trip)
{
    describe_sites("topology=complete", "standard");
    profiles = 0;
    meddle = count_columns;
    start_all();
    run_to_end();
    check_optimum("standard");
    ck_assert_uint_eq(profiles, 6);
}
END_TEST

/* Site 2, at the end of a path, begins with two rows and appends one before each of two restarts. The second file has another layout and a rounding error too. */
START_TEST(all_sites_learn_of_appended_rows)
{
    static const char *const edited[] = {
        "kind,time,town,dose\noak,2,Ulm,3\noak,1,Ulm,1\nash,1,Hof,2\n",
        "dose;kind;time;town\n3,0000000000000004;oak;2;Ulm\n1;oak;1;Ulm\n2;ash;1;Hof\n1;ash;2;Ulm\n"
    };

    describe_sites("topology=path", "standard");
    write_text("0.csv", "kind,time,town,dose\noak,1,Ulm,2\nash,4,Hof,1\n");
    write_text("1.csv", "kind,time,town,dose\noak,3,Ulm,1\nash,2,Hof,2\n");
    write_text("2.csv", "kind,time,town,dose\noak,2,Ulm,3\noak,1,Ulm,1\n");
    start_all();
    run_to(20);
    for (uint32_t k = 0; k < 2; k++) {
        office_kill(&office, 2);
        write_text("2.csv", edited[k]);
        start_ranks(2, 2);
        run_to(100 * (k + 1));
        for (int i = 0; i < OFFICE_NODES; i++)
            ck_assert_uint_eq(p2p_data_schema(p2pi_machine_data(office.machine[i]))->site_rows[2], k + 3);
    }
}
END_TEST

static bool
has_warning(uint32_t rank, const char *part)
{
    const p2pi_tables *state = office.machine[rank]->provider->state;
    const p2pi_differences *all = p2pi_column_statistics_differences(state->column_statistics);
    char text[P2PI_NOTICE_MAX];

    for (size_t i = 0; i < all->count; i++)
        if (p2pi_differences_explain(all, i, p2p_data_schema(p2pi_machine_data(office.machine[rank])), text) &&
            strstr(text, part) != NULL)
            return true;
    return false;
}

/* Write 20 rows, whose doses lie between `scale` and twice that, followed by `tail`. */
static void
write_doses(int rank, double scale, const char *tail)
{
    char path[16], text[1024] = "kind,dose\n";

    for (int row = 0; row < 20; row++)
        p2pi_text_append(text, sizeof text, "%s,%g\n", row % 2 ? "oak" : "ash",
                         scale * (1 + 0.05 * row + 0.01 * rank));
    p2pi_text_append(text, sizeof text, "%s", tail);
    snprintf(path, sizeof path, "%d.csv", rank);
    write_text(path, text);
}

static void
restart_with_doses(uint32_t rank, double scale, const char *tail)
{
    const uint32_t round = p2pi_machine_look(office.machine[rank]).round;

    office_kill(&office, rank);
    write_doses((int)rank, scale, tail);
    start_ranks(rank, rank);
    run_to(round + 30);
}

#define HEAD "kind,town,dose\n"

static const struct {
    const char *first, *later;
} changes[] = {
    { HEAD "oak,Ulm,1\nash,Hof,2\n", HEAD "oak,Ulm,1\nash,Hof,2.5\n" },
    { HEAD "oak,Ulm,1\nash,Hof,2\n", HEAD "oak,Ulm,1\n" },
    { HEAD "oak,Ulm,1\nash,Hof,2\n", HEAD "oak,Ulm,1\nash,Hof,3\nash,Hof,2\n" },
    /* These two keep the statistics of every column. */
    { HEAD "oak,Ulm,1\nash,Hof,2\n", HEAD "oak,Hof,1\nash,Ulm,2\n" },
    { HEAD "oak,Ulm,1\nash,Hof,2\n", HEAD "oak,Ulm,2\nash,Hof,1\n" },
};

/* Site 2 is refused, the others go on, and it can still return with its first file. */
START_TEST(a_site_cannot_return_with_other_rows)
{
    describe_sites("topology=path", "standard");
    write_text("0.csv", HEAD "oak,Ulm,4\nash,Hof,3\n");
    write_text("1.csv", HEAD "ash,Ulm,2\noak,Hof,5\n");
    write_text("2.csv", changes[_i].first);
    start_all();
    run_to(20);
    for (uint32_t k = 0; k < 2; k++) {
        office_kill(&office, 2);
        write_text("2.csv", k == 0 ? changes[_i].later : changes[_i].first);
        start_ranks(2, 2);
        run_to(100 * (k + 1));
        if (k == 0)
            check_failure(2, "have changed since it took part in this run with 2 rows");
    }
    for (int i = 0; i < OFFICE_NODES; i++)
        ck_assert_int_eq(p2pi_machine_look(office.machine[i]).end, P2P_END_NONE);
}
END_TEST

/*
 * Site 2 has the rows of site 1 in another layout. In case 2 it starts late, and so fails alone. In case 3, each
 * site adds a column with its name.
 */
START_TEST(two_sites_cannot_read_one_file)
{
    const bool is_late = _i == 2;

    describe_sites(_i == 0 ? "topology=complete" : "topology=path", "standard");
    office.has_sites = true;
    office.limits = "none";
    write_text("2.csv", "kind,time,town,dose\nfir,1000000007.5,Bonn,\nfir,1000000003,Ulm,\n");
    for (int i = 0; i < OFFICE_NODES && is_late; i++)
        swarms[i]->values.min_nodes = 2;
    for (int i = 0; i < OFFICE_NODES && _i == 3; i++)
        sprintf(swarms[i]->values.data.s, "csv:" OPTIONS "standard,site=auto:%d.csv", i);
    start_ranks(0, 1);
    if (is_late)
        run_to(20);
    start_ranks(2, 2);
    run_to_end();
    for (uint32_t rank = is_late ? 2 : 0; rank < OFFICE_NODES; rank++)
        check_failure(rank, "nodes 1 and 2 have identical rows");
    ck_assert_uint_eq(p2pi_machine_look(office.machine[0]).round, is_late ? 1000 : 0);
}
END_TEST

/* The sites of a designed experiment have the same doses and, here, equally many rows of each class. */
START_TEST(equal_statistics_are_no_copy)
{
    describe_sites("topology=complete", "standard");
    office.has_sites = true;
    office.limits = "none";
    write_text("0.csv", HEAD "oak,Ulm,1\nash,Hof,2\nash,Ulm,3\n");
    write_text("1.csv", HEAD "ash,Ulm,1\noak,Hof,2\nash,Ulm,3\n");
    write_text("2.csv", HEAD "ash,Ulm,1\nash,Hof,2\noak,Ulm,3\n");
    start_all();
    run_to(20);
    ck_assert_uint_ge(p2pi_machine_look(office.machine[0]).round, 20);
    ck_assert(!has_warning(0, "identical"));
}
END_TEST

/* In continuous mode, all sites reload doses that are 20 times as large, while a logger is writing the next row. */
START_TEST(a_common_change_blames_no_site)
{
    describe_run("topology=path", "standard", "method=acold", "rounds=unlimited");
    for (int rank = 0; rank < OFFICE_NODES; rank++)
        write_doses(rank, 1, "");
    start_all();
    run_to(20);
    for (uint32_t rank = 0; rank < OFFICE_NODES; rank++)
        restart_with_doses(rank, 20, rank == 0 ? "oa" : "oak,2");
    for (uint32_t rank = 0; rank < OFFICE_NODES; rank++) {
        ck_assert(has_warning(rank, "since the first start, at all sites") && !has_warning(rank, "node"));
        ck_assert_uint_eq(p2p_data_schema(p2pi_machine_data(office.machine[0]))->site_rows[rank], 20);
    }
}
END_TEST

/* Sites 0 and 1 begin on their own, and site 2 starts in round 20. */
static void
start_latecomer(void)
{
    for (int i = 0; i < OFFICE_NODES; i++)
        swarms[i]->values.min_nodes = 2;
    start_ranks(0, 1);
    run_to(20);
    start_ranks(2, 2);
}

static void
run_with_latecomer(const char *table)
{
    describe_sites("topology=path", "standard");
    write_text("2.csv", table);
    start_latecomer();
    run_to_end();
}

/* The scaling is fixed once the rounds begin. The result must be the optimum of all rows under that scaling. */
START_TEST(a_latecomer_takes_the_scaling_of_the_swarm)
{
    run_with_latecomer(tables[2]);
    check_optimum(NULL);
    ck_log(&said, "the swarm's column statistics do not include this node's current rows");
}
END_TEST

/*
 * A new town would add parameters to the model, so the latecomer fails while the others complete their 1000 rounds.
 */
START_TEST(a_latecomer_cannot_add_a_level)
{
    run_with_latecomer("kind,time,town,dose\noak,1,Kiel,2\n");
    check_failure(2, "node 2 has the level \"Kiel\" in column \"town\", which the swarm lacks");
    ck_assert_uint_eq(p2pi_machine_look(office.machine[0]).round, 1000);
}
END_TEST

static const struct {
    const char *data, *table, *message;
} different[] = {
    { NULL, "kind,time,dose\noak,1,2\n", "node 2 has no column \"town\", which node 1 has" },
    { NULL, "kind,time,town,dose,age\noak,1,Ulm,2,3\n", "node 1 has no column \"age\", which node 2 has" },
    { NULL, "kind,time,town,dose\noak,1,7,2\n",
      "node 1 has text such as \"Bonn\" in column \"town\", node 2 has numbers" },
    { NULL, "kind,time,town,dose\n1,1,Ulm,2\n", "in column \"kind\", node 2 has numbers" },
    { "csv:label=town,missing=mean,scale=range:2.csv", "kind,time,town,dose\noak,1,Ulm,2\n",
      "node 2 has its labels in column \"town\", node 1 in column \"kind\"" },
    { "csv:" OPTIONS "none:2.csv", "kind,time,town,dose\noak,1,Ulm,2\n", "differ in the data option scale" },
    { "2.csv", "oak,5,Ulm,2\n", "node 2 has a file without a header, node 1 has a file with a header" },
};

/*
 * Site 2 has an incompatible file or data option. Even site 0, which is not its neighbour on a path, must give the
 * reason. On a complete graph, the sum in which it shows is that of node 0.
 */
START_TEST(all_sites_learn_a_difference)
{
    const int k = _i % COUNT(different);
    char expected[100];

    describe_sites(_i == k ? "topology=path" : "topology=complete", "range");
    write_text("2.csv", different[k].table);
    if (different[k].data != NULL)
        strcpy(swarms[2]->values.data.s, different[k].data);
    start_all();
    run_to_end();
    snprintf(expected, sizeof expected, "%s", different[k].message);
    if (_i != k && strstr(expected, "node 1") != NULL)
        strstr(expected, "node 1")[strlen("node ")] = '0';
    for (uint32_t rank = 0; rank < OFFICE_NODES; rank++)
        check_failure(rank, expected);
}
END_TEST

/* Site 2 never starts, and site 1 crashes after its handshake. Site 0 gives up after the connect-timeout. */
START_TEST(a_missing_site_ends_the_wait_for_its_columns)
{
    describe_sites("topology=path", "range");
    start_ranks(0, 1);
    for (int i = 0; i < 20; i++)
        step();
    office_kill(&office, 1);
    run_to_end();
    check_failure(0, "after 60 s: node 1, which is silent; if the network is slow, raise connect-timeout");
}
END_TEST

/* Fails the test if a message reveals the town Kiel. */
static int
forbid_level(message *l)
{
    for (size_t at = 0; at + 4 <= l->packet->len; at++)
        ck_assert(memcmp(l->packet->bytes + at, "Kiel", 4) != 0);
    return 1;
}

/* Privacy limits. Both allow tiny tables, but the first keeps the default that a level needs three rows. */
#define ONLY_LEVELS "rows=1"
#define NO_LIMIT "rows=1,level-rows=1"

/*
 * Site _i has only two rows from Kiel. All sites must learn why it refuses, but not the name of the town. The limit
 * of 2 s shows that they were told, and did not wait for a timeout.
 */
START_TEST(a_rare_level_stays_at_its_site)
{
    static const char *const files[] = { "0.csv", "1.csv", "2.csv" };

    describe_sites("topology=path", "range");
    write_text(files[_i], "kind,town,time,dose\noak,Kiel,1,2\noak,Kiel,1,2\noak,Ulm,1,2\n");
    meddle = forbid_level;
    for (uint32_t rank = 0; rank < OFFICE_NODES; rank++) {
        office.limits = rank == (uint32_t)_i ? ONLY_LEVELS : NO_LIMIT;
        start_ranks(rank, rank);
    }
    run_to_end();
    ck_assert_double_lt(office.now, 2);
    for (uint32_t rank = 0; rank < OFFICE_NODES; rank++) {
        check_failure(rank, "column \"town\" has a level with fewer than 3 rows");
        ck_assert_ptr_null(strstr(p2pi_machine_look(office.machine[rank]).message, "Kiel"));
    }
}
END_TEST

static const char *const without_header[] = { "oak,7,Kiel\noak,1,Ulm\nash,3,Ulm\n", "oak,Kiel\noak,Ulm\nash,Ulm\n" };

/*
 * Site 1 has no header, so sending its "column names" would reveal a row. The configuration declares the first row a
 * header. In the second file, the reader would also guess that it is.
 */
START_TEST(a_row_does_not_leave_its_site_as_names)
{
    describe_sites("topology=path", "range");
    write_text("1.csv", without_header[_i]);
    strcpy(swarms[1]->values.data.s, _i ? "csv:label=1:1.csv" : "csv:label=1,header=yes:1.csv");
    meddle = forbid_level;
    for (uint32_t rank = 0; rank < OFFICE_NODES; rank++) {
        office.limits = rank == 1 ? ONLY_LEVELS : NO_LIMIT;
        start_ranks(rank, rank);
    }
    run_to_end();
    for (uint32_t rank = 0; rank < OFFICE_NODES; rank++)
        check_failure(rank, "node 1: the first line of its file looks like a data row");
}
END_TEST

/* The names 800 and 400 look like a data row, but are accepted once the limit on levels is lifted. */
START_TEST(an_operator_can_allow_numbers_as_names)
{
    describe_sites("topology=path", "range");
    write_text("0.csv", "kind,800,400\noak,1,2\nash,2,1\n");
    write_text("1.csv", "kind,800,400\noak,2,3\nash,3,1\n");
    for (int i = 0; i < OFFICE_NODES; i++)
        strcpy(swarms[i]->values.data.s, i ? "csv:label=1,header=yes:1.csv" : "csv:label=1,header=yes:0.csv");
    office.limits = NO_LIMIT;
    start_all();
    run_to(5);
    ck_assert_uint_ge(p2pi_machine_look(office.machine[0]).round, 5);
}
END_TEST

/*
 * Site 0 refuses while it is alone. It may try to tell its neighbours for at most P2PI_NOTICE_SECONDS = 10 s, and not
 * for the connect-timeout of 60 s.
 */
START_TEST(a_site_with_a_rare_level_does_not_wait_long)
{
    describe_sites("topology=path", "range");
    office.limits = ONLY_LEVELS;
    start_ranks(0, 0);
    run_to_end();
    ck_assert_double_lt(office.now, 11);
    check_failure(0, "`limits` level-rows=1");
}
END_TEST

/*
 * The doses of site 2 are ten times those of the others. The site at the end of the path starts with the others, or
 * joins them later.
 */
START_TEST(all_sites_learn_of_other_units)
{
    describe_sites("topology=path", "standard");
    write_text("0.csv", "kind,dose\noak,1.5\nash,2\noak,3\nash,2.5\n");
    write_text("1.csv", "kind,dose\noak,2.5\nash,1\noak,3\nash,2.2\n");
    write_text("2.csv", "kind,dose\noak,21.5\nash,22\noak,23\nash,22.5\n");
    if (_i == 0)
        start_all();
    else
        start_latecomer();
    run_to(_i == 0 ? 1 : 100);
    for (uint32_t rank = 0; rank < OFFICE_NODES; rank++) {
        const p2pi_differences *found = p2pi_machine_data(office.machine[rank])->differences;

        ck_assert_uint_gt(found->count, 0);
        ck_assert(found->of[0].column == 1 && found->of[0].kind == P2PI_DIFFERS_UNITS && found->of[0].rank == 2);
    }
    ck_log(&said, "column \"dose\": node 2 has values of a different magnitude");
}
END_TEST

/* ---- wrong messages */

static int
equivocate(message *l)
{
    if (l->from == 0 && l->to == 2 && l->packet->len > P2PI_HEADER_BYTES)
        l->packet->bytes[l->packet->len - 7] ^= 1; /* a number of the last column */
    return 1;
}

/* Site 2 receives the pooled statistics with one wrong bit, so it would solve a different problem. */
START_TEST(sites_with_different_results_do_not_start)
{
    describe_sites("topology=complete", "standard");
    meddle = equivocate;
    start_all();
    run_to_end();
    for (uint32_t rank = 0; rank < OFFICE_NODES; rank++)
        check_failure(rank, "its columns or column statistics differ");
}
END_TEST

enum { STRIDE = 16 }; /* each case damages every 16th byte, so that it stays far below its time limit */
static size_t damaged_byte, damaged_len; /* the offset to corrupt, and the longest payload so far */
static uint32_t damager;                 /* the node whose messages are corrupted */

static int
damage(message *l)
{
    if (l->from == damager && l->packet->len > P2PI_HEADER_BYTES + damaged_byte) {
        damaged_len = MAX(damaged_len, l->packet->len - P2PI_HEADER_BYTES);
        l->packet->bytes[P2PI_HEADER_BYTES + damaged_byte] ^= damaged_byte % 2 ? 0xff : 0x01;
    }
    return 1;
}

/*
 * A wrong byte in a sum or in the result is refused, or all nodes that begin use the same valid schema. Node 0 sends
 * the result and node 2 a sum. The last assertion shows that the loop has covered a message of full length.
 */
START_TEST(any_wrong_byte_is_survived)
{
    damager = _i < STRIDE ? 0 : 2;
    damaged_len = STRIDE;
    for (damaged_byte = (size_t)_i % STRIDE; damaged_byte < damaged_len; damaged_byte += STRIDE) {
        if (damaged_byte >= STRIDE)
            close_sites();
        describe_sites("topology=path", "standard");
        meddle = damage;
        start_all();
        run_to(1);
        for (int i = 1; i < OFFICE_NODES && p2pi_machine_look(office.machine[i]).round > 0; i++)
            for (size_t k = 0; k < 3; k++) {
                const p2p_column *a = &p2p_data_schema(p2pi_machine_data(office.machine[0]))->columns[k];
                const p2p_column *b = &p2p_data_schema(p2pi_machine_data(office.machine[i]))->columns[k];

                ck_assert(a->offset == b->offset && a->scale == b->scale && a->scale > 0 &&
                          a->level_count == b->level_count);
            }
    }
    ck_assert_uint_gt(damaged_len, 100);
}
END_TEST

Suite *
column_statistics_suite(void)
{
    Suite *suite = suite_create("column_statistics");
    TCase *tc = tcase_create("sites");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, NULL, close_sites);
    tcase_add_loop_test(tc, sites_reach_the_pooled_model, 0, 6);
    tcase_add_test(tc, fresh_sites_pool_their_columns_in_one_trip);
    tcase_add_loop_test(tc, a_site_restarts, 0, 21);
    tcase_add_test(tc, all_sites_learn_of_appended_rows);
    tcase_add_loop_test(tc, a_site_cannot_return_with_other_rows, 0, COUNT(changes));
    tcase_add_loop_test(tc, two_sites_cannot_read_one_file, 0, 4);
    tcase_add_test(tc, equal_statistics_are_no_copy);
    tcase_add_test(tc, a_common_change_blames_no_site);
    tcase_add_test(tc, a_latecomer_takes_the_scaling_of_the_swarm);
    tcase_add_test(tc, a_latecomer_cannot_add_a_level);
    tcase_add_loop_test(tc, all_sites_learn_a_difference, 0, 2 * COUNT(different));
    tcase_add_test(tc, a_missing_site_ends_the_wait_for_its_columns);
    tcase_add_loop_test(tc, a_rare_level_stays_at_its_site, 0, OFFICE_NODES);
    tcase_add_loop_test(tc, a_row_does_not_leave_its_site_as_names, 0, COUNT(without_header));
    tcase_add_test(tc, an_operator_can_allow_numbers_as_names);
    tcase_add_test(tc, a_site_with_a_rare_level_does_not_wait_long);
    tcase_add_loop_test(tc, all_sites_learn_of_other_units, 0, 2);
    tcase_add_test(tc, sites_with_different_results_do_not_start);
    tcase_add_loop_test(tc, any_wrong_byte_is_survived, 0, 2 * STRIDE);
    suite_add_tcase(suite, tc);
    return suite;
}
