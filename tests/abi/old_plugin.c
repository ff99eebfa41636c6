/* A plug-in that is compiled with the recorded headers. It has one member of each family. */
#include <p2popt/extension.h>

typedef struct {
    p2p_method_options options;
    p2p_collective *gossip;
} descent;

static p2p_status
start(void *self, p2p_context *m)
{
    const p2p_collective_config config = {
        .size = sizeof config, .name = "x", .route = P2P_GOSSIP, .flags = P2P_BY_RULE
    };

    return p2p_open(m, &((descent *)self)->gossip, &config);
}

static p2p_view
at_x(void *self, p2p_context *m)
{
    (void)self;
    return p2p_view_of(m->x);
}

static p2p_status
send_step(void *self, p2p_context *m)
{
    p2p_vec_axpy(m->x, -m->step, p2p_view_of(m->g));
    return p2p_send(m, ((descent *)self)->gossip, p2p_view_of(m->x));
}

static p2p_status
mix(void *self, p2p_context *m)
{
    return p2p_receive(m, ((descent *)self)->gossip, m->x);
}

static p2p_status
open_doubles(const void *param, const p2p_shape *shape, size_t *bound, p2p_compressor_constants *constants)
{
    (void)param;
    *bound = shape->dim * sizeof(double);
    constants->omega = 0;
    return P2P_OK;
}

static p2p_status
encode(p2p_compressor_call *call, p2p_view x, uint8_t *buf, size_t *len)
{
    (void)call;
    *len = x.dim * sizeof(double);
    memcpy(buf, x.data, *len);
    return P2P_OK;
}

static p2p_status
decode(p2p_compressor_call *call, const uint8_t *buf, size_t len, p2p_vec y)
{
    (void)call;
    if (len != y.dim * sizeof(double))
        return p2p_fail(P2P_EPROTO, "%zu bytes: expected %zu doubles", len, y.dim);
    memcpy(y.data, buf, len);
    return P2P_OK;
}

static void
mean(const void *param, const p2p_aggregator_input *in, p2p_vec z)
{
    (void)param;
    p2p_vec_zero(z);
    for (size_t j = 0; j < in->count; j++)
        p2p_vec_axpy(z, 1 / (double)in->count, in->vectors[j]);
}

static p2p_status
load(void)
{
    static const p2p_option options[] = {
        { "step", P2P_OPT_STEP, "0.1", "(0", NULL, "step size", offsetof(p2p_method_options, step) }, { NULL }
    };
    static const p2p_stage stage = { at_x, send_step, NULL, mix };
    static const p2p_method method = { sizeof method,
                                       { "my-descent", "a step and a mean", "", options, sizeof(p2p_method_options) },
                                       .instance_size = sizeof(descent),
                                       .start = start,
                                       .stages = &stage,
                                       .stage_count = 1 };
    static const p2p_compressor_vt compressor = {
        sizeof compressor, { "my-doubles", "sends all", "", NULL, 0 }, 0, open_doubles, encode, decode
    };
    static const p2p_aggregator_vt aggregator = {
        sizeof aggregator, { "my-mean", "the mean", "", NULL, 0 }, .least = 1, .breakdown = "0", .apply = mean
    };

    P2P_TRY(p2p_method_register(&method));
    P2P_TRY(p2p_compressor_register(&compressor));
    return p2p_aggregator_register(&aggregator);
}

P2P_PLUGIN(load, NULL);
