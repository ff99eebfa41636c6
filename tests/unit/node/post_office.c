#include "post_office.h"

#include "core/swarm/configuration.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

/* ---- the link of a node */

static p2pi_packet *
make_packet(p2pi_link *link, size_t len)
{
    p2pi_packet *packet = malloc(sizeof *packet + len);

    (void)link;
    if (packet != NULL)
        *packet = (p2pi_packet){ (uint8_t *)(packet + 1), len };
    return packet;
}

static void
release_packet(p2pi_link *link, p2pi_packet *packet)
{
    (void)link;
    free(packet);
}

static uint32_t
neighbour_of(const post_office *self, uint32_t rank, size_t i)
{
    return p2p_topology_at(self->swarm->layout->topology, rank).peers[i];
}

static int
send_packet(p2pi_link *link, size_t neighbour, p2pi_packet *packet)
{
    const office_link *from = (const office_link *)link;
    const message l = { from->rank, neighbour_of(from->office, from->rank, neighbour), packet };

    office_put(from->office, office_copy(&l));
    return 1;
}

static int
no_reply(p2pi_link *link, p2pi_packet *packet)
{
    (void)link;
    (void)packet;
    return 0;
}

static int
no_origin(p2pi_link *link)
{
    (void)link;
    return -1;
}

static void
no_disconnection(p2pi_link *link)
{
    (void)link;
}

static void
no_reconnection(p2pi_link *link, size_t neighbour, bool must_resume)
{
    (void)link, (void)neighbour, (void)must_resume;
}

static const p2pi_link_vt link_vt = { .packet = make_packet,
                                      .release = release_packet,
                                      .send = send_packet,
                                      .reply = no_reply,
                                      .origin = no_origin,
                                      .disconnect = no_disconnection,
                                      .reconnect = no_reconnection,
                                      .unsent = NULL };

/* ---- messages */

message
office_take(post_office *self, size_t i)
{
    message l = self->messages[i];

    self->count--;
    memmove(self->messages + i, self->messages + i + 1, (self->count - i) * sizeof l);
    return l;
}

message
office_copy(const message *l)
{
    message copy = { l->from, l->to, make_packet(NULL, l->packet->len) };

    if (copy.packet != NULL)
        memcpy(copy.packet->bytes, l->packet->bytes, l->packet->len);
    return copy;
}

void
office_discard(message *l)
{
    free(l->packet);
    l->packet = NULL;
}

void
office_put(post_office *self, message l)
{
    if (self->count == OFFICE_MESSAGES)
        office_discard(&l);
    else
        self->messages[self->count++] = l;
}

/* ---- nodes */

static void
run_until_blocked(post_office *self, uint32_t rank)
{
    p2pi_machine *m = self->machine[rank];

    if (m == NULL)
        return;
    p2pi_machine_tick(m, self->now);
    while (p2pi_machine_ready(m))
        p2pi_machine_step(m, self->now);
}

void
office_deliver(post_office *self, message *l)
{
    if (self->machine[l->to] != NULL) {
        p2pi_link_client client = p2pi_machine_client(self->machine[l->to]);

        client.arrived(client.user, l->from, l->packet);
        l->packet = NULL;
        run_until_blocked(self, l->to);
    }
    office_discard(l);
}

double
office_due(const post_office *self)
{
    double due = INFINITY;

    for (uint32_t i = 0; i < OFFICE_NODES_MAX; i++)
        if (self->machine[i] != NULL)
            due = fmin(due, p2pi_machine_due(self->machine[i]));
    return due;
}

void
office_wait(post_office *self, double until)
{
    self->now = fmax(self->now, until);
    for (uint32_t i = 0; i < OFFICE_NODES_MAX; i++)
        run_until_blocked(self, i);
}

static void
notify_neighbours(post_office *self, uint32_t rank, p2pi_link_event event)
{
    for (uint32_t i = 0; i < p2p_swarm_size(self->swarm); i++) {
        p2p_neighbourhood near = p2p_topology_at(self->swarm->layout->topology, i);

        for (size_t k = 0; self->machine[i] != NULL && k < near.degree; k++)
            if (near.peers[k] == rank) {
                p2pi_link_client client = p2pi_machine_client(self->machine[i]);

                client.changed(client.user, k, event);
            }
    }
}

p2p_status
office_start(post_office *self, uint32_t rank)
{
    self->tables[rank] = (p2p_data_config){ .size = sizeof *self->tables, .limits = self->limits };
    p2p_node_config config = { .size = sizeof config,
                               .swarm = self->swarm,
                               .rank = rank,
                               .on_log = self->on_log,
                               .user = self->user,
                               .problem = self->problems[rank],
                               .data = self->problems[rank] == NULL ? &self->tables[rank] : NULL,
                               .identity = self->identities != NULL ? &self->identities[rank] : NULL };
    p2p_status st = p2pi_machine_new(&self->machine[rank], &config,
                                     (p2pi_machine_setup){ .session = ++self->session[rank],
                                                           .pool = self->pool,
                                                           .is_site = self->has_sites,
                                                           .details.on_ask = self->on_ask });

    if (st != P2P_OK)
        return st;
    self->link[rank] = (office_link){ { &link_vt }, self, rank };
    p2pi_machine_attach(self->machine[rank], &self->link[rank].base);
    p2pi_machine_start(self->machine[rank], self->now);
    notify_neighbours(self, rank, P2PI_LINK_UP);
    return P2P_OK;
}

void
office_kill(post_office *self, uint32_t rank)
{
    p2pi_machine_destroy(&self->machine[rank]);
    notify_neighbours(self, rank, P2PI_LINK_DOWN);
}

p2p_status
office_open(post_office *self, p2p_swarm *swarm)
{
    p2p_status st = p2pi_swarm_layout(swarm);

    memset(self, 0, sizeof *self);
    self->swarm = swarm;
    return st == P2P_OK ? p2pi_pool_new(&self->pool) : st;
}

void
office_close(post_office *self)
{
    while (self->count > 0)
        office_discard(&self->messages[--self->count]);
    for (uint32_t i = 0; i < OFFICE_NODES_MAX; i++)
        p2pi_machine_destroy(&self->machine[i]);
    p2pi_pool_destroy(&self->pool);
}
