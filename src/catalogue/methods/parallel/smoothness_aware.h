/* Compression in the basis of a node's smoothness matrix. See smoothness_aware.c for the equations. */
#ifndef P2PI_SMOOTHNESS_AWARE_H
#define P2PI_SMOOTHNESS_AWARE_H

#include "core/method/parallel/compose.h"

/** The instance of such a method begins with this struct. */
typedef struct {
    p2pi_compose base;
    int64_t diagonal;     /* option smoothness */
    double excess, omega; /* S and omega, the maxima over all nodes; 0 in the first call of `choose` */
    double step, lam;     /* the options as the user has set them */
    unsigned traits;      /* of the compressor */
} p2pi_aware;

/** As p2pi_compose_start. The uplink finds the basis in base.opening. */
p2p_status p2pi_aware_start(p2pi_aware *self, p2p_method_context *m, const p2pi_row *row);
/** Choose the step size and lam again, with the agreed S and omega. */
p2p_status p2pi_aware_agreed(void *instance, p2p_method_context *m);

#define P2PI_SMOOTHNESS                                                                                              \
    P2PI_CHOICE("smoothness", "matrix", "matrix|diagonal", "form of the smoothness matrix", p2pi_aware, diagonal)

#endif
