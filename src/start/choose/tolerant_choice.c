#include "start/choose/tolerant_choice.h"

#include "core/base/text.h"
#include "core/swarm/run_plan.h"
#include "core/swarm/tolerate.h"

#include <p2popt/unstable/choice.h>

p2p_status
p2pi_tolerant_choice(p2p_swarm *swarm, p2pi_situation *situation)
{
    p2p_choice *choice = &situation->choice;
    const p2pi_description *v = &swarm->values;
    const bool names_method = p2pi_situation_is_given(situation, "method");
    p2p_topology *graph;
    p2p_status st = p2p_topology_new(&graph, v->topology.s, v->mixing.s, choice->nodes, (uint64_t)v->seed);

    if (st == P2P_OK && situation->has_unrelated_operators)
        st = p2pi_tolerate_refuse_game(v, names_method);
    if (st == P2P_OK && p2pi_graph_is_complete(graph))
        situation->facts |= P2PI_RUN_COMPLETE;
    if (st == P2P_OK && !names_method)
        st = p2p_swarm_set(swarm, "method", p2pi_plan_default_method(situation->facts)->name);
    if (st == P2P_OK)
        st = p2pi_tolerate_check(v, graph, names_method, &(const char *){ NULL });
    p2p_topology_destroy(&graph);
    p2pi_text_append(choice->reason, sizeof choice->reason, "`method` %s `aggregator` %s `topology` %s", v->method.s,
                     p2p_swarm_get(swarm, "aggregator"), v->topology.s);
    return st;
}
