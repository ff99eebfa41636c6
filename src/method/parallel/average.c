/*
 * The mean of compressed vectors of a program (p2popt/average.h).
 *
 *     q_i = C(g_i);  x <- mean of q_j;  g_i <- q_i
 */
#include "method/automatic.h"

#include <p2popt/average.h>

typedef struct {
    p2p_method_options common;
    p2p_collective *all;
    int lossless;
} average;

/* Most vectors have a nonzero entry near their beginning. */
static int
is_zero(p2p_view v)
{
    enum { HEAD = 256 };

    return p2p_vec_norminf((p2p_view){ v.data, v.dim < HEAD ? v.dim : HEAD, v.type }) == 0 && p2p_vec_norminf(v) == 0;
}

static p2p_status
average_send(void *instance, p2p_context *m)
{
    const average *self = instance;
    const p2p_view g = p2p_view_of(m->g);

    return p2p_send(m, self->all, is_zero(g) ? p2p_nothing : g);
}

static p2p_status
average_receive(void *instance, p2p_context *m)
{
    const average *self = instance;
    const p2p_status st = p2p_receive(m, self->all, m->x);

    return st == P2P_OK && !self->lossless ? p2p_sent(m, self->all, m->g) : st;
}

static p2p_status
average_start(void *instance, p2p_context *m)
{
    average *self = instance;
    const p2p_compressor_constants *c;
    const p2p_status st = p2p_constants(m, NULL, 0, &c, NULL);

    if (st != P2P_OK)
        return st;
    if (m->setting->roots != m->setting->nodes)
        return p2p_fail(P2P_ENOTSUP, "method \"average\": each node needs all vectors: expected topology complete");
    if (c->traits & P2P_STATEFUL)
        return p2p_fail(P2P_ENOTSUP,
                        "method \"average\": compressor \"%s\" has a memory, which a discarded round would change: "
                        "expected a compressor without one, such as topk",
                        m->setting->compressor);
    self->lossless = (c->traits & P2P_LOSSLESS) != 0;
    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    return p2p_open(m, &self->all,
                    &(p2p_collective_config){ .route = P2P_GATHER, .flags = P2P_BY_LAYERS | P2P_OPTIONAL });
}

static const p2p_option options[] = { P2PI_END };
static const p2p_stage stages[] = { { p2pi_at_x, average_send, NULL, average_receive } };
P2PI_METHOD(average, average, all, "average", "the mean of the compressed vectors of a program", "", options,
            .traits = P2P_METHOD_AVERAGES, .start = average_start, .compressor = "identity", P2PI_STAGES(stages));

const p2p_method *
p2p_average_method(void)
{
    return &p2pi_method_average;
}
