/*
 * Step size (learning rate) schedules, as functions of the round t and the base step size lr:
 *
 *     const    lr                                       inv    lr / (1 + slope t)
 *     step     lr factor^floor(t / every)               sqrt   lr / sqrt(1 + slope t)
 *     cosine   least + (lr - least) (1 + cos(pi s)) / 2
 *     poly     least + (lr - least) (1 - s)^power,  s = min(t, total) / total
 *
 * During the first `warmup` rounds, the result is multiplied by (t + 1) / warmup.
 */
#ifndef P2PI_STEP_SCHEDULE_H
#define P2PI_STEP_SCHEDULE_H

#include <p2popt/unstable/method.h>

/** Let a cosine or poly schedule whose length is auto span a run of this many rounds. */
void p2pi_schedule_resolve(p2p_step_schedule *self, size_t rounds);
double p2pi_schedule_at(const p2p_step_schedule *self, double lr, uint32_t round);

#endif
