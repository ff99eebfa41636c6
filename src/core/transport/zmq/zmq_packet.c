#include "core/transport/zmq/zmq_packet.h"

#include "core/transport/zmq/zmq_socket.h"

#include <stdlib.h>
#include <string.h>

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
    p2pi_zmq_memory_anchor(&spares->memory, &packet->message);
    show_message(packet);
    return packet;
}

/* Reads all remaining frames. Returns 1 if they fill the packet exactly. Only a length that recurs needs anchors. */
static int
join_pieces(p2pi_zmq_memory *memory, p2pi_packet *packet, void *socket, int recurs)
{
    size_t at = 0;

    for (int more = 1; more;) {
        zmq_msg_t piece;

        zmq_msg_init(&piece);
        more = p2pi_zmq_take(socket, &piece) && zmq_msg_more(&piece);
        if (at + zmq_msg_size(&piece) <= packet->len)
            memcpy(packet->bytes + at, zmq_msg_data(&piece), zmq_msg_size(&piece));
        at += zmq_msg_size(&piece);
        if (recurs)
            p2pi_zmq_memory_anchor(memory, &piece);
        zmq_msg_close(&piece);
    }
    return at == packet->len;
}

int
p2pi_zmq_packet_complete(p2pi_zmq_spares *spares, p2pi_zmq_packet *packet, void *socket, size_t bound)
{
    const size_t longest = spares->memory.longest;
    uint64_t len;
    zmq_msg_t whole;
    int complete;

    if (!zmq_msg_more(&packet->message))
        return 1;
    if (packet->base.len != sizeof len) {
        p2pi_zmq_skip(socket);
        return 1;
    }
    memcpy(&len, packet->base.bytes, sizeof len);
    if (len > bound || !p2pi_zmq_memory_frame(&spares->memory, &whole, (size_t)len)) {
        p2pi_zmq_skip(socket);
        return 0;
    }
    zmq_msg_move(&packet->message, &whole);
    show_message(packet);
    complete = join_pieces(&spares->memory, &packet->base, socket, packet->base.len <= longest);
    if (packet->base.len > longest)
        p2pi_zmq_memory_trim(packet->base.len);
    return complete;
}

void
p2pi_zmq_packet_release(p2pi_zmq_spares *spares, p2pi_zmq_packet *packet)
{
    zmq_msg_close(&packet->message);
    packet->next = spares->packets;
    spares->packets = packet;
}

static void
release_owner(void *bytes, void *owner)
{
    (void)bytes;
    zmq_msg_close(owner);
    free(owner);
}

/* A piece points into the packet and keeps its bytes alive. Without memory it is empty, which the receiver detects. */
static void
make_piece(zmq_msg_t *piece, p2pi_zmq_packet *packet, size_t at, size_t len)
{
    zmq_msg_t *owner = malloc(sizeof *owner);

    if (owner != NULL) {
        zmq_msg_init(owner);
        zmq_msg_copy(owner, &packet->message);
        if (zmq_msg_init_data(piece, packet->base.bytes + at, len, release_owner, owner) == 0)
            return;
        release_owner(NULL, owner);
    }
    zmq_msg_init(piece);
}

/* If the connection fails after the first frame, ZeroMQ drops frames up to a last one. So all must be passed to it. */
int
p2pi_zmq_packet_share_pieces(void *socket, p2pi_zmq_packet *packet, size_t most)
{
    const size_t len = zmq_msg_size(&packet->message);
    const uint64_t announced = len;
    zmq_msg_t frame;
    int sent = 1;

    if (len <= most)
        return p2pi_zmq_share(socket, &packet->message, 0);
    zmq_msg_init_size(&frame, sizeof announced);
    memcpy(zmq_msg_data(&frame), &announced, sizeof announced);
    if (!p2pi_zmq_send(socket, &frame, ZMQ_SNDMORE))
        return 0;
    for (size_t at = 0; at < len; at += most) {
        const int last = len - at <= most;

        make_piece(&frame, packet, at, last ? len - at : most);
        sent &= p2pi_zmq_send(socket, &frame, last ? 0 : ZMQ_SNDMORE);
    }
    return sent;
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
