/*
 * Application-driven loops, in which the caller computes the gradients. The three `apps` minimise quadratics with
 * three layers of 64 bytes each, and error_of is the distance from their common optimum.
 */
#include "applications.h"

#include <p2popt/internal/listing.h>
#include <poll.h>
#include <pthread.h>

static double expected[NODES][DIM];

static void
keep_solution(void *user, const p2p_report *r)
{
    (void)user;
    memcpy(expected[r->rank], r->x.data, sizeof *expected);
}

/* Fills `expected` with the results of the same swarm on the simulator, with gradient callbacks. */
static p2p_status
simulate_callbacks(void)
{
    const p2p_node_config config = { .size = sizeof config, .swarm = swarm, .on_report = keep_solution };

    return p2p_swarm_run(&config, "sim", problem_of, NULL);
}

static void
check_solutions(const char *method)
{
    for (size_t i = 0; i < NODES; i++) {
        ck_assert_msg(apps[i].event.end == P2P_END_ROUNDS, "%s: %s", method, apps[i].event.message);
        ck_assert_msg(memcmp(apps[i].x, expected[i], sizeof *expected) == 0, "%s: node %zu differs", method, i);
    }
}

/* Returns text from the error for a method that needs more than gradients, and otherwise NULL. */
static const char *
further_need(const char *method)
{
    static const char *const needs[][2] = {
        { "newton", "Hessian" },   { "proximal-newton", "Hessian" }, { "fednl", "Hessian" },
        { "dcgd+", "matrix" },     { "diana+", "matrix" },           { "adiana+", "matrix" },
        { "variance", "samples" }, { "dasha-sync-mvr", "samples" },  { "admm", "per-node variables" },
    };

    for (size_t i = 0; i < sizeof needs / sizeof *needs; i++)
        if (strncmp(method, needs[i][0], strlen(needs[i][0])) == 0)
            return needs[i][1];
    return NULL;
}

START_TEST(every_method_has_the_result_of_a_callback_problem)
{
    const char *method = p2p_family_entry(P2P_FAMILY_METHOD, (size_t)_i)->name, *need = further_need(method);

    DESCRIBE("method", method, "topology", "star", "rounds", "12");
    if (open_own(apps) != P2P_OK && strstr(p2p_last_error(), "topology") != NULL) {
        close_apps();
        DESCRIBE("method", method, "topology", strcmp(method, "one-peer") == 0 ? "one-peer" : "complete", "rounds",
                 "12");
    }
    p2p_node_destroy(&apps->node);
    if (need != NULL)
        ck_assert_msg(open_own(apps) != P2P_OK && strstr(p2p_last_error(), need) != NULL, "%s: %s", method,
                      p2p_last_error());
    else {
        const p2p_status st = simulate_callbacks();

        if (st == P2P_ENOTSUP && strstr(p2p_last_error(), "--with-blas") != NULL)
            return;
        ck_assert_msg(st == P2P_OK, "%s: %s", method, p2p_last_error());
        open_all(open_own);
        run_until(UINT32_MAX);
        check_solutions(method);
    }
}
END_TEST

static p2p_status
open_background(application *self)
{
    self->config.background = 1;
    return open_own(self);
}

/* This chunk size makes each layer a separately sent part. run_until submits the layers one by one, last first. */
START_TEST(layers_are_reported_to_parts)
{
    static const char *const methods[] = { "ef21", "cold", "acold" };
    const char *method = methods[_i / 2];

    DESCRIBE("method", method, "topology", "complete", "rounds", "40", "chunk-size", "64");
    ck_ok(simulate_callbacks());
    apps->config.threads = 2;
    open_all(_i % 2 ? open_background : open_own);
    run_until(UINT32_MAX);
    check_solutions(method);
}
END_TEST

static p2p_status
problem_of_many_layers(void *user, size_t rank, p2p_problem **out)
{
    enum { MANY = 256 };
    p2p_layer layers[MANY];
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = layers,
                                           .layer_count = MANY,
                                           .gradient = gradient,
                                           .smoothness = 2 + MANY / DIM };

    (void)user;
    for (size_t i = 0; i < MANY; i++)
        layers[i] = (p2p_layer){ .name = "w", .rows = 1, .cols = 1, .offset = i, .flags = 0 };
    return p2p_problem_new_custom(out, &table, &apps[rank], P2P_F64);
}

