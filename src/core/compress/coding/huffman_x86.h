/* Writes Huffman codes with AVX-512, whose registers hold the whole table of a small alphabet. */
#ifndef P2PI_HUFFMAN_X86_H
#define P2PI_HUFFMAN_X86_H

#include "core/compress/coding/huffman.h"

/**
 * Append the codes of the first symbols. Returns their number, which is 0 if the processor or the alphabet do not
 * fit.
 */
size_t p2pi_huffman_write_x86(const p2pi_huffman_encoder *e, size_t alphabet, p2pi_bit_writer *w,
                              const uint8_t *symbol, size_t n);

#endif
