/* The role of one node in a test with Byzantine nodes, "ATTACK[:OPTIONS][@NODES]". */
#include "core/attack/byzantine.h"

#include "core/base/fail.h"
#include "core/base/host.h"

#include <p2popt/internal/node_details.h>
#include <p2popt/internal/topology_details.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Read at most 9 decimal digits, and move *text past them. Returns false if there are none. */
static bool
read_rank(const char **text, size_t *rank)
{
    const char *at = *text;

    for (*rank = 0; *at >= '0' && *at <= '9' && at - *text < 9; at++)
        *rank = 10 * *rank + (size_t)(*at - '0');
    if (at == *text)
        return false;
    *text = at;
    return true;
}

/* Mark the ranks in a list such as "3,5-7". */
static p2p_status
mark(const char *list, size_t nodes, unsigned char *is_byzantine)
{
    const char *at = list;

    for (;;) {
        size_t first, last;

        if (!read_rank(&at, &first))
            break;
        last = first;
        if (*at == '-' && (at++, !read_rank(&at, &last)))
            break;
        if (first > last || last >= nodes)
            return p2p_fail(P2P_EINVAL, "attack \"@%s\": nodes %zu to %zu: expected nodes from 0 to %zu", list, first,
                            last, nodes - 1);
        memset(is_byzantine + first, 1, last - first + 1);
        if (*at == '\0')
            return P2P_OK;
        if (*at++ != ',')
            break;
    }
    return p2p_fail(P2P_EPARSE, "attack \"@%s\": expected nodes, such as 3,5-7", list);
}

/* Marks the nodes listed after the '@', or this node if there is no list, and requires an honest majority. */
static p2p_status
read_nodes(p2pi_role *self, const char *attack, const char *list)
{
    if (list != NULL)
        P2P_TRY(mark(list + 1, self->nodes, self->is_byzantine));
    else if (self->rank < self->nodes)
        self->is_byzantine[self->rank] = 1;
    else
        return p2p_fail(P2P_EPARSE, "%s: expected ATTACK@NODES, such as %s@3,5-7", self->name, attack);
    for (size_t i = 0; i < self->nodes; i++)
        self->byzantine += self->is_byzantine[i];
    if (2 * self->byzantine >= self->nodes)
        return p2p_fail(
            P2P_EINVAL,
            "byzantine: %zu Byzantine nodes among %zu: no aggregator tolerates half of them, expected at most %zu",
            self->byzantine, self->nodes, (self->nodes - 1) / 2);
    return P2P_OK;
}

p2p_status
p2pi_role_new(p2pi_role **out, const char *text, size_t nodes, size_t rank)
{
    const char *list = strrchr(text, '@');
    const size_t length = list != NULL ? (size_t)(list - text) : strlen(text);
    char attack[P2P_TEXT_MAX];
    p2p_status st;

    *out = NULL;
    if (length >= sizeof attack)
        return p2p_fail(P2P_EPARSE, "attack \"%.40s...\": longer than %zu characters", text, sizeof attack - 1);
    if ((*out = calloc(1, sizeof **out + nodes)) == NULL)
        return p2pi_fail_memory("byzantine", nodes);
    snprintf(attack, sizeof attack, "%.*s", (int)length, text);
    snprintf((*out)->name, sizeof(*out)->name, "attack \"%s\"", attack);
    (*out)->nodes = nodes;
    (*out)->rank = rank;
    st = p2pi_attack_new(&(*out)->attack, attack);
    if (st == P2P_OK)
        st = read_nodes(*out, attack, list);
    if (st != P2P_OK)
        p2pi_role_destroy(out);
    return st;
}

void
p2pi_role_leave(const p2pi_role *self)
{
    if (self != NULL && self->board != NULL)
        p2pi_board_close(self->board, self->rank, UINT64_MAX);
}

void
p2pi_role_destroy(p2pi_role **self)
{
    if (*self == NULL)
        return;
    p2pi_role_leave(*self);
    p2pi_attack_destroy(&(*self)->attack);
    p2pi_board_destroy(&(*self)->received);
    free((*self)->scene);
    free((*self)->optimum.data);
    free((*self)->push.data);
    free(*self);
    *self = NULL;
}

p2p_status
p2p_byzantine_nodes(const char *text, size_t nodes, unsigned char *is_byzantine)
{
    p2pi_role *role = NULL;
    const p2p_status st =
        text != NULL && is_byzantine != NULL ? p2pi_role_new(&role, text, nodes, SIZE_MAX) : p2pi_fail_null(__func__);

    if (st == P2P_OK)
        memcpy(is_byzantine, role->is_byzantine, nodes);
    p2pi_role_destroy(&role);
    return st;
}

/*
 * Create the store of honest vectors (board.h) if the attack needs it. Neighbours are at most one hop apart, so the
 * diameter bounds the history to keep. Byzantine nodes are marked as finished, so that nobody waits for their posts.
 */
p2p_status
p2pi_board_for(p2pi_board **out, const char *text, const p2p_topology *topology)
{
    const size_t nodes = p2p_topology_size(topology);
    p2pi_role *role = NULL;
    p2p_status st = text != NULL ? p2pi_role_new(&role, text, nodes, SIZE_MAX) : P2P_OK;

    *out = NULL;
    if (role != NULL && p2pi_attack_sees(role->attack))
        st = p2pi_board_new(out, nodes, p2p_topology_diameter(topology) + 3);
    for (size_t i = 0; *out != NULL && i < nodes; i++)
        if (role->is_byzantine[i])
            p2pi_board_close(*out, i, UINT64_MAX);
    p2pi_role_destroy(&role);
    return st;
}
