/* Sharding: every row goes to one node, by the rule, and a file read in shards equals one split in memory. */
#include "runner.h"
#include "tables/data/dataset.h"
#include "tables/data/partition.h"

#include <math.h>
#include <p2popt/internal/all.h>
#include <stdio.h>
#include <stdlib.h>

enum { ROWS = 103, NODES = 7 };

/*
 * Row j has the label j^2 mod 3, and its first feature is j, which identifies it. Its only other entry is a 1, whose
 * column varies in a sparse file.
 */
static void
write_rows(int sparse)
{
    FILE *f = fopen("x.svm", "w");

    for (int j = 0; j < ROWS; j++)
        fprintf(f, sparse ? "%d 1:%d %d:1\n" : "%d 1:%d 2:1\n", j * j % 3, j, sparse ? 2 + j % 30 : 2);
    fclose(f);
}

static int
row_number(const p2p_data *data, size_t j)
{
    const p2pi_rows *a = &data->rows;

    return (int)a->values[a->columns ? a->starts[j] : j * a->cols];
}

static const char *const rules[] = { NULL,       "contiguous",          "shuffled:seed=5",
                                     "by-label", "dirichlet:alpha=0.3", "dirichlet:alpha=0.001,seed=2" };

START_TEST(every_row_goes_to_one_node)
{
    const char *rule = rules[_i / 2];
    p2p_data *whole, *parts[NODES], *read;
    int seen[ROWS] = { 0 };

    write_rows(_i % 2);
    ck_ok(p2p_data_read(&whole, "x.svm", NULL));
    ck_assert_int_eq(whole->rows.columns != NULL, _i % 2);
    ck_ok(p2p_data_split(whole, rule, NODES, parts));
    for (size_t i = 0; i < NODES; i++) {
        const p2p_shard shard = { .size = sizeof(p2p_shard), .nodes = NODES, .rank = i, .rule = rule };
        const p2pi_rows *a = &parts[i]->rows, *b;
        size_t entries;

        ck_assert_uint_ge(p2p_data_rows(parts[i]), 1);
        ck_assert_uint_eq(parts[i]->total, ROWS);
        ck_assert_uint_eq(parts[i]->classes.count, whole->classes.count);
        for (size_t j = 0; j < p2p_data_rows(parts[i]); j++) {
            int row = row_number(parts[i], j);

            seen[row]++;
            ck_assert(p2p_data_labels(parts[i])[j] == row * row % 3);
        }
        ck_ok(p2p_data_read(&read, "x.svm", &shard));
        b = &read->rows;
        ck_assert(a->rows == b->rows && a->cols == b->cols && (a->columns == NULL) == (b->columns == NULL));
        entries = a->columns ? a->starts[a->rows] : a->rows * a->cols;
        ck_assert_mem_eq(a->values, b->values, entries * sizeof *a->values);
        if (a->columns != NULL) {
            ck_assert_mem_eq(a->columns, b->columns, entries * sizeof *a->columns);
            ck_assert_mem_eq(a->starts, b->starts, (a->rows + 1) * sizeof *a->starts);
        }
        ck_assert_mem_eq(parts[i]->labels, read->labels, a->rows * sizeof *read->labels);
        p2p_data_destroy(&read);
        p2p_data_destroy(&parts[i]);
    }
    for (int j = 0; j < ROWS; j++)
        ck_assert_int_eq(seen[j], 1);
    p2p_data_destroy(&whole);
}
END_TEST

/*
 * Partitions rows with the labels 0, 1, 2, 0, 1, 2, ... Node i gets the rows order[cut[i]] to order[cut[i + 1] - 1],
 * and any validation rows follow those of the last node.
 */
static p2pi_partition
partition(const char *rule, size_t nodes, size_t rows)
{
    double labels[ROWS];
    p2pi_classes classes;
    p2pi_partition out;

    for (size_t j = 0; j < rows; j++)
        labels[j] = (double)(j % 3);
    classes = p2pi_classes_of(labels, rows);
    ck_ok(
        p2pi_partition_make(&out, rule, nodes, &(p2pi_deck){ .rows = rows, .labels = labels, .classes = &classes }));
    return out;
}

START_TEST(equal_pieces_follow_the_formula)
{
    p2pi_partition d = partition("contiguous", NODES, ROWS);

    for (size_t i = 0; i <= NODES; i++)
        ck_assert_uint_eq(d.cut[i], i * ROWS / NODES);
    for (size_t j = 0; j < ROWS; j++)
        ck_assert_uint_eq(d.order[j], j);
    p2pi_partition_clear(&d);
}
END_TEST

