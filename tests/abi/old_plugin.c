/* A plug-in that is compiled with the recorded headers. It has a compressor and an aggregator. */
#include <p2popt/extension.h>

static p2p_status
open_doubles(const void *param, const p2p_vector_shape *shape, size_t *bound, p2p_compressor_constants *constants)
{
    (void)param;
    *bound = shape->dim * sizeof(double);
    constants->omega = 0;
    constants->traits = P2P_COMPRESSOR_LOSSLESS;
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
    static const p2p_compressor_definition compressor = {
        sizeof compressor, { "my-doubles", "sends all", "", NULL, 0 }, 0, open_doubles, encode, decode
    };
    static const p2p_aggregator_definition aggregator = {
        sizeof aggregator, { "my-mean", "the mean", "", NULL, 0 }, .extra_vectors = 1, .breakdown = "0", .apply = mean
    };

    P2P_TRY(p2p_compressor_register(&compressor));
    return p2p_aggregator_register(&aggregator);
}

P2P_PLUGIN(load, NULL);
