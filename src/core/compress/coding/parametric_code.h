/*
 * Parametric codes for the value section: Huffman codes built from the counts that a fitted distribution (the "law")
 * predicts around a centre.
 *
 * The mode byte is followed by u8 shape, i8 scale, varint alphabet size A, varint centre + 1 (0 for zigzag symbols,
 * with A odd), a u32 CRC of the code lengths, and the stream. The CRC lets a receiver detect that its maths library
 * has produced a different code.
 */
#ifndef P2PI_PARAMETRIC_CODE_H
#define P2PI_PARAMETRIC_CODE_H

#include "core/compress/coding/value_section.h"

/** Fit the law that `code` names to the counts, and its code lengths; bits behind the mode byte. */
uint64_t p2pi_parametric_size(p2pi_value_code *out, const p2pi_symbol_counts *c, p2pi_code code);

/** Most bits of a section of n symbols. */
uint64_t p2pi_parametric_bound(size_t n);

uint8_t *p2pi_parametric_write(uint8_t *at, const p2pi_symbol_counts *c, const uint32_t *symbol,
                               const p2pi_value_code *code);

/** P2P_EPROTO; symbols are compared with `largest` by the caller. */
p2p_status p2pi_parametric_read(const uint8_t **at, const uint8_t *end, size_t n, uint32_t *symbol);

#endif
