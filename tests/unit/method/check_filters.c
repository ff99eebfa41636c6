/*
 * Filters, which observe or replace the vectors that a node sends, and methods that call the engine wrongly.
 *
 * Node i has f_i = x'Dx / 2 - l_i'x, with l_i in t.linear[i], and starts at 0. The state "e" of choco and cold holds
 * the references: a node's own as row 0, and then its copies of its neighbours' vectors.
 */
#include "core/base/text.h"
#include "core/method/method_family.h"
#include "trial.h"

#include <math.h>

Suite *filters_suite(void);

enum { NODES = 4, DIM = 6 };
enum { FORGED = 100 }; /* an entry far above those of the true vectors */

static trial t;

static void
close_trial(void)
{
    trial_close(&t);
}

static p2p_status
start(const char *graph, p2pi_engine_config config)
{
    trial_open(&t, (trial_setup){ .topology = graph, .nodes = NODES, .problem = "quadratic:dim=6", .seed = 1 });
    config.topology = t.topology;
    config.metrics = &t.metrics;
    config.smoothness = t.smoothness;
    config.convexity = t.convexity;
    return lockstep_new(&t.swarm, &config, t.problems, NULL);
}

/* ---- filters */

/* Node 1 sends the constant FORGED, or FORGED plus the number of its receiver. */
static int
replace(void *user, const p2p_passing *what, p2p_vec out)
{
    (void)user;
    p2p_vec_fill(out, what->receiver < NODES ? FORGED + what->receiver : FORGED);
    return what->node == 1;
}

/*
 * Node 1 sends different vectors to nodes 0 and 2, and one edge is resynchronised on the way. Top-2 transfers all six
 * entries in three rounds, so each copy then equals what that neighbour was sent. Node 1's own reference follows its
 * true iterate. The neighbours pull that upwards, and the empirical limit 90 separates it from a forged value.
 */
START_TEST(each_neighbour_has_its_own_reference_of_a_filtered_node)
{
    const p2p_filter filter = { .size = sizeof filter, .flags = P2P_FILTER_EACH, .change = replace };

    ck_ok(start("ring", (p2pi_engine_config){ .method = "choco", .compressor = "topk:k=2", .filter = &filter }));
    ck_ok(lockstep_rounds(&t.swarm, 0, 2));
    lockstep_drop(&t.swarm, 0, 1);
    ck_ok(lockstep_restore(&t.swarm, 0, 1));
    ck_ok(lockstep_rounds(&t.swarm, 2, 6));
    for (size_t k = 0; k < DIM; k++) {
        ck_assert_double_eq_tol(trial_state(&t, 0, "e", 1)[k], FORGED, 1e-4);
        ck_assert_double_eq_tol(trial_state(&t, 2, "e", 1)[k], FORGED + 2, 1e-4);
        ck_assert_double_lt(trial_state(&t, 1, "e", 0)[k], 90);
    }
}
END_TEST

/*
 * One step from 0 gives x = -0.01 times the mean gradient. The true gradients are -l_i, and node 1's is replaced by
 * FORGED. If node 1 computes the mean itself, it uses its true gradient unless P2P_FILTER_SELF is set.
 */
START_TEST(a_filtered_gradient_enters_the_mean)
{
    static const struct {
        const char *graph, *method;
        unsigned flags;
        int shared; /* node 1 gets the same model as the others */
    } rows[] = { { "star", "gd:step=0.01", 0, 1 },
                 { "complete", "gd:step=0.01", 0, 0 },
                 { "complete", "gd:step=0.01", P2P_FILTER_SELF, 1 },
                 { "ring", "sgd:step=0.01", P2P_FILTER_SELF, 1 } };
    const p2p_filter filter = { .size = sizeof filter, .flags = rows[_i].flags, .change = replace };

    ck_ok(start(rows[_i].graph, (p2pi_engine_config){ .method = rows[_i].method, .filter = &filter }));
    ck_ok(lockstep_round(&t.swarm, 0));
    for (size_t i = 0; i < NODES; i++) {
        const double of_node_1 = i != 1 || rows[_i].shared ? -FORGED : t.linear[1][0];

        ck_assert_double_eq_tol(trial_state(&t, i, "x", 0)[0],
                                0.01 * (t.linear[0][0] + of_node_1 + t.linear[2][0] + t.linear[3][0]) / NODES, 1e-12);
    }
}
END_TEST

static int
replace_once(void *user, const p2p_passing *what, p2p_vec out)
{
    return replace(user, what, out) && what->round == 0;
}

/* Only round 0 is forged. Messages are differences, so round 1 must undo it for both references to agree. */
START_TEST(a_neighbour_gets_the_true_vector_after_a_changed_one)
{
    const p2p_filter filter = { .size = sizeof filter, .change = replace_once };

    ck_ok(start("ring", (p2pi_engine_config){ .method = "choco", .compressor = "identity", .filter = &filter }));
    ck_ok(lockstep_rounds(&t.swarm, 0, 2));
    ck_assert_double_eq_tol(trial_state(&t, 0, "e", 1)[0], trial_state(&t, 1, "e", 0)[0], 1e-9);
}
END_TEST

