/*
 * The all-reduce: all nodes hold bitwise the same model (replica), missing nodes are left out of the mean, and
 * invalid messages are refused.
 *
 * trial_reach(&t, error, rounds) fails unless the relative error is reached in time. Limits on the rounds that a test
 * does not explain are empirical, and separate convergence from a stall.
 */
#include "trial.h"

#include "core/compress/frames/frame_head.h"

#include <stdio.h>

static trial t;

static const double *
iterate(size_t node)
{
    return p2pi_engine_iterate(t.swarm.engines[node]).data;
}

/* Sums of integers do not depend on their order, so some compressors give the same result even on a ring. */
static const struct {
    const char *compressor;
    int same_on_rings;
} compressors[] = {
    { "identity", 0 },         { "randk:k=30%,shared=1", 0 },     { "maxnorm", 1 },
    { "multiscale:k=50%", 1 }, { "powersgd:rank=1", 0 },          { "powersgd+:rank=1,tau=3", 0 },
    { "acpsgd:rank=1", 0 },    { "greedylore:rank=1,tau=4", 0 },  { "clt:k=20%", 0 },
    { "jl:m=9", 0 },           { "sketch:rows=3,cols=9,k=0", 0 }, { "sketch:rows=3,cols=9,k=4,second=1", 0 },
};
enum { COMPRESSORS = sizeof compressors / sizeof *compressors, NODES = 5, ROUNDS = 12 };

static void
run_on(const char *topology, const char *compressor, double *x)
{
    trial_open(&t, (trial_setup){ .topology = topology, .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "allreduce:step=0.05/L,optimiser=heavy-ball,beta=0.5", compressor));
    ck_ok(lockstep_rounds(&t.swarm, 0, ROUNDS));
    for (size_t i = 1; i < NODES; i++)
        ck_assert_mem_eq(iterate(0), iterate(i), 20 * sizeof(double));
    memcpy(x, iterate(0), 20 * sizeof(double));
    trial_close(&t);
}

/* A star and a complete graph add in the same order. A ring does not, so it may differ by rounding. */
START_TEST(replicas_are_equal)
{
    double star[20], complete[20], ring[20];

    run_on("star", compressors[_i].compressor, star);
    run_on("complete", compressors[_i].compressor, complete);
    run_on("ring", compressors[_i].compressor, ring);
    ck_assert_mem_eq(star, complete, sizeof star);
    if (compressors[_i].same_on_rings)
        ck_assert_mem_eq(star, ring, sizeof star);
    ck_assert_double_lt(p2p_vec_distance((p2p_view){ star, 20, P2P_F64 }, (p2p_view){ ring, 20, P2P_F64 }), 1e-9);
}
END_TEST

/* Without compression, the all-reduce gives the exact mean gradient. */
START_TEST(identity_is_gradient_descent)
{
    static const char *const topologies[] = { "ring", "star", "complete" };

    trial_open(&t,
               (trial_setup){ .topology = topologies[_i], .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "allreduce", "identity"));
    trial_reach(&t, 1e-10, 400);
    trial_close(&t);
}
END_TEST

START_TEST(one_node_and_two_are_enough)
{
    const size_t nodes = (size_t)_i + 1;

    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = nodes, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "allreduce", "powersgd:rank=1"));
    trial_reach(&t, 1e-8, 4000);
    trial_close(&t);
}
END_TEST

/*
 * In a round, node 1 of a ring sends 2 (n - 1) segments of 1 / n of a vector each. On the other graphs, it sends one
 * vector of 20 doubles.
 */
START_TEST(bits_are_those_of_the_parts)
{
    static const struct {
        const char *topology;
        double vectors;
        size_t bits; /* 0: unequal parts */
    } rows[] = { { "ring", 2 * 4.0 / 5, 0 }, { "star", 1, 8 * 20 * 8 }, { "complete", 1, 8 * 20 * 8 } };

    trial_open(
        &t, (trial_setup){ .topology = rows[_i].topology, .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "allreduce", "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 10));
    ck_assert_double_eq_tol(p2pi_engine_counts(t.swarm.engines[1]).vectors, 10 * rows[_i].vectors, 1e-12);
    if (rows[_i].bits > 0)
        ck_assert_uint_eq(p2pi_engine_counts(t.swarm.engines[1]).bits, 10 * rows[_i].bits);
    trial_close(&t);
}
END_TEST

/*
 * A worker's 20 codes from -15 to 15 need 5 bits each, or 13 bytes. The hub's sums over five nodes range from -75 to
 * 75, and need 8 bits each.
 */
START_TEST(own_integers_take_less_than_sums)
{
    const size_t norm = 64, own = 8 * 13, sums = 8 * 20;

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "allreduce", "maxnorm:levels=15"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 10));
    ck_assert_uint_eq(p2pi_engine_counts(t.swarm.engines[1]).bits, 10 * (norm + own));
    ck_assert_uint_eq(p2pi_engine_counts(t.swarm.engines[0]).bits, 10 * (norm + sums));
    trial_close(&t);
}
END_TEST

