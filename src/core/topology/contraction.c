/*
 * The mixing rate of a time-varying or directed graph. A random schedule may supply its mean-square contraction.
 * Otherwise no eigenvalue of a single matrix gives the rate, so it is measured by simulating the rounds.
 */
#include "core/topology/schedule.h"

#include "core/base/fail.h"

#include <p2popt/internal/topology_details.h>
#include <p2popt/random.h>

#include <math.h>
#include <stdlib.h>

enum {
    SETTLE = 32,      /* warm-up rounds, after which the slowest direction dominates */
    ROUNDS_LOG = 8,   /* log2 of the largest number of measured rounds */
    ROUNDS_MIN = 4,   /* log2 of the smallest number */
    VISITS = 20000000 /* limit on rounds * edges, which selects a number in that range */
};

/* A round that shrinks a unit vector to this norm has averaged it exactly, up to rounding errors. */
static const double exact = 1e-12;

/* A product of positive factors that never leaves the range of a double. */
typedef struct {
    double fraction;
    long exponent;
} product;

/* Keeps the product as a fraction and a binary exponent, so that many factors cannot underflow. */
static void
multiply(product *p, double factor)
{
    int exponent;

    p->fraction = frexp(p->fraction * factor, &exponent);
    p->exponent += exponent;
}

/* Returns the 2^log-th root of p. Square roots, unlike pow, give the same result on every machine. */
static double
root(product p, int log)
{
    for (int i = 0; i < log; i++) {
        if (p.exponent % 2 != 0) {
            p.fraction *= 2;
            p.exponent--;
        }
        p.fraction = sqrt(p.fraction);
        p.exponent /= 2;
    }
    return ldexp(p.fraction, (int)p.exponent);
}

typedef struct {
    const p2p_topology *topology;
    double *x, *y, *weights;
    unsigned char *sends;
} mixing_trial;

/* Subtracts the mean from x and scales it to norm 1. Returns the norm before scaling. */
static double
normalise(mixing_trial *t)
{
    const size_t n = t->topology->nodes;
    double mean = 0, square = 0;

    for (size_t i = 0; i < n; i++)
        mean += t->x[i] / (double)n;
    for (size_t i = 0; i < n; i++) {
        t->x[i] -= mean;
        square += t->x[i] * t->x[i];
    }
    for (size_t i = 0; i < n && square > 0; i++)
        t->x[i] /= sqrt(square);
    return sqrt(square);
}

/* Applies this round's mixing matrix to x, and returns the factor by which its deviation from the mean shrinks. */
static double
advance(mixing_trial *t, uint32_t round)
{
    const p2p_topology *g = t->topology;
    double own, *swap = t->x;

    for (size_t i = 0; i < g->nodes; i++) {
        p2p_topology_round(g, i, round, &own, t->weights, t->sends);
        t->y[i] = own * t->x[i];
        for (size_t k = g->start[i]; k < g->start[i + 1]; k++)
            t->y[i] += t->weights[k - g->start[i]] * t->x[g->peers[k]];
    }
    t->x = t->y;
    t->y = swap;
    return normalise(t);
}

/* Returns the geometric mean of the contraction per round, or 0 if the rounds reach the exact average. */
static double
measure_contraction(mixing_trial *t)
{
    product all = { 1, 0 };
    int log = ROUNDS_LOG;
    uint32_t round = 0;

    while (log > ROUNDS_MIN && ldexp((double)t->topology->edges, log) > VISITS)
        log--;
    normalise(t);
    for (; round < SETTLE + (1u << log); round++) {
        double left = advance(t, round);

        if (left < exact)
            return 0;
        if (round >= SETTLE)
            multiply(&all, left);
    }
    return root(all, log);
}

static p2p_status
simulate_contraction(const p2p_topology *self, double *factor)
{
    const size_t n = self->nodes;
    mixing_trial t = { .topology = self,
                       .x = calloc(n, sizeof *t.x),
                       .y = calloc(n, sizeof *t.y),
                       .weights = calloc(n, sizeof *t.weights),
                       .sends = calloc(n, 1) };
    p2p_random draw = p2p_random_open(0, 0, 0, P2P_STREAM_TOPOLOGY);
    p2p_status st = P2P_OK;

    if (t.x == NULL || t.y == NULL || t.weights == NULL || t.sends == NULL)
        st = p2pi_fail_memory("topology", 3 * n * sizeof *t.x);
    else {
        p2p_random_uniform(&draw, n, t.x);
        *factor = measure_contraction(&t);
    }
    free(t.x);
    free(t.y);
    free(t.weights);
    free(t.sends);
    return st;
}

p2p_status
p2pi_schedule_contraction(const p2p_topology *self, double *factor)
{
    double square;

    if (self->schedule->mean_square == NULL)
        return simulate_contraction(self, factor);
    P2P_TRY(self->schedule->mean_square(self, &square));
    *factor = square > 0 ? sqrt(square) : 0;
    return P2P_OK;
}