static int
copy(void *user, const p2p_passing *what, p2p_vec out)
{
    (void)user, (void)what, (void)out;
    return 1;
}

/* Returns the norm of the iterate of node 2 after some rounds. NaN: the configuration is refused. */
static double
result_of(const char *graph, p2pi_engine_config config)
{
    double norm = NAN;

    if (start(graph, config) == P2P_OK) {
        ck_assert_msg(lockstep_rounds(&t.swarm, 0, 5) == P2P_OK, "%s: %s", config.method, p2p_last_error());
        norm = p2p_vec_norm2(p2pi_engine_iterate(t.swarm.engines[2]));
    }
    trial_close(&t);
    return norm;
}

/*
 * Runs every method with and without a filter that claims a change but makes none. Methods that refuse the
 * configuration are skipped, and the minimum of 50 keeps the test from passing by skipping most of them.
 */
START_TEST(a_filter_that_copies_changes_no_result)
{
    const p2p_filter filter = { .size = sizeof filter, .flags = _i / 2 ? P2P_FILTER_SELF : 0, .change = copy };
    const char *graph = _i % 2 ? "star" : "complete";
    p2pi_engine_config config = { .compressor = "randk:k=3" };
    char changed[1024] = "";
    size_t compared = 0;

    for (size_t i = 0; (config.table = p2pi_method_table(i)) != NULL; i++) {
        double filtered;

        config.method = config.table->entry.name;
        config.filter = &filter;
        if (isnan(filtered = result_of(graph, config)))
            continue;
        config.filter = NULL;
        if (fabs(filtered - result_of(graph, config)) > 1e-9)
            p2pi_text_append(changed, sizeof changed, " %s", config.method);
        compared++;
    }
    ck_assert_str_eq(changed, "");
    ck_assert_uint_ge(compared, 50);
}
END_TEST

static void
count(void *user, const p2p_passing *what)
{
    ((size_t *)user)[what->node]++;
}

/* In each round of dgd on a ring, a node sends one vector and receives two. */
START_TEST(a_recorder_sees_each_vector_at_its_sender_and_at_its_receivers)
{
    enum { ROUNDS = 5, NEIGHBOURS = 2 };
    size_t seen[NODES] = { 0 };
    const p2p_filter filter = {
        .size = sizeof filter, .flags = _i ? P2P_FILTER_HEARS : 0, .user = seen, .observe = count
    };

    ck_ok(start("ring", (p2pi_engine_config){ .method = "dgd", .filter = &filter }));
    ck_ok(lockstep_rounds(&t.swarm, 0, ROUNDS));
    for (size_t i = 0; i < NODES; i++)
        ck_assert_uint_eq(seen[i], _i ? ROUNDS * (1 + NEIGHBOURS) : ROUNDS);
}
END_TEST

/*
 * On a time-varying graph, cold encodes a separate message for each active edge. The filter must still see one vector
 * in each of the ten rounds.
 */
START_TEST(an_exchange_passes_the_filter_once)
{
    size_t seen[NODES] = { 0 };
    const p2p_filter filter = { .size = sizeof filter, .user = seen, .observe = count, .change = replace };

    ck_ok(
        start("erdos-renyi:p=0.7,redraw=yes", (p2pi_engine_config){ .method = "cold:step=0.01", .filter = &filter }));
    ck_ok(lockstep_rounds(&t.swarm, 0, 10));
    ck_assert_uint_eq(seen[1], 10);
    ck_assert_double_eq_tol(trial_state(&t, 0, "e", 1)[0], FORGED, 1e-9); /* node 0's copy of the vector of node 1 */
    /* Node 1 follows its neighbours, and would move away from them if it took FORGED for its own vector. */
    ck_assert_double_gt(p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[1]), 0), 10);
}
END_TEST

/* On a ring, sgd uses an all-reduce, in which a node cannot keep its true vector. That needs P2P_FILTER_SELF. */
START_TEST(vectors_that_would_bypass_the_filter_are_refused)
{
    const p2p_filter filter = { .size = sizeof filter, .name = "noise", .flags = 0, .change = replace };

    ck_fails(start("ring", (p2pi_engine_config){ .method = "sgd", .filter = &filter }), P2P_ENOTSUP, "noise: method");
}
END_TEST

/* ---- mistakes of a method */

enum { TWICE, SHORT, NOTHING, EARLY, OTHER, SAMPLE, LATE_OPEN, BOTH_WAYS, MIXED, LATE_SEND, NO_NAME, FLAG, MISTAKES };
static const char *const complaints[MISTAKES] = { "has sent in this stage already",
                                                  "5 entries of f64: expected 6",
                                                  "needs the flag P2P_COLLECTIVE_OPTIONAL",
                                                  "only `receive`",
                                                  "p2p_collective_use_compressor",
                                                  "p2p_method_sample_participants",
                                                  "only start may open",
                                                  "different directions",
                                                  "cannot share a stage",
                                                  "only `send`",
                                                  "has no name",
                                                  "P2P_COLLECTIVE_SUMMED needs" };
