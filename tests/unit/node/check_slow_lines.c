/* Messages that need far longer than all timeouts. No line fails, and the timeouts have their defaults. */
#include "swarms.h"

#include "core/node/protocol/components.h"
#include "core/transport/traffic.h"

#include <math.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

enum { DIM = 100000, MODEL = DIM * sizeof(double), MODEM = 7000 /* bytes per second */ };

static outcome out;
static p2p_swarm *swarm;
static p2pi_sim_run *run;
static size_t nodes;

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    (void)idx, (void)count;
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(g, i, p2p_vec_get(x, i) - (double)(size_t)user);
    return P2P_OK;
}

static p2p_status
start(void *user, p2p_vec x)
{
    for (size_t i = 0; i < x.dim; i++)
        p2p_vec_set(x, i, sin((double)(i + (size_t)user)));
    return P2P_OK;
}

/* Each node has another x_0. */
static p2p_status
problem_of(void *user, size_t rank, p2p_problem **problem)
{
    static const p2p_layer layer = { "x", DIM, 1, 0, 0 };
    const p2p_problem_vt table = { .size = sizeof table,
                                   .layers = &layer,
                                   .layer_count = 1,
                                   .grad = gradient,
                                   .start = start,
                                   .smoothness = 2,
                                   .convexity = 1 };

    (void)user;
    return p2p_problem_callback(problem, &table, (void *)rank, P2P_F64);
}

static void
begin(size_t count, p2p_sim_links links, const char *const *keys)
{
    p2p_node_config config;

    nodes = count;
    swarm = swarm_of(nodes, keys);
    ck_ok(p2p_swarm_set(swarm, "tolerance", "0"));
    config = config_of(swarm, &out);
    links.latency = 0.03;
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
}

static void
end(void)
{
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&swarm);
}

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

static void
run_to(uint32_t round)
{
    while (p2pi_machine_look(machine(0)).round < round)
        ck_with_log(&out, p2pi_sim_run_step(run), "no round %u", round);
}

static void
finish(void)
{
    while (p2pi_sim_run_step(run))
        continue;
    for (size_t rank = 0; rank < nodes; rank++)
        ck_with_log(&out, out.end[rank] == P2P_END_ROUNDS && out.absent[rank] == 0, "node %zu", rank);
    ck_with_log(&out, strstr(out.log, "starts from its own") == NULL, "%s", "a model is missing");
}

static double
models_sent(size_t rank)
{
    return (double)p2pi_outbox_totals(machine(rank)->outbox).bytes / MODEL;
}

static const struct {
    const char *method, *topology, *aggregator;
    double first_models; /* that node 0 sends before the rounds */
} swarms[] = {
    { "method=cold", "topology=ring", "aggregator=mean", 2 },
    { "method=sgd", "topology=complete", "aggregator=mean", 3 },
    { "method=robust-gossip", "topology=complete", "aggregator=trimmed-mean:f=1", 3 },
};

/* The links are slow, or the lines that they share. */
START_TEST(slow_neighbours_are_not_dead)
{
    const p2p_sim_links links = { .bandwidth = _i % 2 ? 0 : MODEM, .line = _i % 2 ? MODEM : 0 };
    const double neighbours = swarms[_i / 2].first_models;

    begin(4, links,
          KEYS(swarms[_i / 2].method, swarms[_i / 2].topology, swarms[_i / 2].aggregator, "compressor=identity",
               "rounds=3"));
    run_to(2);
    ck_assert_double_lt(models_sent(0), 1.1 * neighbours * 4); /* the start and three rounds */
    finish();
    ck_with_log(&out, out.failed[0] == 0 && strstr(out.log, "held up") == NULL, "%s", "a node has failed");
}
END_TEST

static const struct {
    size_t nodes;
    const char *topology;
    size_t returning;
} returns[] = { { 2, "topology=complete", 1 }, { 4, "topology=ring", 3 }, { 4, "topology=complete", 3 } };

START_TEST(a_node_returns_over_a_slow_line)
{
    const size_t rank = returns[_i].returning;

    begin(returns[_i].nodes, (p2p_sim_links){ .line = MODEM },
          KEYS("method=cold", returns[_i].topology, "compressor=topk:k=1000", "rounds=300"));
    run_to(5);
    p2pi_sim_run_kill(run, rank);
    ck_ok(p2pi_sim_run_revive(run, rank));
    finish();
}
END_TEST

/* Each second, the last node sends one more piece of a message that has no end. */
static void
drip(void)
{
    const size_t received = (size_t)now() * P2PI_PIECE_BYTES;

    for (size_t rank = 0; rank + 1 < nodes; rank++) {
        const p2pi_link_client client = p2pi_machine_client(machine(rank));

        client.arriving(client.user, (uint32_t)nodes - 1, received, SIZE_MAX);
    }
}

START_TEST(pieces_do_not_hold_a_robust_swarm)
{
    double began;

    begin(4, (p2p_sim_links){ .line = 100 * MODEM },
          KEYS("method=robust-gossip", "aggregator=trimmed-mean:f=1", "topology=complete", "compressor=identity",
               "rounds=20"));
    run_to(5);
    began = now();
    p2pi_sim_freeze(p2pi_sim_run_network(run), 3, INFINITY);
    while (p2pi_machine_look(machine(0)).round < 8 && now() - began < 1000 && p2pi_sim_run_step(run))
        drip();
    ck_assert_double_lt(now() - began, 100);
    ck_log(&out, "with a long message; if its line is slow, raise round-timeout");
}
END_TEST

/* A piece needs 17 s. */
START_TEST(a_timeout_between_two_pieces_names_the_remedy)
{
    begin(3, (p2p_sim_links){ .bandwidth = 1000 },
          KEYS("method=cold", "topology=complete", "compressor=identity", "rounds=3", "round-timeout-most=10s"));
    while (strstr(out.log, "raise round-timeout") == NULL && p2pi_sim_run_step(run))
        continue;
    ck_log(&out, "bytes of a message; if its line is slow, raise round-timeout");
}
END_TEST

Suite *
slow_lines_suite(void)
{
    Suite *suite = suite_create("slow lines");
    TCase *tc = tcase_create("pieces");

    tcase_set_timeout(tc, 120);
    tcase_add_checked_fixture(tc, NULL, end);
    tcase_add_loop_test(tc, slow_neighbours_are_not_dead, 0, 2 * (int)(sizeof swarms / sizeof *swarms));
    tcase_add_loop_test(tc, a_node_returns_over_a_slow_line, 0, (int)(sizeof returns / sizeof *returns));
    tcase_add_test(tc, pieces_do_not_hold_a_robust_swarm);
    tcase_add_test(tc, a_timeout_between_two_pieces_names_the_remedy);
    suite_add_tcase(suite, tc);
    return suite;
}
