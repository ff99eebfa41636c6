/*
 * Convergence and refusals of the methods for games (variational inequalities). In a spec, "/L" divides a number by
 * the largest Lipschitz constant of a node's operator, and "/M" by that of the mean operator.
 *
 * trial_reach(&t, error, rounds) fails unless the relative error is reached in time. Limits on the rounds that a test
 * does not explain are empirical, and separate convergence from a stall.
 */
#include "trial.h"

#include <math.h>
#include <p2popt/internal/problem_details.h>

/* With explicit parameters, each method must solve a quadratic saddle-point problem within the listed rounds. */
START_TEST(reaches_the_solution_in_the_rounds_of_the_spec)
{
    static const struct {
        const char *topology, *method, *compressor;
        double error;
        uint32_t rounds;
    } rows[] = {
        { "ring", "cold-vi:step=0.4/L,gossip=0.5", "identity", 1e-9, 500 },
        { "ring", "cold-vi:step=0.2/L,gossip=0.4", "qinf:bits=2", 1e-10, 1000 },
        { "ring", "cold-vi:step=0.1/L,gossip=0.3,dual=0.03", "topk:k=2", 1e-4, 1000 },
        { "ring", "cold-vi:step=0.1/L,gossip=0.3,dual=0.03", "topk:k=2", 1e-10, 3000 },
        { "ring", "cold-vi:step=0.1/L,gossip=0.3,dual=0.01", "sign", 1e-10, 3000 },
        { "ring", "dyna-cold-vi:step=0.1/L,gossip=0.2,dual=0.1,scale=1,decay=0.99", "binary", 1e-4, 1000 },
        { "ring", "dyna-cold-vi:step=0.1/L,gossip=0.2,dual=0.1,scale=1,decay=0.99", "binary", 1e-10, 3000 },
        { "ring", "gt-ogda:step=0.3/L", "identity", 1e-10, 665 },
        { "complete", "extragradient:step=0.7/M", "identity", 1e-9, 100 },
        { "complete", "popov:step=0.5/M", "identity", 1e-9, 250 },
        { "star", "frb:step=0.45/M", "identity", 1e-9, 300 },
        { "star", "masha1:step=1/L,p=0.1", "qinf:bits=2", 1e-6, 291 },
        { "complete", "masha1:step=0.3/L,p=0.125", "permk:part=rank", 1e-6, 710 },
        { "star", "masha2:step=0.4/L,p=0.1", "topk:k=2", 1e-6, 529 },
        { "star", "masha2:step=0.4/L,p=0.1", "sign", 1e-6, 524 },
    };
    trial t;

    trial_open(&t, (trial_setup){
                       .topology = rows[_i].topology, .nodes = 8, .problem = "quadratic-game:dim=20", .seed = 3 });
    t.seed = 0;
    ck_ok(trial_start(&t, rows[_i].method, rows[_i].compressor));
    trial_reach(&t, rows[_i].error, rows[_i].rounds);
    trial_close(&t);
}
END_TEST

/* Regression cases from random testing, each of which once diverged. */
START_TEST(automatic_parameters_are_stable)
{
    static const struct {
        const char *topology;
        size_t nodes;
        const char *problem, *method, *compressor;
        uint64_t seed;
    } rows[] = {
        { "hypercube", 8, "lagrangian", "gt-ogda", "identity", 1 },
        { "hypercube", 64, "quadratic", "gt", "identity", 1 },
        { "ring", 2, "quadratic-game", "dyna-cold-vi", "binary", 0 },
        { "ring", 3, "quadratic-game", "dyna-cold-vi", "round:step=2", 3 },
        { "ring", 5, "quadratic-game", "cold-vi", "sdither:nu=0.5,round=random", 1 },
        { "barbell", 8, "quadratic-game", "cold-vi", "perm+ndither", 3 },
        { "star", 6, "quadratic-game", "three-pillars", "bernoulli:p=0.05,whole=yes,shared=yes", 1 },
        { "star", 5, "quadratic", "diana+", "randk:k=10%,shared=1", 1 },
        { "path", 4, "quadratic:dim=30", "newton-tracking", "lhc(bernoulli:whole=yes)", 1 },
    };
    trial t;

    trial_open(&t, (trial_setup){ .topology = rows[_i].topology,
                                  .nodes = rows[_i].nodes,
                                  .problem = rows[_i].problem,
                                  .seed = rows[_i].seed });
    t.seed = rows[_i].seed;
    ck_ok(trial_start(&t, rows[_i].method, rows[_i].compressor));
    trial_reach(&t, 1e-6, 50000);
    trial_close(&t);
}
END_TEST

