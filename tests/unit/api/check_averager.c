/*
 * Four trainers run gradient descent on the simulator, with an averager (a fault-tolerant all-reduce) for their
 * gradients. After CALM_STEPS steps without faults, the tests inject a crash or a cut link at each message of a step
 * in turn. The surviving replicas of the model must stay identical. A "storm" is a run with many random faults.
 */
#include "core/node/stepping.h"
#include "core/transport/sim/sim_network.h"
#include "runner.h"

#include <math.h>
#include <p2popt/unstable/averager.h>
#include <p2popt/unstable/simulator.h>
#include <stdio.h>

enum { NODES = 4, DIM = 96, BALLAST = 4096, STEPS = 60, CALM_STEPS = 3, NOBODY = NODES };
enum { NODE_0 = 1, NODE_1 = 2, NODE_2 = 4, NODE_3 = 8, ALL_NODES = 15 }; /* bit masks for sets of ranks */
enum { STEP_MESSAGES = 3 * (NODES - 1) };                                /* of one node: two hops and the vote */

typedef struct {
    p2p_averager *averager;
    p2p_averager_task task;
    double x[DIM];
    double resumes_at; /* end of its gradient, or time of its next start; 0: none */
    int countdown;     /* messages that leave before its fault begins; -1: no fault */
    int has_fault, has_left, has_ended;
    int has_extra_layer;
    double slow_gradient; /* additional seconds for the gradient after the calm steps */
    int stops;            /* it asks all nodes to stop after the calm steps */
    unsigned taken;       /* how often it has copied the model from another node */
    p2p_status status;
    char error[512];
} trainer;

typedef struct {
    const char *compressor;
    double latency, bandwidth; /* that the averagers assume */
    double outage;             /* seconds until a node restarts, or until the link works again */
    size_t cut_from;           /* a fault cuts the link to this node; NOBODY: it kills its node */
    int is_stormy;             /* faults come at random instead, in the first half of the steps */
    int says_bye;              /* a fault interrupts its node instead of killing it */
} scene;

static trainer trainers[NODES];
static scene setting;
static p2p_swarm *swarm;
static p2p_simulator *simulator;
static p2pi_sim *network;
static double heals_at;
static double cut_until[NODES][NODES]; /* in a storm */
static uint64_t chance;

static unsigned
draw(unsigned count)
{
    chance = chance * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(chance >> 33) % count;
}

/* A link fails in one direction or in both, or one of the last two nodes is killed. */
static void
strike(uint32_t from, uint32_t to)
{
    const double until = p2p_simulator_now(simulator) + (draw(2) ? 0.02 : draw(14));

    if (from >= 2 && draw(2)) {
        trainers[from].has_fault = 1;
        return;
    }
    cut_until[from][to] = until;
    cut_until[to][from] = draw(2) ? until : 0;
}

static int
is_early(void)
{
    for (size_t r = 0; r < NODES; r++)
        if (trainers[r].has_left || p2p_averager_get_progress(trainers[r].averager)->steps >= STEPS / 2)
            return 0;
    return p2p_averager_get_progress(trainers[0].averager)->steps >= CALM_STEPS;
}

/* Called for each packet. Starts any fault that is due, and returns 0 to drop the packet. */
static int
fate(void *user, uint32_t from, uint32_t to, p2pi_packet *packet, double *delay)
{
    trainer *sender = &trainers[from];

    (void)user, (void)packet;
    *delay = 1e-4 * ((3 * from + to) % 5);
    if (sender->countdown >= 0 && p2p_averager_get_progress(sender->averager)->steps >= CALM_STEPS &&
        sender->countdown-- == 0) {
        sender->has_fault = 1;
        heals_at = p2p_simulator_now(simulator) + setting.outage;
    }
    if (setting.is_stormy && is_early() && draw(300) == 0)
        strike(from, to);
    if (setting.cut_from == NOBODY)
        return (!sender->has_fault || setting.says_bye) && p2p_simulator_now(simulator) >= cut_until[from][to];
    return p2p_simulator_now(simulator) >= heals_at ||
           !((sender->has_fault && to == setting.cut_from) || (trainers[to].has_fault && from == setting.cut_from));
}

