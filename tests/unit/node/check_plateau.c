/* The end of a robust run: one node with three neighbours, with given models and given votes of its neighbours. */
#include "core/node/byzantine/plateau.h"
#include "core/node/protocol/components.h"
#include "post_office.h"
#include "swarms.h"

#include <math.h>
#include <p2popt/random.h>

Suite *plateau_suite(void);

enum { DIM = 3, LIMIT = 20000 };

typedef struct {
    double drift;     /* of entry 0 in each round */
    double noise;     /* of entry 1 */
    double swing;     /* amplitude of a slow oscillation of entry 2 */
    unsigned honest;  /* neighbours that vote together with this node */
    unsigned forging; /* neighbours that always vote. The others never do */
    uint32_t rounds;  /* of the run */
    bool has_settled;
    double growth;   /* of the amplitude, in each round */
    double rate;     /* the step size times mu */
    double slope;    /* of the gain in each round */
    double gain;     /* is added to the gain */
    double period;   /* of the oscillation, in rounds; 0: it is slow */
    double gradient; /* norm of the local gradient; 0 means 1 */
    bool starts_at_solution;
    double acceleration; /* relative growth of the drift in each round */
    double steepening;   /* is added to the length of the gradient in each round */
} scenario;

static const scenario scenarios[] = {
    { 0, 0, 0, 3, 0, 100, .has_settled = true },
    { 0, 0, 0, 2, 0, 100, .has_settled = true },       /* one member cannot prolong the run */
    { 0, 0, 0, 1, 0, LIMIT, .has_settled = true },     /* two can, but the model has settled */
    { 0, 1, 0, 3, 0, 1050, .has_settled = true },      /* noise around a fixed mean */
    { 1e-4, 0, 0, 3, 0, LIMIT, .has_settled = false }, /* a slow drift */
    { 1e-4, 0, 0, 2, 1, LIMIT, .has_settled = false }, /* one member cannot end the run by its vote, */
    { 1e-4, 1, 1, 2, 1, LIMIT, .has_settled = false }, /* nor by movements that are far larger than the drift */
    { 1e-4, 0, 0, 1, 2, 50, .has_settled = false },    /* f + 1 votes include an honest one */
    { 0, 0, 1, 3, 0, 1050, true, .growth = 0 },        /* a small orbit */
    { 0, 0, 1, 3, 0, LIMIT, false, .growth = 4e-4 },   /* it grows */
    { 0, 0, 10, 3, 0, LIMIT, false, .growth = 0 },     /* it is as large as the model */
    { 1e-4, 0, 0, 3, 0, 4050, true, .rate = 1e-3 },    /* a drift at a constant loss */
    { 1e-4, 0, 0, 3, 0, LIMIT, false, .rate = 1e-4 },  /* it could be slow convergence */
    { 1e-4, 0, 0, 3, 0, LIMIT, false, .rate = 1e-3, .slope = 1e-4 }, /* the loss still falls */
    { 1e-4, 0, 0, 3, 0, LIMIT, false, .rate = 1e-3, .slope = 0.1,
      .gain = 1e6 },                                                /* so it does after a distant start */
    { 1e-4, 0, 0, 3, 0, LIMIT, false, .gradient = 1e6 },            /* a bound holds a huge gradient */
    { 0, 1e-15, 0, 3, 0, 100, true, .gradient = 1e-15 },            /* the sites have equal data */
    { 0, 0, 10, 3, 0, LIMIT, false, .period = 25 },                 /* an orbit returns after each window */
    { 1e-7, 1, 0, 3, 0, 1050, .has_settled = true },                /* noise, and a drift that counts as rest */
    { 0, 0.1, 0, 3, 0, 1050, true, .starts_at_solution = true },    /* noise from the start on */
    { 0, 0, 3e-4, 3, 0, 1050, true, .growth = 4e-4, .period = 10 }, /* a tiny orbit may change */
    { 0, 0, 2, 3, 0, 9950, true, .growth = -1e-3, .period = 10 },   /* a spiral must first converge */
};

/* On a sparse graph. */
static const scenario sparse_scenarios[] = {
    { 1e-4, 0, 0, 3, 0, 2050, true, .acceleration = -4e-5 },
    { 1e-4, 0, 0, 2, 0, 2050, true, .acceleration = -4e-5 }, /* one member cannot prolong the run */
    { 1e-4, 0, 0, 3, 0, LIMIT, false, .gradient = 1e-3,
      .acceleration = -1e-5 },                                /* the drift is a tenth of a gradient step */
    { 1e-4, 0, 0, 3, 0, LIMIT, .has_settled = false },        /* a constant speed */
    { 1e-4, 0, 0, 3, 0, LIMIT, false, .acceleration = 3e-4 }, /* slow divergence */
    { 0.01, 0, 0, 3, 0, LIMIT, false, .steepening = 0.01,
      .acceleration = -1e-5 }, /* steady divergence, which inflates the gradient */
    { 1e-4, 0, 10, 3, 0, LIMIT, false, .period = 25, .gradient = 0.1 }, /* a wide orbit */
};

