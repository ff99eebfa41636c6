/*
 * Measures the median running time of a loop body:
 *
 *     plan_timing t = { 0 };
 *     while (timing_again(&t))
 *         work();
 *     seconds = timing_median(&t);
 */
#ifndef PLAN_TIMING_H
#define PLAN_TIMING_H

#include <stddef.h>

enum { TIMING_TURNS = 20 };

typedef struct {
    double start, first, seconds[TIMING_TURNS];
    size_t turns;
} plan_timing;

/** Returns true for another turn. There are 3 turns, and up to TIMING_TURNS within 2 ms of processor time. */
bool timing_again(plan_timing *self);

/** Returns 0 without turns. */
double timing_median(const plan_timing *self);

#endif
