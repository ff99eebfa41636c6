/*
 * Swarms with Byzantine nodes, comparing robust aggregators ("rules") with the plain mean. Node i has f_i(x) = 1/2
 * sum_k D_k (x_k - c_ik)^2, where D_k ranges from 1 to 4 and the c_i scatter by 0.2 around a common standard normal
 * vector.
 *
 * Errors are relative distances from the honest nodes' optimum, so x_0 = 0 has the error 1. A robust aggregator keeps
 * a bias of the order of the scatter. All limits on errors are empirical: they separate that bias from the harm that
 * an attack does to the mean.
 */
#include "core/attack/hostile_link.h"
#include "core/node/protocol/components.h"
#include "swarms.h"

#include <math.h>
#include <p2popt/internal/node_details.h>
#include <p2popt/random.h>
#include <stdlib.h>

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static const double ROBUST_ERROR_MAX = 0.25; /* slightly above the scatter of the c_i */

static outcome out; /* the final reports and the log of the latest run */

/* ---- the problem */

static double
curvature(size_t k)
{
    return 1 + 3.0 * (double)k / (SWARM_DIM - 1);
}

static const double *
centre(size_t rank)
{
    static double centres[SWARM_NODES_MAX][SWARM_DIM];
    p2p_random random = p2p_random_open(1, 100, 0, P2P_STREAM_DATA);
    double base[SWARM_DIM];

    p2p_random_normal(&random, SWARM_DIM, base);
    random = p2p_random_open(1, (uint32_t)rank, 0, P2P_STREAM_DATA);
    p2p_random_normal(&random, SWARM_DIM, centres[rank]);
    for (size_t k = 0; k < SWARM_DIM; k++)
        centres[rank][k] = base[k] + 0.2 * centres[rank][k];
    return centres[rank];
}

static p2p_status
gradient(void *user, p2p_view x, const size_t *idx, size_t count, p2p_vec g)
{
    const double *c = user;

    (void)idx;
    (void)count;
    for (size_t k = 0; k < x.dim; k++)
        p2p_vec_set(g, k, curvature(k) * (p2p_vec_get(x, k) - c[k]));
    return P2P_OK;
}

static p2p_status
problem_of(void *user, size_t rank, p2p_problem **problem)
{
    static const p2p_layer layer = { .name = "x", .rows = SWARM_DIM, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .smoothness = 4,
                                           .strong_convexity = 1 };

    (void)user;
    return p2p_problem_new_custom(problem, &table, (void *)centre(rank), P2P_F64);
}

/* Relative distance of the worst honest node from their optimum. */
static double
worst_error(size_t nodes, const unsigned char *is_byzantine)
{
    double best[SWARM_DIM] = { 0 }, norm = 0, worst = 0, honest = 0;

    for (size_t i = 0; i < nodes; i++)
        honest += !is_byzantine[i];
    for (size_t k = 0; k < SWARM_DIM; k++) {
        for (size_t i = 0; i < nodes; i++)
            best[k] += is_byzantine[i] ? 0 : centre(i)[k] / honest;
        norm += best[k] * best[k];
    }
    for (size_t i = 0; i < nodes; i++) {
        double sum = 0;

        for (size_t k = 0; k < SWARM_DIM; k++)
            sum += (out.x[i][k] - best[k]) * (out.x[i][k] - best[k]);
        if (!is_byzantine[i])
            worst = isfinite(sum) ? fmax(worst, sqrt(sum / norm)) : INFINITY;
    }
    return worst;
}

typedef struct {
    const char *topology, *method, *compressor;
    size_t nodes;
    const char *attackers; /* their ranks */
} setting;

