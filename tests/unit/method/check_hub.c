/*
 * Methods with a hub (a parameter server): special cases in which two coincide, rates of convergence, and refusals.
 *
 * A shift is a running estimate of a worker's gradient, from which only the difference is sent. "/L" divides a step
 * size by the smoothness constant. trial_reach(&t, error, rounds) fails unless the relative error is reached in time.
 */
#include "trial.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

Suite *attackers_suite(void);

static void
open_quadratics(trial *t, const char *topology)
{
    trial_open(t, (trial_setup){ .topology = topology, .nodes = 8, .problem = "quadratic:dim=20", .seed = 1 });
}

/* The largest distance between node 0's iterates over the rounds. */
static double
largest_distance(trial *a, trial *b, uint32_t rounds)
{
    double worst = 0;

    for (uint32_t k = 0; k < rounds; k++) {
        double distance;

        ck_ok(lockstep_round(&a->swarm, k));
        ck_ok(lockstep_round(&b->swarm, k));
        distance =
            p2p_vec_distance(p2pi_engine_iterate(a->swarm.engines[0]), p2pi_engine_iterate(b->swarm.engines[0]));
        worst = distance > worst ? distance : worst;
    }
    return worst;
}

typedef struct {
    const char *one, *one_compressor, *other, *other_compressor;
} identity;

