/*
 * Network faults in a ring of real processes (a "crowd"), injected by a relay that forwards all their connections.
 * Each swarm must still reach the optimum of all its nodes, without a hang or a leak.
 *
 * FAULT_SEEDS=N also runs N random fault schedules for each method (make check-faults).
 */
#include "processes.h"

#include <p2popt/random.h>
#include <signal.h>
#include <stdlib.h>

enum { N = 6, GAP = 20, EVENTS = 6 };

static crowd c;

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static void
begin(int secure, const char *const *keys)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = N, .scheme = "tcp", .secure = secure }, keys);
    crowd_relay(&c);
    for (size_t i = 0; i < N; i++)
        c.pause[i] = 0.001; /* leaves the machine to others while a fault takes its time */
    crowd_start_all(&c);
    crowd_until_round(&c, 0, GAP);
}

/* All nodes have rejoined, have reached the common optimum, and have leaked nothing. */
static void
end_whole(double distance)
{
    crowd_outlast_faults(&c);
    crowd_stop_at_optimum(&c, 0, 500, distance);
    crowd_finish(&c);
}

/* ---- every fault once, each on another edge of one swarm */

static const struct {
    relay_order order; /* from, to, fault, amount (see relay.h), seconds */
    const char *said;  /* the fault lasts until this is in the log; NULL: for its own duration */
} single[] = {
    { { 0, 1, RELAY_DELAY, 0.02, 0.2 }, NULL },
    { { 1, 2, RELAY_THROTTLE, 20000, 0.2 }, NULL },
    { { 2, 3, RELAY_STALL, 0, 0 }, "node 2 is absent from round" },
    { { 3, 4, RELAY_CUT, 0, 0 }, "node 3 is absent from round" },
    { { 4, 5, RELAY_TRUNCATE, 0, 0.5 }, NULL }, /* a new connection resumes, so nobody need be absent */
    { { 5, 0, RELAY_CORRUPT, 500, 1.5 }, NULL },
};

START_TEST(edges_recover)
{
    begin(1, KEYS("rounds=4000000000", "round-timeout=0.5"));
    for (size_t i = 0; i < sizeof single / sizeof *single; i++) {
        if (single[i].said != NULL)
            crowd_order_until(&c, single[i].order, single[i].said);
        else
            crowd_order_both(&c, single[i].order);
        crowd_outlast_faults(&c);
    }
    end_whole(1e-6);
}
END_TEST

/* Two links stall until the ring has split into halves, which must merge again afterwards. */
START_TEST(a_partition_heals)
{
    begin(1, KEYS("rounds=4000000000", "round-timeout=0.5"));
    crowd_order_both(&c, (relay_order){ .from = 0, .to = 5, .fault = RELAY_STALL, .amount = 0, .seconds = 3600 });
    crowd_order_until(&c, (relay_order){ .from = 2, .to = 3, .fault = RELAY_STALL, .amount = 0, .seconds = 0 },
                      "3 of 6 nodes are reachable");
    crowd_order_both(&c, (relay_order){ .from = 0, .to = 5, .fault = RELAY_NOTHING, .amount = 0, .seconds = 0 });
    end_whole(1e-6);
}
END_TEST

/*
 * A site that the run needs keeps its edges, so its connections must be replaced although no edge has timed out. With a
 * third node, the first edge that works again would make the other look like a cut link, which may be dropped.
 */
START_TEST(forgotten_connections_of_a_needed_site_are_replaced)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = 2, .scheme = "tcp", .secure = 1 },
                  KEYS("topology=complete", "method=acold", "tolerance=1e-10", "report-every=1"));
    crowd_relay(&c);
    for (size_t i = 0; i < c.n; i++)
        c.pause[i] = 0.02;
    crowd_start_all(&c);
    crowd_until_round(&c, 0, 2);
    crowd_order_both(&c, (relay_order){ .from = 0, .to = 1, .fault = RELAY_FORGET });
    crowd_until_over(&c);
    ck_with_log(&c.seen, c.status[0] == P2P_OK && strstr(c.seen.log, "is absent") == NULL, "%s",
                "an edge has failed");
    crowd_finish(&c);
}
END_TEST

/*
 * Link 0-1 stalls four times for 100 rounds, which must proceed without a timeout. It is then cut twice, so that
 * messages are lost.
 */
