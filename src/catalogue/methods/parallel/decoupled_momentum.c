/*
 * DeMo: each node keeps a local momentum, and sends the largest coefficients of its cosine transform.
 *
 *     m_i <- momentum m_i + step DCT(g_i)
 *     q_i = the k largest entries of each chunk of m_i -> root;  m_i <- m_i - q_i
 *     q = for each entry, the mean over the nodes that have sent it -> all nodes
 *     x <- (1 - step wd) x - step sign(inverse DCT(q))
 *
 * The transform is linear, so m_i is stored as coefficients. This saves one of the three transforms of the authors'
 * code.
 *
 * Source: Peng, Quesnelle, Kingma, arXiv:2411.19870v1, as in their code github.com/bloc97/DeMo.
 */
#include "catalogue/methods/parallel/chunked_dct.h"
#include "core/method/parallel/compose.h"

typedef struct {
    p2p_method_options common;
    double momentum, wd;
    p2p_count k;
    int64_t side;
    p2p_collective *up, *down; /* down is NULL if every node is a root */
    p2p_vec m, q;
    p2pi_dct dct;
    uint32_t *index;
    void *work;
} demo;

/* ---- a round */

static void
keep_largest(const demo *self, p2p_vec chunk, p2p_vec q)
{
    const size_t k = p2p_count_of(self->k, chunk.dim);

    p2p_largest(chunk, k, self->index, self->work);
    p2p_vec_zero(q);
    for (size_t i = 0; i < k; i++)
        p2p_vec_set(q, self->index[i], p2p_vec_get(p2p_view_of(chunk), self->index[i]));
}

/* The message of a layer in half precision is rounded, and its rounding error stays in the momentum. */
static p2p_status
send_largest(void *instance, p2p_method_context *m)
{
    const demo *self = instance;

    p2pi_dct_forward(&self->dct, m->g, self->q);
    p2p_vec_axpby(self->m, m->step, p2p_view_of(self->q), self->momentum);
    for (const p2p_layer *layer = self->dct.layer; layer < self->dct.layer + self->dct.layers; layer++) {
        const size_t size = p2pi_dct_chunk_size(&self->dct, layer), end = layer->offset + layer->rows * layer->cols;

        for (size_t at = layer->offset; at < end; at += size)
            keep_largest(self, p2pi_slice(self->m, at, size), p2pi_slice(self->q, at, size));
    }
    P2P_TRY(p2p_collective_send(m, self->up, p2p_view_of(self->q)));
    P2P_TRY(p2p_collective_own_message(m, self->up, self->q));
    p2p_vec_axpy(self->m, -1, p2p_view_of(self->q));
    return P2P_OK;
}

static void
count_nonzeros(p2p_view v, p2p_vec counts)
{
    for (size_t j = 0; j < v.dim; j++)
        if (p2p_vec_get(v, j) != 0)
            p2p_vec_set(counts, j, p2p_vec_get(p2p_view_of(counts), j) + 1);
}

static p2p_status
average_over_senders(void *instance, p2p_method_context *m)
{
    const demo *self = instance;
    const p2p_vec senders = m->g;
    p2p_heard heard;

    if (!m->root)
        return P2P_OK;
    p2p_vec_zero(self->q);
    p2p_vec_zero(senders);
    for (size_t i = 0; p2p_collective_message(m, self->up, i, &heard); i++)
        if (heard.v.data != NULL) {
            p2p_vec_axpy(self->q, 1, heard.v);
            count_nonzeros(heard.v, senders);
        }
    for (size_t j = 0; j < senders.dim; j++) {
        const double count = p2p_vec_get(p2p_view_of(senders), j);

        if (count > 1)
            p2p_vec_set(self->q, j, p2p_vec_get(p2p_view_of(self->q), j) / count);
    }
    return P2P_OK;
}

static p2p_status
send_mean(void *instance, p2p_method_context *m)
{
    const demo *self = instance;

    return self->down != NULL ? p2p_collective_send(m, self->down, p2p_view_of(self->q)) : P2P_OK;
}

/* x <- (1 - step wd) x - step sign(inverse DCT(q)) */
static p2p_status
descend(void *instance, p2p_method_context *m)
{
    const demo *self = instance;

    if (self->down != NULL)
        P2P_TRY(p2p_collective_receive(m, self->down, self->q));
    p2pi_dct_inverse(&self->dct, self->q, m->g);
    p2p_map(P2P_MAP_SIGN, m->g, (p2p_operands){ 0 });
    p2p_vec_axpby(m->x, -m->step, p2p_view_of(m->g), 1 - m->step * self->wd);
    return P2P_OK;
}

/* ---- start */

/* Every entry moves by the step size, as in the first steps of Adam. A larger model needs a smaller one. */
static double
usual_step(const p2p_method_context *m)
{
    return fmax(3e-4, fmin(1e-2, 0.3 / sqrt((double)m->setting->dim)));
}

static p2p_status
open_links(demo *self, p2p_method_context *m)
{
    P2P_TRY(p2p_collective_open(m, &self->up, P2PI_GATHER(P2PI_NONZEROS, .flags = P2P_COLLECTIVE_BY_LAYERS)));
    if (m->setting->roots > 1)
        return P2P_OK;
    return p2p_collective_open(m, &self->down,
                               &(p2p_collective_config){ .route = P2P_ROUTE_BROADCAST, .compressor = P2PI_NONZEROS });
}

static p2p_status
start(void *instance, p2p_method_context *m)
{
    demo *self = instance;

    m->separable = P2P_SEPARABLE_BY_LAYERS;
    p2pi_normalises(m);
    P2P_TRY(p2p_method_auto_step(m, usual_step(m), 0));
    P2P_TRY(open_links(self, m));
    P2P_TRY(p2p_state_vector(m, "momentum", P2P_STATE_LOCAL, 0, &self->m));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->q));
    P2P_TRY(p2pi_dct_start(&self->dct, m, (size_t)self->side));
    self->index = p2p_method_alloc(m, self->dct.largest * sizeof *self->index);
    self->work = p2p_method_alloc(m, p2p_largest_work(self->dct.largest));
    return self->index != NULL && self->work != NULL ? P2P_OK : P2P_ENOMEM;
}

/* ---- the table */

static const p2p_stage stages[] = { { p2pi_at_x, send_largest, NULL, average_over_senders },
                                    { NULL, send_mean, NULL, descend } };

static const p2p_option options[] = {
    P2PI_LR("auto"),
    P2PI_COUNT("k", "32", "number of coefficients sent per chunk", demo, k),
    P2PI_INT("chunk", "64", "1", "512", "maximum side length of a chunk", demo, side),
    P2PI_REAL("momentum", "0.999", "0", "1", "decay factor of the coefficients that are not sent", demo, momentum),
    P2PI_REAL("wd", "0", "0", NULL, "decoupled weight decay", demo, wd),
    P2PI_OPTIONS_SCHEDULE,
    P2PI_CLIP,
    P2PI_END,
};

P2PI_METHOD(demo, demo, up, "demo", "DeMo: signs of the largest cosine coefficients of local momenta",
            "arXiv:2411.19870", options, .start = start, P2PI_STAGES(stages), .compressor = P2P_COMPRESSOR_AUTO);
