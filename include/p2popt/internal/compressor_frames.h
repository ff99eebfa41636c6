/*
 * Inspection and framing of compressed vectors. Nodes exchange the lean encoding, which assumes that the receiver
 * knows the compressor's configuration. A frame is a self-describing form of the same message, for files and tools.
 */
#ifndef P2POPT_COMPRESSOR_FRAMES_H
#define P2POPT_COMPRESSOR_FRAMES_H

#include <p2popt/compressor.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Return the size in bits of a lean message of `len` bytes as papers count it: scales, codes and indices at their
 * fixed widths, without flags or padding.
 */
P2P_API double p2p_compressor_nominal_bits(const p2p_compressor *self, const uint8_t *lean, size_t len);

/**
 * Return the maximum number of bytes that framing adds to a lean message. A frame is never shorter than the message.
 */
P2P_API size_t p2p_compressor_frame_extra(const p2p_compressor *self);

/**
 * Convert a lean message of `len` bytes to a frame.
 *
 * @param cap the size of buf in bytes, at least len + p2p_compressor_frame_extra(self).
 * @param frame_len receives the number of bytes written.
 * @return P2P_OK; P2P_ENOSPC if cap is too small; P2P_EPROTO if p2p_compressor_decode would reject the message.
 */
P2P_API p2p_status p2p_compressor_frame(p2p_compressor *self, const p2p_message_context *env, const uint8_t *lean,
                                        size_t len, uint8_t *buf, size_t cap, size_t *frame_len);

/**
 * Convert a frame of `len` bytes back to a lean message, and validate it.
 *
 * @param cap the size of buf in bytes, at least len.
 * @param lean_len receives the number of bytes written, or 0 on error.
 * @return P2P_OK; P2P_ENOSPC if cap is too small; P2P_EPROTO if the frame is invalid or was written with a different
 *     configuration.
 */
P2P_API p2p_status p2p_compressor_unframe(p2p_compressor *self, const p2p_message_context *env, const uint8_t *frame,
                                          size_t len, uint8_t *buf, size_t cap, size_t *lean_len);

/** Return the canonical spec, which lists every option that differs from its default. The string is owned by self. */
P2P_API const char *p2p_compressor_spec(const p2p_compressor *self);

/**
 * Validate a lean message without producing a vector. Returns P2P_EPROTO if p2p_compressor_decode would reject it.
 */
P2P_API p2p_status p2p_compressor_check(p2p_compressor *self, const p2p_message_context *env, const uint8_t *buf,
                                        size_t len);

#ifdef __cplusplus
}
#endif
#endif
