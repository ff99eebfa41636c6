/*
 * Tests the comparison of methods on synthetic scores, where lower is normally better. A contestant is a method to be
 * tuned, and its verdict says whether it is significantly better or worse than the first contestant.
 */
#include "compare/student_t.h"
#include "failing_memory.h"
#include "runner.h"

#include <math.h>
#include <p2popt/internal/comparison.h>
#include <stdio.h>
#include <stdlib.h>

enum { SEEDS = 10, TRIES = 4000 };

/* Each row has Student's t, the degrees of freedom, and the two-sided p-value from the function pt of R 4.2. */
START_TEST(p_values_are_those_of_r)
{
    static const double cases[][3] = {
        { 0.5, 1, 0.70483276469913358 },
        { -3, 2, 0.095465966266709126 },
        { 1.7, 9, 0.12334766214382395 },
        { 1.75, 199, 0.081659612958792066 },
        { 40, 30, 1.3726045194406362e-27 },
        { 2, 200, 0.046853186187070968 },
        { 1.73, 1e6, 0.083630583769430084 },
        { 1.74, 1e8, 0.081859021033999599 },
        { 30, 1e6, 1.2020094233663332e-197 },
        { 0.001, 5, 0.99924078677219763 },
        { 0, 7, 1 },
    };

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        ck_assert_double_eq_tol(p2pi_two_sided_p(cases[i][0], cases[i][1]) / cases[i][2], 1, 1e-8);
    ck_assert_double_eq(p2pi_two_sided_p(-INFINITY, 9), 0);
}
END_TEST

/* ---- random numbers: SplitMix64, and the transform of Box and Muller */

static double
uniform(uint64_t *state)
{
    uint64_t z = *state += 0x9e3779b97f4a7c15;

    z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
    z = (z ^ z >> 27) * 0x94d049bb133111eb;
    return ((double)((z ^ z >> 31) >> 11) + 0.5) / 0x1p53;
}

static double
normal(uint64_t *state)
{
    const double radius = sqrt(-2 * log(uniform(state)));

    return radius * cos(2 * M_PI * uniform(state));
}

/* ---- statistics */

/*
 * The 2nd and 9th of ten sorted values enclose the median with probability 1 - 2 * 11 / 1024 = 98 %. The next
 * narrower pair would cover less than 95 %. For three values, the interval is their range.
 */
START_TEST(the_interval_of_a_median_has_order_statistics)
{
    const double values[] = { 7, INFINITY, 1, 4, 2, 9, 3, 8, 6, 5 };
    const p2p_median ten = p2p_median_of(values, 10), three = p2p_median_of(values, 3);

    ck_assert(ten.median == 5.5 && ten.low == 2 && ten.high == 9);
    ck_assert(three.median == 7 && three.low == 1 && three.high == INFINITY);
    ck_assert(p2p_median_of(values, 1).low == 7);
    ck_assert(isnan(p2p_median_of((double[]){ 1, NAN, 2 }, 3).median));
}
END_TEST

static p2p_ranking
verdict_of_constants(double a, double b, int or_equal)
{
    return p2p_paired_less((double[]){ a, a, a }, (double[]){ b, b, b }, 3, or_equal, 0.05);
}

START_TEST(constant_and_infinite_scores_have_verdicts)
{
    ck_assert_int_eq(verdict_of_constants(1, 1.001, 0), P2P_BETTER);
    ck_assert_int_eq(verdict_of_constants(-1, -2, 1), P2P_WORSE);
    ck_assert_int_eq(verdict_of_constants(1, 1, 0), P2P_UNDECIDED);
    ck_assert_int_eq(verdict_of_constants(0, 0, 1), P2P_BETTER);
    ck_assert_int_eq(verdict_of_constants(0.3, 0.1 + 0.2, 0), P2P_UNDECIDED);
    ck_assert_int_eq(verdict_of_constants(1e300, INFINITY, 0), P2P_BETTER);
    ck_assert_int_eq(verdict_of_constants(INFINITY, INFINITY, 1), P2P_UNDECIDED);
    ck_assert_int_eq(verdict_of_constants(NAN, 1, 1), P2P_UNDECIDED);
    ck_assert_int_eq(p2p_paired_less((double[]){ 1 }, (double[]){ 2 }, 1, 0, 0.05), P2P_UNDECIDED);
}
END_TEST

