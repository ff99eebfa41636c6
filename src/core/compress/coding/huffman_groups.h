/*
 * Huffman coding of several byte-sized symbols at a time. One table lookup yields the concatenated codes of adjacent
 * symbols or, when decoding, the symbols in the next bits. The format is that of p2pi_huffman_write and
 * p2pi_huffman_read.
 */
#ifndef P2PI_HUFFMAN_GROUPS_H
#define P2PI_HUFFMAN_GROUPS_H

#include "core/compress/coding/huffman.h"

/** Append the codes of n symbols below alphabet, which is at most 256. */
void p2pi_huffman_write_bytes(const p2pi_huffman_encoder *e, size_t alphabet, p2pi_bit_writer *w,
                              const uint8_t *symbol, size_t n);

/** Whether n codes of symbols below 256 follow; symbol has space for n. */
bool p2pi_huffman_read_bytes(const p2pi_huffman_decoder *d, p2pi_bit_reader *r, size_t n, uint8_t *symbol);

#endif
