/*
 * Uplinks that use per-node shifts h_i whose mean H is known to all nodes. Unlike reference vectors, such shifts also
 * work with an all-reduce. G is the result of the downlink, and s is the fraction of the nodes that send.
 *
 *     uplink      q_i             direction    then
 *     shift       C(v_i - h_i)    G + H        h_i += rate q_i;  H += rate s G
 *     tracking    C(v_i + e_i)    G            h_i += rate q_i;  H += rate G;  the source uses h_i and H
 *
 * After a node fails, H still includes its shift. To correct this, the root stores all h_i and adds the difference
 * between their mean and H to the mean of the messages. With an all-reduce, no node has all h_i, so the nodes
 * periodically compute this difference by an uncompressed all-reduce and add it to H.
 */
#include "core/method/parallel/shifted_steps.h"

#include <math.h>

static bool
is_balancing_round(const p2pi_shifts *self, const p2p_method_context *m)
{
    return self->balance != NULL && fmod(m->round + 1.0, self->balance_every) == 0;
}

static p2p_status
send_balance(const p2pi_shifts *self, p2p_method_context *m)
{
    if (!is_balancing_round(self, m))
        return P2P_OK;
    p2p_vec_sub(self->q, p2p_view_of(self->h), p2p_view_of(self->h_all));
    return p2p_collective_send(m, self->balance, p2p_view_of(self->q));
}

static p2p_status
receive_balance(const p2pi_shifts *self, p2p_method_context *m)
{
    if (is_balancing_round(self, m)) {
        P2P_TRY(p2p_collective_receive(m, self->balance, self->q));
        p2p_vec_axpy(self->h_all, 1, p2p_view_of(self->q));
    }
    return P2P_OK;
}

/* At the root, out = mean q_i + weight (mean h_i - H), and each sender's stored shift advances by rate q_i. */
static p2p_status
gather_with_stored_shifts(p2pi_compose *base, p2p_method_context *m)
{
    const p2pi_shifts *self = base->link;
    size_t count = 0;
    p2p_heard heard;
    p2p_status st = p2p_collective_receive(m, base->up, self->q);

    p2p_vec_zero(base->out);
    for (size_t i = 0; st == P2P_OK && p2p_collective_message(m, base->up, i, &heard); i++)
        if (heard.v.data != NULL) {
            p2p_vec_axpy(base->out, 1, heard.v);
            p2p_vec_axpy(heard.stored, self->rate, heard.v);
            count++;
        }
    if (st != P2P_OK || !m->root)
        return st;
    p2p_vec_scale(base->out, count > 0 ? 1 / (double)count : 0);
    p2p_vec_axpy(self->q, -1, p2p_view_of(self->h_all));
    p2p_vec_axpy(base->out, self->weight, p2p_view_of(self->q));
    return P2P_OK;
}

/*
 * Completes the uplink, and applies this node's compressed message q: h += rate q and, with error feedback, e -= q.
 */
static p2p_status
receive(void *instance, p2p_method_context *m)
{
    p2pi_compose *base = instance;
    const p2pi_shifts *self = base->link;

    P2P_TRY(base->opening.memory == P2P_MEMORY_PER_NODE ? gather_with_stored_shifts(base, m)
                                                        : p2pi_receive_up(base, m));
    if (base->absent)
        return P2P_OK;
    P2P_TRY(receive_balance(self, m));
    P2P_TRY(p2p_collective_own_message(m, base->up, self->q));
    p2p_vec_axpy(self->h, self->rate, p2p_view_of(self->q));
    if (self->e.data != NULL)
        p2p_vec_axpy(self->e, -1, p2p_view_of(self->q));
    return P2P_OK;
}

/*
 * Opens the periodic all-reduce that corrects H. Its interval limits the extra traffic to 10 %, or 2 % without
 * compression.
 */
static p2p_status
open_balance(p2pi_compose *base, p2p_method_context *m)
{
    const p2p_collective_config config = { .route = P2P_ROUTE_ALL_REDUCE,
                                           .compressor = "identity",
                                           .flags = P2P_COLLECTIVE_SUMMED | P2P_COLLECTIVE_SUM_ONLY };
    p2pi_shifts *self = base->link;
    const p2p_compressor_constants *c;

    P2P_TRY(p2p_method_compressor_constants(m, p2pi_up_spec(base, m), 0, &c, NULL));
    self->balance_every = fmax(50, ceil(10 / p2pi_payload_share(m->setting, c)));
    return p2p_collective_open(m, &self->balance, &config);
}

