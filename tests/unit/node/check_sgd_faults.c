/*
 * The default SGD trains a network while a node fails or is slow, or the swarm is stopped. See p2popt-sgd(7).
 *
 * A site counts in the result only if it has computed half of the rounds and, after an absence, as many as it has
 * missed. With shard=by-label, each site has its own classes. The factors by which a loss may exceed that of the run
 * without faults are empirical.
 */
#include "core/base/text.h"
#include "core/node/checks/waves/check_waves.h"
#include "core/node/protocol/components.h"
#include "swarms.h"

#include <glob.h>
#include <math.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/unstable/oracle.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { NODES = 4, LAST = NODES - 1, MANY_NODES = 10 };

static size_t nodes = NODES;
static p2p_swarm *swarm;
static p2pi_sim_run *run;
static p2p_node_config saving; /* the members for checkpoints */
static char log_text[LOG_SIZE];

/* The last reports. */
static struct {
    p2p_end end;
    uint32_t round, resumed, model; /* model: a digest */
    size_t checked, zeros;
    double objective;
    p2p_verdict_record verdict;
} ends[MANY_NODES];

static void
on_report(void *user, const p2p_report *r)
{
    (void)user;
    if (r->end == P2P_END_NONE)
        return;
    ends[r->rank].end = r->end;
    ends[r->rank].round = r->round;
    ends[r->rank].resumed = r->resumed;
    ends[r->rank].model = p2pi_check_digest(r->x);
    for (size_t k = 0; k < r->x.dim; k++)
        ends[r->rank].zeros += p2p_vec_get(r->x, k) == 0;
    ends[r->rank].checked = r->included;
    ends[r->rank].objective = p2p_report_has_scores(r) ? r->objective : NAN;
    ends[r->rank].verdict = p2p_report_record(r);
}

static void
on_log(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)user;
    (void)level;
    p2pi_text_append(log_text, sizeof log_text, "node %zu: %s\n", rank, line);
}

static void
close_run(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
}

static void
clean_up(void)
{
    close_run();
    saving = (p2p_node_config){ 0 };
    nodes = NODES;
}

static void
start_with(const char *const *keys)
{
    const p2p_sim_links links = { .size = sizeof links, .latency = 0.01, .compute = 0.01 };
    p2p_node_config config = saving;

    close_run();
    memset(ends, 0, sizeof ends);
    swarm = swarm_of(nodes, keys);
    config.size = sizeof config;
    config.swarm = swarm;
    config.on_report = on_report;
    config.on_log = on_log;
    log_text[0] = '\0';
    ck_ok(p2pi_sim_run_new(&run, &config, &links, NULL, NULL));
}

/* The keys may be NULL. */
static void
start(const char *shard, const char *key, const char *other_key)
{
    const char *const keys[] = { "topology=ring",
                                 "data=sample:digits",
                                 "problem=mlp:hidden=12",
                                 "batch=16",
                                 "rounds=300",
                                 shard,
                                 key,
                                 other_key,
                                 NULL };

    start_with(keys);
}

static p2pi_machine *
node(size_t rank)
{
    return p2pi_sim_run_machine(run, rank);
}

static double
now(void)
{
    return p2pi_sim_now(p2pi_sim_run_network(run));
}

static void
run_to(uint32_t round)
{
    while (node(0)->node.round < round)
        ck_assert(p2pi_sim_run_step(run));
}

/* All nodes end with one model, whose verdict and scores have the first `sites` sites. Returns its objective. */
static double
finish(size_t sites)
{
    while (p2pi_sim_run_step(run))
        continue;
    ck_ok(p2pi_sim_run_status(run));
    for (size_t rank = 0; rank < nodes; rank++) {
        if (node(rank) == NULL)
            continue;
        ck_assert_uint_eq(ends[rank].model, ends[0].model);
        ck_assert_double_eq(ends[rank].objective, ends[0].objective);
        ck_assert_uint_eq(ends[rank].checked, sites);
        ck_assert_int_eq(ends[rank].verdict.outcome, sites < nodes ? P2P_PARTIAL : P2P_UNCHECKED);
        ck_assert_uint_eq(ends[rank].verdict.missing, nodes - sites);
        ck_assert(sites == nodes || ends[rank].verdict.first_missing[0] == nodes - 1);
    }
    return ends[0].objective;
}

static double
without_fault(const char *shard, const char *key, const char *other_key)
{
    start(shard, key, other_key);
    return finish(NODES);
}

/* ---- failures and slow nodes */

