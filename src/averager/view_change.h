/*
 * A view is the set of members and their leader. In a view change, each node sends its task and the version of its state to
 * all others, so all decide the same.
 *
 * The leader has the highest priority, then the most steps, then the most nodes with its history, then the lowest rank.
 * Before the first step, the number of nodes does not count.
 * A node with its history is current. The first rule that applies decides which nodes act. The others repeat the view change.
 *
 * 1. A current node that settles or leaves gives its state to the outdated nodes that do so.
 * 2. The current nodes that settle or leave are done. The last current nodes stay until no node is outdated.
 * 3. The nodes that gather do so.
 * 4. The current nodes do their step.
 *
 * The step of an outdated node always ends at once, so that its program comes to the next settling.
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
    int is_uniform;   /* all nodes that take part are current, and none leaves */
} p2pi_view_decision;

/** messages: a view change or P2PI_MESSAGE_MISSING for each rank, with the own one. is_chosen gets an entry for each rank. */
p2pi_view_decision p2pi_view_change_decide(const p2pi_averager_message *messages, size_t nodes, size_t rank,
                                           uint8_t *is_chosen);

#endif
