/* Wraps the rows that the partitioning holds out as a problem, so that a node can report validation scores. */
#ifndef NODE_VALIDATION_H
#define NODE_VALIDATION_H

#include <p2popt/internal/all.h>

typedef struct {
    p2p_data *rows;
    p2p_problem *problem; /* NULL: no rows are held out */
} node_validation;

/** Call this before the node is made. Errors: those of p2p_data_read and p2p_problem_new_builtin. */
p2p_status node_validation_open(node_validation *self, p2p_swarm *swarm);
void node_validation_clear(node_validation *self);

#endif
