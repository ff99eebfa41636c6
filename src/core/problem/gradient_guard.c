/*
 * Skips minibatch gradients that are not finite, and clips outliers to `usual`, a running high quantile of the
 * gradient norms (gradient_guard.h). The `backlog` counts the skipped gradients that no finite one has made up for.
 */
#include "core/problem/gradient_guard.h"

#include <math.h>

/* These constants were chosen empirically. */

/* The quantile rises by at most RISE per gradient and otherwise falls by FALL, so about 3 % of the norms exceed it. */
static const double RISE = 2, FALL = 0.98;
/*
 * An outlier exceeds both P2PI_OUTLIER_FACTOR times the quantile and `threshold`, which is ABOVE_PEAK times the
 * highest quantile and falls by PEAK_FALL per gradient. The hard examples of a fitted network exceed the first limit,
 * but are hardly longer than its early gradients.
 *
 * Single norms must not set the threshold, or each spike that passes would admit a larger one.
 * Test: test_frequent_spikes_do_not_raise_the_threshold.
 */
static const double ABOVE_PEAK = 30, PEAK_FALL = 0.999;
/* A dynamic loss scale that starts at 2^16 and halves after each overflow needs up to 16 skipped steps. */
enum { BACKLOG_MAX = 20 };

/* The lower limit for a short run makes a site without any finite gradient fail before the end. */
bool
p2pi_gradient_guard_may_skip(const p2pi_gradient_guard *self, size_t rounds)
{
    return self->backlog < BACKLOG_MAX && self->backlog < rounds / 2;
}

/*
 * Only a later gradient can show that the first ones were outliers. gradient_sizes.c then forgets them too, provided
 * that the first round has not ended. Skipped gradients use up that round, so the initial gradients that follow one
 * only calibrate the quantile. Test: test_several_bad_minibatches_at_the_start.
 */
static void
screen_initial_gradient(p2pi_gradient_guard *self, p2p_vec g, double norm)
{
    if (self->usual > P2PI_OUTLIER_FACTOR * norm) {
        self->clipped = self->seen - 1;
        self->usual = self->threshold = 0;
    } else if (self->skipped > 0 && self->seen < P2PI_INITIAL_GRADIENTS) {
        p2p_vec_zero(g);
    }
}

/* A zero gradient, as in a minibatch without any active feature, says nothing about the size of the others. */
void
p2pi_gradient_guard_apply(p2pi_gradient_guard *self, p2p_vec g)
{
    const double norm = p2p_vec_norm2(p2p_view_of(g));

    if (!isfinite(norm)) {
        self->skipped++;
        self->backlog++;
        p2p_vec_zero(g);
        return;
    }
    self->backlog -= self->backlog > 0;
    self->seen++;
    if (norm == 0)
        return;
    if (self->seen <= P2PI_INITIAL_GRADIENTS)
        screen_initial_gradient(self, g, norm);
    if (self->usual == 0) {
        self->usual = norm;
    } else if (norm > P2PI_OUTLIER_FACTOR * self->usual && norm > self->threshold) {
        self->clipped++;
        p2p_vec_scale(g, self->usual / norm);
    }
    self->usual = fmin(fmax(norm, FALL * self->usual), RISE * self->usual);
    self->threshold = fmax(PEAK_FALL * self->threshold, ABOVE_PEAK * self->usual);
}
