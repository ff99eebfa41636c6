/*
 * Methods with local steps. Their sources (see compose.h) take tau steps from x:
 *
 *     y = x;  tau times: y <- y - lr (g_i(y) - correction);   v = x - y
 *
 *     delta      no correction
 *     gate       h_i - h;  then h_i <- h_i + q_i / (tau lr), h <- h + out / (tau lr)
 *     scaffold   c_i - c;  then c_i <- c_i + v / (tau lr) - c is sent without compression, c <- mean c_i
 *
 * The optimiser updates x along the mean of v, with the step size glr. With the `round-duration` setting, v is the
 * update of one step (paced_steps.h), so the shifts use tau = 1.
 *
 * McMahan et al., AISTATS 2017 (local-sgd); Haddadpour et al., arXiv:2007.01154 (fedcom, fedcomgate); Basu et al.,
 * arXiv:1906.02367 (qsparse-local); Karimireddy et al., arXiv:1910.06378 (scaffold).
 */
#include "core/method/parallel/shifted_steps.h"

static p2p_view
local_point(void *instance, p2p_method_context *m)
{
    const p2pi_local *self = instance;

    if (m->pass == 0)
        p2p_vec_copy(self->y, p2p_view_of(m->x));
    m->draw = m->round * (uint32_t)self->tau + (uint32_t)m->pass;
    return p2p_view_of(self->y);
}

/* One step y <- y - lr (g - (h_i - h)). After the last one, m->g holds v = x - y. */
static p2p_status
local_step(void *instance, p2p_method_context *m)
{
    p2pi_local *self = instance;
    p2pi_shifts *shifts = &self->shifts;
    const p2pi_paced *paced = &self->base.paced;
    const double step = paced->shortening * m->step;

    p2p_vec_axpy(self->y, -step, p2p_view_of(m->g));
    if (shifts->h.data != NULL) {
        p2p_vec_axpy(self->y, paced->size * step, p2p_view_of(shifts->h));
        p2p_vec_axpy(self->y, -paced->size * step, p2p_view_of(shifts->h_all));
        shifts->weight = (paced->on ? 1 : (double)self->tau) * m->step;
        shifts->rate = 1 / shifts->weight;
    }
    if (m->pass + 1 == self->base.gradients)
        p2p_vec_sub(m->g, p2p_view_of(m->x), p2p_view_of(self->y));
    return P2P_OK;
}

static p2p_status
delta_start(void *instance, p2p_method_context *m)
{
    p2pi_local *self = instance;

    if (self->base.paced.on)
        P2P_TRY(p2pi_paced_limit(&self->base.paced, m, self->tau));
    self->base.gradients = self->base.paced.on ? 1 : (size_t)self->tau;
    if (self->base.row.up == &p2pi_up_tracking)
        self->base.link = &self->shifts;
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->y);
}

const p2pi_source p2pi_source_delta = {
    .start = delta_start, .point = local_point, .compute = local_step, .separable = 1
};

/* ---- scaffold: the shifts are c_i and c. Both links carry them as a second vector. */

typedef struct {
    p2pi_local local;
    p2p_collective *up, *down;
} scaffold;

static p2p_status
pair_send_up(void *instance, p2p_method_context *m)
{
    scaffold *self = instance;
    const p2pi_shifts *c = &self->local.shifts;

    P2P_TRY(p2pi_send_up(self, m));
    p2p_vec_combine3(c->h, 1, p2p_view_of(c->h), c->rate, p2p_view_of(m->g), -1, p2p_view_of(c->h_all));
    return p2p_collective_send(m, self->up, p2p_view_of(c->h));
}

static p2p_status
pair_receive_up(void *instance, p2p_method_context *m)
{
    scaffold *self = instance;

    P2P_TRY(p2pi_receive_up(self, m));
    return p2p_collective_receive(m, self->up, self->local.shifts.h_all);
}

static p2p_status
pair_send_down(void *instance, p2p_method_context *m)
{
    scaffold *self = instance;

    P2P_TRY(p2pi_down_direction.send(self, m));
    return p2p_collective_send(m, self->down, p2p_view_of(self->local.shifts.h_all));
}

static p2p_status
pair_receive_down(void *instance, p2p_method_context *m)
{
    scaffold *self = instance;

    P2P_TRY(p2pi_down_direction.receive(self, m));
    if (m->root)
        return P2P_OK;
    return p2p_collective_receive(m, self->down, self->local.shifts.h_all);
}

