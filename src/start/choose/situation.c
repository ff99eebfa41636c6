/*
 * Summarises a swarm for method selection: flags that filter the candidates, and the numbers needed to estimate the
 * round duration.
 */
#include "start/choose/situation.h"

#include "core/base/sized.h"
#include "core/swarm/max_byzantine.h"
#include "core/swarm/run_plan.h"
#include "core/swarm/site_graph.h"
#include "tables/data/origin.h"
#include "tables/problems/built_in.h"

#include <math.h>
#include <p2popt/compressor.h>
#include <string.h>

/* The least contraction constant delta of a sparsifier for Hessians. */
static const double HESSIAN_DELTA_MIN = 0.09;

/* A node stores several Hessians for each edge. */
enum { HESSIAN_DIM_MAX = 1024, ASSUMED_DIM = 1000, ASSUMED_SAMPLES = 1000 };

/* Sites that are connected by the internet: 10 Mbit/s and 30 ms. */
static const double assumed_line = 1.25e6, assumed_latency = 0.03;

bool
p2pi_situation_is_given(const p2pi_situation *self, const char *setting)
{
    for (const char *const *given = self->choice.given; given != NULL && *given != NULL; given++)
        if (strcmp(*given, setting) == 0)
            return true;
    return false;
}

/* Mixing weights are specific to a graph, so giving them also fixes the default topology. */
bool
p2pi_situation_topology_is_free(const p2pi_situation *self)
{
    return !p2pi_situation_is_given(self, "topology") && !p2pi_situation_is_given(self, "mixing");
}

size_t
p2pi_situation_size(const p2pi_situation *self, const p2p_swarm *swarm)
{
    const size_t seats = (size_t)swarm->values.seats;

    return seats > self->choice.nodes ? seats : self->choice.nodes;
}

/* ---- the problem */

/*
 * Returns the P2PI_IF_ conditions that the problem meets. A minimisation without traits counts as convex unless its
 * flags say otherwise.
 */
static unsigned
flags_of_problem(p2p_problem *problem)
{
    const unsigned traits = problem->vt != NULL ? problem->vt->traits : 0;
    const unsigned vtable_flags = problem->vt != NULL ? problem->vt->flags : 0;
    const unsigned has = p2p_problem_flags(problem);
    const unsigned flags = has & P2P_PROBLEM_PROX ? P2PI_IF_PROX : 0;
    const unsigned convex = P2PI_IF_CONVEX | (p2p_problem_dim(problem) <= HESSIAN_DIM_MAX ? P2PI_IF_HESSIAN : 0);

    if (has & (P2P_PROBLEM_CONSENSUS | P2P_PROBLEM_VI))
        return flags | (has & P2P_PROBLEM_VI ? P2PI_IF_VI : P2PI_IF_AVERAGE);
    if (traits & P2PI_PROBLEM_PIECEWISE)
        return flags | convex;
    if (traits & P2PI_PROBLEM_SMOOTH)
        return flags | convex | P2PI_IF_SMOOTH;
    if ((has | vtable_flags) &
        P2P_PROBLEM_NEURAL_NETWORK) /* includes neural networks whose step size cannot be estimated */
        return flags | P2PI_IF_NEURAL_NETWORK;
    return has & (P2P_PROBLEM_NONCONVEX | P2P_PROBLEM_PSEUDO_GRADIENT) ? flags : flags | P2PI_IF_CONVEX;
}

/* A known mu > 0 shows strong convexity, or strong monotonicity in a game. */
static void
add_convexity(p2pi_situation *self, p2p_problem *problem)
{
    double L, mu;

    if (p2p_problem_constants(problem, &L, &mu) == P2P_OK && L > 0 && mu > 0)
        self->flags |= P2PI_IF_STRONG | (self->flags & P2PI_IF_VI ? 0 : P2PI_IF_CONVEX);
}

/* Record the properties of a problem whose rows will be divided among `nodes` nodes. */
static void
add_problem(p2pi_situation *self, const p2p_swarm *swarm, p2p_problem *problem, size_t nodes)
{
    self->flags |= flags_of_problem(problem);
    self->facts |= p2pi_plan_facts(swarm, problem);
    self->dim = (double)p2p_problem_dim(problem);
    self->samples = fmax(1, (double)p2p_problem_samples(problem) / (double)nodes);
    self->row_entries = p2pi_problem_row_entries(problem);
    self->has_unrelated_operators = p2pi_has_unrelated_operators(problem);
    add_convexity(self, problem);
}

/*
 * Classify a problem whose data cannot be opened by building it on two dummy rows, or one for a matrix. If its
 * options, such as the positive class, reject these rows, it is built without options. Methods that send Hessians are
 * excluded, because the dimension is unknown.
 */
