/*
 * CHOCO-SGD and SQuARM-SGD: gradient steps, then consensus by compressed differences.
 *
 *     local times:  v <- momentum v + g_i(x);  x <- x - step_k (g_i(x) + momentum v),  step_k = step / (1 + decay k)
 *     q_i = C(x_i - e_i), sent to the neighbours;  e_j <- e_j + q_j;  x_i <- x_i - gossip sum_j w_ij (e_i - e_j)
 *
 * e_j is the reference of node j. In CHOCO, momentum is 0. In SQuARM, a node sends only if ||x_i - e_i||^2 >
 * threshold step_k^2; else q_i = 0. There are no dual variables. With a constant step size, x ends in a neighbourhood
 * of the optimum of order step. With a decreasing step size, the error is O(1/(n k)).
 *
 * With delay=1, q_i is computed from the x_i of the previous round, and travels during the first gradient. This is
 * the order of the paper of 2020. Both steps then act on the same x, so stability needs step L + gossip beta < 2.
 *
 * Sources: Koloskova, Stich, Jaggi, ICML 2019, arXiv:1902.00340; Koloskova et al., ICLR 2020, arXiv:1907.09356;
 * Singh, Data, George, Diggavi, IEEE JSAIT 2021, arXiv:2005.07041.
 */
#include "core/method/gossip/gossiping.h"

typedef struct {
    p2p_method_options common;
    double gossip, momentum, threshold;
    int64_t local, delay;
    p2p_collective *e;
    p2p_vec v; /* squarm */
} choco;

/* ---- a round */

/* Returns true in the pass that communicates: the first with delay=1, and otherwise the last. */
static bool
mixes(const choco *self, const p2p_method_context *m)
{
    return m->pass == (self->delay ? 0 : (size_t)self->local - 1);
}

/* Returns true if the gradient of this pass is computed while the messages travel. */
static bool
overlaps(const choco *self, const p2p_method_context *m)
{
    return self->delay && mixes(self, m);
}

static p2p_view
point(const choco *self, p2p_method_context *m)
{
    m->draw = m->round * (uint32_t)self->local + (uint32_t)m->pass;
    return p2p_view_of(m->x);
}

static p2p_view
choco_send_point(void *self, p2p_method_context *m)
{
    return overlaps(self, m) ? P2P_NO_VECTOR : point(self, m);
}

static p2p_view
choco_receive_point(void *self, p2p_method_context *m)
{
    return overlaps(self, m) ? point(self, m) : P2P_NO_VECTOR;
}

/* v <- momentum v + g; x <- x - step (g + momentum v) */
static void
descend(const choco *self, p2p_method_context *m)
{
    p2p_vec_axpy(m->x, -m->step, p2p_view_of(m->g));
    if (self->momentum > 0) {
        p2p_vec_axpby(self->v, 1, p2p_view_of(m->g), self->momentum);
        p2p_vec_axpy(m->x, -m->step * self->momentum, p2p_view_of(self->v));
    }
}

/* SQuARM sends only if x is far from its reference. */
static bool
is_triggered(const choco *self, const p2p_method_context *m)
{
    const double innovation = p2p_vec_distance(p2p_view_of(m->x), p2p_collective_memory(m, self->e));

    return innovation * innovation > self->threshold * m->step * m->step;
}

static p2p_status
choco_send(void *instance, p2p_method_context *m)
{
    choco *self = instance;

    if (!overlaps(self, m))
        descend(self, m);
    if (!mixes(self, m))
        return P2P_OK;
    return p2p_collective_send(m, self->e,
                               self->v.data == NULL || is_triggered(self, m) ? p2p_view_of(m->x) : P2P_NO_VECTOR);
}

static p2p_status
choco_receive(void *instance, p2p_method_context *m)
{
    choco *self = instance;

    if (overlaps(self, m))
        descend(self, m);
    return mixes(self, m) ? p2pi_consensus_step(m, self->e, self->gossip) : P2P_OK;
}

/* ---- automatic parameters */

/*
 * Momentum multiplies the effect of a step by 1 / (1 - momentum). `limit` is the stability bound on step L. The
 * automatic step uses half of it, unless the application supplies updates that include its own learning rate. If mu
 * is known, the default schedule is step / (1 + k step mu / 2).
 */
static p2p_status
choose(choco *self, p2p_method_context *m, p2pi_compression *c)
{
    double limit;

    P2P_TRY(p2pi_auto_gossip(m, c, &self->gossip));
    limit = self->delay ? 2 - self->gossip * m->setting->beta : 2;
    P2P_TRY(p2pi_momentum_step(m, (1 - self->momentum) * (p2pi_has_updates(m) ? 1 : limit / 2), limit));
    if (self->common.schedule.kind == P2P_SCHEDULE_AUTO && m->setting->convexity > 0) {
        self->common.schedule.kind = P2P_SCHEDULE_INV;
        self->common.schedule.slope = m->step * m->setting->convexity / 2;
    }
    return P2P_OK;
}

/* ---- start */

/* A round has one pass per local step. The references move by the whole message (rate 1). */
static p2p_status
start(choco *self, p2p_method_context *m, unsigned flags)
{
    p2pi_compression c;

    P2P_TRY(choose(self, m, &c));
    m->separable = self->local == 1 ? P2P_SEPARABLE_BY_ENTRIES : P2P_INSEPARABLE;
    p2p_method_set_passes(m, (size_t)self->local);
    return p2pi_open_references(m, "e", 1, c.flags | flags, &self->e);
}

static p2p_status
choco_start(void *self, p2p_method_context *m)
{
    return start(self, m, 0);
}

static p2p_status
squarm_start(void *instance, p2p_method_context *m)
{
    choco *self = instance;

    /* P2P_COLLECTIVE_SILENT allows a node that is not triggered to send nothing. */
    P2P_TRY(start(self, m, P2P_COLLECTIVE_SILENT));
    m->separable = P2P_INSEPARABLE; /* a norm decides whether it sends */
    return p2p_state_vector(m, "v", P2P_STATE_LOCAL, 0, &self->v);
}

/* ---- options and vtables */

static const p2p_stage stages[] = { { choco_send_point, choco_send, choco_receive_point, choco_receive } };

#define OPTIONS                                                                                                      \
    P2PI_OPTION_STEP("initial step size"), P2PI_OPTION_GOSSIP(choco), P2PI_OPTIONS_AUTO_SCHEDULE,                    \
        P2PI_INT("local", "1", "1", "1e6", "number of local steps per round", choco, local)
static const p2p_option choco_options[] = {
    OPTIONS,
    P2PI_INT("delay", "0", "0", "1",
             "1: mix the iterates of the previous round, so that communication overlaps the gradient computation",
             choco, delay),
    P2PI_END
};
static const p2p_option squarm_options[] = {
    OPTIONS, P2PI_REAL("momentum", "0.9", "0", "1)", "Nesterov momentum", choco, momentum),
    P2PI_REAL("threshold", "0", "0", NULL, "value of ||x - e||^2 / step_k^2 above which a node sends", choco,
              threshold),
    P2PI_END
};
P2PI_METHOD(choco, choco, e, "choco",
            "CHOCO-SGD: gradient steps and compressed consensus; any contractive compressor", "arXiv:1902.00340",
            choco_options, .traits = P2P_METHOD_ROBUST, .start = choco_start, P2PI_STAGES(stages));
P2PI_METHOD(squarm, choco, e, "squarm", "SQuARM-SGD: choco with momentum and event-triggered messages",
            "arXiv:2005.07041", squarm_options, .traits = P2P_METHOD_ROBUST, .start = squarm_start,
            P2PI_STAGES(stages));
