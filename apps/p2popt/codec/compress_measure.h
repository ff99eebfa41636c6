/* Measures a compressor on one vector: message size, error compared with its declared constants, and speed. */
#ifndef COMPRESS_MEASURE_H
#define COMPRESS_MEASURE_H

#include <p2popt/internal/all.h>

typedef struct {
    size_t draws;            /* messages of a random compressor, or one with memory; others need one */
    double seconds;          /* of each timing; 0: no timing */
    p2p_message_context env; /* of the first message; the round counts up. scale 0: the largest |x_i| */
    size_t nodes;
} compress_setting;

/** What was found. Errors are relative to the vector's norm, NaN where that is 0. */
typedef struct {
    char spec[1024];
    p2p_compressor_constants constants;
    size_t draws;
    size_t longest;                             /* bytes that no message exceeds, for any vector of this shape */
    double bits_lean, bits_frame, bits_nominal; /* of a message, mean */
    double error;                               /* mean of ||C(x) - x||^2 / ||x||^2 */
    double error_allowed;                       /* by the constants; NaN if they say nothing */
    double error_margin;                        /* five standard errors of `error` */
    double error_largest;                       /* mean of max |C(x) - x| / max |x| */
    double bias;                                /* ||mean C(x) - x|| / ||x|| */
    double bias_allowed;                        /* five standard errors, for an unbiased compressor; else NaN */
    double scaling;    /* the part a of a message at which a C(x) comes nearest to x, at most 1; NaN: not known */
    double bits_bound; /* fewest bits that any compressor of this error needs; NaN where there is no bound */
    double encode, decode, add, copy; /* GB of vector a second, and memcpy's; NaN without timing */
} compress_measurements;

/** Returns 1 if the measurements satisfy the declared constants, 0 if not, and -1 if none are declared. */
int compress_verdict(const compress_measurements *f);

/** Open the compressor for x, run it, and store the measurements. Errors are those of the library; P2P_ENOMEM. */
p2p_status compress_measure(compress_measurements *out, const char *spec, p2p_view x,
                            const compress_setting *setting);

#endif
