/*
 * Asynchronous randomised gossip, similar to AD-PSGD. When a node has a gradient, it starts an exchange with one
 * neighbour.
 *
 *     g = g_i(x_i);  x_i and x_j both to their mean;  x_i <- x_i - step_k g,  step_k = step / (1 + decay k)
 *
 * k counts the rounds of this node. There are no common rounds, and no node waits. With a constant step size, x ends
 * in a neighbourhood of the optimum, as in dgd. A node that computes more often has more weight in the result. The
 * collective (P2P_PAIRWISE) moves both nodes to their mean, even if they change x in the meantime.
 *
 * Sources: Boyd, Ghosh, Prabhakar, Shah, IEEE Trans. Inf. Theory 52(6), 2006; Lian, Zhang, Zhang, Liu, ICML 2018,
 * arXiv:1710.06952.
 */
#include "method/automatic.h"

typedef struct {
    p2p_method_options common;
    p2p_collective *pair;
} pairwise;

static p2p_status
pairwise_send(void *instance, p2p_context *m)
{
    pairwise *self = instance;
    p2p_status st = p2p_send(m, self->pair, p2p_view_of(m->x));

    if (st == P2P_OK)
        p2p_vec_axpy(m->x, -m->step, p2p_view_of(m->g));
    return st;
}

static p2p_status
pairwise_start(void *instance, p2p_context *m)
{
    pairwise *self = instance;
    const int automatic = p2p_is_auto(m->step);
    p2p_status st = p2p_auto_step(m, 0.5, 1.5);

    if (st != P2P_OK)
        return st;
    if (automatic)
        m->decay = m->step * m->setting->convexity / 2; /* the step size approaches 2 / (mu k) */
    return p2pi_open_plain(m, &self->pair, P2P_PAIRWISE, 0);
}

static const p2p_option options[] = { P2PI_OPTION_STEP("step size of a node's round 0"),
                                      P2PI_OPTION_SLOWING("decay", "auto"), P2PI_END };
static const p2p_stage stages[] = { { p2pi_at_x, pairwise_send, NULL, NULL } };
P2PI_METHOD(pairwise, pairwise, pair, "pairwise", "asynchronous gossip between random pairs, in which no node waits",
            "arXiv:1710.06952", options, .start = pairwise_start, .compressor = "identity", P2PI_STAGES(stages));
