/*
 * Attackers that keep the rate limit themselves, but try to make the honest nodes exceed it, or delay them as long as
 * the protocol allows. RATE_NODES in the environment sets the size of the provoked swarms, and makes them print
 * counts.
 *
 * A sender has a token bucket for each neighbour, and a receiver counts it as an offence if more messages arrive than
 * that allows; see "The rate limit" in PROTOCOL.md.
 */
#include "core/node/protocol/components.h"
#include "core/wire/bundle.h"
#include "core/wire/short_header.h"
#include "core/wire/stats_input.h"
#include "swarms.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

Suite *rate_limit_suite(void);

static p2p_swarm *swarm;
static p2pi_sim_run *run;
static size_t nodes, honest; /* the attackers have the highest ranks */

static p2pi_machine *
machine(size_t rank)
{
    return p2pi_sim_run_machine(run, rank);
}

static double
now(void)
{
    return p2pi_sim_now(p2pi_sim_run_network(run));
}

typedef struct {
    size_t nodes, attackers;
    double compute; /* seconds per gradient */
} setup;

static void
start(setup given, const char *const *keys)
{
    char number[24];

    nodes = given.nodes;
    honest = nodes - given.attackers;
    swarm = swarm_of(nodes, keys);
    snprintf(number, sizeof number, "%zu", given.attackers);
    ck_ok(p2p_swarm_set(swarm, "max-byzantine", number));
    ck_ok(p2pi_sim_run_new(&run, &(p2p_node_config){ .size = sizeof(p2p_node_config), .swarm = swarm },
                           &(p2p_sim_links){ .latency = 0.005, .compute = given.compute }, NULL, NULL));
}

static void
teardown(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
}

/* ---- the two ends of an edge; the tests set the clocks, and no message is delivered */

static void
start_four(void)
{
    start((setup){ .nodes = 4, .attackers = 1, .compute = 0.1 },
          KEYS("topology=complete", "problem=quadratic:dim=2", "rounds=100"));
    while (machine(0)->node.round < 2)
        ck_assert(p2pi_sim_run_step(run));
}

static bool
send_empty(size_t i, p2pi_kind kind)
{
    return p2pi_outbox_control(machine(0)->outbox, i, kind, 0, NULL, 0);
}

/*
 * The bucket for neighbour 0 is drained one priority at a time. Vectors need no token, and neighbour 1 has its own
 * bucket.
 */
START_TEST(each_priority_leaves_tokens_for_the_higher_ones)
{
    start_four();
    p2pi_outbox *outbox = machine(0)->outbox;

    for (p2pi_priority priority = P2PI_BULK; priority <= P2PI_DIRECT; priority++) {
        ck_assert(p2pi_outbox_has_room(outbox, 0, priority));
        while (p2pi_outbox_has_room(outbox, 0, priority))
            ck_assert(send_empty(0, P2PI_HEARTBEAT));
    }
    ck_assert(!send_empty(0, P2PI_HEARTBEAT));
    ck_assert(send_empty(0, P2PI_STATE) && send_empty(0, P2PI_BYE));
    while (p2pi_outbox_has_room(outbox, 0, P2PI_VITAL))
        ck_assert(send_empty(0, P2PI_BYE));
    ck_assert(!send_empty(0, P2PI_BYE));
    ck_assert(send_empty(0, P2PI_DATA));
    ck_assert(p2pi_outbox_has_room(outbox, 1, P2PI_BULK));
}
END_TEST

/*
 * Node 0 sends as much as it can for five minutes, and node 1 gets all of it at the end. The receiver allows a
 * quarter more plus a small burst, which stays below 4/3.
 */
START_TEST(a_backlog_is_no_offence_but_a_flood_is)
{
    enum { SECONDS = 300 };
    size_t backlog = 0, flood = 0;

    start_four();
    for (int second = 0; second < SECONDS; second++, machine(0)->node.now++)
        while (send_empty(0, P2PI_BYE))
            backlog++;
    ck_assert_uint_gt(backlog, (size_t)SECONDS * P2PI_TOKENS_PER_SECOND);
    machine(1)->node.now += SECONDS;
    while (p2pi_quarantine_admit(machine(1)->quarantine, 0, P2PI_LIMITED) == P2PI_ACCEPTED && flood < 2 * backlog)
        flood++;
    ck_assert_uint_gt(flood, backlog);
    ck_assert_uint_lt(flood, backlog * 4 / 3);
}
END_TEST

