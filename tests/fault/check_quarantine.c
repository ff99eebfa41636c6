/*
 * One node of eight sends what no honest node would. The others name it once each, quarantine it, and end at the
 * optimum of their own; what it makes its neighbours hold stays within the bound of p2popt-node(1).
 */
#include "processes.h"
#include "wire/signed_digest.h"

#include <arpa/inet.h>
#include <signal.h>
#include <sodium.h>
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

static void
expect_honest_end(void)
{
    const int honest[N] = { 1, 1, 1, 0, 1, 1, 1, 1 };

    for (size_t i = 0; i < N; i++) {
        if (i == ATTACKER)
            continue;
        ck_with_log(&c.seen, c.status[i] == P2P_OK, "node %zu: %s", i, c.message[i]);
        ck_with_log(&c.seen, distance_of(&c.seen, i, N, honest) <= 1e-4, "node %zu is %g from the optimum", i,
                    distance_of(&c.seen, i, N, honest));
        ck_with_log(&c.seen, c.allocated[i] <= c.allocated[0] + 4096, "node %zu has allocated %ld KiB, node 0 %ld", i,
                    c.allocated[i], c.allocated[0]);
    }
}

static void
suffer(spoil how, int secure)
{
    const oddity attacker = { .how = how, .from = FROM };

    crowd_prepare(&c, N, "tcp", secure, KEYS("rounds=4000000000", "round-timeout=1"));
    for (size_t i = 0; i < N; i++)
        c.pause[i] = 0.001;
    for (size_t i = 0; i < N; i++)
        crowd_start(&c, i, i == ATTACKER ? &attacker : NULL);
    crowd_until_log(&c, "node 2: node 3 is quarantined");
    crowd_until_log(&c, "node 4: node 3 is quarantined");
    crowd_until_round(&c, 0, c.round[0] + 250);
    crowd_signal(&c, ATTACKER, SIGKILL);
    crowd_signal(&c, 0, SIGTERM);
    crowd_until_over(&c);
    expect_honest_end();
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

/* They connect first, begin a greeting, and never end it. */
START_TEST(silent_strangers_delay_no_node)
{
    static const uint8_t greeting[] = { 0xff, 0, 0, 0, 0, 0, 0, 0, 1, 0x7f, 3 };
    int idle[N][IDLE];

    crowd_prepare(&c, N, "tcp", 1, KEYS("rounds=300"));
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

/* Node 3 sends different vectors to even and odd neighbours, and signs both. The proof reaches all nodes. */
static const struct {
    const char *topology;
    int knows_it[N]; /* as a neighbour */
} places[] = {
    { "topology=complete", { 1, 1, 1, 0, 1, 1, 1, 1 } },
    { "topology=hypercube:dim=3", { 0, 1, 1, 0, 0, 0, 0, 1 } },
};

/* The log of a node has two messages of node 0 with valid signatures, which differ only in their digests. */
static void
expect_proof(size_t rank)
{
    uint8_t secret[P2PI_SIGNING_SECRET], key[P2PI_SIGNING_PUBLIC], bytes[P2PI_SIGNED_DIGEST_TEXT],
        text[2][P2PI_SIGNED_DIGEST_TEXT];
    unsigned long long len = 0;

    ck_ok(p2pi_signing_keys(&c.identity[0], secret, key));
    for (int part = 0; part < 2; part++) {
        const char *hex;
        char start[80];
        size_t count;

        snprintf(start, sizeof start, "node %zu: proof against node 0, part %d of 2: ", rank, part + 1);
        ck_log(&c.seen, start);
        hex = strstr(c.seen.log, start) + strlen(start);
        ck_assert_int_eq(sodium_hex2bin(bytes, sizeof bytes, hex, strcspn(hex, "\n"), NULL, &count, NULL), 0);
        ck_assert_int_eq(crypto_sign_open(text[part], &len, bytes, count, key), 0);
    }
    ck_assert_mem_eq(text[0], text[1], len - P2PI_DIGEST);
    ck_assert_mem_ne(text[0], text[1], len);
}

/* The run has only two intervals. On the ring, the two digests meet opposite the attacker. */
START_TEST(all_have_the_proof_within_two_intervals)
{
    const oddity attacker = { .byzantine = "equivocate@0" };

    crowd_prepare(
        &c, _i < 2 ? N : N - 1, "tcp", 1,
        KEYS("rounds=16", "digest-every=8", "connect-timeout=30", _i < 2 ? places[_i].topology : "topology=ring"));
    for (size_t i = 0; i < c.n; i++)
        crowd_start(&c, i, i == 0 ? &attacker : NULL);
    for (size_t i = 1; i < c.n; i++)
        while (!c.over[i])
            crowd_listen(&c);
    crowd_signal(&c, 0, SIGKILL);
    for (size_t i = 1; i < c.n; i++)
        expect_proof(i);
    crowd_finish(&c);
}
END_TEST

#define TWIN_KEYS                                                                                                    \
    "topology=ring", "method=robust-gossip", "aggregator=median", "rounds=24", "digest-every=12", "round-timeout=60"

/* This process of node 0 cannot reach one neighbour, and begins without it. */
static pid_t
start_twin(size_t hidden)
{
    char endpoint[sizeof *c.endpoint];

    strcpy(endpoint, c.endpoint[hidden]);
    strcpy(c.endpoint[hidden], "tcp://127.0.0.1:1");
    crowd_start(&c, 0, &(oddity){ .keys = KEYS(TWIN_KEYS, "connect-timeout=5") });
    strcpy(c.endpoint[hidden], endpoint);
    return c.pid[0];
}

/* Nodes 1 and 3 of a ring are connected to different processes with the key of node 0. The run has two intervals. */
START_TEST(two_processes_with_one_key_leave_a_proof)
{
    pid_t first;

    crowd_prepare(&c, 5, "tcp", 1, KEYS(TWIN_KEYS));
    c.n = 4; /* the fifth port is for the second process */
    crowd_start(&c, 1, NULL);
    crowd_start(&c, 2, NULL);
    first = start_twin(3);
    memcpy(c.endpoint[0], c.endpoint[4], sizeof *c.endpoint);
    c.listener[0] = c.listener[4];
    crowd_start(&c, 3, NULL);
    start_twin(1);
    while (!c.over[1] || !c.over[2] || !c.over[3])
        crowd_listen(&c);
    crowd_signal(&c, 0, SIGKILL);
    c.pid[0] = first;
    crowd_signal(&c, 0, SIGKILL);
    ck_log(&c.seen, "node 1: node 0 is quarantined: it equivocated: its key runs two sessions");
    ck_log(&c.seen, "node 3: node 0 is quarantined: it equivocated: its key runs two sessions");
    ck_log(&c.seen, "node 2: proof against node 0, part 2 of 2");
    crowd_finish(&c);
}
END_TEST

static void
run_five(const oddity *member)
{
    static p2p_identity keys[5];

    crowd_prepare(&c, 5, "tcp", 1,
                  KEYS("topology=complete", "method=robust-gossip", "aggregator=trimmed-mean:f=1", "rounds=24",
                       "digest-every=4", "round-timeout=3"));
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

/* The attack in the first run gives the honest nodes other vectors, and so other signed digests of the same rounds. */
START_TEST(a_member_gains_nothing_from_recordings)
{
    spoiler_insert_tape();
    run_five(&(oddity){ .how = SPOIL_RECORD, .byzantine = "zero@3" });
    run_five(&(oddity){ .how = SPOIL_PLAYBACK, .from = 15 });
    ck_log(&c.seen, "node 3 reports a digest of another session");
    ck_log(&c.seen, "node 3 is absent from round 1");
    ck_with_log(&c.seen, count_lines("proof against") == 0, "%s", "an honest node is accused");
}
END_TEST

/* Node 1 restarts, so the relay has a hello of an earlier session. If that counted, node 1 would restart twice. */
START_TEST(a_relay_gains_nothing_from_recordings)
{
    crowd_prepare(&c, 4, "tcp", 1, KEYS("rounds=4000000000", "round-timeout=1", "digest-every=4"));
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
    crowd_order_until(&c, (relay_order){ 1, 2, RELAY_REPLAY, 0, 0 }, "node 2: node 1 is absent");
    crowd_outlast_faults(&c);
    crowd_until_whole(&c, 150);
    crowd_signal(&c, 0, SIGTERM);
    crowd_until_over(&c);
    ck_with_log(&c.seen, count_lines("started again") + count_lines("bad message") + count_lines("proof") == 0, "%s",
                "a recorded message has reached a node");
    for (size_t i = 0; i < 4; i++)
        ck_assert_double_le(distance_of(&c.seen, i, 4, NULL), 1e-4);
    crowd_finish(&c);
}
END_TEST

START_TEST(a_node_that_equivocates_is_exposed)
{
    const oddity attacker = { .byzantine = "equivocate:offset=20@3" };
    char line[N][96];

    crowd_prepare(&c, N, "tcp", 1,
                  KEYS("rounds=4000000000", "round-timeout=5", "digest-every=4", places[_i].topology));
    for (size_t i = 0; i < N; i++) {
        c.pause[i] = 0.001;
        snprintf(line[i], sizeof line[i], "node %zu: node 3 is %s: it equivocated", i,
                 places[_i].knows_it[i] ? "quarantined" : "Byzantine");
    }
    for (size_t i = 0; i < N; i++)
        crowd_start(&c, i, i == ATTACKER ? &attacker : NULL);
    for (size_t i = 0; i < N; i++)
        if (i != ATTACKER)
            crowd_until_log(&c, line[i]);
    crowd_until_round(&c, 0, c.round[0] + 250);
    crowd_signal(&c, ATTACKER, SIGKILL);
    crowd_signal(&c, 0, SIGTERM);
    crowd_until_over(&c);
    expect_honest_end();
    for (size_t i = 0; i < N; i++)
        ck_with_log(&c.seen, count_lines(line[i]) == (i != ATTACKER), "\"%s\" is in the log %zu times", line[i],
                    count_lines(line[i]));
    crowd_finish(&c);
}
END_TEST

/* Faults of links are not attacks, so no node is accused. */
START_TEST(honest_nodes_are_not_exposed)
{
    crowd_prepare(&c, N, "tcp", 1, KEYS("rounds=4000000000", "round-timeout=0.5", "digest-every=4"));
    crowd_relay(&c);
    for (size_t i = 0; i < N; i++)
        c.pause[i] = 0.001;
    crowd_start_all(&c);
    crowd_until_round(&c, 0, 20);
    crowd_order(&c, (relay_order){ 1, 2, RELAY_CUT, 0, 0.2 });
    crowd_order_until(&c, (relay_order){ 5, 6, RELAY_STALL, 0, 0 }, "node 5: node 6 is absent");
    crowd_signal(&c, 4, SIGKILL);
    crowd_start(&c, 4, NULL);
    crowd_outlast_faults(&c);
    crowd_until_whole(&c, 100);
    crowd_signal(&c, 0, SIGTERM);
    crowd_until_over(&c);
    ck_with_log(&c.seen, count_lines("quarantined") + count_lines("Byzantine") + count_lines("bad message") == 0,
                "%s", "somebody is accused");
    crowd_finish(&c);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("attackers at the wire");
    TCase *bytes = tcase_create("bytes"), *digests = tcase_create("digests");

    tcase_set_timeout(bytes, 300);
    tcase_add_loop_test(bytes, an_encrypted_swarm_quarantines_an_attacker, SPOIL_HEADER, SPOILS);
    tcase_add_test(bytes, an_open_swarm_quarantines_an_attacker);
    tcase_add_test(bytes, silent_strangers_delay_no_node);
    suite_add_tcase(suite, bytes);
    tcase_set_timeout(digests, 300);
    tcase_add_loop_test(digests, a_node_that_equivocates_is_exposed, 0, 2);
    tcase_add_loop_test(digests, all_have_the_proof_within_two_intervals, 0, 3);
    tcase_add_test(digests, two_processes_with_one_key_leave_a_proof);
    tcase_add_test(digests, a_member_gains_nothing_from_recordings);
    tcase_add_test(digests, a_relay_gains_nothing_from_recordings);
    tcase_add_test(digests, honest_nodes_are_not_exposed);
    suite_add_tcase(suite, digests);
    return run_suites(1, &suite);
}