START_TEST(shuffling_is_the_documented_permutation)
{
    p2pi_partition d = partition("shuffled:seed=9", NODES, ROWS);
    p2p_random r = p2p_random_open(9, 0, 0, P2P_STREAM_DATA);
    size_t expected[ROWS];

    p2p_random_permutation(&r, ROWS, expected);
    ck_assert_mem_eq(d.order, expected, sizeof expected);
    p2pi_partition_clear(&d);
}
END_TEST

/*
 * The validation rows are the last five of the seed's permutation. The rule distributes the other rows in their
 * order.
 */
START_TEST(rows_are_held_out)
{
    static const char *const rules[] = { "contiguous:validation=5,seed=9", "shuffled:validation=5,seed=9",
                                         "by-label:validation=5,seed=9", "dirichlet:validation=5,seed=9" };
    p2pi_partition d = partition(rules[_i], NODES, ROWS);
    p2p_random r = p2p_random_open(9, 0, 0, P2P_STREAM_DATA);
    size_t expected[ROWS];
    int seen[ROWS] = { 0 };

    p2p_random_permutation(&r, ROWS, expected);
    ck_assert_uint_eq(d.cut[NODES], ROWS - 5);
    ck_assert_uint_eq(d.cut[NODES + 1], ROWS);
    ck_assert_mem_eq(d.order + ROWS - 5, expected + ROWS - 5, 5 * sizeof *expected);
    for (size_t j = 0; j < ROWS; j++)
        ck_assert_int_eq(seen[d.order[j]]++, 0);
    for (size_t j = 1; j < ROWS - 5 && _i == 0; j++)
        ck_assert_uint_lt(d.order[j - 1], d.order[j]);
    p2pi_partition_clear(&d);
}
END_TEST

START_TEST(the_rule_all_gives_each_node_the_training_rows)
{
    enum { KEPT = ROWS - 5 };
    p2pi_partition d = partition("all:validation=5", NODES, ROWS),
                   one = partition("contiguous:validation=5", 1, ROWS);

    for (size_t i = 0; i <= NODES; i++) {
        const size_t rows = i < NODES ? KEPT : 5;

        ck_assert_uint_eq(d.cut[i + 1] - d.cut[i], rows);
        ck_assert_mem_eq(d.order + d.cut[i], one.order + (i < NODES ? 0 : KEPT), rows * sizeof *d.order);
    }
    p2pi_partition_clear(&d);
    p2pi_partition_clear(&one);
}
END_TEST

START_TEST(by_label_is_stable)
{
    p2pi_partition d = partition("by-label", 3, 9);
    const size_t expected[9] = { 0, 3, 6, 1, 4, 7, 2, 5, 8 };

    ck_assert_mem_eq(d.order, expected, sizeof expected);
    p2pi_partition_clear(&d);
}
END_TEST

/*
 * All rows have the same class. If the n nodes' shares of it follow a symmetric Dirichlet distribution, the expected
 * sum of their squares is (1 + alpha) / (1 + n alpha). The test averages that sum over 200 seeds.
 */
START_TEST(dirichlet_shares_have_their_spread)
{
    static const double alphas[] = { 0.1, 1, 10 };
    const double alpha = alphas[_i], n = NODES, expected = (1 + alpha) / (1 + n * alpha);
    double mean = 0, rows = 3000;
    double *labels = calloc((size_t)rows, sizeof *labels);
    p2pi_classes classes = p2pi_classes_of(labels, (size_t)rows);

    for (int seed = 0; seed < 200; seed++) {
        char rule[64];
        p2pi_partition d;

        snprintf(rule, sizeof rule, "dirichlet:alpha=%g,seed=%d", alpha, seed);
        ck_ok(p2pi_partition_make(&d, rule, NODES,
                                  &(p2pi_deck){ .rows = (size_t)rows, .labels = labels, .classes = &classes }));
        for (size_t i = 0; i < NODES; i++)
            mean += pow((double)(d.cut[i + 1] - d.cut[i]) / rows, 2) / 200;
        p2pi_partition_clear(&d);
    }
    free(labels);
    ck_assert_msg(fabs(mean / expected - 1) < 0.08, "alpha %g: %g, expected %g", alpha, mean, expected);
}
END_TEST

