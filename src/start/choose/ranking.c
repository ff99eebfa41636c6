#include "start/choose/ranking.h"

#include "core/swarm/run_plan.h"

#include <p2popt/unstable/spec_traits.h>
#include <p2popt/unstable/topology_details.h>
#include <string.h>

/* The connections of a complete graph grow with the square of its nodes. */
enum { COMPLETE_NODES_MAX = 16, GRAPHS_MAX = 3 };
enum { LOCAL_STEPS_MAX = 16 };

/* Another method must be faster by this factor than compressed gossip, which needs few bytes and few edges. */
static const double preference = 2;

typedef struct {
    const p2pi_situation *situation;
    double timeout;
    p2pi_estimate *best;
    struct {
        const char *name;
        p2p_topology_figures figures;
    } measured[GRAPHS_MAX];
} ranking;

/* Only the user may ask for a server, or for edges that change. */
static bool
is_eligible(const p2pi_situation *situation, const char *topology)
{
    if (strcmp(topology, "complete") == 0)
        return situation->choice.nodes <= COMPLETE_NODES_MAX ||
               (situation->flags & (P2PI_IF_ROBUST | P2PI_IF_CHANNEL | P2PI_IF_PACED));
    return strcmp(topology, "star") != 0 && strcmp(topology, "one-peer") != 0;
}

static p2p_status
figures_of(ranking *self, const char *name, p2p_topology_figures *out)
{
    p2p_topology *topology = NULL;
    p2p_status st = P2P_OK;
    size_t i = 0;

    while (i + 1 < GRAPHS_MAX && self->measured[i].name != NULL && self->measured[i].name != name)
        i++;
    if (self->measured[i].name != name) {
        st = p2p_topology_new(&topology, name, "auto", self->situation->choice.nodes, 0);
        if (st == P2P_OK)
            st = p2p_topology_measure(topology, &self->measured[i].figures);
    }
    p2p_topology_destroy(&topology);
    self->measured[i].name = name;
    *out = self->measured[i].figures;
    return st;
}

static bool
is_compressed_gossip(const p2pi_plan *plan)
{
    const p2pi_law law = plan->law;

    if (law == P2PI_LAW_TREE)
        return false;
    return plan->compresses && law != P2PI_LAW_NEWTON && law != P2PI_LAW_CENTRAL && law != P2PI_LAW_LOCAL_CORRECTED;
}

static bool
trains(const p2pi_estimate *e)
{
    return e->candidate->law == P2PI_LAW_TRAINING;
}

static double
score_of(const p2pi_estimate *e)
{
    if (e->is_late)
        return e->cost.hop;
    return e->cost.seconds * (e->is_preferred ? 1 : preference);
}

/*
 * The graphs of a candidate become sparser, and tolerate fewer failures, so a later one must save a tenth. The other
 * margin keeps the last digits of an eigenvalue from deciding a tie.
 */
static bool
beats(const p2pi_estimate *a, const p2pi_estimate *b)
{
    if (b->candidate != NULL && trains(a) != trains(b)) /* the other laws ignore the noise */
        return trains(a);
    if (b->candidate == NULL || a->is_late != b->is_late)
        return b->candidate == NULL || b->is_late;
    return score_of(a) < score_of(b) * (a->candidate == b->candidate ? 0.9 : 1 - 1e-6);
}

static void
insert(p2pi_estimate best[2], const p2pi_estimate *e)
{
    const bool other = best[0].candidate != NULL && strcmp(best[0].candidate->method, e->candidate->method) != 0;

    if (beats(e, &best[0])) {
        if (other)
            best[1] = best[0];
        best[0] = *e;
    } else if (other && beats(e, &best[1]))
        best[1] = *e;
}

/* Local steps cost accuracy if the shards differ, most of all on a slow graph. Twice as many must nearly halve the time. */
static void
choose_local_steps(const p2pi_situation *is, p2pi_plan *plan)
{
    while (plan->local_steps < LOCAL_STEPS_MAX) {
        p2pi_plan more = *plan;

        more.local_steps *= 2;
        if (p2pi_cost_of(is, &more).seconds > 0.6 * p2pi_cost_of(is, plan).seconds)
            return;
        *plan = more;
    }
}

static p2p_status
estimate(void *user, const p2pi_candidate *c, const char *topology)
{
    ranking *self = user;
    const p2pi_situation *is = self->situation;
    const char *compressor = is->compressor != NULL ? is->compressor : c->compressor;
    p2pi_plan plan = { c->law,     c->local_steps,
                       compressor, (p2p_spec_traits("compressor", compressor) & P2P_SPEC_COMPRESSES) != 0,
                       is->graph,  (p2p_spec_traits("method", c->method) & P2P_SPEC_SCALES) != 0 };
    p2pi_estimate e = { c, plan.compressor, topology, .is_preferred = is_compressed_gossip(&plan) };

    if (c->law == P2PI_LAW_NONE || !is_eligible(is, topology))
        return P2P_OK;
    if (*topology != '\0')
        P2P_TRY(figures_of(self, topology, &plan.graph));
    if (c->law == P2PI_LAW_TREE && !p2pi_situation_suits_tree(is, &plan.graph))
        return P2P_OK;
    if (trains(&e) && !(is->flags & P2PI_IF_PROGRAM))
        choose_local_steps(is, &plan);
    e.local_steps = plan.local_steps;
    e.cost = p2pi_cost_of(is, &plan);
    e.is_late = 2 * e.cost.hop > self->timeout;
    insert(self->best, &e);
    return P2P_OK;
}

p2p_status
p2pi_rank(const p2pi_situation *situation, double timeout, p2pi_estimate best[2])
{
    ranking self = { .situation = situation, .timeout = timeout, .best = best };

    best[0] = best[1] = (p2pi_estimate){ .candidate = NULL };
    return p2pi_candidates_visit(situation, estimate, &self);
}
