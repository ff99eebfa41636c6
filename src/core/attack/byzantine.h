/* The role of one node in a test with Byzantine nodes, "ATTACK[:OPTIONS][@NODES]". */
#ifndef P2PI_BYZANTINE_H
#define P2PI_BYZANTINE_H

#include "core/attack/attack.h"
#include "core/attack/board.h"

#include <p2popt/internal/filter.h>
#include <p2popt/topology.h>

typedef struct {
    char name[P2P_TEXT_MAX + 16]; /* byzantine "ATTACK", for error messages */
    p2pi_attack *attack;
    size_t rank, nodes, byzantine; /* byzantine: number of Byzantine nodes */
    p2pi_board *board;             /* of the process, borrowed; NULL: none */

    /* For attacks on vectors (attack_filter.h). */
    p2p_filter filter;
    const p2p_topology *topology;
    uint64_t seed;
    p2pi_board *received; /* without a board: the last vectors of the neighbours */
    void *scene;          /* memory for the vectors that an attack reads */
    size_t scene_bytes;
    p2p_vec optimum; /* of the honest nodes, or x_0 for P2PI_SEES_ORIGIN; from malloc. No data: it is unknown */
    p2p_vec push;    /* of the attack worst, from malloc. No data: it is unknown */
    p2p_view model;  /* the iterate of a node that sends gradients. No data: it sends models */

    unsigned char is_byzantine[]; /* for each node: 1 if it is Byzantine */
} p2pi_role;

/**
 * Parse the text. Without NODES, node `rank` is Byzantine. If rank is SIZE_MAX, NODES are required.
 *
 * @return P2P_OK; P2P_EPARSE; P2P_EINVAL: no such node, or at least half of the nodes; P2P_ENOMEM.
 */
p2p_status p2pi_role_new(p2pi_role **out, const char *text, size_t nodes, size_t rank);
/** The node sends no more vectors. self may be NULL. */
void p2pi_role_leave(const p2pi_role *self);
void p2pi_role_destroy(p2pi_role **self);

/** Returns the attack of this node, or NULL if it is honest. self may be NULL. */
static inline const p2pi_attack *
p2pi_role_attack(const p2pi_role *self)
{
    return self != NULL && self->is_byzantine[self->rank] ? self->attack : NULL;
}

/** Returns true if this node has an attack that wants the optimum. self may be NULL. */
static inline bool
p2pi_role_wants_optimum(const p2pi_role *self)
{
    return p2pi_role_attack(self) != NULL && p2pi_attack_sees(self->attack) == P2PI_SEES_OPTIMUM;
}

/** Returns true if this node has an attack that needs a push. self may be NULL. */
static inline bool
p2pi_role_wants_push(const p2pi_role *self)
{
    return p2pi_role_attack(self) != NULL && p2pi_attack_pushes(self->attack);
}

/** Create the board of a swarm in one process. *out is NULL if text is NULL, or if the attack needs no board. */
p2p_status p2pi_board_for(p2pi_board **out, const char *text, const p2p_topology *topology);

#endif
