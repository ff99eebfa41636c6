/* Every misuse of the API returns an error status with a message. */
#include "applications.h"

#include <p2popt/internal/comparison.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/internal/swarm_details.h>

#define ck_null(call) ck_fails(call, P2P_EINVAL, "NULL")

static application *const p = apps;

static void
describe_short_run(void)
{
    DESCRIBE("rounds", "5");
}

START_TEST(nodes_refuse_null)
{
    ck_null(p2p_node_new(NULL, &p->config));
    ck_null(p2p_node_new(&p->node, NULL));
    ck_null(p2p_node_new_from_files(&p->node, NULL, NULL, p->own.x));
    ck_null(p2p_node_run(NULL));
    ck_null(p2p_node_step(NULL, &p->event));
    ck_null(p2p_node_next(NULL, 1, NULL));
    ck_null(p2p_node_submit_layer(NULL, 0));
    ck_null(p2p_node_copy_iterate(NULL, p->own.x, NULL));
    ck_assert(p2p_node_fd(NULL) == -1 && p2p_node_solution(NULL).data == NULL &&
              p2p_node_end(NULL) == P2P_END_FAILED);
    p2p_node_stop(NULL);
    p2p_node_leave(NULL, P2P_LEAVE_FOR_GOOD);
    p2p_node_leave(NULL, P2P_LEAVE_TO_REJOIN);
    p2p_node_destroy(NULL);
    ck_ok(open_callback(p));
    ck_null(p2p_node_step(p->node, NULL));
    ck_null(p2p_node_copy_iterate(p->node, (p2p_vec){ NULL, DIM, P2P_F64 }, NULL));
    ck_null(p2p_node_health(p->node, NULL, NULL, NULL, 0));
    ck_null(p2p_node_set_app_state(p->node, NULL, 1));
    ck_null(p2p_node_mean(p->node, NULL, 1));
    ck_ok(p2p_node_set_app_state(p->node, "abc", 3));
    ck_assert_uint_eq(p2p_node_get_app_state(p->node, NULL, 3), 3);
    ck_null(p2p_node_update_members(p->node, NULL));
}
END_TEST

START_TEST(swarms_and_keys_refuse_null)
{
    ck_null(p2p_swarm_new(NULL));
    ck_null(p2p_swarm_read(NULL, "file"));
    ck_null(p2p_swarm_write(swarm, NULL));
    ck_null(p2p_swarm_set(NULL, "seed", "1"));
    ck_null(p2p_swarm_set(swarm, "seed", NULL));
    ck_null(p2p_swarm_add_peer(NULL, NULL));
    ck_null(p2p_identity_peer(NULL, NULL, NULL, NULL));
    ck_null(p2p_swarm_set_signing_key(swarm, 0, NULL));
    ck_null(p2p_swarm_topology(swarm, NULL));
    ck_null(p2p_swarm_run(&p->config, NULL, NULL, NULL));
    ck_null(p2p_swarm_ask(swarm, NULL, NULL, 1, NULL));
    ck_null(p2p_byzantine_nodes(NULL, 3, NULL));
    ck_null(p2p_identity_new(NULL));
    ck_null(p2p_identity_read(NULL, NULL));
    ck_null(p2p_identity_signing_key(NULL, NULL));
    ck_assert(!p2p_swarm_get(swarm, NULL) && !p2p_swarm_size(NULL) && !p2p_swarm_endpoint(NULL, 0));
    p2p_identity_clear(NULL);
    p2p_swarm_destroy(NULL);
}
END_TEST

START_TEST(objectives_and_monitors_refuse_null)
{
    p2p_objective *f;
    p2p_monitor *monitor;
    double value;

    ck_null(p2p_objective_new(NULL, "quadratic", NULL, NULL, 1, 1));
    ck_null(p2p_objective_new(&f, NULL, NULL, NULL, 1, 1));
    ck_assert_ptr_null(f);
    ck_ok(p2p_objective_new(&f, "quadratic", NULL, NULL, 1, 1));
    ck_null(p2p_objective_value(f, NULL, &value));
    ck_null(p2p_objective_solve(f, NULL, NULL, NULL));
    ck_null(p2p_objective_set_solution(f, NULL));
    ck_null(p2p_monitor_new(&monitor, NULL));
    ck_null(p2p_monitor_report(monitor, &(p2p_report){ .size = sizeof(p2p_report) }, NULL));
    p2p_objective_destroy(&f);
    p2p_objective_destroy(NULL);
    p2p_monitor_destroy(NULL);
}
END_TEST

