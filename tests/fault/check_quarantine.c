/*
 * In a ring of eight processes, node 3 sends invalid messages from round FROM on. Its two neighbours must each
 * quarantine it once, and the honest nodes must reach the optimum of their own data. The memory that the attack costs
 * its neighbours is bounded; see doc/SECURITY.md.
 */
#include "processes.h"

#include <arpa/inet.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

enum { N = 8, ATTACKER = 3, FROM = 20, IDLE = 40 /* connections to each node */ };

static crowd c;

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static size_t
count_lines(const char *text)
{
    size_t count = 0;

    for (const char *at = c.seen.log; (at = strstr(at, text)) != NULL; at++)
        count++;
    return count;
}

static bool
honest_node_is_absent(void)
{
    for (size_t i = 0; i < N; i++) {
        const size_t attackers = i == ATTACKER - 1 || i == ATTACKER + 1;

        if (i != ATTACKER && c.absent[i] > attackers)
            return true;
    }
    return false;
}

/* Some attacks end only by a timeout. It may also expire for a slow honest node, and then the count begins again. */
static void
run_with_all_honest_nodes(uint32_t rounds)
{
    uint32_t from = c.made[0];

    while (c.made[0] < from + rounds) {
        crowd_listen(&c);
        if (honest_node_is_absent())
            from = c.made[0];
    }
}

static void
expect_honest_optimum(void)
{
    const int honest[N] = { 1, 1, 1, 0, 1, 1, 1, 1 };

    for (size_t i = 0; i < N; i++)
        ck_with_log(&c.seen, i == ATTACKER || distance_of(&c.seen, i, N, honest) <= 1e-4,
                    "node %zu is %g from the optimum", i, distance_of(&c.seen, i, N, honest));
}

/* Node 0 is not a neighbour of the attacker, so its memory use is the baseline. */
static void
expect_honest_end(void)
{
    for (size_t i = 0; i < N; i++) {
        if (i == ATTACKER)
            continue;
        ck_with_log(&c.seen, c.status[i] == P2P_OK, "node %zu: %s", i, c.message[i]);
        ck_with_log(&c.seen, c.allocated[i] <= c.allocated[0] + 4096, "node %zu has allocated %ld KiB, node 0 %ld", i,
                    c.allocated[i], c.allocated[0]);
    }
}

static void
suffer(spoil how, int secure)
{
    const oddity attacker = { .how = how, .from = FROM };
    size_t absences;

    crowd_prepare(&c, (crowd_setup){ .nodes = N, .scheme = "tcp", .secure = secure },
                  KEYS("rounds=4000000000", "round-timeout=1"));
    for (size_t i = 0; i < N; i++)
        c.pause[i] = 0.001;
    for (size_t i = 0; i < N; i++)
        crowd_start(&c, i, i == ATTACKER ? &attacker : NULL);
    crowd_until_log(&c, "node 2: node 3 is quarantined");
    crowd_until_log(&c, "node 4: node 3 is quarantined");
    run_with_all_honest_nodes(250);
    expect_honest_optimum();
    absences = count_lines("is absent");
    crowd_signal(&c, ATTACKER, SIGKILL);
    crowd_signal(&c, 0, SIGTERM);
    crowd_until_over(&c);
    expect_honest_end();
    if (count_lines("is absent") == absences) /* a timeout in the last rounds moves the optimum */
        expect_honest_optimum();
    ck_with_log(&c.seen, count_lines("node 3 is quarantined") == 2, "node 3 is named %zu times",
                count_lines("node 3 is quarantined"));
    crowd_finish(&c);
}

START_TEST(an_encrypted_swarm_quarantines_an_attacker)
{
    suffer((spoil)_i, 1);
}
END_TEST

/* Only the connection identifies the sender of an unreadable message. */
START_TEST(an_open_swarm_quarantines_an_attacker)
{
    suffer(SPOIL_HEADER, 0);
}
END_TEST

/*
 * Strangers connect before the nodes do, send the first 0 to 10 bytes of a ZeroMQ (ZMTP 3) greeting, and fall silent.
 */
START_TEST(silent_strangers_delay_no_node)
{
    static const uint8_t greeting[] = { 0xff, 0, 0, 0, 0, 0, 0, 0, 1, 0x7f, 3 };
    int idle[N][IDLE];

    crowd_prepare(&c, (crowd_setup){ .nodes = N, .scheme = "tcp", .secure = 1 }, KEYS("rounds=300"));
    for (size_t i = 0; i < N; i++)
        for (size_t k = 0; k < IDLE; k++) {
            const struct sockaddr_in to = { .sin_family = AF_INET,
                                            .sin_addr.s_addr = htonl(INADDR_LOOPBACK),
                                            .sin_port = htons(c.port[i]) };

            idle[i][k] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
            ck_assert_int_eq(connect(idle[i][k], (const struct sockaddr *)&to, sizeof to), 0);
            ck_assert_int_eq(write(idle[i][k], greeting, k % sizeof greeting), k % sizeof greeting);
        }
    crowd_start_all(&c);
    crowd_until_over(&c);
    for (size_t i = 0; i < N; i++) {
        ck_with_log(&c.seen, c.status[i] == P2P_OK && c.seen.round[i] == 300, "node %zu: %s", i, c.message[i]);
        for (size_t k = 0; k < IDLE; k++)
            close(idle[i][k]);
    }
    crowd_finish(&c);
}
END_TEST

