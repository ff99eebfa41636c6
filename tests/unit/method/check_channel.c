/*
 * The simulated radio channel, which adds Gaussian noise (awgn) to a sum of vectors. The noise grows with the norm of
 * the vectors, which a p2pi_loudness records, and falls with the transmit power P.
 */
#include "core/collective/radio.h"
#include "trial.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { BIG = 4000, NODES = 8, DIM = 20 };

static p2pi_arena *arena;

static p2pi_radio *
open_channel(const char *spec)
{
    p2pi_radio *channel;

    ck_ok(p2pi_arena_new(&arena));
    ck_ok(p2pi_radio_open(&channel, spec, 3, arena));
    p2pi_radio_begin(channel, 0);
    return channel;
}

/* Sets *l to describe a sum with a single sender, whose vector has this size and norm. */
static void
speak(p2pi_loudness *l, double *storage, size_t size, double norm)
{
    static double x[BIG];

    memset(x, 0, sizeof x);
    x[0] = norm;
    *l = (p2pi_loudness){ .total = storage, .largest = storage + 1 };
    p2pi_loudness_begin(l, size, 1);
    p2pi_loudness_add(l, (p2p_view){ x, size, P2P_F64 });
}

/* Returns the expected squared norm of the noise in three sums, which divide P = 50 by the policy `power`. */
static double
energy(int power)
{
    static const struct {
        size_t size;
        double norm;
    } sums[] = { { 10, 3 }, { 100, 1 }, { 1000, 0.2 } };
    p2pi_radio *channel = open_channel("awgn:power=50");
    p2pi_loudness l[3];
    double storage[3][2], all = 0;

    p2pi_radio_split(channel, (p2p_power){ power, 1 });
    for (size_t i = 0; i < 3; i++) {
        speak(&l[i], storage[i], sums[i].size, sums[i].norm);
        p2pi_radio_hear(channel, &l[i]);
    }
    for (size_t i = 0; i < 3; i++)
        all += (double)sums[i].size * pow(p2pi_radio_deviation(channel, &l[i], 0), 2);
    p2pi_arena_destroy(&arena);
    return all;
}

/*
 * Sum i has the noise energy size_i norm_i^2 / P_i. By the Cauchy-Schwarz inequality, the smallest total for a given
 * P is (sum of norm_i sqrt(size_i))^2 / P.
 */
START_TEST(power_goes_where_it_saves_noise)
{
    const double least = pow(3 * sqrt(10) + sqrt(100) + 0.2 * sqrt(1000), 2) / 50;

    ck_assert_double_eq_tol(energy(P2P_POWER_OPTIMAL), least, 1e-12);
    ck_assert_double_lt(least, energy(P2P_POWER_NORM));
    ck_assert_double_lt(least, energy(P2P_POWER_UNIFORM));
}
END_TEST

/* For one sender with the norm c = 3, the expected squared norm of the noise is size sigma^2 c^2 / P. */
START_TEST(noise_has_its_energy)
{
    static double sum[BIG];
    p2pi_radio *channel = open_channel("awgn:power=50,sigma=2");
    p2pi_loudness l;
    double storage[2];

    speak(&l, storage, BIG, 3);
    p2pi_radio_hear(channel, &l);
    p2pi_radio_disturb(channel, &l, (p2p_vec){ sum, BIG, P2P_F64 });
    ck_assert_double_eq_tol(pow(p2p_vec_norm2((p2p_view){ sum, BIG, P2P_F64 }), 2) / (BIG * 4 * 9 / 50.0), 1, 0.1);
    p2pi_arena_destroy(&arena);
}
END_TEST

