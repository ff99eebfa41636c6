/*
 * A plug-in with a method, a compressor and an aggregator. Build and use it:
 *
 *     cc -shared -fPIC -O2 -o plugin.so plugin.c $(pkg-config --cflags --libs p2popt)
 *     p2popt run --plugin plugin.so --nodes 4 --data sample:heart --topology star \
 *         --method my-ef21 --compressor my-block-max
 */
#include <math.h>
#include <p2popt/extension.h>
#include <p2popt/unstable/method.h>
#include <string.h>

/* ---- the method EF21: h_i = h_i + C(gradient of f_i - h_i), x = x - step (mean of all h_i) */

typedef struct {
    p2p_method_options common;
    p2p_collective *h, *x;
} my_ef21;

static p2p_status
start(void *instance, p2p_method_context *m)
{
    my_ef21 *self = instance;
    const p2p_collective_config up = { .name = "h",
                                       .route = P2P_ROUTE_GATHER,
                                       .memory = P2P_MEMORY_REFERENCE,
                                       .rate = 1,
                                       .gain = 1,
                                       .flags = P2P_COLLECTIVE_AGGREGATED };
    const p2p_collective_config down = { .name = "x", .route = P2P_ROUTE_BROADCAST, .compressor = "identity" };
    p2p_status st = p2p_method_auto_step(m, 0.5, 2);

    if (st == P2P_OK)
        st = p2p_collective_open(m, &self->h, &up);
    return st == P2P_OK ? p2p_collective_open(m, &self->x, &down) : st;
}

static p2p_view
at_x(void *instance, p2p_method_context *m)
{
    (void)instance;
    return p2p_view_of(m->x);
}

static p2p_status
send_gradient(void *instance, p2p_method_context *m)
{
    return p2p_collective_send(m, ((my_ef21 *)instance)->h, p2p_view_of(m->g));
}

/* Takes the step in a second stage, because the reference vectors h_i are updated only after the sending stage. */
static p2p_status
descend(void *instance, p2p_method_context *m)
{
    my_ef21 *self = instance;
    const p2p_status st = p2p_collective_receive(m, self->h, m->g);

    if (st != P2P_OK)
        return st;
    if (m->root)
        p2p_vec_axpy(m->x, -m->step, p2p_view_of(m->g));
    return p2p_collective_send(m, self->x, p2p_view_of(m->x));
}

static p2p_status
receive_x(void *instance, p2p_method_context *m)
{
    return p2p_collective_receive(m, ((my_ef21 *)instance)->x, m->x);
}

static const p2p_stage stages[] = { { .send_point = at_x, .send = send_gradient },
                                    { .send = descend, .receive = receive_x } };
static const p2p_option method_options[2] = { /* an empty row ends the table */
                                              { "step", P2P_OPT_STEP, "auto", "(0", NULL, "step size",
                                                offsetof(my_ef21, common.step) }
};
static const p2p_method method = {
    .size = sizeof method,
    .entry = { .name = "my-ef21",
               .help = "error feedback with references",
               .source = "examples/plugin.c",
               .options = method_options,
               .param_size = offsetof(my_ef21, h) },
    .traits = P2P_METHOD_EXACT,
    .graph = P2P_GRAPH_ROOT,
    .instance_size = sizeof(my_ef21),
    .start = start,
    .stages = stages,
    .stage_count = 2,
};

/* ---- the compressor sends the largest entry of each block, as a one-byte index and a float */

enum { RECORD = 1 + sizeof(float) };

static size_t
block_of(const void *param)
{
    return (size_t) * (const int64_t *)param;
}

static size_t
message_size(size_t dim, size_t block)
{
    return (dim + block - 1) / block * RECORD;
}

static p2p_status
open_blocks(const void *param, const p2p_vector_shape *shape, size_t *bound, p2p_compressor_constants *constants)
{
    *bound = message_size(shape->dim, block_of(param));
    constants->delta = 1 / (double)block_of(param);
    return P2P_OK;
}

static p2p_status
encode(p2p_compressor_call *call, p2p_view x, uint8_t *buf, size_t *len)
{
    const size_t block = block_of(call->param);

    for (size_t first = 0; first < x.dim; first += block, buf += RECORD) {
        size_t best = first;
        float value;

        for (size_t i = first; i < first + block && i < x.dim; i++)
            if (fabs(p2p_vec_get(x, i)) > fabs(p2p_vec_get(x, best)))
                best = i;
        value = (float)p2p_vec_get(x, best);
        buf[0] = (uint8_t)(best - first);
        memcpy(buf + 1, &value, sizeof value);
    }
    *len = message_size(x.dim, block);
    return P2P_OK;
}

static p2p_status
decode(p2p_compressor_call *call, const uint8_t *buf, size_t len, p2p_vec y)
{
    const size_t block = block_of(call->param);

    if (len != message_size(y.dim, block))
        return p2p_fail(P2P_EPROTO, "%zu bytes: expected %zu", len, message_size(y.dim, block));
    for (size_t first = 0; first < y.dim; first += block, buf += RECORD) {
        float value;

        if (buf[0] >= block || first + buf[0] >= y.dim)
            return p2p_fail(P2P_EPROTO, "place %u is outside its block", buf[0]);
        memcpy(&value, buf + 1, sizeof value);
        p2p_vec_set(y, first + buf[0], value);
    }
    return P2P_OK;
}

static const p2p_option compressor_options[2] = { { "size", P2P_OPT_INT, "4", "1", "256", "entries of a block", 0 } };
static const p2p_compressor_definition compressor = {
    .size = sizeof compressor,
    .entry = { .name = "my-block-max",
               .help = "the largest entry of each block",
               .source = "examples/plugin.c",
               .options = compressor_options,
               .param_size = sizeof(int64_t) },
    .open = open_blocks,
    .encode = encode,
    .decode = decode,
};

/* ---- the aggregator takes the vector with the smallest sum of distances to the others */

static void
medoid(const void *param, const p2p_aggregator_input *in, p2p_vec z)
{
    double least = INFINITY;
    size_t best = 0;

    (void)param;
    for (size_t i = 0; i < in->count; i++) {
        double sum = 0;

        for (size_t j = 0; j < in->count; j++)
            sum += p2p_vec_distance(in->vectors[i], in->vectors[j]);
        if (sum < least) {
            least = sum;
            best = i;
        }
    }
    p2p_vec_copy(z, in->vectors[best]);
}

static const p2p_aggregator_definition aggregator = {
    .size = sizeof aggregator,
    .entry = { .name = "my-medoid",
               .help = "the most central vector",
               .source = "examples/plugin.c",
               .options = NULL,
               .param_size = 0 },
    .extra_vectors = 1,
    .breakdown = "1/2",
    .apply = medoid,
};

/* ---- the entry point */

static p2p_status
load(void)
{
    p2p_status st = p2p_method_register(&method);

    if (st == P2P_OK)
        st = p2p_compressor_register(&compressor);
    return st == P2P_OK ? p2p_aggregator_register(&aggregator) : st;
}

P2P_PLUGIN(load, NULL);
