/*
 * Registers the vectors and scalars that a method keeps between rounds, so that they can be saved in a checkpoint or
 * sent to a rejoining node.
 */
#include "core/collective/named_state.h"

#include "core/base/long_memory.h"

#include <p2popt/option.h>
#include <stdio.h>
#include <string.h>

p2p_status
p2pi_state_add(p2pi_states *list, const char *name, p2pi_state_kind kind, p2p_vec v, p2pi_state **out)
{
    p2pi_state **last = &list->first, *state;

    if (name == NULL)
        return p2p_fail(P2P_EINVAL, "a part of the state has no name: checkpoints need one");
    for (; *last != NULL; last = &(*last)->next)
        if (strcmp((*last)->name, name) == 0)
            return p2p_fail(P2P_EINVAL, "two parts of the state have the name \"%s\"", name);
    if (v.data == NULL || (state = p2pi_arena_take(list->arena, sizeof *state + strlen(name) + 1)) == NULL)
        return P2P_ENOMEM;
    *state = (p2pi_state){ .kind = kind, .first = v, .stride = p2pi_bytes_of(v), .count = 1 };
    state->name = strcpy((char *)(state + 1), name);
    *last = state;
    if (out != NULL)
        *out = state;
    return P2P_OK;
}

/* Register `count` new vectors of zeros, which share one block of memory. */
p2p_status
p2pi_state_array(p2pi_states *list, const char *name, p2pi_state_kind kind, p2p_view shape, size_t count,
                 p2pi_state **out)
{
    const size_t stride =
        (shape.dim * p2p_dtype_size(shape.type) + P2PI_MEMORY_ALIGN - 1) / P2PI_MEMORY_ALIGN * P2PI_MEMORY_ALIGN;
    const p2p_vec first = { p2pi_arena_array(list->arena, count, stride), shape.dim, shape.type };

    P2P_TRY(p2pi_state_add(list, name, kind, first, out));
    (*out)->stride = stride;
    (*out)->count = count;
    return P2P_OK;
}

p2p_status
p2pi_state_bytes(p2pi_states *list, const char *name, size_t bytes, void **out)
{
    const size_t words = (bytes + sizeof(double) - 1) / sizeof(double);

    *out = p2pi_arena_array(list->arena, words, sizeof(double));
    return p2pi_state_add(list, name, P2PI_STATE_OWN, (p2p_vec){ *out, words, P2P_F64 }, NULL);
}

p2p_status
p2pi_state_add_at_neighbours(p2pi_states *list, p2pi_state *h)
{
    char name[P2P_TEXT_MAX];

    snprintf(name, sizeof name, "%s.at-neighbours", h->name);
    P2P_TRY(p2pi_state_array(list, name, P2PI_STATE_OWN, p2p_view_of(h->first), h->count - 1, &h->at_neighbours));
    for (size_t j = 0; j + 1 < h->count; j++)
        p2p_vec_copy(p2pi_state_at(h->at_neighbours, j), p2p_view_of(h->first));
    return P2P_OK;
}