static void
expect_no_warning(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)user;
    ck_assert_msg(level > 1, "node %zu: %s", rank, line);
}

/* Each of the 256 layers is sent separately, so every round produces a burst of messages. */
START_TEST(the_messages_of_many_parts_fit_into_the_queues)
{
    DESCRIBE("method", "gt", "rounds", "3", "chunk-size", "1");
    apps->config.on_log = expect_no_warning;
    ck_ok(p2p_swarm_run(&apps->config, "inproc", problem_of_many_layers, NULL));
}
END_TEST

/* ---- one thread per application */

static void (*after_gradient)(application *self);

static void *
train(void *argument)
{
    application *self = argument;

    while (p2p_node_next(self->node, INFINITY, &self->event) == P2P_OK && self->event.kind == P2P_EVENT_GRADIENT) {
        compute(self);
        if (after_gradient != NULL)
            after_gradient(self);
    }
    return NULL;
}

static void
train_all(void (*after)(application *))
{
    pthread_t threads[NODES];

    after_gradient = after;
    for (size_t i = 0; i < NODES; i++)
        ck_assert_int_eq(pthread_create(&threads[i], NULL, train, &apps[i]), 0);
    for (size_t i = 0; i < NODES; i++)
        pthread_join(threads[i], NULL);
}

static p2p_health
health_of(application *self)
{
    p2p_health health = { .size = sizeof health };

    ck_ok(p2p_node_health(self->node, &health, NULL, NULL, 0));
    return health;
}

/* The clock in the health record advances only if the background thread steps the node. */
static void
pause_once(application *self)
{
    double before[DIM];

    if (self != apps || self->event.round != 5)
        return;
    memcpy(before, self->x, sizeof before);
    for (const double end = health_of(self).uptime + 3; health_of(self).uptime < end;)
        poll(NULL, 0, 20);
    ck_assert_mem_eq(before, self->x, sizeof before);
}

static void
refuse_absence(void *user, const p2p_report *r)
{
    (void)user;
    ck_assert(r->absent == 0 || r->end != P2P_END_NONE);
}

/*
 * Application 0 pauses for three timeouts, while its background thread keeps the links alive. With a straggler
 * timeout (_i = 1) the result depends on timing, so it is not compared.
 */
START_TEST(a_pause_beyond_the_timeout_loses_no_neighbour)
{
    DESCRIBE("method", "cold", "straggler-timeout", _i ? "auto" : "none", "rounds", "30", "round-timeout", "1",
             "max-round-timeout", "1");
    ck_ok(simulate_callbacks());
    for (size_t i = 0; i < NODES; i++)
        apps[i].config.on_report = refuse_absence;
    open_all(open_background);
    train_all(pause_once);
    for (size_t i = 0; i < NODES; i++) {
        ck_assert_int_eq(apps[i].event.end, P2P_END_ROUNDS);
        ck_assert_uint_eq(health_of(&apps[i]).resyncs, 0);
    }
    if (!_i)
        check_solutions("cold");
}
END_TEST

static void
descend(application *self)
{
    for (size_t i = 0; i < DIM; i++)
        self->x[i] -= 0.25 * self->g[i];
}

/* The missing gradient buffer tells the node that the application updates x itself. */
START_TEST(a_custom_optimiser_updates_x_in_place)
{
    DESCRIBE("method", "cold:step=1", "rounds", "300");
    for (size_t i = 0; i < NODES; i++)
        apps[i].own.g = (p2p_vec){ 0 };
    open_all(open_own);
    train_all(descend);
    for (size_t i = 0; i < NODES; i++)
        ck_assert_double_lt(error_of(apps[i].x), 1e-9);
}
END_TEST

static double at_once[NODES][DIM];