static const identity identities[] = {
    { "ef-bv:step=0.1/L,lam=1,nu=1", "topk:k=4", "ef21:step=0.1/L", "topk:k=4" },
    { "ef-bv:step=0.1/L,lam=0.2,nu=1", "randk:k=4", "diana:step=0.1/L,lam=0.2", "randk:k=4" },
    { "artemis:step=0.2/L,lam=0.5,down=identity", "qinf:bits=4", "diana:step=0.2/L,lam=0.5", "qinf:bits=4" },
    { "artemis-pp:step=0.2/L,part=8", "qinf:bits=4", "artemis:step=0.2/L", "qinf:bits=4" },
    { "mcm:step=0.2/L,lam=0.5,down=identity", "qinf:bits=4", "diana:step=0.2/L,lam=0.5", "qinf:bits=4" },
    { "dore:step=0.2/L,lam=0.5,beta=1,eta=0.3,down=identity", "qinf:bits=4", "diana:step=0.2/L,lam=0.5",
      "qinf:bits=4" },
    { "rand-mcm:step=0.2/L,lam=0.5,down=identity", "qinf:bits=4", "diana:step=0.2/L,lam=0.5", "qinf:bits=4" },
    { "marina:step=0.2/L,p=1", "qinf:bits=4", "gd:step=0.2/L", "identity" },
    { "pp-marina:step=0.2/L,p=0.3,part=8", "randk:k=4", "marina:step=0.2/L,p=0.3", "randk:k=4" },
    { "vr-marina:step=0.2/L,p=0.3", "randk:k=4", "marina:step=0.2/L,p=0.3", "randk:k=4" },
    { "neolithic:step=0.1/L,passes=1,momentum=0,down=identity", "topk:k=4", "ef-sgd:step=0.1/L", "topk:k=4" },
    { "ef-sgd-linear:step=0.1/L", "randk:k=4,scale=0,shared=1", "ef-sgd:step=0.1/L", "randk:k=4,scale=0,shared=1" },
    { "ec-sgd:step=0.2/L", "threshold:lambda=1e-300", "gd:step=0.2/L", "identity" },
    { "ec-lsvrg:step=0.1/L,down=identity,down-mode=mcm", "topk:k=4", "ec-lsvrg:step=0.1/L", "topk:k=4" },
    { "clag:step=0.2/L,zeta=3", "identity", "lag:step=0.2/L,zeta=3", "identity" },
    { "adacgd:levels=,step=0.2/L,zeta=3", "topk:k=4", "clag:step=0.2/L,zeta=3", "topk:k=4" },
    { "adacgd:levels=,step=0.1/L,zeta=0", "topk:k=4", "clag:step=0.1/L,zeta=0", "topk:k=4" },
    { "adacgd:levels=,step=0.1/L", "sign", "clag:step=0.1/L", "sign" },
    { "adacgd:levels=,step=0.1/L", "onebit", "clag:step=0.1/L", "onebit" },
    { "adacgd:levels=,step=0.1/L", "sdither", "clag:step=0.1/L", "sdither" },
    { "adacgd:levels=,step=0.1/L", "spherical", "clag:step=0.1/L", "spherical" },
    { "adacgd:levels=,step=0.1/L", "threelc", "clag:step=0.1/L", "threelc" },
    { "adacgd:levels=,step=0.1/L", "lowrank", "clag:step=0.1/L", "lowrank" },
    { "adacgd:levels=,step=0.1/L", "sym-rank", "clag:step=0.1/L", "sym-rank" },
    { "adacgd:levels=,step=0.1/L", "layers(topk:k=4)", "clag:step=0.1/L", "layers(topk:k=4)" },
    { "adacgd:levels=,step=0.1/L", "multipass(topk:k=4)", "clag:step=0.1/L", "multipass(topk:k=4)" },
    { "ef21-bc:step=0.1/L,down=identity", "topk:k=4", "adacgd:levels=,step=0.1/L,zeta=0", "topk:k=4" },
    { "adacgd:levels=,step=0.1/L,zeta=0,down=topk:k=4", "topk:k=4", "ef21-bc:step=0.1/L", "topk:k=4" },
    { "diana:step=0.05/L,down=qinf:bits=3,down-mode=mcm", "qinf:bits=4", "mcm:step=0.05/L,down=qinf:bits=3",
      "qinf:bits=4" },
    { "marina:step=0.2/L,p=0.3,down=identity", "randk:k=4", "marina:step=0.2/L,p=0.3", "randk:k=4" },
    { "3pcv5:step=0.1/L,p=1", "topk:k=4", "gd:step=0.1/L", "identity" },
    { "ef21:step=0.1/L,init=grad", "topk:k=4", "clag:step=0.1/L,zeta=0", "topk:k=4" },
    { "gd:step=auto*0.25", "identity", "gd:step=0.25/L", "identity" },
    { "compressed-scaffnew:p=0.5,down-cost=0.5", "auto", "compressed-scaffnew:p=0.5,s=4", "auto" },
    /* omega = 4: lam = 1/(1 + omega), and nu is no larger where errors do not cancel */
    { "ef-bv:independent=no", "randk:k=4", "ef-bv:step=0.05719095841793664/L,lam=0.2,nu=0.2", "randk:k=4" },
};

/* Each pair in `identities` is algebraically the same method, so the iterates differ only by rounding. */
START_TEST(rows_are_others_in_special_cases)
{
    const identity *row = &identities[_i];
    trial a, b;
    double distance;

    open_quadratics(&a, "star");
    open_quadratics(&b, "star");
    ck_ok(trial_start(&a, row->one, row->one_compressor));
    ck_ok(trial_start(&b, row->other, row->other_compressor));
    distance = largest_distance(&a, &b, 60);
    ck_assert_msg(distance <= 1e-11, "%s and %s: %g apart", row->one, row->other, distance);
    trial_close(&a);
    trial_close(&b);
}
END_TEST

static const char *const lossless[] = {
    "dqsgd:step=0.2/L",        "dcgd:step=0.2/L",
    "ef-sgd:step=0.2/L",       "diana:step=0.2/L",
    "ef21:step=0.2/L",         "ef-bv:step=0.2/L",
    "marina:step=0.2/L,p=0.3", "vr-marina:step=0.2/L,p=0.3",
    "dasha:step=0.2/L",        "dasha-page:step=0.2/L",
    "dasha-mvr:step=0.2/L",    "artemis:step=0.2/L",
    "mcm:step=0.2/L",          "dore:step=0.2/L,beta=1",
    "lag:step=0.2/L,zeta=0",   "clag:step=0.2/L,zeta=0",
    "3pcv1:step=0.2/L",        "3pcv2:step=0.2/L",
    "3pcv3:step=0.2/L",        "3pcv4:step=0.2/L",
    "3pcv5:step=0.2/L,p=0.3",  "adacgd:levels=,step=0.2/L,zeta=0",
    "ef21-bc:step=0.2/L",      "dcgd+:step=0.2/L",
    "diana+:step=0.2/L",
};

