/*
 * The fixed random hidden layer of intRVFL. Each feature x_f in [0, 1] is thermometer-coded as a vector F_f and
 * multiplied by its own random signs K_f. The results are summed and clipped:
 *
 *     h = clip(sum_f K_f F_f, -kappa, kappa),   F_f[j] = +1 for j < floor(x_f hidden + 1/2), else -1
 *
 * Source: Kleyko, Kheffache, Frady, Wiklund, Osipov, IEEE TNNLS 32(9), 2021.
 */
#ifndef P2PI_RANDOM_NETWORK_H
#define P2PI_RANDOM_NETWORK_H

#include "core/base/arena.h"

#include <stdint.h>

typedef struct {
    size_t features, hidden;
    int kappa;
    int8_t *keys; /* hidden signs of each feature */
} p2pi_random_network;

/** The same at all nodes for one seed. P2P_ENOMEM. */
p2p_status p2pi_random_network_open(p2pi_random_network *out, size_t features, size_t hidden, int kappa,
                                    uint64_t seed, p2pi_arena *arena);
/** Map each feature of the row x from its range to [0, 1]. */
void p2pi_random_network_scale(const p2pi_random_network *self, const double *low, const double *high, double *x);
/** h, hidden integers, of a row x of features; values outside of [0, 1] count as its ends. */
void p2pi_random_network_apply(const p2pi_random_network *self, const double *x, double *h);

#endif