/* Runs 150 rounds with this aggregator and attack, and returns worst_error(), or infinity if the swarm diverges. */
static double
error_with(const setting *s, const char *rule, const char *attack, const char *transport)
{
    char keys[5][96], byzantine[96];
    unsigned char is_byzantine[SWARM_NODES_MAX] = { 0 };
    p2p_node_config config;
    p2p_swarm *swarm;
    p2p_status st;

    snprintf(keys[0], sizeof keys[0], "topology=%s", s->topology);
    snprintf(keys[1], sizeof keys[1], "method=%s", s->method);
    snprintf(keys[2], sizeof keys[2], "compressor=%s", s->compressor);
    snprintf(keys[3], sizeof keys[3], "aggregator=%s", rule);
    swarm = swarm_of(s->nodes, KEYS(keys[0], keys[1], keys[2], keys[3], "rounds=150", "round-timeout=0.5"));
    config = config_of(swarm, &out);
    if (attack != NULL) {
        snprintf(byzantine, sizeof byzantine, "%s@%s", attack, s->attackers);
        ck_ok(p2p_byzantine_nodes(byzantine, s->nodes, is_byzantine));
    }
    const p2p_node_details details = { .byzantine = attack != NULL ? byzantine : NULL };

    st = p2p_swarm_run_detailed(&config, &details, transport, problem_of, NULL);
    ck_assert_msg(st == P2P_OK || st == P2P_EDIVERGED, "%s on %s under %s: %s", rule, s->topology,
                  attack ? attack : "none", p2p_last_error());
    p2p_swarm_destroy(&swarm);
    return st == P2P_OK ? worst_error(s->nodes, is_byzantine) : INFINITY;
}

/* ---- rules against attacks */

static const setting settings[] = {
    { "complete", "robust-gossip:step=0.05", "identity", 10, "8-9" },
    { "random-regular:degree=7", "robust-gossip:step=0.05", "identity", 16, "3,11" },
    { "complete", "robust-choco:step=0.05,gossip=1", "qinf:bits=6", 10, "8-9" },
    { "random-regular:degree=7", "robust-choco:step=0.05,gossip=0.7", "qinf:bits=6", 16, "3,11" },
    { "complete", "robust-choco:step=0.05,gossip=0.5", "topk:k=50%", 10, "8,9" },
};
enum { SETTINGS = sizeof settings / sizeof *settings };

static const char *const rules[] = { "clipped-gossip:f=2", "cs-plus:f=2", "gts:f=2", "nna:f=2",
                                     "bridge-t:f=2",       "bridge-m",    "ios:f=2" };
enum { RULES = sizeof rules / sizeof *rules };

/* Attacks that break the mean, and the empirical factor by which every robust aggregator must reduce the error. */
static const struct {
    const char *attack;
    double factor;
} strong[] = {
    { "sign-flip:scale=30", 10 }, { "noise:sigma=30", 10 }, { "equivocate:offset=20", 10 }, { "shift:offset=20", 10 },
    { "dissensus", 1.8 },         { "bit-flip", 10 },       { "ipm:eps=30", 10 },
};

/* Each strong attack in each setting. The run with the mean shows that the attack is effective. */
START_TEST(rules_tolerate_what_breaks_the_mean)
{
    const setting *s = &settings[_i % SETTINGS];
    const char *attack = strong[_i / SETTINGS].attack;
    const double mean = error_with(s, "mean", attack, "sim");

    ck_assert_msg(mean > 0.1, "the mean on %s, %s, under %s is %g from the optimum", s->topology, s->method, attack,
                  mean);
    for (size_t r = 0; r < RULES; r++) {
        const double error = error_with(s, rules[r], attack, "sim");

        ck_assert_msg(error <= ROBUST_ERROR_MAX, "%s on %s, %s, under %s: %g", rules[r], s->topology, s->method,
                      attack, error);
        ck_assert_msg(error <= mean / strong[_i / SETTINGS].factor, "%s on %s, %s, under %s: %g, the mean %g",
                      rules[r], s->topology, s->method, attack, error, mean);
    }
}
END_TEST

/*
 * Aggregators designed for a parameter server also work on a complete graph, where each node sees all vectors. They
 * face a blatant attack, `shift`, and one that hides in the honest scatter, `alie` ("a little is enough").
 */
START_TEST(rules_for_hubs_tolerate_it_at_every_node)
{
    static const setting swarms[] = { { "complete", "robust-gossip:step=0.05", "identity", 12, "8-9" },
                                      { "complete", "robust-choco:step=0.05,gossip=1", "qinf:bits=6", 12, "8-9" } };
    static const char *const hub_rules[] = {
        "trimmed-mean:f=2", "median",       "meamed:f=2",     "krum:f=2",
        "multi-krum:f=2",   "bulyan:f=2",   "geomed",         "centered-clip:tau=0.1",
        "mda:f=2",          "mva:f=2",      "caf:f=2",        "nnm:f=2|median",
        "bridge-k:f=2",     "bridge-b:f=2", "arc:f=2|geomed", "bucketing:size=2|median",
    };
    const setting *s = &swarms[_i];
    const double mean = error_with(s, "mean", "shift:offset=20", "sim");

    ck_assert_msg(mean > 2.5, "%s: the mean is %g from the optimum", s->method, mean);
    for (size_t r = 0; r < sizeof hub_rules / sizeof *hub_rules; r++) {
        const double under_shift = error_with(s, hub_rules[r], "shift:offset=20", "sim");
        const double under_alie = error_with(s, hub_rules[r], "alie", "sim");

        ck_assert_msg(under_shift <= ROBUST_ERROR_MAX && under_alie <= ROBUST_ERROR_MAX,
                      "%s, %s: %g under shift, %g under alie", s->method, hub_rules[r], under_shift, under_alie);
    }
}
END_TEST

