/*
 * Lists the settings that must match at all nodes. The handshake compares the list, and later messages carry its
 * hash, the *fingerprint*.
 */
#include "core/node/membership/fingerprint.h"

#include "core/base/crc32.h"
#include "core/base/fnv.h"
#include "core/base/option_value.h"
#include "core/base/spec.h"
#include "core/base/text.h"
#include "core/compress/layered_spec.h"
#include "core/engine/chunks.h"
#include "core/engine/engine_config.h"
#include "core/problem/problems.h"
#include "core/problem/set_summary.h"
#include "core/swarm/granularity.h"
#include "core/swarm/plugins.h"
#include "core/swarm/round_limit.h"
#include "core/swarm/run_plan.h"
#include "core/topology/graph_paths.h"

#include <math.h>
#include <p2popt/internal/compressor_frames.h>
#include <p2popt/internal/problem_details.h>
#include <p2popt/internal/topology_details.h>
#include <string.h>

/*
 * Add the compressor settings verbatim. They cannot be canonicalised yet, because the layers are unknown until the
 * sites have pooled their column statistics.
 */
static p2p_status
add_written_compressor(p2pi_hello *hello, const p2pi_configuration *v)
{
    P2P_TRY(p2pi_hello_add(hello, "compressor", "%s", v->compressor.s));
    P2P_TRY(p2pi_hello_add(hello, "granularity", "%s", v->granularity.s));
    return p2pi_hello_add(hello, "layer-compressors", "%s", v->layer.s);
}

/*
 * Add the compressor, in canonical form where possible, so that different spellings of one spec match. Obtaining that
 * form requires a temporary instance. `given` is the spec combined with the granularity and layer settings.
 */
static p2p_status
add_compressor(p2pi_hello *hello, const p2pi_node_state *node, p2p_problem *problem)
{
    p2p_vector_shape shape = { node->dim, node->type, p2p_swarm_size(node->swarm) };
    char given[P2PI_SPEC_MAX];
    p2p_compressor *compressor;
    p2p_status st;

    if (problem == NULL)
        return add_written_compressor(hello, node->values);
    st = p2pi_granular_compressor(node->values, problem, given);
    if (st != P2P_OK)
        return p2pi_swarm_blame(node->swarm, "layer-compressors", st);
    if (strcmp(given, P2P_COMPRESSOR_AUTO) == 0)
        return p2pi_hello_add(hello, "compressor", "%s", node->values->compressor.s);
    if (node->dim > UINT32_MAX) /* too long for one compressor; only its chunks are compressed */
        return p2pi_hello_add(hello, "compressor", "%s", given);
    st = p2pi_compressor_layered(&compressor, given, &shape, (p2pi_layers){ problem->layers, problem->layer_count });
    if (st != P2P_OK)
        return p2pi_swarm_blame(node->swarm, "compressor", st);
    st = p2pi_hello_add(hello, "compressor", "%s", p2p_compressor_spec(compressor));
    p2p_compressor_destroy(&compressor);
    return st;
}

/* Add the element type. Half-precision layers are counted too, because they change the message format. */
static p2p_status
add_type(p2pi_hello *hello, const p2pi_node_state *node, const p2p_problem *problem)
{
    size_t f16 = 0, bf16 = 0;

    for (size_t i = 0; problem != NULL && i < problem->layer_count; i++) {
        f16 += (problem->layers[i].flags & P2P_LAYER_F16) != 0;
        bf16 += (problem->layers[i].flags & P2P_LAYER_BF16) != 0;
    }
    if (f16 + bf16 == 0)
        return p2pi_hello_add(hello, "dtype", "%s", p2p_dtype_name(node->type));
    return p2pi_hello_add(hello, "dtype", "%s with %zu layers of f16 and %zu of bf16", p2p_dtype_name(node->type),
                          f16, bf16);
}

/* Add the kind and the feasible set of a user-defined problem. For a built-in problem, the spec implies both. */
static p2p_status
add_user_problem(p2pi_hello *hello, const p2p_problem *problem)
{
    const unsigned flags = p2p_problem_flags(problem);
    p2p_text set;

    P2P_TRY(p2pi_hello_add(hello, "problem", "%s%s%s", p2p_problem_spec(problem),
                           flags & P2P_PROBLEM_VI ? ", a variational inequality" : "",
                           flags & P2P_PROBLEM_NEURAL_NETWORK ? ", a network" : ""));
    p2pi_problem_set_summary(problem, &set);
    return p2pi_hello_add(hello, "set or regulariser", "%s", set.s);
}

