/*
 * Concatenates several messages, such as those of a vector's layers or of successive compressors. Both ends know
 * their number. Each is prefixed with its length as a varint, except the last, which takes the remaining bytes.
 *
 * A framed container holds complete frames: after its header comes the number of frames as a varint, and then a
 * varint length and the frame for each.
 */
#ifndef P2PI_CONTAINER_H
#define P2PI_CONTAINER_H

#include "core/compress/operand.h"

/** The beginning of the work of a scheme whose messages these are. */
typedef struct {
    size_t count;
    p2pi_codec **codec;
    uint32_t slots;     /* codec i draws as slot + slots * i */
    p2p_vec part, rest; /* scratch of p2pi_container_encode_errors */
} p2pi_container;

/** Set the bounds of a message and of its frame. */
void p2pi_container_set_bounds(const p2pi_container *self, p2pi_codec_info *info);

/** Encode x by codec i to `at`, behind the message of the one before; *end is behind it. */
p2p_status p2pi_container_encode(const p2pi_container *self, size_t i, p2p_view x, const p2p_message_context *env,
                                 uint8_t *at, uint8_t **end);

/** out = what codec i makes of its message, *at behind it; trusted as in p2pi_target. P2P_EPROTO. */
p2p_status p2pi_container_decode(const p2pi_container *self, size_t i, const p2p_message_context *env,
                                 const uint8_t **at, const uint8_t *end, bool trusted, p2p_vec out);
/** As p2pi_container_decode, for any target. */
p2p_status p2pi_container_decode_to(const p2pi_container *self, size_t i, const p2p_message_context *env,
                                    const uint8_t **at, const uint8_t *end, const p2pi_target *t);

/**
 * Give a target the sum of what messages were decoded to, once all have been accepted; P2P_EPROTO: it is not finite.
 */
p2p_status p2pi_container_give(const p2pi_target *t, p2p_vec sum);

/** For use in vtables: the first codec encodes x, and each later one encodes the compression error so far. */
p2p_status p2pi_container_encode_errors(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf,
                                        size_t *len);

/** For use in vtables. */
p2p_status p2pi_container_frame(p2pi_codec *c, const p2p_message_context *env, const uint8_t *lean, size_t len,
                                uint8_t *buf, size_t *frame_len);
p2p_status p2pi_container_unframe(p2pi_codec *c, const p2p_message_context *env, const uint8_t *frame, size_t len,
                                  uint8_t *buf, size_t *lean_len);
double p2pi_container_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len);

#endif