static p2p_status
pair_start(void *instance, p2p_method_context *m)
{
    scaffold *self = instance;

    P2P_TRY(p2p_state_vector(m, "c", P2P_STATE_LOCAL, 0, &self->local.shifts.h));
    P2P_TRY(p2p_state_vector(m, "c-all", P2P_STATE_REPLICATED, 0, &self->local.shifts.h_all));
    P2P_TRY(p2pi_up_mean.start(self, m));
    P2P_TRY(p2pi_down_direction.start(self, m));
    P2P_TRY(p2pi_open_plain(m, &self->up, P2P_ROUTE_GATHER, 0));
    return p2pi_open_plain(m, &self->down, P2P_ROUTE_BROADCAST, 0);
}

static const p2pi_compose_link pair_up = { .start = pair_start, .send = pair_send_up, .receive = pair_receive_up };
static const p2pi_compose_link pair_down = { .send = pair_send_down, .receive = pair_receive_down };

/* ---- rows */

static void
set_auto_tau(p2pi_local *self, const p2p_run_info *at, int64_t tau)
{
    if (self->tau == P2P_AUTO_INT && (!self->base.paced.on || p2pi_paced_needs_limit(&self->base.common, at)))
        self->tau = tau;
}

static double
choose_few_steps(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    enum { DEFAULT_LOCAL_STEPS = 4 };
    (void)c;
    set_auto_tau(instance, at, DEFAULT_LOCAL_STEPS);
    return 1;
}

/* With exact gradients, about sqrt(L / mu) corrected steps need the fewest rounds. The limit bounds their work. */
static double
choose_tau(void *instance, const p2p_run_info *at, const p2p_compressor_constants *c)
{
    p2pi_local *self = instance;
    const bool known =
        p2p_is_auto(self->base.common.step) && at->batch == 0 && at->convexity > 0 && at->smoothness > 0;

    (void)c;
    set_auto_tau(self, at, known ? (int64_t)fmin(50, ceil(sqrt(at->smoothness / at->convexity))) : 4);
    return 1;
}

#define OPTIONS(up)                                                                                                  \
    P2PI_LR("auto"), P2PI_INT("tau", "auto", "1", "1e6", "number of local steps per round", p2pi_local, tau),        \
        P2PI_POSITIVE("glr", "1", "global step size, which multiplies the mean model update", p2pi_compose, rate),   \
        P2PI_OPTIMISER("sgd"), P2PI_CLIP, P2PI_UP(up), P2PI_DOWN("none"), P2PI_EF, P2PI_END

static const p2p_option local_sgd_options[] = { OPTIONS("identity") };
static const p2p_option fedcom_options[] = { OPTIONS("qinf:bits=4") };
static const p2p_option qsparse_options[] = { OPTIONS("topk:k=1%") };

#define ROW(id, name, help, paper, options)                                                                          \
    P2PI_ROW(id, p2pi_local, name, help, paper, options, 0, "auto", .source = &p2pi_source_delta,                    \
             P2PI_AVERAGE(P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED), .choose = choose_few_steps, .paces = true)

ROW(local_sgd, "local-sgd", "local SGD (FedAvg): tau local steps, then an average", "arXiv:1602.05629",
    local_sgd_options);
ROW(fedcom, "fedcom", "FedCOM: local-sgd with an unbiased compressor", "arXiv:2007.01154", fedcom_options);
ROW(qsparse_local, "qsparse-local", "local-sgd with sparse messages and error feedback", "arXiv:1906.02367",
    qsparse_options);
P2PI_ROW(fedcomgate, p2pi_local, "fedcomgate",
         "FedCOMGATE: fedcom with gradient tracking, for heterogeneous (non-IID) data", "arXiv:2007.01154",
         fedcom_options, P2P_METHOD_SEARCH, "auto", .source = &p2pi_source_delta, .up = &p2pi_up_tracking,
         .down = &p2pi_down_direction, .memory = P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED, .choose = choose_tau,
         .paces = true);
P2PI_ROW(scaffold, scaffold, "scaffold",
         "SCAFFOLD: local-sgd with control variates, for heterogeneous (non-IID) data", "arXiv:1910.06378",
         local_sgd_options, P2P_METHOD_SEARCH, "auto", .source = &p2pi_source_delta, .up = &pair_up,
         .down = &pair_down, .memory = P2P_MEMORY_ERROR_FEEDBACK_IF_BIASED, .choose = choose_few_steps,
         .paces = true);