static p2p_status
assume_problem(p2pi_situation *self, const p2p_swarm *swarm, const char *path)
{
    const p2p_spec *spec = &swarm->values.problem;
    double zero_one[] = { 0, 1 };
    p2p_problem *problem = NULL;
    p2pi_origin origin;
    p2p_data *data;

    P2P_TRY(p2p_data_from_dense(&data, spec->traits & P2P_SPEC_VALUES ? 1 : 2, 1, zero_one, zero_one));
    data->whole->is_user_table = p2pi_origin_find(&origin, path) == P2P_OK && p2pi_origin_is_user_table(&origin);
    if (p2p_problem_new_builtin(&problem, spec->s, data, P2P_F64, 0, 1, 0) == P2P_OK ||
        p2p_problem_new_builtin(&problem, spec->row->name, data, P2P_F64, 0, 1, 0) == P2P_OK)
        self->flags |= flags_of_problem(problem) & ~(unsigned)P2PI_IF_HESSIAN;
    self->facts |= p2pi_plan_facts(swarm, problem);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
    return P2P_OK;
}

/* Record the problem that the settings describe. A failure to open it is left for the nodes to report. */
static p2p_status
add_problem_of_settings(p2pi_situation *self, const p2p_swarm *swarm)
{
    const char *path = p2p_swarm_get(swarm, "data");
    const p2p_spec *spec = &swarm->values.problem;
    const size_t nodes = self->choice.nodes;
    p2p_problem *problem = NULL;
    p2p_data *data = NULL;

    if (*path == '\0')
        self->flags |= P2PI_IF_USER_PROBLEM | P2PI_IF_NOISE;
    const bool is_readable = *path == '\0' || p2p_data_read(&data, path, NULL) == P2P_OK;
    const bool is_open =
        is_readable && p2p_problem_new_builtin(&problem, spec->s, data, P2P_F64, 0, data != NULL ? 1 : nodes,
                                               (uint64_t)swarm->values.seed) == P2P_OK;
    if (is_open)
        add_problem(self, swarm, problem, swarm->values.shard.traits & P2P_SPEC_OWN_TABLES ? 1 : nodes);
    p2p_problem_destroy(&problem);
    p2p_data_destroy(&data);
    if (is_open)
        return P2P_OK;
    if (*path != '\0')
        return assume_problem(self, swarm, path);
    self->facts |= P2PI_RUN_USER_DEFINED;
    return P2P_OK;
}

/* ---- the other settings */

/* Quantisers suit Hessians, and so do sparsifiers that keep enough of the largest entries. */
static bool
suits_hessians(const p2p_spec *spec, double dim)
{
    p2p_compressor_constants c;
    p2p_compressor *compressor;

    if (!(spec->traits & P2P_SPEC_COMPRESSES))
        return true;
    if (p2p_compressor_new(&compressor, spec->s, &(p2p_vector_shape){ (size_t)dim, P2P_F64, 1 }) != P2P_OK)
        return false;
    c = *p2p_compressor_constants_of(compressor);
    p2p_compressor_destroy(&compressor);
    if (!(c.traits & (P2P_COMPRESSOR_LOSSLESS | P2P_COMPRESSOR_UNBIASED | P2P_COMPRESSOR_CONTRACTIVE)) ||
        (c.traits & (P2P_COMPRESSOR_LINEAR | P2P_COMPRESSOR_STATEFUL)))
        return false;
    return !(c.traits & P2P_COMPRESSOR_SPARSE) ||
           (!(c.traits & P2P_COMPRESSOR_RANDOM) && c.delta >= HESSIAN_DELTA_MIN);
}

static bool
differs(const p2p_swarm *swarm, const char *setting, const char *usual)
{
    return strcmp(p2p_swarm_get(swarm, setting), usual) != 0 && strcmp(p2p_swarm_get(swarm, setting), "0") != 0;
}

/* Returns true if the problem and the settings permit a method that communicates over a spanning tree. */
static bool
allows_tree(const p2pi_situation *self, const p2p_swarm *swarm)
{
    const unsigned needs = P2PI_IF_CONVEX | P2PI_IF_WHOLE | P2PI_IF_FINITE;
    const bool is_trusted = swarm->values.max_byzantine == 0 && !self->choice.is_attacked;

    return (self->flags & needs) == needs && is_trusted && !p2pi_situation_is_given(self, "compressor") &&
           !differs(swarm, "mixing", "auto");
}

/* Add what the settings imply: flags, the rows per gradient and the bytes per entry. */
static void
add_settings(p2pi_situation *self, const p2p_swarm *swarm)
{
    const double batch = (double)swarm->values.batch;
    const bool whole = !differs(swarm, "granularity", "model") && !differs(swarm, "layer-compressors", "") &&
                       !differs(swarm, "chunk-size", "auto");
    const bool has_compressor = p2pi_situation_is_given(self, "compressor");

    if (!whole || swarm->values.is_first_order ||
        (has_compressor && !suits_hessians(&swarm->values.compressor, self->dim)))
        self->flags &= ~(unsigned)P2PI_IF_HESSIAN;
    self->flags |= whole ? P2PI_IF_WHOLE : 0;
    self->flags |= batch > 0 ? P2PI_IF_NOISE : 0;
    self->flags |= swarm->values.aggregator.traits & P2P_SPEC_ROBUST ? P2PI_IF_ROBUST : 0;
    self->flags |= swarm->values.is_continuous ? 0 : P2PI_IF_FINITE;
    self->flags |= !swarm->values.is_first_order && allows_tree(self, swarm) ? P2PI_IF_TREE : 0;
    if (batch > 0 || ((self->flags & P2PI_IF_NEURAL_NETWORK) && !p2pi_situation_is_given(self, "batch")))
        self->samples = fmin(self->samples, batch > 0 ? batch : P2PI_NETWORK_BATCH);
    self->flags |= swarm->values.round_duration > 0 ? P2PI_IF_PACED : 0;
    self->flags |= isinf(swarm->values.straggler_seconds) ? 0 : P2PI_IF_SKIPPING;
    self->entry = differs(swarm, "dtype", "f64") ? sizeof(float) : sizeof(double);
    self->flags |= self->entry == sizeof(double) ? P2PI_IF_DOUBLE : 0;
}

