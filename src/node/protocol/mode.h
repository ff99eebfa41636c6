/*
 * The operations in which the modes of a node differ. In the synchronous mode, a round sends vectors to the neighbours.
 * In the masked mode, it consists of sums over all nodes. The description decides the mode.
 */
#ifndef P2PI_MODE_H
#define P2PI_MODE_H

#include "node/protocol/machine.h"

/** The columns of the handlers in message_kinds.c. */
typedef enum { P2PI_SYNCHRONOUS_HANDLER, P2PI_MASKED_HANDLER, P2PI_HANDLERS } p2pi_handler_column;

typedef struct {
    p2pi_handler_column handler;
    const char *why_no_bound; /* NULL: the mode allows optimality checks */
    size_t longest;           /* bytes of a valid packet; 0: the limit follows from the engine */
    size_t masked_bits; /* that the engine counts for each word of a sum; 0: its all-reduces are no masked sums */
    int hides_errors;   /* a bye has only the errors that are known to have no numbers from rows */

    /** Refuse the settings that the mode cannot serve, and make its components. NULL: there are none. */
    p2p_status (*assemble)(p2pi_machine *self);
    /** Go as far towards the first round as the messages allow. report: send the numbers of this node (again). */
    void (*advance_start)(p2pi_machine *self, int report);

    /** Returns the round at which the node joins a running swarm. model: the round of the model that it has copied. */
    uint32_t (*first_round)(const p2pi_machine *self, uint32_t model);
    /** The rounds begin, and the edges have their first standing. joining: the swarm is in its rounds already. */
    void (*start)(p2pi_machine *self, int joining);

    /** Between two rounds: returns 1 if `prepare` has work. */
    int (*ready)(const p2pi_machine *self);
    /** Do the work before a round. Returns 1 if the round can begin. */
    int (*prepare)(p2pi_machine *self);
    /** Returns 1 if the round waits for a neighbour. */
    int (*waits)(const p2pi_machine *self);
    /** A round is complete. */
    void (*complete)(p2pi_machine *self);

    /** Handle the timeouts during the rounds. */
    void (*tick)(p2pi_machine *self);
    /** Further work of each tick, also before the rounds. NULL: none. */
    void (*review)(p2pi_machine *self);

    /** Take an edge down, as p2pi_members_drop does, and discard its pending messages. */
    int (*drop)(p2pi_machine *self, size_t i, int notify, const char *why);
    /** Begin to restore an edge if it is down. Its handshake must be complete. */
    void (*restore)(p2pi_machine *self, size_t i);
} p2pi_mode;

extern const p2pi_mode p2pi_synchronous_mode, p2pi_masked_mode;

#endif
