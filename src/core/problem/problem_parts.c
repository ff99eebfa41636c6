/* The layers and the feasible set of a problem. */
#include "core/problem/problems.h"

#include <stdckdint.h>
#include <string.h>

/* Make space for one more layer. The arena cannot free the old array, but doubling keeps that waste small. */
static p2p_status
reserve_layer(p2p_problem *self)
{
    const size_t capacity = self->layer_capacity > 0 ? 2 * self->layer_capacity : 1;
    p2p_layer *layers;

    if (self->layer_count < self->layer_capacity)
        return P2P_OK;
    if ((layers = p2pi_arena_array(self->arena, capacity, sizeof *layers)) == NULL)
        return P2P_ENOMEM;
    if (self->layer_count > 0)
        memcpy(layers, self->layers, self->layer_count * sizeof *layers);
    self->layers = layers;
    self->layer_capacity = capacity;
    return P2P_OK;
}

p2p_status
p2pi_problem_layer(p2p_problem *self, const char *name, size_t rows, size_t cols, unsigned flags)
{
    size_t entries;

    P2P_TRY(reserve_layer(self));
    if (ckd_mul(&entries, rows, cols) || ckd_add(&self->dim, self->dim, entries))
        return p2p_fail(P2P_EINVAL, "layer %s: %zu x %zu entries do not fit into memory", name, rows, cols);
    self->layers[self->layer_count++] =
        (p2p_layer){ .name = name, .rows = rows, .cols = cols, .offset = self->dim - entries, .flags = flags };
    return P2P_OK;
}

bool
p2pi_problem_starts_apart(const p2p_problem *self)
{
    return self->vt != NULL && (self->vt->traits & P2PI_PROBLEM_APART) != 0;
}

p2p_status
p2pi_problem_set(p2p_problem *self, const char *text)
{
    P2P_TRY(p2pi_domain_parse(&self->domain, self->arena, text, self->layer_count, self->layers));
    if (self->domain.active)
        self->flags |= P2P_PROBLEM_PROX;
    return P2P_OK;
}
