/* An operator must see what a swarm does, and what compression saves. init, node and run say it in the same words. */
#ifndef SUMMARY_H
#define SUMMARY_H

#include <p2popt/swarm.h>
#include <stdio.h>

typedef struct {
    double bytes;         /* on the network, to all neighbours */
    double bits, vectors; /* payload, and the whole vectors that it stands for */
    const char *whose;    /* such as "per node" */
} summary_traffic;

/** Copy a spec, and round each value with a decimal point to three digits. */
void summary_shorten_numbers(const char *spec, char *text, size_t size);

/**
 * Print the graph, the method and the compressor. Each line begins with the prefix.
 *
 * @param dim        0: the problem has not been made, and is left out.
 * @param parameters of the method, as in force. NULL or "": those of the description.
 */
void summary_print_settings(FILE *out, const char *prefix, const p2p_swarm *swarm, size_t dim,
                            const char *parameters);

/** Returns the bits of a vector without compression. */
double summary_vector_bits(const p2p_swarm *swarm, size_t dim);
/** Print the bytes that were sent, and the size of the vectors with and without compression. */
void summary_print_traffic(const p2p_swarm *swarm, size_t dim, summary_traffic sent);

#endif