START_TEST(the_survivors_of_a_failure_learn_their_own_rows)
{
    const double whole = without_fault("shard=by-label", NULL, NULL);

    start("shard=by-label", NULL, NULL);
    run_to(80);
    p2pi_sim_run_kill(run, LAST);
    ck_assert_double_lt(finish(NODES - 1), 1.25 * whole);
}
END_TEST

/* The node has computed 160 of 300 rounds, but its model is out of date at the end. */
START_TEST(a_late_failure_makes_the_result_partial)
{
    start("shard=by-label", NULL, NULL);
    run_to(160);
    p2pi_sim_run_kill(run, LAST);
    finish(NODES - 1);
}
END_TEST

/* A hop of the final check takes 10 ms, so the failures interrupt different proximal steps (proximal_finish.h). */
START_TEST(a_failure_during_the_proximal_steps_leaves_one_sparse_model)
{
    start_with((const char *const[]){ "topology=ring", "data=sample:heart", "problem=lasso:lambda=0.1", "batch=16",
                                      "rounds=100", NULL });
    run_to(100);
    for (const double until = now() + 0.06 + 0.09 * _i; now() < until;)
        ck_assert(p2pi_sim_run_step(run));
    p2pi_sim_run_kill(run, LAST);
    finish(NODES - 1);
    ck_assert_uint_gt(ends[0].zeros, 0);
}
END_TEST

/* The node misses 25 rounds, and only 10 remain. */
START_TEST(a_late_return_makes_the_result_partial)
{
    start("shard=by-label", "rounds=100", "return-timeout=0");
    run_to(65);
    p2pi_sim_run_kill(run, LAST);
    run_to(90);
    ck_ok(p2pi_sim_run_revive(run, LAST));
    finish(NODES - 1);
}
END_TEST

/* The node misses 40 rounds, and has 110 to make up for them. */
START_TEST(a_short_absence_costs_little)
{
    const double whole = without_fault("shard=by-label", NULL, NULL);

    start("shard=by-label", NULL, NULL);
    run_to(150);
    p2pi_sim_run_kill(run, LAST);
    run_to(190);
    ck_ok(p2pi_sim_run_revive(run, LAST));
    ck_assert_double_lt(finish(NODES), 1.5 * whole);
}
END_TEST

/*
 * acold lowers the loss from 2.3 to about 0.03, where the rounding of the BLAS kernels changes it as much as a new seed
 * does. Over eight seeds, the run with the straggler ends at 1.0 to 1.6 times the loss of the other run.
 */
START_TEST(a_very_slow_node_holds_no_other_back)
{
    const char *method = _i == 0 ? "method=acold" : "method=cold";
    const double whole = without_fault("shard=shuffled", "straggler-timeout=auto", method);

    start("shard=shuffled", "straggler-timeout=auto", method);
    slow_down_node(run, LAST, 200);
    ck_assert_double_lt(finish(NODES - 1), (_i == 0 ? 2 : 1.25) * whole);
}
END_TEST

/* Each level of the tree, and the mean itself, may be rounded to 11 bits. */
static uint32_t
digest_of_mean(size_t nodes)
{
    const p2p_view first = p2pi_engine_iterate(node(0)->engine);
    const p2p_view mean = p2pi_checker_verdict(node(0)->final_check).point;

    for (size_t k = 0; k < first.dim; k++) {
        double sum = 0, size = 0;

        for (size_t rank = 0; rank < nodes; rank++) {
            sum += p2p_vec_get(p2pi_engine_iterate(node(rank)->engine), k);
            size += fabs(p2p_vec_get(p2pi_engine_iterate(node(rank)->engine), k));
        }
        ck_assert_double_le(fabs(p2p_vec_get(mean, k) - sum / (double)nodes), 0x1p-9 * size / (double)nodes);
    }
    return p2pi_check_digest(mean);
}

/* The last node becomes slow only after most of the rounds, so it has computed more than half of them. */
START_TEST(the_mean_leaves_out_an_old_model)
{
    const bool is_slow = _i == 1;

    start("shard=shuffled", "straggler-timeout=auto", "rounds=100");
    run_to(70);
    slow_down_node(run, LAST, is_slow ? 200 : 1);
    finish(is_slow ? NODES - 1 : NODES);
    ck_assert_uint_eq(digest_of_mean(is_slow ? NODES - 1 : NODES), ends[0].model);
}
END_TEST

