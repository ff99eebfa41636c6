/* An uplink and a downlink that each send one dithered bit per entry, after a random rotation. */
#ifndef P2PI_FLAT_ONEBIT_H
#define P2PI_FLAT_ONEBIT_H

#include "core/method/parallel/compose.h"

/** State of both links. Set `link` of p2pi_compose to it before they start. */
typedef struct p2pi_flat {
    double width; /* option: width of the dither, or auto */
    double lam;   /* width in this round */
    p2p_collective *lam_up, *lam_down;
    p2p_vec z, bits; /* rotated vector as doubles, and its signs */
    double *dither;
} p2pi_flat;

extern const p2pi_compose_link p2pi_up_flat, p2pi_down_flat;

#endif