START_TEST(comparisons_and_plug_ins_refuse_null)
{
    const p2p_contestant one = { "one", "dgd", 0 };
    p2p_comparison *comparison;
    p2p_trial *trials;
    const char *table;
    size_t count;
    p2p_text spec;

    ck_null(p2p_comparison_new(NULL, &one, 1, NULL));
    ck_null(p2p_comparison_new(&comparison, NULL, 1, NULL));
    ck_assert_ptr_null(comparison);
    ck_null(p2p_comparison_next(comparison, &trials, &count));
    ck_null(p2p_comparison_table(comparison, P2P_COMPARISON_TEXT, "value", &table));
    ck_assert_ptr_null(p2p_comparison_standing(comparison, 0));
    p2p_comparison_destroy(NULL);
    ck_null(p2p_step_grid(spec.s, sizeof spec.s, NULL));
    ck_null(p2p_plugin_load(NULL, NULL));
    ck_null(p2p_compressor_register(NULL));
    ck_null(p2p_aggregator_register(NULL));
}
END_TEST

START_TEST(models_refuse_null)
{
    p2p_model *model;
    p2p_data *rows;
    p2p_prediction *prediction;

    ck_null(p2p_model_new(NULL, NULL, NULL));
    ck_null(p2p_model_read(&model, NULL));
    ck_null(p2p_model_write(model, "model.json"));
    ck_null(p2p_model_read_rows(model, "sample:heart", &rows));
    ck_null(p2p_model_predict(model, rows, &prediction));
    ck_assert(model == NULL && rows == NULL && prediction == NULL);
    p2p_model_destroy(NULL);
    p2p_prediction_destroy(NULL);
}
END_TEST

/*
 * The mistakes accumulate, and each new one is detected before the earlier ones. The model has 3 layers of 8 entries.
 */
START_TEST(invalid_own_loops_are_refused)
{
    p->own.layer_count = 2;
    ck_fails(open_own(p), P2P_EINVAL, "16 entries: expected 24");
    p->own.layers = NULL;
    ck_fails(open_own(p), P2P_EINVAL, "layer");
    p->own.g.data = p->x + 1;
    ck_fails(open_own(p), P2P_EINVAL, "overlap");
    p->own.g.type = P2P_F32;
    ck_fails(open_own(p), P2P_EINVAL, "g does not match");
    p->own.x.data = NULL;
    ck_fails(open_own(p), P2P_EINVAL, "x is not set");
    p->own.size = 0;
    ck_fails(open_own(p), P2P_EINVAL, "size 0");
    ck_fails(open_callback(p), P2P_EINVAL, "both");
    ck_fails(p2p_swarm_run(&p->config, "sim", NULL, NULL), P2P_ENOTSUP, "config.loop");
    p[1].x[3] = NAN;
    ck_fails(open_own(&p[1]), P2P_EINVAL, "entry 3");
}
END_TEST

START_TEST(a_missing_checkpoint_folder_is_refused)
{
    p->config.checkpoint = "no-such-folder";
    ck_fails(open_own(p), P2P_EIO, "no-such-folder");
}
END_TEST

START_TEST(applications_with_different_layers_refuse_each_other)
{
    const p2p_layer other[LAYERS] = { { "a", 2, 2, 0, 0 }, { "b", 3, 4, 4, 0 }, p->own.layers[2] };

    p->own.layers = other;
    p[1].config.background = p[2].config.background = 1;
    open_all(open_own);
    ck_ok(p2p_node_step(p[1].node, &p[1].event));
    ck_ok(p2p_node_step(p[2].node, &p[2].event));
    ck_fails(p2p_node_next(p->node, INFINITY, NULL), P2P_EREFUSED, "3 layers");
}
END_TEST

START_TEST(calls_must_suit_the_node)
{
    ck_ok(open_own(p));
    ck_fails(p2p_node_run(p->node), P2P_EINVAL, "p2p_node_next");
    ck_fails(p2p_node_next(p->node, NAN, NULL), P2P_EINVAL, "seconds");
    ck_fails(p2p_node_submit_layer(p->node, 0), P2P_EINVAL, "not expected");
    ck_fails(p2p_node_submit_layer(p->node, LAYERS), P2P_EINVAL, "0 to 2");
    ck_ok(open_callback(&p[1]));
    ck_fails(p2p_node_next(p[1].node, 1, NULL), P2P_EINVAL, "config.loop");
    p2p_node_stop(p[1].node);
    ck_ok(p2p_node_run(p[1].node));
    ck_fails(p2p_node_run(p[1].node), P2P_EINVAL, "already");
    ck_ok(p2p_node_step(p[1].node, &p->event));
    ck_assert(p->event.end == P2P_END_STOPPED && p2p_node_fd(p[1].node) == -1);
}
END_TEST