/* ---- provoked swarms */

enum {
    ROUNDS = 50,
    RESTART_ROUND = 30, /* by which the forwarded updates have exhausted the tokens of an edge */
    TICKS_PER_SECOND = 100,
    UPDATES_PER_SECOND = 1500 /* that each honest node is given to forward */
};
/*
 * f is the largest that max-byzantine allows, except in POSTS: a sparse graph has final passes only with a small f.
 * The sites of a sparse graph also agree on their columns and Hessians, so its attack begins during the start-up.
 */
enum { COMPLETE, SPARSE, POSTS, SCENARIOS };
enum { ON_COLUMNS, ON_HESSIANS, ON_STATISTICS, AGREEMENTS };
enum { COLUMNS_TAG = 3, HESSIANS_TAG = 4 }; /* of the posts in column_statistics.c and moment_agreement.c */

static const double ROUND_SECONDS = 0.1;
static const double MODEL_SECONDS = 0.5; /* for which the honest models are under way to the restarted node */

typedef struct {
    size_t posts, receipts;
    size_t invented; /* receipts or posts for the false copies of the attackers */
    size_t copies;   /* of inputs, which node 0 has posted because of false votes */
} post_counts;

static uint32_t restarted; /* an honest neighbour of the last attacker */
static struct {
    size_t messages[P2PI_KIND_END];   /* that node 0 has sent to one honest neighbour */
    post_counts posts[AGREEMENTS];    /* likewise */
    size_t notices[P2PI_TOPICS];      /* likewise, without acknowledgements */
    size_t requests;                  /* for a model, which the restarted node has sent to one honest neighbour */
    size_t acknowledged[P2PI_TOPICS]; /* notices of the last attacker, at the restarted node */
    double surplus, surplus_at;       /* of the updates on that edge over the refill, and the time of the last one */
    double burst;                     /* the largest surplus */
} sent;

/*
 * Count the entries of a message with posts if counts is not NULL, and falsify the attackers' first votes if `lies`.
 */
static void
visit_posts(uint8_t *payload, size_t len, post_counts *counts, bool lies)
{
    for (p2pi_reader r = p2pi_reader_of(payload + 1, len - 1); p2pi_reader_left(&r) > 0;) {
        const size_t author = (size_t)p2pi_read_uint(&r, 4), index = (size_t)p2pi_read_uint(&r, 4);
        const size_t size = (size_t)p2pi_read_uint(&r, 4);
        uint8_t *content = payload + len - p2pi_reader_left(&r);

        p2pi_read_bytes(&r, size != P2PI_RECEIPT ? size : 0);
        ck_assert(!r.failed);
        if (lies && author >= honest && index == nodes && size != P2PI_RECEIPT)
            memset(content, 1, size);
        if (counts == NULL)
            continue;
        counts->posts += size != P2PI_RECEIPT;
        counts->receipts += size == P2PI_RECEIPT;
        counts->invented += author >= honest && index < honest;
        counts->copies += author == 0 && index > 0 && index < nodes;
    }
}

/* Returns NULL if the message has no posts. */
static post_counts *
agreement_of(const p2pi_header *h, const uint8_t *payload)
{
    if (h->kind == P2PI_POST)
        return &sent.posts[ON_STATISTICS];
    if (h->kind != P2PI_COLUMNS || h->payload == 0 || (payload[0] != COLUMNS_TAG && payload[0] != HESSIANS_TAG))
        return NULL;
    return &sent.posts[payload[0] == COLUMNS_TAG ? ON_COLUMNS : ON_HESSIANS];
}

static void
count_update(void)
{
    sent.surplus = fmax(sent.surplus - P2PI_TOKENS_PER_SECOND * (now() - sent.surplus_at), 0) + 1;
    sent.surplus_at = now();
    sent.burst = fmax(sent.burst, sent.surplus);
}