/* Without compression, each of these estimators equals the true gradient, up to rounding. */
START_TEST(without_loss_they_are_gradient_descent)
{
    trial a, b;
    double distance;

    open_quadratics(&a, "complete");
    open_quadratics(&b, "complete");
    ck_ok(trial_start(&a, lossless[_i], "identity"));
    ck_ok(trial_start(&b, "gd:step=0.2/L", "identity"));
    distance = largest_distance(&a, &b, 40);
    ck_assert_msg(distance <= 1e-11, "%s and gd: %g apart", lossless[_i], distance);
    trial_close(&a);
    trial_close(&b);
}
END_TEST

/* The limits on the rounds are empirical. They detect a stall, or an automatic parameter that has become worse. */
static const struct {
    const char *method, *compressor;
    uint32_t rounds;
} automatic[] = {
    { "marina", "randk:k=4", 1500 },
    { "pp-marina", "randk:k=4", 2500 },
    { "dasha", "qinf:bits=4", 800 },
    { "dasha:init=zero", "qinf:bits=4", 800 },
    { "artemis", "qinf:bits=4", 400 },
    { "artemis-pp", "qinf:bits=4", 1000 },
    { "mcm", "qinf:bits=4", 800 },
    { "dore", "qinf:bits=4", 800 },
    { "lag", "identity", 800 },
    { "clag", "topk:k=4", 2500 },
    { "3pcv1", "topk:k=4", 700 },
    { "3pcv2:q=randk:k=4", "topk:k=4", 2500 },
    { "3pcv3", "topk:k=4", 1000 },
    { "3pcv4", "topk:k=4", 1700 },
    { "3pcv5:p=0.3", "topk:k=4", 1700 },
    { "adacgd:levels=topk:k=4;topk:k=8", "topk:k=16", 700 },
    { "ef21-bc", "topk:k=4", 8000 },
    { "adiana", "qinf:bits=4", 600 },
    { "ec-sgd-diana", "topk:k=4", 4500 },
    { "ef-sgd-linear", "randk:k=4,scale=0,shared=1", 4500 },
    { "neolithic:passes=6", "topk:k=10", 400 },
    { "diana:down=qinf:bits=4,down-mode=mcm", "qinf:bits=4", 900 },
    { "marina:down=topk:k=10", "randk:k=4", 6000 },
    { "diana+", "randk:k=4", 1500 },
    { "diana+", "steps:beta=10,blocks=2", 400 },
    { "diana+:smoothness=diagonal", "steps:beta=10,blocks=2", 400 },
    { "diana+:down=qinf:bits=4,down-mode=mcm", "qinf:bits=4", 900 },
    { "adiana+", "qinf:bits=4", 600 },
    { "compressed-scaffnew", "auto", 1000 },
    { "sppm", "identity", 1000 },
};

/* These methods converge linearly to the exact optimum despite compression, without a given step size. */
START_TEST(automatic_parameters_reach_1e_10)
{
    trial t;

    open_quadratics(&t, "complete");
    ck_ok(trial_start(&t, automatic[_i].method, automatic[_i].compressor));
    trial_reach(&t, 1e-10, automatic[_i].rounds);
    trial_close(&t);
}
END_TEST