/* Each gossip method must pass all that it receives through the aggregator, or the offset of 20 would show. */
START_TEST(every_method_that_mixes_takes_a_rule)
{
    static const struct {
        const char *method, *compressor;
    } rows[] = {
        { "dgd:step=0.05", "identity" },
        { "choco:step=0.05,gossip=0.7", "qinf:bits=6" },
        { "squarm:step=0.01,gossip=0.7", "qinf:bits=6" },
        { "deepsqueeze:step=0.05,gossip=0.7", "qinf:bits=6" },
        { "choco-opt:step=0.01,gossip=0.7", "qinf:bits=6" },
        { "gt:step=0.05", "identity" },
        { "cgt:step=0.05,gossip=0.7", "qinf:bits=6" },
        { "beer:step=0.05,gossip=0.7", "qinf:bits=6" },
        { "nids:step=0.05", "identity" },
        { "extra:step=0.05", "identity" },
        { "cold:step=0.05,gossip=0.5", "qinf:bits=6" },
        { "lead:step=0.05,gossip=0.5", "qinf:bits=6" },
    };
    const setting s = { .topology = "complete",
                        .method = rows[_i].method,
                        .compressor = rows[_i].compressor,
                        .nodes = 10,
                        .attackers = "8-9" };
    const double mean = error_with(&s, "mean", "shift:offset=20", "sim");
    const double error = error_with(&s, "nna:f=2", "shift:offset=20", "sim");

    ck_assert_msg(mean > 10 && error < 0.1, "%s: %g from the optimum with the mean, %g with the rule",
                  rows[_i].method, mean, error);
}
END_TEST

/*
 * rosdhb sends only half of the entries, so the attacks must forge such short vectors too. The star's hub is honest.
 */
START_TEST(rosdhb_tolerates_what_breaks_the_mean)
{
    static const char *const attacks[] = { "ipm:eps=10", "shift:offset=20", "sign-flip:scale=30" };
    const setting s = { .topology = _i < 3 ? "complete" : "star",
                        .method = "rosdhb:k=50%",
                        .compressor = "auto",
                        .nodes = 10,
                        .attackers = "8-9" };
    const double mean = error_with(&s, "mean", attacks[_i % 3], "sim");
    const double error = error_with(&s, "nnm:f=2|trimmed-mean:f=2", attacks[_i % 3], "sim");

    ck_assert_msg(mean > 0.5, "the mean on %s under %s is %g from the optimum", s.topology, attacks[_i % 3], mean);
    ck_assert_msg(error <= ROBUST_ERROR_MAX, "%s under %s: %g", s.topology, attacks[_i % 3], error);
}
END_TEST

/* These attacks are mild or their messages are discarded, so there is no comparison with the mean. */
START_TEST(rules_tolerate_the_weaker_attacks)
{
    static const char *const weak[] = { "alie",         "ipm",    "mimic",  "zero",
                                        "nan:kind=inf", "silent", "replay", "garbage-bytes" };
    const setting *s = &settings[_i % SETTINGS];
    const char *attack = weak[_i / SETTINGS];

    for (size_t r = 0; r < RULES; r++) {
        const double error = error_with(s, rules[r], attack, "sim");

        ck_assert_msg(error <= ROBUST_ERROR_MAX, "%s on %s, %s, under %s: %g", rules[r], s->topology, s->method,
                      attack, error);
    }
}
END_TEST

/*
 * An omniscient attacker waits for the honest vectors, so even on threads the honest nodes 0 to 7 are reproducible.
 */
