/* Minibatch sampling: selects the local samples for step t. */
#include "core/problem/evaluation.h"
#include "core/problem/problems.h"

#include <p2popt/random.h>
#include <p2popt/unstable/oracle.h>

#include <string.h>

/* idx_j = floor(u_j m), u = uniform(seed, node, t, batch) */
static void
draw_with_replacement(size_t m, uint64_t seed, uint32_t node, uint32_t t, size_t *idx, size_t count)
{
    p2p_random r = p2p_random_open(seed, node, t, P2P_STREAM_BATCH);

    for (size_t j = 0; j < count; j++) {
        double u;

        p2p_random_uniform(&r, 1, &u);
        idx[j] = (size_t)(u * (double)m);
    }
}

/* Returns the order of the samples in an epoch. All steps of the epoch need it, so the last one is kept. */
static const size_t *
permutation_of(p2p_problem *self, uint64_t seed, uint32_t node, uint32_t epoch)
{
    p2p_random r = p2p_random_open(seed, node, epoch, P2P_STREAM_BATCH);

    if (!self->have_epoch || self->epoch != epoch || self->epoch_seed != seed || self->epoch_node != node) {
        p2p_random_permutation(&r, self->samples, self->permutation);
        self->epoch_seed = seed;
        self->epoch_node = node;
        self->epoch = epoch;
        self->have_epoch = true;
    }
    return self->permutation;
}

p2p_status
p2pi_batch_check(size_t size, size_t rows_min)
{
    if (size == 0 || size >= rows_min)
        return P2P_OK;
    return p2p_fail(P2P_EINVAL,
                    "the gradient of a minibatch of %zu can identify a person: expected a batch of at least %zu "
                    "rows, or start that node with `limits` rows=%zu",
                    size, rows_min, size);
}

/* A count of 0 means all samples. Shuffling uses one permutation per epoch, and drops the incomplete last batch. */
p2p_status
p2p_problem_batch(p2p_problem *self, const p2p_batch *batch, uint64_t seed, uint32_t node, uint32_t t, size_t *idx,
                  size_t *count)
{
    const size_t m = self->samples, size = batch->samples;
    size_t steps;

    *count = 0;
    if (size == 0 || size == m)
        return P2P_OK;
    if (m == 0)
        return p2p_fail(P2P_EINVAL, "problem \"%s\": batch of %zu: it has no samples to draw from", self->spec, size);
    P2P_TRY(p2pi_batch_check(size, self->batch_min));
    if (size > m && batch->shuffle)
        return p2p_fail(P2P_EINVAL,
                        "problem \"%s\": batch of %zu by shuffle: expected at most the node's %zu samples",
                        self->spec, size, m);
    if (size > m)
        return P2P_OK;
    *count = size;
    if (!batch->shuffle) {
        draw_with_replacement(m, seed, node, t, idx, size);
        return P2P_OK;
    }
    steps = m / size;
    memcpy(idx, permutation_of(self, seed, node, (uint32_t)(t / steps)) + t % steps * size, size * sizeof *idx);
    return P2P_OK;
}

p2p_status
p2pi_problem_drawn_grad(p2p_problem *self, p2pi_minibatch_draw draw, p2p_view x, p2p_vec g)
{
    const p2p_batch batch = { draw.size, false };
    size_t count = 0;

    if (draw.rows != NULL)
        P2P_TRY(p2p_problem_batch(self, &batch, draw.seed, draw.rank, draw.number, draw.rows, &count));
    self->is_on_walk = draw.is_on_walk;
    const p2p_status st = p2pi_problem_unchecked_grad(self, x, count > 0 ? draw.rows : NULL, count, g);

    self->is_on_walk = false;
    return st;
}
