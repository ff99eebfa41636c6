/*
 * The engine's contract with its driver: messages, refusals, state, memory, and user-defined methods.
 *
 * Many tests drive one hop by hand. lockstep_begin(swarm, node, round) makes a node send, lockstep_hand(engine,
 * neighbour index, message number, ...) delivers a message, and p2pi_engine_close ends the hop with whatever has
 * arrived. A rule is a robust aggregator. dgd takes its gradient step before mixing with order=atc, and afterwards
 * with order=cta.
 */
#include "core/method/method_family.h"
#include "trial.h"

#include <p2popt/internal/all.h>

#include <malloc.h>
#include <math.h>
#include <stdlib.h>

enum { NODES = 4, DIM = 6 }; /* unless a test opens its own trial */

static trial t;

static void
open_ring(void)
{
    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = NODES, .problem = "quadratic:dim=6", .seed = 1 });
}

static void
close_ring(void)
{
    trial_close(&t);
}

/* The driver may still be sending a message when the hop ends, so closing the hop must not overwrite it. */
START_TEST(messages_stay_until_the_next_emit)
{
    const p2pi_message *messages;
    uint8_t *copy;
    size_t len;

    ck_ok(trial_start(&t, "cold", "qinf:bits=2"));
    ck_ok(lockstep_begin(&t.swarm, 0, 0));
    ck_assert_uint_eq(t.swarm.sent[0].count, 1);
    messages = t.swarm.sent[0].message;
    ck_assert(t.swarm.sent[0].listens);
    len = messages[0].len;
    ck_assert_uint_le(len, p2pi_engine_traits_of(t.swarm.engines[0])->longest);
    copy = malloc(len);
    memcpy(copy, messages[0].bytes, len);
    ck_ok(p2pi_engine_close(t.swarm.engines[0]));
    ck_assert_mem_eq(copy, messages[0].bytes, len);
    free(copy);
}
END_TEST

/* Node 0 gets node 1's message with a wrong number, truncated, empty, too long, with a NaN, intact, and again. */
START_TEST(bad_messages_are_refused)
{
    const p2pi_message *messages;
    p2pi_engine *a;
    uint8_t *long_one;

    ck_ok(trial_start(&t, "cold", "identity"));
    a = t.swarm.engines[0];
    ck_ok(lockstep_begin(&t.swarm, 0, 0));
    ck_ok(lockstep_begin(&t.swarm, 1, 0));
    messages = t.swarm.sent[1].message;
    ck_fails(lockstep_hand(a, 0, 1, messages[0].bytes, messages[0].len), P2P_EPROTO, "message 1 of a hop that has 1");
    ck_assert_int_eq(lockstep_hand(a, 0, 0, messages[0].bytes, messages[0].len - 1), P2P_EPROTO);
    ck_assert_int_eq(lockstep_hand(a, 0, 0, messages[0].bytes, 0), P2P_EPROTO);
    long_one = calloc(1, messages[0].len + 1);
    memcpy(long_one, messages[0].bytes, messages[0].len);
    ck_assert_int_eq(lockstep_hand(a, 0, 0, long_one, messages[0].len + 1), P2P_EPROTO);
    memset(long_one + 1, 0xff, 8); /* a NaN */
    ck_assert_int_eq(lockstep_hand(a, 0, 0, long_one, messages[0].len), P2P_EPROTO);
    free(long_one);
    ck_ok(lockstep_hand(a, 0, 0, messages[0].bytes, messages[0].len));
    ck_fails(lockstep_hand(a, 0, 0, messages[0].bytes, messages[0].len), P2P_EPROTO, "arrived twice");
}
END_TEST

