/*
 * Swarms with repeated or long faults. They must end at the optimum of all their nodes, and must not keep more memory
 * allocated than before.
 *
 * With FAULTS=long (make check-faults), the faults have their full number and length.
 */
#include "processes.h"

#include <p2popt/random.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

enum { NODES = 8, KILLS = 20, FEW = 3, STARTS = 30, SLOWER = 10, GAP = 20 /* rounds */, SLACK = 400 /* KiB */ };
enum { SPREAD = 20, STOPPED = 30, PARTED = 20 /* seconds */ };
static const double goal = 1e-8 /* f - f* */, pace = 0.002 /* seconds */;

static int at_length;
static crowd c;

/*
 * With a tolerance, these runs end by themselves, but not while a node is absent. A spurious timeout therefore only
 * delays the end.
 */
#define KEYS(...)                                                                                                    \
    ((const char *const[]){ "rounds=4000000000", "return-timeout=3600", "round-timeout=0.5", "max-round-timeout=2",  \
                            __VA_ARGS__, NULL })

static void
begin(size_t n, const char *const *keys)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = n, .scheme = "tcp", .secure = 1 }, keys);
    for (size_t i = 0; i < n; i++)
        c.pause[i] = pace;
}

static void
end(p2p_end expected)
{
    crowd_until_over(&c);
    for (size_t i = 0; i < c.n; i++) {
        const double excess = excess_of(&c.seen, i, c.n);

        ck_with_log(&c.seen, c.status[i] == P2P_OK, "node %zu: %s", i, c.message[i]);
        ck_with_log(&c.seen, c.seen.end[i] == expected, "node %zu ended by %d", i, (int)c.seen.end[i]);
        ck_with_log(&c.seen, excess <= goal, "node %zu: f - f* is %g", i, excess);
    }
    crowd_finish(&c);
}

/* ---- repeated faults */

/*
 * The nodes start in random order within SPREAD seconds. If they formed separate swarms, they would miss the optimum.
 */
START_TEST(nodes_gather)
{
    p2p_random random = p2p_random_open((uint64_t)_i, 0, 0, P2P_STREAM_CHANNEL);
    const size_t n = 16;
    double draws[2 * SWARM_NODES_MAX];
    size_t left[SWARM_NODES_MAX];

    p2p_random_uniform(&random, 2 * n, draws);
    for (size_t i = 0; i < n; i++)
        left[i] = i;
    begin(n, KEYS("tolerance=1e-12"));
    for (size_t i = n; i > 0; i--) {
        const size_t at = (size_t)(draws[i - 1] * (double)i);

        usleep((useconds_t)(draws[n + i - 1] * 1e6 * SPREAD / (double)n));
        crowd_start(&c, left[at], NULL);
        left[at] = left[i - 1];
    }
    end(P2P_END_TOLERANCE);
}
END_TEST

/* In the long form, the other nodes' memory may grow by at most SLACK during the second half of the kills. */
START_TEST(a_node_is_killed_many_times)
{
    const int kills = at_length ? KILLS : FEW;
    const size_t victim = (size_t)_i;
    long held[SWARM_NODES_MAX];

    begin(NODES, KEYS("compressor=qinf:bits=2", "return-timeout=0", "round-timeout=60"));
    crowd_start_all(&c);
    for (int i = 0; i < kills; i++) {
        crowd_until_whole(&c, GAP);
        if (i == kills / 2)
            memcpy(held, c.allocated, sizeof held);
        crowd_signal(&c, victim, SIGKILL);
        crowd_start(&c, victim, NULL);
    }
    crowd_until_whole(&c, 500);
    for (size_t i = 0; i < c.n && at_length; i++)
        ck_with_log(&c.seen, i == victim || c.allocated[i] <= held[i] + SLACK,
                    "node %zu has grown from %ld to %ld KiB", i, held[i], c.allocated[i]);
    crowd_signal(&c, 0, SIGTERM);
    end(P2P_END_STOPPED);
}
END_TEST

/* ---- long faults */

/* All nodes follow its pace, and none counts it as failed. */
START_TEST(a_node_is_slow)
{
    begin(6, KEYS("tolerance=1e-12", "round-timeout=30", "max-round-timeout=60"));
    c.pause[2] = SLOWER * pace;
    crowd_start_all(&c);
    crowd_until_over(&c);
    ck_with_log(&c.seen, strstr(c.seen.log, "absent") == NULL, "%s", "somebody was lost");
    end(P2P_END_TOLERANCE);
}
END_TEST

START_TEST(a_node_is_stopped)
{
    begin(NODES, KEYS("tolerance=1e-12"));
    crowd_start_all(&c);
    crowd_until_round(&c, 2, GAP);
    crowd_signal(&c, 2, SIGSTOP);
    crowd_until_log(&c, "node 1: node 2 is absent");
    sleep(STOPPED);
    crowd_signal(&c, 2, SIGCONT);
    end(P2P_END_TOLERANCE);
}
END_TEST

/* A partition separates rows 0 and 1 of the torus from rows 2 and 3. */
START_TEST(a_torus_is_parted)
{
    begin(16, KEYS("tolerance=1e-12", "topology=torus:rows=4,cols=4"));
    crowd_relay(&c);
    crowd_start_all(&c);
    crowd_until_round(&c, 0, GAP);
    for (uint32_t i = 0; i < 8; i++)
        for (uint32_t j = 8; j < 16; j++)
            crowd_order_both(
                &c, (relay_order){ .from = i, .to = j, .fault = RELAY_STALL, .amount = 0, .seconds = PARTED });
    crowd_until_log(&c, "node 0: node 12 is absent");
    crowd_outlast_faults(&c);
    end(P2P_END_TOLERANCE);
}
END_TEST

int
main(void)
{
    const char *faults = getenv("FAULTS");
    Suite *suite = suite_create("endurance");
    TCase *again = tcase_create("again"), *lasting = tcase_create("lasting"), *starts = tcase_create("starts");

    at_length = faults != NULL && strcmp(faults, "long") == 0;
    tcase_set_timeout(again, 600);
    tcase_add_loop_test(again, a_node_is_killed_many_times, 0, at_length ? NODES : 1);
    suite_add_tcase(suite, again);
    tcase_set_timeout(lasting, 600);
    tcase_add_test(lasting, a_node_is_slow);
    if (at_length) {
        tcase_add_test(lasting, a_node_is_stopped);
        tcase_add_test(lasting, a_torus_is_parted);
    }
    suite_add_tcase(suite, lasting);
    tcase_set_timeout(starts, 600);
    tcase_add_loop_test(starts, nodes_gather, 0, at_length ? STARTS : 0);
    suite_add_tcase(suite, starts);
    return run_suites(1, &suite);
}
