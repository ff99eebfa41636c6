/*
 * Support for fixed-duration rounds in a custom method. With the `round-duration` setting, each node takes as many
 * local steps as fit into a round, and at least one. The node keeps the time and tells the method which step is the
 * last.
 */
#ifndef P2POPT_PACE_H
#define P2POPT_PACE_H

#include <p2popt/method.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Declare that a method supports fixed-duration rounds. Call this from `start`, or the `round-duration` setting is
 * rejected. With that setting, the clock rather than p2p_repeat determines the number of passes through the stages.
 * Each pass is one local step, whose gradient is evaluated at the first stage's `send_point`, and only the last pass
 * may send.
 *
 * @return 1 if `round-duration` is set, otherwise 0.
 */
P2P_API int p2p_pace(p2p_context *m);

/** One local step of a fixed-duration round. This struct never changes. */
typedef struct {
    int last;        /* 1: this is the last pass of the round */
    double size;     /* the sum of the step sizes that the application reported, or else 1 */
    double duration; /* time taken by the step, as a fraction of `round-duration` */
} p2p_local_step;

/** Return the local step of the current pass. It is available from the first stage's `send` callback onwards. */
P2P_API p2p_local_step p2p_paced_step(const p2p_context *m);

#ifdef __cplusplus
}
#endif
#endif
