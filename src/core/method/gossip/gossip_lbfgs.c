/*
 * gossip-lbfgs and tree-lbfgs: L-BFGS at every node, on quantised gradient innovations and sketches of the Hessians.
 * core/lbfgs/lbfgs_replica.h has the method, and this file connects it to the engine and to one of two routes.
 *
 * A small swarm relays each message to all nodes, so on a complete graph a trip is one round. A large one, and
 * tree-lbfgs always, sums the messages up a spanning tree, whose root sends the total down as one more message.
 *
 * The method ends a run with a verdict of its own, or else hands over to acold
 * (core/node/protocol/rounds/hand_over.h).
 */
#include "core/lbfgs/lbfgs_replica.h"
#include "core/method/automatic.h"
#include "core/problem/limits.h"

#include <math.h>
#include <p2popt/unstable/method_details.h>
#include <sys/param.h>

/*
 * Relaying halves the rounds of a trip, but each node must decode the vectors of all others. In the simulator, it
 * was faster up to so many nodes and entries of all their vectors, and on a small complete graph at any size.
 */
enum { RELAYED_NODES_MAX = 64, RELAYED_ENTRIES_MAX = 1 << 17, COMPLETE_NODES_MAX = 8 };
/* Rounds after which an endless run continues without a silent member. Most broken connections return sooner. */
enum { PATIENCE = 32 };

typedef struct {
    p2p_method_options options;
    int64_t memory;

    p2p_method_context *m;
    p2p_collective *trips;
    p2pi_lbfgs_replica replica;
    size_t neighbours;
    bool is_relayed;
    double loss;     /* from an application-driven loop, at the requested point; NaN: none */
    bool is_waiting; /* for the gradient that the replica has requested */
} gossip_lbfgs;

/* ---- rounds */

/*
 * An application-driven loop may count its requests, or exchange means in them. Each round therefore has exactly one
 * that is no probe, even if the trip needs none. Test: test_loops_of_the_default_stay_in_step.
 */
static p2p_view
next_point(void *instance, p2p_method_context *m)
{
    gossip_lbfgs *self = instance;
    const p2p_run_info *run = m->setting;

    if (m->round == 0 && m->pass == 0)
        p2pi_replica_start(&self->replica, p2p_view_of(m->x));
    if (m->pass == 0)
        p2pi_replica_round(&self->replica,
                           p2p_random_open(run->seed, (uint32_t)run->rank, m->round, P2P_STREAM_METHOD));
    const p2pi_local_need need = self->replica.local.need;
    const bool is_filler = run->is_app_driven && m->pass == 0 && need != P2PI_NEEDS_TRIAL;

    self->is_waiting = need != P2PI_NEEDS_NOTHING && !is_filler;
    self->loss = NAN;
    m->loss = need == P2PI_NEEDS_TRIAL || need == P2PI_NEEDS_WALK_POINT ? &self->loss : NULL;
    m->probes = m->pass > 0;
    return is_filler ? p2p_view_of(m->x) : p2pi_local_terms_point(&self->replica.local);
}

static p2p_status
advance(void *instance, p2p_method_context *m)
{
    gossip_lbfgs *self = instance;

    m->loss = NULL;
    if (self->is_waiting) {
        p2pi_local_terms_take(&self->replica.local, p2p_view_of(m->g), self->loss);
        if (p2pi_replica_cannot_begin(&self->replica))
            return p2p_fail(P2P_EDIVERGED, "%s: the gradient of round %u is not finite, or too large",
                            m->setting->method, (unsigned)m->round);
    }
    const bool needs_gradient = self->replica.local.need != P2PI_NEEDS_NOTHING;

    p2p_method_set_passes(m, m->pass + 1 + needs_gradient);
    if (needs_gradient)
        return P2P_OK;
    p2pi_replica_end_terms(&self->replica);
    return p2p_collective_send(m, self->trips, P2P_NO_VECTOR);
}

static void
conclude(const void *instance, p2p_conclusion *out)
{
    const gossip_lbfgs *self = instance;
    const p2pi_lbfgs_replica *replica = &self->replica;
    const p2pi_lbfgs_result *result = &replica->verdict.result;

    if (result->measure != P2P_MEASURE_NONE) {
        out->bound = result->optimality;
        out->value = result->value;
        out->nodes = self->m->setting->nodes;
        out->measure = result->measure;
        out->goal = result->goal;
    }
    out->passes = result->passes;
    out->gradient = p2p_view_of(replica->local.at_b);
    out->awaits_others = !replica->is_acknowledged;
    out->defers_checks = !p2pi_replica_gives_up(replica);
    out->delay = p2pi_rate_monitor_delay(&replica->s->rate, self->m->setting->diameter);
    out->least_curvature = p2pi_problem_is_built_in(self->m->problem) ? 0 : replica->model.head->flattest;
    out->successor_start = p2pi_lbfgs_verdict_start_of_checks(&replica->verdict);
}

/* ---- the route. Relays have a reference for each rank, and a tree for each neighbour, this node and the total */

static void
begin_tree(void *instance, const p2p_tree *tree)
{
    gossip_lbfgs *self = instance;

    self->neighbours = tree->neighbours;
    p2pi_replica_regroup(&self->replica, tree->nodes);
}

static size_t
write_up(void *instance, uint8_t *out)
{
    gossip_lbfgs *self = instance;

    if (self->is_relayed)
        return p2pi_replica_write(&self->replica, self->m->setting->rank, P2PI_TO_EVERYONE, out);
    return p2pi_replica_write(&self->replica, self->neighbours, P2PI_TO_PARENT, out);
}