/* The model jumps from its initial point to 10. By default, a step along the local gradient has length 1. */
static uint32_t
play(const scenario *s, double offset, p2pi_node_state *node, p2pi_plateau *plateau)
{
    p2p_random random = p2p_random_open(1, 0, 0, P2P_STREAM_DATA);
    const double frequency = s->period > 0 ? 2 * acos(-1) / s->period : 0.05;
    uint32_t rounds = LIMIT;

    for (node->round = 1; node->round <= rounds; node->round++) {
        double x[DIM];
        uint32_t decided;

        p2p_random_normal(&random, DIM, x);
        x[0] = node->round > 1 || s->starts_at_solution ? 10 : 0;
        x[0] += s->drift * node->round * exp(s->acceleration * node->round);
        x[1] *= s->noise;
        x[2] = s->swing * exp(s->growth * node->round) * sin(node->round * frequency);
        for (size_t k = 0; k < DIM; k++)
            x[k] += offset;
        p2pi_plateau_note_gradient(plateau, (s->gradient > 0 ? s->gradient : 1) + s->steepening * node->round, 1);
        if (p2pi_plateau_wants_gain(plateau, s->rate))
            p2pi_plateau_note_gain(plateau, 1 + s->gain + s->slope * node->round, s->rate);
        for (size_t i = 0; i < s->honest + s->forging; i++)
            p2pi_plateau_hear(plateau, i, i < s->honest ? p2pi_plateau_count(plateau) : UINT32_MAX);
        decided = p2pi_plateau_round(plateau, (p2p_view){ x, DIM, P2P_F64 });
        rounds = decided < rounds ? decided : rounds;
    }
    return rounds;
}

static void
check_in_swarm(const scenario *s, double offset, p2p_swarm *swarm)
{
    static post_office office;
    const p2pi_node_edge edges[] = { { .state = P2PI_LIVE }, { .state = P2PI_LIVE }, { .state = P2PI_LIVE } };
    p2pi_plateau *plateau;
    p2pi_node_state node;

    ck_ok(office_open(&office, swarm));
    ck_ok(office_start(&office, 0));
    node = office.machine[0]->node;
    node.edges = edges;
    plateau = p2pi_plateau_new(&node, DIM);
    ck_assert_uint_eq(play(s, offset, &node, plateau), s->rounds);
    ck_assert(p2pi_plateau_is_reached(plateau) == s->has_settled);
    office_close(&office);
    p2p_swarm_destroy(&swarm);
}

static void
check_scenario(const scenario *s, double offset)
{
    check_in_swarm(s, offset, swarm_of(4, (const char *[]){ "max-byzantine=1", "problem=quadratic", NULL }));
}

START_TEST(a_sparse_graph_accepts_a_creeping_model)
{
    const char *settings[] = { "max-byzantine=1", "problem=quadratic", "method=robust-choco",
                               "topology=torus:rows=2,cols=3", NULL };

    check_in_swarm(&sparse_scenarios[_i], 0, swarm_of(6, settings));
    check_in_swarm(&sparse_scenarios[_i], 1e9, swarm_of(6, settings));
}
END_TEST

START_TEST(a_run_ends_only_if_an_honest_model_has_settled)
{
    check_scenario(&scenarios[_i], 0);
}
END_TEST

START_TEST(an_offset_does_not_change_the_end)
{
    check_scenario(&scenarios[_i], 1e6);
    check_scenario(&scenarios[_i], 1e9);
}
END_TEST

Suite *
plateau_suite(void)
{
    Suite *suite = suite_create("plateau");
    TCase *tc = tcase_create("plateau");

    tcase_add_loop_test(tc, a_run_ends_only_if_an_honest_model_has_settled, 0, sizeof scenarios / sizeof *scenarios);
    tcase_add_loop_test(tc, an_offset_does_not_change_the_end, 0, sizeof scenarios / sizeof *scenarios);
    tcase_add_loop_test(tc, a_sparse_graph_accepts_a_creeping_model, 0,
                        sizeof sparse_scenarios / sizeof *sparse_scenarios);
    suite_add_tcase(suite, tc);
    return suite;
}
