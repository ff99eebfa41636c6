/*
 * The stochastic proximal point methods sppm and sppm-ball. A cohort is a random set of nodes that spends `inner`
 * rounds on one proximal step. In sppm, it has `part` nodes. In sppm-ball, it is a ball: the nodes within `radius`
 * hops of a random centre, whose result is then flooded through the graph.
 */
#include "trial.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

enum { NODES = 8, PART = 4, INNER = 5 };

static const char *const cohorts[] = { "block", "stratified" };
static trial t;

/* Returns the bit mask of the nodes that have sent a vector (more than 100 bits) since the last call. */
static unsigned
speakers(uint64_t bits[NODES])
{
    unsigned set = 0;

    for (size_t i = 0; i < NODES; i++) {
        const uint64_t now = p2pi_engine_counts(t.swarm.engines[i]).bits;

        set |= (unsigned)(now - bits[i] > 100) << i;
        bits[i] = now;
    }
    return set;
}

/*
 * Is this bit mask of eight ranks a valid cohort? A block is the lower or the upper half. The other kind of cohort
 * has one node from each consecutive pair.
 */
static int
fits(const char *cohort, unsigned set)
{
    int pairs = 1;

    for (unsigned i = 0; i < NODES; i += 2)
        pairs &= ((set >> i & 1) ^ (set >> (i + 1) & 1)) != 0;
    return cohort[0] == 'b' ? set == 0x0f || set == 0xf0 : pairs;
}

/*
 * A cohort is the set of nodes that send. It stays the same for INNER rounds, and all eight nodes get a turn.
 * Sampling makes the method inexact, so the error only has to fall from 1 to the empirical limit 0.4.
 */
START_TEST(cohorts_are_blocks_or_strata)
{
    uint64_t bits[NODES] = { 0 };
    unsigned first = 0, seen = 0;
    char method[96];

    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    snprintf(method, sizeof method, "sppm:part=%d,inner=%d,gamma=0.1/L,cohort=%s", PART, INNER, cohorts[_i]);
    ck_ok(trial_start(&t, method, "identity"));
    for (uint32_t k = 0; k < 600; k++) {
        unsigned set;

        ck_ok(lockstep_round(&t.swarm, k));
        set = speakers(bits);
        ck_assert_msg(fits(cohorts[_i], set), "round %u: %x", k, set);
        if (k % INNER == 0)
            first = set;
        ck_assert_uint_eq(set, first);
        seen |= set;
    }
    ck_assert_uint_eq(seen, 0xff);
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 0.4);
    trial_close(&t);
}
END_TEST

START_TEST(blocks_divide_the_nodes)
{
    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_assert_int_eq(trial_start(&t, "sppm:part=3,cohort=block", "identity"), P2P_EINVAL);
    trial_close(&t);
}
END_TEST

/* By default, the cohort is the whole swarm, so the bits of all eight nodes are set in the mask of senders. */
START_TEST(without_a_part_all_speak)
{
    uint64_t bits[NODES] = { 0 };
    char method[64];

    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    snprintf(method, sizeof method, "sppm:cohort=%s", cohorts[_i]);
    ck_ok(trial_start(&t, method, "identity"));
    ck_ok(lockstep_round(&t.swarm, 0));
    ck_assert_uint_eq(speakers(bits), 0xff);
    trial_close(&t);
}
END_TEST

/* ---- balls */

/* w = row c of W^radius. */
static void
ball_weights(size_t c, int radius, double w[NODES])
{
    memset(w, 0, NODES * sizeof *w);
    w[c] = 1;
    for (int step = 0; step < radius; step++) {
        double before[NODES];

        memcpy(before, w, sizeof before);
        for (size_t i = 0; i < NODES; i++) {
            const p2p_neighbourhood at = p2p_topology_at(t.topology, i);

            w[i] = at.self_weight * before[i];
            for (size_t j = 0; j < at.degree; j++)
                w[i] += at.weights[j] * before[at.peers[j]];
        }
    }
}

/* How far x is from the proximal point of 0 for the ball around c. */
static double
off_ball(p2p_view x, size_t c, int radius, double gamma)
{
    double w[NODES], largest = 0;

    ball_weights(c, radius, w);
    for (size_t k = 0; k < t.d; k++) {
        double curvature = 1 / gamma, linear = 0;

        for (size_t i = 0; i < NODES; i++) {
            curvature += w[i] * t.diagonal[i][k];
            linear += w[i] * t.linear[i][k];
        }
        largest = fmax(largest, fabs(p2p_vec_get(x, k) - linear / curvature));
    }
    return largest;
}

