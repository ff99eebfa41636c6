/*
 * Collective execution of a compressor, for ring all-reduce and replicated parameter servers. In each stage, every
 * node emits a buffer, the buffers are reduced, and every node absorbs the result, so that all nodes end with the
 * same vector. A compressor whose only stage is P2PI_REDUCE_NONE supports only point-to-point messages.
 *
 *     for stage 0 .. stages-1:   emit (all nodes)  ->  p2pi_stage_reduce over nodes  ->  absorb (all nodes)
 *     finish
 */
#ifndef P2PI_COLLECTIVE_H
#define P2PI_COLLECTIVE_H

#include "core/compress/compressor_table.h"

/** The opened scheme behind a compressor. */
p2pi_codec *p2pi_compressor_codec(p2p_compressor *self);

/** Stages of the round, before its first emit; *stages is owned by self. */
size_t p2pi_collective_stages(p2p_compressor *self, const p2p_message_context *env, const p2pi_stage **stages);

/** Equal parts of a stage of that round, such as the columns of a factor. */
size_t p2pi_collective_blocks(p2p_compressor *self, size_t stage);

/** Most stages that any round has. */
size_t p2pi_collective_stages_max(p2p_compressor *self);

/**
 * This node's part of a stage.
 *
 * @param x   dim entries, in stage 0; no data in later ones. They must stay until the last emit, and with a residual
 *            until finish. Without a residual, y of finish may be x.
 * @param env of this node; seed, round, slot and scale are the same at all nodes.
 * @param buf the stage's bytes.
 * @return P2P_OK; P2P_EINVAL as p2p_compressor_encode; P2P_ENOTSUP for a stage of P2PI_REDUCE_NONE.
 */
p2p_status p2pi_collective_emit(p2p_compressor *self, size_t stage, p2p_view x, const p2p_message_context *env,
                                uint8_t *buf);

/**
 * into = into op other, element by element. Sums of integers are the same in any order; sums of reals are not, so
 * that all nodes must add in one.
 *
 * @param from, count the elements to reduce: a ring reduces a segment at a time. Segments of integers start at
 *                    multiples of 8 elements, which are whole bytes.
 */
void p2pi_stage_reduce(const p2pi_stage *stage, p2p_dtype type, size_t from, size_t count, uint8_t *into,
                       const uint8_t *other);

/**
 * Absorb the result of the reduction. buf must remain valid until finish. Returns P2P_EPROTO if no valid inputs could
 * have produced it.
 */
p2p_status p2pi_collective_absorb(p2p_compressor *self, size_t stage, const p2p_message_context *env,
                                  const uint8_t *buf);

/** y = what all nodes hold now, the mean of C(x) over nodes; residual = x - own C(x), or no data. */
p2p_status p2pi_collective_finish(p2p_compressor *self, const p2p_message_context *env, p2p_vec y, p2p_vec residual);

#endif
