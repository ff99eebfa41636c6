#include "start/choose/situation.h"

#include "core/base/sized.h"
#include "core/problem/bound.h"
#include "core/problem/scales.h"
#include "core/swarm/run_plan.h"
#include "core/swarm/tolerate.h"
#include "tables/data/origin.h"
#include "tables/problems/built_in.h"
#include "tables/statistics/families.h"

#include <math.h>
#include <p2popt/compressor.h>
#include <string.h>

/* A node stores several Hessians for each edge. */
enum { HESSIAN_DIM_MAX = 1024, ASSUMED_DIM = 1000, ASSUMED_SAMPLES = 1000 };

/* If the mean scale is at most this multiple of the least one, a method without scales can still be the fastest. */
enum { SIMILAR_SCALES = 4 };

/* Sites that are connected by the internet: 10 Mbit/s and 30 ms. */
static const double assumed_line = 1.25e6, assumed_latency = 0.03;

bool
p2pi_situation_is_given(const p2pi_situation *self, const char *key)
{
    for (const char *const *given = self->choice.given; given != NULL && *given != NULL; given++)
        if (strcmp(*given, key) == 0)
            return true;
    return false;
}

/* A mixing rule belongs to a graph, so it fixes the default topology. */
bool
p2pi_situation_topology_is_free(const p2pi_situation *self)
{
    return !p2pi_situation_is_given(self, "topology") && !p2pi_situation_is_given(self, "mixing") &&
           !self->choice.one_vector;
}

/* ---- the problem */

static unsigned
flags_of_problem(p2p_problem *problem)
{
    const unsigned traits = problem->vt != NULL ? problem->vt->traits : 0;
    const unsigned of_row = problem->vt != NULL ? problem->vt->flags : 0;
    const unsigned has = p2p_problem_flags(problem);
    const unsigned flags = has & P2P_PROBLEM_PROX ? P2PI_IF_PROX : 0;
    const unsigned convex = P2PI_IF_CONVEX | (p2p_problem_dim(problem) <= HESSIAN_DIM_MAX ? P2PI_IF_HESSIAN : 0);

    if (has & (P2P_PROBLEM_ZERO | P2P_PROBLEM_GAME))
        return flags | (has & P2P_PROBLEM_GAME ? P2PI_IF_GAME : P2PI_IF_AVERAGE);
    if (traits & P2PI_PROBLEM_PIECEWISE)
        return flags | convex;
    if (traits & P2PI_PROBLEM_SMOOTH)
        return flags | convex | P2PI_IF_SMOOTH;
    if ((has | of_row) & P2P_PROBLEM_NETWORK) /* also a network that allows no guess of its step size */
        return flags | P2PI_IF_NETWORK;
    return has & (P2P_PROBLEM_NONCONVEX | P2P_PROBLEM_UPDATES) ? flags : flags | P2PI_IF_CONVEX;
}

/* The first layer has the features. */
static void
add_scales(p2pi_situation *self, p2p_problem *problem, double mu)
{
    const double *scales = p2pi_scales_with_constants(problem);
    const size_t features = problem->layers->rows * problem->layers->cols;
    double least = INFINITY, sum = 0, L, diagonal;

    if (scales == NULL)
        return;
    for (size_t k = 0; k < features; k++) {
        least = fmin(least, scales[k]);
        sum += scales[k];
    }
    self->has_mixed_units = sum / (double)features > SIMILAR_SCALES * least;
    if (mu > 0 && p2pi_problem_scaled_constants(problem, &L, &diagonal) == P2P_OK)
        self->scaled_condition = fmax(1, L / (mu * least * least));
}

/* If no mu holds everywhere, as with an intercept, the Hessian at 0 or the penalty gives an estimate. */
static void
add_condition(p2pi_situation *self, p2p_problem *problem)
{
    double L, mu, radius;

    if (p2p_problem_constants(problem, &L, &mu) != P2P_OK || !(L > 0))
        return;
    if (mu > 0)
        self->flags |= P2PI_IF_STRONG | (self->flags & P2PI_IF_GAME ? 0 : P2PI_IF_CONVEX);
    else if (p2pi_convexity_near(problem, NULL, L, &mu, &radius) != P2P_OK || !(mu > 0))
        mu = problem->intercept.penalty;
    add_scales(self, problem, mu);
    if (mu == 0)
        return;
    self->condition = fmax(1, L / mu);
    self->assumed.condition = 0;
}

/*
 * Without a penalty or without L, correlated columns in odd units are too hard for other methods. Sites with their own
 * tables cannot try a method on all rows first.
 */
