/*
 * The event loop around the machine (protocol/machine.h), which has no clock or sockets and never blocks. The driver
 * supplies the time, the packets and the application's requests, and does the waiting. It runs either in real time
 * over ZeroMQ, or on the virtual clock of a p2p_simulator.
 */
#ifndef P2PI_DRIVE_H
#define P2PI_DRIVE_H

#include "core/node/protocol/machine.h"
#include "core/transport/sim/sim_network.h"

/** Make the link accept only the keys in this configuration. P2P_EINVAL, P2P_ENOMEM. */
p2p_status p2pi_drive_admit(p2pi_link *link, const p2p_swarm *swarm, size_t rank);

/** Request bits: P2PI_LEAVE is final, whereas P2PI_SUSPEND allows the node to rejoin. */
enum { P2PI_LEAVE = 1, P2PI_SUSPEND = 2 };

/** A machine with its link. The thread that steps it sets all members but the requests. */
typedef struct {
    p2pi_machine *machine;
    bool is_on_network; /* the link has connections, rather than sharing a context with the other nodes */
    p2pi_link *link;
    p2pi_link_limits limits;    /* from p2pi_machine_dry_run */
    const volatile int *stop;   /* not 0: all nodes end after the same round; borrowed */
    const volatile int *leave;  /* not 0: this node ends after its round; borrowed, or NULL */
    const volatile int *cancel; /* the application's flag, which acts as P2PI_SUSPEND; may be NULL */
    double attended;            /* when the connections were last examined */
    uint32_t round;             /* complete rounds that were reported */
    p2p_vec point;              /* application-driven loop: receives the point of P2P_EVENT_GRADIENT; borrowed */
    uint32_t draw;              /* minibatch of this gradient */
    bool running;               /* the machine has started */
    bool has_successor;         /* a reload has passed its test, so another node will answer the watchers */
    double started;
    struct {
        p2pi_sim *network; /* instead of `link`; borrowed, or NULL */
        uint32_t rank;
        double wake_at; /* time of the next queued tick */
    } simulated;
} p2pi_driver;

/**
 * Open a link. `context` is a ZeroMQ context shared by an in-process swarm, or NULL to use the configured endpoints.
 */
p2p_status p2pi_drive_link(p2pi_link **out, const p2p_node_config *config, void *context, p2pi_link_limits limits,
                           p2pi_link_client client);
/** Open a link, and attach the machine to it. */
p2p_status p2pi_drive_open(p2pi_driver *self, const p2p_node_config *config, void *context);
/** Join a simulated network instead. A step then never waits. P2P_ENOMEM. */
p2p_status p2pi_drive_join(p2pi_driver *self, const p2p_node_config *config, p2pi_sim *network);

/** Returns the time in seconds, which is virtual on a simulated network. */
double p2pi_drive_now(const p2pi_driver *self);

/**
 * Do the next piece of work, at most one stage.
 *
 * @param max_wait  maximum milliseconds to wait for a message if there is no work.
 * @param due       set to the milliseconds after which the machine must be stepped again if no message arrives.
 */
p2p_event_kind p2pi_drive_step(p2pi_driver *self, int max_wait, int *due);

/** In continuous mode, begin the next session if it is due. */
void p2pi_drive_restart(p2pi_driver *self);

/** Drive the machine to its end. Requests to stop take effect within about 50 ms. */
void p2pi_drive(p2pi_driver *self);
/** Leave immediately, with no callback or checkpoint. A pending request to leave or suspend overrides `finality`. */
void p2pi_drive_abandon(p2pi_driver *self, p2pi_finality finality);
/** After the end, wait up to `seconds` for long messages to be sent. A request to suspend cuts the wait short. */
void p2pi_drive_drain(p2pi_driver *self, double seconds);
/** After the end, answer the enquiries that p2p_swarm_watch has announced. A request to suspend shortens this. */
void p2pi_drive_serve_watchers(p2pi_driver *self);

#endif
