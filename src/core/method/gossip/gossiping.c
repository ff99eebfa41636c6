/* Collectives, options and state that several gossip methods share (gossiping.h). */
#include "core/method/gossip/gossiping.h"

#include <p2popt/unstable/method_details.h>

p2p_status
p2pi_open_references(p2p_method_context *m, const char *name, double rate, unsigned flags, p2p_collective **out)
{
    const p2p_collective_config config = { .name = name,
                                           .memory = P2P_MEMORY_REFERENCE,
                                           .rate = rate,
                                           .gain = 1,
                                           .flags = P2P_COLLECTIVE_AGGREGATED | flags };

    return p2p_collective_open(m, out, &config);
}

p2p_status
p2pi_check_gains(const p2p_method_context *m, double gossip, double dual)
{
    P2P_TRY(p2pi_check_gossip(m, gossip));
    if (!(dual > gossip))
        return P2P_OK;
    return p2p_fail(P2P_EINVAL, "method \"%s\": dual=%g: expected a number above 0 and at most gossip = %g",
                    m->setting->method, dual, gossip);
}

p2p_view
p2pi_at_new_x(void *self, p2p_method_context *m)
{
    m->draw = m->round + 1;
    return p2pi_at_x(self, m);
}

void
p2pi_flows_settle(const p2p_method_context *m, const p2p_duals *flows, p2p_vec own, p2p_vec held)
{
    if (flows != NULL)
        p2p_vec_sub(held, p2p_view_of(own), p2p_duals_sum(m, flows));
}

p2p_status
p2pi_consensus_step(p2p_method_context *m, p2p_collective *e, double gossip)
{
    return p2p_laplacian_into(m, e, 0, NULL, p2p_view_of(m->x), -gossip, m->x);
}
