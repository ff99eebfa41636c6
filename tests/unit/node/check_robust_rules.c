/*
 * The rules of core/node/byzantine for rare situations. Each test drives one component of node 0, with f = 1.
 *
 * Neighbour i is node i + 1, and round-timeout is 1 s. A root is a node that holds a replica of the common model. A
 * post is one node's input or vote in a Byzantine agreement, a bulletin stores and distributes the posts, and a
 * receipt tells a neighbour that its sender already has one.
 */
#include "core/base/cursor.h"
#include "core/node/byzantine/byzantine_agreement.h"
#include "core/node/byzantine/model_sync.h"
#include "core/node/byzantine/proposals.h"
#include "core/node/byzantine/shortage.h"
#include "core/node/byzantine/stalls.h"
#include "core/node/byzantine/witnesses.h"
#include "core/node/protocol/components.h"
#include "post_office.h"
#include "swarms.h"

#include <math.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

Suite *robust_rules_suite(void);

enum { NODES = 4, DEGREE = 3, TAG = 9, POST_HEAD = 12, EXCHANGES = 9 };

static post_office office;
static p2p_swarm *swarm;
static p2pi_node_state node;
static p2pi_node_edge edges[DEGREE];
static p2pi_session sessions[DEGREE];
static p2pi_outbox *outbox;
static p2pi_byzantine_agreement *inputs;

static void
open_node(size_t nodes, const char *topology)
{
    swarm = swarm_of(nodes, (const char *[]){ topology, "method=robust-gossip", "aggregator=trimmed-mean:f=1",
                                              "problem=quadratic", "round-timeout=1", "max-round-timeout=10",
                                              "connect-timeout=100", "return-timeout=0", "rounds=1000", NULL });
    ck_ok(office_open(&office, swarm));
    ck_ok(office_start(&office, 0));
    outbox = office.machine[0]->outbox;
    node = office.machine[0]->node;
    node.edges = edges;
    node.sessions = sessions;
    node.now = 0;
    for (size_t i = 0; i < DEGREE; i++) {
        edges[i] = (p2pi_node_edge){ .state = P2PI_LIVE };
        sessions[i] = (p2pi_session){ .greeted = 1, .welcomed = 1 };
    }
}

static void
open_complete(void)
{
    open_node(NODES, "topology=complete");
}

static void
close_node(void)
{
    p2pi_byzantine_agreement_destroy(&inputs);
    office_close(&office);
    p2p_swarm_destroy(&swarm);
}

/* ---- stalls */

/* Ticks at this time while the hop waits for neighbour 0. Returns P2PI_LOST if that neighbour is to be dropped. */
static p2pi_change
lag_until(p2pi_stalls *stalls, double seconds)
{
    node.now = seconds;
    p2pi_stalls_tick(stalls, 0, 1, 1);
    return p2pi_stalls_lags(stalls, 0);
}

/* A gap of 60 s between two ticks means that this node stood still, and not its neighbour. */
START_TEST(a_frozen_node_does_not_charge_its_neighbours)
{
    p2pi_stalls *stalls = p2pi_stalls_new(&node);

    ck_assert_int_eq(lag_until(stalls, 0), P2PI_NO_CHANGE);
    ck_assert_int_eq(lag_until(stalls, 60), P2PI_NO_CHANGE);
}
END_TEST

/*
 * The neighbour claims 100 s of work per round, which nobody confirms. It gets at most two timeouts, so 2.5 s
 * suffice.
 */
START_TEST(the_last_neighbour_cannot_raise_the_timeout)
{
    p2pi_stalls *stalls = p2pi_stalls_new(&node);
    p2pi_change change = P2PI_NO_CHANGE;

    edges[1].state = edges[2].state = P2PI_QUARANTINED;
    p2pi_stalls_take(stalls, &(p2pi_node_message){ .from = 0 }, &(p2pi_heartbeat){ .waits = 1, .work_ms = 100000 });
    for (int tick = 0; tick < 25 && change == P2PI_NO_CHANGE; tick++)
        change = lag_until(stalls, 0.1 * tick);
    ck_assert_int_eq(change, P2PI_LOST);
}
END_TEST

