/*
 * RoSDHB: sparsification and heavy-ball momentum, with a root that tolerates Byzantine workers. In each round all
 * nodes send the same k coordinates, so compression adds no variance between honest vectors that could hide an
 * attack. The root stores a momentum m_i for each worker, and combines them by the aggregator R:
 *
 *     worker     sends g_i(x) on mask_t = permutation(seed, node 0, round t)[0 .. k)
 *     root       m_i <- momentum m_i + (1 - momentum) (d/k) mask_t g_i;   sends R(m_1, .., m_n)
 *     all        x <- x - step R
 *
 * Source: Gupta, Honsell, Xu, Gupta, Neglia, AISTATS 2026, arXiv:2508.17129.
 */
#include "core/method/parallel/compose.h"

typedef struct {
    p2pi_compose base;
    p2p_count k;
    double momentum;
    p2p_vec kept;  /* the k coordinates of the gradient */
    size_t *order; /* permutation of the coordinates */
} rosdhb;

/* ---- a round */

static p2p_status
masked_send(void *instance, p2p_method_context *m)
{
    rosdhb *self = instance;
    p2p_random draw = p2p_random_open(m->setting->seed, 0, m->round, P2P_STREAM_SHARED);

    p2p_random_permutation(&draw, m->setting->dim, self->order);
    for (size_t i = 0; i < self->kept.dim; i++)
        p2p_vec_set(self->kept, i, p2p_vec_get(p2p_view_of(m->g), self->order[i]));
    return p2p_collective_send(m, self->base.up, p2p_view_of(self->kept));
}

/* A worker updates its own momentum, too, because the root gets it from there after a failure. */
static p2p_status
masked_receive(void *instance, p2p_method_context *m)
{
    rosdhb *self = instance;
    const double weight = (1 - self->momentum) * ((double)m->setting->dim / (double)self->kept.dim);
    p2p_heard from;

    for (size_t n = 0; p2p_collective_message(m, self->base.up, n, &from); n++) {
        p2p_vec_scale(from.stored, self->momentum);
        for (size_t i = 0; i < from.v.dim; i++) {
            const size_t j = self->order[i];

            p2p_vec_set(from.stored, j, p2p_vec_get(p2p_view_of(from.stored), j) + weight * p2p_vec_get(from.v, i));
        }
    }
    return p2pi_receive_up(self, m);
}

/* ---- automatic parameters */

/* Returns the step size times L, which is the fraction of entries sent. */
static double
choose(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    const rosdhb *self = instance;

    (void)c;
    return (double)p2p_count_of(self->k, at->dim) / (double)at->dim;
}

/* ---- start */

static p2p_status
masked_start(void *instance, p2p_method_context *m)
{
    rosdhb *self = instance;
    const size_t k = p2p_count_of(self->k, m->setting->dim);

    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, k, &self->kept));
    if ((self->order = p2p_method_alloc(m, m->setting->dim * sizeof *self->order)) == NULL)
        return P2P_ENOMEM;
    return p2p_collective_open(m, &self->base.up,
                               P2PI_GATHER("identity", .name = "m", .memory = P2P_MEMORY_PER_NODE, .dim = k,
                                           .flags = P2P_COLLECTIVE_AGGREGATED));
}

/* ---- the tables */

static const p2pi_compose_link masked = { .start = masked_start, .send = masked_send, .receive = masked_receive };

static const p2p_option options[] = {
    P2PI_LR("auto"),
    P2PI_COUNT("k", "10%", "number or percentage of the entries that are sent", rosdhb, k),
    P2PI_REAL("momentum", "0.9", "0", "1)", "weight of the previous gradients", rosdhb, momentum),
    P2PI_OPTIONS_SCHEDULE,
    P2PI_END,
};

P2PI_ROW(rosdhb, rosdhb, "rosdhb", "RoSDHB: shared random entries, momentum and a robust aggregator on the server",
         "arXiv:2508.17129", options, P2P_METHOD_ROBUST, "auto", .up = &masked, .down = &p2pi_down_direction,
         .choose = choose);
