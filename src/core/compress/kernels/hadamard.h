/* The length of a Walsh-Hadamard transform (p2p_hadamard). */
#ifndef P2PI_HADAMARD_H
#define P2PI_HADAMARD_H

#include <p2popt/unstable/kernels.h>
#include <stddef.h>

/** The least power of two that is not below d >= 1. */
size_t p2pi_power_of_two(size_t d);

#endif
