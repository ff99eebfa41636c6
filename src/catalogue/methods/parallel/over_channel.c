/*
 * Training over a noisy channel. All messages of a node share its transmit power.
 *
 *     laser    V = g + e. Rounds alternate between P = V orth(Q) and Q = V' orth(P). The noisy mean of the factor
 *              starts the next round. The direction is P Q', and e is V minus the product with the local factor.
 *     zsgd     sends the gradient without compression.
 *     signum   sends the signs of a momentum. The direction is the sign of their noisy mean.
 *
 * Makkuva, Bondaschi, Vogels, Jaggi, Kim, Gastpar, ICML 2024, arXiv:2310.13033.
 */
#include "catalogue/methods/parallel/sources.h"

#include <stdio.h>

typedef struct {
    p2pi_momentum source;
    p2p_power power;
    int64_t rank;
} noisy;

/* ---- a round */

static p2p_status
send_signs(void *instance, p2p_method_context *m)
{
    p2p_map(P2P_MAP_SIGN, m->g, (p2p_operands){ 0 });
    return p2pi_send_up(instance, m);
}

static p2p_status
receive_signs(void *instance, p2p_method_context *m)
{
    p2pi_compose *base = instance;
    p2p_status st = p2pi_receive_up(base, m);

    p2p_map(P2P_MAP_SIGN, base->out, (p2p_operands){ 0 });
    return st;
}

/* ---- start */

static p2p_status
start(void *instance, p2p_method_context *m)
{
    noisy *self = instance;
    p2pi_compose *base = instance;

    if (self->rank > 0)
        snprintf(base->up_spec.s, P2P_TEXT_MAX, "acpsgd:rank=%d,first=q,memory=own", (int)self->rank);
    base->opening = (p2p_collective_config){ .route = P2P_ROUTE_ALL_REDUCE,
                                             .compressor = self->rank > 0 ? base->up_spec.s : "identity",
                                             .flags = P2P_COLLECTIVE_SUMMED | P2P_COLLECTIVE_BY_LAYERS,
                                             .power = &self->power };
    return p2p_collective_open(m, &base->up, &base->opening);
}

static p2p_status
start_signs(void *instance, p2p_method_context *m)
{
    p2pi_normalises(m);
    return start(instance, m);
}

/* ---- the tables */

static const p2pi_compose_link values = { .start = start, .send = p2pi_send_up, .receive = p2pi_receive_up };
static const p2pi_compose_link signs = { .start = start_signs, .send = send_signs, .receive = receive_signs };

#define COMMON(optimiser)                                                                                            \
    P2PI_CHOICE("alloc", "column", "column|norm|optimal|uniform", "distribution of the power among the layers",      \
                noisy, power.split),                                                                                 \
        P2PI_REAL("exponent", "1", "0", "16", "exponent of the column norms, with alloc=column", noisy,              \
                  power.exponent),                                                                                   \
        P2PI_OPTIMISER(optimiser), P2PI_CLIP, P2PI_END

static const p2p_option laser_options[] = {
    P2PI_LR("auto"),
    P2PI_INT("rank", "4", "1", "1024", "number of columns of each factor", noisy, rank),
    COMMON("heavy-ball"),
};
static const p2p_option zsgd_options[] = { P2PI_LR("auto"), COMMON("heavy-ball") };
static const p2p_option signum_options[] = {
    P2PI_LR("1e-3"),
    P2PI_REAL("momentum", "0.9", "0", "1)", "momentum of each node", noisy, source.beta),
    COMMON("sgd"),
};

#define ROW(id, help, compressor, ...)                                                                               \
    P2PI_ROW(id, noisy, #id, help, "arXiv:2310.13033", id##_options, 0, compressor, .down = &p2pi_down_direction,    \
             __VA_ARGS__)

ROW(laser, "LASER: low-rank gradients over a noisy channel", "auto", .up = &values);
ROW(zsgd, "uncompressed gradients over a noisy channel", "identity", .up = &values);
ROW(signum, "signs of local momenta over a noisy channel", "identity", .source = &p2pi_source_momentum, .up = &signs);
