/*
 * newton-3pc-pp: Newton's method with compressed Hessians and partial participation.
 *
 *     `part` random workers, and all workers in round 0:
 *         H_i <- H_i + C(X_i - H_i),  l_i <- ||H_i - X_i||,  v_i <- (H_i + l_i I) x - g_i(x)
 *     x <- (H + l I)^-1 v                  with the means of the latest values of all workers
 *
 * v_i and l_i are stored as reference vectors, so workers send only their changes.
 *
 * Source: Islamov, Qian, Hanzely, Safaryan, Richtarik, TMLR 2023, arXiv:2206.03588; "FedNL", arXiv:2106.02969.
 */
#include "catalogue/methods/newton/hessians.h"

#include <p2popt/unstable/method_details.h>

typedef struct {
    p2pi_newton n;
    p2p_vec mean; /* (v, l) */
} some_workers;

/* ---- a round */

static p2p_view
point(void *instance, p2p_method_context *m)
{
    p2pi_newton *self = instance;

    self->base.absent = m->round > 0 && !p2p_method_sample_participants(m, (size_t)self->part, m->round);
    return self->base.absent ? P2P_NO_VECTOR : p2p_view_of(m->x);
}

/* Set `l` to the new (v_i, l_i). */
static void
right_side(p2pi_newton *self, const p2p_method_context *m, double distance)
{
    const size_t d = m->setting->dim;
    const p2p_view x = p2p_view_of(m->x);

    p2p_symmetric_unpack(d, p2p_view_of(self->own), self->work);
    for (size_t i = 0; i < d; i++) {
        double sum = 0;

        for (size_t j = 0; j < d; j++)
            sum += self->work[i * d + j] * p2p_vec_get(x, j);
        p2p_vec_set(self->l, i, sum + distance * p2p_vec_get(x, i) - p2p_vec_get(p2p_view_of(m->g), i));
    }
    p2p_vec_set(self->l, d, distance);
}

static p2p_status
up_send(void *instance, p2p_method_context *m)
{
    some_workers *self = instance;
    double distance;

    if (self->n.base.absent) {
        P2P_TRY(p2p_collective_send(m, self->n.change, P2P_NO_VECTOR));
        return p2p_collective_send(m, self->n.numbers, P2P_NO_VECTOR);
    }
    P2P_TRY(p2pi_hessians_send(&self->n, m, &distance));
    right_side(&self->n, m, distance);
    return p2p_collective_send(m, self->n.numbers, p2p_view_of(self->n.l));
}

/* The root computes x_new = (H + l I)^-1 v, and leaves the direction x - x_new in `out`. */
static p2p_status
up_receive(void *instance, p2p_method_context *m)
{
    some_workers *self = instance;
    const p2p_vec out = self->n.base.out;

    if (!m->root)
        return P2P_OK;
    P2P_TRY(p2pi_hessians_follow(&self->n, m));
    P2P_TRY(p2pi_hessians_track(&self->n, m, self->n.numbers, self->mean, self->n.l));
    p2p_vec_copy(out, (p2p_view){ self->mean.data, out.dim, out.type });
    P2P_TRY(p2pi_hessians_solve(&self->n, m, false, p2p_vec_get(p2p_view_of(self->mean), out.dim)));
    p2p_vec_sub(out, p2p_view_of(m->x), p2p_view_of(out));
    return P2P_OK;
}

/* ---- start */

static p2p_status
up_start(void *instance, p2p_method_context *m)
{
    some_workers *self = instance;
    const size_t count = m->setting->dim + 1;

    if (self->n.part == 0)
        self->n.part = (int64_t)(m->setting->nodes + 1) / 2;
    P2P_TRY(p2pi_check_part(m, self->n.part));
    P2P_TRY(p2pi_hessians_start(&self->n, m, count));
    if (p2p_problem_flags(m->problem) & P2P_PROBLEM_NONCONVEX)
        return p2p_fail(P2P_ENOTSUP, "method \"%s\" needs positive definite Hessians: problem \"%s\" is not convex",
                        m->setting->method, p2p_problem_spec(m->problem));
    return p2p_state_vector(m, "z", P2P_STATE_REPLICATED, count, &self->mean);
}

/* ---- the tables */

static const p2pi_source source = { .point = point };
static const p2pi_compose_link uplink = { .start = up_start, .send = up_send, .receive = up_receive };

static const p2p_option options[] = {
    P2PI_INT("part", "0", "0", NULL, "number of workers per round; 0: half of them", p2pi_newton, part), P2PI_END
};

P2PI_ROW(newton_3pc_pp, some_workers, "newton-3pc-pp", "newton-3pc with partial participation", "arXiv:2206.03588",
         options, P2P_METHOD_EXACT | P2P_METHOD_SECOND_ORDER, "topk:k=1%", .source = &source, .up = &uplink,
         .down = &p2pi_down_model, P2PI_NEEDS(P2P_COMPRESSOR_CONTRACTIVE, "contractive"));