START_TEST(threads_do_what_the_simulator_does)
{
    static const char *const attacks[] = { "sign-flip", "alie", "ipm", "mimic", "dissensus", "equivocate" };
    const double simulated = error_with(&settings[2], "cs-plus:f=2", attacks[_i], "sim");
    double x[SWARM_NODES_MAX][SWARM_DIM];

    memcpy(x, out.x, sizeof x);
    ck_assert_double_eq(error_with(&settings[2], "cs-plus:f=2", attacks[_i], "inproc"), simulated);
    for (size_t i = 0; i < 8; i++)
        ck_assert_mem_eq(out.x[i], x[i], sizeof x[i]);
}
END_TEST

/* The attackers replay old vectors instead of new ones. They are blamed, and nodes 0 to 7 complete all 150 rounds. */
START_TEST(old_messages_do_not_hold_up_a_round)
{
    error_with(&settings[0], "nna:f=2", "replay", "sim");
    ck_log(&out, "repeated vectors instead of the next vector");
    for (size_t i = 0; i < 8; i++)
        ck_with_log(&out, out.end[i] == P2P_END_ROUNDS && out.round[i] == 150, "node %zu after %u rounds", i,
                    out.round[i]);
}
END_TEST

/* Both attackers send no vectors, and are dropped after the round-timeout of 0.5 s. */
START_TEST(a_silent_node_becomes_absent)
{
    error_with(&settings[2], "nna:f=2", "silent", "sim");
    ck_log(&out, "silent for 500 ms");
    ck_assert_uint_eq(out.round[0], 150);
    ck_assert_uint_eq(out.absent[0], 2);
}
END_TEST

/* cold assumes that the dual vectors of an edge cancel. An attacker breaks that, but must not make any node fail. */
START_TEST(attackers_in_methods_without_rules_do_not_end_them)
{
    static const setting duals = {
        .topology = "complete", .method = "cold", .compressor = "qinf:bits=4", .nodes = 10, .attackers = "3"
    };

    error_with(&duals, "mean", "zero", "sim");
    for (size_t i = 0; i < 10; i++)
        ck_with_log(&out, out.end[i] == P2P_END_ROUNDS, "node %zu ended by %d", i, (int)out.end[i]);
}
END_TEST

/* ---- control messages, of which one must not end or falsify the run of the others */

enum { NODES = 5, ROUNDS = 600 };

/*
 * The attacker claims that the swarm has diverged or converged, announces a skip to the last round, asks to restore
 * its edges near the end, announces a stop round, or declares L = 1e12 so that the steps would vanish.
 */
typedef enum { DIVERGED, ENDED, SKIP, RESTORE, STOP, CONSTANTS, TACTICS } control_tactic;

static size_t attacker;
static double attacker_smoothness;

static p2p_status
problem_with_constants(void *user, size_t rank, p2p_problem **problem)
{
    static const p2p_layer layer = { .name = "x", .rows = SWARM_DIM, .cols = 1, .offset = 0, .flags = 0 };
    const p2p_problem_definition table = { .size = sizeof table,
                                           .layers = &layer,
                                           .layer_count = 1,
                                           .gradient = gradient,
                                           .smoothness = rank == attacker ? attacker_smoothness : 4,
                                           .strong_convexity = 1 };

    (void)user;
    return p2p_problem_new_custom(problem, &table, (void *)centre(rank), P2P_F64);
}

static void
send_forged(p2pi_machine *m, control_tactic tactic)
{
    const p2pi_bye diverged = { .end = P2P_END_FAILED, .status = P2P_EDIVERGED, .reason = "node 2: false" };
    const p2pi_bye ended = { .end = P2P_END_TOLERANCE };
    const p2pi_skip skip = { .at = m->node.round + 4, .to = ROUNDS - 1 };

    for (size_t i = 0; i < m->node.near.degree; i++) {
        uint8_t bytes[P2PI_CONTROL_MAX];

        if (tactic == DIVERGED)
            p2pi_outbox_control(m->outbox, i, P2PI_BYE, m->node.round, bytes, p2pi_bye_write(bytes, &diverged));
        else if (tactic == ENDED)
            p2pi_outbox_control(m->outbox, i, P2PI_BYE, m->node.round + 3, bytes, p2pi_bye_write(bytes, &ended));
        else if (tactic == SKIP)
            p2pi_outbox_control(m->outbox, i, P2PI_SKIP, m->node.round, bytes, p2pi_skip_write(bytes, &skip));
        else if (tactic == RESTORE) {
            const p2pi_edge_message notice = { .session = m->node.sessions[i].number,
                                               .attempt = m->node.edges[i].attempt + 1 };
            const p2pi_kind kind = m->node.rank < m->node.near.peers[i] ? P2PI_RESTORE : P2PI_DROPPED;

            p2pi_outbox_control(m->outbox, i, kind, ROUNDS - 5, bytes, p2pi_edge_message_write(bytes, &notice));
        }
    }
    if (tactic == STOP)
        p2pi_termination_merge_stop(&m->termination, m->node.round + 6);
}