/* ---- too few vectors. The aggregator needs three, and the node waits for 10 s */

static p2p_status
round_at(p2pi_shortage *shortage, double seconds, int may_leave)
{
    node.now = seconds;
    node.round++;
    return p2pi_shortage_round(shortage, &node, may_leave);
}

/* The edge that returns after 8 s moves the deadline from 10 s to 18 s. */
START_TEST(each_restored_edge_renews_the_wait_for_vectors)
{
    p2pi_shortage shortage;

    ck_ok(p2pi_shortage_init(&shortage, &node));
    edges[0].state = edges[1].state = edges[2].state = P2PI_QUARANTINED;
    ck_ok(round_at(&shortage, 0, 0));
    edges[0].state = P2PI_LIVE;
    ck_ok(round_at(&shortage, 8, 0));
    ck_ok(round_at(&shortage, 16, 0));
    ck_fails(round_at(&shortage, 19, 0), P2P_ETIMEDOUT, "too few vectors");
}
END_TEST

/* The node continues after two neighbours have left voluntarily, but reports an error when the third fails. */
START_TEST(a_node_may_finish_after_its_neighbours_have_left)
{
    p2pi_shortage shortage;

    ck_ok(p2pi_shortage_init(&shortage, &node));
    edges[0] = edges[1] = (p2pi_node_edge){ .state = P2PI_QUARANTINED, .leaving = P2PI_LEAVES };
    ck_ok(round_at(&shortage, 0, 1));
    ck_ok(round_at(&shortage, 60, 1));
    edges[2].state = P2PI_QUARANTINED;
    ck_fails(round_at(&shortage, 61, 1), P2P_ETIMEDOUT, "too few vectors");
}
END_TEST

/* ---- the models of the roots */

/* Node 1 misses round 3, so its model is stale. It must not have to wait for the next comparison of digests. */
START_TEST(a_root_that_returns_gets_the_model_at_once)
{
    double x = 1;
    p2pi_model_sync *sync = p2pi_model_sync_new(&node, outbox, (p2p_vec){ &x, 1, P2P_F64 });
    const size_t sent = office.count;

    edges[0].state = P2PI_QUARANTINED;
    node.round = 3;
    p2pi_model_sync_send(sync);
    edges[0].state = P2PI_LIVE;
    node.round = 4; /* in which node 0 is the first of the holders */
    p2pi_model_sync_send(sync);
    ck_assert_uint_eq(office.count, sent + 1);
    const p2pi_packet *packet = office.messages[sent].packet;

    ck_assert_mem_eq(packet->bytes + packet->len - sizeof x, &x, sizeof x);
}
END_TEST

enum { SYNC_DIGEST = crypto_generichash_BYTES_MIN };

/* Neighbour i sends the digest of `claimed`, followed by *model unless that is NULL. */
static void
deliver_model(p2pi_model_sync *sync, size_t i, double claimed, const double *model)
{
    uint8_t payload[SYNC_DIGEST + sizeof claimed];
    const size_t bytes = model != NULL ? sizeof payload : SYNC_DIGEST;
    p2pi_node_message m = { .from = i, .header = p2pi_outbox_header(outbox, P2PI_MODEL_SYNC, node.round, bytes) };

    crypto_generichash(payload, SYNC_DIGEST, (const uint8_t *)&claimed, sizeof claimed, NULL, 0);
    if (model != NULL)
        memcpy(payload + SYNC_DIGEST, model, sizeof *model);
    m.packet = p2pi_outbox_packet(outbox, &m.header, payload);
    m.payload = m.packet->bytes + P2PI_HEADER_BYTES;
    ck_assert_int_eq(p2pi_model_sync_take(sync, &m), P2PI_NO_CHANGE);
}

