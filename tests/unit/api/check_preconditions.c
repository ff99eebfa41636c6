/* Preconditions for user-defined problems: identical sets, Hessian products, encryption and responsive neighbours. */
#include "runner.h"

#include <math.h>
#include <netinet/in.h>
#include <p2popt.h>
#include <p2popt/internal/swarm_details.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

enum { NODES = 3, DIM = 2 };

static p2p_problem_definition tables[NODES];
static p2p_layer layers[NODES];
static double parameters[NODES], result[DIM];
static size_t products[NODES];
static p2p_dtype type;

/* f_i(x) = 10 (i + 1) sum_j exp(x_j) - 3 (i + 1) x_0 - 6 (i + 1) x_1 + (x_0 - x_1 + log 2)^2 / 2 has exp(x*) = (0.3, 0.6). */
static p2p_status
gradient(void *rank, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const double size = (double)(size_t)rank + 1, coupling = p2p_vec_get(x, 0) - p2p_vec_get(x, 1) + log(2);

    (void)idx, (void)count;
    p2p_vec_set(g, 0, size * (10 * exp(p2p_vec_get(x, 0)) - 3) + coupling);
    p2p_vec_set(g, 1, size * (10 * exp(p2p_vec_get(x, 1)) - 6) - coupling);
    return P2P_OK;
}

static p2p_status
product(void *rank, p2p_view x, p2p_view v, p2p_vec h)
{
    const double size = (double)(size_t)rank + 1;

    products[(size_t)rank]++;
    for (size_t j = 0; j < DIM; j++)
        p2p_vec_set(h, j, (size * 10 * exp(p2p_vec_get(x, j)) + 1) * p2p_vec_get(v, j) - p2p_vec_get(v, 1 - j));
    return P2P_OK;
}

static p2p_status
shrink(void *rank, double step, p2p_vec x)
{
    for (size_t j = 0; j < DIM; j++) {
        const double value = p2p_vec_get(p2p_view_of(x), j);

        p2p_vec_set(x, j, copysign(fmax(fabs(value) - step * parameters[(size_t)rank], 0), value));
    }
    return P2P_OK;
}

static p2p_status
clip(void *rank, double step, p2p_vec x)
{
    (void)step;
    p2p_vec_set(x, 1, fmax(p2p_vec_get(p2p_view_of(x), 1), -parameters[(size_t)rank]));
    return P2P_OK;
}

static void
set_up(void)
{
    type = P2P_F64;
    for (size_t i = 0; i < NODES; i++) {
        layers[i] = (p2p_layer){ .name = "x", .rows = DIM, .cols = 1, .offset = 0, .flags = 0 };
        tables[i] = (p2p_problem_definition){
            .size = sizeof *tables, .layers = &layers[i], .layer_count = 1, .gradient = gradient, .smoothness = 32
        };
    }
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **out)
{
    (void)user;
    return p2p_problem_new_custom(out, &tables[rank], (void *)rank, type);
}

static void
keep_result(void *user, const p2p_report *r)
{
    (void)user;
    for (size_t j = 0; j < DIM; j++)
        result[j] = exp(p2p_vec_get(r->x, j));
}

static p2p_status
run(const char *method)
{
    p2p_node_config config = { .size = sizeof config, .on_report = keep_result };
    p2p_status st;

    ck_ok(p2p_swarm_new(&config.swarm));
    ck_ok(p2p_swarm_set(config.swarm, "method", method));
    ck_ok(p2p_swarm_set(config.swarm, "compressor", "identity"));
    ck_ok(p2p_swarm_set(config.swarm, "dtype", p2p_dtype_name(type)));
    ck_ok(p2p_swarm_set(config.swarm, "topology", "complete"));
    ck_ok(p2p_swarm_set(config.swarm, "search", "no"));
    ck_ok(p2p_swarm_set(config.swarm, "rounds", "100"));
    ck_ok(p2p_swarm_set(config.swarm, "tolerance", "0"));
    for (size_t i = 0; i < NODES; i++)
        ck_ok(p2p_swarm_add(config.swarm, NULL, NULL));
    st = p2p_swarm_run(&config, "sim", problem_of, NULL);
    p2p_swarm_destroy(&config.swarm);
    return st;
}