static int mistake;

typedef struct {
    p2p_method_options common;
    p2p_collective *up, *second;
} clumsy;

static p2p_status
clumsy_start(void *instance, p2p_method_context *m)
{
    clumsy *self = instance;

    ck_ok(p2p_collective_open(
        m, &self->second,
        &(p2p_collective_config){ .route = mistake == MIXED ? P2P_ROUTE_ALL_REDUCE : P2P_ROUTE_BROADCAST }));
    return p2p_collective_open(
        m, &self->up,
        &(p2p_collective_config){ .route = P2P_ROUTE_GATHER,
                                  .memory = mistake == NO_NAME ? P2P_MEMORY_ERROR_FEEDBACK : P2P_MEMORY_NONE,
                                  .flags = mistake == FLAG ? P2P_COLLECTIVE_SUMMED : 0 });
}

static p2p_status
clumsy_send(void *instance, p2p_method_context *m)
{
    clumsy *self = instance;
    const p2p_view x = { mistake == NOTHING ? NULL : m->x.data, mistake == SHORT ? DIM - 1 : DIM, P2P_F64 };
    p2p_status st;

    p2p_collective_use_compressor(m, self->up, mistake == OTHER);
    p2p_method_sample_participants(m, NODES + (mistake == SAMPLE), 0);
    if ((st = p2p_collective_send(m, self->up, x)) != P2P_OK)
        return st;
    if (mistake == TWICE || mistake == BOTH_WAYS || mistake == MIXED)
        return p2p_collective_send(m, mistake == TWICE ? self->up : self->second, x);
    return mistake == EARLY ? p2p_collective_receive(m, self->up, m->x) : P2P_OK;
}

static p2p_status
clumsy_receive(void *instance, p2p_method_context *m)
{
    clumsy *self = instance;

    if (mistake == LATE_OPEN)
        return p2p_collective_open(m, &self->second, &(p2p_collective_config){ 0 });
    return mistake == LATE_SEND ? p2p_collective_send(m, self->second, p2p_view_of(m->x)) : P2P_OK;
}

/* The method above makes mistake number _i, and must get the matching message at its start or in round 0. */
START_TEST(a_mistake_of_a_method_is_an_error)
{
    static const p2p_stage stage = { .send = clumsy_send, .receive = clumsy_receive };
    static const p2p_method table = { .size = sizeof table,
                                      .entry = { .name = "clumsy",
                                                 .help = "",
                                                 .source = "",
                                                 .options = NULL,
                                                 .param_size = sizeof(p2p_method_options) },
                                      .instance_size = sizeof(clumsy),
                                      .start = clumsy_start,
                                      .stages = &stage,
                                      .stage_count = 1 };
    p2p_status st;

    mistake = _i;
    if ((st = start("star", (p2pi_engine_config){ .table = &table, .method = "clumsy" })) == P2P_OK)
        st = lockstep_round(&t.swarm, 0);
    ck_fails(st, P2P_EINVAL, complaints[_i]);
}
END_TEST

/* ---- a node that restarts has missed round 0, in which the bases were sent */

/* diana+ compresses in a basis that each node sends once. Round 1 can only be decoded if the restored edge has it. */
START_TEST(a_basis_is_part_of_the_shared_state)
{
    trial_open_logistic(&t, "complete", NODES, "logistic:lambda=0.1", "sample:heart");
    ck_ok(trial_start(&t, "diana+", "randk:k=4"));
    lockstep_drop(&t.swarm, 0, 1);
    ck_ok(lockstep_round(&t.swarm, 0));
    ck_ok(lockstep_restore(&t.swarm, 0, 1));
    ck_ok(lockstep_round(&t.swarm, 1));
}
END_TEST

Suite *
filters_suite(void)
{
    Suite *suite = suite_create("filters");
    TCase *tc = tcase_create("filters");

    tcase_add_checked_fixture(tc, NULL, close_trial);
    tcase_add_test(tc, each_neighbour_has_its_own_reference_of_a_filtered_node);
    tcase_add_loop_test(tc, a_filtered_gradient_enters_the_mean, 0, 4);
    tcase_add_loop_test(tc, a_recorder_sees_each_vector_at_its_sender_and_at_its_receivers, 0, 2);
    tcase_add_test(tc, vectors_that_would_bypass_the_filter_are_refused);
    tcase_add_loop_test(tc, a_mistake_of_a_method_is_an_error, 0, MISTAKES);
    tcase_add_test(tc, a_neighbour_gets_the_true_vector_after_a_changed_one);
    tcase_add_test(tc, an_exchange_passes_the_filter_once);
    tcase_add_loop_test(tc, a_filter_that_copies_changes_no_result, 0, 4);
    tcase_add_test(tc, a_basis_is_part_of_the_shared_state);
    suite_add_tcase(suite, tc);
    return suite;
}