static void
visit_message(uint32_t from, uint32_t to, const p2pi_header *h, uint8_t *payload)
{
    const bool is_first_edge = from < honest && to == machine(from)->node.near.peers[0];
    const bool is_counted = is_first_edge && from == 0;
    post_counts *counts = agreement_of(h, payload);
    p2pi_notice notice;

    sent.messages[h->kind] += is_counted;
    if (is_counted && h->kind == P2PI_LINK_STATE)
        count_update();
    sent.requests += is_first_edge && from == restarted && h->kind == P2PI_MODEL_REQUEST;
    if (counts != NULL)
        visit_posts(payload, h->payload, is_counted ? counts : NULL, from >= honest && to < honest);
    if (h->kind == P2PI_NOTICE && p2pi_notice_read(payload, h->payload, nodes, &notice) == P2P_OK) {
        sent.notices[notice.topic] += is_counted && !notice.is_acknowledgement;
        sent.acknowledged[notice.topic] += from == restarted && to == nodes - 1 && notice.is_acknowledgement;
    }
}

/* The attackers do not read updates, which saves time. */
static int
intercept(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    bool has_only_updates = true;

    (void)user;
    for (p2pi_reader bundle = p2pi_reader_of(packet->bytes, packet->len); p2pi_reader_left(&bundle) > 0;) {
        const p2pi_bundled message = p2pi_bundle_next(&bundle);
        p2pi_header h;

        if (p2pi_any_header_read(&h, message.bytes, message.len) != P2P_OK)
            return 1;
        visit_message(from, to, &h, packet->bytes + (message.bytes - packet->bytes) + message.len - h.payload);
        has_only_updates &= h.kind == P2PI_LINK_STATE;
        if (h.kind == P2PI_MODEL && from < honest && to == restarted)
            *delay = MODEL_SECONDS;
    }
    return to < honest || !has_only_updates;
}

/* A false copy of a site's input, which all nodes of a sparse graph forward, and a false receipt for another copy. */
static size_t
write_post(uint8_t *bytes, uint8_t tag, uint32_t author, size_t number)
{
    p2pi_writer w = p2pi_writer_of(bytes, P2PI_CONTROL_MAX);

    p2pi_write_uint(&w, tag, 1);
    p2pi_write_uint(&w, author, 4);
    p2pi_write_uint(&w, number % honest, 4); /* index */
    p2pi_write_uint(&w, 0, 4);               /* length */
    p2pi_write_uint(&w, nodes - 1, 4);
    p2pi_write_uint(&w, (number + 1) % honest, 4);
    p2pi_write_uint(&w, P2PI_RECEIPT, 4);
    return (size_t)(w.at - bytes);
}

/*
 * Send the next of the flooded messages that a robust node must not forward on one neighbour's word: a skip, a
 * presence entry, or a stop, withdrawal or late notice about the attacker itself or about another node.
 */
static void
send_unconfirmed(uint32_t rank, size_t i, uint32_t number)
{
    static const p2pi_notice notices[] = { { .topic = P2PI_TOPIC_STOP },
                                           { .topic = P2PI_TOPIC_WITHDRAWAL, .cause = P2PI_CAUSE_OTHER },
                                           { .topic = P2PI_TOPIC_STRAGGLER } };
    static const uint8_t absence[] = { 0, 1, 0, 2 * P2P_SITE_ABSENT, 0, 0 }; /* of node 0; see presence.c */
    const p2pi_skip skip = { .at = machine(rank)->node.round + 2, .to = ROUNDS - 1 };
    p2pi_outbox *outbox = machine(rank)->outbox;
    uint8_t bytes[P2PI_CONTROL_MAX];

    if (number % 4 < 3) {
        p2pi_notice notice = notices[number % 4];

        notice.rank = number / 4 % 2 == 0 ? rank : number / 8 % (uint32_t)honest;
        p2pi_outbox_control(outbox, i, P2PI_NOTICE, 0, bytes, p2pi_notice_write(bytes, &notice));
        return;
    }
    p2pi_outbox_control(outbox, i, P2PI_SITES, 0, absence, sizeof absence);
    if (skip.at < skip.to)
        p2pi_outbox_control(outbox, i, P2PI_SKIP, 0, bytes, p2pi_skip_write(bytes, &skip));
}

/* Each model makes a joining node ask again for those that it lacks. The attacker spends all its spare tokens. */
static void
send_models(uint32_t rank, size_t i)
{
    static const uint8_t model[P2PI_CONTROL_MAX];
    const p2pi_node_state *node = &machine(rank)->node;
    p2pi_outbox *outbox = machine(rank)->outbox;

    while (p2pi_outbox_control(outbox, i, P2PI_MODEL, 0, model, node->dim * p2p_dtype_size(node->type)) &&
           p2pi_outbox_has_room(outbox, i, P2PI_FLOODED))
        continue;
}