static void
begin(trainer *self, p2p_averager_task task)
{
    self->task = task;
    ck_ok(p2p_averager_begin(self->averager, task, NULL, 0));
}

static void
pause_for(trainer *self, double seconds)
{
    self->resumes_at = p2p_simulator_now(simulator) + seconds;
    ck_ok(p2p_simulator_wake(simulator, (size_t)(self - trainers), self->resumes_at));
}

/* The second layer only pads the messages, so that each is split into two separately sent parts (pages). */
static p2p_status
open_averager(trainer *self)
{
    static const p2p_averager_layer layers[] = { { "x", DIM, 0 }, { "a second page", BALLAST, 1 } };
    const p2p_node_config node = { .size = sizeof node, .swarm = swarm, .rank = (size_t)(self - trainers) };
    const p2p_averager_config config = { .size = sizeof config,
                                         .node = &node,
                                         .simulator = simulator,
                                         .layers = layers,
                                         .layer_count = setting.is_stormy || self->has_extra_layer ? 2 : 1,
                                         .latency = setting.latency,
                                         .bandwidth = setting.bandwidth,
                                         .type = P2P_F64 };

    return p2p_averager_new(&self->averager, &config);
}

static void
start(trainer *self)
{
    memset(self->x, 0, sizeof self->x);
    ck_ok(open_averager(self));
    network = p2p_averager_node(self->averager)->driver.simulated.network;
    p2pi_sim_set_fate(network, fate, NULL);
    begin(self, P2P_TASK_SYNC);
}

/* Entry i of a node's minimiser is rank * i / DIM. */
static void
begin_step(trainer *self)
{
    static const double zeros[BALLAST];
    double g[DIM];

    if (setting.is_stormy)
        ck_ok(p2p_averager_put(self->averager, 1, (p2p_view){ zeros, BALLAST, P2P_F64 }));
    for (size_t i = 0; i < DIM; i++)
        g[i] = self->x[i] - (double)(self - trainers) * (double)i / DIM;
    ck_ok(p2p_averager_put(self->averager, 0, (p2p_view){ g, DIM, P2P_F64 }));
    begin(self, P2P_TASK_STEP);
}

static void
apply_mean(trainer *self)
{
    double mean[DIM];
    int is_used;

    ck_ok(p2p_averager_get(self->averager, 0, (p2p_vec){ mean, DIM, P2P_F64 }, &is_used));
    for (size_t i = 0; i < DIM; i++)
        self->x[i] -= 0.3 * mean[i];
}

static void
take_state(trainer *self)
{
    size_t length;
    const void *state = p2p_averager_get_state(self->averager, &length);

    ck_assert_uint_eq(length, sizeof self->x);
    memcpy(self->x, state, length);
    self->taken++;
}

static void
compute_gradient(trainer *self)
{
    const int is_due = p2p_averager_get_progress(self->averager)->steps == CALM_STEPS;

    if (is_due && self->stops)
        p2p_node_stop(p2p_averager_node(self->averager));
    pause_for(self, is_due ? 1 + self->slow_gradient : 1);
}

/* Handles an event. A trainer repeats SETTLE, a gradient of one second and STEP, and finally runs LEAVE. */
static void
follow(trainer *self, p2p_averager_event event)
{
    if (event == P2P_AVERAGER_ENDED) {
        self->has_ended = 1;
        p2p_averager_destroy(&self->averager);
    } else if (event == P2P_AVERAGER_GIVE)
        ck_ok(p2p_averager_set_state(self->averager, self->x, sizeof self->x));
    else if (event == P2P_AVERAGER_TAKE)
        take_state(self);
    else if (self->task == P2P_TASK_STEP) {
        if (event == P2P_AVERAGER_DONE)
            apply_mean(self);
        begin(self, setting.is_stormy && draw(4) == 0 ? P2P_TASK_GATHER : P2P_TASK_SYNC);
    } else if (self->task == P2P_TASK_GATHER)
        begin(self, P2P_TASK_SYNC);
    else if (self->task == P2P_TASK_LEAVE) {
        self->has_left = 1;
        p2p_averager_destroy(&self->averager);
    } else if (p2p_averager_get_progress(self->averager)->steps < STEPS)
        compute_gradient(self);
    else
        begin(self, P2P_TASK_LEAVE);
}

