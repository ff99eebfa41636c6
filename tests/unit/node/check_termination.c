/* The stop agreement on a whole graph: all nodes end after the same round, when all have converged. */
#include "core/node/agreement/termination.h"
#include "core/wire/header.h"
#include "post_office.h"
#include "swarms.h"

enum { MOST = 12 };

typedef struct {
    uint32_t n, diameter;
    int edge[MOST][MOST];
} graph;

/* The arguments of p2pi_termination_close for a round in which vectors were sent. */
typedef struct {
    uint32_t completed, diameter;
    bool votes, decides;
} round_end;

static void
close_round(p2pi_termination *s, round_end r)
{
    p2pi_termination_close(s, r.completed, true, r.votes, r.decides, r.diameter);
}

static graph
path(uint32_t n)
{
    graph g = { .n = n, .diameter = n - 1 };

    for (uint32_t i = 0; i + 1 < n; i++)
        g.edge[i][i + 1] = g.edge[i + 1][i] = 1;
    return g;
}

static graph
ring(uint32_t n)
{
    graph g = path(n);

    g.diameter = n / 2;
    g.edge[0][n - 1] = g.edge[n - 1][0] = 1;
    return g;
}

/*
 * Run rounds until every node has ended. Node i votes for the end from round votes_from[i] on, and asked to stop in asked[i].
 * Vectors are sent in every `every`-th round.
 */
static void
vote(const graph *g, uint32_t every, const uint32_t *votes_from, const uint32_t *asked, uint32_t *ended,
     p2pi_termination *s)
{
    for (uint32_t i = 0; i < g->n; i++) {
        p2pi_termination_start(&s[i]);
        ended[i] = 0;
    }
    for (uint32_t k = 0; k < 200; k++) {
        const int exchanged = k % every == 0;
        p2pi_termination sent[MOST];

        memcpy(sent, s, sizeof sent);
        for (uint32_t i = 0; i < g->n; i++) {
            if (ended[i] > 0)
                continue;
            for (uint32_t j = 0; j < g->n; j++)
                if (exchanged && g->edge[i][j])
                    p2pi_termination_merge_votes(&s[i], sent[j].end_count, sent[j].stop);
            p2pi_termination_close(&s[i], k + 1, exchanged, k >= votes_from[i], k == asked[i], g->diameter);
            if (s[i].stop <= k + 1)
                ended[i] = k + 1;
        }
    }
}

/*
 * The last vote comes in round 40. It needs one diameter to become known and the stop round another, plus a round
 * each.
 */
START_TEST(all_end_together_after_all_have_voted)
{
    graph graphs[] = { ring(8), path(7), ring(3), path(2) };
    const graph *g = &graphs[_i];
    uint32_t votes_from[MOST], asked[MOST], ended[MOST];
    p2pi_termination s[MOST];

    for (uint32_t last = 0; last < g->n; last++) {
        for (uint32_t i = 0; i < g->n; i++) {
            votes_from[i] = i == last ? 40 : 5 + i;
            asked[i] = P2PI_NEVER;
        }
        vote(g, 1, votes_from, asked, ended, s);
        for (uint32_t i = 0; i < g->n; i++)
            ck_assert_uint_eq(ended[i], ended[0]);
        ck_assert_uint_gt(ended[0], 40);
        ck_assert_uint_le(ended[0], 40 + 2 * g->diameter + 2);
    }
}
END_TEST

/*
 * One node is asked in its 11th round, and the next one a round later. The earlier request wins, and needs one
 * diameter.
 */
START_TEST(a_request_reaches_all)
{
    graph graphs[] = { ring(8), path(7), ring(3), path(2) };
    const graph *g = &graphs[_i];
    uint32_t votes_from[MOST], asked[MOST], ended[MOST];
    p2pi_termination s[MOST];

    for (uint32_t who = 0; who < g->n; who++) {
        for (uint32_t i = 0; i < g->n; i++) {
            votes_from[i] = P2PI_NEVER;
            asked[i] = i == (who + 1) % g->n ? 11 : P2PI_NEVER;
        }
        asked[who] = 10;
        vote(g, 1, votes_from, asked, ended, s);
        for (uint32_t i = 0; i < g->n; i++)
            ck_assert_uint_eq(ended[i], 11 + g->diameter);
    }
}
END_TEST

/* Nodes that send vectors in every third round only, as scaffnew does in random rounds. */
START_TEST(rounds_without_vectors_carry_no_votes)
{
    graph graphs[] = { ring(8), path(7), ring(3), path(2) };
    const graph *g = &graphs[_i];
    uint32_t votes_from[MOST], asked[MOST], ended[MOST];
    p2pi_termination s[MOST];

    for (uint32_t who = 0; who < g->n; who++)
        for (int request = 0; request < 2; request++) {
            for (uint32_t i = 0; i < g->n; i++) {
                const uint32_t calm = i == who ? 40 : 5 + i;

                votes_from[i] = request ? P2PI_NEVER : calm;
                asked[i] = request && i == who ? 40 : P2PI_NEVER;
            }
            vote(g, 3, votes_from, asked, ended, s);
            for (uint32_t i = 0; i < g->n; i++)
                ck_assert_uint_eq(ended[i], ended[0]);
            ck_assert_uint_gt(ended[0], 40);
        }
}
END_TEST