START_TEST(more_nodes_than_rows_are_refused)
{
    const p2p_shard shard = { .size = sizeof(p2p_shard), .nodes = 104, .rank = 0, .rule = NULL },
                    beyond = { .size = sizeof(p2p_shard), .nodes = 4, .rank = 4, .rule = NULL },
                    none = { .size = sizeof(p2p_shard), .nodes = 0, .rank = 0, .rule = NULL };
    p2p_data *data;

    write_rows(0);
    ck_fails(p2p_data_read(&data, "x.svm", &shard), P2P_EINVAL,
             "x.svm: 103 rows for 104 nodes: expected at least one row per node");
    ck_fails(p2p_data_read(&data, "x.svm", &beyond), P2P_EINVAL,
             "shard 4 of 4: expected a number below the number of nodes");
    ck_fails(p2p_data_read(&data, "x.svm", &none), P2P_EINVAL, "shard 0 of 0");
}
END_TEST

START_TEST(as_many_nodes_as_rows)
{
    p2pi_partition d = partition(rules[_i], ROWS, ROWS);

    for (size_t i = 0; i < ROWS; i++)
        ck_assert_uint_eq(d.cut[i + 1] - d.cut[i], 1);
    p2pi_partition_clear(&d);
}
END_TEST

START_TEST(bad_rules_are_named)
{
    static const struct {
        const char *rule, *message;
        p2p_status status;
    } bad[] = {
        { "random", "shard rule \"random\": unknown; expected one of: contiguous, shuffled, by-label, dirichlet, own",
          P2P_EPARSE },
        { "shuffled:seeds=1", "shard rule \"shuffled\": unknown option \"seeds\"; allowed: seed", P2P_EPARSE },
        { "dirichlet:alpha=0", "alpha=0: expected a number from 0 to 1e6 (0 excluded)", P2P_EINVAL },
        { "contiguous:x=1", "unknown option \"x\"; allowed: seed, validation", P2P_EPARSE },
    };
    const p2p_shard shard = { .size = sizeof(p2p_shard), .nodes = 2, .rank = 0, .rule = bad[_i].rule };
    p2p_data *data, *parts[2];

    ck_fails(p2p_data_read(&data, "none.svm", &shard), bad[_i].status, bad[_i].message);
    write_rows(0);
    ck_ok(p2p_data_read(&data, "x.svm", NULL));
    ck_fails(p2p_data_split(data, bad[_i].rule, 2, parts), bad[_i].status, bad[_i].message);
    ck_assert(parts[0] == NULL && parts[1] == NULL);
    p2p_data_destroy(&data);
}
END_TEST

/*
 * With the rule "own", a node keeps every row of its file, whatever its rank. The swarm's total number of rows is
 * unknown (0) unless the rule states it, and the file must fit within the stated rows and features.
 */
START_TEST(own_files_are_not_dealt)
{
    const p2p_shard plain = { .size = sizeof(p2p_shard), .nodes = 3, .rank = 2, .rule = "own" },
                    told = { .size = sizeof(p2p_shard), .nodes = 3, .rank = 2, .rule = "own:rows=20,features=5" };
    const p2p_shard few = { .size = sizeof(p2p_shard), .nodes = 3, .rank = 0, .rule = "own:rows=2" },
                    narrow = { .size = sizeof(p2p_shard), .nodes = 3, .rank = 0, .rule = "own:features=1" };
    p2p_data *data, *parts[3];

    write_text("x.svm", "1 1:1\n2 2:4\n1 1:5\n");
    ck_ok(p2p_data_read(&data, "x.svm", &plain));
    ck_assert_uint_eq(p2p_data_rows(data), 3);
    ck_assert_uint_eq(data->total, 0);
    ck_assert_uint_eq(p2p_data_features(data), 2);
    p2p_data_destroy(&data);
    ck_ok(p2p_data_read(&data, "x.svm", &told));
    ck_assert_uint_eq(p2p_data_rows(data), 3);
    ck_assert_uint_eq(data->total, 20);
    ck_assert_uint_eq(p2p_data_features(data), 5);
    p2p_data_destroy(&data);
    ck_fails(p2p_data_read(&data, "x.svm", &few), P2P_EINVAL, "x.svm: has 3 rows: expected at most 2");
    ck_fails(p2p_data_read(&data, "x.svm", &narrow), P2P_EINVAL, "x.svm: has 2 features: expected at most 1");
    ck_ok(p2p_data_read(&data, "x.svm", NULL));
    ck_fails(p2p_data_split(data, "own", 3, parts), P2P_EINVAL, "is for p2popt node");
    p2p_data_destroy(&data);
}
END_TEST