/*
 * Node 1 differs, and so do _i further nodes. Node 0 must send its model unless the two other holders both precede
 * it, which they do in the half of the rounds that begin with node 1 or node 2.
 */
START_TEST(few_roots_send_the_model_to_one_that_differs)
{
    double x = 1;
    p2pi_model_sync *sync = p2pi_model_sync_new(&node, outbox, (p2p_vec){ &x, 1, P2P_F64 });
    size_t models = 0;

    node.round = 1;
    for (size_t i = 0; i < DEGREE; i++)
        deliver_model(sync, i, i <= (size_t)_i ? 2 : x, NULL);
    p2pi_model_sync_apply(sync);
    for (node.round = 2; node.round < 2 + NODES; node.round++) {
        const size_t sent = office.count;

        p2pi_model_sync_send(sync);
        const p2pi_packet *packet = office.messages[sent].packet;

        ck_assert_uint_eq(office.count, sent + 1 + (size_t)_i);
        models += memcmp(packet->bytes + packet->len - sizeof x, (const uint8_t *)&x, sizeof x) == 0;
    }
    p2pi_model_sync_clear(sync);
    ck_assert_uint_eq(models, _i == 0 ? NODES / 2 : NODES);
}
END_TEST

/*
 * All neighbours name the model 5. Node 1 attaches a false one, and node 2 the true one if _i is 1. The trimmed mean is
 * then 5, and otherwise the node has only one other model and must not move.
 */
START_TEST(one_genuine_copy_serves_for_all_holders_of_a_model)
{
    double x = 1;
    p2pi_model_sync *sync = p2pi_model_sync_new(&node, outbox, (p2p_vec){ &x, 1, P2P_F64 });

    deliver_model(sync, 0, 5, &(double){ 100 });
    deliver_model(sync, 1, 5, _i ? &(double){ 5 } : NULL);
    deliver_model(sync, 2, 5, NULL);
    p2pi_model_sync_apply(sync);
    p2pi_model_sync_clear(sync);
    ck_assert_double_eq(x, _i ? 5 : 1);
}
END_TEST

/* The attacker sends a zero with the other sign. It compares as equal, but would change the digest. */
START_TEST(f_other_models_change_no_bit)
{
    for (size_t attacker = 0; attacker < DEGREE; attacker++) {
        double x = _i ? -0.0 : 0.0;
        const double forged = -x;
        const size_t bytes = crypto_generichash_BYTES_MIN + sizeof x;
        p2pi_model_sync *sync = p2pi_model_sync_new(&node, outbox, (p2p_vec){ &x, 1, P2P_F64 });
        p2pi_node_message m = { .from = attacker,
                                .header = p2pi_outbox_header(outbox, P2PI_MODEL_SYNC, node.round, bytes) };

        m.packet = p2pi_outbox_packet(outbox, &m.header, NULL);
        m.payload = m.packet->bytes + P2PI_HEADER_BYTES;
        memset(m.packet->bytes + P2PI_HEADER_BYTES, 0, bytes);
        memcpy(m.packet->bytes + m.packet->len - sizeof x, &forged, sizeof x);
        ck_assert_int_eq(p2pi_model_sync_take(sync, &m), P2PI_NO_CHANGE);
        p2pi_model_sync_apply(sync);
        p2pi_model_sync_clear(sync);
        ck_assert(!signbit(x) != !signbit(forged));
    }
}
END_TEST

/* ---- proposals */

static void
welcome(p2pi_proposals *proposals, size_t i, double number)
{
    p2pi_proposals_welcome(proposals, i, &(p2pi_welcome){ .agreed = { { 2, { number, number } } } });
}