static void
enter_again(void *user, uint32_t round)
{
    (void)user, (void)round;
    ck_fails(p2p_node_run(p->node), P2P_EINVAL, "callback");
    ck_fails(p2p_node_step(p->node, &p->event), P2P_EINVAL, "callback");
    p2p_node_destroy(&p->node);
    ck_assert_int_eq(p2p_node_end(p->node), P2P_END_NONE);
}

START_TEST(a_callback_cannot_step_or_destroy_its_node)
{
    p->details.on_round = enter_again;
    open_all(open_callback);
    run_until(UINT32_MAX);
    ck_assert_int_eq(p->event.end, P2P_END_ROUNDS);
}
END_TEST

/* A longer struct stands for a caller built with newer headers, and is accepted if the unknown members are zero. */
START_TEST(a_config_may_be_longer)
{
    struct {
        p2p_node_config config;
        size_t newer;
    } longer = { p->config, 1 };

    longer.config.size = sizeof longer;
    longer.config.loop = &p->own;
    ck_fails(p2p_node_new(&p->node, &longer.config), P2P_ENOTSUP, "newer");
    longer.newer = 0;
    ck_ok(p2p_node_new(&p->node, &longer.config));
}
END_TEST

/* The members that the library does not know become 0, and the neighbours are as far apart as their `size` says. */
START_TEST(results_may_be_longer)
{
    p2p_health health = { .size = sizeof health };
    struct {
        p2p_statistics known;
        size_t newer;
    } statistics = { { .size = sizeof statistics }, 7 };
    struct {
        p2p_neighbour known;
        size_t newer;
    } near[3] = { { { .size = sizeof *near }, 7 } };

    ck_ok(open_callback(p));
    ck_ok(p2p_node_health(p->node, &health, &statistics.known, &near->known, 3));
    ck_assert(health.neighbours == 2 && isnan(statistics.known.optimality) && statistics.newer == 0);
    ck_assert(near[0].known.rank == 1 && near[0].newer == 0 && near[1].known.rank == 2 && near[2].known.size == 0);
}
END_TEST

/* Each struct lacks its last member of release 0.11.0. */
START_TEST(shorter_structs_are_refused)
{
    p2p_event event = { .size = offsetof(p2p_event, message) };
    p2p_health health = { .size = offsetof(p2p_health, model_age) };
    p2p_statistics statistics = { .size = offsetof(p2p_statistics, validation_accuracy) };
    p2p_neighbour neighbour = { .size = offsetof(p2p_neighbour, exchanges) };

    ck_ok(open_callback(p));
    ck_fails(p2p_node_step(p->node, &event), P2P_EINVAL, "p2p_event: size");
    ck_fails(p2p_node_health(p->node, &health, NULL, NULL, 0), P2P_EINVAL, "p2p_health: size");
    health.size = sizeof health;
    ck_fails(p2p_node_health(p->node, &health, &statistics, NULL, 0), P2P_EINVAL, "p2p_statistics: size");
    ck_fails(p2p_node_health(p->node, &health, NULL, &neighbour, 1), P2P_EINVAL, "p2p_neighbour: size");
    p[1].own.size = offsetof(p2p_loop_config, optimiser);
    ck_fails(open_own(&p[1]), P2P_EINVAL, "p2p_loop_config: size");
    p[1].config.size = offsetof(p2p_node_config, user);
    ck_fails(open_own(&p[1]), P2P_EINVAL, "p2p_node_config: size");
}
END_TEST

START_TEST(simulated_links_are_checked)
{
    p2p_sim_links links = { .size = sizeof links, .compute = NAN };

    ck_fails(p2p_swarm_simulate(&p->config, &links, problem_of, NULL), P2P_EINVAL, "finite");
    ck_ok(p2p_swarm_simulate(&p->config, NULL, problem_of, NULL));
}
END_TEST

static p2p_status
no_problem(void *status, size_t rank, p2p_problem **out)
{
    (void)rank;
    *out = NULL;
    return *(p2p_status *)status;
}

START_TEST(a_missing_problem_gets_a_message)
{
    p2p_status st = P2P_OK;

    p->config.user = &st;
    ck_fails(p2p_swarm_run(&p->config, _i ? "sim" : "inproc", no_problem, NULL), P2P_EINVAL, "without a problem");
    st = P2P_EUSER;
    ck_fails(p2p_swarm_run(&p->config, _i ? "sim" : "inproc", no_problem, NULL), P2P_EUSER, "p2p_fail");
}
END_TEST

