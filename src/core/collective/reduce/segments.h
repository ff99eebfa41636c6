/* The segment of a buffer that each node sends in each hop of an all-reduce (all_reduce.h). */
#ifndef P2PI_SEGMENTS_H
#define P2PI_SEGMENTS_H

#include "core/collective/transfer.h"
#include "core/compress/compressor_table.h"

typedef struct {
    size_t from, count; /* elements */
    size_t at;          /* offset in the buffer, in bytes */
    size_t bytes;       /* of the message */
    unsigned width;     /* bits of an integer in the message; 0: the elements are reals */
} p2pi_segment;

/** Returns the number of hops of one phase. */
size_t p2pi_segment_hops(const p2pi_group *g);
p2pi_segment p2pi_segment_whole(const p2pi_stage *phase);
/** Returns the segment that a node sends in hop t of the phase. It may be empty. */
p2pi_segment p2pi_segment_sent(const p2pi_group *g, p2p_dtype type, const p2pi_stage *phase, size_t t, uint32_t node);
/** Copy a message to its place in a buffer of the phase. */
void p2pi_segment_unpack(const p2pi_stage *phase, p2pi_segment s, p2pi_message message, uint8_t *buffer);
/** Set all integers in a buffer of the phase. */
void p2pi_segment_fill(const p2pi_stage *phase, uint32_t value, uint8_t *buffer);

#endif