/*
 * A node whose own file has the labels 1 and 2 cannot know whether other nodes have the label 0. It must not renumber
 * them, because a label has to denote the same class at every node.
 */
START_TEST(own_labels_count_from_zero)
{
    static const struct {
        const char *problem, *message; /* NULL: the problem is accepted */
    } cases[] = {
        { "softmax", "expected 0 to K-1, and classes=K if a node lacks some classes" },
        { "softmax:classes=2", "expected 0 to 1, because classes=2" },
        { "softmax:classes=3", NULL },
        { "logistic", "expected -1 and +1, or 0 and 1, if each node has its own data" },
        { "logistic:weights=samples", "expected -1 and +1" },
        { "ridge", NULL },
        { "ridge:weights=samples", "expected weights=nodes, or shard=own:rows=N" },
        { "rvfl", "depends on the rows of all nodes" },
    };
    const p2p_shard own = { .size = sizeof(p2p_shard), .nodes = 3, .rank = 2, .rule = "own" };
    p2p_problem *problem;
    p2p_data *data;

    write_text("x.svm", "1 1:1\n2 2:4\n1 1:5\n");
    ck_ok(p2p_data_read(&data, "x.svm", &own));
    if (cases[_i].message == NULL)
        ck_ok(p2p_problem_new_builtin(&problem, cases[_i].problem, data, P2P_F64, 2, 3, 1));
    else
        ck_fails(p2p_problem_new_builtin(&problem, cases[_i].problem, data, P2P_F64, 2, 3, 1), P2P_EINVAL,
                 cases[_i].message);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
}
END_TEST

/*
 * The application builds the problem from a private file (the rule "own"). The run could reveal its records, so the
 * node must refuse to start until the site consents with allow_disclosure.
 */
START_TEST(a_user_defined_problem_requires_consent)
{
    const p2p_shard shard = { .size = sizeof shard, .nodes = 2, .rank = 0, .rule = "own" };
    p2p_node_config config = { .size = sizeof config };
    p2p_data *data;
    p2p_node *node;

    write_text("f", "1,2\n3,5\n");
    ck_ok(p2p_data_read(&data, "csv:f", &shard));
    ck_ok(p2p_problem_new_builtin(&config.problem, "ridge:lambda=1", data, P2P_F64, 0, 2, 0));
    ck_ok(p2p_swarm_new(&config.swarm));
    ck_ok(p2p_swarm_set(config.swarm, "security", "none"));
    ck_ok(p2p_swarm_set(config.swarm, "method", "dgd"));
    ck_ok(p2p_swarm_add(config.swarm, "ipc://a", NULL));
    ck_ok(p2p_swarm_add(config.swarm, "ipc://b", NULL));
    ck_fails(p2p_node_new(&node, &config), P2P_EINVAL, "may be able to reconstruct individual records");
    config.data = &(p2p_data_config){ .size = sizeof(p2p_data_config), .allow_disclosure = 1 };
    ck_ok(p2p_node_new(&node, &config));
    p2p_node_destroy(&node);
    p2p_swarm_destroy(&config.swarm);
    p2p_problem_destroy(&config.problem);
    p2p_data_destroy(&data);
}
END_TEST

/*
 * The settings are accepted when the application makes them itself. When they come from a configuration file, the
 * data count as private, so the site must both lift its minimum number of rows and consent to disclosure.
 */
START_TEST(a_shared_file_requires_consent_if_a_configuration_names_it)
{
    p2p_data_config table = { .size = sizeof table };
    p2p_node_config config = { .size = sizeof config, .data = &table };
    p2p_node *node;
    char *text;

    write_text("f", "1,2\n3,5\n");
    ck_ok(p2p_swarm_new(&config.swarm));
    ck_ok(p2p_swarm_set(config.swarm, "security", "none"));
    ck_ok(p2p_swarm_set(config.swarm, "problem", "ridge:lambda=1"));
    ck_ok(p2p_swarm_set(config.swarm, "data", "csv:f"));
    ck_ok(p2p_swarm_add(config.swarm, "ipc://a", NULL));
    ck_ok(p2p_swarm_add(config.swarm, "ipc://b", NULL));
    ck_ok(p2p_node_new(&node, &config));
    p2p_node_destroy(&node);
    ck_ok(p2p_swarm_to_text(config.swarm, &text));
    write_text("swarm.yaml", text);
    free(text);
    p2p_swarm_destroy(&config.swarm);
    ck_ok(p2p_swarm_read(&config.swarm, "swarm.yaml"));
    ck_fails(p2p_node_new(&node, &config), P2P_EINVAL, "has 2 rows");
    table.limits = "none";
    ck_fails(p2p_node_new(&node, &config), P2P_EINVAL, "treats the file as private");
    table.allow_disclosure = 1;
    ck_ok(p2p_node_new(&node, &config));
    p2p_node_destroy(&node);
    p2p_swarm_destroy(&config.swarm);
}
END_TEST

