/*
 * NoLoCo: a variant of DiLoCo in which each node averages only with its neighbours in the current round.
 *
 *     y_i = x_i after tau inner steps
 *     G_i = sum_j w_ij (x_j - y_j) + r (x_i - sum_j w_ij x_j),  with r = gossip / outer-step
 *     the outer optimiser updates x_i along G_i
 *
 * The paper exchanges both x_j and x_j - y_j. G_i is linear in them, so one vector is enough: x_j - y_j - r x_j.
 *
 * Source: Kolehmainen et al., arXiv:2506.10911.
 */
#include "core/method/outer/two_levels.h"

typedef struct {
    p2p_method_options common;
    p2pi_two_levels_options options;
    double gossip;
    p2pi_two_levels levels;
    p2p_collective *mix;
} noloco;

/* ---- a round */

static p2p_view
noloco_point(void *instance, p2p_method_context *m)
{
    const noloco *self = instance;

    return p2pi_two_levels_point(&self->levels, m);
}

static p2p_status
noloco_send(void *instance, p2p_method_context *m)
{
    noloco *self = instance;

    p2pi_two_levels_step(&self->levels, m, m->step);
    if (!p2pi_two_levels_is_last(&self->levels, m))
        return P2P_OK;
    p2p_vec_axpy(m->g, -self->gossip / self->options.outer_step, p2p_view_of(m->x));
    return p2p_collective_send(m, self->mix, p2p_view_of(m->g));
}

static p2p_status
noloco_receive(void *instance, p2p_method_context *m)
{
    noloco *self = instance;

    if (!p2pi_two_levels_is_last(&self->levels, m))
        return P2P_OK;
    P2P_TRY(p2p_collective_receive_into(m, self->mix, self->gossip / self->options.outer_step, p2p_view_of(m->x), 1,
                                        m->g));
    p2pi_optimiser_step(&self->levels.outer, m->x, m->g, self->options.outer_step);
    return P2P_OK;
}

/* ---- start */

static p2p_status
noloco_start(void *instance, p2p_method_context *m)
{
    noloco *self = instance;

    m->separable = P2P_SEPARABLE_BY_ENTRIES;
    P2P_TRY(p2pi_two_levels_start(&self->levels, m, &self->options, NULL));
    p2pi_if_auto(&self->gossip, self->options.outer_step);
    return p2pi_open_plain(m, &self->mix, P2P_ROUTE_GOSSIP, 0);
}

/* ---- the tables */

static const p2p_stage stages[] = { { noloco_point, noloco_send, NULL, noloco_receive } };
static const p2p_option options[] = {
    P2PI_LEVELS_OPTIONS(noloco, "heavy-ball:beta=0.5", "0.7"),
    P2PI_POSITIVE("gossip", "auto", "consensus step size; auto: outer-step", noloco, gossip), P2PI_CLIP, P2PI_END
};
P2PI_METHOD(noloco, noloco, levels, "noloco", "NoLoCo: diloco on any graph, averaging over neighbours",
            "arXiv:2506.10911", options, .start = noloco_start, .compressor = "identity", P2PI_STAGES(stages));