static bool
needs_summed_hessian(const p2pi_situation *self, const p2p_problem *problem)
{
    if (problem == NULL || !p2pi_has_coefficient_table(problem))
        return false;
    return self->has_own_tables || p2pi_problem_is_plain(problem) ||
           p2pi_regression_of(problem)->family == P2PI_POISSON;
}

/* The problem has the rows of this many nodes. */
static void
add_problem(p2pi_situation *self, const p2p_swarm *swarm, p2p_problem *problem, size_t nodes)
{
    self->flags |= flags_of_problem(problem) | (needs_summed_hessian(self, problem) ? P2PI_IF_HARD_TABLE : 0);
    self->dim = (double)p2p_problem_dim(problem);
    self->samples = fmax(1, (double)p2p_problem_samples(problem) / (double)nodes);
    self->row_entries = p2pi_problem_row_entries(problem);
    self->assumed.dim = 0;
    self->has_unrelated_operators = p2pi_has_unrelated_operators(problem);
    self->is_table = problem->data != NULL;
    self->has_metric =
        p2p_problem_dim(problem) <= P2PI_SMALL_MOST && p2pi_plan_offers_metric(&swarm->values, problem, 0);
    add_condition(self, problem);
}

/*
 * Two made-up rows, or one for a matrix, show only the kind of the problem. If they do not fit its options, such as the
 * positive class, the name alone counts. No Hessians are sent, because their size is unknown.
 */
static p2p_status
assume_problem(p2pi_situation *self, const p2p_spec *spec, const char *path)
{
    double zero_one[] = { 0, 1 };
    p2p_problem *problem = NULL;
    p2pi_origin origin;
    p2p_data *data;

    P2P_TRY(p2p_data_from_dense(&data, spec->traits & P2P_SPEC_VALUES ? 1 : 2, 1, zero_one, zero_one));
    data->whole->is_user_table = p2pi_origin_find(&origin, path) == P2P_OK && p2pi_origin_is_user_table(&origin);
    if (p2p_problem_new(&problem, spec->s, data, P2P_F64, 0, 1, 0) == P2P_OK ||
        p2p_problem_new(&problem, spec->row->name, data, P2P_F64, 0, 1, 0) == P2P_OK)
        self->flags |= flags_of_problem(problem) & ~(unsigned)P2PI_IF_HESSIAN;
    if (data->whole->is_user_table && needs_summed_hessian(self, problem))
        self->flags |= P2PI_IF_HARD_TABLE;
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
    return P2P_OK;
}

/* The nodes report a problem that cannot be opened. */
static p2p_status
add_problem_of_keys(p2pi_situation *self, const p2p_swarm *swarm)
{
    const char *path = p2p_swarm_get(swarm, "data");
    const p2p_spec *spec = &swarm->values.problem;
    const size_t nodes = self->choice.nodes;
    p2p_problem *problem = NULL;
    p2p_data *data = NULL;

    if (*path == '\0')
        self->flags |= P2PI_IF_PROGRAM | P2PI_IF_NOISE;
    const bool is_readable = *path == '\0' || p2p_data_read(&data, path, NULL) == P2P_OK;
    if (is_readable && p2p_problem_new(&problem, spec->s, data, P2P_F64, 0, data != NULL ? 1 : nodes,
                                       (uint64_t)swarm->values.seed) == P2P_OK)
        add_problem(self, swarm, problem, self->has_own_tables ? 1 : nodes);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
    return self->assumed.dim && *path != '\0' ? assume_problem(self, spec, path) : P2P_OK;
}

/* ---- the other keys */

/* Quantisers suit Hessians, and so do sparsifiers that keep enough of the largest entries. */
static bool
suits_hessians(const p2p_compressor_constants *c)
{
    if (!(c->traits & (P2P_LOSSLESS | P2P_UNBIASED | P2P_CONTRACTIVE)) || (c->traits & (P2P_LINEAR | P2P_STATEFUL)))
        return false;
    return !(c->traits & P2P_SPARSE) || (!(c->traits & P2P_RANDOM) && c->delta >= 0.09);
}

/* The nodes report a compressor that does not fit the dimension. */
static unsigned
flags_of_compressor(const p2p_spec *spec, double dim)
{
    const p2p_shape shape = { (size_t)dim, P2P_F64, 1 };
    unsigned flags = P2PI_IF_LOSSY | P2PI_IF_COARSE;
    const p2p_compressor_constants *c;
    p2p_compressor *compressor;

    if (spec->row != NULL && !(spec->traits & P2P_SPEC_COMPRESSES))
        return P2PI_IF_HESSIAN;
    if (p2p_compressor_new(&compressor, spec->s, &shape) != P2P_OK)
        return flags;
    c = p2p_compressor_constants_of(compressor);
    flags |= c->traits & P2P_UNBIASED ? P2PI_IF_UNBIASED : 0;
    flags |= suits_hessians(c) ? P2PI_IF_HESSIAN : 0;
    flags |= (c->traits & (P2P_ABSOLUTE | P2P_UNBIASED | P2P_CONTRACTIVE)) == P2P_ABSOLUTE ? P2PI_IF_RANGE : 0;
    flags &= p2pi_plan_suits_momentum(spec, shape.dim) ? ~(unsigned)P2PI_IF_COARSE : ~0u;
    p2p_compressor_destroy(&compressor);
    return flags;
}