START_TEST(dirichlet_needs_classes)
{
    const p2p_shard shard = { .size = sizeof(p2p_shard), .nodes = 2, .rank = 0, .rule = "dirichlet" };
    p2p_data *data;

    write_text("x.svm", "0.5 1:1\n1.5 1:2\n");
    ck_fails(p2p_data_read(&data, "x.svm", &shard), P2P_EINVAL,
             "x.svm: shard rule \"dirichlet\": needs labels that are classes");
}
END_TEST

/*
 * Node i starts at row floor(i * rows / nodes), even if the product overflows 64 bits. The reference avoids the
 * product by accumulating the quotient and the remainder of rows / nodes.
 */
START_TEST(even_cuts_are_exact_at_extremes)
{
    const size_t rows[] = { SIZE_MAX, SIZE_MAX - 1, SIZE_MAX / 2 + 1, SIZE_MAX / 3, 1000003, 100003 };
    const size_t nodes[] = { 1, 2, 3, 7, 1000, 65537, 99999 };
    const size_t n = nodes[_i];

    for (size_t r = 0; r < sizeof rows / sizeof *rows; r++) {
        size_t cut = 0, remainder = 0;

        for (size_t i = 0; i <= n; i++) {
            ck_assert_uint_eq(p2pi_partition_even_cut(i, n, rows[r]), cut);
            cut += rows[r] / n;
            remainder += rows[r] % n;
            if (remainder >= n) {
                remainder -= n;
                cut++;
            }
        }
    }
}
END_TEST

START_TEST(the_most_nodes_share_the_most_rows)
{
    const size_t n = UINT32_MAX, rows = SIZE_MAX - 1;

    ck_assert_uint_eq(p2pi_partition_even_cut(0, n, rows), 0);
    ck_assert_uint_eq(p2pi_partition_even_cut(n - 1, n, rows), rows - rows / n - (rows % n != 0));
    ck_assert_uint_eq(p2pi_partition_even_cut(n, n, rows), rows);
}
END_TEST

START_TEST(a_shard_needs_its_size)
{
    p2p_shard shard = { .size = 0, .nodes = 2, .rank = 0 };
    p2p_data *half;

    ck_fails(p2p_data_read(&half, "sample:heart", &shard), P2P_EINVAL, "shard: size 0");
}
END_TEST

Suite *
shards_suite(void)
{
    Suite *suite = suite_create("shards");
    TCase *tc = tcase_create("partition");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_loop_test(tc, every_row_goes_to_one_node, 0, 12);
    tcase_add_test(tc, equal_pieces_follow_the_formula);
    tcase_add_test(tc, shuffling_is_the_documented_permutation);
    tcase_add_loop_test(tc, rows_are_held_out, 0, 4);
    tcase_add_test(tc, by_label_is_stable);
    tcase_add_loop_test(tc, dirichlet_shares_have_their_spread, 0, 3);
    tcase_add_test(tc, more_nodes_than_rows_are_refused);
    tcase_add_loop_test(tc, as_many_nodes_as_rows, 0, 6);
    tcase_add_loop_test(tc, bad_rules_are_named, 0, 4);
    tcase_add_test(tc, own_files_are_not_dealt);
    tcase_add_loop_test(tc, own_labels_count_from_zero, 0, 8);
    tcase_add_test(tc, the_rule_all_gives_each_node_the_training_rows);
    tcase_add_test(tc, a_user_defined_problem_requires_consent);
    tcase_add_test(tc, a_shared_file_requires_consent_if_a_configuration_names_it);
    tcase_add_test(tc, dirichlet_needs_classes);
    tcase_add_test(tc, the_most_nodes_share_the_most_rows);
    tcase_add_test(tc, a_shard_needs_its_size);
    suite_add_tcase(suite, tc);
    tc = tcase_create("extremes");
    tcase_set_tags(tc, "native");
    tcase_add_loop_test(tc, even_cuts_are_exact_at_extremes, 0, 7);
    suite_add_tcase(suite, tc);
    return suite;
}