/* After one proximal step and its flood, all nodes must hold the proximal point of one of the possible balls. */
START_TEST(a_ball_finds_its_proximal_point_and_tells_all)
{
    const int radius = _i, flood = 4 / (2 * radius); /* the ring is 4 steps wide */
    double nearest = INFINITY;
    char method[64];

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    snprintf(method, sizeof method, "sppm-ball:radius=%d,inner=400,gamma=5/L", radius);
    ck_ok(trial_start(&t, method, "identity"));
    for (uint32_t k = 0; k < 400 + (uint32_t)flood; k++)
        ck_ok(lockstep_round(&t.swarm, k));
    for (size_t c = 0; c < NODES; c++)
        nearest = fmin(nearest, off_ball(p2pi_engine_iterate(t.swarm.engines[0]), c, radius, 5 / t.smoothness));
    ck_assert_double_lt(nearest, 1e-10);
    for (size_t i = 1; i < NODES; i++)
        ck_assert_double_eq(
            p2p_vec_distance(p2pi_engine_iterate(t.swarm.engines[0]), p2pi_engine_iterate(t.swarm.engines[i])), 0);
    trial_close(&t);
}
END_TEST

/*
 * In every third round, only the centre and its two neighbours send. The two rounds in between flood the result. The
 * limit on the error is empirical.
 */
START_TEST(who_is_not_in_the_ball_is_silent)
{
    uint64_t bits[NODES] = { 0 };
    unsigned seen = 0;

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "sppm-ball:inner=1,gamma=0.1/L", "identity"));
    for (uint32_t k = 0; k < 600; k++) {
        unsigned set;

        ck_ok(lockstep_round(&t.swarm, k));
        set = speakers(bits);
        if (k % 3 == 0) {
            ck_assert_int_eq(__builtin_popcount(set), 3);
            seen |= set;
        }
    }
    ck_assert_uint_eq(seen, 0xff);
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 0.4);
    trial_close(&t);
}
END_TEST

/* With automatic parameters, this inexact method must reduce the error by an empirical factor of 5. */
START_TEST(a_ball_left_to_itself_comes_near)
{
    double start;

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "sppm-ball", "identity"));
    start = lockstep_error(&t.swarm, t.optimum);
    ck_ok(lockstep_rounds(&t.swarm, 0, 1000));
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 0.2 * start);
    trial_close(&t);
}
END_TEST

/*
 * Without compression, each counted vector must cost 20 doubles. If a hub's message to itself or a silent node
 * counted as a vector, the statistics would show a saving that does not exist.
 */
START_TEST(uncompressed_bits_are_those_of_the_vectors)
{
    static const struct {
        const char *topology, *method;
    } rows[] = { { "star", "gd" }, { "star", "sppm" }, { "ring", "sppm-ball" } };
    double bits = 0, vectors = 0;

    trial_open(
        &t, (trial_setup){ .topology = rows[_i].topology, .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, rows[_i].method, "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 30));
    for (size_t i = 0; i < NODES; i++) {
        bits += (double)p2pi_engine_counts(t.swarm.engines[i]).bits;
        vectors += p2pi_engine_counts(t.swarm.engines[i]).vectors;
    }
    ck_assert_double_eq_tol(bits / (64 * 20 * vectors), 1, 0.01);
    trial_close(&t);
}
END_TEST

Suite *
cohorts_suite(void)
{
    Suite *suite = suite_create("cohorts");
    TCase *tc = tcase_create("cohorts");

    tcase_add_loop_test(tc, cohorts_are_blocks_or_strata, 0, 2);
    tcase_add_test(tc, blocks_divide_the_nodes);
    tcase_add_loop_test(tc, without_a_part_all_speak, 0, 2);
    tcase_add_loop_test(tc, a_ball_finds_its_proximal_point_and_tells_all, 1, 3);
    tcase_add_test(tc, who_is_not_in_the_ball_is_silent);
    tcase_add_test(tc, a_ball_left_to_itself_comes_near);
    tcase_add_loop_test(tc, uncompressed_bits_are_those_of_the_vectors, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
