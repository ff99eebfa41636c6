/*
 * The end of a robust run: one node with three neighbours, with given models and given votes of its neighbours.
 *
 * A node votes to stop when its model reaches a plateau (plateau.h), and the stop round is a multiple of 50. That
 * explains the expected `rounds`: 100 for a model at rest, 1050 after the first test for a fixed mean in round 1000,
 * 2050 after the first test for creeping in round 2000, and LIMIT for a run that never stops. The gain is the
 * decrease of the loss since the start. A steady gain counts after 3 / rate = 3000 rounds and 1000 more, hence 4050.
 * The 9950 of the spiral is a recorded value.
 */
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
    uint32_t rounds;  /* expected length of the run */
    bool has_settled; /* expected: the model of this node is on a plateau */
    double growth;    /* of the amplitude, in each round */
    double rate;      /* the step size times mu */
    double slope;     /* of the gain in each round */
    double gain;      /* is added to the gain */
    double period;    /* of the oscillation, in rounds; 0: it is slow */
    double gradient;  /* norm of the local gradient; 0 means 1 */
    bool starts_at_solution;
    double acceleration; /* relative growth of the drift in each round */
    double steepening;   /* is added to the length of the gradient in each round */
} scenario;

static const scenario scenarios[] = {
    { .honest = 3, .rounds = 100, .has_settled = true },
    /* one member cannot prolong the run */
    { .honest = 2, .rounds = 100, .has_settled = true },
    /* two can, but the model has settled */
    { .honest = 1, .rounds = LIMIT, .has_settled = true },
    /* noise around a fixed mean */
    { .noise = 1, .honest = 3, .rounds = 1050, .has_settled = true },
    /* a slow drift */
    { .drift = 1e-4, .honest = 3, .rounds = LIMIT, .has_settled = false },
    /* one member cannot end the run by its vote, */
    { .drift = 1e-4, .honest = 2, .forging = 1, .rounds = LIMIT, .has_settled = false },
    /* nor by movements that are far larger than the drift */
    { .drift = 1e-4, .noise = 1, .swing = 1, .honest = 2, .forging = 1, .rounds = LIMIT, .has_settled = false },
    /* f + 1 votes include an honest one */
    { .drift = 1e-4, .honest = 1, .forging = 2, .rounds = 50, .has_settled = false },
    /* a small orbit */
    { .swing = 1, .honest = 3, .rounds = 1050, .has_settled = true, .growth = 0 },
    /* it grows */
    { .swing = 1, .honest = 3, .rounds = LIMIT, .has_settled = false, .growth = 4e-4 },
    /* it is as large as the model */
    { .swing = 10, .honest = 3, .rounds = LIMIT, .has_settled = false, .growth = 0 },
    /* a drift at a constant loss */
    { .drift = 1e-4, .honest = 3, .rounds = 4050, .has_settled = true, .rate = 1e-3 },
    /* it could be slow convergence */
    { .drift = 1e-4, .honest = 3, .rounds = LIMIT, .has_settled = false, .rate = 1e-4 },
    /* the loss still falls */
    { .drift = 1e-4, .honest = 3, .rounds = LIMIT, .has_settled = false, .rate = 1e-3, .slope = 1e-4 },
    /* so it does after a distant start */
    { .drift = 1e-4, .honest = 3, .rounds = LIMIT, .has_settled = false, .rate = 1e-3, .slope = 0.1, .gain = 1e6 },
    /* a bound holds a huge gradient */
    { .drift = 1e-4, .honest = 3, .rounds = LIMIT, .has_settled = false, .gradient = 1e6 },
    /* the sites have equal data */
    { .noise = 1e-15, .honest = 3, .rounds = 100, .has_settled = true, .gradient = 1e-15 },
    /* an orbit returns after each window */
    { .swing = 10, .honest = 3, .rounds = LIMIT, .has_settled = false, .period = 25 },
    /* noise, and a drift that counts as rest */
    { .drift = 1e-7, .noise = 1, .honest = 3, .rounds = 1050, .has_settled = true },
    /* noise from the start on */
    { .noise = 0.1, .honest = 3, .rounds = 1050, .has_settled = true, .starts_at_solution = true },
    /* a tiny orbit may change */
    { .swing = 3e-4, .honest = 3, .rounds = 1050, .has_settled = true, .growth = 4e-4, .period = 10 },
    /* a spiral must first converge */
    { .swing = 2, .honest = 3, .rounds = 9950, .has_settled = true, .growth = -1e-3, .period = 10 },
};

/* On a sparse graph. */
static const scenario sparse_scenarios[] = {
    { .drift = 1e-4, .honest = 3, .rounds = 2050, .has_settled = true, .acceleration = -4e-5 },
    /* one member cannot prolong the run */
    { .drift = 1e-4, .honest = 2, .rounds = 2050, .has_settled = true, .acceleration = -4e-5 },
    /* the drift is a tenth of a gradient step */
    { .drift = 1e-4, .honest = 3, .rounds = LIMIT, .has_settled = false, .gradient = 1e-3, .acceleration = -1e-5 },
    /* a constant speed */
    { .drift = 1e-4, .honest = 3, .rounds = LIMIT, .has_settled = false },
    /* slow divergence */
    { .drift = 1e-4, .honest = 3, .rounds = LIMIT, .has_settled = false, .acceleration = 3e-4 },
    /* steady divergence, which inflates the gradient */
    { .drift = 0.01, .honest = 3, .rounds = LIMIT, .has_settled = false, .steepening = 0.01, .acceleration = -1e-5 },
    /* a wide orbit */
    { .drift = 1e-4, .swing = 10, .honest = 3, .rounds = LIMIT, .has_settled = false, .period = 25, .gradient = 0.1 },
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

/* The criteria are invariant under a translation of x, so the same scenarios give the same rounds far from 0. */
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