/* f(x) - f* on breast-cancer after so many rounds. */
static double
gap_after(const char *problem, const char *method, const char *compressor, uint32_t rounds)
{
    double here = 0, best = 0, error;
    trial t;

    trial_open_logistic(&t, "star", 8, problem, "sample:breast-cancer");
    ck_ok(trial_start(&t, method, compressor));
    ck_ok(lockstep_rounds(&t.swarm, 0, rounds));
    for (size_t i = 0; i < t.n; i++) {
        ck_ok(p2p_problem_value(t.problems[i], p2pi_engine_iterate(t.swarm.engines[0]), NULL, 0, &error));
        here += error / (double)t.n;
        ck_ok(p2p_problem_value(t.problems[i], (p2p_view){ t.optimum, t.d, P2P_F64 }, NULL, 0, &error));
        best += error / (double)t.n;
    }
    trial_close(&t);
    return here - best;
}

/*
 * Accelerated methods need about sqrt(kappa) instead of kappa rounds. The condition number kappa is 300 for the mild
 * problem and 1e4 for the hard one, where diana is behind even after ten times the rounds. The factors are empirical.
 */
START_TEST(acceleration_pays_where_curvatures_differ)
{
    const char *mild = "logistic:lambda=0.01", *hard = "logistic:lambda=3e-4", *qinf = "qinf:bits=6";
    const double diana = gap_after(mild, "diana", qinf, 400);

    ck_assert_double_lt(gap_after(mild, "adiana", qinf, 400), diana / 10);
    ck_assert_double_lt(gap_after(mild, "canita", qinf, 400), diana);
    ck_assert_double_lt(gap_after(hard, "canita", qinf, 400), gap_after(hard, "diana", qinf, 4000));
}
END_TEST

/*
 * diana+ shapes its compression error by the smoothness matrix. The full matrix must beat both its diagonal and plain
 * diana, the latter by an empirical factor of 2.
 */
START_TEST(errors_where_curvature_is_small_harm_little)
{
    const char *problem = "logistic:lambda=0.01";

    const double all = gap_after(problem, "diana+", "randk:k=3", 400);

    ck_assert_double_lt(all, gap_after(problem, "diana", "randk:k=3", 400) / 2);
    ck_assert_double_lt(all, gap_after(problem, "diana+:smoothness=diagonal", "randk:k=3", 400));
}
END_TEST

/*
 * Each round sends two of the Hessian's 30 eigenvectors, or a third of its 465 distinct entries. Option 2 adds a
 * multiple of the identity for safety, which costs rounds, and option 1 does not. The default adds it only if needed.
 */
static const struct {
    const char *method, *compressor;
    uint32_t rounds;
} newton[] = { { "newton-3pc", "sym-rank:rank=2", 15 },
               { "newton-3pc", "topk:k=150", 18 },
               { "newton-3pc:option=1", "topk:k=150", 15 },
               { "newton-3pc:option=2", "topk:k=150", 30 },
               { "newton-3pc-bc", "topk:k=150", 60 },
               { "newton-3pc-pp", "topk:k=150", 60 },
               { "fednl", "topk:k=150", 25 },
               { "newton-clag", "topk:k=150", 20 },
               { "newton-bag", "identity", 20 },
               { "newton-cbag", "topk:k=150", 35 },
               { "newton-3pc:init=zero", "topk:k=150", 35 } };

/* Far from the optimum and with few entries of the Hessian, option 1 diverges. The default must fall back to 2. */
START_TEST(newton_methods_notice_that_they_are_far)
{
    trial t;

    trial_open_logistic(&t, "star", 8, "logistic:lambda=0.01", "sample:breast-cancer");
    ck_ok(trial_start(&t, "newton-3pc:option=1", "topk:k=30"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 60));
    ck_assert_double_gt(lockstep_error(&t.swarm, t.optimum), 0.1);
    ck_ok(trial_start(&t, "newton-3pc", "topk:k=30"));
    trial_reach(&t, 1e-10, 70);
    trial_close(&t);
}
END_TEST