/* Returns the mean loss of the sites at x. */
static double
loss_at(p2p_view x)
{
    double sum = 0, value;

    for (size_t rank = 0; rank < NODES; rank++) {
        ck_ok(p2p_problem_value(node(rank)->provider->problem, x, NULL, 0, &value));
        sum += value;
    }
    return sum / NODES;
}

START_TEST(rounding_the_final_average_keeps_its_loss)
{
    without_fault(_i ? "shard=by-label" : "shard=shuffled", "method=acold", NULL);
    const p2p_view result = p2pi_checker_verdict(node(0)->final_check).point;
    const p2p_vec mean = { calloc(result.dim, p2p_dtype_size(result.type)), result.dim, result.type };

    for (size_t rank = 0; rank < NODES; rank++)
        p2p_vec_axpy(mean, 1.0 / NODES, p2pi_engine_iterate(node(rank)->engine));
    ck_assert_double_gt(p2p_vec_distance(result, p2p_view_of(mean)), 1e-9);
    ck_assert_double_eq_tol(loss_at(result) / loss_at(p2p_view_of(mean)), 1, 1e-4);
    free(mean.data);
}
END_TEST

/* ---- waiting for an absent site */

static void
pass_seconds(double seconds)
{
    const double until = now() + seconds;

    while (now() < until && p2pi_sim_run_step(run))
        continue;
}

/* Tests that try many faults train a small model for 60 rounds. */
static void
start_small(const char *key, const char *other_key)
{
    const char *const keys[] = {
        "data=sample:heart", "problem=logistic", "batch=2", "rounds=60", key, other_key, NULL
    };

    start_with(keys);
}

/*
 * The site fails in round 200 of 300, so it must be back by round 250. The others stop shortly before that, and wait.
 */
START_TEST(the_others_train_while_an_absent_site_can_still_count)
{
    start_small("topology=ring", "rounds=300");
    run_to(200);
    p2pi_sim_run_kill(run, LAST);
    pass_seconds(20);
    const uint32_t suspended_in = node(0)->node.round;

    ck_assert_uint_gt(suspended_in, 235);
    ck_assert_uint_le(suspended_in, 250); /* the site must compute as many rounds as it has missed */
    pass_seconds(250);
    ck_assert_uint_eq(node(0)->node.round, suspended_in);
    ck_assert_ptr_nonnull(
        strstr(log_text, "node 1: waiting for the return of node 3 before the run can finish, for up to 4"));
    ck_ok(p2pi_sim_run_revive(run, LAST));
    finish(NODES);
}
END_TEST

/* The default is 300 s. The tolerance of 3 s covers the remaining rounds and the final check. */
START_TEST(the_wait_for_a_site_ends_with_the_return_timeout)
{
    const double timeout = _i == 0 ? 300 : 40;

    start_small("topology=ring", _i == 0 ? NULL : "return-timeout=40");
    run_to(50);
    const double failed_at = now();

    p2pi_sim_run_kill(run, LAST);
    finish(NODES - 1);
    ck_assert_double_eq_tol(now() - failed_at, timeout, 3);
}
END_TEST

enum { RESTART, RESTART_FROM_CHECKPOINT, PARTITION };

static const struct {
    int fault;
    const char *keys[2];
} returns[] = { { RESTART, { "topology=path" } },
                { RESTART, { "topology=complete" } },
                { RESTART, { "topology=ring", "straggler-timeout=auto" } },
                { RESTART, { "topology=star", "method=fedcomgate" } },
                { RESTART_FROM_CHECKPOINT, { "topology=ring" } },
                { PARTITION, { "topology=path" } },
                { PARTITION, { "topology=ring" } },
                { PARTITION, { "topology=complete" } },
                /* These models are large enough for the final average to be coded (final_coding.c). */
                { RESTART, { "topology=ring", "problem=mlp:hidden=12" } },
                { RESTART_FROM_CHECKPOINT, { "topology=path", "problem=mlp:hidden=12" } },
                { PARTITION, { "topology=ring", "problem=mlp:hidden=12" } } };

static bool
has_ended(size_t rank)
{
    return ends[rank].end != P2P_END_NONE;
}

static void
remove_checkpoints(void)
{
    glob_t files = { 0 };

    glob("node-*", 0, NULL, &files);
    for (size_t k = 0; k < files.gl_pathc; k++)
        unlink(files.gl_pathv[k]);
    globfree(&files);
}

