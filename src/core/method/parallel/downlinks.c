/*
 * The standard downlinks. The root has the direction G and sends q. "x along G" is an update by the optimiser.
 *
 *     model       x along G;  q = x
 *     direction   q = C(G + e);  e <- G + e - q if C is biased;  x along q
 *     estimate    q = C(G - H);  x along H + q;  H <- H + alpha-down q
 *     ef21        as estimate with alpha-down = 1; round 0 is not compressed
 *     mcm         x along G;  q = C(x - H);  w = H + q;  H <- H + alpha-down q;  gradients are computed at w
 *     mcm_each    as mcm, with a separate q, H and w for each node
 *     replica     y along G;  q = C(y - x);  x <- x + q
 *
 * H starts at 0, in mcm at x_0.
 */
#include "core/method/parallel/compose.h"

static const char *const uncompressed[] = { "identity", NULL };

p2p_status
p2pi_send_down(void *instance, p2p_method_context *m)
{
    const p2pi_compose *self = instance;

    return p2p_collective_send(m, self->down, p2p_view_of(self->out));
}

p2p_status
p2pi_receive_down(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    P2P_TRY(p2p_collective_receive(m, self->down, self->out));
    return p2pi_descend(self, m);
}

p2p_status
p2pi_open_down(p2pi_compose *self, p2p_method_context *m, p2p_collective_config config)
{
    config.route = P2P_ROUTE_BROADCAST;
    config.compressor = p2pi_down_spec(self, m);
    if (self->layers && !p2pi_down_is_exact(self))
        config.flags |= P2P_COLLECTIVE_BY_LAYERS;
    return p2p_collective_open(m, &self->down, &config);
}

/* ---- model */

p2p_status
p2pi_send_model(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    if (m->root)
        P2P_TRY(p2pi_descend(self, m));
    if (self->down == NULL)
        return P2P_OK;
    return p2p_collective_send(m, self->down, p2p_view_of(m->x));
}

p2p_status
p2pi_receive_model(void *instance, p2p_method_context *m)
{
    const p2pi_compose *self = instance;

    return m->root ? P2P_OK : p2p_collective_receive(m, self->down, m->x);
}

static p2p_status
model_start(void *instance, p2p_method_context *m)
{
    return m->setting->roots > 1 ? P2P_OK : p2pi_open_down(instance, m, (p2p_collective_config){ 0 });
}

const p2pi_compose_link p2pi_down_model = {
    .start = model_start, .send = p2pi_send_model, .receive = p2pi_receive_model, .separable = 1
};

/* ---- direction; after an all-reduce, or on a complete graph, every node has it already */

static p2p_status
direction_send(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    if (self->down == NULL)
        return P2P_OK;
    p2p_collective_use_compressor(m, self->down, m->round < self->dense);
    if (!m->root || self->stored.data == NULL)
        return p2pi_send_down(self, m);
    p2p_vec_axpby(self->stored, 1, p2p_view_of(self->out), p2pi_error_weight(self, m));
    return p2p_collective_send(m, self->down, p2p_view_of(self->stored));
}

static p2p_status
direction_receive(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    if (self->down != NULL)
        P2P_TRY(p2p_collective_receive(m, self->down, self->out));
    if (m->root && self->stored.data != NULL)
        p2p_vec_axpy(self->stored, -1, p2p_view_of(self->out));
    return p2pi_descend(self, m);
}

static p2p_status
direction_start(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;
    p2p_collective_config config = { .others = self->dense > 0 ? uncompressed : NULL, .flags = P2P_COLLECTIVE_REPLY };
    bool biased;

    if (self->opening.route == P2P_ROUTE_ALL_REDUCE ||
        (m->setting->roots > 1 && strcmp(self->down_spec.s, "none") == 0))
        return P2P_OK;
    /* With stored vectors, the direction is not the mean of the messages. */
    if (strcmp(self->down_spec.s, "nonzeros") == 0 && self->opening.memory != P2P_MEMORY_PER_NODE) {
        config.flags = P2P_COLLECTIVE_RELAY;
        config.of = self->up;
    }
    P2P_TRY(p2pi_open_down(self, m, config));
    if (p2pi_down_is_exact(self))
        return P2P_OK;
    P2P_TRY(p2pi_is_biased(m, p2pi_down_spec(self, m), &biased));
    return biased ? p2p_state_vector(m, "e-down", P2P_STATE_REPLICATED, 0, &self->stored) : P2P_OK;
}