/* One neighbour's vector has a NaN. Node 0 must mix only with the other, y, and then take its gradient step. */
START_TEST(bad_reals_of_a_mean_are_refused)
{
    const p2pi_message *messages;
    p2p_neighbourhood at = p2p_topology_at(t.topology, 0);
    p2pi_engine *a;
    uint8_t *sick;
    double x[DIM], y[DIM], g[DIM], nan = NAN;

    ck_ok(trial_start(&t, "dgd:step=0.1", "identity"));
    a = t.swarm.engines[0];
    for (size_t i = 0; i < NODES; i++)
        ck_ok(lockstep_begin(&t.swarm, i, 0));
    memcpy(x, p2pi_engine_iterate(a).data, sizeof x);
    memcpy(y, p2pi_engine_iterate(t.swarm.engines[at.peers[1]]).data, sizeof y);
    ck_ok(p2p_problem_grad(t.problems[0], p2pi_engine_iterate(a), NULL, 0, (p2p_vec){ g, DIM, P2P_F64 }));
    messages = t.swarm.sent[at.peers[0]].message;
    sick = malloc(messages[0].len);
    memcpy(sick, messages[0].bytes, messages[0].len);
    memcpy(sick + 1 + 3 * sizeof nan, &nan, sizeof nan);
    ck_assert_int_eq(lockstep_hand(a, 0, 0, sick, messages[0].len), P2P_EPROTO);
    messages = t.swarm.sent[at.peers[1]].message;
    ck_ok(lockstep_hand(a, 1, 0, messages[0].bytes, messages[0].len));
    ck_ok(p2pi_engine_close(a));
    for (size_t k = 0; k < DIM; k++)
        ck_assert_double_eq_tol(p2p_vec_get(p2pi_engine_iterate(a), k),
                                (1 - at.weights[1]) * x[k] + at.weights[1] * y[k] - 0.1 * g[k], 1e-15);
    sick[0] = 1; /* not the first byte of a dense message */
    ck_ok(lockstep_begin(&t.swarm, 0, 1));
    ck_assert_int_eq(lockstep_hand(a, 0, 0, sick, messages[0].len), P2P_EPROTO);
    ck_assert_int_eq(lockstep_hand(a, 0, 0, sick, 0), P2P_EPROTO);
    free(sick);
}
END_TEST

/* The weight of a silent neighbour is added to the node's self-weight. */
START_TEST(absent_neighbours_weigh_nothing)
{
    const p2pi_message *messages;
    p2p_neighbourhood at = p2p_topology_at(t.topology, 0);
    p2pi_engine *a;
    double x[DIM], y[DIM];

    ck_ok(trial_start(&t, "dgd:order=atc,step=0.1", "identity"));
    a = t.swarm.engines[0];
    for (size_t i = 0; i < NODES; i++)
        ck_ok(lockstep_begin(&t.swarm, i, 0));
    messages = t.swarm.sent[at.peers[1]].message;
    memcpy(x, p2pi_engine_iterate(a).data, sizeof x);
    memcpy(y, p2pi_engine_iterate(t.swarm.engines[at.peers[1]]).data, sizeof y);
    ck_ok(lockstep_hand(a, 1, 0, messages[0].bytes, messages[0].len));
    ck_ok(p2pi_engine_close(a));
    for (size_t k = 0; k < DIM; k++)
        ck_assert_double_eq_tol(p2p_vec_get(p2pi_engine_iterate(a), k),
                                (1 - at.weights[1]) * x[k] + at.weights[1] * y[k], 1e-15);
    ck_assert_int_eq(lockstep_dropped(&t.swarm, 0, 0), 0);
}
END_TEST

/* Sets z to the aggregate of all iterates as node 0 sees them, with the random buckets of round k. */
static void
apply_rule(const char *spec, uint32_t k, double z[DIM])
{
    const double weights[] = { 0.25, 0.25, 0.25, 0.25 };
    p2p_aggregator *rule;
    p2p_view views[NODES];

    for (size_t i = 0; i < NODES; i++)
        views[i] = p2pi_engine_iterate(t.swarm.engines[i]);
    ck_ok(p2p_aggregator_new(&rule, spec, NODES - 1, DIM, P2P_F64));
    p2p_aggregator_round(rule, t.seed, k);
    ck_ok(p2p_aggregator_apply(rule, views[0], NODES - 1, views + 1, weights, (p2p_vec){ z, DIM, P2P_F64 }));
    p2p_aggregator_destroy(&rule);
}

enum { LONELY = 3 };

