/*
 * A copy-on-write view of the iterate of the last complete round, which other threads can read while the next round
 * runs.
 */
#include "core/node/snapshot.h"

#include "core/base/fail.h"

#include <stdlib.h>

void
p2pi_snapshot_lend(p2pi_snapshot *self, p2p_view x, uint32_t round)
{
    pthread_mutex_lock(&self->lock);
    if (x.dim != self->x.dim) { /* the sites have agreed on other columns */
        free(self->copy);
        self->copy = NULL;
    }
    self->x = x;
    self->round = round;
    self->lent = x.data != NULL;
    pthread_mutex_unlock(&self->lock);
}

void
p2pi_snapshot_reclaim(p2pi_snapshot *self)
{
    if (!self->lent)
        return;
    pthread_mutex_lock(&self->lock);
    if (self->copy != NULL)
        p2p_vec_copy((p2p_vec){ self->copy, self->x.dim, self->x.type }, self->x);
    self->x.data = self->copy;
    self->lent = false;
    pthread_mutex_unlock(&self->lock);
}

/*
 * Copy the iterate of the last complete round to x. The caller holds the lock. The first call allocates `copy`, which
 * makes p2pi_snapshot_reclaim save each iterate.
 */
static p2p_status
copy_out(p2pi_snapshot *self, p2p_vec x)
{
    if (self->x.dim == 0)
        return p2p_fail(P2P_EAGAIN,
                        "the sites have not agreed on their columns yet: call p2p_node_copy_iterate again");
    if (x.dim != self->x.dim || x.type != self->x.type)
        return p2p_fail(P2P_EINVAL, "x has %zu entries of %s: expected %zu of %s", x.dim, p2p_dtype_name(x.type),
                        self->x.dim, p2p_dtype_name(self->x.type));
    if (self->copy == NULL && (self->copy = calloc(x.dim, p2p_dtype_size(x.type))) == NULL)
        return p2pi_fail_memory("node", x.dim * p2p_dtype_size(x.type));
    if (self->x.data == NULL)
        return p2p_fail(P2P_EAGAIN,
                        "no round has completed since the first call of p2p_node_copy_iterate: call it again");
    p2p_vec_copy(x, self->x);
    return P2P_OK;
}

p2p_status
p2pi_snapshot_read(p2pi_snapshot *self, p2p_vec x, uint32_t *round)
{
    p2p_status st;

    pthread_mutex_lock(&self->lock);
    st = copy_out(self, x);
    if (st == P2P_OK && round != NULL)
        *round = self->round;
    pthread_mutex_unlock(&self->lock);
    return st;
}