/* The node has 100 for L and for a second number. */
START_TEST(the_result_suits_the_own_numbers)
{
    static const struct {
        double of_neighbours[DEGREE]; /* 0: the neighbour is silent */
        double smoothness, second;
    } rows[] = {
        { { 1e-9 }, 100, 100 },  /* a single neighbour cannot lower L */
        { { 1, 2, 3 }, 3, 100 }, /* the node keeps an outlier, but the roots share L */
        { { 2, 2 }, 2, 2 },      /* it copies the result of f + 1 neighbours that are in their rounds */
    };
    p2pi_proposals *proposals = p2pi_proposals_new(&node, outbox);

    for (size_t i = 0; i < DEGREE && rows[_i].of_neighbours[i] > 0; i++)
        welcome(proposals, i, rows[_i].of_neighbours[i]);
    const p2pi_numbers result = p2pi_proposals_result(proposals, 0, &(p2pi_numbers){ 2, { 100, 100 } });

    ck_assert_double_eq(result.values[0], rows[_i].smoothness);
    ck_assert_double_eq(result.values[1], rows[_i].second);
}
END_TEST

/* A neighbour that repeats a proposal after the agreement has missed its result. */
START_TEST(a_repeated_exchange_gets_the_result_again)
{
    p2pi_proposals *proposals = p2pi_proposals_new(&node, outbox);
    p2pi_numbers own = { 2, { 1, 1 } };
    uint8_t bytes[P2PI_CONTROL_MAX];
    p2pi_node_message repeated = { .from = 0, .payload = bytes };

    repeated.header.payload =
        p2pi_proposal_write(bytes, &(p2pi_proposal){ .exchange = 1, .own = own, .result = own });
    for (size_t i = 0; i < DEGREE; i++)
        welcome(proposals, i, 1);
    ck_assert(p2pi_proposals_advance(proposals, 0, &own));
    const size_t sent = office.count;

    ck_assert_int_eq(p2pi_proposals_take(proposals, &repeated), P2PI_ACCEPTED);
    ck_assert_uint_eq(office.count, sent + 1);
}
END_TEST

/*
 * Nodes 4 and 5 are no neighbours of node 0, so it cannot contradict them. Its confirmed number is 1. A claim needs
 * two witnesses. The second claim is an outlier, and the third has a surplus witness.
 */
START_TEST(a_node_forwards_only_a_credible_claim)
{
    static const p2pi_claim claims[] = {
        { .value = 2, .count = 2, .witnesses = { 4, 5 } },
        { .value = 100, .count = 2, .witnesses = { 4, 5 } },
        { .value = 2, .count = 3, .witnesses = { 4, 5, 1 } },
    };
    p2pi_proposal own = { .exchange = 2, .own = { 1, { 1 } }, .claims = { { 1, 2, { 0, 1 } } } };
    const p2pi_proposal other = { .exchange = 2, .own = { 1, { 2 } }, .claims = { claims[_i] } };
    const p2pi_proposal *received[DEGREE] = { &other };

    close_node();
    open_node(6, "topology=torus:rows=2,cols=3");
    p2pi_witnesses_exchange(&(p2pi_ballot){ .node = &node, .own = &own, .received = received, .confirmed = own.own });
    ck_assert_double_eq(own.claims[0].value, _i == 0 ? 2 : 1);
}
END_TEST

/* ---- posts. The input of each node is its rank, and exchange w is post NODES + w - 1 */

static p2pi_bulletin *
bulletin(void)
{
    return p2pi_byzantine_agreement_bulletin(inputs);
}

static void
begin_inputs(void)
{
    ck_ok(
        p2pi_byzantine_agreement_new(&inputs, &node, outbox, (p2pi_bulletin_config){ .longest = 1000, .tag = TAG }));
    ck_ok(p2pi_byzantine_agreement_begin(inputs, &(uint8_t){ 0 }, 1));
}

