/*
 * Reproducible, counter-based random numbers. Each 32-bit word is a function of (seed, node, round, stream, index),
 * so any node can reproduce another's draws. They are not suitable for cryptography.
 */
#ifndef P2POPT_RANDOM_H
#define P2POPT_RANDOM_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Stream numbers, which keep unrelated uses of randomness independent. Compressors add 16 * part + 256 * slot to
 * theirs, where part is the position in a chain of compressors and slot comes from p2p_message_context.
 */
enum {
    P2P_STREAM_DATA = 0,
    P2P_STREAM_BATCH = 1,
    P2P_STREAM_COMPRESS = 2,
    P2P_STREAM_TOPOLOGY = 3,
    P2P_STREAM_ATTACK = 4,
    P2P_STREAM_METHOD = 5,
    P2P_STREAM_CHANNEL = 6,
    P2P_STREAM_INIT = 7,
    P2P_STREAM_SHARED = 8
};

/** The node number for draws that must be identical at all nodes, such as those of P2P_STREAM_SHARED. */
#define P2P_NODE_SHARED UINT32_C(0xFFFFFFFF)

/**
 * A position in a stream of random numbers. It owns no resources, so you can copy it to replay the stream.
 *
 * The generator is Philox4x32-10, with the seed as its key and (block, stream, round, node) as its counter. Source:
 * Salmon, Moraes, Dror and Shaw, "Parallel random numbers: as easy as 1, 2, 3", SC 2011.
 *
 * This struct never changes.
 */
typedef struct {
    uint64_t seed;
    uint32_t node, round, stream;
    uint64_t next; /* index of the next 32-bit word */
} p2p_random;

/** Return a generator positioned at the start of a stream. */
P2P_API p2p_random p2p_random_open(uint64_t seed, uint32_t node, uint32_t round, uint32_t stream);

/** Store the next `count` random 32-bit words in `out`. */
P2P_API void p2p_random_words(p2p_random *r, size_t count, uint32_t *out);

/**
 * Store `count` uniform random numbers from [0, 1) in `out`. Each is the top 24 bits of one word times 2^-24, so it
 * is also exactly representable as a float.
 */
P2P_API void p2p_random_uniform(p2p_random *r, size_t count, double *out);

/**
 * Store `count` standard normal random numbers in `out`. They come from the Box-Muller transform of consecutive pairs
 * of uniform numbers. If `count` is odd, the second result of the last pair is discarded.
 */
P2P_API void p2p_random_normal(p2p_random *r, size_t count, double *out);

/**
 * Store a random permutation of 0 .. count - 1 in `out`. The Fisher-Yates shuffle runs from the last index down and
 * consumes count - 1 words, or one word if `count` is 1.
 */
P2P_API void p2p_random_permutation(p2p_random *r, size_t count, size_t *out);

#ifdef __cplusplus
}
#endif
#endif