/* Without a background thread, the node sends each layer at once, so the application may then overwrite it. */
static void
descend_by_layers(application *self)
{
    descend(self);
    for (size_t i = LAYERS - 1; i > 0; i--) {
        ck_ok(p2p_node_submit_layer(self->node, i));
        memset(self->x + i * WIDTH, 0xff, WIDTH * sizeof *self->x);
    }
    if (self->event.round % 2 == 1)
        ck_ok(p2p_node_submit_layer(self->node, 0));
}

static p2p_status
open_in_place(application *self)
{
    self->own.g.data = NULL;
    self->config.threads = 2;
    return open_own(self);
}

/* Submitting the updated layers one at a time must give the same bits as submitting the whole model. */
START_TEST(single_layers_give_the_same_result)
{
    static const struct {
        const char *method, *topology, *compressor;
    } rows[] = {
        { "sgd:step=1", "complete", "topk:k=50%" },
        { "sgd:step=1,clip-value=0.1", "star", "sign" },
        { "sgd:step=0.5,delay=1", "complete", "identity" },
        { "powersgd:step=1", "complete", "auto" },
        { "qallreduce:step=1", "complete", "auto" },
        { "choco:step=1", "path", "topk:k=50%" },
        { "choco:step=0.5,delay=1", "path", "sign" },
        { "choco:step=1,local=2", "path", "sign" },
        { "squarm:step=0.1", "path", "sign" },
        { "cold:step=1", "path", "qinf:bits=4" },
        { "sparseloco:step=1,up=topk:k=50%", "complete", "auto" },
        { "demo:step=0.1,k=2", "star", "auto" },
        { "diloco:step=1,tau=2", "complete", "identity" },
        { "lead:step=1", "path", "qinf:bits=4" },
    };

    for (int by_layers = 0; by_layers < 2; by_layers++, close_apps()) {
        DESCRIBE("method", rows[_i].method, "topology", rows[_i].topology, "compressor", rows[_i].compressor,
                 "rounds", "6", "chunk-size", "64");
        open_all(open_in_place);
        train_all(by_layers ? descend_by_layers : descend);
        for (size_t i = 0; i < NODES; i++) {
            ck_assert_msg(apps[i].event.end == P2P_END_ROUNDS, "%s", apps[i].event.message);
            if (!by_layers)
                memcpy(at_once[i], apps[i].x, sizeof *at_once);
            ck_assert_mem_eq(apps[i].x, at_once[i], sizeof *at_once);
        }
    }
}
END_TEST

static int refused;

static void
note_refusal(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)user, (void)level, (void)rank;
    refused |= strstr(line, "updated in place") != NULL;
}

/* Node 0 updates x in place, and node 1 supplies gradients. The loop ends when the handshake logs this mismatch. */
START_TEST(updates_in_place_and_gradients_do_not_mix)
{
    DESCRIBE("method", "dgd:step=1", "topology", "complete");
    apps[0].config.on_log = apps[1].config.on_log = note_refusal;
    ck_ok(open_in_place(&apps[0]));
    ck_ok(open_own(&apps[1]));
    for (size_t i = 0; !refused; i++)
        ck_assert_int_eq(p2p_node_next(apps[i % 2].node, 0.001, NULL), P2P_EAGAIN);
}
END_TEST

static double mean_rank[NODES];

static void
use_the_swarm(application *self)
{
    double rank = (double)self->config.rank;

    if (self->event.round == 0)
        ck_assert_double_eq(self->x[0], 5);
    if (p2p_node_mean(self->node, &rank, 1) == P2P_OK)
        mean_rank[self->config.rank] = rank;
}

/* All nodes must start from node 0's initial point, and find that the mean of the ranks 0, 1 and 2 is 1. */
START_TEST(own_loops_share_the_first_model_and_a_mean)
{
    DESCRIBE("method", "ef21:step=0.25", "compressor", "identity", "topology", "complete", "rounds", "200");
    apps->x[0] = 5;
    open_all(open_background);
    train_all(use_the_swarm);
    for (size_t i = 0; i < NODES; i++) {
        ck_assert_double_lt(error_of(apps[i].x), 1e-9);
        ck_assert_double_eq(mean_rank[i], 1);
    }
}
END_TEST

/* ---- one thread */

