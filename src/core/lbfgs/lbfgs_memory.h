/* The allocator of gossip-lbfgs, which computes in doubles regardless of the problem's element type. */
#ifndef P2PI_LBFGS_MEMORY_H
#define P2PI_LBFGS_MEMORY_H

#include "core/base/numeric/double_vectors.h"

/** Failure is sticky, so a constructor tests `has_failed` once, before it writes to its memory. */
typedef struct {
    /** Returns zeroed memory, or NULL. Checkpoints save it under `name`, unless that is NULL. */
    void *(*take)(void *user, const char *name, size_t bytes);
    void *user;
    size_t dim; /* of x */
    bool has_failed;
} p2pi_lbfgs_memory;

static inline void *
p2pi_lbfgs_bytes(p2pi_lbfgs_memory *self, const char *name, size_t bytes)
{
    void *memory = self->take(self->user, name, bytes);

    self->has_failed |= memory == NULL;
    return memory;
}

/** Returns the first of `count` consecutive vectors. */
static inline p2p_vec
p2pi_lbfgs_vectors(p2pi_lbfgs_memory *self, const char *name, size_t count)
{
    return vec(self->dim, p2pi_lbfgs_bytes(self, name, count * self->dim * sizeof(double)));
}

static inline double *
p2pi_doubles_of(p2p_vec v)
{
    return v.data;
}

#endif