/*
 * The infinite score inflates the variance of the t-test, so the sign test has to decide, at half the level 0.05.
 * Eight wins of eight have p = 2 / 2^8 = 0.008, but six of six only p = 0.031.
 */
START_TEST(one_divergence_of_the_loser_does_not_hide_a_small_lead)
{
    const double a[8] = { 1, 1, 1, 1, 1, 1, 1, 1 }, b[8] = { 1.01, 1.01, 1.01, 1.01, 1.01, 1.01, 1.01, INFINITY };

    ck_assert_int_eq(p2p_paired_less(a, b, 8, 0, 0.05), P2P_BETTER);
    ck_assert_int_eq(p2p_paired_less(b, a, 8, 0, 0.05), P2P_WORSE);
    ck_assert_int_eq(p2p_paired_less(a + 2, b + 2, 6, 0, 0.05), P2P_UNDECIDED);
}
END_TEST

/*
 * The margins (high - low) / (high + low) are 0.2, 0.25 and 0.3, which gives t = 8.66 and p = 0.013. For a and b, the
 * outlier leaves the decision to the sign test, which needs p below half the level, 0.005. Eight wins have
 * p = 0.0078, and nine have p = 0.0039.
 */
START_TEST(a_lower_level_needs_more_evidence)
{
    const double low[3] = { 0.8, 0.75, 0.7 }, high[3] = { 1.2, 1.25, 1.3 };
    const double a[9] = { 0, 99, 99, 99, 99, 99, 99, 99, 99 }, b[9] = { 100, 100, 100, 100, 100, 100, 100, 100, 100 };

    ck_assert_int_eq(p2p_paired_less(low, high, 3, 0, 0.014), P2P_BETTER);
    ck_assert_int_eq(p2p_paired_less(low, high, 3, 0, 0.012), P2P_UNDECIDED);
    ck_assert_int_eq(p2p_paired_less(a, b, 8, 0, 0.01), P2P_UNDECIDED);
    ck_assert_int_eq(p2p_paired_less(a, b, 9, 0, 0.01), P2P_BETTER);
}
END_TEST

enum { NORMAL, SKEWED, DIVERGING, COUNTED, KINDS };

static double
draw(int kind, uint64_t *state)
{
    const double z = normal(state);

    if (kind == DIVERGING && uniform(state) < 0.2)
        return INFINITY;
    if (kind == SKEWED)
        return exp(3 * z);
    return kind == COUNTED ? round(20 + z) : 20 + z;
}

/* Returns the fraction of "better", if b has the distribution of a times the factor. */
static double
rate_of_better(int kind, double factor)
{
    uint64_t state = 1;
    int better = 0;

    for (int t = 0; t < TRIES; t++) {
        double a[SEEDS], b[SEEDS];

        for (int s = 0; s < SEEDS; s++) {
            a[s] = draw(kind, &state);
            b[s] = factor * draw(kind, &state);
        }
        better += p2p_paired_less(a, b, SEEDS, 0, 0.05) == P2P_BETTER;
    }
    return (double)better / TRIES;
}

/* A two-sided test at the 5 % level should wrongly report "better" in about 2.5 % of the tries. */
START_TEST(equal_methods_seldom_get_a_verdict)
{
    ck_assert_double_lt(rate_of_better(_i, 1), 0.04);
}
END_TEST