START_TEST(a_swarm_that_skips_stragglers_survives_a_flapping_link)
{
    begin(1, KEYS("rounds=4000000000", "report-every=10", "straggler-timeout=auto", "method=acold"));
    for (int flap = 0; flap < 6; flap++) {
        crowd_order_both(
            &c, (relay_order){
                    .from = 0, .to = 1, .fault = flap < 4 ? RELAY_STALL : RELAY_CUT, .amount = 0, .seconds = 3600 });
        crowd_until_round(&c, 0, c.round[0] + 100);
        if (flap < 4)
            ck_with_log(&c.seen, strstr(c.seen.log, "is absent") == NULL, "%s",
                        "the rounds have waited for a timeout");
        crowd_order_both(&c, (relay_order){ .from = 0, .to = 1, .fault = RELAY_NOTHING, .amount = 0, .seconds = 0 });
        crowd_until_round(&c, 0, c.round[0] + 50);
    }
    end_whole(1e-6);
}
END_TEST

/* ---- random schedules */

static const struct {
    const char *method, *compressor;
    double distance; /* allowed from the optimum; loose for the inexact methods */
} settings[] = {
    { "method=cold", "compressor=qinf:bits=2", 1e-5 },    { "method=lead", "compressor=qinf:bits=2", 1e-5 },
    { "method=dgd:order=atc", "compressor=identity", 1 }, { "method=choco", "compressor=topk:k=50%", 1 },
    { "method=beer", "compressor=qinf:bits=2", 1e-5 },    { "method=acold", "compressor=qinf:bits=4", 1e-5 },
    { "method=tree-lbfgs", "compressor=auto", 1e-5 },
};
enum { SETTINGS = sizeof settings / sizeof *settings };

static relay_order
draw(p2p_random *random)
{
    static const double amounts[RELAY_FAULTS] = { 0, 0.01, 50000, 0, 0, 0, 2000 };
    relay_fault fault;
    uint32_t words[3];

    p2p_random_words(random, 3, words);
    fault = (relay_fault)(1 + words[1] % (RELAY_FAULTS - 1));
    return (relay_order){ .from = words[0] % N,
                          .to = (words[0] + 1) % N,
                          .fault = fault,
                          .amount = amounts[fault],
                          .seconds = 0.1 + words[2] % 1500 / 1e3 };
}

/* Links fail one after the other, and in the middle a node is killed and started again. */
START_TEST(a_swarm_survives_its_schedule)
{
    const uint64_t seed = (uint64_t)_i / SETTINGS;
    p2p_random random = p2p_random_open(seed, 0, 0, P2P_STREAM_CHANNEL);
    const char *method = settings[_i % SETTINGS].method, *compressor = settings[_i % SETTINGS].compressor;
    uint32_t victim;

    p2p_random_words(&random, 1, &victim);
    victim = 1 + victim % (N - 1);
    begin(1, KEYS("rounds=4000000000", "round-timeout=1", method, compressor));
    for (int i = 0; i < EVENTS; i++) {
        crowd_order_both(&c, draw(&random));
        if (i == EVENTS / 2) {
            crowd_signal(&c, victim, SIGKILL);
            crowd_start(&c, victim, NULL);
        }
        crowd_until_round(&c, 0, c.round[0] + GAP);
    }
    end_whole(settings[_i % SETTINGS].distance);
}
END_TEST

int
main(void)
{
    const char *seeds = getenv("FAULT_SEEDS");
    Suite *suite = suite_create("faults");
    TCase *tc = tcase_create("faults"), *stragglers = tcase_create("stragglers"), *proxy = tcase_create("proxy");

    tcase_set_timeout(tc, 300);
    tcase_add_test(tc, edges_recover);
    tcase_add_test(tc, a_partition_heals);
    tcase_add_loop_test(tc, a_swarm_survives_its_schedule, 0, seeds ? SETTINGS * atoi(seeds) : 0);
    suite_add_tcase(suite, tc);
    tcase_set_timeout(stragglers, 300);
    tcase_add_test(stragglers, a_swarm_that_skips_stragglers_survives_a_flapping_link);
    suite_add_tcase(suite, stragglers);
    tcase_set_timeout(proxy, 300);
    tcase_add_test(proxy, forgotten_connections_of_a_needed_site_are_replaced);
    suite_add_tcase(suite, proxy);
    return run_suites(1, &suite);
}
