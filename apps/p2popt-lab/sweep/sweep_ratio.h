/* Finds the compressor options that achieve a given compression ratio. */
#ifndef SWEEP_RATIO_H
#define SWEEP_RATIO_H

#include <p2popt/internal/all.h>

enum { RATIO_TEXT = 256 };

/** Whether a compressor has an option that sets the size of a message. */
bool ratio_can_change(const char *name);

/**
 * Find k, bits or levels, whichever the compressor has, by encoding a normal vector: the most that keeps to the
 * ratio.
 *
 * @param name  of a compressor that has one of them.
 * @param ratio bits of the vector over bits of the message, indices and scales included; above 1.
 * @param spec  receives "topk:k=0.34%"; "" if it cannot be so short, and why then tells how short it can be.
 * @return P2P_OK in both cases; P2P_ENOMEM.
 */
p2p_status ratio_spec(const char *name, double ratio, const p2p_vector_shape *shape, char spec[RATIO_TEXT],
                      char why[RATIO_TEXT]);

#endif
