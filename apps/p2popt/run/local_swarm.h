/* Runs a swarm on this machine with one process per node, each with its own socket, key and report pipe. */
#ifndef LOCAL_SWARM_H
#define LOCAL_SWARM_H

#include "common/saving_arguments.h"

#include <p2popt/internal/all.h>
#include <signal.h>

typedef struct local_swarm local_swarm;

/** Callbacks of the parent process. Calls come from local_swarm_run. */
typedef struct {
    void *user;
    void (*report)(void *user, const p2p_report *report, const p2p_report_details *details);
    void (*log)(void *user, p2p_log_level level, size_t rank, const char *line);
    /** A node that ended without its last report; why is one line. */
    void (*lost)(void *user, size_t rank, const char *why);
    /** The nodes have been asked to end after the round that all can reach. */
    void (*stopping)(void *user);
    p2p_health_fn *health; /* NULL: the nodes send no health records */
} local_swarm_handlers;

/**
 * Open a listening socket for each node ("tcp": 127.0.0.1, a free port; "ipc": a path in a private folder) and add
 * the nodes with their endpoints and, where the swarm is secured, new keys.
 *
 * @param swarm     borrowed; without nodes.
 * @param byzantine the attackers, as p2p_byzantine_nodes takes it, borrowed; NULL: none.
 */
p2p_status local_swarm_new(local_swarm **out, p2p_swarm *swarm, size_t nodes, const char *transport,
                           const char *byzantine);

/** Give each node its rows, so that it need not read the file. The array is borrowed, and an entry may be NULL. */
void local_swarm_share(local_swarm *self, const p2p_data *const *shards);

/** Plan a test: the process of a node gets SIGKILL after a round, and is then started again. Round 0: never. */
void local_swarm_kill(local_swarm *self, size_t rank, uint32_t round);

/**
 * Start every node, listen to them, and return when all have ended.
 *
 * @param interrupts incremented by a signal handler: the first one asks the nodes to end normally, and the second
 *     kills them.
 */
p2p_status local_swarm_run(local_swarm *self, const char *log_level, const saving_arguments *saving,
                           const local_swarm_handlers *handlers, volatile sig_atomic_t *interrupts);

/** End what still runs; remove the private folder. */
void local_swarm_destroy(local_swarm **self);

#endif