/* The limits are empirical. At kappa = 300, gradient descent would need thousands of rounds. */
START_TEST(newton_methods_are_superlinear)
{
    trial t;

    trial_open_logistic(&t, "star", 8, "logistic:lambda=0.01", "sample:breast-cancer");
    ck_ok(trial_start(&t, newton[_i].method, newton[_i].compressor));
    trial_reach(&t, 1e-10, newton[_i].rounds);
    trial_close(&t);
}
END_TEST

static const char *const linear[][2] = {
    { "gd", "identity" },          { "diana", "qinf:bits=4" }, { "ef21", "topk:k=15" },
    { "ef-bv", "topk:k=15" },      { "marina", "randk:k=10" }, { "dasha", "qinf:bits=4" },
    { "artemis", "qinf:bits=4" },  { "lag", "identity" },      { "adacgd:levels=topk:k=5", "topk:k=20" },
    { "diana+", "steps:beta=20" },
};

/*
 * In theory, f - f* falls by the factor 1 - step mu in each round. It lies between mu / 2 and L / 2 times |x - x*|^2,
 * so a relative error of 1e-10 takes at most log(1e20 L / mu) / (step mu) rounds.
 */
START_TEST(real_data_in_the_rounds_of_the_theory)
{
    const char *parameters;
    double step;
    trial t;

    trial_open_logistic(&t, "star", 8, "logistic:lambda=0.1", "sample:breast-cancer");
    ck_ok(trial_start(&t, linear[_i][0], linear[_i][1]));
    parameters = p2pi_engine_parameters(t.swarm.engines[0]);
    step = strtod(strstr(parameters, "step=") + strlen("step="), NULL);
    trial_reach(&t, 1e-10, (uint32_t)(log(1e20 * t.smoothness / t.convexity) / (step * t.convexity)));
    trial_close(&t);
}
END_TEST

/* The server compresses separately for each of 39 workers, so their models differ, but all converge. */
START_TEST(rand_mcm_takes_any_number_of_workers)
{
    trial t;

    trial_open(&t, (trial_setup){ .topology = "star", .nodes = 40, .problem = "quadratic:dim=20", .seed = 3 });
    ck_ok(trial_start(&t, "rand-mcm", "qinf:bits=4"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 3));
    ck_assert_mem_ne(p2pi_engine_iterate(t.swarm.engines[1]).data, p2pi_engine_iterate(t.swarm.engines[39]).data,
                     20 * sizeof(double));
    trial_reach(&t, 1e-8, 3000);
    trial_close(&t);
}
END_TEST

/* cafe compresses the difference from the last mean. If all nodes have node 0's data, that is EF21's own shift. */
START_TEST(cafe_is_ef21_on_equal_data)
{
    trial a, b;

    open_quadratics(&a, "star");
    open_quadratics(&b, "star");
    for (trial *t = &a; t != NULL; t = t == &a ? &b : NULL)
        for (size_t i = 1; i < t->n; i++) {
            p2p_problem_destroy(&t->problems[i]);
            ck_ok(p2p_problem_new_builtin(&t->problems[i], "quadratic:dim=20", NULL, P2P_F64, 0, 8, 1));
        }
    ck_ok(trial_start(&a, "cafe:step=0.1/L", "topk:k=4"));
    ck_ok(trial_start(&b, "ef21:step=0.1/L", "topk:k=4"));
    ck_assert_double_le(largest_distance(&a, &b, 200), 1e-11);
    trial_close(&a);
    trial_close(&b);
}
END_TEST

/*
 * neolithic stalls at an error that depends on the compression error, which each further pass reduces. The factors
 * 1.2 and 1.5 are empirical.
 */
