/* Packets backed by a ZeroMQ message, so that all receivers share one buffer. */
#include "core/transport/zmq/zmq_packet.h"

#include "core/transport/zmq/zmq_socket.h"

#include <stdlib.h>

static void
show_message(p2pi_zmq_packet *packet)
{
    packet->base.bytes = zmq_msg_data(&packet->message);
    packet->base.len = zmq_msg_size(&packet->message);
}

p2pi_zmq_packet *
p2pi_zmq_packet_new(p2pi_zmq_spares *spares, size_t len)
{
    p2pi_zmq_packet *packet;

    if (spares->packets == NULL)
        spares->packets = calloc(1, sizeof *spares->packets);
    if ((packet = spares->packets) == NULL || !p2pi_zmq_memory_frame(&spares->memory, &packet->message, len))
        return NULL;
    spares->packets = packet->next;
    show_message(packet);
    return packet;
}

p2pi_zmq_packet *
p2pi_zmq_packet_receive(p2pi_zmq_spares *spares, void *socket)
{
    p2pi_zmq_packet *packet = p2pi_zmq_packet_new(spares, 0);

    if (packet == NULL)
        return NULL;
    if (!p2pi_zmq_take(socket, &packet->message)) {
        p2pi_zmq_packet_release(spares, packet);
        return NULL;
    }
    show_message(packet);
    return packet;
}

void
p2pi_zmq_packet_release(p2pi_zmq_spares *spares, p2pi_zmq_packet *packet)
{
    zmq_msg_close(&packet->message);
    packet->next = spares->packets;
    spares->packets = packet;
}

void
p2pi_zmq_spares_clear(p2pi_zmq_spares *spares)
{
    p2pi_zmq_memory_clear(&spares->memory);
    for (p2pi_zmq_packet *next; spares->packets != NULL; spares->packets = next) {
        next = spares->packets->next;
        free(spares->packets);
    }
}
