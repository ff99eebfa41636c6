/* Error feedback inside a compressor. */
#ifndef P2PI_ERROR_MEMORY_H
#define P2PI_ERROR_MEMORY_H

#include "core/compress/compressor_table.h"

typedef struct {
    p2p_vec e;
    p2p_vec sum; /* scratch: e + x */
} p2pi_error_memory;

/** e is the state `name` of the codec. */
void p2pi_error_memory_open(p2pi_error_memory *self, p2pi_codec *c, const char *name, p2pi_arena *arena);

/** Encode q = C(e + x) with the first operand C, and set e += rate (x - q). If C refuses the sum, e is unchanged. */
p2p_status p2pi_error_memory_encode(const p2pi_error_memory *self, double rate, p2pi_codec *c, p2p_view x,
                                    const p2p_message_context *env, uint8_t *buf, size_t *len);

#endif