static bool
differs(const p2p_swarm *swarm, const char *key, const char *usual)
{
    return strcmp(p2p_swarm_get(swarm, key), usual) != 0 && strcmp(p2p_swarm_get(swarm, key), "0") != 0;
}

static bool
allows_tree(const p2pi_situation *self, const p2p_swarm *swarm)
{
    const unsigned needs = P2PI_IF_CONVEX | P2PI_IF_WHOLE | P2PI_IF_FINITE;
    const bool is_trusted = swarm->values.tolerate == 0 && !self->choice.is_attacked;

    return (self->flags & needs) == needs && is_trusted && self->compressor == NULL &&
           !differs(swarm, "mixing", "auto");
}

/* Each failure restarts a tree. In a larger or deeper one, rare failures cost its lead (doc/PERFORMANCE.md). */
enum { TREE_NODES_MAX = 16, TREE_DIAMETER_MAX = 4 };

/* A tree has no scales and no step size, and its sketches are differences of gradients. */
bool
p2pi_situation_suits_tree(const p2pi_situation *self, const p2p_topology_figures *graph)
{
    const unsigned needs = P2PI_IF_SMOOTH | P2PI_IF_DOUBLE | P2PI_IF_RELIABLE;
    const bool is_known_table = self->is_table && !self->assumed.condition && !self->has_mixed_units;

    if (graph->nodes > TREE_NODES_MAX || graph->diameter > TREE_DIAMETER_MAX || (self->facts & P2PI_RUN_STEP))
        return false;
    return is_known_table && (self->flags & needs) == needs;
}

static void
add_keys(p2pi_situation *self, const p2p_swarm *swarm)
{
    const double batch = (double)swarm->values.batch;
    const bool whole =
        !differs(swarm, "granularity", "model") && !differs(swarm, "layer", "") && !differs(swarm, "part", "auto");
    unsigned of_compressor = P2PI_IF_HESSIAN;

    if (p2pi_situation_is_given(self, "compressor")) {
        self->compressor = p2p_swarm_get(swarm, "compressor");
        of_compressor = flags_of_compressor(&swarm->values.compressor, self->dim);
    }
    if (!whole || !(of_compressor & P2PI_IF_HESSIAN))
        self->flags &= ~(unsigned)P2PI_IF_HESSIAN;
    self->flags |= of_compressor & ~(unsigned)P2PI_IF_HESSIAN;
    self->flags |= whole ? P2PI_IF_WHOLE : 0;
    self->flags |= differs(swarm, "layer", "") ? P2PI_IF_COARSE : 0;
    self->flags |= batch > 0 ? P2PI_IF_NOISE : 0;
    self->flags |= swarm->values.aggregator.traits & P2P_SPEC_ROBUST ? P2PI_IF_ROBUST : 0;
    self->flags |= swarm->values.is_service ? 0 : P2PI_IF_FINITE;
    self->flags |= allows_tree(self, swarm) ? P2PI_IF_TREE : 0;
    self->flags |= swarm->values.channel.traits & P2P_SPEC_NOISY ? P2PI_IF_CHANNEL : 0;
    if (batch > 0 || ((self->flags & P2PI_IF_NETWORK) && !p2pi_situation_is_given(self, "batch")))
        self->samples = fmin(self->samples, batch > 0 ? batch : P2PI_NETWORK_BATCH);
    self->every = swarm->values.every;
    self->flags |= self->every > 0 ? P2PI_IF_PACED : 0;
    self->flags |= isinf(swarm->values.patience_seconds) ? 0 : P2PI_IF_PATIENT;
    self->entry = differs(swarm, "dtype", "f64") ? sizeof(float) : sizeof(double);
    self->flags |= self->entry == sizeof(double) ? P2PI_IF_DOUBLE : 0;
}

/* ---- the network */