/*
 * The last or the first of five nodes tries each tactic, in round 50 unless it concerns start-up. With f = 1, a claim
 * needs two senders, so the others must compute every round and end near their optimum.
 */
START_TEST(one_control_message_ends_no_other_node)
{
    const control_tactic tactic = (control_tactic)(_i % TACTICS);
    unsigned char is_byzantine[NODES] = { 0 };
    p2p_swarm *s = swarm_of(NODES, KEYS("topology=complete", "method=robust-gossip", "compressor=identity",
                                        "aggregator=trimmed-mean:f=1", "rounds=600", "connect-timeout=5"));
    const p2p_sim_links links = { .latency = 0.001, .compute = 0.0005 };
    p2p_node_config config = config_of(s, &out);
    p2pi_sim_run *run;

    attacker = _i < TACTICS ? NODES - 1 : 0;
    attacker_smoothness = tactic == CONSTANTS ? 1e12 : 4;
    is_byzantine[attacker] = 1;
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_with_constants, NULL));
    while (p2pi_machine_look(p2pi_sim_run_machine(run, attacker)).round < 50)
        ck_assert_int_eq(p2pi_sim_run_step(run), 1);
    send_forged(p2pi_sim_run_machine(run, attacker), tactic);
    while (p2pi_sim_run_step(run))
        continue;
    for (size_t i = 0; i < NODES; i++) {
        char skips[32];

        if (i == attacker)
            continue;
        snprintf(skips, sizeof skips, "node %zu: rounds ", i);
        ck_with_log(&out, out.end[i] == P2P_END_ROUNDS && out.round[i] == ROUNDS,
                    "tactic %d: node %zu ended by %d after %u rounds", tactic, i, (int)out.end[i], out.round[i]);
        ck_with_log(&out, strstr(out.log, skips) == NULL, "tactic %d: node %zu has left out rounds", tactic, i);
    }
    ck_with_log(&out, worst_error(NODES, is_byzantine) < 0.1, "tactic %d: %g from the optimum", tactic,
                worst_error(NODES, is_byzantine));
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

/* ---- and honest nodes still end together, and find each other again */

/* Runs eight honest nodes, which tolerate one attacker, to round 20. */
static p2pi_sim_run *
start_robust(p2p_swarm **s, const char *rounds)
{
    static const p2p_sim_links links = { .latency = 0.001, .compute = 0.0005 };
    p2p_node_config config;
    p2pi_sim_run *run;

    *s = swarm_of(8, KEYS("topology=complete", "method=robust-gossip", "compressor=identity",
                          "aggregator=trimmed-mean:f=1", "round-timeout=0.5", rounds));
    config = config_of(*s, &out);
    ck_ok(p2pi_sim_run_new(&run, &config, &links, problem_of, NULL));
    while (p2pi_machine_look(p2pi_sim_run_machine(run, 0)).round < 20)
        ck_assert_int_eq(p2pi_sim_run_step(run), 1);
    return run;
}

static void
finish_robust(p2pi_sim_run *run, p2p_swarm *s)
{
    while (p2pi_sim_run_step(run))
        continue;
    ck_ok(p2pi_sim_run_status(run));
    ck_assert_uint_eq(out.ended, 8);
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}

/* The last node is asked half a second later, many rounds after the others. All must still stop in the same round. */
START_TEST(a_request_to_all_ends_all_after_one_round)
{
    p2p_swarm *s;
    p2pi_sim_run *run = start_robust(&s, "rounds=100000");
    const double until = p2pi_sim_now(p2pi_sim_run_network(run)) + 0.5;

    for (size_t i = 0; i < 7; i++)
        p2pi_machine_stop(p2pi_sim_run_machine(run, i), until - 0.5);
    while (p2pi_sim_now(p2pi_sim_run_network(run)) < until)
        ck_assert_int_eq(p2pi_sim_run_step(run), 1);
    p2pi_machine_stop(p2pi_sim_run_machine(run, 7), until);
    finish_robust(run, s);
    for (size_t i = 0; i < 8; i++)
        ck_with_log(&out, out.end[i] == P2P_END_STOPPED && out.round[i] == out.round[0],
                    "node %zu ended by %d after %u", i, (int)out.end[i], out.round[i]);
}
END_TEST

