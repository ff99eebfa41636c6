/*
 * a2sgd: each node sends only two numbers per round, the mean mu+ of its non-negative gradient entries and the mean
 * magnitude mu- of the negative ones:
 *
 *     g_i += (mean mu+) - mu+ where g_i >= 0,  g_i -= (mean mu-) - mu- elsewhere;   x_i <- a step with g_i
 *     every `sync` rounds  x_i <- mean x
 *
 * The numbers are averaged by all-reduce if the topology supports it, and otherwise by gossip. The nodes' models
 * drift apart, and with heterogeneous data they converge to their local optima.
 *
 * The two means have no measurable effect on the result.
 *
 * Bhattacharya, Yu, Chowdhury, IEEE CLUSTER 2021, arXiv:2006.07405.
 */
#include "core/method/parallel/optimiser.h"

/* The relative distance of a model from the mean above which the user is warned. */
static const double SPREAD_MAX = 0.1;

enum { PER_MODEL, PER_LAYER };

typedef struct {
    p2p_method_options common;
    p2pi_optimiser_param optimiser_options;
    int64_t sync, per;

    p2pi_optimiser optimiser;
    p2p_collective *pairs, *models;
    const p2p_layer *layers;
    size_t blocks;
    double *own;     /* mu+ and mu- of each block */
    p2p_vec message; /* these numbers; with gossip a final 1, which adds up the weights */
    bool gossips, warned;
} a2sgd;

/* ---- a round */

static p2p_vec
block_of(const a2sgd *self, p2p_vec g, size_t b)
{
    return self->layers ? p2pi_slice(g, self->layers[b].offset, self->layers[b].rows * self->layers[b].cols) : g;
}

static p2p_status
send_pairs(void *instance, p2p_method_context *m)
{
    a2sgd *self = instance;

    for (size_t b = 0; b < self->blocks; b++)
        p2p_signed_means(p2p_view_of(block_of(self, m->g, b)), self->own + 2 * b);
    for (size_t i = 0; i < self->message.dim; i++)
        p2p_vec_set(self->message, i, i < 2 * self->blocks ? self->own[i] : 1);
    return p2p_collective_send(m, self->pairs, p2p_view_of(self->message));
}

/*
 * Shifts each block of the gradient by the difference between the averaged (mu+, mu-) and its own, and takes a step.
 * With gossip, the last entry of the message is the total weight.
 */
static p2p_status
receive_pairs(void *instance, p2p_method_context *m)
{
    a2sgd *self = instance;
    const p2p_view mean = p2p_view_of(self->message);

    if (self->gossips) {
        p2pi_add_neighbours(m, self->pairs, self->message);
        p2p_vec_scale(self->message, 1 / p2p_vec_get(mean, mean.dim - 1));
    } else {
        P2P_TRY(p2p_collective_receive(m, self->pairs, self->message));
    }
    for (size_t b = 0; b < self->blocks; b++)
        p2p_map(P2P_MAP_SHIFT, block_of(self, m->g, b),
                (p2p_operands){ .a = p2p_vec_get(mean, 2 * b) - self->own[2 * b],
                                .b = p2p_vec_get(mean, 2 * b + 1) - self->own[2 * b + 1] });
    p2pi_optimiser_step(&self->optimiser, m->x, m->g, m->step);
    return P2P_OK;
}

static bool
is_sync_round(const a2sgd *self, const p2p_method_context *m)
{
    return self->sync > 0 && (m->round + 1) % self->sync == 0;
}

static p2p_status
send_model(void *instance, p2p_method_context *m)
{
    a2sgd *self = instance;

    return is_sync_round(self, m) ? p2p_collective_send(m, self->models, p2p_view_of(m->x)) : P2P_OK;
}

/* Only node 0 warns. */
static void
warn_if_models_differ(a2sgd *self, p2p_method_context *m, p2p_view mean)
{
    const double spread = p2p_vec_distance(p2p_view_of(m->x), mean), size = p2p_vec_norm2(mean);

    if (m->setting->rank != 0 || self->warned || !(spread > SPREAD_MAX * size))
        return;
    self->warned = true;
    p2p_method_warn(
        m,
        "method \"a2sgd\": the models differ by %.0f %% of their mean after %lld rounds, because the method "
        "assumes similar data at all nodes; a smaller sync keeps the models closer together",
        100 * spread / size, (long long)self->sync);
}

static p2p_status
receive_model(void *instance, p2p_method_context *m)
{
    a2sgd *self = instance;
    const p2p_vec mean = m->g;

    if (is_sync_round(self, m)) {
        P2P_TRY(p2p_collective_receive(m, self->models, mean));
        if (self->sync > 1)
            warn_if_models_differ(self, m, p2p_view_of(mean));
        p2p_vec_copy(m->x, p2p_view_of(mean));
    }
    return P2P_OK;
}

/* ---- start */

static p2p_status
open_means(a2sgd *self, p2p_method_context *m)
{
    const p2p_collective_config pairs = { .compressor = "identity", .dim = 2 * self->blocks + 1 };
    const p2p_collective_config models = { .compressor = "identity", .dim = m->x.dim };
    p2p_status st = p2pi_open_sum(m, &self->pairs, "identity", 2 * self->blocks, 0);

    self->gossips = st == P2P_ENOTSUP;
    if (self->gossips)
        st = p2p_collective_open(m, &self->pairs, &pairs);
    if (st != P2P_OK || self->sync == 0)
        return st;
    return self->gossips ? p2p_collective_open(m, &self->models, &models)
                         : p2pi_open_sum(m, &self->models, "identity", m->x.dim, 1);
}

static p2p_status
a2sgd_start(void *instance, p2p_method_context *m)
{
    a2sgd *self = instance;

    self->blocks = 1;
    if (self->per == PER_LAYER)
        p2p_problem_layers(m->problem, &self->blocks, &self->layers);
    if ((self->own = p2p_method_alloc(m, 2 * self->blocks * sizeof *self->own)) == NULL)
        return P2P_ENOMEM;
    P2P_TRY(p2pi_optimiser_auto_step(&self->optimiser_options, m, 1));
    P2P_TRY(open_means(self, m));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 2 * self->blocks + (size_t)self->gossips, &self->message));
    return p2pi_optimiser_start(&self->optimiser, m, &self->optimiser_options);
}

/* ---- the tables */

static const p2p_stage stages[] = { { p2pi_at_x, send_pairs, NULL, receive_pairs },
                                    { NULL, send_model, NULL, receive_model } };

static const p2p_option options[] = {
    P2PI_LR("auto"),
    P2PI_INT("sync", "0", "0", "1e9", "rounds between model averages; 0: never average", a2sgd, sync),
    P2PI_CHOICE("per", "model", "model|layer", "group of entries that share a pair of means", a2sgd, per),
    P2PI_OPTIMISER_OPTIONS("sgd", a2sgd, optimiser_options),
    P2PI_OPTIONS_SCHEDULE,
    P2PI_END
};

P2PI_METHOD(a2sgd, a2sgd, optimiser, "a2sgd", "A2SGD: local SGD that averages only two numbers per round",
            "arXiv:2006.07405", options, .start = a2sgd_start, P2PI_STAGES(stages), .compressor = "auto");
