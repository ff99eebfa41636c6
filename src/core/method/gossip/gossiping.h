/* Collectives, options and state that several gossip methods share. */
#ifndef P2PI_GOSSIPING_H
#define P2PI_GOSSIPING_H

#include "core/method/automatic.h"

/** Open a collective of compressed differences q. Receivers use h + q, then the reference h moves by rate q. */
p2p_status p2pi_open_references(p2p_method_context *m, const char *name, double rate, unsigned flags,
                                p2p_collective **out);

/** Fails with P2P_EINVAL if gossip exceeds 1/beta or dual exceeds gossip. */
p2p_status p2pi_check_gains(const p2p_method_context *m, double gossip, double dual);

/** x -= gossip sum_j w_ij (e_i - e_j). */
p2p_status p2pi_consensus_step(p2p_method_context *m, p2p_collective *e, double gossip);

/** Point function for the gradient at x_{k+1}, with the minibatch of the next round. */
p2p_view p2pi_at_new_x(void *self, p2p_method_context *m);

/**
 * held = own - flows, for a method that conserves a sum over the swarm, such as gradient tracking or average consensus
 * (flow updating). A flow is the net amount that this node has passed along an edge, so the sum is conserved even if
 * an edge fails. If flows is NULL, held is unchanged.
 */
void p2pi_flows_settle(const p2p_method_context *m, const p2p_duals *flows, p2p_vec own, p2p_vec held);

/** The variant of its round that a method selected in `start`. The callbacks receive `state` as their instance. */
typedef struct {
    const p2p_stage *stage;
    void *state;
} p2pi_chosen_round;

#define P2PI_FORWARD(type, result, function)                                                                         \
    static result forward_##function(void *instance, p2p_method_context *m)                                          \
    {                                                                                                                \
        const type *self = instance;                                                                                 \
        return self->round.stage->function(self->round.state, m);                                                    \
    }
/** Define `list` for P2PI_STAGES: one stage, without receive_point, that forwards to the member `round` of `type`. */
#define P2PI_FORWARD_STAGES(type, list)                                                                              \
    P2PI_FORWARD(type, p2p_view, send_point)                                                                         \
    P2PI_FORWARD(type, p2p_status, send)                                                                             \
    P2PI_FORWARD(type, p2p_status, receive)                                                                          \
    static const p2p_stage list[] = { { forward_send_point, forward_send, NULL, forward_receive } }

/** Result of p2p_collective_laplacian that the method does not need. */
#define P2PI_UNWANTED(m) ((p2p_vec){ NULL, (m)->x.dim, (m)->x.type })

#define P2PI_OPTION_GOSSIP(type) P2PI_GAIN("gossip", "(0", NULL, "consensus step size, at most 1/beta", type, gossip)
#define P2PI_OPTIONS_GAINS(type)                                                                                     \
    P2PI_OPTION_GOSSIP(type),                                                                                        \
        P2PI_GAIN("dual", "(0", NULL, "step size of the dual update, at most gossip", type, dual)
#define P2PI_OPTIONS_RANGE(type, decay_default)                                                                      \
    P2PI_REAL("decay", decay_default, "(1/2", "1)", "factor by which the quantiser's range shrinks in each round",   \
              type, decay),                                                                                          \
        P2PI_POSITIVE("scale", "auto", "initial range of the quantiser", type, scale)
#define P2PI_OPTION_REGULARISER                                                                                      \
    P2PI_TEXT(                                                                                                       \
        "prox", "none",                                                                                              \
        "shared regulariser or constraint: none, l1:lambda=, (box:lo=,hi=), orthant, ball:r=, l1-ball:r=, simplex",  \
        p2p_method_options, prox)

#endif
