/*
 * A decentralised variant of SPPM-AS. The cohort is a ball in the graph: the nodes within `radius` hops of a random
 * centre c, which all nodes draw identically. The centre leads the cohort for K = inner rounds, after which its
 * result is flooded through the graph:
 *
 *     in each of K rounds    y is sent from c to the ball;  g_i(y) comes back, mixed by W in every hop;
 *                            y <- y - step ((W^radius g(y))_c + (y - x) / gamma)
 *     in the rounds after    x = y is flooded from c to all nodes
 *
 * Because W is doubly stochastic, the cohort objectives sum_i (W^radius)_ci f_i average to f over all centres, and
 * each is at least as smooth as the f_i. During the K rounds, only the nodes in the ball send messages. During a
 * flood, each node sends once.
 *
 * Source: Yi, Kharisov, Sokolov, Richtarik, "Cohort squeeze", arXiv:2406.01115. Weighting the cohort by W is not part
 * of the paper.
 */
#include "core/method/automatic.h"

typedef struct {
    p2p_method_options common;
    double gamma;
    int64_t inner, radius;
    p2p_collective *near;
    uint32_t period; /* rounds from one cohort to the next */
    p2p_vec y;       /* iterate of the centre */
    p2p_vec v;       /* y on the way outwards, the mixed gradients on the way back */
    double leads;    /* 1 + the round in which this node became the centre; 0 after a restart */
    double distance; /* hops from the centre; -1: its vector has not arrived */
} ball;

/* ---- a round */

/* Returns the number of this round within the flood. It is negative while the cohort works. */
static int64_t
flood_round(const ball *self, const p2p_method_context *m)
{
    return m->round % self->period - self->inner;
}

/* Returns the hops that the vector of the centre has travelled, or -1 if gradients travel back in this pass. */
static double
outwards(const ball *self, const p2p_method_context *m)
{
    if (flood_round(self, m) >= 0)
        return (double)(flood_round(self, m) * 2 * self->radius) + (double)m->pass;
    return m->pass < (size_t)self->radius ? (double)m->pass : -1;
}

static p2p_vec
travelling(const ball *self, const p2p_method_context *m)
{
    return flood_round(self, m) >= 0 ? m->x : self->v;
}

/* Returns true if a gradient that this node sends in the given pass can still reach the centre. */
static bool
reaches(const ball *self, size_t pass)
{
    return self->distance >= 0 && self->distance + (double)pass <= 2 * (double)self->radius;
}

static bool
needs_gradient(const ball *self, const p2p_method_context *m)
{
    return flood_round(self, m) < 0 && m->pass == (size_t)self->radius && self->distance >= 0;
}

/* A new centre begins at y = x. The centre sends y in each round of the cohort, and at the beginning of the flood. */
static void
begin_round(ball *self, p2p_method_context *m)
{
    const uint32_t first = m->round - m->round % self->period;
    const double u = p2pi_first_uniform(m, P2P_NODE_SHARED, first, P2P_STREAM_METHOD);

    if (first == m->round && (uint32_t)(u * (double)m->setting->nodes) == m->setting->rank) {
        self->leads = (double)first + 1;
        p2p_vec_copy(self->y, p2p_view_of(m->x));
    }
    if (flood_round(self, m) > 0)
        return;
    self->distance = self->leads == (double)first + 1 ? 0 : -1;
    if (self->distance == 0)
        p2p_vec_copy(travelling(self, m), p2p_view_of(self->y));
}

static p2p_view
ball_point(void *self, p2p_method_context *m)
{
    return needs_gradient(self, m) ? p2p_view_of(((ball *)self)->v) : P2P_NO_VECTOR;
}

static p2p_status
ball_send(void *instance, p2p_method_context *m)
{
    ball *self = instance;
    const double hops = outwards(self, m);
    bool sends;

    if (m->pass == 0)
        begin_round(self, m);
    if (needs_gradient(self, m))
        p2p_vec_copy(self->v, p2p_view_of(m->g));
    sends = hops >= 0 ? self->distance == hops : reaches(self, m->pass);
    return p2p_collective_send(m, self->near, sends ? p2p_view_of(travelling(self, m)) : P2P_NO_VECTOR);
}