/* The power of the test: it must detect these factors in over 95 % of the tries. */
START_TEST(clear_differences_get_their_verdict)
{
    ck_assert_double_gt(rate_of_better(NORMAL, 1.1), 0.95);
    ck_assert_double_gt(rate_of_better(SKEWED, 1000), 0.95);
}
END_TEST

/* ---- tuning */

typedef void scoring(p2p_trial *trial, const double *numbers);

static p2p_comparison *comparison;

static void
clear(void)
{
    p2p_comparison_destroy(&comparison);
}

/*
 * Runs a comparison to its end. A contestant's text is a list of up to four numbers, which `score` receives as n[0]
 * to n[3]. Braces mark a grid, that is, a parameter to be tuned, starting from the listed values.
 */
static p2p_status
play(const p2p_contestant *contestants, size_t count, const p2p_comparison_config *config, scoring *score)
{
    p2p_trial *trials;
    p2p_status st;

    clear();
    st = p2p_comparison_new(&comparison, contestants, count, config);
    while (st == P2P_OK && (st = p2p_comparison_next(comparison, &trials, &count)) == P2P_OK && count > 0)
        for (p2p_trial *t = trials; t < trials + count; t++) {
            double numbers[4] = { 0 };

            sscanf(t->text, "%lf %lf %lf %lf", numbers, numbers + 1, numbers + 2, numbers + 3);
            score(t, numbers);
        }
    return st;
}

static const p2p_standing *
tune(const char *text, scoring *score)
{
    ck_ok(play(&(p2p_contestant){ "a", text, 0 }, 1, NULL, score));
    return p2p_comparison_standing(comparison, 0);
}

/* The score is least where the tuned parameter n[0] equals n[1]. Thus "{1} 20" starts at 1 and should find 20. */
static void
bowl(p2p_trial *trial, const double *n)
{
    trial->score = 1 + pow(log(n[0] / n[1]), 2);
}

/* The grid is extended by factors of 3, so it must come within sqrt(3) of the optimum. The default budget is 8. */
START_TEST(a_grid_is_extended_and_refined)
{
    static const double best[] = { 1, 2, 20, 0.04, 5000, 1e-4 };
    char text[64];

    snprintf(text, sizeof text, "{1} %g", best[_i]);
    const p2p_standing *s = tune(text, bowl);

    ck_assert_double_lt(fabs(log(atof(s->values) / best[_i])), log(3) / 2);
    ck_assert(!s->at_edge && s->candidate_count >= 8);
}
END_TEST

/*
 * "far" needs the 11 candidates 1, 3, ..., 3^10 to pass its optimum, which is near 3^9. For fairness, "near" gets as
 * many. "fixed" has nothing to tune.
 */
START_TEST(all_get_the_budget_that_one_needs)
{
    const p2p_contestant all[] = { { "near", "{1} 1", 0 }, { "far", "{1} 20000", 0 }, { "fixed", "2 1", 0 } };

    ck_ok(play(all, 3, NULL, bowl));
    ck_assert_uint_eq(p2p_comparison_standing(comparison, 0)->candidate_count, 11);
    ck_assert_uint_eq(p2p_comparison_standing(comparison, 1)->candidate_count, 11);
    ck_assert_uint_eq(p2p_comparison_standing(comparison, 2)->candidate_count, 0);
    ck_assert_ptr_null(p2p_comparison_standing(comparison, 3));
}
END_TEST

/* The optimum 1e30 is out of reach, and the search gives up at twice the default budget of 8 candidates. */
START_TEST(an_endless_slope_ends_at_the_edge)
{
    const p2p_standing *s = tune("{1} 1e30", bowl);

    ck_assert(s->at_edge && s->candidate_count == 16);
}
END_TEST

/*
 * With n[1] = -1, the score keeps falling towards n[2] as the parameter n[0] shrinks. With n[1] = 0, it is constant.
 */
static void
slope(p2p_trial *trial, const double *n)
{
    trial->score = n[2] + pow(n[0], -n[1]);
}