/*
 * Each attacker renews the versions of its edges, asks for means again, invents notices and posts, and makes a
 * joining node repeat its requests. `intercept` adds false votes.
 */
static void
provoke(uint32_t tick, uint32_t rank)
{
    const size_t ticks_per_version = 1 + honest * (nodes - honest) * TICKS_PER_SECOND / UPDATES_PER_SECOND;
    const p2pi_node_state *node = &machine(rank)->node;
    p2pi_outbox *outbox = machine(rank)->outbox;
    uint8_t bytes[P2PI_CONTROL_MAX];

    for (size_t i = 0; !p2pi_is_closed(node) && i < node->near.degree && node->near.peers[i] < honest; i++) {
        const p2pi_edge edge = { .low = node->near.peers[i], .high = rank, .version = 1 + tick, .up = true };
        const p2pi_notice notice = { .topic = P2PI_TOPIC_MISSING, .rank = (uint32_t)(tick / 4 % nodes) };

        if (tick % ticks_per_version == 0)
            p2pi_outbox_control(outbox, i, P2PI_LINK_STATE, 0, bytes, p2pi_edge_write(bytes, &edge));
        if (tick % 4 == 0)
            p2pi_outbox_control(outbox, i, P2PI_NOTICE, 0, bytes, p2pi_notice_write(bytes, &notice));
        if (tick % 4 == 1)
            send_unconfirmed(rank, i, tick / 4);
        if (machine(node->near.peers[i])->node.phase == P2PI_JOINING)
            send_models(rank, i);
        if (node->layout->metrics.diameter == 1)
            p2pi_outbox_control(outbox, i, P2PI_MEAN, 0, NULL, 0);
        else if (node->phase < P2PI_JOINING)
            p2pi_outbox_control(outbox, i, P2PI_COLUMNS, 0, bytes,
                                write_post(bytes, tick % 2 == 0 ? COLUMNS_TAG : HESSIANS_TAG, rank, tick / 2));
        else if (tick % 4 == 2) /* for one of the first two final passes */
            p2pi_outbox_control(outbox, i, P2PI_POST, 0, bytes, write_post(bytes, tick / 4 % 2, rank, tick / 8));
    }
}

/* An attack begins with the rounds or, with `at_start`, once all handshakes are complete. */
static bool
is_ready_for_attack(bool at_start)
{
    if (!at_start)
        return machine(0)->node.round > 0;
    for (size_t rank = 0; rank < nodes; rank++)
        for (size_t i = 0; i < machine(rank)->node.near.degree; i++)
            if (!machine(rank)->node.sessions[i].welcomed)
                return false;
    return true;
}

/* The applications of all running nodes poll a mean. Returns true if node 0 has completed one. */
static bool
poll_means(void)
{
    for (size_t rank = 1; rank < nodes; rank++)
        if (p2pi_is_in_run(&machine(rank)->node))
            p2pi_machine_mean(machine(rank), &(double){ 1 }, 1);
    return p2pi_machine_mean(machine(0), &(double){ 1 }, 1) == P2P_OK;
}

static uint32_t
last_honest_neighbour(size_t rank)
{
    const p2pi_node_state *node = &machine(rank)->node;
    size_t i = node->near.degree - 1;

    while (node->near.peers[i] >= honest)
        i--;
    return node->near.peers[i];
}

typedef struct {
    double began, ended; /* the rounds of node 0 */
    size_t means;        /* that node 0 has completed */
} progress;