/* Returns false if the fault comes too late: the root has completed the last check, or the node has sent its last beat. */
static bool
survives_fault(const char *const *keys, int fault, size_t rank, double at)
{
    char text[48];

    remove_checkpoints();
    saving.checkpoint = fault == RESTART_FROM_CHECKPOINT ? "." : NULL;
    saving.resume = fault == RESTART_FROM_CHECKPOINT ? P2P_RESUME_IF_ANY : 0;
    start_small(keys[0], keys[1]);
    run_to(2);
    pass_seconds(at);
    if (p2pi_checker_is_ending(node(0)->final_check))
        return false;
    if (fault == PARTITION)
        p2pi_sim_side(p2pi_sim_run_network(run), rank, 1);
    else
        p2pi_sim_run_kill(run, rank);
    pass_seconds(30);
    snprintf(text, sizeof text, "node %zu is absent", rank);
    if (strstr(log_text, text) == NULL && ends[1].checked == NODES)
        return false;
    if (fault == PARTITION)
        p2pi_sim_side(p2pi_sim_run_network(run), rank, 0);
    else
        ck_ok(p2pi_sim_run_revive(run, rank));
    pass_seconds(30);
    for (size_t k = 0; k < NODES; k++)
        ck_assert_msg(has_ended(k) && ends[k].checked == NODES && ends[k].model == ends[0].model,
                      "%s, fault %d of node %zu after %g s: node %zu has end %d and %zu sites\n%s", keys[0], fault,
                      rank, at, k, (int)ends[k].end, ends[k].checked,
                      log_text + (strlen(log_text) > 2000 ? strlen(log_text) - 2000 : 0));
    finish(NODES);
    return true;
}

/* The faults are spread over the rounds, and dense in the last ones and in the last check. */
START_TEST(a_site_that_returns_in_time_is_included)
{
    const char *const *keys = returns[_i].keys;

    start_small(keys[0], keys[1]);
    run_to(2);
    const double begun = now();

    run_to(56);
    const double late = now() - begun;

    for (size_t rank = 0; rank < NODES; rank += LAST) {
        for (int k = 0; k < 3; k++)
            ck_assert(survives_fault(keys, returns[_i].fault, rank, k * late / 3));
        for (int k = 0; survives_fault(keys, returns[_i].fault, rank, late + 0.02 * k); k++)
            continue;
    }
}
END_TEST

/*
 * The swarm waits for a dead site, in its rounds or in the final check. A stop ends all nodes, and a leave only that
 * one.
 */
START_TEST(a_suspended_swarm_follows_a_request)
{
    const bool stops = _i % 2 == 0;

    start_small("topology=ring", NULL);
    run_to(_i < 2 ? 40 : 60);
    p2pi_sim_run_kill(run, LAST);
    pass_seconds(200);
    if (stops)
        p2pi_machine_stop(node(1), now());
    else
        p2pi_machine_leave(node(1), now());
    pass_seconds(3);
    ck_assert(has_ended(1) && has_ended(0) == stops);
    if (stops)
        finish(NODES - 1);
    else
        ck_assert_int_eq(ends[1].verdict.outcome, P2P_NOT_CONVERGED);
}
END_TEST

/* ---- stops and checkpoints */

enum { PLAIN, SLOW_NODE, ABSENT_NODE, UNINFORMED_NODE, STOPS };

/*
 * The stop is requested in round 40 and needs a few rounds to spread. The final check must still average the models.
 */
START_TEST(a_stop_gives_one_model)
{
    start("shard=shuffled", _i == SLOW_NODE ? "straggler-timeout=1ms" : NULL, NULL);
    slow_down_node(run, LAST, _i == SLOW_NODE ? 1.5 : 1);
    run_to(30);
    if (_i == ABSENT_NODE)
        p2pi_sim_run_kill(run, LAST);
    run_to(40);
    const double asked_at = now();

    if (_i == UNINFORMED_NODE) /* as if a failure had delayed the news */
        p2pi_termination_merge_stop(&node(0)->termination, node(0)->node.round + 1);
    else
        p2pi_machine_stop(node(0), asked_at);
    finish(_i == ABSENT_NODE ? NODES - 1 : NODES);
    ck_assert_int_eq(ends[0].end, P2P_END_STOPPED);
    ck_assert_uint_lt(ends[LAST].round, 50);
    ck_assert_double_lt(now() - asked_at, 2); /* a timeout has 10 s */
}
END_TEST