/*
 * In each comparison, the worse contestant exhausts its budget at the edge of its grid. In the first two, further
 * tuning could still close the gap. In the third, its score has levelled off at 2, against the rival's 1.
 */
START_TEST(a_loser_at_the_edge_loses_only_if_its_gains_fade)
{
    ck_ok(play((p2p_contestant[]){ { "a", "{1} 1", 0 }, { "b", "{1e-20} 1", 0 } }, 2, NULL, bowl));
    ck_assert_int_eq(p2p_comparison_standing(comparison, 1)->verdict, P2P_UNDECIDED);
    ck_ok(play((p2p_contestant[]){ { "a", "{1e20} -1 0", 0 }, { "b", "1 0 0", 0 } }, 2, NULL, slope));
    ck_assert_int_eq(p2p_comparison_standing(comparison, 1)->verdict, P2P_UNDECIDED);
    ck_ok(play((p2p_contestant[]){ { "a", "{1} -1 2", 0 }, { "b", "1 0 0", 0 } }, 2, NULL, slope));
    ck_assert(p2p_comparison_standing(comparison, 0)->at_edge);
    ck_assert_int_eq(p2p_comparison_standing(comparison, 1)->verdict, P2P_BETTER);
}
END_TEST

/* The bound of an unfinished run is the best score that it could still have achieved by running longer. */
static void
bounded(p2p_trial *trial, const double *n)
{
    trial->score = n[0];
    trial->bound = n[1];
}

/* a finishes with the score 100. b was stopped at 99 and might still have won, whereas c had already passed 100. */
START_TEST(a_run_that_ends_early_loses_only_by_its_bound)
{
    const p2p_contestant all[] = { { "a", "100 nan", 0 }, { "b", "inf 99", 0 }, { "c", "inf 101", 0 } };

    ck_ok(play(all, 3, NULL, bounded));
    const p2p_standing *b = p2p_comparison_standing(comparison, 1), *c = p2p_comparison_standing(comparison, 2);

    ck_assert(b->verdict == P2P_UNDECIDED && b->too_short && c->verdict == P2P_WORSE && !c->too_short);
    ck_ok(play((p2p_contestant[]){ all[1], all[0] }, 2, NULL, bounded));
    ck_assert(p2p_comparison_standing(comparison, 1)->verdict == P2P_UNDECIDED &&
              p2p_comparison_standing(comparison, 0)->too_short);
}
END_TEST

/* Like bowl, but refuses fractions and values above 16 by leaving the score unset. */
static void
integer_bowl(p2p_trial *trial, const double *n)
{
    if (n[0] == floor(n[0]) && n[0] <= 16)
        bowl(trial, n);
}

/* The search adapts if its own proposals are refused, but the refusal of a listed value, such as 32, is an error. */
START_TEST(refusals_reveal_integers_and_limits)
{
    ck_assert_str_eq(tune("{16} 5", integer_bowl)->values, "5");
    ck_assert_str_eq(tune("{2} 100", integer_bowl)->values, "16");
    ck_assert_str_eq(tune("{2|4} 0.1", integer_bowl)->values, "1");
    ck_fails(play(&(p2p_contestant){ "a", "{2|32} 1", 0 }, 1, NULL, integer_bowl), P2P_EINVAL, "a: the trial");
}
END_TEST

static void
two_bowls(p2p_trial *trial, const double *n)
{
    trial->score = 1 + pow(log(n[0] / 9), 2) + pow(log(n[1] * 3), 2) + n[2];
}

START_TEST(several_grids_are_tuned_in_turn)
{
    ck_assert_str_eq(tune("{1} {1} {1|0}", two_bowls)->text, "9 0.333 0");
}
END_TEST

/*
 * Braces mark a parameter to tune. The first contestant has two numeric ones, which gives it 16 candidates, and the
 * other also gets more than 8. The best possible score is 1, and the margin of 2 % is empirical.
 */