static p2p_status
add_problem(p2pi_hello *hello, const p2pi_node_state *node, const p2p_problem *problem)
{
    if (problem == NULL)
        P2P_TRY(p2pi_hello_add(hello, "problem", "%s", node->values->problem.s));
    else if (p2pi_problem_is_built_in(problem))
        P2P_TRY(p2pi_hello_add(hello, "problem", "%s", p2p_problem_spec(problem)));
    else
        P2P_TRY(add_user_problem(hello, problem));
    P2P_TRY(add_type(hello, node, problem));
    return problem != NULL ? p2pi_hello_add(hello, "dimension", "%zu", node->dim)
                           : p2pi_hello_add(hello, "dimension", "from the columns of all sites");
}

/*
 * Add a hash of the column scales and centres, which can differ if an application gives its nodes shards of different
 * data sets. Sites that pool their column statistics compare the pooled result instead.
 */
static p2p_status
add_scales(p2pi_hello *hello, const p2pi_configuration *v, const p2p_problem *problem)
{
    const bool has_inputs = problem != NULL && problem->inputs != NULL;
    const p2pi_scales *scales = has_inputs ? problem->inputs : p2pi_plan_constants(v, problem, 0).scales;
    uint32_t sum = 0;

    /* The run does not rescale the columns. */
    if (scales == NULL)
        return P2P_OK;
    for (size_t k = 0; scales->factors != NULL && k < problem->dim; k++)
        sum = p2pi_crc32(sum, &(uint8_t){ (uint8_t)ilogb(scales->factors[k]) }, 1);
    for (size_t i = 0; i < scales->centre_count; i++)
        sum = p2pi_crc32(sum, &scales->centres[i].mean, sizeof(double));
    return p2pi_hello_add(hello, "scales of the columns", "hash %08lx", (unsigned long)sum);
}

/* Add the plug-ins in use, because two plug-ins can register different code under the same name. */
static p2p_status
add_plugins(p2pi_hello *hello, const p2pi_configuration *v)
{
    char text[P2PI_FIELD_VALUE_MAX];

    p2pi_plugins_in_use(v, text, sizeof text);
    return text[0] != '\0' ? p2pi_hello_add(hello, "plug-ins", "%s", text) : P2P_OK;
}

/*
 * Callback that blanks the path of a graph file. Paths differ between machines, and the topology hash covers the
 * content.
 */
static p2p_status
leave_out(void *user, p2p_text *path)
{
    (void)user;
    path->s[0] = '\0';
    return P2P_OK;
}

/*
 * How the handshake treats a setting:
 *   - FREE: it may differ between nodes.
 *   - EQUAL: it must match, but may change when a run resumes.
 *   - FIXED: it must match and is part of run_id.
 *   - CUSTOM: dedicated code in this file adds it.
 */
typedef enum { SETTING_FREE, SETTING_EQUAL, SETTING_FIXED, SETTING_CUSTOM } setting_comparison;

static const setting_comparison comparisons[] = {
#define P2PI_SETTING(name, member, type, value, min, max, handshake, ...) SETTING_##handshake,
#include "core/swarm/settings.def"
#undef P2PI_SETTING
};

/*
 * Add all settings of the given class. Those at their default are omitted, so that introducing a setting does not
 * change the hello of swarms that do not use it.
 */
static p2p_status
add_plain_settings(p2pi_hello *hello, const p2pi_node_state *node, setting_comparison comparison)
{
    const p2p_option *settings = p2p_swarm_options();

    for (const p2p_option *setting = settings; setting->key != NULL; setting++) {
        const char *value = p2p_swarm_get(node->swarm, setting->key);

        if (comparisons[setting - settings] != comparison || p2pi_option_is_usual(setting, node->values))
            continue;
        if (setting->type == P2P_OPT_BOOL)
            value = strcmp(value, "1") == 0 ? "yes" : "no";
        P2P_TRY(p2pi_hello_add(hello, setting->key, "%s%s", value, setting->type == P2P_OPT_TIME ? " s" : ""));
    }
    return P2P_OK;
}