static const struct {
    const char *method, *rule;
    double gradient; /* multiple of the gradient that is added after the aggregation */
} ruled[] = {
    { "dgd:order=atc,step=0.1", "median", 0 },           { "dgd:order=cta,step=0.1", "median", -0.1 },
    { "dgd:order=atc,step=0.1", "bucketing|median", 0 }, { "dgd:order=atc,step=0.1", "centered-clip:tau=0.1", 0 },
    { "robust-gossip:step=0.1", "median", 0 },
};

/* The engine's result must equal a direct call of the aggregator. centered-clip also keeps it as its next centre. */
START_TEST(a_robust_rule_takes_the_place_of_the_mean)
{
    double z[DIM], g[DIM];

    trial_close(&t);
    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = NODES, .problem = "quadratic:dim=6", .seed = 1 });
    t.aggregator = ruled[_i].rule;
    ck_ok(trial_start(&t, ruled[_i].method, "identity"));
    for (size_t i = 0; i < NODES; i++)
        ck_ok(lockstep_begin(&t.swarm, i, 3));
    apply_rule(ruled[_i].rule, 3, z);
    ck_ok(p2p_problem_grad(t.problems[0], p2pi_engine_iterate(t.swarm.engines[0]), NULL, 0,
                           (p2p_vec){ g, DIM, P2P_F64 }));
    for (size_t j = 0; j < 3; j++) {
        const p2pi_message *messages;

        messages = t.swarm.sent[j + 1].message;
        ck_ok(lockstep_hand(t.swarm.engines[0], j, 0, messages[0].bytes, messages[0].len));
    }
    ck_ok(p2pi_engine_close(t.swarm.engines[0]));
    for (size_t k = 0; k < DIM; k++)
        ck_assert_double_eq(p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[0]), k),
                            z[k] + ruled[_i].gradient * g[k]);
    if (strncmp(ruled[_i].rule, "centered-clip", 13) == 0)
        ck_assert_mem_eq(trial_state(&t, 0, "aggregator", 0), z, sizeof z);
}
END_TEST

/* No message arrives, so x must stay bitwise the same, although nine weights of 1/9 sum to a little more than 1. */
START_TEST(a_node_that_hears_nobody_goes_on_alone)
{
    static const struct {
        const char *method, *rule;
    } rows[LONELY] = { { "dgd:order=atc,step=0.1", "clipped-gossip:b=0.1" },
                       { "robust-gossip:step=0.1", "clipped-gossip:b=0.1" },
                       { "robust-choco:step=0.1,gossip=1", "clipped-gossip:b=0.1" } };
    double x[DIM];

    trial_close(&t);
    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = 9, .problem = "quadratic:dim=6", .seed = 1 });
    t.aggregator = rows[_i].rule;
    ck_ok(trial_start(&t, rows[_i].method, "identity"));
    ck_ok(lockstep_begin(&t.swarm, 0, 0));
    memcpy(x, p2pi_engine_iterate(t.swarm.engines[0]).data, sizeof x);
    ck_ok(p2pi_engine_close(t.swarm.engines[0]));
    ck_assert_mem_eq(p2pi_engine_iterate(t.swarm.engines[0]).data, x, sizeof x);
}
END_TEST

/* bridge-t with f=1 needs three neighbours, but only one message arrives. */
START_TEST(with_too_few_vectors_for_its_rule_a_node_keeps_its_own)
{
    const p2pi_message *messages;
    double x[DIM];

    trial_close(&t);
    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = NODES, .problem = "quadratic:dim=6", .seed = 1 });
    t.aggregator = "bridge-t:f=1";
    ck_ok(trial_start(&t, "dgd:order=atc,step=0.1", "identity"));
    for (size_t i = 0; i < NODES; i++)
        ck_ok(lockstep_begin(&t.swarm, i, 0));
    memcpy(x, p2pi_engine_iterate(t.swarm.engines[0]).data, sizeof x);
    messages = t.swarm.sent[2].message;
    ck_ok(lockstep_hand(t.swarm.engines[0], 1, 0, messages[0].bytes, messages[0].len));
    ck_ok(p2pi_engine_close(t.swarm.engines[0]));
    ck_assert_mem_eq(p2pi_engine_iterate(t.swarm.engines[0]).data, x, sizeof x);
}
END_TEST