static void
work(trainer *self)
{
    p2p_averager_event event;

    if (self->resumes_at > 0 && self->resumes_at <= p2p_simulator_now(simulator)) {
        self->resumes_at = 0;
        (self->averager == NULL ? start : begin_step)(self);
    }
    while (p2p_averager_get_progress(self->averager)->is_busy &&
           (self->status = p2p_averager_wait(self->averager, 0, &event)) == P2P_OK)
        follow(self, event);
    if (self->status != P2P_OK && self->averager != NULL && !p2p_averager_get_progress(self->averager)->is_busy) {
        snprintf(self->error, sizeof self->error, "%s", p2p_last_error());
        p2p_averager_destroy(&self->averager);
    }
}

static void
kill_trainer(trainer *self)
{
    p2p_averager_destroy(&self->averager);
    p2pi_sim_leave(network, (uint32_t)(self - trainers));
    self->has_fault = 0;
    self->resumes_at = 0;
    if (isfinite(setting.outage))
        pause_for(self, setting.outage);
}

static int
is_over(void)
{
    for (size_t r = 0; r < NODES; r++)
        if (trainers[r].averager != NULL || trainers[r].resumes_at > 0)
            return 0;
    return 1;
}

static void
close_swarm(void)
{
    for (size_t r = 0; r < NODES; r++)
        p2p_averager_destroy(&trainers[r].averager);
    p2p_simulator_destroy(&simulator);
    p2p_swarm_destroy(&swarm);
}

static void
open_swarm(scene chosen)
{
    setting = chosen;
    memset(cut_until, 0, sizeof cut_until);
    ck_ok(p2p_swarm_new(&swarm));
    if (setting.compressor != NULL)
        ck_ok(p2p_swarm_set(swarm, "compressor", setting.compressor));
    ck_ok(p2p_simulator_new(&simulator, NODES, 0.01, 0));
    for (size_t r = 0; r < NODES; r++) {
        ck_ok(p2p_swarm_add(swarm, NULL, NULL));
        trainers[r] = (trainer){ .countdown = -1 };
        pause_for(&trainers[r], 0.5);
    }
}

static void
run(void)
{
    size_t rank;

    while (!is_over()) {
        if (p2p_simulator_step(simulator, &rank) != P2P_OK || p2p_simulator_now(simulator) > 3600)
            ck_abort_msg("the swarm hangs at %g s", p2p_simulator_now(simulator));
        work(&trainers[rank]);
        if (trainers[rank].has_fault && setting.cut_from == NOBODY)
            kill_trainer(&trainers[rank]);
    }
    close_swarm();
}

/*
 * Exactly the nodes in this set have finished normally, with identical models near the mean of their minimisers. The
 * average entry of that mean is about half the mean rank.
 */
static void
expect_replicas(unsigned set)
{
    const trainer *first = NULL;
    double ranks = 0, count = 0;

    for (size_t r = 0; r < NODES; r++) {
        ck_assert_msg(trainers[r].has_left == (int)(set >> r & 1), "node %zu: %s", r, trainers[r].error);
        if (!trainers[r].has_left)
            continue;
        first = first != NULL ? first : &trainers[r];
        ck_assert_mem_eq(trainers[r].x, first->x, sizeof first->x);
        ranks += (double)r;
        count++;
    }
    ck_assert_double_eq_tol(p2p_vec_norm1((p2p_view){ first->x, DIM, P2P_F64 }) / DIM, ranks / count / 2, 0.05);
}

static unsigned
states_taken(void)
{
    return trainers[0].taken + trainers[1].taken + trainers[2].taken + trainers[3].taken;
}

START_TEST(one_crash_needs_no_copy_of_the_state)
{
    const unsigned killed = (unsigned)_i % NODES;

    open_swarm((scene){ .outage = INFINITY, .cut_from = NOBODY });
    trainers[killed].countdown = _i / NODES;
    run();
    expect_replicas(ALL_NODES & ~(1u << killed));
    ck_assert_uint_eq(states_taken(), 0);
}
END_TEST

/*
 * The second node fails in the same step, or while the others repeat it. A survivor may then have to copy the model,
 * but there must be fewer such copies than half the number of runs.
 */