START_TEST(automatic_parameters_solve_games)
{
    static const struct {
        const char *topology, *problem, *method, *compressor;
    } rows[] = {
        { "ring", "quadratic-game", "cold-vi", "identity" },
        { "ring", "quadratic-game", "cold-vi", "qinf:bits=2" },
        { "ring", "quadratic-game", "cold-vi", "topk:k=2" },
        { "ring", "quadratic-game", "cold-vi", "randk:k=5" },
        { "ring", "quadratic-game", "cold-vi", "sign" },
        { "ring", "quadratic-game", "dyna-cold-vi", "binary" },
        { "ring", "quadratic-game", "gt-ogda", "identity" },
        { "ring", "bilinear-game", "cold-vi", "qinf:bits=2" },
        { "ring", "bilinear-game", "gt-ogda", "identity" },
        { "ring", "lagrangian", "cold-vi", "qinf:bits=2" },
        { "star", "quadratic-game", "extragradient", "identity" },
        { "star", "bilinear-game", "popov", "identity" },
        { "complete", "bilinear-game", "extragradient", "identity" },
        { "complete", "lagrangian", "frb", "identity" },
        { "star", "quadratic-game", "masha1", "qinf:bits=2" },
        { "star", "quadratic-game", "masha1", "permk" },
        { "complete", "quadratic-game", "masha1", "randk:k=2" },
        { "complete", "quadratic-game", "masha1", "identity" },
        { "star", "quadratic-game", "masha2", "topk:k=2" },
        { "complete", "quadratic-game", "masha2", "sign" },
        { "star", "bilinear-game", "masha1", "qinf:bits=2" },
        { "star", "bilinear-game", "masha2", "topk:k=2" },
        { "star", "quadratic-game", "optimistic-masha", "permk" },
        { "complete", "bilinear-game", "optimistic-masha", "qinf:bits=2" },
        { "star", "quadratic-game", "three-pillars", "permk" },
        { "complete", "quadratic-game", "three-pillars", "identity" },
        { "complete", "lagrangian", "three-pillars", "permk" },
        { "star", "quadratic-game", "svogs", "identity" },
        { "complete", "bilinear-game", "svogs", "identity" },
    };
    trial t;

    trial_open(&t,
               (trial_setup){ .topology = rows[_i].topology, .nodes = 6, .problem = rows[_i].problem, .seed = 2 });
    ck_ok(trial_start(&t, rows[_i].method, rows[_i].compressor));
    trial_reach(&t, 1e-9, 20000);
    trial_close(&t);
}
END_TEST

/* Without neighbours, each method reduces to its centralised form, so even the inexact ones reach the solution. */
START_TEST(one_node_is_enough)
{
    static const char *const methods[] = { "extragradient", "popov",  "frb",    "cold-vi",       "gt-ogda", "d-eg",
                                           "local-eg",      "masha1", "masha2", "three-pillars", "svogs" };
    trial t;

    trial_open(&t, (trial_setup){ .topology = "complete", .nodes = 1, .problem = "quadratic-game", .seed = 2 });
    ck_ok(trial_start(&t, methods[_i], "identity"));
    trial_reach(&t, 1e-10, 3000);
    trial_close(&t);
}
END_TEST

