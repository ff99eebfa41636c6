/*
 * Lets the engines of one thread share compressors and scratch memory, which matters when a process simulates
 * thousands of nodes.
 */
#include "core/collective/pool.h"

#include "core/base/fail.h"
#include "core/compress/collective.h"
#include "core/compress/measured_error.h"

#include <math.h>
#include <p2popt/internal/compressor_frames.h>
#include <stdlib.h>
#include <string.h>

typedef struct pool_entry {
    struct pool_entry *next;
    p2p_compressor *compressor;
    p2p_vector_shape shape;
    double error; /* as measured; NaN: not yet */
    int claimed;
    char key[]; /* the spec, as the caller gave it */
} pool_entry;

struct p2pi_pool {
    pool_entry *members, *private; /* private ones are never given to a second caller */
    p2pi_slots scratch;            /* of the shared members, and of the caller */
    p2pi_arena *arena;             /* of the slot of the caller */
};

p2p_status
p2pi_pool_new(p2pi_pool **out)
{
    if ((*out = calloc(1, sizeof **out)) == NULL)
        return p2pi_fail_memory("pool", sizeof **out);
    if (p2pi_arena_new(&(*out)->arena) != P2P_OK)
        p2pi_pool_destroy(out);
    return *out != NULL ? P2P_OK : P2P_ENOMEM;
}

static void
free_list(pool_entry *m)
{
    for (pool_entry *next; m != NULL; m = next) {
        next = m->next;
        p2p_compressor_destroy(&m->compressor);
        free(m);
    }
}

void
p2pi_pool_destroy(p2pi_pool **self)
{
    if (*self == NULL)
        return;
    free_list((*self)->members);
    free_list((*self)->private);
    p2pi_arena_destroy(&(*self)->arena);
    free(*self);
    *self = NULL;
}

static p2p_status
add_compressor(pool_entry **list, const char *spec, p2pi_layers layers, const p2p_vector_shape *shape,
               p2p_compressor **out)
{
    pool_entry *m = malloc(sizeof *m + strlen(spec) + 1);
    const p2p_status st =
        m != NULL ? p2pi_compressor_layered(out, spec, shape, layers) : p2pi_fail_memory("pool", sizeof *m);

    if (m == NULL || st != P2P_OK) {
        free(m);
        return st;
    }
    *m = (pool_entry){ .next = *list, .compressor = *out, .shape = *shape, .error = NAN };
    strcpy(m->key, spec);
    *list = m;
    return P2P_OK;
}

static bool
has_same_shape(const pool_entry *m, p2pi_layers layers, const p2p_vector_shape *shape)
{
    const p2pi_layers own = p2pi_layers_of(m->compressor);

    for (size_t i = 0; i < own.count; i++)
        if (own.count != layers.count || own.at[i].rows != layers.at[i].rows || own.at[i].cols != layers.at[i].cols ||
            own.at[i].flags != layers.at[i].flags)
            return false;
    return m->shape.dim == shape->dim && m->shape.type == shape->type && m->shape.nodes == shape->nodes;
}

/*
 * Let the shared compressors, of which the first has just been added, use the pool's scratch memory. An all-reduce
 * needs its arrays in several hops, so private members keep their own.
 */
static void
share_scratch(p2pi_pool *self)
{
    if (!p2pi_compressor_share(self->members->compressor, &self->scratch))
        return;
    for (pool_entry *m = self->members->next; m != NULL; m = m->next)
        p2pi_compressor_share(m->compressor, &self->scratch);
}

p2p_status
p2pi_pool_compressor(p2pi_pool *self, const char *spec, p2pi_layers layers, const p2p_vector_shape *shape,
                     p2p_compressor **out)
{
    for (pool_entry *m = self->members; m != NULL; m = m->next)
        if ((strcmp(m->key, spec) == 0 || strcmp(p2p_compressor_spec(m->compressor), spec) == 0) &&
            has_same_shape(m, layers, shape)) {
            *out = m->compressor;
            return P2P_OK;
        }
    P2P_TRY(add_compressor(&self->members, spec, layers, shape, out));
    share_scratch(self);
    return P2P_OK;
}

p2p_status
p2pi_pool_private(p2pi_pool *self, const char *spec, const p2p_vector_shape *shape, p2p_compressor **out)
{
    return add_compressor(&self->private, spec, (p2pi_layers){ 0 }, shape, out);
}

p2p_status
p2pi_pool_second(p2pi_pool *self, p2p_compressor *first, p2p_compressor **out)
{
    const p2pi_codec *c = p2pi_compressor_codec(first);

    return add_compressor(&self->private, p2p_compressor_spec(first), c->layers, &c->shape, out);
}

/* Returns compressor i, counting first the claimed shared ones and then the private ones, or NULL past the last. */
const p2p_compressor *
p2pi_pool_at(const p2pi_pool *self, size_t i)
{
    for (int shared = 1; shared >= 0; shared--)
        for (pool_entry *m = shared ? self->members : self->private; m != NULL; m = m->next)
            if ((!shared || m->claimed > 0) && i-- == 0)
                return m->compressor;
    return NULL;
}

static pool_entry *
find(pool_entry *list, const p2p_compressor *compressor)
{
    while (list != NULL && list->compressor != compressor)
        list = list->next;
    return list;
}

static pool_entry *
member_of(const p2pi_pool *self, const p2p_compressor *compressor)
{
    pool_entry *m = find(self->members, compressor);

    return m != NULL ? m : find(self->private, compressor);
}

/*
 * Before encoding with a shared compressor: if it keeps state, replace it by one that only the caller uses. The first
 * caller gets the shared one, because others only read its constants.
 */
p2p_status
p2pi_pool_claim(p2pi_pool *self, p2p_compressor **compressor)
{
    pool_entry *m = member_of(self, *compressor);

    if (m->claimed++ == 0 || !(p2p_compressor_constants_of(*compressor)->traits & P2P_COMPRESSOR_STATEFUL))
        return P2P_OK;
    return p2pi_pool_second(self, *compressor, compressor);
}

p2p_status
p2pi_pool_reserve(p2pi_pool *self, size_t bytes)
{
    return p2pi_arena_reserve(self->arena, &self->scratch, bytes);
}

void *
p2pi_pool_scratch(p2pi_pool *self)
{
    return self->scratch.data[P2PI_CALLER_SLOT];
}

p2p_status
p2pi_pool_compressor_error(p2pi_pool *self, const p2p_compressor *compressor, double *error)
{
    pool_entry *m = member_of(self, compressor);
    const p2p_status st =
        isnan(m->error) ? p2pi_measured_error(p2pi_compressor_codec(m->compressor), &m->error) : P2P_OK;

    *error = m->error;
    return st;
}