static char *
no_reply(void *user)
{
    (void)user;
    return NULL;
}

/* p2p_swarm_run uses one config for all nodes, so it rejects the struct members that apply to a single node. */
START_TEST(a_whole_swarm_refuses_the_members_of_one_node)
{
    const p2p_identity identity = { 0 };
    p2p_problem *problem;

    ck_ok(problem_of(NULL, 0, &problem));
    struct {
        const char *message;
        p2p_node_config config;
    } cases[] = {
        { "config.data->audit_log ",
          { .data = &(p2p_data_config){ .size = sizeof(p2p_data_config), .audit_log = "sent.jsonl" } } },
        { "config.rank ", { .rank = 1 } },
        { "config.identity ", { .identity = &identity } },
        { "config.problem ", { .problem = problem } },
        { "config.validation ", { .validation = problem } },
        { "config.listen ", { .listen = "tcp://127.0.0.1:5600" } },
        { "config.listen_fd ", { .listen_fd = 99 } },
        { "config.background ", { .background = 1 } },
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        p2p_node_config *config = &cases[i].config;

        config->size = sizeof *config;
        config->swarm = swarm;
        ck_fails(p2p_swarm_run(config, _i ? "sim" : "inproc", problem_of, NULL), P2P_ENOTSUP, cases[i].message);
    }
    p->details.on_ask = no_reply;
    ck_fails(p2p_swarm_run_detailed(&p->config, &p->details, "sim", problem_of, NULL), P2P_ENOTSUP, "on_ask ");
    p2p_problem_destroy(&problem);
}
END_TEST

START_TEST(a_simulator_refuses_a_record)
{
    p2p_simulator *simulator;

    ck_ok(p2p_simulator_new(&simulator, NODES, 0, 0));
    p->config.data = &(p2p_data_config){ .size = sizeof(p2p_data_config), .audit_log = "sent.jsonl" };
    ck_fails(p2p_simulator_node(simulator, &p->node, &p->config), P2P_ENOTSUP, "config.data->audit_log ");
    p2p_simulator_destroy(&simulator);
}
END_TEST

/* The size in bytes of SIZE_MAX / 4 + 5 doubles would wrap around to 32. */
START_TEST(a_size_that_overflows_is_refused)
{
    const p2p_layer huge = {
        .name = "x", .rows = _i ? SIZE_MAX : SIZE_MAX / 4 + 5, .cols = 1, .offset = 0, .flags = 0
    };

    p->table.layers = &huge;
    p->table.layer_count = 1;
    ck_fails(open_callback(p), P2P_EINVAL, "entries: expected at most");
}
END_TEST

Suite *
misuse_suite(void)
{
    Suite *suite = suite_create("misuse");
    TCase *tc = tcase_create("misuse"), *models = tcase_create("models");

    tcase_add_checked_fixture(tc, describe_short_run, close_apps);
    tcase_add_test(tc, nodes_refuse_null);
    tcase_add_test(tc, swarms_and_keys_refuse_null);
    tcase_add_test(tc, objectives_and_monitors_refuse_null);
    tcase_add_test(tc, comparisons_and_plug_ins_refuse_null);
    tcase_add_test(tc, invalid_own_loops_are_refused);
    tcase_add_test(tc, a_missing_checkpoint_folder_is_refused);
    tcase_add_test(tc, applications_with_different_layers_refuse_each_other);
    tcase_add_test(tc, calls_must_suit_the_node);
    tcase_add_test(tc, a_callback_cannot_step_or_destroy_its_node);
    tcase_add_test(tc, a_config_may_be_longer);
    tcase_add_test(tc, results_may_be_longer);
    tcase_add_test(tc, shorter_structs_are_refused);
    tcase_add_test(tc, simulated_links_are_checked);
    tcase_add_loop_test(tc, a_missing_problem_gets_a_message, 0, 2);
    tcase_add_loop_test(tc, a_whole_swarm_refuses_the_members_of_one_node, 0, 2);
    tcase_add_test(tc, a_simulator_refuses_a_record);
    tcase_add_loop_test(tc, a_size_that_overflows_is_refused, 0, 2);
    suite_add_tcase(suite, tc);
    tcase_set_tags(models, "all-parts");
    tcase_add_test(models, models_refuse_null);
    suite_add_tcase(suite, models);
    return suite;
}
