/* A communicator, as in MPI, holds the state shared by all the collectives that a method opens on one node. */
#ifndef P2PI_COMMUNICATOR_H
#define P2PI_COMMUNICATOR_H

#include "core/collective/hop.h"
#include "core/collective/pool.h"
#include "core/collective/radio.h"
#include "core/collective/screening.h"

#include <p2popt/internal/filter.h>

typedef struct {
    /* Set before p2pi_comm_init. */
    p2pi_arena *arena;
    p2pi_pool *pool;
    const char *method;         /* name, for error messages */
    const p2p_problem *problem; /* for its layers */
    const p2p_filter *filter;   /* NULL: none */
    uint32_t part;              /* number of the part of the vectors */
    bool skips_stragglers;      /* a hop may finish without waiting for stragglers */

    p2pi_group group;
    p2pi_states states;
    p2pi_state *x;  /* the iterate */
    p2p_view shape; /* of the iterate; no data */
    p2pi_screening screening;
    p2pi_hop hop;
    p2pi_radio *radio;        /* the simulated noisy channel; NULL: none */
    struct p2pi_basis *basis; /* NULL: no collective has one */
    void **source, **target;  /* scratch for kernels: one operand, result and weight for each member */
    double *weight;
} p2pi_comm;

/** self->group is ready. aggregator and channel are specs, or NULL. */
p2p_status p2pi_comm_init(p2pi_comm *self, p2p_vec x, const char *aggregator, const char *channel);
/** Get a shared compressor of the pool for dim entries. 0: for the iterate and its layers. */
p2p_status p2pi_comm_compressor(const p2pi_comm *self, const char *spec, size_t dim, p2p_compressor **out);
/** Allocate a zeroed vector of dim entries. 0: as many as the iterate. */
p2p_status p2pi_comm_vector(const p2pi_comm *self, size_t dim, p2p_vec *out);
/** Visit the named state, the state of the compressors, and the totals. */
p2p_status p2pi_comm_memory(p2pi_comm *self, p2pi_memory_fn *visit, void *user);

/** Returns the one scratch vector. The shape is that of the iterate or of a collective. */
static inline p2p_vec
p2pi_comm_scratch(const p2pi_comm *self, p2p_view shape)
{
    return (p2p_vec){ p2pi_pool_scratch(self->pool), shape.dim, shape.type };
}

/** Parts draw different random numbers, because the upper half of a stream is the number of the part. */
static inline uint32_t
p2pi_comm_stream(const p2pi_comm *self, size_t stream)
{
    return self->part << 16 | (uint32_t)stream;
}
/** Make state i of the compressor of a transfer common, for each bit i. A node that rejoins then copies it. */
p2p_status p2pi_comm_share_states(p2pi_comm *self, p2pi_transfer *t, unsigned which);

#endif