START_TEST(two_crashes_leave_equal_replicas)
{
    unsigned taken = 0;

    for (int second = 0; second < 2 * STEP_MESSAGES; second++) {
        open_swarm((scene){ .outage = INFINITY, .cut_from = NOBODY });
        trainers[1].countdown = _i;
        trainers[3].countdown = second;
        run();
        expect_replicas(NODE_0 | NODE_2);
        taken += states_taken();
    }
    ck_assert_uint_lt(taken, STEP_MESSAGES);
}
END_TEST

static const scene restarts[] = {
    { .outage = 0.001, .cut_from = NOBODY },
    { .outage = 15, .cut_from = NOBODY },
    { .outage = 15, .cut_from = NOBODY, .compressor = "topk:k=50%" },
    { .outage = 15, .cut_from = NOBODY, .latency = 0.01, .bandwidth = 1e6 }, /* one hop */
    { .outage = 15, .cut_from = NOBODY, .says_bye = 1 },
};

START_TEST(a_latecomer_gets_the_state)
{
    for (int message = 0; message < STEP_MESSAGES; message++) {
        open_swarm(restarts[_i]);
        trainers[message % NODES].countdown = message;
        run();
        expect_replicas(ALL_NODES);
        ck_assert_uint_ge(trainers[message % NODES].taken, 1);
    }
}
END_TEST

/* Node 2 restarts after 200 s, when the others have long finished their 60 steps. */
START_TEST(a_node_that_comes_after_the_end_fails)
{
    open_swarm((scene){ .outage = 200, .cut_from = NOBODY });
    trainers[2].countdown = 0;
    run();
    expect_replicas(NODE_0 | NODE_1 | NODE_3);
    ck_assert_int_eq(trainers[2].status, P2P_ETIMEDOUT);
}
END_TEST

START_TEST(one_end_of_a_cut_link_fails_with_its_name)
{
    open_swarm((scene){ .outage = INFINITY, .cut_from = 0 });
    trainers[2].countdown = _i;
    run();
    expect_replicas(NODE_0 | NODE_1 | NODE_3);
    ck_assert_msg(strstr(trainers[2].error, "its link to node 0 is broken") != NULL, "%s", trainers[2].error);
}
END_TEST

START_TEST(all_nodes_continue_when_the_link_works_again)
{
    open_swarm((scene){ .outage = _i % 2 ? 0.005 : 25, .cut_from = 0 });
    trainers[2].countdown = _i / 2;
    run();
    expect_replicas(ALL_NODES);
}
END_TEST

/*
 * Nodes 0 and 1 are never killed, and must finish. Nodes 2 and 3 may fail if both restart and reach only each other,
 * because neither then has the model.
 */
START_TEST(a_storm_ends_with_equal_replicas_or_an_error)
{
    unsigned set = 0;

    open_swarm((scene){ .outage = _i % 7, .cut_from = NOBODY, .is_stormy = 1, .latency = _i % 2, .bandwidth = 1e6 });
    setting.outage += 0.001;
    chance = (uint64_t)_i;
    run();
    for (size_t r = 0; r < NODES; r++)
        set |= (unsigned)(strstr(trainers[r].error, "does not have the model") == NULL) << r;
    expect_replicas(set | NODE_0 | NODE_1);
}
END_TEST

/* The gradient takes 300 s, far longer than the 60 s that the others would wait for a failed node. */
START_TEST(a_slow_gradient_is_awaited)
{
    open_swarm((scene){ .cut_from = NOBODY });
    trainers[_i].slow_gradient = 300;
    run();
    expect_replicas(ALL_NODES);
    ck_assert_uint_eq(states_taken(), 0);
}
END_TEST

START_TEST(a_stop_ends_all_nodes_with_equal_replicas)
{
    open_swarm((scene){ .cut_from = NOBODY });
    trainers[1].stops = 1;
    run();
    for (size_t r = 0; r < NODES; r++) {
        ck_assert_msg(trainers[r].has_ended, "node %zu: %s", r, trainers[r].error);
        ck_assert_mem_eq(trainers[r].x, trainers[0].x, sizeof trainers[0].x);
    }
}
END_TEST