/* Node 0 is isolated as it stops, so its final average contains only its own model. */
START_TEST(a_node_without_the_mean_has_a_partial_result)
{
    start("shard=shuffled", NULL, NULL);
    run_to(40);
    p2pi_sim_side(p2pi_sim_run_network(run), 0, 1);
    p2pi_machine_stop(node(0), now());
    while (ends[0].end == P2P_END_NONE)
        ck_assert(p2pi_sim_run_step(run));
    ck_assert_int_eq(ends[0].verdict.outcome, P2P_PARTIAL);
    ck_assert_uint_eq(ends[0].verdict.missing, NODES - 1);
}
END_TEST

START_TEST(a_stopped_run_resumes_as_if_nothing_had_happened)
{
    without_fault("shard=by-label", "rounds=60", NULL);
    const uint32_t whole = ends[0].model;

    saving.checkpoint = ".";
    start("shard=by-label", "rounds=60", NULL);
    run_to(31);
    p2pi_machine_stop(node(0), now());
    finish(NODES);
    const uint32_t stopped_in = ends[0].round;

    saving.resume = P2P_RESUME;
    start("shard=by-label", "rounds=60", NULL);
    finish(NODES);
    ck_assert_uint_eq(ends[0].resumed, stopped_in);
    ck_assert_uint_eq(ends[0].model, whole);
}
END_TEST

/*
 * The site fails 5 rounds after its checkpoint, and either early or late, so that each of the two conditions for
 * counting suspends the swarm once. On the long path, the stop takes 10 more rounds.
 */
START_TEST(a_swarm_that_is_stopped_while_it_waits_resumes_with_all_sites)
{
    const char *topology = _i < 2 ? "topology=complete" : "topology=path";

    nodes = _i < 2 ? NODES : MANY_NODES;
    saving.checkpoint = ".";
    saving.checkpoint_every = 20;
    start_small(topology, "rounds=200");
    run_to(_i % 2 == 0 ? 25 : 145);
    p2pi_sim_run_kill(run, nodes - 1);
    pass_seconds(60);
    p2pi_machine_stop(node(0), now());
    finish(nodes - 1);
    const uint32_t stopped_in = ends[0].round;

    saving.resume = P2P_RESUME;
    start_small(topology, "rounds=200");
    finish(nodes);
    ck_assert_uint_eq(ends[0].resumed, stopped_in);
}
END_TEST

/* The site fails in round 130, and its checkpoint covers only 80 rounds. */
START_TEST(the_rounds_after_the_checkpoint_of_a_site_count_when_the_swarm_resumes)
{
    saving.checkpoint = ".";
    saving.checkpoint_every = 80;
    start_small("topology=ring", "rounds=200");
    run_to(130);
    p2pi_sim_run_kill(run, LAST);
    run_to(145);
    p2pi_machine_stop(node(0), now());
    finish(NODES - 1);
    saving.resume = P2P_RESUME;
    start_small("topology=ring", "rounds=200");
    finish(NODES);
    ck_assert_uint_lt(p2pi_round_count_missed(&node(LAST)->round_count, &node(LAST)->node, LAST), 30);
}
END_TEST

START_TEST(a_partial_result_stays_partial_when_it_resumes)
{
    saving.checkpoint = ".";
    start("shard=by-label", "rounds=100", "return-timeout=0");
    run_to(65);
    p2pi_sim_run_kill(run, LAST);
    run_to(90);
    ck_ok(p2pi_sim_run_revive(run, LAST));
    finish(NODES - 1);
    saving.resume = P2P_RESUME;
    start("shard=by-label", "rounds=100", NULL);
    finish(NODES - 1);
    ck_assert_uint_eq(ends[0].resumed, 100);
}
END_TEST

/* The test counts checkpoints by deleting them. An interval of UINT32_MAX leaves only the one at the end. */
START_TEST(a_run_saves_ten_times_by_default)
{
    size_t count = 0;

    saving.checkpoint = ".";
    saving.checkpoint_every = _i == 0 ? 0 : UINT32_MAX;
    start("shard=by-label", "rounds=50", NULL);
    while (p2pi_sim_run_step(run))
        count += unlink("node-0.checkpoint") == 0;
    ck_assert_uint_eq(count, _i == 0 ? 10 : 1);
}
END_TEST

static int
note_longest_check(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    size_t *longest = user;

    (void)from, (void)to, (void)delay;
    if (carries(packet, P2PI_CHECK) && packet->len > *longest)
        *longest = packet->len;
    return 1;
}