/* Attack until the run has ended, and restart an honest node on the way. */
static progress
attack(bool has_means)
{
    const double attacked = now();
    progress p = { .began = attacked };
    bool has_restarted = false, has_rejoined = false;

    restarted = last_honest_neighbour(nodes - 1);
    memset(&sent, 0, sizeof sent);
    p2pi_sim_set_fate(p2pi_sim_run_network(run), intercept, NULL);
    for (uint32_t tick = 0; p2pi_sim_run_step(run);) {
        const uint32_t round = machine(0)->node.round;

        p.began = round == 0 ? now() : p.began;
        p.ended = round < ROUNDS ? now() : p.ended;
        if (!has_restarted && round >= RESTART_ROUND) {
            has_restarted = true;
            p2pi_sim_run_kill(run, restarted);
            p2pi_sim_run_pace(run, restarted, 0.001, 0); /* or its Hessian would take longer than the last rounds */
            ck_ok(p2pi_sim_run_revive(run, restarted));
        } else if (has_restarted && !has_rejoined && p2pi_is_in_run(&machine(restarted)->node)) {
            has_rejoined = true;
            p2pi_sim_run_pace(run, restarted, 1, 0);
            /* The earlier process may have spent the tokens for forwarding. */
            ck_assert(!p2pi_outbox_has_room(machine(restarted)->outbox, 0, P2PI_BULK));
        }
        if (now() < attacked + (double)tick / TICKS_PER_SECOND)
            continue;
        for (uint32_t rank = (uint32_t)honest; rank < nodes; rank++)
            provoke(tick, rank);
        if (has_means && tick % 25 == 0)
            p.means += poll_means();
        tick++;
    }
    ck_assert(has_rejoined);
    return p;
}

static void
expect_no_offence(void)
{
    for (size_t rank = 0; rank < honest; rank++) {
        const p2pi_node_state *node = &machine(rank)->node;

        ck_ok(p2pi_honest_status(machine(rank)));
        ck_assert_int_eq(machine(rank)->end.reason, P2P_END_ROUNDS);
        ck_assert_uint_eq(node->round, ROUNDS);
        ck_assert_uint_eq(p2pi_quarantine_intake(machine(rank)->quarantine, P2PI_NOBODY).invalid, 0);
        for (size_t i = 0; i < node->near.degree; i++)
            ck_assert_int_ne(node->edges[i].state, P2PI_QUARANTINED);
    }
}

/*
 * The receiver's burst on a sparse graph is so large that a short attack causes no offence even if the sender refills
 * its bucket too quickly. So compare the forwarded updates with the refill itself; see "The rate limit" in
 * PROTOCOL.md.
 */
static void
expect_limited_updates(void)
{
    const double edges = (double)(nodes * machine(0)->node.near.degree) / 2, share = 512 + edges;

    ck_assert_double_le(sent.burst, share + (double)nodes); /* the node's own updates have a higher priority */
}

static void
print_counts(const char *topology, progress p)
{
    static const char *const topics[P2PI_TOPICS] = { "stop", "missing", "withdrawal", "late" };
    static const char *const subjects[AGREEMENTS] = { "columns", "Hessians", "final statistics" };

    printf("%s, f = %zu: rounds of %.1f s in all, %zu means; one edge carried\n", topology, nodes - honest,
           p.ended - p.began, p.means);
    for (int kind = 1; kind < P2PI_KIND_END; kind++)
        if (sent.messages[kind] > 0)
            printf("%8zu %s\n", sent.messages[kind], p2pi_kind_name((p2pi_kind)kind));
    for (const post_counts *c = sent.posts; c < sent.posts + AGREEMENTS; c++)
        if (c->posts > 0)
            printf("%8zu posts and %zu receipts on the %s, of which %zu were invented and %zu were copies\n",
                   c->posts, c->receipts, subjects[c - sent.posts], c->invented, c->copies);
    printf("%8zu model-request from the restarted node\n", sent.requests);
    for (int topic = 0; topic < P2PI_TOPICS; topic++)
        printf("%8zu %s notices forwarded, and %zu acknowledged to an attacker\n", sent.notices[topic], topics[topic],
               sent.acknowledged[topic]);
    fflush(stdout);
}