/* ---- equal problems */

START_TEST(nodes_compare_their_sets)
{
    static const char *const pairs[][2] = { { "(box:lo=0,hi=10)", "(box:lo=0,hi=2)" },
                                            { "l1:lambda=0.1", "l1:lambda=0.2" },
                                            { "orthant", NULL } };

    tables[0].set = tables[1].set = pairs[_i][0];
    tables[2].set = pairs[_i][1];
    ck_fails(run("cold"), P2P_EREFUSED, "set or regulariser differs");
}
END_TEST

/* The lower bound of a box defaults to 0. */
START_TEST(the_spelling_of_a_set_does_not_count)
{
    tables[0].set = tables[1].set = "(box:lo=0,hi=10)";
    tables[2].set = "box:hi=1e1";
    ck_ok(run("cold"));
}
END_TEST

/*
 * Callbacks can be compared only by their results. Node 2 gets another l1 weight or bound, at three different scales.
 */
START_TEST(nodes_compare_the_results_of_prox)
{
    static const double pairs[][2] = { { 1e-5, 2e-5 }, { 1, 1.05 }, { 5000, 6000 } };

    type = _i % 2 ? P2P_F32 : P2P_F64;
    for (size_t i = 0; i < NODES; i++) {
        tables[i].prox = _i / 2 == 0 ? shrink : clip;
        parameters[i] = pairs[_i / 2][0];
    }
    ck_ok(run("cold"));
    parameters[2] = pairs[_i / 2][1];
    ck_fails(run("cold"), P2P_EREFUSED, "function prox differs");
}
END_TEST

START_TEST(nodes_compare_their_flags)
{
    tables[2].kind = P2P_VARIATIONAL_INEQUALITY;
    ck_fails(run("cold-vi"), P2P_EREFUSED, "callback, a variational inequality");
    tables[2].kind = P2P_MINIMISATION;
    layers[2].flags = P2P_LAYER_DECAY;
    ck_fails(run("cold"), P2P_EREFUSED, "model differs");
}
END_TEST

/* ---- Hessians */

static const char *const newton_methods[] = { "newton-tracking", "newton-3pc",  "newton-3pc-bc", "newton-3pc-pp",
                                              "newton-bag",      "newton-clag", "newton-cbag",   "fednl" };

START_TEST(newton_methods_use_custom_hessian_products)
{
    type = _i % 2 ? P2P_F32 : P2P_F64;
    ck_fails(run(newton_methods[_i / 2]), P2P_ENOTSUP, "implements hvp");
    for (size_t i = 0; i < NODES; i++)
        tables[i] = (p2p_problem_definition){
            .size = sizeof *tables, .layers = &layers[i], .layer_count = 1, .gradient = gradient, .hvp = product
        };
    ck_ok(run(newton_methods[_i / 2]));
    ck_assert_double_eq_tol(result[0], 0.3, type == P2P_F32 ? 1e-5 : 1e-10);
    ck_assert_double_eq_tol(result[1], 0.6, type == P2P_F32 ? 1e-5 : 1e-10);
}
END_TEST

static size_t
products_of(const char *method, const char *options)
{
    char spec[64];

    snprintf(spec, sizeof spec, "%s:option=1,mu=3,%s", method, options);
    for (size_t i = 0; i < NODES; i++)
        tables[i].hvp = product;
    products[0] = 0;
    ck_ok(run(spec));
    return products[0];
}

/* These methods send a Hessian update with probability p, so p = 0.25 must save more than half of the products. */
START_TEST(a_silent_round_computes_no_hessian)
{
    const char *method = _i == 0 ? "newton-bag" : "newton-cbag";
    const size_t always = products_of(method, "p=1");

    ck_assert_uint_lt(products_of(method, "p=0.25"), always / 2);
    ck_assert_double_eq_tol(result[0], 0.3, 1e-10);
}
END_TEST

/* ---- the network */