START_TEST(each_grid_of_numbers_raises_the_budget_of_all)
{
    const p2p_contestant both[] = { { "two", "{5} {0.2} {1|0}", 0 }, { "one", "{5} 0.2 0", 0 } };

    ck_ok(play(both, 2, NULL, two_bowls));
    ck_assert_uint_eq(p2p_comparison_standing(comparison, 0)->candidate_count, 16);
    ck_assert_uint_gt(p2p_comparison_standing(comparison, 1)->candidate_count, 8);
    ck_assert_double_lt(p2p_comparison_standing(comparison, 0)->score.median, 1.02);
}
END_TEST

/*
 * Models a method that needs n[2] / n[0] rounds with the step size n[0], but diverges if that exceeds n[1]. Both the
 * rounds and the limit have log-normal noise of size n[3]. A run fails if it needs more than 1000 rounds.
 */
static void
cliff(p2p_trial *trial, const double *n)
{
    uint64_t state = trial->seed * 1000003 + (uint64_t)(1e6 * n[0]) * 31 + (uint64_t)(1e3 * n[2]);
    const double rounds = n[2] / n[0] * exp(n[3] * normal(&state)), stable = n[1] * exp(n[3] * normal(&state));

    trial->score = n[0] > stable || rounds > 1000 ? INFINITY : rounds;
    trial->shortfall = n[0] > stable ? INFINITY : rounds;
}

/* Only step sizes from 60 to 100 succeed in the first case, and from 0.005 to 0.01 in the second. */
START_TEST(the_search_finds_a_narrow_window)
{
    ck_assert(isfinite(tune("{1} 100 60000 0", cliff)->score.median));
    ck_assert(isfinite(tune("{1} 0.01 5 0", cliff)->score.median));
}
END_TEST

/* Both methods need 100 rounds at their largest stable step size, but the grids come unequally near to it. */
START_TEST(the_resolution_of_a_grid_decides_nothing)
{
    int decided = 0;

    for (int k = 0; k < 100; k++) {
        const double stable = pow(10, k / 100.0);
        char text[64];

        snprintf(text, sizeof text, "{1} %g %g 0", stable, 100 * stable);
        ck_ok(play((p2p_contestant[]){ { "a", text, 0 }, { "b", "{1} 2 200 0", 0 } }, 2, NULL, cliff));
        decided += p2p_comparison_standing(comparison, 1)->verdict != P2P_UNDECIDED;
    }
    ck_assert_int_eq(decided, 0);
}
END_TEST

/*
 * Counts how often b is better, undecided and worse, in that order, over 100 sets of seeds. At their largest stable
 * step sizes, a needs 100 rounds and b needs `factor` times as many.
 */
static void
count_verdicts(int verdicts[3], double stable, double factor)
{
    char first[64], second[64];
    const p2p_contestant both[] = { { "a", first, 0 }, { "b", second, 0 } };
    p2p_comparison_config config = { .size = sizeof config };

    snprintf(first, sizeof first, "{1} %g %g 0.03", stable, 100 * stable);
    snprintf(second, sizeof second, "{1} 5.5 %g 0.03", 550 * factor);
    for (; config.seed < 100; config.seed++) {
        ck_ok(play(both, 2, &config, cliff));
        verdicts[P2P_BETTER - p2p_comparison_standing(comparison, 1)->verdict]++;
    }
}

/*
 * Equal methods must seldom get a verdict, and a method that is twice as slow must never win. The stability limit 2.3
 * is the hard case, because the candidate 2.28 can survive tuning and then diverge with other seeds.
 */
START_TEST(a_verdict_does_not_turn_with_the_seeds)
{
    static const double limits[] = { 1.4, 2.3, 2.5, 3.5, 8 };
    int equal[3] = { 0 }, clear_lead[3] = { 0 };

    count_verdicts(equal, limits[_i], 1);
    count_verdicts(clear_lead, limits[_i], 2);
    ck_assert_int_le(equal[0] + equal[2], 5);
    ck_assert_int_eq(clear_lead[0], 0);
    ck_assert_int_ge(clear_lead[2], 40);
}
END_TEST

