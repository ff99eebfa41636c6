/* The guest's message loop in a meeting. A visit is one period of contact with the inviter. */
#ifndef P2PI_VISIT_H
#define P2PI_VISIT_H

#include "start/meeting/edge_test.h"

#include <p2popt/unstable/invitation.h>

/** The events of a visit. */
typedef struct {
    bool has_knocked, was_heard, has_peer_records;
    bool found_node; /* a node has the address of the meeting */
    p2pi_admission refusal;
} p2pi_visit_log;

typedef struct {
    const p2p_invitation_config *meeting; /* for its identity, its log and on_wait */
    const p2pi_ticket *ticket;
    p2p_peer record;
    size_t rank, nodes; /* with a secret that all guests share. 0: the inviter decides */
    double seconds; /* with such a secret: maximum duration. Else the wait for an inviter that may be away, or 0 */
    /** Does the guest agree? After P2P_EAGAIN, it is called with again = true. */
    p2p_status (*consider)(void *user, const char *offer, size_t rank, size_t nodes, bool again);
    void *user;
    const p2pi_edge_test *edges; /* its results go to the inviter. NULL: none */
    bool misses_inviter;         /* the log has a warning about its silence */
    p2pi_visit_log *log;         /* may be NULL */
} p2pi_visit;

/**
 * Wait for the peer records. They belong to the latest offer, which the guest has accepted.
 *
 * @param records receives the records of all nodes, which the caller frees. The guest's record is at the offered
 *     rank, and may have been renamed. With a ticket, the result is NULL if the inviter is silent or a running node
 *     was found.
 * @return as p2p_swarm_join.
 */
p2p_status p2pi_visit_run(const p2pi_visit *config, p2p_peer **records);

#endif