/* The playback run reuses the keys of the recording run. */
static void
run_five(const oddity *member)
{
    static p2p_identity keys[5];

    crowd_prepare(&c, (crowd_setup){ .nodes = 5, .scheme = "tcp", .secure = 1 },
                  KEYS("topology=complete", "method=robust-gossip", "aggregator=trimmed-mean:f=1", "rounds=24",
                       "round-timeout=3"));
    if (member->how == SPOIL_RECORD)
        memcpy(keys, c.identity, sizeof keys);
    memcpy(c.identity, keys, sizeof keys);
    for (size_t i = 0; i < 5; i++)
        crowd_start(&c, i, i == ATTACKER ? member : NULL);
    crowd_until_over(&c);
    for (size_t i = 0; i < 5; i++)
        ck_with_log(&c.seen, i == ATTACKER || (c.seen.end[i] == P2P_END_ROUNDS && c.seen.round[i] == 24),
                    "node %zu: %s", i, c.message[i]);
    crowd_finish(&c);
}

/*
 * Node 3 records its messages in one run, and replays them in round 15 of the next. Its attack in the first run
 * changes the honest nodes' vectors, so the recording contradicts the second run. No honest node may be blamed.
 */
START_TEST(a_member_gains_nothing_from_recordings)
{
    spoiler_insert_tape();
    run_five(&(oddity){ .how = SPOIL_RECORD, .byzantine = "zero@3" });
    run_five(&(oddity){ .how = SPOIL_PLAYBACK, .from = 15 });
    ck_log(&c.seen, "node 3 is absent from round 1");
    ck_with_log(&c.seen, count_lines("is quarantined") == count_lines("node 3 is quarantined"), "%s",
                "an honest node is accused");
}
END_TEST

/*
 * Node 1 restarts, and the relay then replays the handshake of its earlier session. If node 2 accepted it, it would
 * log a second restart.
 */
START_TEST(a_relay_gains_nothing_from_recordings)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = 4, .scheme = "tcp", .secure = 1 },
                  KEYS("rounds=4000000000", "round-timeout=1"));
    crowd_relay(&c);
    for (size_t i = 0; i < 4; i++)
        c.pause[i] = 0.001;
    crowd_start_all(&c);
    crowd_until_round(&c, 0, 20);
    crowd_signal(&c, 1, SIGKILL);
    crowd_start(&c, 1, NULL);
    crowd_until_log(&c, "node 2: node 1 is back");
    crowd_until_whole(&c, 20);
    c.seen.log[0] = '\0';
    crowd_order_until(&c, (relay_order){ .from = 1, .to = 2, .fault = RELAY_REPLAY, .amount = 0, .seconds = 0 },
                      "node 2: node 1 is absent");
    crowd_outlast_faults(&c);
    crowd_stop_at_optimum(&c, 0, 150, 1e-4);
    ck_with_log(&c.seen, count_lines("restarted") + count_lines("bad message") == 0, "%s",
                "a recorded message has reached a node");
    crowd_finish(&c);
}
END_TEST

/* Faults of links are not attacks, so no node is accused. Nor is one if a timeout expires early. */
START_TEST(honest_nodes_are_not_exposed)
{
    crowd_prepare(&c, (crowd_setup){ .nodes = N, .scheme = "tcp", .secure = 1 },
                  KEYS("rounds=4000000000", "round-timeout=0.5"));
    crowd_relay(&c);
    for (size_t i = 0; i < N; i++)
        c.pause[i] = 0.001;
    crowd_start_all(&c);
    crowd_until_round(&c, 0, 20);
    crowd_order(&c, (relay_order){ .from = 1, .to = 2, .fault = RELAY_CUT, .amount = 0, .seconds = 0.2 });
    crowd_order_until(&c, (relay_order){ .from = 5, .to = 6, .fault = RELAY_STALL, .amount = 0, .seconds = 0 },
                      "node 5: node 6 is absent");
    crowd_signal(&c, 4, SIGKILL);
    crowd_start(&c, 4, NULL);
    crowd_outlast_faults(&c);
    crowd_until_whole(&c, 100);
    crowd_signal(&c, 0, SIGTERM);
    crowd_until_over(&c);
    ck_with_log(&c.seen, count_lines("quarantined") + count_lines("bad message") == 0, "%s", "somebody is accused");
    crowd_finish(&c);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("quarantine");
    TCase *bytes = tcase_create("bytes"), *honest = tcase_create("honest");

    tcase_set_timeout(bytes, 300);
    tcase_add_loop_test(bytes, an_encrypted_swarm_quarantines_an_attacker, SPOIL_HEADER, SPOILS);
    tcase_add_test(bytes, an_open_swarm_quarantines_an_attacker);
    tcase_add_test(bytes, silent_strangers_delay_no_node);
    suite_add_tcase(suite, bytes);
    tcase_set_timeout(honest, 300);
    tcase_add_test(honest, a_member_gains_nothing_from_recordings);
    tcase_add_test(honest, a_relay_gains_nothing_from_recordings);
    tcase_add_test(honest, honest_nodes_are_not_exposed);
    suite_add_tcase(suite, honest);
    return run_suites(1, &suite);
}
