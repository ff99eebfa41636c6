/*
 * The planner predicts the duration of a training step, and chooses how to group and compress the layers. These tests
 * compare it with closed forms, exhaustive search and a reference implementation. A layer is { entries, seconds for
 * its gradient }, and a cost in bytes or seconds is { per message, per entry }.
 */
#include "plan/plan_search.h"
#include "runner.h"

#include <jansson.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { LAYERS_MAX = 40 };

static const double gigabit = 1e9 / 8;
static const step_compressor plain = { .name = "none", .pattern = STEP_ALL_REDUCE, .bytes = { 0, 4 } };
static const step_compressor sign = { .name = "sign",
                                      .pattern = STEP_ALL_GATHER,
                                      .bytes = { 4, 0.125 },
                                      .encode = { 3e-4, 8e-10 },
                                      .decode = { 1e-4, 4e-10 } };

static step_network
network(size_t nodes, double bandwidth, double latency)
{
    return (step_network){ .nodes = nodes,
                           .degree = 2,
                           .bandwidth = bandwidth,
                           .latency = latency,
                           .additions = 2e9,
                           .entry = 4,
                           .header = 0 };
}

/* A ring all-reduce sends 2 (n - 1) / n of the vector: 2 * 7/8 * 25e6 * 32 bits at 10 Gbit/s take 0.14 s. */
START_TEST(a_ring_moves_a_vector_in_twice_its_share)
{
    step_network net = network(8, 10 * gigabit, 0);

    net.additions = INFINITY;
    ck_assert_double_eq_tol(step_transfer(&plain, 25e6, &net), 0.14, 1e-12);
}
END_TEST

/*
 * With a single message, everything is sequential: the forward pass, both gradients, encoding, the transfer, decoding
 * the messages of the three other nodes, and the update.
 */
START_TEST(what_does_not_overlap_adds_up)
{
    const step_layer layers[] = { { 1e6, 0.01 }, { 2e6, 0.02 } };
    const step_job job = { .forward = 0.05, .update = 0.001, .layers = layers, .count = 2, .together = 0 };
    const step_network net = network(4, gigabit, 1e-4);
    step_group one = { .count = 2, .compressor = &sign };
    const double d = 3e6, expected = 0.05 + 0.03 + 0.001 + 3e-4 + 8e-10 * d + step_transfer(&sign, d, &net) +
                                     3 * (1e-4 + 4e-10 * d);

    ck_assert_double_eq_tol(step_time(&job, &one, 1, &net, NULL), expected, 1e-12);
}
END_TEST

/* With a limit of 25 entries, the buckets are 5 + 10, 12, 30 (a layer is never split) and 1 + 1. */
START_TEST(buckets_close_before_they_are_too_large)
{
    const step_layer layers[] = { { 5, 0 }, { 10, 0 }, { 12, 0 }, { 30, 0 }, { 1, 0 }, { 1, 0 } };
    const step_job job = { .layers = layers, .count = 6 };
    const step_network net = network(4, gigabit, 0);
    const size_t counts[] = { 2, 1, 1, 2 };
    step_group groups[6];
    step_plan plan = { .groups = groups };

    plan_by_buckets(&plan, &job, &plain, 25, INFINITY, &net);
    ck_assert_uint_eq(plan.count, 4);
    for (size_t i = 0; i < 4; i++)
        ck_assert_uint_eq(groups[i].count, counts[i]);
}
END_TEST

/*
 * Like a p2popt node, this job sends both layers in one message, so the latency of 0.005 s counts only once. The
 * gradient and the update take 0.011 s, and sending and decoding count twice because there are two neighbours.
 */
START_TEST(what_travels_together_waits_for_the_network_once)
{
    const step_layer layers[] = { { 1e6, 0.01 }, { 2e3, 0 } };
    const step_job job = { .update = 0.001, .layers = layers, .count = 2, .together = 1 };
    const step_compressor dense = { .name = "none", .pattern = STEP_GOSSIP, .bytes = { 0, 4 } },
                          bits = { .name = "sign",
                                   .pattern = STEP_GOSSIP,
                                   .bytes = { 4, 0.125 },
                                   .encode = { 3e-4, 8e-10 },
                                   .decode = { 1e-4, 4e-10 } };
    step_network net = network(4, gigabit, 0.005);
    step_group groups[2] = { { .first = 0, .count = 1, .compressor = &bits },
                             { .first = 1, .count = 1, .compressor = &dense } };
    step_plan grouped = { .groups = groups };
    const double coding = 3e-4 + 8e-10 * 1e6 + 2 * (1e-4 + 4e-10 * 1e6), bytes = 2 * (4 + 0.125e6 + 4 * 2e3);

    ck_assert_double_eq_tol(step_time(&job, groups, 2, &net, NULL), 0.011 + coding + 0.005 + bytes / gigabit, 1e-12);
    net.header = 64; /* to each of two neighbours */
    ck_assert_double_eq_tol(step_time(&job, groups, 2, &net, NULL), 0.011 + coding + 0.005 + (128 + bytes) / gigabit,
                            1e-12);
    plan_by_groups(&grouped, &job, &bits, &net);
    ck_assert_uint_eq(grouped.count, 1);
}
END_TEST

