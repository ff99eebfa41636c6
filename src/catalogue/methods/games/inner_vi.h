/*
 * Common code for variational inequality methods that exploit similarity between the nodes' operators. Node 0 uses
 * its local operator F_0 in place of the mean, and solves the inner problem
 *
 *     F_0(u) + base + (u - c) / step = 0,    c = (1 - p) x + p w
 *
 * over the feasible set. It takes `local` extragradient steps of size eta from u = x. w is a snapshot of x.
 *
 * If node 0 fails on a complete graph, the lowest remaining node takes its place from the next round on.
 */
#ifndef P2PI_INNER_VI_H
#define P2PI_INNER_VI_H

#include "core/method/automatic.h"

/** The instance of the method begins with this struct. */
typedef struct {
    p2p_method_options common;
    double p, delta, eta;
    int64_t local;
    const p2p_stage *stages;
    size_t before;
    size_t solver, lowest; /* node that solves the inner problem in this round; lowest node in the last message */
    bool unsolved;         /* the solver has failed in this round */
    bool follows;          /* eta is automatic, and follows the step size */
    p2p_vec w, base;       /* the method sets them */
    p2p_vec u, c, h;       /* h: half point */
} p2pi_inner_vi;

/** The stage to put in the method's vtable. Each pass runs one of `stages`, or a half step of the inner problem. */
extern const p2p_stage p2pi_inner_stages[1];

/**
 * Choose the automatic delta, step, eta and local, and allocate the vectors. A round runs `before` of the stages,
 * then the inner problem, then `after` more stages.
 */
p2p_status p2pi_inner_start(p2pi_inner_vi *self, p2p_method_context *m, const p2p_stage *stages, size_t before,
                            size_t after);

static inline bool
p2pi_inner_solves(const p2pi_inner_vi *self, const p2p_method_context *m)
{
    return m->setting->rank == self->solver;
}

/**
 * Only the solver sends, by P2P_COLLECTIVE_OPTIONAL gossip. A broadcast cannot do this on a complete graph, where all
 * are roots.
 */
p2p_status p2pi_inner_send(const p2pi_inner_vi *self, p2p_method_context *m, p2p_collective *c, p2p_vec x);
/** z = the vector of the lowest node that has sent one, if any. P2P_ETIMEDOUT: the root of a star has failed. */
p2p_status p2pi_inner_receive(p2pi_inner_vi *self, p2p_method_context *m, p2p_collective *c, p2p_vec z);

#define P2PI_OPTIONS_OUTER                                                                                           \
    P2PI_OPTION_STEP("outer step size"), P2PI_FRACTION("p", "auto", "probability of a new snapshot", p2pi_inner_vi, p)
#define P2PI_OPTIONS_INNER                                                                                           \
    P2PI_POSITIVE("delta", "auto", "largest Lipschitz constant of F_i - F", p2pi_inner_vi, delta),                   \
        P2PI_INT("local", "auto", "1", "1000000", "extragradient steps on the inner problem", p2pi_inner_vi, local), \
        P2PI_POSITIVE("eta", "auto", "step size on the inner problem, below 1/(L + 1/step)", p2pi_inner_vi, eta)

#endif