/* A single node could be an attacker, so its request to stop does not bind the others. */
START_TEST(a_request_to_one_ends_that_one)
{
    p2p_swarm *s;
    p2pi_sim_run *run = start_robust(&s, "rounds=3000");

    p2pi_machine_stop(p2pi_sim_run_machine(run, 3), p2pi_sim_now(p2pi_sim_run_network(run)));
    finish_robust(run, s);
    for (size_t i = 0; i < 8; i++)
        ck_with_log(&out, out.end[i] == (i == 3 ? P2P_END_STOPPED : P2P_END_ROUNDS), "node %zu ended by %d after %u",
                    i, (int)out.end[i], out.round[i]);
}
END_TEST

/*
 * The swarm is split in two, and one half is frozen for 2 s, so it is far behind when the partition heals. Four
 * neighbours confirm the later round, which is more than f, and all edges must come up again.
 */
START_TEST(halves_find_each_other_again)
{
    static const unsigned char sides[8] = { 0, 0, 0, 0, 1, 1, 1, 1 };
    p2p_swarm *s;
    p2pi_sim_run *run = start_robust(&s, "rounds=8000");
    p2pi_sim *network = p2pi_sim_run_network(run);

    for (uint32_t i = 0; i < 8; i++)
        p2pi_sim_side(network, i, sides[i]);
    for (uint32_t i = 0; i < 4; i++)
        p2pi_sim_freeze(network, i, p2pi_sim_now(network) + 2);
    while (p2pi_machine_look(p2pi_sim_run_machine(run, 7)).round < 2000)
        ck_assert_int_eq(p2pi_sim_run_step(run), 1);
    for (uint32_t i = 0; i < 8; i++)
        p2pi_sim_side(network, i, 0);
    finish_robust(run, s);
    for (size_t i = 0; i < 8; i++)
        ck_with_log(&out, out.round[i] == 8000 && out.absent[i] == 0, "node %zu has %zu absent neighbours after %u",
                    i, out.absent[i], out.round[i]);
}
END_TEST

/* ---- the link of an attacker */

static const p2pi_packet *replied;

static int
keep_reply(p2pi_link *link, p2pi_packet *packet)
{
    (void)link;
    replied = packet;
    return 1;
}

/*
 * Replies are refusals and health records, and no attack changes them. The inner link has no `send`, so the test
 * would crash if the vector were passed on.
 */
START_TEST(a_silent_attacker_still_replies)
{
    static const p2pi_link_vt only_replies = { .reply = keep_reply };
    uint8_t bytes[P2PI_HEADER_BYTES];
    p2pi_packet packet = { .bytes = bytes, .len = sizeof bytes };
    p2pi_link inner = { &only_replies }, *link;
    p2pi_hostile_link hostile;
    p2pi_role *role;

    ck_ok(p2pi_role_new(&role, "silent", 4, 1));
    link = p2pi_hostile_link_wrap(&hostile, &inner, role, 10, 0);
    p2pi_header_write(&(p2pi_header){ .kind = P2PI_DATA, .sender = 1 }, bytes);
    ck_assert_int_eq(link->vt->send(link, 0, &packet), 1);
    p2pi_header_write(&(p2pi_header){ .kind = P2PI_HEALTH, .sender = 1 }, bytes);
    ck_assert_int_eq(link->vt->reply(link, &packet), 1);
    ck_assert_ptr_eq(replied, &packet);
    p2pi_hostile_link_clear(&hostile);
    p2pi_role_destroy(&role);
}
END_TEST

/* ---- what is asked for */