/* Polls with a short timeout. Answers a request first with an infinite gradient, and then with the correct one. */
static void
try_next(application *self)
{
    const p2p_status st = p2p_node_next(self->node, 0.001, &self->event);

    ck_assert_int_eq(st, self->event.kind == P2P_EVENT_GRADIENT || self->event.kind == P2P_EVENT_END ? P2P_OK
                                                                                                     : P2P_EAGAIN);
    if (self->event.kind != P2P_EVENT_GRADIENT)
        return;
    ck_assert_mem_eq(self->event.x.data, self->x, sizeof self->x);
    ck_assert(self->event.batch_index == self->event.round ||
              self->event.round == 0); /* the noise test draws twice */
    if (self->event.round > 0) {       /* until the test for noise has ended, this could be a minibatch to skip */
        compute(self);
        self->g[WIDTH + 2] = INFINITY;
        ck_fails(p2p_node_next(self->node, 1, &self->event), P2P_ENONFINITE, "layer b, entry 2");
        ck_assert_int_eq(self->event.kind, P2P_EVENT_GRADIENT);
    }
    compute(self);
    ck_ok(p2p_node_submit_layer(self->node, 1));
    ck_fails(p2p_node_submit_layer(self->node, 1), P2P_EINVAL, "report it once");
}

/* In round k, only the nodes from rank k on ask for a mean. */
static void
wait_for_mean(application *self)
{
    double rank = (double)self->config.rank;

    if (self->config.rank < self->event.round)
        return;
    ck_ok(p2p_node_wait_mean(self->node, &rank, 1, INFINITY));
    ck_assert_double_eq(rank, (self->event.round + NODES - 1) / 2.0);
    for (size_t other = 0; other <= NODES; other++)
        ck_assert_int_eq(p2p_node_mean_has(self->node, other), other >= self->event.round && other < NODES);
}

START_TEST(a_blocking_mean_includes_the_nodes_that_ask)
{
    DESCRIBE("method", _i ? "dgd" : "choco", "topology", "path", "rounds", "6");
    open_all(open_background);
    train_all(wait_for_mean);
    ck_assert_int_eq(apps->event.end, P2P_END_ROUNDS);
    ck_assert_int_eq(p2p_node_wait_mean(apps->node, &(double){ 0 }, 1, 0), P2P_EINVAL);
}
END_TEST

static void
average_ranks_at_iterates(application *self)
{
    double rank = (double)self->config.rank;

    if (self->event.is_probe)
        return;
    ck_ok(p2p_node_wait_mean(self->node, &rank, 1, INFINITY));
    ck_assert_double_eq(rank, (NODES - 1) / 2.0);
}

/* The convergence checks and the estimation of L request different numbers of gradients from the nodes. */
START_TEST(a_mean_at_every_iterate_includes_all_nodes)
{
    DESCRIBE("topology", "path");
    for (size_t i = 0; _i && i < NODES; i++)
        apps[i].own.smoothness = apps[i].own.strong_convexity = 0;
    open_all(open_background);
    train_all(average_ranks_at_iterates);
    ck_assert_int_eq(apps->event.end, P2P_END_TOLERANCE);
}
END_TEST

START_TEST(timeouts_and_refused_gradients_do_not_change_the_result)
{
    DESCRIBE("rounds", "20");
    ck_ok(simulate_callbacks());
    open_all(open_own);
    ck_fails(p2p_node_next(apps->node, 0, NULL), P2P_EAGAIN, "again");
    while (!apps[0].event.end || !apps[1].event.end || !apps[2].event.end)
        for (size_t i = 0; i < NODES; i++)
            try_next(&apps[i]);
    check_solutions("cold");
    ck_fails(p2p_node_next(apps->node, 0, NULL), P2P_EINVAL, "has ended");
}
END_TEST

static p2p_status
poll_in_gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)user, (void)x, (void)idx, (void)count, (void)g;
    return p2p_fail(P2P_EAGAIN, "the sensor is not ready");
}