static p2pi_change
deliver(uint32_t sender, uint32_t author, size_t index, const void *bytes, size_t len)
{
    uint8_t payload[1 + POST_HEAD + NODES * P2PI_DIGEST];
    p2pi_writer w = p2pi_writer_of(payload, sizeof payload);
    p2pi_node_message received = { .from = sender - 1, .payload = payload };

    p2pi_write_uint(&w, TAG, 1);
    p2pi_write_uint(&w, author, 4);
    p2pi_write_uint(&w, index, 4);
    p2pi_write_uint(&w, len, 4);
    p2pi_write_bytes(&w, bytes, len);
    received.header.payload = 1 + POST_HEAD + len;
    return p2pi_bulletin_take(bulletin(), &received);
}

static void
deliver_inputs(uint8_t last_author)
{
    for (uint8_t author = 1; author <= last_author; author++)
        ck_assert_int_eq(deliver(author, author, author, &author, 1), P2PI_NO_CHANGE);
}

/* Nodes 1 and 2 name the true digests in all exchanges. */
static void
deliver_honest_exchanges(void)
{
    uint8_t digests[NODES][P2PI_DIGEST];

    for (uint8_t rank = 0; rank < (uint8_t)NODES; rank++)
        crypto_generichash(digests[rank], P2PI_DIGEST, &rank, 1, NULL, 0);
    for (uint32_t author = 1; author <= 2; author++)
        for (size_t index = NODES; index < NODES + EXCHANGES; index++)
            ck_assert_int_eq(deliver(author, author, index, digests, sizeof digests), P2PI_NO_CHANGE);
}

static bool
is_done_at(double seconds)
{
    bool done;

    node.now = seconds;
    ck_ok(p2pi_byzantine_agreement_advance(inputs, &done));
    return done;
}

/* Node 1 sends the input of node 2. */
START_TEST(a_post_without_a_signature_must_come_from_its_author)
{
    begin_inputs();
    ck_assert_int_eq(deliver(1, 2, 2, "x", 1), P2PI_INVALID);
    ck_assert_str_eq(p2p_last_error(), "broadcast message 2 of node 2: invalid, or from the wrong sender");
    ck_assert_ptr_null(p2pi_bulletin_get(bulletin(), 2, 2));
}
END_TEST

/* Each post fills a message. There are more than the rate limit allows at once, so the rest follow a second later. */
START_TEST(posts_are_sent_in_bursts_and_again_after_a_loss)
{
    enum { POSTS = 900 };
    const p2pi_bulletin_config config = { .indices = POSTS, .longest = 1 + POST_HEAD + 1, .tag = TAG };
    const size_t before = office.count;
    p2pi_bulletin *many;

    ck_ok(p2pi_bulletin_new(&many, &node, outbox, &config));
    for (size_t index = 0; index < POSTS; index++)
        ck_ok(p2pi_bulletin_post(many, index, "x", 1));
    p2pi_bulletin_send(many, 0, 0);
    ck_assert_uint_lt(office.count - before, POSTS);
    office.machine[0]->node.now = 1; /* the clock of the outbox */
    p2pi_bulletin_send(many, 0, 0);
    ck_assert_uint_eq(office.count - before, POSTS);
    p2pi_bulletin_send(many, 0, 1);
    ck_assert_uint_gt(office.count - before, POSTS);
    p2pi_bulletin_destroy(&many);
}
END_TEST

static p2pi_change
deliver_receipt(p2pi_bulletin *board, size_t author, size_t index, size_t len)
{
    uint8_t payload[1 + POST_HEAD];
    p2pi_writer w = p2pi_writer_of(payload, sizeof payload);

    p2pi_write_uint(&w, TAG, 1);
    p2pi_write_uint(&w, author, 4);
    p2pi_write_uint(&w, index, 4);
    p2pi_write_uint(&w, P2PI_RECEIPT, 4);
    return p2pi_bulletin_take(board, &(p2pi_node_message){ .header.payload = len, .payload = payload });
}

