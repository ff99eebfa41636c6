#include "choose/tolerant_choice.h"

#include "base/text.h"
#include "swarm/tolerate.h"

#include <p2popt/unstable/choice.h>

static p2p_status
set_method(p2p_swarm *swarm, unsigned has, int complete)
{
    if (has & (P2PI_IF_GAME | P2PI_IF_AVERAGE))
        return p2p_fail(P2P_ENOTSUP, "tolerate chooses a method only for a minimisation: name one, such as %s",
                        has & P2PI_IF_GAME ? "d-eg" : "robust-choco");
    if ((has & P2PI_IF_PROX) && !complete)
        return p2p_fail(P2P_ENOTSUP, "tolerate: robust-choco has no proximal step for this problem: use topology "
                                     "complete, or method dgd");
    return p2p_swarm_set(swarm, "method", p2pi_tolerant_method(complete).s);
}

p2p_status
p2pi_tolerant_choice(p2p_swarm *swarm, p2pi_situation *situation)
{
    p2p_choice *choice = &situation->choice;
    const p2pi_description *v = &swarm->values;
    p2p_topology *graph;
    p2p_status st = p2p_topology_new(&graph, v->topology.s, v->mixing.s, choice->nodes, (uint64_t)v->seed);

    if (st == P2P_OK && !p2pi_situation_is_given(situation, "method"))
        st = set_method(swarm, situation->flags, p2pi_graph_is_complete(graph));
    if (st == P2P_OK)
        st = p2pi_tolerate_check(v, graph, &(const char *){ NULL });
    p2p_topology_destroy(&graph);
    choice->reason[0] = '\0';
    p2pi_text_append(choice->reason, sizeof choice->reason, "`method` %s `aggregator` %s `topology` %s", v->method.s,
                     p2p_swarm_get(swarm, "aggregator"), v->topology.s);
    return st;
}