/* Seed set 7 has two tuning seeds from 7000 and ten measurement seeds from 7100. This score is to be maximised. */
static void
check_seed(p2p_trial *trial, const double *n)
{
    ck_assert(trial->measuring ? trial->seed >= 7100 && trial->seed < 7110
                               : trial->seed == 7000 || trial->seed == 7001);
    bowl(trial, n);
    trial->score = 1 / trial->score;
}

START_TEST(measuring_has_its_own_seeds)
{
    const p2p_contestant both[] = { { "a", "{1} 3", 1 }, { "b", "1 3", 1 } };
    p2p_comparison_config config = { .size = sizeof config, .seed = 7 };

    ck_ok(play(both, 2, &config, check_seed));
    ck_assert_str_eq(p2p_comparison_standing(comparison, 0)->values, "3");
    ck_assert_int_eq(p2p_comparison_standing(comparison, 1)->verdict, P2P_WORSE);
    config.candidates = 1;
    ck_ok(play(both, 2, &config, check_seed));
    ck_assert_str_eq(p2p_comparison_standing(comparison, 0)->text, "1 3");
}
END_TEST

/* ---- texts */

static void
first_number(p2p_trial *trial, const double *n)
{
    trial->score = n[0];
}

static p2p_status
make_table(p2p_comparison_format format, const char **table)
{
    const p2p_contestant both[] = { { "top_k 1%", "{2.5e6|inf}", 0 }, { "a|b", "inf", 0 } };
    const p2p_status st = play(both, 2, NULL, first_number);

    return st == P2P_OK ? p2p_comparison_table(comparison, format, "x<y", table) : st;
}

START_TEST(tables_escape_their_cells)
{
    const char *table;

    ck_ok(make_table(P2P_COMPARISON_TEXT, &table));
    ck_assert_str_eq(table, "method    tuned      tried      x<y        95% interval  against the first\n"
                            "top_k 1%  2.5e6          2  2.5e+06  2.5e+06 to 2.5e+06\n"
                            "a|b       not tuned      0      inf          inf to inf  loses\n");
    ck_ok(make_table(P2P_COMPARISON_MARKDOWN, &table));
    ck_assert_ptr_nonnull(strstr(table, "\n| a\\|b "));
    ck_ok(make_table(P2P_COMPARISON_LATEX, &table));
    ck_assert(strstr(table, "top\\_k 1\\% &") && strstr(table, "x${<}$y") && strstr(table, "$2.5\\cdot10^{6}$ &"));
}
END_TEST

START_TEST(a_table_names_the_tuned_values)
{
    const char *table;

    ck_ok(play(&(p2p_contestant){ "a", "1 m:step=auto*{2},up=topk:k={5}%", 0 }, 1, NULL, first_number));
    ck_ok(p2p_comparison_table(comparison, P2P_COMPARISON_TEXT, "x", &table));
    ck_assert_ptr_nonnull(strstr(table, "  step=auto*2 k=5%  "));
}
END_TEST

START_TEST(a_method_gets_a_grid_for_its_step)
{
    static const char *const cases[][2] = {
        { "dgd", "dgd:step=auto*{1}" },
        { "dgd:step=0.1", "dgd:step={0.1}" },
        { "cold:gossip=0.5,step=auto*4,dual=1", "cold:gossip=0.5,step=auto*{4},dual=1" },
        { "cold:step=auto,dual=1", "cold:step=auto*{1},dual=1" },
        { "sgd:up=f(a=1,step=2)", "sgd:up=f(a=1,step=2),step=auto*{1}" },
        { "cold:gossip={0.5}", "cold:gossip={0.5}" },
    };
    char out[64];

    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        ck_ok(p2p_step_grid(out, sizeof out, cases[i][0]));
        ck_assert_str_eq(out, cases[i][1]);
    }
    ck_fails(p2p_step_grid(out, sizeof out, "dgdd"), P2P_EPARSE, "dgdd");
    ck_fails(p2p_step_grid(out, 8, "dgd"), P2P_ENOSPC, "18 bytes");
}
END_TEST