/* A receipt must be whole, name an existing slot and belong to a bulletin that forwards. It never counts as a post. */
START_TEST(receipts_are_validated)
{
    const p2pi_bulletin_config config = { .indices = 2, .longest = 1000, .tag = TAG, .forwards = _i };
    p2pi_bulletin *board;

    ck_ok(p2pi_bulletin_new(&board, &node, outbox, &config));
    ck_assert_int_eq(deliver_receipt(board, 1, 1, 1 + POST_HEAD), _i ? P2PI_NO_CHANGE : P2PI_INVALID);
    ck_assert_ptr_null(p2pi_bulletin_get(board, 1, 1));
    ck_assert_int_eq(deliver_receipt(board, NODES, 1, 1 + POST_HEAD), P2PI_INVALID);
    ck_assert_int_eq(deliver_receipt(board, 1, 2, 1 + POST_HEAD), P2PI_INVALID);
    ck_assert_int_eq(deliver_receipt(board, 1, 1, POST_HEAD), P2PI_INVALID);
    p2pi_bulletin_destroy(&board);
}
END_TEST

enum { LONG_POST = 500 };

static bool
sends_long_post(p2pi_bulletin *board, size_t i, bool again)
{
    const uint64_t before = p2pi_outbox_bytes_to(outbox, i);

    p2pi_bulletin_send(board, i, again);
    return p2pi_outbox_bytes_to(outbox, i) > before + LONG_POST;
}

/* Only the first neighbour sends a receipt, and it then restarts. */
START_TEST(a_retransmission_skips_confirmed_posts_until_a_restart)
{
    const p2pi_bulletin_config config = { .indices = 1, .longest = 1000, .tag = TAG, .forwards = true };
    p2pi_bulletin *board;

    ck_ok(p2pi_bulletin_new(&board, &node, outbox, &config));
    ck_ok(p2pi_bulletin_post(board, 0, (uint8_t[LONG_POST]){ 0 }, LONG_POST));
    ck_assert(sends_long_post(board, 0, false) && sends_long_post(board, 1, false));
    ck_assert_int_eq(deliver_receipt(board, 0, 0, 1 + POST_HEAD), P2PI_NO_CHANGE);
    ck_assert(!sends_long_post(board, 0, true) && sends_long_post(board, 1, true));
    sessions[0].number++;
    ck_assert(!sends_long_post(board, 0, false));
    ck_assert(sends_long_post(board, 0, true));
    p2pi_bulletin_destroy(&board);
}
END_TEST

/* Node 3 votes for no input at all. Node 0 therefore posts its copy of node 1's input. */
START_TEST(a_node_posts_an_input_that_another_one_lacks)
{
    const uint8_t none[NODES][P2PI_DIGEST] = { { 0 } };

    begin_inputs();
    deliver_inputs(3);
    deliver_honest_exchanges();
    deliver(3, 3, NODES, none, sizeof none);
    is_done_at(0);
    ck_assert_ptr_nonnull(p2pi_bulletin_get(bulletin(), 0, 1));
}
END_TEST

/* Node 1 votes for no input. Nodes 2 and 3 are the first two holders of its input, but node 0 is needed for the rest. */
START_TEST(a_false_vote_provokes_few_copies)
{
    uint8_t votes[NODES][P2PI_DIGEST] = { { 0 } };

    begin_inputs();
    deliver_inputs(3);
    deliver(1, 1, NODES, votes, sizeof votes);
    for (uint8_t rank = 0; rank < (uint8_t)NODES; rank++)
        crypto_generichash(votes[rank], P2PI_DIGEST, &rank, 1, NULL, 0);
    for (uint32_t author = 2; author < NODES; author++)
        deliver(author, author, NODES, votes, sizeof votes);
    is_done_at(0);
    for (size_t s = 1; s < NODES; s++)
        ck_assert((p2pi_bulletin_get(bulletin(), 0, s) != NULL) == (s != 1));
}
END_TEST

/*
 * Node 3 posts its input, but nothing in the exchanges (rounds of the agreement) that follow. Exchange k waits for k
 * + 1 timeouts, so the first ends after 2 s. A node that has missed an exchange is not awaited again, so all later
 * ones end at once.
 */
