/*
 * Decides whether a new session of a neighbour belongs to this run. A final bye ends the part of a node in the run. Its
 * next session belongs to the next run, and must wait until this node has begun that run, too.
 */
#ifndef P2PI_READMISSION_H
#define P2PI_READMISSION_H

#include "node/core/outbox.h"

typedef struct p2pi_readmission p2pi_readmission;

/** overtakes: the link may deliver a hello before the last messages of the previous session. */
p2pi_readmission *p2pi_readmission_new(const p2pi_node_state *node, p2pi_outbox *outbox, int overtakes);

/**
 * Returns 1 if the sender of a hello must wait, and tells it the reason. It then repeats its hello.
 *
 * @param received bytes from this neighbour so far, without hellos.
 */
int p2pi_readmission_defers(p2pi_readmission *self, const p2pi_node_message *hello, uint64_t received);

#endif