/* Add the settings that a run must keep when it resumes. A refusal names the first of these settings that differs. */
static p2p_status
add_fixed(p2pi_hello *hello, const p2pi_node_state *node, p2p_problem *problem)
{
    const p2pi_configuration *v = node->values;
    const p2p_topology *t = node->layout->topology;
    p2p_text graph;
    const char *topology = v->topology.traits & P2P_SPEC_FILE ? "file" : graph.s;
    const char *mixing = v->mixing.traits & P2P_SPEC_FILE ? "file" : v->mixing.s;

    strcpy(graph.s, v->topology.s);
    P2P_TRY(p2pi_graph_paths_map("topology", &graph, leave_out, NULL));
    P2P_TRY(p2pi_hello_open(hello));
    P2P_TRY(p2pi_hello_add(hello, "name", "%s", v->name.s));
    P2P_TRY(p2pi_hello_add(hello, "method", "%s", v->method.s));
    P2P_TRY(add_compressor(hello, node, problem));
    P2P_TRY(p2pi_hello_add(hello, "aggregator", "%s", v->aggregator.s));
    P2P_TRY(add_plugins(hello, v));
    P2P_TRY(add_problem(hello, node, problem));
    P2P_TRY(p2pi_hello_add(hello, "topology", "%s mixed by %s, %zu nodes, %zu edges, hash %016llx", topology, mixing,
                           p2p_topology_size(t), p2p_topology_edges(t), (unsigned long long)node->layout->hash));
    P2P_TRY(p2pi_hello_add(hello, "shard", "%s", v->shard.s));
    P2P_TRY(p2pi_hello_add(hello, "batch", "%lld%s", (long long)v->batch, v->shuffle ? " shuffled" : ""));
    P2P_TRY(p2pi_hello_add(hello, "seed", "%lld", (long long)v->seed));
    /* A hash of sample normal variates, which differs between machines whose maths libraries round differently. */
    P2P_TRY(p2pi_hello_add(hello, "draws", "%s", node->layout->draws));
    if (v->max_byzantine > 0)
        P2P_TRY(p2pi_hello_add(hello, "max-byzantine", "%lld, rows %s", (long long)v->max_byzantine,
                               v->rows.s[0] != '\0' ? v->rows.s : "not given"));
    /*
     * Whether round-duration and straggler-timeout are set is fixed, but their values may change on resuming.
     */
    if (v->round_duration > 0)
        P2P_TRY(p2pi_hello_add(hello, "local steps", "for a fixed time"));
    if (node->skips_stragglers)
        P2P_TRY(p2pi_hello_add(hello, "straggler-timeout", "yes"));
    if (v->channel.traits & P2P_SPEC_NOISY)
        P2P_TRY(p2pi_hello_add(hello, "channel", "%s", v->channel.s));
    return add_plain_settings(hello, node, SETTING_FIXED);
}

/*
 * Add the layer layout of a user-defined problem, along with P2P_PROBLEM_PSEUDO_GRADIENT, which affects the automatic
 * parameters. For a built-in problem, the spec implies the layers.
 */
static p2p_status
add_layers(p2pi_hello *hello, const p2p_problem *problem)
{
    unsigned long long hash = 0;

    if (problem == NULL || p2pi_problem_is_built_in(problem))
        return P2P_OK;
    for (size_t i = 0; i < problem->layer_count; i++) {
        hash = p2pi_fnv64_step(hash, problem->layers[i].rows);
        hash = p2pi_fnv64_step(hash, problem->layers[i].cols);
        hash = p2pi_fnv64_step(hash, problem->layers[i].flags);
    }
    return p2pi_hello_add(hello, "model", "%zu layers%s, hash of their shapes and flags %016llx",
                          problem->layer_count,
                          p2p_problem_flags(problem) & P2P_PROBLEM_PSEUDO_GRADIENT ? " updated in place" : "", hash);
}

/*
 * Layers of equal shapes may still have different roles. The run's id does not include their names, which a checkpoint
 * of release 0.11.0 lacks.
 */