START_TEST(a_node_with_other_layers_is_refused)
{
    open_swarm((scene){ .cut_from = NOBODY });
    trainers[2].has_extra_layer = 1;
    run();
    ck_assert_int_eq(trainers[2].status, P2P_EREFUSED);
    ck_assert_msg(strstr(trainers[2].error, "entries=") != NULL, "%s", trainers[2].error);
}
END_TEST

/* An averager reads no peer records, so it would take a removed founder for a member. */
START_TEST(dynamic_membership_is_refused)
{
    open_swarm((scene){ 0 });
    ck_ok(p2p_swarm_set(swarm, "max-nodes", "4"));
    ck_fails(open_averager(trainers), P2P_ENOTSUP, "max-nodes 4: the members of an averager are fixed");
    close_swarm();
}
END_TEST

START_TEST(wrong_calls_are_refused)
{
    trainer *self = &trainers[0];
    const p2p_vec x = { self->x, DIM, P2P_F64 };
    p2p_averager_event event;
    int is_used;

    open_swarm((scene){ .compressor = "powersgd" });
    ck_fails(open_averager(self), P2P_ENOTSUP, "is stateful");
    ck_ok(p2p_swarm_set(swarm, "compressor", "sign"));
    ck_ok(open_averager(self));
    ck_fails(p2p_averager_wait(self->averager, 0, &event), P2P_EINVAL, "expected p2p_averager_begin first");
    ck_fails(p2p_averager_set_state(self->averager, NULL, 0), P2P_EINVAL, "after P2P_AVERAGER_GIVE");
    ck_fails(p2p_averager_get(self->averager, 0, x, &is_used), P2P_EINVAL, "there is no mean");
    ck_fails(p2p_averager_put(self->averager, 1, p2p_view_of(x)), P2P_EINVAL, "layer 1: expected 0 to 0");
    ck_fails(p2p_averager_put(self->averager, 0, (p2p_view){ x.data, DIM, P2P_F32 }), P2P_EINVAL, "96 of f64");
    ck_ok(p2p_averager_put(self->averager, 0, p2p_view_of(x)));
    ck_fails(p2p_averager_put(self->averager, 0, p2p_view_of(x)), P2P_EINVAL, "was already put");
    ck_fails(p2p_averager_begin(self->averager, P2P_TASK_STEP, x.data, P2P_NOTE_MAX + 1), P2P_EINVAL, "at most");
    begin(self, P2P_TASK_STEP);
    ck_fails(p2p_averager_begin(self->averager, P2P_TASK_GATHER, NULL, 0), P2P_EINVAL, "a task is still in progress");
    close_swarm();
}
END_TEST

Suite *
averager_suite(void)
{
    Suite *suite = suite_create("averager");
    TCase *crashes = tcase_create("crashes"), *cuts = tcase_create("cuts"), *storms = tcase_create("storms");

    tcase_set_timeout(crashes, 120);
    tcase_set_timeout(cuts, 120);
    tcase_add_loop_test(crashes, one_crash_needs_no_copy_of_the_state, 0, NODES * STEP_MESSAGES);
    tcase_add_loop_test(crashes, two_crashes_leave_equal_replicas, 0, STEP_MESSAGES);
    tcase_add_loop_test(crashes, a_latecomer_gets_the_state, 0, sizeof restarts / sizeof *restarts);
    tcase_add_test(crashes, a_node_that_comes_after_the_end_fails);
    tcase_add_loop_test(cuts, one_end_of_a_cut_link_fails_with_its_name, 0, STEP_MESSAGES);
    tcase_add_loop_test(cuts, all_nodes_continue_when_the_link_works_again, 0, 2 * STEP_MESSAGES);
    tcase_add_loop_test(crashes, a_slow_gradient_is_awaited, 0, 2);
    tcase_add_test(crashes, a_stop_ends_all_nodes_with_equal_replicas);
    tcase_add_test(crashes, a_node_with_other_layers_is_refused);
    tcase_add_test(crashes, dynamic_membership_is_refused);
    tcase_add_test(crashes, wrong_calls_are_refused);
    tcase_set_timeout(storms, 120);
    tcase_add_loop_test(storms, a_storm_ends_with_equal_replicas_or_an_error, 0, 14);
    suite_add_tcase(suite, storms);
    suite_add_tcase(suite, crashes);
    suite_add_tcase(suite, cuts);
    return suite;
}
