/* Runs a swarm from within a command: either all nodes in this process, or one node that connects to the others. */
#ifndef SWARM_PART_H
#define SWARM_PART_H

#include <p2popt/internal/all.h>

typedef struct {
    const char *usual;       /* the transport unless one is given */
    const char *transport;   /* of all nodes here: sim or inproc; NULL: none was given */
    long long rank;          /* of this node in a configuration with endpoints; -1: all nodes */
    const char *certificate; /* its key pair; NULL: security is not curve */
} swarm_part;

/** Build the topology of a swarm. If nodes is 0, the topology gives the number. */
p2p_status swarm_part_topology(const p2p_swarm *swarm, size_t nodes, p2p_topology **out);

/** Print the guesses and changes of the reader of a topology file on standard error. */
void swarm_part_notice(const p2p_topology *topology);

/** Set *nodes to the size of the topology, and print its notice. */
p2p_status swarm_part_count(const p2p_swarm *swarm, size_t *nodes);

/**
 * Append nodes to a swarm that has none: as many as its topology has, which may need the number from --nodes
 * (0: not given). With nodes in the swarm already, that is a mistake.
 */
p2p_status swarm_part_fill(p2p_swarm *swarm, size_t nodes);

/** Refuse an option that needs another option, or that would have no effect. A key file determines the rank. */
p2p_status swarm_part_check(swarm_part *self, const char *swarm_file);

/**
 * Run to the end. The config has the swarm and the callbacks; its user is that of problem_of, too.
 *
 * @return errors of p2p_swarm_run and p2p_node_run.
 */
p2p_status swarm_part_run(const swarm_part *self, p2p_node_config *config,
                          p2p_status (*problem_of)(void *user, size_t rank, p2p_problem **out));

#endif