START_TEST(a_silent_node_delays_only_one_exchange)
{
    begin_inputs();
    deliver_inputs(3);
    deliver_honest_exchanges();
    ck_assert(!is_done_at(0));
    ck_assert(!is_done_at(1.5));
    ck_assert(is_done_at(2.5));
}
END_TEST

/* Node 3 has sent its input only to the others. Node 0 must vote long before the connect-timeout. */
START_TEST(the_votes_of_others_end_the_wait_for_an_input)
{
    begin_inputs();
    deliver_inputs(2);
    deliver_honest_exchanges();
    is_done_at(0);
    ck_assert_ptr_null(p2pi_bulletin_get(bulletin(), 0, NODES));
    is_done_at(1.5);
    ck_assert_ptr_nonnull(p2pi_bulletin_get(bulletin(), 0, NODES));
}
END_TEST

static void
keep_line(void *user, p2p_log_level level, size_t rank, const char *line)
{
    p2p_text *kept = user;

    (void)level;
    (void)rank;
    snprintf(kept->s + strlen(kept->s), sizeof kept->s - strlen(kept->s), "%s\n", line);
}

/* The wait lasts five times max-round-timeout, or 50 s, of which 20 s have passed. */
START_TEST(the_wait_for_an_input_names_its_remedies)
{
    static p2p_text line;

    node.on_log = keep_line;
    node.user = &line;
    begin_inputs();
    deliver_inputs(2);
    ck_assert(!is_done_at(0));
    ck_assert(!is_done_at(20));
    ck_assert_ptr_nonnull(strstr(line.s, "from node 3"));
    ck_assert_ptr_nonnull(strstr(line.s, "in 30 s, so start or restart"));
    ck_assert_ptr_nonnull(strstr(line.s, "`min-nodes` to 4"));
}
END_TEST

Suite *
robust_rules_suite(void)
{
    Suite *suite = suite_create("robust_rules");
    TCase *tc = tcase_create("robust rules");

    tcase_add_checked_fixture(tc, open_complete, close_node);
    tcase_add_test(tc, a_frozen_node_does_not_charge_its_neighbours);
    tcase_add_test(tc, the_last_neighbour_cannot_raise_the_timeout);
    tcase_add_test(tc, each_restored_edge_renews_the_wait_for_vectors);
    tcase_add_test(tc, a_node_may_finish_after_its_neighbours_have_left);
    tcase_add_test(tc, a_root_that_returns_gets_the_model_at_once);
    tcase_add_loop_test(tc, few_roots_send_the_model_to_one_that_differs, 0, 2);
    tcase_add_loop_test(tc, one_genuine_copy_serves_for_all_holders_of_a_model, 0, 2);
    tcase_add_loop_test(tc, f_other_models_change_no_bit, 0, 2);
    tcase_add_loop_test(tc, the_result_suits_the_own_numbers, 0, 3);
    tcase_add_test(tc, a_repeated_exchange_gets_the_result_again);
    tcase_add_loop_test(tc, a_node_forwards_only_a_credible_claim, 0, 3);
    tcase_add_test(tc, a_post_without_a_signature_must_come_from_its_author);
    tcase_add_test(tc, posts_are_sent_in_bursts_and_again_after_a_loss);
    tcase_add_loop_test(tc, receipts_are_validated, 0, 2);
    tcase_add_test(tc, a_retransmission_skips_confirmed_posts_until_a_restart);
    tcase_add_test(tc, a_node_posts_an_input_that_another_one_lacks);
    tcase_add_test(tc, a_false_vote_provokes_few_copies);
    tcase_add_test(tc, a_silent_node_delays_only_one_exchange);
    tcase_add_test(tc, the_votes_of_others_end_the_wait_for_an_input);
    tcase_add_test(tc, the_wait_for_an_input_names_its_remedies);
    suite_add_tcase(suite, tc);
    return suite;
}
