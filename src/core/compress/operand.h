/*
 * Helpers shared by the schemes: their options, properties and vectors, and calls to a codec or to the one that it
 * wraps.
 */
#ifndef P2PI_OPERAND_H
#define P2PI_OPERAND_H

#include "core/compress/compressor_table.h"
#include "core/compress/frames/frame_head.h"

/** The value of a part's option. NULL if the part has no option of this key and type. */
void *p2pi_choice_option(const p2pi_choice *part, const char *key, p2p_option_type type);

/** The number of the chosen word. A part without this option has 0. */
int64_t p2pi_choice_word(const p2pi_choice *part, const char *key);

/** The wire format that option vt names. The default is the element type. */
p2pi_real p2pi_choice_real(const p2pi_choice *part, p2p_dtype type);

/** Copy the info of the first operand, without its collective stages. */
void p2pi_inherit_info(p2pi_codec *c);

/** A vector of the codec's shape, zero. Without memory it has no data. */
p2p_vec p2pi_take_vector(const p2pi_codec *c, p2pi_arena *arena);
/** As p2pi_take_vector, but the vector is a scratch array (core/base/arena.h). */
void p2pi_scratch_vector(const p2pi_codec *c, p2pi_arena *arena, p2p_vec *v);

/** Add a state to c->info, and return it. */
p2p_vec p2pi_keep_state(p2pi_codec *c, const char *name, p2p_vec value);
/** Add a state that is equal at all nodes of an all-reduce. */
void p2pi_keep_common(p2pi_codec *c, const char *name, p2p_vec value);

/** P2P_EINVAL: an entry is not finite. */
p2p_status p2pi_check_input(p2p_view x);
/** y = x without denormals and -0. P2P_EINVAL: an entry is not finite. */
p2p_status p2pi_clean_input(p2p_view x, p2p_vec y);

/** P2P_EPROTO with the message "message: WHAT". */
p2p_status p2pi_refuse_message(const char *what);

/** The head of the scheme's frames. */
p2pi_frame_head p2pi_codec_head(const p2pi_codec *c, uint8_t flags);

/** The functions of p2pi_scheme, with their defaults. */
p2p_status p2pi_codec_encode(p2pi_codec *c, p2p_view x, const p2p_message_context *env, uint8_t *buf, size_t *len);
p2p_status p2pi_codec_decode(p2pi_codec *c, const p2p_message_context *env, const uint8_t *buf, size_t len,
                             const p2pi_target *t);
double p2pi_codec_nominal(const p2pi_codec *c, const uint8_t *buf, size_t len);
p2p_status p2pi_codec_frame(p2pi_codec *c, const p2p_message_context *env, const uint8_t *lean, size_t len,
                            uint8_t *buf, size_t *frame_len);
p2p_status p2pi_codec_unframe(p2pi_codec *c, const p2p_message_context *env, const uint8_t *frame, size_t len,
                              uint8_t *buf, size_t *lean_len);

/** Most bytes that a frame may have more than its message. */
size_t p2pi_codec_frame_extra(const p2pi_codec *c);

/** For use in vtables: the frame consists of the standard header, with the scheme's family, and the lean message. */
p2p_status p2pi_wrapped_frame(p2pi_codec *c, const p2p_message_context *env, const uint8_t *lean, size_t len,
                              uint8_t *buf, size_t *frame_len);
p2p_status p2pi_wrapped_unframe(p2pi_codec *c, const p2p_message_context *env, const uint8_t *frame, size_t len,
                                uint8_t *buf, size_t *lean_len);

#endif
