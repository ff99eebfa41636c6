/*
 * The *board*, on which the honest nodes of one process post their vectors so that simulated attackers can read them
 * before sending their own. See board.h.
 */
#include "core/attack/board.h"

#include "core/base/fail.h"

#include <pthread.h>
#include <stdlib.h>

typedef struct board_entry {
    struct board_entry *next;
    uint64_t hop;
    uint32_t kind;
    p2p_vec value; /* its entries follow this struct */
} board_entry;

struct p2pi_board {
    pthread_mutex_t lock;
    size_t nodes, depth;
    struct {
        uint64_t closed;
        board_entry *entries; /* at most depth of each kind */
    } node[];
};

p2p_status
p2pi_board_new(p2pi_board **out, size_t nodes, size_t depth)
{
    const size_t bytes = sizeof **out + nodes * sizeof *(*out)->node;

    if ((*out = calloc(1, bytes)) == NULL)
        return p2pi_fail_memory("board", bytes);
    pthread_mutex_init(&(*out)->lock, NULL);
    (*out)->nodes = nodes;
    (*out)->depth = depth;
    return P2P_OK;
}

void
p2pi_board_destroy(p2pi_board **self)
{
    if (*self == NULL)
        return;
    for (size_t i = 0; i < (*self)->nodes; i++)
        for (board_entry *e = (*self)->node[i].entries, *next; e != NULL; e = next) {
            next = e->next;
            free(e);
        }
    pthread_mutex_destroy(&(*self)->lock);
    free(*self);
    *self = NULL;
}

/* Returns the entry of this hop, a new one, or the oldest one. */
static board_entry *
entry_for(board_entry **list, size_t depth, uint64_t hop, uint32_t kind, p2p_view shape)
{
    board_entry *oldest = NULL, *e;
    size_t count = 0;

    for (e = *list; e != NULL; e = e->next) {
        if (e->kind != kind || e->value.dim != shape.dim)
            continue;
        if (e->hop == hop)
            return e;
        if (count++ == 0 || e->hop < oldest->hop)
            oldest = e;
    }
    if (count >= depth || (e = malloc(sizeof *e + shape.dim * p2p_dtype_size(shape.type))) == NULL)
        return oldest;
    *e = (board_entry){ .next = *list, .kind = kind, .value = { e + 1, shape.dim, shape.type } };
    return *list = e;
}

void
p2pi_board_post(p2pi_board *self, size_t node, uint64_t hop, uint32_t kind, p2p_view value)
{
    board_entry *e;

    pthread_mutex_lock(&self->lock);
    if ((e = entry_for(&self->node[node].entries, self->depth, hop, kind, value)) != NULL) {
        e->hop = hop;
        p2p_vec_copy(e->value, value);
    }
    pthread_mutex_unlock(&self->lock);
}

/* Record that the node has posted all its vectors up to this hop. */
void
p2pi_board_close(p2pi_board *self, size_t node, uint64_t hop)
{
    pthread_mutex_lock(&self->lock);
    if (hop > self->node[node].closed)
        self->node[node].closed = hop;
    pthread_mutex_unlock(&self->lock);
}

bool
p2pi_board_complete(p2pi_board *self, uint64_t hop)
{
    size_t i = 0;

    pthread_mutex_lock(&self->lock);
    while (i < self->nodes && self->node[i].closed >= hop)
        i++;
    pthread_mutex_unlock(&self->lock);
    return i == self->nodes;
}

bool
p2pi_board_read(p2pi_board *self, size_t node, uint64_t hop, uint32_t kind, p2p_vec out)
{
    const board_entry *e;

    pthread_mutex_lock(&self->lock);
    e = self->node[node].entries;
    while (e != NULL && (e->hop != hop || e->kind != kind || e->value.dim != out.dim))
        e = e->next;
    if (e != NULL)
        p2p_vec_copy(out, p2p_view_of(e->value));
    pthread_mutex_unlock(&self->lock);
    return e != NULL;
}
