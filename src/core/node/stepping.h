/* The public p2p_node. node.c creates it, stepping.c runs it, and any_thread.c contains its thread-safe accessors. */
#ifndef P2PI_STEPPING_H
#define P2PI_STEPPING_H

#include "core/base/os/os_wait.h"
#include "core/node/app_loop.h"
#include "core/node/drive.h"
#include "core/node/node_lock.h"
#include "core/node/snapshot.h"

struct p2p_node {
    const p2p_swarm *swarm;
    p2p_swarm *own_swarm; /* read by p2p_node_new_from_files */
    p2p_node **listed;    /* entry in a simulator, cleared when the node is destroyed; NULL: none */
    size_t rank;
    uint32_t *finished_runs; /* as in p2pi_machine_setup */
    /* signalled by the background thread for new events; closed if there is no such thread */
    p2pi_os_event news;
    volatile int stop, leave; /* requests, set atomically by any thread (p2pi_driver) */
    p2pi_snapshot snapshot;

    p2pi_node_lock *node_lock; /* protects the members below */
    p2pi_driver driver;
    p2pi_app_loop own;  /* its problem is NULL unless the application drives the loop */
    unsigned pending;   /* bit k: an event of kind k has yet to be delivered to the application */
    bool working;       /* set during a step. It stays set if a callback does not return */
    bool ended;         /* the machine has ended, although P2P_EVENT_END may still be pending */
    char message[1024]; /* of P2P_EVENT_END, with the names of the nodes that it mentions */
};

/** Validate the endpoints and keys for a node's link. The swarm's layout must already be computed. */
p2p_status p2pi_node_check_link(const p2p_node_config *config);
/** As p2p_node_new_detailed, with a config from p2pi_config_take. network: NULL for ZeroMQ. */
p2p_status p2pi_node_new(p2p_node **out, const p2p_node_config *config, const p2p_node_details *details,
                         p2pi_sim *network, uint32_t *finished_runs);
/** Work until the node has to wait. Events stay pending until the application's next call. */
void p2pi_stepping_settle(p2p_node *self);
/** Make the background thread. P2P_EIO. */
p2p_status p2pi_stepping_background(p2p_node *self);

#endif
