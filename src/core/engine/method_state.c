/* The functions of p2popt/unstable/method.h for state, constants and random numbers. */
#include "core/engine/part.h"

#include "core/base/decimal.h"
#include "core/collective/held_duals.h"

#include <p2popt/coupled.h>
#include <p2popt/random.h>
#include <stdarg.h>

/*
 * Register v for checkpoints, unless it is scratch. A rejoining node also copies P2P_STATE_REPLICATED state from a
 * neighbour.
 */
static p2p_status
add_state(p2pi_part *self, const char *name, p2p_keeping keeping, p2p_vec v)
{
    if (self->caller != P2PI_IN_START)
        return p2p_fail(P2P_EINVAL, "method \"%s\": only start may create vectors and numbers", self->setting.method);
    if (keeping == P2P_STATE_SCRATCH)
        return P2P_OK;
    return p2pi_state_add(&self->comm.states, name,
                          keeping == P2P_STATE_REPLICATED ? P2PI_STATE_COMMON : P2PI_STATE_OWN, v, NULL);
}

p2p_status
p2p_state_vector(p2p_method_context *m, const char *name, p2p_keeping keeping, size_t dim, p2p_vec *out)
{
    P2P_TRY(p2pi_comm_vector(&p2pi_part_of(m)->comm, dim, out));
    return add_state(p2pi_part_of(m), name, keeping, *out);
}

p2p_status
p2p_state_scalar(p2p_method_context *m, const char *name, p2p_keeping keeping, double *out)
{
    return add_state(p2pi_part_of(m), name, keeping, (p2p_vec){ out, 1, P2P_F64 });
}

void *
p2p_method_alloc(p2p_method_context *m, size_t bytes)
{
    return p2pi_arena_take(p2pi_part_of(m)->comm.arena, bytes);
}

void *
p2p_state_bytes(p2p_method_context *m, const char *name, size_t bytes)
{
    p2pi_part *self = p2pi_part_of(m);
    void *memory;

    if (self->caller == P2PI_IN_START)
        return p2pi_state_bytes(&self->comm.states, name, bytes, &memory) == P2P_OK ? memory : NULL;
    self->mistake = "only start may call p2p_state_bytes";
    return NULL;
}

/* ---- dual vectors; a p2p_duals is a p2pi_state */

/* Allocate one dual vector per edge, followed by their sum. */
static p2p_status
add_duals(p2p_method_context *m, p2p_view shape, const char *name, p2p_duals **out)
{
    p2pi_comm *comm = &p2pi_part_of(m)->comm;
    p2pi_state *duals = NULL;
    const p2p_status st =
        p2pi_state_array(&comm->states, name, P2PI_STATE_DUALS, shape, comm->group.degree + 1, &duals);

    p2pi_part_of(m)->uses |= P2PI_USES_DUALS;
    comm->group.tracked = true;
    *out = (p2p_duals *)duals;
    return st;
}

p2p_status
p2p_duals_new(p2p_method_context *m, const char *name, p2p_duals **out)
{
    return add_duals(m, p2pi_part_of(m)->comm.shape, name, out);
}

p2p_status
p2p_duals_for(p2p_method_context *m, const p2p_collective *c, const char *name, p2p_duals **out)
{
    return c != NULL ? add_duals(m, c->shape, name, out)
                     : p2p_fail(P2P_EINVAL, "p2p_duals_for: the collective is not open");
}

p2p_view
p2p_duals_sum(const p2p_method_context *m, const p2p_duals *duals)
{
    const p2pi_state *state = (const p2pi_state *)duals;

    (void)m;
    return p2p_view_of(p2pi_state_at(state, state->count - 1));
}

/* Returns false, recording a mistake, if a robust aggregator rules out per-edge dual vectors. */
static bool
has_edges(p2pi_part *self)
{
    if (!self->comm.screening.gossip)
        return true;
    self->mistake = "edges have no dual vectors with a robust aggregator";
    return false;
}

p2p_vec
p2p_duals_edge(p2p_method_context *m, p2p_duals *duals, uint32_t node)
{
    const p2pi_group *g = &p2pi_part_of(m)->comm.group;

    for (size_t j = 0; j < g->degree && has_edges(p2pi_part_of(m)); j++)
        if (g->member[j].node == node)
            return p2pi_state_at((const p2pi_state *)duals, j);
    return (p2p_vec){ NULL, 0, m->x.type };
}

void
p2p_duals_add_up(p2p_method_context *m, p2p_duals *duals)
{
    if (has_edges(p2pi_part_of(m)))
        p2pi_duals_add_up(&p2pi_part_of(m)->comm, (const p2pi_state *)duals);
}