/* Krum needs all five vectors, but node 4 has lost node 3. It must take a step along its own gradient. */
START_TEST(with_too_few_vectors_a_server_ignores_node_0)
{
    double x[DIM], g[DIM];

    trial_close(&t);
    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = 5, .problem = "quadratic:dim=6", .seed = 1 });
    t.aggregator = "krum:f=1";
    ck_ok(trial_start(&t, "gd:step=0.1", "identity"));
    memcpy(x, p2pi_engine_iterate(t.swarm.engines[4]).data, sizeof x);
    ck_ok(p2p_problem_grad(t.problems[4], (p2p_view){ x, DIM, P2P_F64 }, NULL, 0, (p2p_vec){ g, DIM, P2P_F64 }));
    lockstep_drop(&t.swarm, 3, 4);
    ck_ok(lockstep_round(&t.swarm, 0));
    for (size_t k = 0; k < DIM; k++)
        ck_assert_double_eq_tol(p2p_vec_get(p2pi_engine_iterate(t.swarm.engines[4]), k), x[k] - 0.1 * g[k], 1e-12);
}
END_TEST

/* Node 1 is the first leaf of the star, and has only the centre as a neighbour. */
START_TEST(a_node_with_too_few_neighbours_for_its_rule_is_named)
{
    trial_close(&t);
    trial_open(&t, (trial_setup){ .topology = "star", .nodes = NODES, .problem = "quadratic:dim=6", .seed = 1 });
    t.aggregator = "bridge-t:f=1";
    ck_fails(trial_start(&t, "dgd", "identity"), P2P_EINVAL,
             "node 1: aggregator \"bridge-t\": got 1 neighbour, but bridge-t with f=1 needs at least 3");
}
END_TEST

/* The text includes the automatic dual = delta * gossip, where top-2 of 6 entries has delta = 1/3. */
START_TEST(texts_name_the_configuration_and_the_parameters)
{
    ck_ok(trial_start(&t, "cold:gossip=0.5,step=0.1", "topk:k=2"));
    ck_assert_str_eq(p2pi_engine_parameters(t.swarm.engines[0]), "cold:step=0.1,gossip=0.5,dual=0.16666666666666666");
}
END_TEST

/* An unbiased compressor that would diverge is scaled under automatic gossip, and the parameters say so. */
START_TEST(high_variance_compressors_are_scaled)
{
    static const char *const methods[] = { "cold", "choco", "choco-gossip", "cgt" };

    trial_close(&t);
    trial_open(&t, (trial_setup){ .topology = "ring",
                                  .nodes = NODES,
                                  .problem = _i == 2 ? "consensus:dim=30" : "quadratic:dim=30",
                                  .seed = 1 });
    ck_ok(trial_start(&t, methods[_i], "qinf:bits=1"));
    ck_assert_ptr_nonnull(strstr(p2pi_engine_parameters(t.swarm.engines[0]), " over scaled(qinf:bits=1)"));
    ck_ok(trial_start(&t, methods[_i], "qinf:bits=2"));
    ck_assert_ptr_null(strstr(p2pi_engine_parameters(t.swarm.engines[0]), "scaled"));
}
END_TEST

START_TEST(state_has_names_of_its_own)
{
    const p2pi_engine *engine;

    ck_ok(trial_start(&t, "cgt", "topk:k=2"));
    engine = t.swarm.engines[0];
    ck_assert(lockstep_state_at(engine, 5).data && !lockstep_state_at(engine, 6).data); /* x, t, g, h, l, given */
    for (size_t i = 0; i < 6; i++)
        for (size_t j = 0; j < i; j++)
            ck_assert_str_ne(lockstep_state_at(engine, i).name, lockstep_state_at(engine, j).name);
    ck_assert_ptr_eq(lockstep_state_at(engine, 0).data, (void *)p2pi_engine_iterate(engine).data);
    ck_assert_uint_eq(lockstep_state_at(engine, 0).bytes, DIM * sizeof(double));
}
END_TEST

