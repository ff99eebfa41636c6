/* Self-describing frames of compressed vectors, for files, and their nominal bits. */
#ifndef P2POPT_COMPRESSOR_FRAMES_H
#define P2POPT_COMPRESSOR_FRAMES_H

#include <p2popt/compressor.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Bits of a message as papers count them: scales, codes and indices in their fixed widths, no flags, no padding. */
P2P_API double p2p_compressor_nominal_bits(const p2p_compressor *self, const uint8_t *lean, size_t len);

/** Returns the maximum number of bytes by which a frame is longer than its lean form. A frame is never shorter. */
P2P_API size_t p2p_compressor_frame_extra(const p2p_compressor *self);

/**
 * Convert lean bytes to the self-describing frame, for files and tools.
 *
 * @param cap bytes of buf, at least len plus p2p_compressor_frame_extra.
 * @return P2P_OK; P2P_ENOSPC: cap is too small; P2P_EPROTO: p2p_compressor_decode would refuse the bytes.
 */
P2P_API p2p_status p2p_compressor_frame(p2p_compressor *self, const p2p_env *env, const uint8_t *lean, size_t len,
                                        uint8_t *buf, size_t cap, size_t *frame_len);

/**
 * Convert a frame of p2p_compressor_frame back to lean bytes.
 *
 * @param cap bytes of buf, at least len.
 * @return P2P_OK; P2P_ENOSPC: cap is too small; P2P_EPROTO: the frame is invalid, or has another configuration.
 */
P2P_API p2p_status p2p_compressor_unframe(p2p_compressor *self, const p2p_env *env, const uint8_t *frame, size_t len,
                                          uint8_t *buf, size_t cap, size_t *lean_len);

/** Canonical spec text with every option that is not its default; owned by self. */
P2P_API const char *p2p_compressor_spec(const p2p_compressor *self);

/** Whether decode would accept the bytes; touches no output. */
P2P_API p2p_status p2p_compressor_check(p2p_compressor *self, const p2p_env *env, const uint8_t *buf, size_t len);

#ifdef __cplusplus
}
#endif
#endif