/* The syntax is ATTACK@RANKS, and the attackers must be fewer than half of the eight nodes. */
START_TEST(attackers_are_parsed)
{
    unsigned char is_byzantine[8];

    ck_ok(p2p_byzantine_nodes("sign-flip:scale=5@1,4-5", 8, is_byzantine));
    ck_assert_mem_eq(is_byzantine, "\0\1\0\0\1\1\0\0", 8);
    ck_fails(p2p_byzantine_nodes("sign@1", 8, is_byzantine), P2P_EPARSE,
             "attack \"sign\": unknown; did you mean sign-flip?");
    ck_fails(p2p_byzantine_nodes("zero:x=1@1", 8, is_byzantine), P2P_EPARSE, "unknown option \"x\"");
    ck_fails(p2p_byzantine_nodes("zero", 8, is_byzantine), P2P_EPARSE, "expected ATTACK@NODES");
    ck_fails(p2p_byzantine_nodes("zero@", 8, is_byzantine), P2P_EPARSE, "expected nodes, such as 3,5-7");
    ck_fails(p2p_byzantine_nodes("zero@1,", 8, is_byzantine), P2P_EPARSE, "expected nodes, such as 3,5-7");
    ck_fails(p2p_byzantine_nodes("zero@1-", 8, is_byzantine), P2P_EPARSE, "expected nodes, such as 3,5-7");
    ck_fails(p2p_byzantine_nodes("zero@one", 8, is_byzantine), P2P_EPARSE, "expected nodes, such as 3,5-7");
    ck_fails(p2p_byzantine_nodes("zero@99999999999999999999", 8, is_byzantine), P2P_EINVAL,
             "expected nodes from 0 to 7");
    ck_fails(p2p_byzantine_nodes("zero@8", 8, is_byzantine), P2P_EINVAL, "expected nodes from 0 to 7");
    ck_fails(p2p_byzantine_nodes("zero@5-4", 8, is_byzantine), P2P_EINVAL, "nodes 5 to 4");
    ck_fails(p2p_byzantine_nodes("zero@0-3", 8, is_byzantine), P2P_EINVAL, "4 Byzantine nodes among 8");
}
END_TEST

/* An attack that cannot work is an error, because the run would otherwise seem to have withstood it. */
START_TEST(impossible_attacks_are_refused)
{
    static const struct {
        const char *method, *byzantine, *message;
    } cases[] = {
        { "method=allreduce", "zero@1", "does not send vectors to its neighbours in synchronous rounds" },
        { "method=dgd", "label-flip@1", "node 1 has no labelled data" },
        { "method=dgd", "zero", "expected ATTACK@NODES" },
    };
    p2p_swarm *s = swarm_of(4, KEYS("topology=complete", cases[_i].method, "compressor=identity"));
    p2p_node_config config = config_of(s, &out);
    p2p_status st;

    const p2p_node_details details = { .byzantine = cases[_i].byzantine };

    st = p2p_swarm_run_detailed(&config, &details, "sim", problem_of, NULL);
    ck_assert_msg(st != P2P_OK && strstr(p2p_last_error(), cases[_i].message) != NULL, "%d: %s", (int)st,
                  p2p_last_error());
    p2p_swarm_destroy(&s);
}
END_TEST

Suite *
byzantine_suite(void)
{
    Suite *suite = suite_create("byzantine");
    TCase *tc = tcase_create("harm");

    tcase_set_tags(tc, "once");
    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, rules_tolerate_what_breaks_the_mean, 0, SETTINGS * sizeof strong / sizeof *strong);
    tcase_add_loop_test(tc, rules_for_hubs_tolerate_it_at_every_node, 0, 2);
    tcase_add_loop_test(tc, every_method_that_mixes_takes_a_rule, 0, 12);
    tcase_add_loop_test(tc, rosdhb_tolerates_what_breaks_the_mean, 0, 6);
    tcase_add_loop_test(tc, rules_tolerate_the_weaker_attacks, 0, SETTINGS * 8);
    suite_add_tcase(suite, tc);
    tc = tcase_create("swarms");
    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, threads_do_what_the_simulator_does, 0, 6);
    tcase_add_test(tc, old_messages_do_not_hold_up_a_round);
    tcase_add_test(tc, a_silent_node_becomes_absent);
    tcase_add_test(tc, attackers_in_methods_without_rules_do_not_end_them);
    tcase_add_loop_test(tc, one_control_message_ends_no_other_node, 0, 2 * TACTICS);
    tcase_add_test(tc, a_request_to_all_ends_all_after_one_round);
    tcase_add_test(tc, a_request_to_one_ends_that_one);
    tcase_add_test(tc, halves_find_each_other_again);
    tcase_add_test(tc, a_silent_attacker_still_replies);
    tcase_add_test(tc, attackers_are_parsed);
    tcase_add_loop_test(tc, impossible_attacks_are_refused, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