/* The simulator reports a wrong spec. */
static void
add_links(p2pi_situation *self)
{
    p2p_sim_links *links = &self->links;

    links->size = sizeof *links;
    if (self->choice.transport != NULL)
        p2p_sim_links_parse(self->choice.transport, links);
    if (self->choice.latency > 0 || self->choice.bandwidth > 0) {
        links->latency = self->choice.latency;
        links->line = self->choice.bandwidth;
    } else if (links->latency == 0 && links->bandwidth == 0 && links->line == 0) {
        links->latency = assumed_latency;
        links->line = assumed_line;
        self->assumed.links = 1;
    }
    links->line = links->line > 0 ? links->line : INFINITY;
    links->bandwidth = links->bandwidth > 0 ? links->bandwidth : INFINITY;
    self->flags |= links->churn > 0 || links->loss > 0 || links->cut > 0 ? 0 : P2PI_IF_RELIABLE;
}

static unsigned
flags_of_graph(const p2pi_situation *self, const p2p_topology *topology)
{
    const size_t n = self->graph.nodes, edges = self->graph.edges;
    const unsigned has = p2p_topology_traits(topology);
    const bool robust = (self->flags & (P2PI_IF_ROBUST | P2PI_IF_AVERAGE | P2PI_IF_GAME)) == P2PI_IF_ROBUST;

    if (has != 0)
        return P2PI_IF_CHANGING | (has & P2P_TOPOLOGY_PUSH ? P2PI_IF_PUSH : 0);
    if (2 * edges == n * (n - 1))
        return P2PI_IF_ROOT;
    if (edges == n - 1 && p2p_topology_at(topology, 0).degree == n - 1)
        return P2PI_IF_ROOT | (robust ? P2PI_IF_SERVER : 0);
    return 0;
}

static p2p_status
add_graph(p2pi_situation *self, const p2p_swarm *swarm)
{
    p2p_topology *topology;
    p2p_status st;

    if (p2pi_situation_topology_is_free(self) && !(self->facts & P2PI_RUN_TOLERATE)) {
        self->flags |= P2PI_IF_ROOT;
        return P2P_OK;
    }
    st = p2p_topology_new(&topology, p2p_swarm_get(swarm, "topology"), p2p_swarm_get(swarm, "mixing"),
                          self->choice.nodes, (uint64_t)swarm->values.seed);
    if (st == P2P_OK)
        st = p2p_topology_measure(topology, &self->graph);
    if (st == P2P_OK)
        self->flags |= flags_of_graph(self, topology);
    if (p2pi_situation_is_given(self, "mixing")) /* a method with a root would refuse it */
        self->flags &= ~(unsigned)(P2PI_IF_ROOT | P2PI_IF_SERVER);
    p2p_topology_destroy(&topology);
    return st;
}

/* The choice gives a network minibatches. */
static bool
trains(const p2pi_situation *self)
{
    const bool gets_batch = (self->flags & P2PI_IF_NETWORK) && !p2pi_situation_is_given(self, "batch");

    return p2pi_plan_trains(self->facts | (gets_batch ? P2PI_RUN_BATCH : 0));
}

p2p_status
p2pi_situation_find(p2pi_situation *out, const p2p_swarm *swarm, const p2p_choice *choice)
{
    *out = (p2pi_situation){ .dim = ASSUMED_DIM,
                             .samples = ASSUMED_SAMPLES,
                             .row_entries = ASSUMED_DIM,
                             .condition = P2PI_ASSUMED_CONDITION,
                             .scaled_condition = INFINITY,
                             .has_own_tables = (swarm->values.shard.traits & P2P_SPEC_OWN_TABLES) != 0,
                             .assumed = { .dim = 1, .condition = 1 } };
    P2P_TRY(
        p2pi_sized_read("p2p_choice", choice, P2PI_SIZE_WITH(p2p_choice, reason), &out->choice, sizeof out->choice));
    if (out->choice.nodes == 0)
        return p2p_fail(P2P_EINVAL, "p2p_choice: 0 nodes: expected at least 1");
    if (out->choice.problem != NULL)
        add_problem(out, swarm, out->choice.problem, 1);
    else
        P2P_TRY(add_problem_of_keys(out, swarm));
    out->flags |= out->choice.one_vector ? P2PI_IF_PROFILE : 0;
    out->is_encrypted = swarm->values.security == P2PI_SECURITY_CURVE;
    out->facts = p2pi_plan_facts(swarm, out->choice.problem) | P2PI_RUN_CHOICE;
    out->facts |= out->flags & P2PI_IF_GAME ? P2PI_RUN_GAME : 0;
    out->facts |= out->flags & P2PI_IF_AVERAGE ? P2PI_RUN_AVERAGE : 0;
    add_keys(out, swarm);
    add_links(out);
    P2P_TRY(add_graph(out, swarm));
    out->flags |= trains(out) ? P2PI_IF_TRAINS : 0;
    return P2P_OK;
}
