/*
 * Newton's method for regressions. In each round, the nodes add up their gradients and Hessians, and then the values of a
 * line search. All nodes compute the same step from these sums. src/statistics has the arithmetic.
 *
 * Source: Nelder, Wedderburn, "Generalized linear models", JRSS A 135(3), 1972.
 */
#include "method/automatic.h"
#include "statistics/fitter.h"

typedef struct {
    p2p_method_options options;
    p2pi_fitter *fitter;
    p2p_collective *derivatives, *values;
    p2p_vec sums, marks; /* the marks follow the derivatives, one for each node */
    p2p_vec line;
    size_t nodes, warned_at; /* in the last sum, and at the last warning */
} summed_newton;

/* ---- a round */

static double
mark_of(const summed_newton *self)
{
    return 1 + (double)p2pi_fitter_checksum(self->fitter);
}

static p2p_status
send_derivatives(void *instance, p2p_context *m)
{
    summed_newton *self = instance;
    p2p_status st;

    p2pi_fitter_interrupt(self->fitter);
    if ((st = p2pi_fitter_fill(self->fitter, self->sums.data)) != P2P_OK)
        return st;
    p2p_vec_zero(self->marks);
    p2p_vec_set(self->marks, m->setting->rank, mark_of(self));
    return p2p_send(m, self->derivatives, p2p_view_of(self->sums));
}

/* Turn the mean into the sum. Returns 0 if a node had another state, as it can after a failure. */
static int
take_sum(summed_newton *self)
{
    const double *marks = self->marks.data, own = mark_of(self);
    size_t equal = 0;

    self->nodes = 0;
    for (size_t i = 0; i < self->marks.dim; i++)
        self->nodes += marks[i] != 0;
    p2p_vec_scale(self->sums, (double)self->nodes);
    for (size_t i = 0; i < self->marks.dim; i++)
        equal += round(marks[i]) == own;
    return equal == self->nodes && equal > 0;
}

/* The fit may exist again when an absent node returns. */
static p2p_status
receive_derivatives(void *instance, p2p_context *m)
{
    summed_newton *self = instance;
    p2p_status st = p2p_receive(m, self->derivatives, self->sums);

    if (st != P2P_OK || !take_sum(self))
        return st;
    if ((st = p2pi_fitter_use(self->fitter, self->sums.data)) == P2P_OK || self->nodes == m->setting->nodes)
        return st;
    if (self->warned_at != self->nodes)
        p2p_warn(m, "with only %zu of %zu nodes, %s", self->nodes, m->setting->nodes, p2p_last_error());
    self->warned_at = self->nodes;
    p2pi_fitter_restart(self->fitter);
    return P2P_OK;
}

/* A node without a search sends zeros, because all nodes must have the same hops, also after a failure. */
static p2p_status
send_values(void *instance, p2p_context *m)
{
    summed_newton *self = instance;
    p2p_status st;

    p2p_vec_zero(self->line);
    if (p2pi_fitter_searches(self->fitter) && (st = p2pi_fitter_fill(self->fitter, self->line.data)) != P2P_OK)
        return st;
    return p2p_send(m, self->values, p2p_view_of(self->line));
}

static p2p_status
receive_values(void *instance, p2p_context *m)
{
    summed_newton *self = instance;
    const p2p_status st = p2p_receive(m, self->values, self->line);

    if (st != P2P_OK || !p2pi_fitter_searches(self->fitter))
        return st;
    p2p_vec_scale(self->line, (double)self->nodes);
    return p2pi_fitter_use(self->fitter, self->line.data);
}

static void
conclude(const void *instance, p2p_conclusion *out)
{
    const summed_newton *self = instance;

    p2pi_fitter_conclude(self->fitter, out);
    out->nodes = isnan(out->bound) ? 0 : self->nodes;
}

/* ---- start */

static p2p_status
open_sum(p2p_context *m, size_t dim, p2p_collective **c, p2p_vec *v)
{
    const p2p_status st =
        p2p_open(m, c, &(p2p_collective_config){ .route = P2P_ALL_REDUCE, .compressor = "identity", .dim = dim });

    return st == P2P_OK ? p2p_vector(m, NULL, P2P_SCRATCH, dim, v) : st;
}

static p2p_status
start(void *instance, p2p_context *m)
{
    summed_newton *self = instance;
    const size_t nodes = m->setting->nodes;
    p2p_vec state;
    size_t count;
    p2p_status st;

    if (!p2pi_fitter_accepts(m->problem))
        return p2p_fail(P2P_ENOTSUP,
                        "method \"newton\" needs the Hessian of a regression: problem \"%s\": "
                        "expected least-squares, ridge, logistic, poisson, cox, or "
                        "softmax with a penalty, with dtype f64 and at most %d parameters",
                        p2p_problem_spec(m->problem), P2PI_FITTER_DIM_MAX);
    if ((st = p2pi_need_all_samples(m)) != P2P_OK ||
        (st = p2p_vector(m, "fit", P2P_COMMON, p2pi_fitter_state_count(m->problem), &state)) != P2P_OK ||
        (st = p2pi_fitter_new(&self->fitter, m->problem, m->x.data, state.data)) != P2P_OK)
        return st;
    count = p2pi_fitter_count(self->fitter);
    if ((st = open_sum(m, count + nodes, &self->derivatives, &self->sums)) != P2P_OK)
        return st;
    self->marks = (p2p_vec){ (double *)self->sums.data + count, nodes, P2P_F64 };
    return open_sum(m, P2PI_SEARCH_COUNT, &self->values, &self->line);
}

static void
end(void *instance)
{
    p2pi_fitter_destroy(&((summed_newton *)instance)->fitter);
}

/* ---- the tables */

static const p2p_stage stages[] = { { .send = send_derivatives, .receive = receive_derivatives },
                                    { .send = send_values, .receive = receive_values } };
static const p2p_option options[] = { P2PI_END };

P2PI_METHOD(newton, summed_newton, fitter, "newton", "Newton's method on summed Hessians, with standard errors",
            "Nelder, Wedderburn, JRSS A 1972", options, .traits = P2P_METHOD_EXACT | P2P_METHOD_SUMS, .start = start,
            P2PI_STAGES(stages), .compressor = "identity", .end = end, .conclude = conclude);