/* d-eg and local-eg are inexact. More gossip steps per iteration lower the final error. The limits are empirical. */
START_TEST(plain_gossip_leaves_an_error)
{
    double floor[3];
    static const char *const methods[] = { "local-eg", "d-eg:mixes=1", "d-eg:mixes=8" };
    trial t;

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic-game:dim=20", .seed = 3 });
    for (size_t i = 0; i < 3; i++) {
        ck_ok(trial_start(&t, methods[i], "identity"));
        ck_ok(lockstep_rounds(&t.swarm, 0, 1000));
        floor[i] = lockstep_error(&t.swarm, t.optimum);
        ck_assert_double_lt(floor[i], 1);
    }
    ck_assert_double_gt(floor[1], 0.1);
    ck_assert_double_lt(floor[2], floor[1] / 5);
    trial_close(&t);
}
END_TEST

/* The duality gap at the mean of the iterates. */
static double
gap_of(const trial *t)
{
    double z[TRIAL_DIM] = { 0 }, f[TRIAL_DIM] = { 0 }, g[TRIAL_DIM], gap;
    const p2p_vec at = { z, t->d, P2P_F64 }, sum = { f, t->d, P2P_F64 }, one = { g, t->d, P2P_F64 };

    for (size_t i = 0; i < t->n; i++)
        p2p_vec_axpy(at, 1 / (double)t->n, p2pi_engine_iterate(t->swarm.engines[i]));
    for (size_t i = 0; i < t->n; i++) {
        ck_ok(p2p_problem_grad(t->problems[i], p2p_view_of(at), NULL, 0, one));
        p2p_vec_axpy(sum, 1 / (double)t->n, p2p_view_of(one));
    }
    ck_ok(p2p_problem_duality_gap(t->problems[0], p2p_view_of(at), p2p_view_of(sum), &gap));
    return gap;
}

START_TEST(matrix_games_are_solved_on_their_simplices)
{
    static const struct {
        const char *topology, *method, *compressor;
        uint32_t rounds;
    } rows[] = {
        { "ring", "cold-vi:restart=500", "identity", 2000 },
        { "ring", "cold-vi:restart=500", "qinf:bits=4", 5000 },
        { "star", "extragradient", "identity", 2000 },
        { "star", "popov", "identity", 2000 },
        { "complete", "frb", "identity", 2000 },
        { "star", "masha1", "qinf:bits=4", 20000 },
        { "complete", "three-pillars", "permk", 20000 },
        { "star", "svogs", "identity", 20000 },
        { "star", "optimistic-masha", "qinf:bits=4", 40000 },
    };
    enum { MOVES = 10 };
    trial t;

    trial_open(&t,
               (trial_setup){
                   .topology = rows[_i].topology, .nodes = 6, .problem = "matrix-game:rows=10,cols=10", .seed = 2 });
    ck_ok(trial_start(&t, rows[_i].method, rows[_i].compressor));
    ck_assert_double_gt(gap_of(&t), 1e-2);
    ck_ok(lockstep_rounds(&t.swarm, 0, rows[_i].rounds));
    ck_assert_double_lt(gap_of(&t), 1e-4);
    for (size_t i = 0; i < t.n; i++) {
        const double *z = p2pi_engine_iterate(t.swarm.engines[i]).data;
        double u = 0, v = 0;

        for (size_t k = 0; k < 2 * MOVES; k++) {
            ck_assert_double_ge(z[k], 0);
            *(k < MOVES ? &u : &v) += z[k];
        }
        ck_assert_double_eq_tol(u, 1, 1e-12);
        ck_assert_double_eq_tol(v, 1, 1e-12);
    }
    trial_close(&t);
}
END_TEST

