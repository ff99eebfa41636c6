/* Mixing weights. Each scheme assigns a weight to every edge, and the diagonal takes the remainder of each row. */
#include "core/base/spec_reader.h"
#include "core/topology/generator.h"
#include "core/topology/graph.h"

#include "core/base/fail.h"
#include "core/base/spec.h"
#include "core/base/text.h"

#include <stdlib.h>

typedef struct {
    double stay;
    p2p_text path;
} mixing_param;

typedef struct {
    p2p_component_info entry;
    /* Sets weights and diagonal. */
    p2p_status (*apply)(const mixing_param *param, p2p_topology *self);
} mixing_rule;

static size_t
degree(const p2p_topology *self, size_t i)
{
    return self->start[i + 1] - self->start[i];
}

static void
set_all(p2p_topology *self, double weight)
{
    for (size_t k = 0; k < 2 * self->edges; k++)
        self->weights[k] = weight;
    p2pi_topology_close_rows(self);
}

static double
metropolis_weight(const p2p_topology *self, size_t i, size_t j)
{
    return 1.0 / (1.0 + (double)(degree(self, i) > degree(self, j) ? degree(self, i) : degree(self, j)));
}

static p2p_status
metropolis(const mixing_param *param, p2p_topology *self)
{
    (void)param;
    for (size_t i = 0; i < self->nodes; i++)
        for (size_t k = self->start[i]; k < self->start[i + 1]; k++)
            self->weights[k] = metropolis_weight(self, i, self->peers[k]);
    p2pi_topology_close_rows(self);
    return P2P_OK;
}

/* The spectral gap that the graph would have with Metropolis weights. */
static p2p_status
metropolis_gap(const p2p_topology *self, double *gap)
{
    p2p_topology other = *self;
    double high;
    p2p_status st;

    if ((other.weights = calloc(2 * self->edges + self->nodes, sizeof *other.weights)) == NULL)
        return p2pi_fail_memory("weights", (2 * self->edges + self->nodes) * sizeof *other.weights);
    other.self = other.weights + 2 * self->edges;
    metropolis(NULL, &other);
    st = p2pi_topology_spectrum(&other, false, gap, &high);
    free(other.weights);
    return st;
}

/*
 * Returns true if some weight is below a tenth of its Metropolis weight. The spectral gap is monotone in the
 * weights, so it cannot otherwise be ten times smaller than with Metropolis weights.
 */
static bool
has_small_weight(const p2p_topology *self)
{
    for (size_t i = 0; i < self->nodes; i++)
        for (size_t k = self->start[i]; k < self->start[i + 1]; k++)
            if (10 * self->weights[k] < metropolis_weight(self, i, self->peers[k]))
                return true;
    return false;
}

/*
 * Notes that the weights come from a file, and warns if they mix far more slowly than Metropolis weights. They may
 * really be latencies or distances that happen to form a valid mixing matrix.
 */
p2p_status
p2pi_topology_note_weights(p2p_topology *self)
{
    double gap, usual = 0, high;
    p2p_status st;

    p2pi_text_append(self->notice, sizeof self->notice, "%sweights of the file", self->notice[0] ? ", " : "");
    if (!has_small_weight(self))
        return P2P_OK;
    st = p2pi_topology_spectrum(self, false, &gap, &high);
    if (st == P2P_OK)
        st = metropolis_gap(self, &usual);
    if (st == P2P_OK && 10 * gap < usual)
        p2pi_text_append(self->notice, sizeof self->notice,
                         " give a spectral gap of only %.2g (`mixing` metropolis gives %.2g)", gap, usual);
    return st == P2P_ENOTSUP ? P2P_OK : st;
}

static p2p_status
keep_or_metropolis(const mixing_param *param, p2p_topology *self)
{
    return self->weighted ? P2P_OK : metropolis(param, self);
}

static p2p_status
max_degree(const mixing_param *param, p2p_topology *self)
{
    size_t most = 0;

    (void)param;
    for (size_t i = 0; i < self->nodes; i++)
        most = degree(self, i) > most ? degree(self, i) : most;
    set_all(self, 1.0 / (1.0 + (double)most));
    return P2P_OK;
}

static const p2p_option lazy_options[] = {
    { "stay", P2P_OPT_REAL, "0.5", "0", "1)", "weight of the identity: W = stay I + (1 - stay) metropolis",
      offsetof(mixing_param, stay) },
    { NULL, P2P_OPT_REAL, NULL, NULL, NULL, NULL, 0 },
};

/* W = stay I + (1 - stay) times the Metropolis matrix. */
static p2p_status
lazy(const mixing_param *param, p2p_topology *self)
{
    metropolis(NULL, self);
    for (size_t k = 0; k < 2 * self->edges; k++)
        self->weights[k] *= 1 - param->stay;
    p2pi_topology_close_rows(self);
    return P2P_OK;
}

