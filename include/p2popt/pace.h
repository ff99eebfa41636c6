/*
 * Rounds of a fixed time (swarm key `round-duration`). Each node does as many local steps as fit into a round, and at least one.
 * The node has the clock. A method only learns which step is the last one.
 */
#ifndef P2POPT_PACE_H
#define P2POPT_PACE_H

#include <p2popt/method.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * In start: returns 1 if the swarm has the key `round-duration`. The node then ends the passes of a round, instead of
 * p2p_repeat. Each pass is a local step, whose gradient is at send_point of the first stage. Only the last pass may
 * send. The engine refuses `round-duration` for a method that does not call this function.
 */
P2P_API int p2p_pace(p2p_context *m);

/** A local step, from p2p_paced_step. This struct never changes. */
typedef struct {
    int last;        /* 1: the round has no further pass */
    double size;     /* 1, or the sum of the sizes that the program has reported */
    double duration; /* time of the step, divided by `round-duration` */
} p2p_local_step;

/** From `send` of the first stage on: returns the local step of this pass. */
P2P_API p2p_local_step p2p_paced_step(const p2p_context *m);

#ifdef __cplusplus
}
#endif
#endif