static int
lose_one(void *user, uint32_t round, size_t from, size_t to)
{
    (void)user;
    return !(round == 3 && from == 1 && to != 1);
}

static int
never_from_one(void *user, uint32_t round, size_t from, size_t to)
{
    (void)user;
    (void)round;
    return from != 1 || to == 1;
}

/* Discards all messages from node 1. It still receives the sums, which now lack its own contribution. */
static void
silence_one(void)
{
    t.swarm.arrives = never_from_one;
    for (size_t i = 0; i < p2p_topology_size(t.topology); i++)
        p2pi_engine_changed(t.swarm.engines[i], 1);
}

/*
 * maxnorm encodes its most negative value as 0, so a missing node must not count as having sent zeros. The result
 * must stay near that of the uncompressed run, with an empirical margin for the quantisation noise.
 */
START_TEST(a_missing_node_does_not_bias_a_sum_of_integers)
{
    static const char *const specs[] = { "identity", "maxnorm" };
    double x[20];

    for (size_t k = 0; k < 2; k++) {
        trial_open(
            &t, (trial_setup){
                    .topology = _i ? "star" : "complete", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
        ck_ok(trial_start(&t, "allreduce", specs[k]));
        silence_one();
        ck_ok(lockstep_rounds(&t.swarm, 0, 400));
        if (k == 0)
            memcpy(x, p2pi_engine_iterate(t.swarm.engines[0]).data, sizeof x);
        ck_assert_double_le(p2p_vec_distance(p2pi_engine_iterate(t.swarm.engines[2]), (p2p_view){ x, 20, P2P_F64 }),
                            0.3 * p2p_vec_norm2((p2p_view){ x, 20, P2P_F64 }));
        trial_close(&t);
    }
}
END_TEST

/* Node 1's message is lost in round 3, so that step must use the mean gradient of the other four nodes. */
START_TEST(a_star_goes_on_without_a_worker)
{
    double g[20], expected[20], x[20];
    const p2p_vec gradient = { g, 20, P2P_F64 };

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "allreduce:step=0.01", "identity"));
    t.swarm.arrives = lose_one;
    ck_ok(lockstep_rounds(&t.swarm, 0, 3));
    memcpy(x, p2pi_engine_iterate(t.swarm.engines[0]).data, sizeof x);
    memcpy(expected, x, sizeof x);
    for (size_t i = 0; i < NODES; i++) {
        ck_ok(p2p_problem_grad(t.problems[i], (p2p_view){ x, 20, P2P_F64 }, NULL, 0, gradient));
        for (size_t k = 0; k < 20 && i != 1; k++)
            expected[k] -= 0.01 * g[k] / (NODES - 1);
    }
    ck_ok(lockstep_rounds(&t.swarm, 3, 4));
    ck_assert_double_le(
        p2p_vec_distance(p2pi_engine_iterate(t.swarm.engines[2]), (p2p_view){ expected, 20, P2P_F64 }), 1e-14);
    trial_close(&t);
}
END_TEST

/* powersgd keeps state, clt has a rotating leader that is sometimes the lost node, and maxnorm sums integers. */
START_TEST(compressors_go_on_without_a_worker)
{
    static const char *const specs[] = { "powersgd:rank=1,rows=4", "clt:k=4", "maxnorm" };

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = 4, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "allreduce:step=0.01", specs[_i]));
    silence_one();
    ck_ok(lockstep_rounds(&t.swarm, 0, 60));
    ck_assert_mem_eq(p2pi_engine_iterate(t.swarm.engines[0]).data, p2pi_engine_iterate(t.swarm.engines[3]).data,
                     20 * sizeof(double));
    trial_close(&t);
}
END_TEST