/* Returns what node 0 makes of an END whose last missed entry has this index. */
static p2pi_change
read_missed_entry(uint32_t count, size_t index)
{
    p2pi_check_message m = { .wave = P2PI_WAVE_END, .result = { .nodes = NODES, .findings.unsolved = 1 } };
    p2pi_scores scores = { .missed.count = count };
    uint8_t bytes[P2PI_CHECK_MESSAGE_MAX + sizeof scores];
    const size_t start = p2pi_check_message_write(bytes, &m), len = sizeof scores.of + sizeof scores.missed;
    p2pi_node_message message = { .header = p2pi_outbox_header(node(0)->outbox, P2PI_CHECK, 0, start + len) };

    scores.missed.at[P2PI_NAMED_ENTRIES - 1] = (uint32_t)index;
    memcpy(bytes + start, &scores, len);
    message.packet = p2pi_outbox_packet(node(0)->outbox, &message.header, bytes);
    const p2pi_change change = p2pi_check_read(node(0)->final_check, &message, &m);

    p2pi_packet_release(&node(0)->node, &message.packet);
    return change;
}

/* The verdict hands these indices to the application. */
START_TEST(an_end_names_only_entries_that_exist)
{
    start("shard=shuffled", NULL, NULL);
    run_to(1);
    const size_t dim = node(0)->node.dim;

    ck_assert_int_eq(read_missed_entry(P2PI_NAMED_ENTRIES, dim - 1), P2PI_ACCEPTED);
    ck_assert_int_eq(read_missed_entry(P2PI_NAMED_ENTRIES, dim), P2PI_INVALID);
    ck_assert_int_eq(read_missed_entry(P2PI_NAMED_ENTRIES + 1, 0), P2PI_INVALID);
}
END_TEST

START_TEST(the_final_average_sends_no_whole_model)
{
    size_t longest = 0;

    start("shard=shuffled", "dtype=f32", NULL);
    p2pi_sim_set_fate(p2pi_sim_run_network(run), note_longest_check, &longest);
    finish(NODES);
    const double share = (double)longest / (double)(node(0)->node.dim * sizeof(float));

    ck_assert_msg(share > 0.1 && share < 0.8, "a message has %g times the bytes of the model", share);
}
END_TEST

Suite *
sgd_faults_suite(void)
{
    Suite *suite = suite_create("sgd_faults");
    TCase *tc = tcase_create("sgd-faults");

    tcase_set_timeout(tc, 60);
    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, NULL, clean_up);
    tcase_add_test(tc, the_survivors_of_a_failure_learn_their_own_rows);
    tcase_add_test(tc, a_late_failure_makes_the_result_partial);
    tcase_add_loop_test(tc, a_failure_during_the_proximal_steps_leaves_one_sparse_model, 0, 4);
    tcase_add_test(tc, a_late_return_makes_the_result_partial);
    tcase_add_test(tc, a_short_absence_costs_little);
    tcase_add_loop_test(tc, a_very_slow_node_holds_no_other_back, 0, 2);
    tcase_add_loop_test(tc, rounding_the_final_average_keeps_its_loss, 0, 2);
    tcase_add_loop_test(tc, the_mean_leaves_out_an_old_model, 0, 2);
    tcase_add_loop_test(tc, a_stop_gives_one_model, 0, STOPS);
    tcase_add_test(tc, the_final_average_sends_no_whole_model);
    tcase_add_test(tc, an_end_names_only_entries_that_exist);
    tcase_add_test(tc, a_node_without_the_mean_has_a_partial_result);
    tcase_add_test(tc, a_stopped_run_resumes_as_if_nothing_had_happened);
    tcase_add_test(tc, a_partial_result_stays_partial_when_it_resumes);
    tcase_add_loop_test(tc, a_run_saves_ten_times_by_default, 0, 2);
    suite_add_tcase(suite, tc);
    tc = tcase_create("sgd-waits");
    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, NULL, clean_up);
    tcase_add_test(tc, the_others_train_while_an_absent_site_can_still_count);
    tcase_add_loop_test(tc, the_wait_for_a_site_ends_with_the_return_timeout, 0, 2);
    tcase_add_loop_test(tc, a_site_that_returns_in_time_is_included, 0, sizeof returns / sizeof *returns);
    tcase_add_loop_test(tc, a_suspended_swarm_follows_a_request, 0, 4);
    tcase_add_loop_test(tc, a_swarm_that_is_stopped_while_it_waits_resumes_with_all_sites, 0, 4);
    tcase_add_test(tc, the_rounds_after_the_checkpoint_of_a_site_count_when_the_swarm_resumes);
    suite_add_tcase(suite, tc);
    return suite;
}
