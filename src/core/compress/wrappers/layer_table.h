/*
 * Partitions a vector into layers: parses their sizes, fuses them into blocks, and divides a count such as k among
 * them.
 */
#ifndef P2PI_LAYER_TABLE_H
#define P2PI_LAYER_TABLE_H

#include "core/base/arena.h"
#include "core/compress/layered_spec.h"

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

/** Rows x columns entries of a vector from `begin` on; a plain list has one column. */
typedef struct {
    size_t begin, rows, cols;
} p2pi_layer_span;

typedef struct {
    size_t dim, count;
    p2pi_layer_span *layer;
} p2pi_layer_table;

/**
 * "784x10/10" for a vector of 7850 entries, "10*3" for three layers of 10; an empty text is one layer.
 *
 * @return P2P_OK; P2P_EINVAL if the sizes are not the vector's; P2P_ENOMEM.
 */
p2p_status p2pi_layer_table_read(p2pi_layer_table *out, const char *sizes, size_t dim, p2pi_arena *arena);

/** The table of known layers. P2P_EINVAL: there are too many. P2P_ENOMEM. */
p2p_status p2pi_layer_table_of(p2pi_layer_table *out, p2pi_layers layers, p2pi_arena *arena);

/** Join layers one behind the other to lists of at most `most` entries. */
void p2pi_layer_table_fuse(p2pi_layer_table *self, size_t most);

/** Layer i's part of a count of the whole vector: in proportion to its size, by largest remainders, at least 1. */
uint64_t p2pi_layer_table_part(const p2pi_layer_table *self, size_t i, uint64_t count);

static inline size_t
p2pi_layer_size(const p2pi_layer_span *layer)
{
    return layer->rows * layer->cols;
}

#endif