/*
 * An entry has 4 bytes, and a header 6 or 64. Gossip sends to two neighbours, and an all-reduce on four nodes sends 2
 * * 3 quarters of the vector. The bandwidth is 1 byte per second, so seconds equal bytes.
 */
START_TEST(a_payload_of_up_to_4_kib_has_a_short_header)
{
    step_compressor dense = { .name = "none", .pattern = STEP_GOSSIP, .bytes = { 0, 4 } };
    step_network net = network(4, 1, 0);

    ck_assert_double_eq(step_sent(&dense, 1024, &net), 2 * 4096);
    net.header = 64;
    ck_assert_double_eq(step_sent(&dense, 1024, &net), 2 * (4096 + 6));
    ck_assert_double_eq(step_transfer(&dense, 1024, &net), 2 * (4096 + 6));
    ck_assert_double_eq(step_sent(&dense, 1025, &net), 2 * (4100 + 64));
    dense.pattern = STEP_ALL_REDUCE;
    ck_assert_double_eq(step_sent(&dense, 4096, &net), 6 * (4096 + 6));
}
END_TEST

/* Sign compression pays at 1 Gbit/s, but at 400 Gbit/s its encoding and decoding take more time than it saves. */
START_TEST(compression_loses_on_a_fast_link)
{
    const step_layer layers[] = { { 4.1e6, 7e-4 }, { 16.8e6, 9e-4 }, { 102.8e6, 3e-3 }, { 2.4e6, 3e-3 } };
    const step_job job = { .forward = 0.06, .update = 0, .layers = layers, .count = 4, .together = 0 };
    const double speeds[] = { 1, 400 };
    step_group groups[4];
    double gain[2];

    for (int i = 0; i < 2; i++) {
        const step_network net = network(8, speeds[i] * gigabit, 5e-5);
        step_plan without = { .groups = groups }, with = { .groups = groups };

        plan_by_layer(&without, &job, &plain, &net);
        plan_by_layer(&with, &job, &sign, &net);
        gain[i] = without.seconds / with.seconds;
    }
    ck_assert_double_gt(gain[0], 3);
    ck_assert_double_lt(gain[1], 1);
}
END_TEST

/* The best of all plans with up to three groups, by trying them. */
static double
best_grouping(const step_job *job, const step_compressor *c, const step_network *net)
{
    double best = INFINITY;

    for (size_t a = 1; a <= job->count; a++)
        for (size_t b = a; b <= job->count; b++) {
            const size_t cut[] = { 0, a, b, job->count };
            step_group groups[3];
            size_t n = 0;

            for (int i = 0; i < 3; i++)
                if (cut[i + 1] > cut[i])
                    groups[n++] = (step_group){ .first = cut[i], .count = cut[i + 1] - cut[i], .compressor = c };
            best = fmin(best, step_time(job, groups, n, net, NULL));
        }
    return best;
}

/* Encoding has a high fixed cost, so grouping layers pays. The planner may miss the exhaustive optimum by 5 %. */
START_TEST(grouping_is_near_the_best_of_all)
{
    const step_compressor topk = { .name = "topk",
                                   .pattern = STEP_ALL_GATHER,
                                   .bytes = { 8, 0.08 },
                                   .encode = { 8e-4, 1e-9 },
                                   .decode = { 1e-4, 1e-10 } };
    const step_network net = network(4, gigabit, 1e-4);
    step_layer layers[LAYERS_MAX];
    const step_job job = { .forward = 0.01, .update = 0, .layers = layers, .count = LAYERS_MAX, .together = 0 };
    step_group groups[LAYERS_MAX];
    step_plan single = { .groups = groups }, grouped = { .groups = groups };

    for (size_t i = 0; i < LAYERS_MAX; i++)
        layers[i] = (step_layer){ 2e4 + 3e3 * (double)(i % 7), 6e-4 };
    plan_by_layer(&single, &job, &topk, &net);
    plan_by_groups(&grouped, &job, &topk, &net);
    ck_assert_double_lt(grouped.seconds, single.seconds);
    ck_assert_double_le(grouped.seconds, 1.05 * best_grouping(&job, &topk, &net));
}
END_TEST

/*
 * Each of seven layers is uncompressed, compressed, or compressed on a second thread. The planner must come within 4
 * % of the best of these 3^7 = 2187 plans.
 */
