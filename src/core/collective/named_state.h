/*
 * A registry of the named vectors and scalars that a method keeps between rounds, for checkpoints and rejoining
 * nodes.
 */
#ifndef P2PI_NAMED_STATE_H
#define P2PI_NAMED_STATE_H

#include "core/base/arena.h"
#include "core/base/numeric/subvector.h"

#include <p2popt/vector.h>

typedef enum {
    P2PI_STATE_OWN,
    P2PI_STATE_COMMON,     /* equal at all nodes */
    P2PI_STATE_REFERENCES, /* the reference of this node, then one for each neighbour */
    P2PI_STATE_CONSTANTS,  /* a constant vector of each neighbour, then that of this node */
    P2PI_STATE_DUALS,      /* one dual vector for each neighbour, then their sum */
    P2PI_STATE_DOWNLINKS   /* one long vector: the reference of this node, and at a root that of each worker */
} p2pi_state_kind;

/** One or more vectors of equal shape. */
typedef struct p2pi_state {
    struct p2pi_state *next;
    const char *name;
    p2pi_state_kind kind;
    p2p_vec first;
    size_t stride, count; /* bytes from one vector to the next; number of vectors */
    /* with a filter or if edges skip rounds: each neighbour's copy of this node's reference vector */
    struct p2pi_state *at_neighbours;
} p2pi_state;

typedef struct {
    p2pi_arena *arena;
    p2pi_state *first;
} p2pi_states;

/** Visitor of memory that is saved in a checkpoint, or loaded from it. */
typedef p2p_status p2pi_memory_fn(void *user, const char *name, void *data, size_t bytes);
/** Visitor of memory that is only read. */
typedef void p2pi_bytes_fn(void *user, const void *data, size_t bytes);

/** Add a vector that exists already. The name is copied. out may be NULL. P2P_EINVAL: the name is NULL or taken. */
p2p_status p2pi_state_add(p2pi_states *list, const char *name, p2pi_state_kind kind, p2p_vec v, p2pi_state **out);
/** Add count new vectors, zeroed and aligned. Errors as above. */
p2p_status p2pi_state_array(p2pi_states *list, const char *name, p2pi_state_kind kind, p2p_view shape, size_t count,
                            p2pi_state **out);
/** Add zeroed bytes of this node. Errors as above. */
p2p_status p2pi_state_bytes(p2pi_states *list, const char *name, size_t bytes, void **out);

/** Add h->at_neighbours: a copy of the first vector of the references h for each neighbour. Errors as above. */
p2p_status p2pi_state_add_at_neighbours(p2pi_states *list, p2pi_state *h);

static inline size_t
p2pi_bytes_of(p2p_vec v)
{
    return v.dim * p2p_dtype_size(v.type);
}

static inline p2p_vec
p2pi_state_at(const p2pi_state *self, size_t i)
{
    return (p2p_vec){ (char *)self->first.data + i * self->stride, self->first.dim, self->first.type };
}

/** The vector that belongs to a member of the group (group.h). */
static inline p2p_vec
p2pi_state_of(const p2pi_state *self, size_t member)
{
    if (self->kind != P2PI_STATE_REFERENCES)
        return p2pi_state_at(self, member);
    return p2pi_state_at(self, member + 1 < self->count ? member + 1 : 0);
}

#endif
