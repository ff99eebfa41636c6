/*
 * Tells the neighbours over a temporary link that this node could not be created (it *withdraws*), so that they know
 * why they are waiting.
 */
#include "core/node/failed_start.h"

#include "core/base/clock.h"
#include "core/node/drive.h"
#include "core/transport/zmq/zmq_link.h"
#include "core/wire/hello.h"

#include <fcntl.h>
#include <sodium.h>

/* Time allowed for the last replies to be sent. Chosen empirically. */
static const double LINGER_SECONDS = 0.1;

enum { TICK = 20 /* milliseconds */, LONGEST = 2 * P2PI_HELLO_MAX /* bytes of a message that the link accepts */ };

typedef struct {
    p2pi_node_state node;
    p2pi_outbox *outbox;
    p2pi_notices *notices;
} messenger;

/*
 * The node reads only the notices of its neighbours, because these acknowledge its withdrawal. `sender` is the rank
 * that the link has authenticated, if any, and must then match the header. The decoded notice is discarded, since
 * p2pi_notices_take records the acknowledgement itself.
 */
static void
arrived(void *user, uint32_t sender, p2pi_packet *packet)
{
    messenger *self = user;
    p2pi_node_message message = { .packet = packet };
    const p2pi_header *h = &message.header;
    const bool is_notice =
        p2pi_header_read(&message.header, packet->bytes, packet->len) == P2P_OK && h->kind == P2PI_NOTICE;

    if (is_notice && (sender == P2PI_SENDER_UNKNOWN || sender == h->sender) &&
        (message.from = p2pi_neighbour_of(&self->node, h->sender)) != P2PI_NOBODY) {
        message.payload = packet->bytes + P2PI_HEADER_BYTES;
        p2pi_notices_take(self->notices, &message, &(p2pi_notice){ 0 });
    }
    p2pi_packet_release(&self->node, &message.packet);
}

/* The link needs the next three callbacks, but a node that only withdraws has no use for their events. */
static void
ignore_change(void *user, size_t neighbour, p2pi_link_event event)
{
    (void)user, (void)neighbour, (void)event;
}

static void
ignore_line(void *user, const char *line)
{
    (void)user, (void)line;
}

static void
ignore_trouble(void *user, size_t neighbour, const char *why)
{
    (void)user, (void)neighbour, (void)why;
}

/* The link closes its listening socket, so it is given a duplicate of the application's. */
static p2p_status
open_link(messenger *self, p2p_node_config config)
{
    const p2pi_link_client client = {
        .user = self, .arrived = arrived, .changed = ignore_change, .noticed = ignore_line, .hindered = ignore_trouble
    };

    if (config.listen_fd > 0 && (config.listen_fd = fcntl(config.listen_fd, F_DUPFD_CLOEXEC, 3)) < 0)
        return P2P_EIO;
    return p2pi_drive_link(&self->node.link, &config, NULL, (p2pi_link_limits){ .longest = LONGEST, .burst = 1 },
                           client);
}

/* Repeat the withdrawal until the neighbours have acknowledged it, or its time is up. */
static void
announce(messenger *self, p2pi_excuse excuse)
{
    self->node.now = p2pi_clock();
    p2pi_notices_withdraw(self->notices, excuse);
    while (!p2pi_notices_has_withdrawn(self->notices)) {
        p2pi_zmq_receive(self->node.link, TICK);
        p2pi_zmq_attend(self->node.link);
        self->node.now = p2pi_clock();
        p2pi_notices_review(self->notices);
    }
    p2pi_zmq_linger(self->node.link, LINGER_SECONDS); /* for the replies to neighbours that withdraw too */
}

/* The node has no handshakes, so its sessions and edges stay empty. */
static bool
make_components(messenger *self)
{
    p2pi_node_state *node = &self->node;

    if (p2pi_arena_new(&node->arena) != P2P_OK)
        return false;
    node->sessions = p2pi_arena_array(node->arena, node->near.degree, sizeof *node->sessions);
    node->edges = p2pi_arena_array(node->arena, node->near.degree, sizeof *node->edges);
    self->outbox = p2pi_outbox_new(node);
    /* A node that only withdraws needs no records of absences or broken edges. */
    self->notices = p2pi_notices_new(node, self->outbox, NULL, NULL);
    return node->sessions != NULL && node->edges != NULL && self->outbox != NULL && self->notices != NULL;
}

void
p2pi_failed_start_announce(const p2p_node_config *config, p2p_withdraw_fn *on_withdraw, p2pi_excuse excuse,
                           const char *error)
{
    messenger self = { .node = { .swarm = config->swarm,
                                 .values = &config->swarm->values,
                                 .layout = config->swarm->layout,
                                 .near = p2p_topology_at(config->swarm->layout->topology, config->rank),
                                 .rank = (uint32_t)config->rank,
                                 .phase = P2PI_WITHDRAWING,
                                 .session = 1 + randombytes_uniform(UINT32_MAX) } };

    if (self.node.near.degree > 0 && make_components(&self) && open_link(&self, *config) == P2P_OK) {
        if (on_withdraw != NULL)
            on_withdraw(config->user, error);
        else if (config->on_log != NULL)
            config->on_log(config->user, P2P_LOG_ERROR, config->rank, error);
        announce(&self, excuse);
    }
    p2pi_outbox_free(self.outbox);
    p2pi_zmq_close(&self.node.link);
    p2pi_arena_destroy(&self.node.arena);
}