START_TEST(passes_lower_the_floor)
{
    static const char *const methods[] = { "neolithic:step=0.25/L,momentum=0,passes=1",
                                           "neolithic:step=0.25/L,momentum=0,passes=2",
                                           "neolithic:step=0.25/L,momentum=0,passes=4" };
    double error[3];

    for (size_t i = 0; i < 3; i++) {
        trial t;

        open_quadratics(&t, "complete");
        ck_ok(trial_start(&t, methods[i], "topk:k=4"));
        ck_ok(lockstep_rounds(&t.swarm, 0, 1500));
        error[i] = lockstep_error(&t.swarm, t.optimum);
        trial_close(&t);
    }
    ck_assert_double_lt(error[1], error[0] / 1.2);
    ck_assert_double_lt(error[2], error[1] / 1.5);
}
END_TEST

/* How far node 0 is from prox_{gamma f_C}(0), f_C the mean of two of the quadratics (or of one, twice). */
static double
from_proximal_point(const trial *t, double gamma, size_t one, size_t other)
{
    double point[TRIAL_DIM];

    for (size_t k = 0; k < t->d; k++)
        point[k] =
            (t->linear[one][k] + t->linear[other][k]) / (2 / gamma + t->diagonal[one][k] + t->diagonal[other][k]);
    return p2p_vec_distance(p2pi_engine_iterate(t->swarm.engines[0]), (p2p_view){ point, t->d, P2P_F64 });
}

/*
 * sppm draws a cohort of two workers, which spend 80 rounds on one proximal step. The result must be the proximal
 * point of some pair, which it would not be if the cohort changed in between.
 */
START_TEST(a_cohort_stays_until_its_proximal_point)
{
    double nearest = INFINITY;
    trial t;

    open_quadratics(&t, "star");
    ck_ok(trial_start(&t, "sppm:inner=80,part=2,gamma=2/L", "identity"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 80));
    for (size_t one = 0; one < t.n; one++)
        for (size_t other = 0; other < one; other++)
            nearest = fmin(nearest, from_proximal_point(&t, 2 / t.smoothness, one, other));
    ck_assert_double_lt(nearest, 1e-9);
    trial_close(&t);
}
END_TEST

/*
 * Half of the workers take part in a round. With pp=1, the server uses only their shifts, so the sampling noise never
 * vanishes. The default uses all shifts, and reaches 1e-10 in as many rounds (see `automatic`).
 */
START_TEST(participation_needs_the_shifts_of_all)
{
    trial t;

    open_quadratics(&t, "complete");
    ck_ok(trial_start(&t, "artemis-pp:part=4,pp=1", "qinf:bits=4"));
    ck_ok(lockstep_rounds(&t.swarm, 0, 1000));
    ck_assert_double_gt(lockstep_error(&t.swarm, t.optimum), 1e-3);
    trial_close(&t);
}
END_TEST