static p2p_status
open_shifts(p2pi_compose *base, p2p_method_context *m)
{
    p2pi_shifts *self = base->link;

    P2P_TRY(p2p_state_vector(m, "h", P2P_STATE_LOCAL, 0, &self->h));
    P2P_TRY(p2p_state_vector(m, "h-all", P2P_STATE_REPLICATED, 0, &self->h_all));
    P2P_TRY(p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->q));
    if (!p2pi_is_summed(base, m))
        return p2pi_open_up(base, m, "shifts", P2P_MEMORY_PER_NODE);
    P2P_TRY(p2pi_open_up(base, m, "shifts", P2P_MEMORY_NONE));
    return open_balance(base, m);
}

/* ---- shift */

static p2p_status
shift_send(void *instance, p2p_method_context *m)
{
    p2pi_compose *base = instance;
    const p2pi_shifts *self = base->link;

    P2P_TRY(send_balance(self, m));
    if (!base->absent)
        p2p_vec_axpy(m->g, -1, p2p_view_of(self->h));
    return p2pi_send_up(base, m);
}

/* out = G + H; H += rate s G. */
static p2p_status
shift_finish(void *instance, p2p_method_context *m)
{
    const p2pi_compose *base = instance;
    const p2pi_shifts *self = base->link;
    const double fraction = base->part > 0 ? (double)base->part / (double)m->setting->nodes : 1;

    p2p_vec_copy(self->q, p2p_view_of(base->out));
    p2p_vec_axpy(base->out, 1, p2p_view_of(self->h_all));
    p2p_vec_axpy(self->h_all, self->rate * fraction, p2p_view_of(self->q));
    return P2P_OK;
}

/* The automatic rate is that of diana for an unbiased compressor, else that of ef21. */
static p2p_status
shift_start(void *instance, p2p_method_context *m)
{
    p2pi_compose *base = instance;
    p2pi_shifts *self = base->link;
    const p2p_compressor_constants *c;

    P2P_TRY(p2p_method_compressor_constants(m, p2pi_up_spec(base, m), 0, &c, NULL));
    if (c->traits & P2P_COMPRESSOR_STATEFUL)
        return p2p_fail(P2P_ENOTSUP, "method \"%s\": a shift requires a compressor without memory, not \"%s\"",
                        m->setting->method, p2pi_up_spec(base, m));
    p2pi_if_auto(&self->rate, c->traits & P2P_COMPRESSOR_UNBIASED ? 1 / (1 + p2pi_omega(c)) : 1);
    self->weight = 1;
    return open_shifts(base, m);
}

const p2pi_compose_link p2pi_up_shift = {
    .start = shift_start, .send = shift_send, .receive = receive, .finish = shift_finish
};

/* ---- tracking; the memory of the collective holds the shifts, so the compression error is stored here */

static p2p_status
tracking_send(void *instance, p2p_method_context *m)
{
    p2pi_compose *base = instance;
    const p2pi_shifts *self = base->link;

    P2P_TRY(send_balance(self, m));
    if (self->e.data == NULL)
        return p2pi_send_up(base, m);
    p2p_vec_axpby(self->e, 1, p2p_view_of(m->g), p2pi_error_weight(base, m));
    return p2p_collective_send(m, base->up, p2p_view_of(self->e));
}

static p2p_status
tracking_finish(void *instance, p2p_method_context *m)
{
    const p2pi_compose *base = instance;
    const p2pi_shifts *self = base->link;

    (void)m;
    p2p_vec_axpy(self->h_all, self->rate, p2p_view_of(base->out));
    return P2P_OK;
}

/* The shifts already feed the compression error back, so ef=auto does not do it again. */
static p2p_status
tracking_start(void *instance, p2p_method_context *m)
{
    p2pi_compose *base = instance;
    p2pi_shifts *self = base->link;

    P2P_TRY(p2pi_check_feedback(m, p2pi_up_spec(base, m), base->layers != 0));
    P2P_TRY(open_shifts(base, m));
    return base->ef == P2PI_EF_YES ? p2p_state_vector(m, "e", P2P_STATE_LOCAL, 0, &self->e) : P2P_OK;
}

const p2pi_compose_link p2pi_up_tracking = {
    .start = tracking_start, .send = tracking_send, .receive = receive, .finish = tracking_finish
};
