/* Packets backed by a ZeroMQ message, so that all receivers share one buffer. Released packets are reused. */
#ifndef P2PI_ZMQ_PACKET_H
#define P2PI_ZMQ_PACKET_H

#include "core/transport/traffic.h"
#include "core/transport/transport.h"
#include "core/transport/zmq/zmq_memory.h"

typedef struct p2pi_zmq_packet {
    p2pi_packet base;
    zmq_msg_t message;
    struct p2pi_zmq_packet *next;
} p2pi_zmq_packet;

/** The objects that a link reuses. It is zeroed at first. */
typedef struct {
    p2pi_zmq_packet *packets; /* released ones, without their bytes */
    p2pi_zmq_memory memory;
} p2pi_zmq_spares;

/** Make a packet of len bytes. Returns NULL without memory. */
p2pi_zmq_packet *p2pi_zmq_packet_new(p2pi_zmq_spares *spares, size_t len);
/** Returns the first frame of the next message, or NULL. The caller reads or skips the other frames. */
p2pi_zmq_packet *p2pi_zmq_packet_receive(p2pi_zmq_spares *spares, void *socket);
void p2pi_zmq_packet_release(p2pi_zmq_spares *spares, p2pi_zmq_packet *packet);
void p2pi_zmq_spares_clear(p2pi_zmq_spares *spares);

#endif
