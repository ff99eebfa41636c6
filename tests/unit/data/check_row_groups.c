/* The held-out rows, the folds and the bins of a site meet its limit for levels. privacy.sh tests the tool. */
#include "data/data_read.h"
#include "data/row_groups.h"
#include "runner.h"
#include "validation/score_bins.h"

#include <p2popt/node.h>
#include <p2popt/random.h>
#include <p2popt/unstable/validation.h>
#include <stdio.h>

enum { ROWS = 200, FOLDS = 5, LEAST = 3, COLUMNS = 4, VALUES = 4 };

/* The label, two columns of text and a column of 0 and 1. Each last value has only a few rows. */
static void
write_table(uint64_t seed, int cells[ROWS][COLUMNS])
{
    static const size_t rare[COLUMNS] = { 60, 3, 7, 4 };
    p2p_random random = p2p_random_open(seed, 0, 0, P2P_STREAM_DATA);
    FILE *file = fopen("f", "w");
    size_t order[ROWS];

    for (int i = 0; i < COLUMNS; i++) {
        const int is_text = i == 1 || i == 2;

        p2p_random_permutation(&random, ROWS, order);
        for (size_t j = 0; j < ROWS; j++)
            if (is_text)
                cells[order[j]][i] = j < rare[i] ? 3 : (int)(j % 3);
            else
                cells[order[j]][i] = j < rare[i];
    }
    fputs("y,a,b,c\n", file);
    for (size_t j = 0; j < ROWS; j++)
        fprintf(file, "%d,a%d,b%d,%d\n", cells[j][0], cells[j][1], cells[j][2], cells[j][3]);
    fclose(file);
}

/* Returns the number of small groups. */
static int
arrange(uint64_t seed, size_t least, size_t sizes[FOLDS + 1])
{
    int cells[ROWS][COLUMNS], counts[FOLDS + 1][COLUMNS][VALUES] = { 0 }, small = 0;
    p2pi_shard_rule rule;
    p2pi_scan *scan;

    write_table(seed, cells);
    ck_ok(p2pi_partition_check("own:validation=25%,folds=5", &rule));
    ck_ok(p2pi_site_scan(&scan, "csv:label=y:f", &rule, "site"));
    ck_ok(p2pi_row_groups_arrange(scan, rule.folds, (p2pi_level_limit){ least, NULL }));
    for (size_t j = 0; j < ROWS; j++) {
        const int group = scan->groups[j] == P2PI_HELD_OUT ? FOLDS : scan->groups[j];

        sizes[group]++;
        for (int i = 0; i < COLUMNS; i++) {
            const int count = ++counts[group][i][cells[j][i]];

            small += (count == 1) - (count == LEAST);
        }
    }
    ck_assert_uint_eq(scan->profile.held_out, sizes[FOLDS]);
    p2pi_scan_destroy(&scan);
    return small;
}

START_TEST(no_group_has_a_rare_level)
{
    size_t plain[FOLDS + 1] = { 0 }, limited[FOLDS + 1] = { 0 };

    ck_assert_int_gt(arrange((uint64_t)_i, 1, plain), 0);
    ck_assert_uint_eq(plain[FOLDS], ROWS / 4);
    ck_assert_int_eq(arrange((uint64_t)_i, LEAST, limited), 0);
    for (int group = 0; group <= FOLDS; group++)
        ck_assert_uint_ge(2 * limited[group], plain[group]);
}
END_TEST

START_TEST(no_bin_has_a_rare_class)
{
    static p2pi_score_bins bins;
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    const size_t count = LEAST + (size_t)_i;
    size_t order[P2PI_SCORE_BINS + 1];
    double probabilities[64], rows = 0, sum = 0;

    bins = (p2pi_score_bins){ 0 };
    p2p_random_permutation(&random, P2PI_SCORE_BINS + 1, order);
    for (size_t j = 0; j < count; j++)
        sum += probabilities[j] = j == 0 ? 1 : (double)order[j] / P2PI_SCORE_BINS;
    p2pi_score_bins_add(&bins, 1, probabilities, count, LEAST);
    for (size_t bin = 0; bin < P2PI_SCORE_BINS; bin++) {
        ck_assert(bins.rows[1][bin] == 0 || bins.rows[1][bin] >= LEAST);
        rows += bins.rows[1][bin];
    }
    for (size_t b = 0; b < P2P_CALIBRATION_BINS; b++)
        sum -= bins.predicted[b];
    ck_assert_double_eq(rows, (double)count);
    ck_assert_double_eq_tol(sum, 0, 1e-12);
}
END_TEST

START_TEST(the_problem_of_a_program_needs_the_consent)
{
    const p2p_shard shard = { sizeof shard, 2, 0, "own" };
    p2p_node_config config = { .size = sizeof config };
    FILE *file = fopen("f", "w");
    p2p_data *data;
    p2p_node *node;

    fputs("1,2\n3,5\n", file);
    fclose(file);
    ck_ok(p2p_data_read(&data, "csv:f", &shard));
    ck_ok(p2p_problem_new(&config.problem, "ridge:lambda=1", data, P2P_F64, 0, 2, 0));
    ck_ok(p2p_swarm_new(&config.swarm));
    ck_ok(p2p_swarm_set(config.swarm, "security", "none"));
    ck_ok(p2p_swarm_set(config.swarm, "method", "dgd"));
    ck_ok(p2p_swarm_add(config.swarm, "ipc://a", NULL));
    ck_ok(p2p_swarm_add(config.swarm, "ipc://b", NULL));
    ck_fails(p2p_node_new(&node, &config), P2P_EINVAL, "the run has no masks");
    config.allow_unmasked = 1;
    ck_ok(p2p_node_new(&node, &config));
    p2p_node_destroy(&node);
    p2p_swarm_destroy(&config.swarm);
    p2p_problem_destroy(&config.problem);
    p2p_data_destroy(&data);
}
END_TEST

Suite *
row_groups_suite(void)
{
    Suite *suite = suite_create("row_groups");
    TCase *tc = tcase_create("groups");

    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_loop_test(tc, no_group_has_a_rare_level, 0, 40);
    tcase_add_loop_test(tc, no_bin_has_a_rare_class, 0, 20);
    tcase_add_test(tc, the_problem_of_a_program_needs_the_consent);
    suite_add_tcase(suite, tc);
    return suite;
}