static const struct {
    const char *topology, *method, *compressor, *says;
} refused[] = {
    { "ring", "marina", "randk:k=4", "needs a parameter server" },
    { "star", "marina", "topk:k=4", "is not unbiased" },
    { "star", "dasha", "topk:k=4", "is not unbiased" },
    { "star", "dasha-sync-mvr", "randk:k=4", "requires a problem with data samples" },
    { "star", "clag", "randk:k=4", "is not contractive" },
    { "star", "lag", "topk:k=4", "needs uncompressed vectors" },
    { "star", "artemis:down=topk:k=4", "qinf:bits=4", "down=topk:k=4 is not unbiased" },
    { "star", "artemis:down=nothing", "qinf:bits=4", "nothing" },
    { "star", "artemis-pp:part=9", "qinf:bits=4", "part=9: expected 0 (all), or 1 to 8" },
    { "star", "pp-marina:part=9", "randk:k=4", "part=9: expected 0 (all), or 1 to 8" },
    { "star", "marina:p=0", "randk:k=4", "p=0: expected" },
    { "star", "clag:zeta=-1", "topk:k=4", "zeta=-1: expected" },
    { "star", "3pcv2:q=topk:k=4", "topk:k=4", "q=topk:k=4 is not unbiased" },
    { "complete", "cafe-s", "topk:k=4", "requires a single server to act as the guide" },
    { "complete", "rand-mcm", "qinf:bits=4", "expected topology star" },
    { "star", "compressed-scaffnew:s=9", "auto", "s=9: expected 2 to 8" },
    { "star", "diana+", "topk:k=4", "is not unbiased" },
    { "star", "ec-sgd:sampling=importance", "topk:k=4", "expected a batch" },
    { "star", "ef-sgd-linear", "topk:k=4", "is not linear and shared" },
    { "star", "ec-sgd-diana:shift=topk:k=4", "topk:k=4", "shift=topk:k=4 is not unbiased" },
    { "star", "ec-sgd:step=1", "threshold:lambda=-1", "lambda=-1" },
    { "star", "liec-sgd:period=0", "topk:k=4", "period=0: expected" },
    { "star", "adiana", "topk:k=4", "is not unbiased" },
    { "star", "diana:down=randk:k=4", "qinf:bits=4", "use down-mode=mcm" },
    { "star", "diana:down=topk:k=4,down-mode=mcm", "qinf:bits=4", "use down-mode=ef21" },
    { "star", "diana:optimiser=adm", "qinf:bits=4", "optimiser=adm: expected one of sgd|heavy-ball" },
    { "star", "newton-3pc:option=3", "topk:k=4", "option=3: expected" },
    { "star", "newton-3pc", "randk:k=4", "is not contractive" },
    { "star", "newton-bag", "topk:k=4", "needs uncompressed vectors" },
    { "star", "newton-3pc:option=1,mu=0", "topk:k=4", "requires mu above 0" },
    { "star", "neolithic:passes=7", "topk:k=4", "passes=7: expected" },
    { "star", "adacgd:levels=topk:k=8", "topk:k=4", "level 2 costs less" },
};

START_TEST(what_cannot_work_is_refused)
{
    trial t;

    open_quadratics(&t, refused[_i].topology);
    ck_assert_msg(trial_start(&t, refused[_i].method, refused[_i].compressor) != P2P_OK, "%s was taken",
                  refused[_i].method);
    ck_assert_msg(strstr(p2p_last_error(), refused[_i].says) != NULL, "%s: \"%s\"", refused[_i].method,
                  p2p_last_error());
    trial_close(&t);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("hub"), *suites[2];
    TCase *tc = tcase_create("hub");

    tcase_set_timeout(tc, 60);
    tcase_add_loop_test(tc, rows_are_others_in_special_cases, 0, sizeof identities / sizeof identities[0]);
    tcase_add_loop_test(tc, without_loss_they_are_gradient_descent, 0, sizeof lossless / sizeof lossless[0]);
    tcase_add_test(tc, errors_where_curvature_is_small_harm_little);
    tcase_add_test(tc, rand_mcm_takes_any_number_of_workers);
    tcase_add_test(tc, cafe_is_ef21_on_equal_data);
    tcase_add_test(tc, a_cohort_stays_until_its_proximal_point);
    tcase_add_test(tc, participation_needs_the_shifts_of_all);
    tcase_add_loop_test(tc, what_cannot_work_is_refused, 0, sizeof refused / sizeof *refused);
    suite_add_tcase(suite, tc);
    tc = tcase_create("rates");
    tcase_set_tags(tc, "once");
    tcase_set_timeout(tc, 60);
    tcase_add_loop_test(tc, automatic_parameters_reach_1e_10, 0, sizeof automatic / sizeof *automatic);
    tcase_add_test(tc, acceleration_pays_where_curvatures_differ);
    tcase_add_loop_test(tc, newton_methods_are_superlinear, 0, sizeof newton / sizeof *newton);
    tcase_add_test(tc, newton_methods_notice_that_they_are_far);
    tcase_add_loop_test(tc, real_data_in_the_rounds_of_the_theory, 0, sizeof linear / sizeof *linear);
    tcase_add_test(tc, passes_lower_the_floor);
    suite_add_tcase(suite, tc);
    suites[0] = suite;
    suites[1] = attackers_suite();
    return run_suites(2, suites);
}
