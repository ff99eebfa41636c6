/*
 * Ends SGD with verified quasi-Newton steps. SGD moves all entries by similar distances, so it leaves raw or correlated
 * columns untrained, and a run may simply be too short. From the mean model, the finish repeats:
 *
 * 1. Sum the mean and the covariance S of minibatch gradients, and stop unless the mean is significant (hotelling_test.h).
 * 2. Take the direction of L-BFGS with the initial matrix S^-1. For a linear model, S is nearly a multiple of the Hessian.
 * 3. Measure the loss along it (loss_profile.h), and go to its lowest knot, provided that the fall is significant.
 *
 * A false alarm in 1 thus costs gradients, but no accuracy. The score alone never fails a run, because that of a good
 * neural network stays high. The model is *untrained* only if the score is still steep after a step that has gained.
 *
 * This file only decides, from complete sums. Tests: python/tests/test_sgd_finish.py.
 */
#ifndef P2PI_SGD_FINISH_H
#define P2PI_SGD_FINISH_H

#include "core/judge/numerics/gradient_moments.h"
#include "core/judge/numerics/loss_profile.h"

/** Limits on the sums of one finish, and on the gradients that each site draws for one of them. */
enum { P2PI_FINISH_SUMS_MAX = 64, P2PI_DRAWS_MAX = 2048 };
/** The usual budget is that of the rounds with the usual local steps. */
enum { P2PI_FINISH_DRAWS_PER_ROUND = 4 };
/** Too few parameters for a useful neural network. */
enum { P2PI_TOY_DIM_MAX = 16 };
/** The minibatch size that is assumed if the application declares none. */
enum { P2PI_ASSUMED_BATCH = 16 };

/** What the sites draw at a point. That of the moments becomes the base, and that of a profile is its end. */
typedef struct {
    uint16_t draws : 15; /* 0: nothing */
    uint16_t is_profile : 1;
} p2pi_sampling_order;

typedef struct p2pi_sgd_finish p2pi_sgd_finish;

typedef struct {
    const p2pi_gradient_moments *moments;
    p2pi_loss_profile *profile; /* its problem must have no user-defined prox */
    double batch;
    double budget;       /* gradients at each site. The last step may exceed it */
    bool may_be_network; /* steps that lower neither its score nor much of its loss only overfit it, and are undone */
    p2p_view warm_start; /* an initial point to which the first step may return; no data: there is none */
} p2pi_finish_setting;

typedef struct {
    bool has_tested; /* all sites have drawn gradients, and these had noise */
    bool is_untrained;
    bool is_blind;    /* the entries are so correlated that their variances alone can neither solve nor test them */
    bool is_trusted;  /* the test has passed, or the steps have removed most of its score */
    double last_gain; /* the fall of the loss in the latest step */
} p2pi_finish_outcome;

/** Borrows the parts of the setting. Allocates from the arena, or returns NULL. */
p2pi_sgd_finish *p2pi_sgd_finish_new(p2pi_arena *arena, p2pi_finish_setting setting);
/**
 * Returns the first order for so many sites, whose point is the mean model in x. If an earlier attempt was interrupted
 * after a step, its model replaces x.
 */
p2pi_sampling_order p2pi_sgd_finish_begin(p2pi_sgd_finish *self, size_t sites, p2p_vec x);
/** Take the sums of the last order from so many sites. Returns the next one, and gets its point or else the result. */
p2pi_sampling_order p2pi_sgd_finish_take(p2pi_sgd_finish *self, size_t sites, p2p_vec next);
/** Reject the steps after the last order. x gets the model at which they began. */
void p2pi_sgd_finish_undo(p2pi_sgd_finish *self, p2p_vec x);
p2pi_finish_outcome p2pi_sgd_finish_outcome(const p2pi_sgd_finish *self);

#endif
