/*
 * Splits long vectors into chunks that fit in the cache and can be processed in parallel. Chunks are equal-sized
 * parts (part.h) that ignore layer boundaries, with the remainder going to the last one.
 */
#ifndef P2PI_CHUNKS_H
#define P2PI_CHUNKS_H

#include "core/engine/part.h"

/**
 * Returns the number of entries in a chunk of `bytes` bytes, doubled until x has at most P2PI_PARTS_MAX chunks, or 0
 * if x is not to be split.
 */
size_t p2pi_chunk_entries(p2p_view x, size_t bytes);
/** Returns true if every compressor of the part behaves equivalently when applied to chunks of this length. */
bool p2pi_chunks_fit(const p2pi_part *whole, size_t entries);

#endif