/* Otherwise a caller that retries on P2P_EAGAIN would never notice that the node has failed. */
START_TEST(a_fatal_error_never_asks_for_another_call)
{
    DESCRIBE("rounds", "20");
    for (size_t i = 0; i < NODES; i++)
        apps[i].table.gradient = poll_in_gradient;
    ck_fails(simulate_callbacks(), P2P_EUSER, "the sensor is not ready");
}
END_TEST

START_TEST(a_round_limit_keeps_the_convergence_checks)
{
    p2p_verdict verdict = { .size = sizeof verdict };

    DESCRIBE("seed", "1");
    ck_ok(p2p_swarm_set(swarm, "rounds", "5000"));
    open_all(_i ? open_own : open_callback);
    run_until(UINT32_MAX);
    ck_ok(p2p_node_verdict(apps->node, &verdict));
    ck_assert_int_eq(apps->event.end, P2P_END_TOLERANCE);
    ck_assert_int_eq(verdict.outcome, P2P_CONVERGED);
}
END_TEST

/*
 * After convergence, the optimum moves by 1e-3, and the next round must already reduce that error. If the dual
 * vectors were reset, this round would move the iterates by about the step size.
 */
START_TEST(a_changed_problem_is_solved_from_the_last_state)
{
    double x[DIM];

    DESCRIBE("rounds", "400");
    open_all(open_own);
    run_until(200);
    for (size_t i = 0; i < NODES; i++)
        apps[i].shift = 1e-3;
    run_until(201);
    ck_ok(p2p_node_copy_iterate(apps->node, (p2p_vec){ x, DIM, P2P_F64 }, NULL));
    ck_assert_double_lt(error_of(x), 1e-3);
    run_until(UINT32_MAX);
    ck_assert_double_lt(error_of(apps->x), 1e-9);
}
END_TEST

START_TEST(time_in_the_application_counts_as_computing)
{
    p2p_health health = { .size = sizeof health };
    p2p_statistics statistics = { .size = sizeof statistics };

    DESCRIBE("rounds", "5");
    open_all(open_own);
    run_until(UINT32_MAX);
    ck_ok(p2p_node_health(apps->node, &health, &statistics, NULL, 0));
    ck_assert(statistics.compute > 0 && statistics.compute < health.uptime);
    ck_assert(statistics.seconds <= health.uptime && statistics.vectors_sent > 0);
}
END_TEST

Suite *
app_loop_suite(void)
{
    Suite *suite = suite_create("app_loop");
    TCase *all = tcase_create("every method"), *tc = tcase_create("own loop");
    int methods = 0;

    while (p2p_family_entry(P2P_FAMILY_METHOD, (size_t)methods) != NULL)
        methods++;
    tcase_add_checked_fixture(all, NULL, close_apps);
    tcase_add_loop_test(all, every_method_has_the_result_of_a_callback_problem, 0, methods);
    suite_add_tcase(suite, all);
    tcase_add_checked_fixture(tc, NULL, close_apps);
    tcase_add_loop_test(tc, layers_are_reported_to_parts, 0, 6);
    tcase_add_test(tc, the_messages_of_many_parts_fit_into_the_queues);
    tcase_add_loop_test(tc, a_pause_beyond_the_timeout_loses_no_neighbour, 0, 2);
    tcase_add_test(tc, a_custom_optimiser_updates_x_in_place);
    tcase_add_loop_test(tc, single_layers_give_the_same_result, 0, 14);
    tcase_add_test(tc, updates_in_place_and_gradients_do_not_mix);
    tcase_add_test(tc, own_loops_share_the_first_model_and_a_mean);
    tcase_add_loop_test(tc, a_blocking_mean_includes_the_nodes_that_ask, 0, 2);
    tcase_add_loop_test(tc, a_mean_at_every_iterate_includes_all_nodes, 0, 2);
    tcase_add_test(tc, timeouts_and_refused_gradients_do_not_change_the_result);
    tcase_add_test(tc, a_fatal_error_never_asks_for_another_call);
    tcase_add_loop_test(tc, a_round_limit_keeps_the_convergence_checks, 0, 2);
    tcase_add_test(tc, time_in_the_application_counts_as_computing);
    tcase_add_test(tc, a_changed_problem_is_solved_from_the_last_state);
    suite_add_tcase(suite, tc);
    return suite;
}
