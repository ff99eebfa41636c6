/*
 * Methods under churn, in which the simulator kills and restarts, pauses or isolates random nodes. `churn` is the
 * number of faults, and `churn_every` and `churn_for` are their mean interval and duration in seconds. A gradient
 * takes 1 ms, so the faults end well before the run does.
 *
 * The swarm must then reach the optimum of all its quadratics (swarms.h). State that a fault has left inconsistent
 * would shift the fixed point permanently, which limits such as 1e-9 detect.
 */
#include "core/sim/churn.h"
#include "swarms.h"

#include <malloc.h>
#include <math.h>
#include <p2popt/random.h>

static outcome undisturbed, out; /* the records of a run without faults, and of one with them */

#define KEYS(...) ((const char *const[]){ __VA_ARGS__, NULL })

static const struct {
    const char *method, *compressor;
} methods[] = {
    { "method=cold", "compressor=qinf:bits=2" },
    { "method=cold", "compressor=topk:k=50%" },
    { "method=acold", "compressor=qinf:bits=4" },
    { "method=acold:mu=0.01", "compressor=qinf:bits=2" },
    { "method=acold", "compressor=sign" },
    { "method=dyna-cold", "compressor=binary" },
    { "method=lead", "compressor=qinf:bits=4" },
    { "method=nids", "compressor=identity" },
    { "method=d2:lazy=0.8", "compressor=identity" },
    { "method=extra", "compressor=identity" },
    { "method=exact-diffusion", "compressor=identity" },
    { "method=opapc", "compressor=identity" },
    { "method=msda", "compressor=identity" },
    { "method=tree-lbfgs", "compressor=auto" },
    { "method=sgp", "compressor=identity" },
    { "method=gt", "compressor=identity" },
    { "method=gt:order=diging,step=0.05", "compressor=identity" },
    { "method=cgt", "compressor=qinf:bits=4" },
    { "method=beer", "compressor=qinf:bits=4" },
    { "method=motef", "compressor=qinf:bits=4" },
    { "method=cold-vi", "compressor=qinf:bits=2" },
    { "method=dyna-cold-vi", "compressor=binary" },
    { "method=gt-ogda:step=0.05", "compressor=identity" },
    { "method=choco", "compressor=qinf:bits=4" },
    { "method=squarm", "compressor=topk:k=50%" },
    { "method=deepsqueeze", "compressor=qinf:bits=4" },
    { "method=choco-opt", "compressor=qinf:bits=4" },
    { "method=noloco", "compressor=identity" },
    { "method=dgd", "compressor=identity" },
    { "method=robust-gossip", "compressor=identity" },
    { "method=robust-choco", "compressor=qinf:bits=4" },
};

/* The largest distance of any of the eight nodes from the optimum. */
static double
worst_distance(const outcome *o)
{
    double distance = 0;

    for (size_t i = 0; i < 8; i++)
        distance = fmax(distance, distance_of(o, i, 8, NULL));
    return distance;
}

/* All eight nodes have completed their rounds, with all edges up. */
static void
expect_all(const outcome *o)
{
    ck_with_log(o, o->ended == 8, "%zu nodes came to an end", o->ended);
    for (size_t i = 0; i < 8; i++) {
        ck_with_log(o, o->end[i] == P2P_END_ROUNDS, "node %zu ended by %d", i, (int)o->end[i]);
        ck_with_log(o, o->absent[i] == 0, "node %zu has %zu absent neighbours", i, o->absent[i]);
    }
}

