/*
 * Normalised averaging for rounds of fixed duration (the round-duration setting), in which nodes complete different
 * numbers of local steps. Node i moves from x to y_i, and its work a_i is the sum of its step sizes.
 *
 *     node i sends   v_i = (x - y_i) / a_i   and   1 / a_i
 *     direction      mean v_i / mean (1 / a_i)
 *
 * This is FedNova with the harmonic mean of the a_i as the effective number of steps. Every node has the same weight
 * in the objective, and the direction leads to a convex combination of the y_i, so no update is magnified. The
 * paper's arithmetic mean can diverge when the local steps approach the nodes' own optima.
 *
 * An optimiser with momentum or second moments keeps its state across rounds. All its steps therefore carry the same
 * weight, unlike in the paper, where the momentum restarts from 0 in each round.
 *
 * Source: Wang et al., arXiv:2007.07481.
 */
#ifndef P2PI_PACED_STEPS_H
#define P2PI_PACED_STEPS_H

#include <p2popt/unstable/method.h>

typedef struct {
    bool on;           /* round-duration is set */
    double limit;      /* a node shortens its steps, so that its work is at most this */
    double shortening; /* factor of the step size in this pass; 1 unless `on` */
    double size;       /* of this step; 1 unless `on` */
    double work;       /* a_i */
    double steps;      /* of all rounds */
    p2p_vec weight;    /* 1 / a_i, then its mean */
    p2p_collective *up, *down;
} p2pi_paced;

/** Returns true if step=auto will follow from L. Many such steps would lead each node to its own optimum. */
bool p2pi_paced_needs_limit(const p2p_method_options *options, const p2p_run_info *at);
/** Set the limit from the option tau (auto: none). A limit is P2P_ENOTSUP if the application takes the steps. */
p2p_status p2pi_paced_limit(p2pi_paced *self, p2p_method_context *m, int64_t tau);
/** Allocate the state, and open the collectives of the weight. route: that of the v_i. */
p2p_status p2pi_paced_open(p2pi_paced *self, p2p_method_context *m, p2p_route route);

/** Choose the minibatch of this pass. */
void p2pi_paced_draw(const p2pi_paced *self, p2p_method_context *m);
/** Count the step of this pass, before it is taken. Returns 1 if it is the last one. */
int p2pi_paced_count(p2pi_paced *self, const p2p_method_context *m);

/* ---- the last pass: the uplink, the downlink, and the update */

/** Turn m->g = x - y_i into v_i, and send the weight. */
p2p_status p2pi_paced_send_up(p2pi_paced *self, p2p_method_context *m);
p2p_status p2pi_paced_receive_up(p2pi_paced *self, p2p_method_context *m);
p2p_status p2pi_paced_send_down(p2pi_paced *self, p2p_method_context *m);
p2p_status p2pi_paced_receive_down(p2pi_paced *self, p2p_method_context *m);
/** Turn the mean of the v_i into the direction. */
void p2pi_paced_scale(const p2pi_paced *self, p2p_vec mean);

#endif