START_TEST(mistakes_are_refused)
{
    const p2p_comparison_config one_seed = { .size = sizeof one_seed, .seeds = 1 };

    ck_fails(play(&(p2p_contestant){ "a", "{1|2", 0 }, 1, NULL, bowl), P2P_EPARSE, "expected a grid");
    ck_fails(play(&(p2p_contestant){ "a", "{}", 0 }, 1, NULL, bowl), P2P_EPARSE, "expected a grid");
    ck_fails(play(&(p2p_contestant){ "a", "{1}{1}{1}{1}{1}{1}{1}{1}{1}", 0 }, 1, NULL, bowl), P2P_EPARSE, "8 grids");
    ck_fails(play(&(p2p_contestant){ "a", "1", 0 }, 1, &one_seed, bowl), P2P_EINVAL, "seeds=1");
    ck_fails(play(NULL, 0, NULL, bowl), P2P_EINVAL, "0 contestants");
}
END_TEST

START_TEST(memory_can_fail_anywhere)
{
    p2p_status st = P2P_ENOMEM;
    const char *table;

    for (long n = 0; st == P2P_ENOMEM; n++) {
        failing_memory_after(n);
        st = make_table(P2P_COMPARISON_TEXT, &table);
        failing_memory_after(-1);
    }
    ck_ok(st);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("comparison");
    TCase *tc = tcase_create("all"), *rates = tcase_create("rates");

    tcase_add_checked_fixture(tc, NULL, clear);
    tcase_add_test(tc, the_interval_of_a_median_has_order_statistics);
    tcase_add_test(tc, constant_and_infinite_scores_have_verdicts);
    tcase_add_test(tc, one_divergence_of_the_loser_does_not_hide_a_small_lead);
    tcase_add_test(tc, a_lower_level_needs_more_evidence);
    tcase_add_loop_test(tc, a_grid_is_extended_and_refined, 0, 6);
    tcase_add_test(tc, all_get_the_budget_that_one_needs);
    tcase_add_test(tc, an_endless_slope_ends_at_the_edge);
    tcase_add_test(tc, a_loser_at_the_edge_loses_only_if_its_gains_fade);
    tcase_add_test(tc, a_run_that_ends_early_loses_only_by_its_bound);
    tcase_add_test(tc, refusals_reveal_integers_and_limits);
    tcase_add_test(tc, several_grids_are_tuned_in_turn);
    tcase_add_test(tc, each_grid_of_numbers_raises_the_budget_of_all);
    tcase_add_test(tc, the_search_finds_a_narrow_window);
    tcase_add_test(tc, measuring_has_its_own_seeds);
    tcase_add_test(tc, p_values_are_those_of_r);
    tcase_add_test(tc, tables_escape_their_cells);
    tcase_add_test(tc, a_table_names_the_tuned_values);
    tcase_add_test(tc, a_method_gets_a_grid_for_its_step);
    tcase_add_test(tc, mistakes_are_refused);
    tcase_add_test(tc, memory_can_fail_anywhere);
    suite_add_tcase(suite, tc);
    tcase_set_tags(rates, "once");
    tcase_add_checked_fixture(rates, NULL, clear);
    tcase_add_loop_test(rates, equal_methods_seldom_get_a_verdict, 0, KINDS);
    tcase_add_test(rates, clear_differences_get_their_verdict);
    tcase_add_test(rates, the_resolution_of_a_grid_decides_nothing);
    tcase_add_loop_test(rates, a_verdict_does_not_turn_with_the_seeds, 0, 5);
    suite_add_tcase(suite, rates);
    return run_suites(1, &suite);
}