/* Each part of the attack must have arrived, or the absence of an offence would prove nothing. */
static void
expect_provoked_messages(int scenario, size_t means)
{
    const size_t f = nodes - honest;

    /* In POSTS, the attackers have too few edges for their updates to exhaust the tokens. */
    ck_assert_uint_gt(sent.messages[P2PI_LINK_STATE], scenario == POSTS ? ROUNDS : P2PI_TOKENS_PER_SECOND * 5);
    ck_assert_uint_ge(sent.notices[P2PI_TOPIC_MISSING], nodes - 1);
    ck_assert_double_ge((double)sent.requests, 0.8 * MODEL_SECONDS * TICKS_PER_SECOND);
    if (scenario == COMPLETE)
        ck_assert_uint_gt(sent.messages[P2PI_MEAN], means + 1); /* unprovoked, each contribution is sent once */
    for (int k = ON_COLUMNS; scenario != COMPLETE && k <= ON_HESSIANS; k++) {
        ck_assert_uint_ge(sent.posts[k].invented, f);
        ck_assert_uint_ge(sent.posts[k].copies, f);
    }
    if (scenario != SPARSE)
        ck_assert_uint_ge(sent.posts[ON_STATISTICS].copies, f);
    if (scenario == POSTS)
        ck_assert_uint_ge(sent.posts[ON_STATISTICS].invented, f * honest);
    for (int topic = 0; topic < P2PI_TOPICS; topic++) {
        ck_assert_uint_ge(sent.acknowledged[topic], 10);
        ck_assert(topic == P2PI_TOPIC_MISSING || sent.notices[topic] == 0);
    }
    ck_assert_uint_eq(sent.messages[P2PI_SKIP] + sent.messages[P2PI_SITES], 0);
}

/*
 * The rounds take 5 s, during which the forwarded updates must exhaust the tokens of an edge. The attack may slow the
 * rounds by 10 %. A mean is polled 20 times and needs at least two polls, so about ten should complete, less
 * those that the restart delays.
 */
START_TEST(attackers_cannot_provoke_an_offence)
{
    const char *wanted = getenv("RATE_NODES");
    const size_t size = wanted != NULL ? strtoul(wanted, NULL, 10) : 16;
    const size_t f_of_passes = size <= 16 ? 3 : 1, f = _i == POSTS ? f_of_passes : (size - 1) / 3;
    const bool is_sparse = _i != COMPLETE;
    char topology[64] = "topology=complete";

    if (is_sparse)
        snprintf(topology, sizeof topology, "topology=random-regular:degree=%zu", 2 * f + 2);
    start((setup){ .nodes = size, .attackers = f, .compute = ROUND_SECONDS },
          is_sparse ? KEYS(topology, "data=sample:heart", "shard=own", "problem=ridge", "rounds=50")
                    : KEYS(topology, "problem=quadratic:dim=2", "rounds=50"));
    while (!is_ready_for_attack(is_sparse))
        ck_assert(p2pi_sim_run_step(run));
    const progress p = attack(!is_sparse);

    if (wanted != NULL) /* the size determines which agreements take place, and what the counted edge carries */
        print_counts(topology, p);
    else
        expect_provoked_messages(_i, p.means);
    expect_no_offence();
    expect_limited_updates();
    if (!is_sparse)
        ck_assert_uint_ge(p.means, 8);
    ck_assert_double_lt(p.ended - p.began, 1.1 * ROUNDS * ROUND_SECONDS);
}
END_TEST

/* The models of the honest nodes do not reach a node that joins. `user` counts the requests of node 2 to node 0. */
static int
lose_honest_models(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    size_t *requests = user;
    p2pi_header h;

    (void)delay;
    if (p2pi_any_header_read(&h, packet->bytes, packet->len) != P2P_OK)
        return 1;
    *requests += from == 2 && to == 0 && h.kind == P2PI_MODEL_REQUEST;
    return from >= honest || h.kind != P2PI_MODEL;
}

/*
 * Node 2 rejoins, and the honest nodes' models are lost. The attacker, node 3, floods it with models, each of which
 * makes it ask again for those that it lacks. Node 2 must still have tokens for flooded messages to node 0. It must
 * also send no burst of requests, because its previous process may just have sent one of updates. In a large swarm,
 * the two together would exceed the receiver's limit.
 */
START_TEST(provoked_model_requests_leave_tokens_for_other_messages)
{
    size_t requests = 0;

    start_four();
    p2pi_sim_set_fate(p2pi_sim_run_network(run), lose_honest_models, &requests);
    p2pi_sim_run_kill(run, 2);
    ck_ok(p2pi_sim_run_revive(run, 2));
    while (machine(2)->node.phase != P2PI_JOINING)
        ck_assert(p2pi_sim_run_step(run));
    const double began = now();

    while (now() < began + MODEL_SECONDS) {
        send_models(3, 2);
        ck_assert(p2pi_sim_run_step(run));
        ck_assert(p2pi_outbox_has_room(machine(2)->outbox, 0, P2PI_FLOODED));
    }
    const double refill = P2PI_TOKENS_PER_SECOND * (now() - began);

    ck_assert_double_le((double)requests, 1 + refill);
    ck_assert_double_gt((double)requests, refill / 2); /* the attack has arrived */
}
END_TEST