/* v <- sum_j w_ij v_j over the nodes that have sent. In the last pass, only the centre is left, and it moves y. */
static void
mix_gradients(ball *self, p2p_method_context *m)
{
    const double pull = m->step / self->gamma;

    p2pi_add_neighbours(m, self->near, self->v);
    if (m->pass + 1 < 2 * (size_t)self->radius)
        return;
    p2p_vec_scale(self->y, 1 - pull);
    p2p_vec_axpy(self->y, pull, p2p_view_of(m->x));
    p2p_vec_axpy(self->y, -m->step, p2p_view_of(self->v));
}

static p2p_status
ball_receive(void *instance, p2p_method_context *m)
{
    ball *self = instance;
    const double hops = outwards(self, m);
    p2p_heard h;

    if (hops < 0 && reaches(self, m->pass + 1))
        mix_gradients(self, m);
    for (size_t i = 0; hops >= 0 && self->distance < 0 && p2p_collective_message(m, self->near, i, &h); i++)
        if (h.v.data != NULL) {
            p2p_vec_copy(travelling(self, m), h.v);
            self->distance = hops + 1;
        }
    return P2P_OK;
}

/* ---- automatic parameters */

static p2p_status
choose_step(ball *self, p2p_method_context *m)
{
    const double L = m->setting->smoothness;
    double factor;

    if (p2p_is_auto(self->gamma) && !(L > 0))
        return p2p_fail(P2P_EINVAL, "method \"sppm-ball\": gamma=auto requires the smoothness constant L, which the "
                                    "problem does not provide; set a value, such as gamma=1");
    p2pi_if_auto(&self->gamma, 0.1 / L);
    factor = L > 0 ? 1 / (1 + 1 / (self->gamma * L)) : 1;
    return p2p_method_auto_step(m, factor, 2 * factor);
}

/* ---- start */

static p2p_status
ball_start(void *instance, p2p_method_context *m)
{
    ball *self = instance;
    const size_t passes = 2 * (size_t)self->radius, diameter = m->setting->diameter;

    if (m->setting->topology != 0)
        return p2p_fail(
            P2P_ENOTSUP,
            "method \"sppm-ball\": a cohort stays active for several rounds: expected a static, undirected topology");
    self->period = (uint32_t)((size_t)self->inner + 1 + (diameter > 0 ? diameter - 1 : 0) / passes);
    self->distance = -1;
    p2p_method_set_passes(m, passes);
    P2P_TRY(choose_step(self, m));
    P2P_TRY(p2pi_open_plain(m, &self->near, P2P_ROUTE_GOSSIP, P2P_COLLECTIVE_SILENT));
    P2P_TRY(p2p_state_vector(m, "y", P2P_STATE_LOCAL, 0, &self->y));
    P2P_TRY(p2p_state_scalar(m, "leads", P2P_STATE_LOCAL, &self->leads));
    P2P_TRY(p2p_state_scalar(m, "distance", P2P_STATE_LOCAL, &self->distance));
    return p2p_state_vector(m, NULL, P2P_STATE_SCRATCH, 0, &self->v);
}

/* ---- the tables */

static const p2p_stage stages[] = { { ball_point, ball_send, NULL, ball_receive } };
static const p2p_option ball_options[] = {
    P2PI_STEP, P2PI_POSITIVE("gamma", "auto", "proximal step size; a smaller value is more accurate", ball, gamma),
    P2PI_INT("inner", "10", "1", "1000000", "number of rounds per cohort", ball, inner),
    P2PI_INT("radius", "1", "1", "100", "largest distance from the centre of a cohort, in hops", ball, radius),
    P2PI_END
};
P2PI_METHOD(sppm_ball, ball, near, "sppm-ball",
            "SPPM-AS without a server: proximal point steps on random neighbourhoods", "arXiv:2406.01115",
            ball_options, .start = ball_start, .compressor = "identity", P2PI_STAGES(stages));