static p2p_status
merge(void *instance, size_t source, const uint8_t *bytes, size_t len)
{
    gossip_lbfgs *self = instance;

    return p2pi_replica_read(&self->replica, source, bytes, len);
}

static void
finish_trip(void *instance)
{
    gossip_lbfgs *self = instance;
    const uint32_t mismatches = self->replica.s->mismatches;

    p2pi_replica_finish(&self->replica);
    p2pi_assign(self->m->x, self->replica.model.b);
    if (self->replica.s->mismatches > MAX(mismatches, 1))
        p2p_method_warn(self->m, "the nodes have computed different steps again, and restart from a common point; "
                                 "check that none was built with -ffast-math or with fused multiply-adds");
}

static size_t
write_down(void *instance, uint8_t *out)
{
    gossip_lbfgs *self = instance;

    return p2pi_replica_write(&self->replica, self->neighbours + 1, P2PI_TO_EVERYONE, out);
}

static p2p_status
take_down(void *instance, const uint8_t *bytes, size_t len)
{
    gossip_lbfgs *self = instance;

    P2P_TRY(merge(self, self->neighbours + 1, bytes, len));
    finish_trip(self);
    return P2P_OK;
}

/* ---- start */

static void *
take_memory(void *m, const char *name, size_t bytes)
{
    return name != NULL ? p2p_state_bytes(m, name, bytes) : p2p_method_alloc(m, bytes);
}

static p2p_status
open_route(gossip_lbfgs *self, p2p_method_context *m)
{
    const p2p_tree_functions tree = { .self = self,
                                      .longest_up = p2pi_replica_bound(&self->replica),
                                      .longest_down = p2pi_replica_bound(&self->replica),
                                      .begin = begin_tree,
                                      .merge = merge,
                                      .up = write_up,
                                      .turn = write_down,
                                      .down = take_down,
                                      .exchanged = self->is_relayed ? finish_trip : NULL,
                                      .patience = m->setting->tolerance == 0 ? PATIENCE : 0 };
    const p2p_collective_config config = {
        .size = sizeof config, .name = "tree", .route = P2P_ROUTE_TREE, .compressor = "identity", .tree = &tree
    };

    return p2p_collective_open(m, &self->trips, &config);
}

static p2p_status
start_tree(void *instance, p2p_method_context *m)
{
    const unsigned others = P2P_PROBLEM_PSEUDO_GRADIENT | P2P_PROBLEM_NEURAL_NETWORK | P2P_PROBLEM_CONSENSUS;
    gossip_lbfgs *self = instance;
    p2pi_lbfgs_memory memory = { .take = take_memory, .user = m, .dim = m->x.dim };
    const p2pi_replica_config config = { .problem = m->problem,
                                         .start = p2p_view_of(m->x),
                                         .nodes = m->setting->nodes,
                                         .budget = (size_t)MIN((uint64_t)self->memory, SIZE_MAX),
                                         .tolerance = m->setting->tolerance };

    if ((p2p_problem_flags(m->problem) & others) || !p2pi_is_separable_minimisation(m->problem))
        return p2p_fail(P2P_ENOTSUP,
                        "method \"%s\" needs the gradients of a smooth problem with at most bounds and a 1-norm, "
                        "which \"%s\" does not provide",
                        m->setting->method, p2p_problem_spec(m->problem));
    self->m = m;
    m->explores = 1;
    P2P_TRY(p2pi_need_all_samples(m));
    P2P_TRY(p2pi_replica_init(&self->replica, &config, &memory));
    P2P_TRY(open_route(self, m));
    return p2pi_replica_connect(&self->replica, self->is_relayed ? config.nodes : self->neighbours + 2, &memory);
}

static p2p_status
start_gossip(void *instance, p2p_method_context *m)
{
    gossip_lbfgs *self = instance;
    const size_t nodes = m->setting->nodes;
    const bool is_small_and_complete = m->setting->roots == nodes && nodes <= COMPLETE_NODES_MAX;

    self->is_relayed =
        is_small_and_complete || (nodes <= RELAYED_NODES_MAX && m->x.dim <= RELAYED_ENTRIES_MAX / nodes);
    return start_tree(self, m);
}

/* ---- options and vtables */

static const p2p_stage stages[] = { { .send_point = next_point, .send = advance } };
static const p2p_option options[] = { P2PI_OPTION(P2P_OPT_SIZE, "memory", "256MB", "0", NULL,
                                                  "budget per node for sketches and curvature pairs", gossip_lbfgs,
                                                  memory),
                                      P2PI_END };
enum {
    TRAITS = P2P_METHOD_EXACT | P2P_METHOD_SECOND_ORDER | P2P_METHOD_PROX | P2P_METHOD_IGNORES_CONSTANTS |
             P2PI_METHOD_HANDS_OVER
};

P2PI_METHOD(gossip_lbfgs, gossip_lbfgs, m, "gossip-lbfgs",
            "L-BFGS at every node, on compressed innovations and Hessian sketches", "arXiv:2110.02820", options,
            .traits = TRAITS, .start = start_gossip, P2PI_STAGES(stages), .compressor = P2P_COMPRESSOR_AUTO,
            .conclude = conclude);
P2PI_METHOD(tree_lbfgs, gossip_lbfgs, m, "tree-lbfgs", "gossip-lbfgs with sums over a spanning tree",
            "arXiv:2110.02820", options, .traits = TRAITS, .start = start_tree, P2PI_STAGES(stages),
            .compressor = P2P_COMPRESSOR_AUTO, .conclude = conclude);
