/*
 * fedp3: node i trains and sends only a set L_i of layers. It uses pruned copies of the other layers:
 *
 *     w = x, with layers outside of L_i pruned;  tau times: w_l <- w_l - step g_l(w) for l in L_i
 *     x_l <- mean of w_l over the nodes with l in L_i; a layer that no node trains is unchanged
 *
 * A layer consists of a weight matrix and the bias vectors that follow it. On a star or a complete graph all nodes
 * have the same x. On other graphs x_l is the weighted mean over the node and the neighbours that send it. A layer is
 * sent as (w_l, 1) times the sender's weight, so the last entry of a sum is its total weight.
 *
 * Yi, Gazagnadou, Richtarik, Lyu, ICLR 2024, arXiv:2404.09816, without its privacy accounting.
 */
#include "core/method/parallel/optimiser.h"

enum { LAYERS_MAX = 16 };
enum { MASK_MAGNITUDE, MASK_SYMWANDA };
enum { LOCAL_FIXED, LOCAL_UNIFORM, LOCAL_ORDERED };
enum { SIMPLE, WEIGHTED };

typedef struct {
    size_t from, dim;  /* entries of x */
    size_t rows, cols; /* shape of the matrix that they begin with */
    p2p_collective *up, *down;
    bool own;     /* this node trains the layer */
    bool changed; /* some node has sent it in this round */
} trained_layer;

typedef struct {
    p2p_method_options common;
    int64_t tau, trained, mask, local, agg;
    double global, noise;

    trained_layer layer[LAYERS_MAX];
    size_t layers;
    p2p_vec w, message;
    double weight;
    uint32_t *kept;
    void *work;
} fedp3;

static p2p_vec
entries_of(const trained_layer *l, p2p_vec x)
{
    return p2pi_slice(x, l->from, l->dim);
}

/* ---- pruning */

static void
keep_largest(fedp3 *self, size_t count, p2p_vec x)
{
    size_t next = 0;

    if (count >= x.dim)
        return;
    p2p_largest(x, count, self->kept, self->work);
    for (size_t i = 0; i < x.dim; i++) {
        if (next < count && self->kept[next] == i)
            next++;
        else
            p2p_vec_set(x, i, 0);
    }
}

static size_t
share_of(double share, size_t n)
{
    return p2p_count_of((p2p_count){ .share = share }, n);
}

/* Biases are not pruned. Without activations, symwanda keeps the largest entries of each row. */
static void
prune(fedp3 *self, const trained_layer *l, double share, p2p_vec w)
{
    const p2p_vec matrix = p2pi_slice(w, l->from, l->rows * l->cols);

    if (self->local == LOCAL_ORDERED) {
        const size_t kept = share_of(share, l->rows) * l->cols;

        p2p_vec_zero(p2pi_slice(matrix, kept, matrix.dim - kept));
    } else if (self->mask == MASK_MAGNITUDE)
        keep_largest(self, share_of(share, matrix.dim), matrix);
    else
        for (size_t i = 0; i < l->rows; i++)
            keep_largest(self, share_of(share, l->cols), p2pi_slice(matrix, i * l->cols, l->cols));
}

/* Copy the layers that this node does not train from x to w, and prune them. */
static void
borrow_layers(fedp3 *self, const p2p_method_context *m)
{
    const double u = self->local == LOCAL_FIXED
                         ? 0
                         : p2pi_first_uniform(m, (uint32_t)m->setting->rank, m->draw, P2P_STREAM_METHOD);

    for (size_t l = 0; l < self->layers; l++) {
        const trained_layer *layer = &self->layer[l];

        if (layer->own)
            continue;
        p2p_vec_copy(entries_of(layer, self->w), p2p_view_of(entries_of(layer, m->x)));
        prune(self, layer, self->global + u * (1 - self->global), self->w);
    }
}

/* ---- a round */

static p2p_view
pruned_model(void *instance, p2p_method_context *m)
{
    fedp3 *self = instance;

    m->draw = m->round * (uint32_t)self->tau + (uint32_t)m->pass;
    if (m->pass == 0)
        p2p_vec_copy(self->w, p2p_view_of(m->x));
    if (m->pass == 0 || self->local != LOCAL_FIXED)
        borrow_layers(self, m);
    return p2p_view_of(self->w);
}

static bool
is_last_pass(const fedp3 *self, const p2p_method_context *m)
{
    return m->pass + 1 == (size_t)self->tau;
}