/* duals = a duals + b others, on every edge and in their sum. `others` may be NULL. */
void
p2p_duals_blend(p2p_method_context *m, p2p_duals *duals, double a, const p2p_duals *others, double b)
{
    (void)m;
    for (size_t j = 0; j < ((const p2pi_state *)duals)->count; j++) {
        const p2p_vec d = p2pi_state_at((const p2pi_state *)duals, j);

        if (others == NULL)
            p2p_vec_scale(d, a);
        else
            p2p_vec_combine(d, a, p2p_view_of(d), b, p2p_view_of(p2pi_state_at((const p2pi_state *)others, j)));
    }
}

void
p2p_duals_guess(p2p_method_context *m, p2p_duals *duals, double a, p2p_view g)
{
    p2pi_hold_guess(&p2pi_part_of(m)->comm, (const p2pi_state *)duals, a, g);
}

int
p2p_is_released(const p2p_method_context *m, size_t neighbour)
{
    const p2pi_comm *comm = &p2pi_part_of(m)->comm;

    return neighbour < comm->group.degree && p2pi_hold_is_released(comm, neighbour);
}

/* ---- parameters */

const p2p_topology *
p2p_graph(const p2p_method_context *m)
{
    return p2pi_part_of(m)->comm.group.topology;
}

/* The last slot is reserved for the engine's divergence scale. */
p2p_status
p2p_method_agree_max(p2p_method_context *m, double *out)
{
    p2pi_part *self = p2pi_part_of(m);

    if (self->agreed_count + 1 >= P2PI_AGREED_MAX)
        return p2p_fail(P2P_ENOSPC, "a method may agree on at most %d numbers", P2PI_AGREED_MAX - 1);
    self->agreed[self->agreed_count++] = out;
    return P2P_OK;
}

void
p2p_method_set_passes(p2p_method_context *m, size_t times)
{
    p2pi_part_of(m)->passes = times;
}

int
p2p_method_allow_timed_rounds(p2p_method_context *m)
{
    p2pi_part *self = p2pi_part_of(m);

    self->uses |= self->paced ? P2PI_USES_PACE : 0;
    return self->paced;
}

p2p_local_step
p2p_method_local_step(const p2p_method_context *m)
{
    return p2pi_part_of(m)->local_step;
}

/*
 * Give c's quantiser the range *first decay^k in round k. With minibatches or P2P_COLLECTIVE_WIDENS, a node widens it
 * if its reference vector cannot keep up.
 */
p2p_status
p2p_collective_set_range(p2p_method_context *m, p2p_collective *c, const double *first, double decay)
{
    if (c == NULL || first == NULL || !(decay > 0 && decay <= 1))
        return p2p_fail(P2P_EINVAL,
                        "p2p_collective_set_range: decay %g: expected 0 < decay <= 1, a collective and a range",
                        decay);
    p2pi_part_of(m)->uses |= P2PI_USES_RANGE;
    c->range = (p2pi_shared_range){ .first = first,
                                    .decay = decay,
                                    .adapts = m->setting->batch > 0,
                                    .widens = (c->flags & P2P_COLLECTIVE_WIDENS) != 0 };
    return p2pi_shared_range_start(&c->range, c->comm);
}

/* An empty spec selects the configured compressor. *error, if wanted, is its measured relative squared error. */
p2p_status
p2p_method_compressor_constants(p2p_method_context *m, const char *spec, size_t dim,
                                const p2p_compressor_constants **out, double *error)
{
    const p2pi_part *self = p2pi_part_of(m);
    p2p_compressor *c;

    P2P_TRY(p2pi_comm_compressor(&self->comm, spec != NULL && spec[0] ? spec : self->compressor, dim, &c));
    *out = p2p_compressor_constants_of(c);
    return error != NULL ? p2pi_pool_compressor_error(self->comm.pool, c, error) : P2P_OK;
}

/* ---- available in every callback */

/* Returns 1 with probability p. Any node can reproduce the toss, and `word` distinguishes tosses within a round. */
int
p2p_method_bernoulli(const p2p_method_context *m, uint32_t node, unsigned word, double p)
{
    p2p_random draw = p2p_random_open(m->setting->seed, node, m->round, P2P_STREAM_METHOD);
    double u;

    draw.next = word;
    p2p_random_uniform(&draw, 1, &u);
    return u < p;
}

/* Only one warning is stored, so a new one is discarded until the driver has read it. */
void
p2p_method_warn(p2p_method_context *m, const char *format, ...)
{
    char *warning = p2pi_part_of(m)->warning;
    va_list args;

    if (warning[0] != '\0')
        return;
    va_start(args, format);
    p2pi_vprint(warning, P2PI_WARNING_MAX, format, args);
    va_end(args);
}