START_TEST(what_does_not_fit_is_refused)
{
    static const struct {
        const char *topology, *problem, *method, *message;
        p2p_status status;
    } rows[] = {
        { "ring", "quadratic-game", "cold",
          "method \"cold\" only minimises: problem \"quadratic-game\" is a variational inequality", P2P_ENOTSUP },
        { "ring", "matrix-game", "nids", "is a variational inequality", P2P_ENOTSUP },
        { "ring", "matrix-game", "gt-ogda", "method \"gt-ogda\" has no proximal step", P2P_ENOTSUP },
        { "ring", "quadratic-game", "frb", "method \"frb\" needs a parameter server: use topology star, or complete",
          P2P_ENOTSUP },
        { "ring", "quadratic-game", "d-eg:mixes=0", "mixes=0: expected an integer from 1 to 127", P2P_EINVAL },
        { "ring", "quadratic-game", "local-eg:local=0", "local=0: expected an integer", P2P_EINVAL },
        { "ring", "quadratic-game", "masha1", "method \"masha1\" needs a parameter server", P2P_ENOTSUP },
        { "star", "matrix-game", "masha2", "has a constraint set or a regulariser", P2P_ENOTSUP },
        { "star", "quadratic-game", "masha1:p=0", "p=0: expected", P2P_EINVAL },
        { "star", "quadratic-game", "masha1:p=1.5", "p=1.5: expected", P2P_EINVAL },
        { "star", "quadratic-game", "svogs:part=5", "part=5: expected at most the number of nodes, 4", P2P_EINVAL },
        { "star", "quadratic-game", "three-pillars:local=0", "local=0: expected", P2P_EINVAL },
    };
    trial t;

    trial_open(&t,
               (trial_setup){ .topology = rows[_i].topology, .nodes = 4, .problem = rows[_i].problem, .seed = 1 });
    ck_fails(trial_start(&t, rows[_i].method, "identity"), rows[_i].status, rows[_i].message);
    trial_close(&t);
}
END_TEST

/* Minimisation is a variational inequality too. */
START_TEST(minimisers_are_found)
{
    static const char *const methods[] = { "cold-vi", "gt-ogda" };
    trial t;

    trial_open(&t, (trial_setup){ .topology = "ring", .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, methods[_i], "identity"));
    trial_reach(&t, 1e-9, 3000);
    trial_close(&t);
}
END_TEST

/*
 * Worker 2 loses the named part of its state, which restoring its edge must bring back. The nodes exchange only
 * operator values, so a resulting difference between their iterates would never vanish.
 */
START_TEST(a_restarted_worker_has_the_iterate_of_the_root)
{
    static const char *const rows[][2] = { { "frb", "g" }, { "extragradient:restart=8", "mean" } };
    trial t;

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = 4, .problem = "quadratic:dim=20", .seed = 1 });
    ck_ok(trial_start(&t, rows[_i][0], "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 3));
    lockstep_drop(&t.swarm, 0, 2);
    memset((double *)trial_state(&t, 2, rows[_i][1], 0), 0, t.d * sizeof(double));
    ck_ok(lockstep_restore(&t.swarm, 0, 2));
    ck_ok(lockstep_rounds(&t.swarm, 3, 100));
    ck_assert_double_eq(relative_error(t.d, trial_state(&t, 2, "x", 0), trial_state(&t, 0, "x", 0)), 0);
    trial_close(&t);
}
END_TEST

Suite *
games_suite(void)
{
    Suite *suite = suite_create("games");
    TCase *tc = tcase_create("games");

    tcase_add_loop_test(tc, one_node_is_enough, 0, 11);
    tcase_add_loop_test(tc, what_does_not_fit_is_refused, 0, 12);
    tcase_add_loop_test(tc, minimisers_are_found, 0, 2);
    tcase_add_loop_test(tc, a_restarted_worker_has_the_iterate_of_the_root, 0, 2);
    suite_add_tcase(suite, tc);
    tc = tcase_create("solutions");
    tcase_set_tags(tc, "once");
    tcase_set_timeout(tc, 120);
    tcase_add_loop_test(tc, reaches_the_solution_in_the_rounds_of_the_spec, 0, 15);
    tcase_add_loop_test(tc, automatic_parameters_are_stable, 0, 9);
    tcase_add_loop_test(tc, automatic_parameters_solve_games, 0, 29);
    tcase_add_test(tc, plain_gossip_leaves_an_error);
    tcase_add_loop_test(tc, matrix_games_are_solved_on_their_simplices, 0, 9);
    suite_add_tcase(suite, tc);
    return suite;
}
