/* The frames and the bytes that simulated nodes send in addition to their vectors. */
#include "core/node/protocol/components.h"
#include "core/transport/traffic.h"
#include "core/wire/bundle.h"
#include "core/wire/short_header.h"
#include "swarms.h"

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static outcome out;

/* The traffic from node 0 to node 1. */
static struct {
    size_t frames, bytes;
    size_t messages[P2PI_KIND_END], alone[P2PI_KIND_END]; /* alone: in a frame without a vector */
    size_t longest_header[P2PI_KIND_END];
    size_t full_vectors; /* with a full header */
    uint64_t counted[2]; /* bytes by node 0 and by node 1 */
} edge;

static int
count(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    p2pi_header h = { 0 };

    (void)user, (void)delay;
    if (from != 0 || to != 1)
        return 1;
    for (p2pi_reader r = p2pi_reader_of(packet->bytes, packet->len); p2pi_reader_left(&r) > 0;) {
        const p2pi_bundled message = p2pi_bundle_next(&r);

        ck_ok(p2pi_any_header_read(&h, message.bytes, message.len));
        edge.messages[h.kind]++;
        edge.full_vectors += h.kind == P2PI_DATA && !p2pi_header_is_short(message.bytes, message.len);
        if (message.len - h.payload > edge.longest_header[h.kind])
            edge.longest_header[h.kind] = message.len - h.payload;
    }
    edge.frames += h.kind == P2PI_DATA;
    edge.alone[h.kind] += h.kind != P2PI_DATA;
    edge.bytes += p2pi_stream_bytes(packet->len, 1);
    return 1;
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)idx, (void)count;
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(g, i, (1 + (double)i) * p2p_vec_get(x, i) - (double)(size_t)user);
    return P2P_OK;
}

static p2p_status
three_layers(void *user, size_t rank, p2p_problem **out_problem)
{
    static const p2p_layer layers[] = { { "a", 2, 1, 0, 0 }, { "b", 2, 1, 2, 0 }, { "c", 2, 1, 4, 0 } };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = layers,
                                           .layer_count = 3,
                                           .gradient = gradient,
                                           .smoothness = SWARM_DIM,
                                           .strong_convexity = 1 };

    (void)user;
    return p2p_problem_new_custom(out_problem, &table, (void *)rank, P2P_F64);
}

/* The run must end within this number of simulated seconds. */
static void
run_swarm(size_t nodes, const char *const *keys, p2p_sim_links links, double seconds)
{
    p2p_swarm *s = swarm_of(nodes, keys);
    p2p_node_config config = config_of(s, &out);
    p2pi_sim_run *run;

    memset(&edge, 0, sizeof edge);
    ck_ok(p2pi_sim_run_new(&run, &config, &links, three_layers, NULL));
    edge.bytes = p2pi_outbox_bytes_to(p2pi_sim_run_machine(run, 0)->outbox, 0); /* the hello has left already */
    p2pi_sim_set_fate(p2pi_sim_run_network(run), count, NULL);
    while (p2pi_sim_run_step(run)) {
        ck_assert_double_lt(p2pi_sim_now(p2pi_sim_run_network(run)), seconds);
        if (p2pi_sim_run_machine(run, 0) != NULL)
            edge.counted[0] = p2pi_outbox_bytes_to(p2pi_sim_run_machine(run, 0)->outbox, 0);
        if (p2pi_sim_run_machine(run, 1) != NULL)
            edge.counted[1] = p2pi_quarantine_intake(p2pi_sim_run_machine(run, 1)->quarantine, 0).bytes;
    }
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}

/*
 * Vectors and check messages share one frame. Only the first vector has the full header of 64 bytes, and the short
 * header of a check has 7 to 9.
 */
START_TEST(a_hop_has_one_frame_for_each_neighbour)
{
    static const struct {
        const char *method, *part;
        size_t vectors; /* in a hop */
    } cases[] = { { "method=acold", "chunk-size=auto", 1 },
                  { "method=cgt", "chunk-size=auto", 2 },
                  { "method=nids", "chunk-size=16", 3 } };

    run_swarm(
        4,
        KEYS("topology=ring", "security=curve", "tolerance=1e-10", "rounds=5000", cases[_i].method, cases[_i].part),
        (p2p_sim_links){ .latency = 0.001 }, 100);
    ck_assert_int_eq(out.end[0], P2P_END_TOLERANCE);
    ck_assert_uint_le(edge.frames, out.round[0]);
    ck_assert_uint_eq(edge.messages[P2PI_DATA], cases[_i].vectors * edge.frames);
    ck_assert_uint_gt(edge.messages[P2PI_CHECK], 3);
    ck_assert_uint_eq(edge.alone[P2PI_CHECK], 1); /* the result that precedes the bye */
    ck_assert_uint_le(edge.longest_header[P2PI_CHECK], 10);
    ck_assert_uint_eq(edge.full_vectors, 1);
}
END_TEST

/*
 * The count of the receiver lacks the hello, and the messages that arrive after its end. These have about 1000 bytes,
 * of 52,000 in all.
 */
START_TEST(both_ends_count_a_bundle_once)
{
    run_swarm(2, KEYS("security=curve", "tolerance=1e-10", "rounds=5000", "method=cgt"),
              (p2p_sim_links){ .latency = 0.001 }, 100);
    ck_assert_uint_eq(edge.counted[0], edge.bytes);
    ck_assert_uint_le(edge.counted[1], edge.counted[0]);
    ck_assert_uint_gt(edge.counted[1] + 1500, edge.counted[0]);
}
END_TEST

/*
 * The vectors of a round fill the line for about 1 second with 8 nodes, and for 2.5 seconds with 16. Heartbeats must
 * not add so much that the 40 rounds exceed the generous time limits or a node is dropped.
 */
START_TEST(a_waiting_node_does_not_fill_a_slow_line)
{
    const size_t nodes = 8 * (size_t)_i;

    run_swarm(nodes,
              KEYS("topology=complete", "security=curve", "method=nids", "compressor=identity", "rounds=40",
                   "round-timeout=10s"),
              (p2p_sim_links){ .line = 9600 / 8 }, _i == 1 ? 110 : 500);
    for (size_t i = 0; i < nodes; i++)
        ck_with_log(&out, out.round[i] == 40 && out.failed[i] == 0, "node %zu has ended in round %u", i,
                    out.round[i]);
}
END_TEST

Suite *
overhead_suite(void)
{
    Suite *suite = suite_create("overhead");
    TCase *tc = tcase_create("overhead");

    tcase_add_loop_test(tc, a_hop_has_one_frame_for_each_neighbour, 0, 3);
    tcase_add_test(tc, both_ends_count_a_bundle_once);
    tcase_add_loop_test(tc, a_waiting_node_does_not_fill_a_slow_line, 1, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