/* A run that continues from copied state is the run that was not interrupted. */
START_TEST(state_is_all_there_is)
{
    static const char *const rows[][2] = {
        { "cold", "qinf:bits=2" }, { "dyna-cold", "binary" }, { "lead", "qinf:bits=2" }, { "nids", "identity" },
        { "extra", "identity" },   { "gt", "identity" },      { "cgt", "topk:k=2" },     { "beer", "topk:k=2" },
        { "choco", "sign" },       { "squarm", "topk:k=2" },  { "deepsqueeze", "sign" }, { "dgd", "identity" }
    };
    double expected[NODES][DIM];
    char *saved[NODES][16];

    ck_ok(trial_start(&t, rows[_i][0], rows[_i][1]));
    ck_ok(lockstep_rounds(&t.swarm, 0, 7));
    for (size_t i = 0; i < NODES; i++)
        for (size_t p = 0; lockstep_state_at(t.swarm.engines[i], p).data != NULL; p++) {
            lockstep_state part = lockstep_state_at(t.swarm.engines[i], p);

            saved[i][p] = malloc(part.bytes);
            memcpy(saved[i][p], part.data, part.bytes);
        }
    ck_ok(lockstep_rounds(&t.swarm, 7, 20));
    for (size_t i = 0; i < NODES; i++)
        memcpy(expected[i], p2pi_engine_iterate(t.swarm.engines[i]).data, sizeof expected[i]);
    ck_ok(trial_start(&t, rows[_i][0], rows[_i][1]));
    for (size_t i = 0; i < NODES; i++)
        for (size_t p = 0; lockstep_state_at(t.swarm.engines[i], p).data != NULL; p++) {
            lockstep_state part = lockstep_state_at(t.swarm.engines[i], p);

            memcpy(part.data, saved[i][p], part.bytes);
            free(saved[i][p]);
        }
    ck_ok(lockstep_rounds(&t.swarm, 7, 20));
    for (size_t i = 0; i < NODES; i++)
        ck_assert_mem_eq(expected[i], p2pi_engine_iterate(t.swarm.engines[i]).data, sizeof expected[i]);
}
END_TEST

/* Three rounds of two local steps on a single node must equal plain SGD with the minibatches 0 to 5. */
START_TEST(minibatches_are_numbered_through)
{
    p2p_data *data;
    p2p_problem *problem, *again;
    double rows[12 * 3], labels[12], x[3] = { 0 }, g[3];
    p2p_random random = p2p_random_open(5, 0, 0, P2P_STREAM_DATA);
    p2p_topology *alone;
    p2p_topology_metrics metrics;
    lockstep swarm;
    size_t idx[4], count;

    p2p_random_normal(&random, 36, rows);
    for (size_t i = 0; i < 12; i++)
        labels[i] = i % 3 ? 1 : -1;
    ck_ok(p2p_data_from_dense(&data, 12, 3, rows, labels));
    ck_ok(p2p_problem_new_builtin(&problem, "logistic:lambda=0.1", data, P2P_F64, 0, 1, 0));
    ck_ok(p2p_problem_new_builtin(&again, "logistic:lambda=0.1", data, P2P_F64, 0, 1, 0));
    ck_ok(p2p_topology_new(&alone, "complete", NULL, 1, 0));
    ck_ok(p2p_topology_measure(alone, &metrics));
    const p2pi_engine_config config = {
        .seed = 9, .topology = alone, .metrics = &metrics, .method = "dgd:step=0.2,local=2", .batch = { .samples = 4 }
    };
    ck_ok(lockstep_new(&swarm, &config, &problem, NULL));
    ck_ok(lockstep_rounds(&swarm, 0, 3));
    for (uint32_t draw = 0; draw < 6; draw++) {
        ck_ok(p2p_problem_batch(again, &config.batch, config.seed, 0, draw, idx, &count));
        ck_assert_uint_eq(count, 4);
        ck_ok(p2p_problem_grad(again, (p2p_view){ x, 3, P2P_F64 }, idx, count, (p2p_vec){ g, 3, P2P_F64 }));
        for (size_t k = 0; k < 3; k++)
            x[k] -= 0.2 * g[k];
    }
    for (size_t k = 0; k < 3; k++)
        ck_assert_double_eq_tol(p2p_vec_get(p2pi_engine_iterate(swarm.engines[0]), k), x[k], 1e-15);
    lockstep_clear(&swarm);
    p2p_topology_destroy(&alone);
    p2p_problem_destroy(&problem);
    p2p_problem_destroy(&again);
    p2p_data_destroy(&data);
}
END_TEST