static void
run_on(const char *topology, const char *channel, double *x)
{
    static trial t;

    trial_open(&t, (trial_setup){ .topology = topology, .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    t.channel = channel;
    ck_ok(trial_start(&t, "laser:step=0.05/L,rank=1", "auto"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 12));
    for (size_t i = 1; i < NODES; i++)
        ck_assert_mem_eq(p2pi_engine_iterate(t.swarm.engines[0]).data, p2pi_engine_iterate(t.swarm.engines[i]).data,
                         DIM * sizeof *x);
    memcpy(x, p2pi_engine_iterate(t.swarm.engines[0]).data, DIM * sizeof *x);
    trial_close(&t);
}

/* In a sum over all nodes, everyone gets the same noise on either topology. sigma=0 equals having no channel. */
START_TEST(all_hear_the_same)
{
    double star[DIM], complete[DIM], silent[DIM], plain[DIM];

    run_on("star", "awgn:power=10", star);
    run_on("complete", "awgn:power=10", complete);
    run_on("star", "awgn:sigma=0", silent);
    run_on("star", NULL, plain);
    ck_assert_mem_eq(star, complete, sizeof star);
    ck_assert_mem_eq(silent, plain, sizeof plain);
    ck_assert_mem_ne(star, plain, sizeof plain);
}
END_TEST

/*
 * In gossip, each receiver gets its own noise, with the standard deviation sigma max_j |w_ij x_j| / sqrt(P). The
 * iterates of dgd therefore keep moving, but stay near the optimum. Both limits are empirical.
 */
START_TEST(neighbours_are_heard_at_once_too)
{
    static trial t;
    double before[DIM], moved;

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    t.channel = "awgn:power=10000";
    ck_assert_int_eq(trial_start(&t, "cold", "identity"), P2P_ENOTSUP);
    ck_assert_int_eq(trial_start(&t, "gd", "identity"), P2P_ENOTSUP);
    ck_ok(trial_start(&t, "dgd:step=0.1/L", "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 200));
    memcpy(before, p2pi_engine_iterate(t.swarm.engines[0]).data, sizeof before);
    ck_ok(lockstep_round(&t.swarm, 200));
    moved = p2p_vec_distance(p2pi_engine_iterate(t.swarm.engines[0]), (p2p_view){ before, DIM, P2P_F64 });
    ck_assert_double_gt(moved, 1e-4);
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 0.5);
    trial_close(&t);
}
END_TEST

/*
 * Automatic parameters refuse a channel so noisy that dgd with an explicit step size diverges on it. With 10 % more
 * power than the error message asks for, the iterates must stay bounded.
 */
START_TEST(gossip_refuses_a_weak_channel)
{
    static const char *const methods[] = { "dgd", "dgd:local=3", "robust-gossip", "d-eg", "local-eg" };
    static trial t;
    char channel[64];

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = NODES, .problem = "quadratic:dim=20", .seed = 3 });
    t.channel = "awgn:power=1";
    ck_fails(trial_start(&t, methods[_i], "identity"), P2P_ENOTSUP, "multiply the power by more than ");
    snprintf(channel, sizeof channel, "awgn:power=%g", 1.1 * strtod(strstr(p2p_last_error(), "than ") + 5, NULL));
    ck_ok(trial_start(&t, "dgd:step=0.1/L", "identity"));
    ck_assert_int_eq(lockstep_rounds(&t.swarm, 0, 2000), P2P_EDIVERGED);
    t.channel = channel;
    ck_ok(trial_start(&t, methods[_i], "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 2000));
    ck_assert_double_lt(lockstep_error(&t.swarm, t.optimum), 10);
    trial_close(&t);
}
END_TEST

Suite *
channel_suite(void)
{
    Suite *suite = suite_create("channel");
    TCase *tc = tcase_create("channel");

    tcase_add_test(tc, power_goes_where_it_saves_noise);
    tcase_add_test(tc, noise_has_its_energy);
    tcase_add_test(tc, all_hear_the_same);
    tcase_add_test(tc, neighbours_are_heard_at_once_too);
    suite_add_tcase(suite, tc);
    tc = tcase_create("long runs");
    tcase_set_tags(tc, "native");
    tcase_add_loop_test(tc, gossip_refuses_a_weak_channel, 0, 5);
    suite_add_tcase(suite, tc);
    return suite;
}
