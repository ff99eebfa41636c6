/*
 * The fixed random hidden layer of intRVFL (random_network.h). With the thermometer code F_f of feature f and its
 * random signs K_f, the output is clip(sum_f K_f F_f, -kappa, kappa).
 */
#include "tables/problems/random_network.h"

#include <math.h>
#include <p2popt/random.h>
#include <stdckdint.h>

p2p_status
p2pi_random_network_open(p2pi_random_network *out, size_t features, size_t hidden, int kappa, uint64_t seed,
                         p2pi_arena *arena)
{
    p2p_random r = p2p_random_open(seed, 0, 0, P2P_STREAM_INIT);
    size_t count;

    if (ckd_mul(&count, features, hidden))
        count = SIZE_MAX;
    *out = (p2pi_random_network){
        .features = features, .hidden = hidden, .kappa = kappa, .keys = p2pi_arena_array(arena, count, 1)
    };
    if (out->keys == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < count; i++) {
        uint32_t word;

        p2p_random_words(&r, 1, &word);
        out->keys[i] = word >> 31 ? -1 : 1;
    }
    return P2P_OK;
}

void
p2pi_random_network_scale(const p2pi_random_network *self, const double *low, const double *high, double *x)
{
    for (size_t f = 0; f < self->features; f++)
        x[f] = high[f] > low[f] ? (x[f] - low[f]) / (high[f] - low[f]) : 0;
}

/* The thermometer code of x_f in [0, 1] is +1 for the first round(x_f * hidden) units and -1 for the rest. */
void
p2pi_random_network_apply(const p2pi_random_network *self, const double *x, double *h)
{
    const double most = self->kappa;

    for (size_t j = 0; j < self->hidden; j++)
        h[j] = 0;
    for (size_t f = 0; f < self->features; f++) {
        const int8_t *key = self->keys + f * self->hidden;
        const size_t level = (size_t)floor(fmin(fmax(x[f], 0), 1) * (double)self->hidden + 0.5);

        for (size_t j = 0; j < self->hidden; j++)
            h[j] += j < level ? key[j] : -key[j];
    }
    for (size_t j = 0; j < self->hidden; j++)
        h[j] = fmin(fmax(h[j], -most), most);
}
