/*
 * The standard uplinks. Node i has the vector v_i and sends q_i.
 *
 *     uplink                  q_i              then                     direction
 *     mean                    C(v_i)                                    mean q_i, or the result of the aggregator
 *     mean, error feedback    C(v_i + e_i)     e_i <- v_i + e_i - q_i   as above
 *     reference               C(v_i - h_i)     h_i <- h_i + lam q_i     mean h_i + nu mean q_i, with the former h_i
 *
 * The root stores each h_i, so the mean leaves out a node that has failed. Dense rounds set h_i = v_i.
 */
#include "core/method/parallel/compose.h"

/* Without a root, an all-reduce replaces both links if the downlink would only copy the mean. */
bool
p2pi_is_summed(const p2pi_compose *self, const p2p_method_context *m)
{
    if (self->row.flags & P2P_COLLECTIVE_SUMMED)
        return true;
    if (m->setting->roots != 0 || self->row.down != &p2pi_down_direction)
        return false;
    return p2pi_down_is_exact(self) && self->part == 0 && self->opening.others == NULL;
}

p2p_status
p2pi_open_up(p2pi_compose *self, p2p_method_context *m, const char *name, p2p_memory memory)
{
    p2p_collective_config *config = &self->opening;
    const bool summed = p2pi_is_summed(self, m);

    if (memory == P2P_MEMORY_ERROR_FEEDBACK)
        P2P_TRY(p2pi_check_feedback(m, p2pi_up_spec(self, m), self->layers != 0));
    config->name = name;
    config->memory = memory;
    config->route = summed ? P2P_ROUTE_ALL_REDUCE : P2P_ROUTE_GATHER;
    config->compressor = strcmp(m->setting->compressor, "auto") == 0 ? self->up_spec.s : NULL;
    config->flags |=
        self->row.flags | (summed ? P2P_COLLECTIVE_SUMMED : 0) | (self->layers ? P2P_COLLECTIVE_BY_LAYERS : 0);
    return p2p_collective_open(m, &self->up, config);
}

/* Get the memory of the row, with P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED decided by the compressor and by option ef. */
static p2p_status
choose_feedback(const p2pi_compose *self, p2p_method_context *m, p2p_memory *memory)
{
    bool biased;

    if ((*memory = self->row.memory) != P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED)
        return P2P_OK;
    P2P_TRY(p2pi_is_biased(m, p2pi_up_spec(self, m), &biased));
    if (self->ef == P2PI_EF_NO && biased)
        p2p_method_warn(m, "method \"%s\": ef=no with a biased compressor: its compression error is never corrected",
                        m->setting->method);
    *memory =
        self->ef == P2PI_EF_YES || (self->ef == P2PI_EF_AUTO && biased) ? P2P_MEMORY_ERROR_FEEDBACK : P2P_MEMORY_NONE;
    return P2P_OK;
}

/*
 * Opens the compressed uplink and, if the first `dense` rounds need it, an uncompressed one with the same
 * references.
 */
static p2p_status
start_both(p2pi_compose *self, p2p_method_context *m, const char *name, p2p_memory memory)
{
    p2p_collective_config dense = { .route = P2P_ROUTE_GATHER, .compressor = "identity", .rate = 1, .gain = 1 };

    P2P_TRY(p2pi_open_up(self, m, name, memory));
    if (self->dense == 0 || p2pi_is_summed(self, m))
        return P2P_OK;
    if (memory == P2P_MEMORY_REFERENCE) {
        dense.memory = memory;
        dense.of = self->up;
    }
    return p2p_collective_open(m, &self->up_dense, &dense);
}

static p2p_status
mean_start(void *instance, p2p_method_context *m)
{
    p2p_memory memory;

    P2P_TRY(choose_feedback(instance, m, &memory));
    return start_both(instance, m, "e", memory);
}

static p2p_status
reference_start(void *instance, p2p_method_context *m)
{
    p2pi_compose *self = instance;

    self->opening.rate = self->lam;
    self->opening.gain = self->nu;
    return start_both(self, m, "h", P2P_MEMORY_REFERENCE);
}

static p2p_collective *
collective_now(const p2pi_compose *self, const p2p_method_context *m)
{
    return m->round < self->dense && self->up_dense != NULL ? self->up_dense : self->up;
}

p2p_status
p2pi_send_up(void *instance, p2p_method_context *m)
{
    const p2pi_compose *self = instance;
    const p2p_vec g = self->delay ? self->late : m->g;

    return p2p_collective_send(m, collective_now(self, m), self->absent ? P2P_NO_VECTOR : p2p_view_of(g));
}

p2p_status
p2pi_receive_up(void *instance, p2p_method_context *m)
{
    const p2pi_compose *self = instance;

    return p2p_collective_receive(m, collective_now(self, m), self->out);
}

const p2pi_compose_link p2pi_up_mean = {
    .start = mean_start, .send = p2pi_send_up, .receive = p2pi_receive_up, .separable = 1
};
const p2pi_compose_link p2pi_up_reference = {
    .start = reference_start, .send = p2pi_send_up, .receive = p2pi_receive_up, .separable = 1
};