START_TEST(no_node_ends_while_one_does_not_vote)
{
    graph g = ring(8);
    uint32_t votes_from[MOST] = { 0 }, asked[MOST], ended[MOST];
    p2pi_termination s[MOST];

    memset(asked, 0xff, sizeof asked);
    votes_from[3] = P2PI_NEVER;
    vote(&g, 1, votes_from, asked, ended, s);
    for (uint32_t i = 0; i < g.n; i++)
        ck_assert_uint_eq(ended[i], 0);
}
END_TEST

START_TEST(a_node_alone_ends_at_once)
{
    p2pi_termination s;

    p2pi_termination_start(&s);
    close_round(&s, (round_end){ .completed = 1, .votes = false });
    ck_assert_uint_eq(s.stop, P2PI_NEVER);
    close_round(&s, (round_end){ .completed = 2, .votes = true });
    ck_assert_uint_eq(s.stop, 2);
}
END_TEST

/* Neither a later stop round nor one beyond the largest round number replaces round 30. */
START_TEST(the_earlier_round_wins)
{
    p2pi_termination s;

    p2pi_termination_start(&s);
    p2pi_termination_merge_stop(&s, 30);
    p2pi_termination_merge_stop(&s, 40);
    close_round(&s, (round_end){ .completed = P2PI_NEVER - 2, .decides = true, .diameter = 1000 });
    ck_assert(s.stop == 30);
}
END_TEST

static char *
no_reply(void *user)
{
    return user;
}

/* Node 0 receives an enquiry over a connection with the key of the node `key`. It announces another in 49 days. */
static p2p_end
end_after_enquiry(post_office *office, uint32_t key, uint32_t sender, unsigned flags)
{
    uint8_t bytes[P2PI_HEADER_BYTES];
    const p2pi_header h = { .kind = P2PI_ENQUIRY, .flags = flags, .sender = sender, .round = UINT32_MAX };
    message l = { key, 0, &(p2pi_packet){ .bytes = bytes, .len = sizeof bytes } };

    p2pi_header_write(&h, bytes);
    l = office_copy(&l);
    office_wait(office, office->now + 1);
    office_deliver(office, &l);
    return p2pi_machine_look(office->machine[0]).end;
}

/* Node 0 ignores another member, a member that claims to be node 0, and its own enquiry without the flag. */
START_TEST(only_its_own_key_stops_a_node_by_an_enquiry)
{
    p2p_swarm *swarm = swarm_of(OFFICE_NODES, (const char *const[]){ "problem=quadratic:dim=4", NULL });
    static post_office office;

    ck_assert_int_eq(office_open(&office, swarm), P2P_OK);
    office.on_ask = no_reply;
    ck_assert_int_eq(office_start(&office, 0), P2P_OK);
    ck_assert_int_eq(end_after_enquiry(&office, 1, 1, P2PI_FLAG_STOP), P2P_END_NONE);
    ck_assert_int_eq(end_after_enquiry(&office, 2, 0, P2PI_FLAG_STOP), P2P_END_NONE);
    ck_assert_int_eq(end_after_enquiry(&office, 0, 0, 0), P2P_END_NONE);
    ck_assert_int_eq(end_after_enquiry(&office, 0, 0, P2PI_FLAG_STOP), P2P_END_STOPPED);
    office_close(&office);
    p2p_swarm_destroy(&swarm);
}
END_TEST

/* The enquiries come once a second. Only those before the end count, and each for 10 s at most. */
START_TEST(enquiries_delay_an_exit_by_at_most_10_seconds)
{
    p2p_swarm *swarm = swarm_of(OFFICE_NODES, (const char *const[]){ "problem=quadratic:dim=4", NULL });
    static post_office office;

    ck_assert_int_eq(office_open(&office, swarm), P2P_OK);
    office.on_ask = no_reply;
    ck_assert_int_eq(office_start(&office, 0), P2P_OK);
    ck_assert_int_eq(end_after_enquiry(&office, 0, 0, P2PI_FLAG_STOP), P2P_END_STOPPED);
    const double end = office.now;

    while (p2pi_machine_serve_watchers(office.machine[0], office.now) && office.now < end + 20)
        end_after_enquiry(&office, 1, 1, 0);
    ck_assert_double_eq_tol(office.now - end, 10, 0.5);
    office_close(&office);
    p2p_swarm_destroy(&swarm);
}
END_TEST

Suite *
termination_suite(void)
{
    Suite *suite = suite_create("termination");
    TCase *tc = tcase_create("agreement");

    tcase_add_loop_test(tc, all_end_together_after_all_have_voted, 0, 4);
    tcase_add_loop_test(tc, a_request_reaches_all, 0, 4);
    tcase_add_loop_test(tc, rounds_without_vectors_carry_no_votes, 0, 4);
    tcase_add_test(tc, no_node_ends_while_one_does_not_vote);
    tcase_add_test(tc, a_node_alone_ends_at_once);
    tcase_add_test(tc, the_earlier_round_wins);
    tcase_add_test(tc, only_its_own_key_stops_a_node_by_an_enquiry);
    tcase_add_test(tc, enquiries_delay_an_exit_by_at_most_10_seconds);
    suite_add_tcase(suite, tc);
    return suite;
}
