/*
 * Keeps one bad minibatch from ruining a training run. A gradient that is not finite is skipped, as in mixed-precision
 * training, and one that is far longer than the recent ones is clipped to their norm.
 *
 * A fixed clipping threshold would need tuning, so the guard tracks a high quantile of the norms, as in AutoClip
 * (Seetharaman et al., arXiv:2007.14469). Unlike there, the threshold lies far above that quantile and falls only
 * slowly, so that a healthy run is left untouched, including the hard examples and rare features that stand out once
 * the other rows are fitted. Clipped gradients raise the quantile too, so lasting growth soon passes.
 *
 * Tests: test_bad_minibatches.py.
 */
#ifndef P2PI_GRADIENT_GUARD_H
#define P2PI_GRADIENT_GUARD_H

#include <p2popt/vector.h>
#include <stdint.h>

/**
 * An outlier exceeds this multiple of the quantile. The value is empirical, and generous because a class that occurs
 * in one minibatch of n balances the others with a gradient n times as long. Test: test_a_rare_class_is_not_clipped.
 */
enum { P2PI_OUTLIER_FACTOR = 300 };
/**
 * Each of this many initial gradients can show that those before it were outliers. They make up one round of the
 * default SGD, after which an outlier has already affected the neighbours.
 */
enum { P2PI_INITIAL_GRADIENTS = 4 };

/** Zero it first. A checkpoint saves it. */
typedef struct {
    double usual;     /* the quantile of the norms; 0: no gradient has been nonzero */
    double threshold; /* a gradient up to this norm is never clipped */
    uint64_t seen;    /* finite gradients */
    uint64_t skipped, clipped;
    uint64_t backlog; /* skipped gradients that no finite one has made up for */
} p2pi_gradient_guard;

/** Returns false if so many recent gradients were skipped that the next such one must fail a run of these rounds. */
bool p2pi_gradient_guard_may_skip(const p2pi_gradient_guard *self, size_t rounds);
/** Set g to 0 if it is not finite or cannot be trusted yet, and clip it if it is an outlier. */
void p2pi_gradient_guard_apply(p2pi_gradient_guard *self, p2p_vec g);

/** Receives a minibatch gradient after the guard has been applied. */
typedef void p2pi_gradient_observer(void *user, p2p_view g);

#endif