/* Adds Gaussian noise with the standard deviation `noise`, from a separate random stream for each layer. */
static void
add_noise(const fedp3 *self, const p2p_method_context *m, size_t layer, p2p_vec x)
{
    p2p_random r = p2p_random_open(m->setting->seed, (uint32_t)m->setting->rank, m->round,
                                   P2P_STREAM_METHOD + 16 * (uint32_t)(layer + 1));
    double z[2];

    for (size_t i = 0; i < x.dim && self->noise > 0; i++) {
        if (i % 2 == 0)
            p2p_random_normal(&r, 2, z);
        p2p_vec_set(x, i, p2p_vec_get(p2p_view_of(x), i) + self->noise * z[i % 2]);
    }
}

static p2p_vec
message_of(const fedp3 *self, const trained_layer *l, p2p_vec x, double weight)
{
    const p2p_vec message = p2pi_slice(self->message, 0, l->dim + 1), entries = p2pi_slice(message, 0, l->dim);

    p2p_vec_copy(entries, p2p_view_of(entries_of(l, x)));
    p2p_vec_scale(entries, weight);
    p2p_vec_set(message, l->dim, weight);
    return message;
}

static void
take_mean(trained_layer *l, p2p_vec sum, p2p_vec x)
{
    const double weight = p2p_vec_get(p2p_view_of(sum), l->dim);

    l->changed = weight > 0;
    if (!l->changed)
        return;
    p2p_vec_copy(entries_of(l, x), p2p_view_of(p2pi_slice(sum, 0, l->dim)));
    p2p_vec_scale(entries_of(l, x), 1 / weight);
}

static p2p_status
send_layers(void *instance, p2p_method_context *m)
{
    fedp3 *self = instance;

    for (size_t i = 0; i < self->layers; i++) {
        const trained_layer *l = &self->layer[i];

        if (l->own)
            p2p_vec_axpy(entries_of(l, self->w), -m->step, p2p_view_of(entries_of(l, m->g)));
        if (!is_last_pass(self, m))
            continue;
        if (l->own)
            add_noise(self, m, i, entries_of(l, self->w));
        P2P_TRY(p2p_collective_send(
            m, l->up, l->own ? p2p_view_of(message_of(self, l, self->w, self->weight)) : P2P_NO_VECTOR));
    }
    return P2P_OK;
}

static p2p_status
receive_layers(void *instance, p2p_method_context *m)
{
    fedp3 *self = instance;

    for (size_t i = 0; i < self->layers && is_last_pass(self, m); i++) {
        trained_layer *l = &self->layer[i];
        const p2p_vec sum = p2pi_slice(self->message, 0, l->dim + 1);

        if (m->setting->roots == 0)
            p2pi_add_neighbours(m, l->up, message_of(self, l, l->own ? self->w : m->x, self->weight));
        else if (m->root)
            p2pi_received_sum(m, l->up, sum);
        else
            break;
        take_mean(l, sum, m->x);
    }
    return P2P_OK;
}

static p2p_status
send_means(void *instance, p2p_method_context *m)
{
    fedp3 *self = instance;

    for (size_t i = 0; i < self->layers && is_last_pass(self, m); i++) {
        const trained_layer *l = &self->layer[i];

        if (l->down != NULL)
            P2P_TRY(p2p_collective_send(
                m, l->down, m->root && l->changed ? p2p_view_of(message_of(self, l, m->x, 1)) : P2P_NO_VECTOR));
    }
    return P2P_OK;
}

static p2p_status
receive_means(void *instance, p2p_method_context *m)
{
    fedp3 *self = instance;

    for (size_t i = 0; i < self->layers && is_last_pass(self, m); i++) {
        trained_layer *l = &self->layer[i];
        const p2p_vec mean = p2pi_slice(self->message, 0, l->dim + 1);

        if (l->down != NULL && !m->root) {
            P2P_TRY(p2p_collective_receive(m, l->down, mean));
            take_mean(l, mean, m->x);
        }
    }
    return P2P_OK;
}

/* ---- start */

static p2p_status
find_layers(fedp3 *self, const p2p_method_context *m)
{
    const p2p_layer *layer;
    size_t count;

    p2p_problem_layers(m->problem, &count, &layer);
    for (size_t i = 0; i < count; i++) {
        const size_t entries = layer[i].rows * layer[i].cols;

        if (i > 0 && layer[i].cols == 1) {
            self->layer[self->layers - 1].dim += entries;
            continue;
        }
        if (self->layers == LAYERS_MAX)
            return p2p_fail(P2P_ENOTSUP, "method \"fedp3\": more than %d layers", LAYERS_MAX);
        self->layer[self->layers++] =
            (trained_layer){ .from = layer[i].offset, .dim = entries, .rows = layer[i].rows, .cols = layer[i].cols };
    }
    return P2P_OK;
}