/* An exact method must come within 1e-9. An inexact one, such as dgd, may have twice its error without faults. */
START_TEST(the_optimum_is_that_of_all)
{
    /* Most rounds of tree-lbfgs have no gradient, so without a latency they would end before the faults do. */
    const double latency = strcmp(methods[_i].method, "method=tree-lbfgs") == 0 ? 0.001 : 0;
    const p2p_sim_links quiet = { .compute = 0.001 }, rough = {
        .latency = latency, .compute = 0.001, .churn = 12, .churn_every = 0.05, .churn_for = 0.1
    };
    p2p_swarm *s = swarm_of(8, KEYS(methods[_i].method, methods[_i].compressor, "topology=torus:rows=2,cols=4",
                                    "rounds=3000", "round-timeout=0.1"));

    ck_ok(simulate(s, &rough, &out));
    if (worst_distance(&out) > 1e-9)
        ck_ok(simulate(s, &quiet, &undisturbed));
    expect_all(&out);
    ck_log(&out, "joining a swarm that is already running");
    ck_log(&out, "all 8 nodes are reachable again");
    ck_with_log(&out, worst_distance(&out) <= fmax(1e-9, 2 * worst_distance(&undisturbed)),
                "%s: %g from the optimum, without faults %g", methods[_i].method, worst_distance(&out),
                worst_distance(&undisturbed));
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * Regression seeds with overlapping faults, in which hellos or edge states are lost, or nodes chase each other's
 * rounds.
 */
START_TEST(every_node_rejoins)
{
    static const struct {
        const char *topology, *seed;
        p2p_sim_links links;
    } cases[] = {
        { "topology=torus:rows=2,cols=4",
          "seed=1",
          { .compute = 0.001, .churn = 20, .churn_every = 0.2, .churn_for = 0.3 } },
        { "topology=torus:rows=2,cols=4",
          "seed=8",
          { .compute = 0.001, .churn = 20, .churn_every = 0.2, .churn_for = 0.3 } },
        { "topology=ring", "seed=25", { .compute = 0.001, .churn = 20, .churn_every = 0.2, .churn_for = 0.3 } },
        { "topology=ring", "seed=29", { .compute = 0.001, .churn = 20, .churn_every = 0.2, .churn_for = 0.3 } },
        { "topology=path", "seed=52", { .compute = 0.001, .churn = 30, .churn_every = 0.1, .churn_for = 0.2 } },
    };
    p2p_swarm *s = swarm_of(8, KEYS("method=cold", "compressor=qinf:bits=2", cases[_i].topology, cases[_i].seed,
                                    "rounds=8000", "round-timeout=0.1"));

    ck_ok(simulate(s, &cases[_i].links, &out));
    expect_all(&out);
    ck_with_log(&out, worst_distance(&out) < 1e-9, "%g from the optimum", worst_distance(&out));
    p2p_swarm_destroy(&s);
}
END_TEST

/* Methods in which all nodes hold the same model, as with a parameter server (the "hub"). */
static const struct {
    const char *method, *compressor;
} over_a_hub[] = {
    { "method=sgd", "compressor=identity" },
    { "method=adam:step=0.02", "compressor=identity" },
    { "method=compose:estimator=shift,source=momentum,step=0.1", "compressor=topk:k=50%" },
    { "method=scaffold", "compressor=identity" },
    { "method=ef21:down=topk:k=50%", "compressor=topk:k=50%" },
    { "method=adiana", "compressor=qinf:bits=4" },
    { "method=allreduce", "compressor=identity" },
};
enum { OVER_A_HUB = sizeof over_a_hub / sizeof *over_a_hub };

/*
 * A worker of a star that was away must fetch the common state that it has missed. A star cannot run without its hub,
 * so the test tries seeds until two runs have succeeded with a restored edge.
 */
START_TEST(a_worker_comes_back_to_the_same_model)
{
    static const p2p_sim_links rough = { .compute = 0.001, .churn = 1, .churn_every = 0.05, .churn_for = 0.2 };
    size_t back = 0;

    for (int seed = 1; seed < 30 && back < 2; seed++) {
        char text[16];
        p2p_swarm *s;

        snprintf(text, sizeof text, "seed=%d", seed);
        s = swarm_of(8, KEYS(over_a_hub[_i].method, over_a_hub[_i].compressor, text, "topology=star", "rounds=3000",
                             "round-timeout=0.05"));
        if (simulate(s, &rough, &out) == P2P_OK && strstr(out.log, "is back from round") != NULL) {
            back++;
            expect_all(&out);
            ck_with_log(&out, worst_distance(&out) < 1e-6, "%s, seed %d: %g from the optimum", over_a_hub[_i].method,
                        seed, worst_distance(&out));
        }
        p2p_swarm_destroy(&s);
    }
    ck_assert_uint_eq(back, 2);
}
END_TEST

/*
 * On a complete graph, each node replicates the server. Only some may get the last vector of a failing node, so the
 * replicas diverge until they copy a leader's. They must end bitwise equal.
 */
START_TEST(nodes_that_repeat_the_hub_agree_again)
{
    static const p2p_sim_links rough = { .compute = 0.001, .churn = 3, .churn_every = 0.05, .churn_for = 0.2 };
    p2p_swarm *s = swarm_of(8, KEYS(over_a_hub[_i].method, over_a_hub[_i].compressor, "seed=5", "topology=complete",
                                    "rounds=3000", "round-timeout=0.05"));

    ck_ok(simulate(s, &rough, &out));
    ck_log(&out, "is back from round");
    expect_all(&out);
    ck_with_log(&out, spread_of(&out, 8) == 0, "%s: %g apart", over_a_hub[_i].method, spread_of(&out, 8));
    ck_with_log(&out, worst_distance(&out) < 1e-6, "%s: %g from the optimum", over_a_hub[_i].method,
                worst_distance(&out));
    p2p_swarm_destroy(&s);
}
END_TEST

/*
 * Each node has its own momentum, and the method is not exact. Its error oscillates by a factor of three even without
 * faults, so the test compares means over several last rounds. The faults of this seed spare the root of the star.
 * The factor 1.5 is an empirical margin.
 */
START_TEST(demo_has_one_model_after_failures)
{
    static const p2p_sim_links quiet = { .compute = 0.001 },
                               rough = { .compute = 0.001, .churn = 2, .churn_every = 0.05, .churn_for = 0.2 };
    static const char *const ends[] = { "rounds=920", "rounds=960", "rounds=1000", "rounds=1040", "rounds=1080" };
    enum { ENDS = sizeof ends / sizeof *ends };
    double error = 0, usual = 0;

    for (size_t k = 0; k < ENDS; k++) {
        p2p_swarm *s = swarm_of(8, KEYS("method=demo:k=50%", "compressor=auto", "seed=5", ends[k],
                                        "round-timeout=0.05", _i == 0 ? "topology=star" : "topology=complete"));

        ck_ok(simulate(s, &rough, &out));
        ck_ok(simulate(s, &quiet, &undisturbed));
        ck_log(&out, "is back from round");
        expect_all(&out);
        ck_with_log(&out, spread_of(&out, 8) == 0, "%g apart", spread_of(&out, 8));
        error += worst_distance(&out) / ENDS;
        usual += worst_distance(&undisturbed) / ENDS;
        p2p_swarm_destroy(&s);
    }
    ck_with_log(&out, error < 1.5 * usual, "%g from the optimum, without faults %g", error, usual);
}
END_TEST

static p2p_data *shards[5]; /* the data of each node: 8 random rows */

static p2p_status
logistic_of(void *user, size_t rank, p2p_problem **problem)
{
    (void)user;
    return p2p_problem_new_builtin(problem, "logistic:lambda=0.01", shards[rank], P2P_F64, rank, 5, 1);
}

static void
run_logistic(const char *method, const char *rounds, p2p_sim_links links, outcome *o)
{
    p2p_swarm *s =
        swarm_of(5, KEYS(method, rounds, "compressor=topk:k=2", "seed=2", "topology=complete", "round-timeout=0.03"));
    const p2p_node_config config = config_of(s, o);

    links.size = sizeof links;
    ck_ok(p2p_swarm_simulate(&config, &links, logistic_of, NULL));
    p2p_swarm_destroy(&s);
}

/*
 * A node that restarts learns its Hessian again. The mean must not contain its former one. The reference is an
 * undisturbed run of another Newton method.
 */
START_TEST(newton_methods_are_exact_after_rejoins)
{
    static const char *const newton[] = { "method=newton-3pc-pp", "method=newton-3pc-bc", "method=fednl" };
    static const p2p_sim_links quiet = { .compute = 0.001 },
                               rough = { .compute = 0.001, .churn = 4, .churn_every = 0.02, .churn_for = 0.1 };
    static const double labels[8] = { 1, -1, 1, -1, 1, -1, 1, -1 };
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    double rows[8 * SWARM_DIM];

    for (size_t i = 0; i < 5; i++) {
        p2p_random_normal(&random, 8 * SWARM_DIM, rows);
        ck_ok(p2p_data_from_dense(&shards[i], 8, SWARM_DIM, rows, labels));
    }
    run_logistic("method=newton-3pc", "rounds=50", quiet, &undisturbed);
    run_logistic(newton[_i], "rounds=2500", rough, &out);
    ck_log(&out, "joining a swarm that is already running");
    for (size_t i = 0; i < 5; i++) {
        for (size_t k = 0; k < SWARM_DIM; k++)
            ck_with_log(&out, fabs(out.x[i][k] - undisturbed.x[0][k]) < 1e-9, "node %zu is not at the optimum", i);
        p2p_data_destroy(&shards[i]);
    }
}
END_TEST

/* One message in 5000 is lost. The limit is empirical, and loose because the losses continue to the last round. */
START_TEST(lost_messages_are_made_up_for)
{
    static const p2p_sim_links leaky = { .latency = 0.001, .loss = 0.0002 };
    p2p_swarm *s = swarm_of(8, KEYS("method=cold", "compressor=qinf:bits=2", "rounds=3000", "round-timeout=0.1"));

    ck_ok(simulate(s, &leaky, &out));
    ck_log(&out, "is back from round");
    ck_with_log(&out, worst_distance(&out) < 1e-2, "%g from the optimum", worst_distance(&out));
    p2p_swarm_destroy(&s);
}
END_TEST

/* Without latency or computing time, the virtual clock would never reach the first fault. */
START_TEST(faults_need_time)
{
    static const p2p_sim_links links = { .churn = 1, .churn_every = 1, .churn_for = 1 };
    p2p_swarm *s = swarm_of(4, NULL);

    ck_fails(simulate(s, &links, &out), P2P_EINVAL, "churn needs time to pass");
    p2p_swarm_destroy(&s);
}
END_TEST

/* ---- memory */

enum { EARLY = 1000, LONG = 100 * EARLY };

static size_t held[2]; /* bytes of the heap after EARLY rounds, and just before the end */

static void
measure_heap(void *user, const p2p_report *r)
{
    (void)user;
    if (r->rank == 0 && (r->round == EARLY || r->round == LONG - EARLY))
        held[r->round > EARLY] = mallinfo2().uordblks;
}

/* The heap may grow by 2 % over 98,000 rounds. A leak of one allocation per round would add megabytes. */
START_TEST(a_long_run_holds_no_more_than_a_short_one)
{
    static const p2p_sim_links links = { .size = sizeof links, .latency = 0.001 };
    p2p_swarm *s = swarm_of(3, KEYS("method=cold", "compressor=qinf:bits=2", "topology=path", "rounds=100000"));
    p2p_node_config config = config_of(s, &out);

    config.on_report = measure_heap;
    config.report_every = EARLY;
    ck_ok(p2p_swarm_simulate(&config, &links, quadratic_of, NULL));
    ck_assert_msg(held[1] <= held[0] + held[0] / 50, "%zu bytes after %d rounds, %zu after %d", held[0], EARLY,
                  held[1], LONG - EARLY);
    p2p_swarm_destroy(&s);
}
END_TEST

/* The faults are short, so none falls on a node that still has one. */
START_TEST(faults_can_be_restarts_only)
{
    enum { FAULTS = 100, NODES = 8 };
    const p2p_sim_links links = { .churn = FAULTS, .churn_every = 1, .churn_for = 1e-6, .restarts_only = _i };
    size_t count[3] = { 0 }, rank;
    p2pi_churn *churn;
    p2pi_sim *network;
    uint32_t woken;

    ck_ok(p2pi_sim_new(&network, NODES, &links, 1));
    ck_ok(p2pi_churn_new(&churn, network, &links, 1, NODES));
    for (int step = 1; step <= 200 * FAULTS; step++) {
        ck_ok(p2pi_sim_wake(network, 0, P2PI_SIM_WAKE, step / 100.0));
        p2pi_sim_next(network, &woken);
        for (p2pi_fault fault; (fault = p2pi_churn_next(churn, &rank)) != P2PI_FAULT_NONE;)
            count[fault]++;
    }
    ck_assert_uint_eq(count[P2PI_FAULT_KILL], count[P2PI_FAULT_START]);
    if (links.restarts_only)
        ck_assert_uint_eq(count[P2PI_FAULT_KILL], FAULTS);
    else
        ck_assert_double_eq_tol((double)count[P2PI_FAULT_KILL], FAULTS / 2, FAULTS / 5);
    free(churn);
    p2pi_sim_destroy(&network);
}
END_TEST

/* The only fault kills a node, which then restarts behind a partition that lasts longer than connect-timeout. */
START_TEST(a_restarted_node_outlasts_a_partition)
{
    enum { NODES = 4, PARTITION_SECONDS = 100 };
    static const p2p_sim_links links = {
        .compute = 0.1, .churn = 1, .churn_every = 0.2, .churn_for = 1, .restarts_only = 1
    };
    p2p_swarm *s = swarm_of(
        NODES, KEYS("method=acold", "topology=ring", "tolerance=1e-8", "rounds=100000", "connect-timeout=60"));
    const p2p_node_config config = config_of(s, &out);
    uint32_t victim = NODES;
    p2pi_sim_run *run;

    ck_ok(p2pi_sim_run_new(&run, &config, &links, quadratic_of, NULL));
    while (p2pi_sim_run_step(run)) {
        p2pi_sim *network = p2pi_sim_run_network(run);

        for (uint32_t rank = 0; rank < NODES && victim == NODES; rank++)
            if (p2pi_sim_run_machine(run, rank) == NULL)
                victim = rank;
        if (victim < NODES)
            p2pi_sim_side(network, victim, p2pi_sim_now(network) < PARTITION_SECONDS);
    }
    ck_ok(p2pi_sim_run_status(run));
    ck_assert_uint_lt(victim, NODES);
    ck_assert_int_eq(out.end[victim], P2P_END_TOLERANCE);
    ck_assert_double_lt(excess_of(&out, victim, NODES), 1e-7);
    p2pi_sim_run_destroy(&run);
    p2p_swarm_destroy(&s);
}
END_TEST

Suite *
churn_suite(void)
{
    Suite *suite = suite_create("churn");
    TCase *tc = tcase_create("churn");

    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, the_optimum_is_that_of_all, 0, sizeof methods / sizeof *methods);
    tcase_add_loop_test(tc, every_node_rejoins, 0, 5);
    tcase_add_loop_test(tc, a_worker_comes_back_to_the_same_model, 0, OVER_A_HUB);
    tcase_add_loop_test(tc, nodes_that_repeat_the_hub_agree_again, 0, OVER_A_HUB);
    tcase_add_test(tc, lost_messages_are_made_up_for);
    tcase_add_test(tc, faults_need_time);
    tcase_add_test(tc, a_restarted_node_outlasts_a_partition);
    tcase_add_loop_test(tc, faults_can_be_restarts_only, 0, 2);
    tcase_add_test(tc, a_long_run_holds_no_more_than_a_short_one);
    suite_add_tcase(suite, tc);
    tc = tcase_create("demo");
    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, demo_has_one_model_after_failures, 0, 2);
    suite_add_tcase(suite, tc);
    tc = tcase_create("newton");
    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, newton_methods_are_exact_after_rejoins, 0, 3);
    suite_add_tcase(suite, tc);
    return suite;
}
