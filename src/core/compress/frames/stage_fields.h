/* Chunked access to the packed integers that a stage of collective execution reduces. */
#ifndef P2PI_STAGE_FIELDS_H
#define P2PI_STAGE_FIELDS_H

#include "core/compress/compressor_table.h"

/**
 * Integers at .. at + n - 1 of the stage's bytes, and no byte beside them; `at` is a multiple of 8, n at most
 * P2PI_CHUNK, and a multiple of 8 unless they are the last.
 */
void p2pi_fields_put(const p2pi_stage *stage, size_t at, size_t n, const uint32_t *value, uint8_t *bytes);
void p2pi_fields_get(const p2pi_stage *stage, size_t at, size_t n, const uint8_t *bytes, uint32_t *value);

/** P2P_EPROTO if an integer is above the largest of the stage. The message calls the integer `what`. */
p2p_status p2pi_fields_check(const p2pi_stage *stage, const uint8_t *bytes, const char *what);

/** Bits of its integers. */
unsigned p2pi_fields_width(const p2pi_stage *stage);

/** n integers from fields of one width to fields of another that has space for them. */
void p2pi_fields_repack(size_t n, unsigned width, const uint8_t *from, unsigned to_width, uint8_t *to);

/** A stage of `count` integers up to `largest`. */
p2pi_stage p2pi_fields_stage(p2pi_reduction reduction, size_t count, uint32_t largest);

/** Add the fields at .. at + n - 1 of other to the same fields of into, without unpacking. at is a multiple of 8. */
void p2pi_fields_add(const p2pi_stage *stage, size_t at, size_t n, uint8_t *into, const uint8_t *other);

#endif
