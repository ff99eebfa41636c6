/*
 * onebit-adam: Adam on the exact mean for `warm` rounds. Then the second moment v is frozen, and the momentum is
 * compressed in both directions:
 *
 *     u_i = b m + (1 - b) g_i + e_i,  q_i = C(u_i) up;   w = mean q_i + e,  m = C(w) down;
 *     x -= lr m / (sqrt(v) + eps)
 *
 * In the first rounds C is the identity, and the nodes recover the mean gradient for v from the change of m. The
 * frozen v is at least vmin times its mean. Otherwise entries whose gradient was always 0 would get huge updates.
 *
 * Tang et al., ICML 2021, arXiv:2102.02888.
 */
#include "core/method/parallel/compose.h"

typedef struct {
    p2pi_compose base;
    double beta, beta2, eps, vmin;
    p2p_vec m, v;
} onebit_adam;

/* ---- a round */

static p2p_status
add_momentum(void *instance, p2p_method_context *m)
{
    onebit_adam *self = instance;

    p2p_vec_axpby(m->g, self->beta, p2p_view_of(self->m), 1 - self->beta);
    return P2P_OK;
}

/*
 * x -= lr m / (sqrt(v) + eps). The warm-up updates v with the mean gradient (new m - b m) / (1 - b), and the first
 * round after it applies the lower bound to v.
 */
static p2p_status
update(void *instance, p2p_method_context *m)
{
    onebit_adam *self = instance;
    const p2p_view v = p2p_view_of(self->v), out = p2p_view_of(self->base.out);
    const double b = self->beta;

    if (m->round < self->base.dense) {
        p2p_vec_combine(self->m, 1 / (1 - b), out, -b / (1 - b), p2p_view_of(self->m));
        p2p_map(P2P_MAP_SECOND_MOMENT, self->v, (p2p_operands){ .b = self->beta2, .x = p2p_view_of(self->m) });
    } else if (m->round == self->base.dense)
        p2p_map(P2P_MAP_AT_LEAST, self->v, (p2p_operands){ .a = self->vmin * p2p_vec_norm1(v) / (double)v.dim });
    p2p_vec_copy(self->m, out);
    p2p_map(P2P_MAP_OVER_ROOT, self->base.out, (p2p_operands){ .a = 1, .x = out, .b = 1, .y = v, .d = self->eps });
    p2p_vec_axpy(m->x, -m->step, out);
    return P2P_OK;
}

/* ---- start */

static p2p_status
start_moments(void *instance, p2p_method_context *m)
{
    onebit_adam *self = instance;

    P2P_TRY(p2p_state_vector(m, "m", P2P_STATE_REPLICATED, 0, &self->m));
    p2pi_normalises(m);
    return p2p_state_vector(m, "v", P2P_STATE_REPLICATED, 0, &self->v);
}

/* ---- the tables */

static const p2pi_source common_momentum = { .start = start_moments, .compute = add_momentum, .step = update };

static const p2p_option onebit_adam_options[] = {
    P2PI_LR("1e-3"),
    P2PI_INT("warm", "100", "1", "1e9", "number of warm-up rounds with uncompressed Adam", p2pi_compose, dense),
    P2PI_REAL("beta|beta1|b1", "0.9", "0", "1)", "momentum", onebit_adam, beta),
    P2PI_REAL("beta2|b2", "0.999", "0", "1)", "decay of the second moment", onebit_adam, beta2),
    P2PI_REAL("eps", "1e-8", "0", NULL, "constant that keeps the denominator above 0", onebit_adam, eps),
    P2PI_REAL("vmin", "0.01", "0", "1", "lower limit of the frozen second moment, relative to its mean", onebit_adam,
              vmin),
    P2PI_OPTIONS_SCHEDULE,
    P2PI_CLIP,
    P2PI_UP("sign"),
    P2PI_DOWN("same"),
    P2PI_END
};

P2PI_ROW(onebit_adam, onebit_adam, "onebit-adam", "1-bit Adam: compressed momentum with a frozen second moment",
         "arXiv:2102.02888", onebit_adam_options, 0, "auto", .source = &common_momentum, .up = &p2pi_up_mean,
         .down = &p2pi_down_direction, .memory = P2P_MEMORY_ERROR_FEEDBACK);
