/*
 * Chooses the chunk size, and tests whether the compressors can work chunk by chunk (chunks.h).
 *
 * `whole` is the method's instance on the undivided vector.
 */
#include "core/engine/chunks.h"

#include "core/compress/compressor_traits.h"
#include "core/problem/problems.h"

#include <p2popt/internal/compressor_frames.h>

/* Factor by which splitting a vector may increase its bits per entry. */
static const double TRAFFIC_SLACK = 1.05;

/*
 * Returns the entries per chunk, doubled until x has at most P2PI_PARTS_MAX chunks, or 0 if x is too short for two.
 */
size_t
p2pi_chunk_entries(p2p_view x, size_t bytes)
{
    size_t entries = bytes / p2p_dtype_size(x.type);

    if (entries == 0 || x.dim / entries < 2)
        return 0;
    while (x.dim / entries > P2PI_PARTS_MAX)
        entries *= 2;
    return entries;
}

/* Returns the size of a message in bits, or NaN if its number of entries depends on the data. */
static double
bits_of(const p2p_compressor *compressor)
{
    const p2p_compressor_constants *c = p2p_compressor_constants_of(compressor);

    return c->traits & P2P_COMPRESSOR_SPARSE || c->bits_nominal > 0 ? c->bits_nominal
                                                                    : 8 * (double)p2p_compressor_bound(compressor);
}

/*
 * Returns true if the compressor can be applied to chunks of this many entries. An absolute parameter, such as k=10
 * or a rank, would apply to every chunk and so multiply the traffic. This is detected by comparing the bits per entry
 * on a chunk with those on the whole vector.
 *
 * A compressor that keeps state between rounds or works layer by layer is never split.
 */
static bool
fits(const p2pi_transfer *t, size_t entries)
{
    const p2p_vector_shape shape = { entries, t->shape.type, t->group->nodes };
    const char *spec = p2p_compressor_spec(t->compressor);
    p2p_compressor *chunk;
    bool proportional;

    if ((p2p_compressor_constants_of(t->compressor)->traits & P2P_COMPRESSOR_STATEFUL) ||
        (p2pi_compressor_traits(t->compressor) & P2PI_HAS_LAYERWISE) ||
        p2p_compressor_new(&chunk, spec, &shape) != P2P_OK)
        return false;
    proportional = bits_of(chunk) / (double)entries <= TRAFFIC_SLACK * bits_of(t->compressor) / (double)t->shape.dim;
    p2p_compressor_destroy(&chunk);
    return proportional;
}

/* Recognises an optimiser's per-layer learning rates, of which each chunk can send those for its own layers. */
static bool
has_rates(const p2pi_part *whole, const p2pi_transfer *t)
{
    const p2p_problem *problem = whole->context.problem;

    return problem->optimiser.size > 0 && t->plain && t->shape.dim == problem->layer_count;
}

/* Returns true if every transfer can be split into chunks of this length; see fits(). */
bool
p2pi_chunks_fit(const p2pi_part *whole, size_t entries)
{
    for (const p2pi_transfer *t = whole->comm.hop.opened; t != NULL; t = t->next)
        if (!has_rates(whole, t) && (t->shape.dim != whole->context.x.dim || !(t->plain || fits(t, entries))))
            return false;
    return true;
}