static const p2p_option file_options[] = {
    { "path", P2P_OPT_TEXT, "", NULL, NULL,
      "a graph file with a weight for each edge; none: the file of the topology", offsetof(mixing_param, path) },
    { NULL, P2P_OPT_TEXT, NULL, NULL, NULL, NULL, 0 },
};

static p2p_status
from_file(const mixing_param *param, p2p_topology *self)
{
    if (self->weighted && param->path.s[0] == '\0')
        return P2P_OK;
    P2P_TRY(p2pi_topology_weights_from_file(self, param->path.s));
    return p2pi_topology_note_weights(self);
}

/*
 * The uniform weight that mixes fastest: 2 / (lambda_2 + lambda_n) for the eigenvalues of the unweighted Laplacian.
 */
static p2p_status
best_constant(const mixing_param *param, p2p_topology *self)
{
    double low, high;

    (void)param;
    if (self->nodes == 1)
        return metropolis(NULL, self);
    P2P_TRY(p2pi_topology_spectrum(self, true, &low, &high));
    set_all(self, 2 / (low + high));
    return P2P_OK;
}

/* The first rule, auto, falls back on the second, metropolis. */
static const mixing_rule rules[] = {
    { { .name = "auto",
        .help = "metropolis, unless the topology's file marks its weights as a mixing matrix",
        .source = "this project" },
      keep_or_metropolis },
    { { .name = "metropolis",
        .help = "w_ij = 1 / (1 + max(degree of i, degree of j))",
        .source = "Xiao, Boyd, Kim 2007, J. Parallel Distrib. Comput. 67(1)" },
      metropolis },
    { { .name = "max-degree",
        .help = "w_ij = 1 / (1 + largest degree)",
        .source = "Xiao, Boyd 2004, Systems & Control Letters 53(1)" },
      max_degree },
    { { .name = "lazy",
        .help = "metropolis weights with a larger diagonal",
        .source = "Levin, Peres, Wilmer, Markov Chains and Mixing Times, section 1.3",
        .options = lazy_options,
        .param_size = sizeof(mixing_param) },
      lazy },
    { { .name = "best-constant",
        .help = "w_ij = 2 / (lambda_1 + lambda_{n-1}) of the Laplacian: the best constant weight",
        .source = "Xiao, Boyd 2004, Systems & Control Letters 53(1)" },
      best_constant },
    { { .name = "file",
        .help = "the weights in the topology's file, or in file:PATH",
        .source = "p2popt-topologies(7), section FILES",
        .options = file_options,
        .param_size = sizeof(mixing_param) },
      from_file },
};

const p2p_component_info *
p2pi_mixing_entry(size_t i)
{
    return i < sizeof rules / sizeof *rules ? &rules[i].entry : NULL;
}

static p2p_status
parse(const char *spec, size_t *index, mixing_param *param)
{
    p2pi_span name, options;

    p2pi_spec_split(p2pi_span_of(spec ? spec : "auto"), &name, &options);
    P2P_TRY(p2pi_spec_find("mixing", name, p2pi_mixing_entry, index));
    return p2pi_topology_parse("mixing", &rules[*index].entry, rules[*index].apply == from_file, options, param);
}

p2p_status
p2pi_mixing_spec(const char *text, p2p_spec *out)
{
    char canonical[P2PI_SPEC_MAX];
    mixing_param param;
    size_t i;

    P2P_TRY(parse(text, &i, &param));
    p2pi_topology_format(&rules[i].entry, rules[i].apply == from_file, &param, canonical, sizeof canonical);
    return p2pi_spec_fill(out, canonical, &rules[i].entry,
                          (i > 0 ? P2P_SPEC_SETS_WEIGHTS : 0) | (rules[i].apply == from_file ? P2P_SPEC_FILE : 0));
}

/*
 * Returns which edge weights to read from the topology's file. An invalid spec is left for p2pi_topology_mix to
 * report.
 */
p2pi_wanted_weights
p2pi_mixing_wants(const char *spec)
{
    mixing_param param;
    size_t index;

    if (parse(spec, &index, &param) != P2P_OK)
        return P2PI_NO_WEIGHTS;
    if (rules[index].apply == from_file && param.path.s[0] == '\0')
        return P2PI_ANY_WEIGHTS;
    return index == 0 ? P2PI_MIXING_WEIGHTS : P2PI_NO_WEIGHTS;
}

p2p_status
p2pi_topology_mix(p2p_topology *self, const char *spec)
{
    mixing_param param;
    size_t index;

    P2P_TRY(parse(spec, &index, &param));
    P2P_TRY(rules[index].apply(&param, self));
    if (index == 0 && !self->weighted)
        index = 1;
    p2pi_spec_format(&rules[index].entry, &param, self->mixing, sizeof self->mixing);
    return P2P_OK;
}