START_TEST(a_key_pair_needs_encryption)
{
    p2p_identity identity;
    p2p_node_config config = { .size = sizeof config, .identity = &identity };
    p2p_node *node;

    write_text("swarm.yaml",
               "security: insecure\nproblem: quadratic\ntopology: path\nnodes: [{endpoint: 'ipc://a'}]\n");
    ck_ok(p2p_identity_new(&identity));
    ck_ok(p2p_swarm_read(&config.swarm, "swarm.yaml"));
    ck_fails(p2p_node_new(&node, &config), P2P_EINVAL, "swarm.yaml:1: security insecure has no encryption");
    p2p_swarm_destroy(&config.swarm);
}
END_TEST

/* Accepts each connection and closes it at once, like a tunnel whose far end has not started. */
static void *
close_connections(void *listener)
{
    int fd;

    while ((fd = accept(*(int *)listener, NULL, NULL)) >= 0)
        close(fd);
    return NULL;
}

static p2p_node *waiting;
static char notice[512];

static void
stop_at_explanation(void *user, p2p_log_level level, size_t rank, const char *line)
{
    (void)user, (void)level, (void)rank;
    if (strstr(line, "its endpoint") == NULL)
        return;
    snprintf(notice, sizeof notice, "%s", line);
    p2p_node_stop(waiting);
}

/* The notice must describe what the endpoint does, without suggesting that a key is wrong. */
START_TEST(a_closed_connection_accuses_nobody)
{
    struct sockaddr_in at = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    socklen_t size = sizeof at;
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    p2p_identity own, other;
    p2p_node_config config = { .size = sizeof config, .identity = &own, .on_log = stop_at_explanation };
    char endpoint[64];
    pthread_t tunnel;

    ck_assert(bind(listener, (struct sockaddr *)&at, size) == 0 && listen(listener, 8) == 0 &&
              getsockname(listener, (struct sockaddr *)&at, &size) == 0);
    ck_assert_int_eq(pthread_create(&tunnel, NULL, close_connections, &listener), 0);
    snprintf(endpoint, sizeof endpoint, "tcp://127.0.0.1:%d", ntohs(at.sin_port));
    ck_ok(p2p_identity_new(&own));
    ck_ok(p2p_identity_new(&other));
    ck_ok(p2p_swarm_new(&config.swarm));
    ck_ok(p2p_swarm_set(config.swarm, "problem", "quadratic"));
    ck_ok(p2p_swarm_add_key_pair(config.swarm, "ipc://own", &own));
    ck_ok(p2p_swarm_add_key_pair(config.swarm, endpoint, &other));
    ck_ok(p2p_node_new(&waiting, &config));
    ck_ok(p2p_node_run(waiting));
    ck_assert_msg(strstr(notice, "accepts connections") != NULL && strstr(notice, "key") == NULL, "%s", notice);
    p2p_node_destroy(&waiting);
    p2p_swarm_destroy(&config.swarm);
    shutdown(listener, SHUT_RDWR);
    pthread_join(tunnel, NULL);
    close(listener);
}
END_TEST

Suite *
preconditions_suite(void)
{
    Suite *suite = suite_create("preconditions");
    TCase *tc = tcase_create("preconditions"), *file = tcase_create("swarm file");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, enter_folder, leave_folder);
    tcase_add_checked_fixture(tc, set_up, NULL);
    tcase_add_loop_test(tc, nodes_compare_their_sets, 0, 3);
    tcase_add_test(tc, the_spelling_of_a_set_does_not_count);
    tcase_add_loop_test(tc, nodes_compare_the_results_of_prox, 0, 6);
    tcase_add_test(tc, nodes_compare_their_flags);
    tcase_add_loop_test(tc, a_silent_round_computes_no_hessian, 0, 2);
    tcase_add_loop_test(tc, newton_methods_use_custom_hessian_products, 0,
                        2 * sizeof newton_methods / sizeof *newton_methods);
    tcase_add_test(tc, a_closed_connection_accuses_nobody);
    suite_add_tcase(suite, tc);
    tcase_set_tags(file, "all-parts");
    tcase_add_checked_fixture(file, enter_folder, leave_folder);
    tcase_add_test(file, a_key_pair_needs_encryption);
    suite_add_tcase(suite, file);
    return suite;
}
