/* Applications that update the model themselves and report its layers early. They run on the virtual clock. */
#include "applications.h"

Suite *updates_suite(void);

/* What an application submits: a gradient, the whole updated model, or the updated layers one by one. */
typedef enum { GRADIENT, WHOLE, LAYERS_FIRST } style;

static p2p_simulator *simulator;
static style reports;
static uint32_t pause_round; /* the round in which layer 0 is not reported */
static int paused[NODES];
static void (*on_point)(const application *self);

static p2p_status
open_simulated(application *self)
{
    self->own.g.data = reports == GRADIENT ? self->g : NULL;
    self->config.loop = &self->own;
    self->event = (p2p_event){ .size = sizeof self->event };
    return p2p_simulator_node(simulator, &self->node, &self->config);
}

static void
begin(style how)
{
    reports = how;
    pause_round = UINT32_MAX;
    on_point = NULL;
    ck_ok(p2p_swarm_set(swarm, "chunk-size", "64"));
    ck_ok(p2p_swarm_set(swarm, "round-timeout", "2"));
    ck_ok(p2p_swarm_set(swarm, "connect-timeout", "20"));
    ck_ok(p2p_simulator_new(&simulator, NODES, 0.1, 0));
    open_all(open_simulated);
}

static void
close_all(void)
{
    close_apps();
    p2p_simulator_destroy(&simulator);
}

/* Takes a gradient step, and stores it in g too, so that every style describes the same update at step size 1. */
static void
update(application *self)
{
    const int early = reports == LAYERS_FIRST || self->event.round == pause_round;

    if (on_point != NULL)
        on_point(self);
    compute(self);
    for (size_t i = 0; i < DIM; i++) {
        const double next = self->x[i] - 0.25 * self->g[i];

        self->g[i] = self->x[i] - next;
        self->x[i] = next;
    }
    for (size_t i = LAYERS - 1; early && i > 0; i--)
        ck_ok(p2p_node_submit_layer(self->node, i));
    paused[self->config.rank] |= self->event.round == pause_round;
}

static void
work(application *self)
{
    while (self->node != NULL && self->event.end == P2P_END_NONE && !paused[self->config.rank]) {
        const p2p_status st = p2p_node_next(self->node, INFINITY, &self->event);

        if (st == P2P_EAGAIN)
            return;
        ck_ok(st);
        if (self->event.end == P2P_END_NONE)
            update(self);
    }
}

static void
advance(void)
{
    size_t rank;

    ck_ok(p2p_simulator_step(simulator, &rank));
    work(&apps[rank]);
}

static void
reach(size_t rank, uint32_t round)
{
    while (apps[rank].event.round < round)
        advance();
}

static void
wait_seconds(double seconds)
{
    for (const double end = p2p_simulator_now(simulator) + seconds; p2p_simulator_now(simulator) < end;)
        advance();
}

static void
resume(void)
{
    pause_round = UINT32_MAX;
    memset(paused, 0, sizeof paused);
}

/* ---- a node that joins */

enum { PAUSE = 20 };
static double after_pause[NODES][DIM]; /* the first point of each node */
static int has_point[NODES];

static void
keep_first_point(const application *self)
{
    if (!has_point[self->config.rank]++)
        memcpy(after_pause[self->config.rank], self->x, sizeof self->x);
}

/*
 * Node 2 rejoins while its neighbours are paused with two of their three layers submitted. It must get the next
 * complete model of one of them, and not a mixture of two rounds. The longer pause exceeds the time after which a
 * node would start from its own model.
 */
START_TEST(a_node_that_joins_gets_the_model_of_one_round)
{
    DESCRIBE("method", _i % 2 ? "cold:step=1" : "choco:step=1", "topology", "complete", "compressor", "sign");
    begin(_i / 2 % 2 ? LAYERS_FIRST : GRADIENT);
    pause_round = PAUSE;
    reach(2, 5);
    p2p_node_leave(apps[2].node, P2P_LEAVE_TO_REJOIN);
    p2p_node_destroy(&apps[2].node);
    reach(0, PAUSE);
    reach(1, PAUSE);
    ck_ok(open_simulated(&apps[2]));
    wait_seconds(_i / 4 ? 100 : 1);
    memset(has_point, 0, sizeof has_point);
    on_point = keep_first_point;
    resume();
    reach(2, PAUSE + 1);
    while (!has_point[2])
        advance();
    ck_assert(memcmp(after_pause[2], after_pause[0], sizeof *after_pause) == 0 ||
              memcmp(after_pause[2], after_pause[1], sizeof *after_pause) == 0);
}
END_TEST