/* Ten thousand nodes in a process: an engine may cost 40 KB at most. */
START_TEST(an_engine_is_small)
{
    enum { COUNT = 50 };
    const char *const compressor[] = { "qinf:bits=2", "topk:k=10%" };
    p2pi_engine *engines[COUNT];
    p2pi_pool *pool;
    size_t before;

    trial_close(&t);
    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = COUNT, .problem = "quadratic:dim=50", .seed = 1 });
    ck_ok(p2pi_pool_new(&pool));
    p2pi_engine_config config = { .topology = t.topology,
                                  .metrics = &t.metrics,
                                  .method = "cold",
                                  .compressor = compressor[_i],
                                  .smoothness = t.smoothness,
                                  .convexity = t.convexity,
                                  .pool = pool };
    before = mallinfo2().uordblks;
    for (size_t i = 0; i < COUNT; i++) {
        config.rank = i;
        config.problem = t.problems[i];
        ck_ok(lockstep_engine(&engines[i], &config));
    }
    ck_assert_uint_lt((mallinfo2().uordblks - before) / COUNT, 40000);
    for (size_t i = 0; i < COUNT; i++)
        p2pi_engine_destroy(&engines[i]);
    p2pi_pool_destroy(&pool);
}
END_TEST

/* Memory must depend on the degree only. Two bytes for each of 20000 nodes would already exceed the limit. */
START_TEST(a_node_of_a_large_swarm_is_no_larger)
{
    p2p_topology *large;
    p2pi_engine *engine;
    p2pi_pool *pool;
    size_t before;

    ck_ok(p2p_topology_new(&large, "ring", NULL, 20000, 1));
    ck_ok(p2pi_pool_new(&pool));
    ck_ok(trial_start(&t, "cold", "qinf:bits=2"));
    before = mallinfo2().uordblks;
    ck_ok(lockstep_engine(&engine, &(p2pi_engine_config){ .topology = large,
                                                          .metrics = &t.metrics,
                                                          .problem = t.problems[0],
                                                          .method = "cold",
                                                          .compressor = "qinf:bits=2",
                                                          .smoothness = t.smoothness,
                                                          .convexity = t.convexity,
                                                          .pool = pool }));
    ck_assert_uint_lt(mallinfo2().uordblks - before, 40000);
    p2pi_engine_destroy(&engine);
    p2pi_pool_destroy(&pool);
    p2p_topology_destroy(&large);
}
END_TEST

/* ---- a user's method: x <- rule of all x, sent without compression */

typedef struct {
    p2p_method_options common;
    p2p_collective *mix;
} plain_mean;

static p2p_status
plain_start(void *self, p2p_method_context *m)
{
    return p2p_collective_open(
        m, &((plain_mean *)self)->mix,
        &(p2p_collective_config){ .compressor = "identity", .flags = P2P_COLLECTIVE_AGGREGATED });
}

static p2p_status
plain_send(void *self, p2p_method_context *m)
{
    return p2p_collective_send(m, ((plain_mean *)self)->mix, p2p_view_of(m->x));
}

static p2p_status
plain_receive(void *self, p2p_method_context *m)
{
    return p2p_collective_receive(m, ((plain_mean *)self)->mix, m->x);
}

static const p2p_stage plain_stage = { .send = plain_send, .receive = plain_receive };
static p2p_method plain = { .size = sizeof(p2p_method),
                            .entry = { .name = "plain-mean",
                                       .help = "the mean of neighbours",
                                       .source = "a test",
                                       .options = NULL,
                                       .param_size = sizeof(p2p_method_options) },
                            .traits = P2P_METHOD_CONSENSUS | P2P_METHOD_EXACT,
                            .instance_size = sizeof(plain_mean),
                            .start = plain_start,
                            .stages = &plain_stage,
                            .stage_count = 1 };