START_TEST(what_does_not_add_is_refused)
{
    static const struct {
        const char *topology, *compressor, *why;
    } rows[] = {
        { "torus:rows=2,cols=4", "identity", "needs a static ring, star or complete topology" },
        { "path", "identity", "needs a static ring, star or complete topology" },
        { "ring", "topk", "its messages are not all-reducible" },
        { "star", "qsgd", "its messages are not all-reducible" },
        { "complete", "powersgd:vt=f16", "its messages are not all-reducible" },
    };

    trial_open(&t,
               (trial_setup){ .topology = rows[_i].topology, .nodes = 8, .problem = "quadratic:dim=60", .seed = 3 });
    ck_fails(trial_start(&t, "allreduce", rows[_i].compressor), P2P_ENOTSUP, rows[_i].why);
    trial_close(&t);
}
END_TEST

/* Node 0 expects 20 doubles. It gets node 1's message truncated, empty, with a non-finite entry, and then intact. */
START_TEST(bad_parts_are_refused)
{
    const p2pi_message *messages;
    double sick[20];

    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "allreduce", "identity"));
    for (size_t i = 0; i < NODES; i++)
        ck_ok(lockstep_begin(&t.swarm, i, 0));
    ck_assert_uint_eq(t.swarm.sent[1].count, 1);
    messages = t.swarm.sent[1].message;
    ck_fails(lockstep_hand(t.swarm.engines[0], 0, 0, messages[0].bytes, messages[0].len - 8), P2P_EPROTO,
             "all-reduce: 152 bytes: expected 160");
    ck_fails(lockstep_hand(t.swarm.engines[0], 0, 0, messages[0].bytes, 0), P2P_EPROTO, "0 bytes: expected 160");
    memcpy(sick, messages[0].bytes, sizeof sick);
    sick[7] = sick[3] / 0.0;
    ck_fails(lockstep_hand(t.swarm.engines[0], 0, 0, (const uint8_t *)sick, sizeof sick), P2P_EPROTO,
             "real 7 is not finite");
    ck_ok(lockstep_hand(t.swarm.engines[0], 0, 0, messages[0].bytes, messages[0].len));
    trial_close(&t);
}
END_TEST

/*
 * In clt, the nodes take turns as the leader that selects the entries, so node 1 leads round 1. The root of the star
 * forwards the leader's frame with the length stated in its header, and must therefore validate that length.
 */
START_TEST(a_frame_with_a_false_length_is_refused)
{
    enum { LEADER = 1 };
    uint8_t forged[256];

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = 4, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "allreduce:step=0.01", "clt:k=4"));
    ck_ok(lockstep_begin(&t.swarm, 0, LEADER));
    ck_ok(lockstep_begin(&t.swarm, LEADER, LEADER));
    const p2pi_message frame = t.swarm.sent[LEADER].message[0];

    ck_assert(P2PI_FRAME_HEAD <= frame.len && frame.len <= sizeof forged);
    memcpy(forged, frame.bytes, frame.len);
    forged[P2PI_FRAME_HEAD - 2] = 1; /* 65536 bytes more */
    ck_fails(lockstep_hand(t.swarm.engines[0], LEADER - 1, 0, forged, frame.len), P2P_EPROTO, "a frame that claims");
    ck_ok(lockstep_hand(t.swarm.engines[0], LEADER - 1, 0, frame.bytes, frame.len));
    trial_close(&t);
}
END_TEST

Suite *
allreduce_suite(void)
{
    Suite *suite = suite_create("allreduce");
    TCase *tc = tcase_create("allreduce");

    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, replicas_are_equal, 0, COMPRESSORS);
    tcase_add_loop_test(tc, identity_is_gradient_descent, 0, 3);
    tcase_add_loop_test(tc, one_node_and_two_are_enough, 0, 2);
    tcase_add_test(tc, own_integers_take_less_than_sums);
    tcase_add_loop_test(tc, bits_are_those_of_the_parts, 0, 3);
    tcase_add_loop_test(tc, a_missing_node_does_not_bias_a_sum_of_integers, 0, 2);
    tcase_add_test(tc, a_star_goes_on_without_a_worker);
    tcase_add_loop_test(tc, compressors_go_on_without_a_worker, 0, 3);
    tcase_add_loop_test(tc, what_does_not_add_is_refused, 0, 5);
    tcase_add_test(tc, bad_parts_are_refused);
    tcase_add_test(tc, a_frame_with_a_false_length_is_refused);
    suite_add_tcase(suite, tc);
    return suite;
}
