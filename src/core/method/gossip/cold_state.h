/* The state of COLD and Dyna-COLD, shared by cold.c, measured_cold.c and cold_parameters.c. */
#ifndef P2PI_COLD_STATE_H
#define P2PI_COLD_STATE_H

#include "core/method/gossip/gossiping.h"
#include "core/method/gossip/measured_step.h"

typedef struct {
    p2p_method_options common;
    double gossip, dual;     /* the gains in the equations of cold.c */
    double decay, scale;     /* Dyna-COLD's quantiser range: its factor per round, and its initial value */
    p2p_collective *e;       /* the references e_j */
    p2p_duals *d;            /* the dual variables d_i */
    p2pi_chosen_round round; /* that of the paper, or that of measured_cold.c */
    p2pi_measured_step step;
    bool measures_scale; /* set by p2pi_dyna_cold_parameters: `scale` is left for p2pi_cold_initial to compute */
} p2pi_cold;

extern const p2p_stage p2pi_measured_cold_round;

/* An unbiased compressor above this relative squared error needs a smaller gossip. Chosen empirically. */
#define P2PI_LARGE_ERROR (1.0 / 3)

/** Set *gossip and *dual if they are auto, and describe the compressor in *c. */
p2p_status p2pi_cold_gains(p2p_method_context *m, double *gossip, double *dual, p2pi_compression *c);
/**
 * Choose the gains and the step size, or prepare to measure it. *flags: the flags of e for this compressor or range.
 */
p2p_status p2pi_cold_parameters(p2pi_cold *self, p2p_method_context *m, unsigned *flags);
p2p_status p2pi_dyna_cold_parameters(p2pi_cold *self, p2p_method_context *m, unsigned *flags);
/** The initial_point and initial callbacks, which project x_0 and find the initial step size and range. */
p2p_view p2pi_cold_initial_point(void *instance, p2p_method_context *m);
void p2pi_cold_initial(void *instance, p2p_method_context *m);

#endif