/* Each node trains the last layer and some random others. */
static void
assign_layers(fedp3 *self, p2p_method_context *m)
{
    const size_t others = self->layers - 1;
    size_t order[LAYERS_MAX], trainers[LAYERS_MAX] = { 0 }, idle = others;

    self->layer[others].own = true;
    for (uint32_t node = 0; node < m->setting->nodes; node++) {
        p2p_random r = p2p_random_open(m->setting->seed, node, 0, P2P_STREAM_TOPOLOGY);

        p2p_random_permutation(&r, others, order);
        for (size_t i = 0; i < others && i + 1 < (size_t)self->trained; i++) {
            idle -= trainers[order[i]]++ == 0;
            self->layer[order[i]].own |= node == m->setting->rank;
        }
    }
    if (idle > 0)
        p2p_method_warn(m, "method \"fedp3\": no node trains %zu of %zu layers: increase layers=", idle,
                        self->layers);
}

/* Only a star needs a broadcast. */
static p2p_status
open_layer(trained_layer *l, p2p_method_context *m)
{
    const size_t roots = m->setting->roots;
    p2p_collective_config config = { .route = roots > 0 ? P2P_ROUTE_GATHER : P2P_ROUTE_GOSSIP,
                                     .compressor = "identity",
                                     .dim = l->dim + 1,
                                     .flags = P2P_COLLECTIVE_OPTIONAL };

    P2P_TRY(p2p_collective_open(m, &l->up, &config));
    config.route = P2P_ROUTE_BROADCAST;
    if (roots > 0 && roots < m->setting->nodes)
        return p2p_collective_open(m, &l->down, &config);
    return P2P_OK;
}

static p2p_status
fedp3_start(void *instance, p2p_method_context *m)
{
    fedp3 *self = instance;
    size_t most = 0;

    P2P_TRY(find_layers(self, m));
    for (size_t l = 0; l < self->layers; l++) {
        most = self->layer[l].dim > most ? self->layer[l].dim : most;
        P2P_TRY(open_layer(&self->layer[l], m));
    }
    P2P_TRY(p2p_method_auto_step(m, 1, 2));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->w));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, most + 1, &self->message));
    assign_layers(self, m);
    p2p_method_set_passes(m, (size_t)self->tau);
    self->weight = self->agg == WEIGHTED ? (double)p2p_problem_samples(m->problem) : 1;
    self->kept = p2p_method_alloc(m, most * sizeof *self->kept);
    self->work = p2p_method_alloc(m, p2p_largest_work(most));
    return self->kept != NULL && self->work != NULL ? P2P_OK : P2P_ENOMEM;
}

/* ---- the tables */

static const p2p_stage stages[] = { { pruned_model, send_layers, NULL, receive_layers },
                                    { NULL, send_means, NULL, receive_means } };

static const p2p_option fedp3_options[] = {
    P2PI_LR("auto"),
    P2PI_INT("tau", "4", "1", "1e6", "number of local steps per round", fedp3, tau),
    P2PI_INT("layers", "2", "1", "16", "number of layers that a node trains", fedp3, trained),
    P2PI_FRACTION("global", "0.9", "fraction of the entries that a pruned layer keeps", fedp3, global),
    P2PI_CHOICE("mask", "magnitude", "magnitude|symwanda", "kept entries: the largest of the layer, or of each row",
                fedp3, mask),
    P2PI_CHOICE("local", "fixed", "fixed|uniform|ordered",
                "local pruning: a fixed fraction, a random fraction, or the first rows", fedp3, local),
    P2PI_CHOICE("agg", "simple", "simple|weighted", "weight of a node: equal, or its number of samples", fedp3, agg),
    P2PI_REAL("noise", "0", "0", NULL, "standard deviation of the noise on sent entries", fedp3, noise),
    P2PI_OPTIONS_SCHEDULE,
    P2PI_END
};

P2PI_METHOD(fedp3, fedp3, layer, "fedp3", "FedP3: each node trains some layers, and prunes the other layers",
            "arXiv:2404.09816", fedp3_options, .start = fedp3_start, P2PI_STAGES(stages), .compressor = "identity");
