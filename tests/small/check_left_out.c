/* Each feature that the small build leaves out fails with one line, which names the option of configure. */
#include "runner.h"

#include <p2popt/internal/all.h>

#define ck_left_out(call, option)                                                                                    \
    do {                                                                                                             \
        ck_fails(call, P2P_ENOTSUP, "configure it with " option);                                                    \
        ck_assert_ptr_null(strchr(p2p_last_error(), '\n'));                                                          \
    } while (0)

static const char table[] = "label,a,b\n1,1,2\n0,2,1\n1,0,3\n0,3,1\n1,1,4\n0,4,2\n1,2,5\n0,5,1\n";

/* settings: keys and values in turn, and then NULL. */
static p2p_status
run(const char *const *settings)
{
    p2p_node_config config = { .size = sizeof config };
    p2p_status st;

    write_text("table.csv", table);
    ck_ok(p2p_swarm_new(&config.swarm));
    ck_ok(p2p_swarm_set(config.swarm, "problem", "quadratic:dim=36"));
    ck_ok(p2p_swarm_set(config.swarm, "rounds", "2"));
    ck_ok(p2p_swarm_set(config.swarm, "tolerance", "0"));
    for (; *settings != NULL; settings += 2)
        ck_ok(p2p_swarm_set(config.swarm, settings[0], settings[1]));
    for (int i = 0; i < 2; i++)
        ck_ok(p2p_swarm_add(config.swarm, NULL, NULL));
    st = p2p_swarm_run(&config, "sim", NULL, NULL);
    p2p_swarm_destroy(&config.swarm);
    return st;
}
#define RUN(...) run((const char *[]){ __VA_ARGS__, NULL })

static const char *const decompositions[] = { "lowrank", "greedylore", "powersgd+", "sym-rank" };

START_TEST(a_compressor_with_a_decomposition_needs_lapack)
{
    p2p_compressor *compressor;

    ck_left_out(p2p_compressor_new(&compressor, decompositions[_i], &(p2p_vector_shape){ 900, P2P_F64, 2 }),
                "--with-blas");
    ck_assert_ptr_null(compressor);
}
END_TEST

START_TEST(a_node_fails_before_its_first_round)
{
    ck_left_out(RUN("compressor", "sym-rank"), "--with-blas");
    ck_left_out(RUN("problem", "rvfl", "data", "table.csv"), "--with-blas");
}
END_TEST

/* The files packed.csv.gz and arrays.npz begin with the magic numbers of gzip and ZIP. */
START_TEST(only_plain_data_files_are_read)
{
    p2p_data *data;

    write_text("table.csv", table);
    write_text("packed.csv.gz", "\x1F\x8B\x08 and so on");
    write_text("arrays.npz", "PK");
    ck_ok(p2p_data_read(&data, "table.csv", NULL));
    ck_assert_uint_eq(p2p_data_rows(data), 8);
    p2p_data_destroy(&data);
    ck_fails(p2p_data_read(&data, "missing.csv", NULL), P2P_EIO, "missing.csv");
    ck_left_out(p2p_data_read(&data, "packed.csv.gz", NULL), "--enable-formats");
    ck_left_out(p2p_data_read(&data, "arrays.npz", NULL), "--enable-formats");
    ck_left_out(p2p_data_read(&data, "sample:heart", NULL), "--enable-formats");
}
END_TEST

START_TEST(only_graphs_in_xml_are_refused)
{
    p2p_topology *graph;

    write_text("path.dot", "graph { a -- b -- c }");
    write_text("path.graphml", "<graphml></graphml>");
    ck_ok(p2p_topology_new(&graph, "file:path.dot", NULL, 3, 0));
    p2p_topology_destroy(&graph);
    ck_left_out(p2p_topology_new(&graph, "file:path.graphml", NULL, 3, 0), "--enable-formats");
}
END_TEST

START_TEST(models_need_json)
{
    p2p_model *model;

    ck_left_out(p2p_model_new(&model, NULL, NULL), "--enable-formats");
    ck_left_out(p2p_model_read(&model, "model.json"), "--enable-formats");
    ck_assert_ptr_null(model);
    p2p_model_destroy(&model);
}
END_TEST

START_TEST(a_site_does_not_start_without_its_sent_log)
{
    p2p_node_config config = { .size = sizeof config,
                               .data =
                                   &(p2p_data_config){ .size = sizeof(p2p_data_config), .audit_log = "sent.jsonl" } };
    p2p_node *node;

    write_text("table.csv", table);
    ck_ok(p2p_swarm_new(&config.swarm));
    ck_ok(p2p_swarm_set(config.swarm, "problem", "logistic:lambda=1"));
    ck_ok(p2p_swarm_set(config.swarm, "data", "table.csv"));
    ck_ok(p2p_swarm_set(config.swarm, "shard", "own"));
    ck_ok(p2p_swarm_set(config.swarm, "security", "none"));
    ck_ok(p2p_swarm_add(config.swarm, "ipc://node", NULL));
    ck_left_out(p2p_node_new(&node, &config), "--enable-formats");
    p2p_swarm_destroy(&config.swarm);
}
END_TEST

START_TEST(a_configuration_is_not_parsed)
{
    p2p_swarm *swarm;

    write_text("swarm.yaml", "method: cold\n");
    ck_left_out(p2p_swarm_read(&swarm, "swarm.yaml"), "--with-yaml");
    ck_left_out(p2p_swarm_from_text(&swarm, "text", "method: cold\n"), "--with-yaml");
    ck_left_out(p2p_swarm_join(&swarm, "ticket", &(p2p_invitation_config){ .size = sizeof(p2p_invitation_config) }),
                "--with-yaml");
    ck_assert_ptr_null(swarm);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("left_out");
    TCase *all = tcase_create("all");

    tcase_add_checked_fixture(all, enter_folder, leave_folder);
    tcase_add_loop_test(all, a_compressor_with_a_decomposition_needs_lapack, 0,
                        sizeof decompositions / sizeof *decompositions);
    tcase_add_test(all, a_node_fails_before_its_first_round);
    tcase_add_test(all, only_plain_data_files_are_read);
    tcase_add_test(all, only_graphs_in_xml_are_refused);
    tcase_add_test(all, models_need_json);
    tcase_add_test(all, a_site_does_not_start_without_its_sent_log);
    tcase_add_test(all, a_configuration_is_not_parsed);
    suite_add_tcase(suite, all);
    return run_suites(1, &suite);
}