START_TEST(choice_is_near_the_best_of_all)
{
    const double entries[] = { 1e5, 4e6, 1e5, 2e6, 2e6, 1e5, 1e6 };
    const step_compressor both[] = { plain, sign };
    const step_network net = network(4, 2 * gigabit, 1e-4);
    step_layer layers[7];
    const step_job job = { .forward = 0.01, .update = 0, .layers = layers, .count = 7, .together = 0 };
    step_group groups[7];
    step_plan plan = { .groups = groups };
    double best = INFINITY;

    for (size_t i = 0; i < 7; i++)
        layers[i] = (step_layer){ entries[i], 0.002 };
    for (int code = 0; code < 2187; code++) {
        for (int i = 0, rest = code; i < 7; i++, rest /= 3)
            groups[i] = (step_group){
                .first = (size_t)i, .count = 1, .compressor = &both[rest % 3 > 0], .second_thread = rest % 3 == 2
            };
        best = fmin(best, step_time(&job, groups, 7, &net, NULL));
    }
    plan_by_choice(&plan, &job, both, 2, 1, &net);
    ck_assert_double_le(plan.seconds, 1.04 * best);
}
END_TEST

static double
number(const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);

    ck_assert_msg(json_is_number(value), "%s: expected a number", key);
    return json_number_value(value);
}

START_TEST(another_implementation_agrees)
{
    char path[4096];
    json_error_t error;
    json_t *golden;
    const json_t *c;
    step_layer layers[LAYERS_MAX];
    step_group groups[LAYERS_MAX];
    step_plan plan = { .groups = groups };
    step_job job = { .layers = layers };
    step_compressor both[2] = { plain };
    step_network net;

    snprintf(path, sizeof path, "%s/tests/golden/systems/planner.json", getenv("SRCDIR"));
    golden = json_load_file(path, 0, &error);
    ck_assert_msg(golden != NULL, "%s: %s", path, error.text);
    job.forward = number(golden, "forward");
    job.count = json_array_size(json_object_get(golden, "gaps"));
    ck_assert_uint_le(job.count, LAYERS_MAX);
    for (size_t i = 0; i < job.count; i++)
        layers[i] = (step_layer){ json_number_value(json_array_get(json_object_get(golden, "sizes"), i)),
                                  json_number_value(json_array_get(json_object_get(golden, "gaps"), i)) };
    net = network((size_t)number(golden, "n"), number(golden, "bw"), number(golden, "lat"));
    c = json_object_get(golden, "comp");
    both[1] = (step_compressor){ .name = "sign",
                                 .pattern = STEP_ALL_GATHER,
                                 .bytes = { number(c, "fixed"), number(c, "bits") / 8 },
                                 .encode = { number(c, "enc0"), number(c, "enc1") },
                                 .decode = { number(c, "dec0"), number(c, "dec1") } };

    plan_by_layer(&plan, &job, &both[0], &net);
    ck_assert_double_eq_tol(plan.seconds, number(golden, "none"), 1e-12);
    ck_assert_double_eq_tol(plan_ratio_needed(&plan, &job, &both[0], 0.8, &net), number(golden, "required"), 1e-6);
    plan_by_layer(&plan, &job, &both[1], &net);
    ck_assert_double_eq_tol(plan.seconds, number(golden, "layerwise"), 1e-12);
    for (size_t i = 0; i < plan.count; i++)
        plan.groups[i].second_thread = 1;
    ck_assert_double_eq_tol(step_time(&job, plan.groups, plan.count, &net, NULL), number(golden, "offloaded"), 1e-12);
    plan_by_groups(&plan, &job, &both[1], &net);
    ck_assert_double_eq_tol(plan.seconds, number(golden, "merged"), 1e-12);
    plan_by_choice(&plan, &job, both, 2, 1, &net);
    ck_assert_double_eq_tol(plan.seconds, number(golden, "best"), 1e-12);
    json_decref(golden);
}
END_TEST

Suite *
plan_suite(void)
{
    Suite *suite = suite_create("plan");
    TCase *tc = tcase_create("plan");

    tcase_add_test(tc, a_ring_moves_a_vector_in_twice_its_share);
    tcase_add_test(tc, what_does_not_overlap_adds_up);
    tcase_add_test(tc, buckets_close_before_they_are_too_large);
    tcase_add_test(tc, what_travels_together_waits_for_the_network_once);
    tcase_add_test(tc, a_payload_of_up_to_4_kib_has_a_short_header);
    tcase_add_test(tc, compression_loses_on_a_fast_link);
    tcase_add_test(tc, grouping_is_near_the_best_of_all);
    tcase_add_test(tc, choice_is_near_the_best_of_all);
    tcase_add_test(tc, another_implementation_agrees);
    suite_add_tcase(suite, tc);
    return suite;
}