/* ---- updates in place have the effect of gradients */

enum { STEADY, DECAY, FAILURE, HISTORIES };

/* The node fails after it has sent some of its parts, and its neighbours run into their timeout. */
static void
fail_and_rejoin(void)
{
    pause_round = 12;
    while (!paused[0] || !paused[1] || !paused[2])
        advance();
    wait_seconds(1);
    p2p_node_leave(apps[2].node, P2P_LEAVE_TO_REJOIN);
    p2p_node_destroy(&apps[2].node);
    resume();
    reach(0, 20);
    ck_ok(open_simulated(&apps[2]));
}

static void
run_history(style how, int row, int history, const char *rounds, double out[NODES][DIM])
{
    static const char *const rows[][2] = {
        { "choco:step=1,gossip=0.5", "topk:k=50%" },
        { "choco:step=1,gossip=0.5", "identity" },
        { "cold:step=1", "qinf:bits=4" },
        { "cold:step=1", "identity" },
        { "cold:step=1", "topk:k=50%" },
    };
    char method[96];

    snprintf(method, sizeof method, "%s,schedule=inv,slope=%g", rows[row][0], history == DECAY ? 0.01 : 0);
    DESCRIBE("method", method, "compressor", rows[row][1], "topology", "path", "rounds", rounds);
    begin(how);
    reach(0, 10);
    if (history == FAILURE)
        fail_and_rejoin();
    for (size_t i = 0; i < NODES; i++) {
        while (apps[i].event.end == P2P_END_NONE)
            advance();
        ck_assert_int_eq(apps[i].event.end, P2P_END_ROUNDS);
        memcpy(out[i], apps[i].x, sizeof *out);
    }
    close_all();
}

/*
 * A failure resets dual vectors of cold (rows 2 to 4). With updates in place, the reset takes effect one round
 * earlier, so these runs agree only after convergence, and get 1500 rounds.
 */
START_TEST(updates_give_the_result_of_gradients)
{
    const int row = _i / HISTORIES, history = _i % HISTORIES;
    const char *rounds = history == FAILURE && row >= 2 ? "1500" : "60";
    double x[3][NODES][DIM];

    for (style how = GRADIENT; how <= LAYERS_FIRST; how++)
        run_history(how, row, history, rounds, x[how]);
    ck_assert_mem_eq(x[WHOLE], x[LAYERS_FIRST], sizeof *x);
    for (size_t i = 0; i < NODES * DIM; i++)
        ck_assert_double_eq_tol(x[WHOLE][i / DIM][i % DIM], x[GRADIENT][i / DIM][i % DIM], 1e-11);
}
END_TEST

static void
pause_in_round_5(const application *self)
{
    paused[self->config.rank] = self->event.round == 5;
}

/* The node is disconnected after one layer has been submitted. It must not write a partly updated model to x. */
START_TEST(an_end_between_two_layers_leaves_x_alone)
{
    double x[DIM];

    DESCRIBE("method", "cold:step=1", "topology", "path");
    begin(WHOLE);
    on_point = pause_in_round_5;
    reach(0, 5);
    memcpy(x, apps->x, sizeof x);
    ck_ok(p2p_node_submit_layer(apps->node, 2));
    wait_seconds(1);
    ck_ok(p2p_node_disconnect(apps->node, 0));
    ck_ok(p2p_node_submit_layer(apps->node, 1));
    ck_ok(p2p_node_step(apps->node, &apps->event));
    ck_assert_int_eq(apps->event.end, P2P_END_LEFT);
    ck_assert_mem_eq(apps->x, x, sizeof x);
}
END_TEST

Suite *
updates_suite(void)
{
    Suite *suite = suite_create("updates");
    TCase *tc = tcase_create("updates");

    tcase_add_checked_fixture(tc, resume, close_all);
    tcase_add_loop_test(tc, a_node_that_joins_gets_the_model_of_one_round, 0, 8);
    tcase_add_loop_test(tc, updates_give_the_result_of_gradients, 0, 5 * HISTORIES);
    tcase_add_test(tc, an_end_between_two_layers_leaves_x_alone);
    suite_add_tcase(suite, tc);
    return suite;
}