static p2p_status
add_tensor_names(p2pi_hello *hello, const p2p_swarm *swarm)
{
    if (swarm->tensor_names == 0)
        return P2P_OK;
    return p2pi_hello_add(hello, "parameter and buffer names", "hash %016llx",
                          (unsigned long long)swarm->tensor_names);
}

/* The applications' optimisers must agree on whether they keep second moments, because these need extra messages. */
static p2p_status
add_optimiser(p2pi_hello *hello, const p2pi_configuration *v, const p2p_problem *problem)
{
    if (!p2pi_plan_uses_optimiser(v, problem))
        return P2P_OK;
    return p2pi_hello_add(hello, "optimiser", "%s second moments",
                          problem->optimiser.second_moments.data != NULL ? "with" : "without");
}

/*
 * Add the window size, which determines how many hops a chunked vector takes. If the problem does not exist yet, the
 * vector length is unknown, so assume that it is chunked.
 */
static p2p_status
add_window(p2pi_hello *hello, const p2p_problem *problem)
{
    /* A chunk size of 0 means that the vector is short enough to be sent whole. */
    if (problem != NULL && p2pi_chunk_entries((p2p_view){ NULL, p2p_problem_dim(problem), p2p_problem_type(problem) },
                                              P2PI_CHUNK_BYTES) == 0)
        return P2P_OK;
    return p2pi_hello_add(hello, "window", "%d", P2PI_WINDOW_BYTES);
}

/*
 * Add the settings that may change when a run resumes. The data digest is among them because checkpoints store their
 * own.
 */
static p2p_status
add_changeable(p2pi_hello *hello, const p2pi_node_state *node, const p2pi_data_marks *data)
{
    const p2pi_configuration *v = node->values;
    char tolerance[32];

    p2pi_text_real(tolerance, sizeof tolerance, v->tolerance);
    if (data->digest != 0)
        P2P_TRY(p2pi_hello_add(hello, "data", "digest %016llx", (unsigned long long)data->digest));
    P2P_TRY(p2pi_hello_add(hello, "rounds", "%s%s", p2p_swarm_get(node->swarm, "rounds"),
                           p2pi_is_service(node->swarm) ? " in separate fits" : ""));
    P2P_TRY(add_plain_settings(hello, node, SETTING_EQUAL));
    return p2pi_hello_add(hello, "tolerance", "%s", isnan(v->tolerance) ? "auto" : tolerance);
}

/*
 * Add a hash of the results of the prox callback, to detect applications that use different proximal operators. The
 * callback must not be called before the node starts, so until then the hello is a draft of the same length with a
 * hash of 0.
 */
static p2p_status
add_prox(p2pi_hello *hello, p2p_problem *problem, bool has_started)
{
    unsigned long long hash = 0;
    if (problem == NULL || problem->user.prox == NULL)
        return P2P_OK;
    hello->is_draft = !has_started;
    if (has_started)
        P2P_TRY(p2pi_problem_probe_prox(problem, &hash));
    return p2pi_hello_add(hello, "function prox", "hash of its results %016llx", hash);
}

/*
 * Build the list of settings and its two hashes. Each hash covers the fields added before it. The column names come
 * last, and are part of neither.
 */
p2p_status
p2pi_fingerprint_take(p2pi_settings *out, const p2pi_node_state *node, p2p_problem *problem,
                      const p2pi_data_marks *data, bool has_started)
{
    memset(out, 0, sizeof *out);
    P2P_TRY(add_fixed(&out->hello, node, problem));
    P2P_TRY(add_layers(&out->hello, problem));
    P2P_TRY(add_optimiser(&out->hello, node->values, problem));
    out->run_id = p2pi_hello_run_id(&out->hello);
    P2P_TRY(add_tensor_names(&out->hello, node->swarm));
    P2P_TRY(add_prox(&out->hello, problem, has_started));
    P2P_TRY(add_window(&out->hello, problem));
    P2P_TRY(add_changeable(&out->hello, node, data));
    P2P_TRY(add_scales(&out->hello, node->values, problem));
    out->fingerprint = p2pi_hello_fingerprint(&out->hello);
    return p2pi_hello_close(&out->hello, data->columns, data->column_count);
}
