/*
 * Kernels for symbols below 256 stored as bytes, so that registers and the L1 cache hold four times as many as with
 * 32-bit symbols. Lists have at most P2PI_CHUNK elements.
 */
#ifndef P2PI_BYTE_SYMBOLS_H
#define P2PI_BYTE_SYMBOLS_H

#include <stddef.h>
#include <stdint.h>

uint32_t p2pi_bytes_largest(const uint8_t *symbol, size_t n);

uint32_t p2pi_bytes_min(const uint8_t *symbol, size_t n);

enum { P2PI_BYTES_COUNTED = 1 << 13 };

/** Returns the number of symbols that are v. n is at most P2PI_BYTES_COUNTED. */
uint32_t p2pi_bytes_equal(const uint8_t *symbol, size_t n, uint8_t v);

/** sum_j += symbol_j, modulo 256. */
void p2pi_bytes_add(uint8_t *sum, const uint8_t *symbol, size_t n);

/** As p2pi_fixed_pack and p2pi_fixed_unpack, which run on these; width 1 .. 8. */
uint8_t *p2pi_bytes_pack(uint8_t *at, const uint8_t *symbol, size_t n, unsigned width);
void p2pi_bytes_unpack(const uint8_t *bytes, size_t len, size_t n, unsigned width, uint8_t *symbol);

/**
 * number_j = s_0 + base s_1 + base^2 s_2 .. of the j-th 1, 2 or 4 neighbours, below 2^16; n is a multiple of these.
 */
void p2pi_bytes_join(const uint8_t *symbol, size_t n, size_t base, size_t neighbours, uint16_t *number);

/** The same symbols in 32 bits, and back. */
void p2pi_bytes_widen(const uint8_t *symbol, size_t n, uint32_t *wide);
void p2pi_bytes_narrow(const uint32_t *wide, size_t n, uint8_t *symbol);
/** As p2pi_bytes_widen, for any n. Both lists may begin at the same address. */
void p2pi_bytes_widen_backwards(const uint8_t *symbol, size_t n, uint32_t *wide);

#endif