/* ---- the network */

/*
 * Take the link speeds from the caller, the simulated transport or the defaults, in this order of preference. An
 * invalid transport spec is left for the simulator to report.
 */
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
        self->assumes_links = true;
        links->latency = assumed_latency;
        links->line = assumed_line;
    }
    links->line = links->line > 0 ? links->line : INFINITY;
    links->bandwidth = links->bandwidth > 0 ? links->bandwidth : INFINITY;
    self->known_line = self->choice.latency > 0 || self->choice.bandwidth > 0 ? links->line : assumed_line;
    self->flags |= links->churn > 0 || links->loss > 0 || links->cut > 0 ? 0 : P2PI_IF_RELIABLE;
}

static void
add_requirements(p2pi_situation *self, unsigned requirements)
{
    static const unsigned pairs[][2] = {
        { P2PI_ON_ROOT, P2PI_IF_ROOT },   { P2PI_ON_CHANGING, P2PI_IF_CHANGING },
        { P2PI_ON_PUSH, P2PI_IF_PUSH },   { P2PI_ON_CHANNEL, P2PI_IF_CHANNEL },
        { P2PI_ON_LOSSY, P2PI_IF_LOSSY }, { P2PI_ON_UNBIASED, P2PI_IF_UNBIASED },
        { P2PI_ON_RANGE, P2PI_IF_RANGE }, { P2PI_ON_NO_MOMENTUM, P2PI_IF_COARSE },
    };
    const bool is_star = (requirements & (P2PI_ON_ROOT | P2PI_ON_COMPLETE)) == P2PI_ON_ROOT;

    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++)
        if (requirements & pairs[i][0])
            self->flags |= pairs[i][1];
    if (is_star && (self->flags & (P2PI_IF_ROBUST | P2PI_IF_AVERAGE | P2PI_IF_VI)) == P2PI_IF_ROBUST)
        self->flags |= P2PI_IF_SERVER;
}

/* If the topology is free, a candidate may take a complete graph. */
static p2p_status
add_graph(p2pi_situation *self, const p2p_swarm *swarm)
{
    const p2pi_configuration *v = &swarm->values;
    p2p_topology *topology;

    if (p2pi_situation_topology_is_free(self)) {
        add_requirements(self, p2pi_requirements_of(swarm, NULL) | P2PI_ON_ROOT | P2PI_ON_COMPLETE);
        return P2P_OK;
    }
    P2P_TRY(p2pi_site_graph(&topology, swarm, v->topology.s, p2pi_situation_size(self, swarm)));
    add_requirements(self, p2pi_requirements_of(swarm, topology));
    p2p_topology_destroy(&topology);
    return P2P_OK;
}

/* The automatic choice trains a neural network with minibatches. */
static void
add_training(p2pi_situation *self)
{
    if (self->flags & P2PI_IF_NEURAL_NETWORK)
        self->facts |= P2PI_RUN_NEURAL_NETWORK | (p2pi_situation_is_given(self, "batch") ? 0 : P2PI_RUN_BATCH);
    self->flags |= p2pi_plan_trains(self->facts) ? P2PI_IF_TRAINS : 0;
}

p2p_status
p2pi_situation_find(p2pi_situation *out, const p2p_swarm *swarm, const p2p_choice *choice)
{
    *out = (p2pi_situation){ .dim = ASSUMED_DIM,
                             .samples = ASSUMED_SAMPLES,
                             .row_entries = ASSUMED_DIM,
                             .facts = p2pi_plan_facts(swarm, NULL) | P2PI_RUN_CHOICE };
    P2P_TRY(p2pi_sized_read("p2p_choice", choice, sizeof(p2p_choice), &out->choice, sizeof out->choice));
    if (out->choice.nodes == 0)
        return p2p_fail(P2P_EINVAL, "p2p_choice: 0 nodes: expected at least 1");
    if (out->choice.problem != NULL)
        add_problem(out, swarm, out->choice.problem, 1);
    else
        P2P_TRY(add_problem_of_settings(out, swarm));
    out->flags |= out->choice.one_vector ? P2PI_IF_PROFILE : 0;
    out->is_encrypted = swarm->values.security == P2PI_SECURITY_CURVE;
    add_settings(out, swarm);
    add_links(out);
    P2P_TRY(add_graph(out, swarm));
    add_training(out);
    return P2P_OK;
}