const p2pi_compose_link p2pi_down_direction = {
    .start = direction_start, .send = direction_send, .receive = direction_receive, .separable = 1
};

/* ---- estimate and ef21 */

static p2p_status
ef21_send(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    p2p_collective_use_compressor(m, self->down, m->round == 0);
    return p2pi_send_down(self, m);
}

static p2p_status
estimate_start(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    return p2pi_open_down(self, m, (p2p_collective_config){ .name = "H", P2PI_REFERENCES(self->alpha_down) });
}

static p2p_status
ef21_start(void *instance, p2p_method_context *m)
{
    return p2pi_open_down(instance, m,
                          (p2p_collective_config){ .name = "H", P2PI_REFERENCES(1), .others = uncompressed });
}

const p2pi_compose_link p2pi_down_estimate = {
    .start = estimate_start, .send = p2pi_send_down, .receive = p2pi_receive_down, .separable = 1
};
const p2pi_compose_link p2pi_down_ef21 = {
    .start = ef21_start, .send = ef21_send, .receive = p2pi_receive_down, .separable = 1
};

/* ---- mcm; the iterate of a worker is w */

static p2p_status
mcm_receive(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    P2P_TRY(p2p_collective_receive(m, self->down, self->w));
    if (!m->root)
        p2p_vec_copy(m->x, p2p_view_of(self->w));
    return P2P_OK;
}

static p2p_status
mcm_start(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;
    const bool each = self->row.down == &p2pi_down_mcm_each;
    p2p_collective_config config = { .name = "H", P2PI_REFERENCES(0), .start = p2p_view_of(m->x) };

    p2pi_if_auto(&self->alpha_down, 1 / fmax(1, fmin(8 * self->omega_down, 2 * (1 + self->omega_down))));
    config.rate = self->alpha_down;
    config.flags = each ? P2P_COLLECTIVE_EACH : 0;
    P2P_TRY(p2pi_open_down(self, m, config));
    return p2pi_copy_of_x(m, "w", each ? P2P_STATE_LOCAL : P2P_STATE_REPLICATED, &self->w);
}

const p2pi_compose_link p2pi_down_mcm = {
    .start = mcm_start, .send = p2pi_send_model, .receive = mcm_receive, .separable = 1
};
const p2pi_compose_link p2pi_down_mcm_each = {
    .start = mcm_start, .send = p2pi_send_model, .receive = mcm_receive, .separable = 1
};

/* ---- replica; y - x is the compression error */

static p2p_status
replica_send(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    if (m->root) {
        p2pi_optimiser_step(&self->optimiser, self->stored, self->out, m->step);
        p2p_vec_sub(self->out, p2p_view_of(self->stored), p2p_view_of(m->x));
    }
    return p2pi_send_down(self, m);
}

static p2p_status
replica_receive(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    P2P_TRY(p2p_collective_receive(m, self->down, self->out));
    p2p_vec_axpy(m->x, 1, p2p_view_of(self->out));
    return P2P_OK;
}

static p2p_status
replica_start(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    P2P_TRY(p2pi_open_down(self, m, (p2p_collective_config){ .flags = P2P_COLLECTIVE_REPLY }));
    P2P_TRY(p2pi_check_feedback(m, p2pi_down_spec(self, m), self->layers != 0));
    return p2pi_copy_of_x(m, "y", P2P_STATE_REPLICATED, &self->stored);
}

const p2pi_compose_link p2pi_down_replica = {
    .start = replica_start, .send = replica_send, .receive = replica_receive, .separable = 1
};
