/*
 * Partitions a vector into layers: parses their sizes, fuses them into blocks, and divides a count such as k among
 * them (layer_table.h).
 */
#include "core/compress/wrappers/layer_table.h"

#include <stdlib.h>

/* Parses a number and advances *at past it. Returns 0 unless it is between 1 and `most`. */
static size_t
read_size(const char **at, size_t most)
{
    char *end;
    unsigned long long size;

    if (**at < '0' || **at > '9')
        return 0;
    size = strtoull(*at, &end, 10);
    *at = end;
    return size <= most ? (size_t)size : 0;
}

/* Parses "784x10" or "784". The result has size 0 if the text is invalid or gives more than `most` entries. */
static p2pi_layer_span
read_layer(const char **at, size_t begin, size_t most)
{
    p2pi_layer_span l = { begin, read_size(at, most), 1 };

    if (l.rows > 0 && **at == 'x') {
        ++*at;
        l.cols = read_size(at, most / l.rows);
    }
    return l;
}

/* Parses sizes such as "784x10/10*3" into `layer`, which may be NULL. Returns the number of layers, or 0 if the text
 * is invalid or the sizes do not add up to dim. */
static size_t
read_layers(const char *at, size_t dim, p2pi_layer_span *layer)
{
    size_t count = 0, begin = 0;

    for (;; at++) {
        p2pi_layer_span l = read_layer(&at, begin, dim - begin);
        const size_t size = p2pi_layer_size(&l);
        size_t times = 1;

        if (size > 0 && *at == '*') {
            ++at;
            times = read_size(&at, (dim - begin) / size);
        }
        if (size == 0 || times == 0 || count + times > P2PI_LAYERS_MAX)
            return 0;
        for (; times > 0; times--, count++, begin += size, l.begin = begin)
            if (layer != NULL)
                layer[count] = l;
        if (*at != '/')
            return *at == '\0' && begin == dim ? count : 0;
    }
}

p2p_status
p2pi_layer_table_read(p2pi_layer_table *out, const char *sizes, size_t dim, p2pi_arena *arena)
{
    *out = (p2pi_layer_table){ dim, *sizes != '\0' ? read_layers(sizes, dim, NULL) : 1, NULL };
    if (out->count == 0)
        return p2p_fail(P2P_EINVAL,
                        "compressor \"layers\": sizes=%.80s: expected 1 to %d positive sizes that add up to %zu, "
                        "such as 784x10/10, or 784x10*3 for equal ones",
                        sizes, P2PI_LAYERS_MAX, dim);
    if ((out->layer = p2pi_arena_array(arena, out->count, sizeof *out->layer)) == NULL)
        return P2P_ENOMEM;
    if (*sizes != '\0')
        read_layers(sizes, dim, out->layer);
    else
        out->layer[0] = (p2pi_layer_span){ 0, dim, 1 };
    return P2P_OK;
}

p2p_status
p2pi_layer_table_of(p2pi_layer_table *out, p2pi_layers layers, p2pi_arena *arena)
{
    if (layers.count > P2PI_LAYERS_MAX)
        return p2p_fail(P2P_EINVAL, "compressor \"layers\": the problem has %zu layers: expected at most %d",
                        layers.count, P2PI_LAYERS_MAX);
    *out = (p2pi_layer_table){ 0, layers.count, p2pi_arena_array(arena, layers.count, sizeof *out->layer) };
    if (out->layer == NULL)
        return P2P_ENOMEM;
    for (size_t i = 0; i < layers.count; i++) {
        out->layer[i] = (p2pi_layer_span){ out->dim, layers.at[i].rows, layers.at[i].cols };
        out->dim += p2pi_layer_size(&out->layer[i]);
    }
    return P2P_OK;
}

void
p2pi_layer_table_fuse(p2pi_layer_table *self, size_t most)
{
    size_t blocks = 1;

    for (size_t i = 1; i < self->count; i++) {
        p2pi_layer_span *last = &self->layer[blocks - 1];
        const size_t size = p2pi_layer_size(last) + p2pi_layer_size(&self->layer[i]);

        if (size <= most)
            *last = (p2pi_layer_span){ last->begin, size, 1 };
        else
            self->layer[blocks++] = self->layer[i];
    }
    self->count = blocks;
}

/* Returns layer i's share of `count` by the largest remainder method, but at least 1. The products cannot overflow,
 * because the count and the sizes are below 2^32. */
uint64_t
p2pi_layer_table_part(const p2pi_layer_table *self, size_t i, uint64_t count)
{
    const uint64_t share = count * p2pi_layer_size(&self->layer[i]);
    uint64_t part = share / self->dim, left = count, before = 0;

    for (size_t j = 0; j < self->count; j++) {
        const uint64_t other = count * p2pi_layer_size(&self->layer[j]);

        left -= other / self->dim;
        before += other % self->dim > share % self->dim || (other % self->dim == share % self->dim && j < i);
    }
    part += before < left;
    return part > 0 ? part : 1;
}
