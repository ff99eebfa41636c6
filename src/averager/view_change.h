/*
 * Membership and leader election for the averager. A view is a set of members with a leader. In a view change, every
 * node broadcasts its task and the version of its state, so that all nodes reach the same decision.
 *
 * The leader is chosen by highest priority, then most steps, then the number of nodes that share its history (ignored
 * before the first step), then lowest rank. Nodes that share the leader's history are current, and the others are
 * outdated. The first applicable rule below decides which nodes act, while the rest repeat the view change.
 *
 * 1. A current node that is settling or leaving sends its state to the outdated nodes that are settling or leaving.
 * 2. Current nodes that are settling or leaving finish, except that the last ones stay until no node is outdated.
 * 3. Nodes that are waiting to gather do so.
 * 4. The current nodes perform their step.
 *
 * A step on an outdated node always ends immediately, so that its application proceeds to the next settling.
 */
#ifndef P2PI_VIEW_CHANGE_H
#define P2PI_VIEW_CHANGE_H

#include "averager/averager_message.h"

typedef enum {
    P2PI_VIEW_AGAIN,
    P2PI_VIEW_GIVE,     /* to the chosen nodes */
    P2PI_VIEW_DONE,     /* with settling or leaving. The chosen nodes are current */
    P2PI_VIEW_OPEN,     /* the step or the gathering, among the chosen nodes */
    P2PI_VIEW_OUTDATED, /* the step ends */
    P2PI_VIEW_LOST      /* no node has the state of the swarm */
} p2pi_view_action;

typedef struct {
    p2pi_view_action action;
    uint64_t history; /* of the leader */
    bool is_uniform;  /* all active nodes are current, and none leaves */
} p2pi_view_decision;

/**
 * `messages` holds a view change or P2PI_MESSAGE_MISSING for every rank, including this node's. `is_chosen` receives
 * one entry per rank.
 */
p2pi_view_decision p2pi_view_change_decide(const p2pi_averager_message *messages, size_t nodes, size_t rank,
                                           uint8_t *is_chosen);

#endif