/* ---- slow final statistics */

enum { TIMEOUT = 10 /* the default round-timeout */, PASSES_MAX = 32 + 70 };

static double pass_began[PASSES_MAX + 1]; /* at node 0 */
static size_t passes;
static struct {
    size_t passes; /* for which the input has been sent */
    double until;  /* arrival of the last post */
} held[SWARM_NODES_MAX][SWARM_NODES_MAX];

/* The attacker withholds its input until the others almost give up, and likewise each of its votes. */
static int
delay_posts(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    p2pi_reader bundle = p2pi_reader_of(packet->bytes, packet->len);
    const p2pi_bundled message = p2pi_bundle_next(&bundle);
    p2pi_header h;

    (void)user;
    if (p2pi_any_header_read(&h, message.bytes, message.len) != P2P_OK || h.kind != P2PI_POST || h.payload == 1)
        return 1;
    p2pi_reader r = p2pi_reader_of(message.bytes + message.len - h.payload, h.payload);
    const size_t pass = (size_t)p2pi_read_uint(&r, 1), author = (size_t)p2pi_read_uint(&r, 4);
    const size_t index = (size_t)p2pi_read_uint(&r, 4);

    if (from == 0 && pass == passes && passes < PASSES_MAX)
        pass_began[passes++] = now();
    if (from < honest || to >= honest)
        return 1;
    const bool is_input = index < nodes;

    if (is_input && (index != author || pass < held[from][to].passes)) /* a retransmission would reveal the votes */
        return 0;
    held[from][to].passes += is_input;
    held[from][to].until =
        fmax(held[from][to].until, now()) + (double)(TIMEOUT * (is_input ? 2 : index - nodes + 2) - 1);
    *delay = held[from][to].until - now();
    return 1;
}

/* The bound of SECURITY.md for one pass, in round timeouts. Computing takes almost no time here. */
START_TEST(a_slow_member_delays_each_final_pass_only_up_to_the_bound)
{
    const double f = _i, bound = (3 * f + 6) * (3 * f + 9) / 2 + 4 * f + 11;
    double longest = 0;

    start((setup){ .nodes = 3 * (size_t)_i + 1, .attackers = (size_t)_i, .compute = 0.002 },
          KEYS("topology=complete", "data=sample:heart"));
    passes = 0;
    memset(held, 0, sizeof held);
    p2pi_sim_set_fate(p2pi_sim_run_network(run), delay_posts, NULL);
    while (!p2pi_is_closed(&machine(0)->node))
        ck_assert(p2pi_sim_run_step(run));
    pass_began[passes] = now();
    for (size_t pass = 0; pass < passes; pass++)
        longest = fmax(longest, pass_began[pass + 1] - pass_began[pass]);
    ck_assert_ptr_nonnull(p2pi_final_stats_result(machine(0)->final_stats));
    ck_assert_double_le(longest, bound * TIMEOUT);
    ck_assert_double_gt(longest, 0.75 * bound * TIMEOUT); /* the attack works, and the bound is not far too high */
}
END_TEST

Suite *
rate_limit_suite(void)
{
    static const char *const names[SCENARIOS] = { "complete", "sparse", "posts" };
    Suite *suite = suite_create("rate_limit");
    TCase *tc = tcase_create("buckets and delays");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, NULL, teardown);
    tcase_add_test(tc, each_priority_leaves_tokens_for_the_higher_ones);
    tcase_add_test(tc, a_backlog_is_no_offence_but_a_flood_is);
    tcase_add_test(tc, provoked_model_requests_leave_tokens_for_other_messages);
    tcase_add_loop_test(tc, a_slow_member_delays_each_final_pass_only_up_to_the_bound, 1, 3);
    suite_add_tcase(suite, tc);
    for (int k = 0; k < SCENARIOS; k++) {
        tc = tcase_create(names[k]);
        tcase_set_tags(tc, "once");
        tcase_set_timeout(tc, getenv("RATE_NODES") != NULL ? 0 : 120);
        tcase_add_checked_fixture(tc, NULL, teardown);
        tcase_add_loop_test(tc, attackers_cannot_provoke_an_offence, k, k + 1);
        suite_add_tcase(suite, tc);
    }
    return suite;
}