/* Invalid tables are refused. The valid one is listed last, and averages a complete graph in one round. */
START_TEST(users_register_methods)
{
    p2p_method bad = plain;
    size_t count = 0;

    bad.size = 1;
    ck_fails(p2p_method_register(&bad), P2P_EINVAL, "size 1: expected");
    bad = plain;
    bad.stages = NULL;
    ck_fails(p2p_method_register(&bad), P2P_EINVAL, "start and stages are required");
    bad = plain;
    bad.entry.param_size = 0;
    ck_fails(p2p_method_register(&bad), P2P_EINVAL, "param_size 0 is less than sizeof(p2p_method_options)");
    bad = plain;
    bad.instance_size = 0;
    ck_fails(p2p_method_register(&bad), P2P_EINVAL, "instance_size 0 is less than");
    bad = plain;
    bad.entry.name = "cold";
    ck_fails(p2p_method_register(&bad), P2P_EINVAL, "the name is taken");
    while (p2pi_method_entry(count) != NULL)
        count++;
    ck_ok(p2p_method_register(&plain));
    ck_assert_str_eq(p2pi_method_entry(count)->name, plain.entry.name);
    ck_assert_ptr_null(p2pi_method_entry(count + 1));
    ck_fails(p2p_method_register(&plain), P2P_EINVAL, "the name is taken");

    trial_close(&t);
    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = NODES, .problem = "consensus:dim=6", .seed = 1 });
    ck_ok(trial_start(&t, "plain-mean", "identity"));
    ck_ok(lockstep_round(&t.swarm, 0));
    for (size_t i = 1; i < NODES; i++)
        ck_assert_double_lt(
            p2p_vec_distance(p2pi_engine_iterate(t.swarm.engines[0]), p2pi_engine_iterate(t.swarm.engines[i])),
            1e-15);
}
END_TEST

static p2p_view
at_g(void *self, p2p_method_context *m)
{
    (void)self;
    return p2p_view_of(m->g);
}

/* The engine writes the gradient to m->g, so that vector cannot also be the point of evaluation. */
START_TEST(a_point_in_g_is_refused)
{
    static const p2p_stage stage = {
        .send_point = at_g, .send = plain_send, .receive_point = NULL, .receive = plain_receive
    };
    p2p_method method = plain;

    method.entry.name = "point-in-g";
    method.stages = &stage;
    ck_ok(p2p_method_register(&method));
    trial_close(&t);
    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = NODES, .problem = "consensus:dim=6", .seed = 1 });
    ck_ok(trial_start(&t, "point-in-g", "identity"));
    ck_fails(lockstep_round(&t.swarm, 0), P2P_EINVAL, "must not be g");
}
END_TEST

Suite *
engine_suite(void)
{
    Suite *suite = suite_create("engine");
    TCase *tc = tcase_create("engine");

    tcase_add_checked_fixture(tc, open_ring, close_ring);
    tcase_add_test(tc, a_node_of_a_large_swarm_is_no_larger);
    tcase_add_test(tc, messages_stay_until_the_next_emit);
    tcase_add_test(tc, bad_messages_are_refused);
    tcase_add_test(tc, bad_reals_of_a_mean_are_refused);
    tcase_add_test(tc, absent_neighbours_weigh_nothing);
    tcase_add_loop_test(tc, a_robust_rule_takes_the_place_of_the_mean, 0, sizeof ruled / sizeof *ruled);
    tcase_add_loop_test(tc, a_node_that_hears_nobody_goes_on_alone, 0, LONELY);
    tcase_add_test(tc, with_too_few_vectors_for_its_rule_a_node_keeps_its_own);
    tcase_add_test(tc, with_too_few_vectors_a_server_ignores_node_0);
    tcase_add_test(tc, a_node_with_too_few_neighbours_for_its_rule_is_named);
    tcase_add_test(tc, texts_name_the_configuration_and_the_parameters);
    tcase_add_loop_test(tc, high_variance_compressors_are_scaled, 0, 4);
    tcase_add_test(tc, state_has_names_of_its_own);
    tcase_add_loop_test(tc, state_is_all_there_is, 0, 12);
    tcase_add_test(tc, minibatches_are_numbered_through);
    tcase_add_loop_test(tc, an_engine_is_small, 0, 2);
    tcase_add_test(tc, users_register_methods);
    tcase_add_test(tc, a_point_in_g_is_refused);
    suite_add_tcase(suite, tc);
    return suite;
}
