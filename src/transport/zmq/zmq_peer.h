/*
 * The connections with one neighbour. Messages to it leave by a DEALER that connects to its ROUTER. With CURVE, only
 * the holder of its key can be at the other end.
 *
 * A neighbour behind NAT accepts no connection. Messages to it then leave by the ROUTER, over the connection that the
 * neighbour has opened. This needs CURVE, because the key identifies that connection.
 */
#ifndef P2PI_ZMQ_PEER_H
#define P2PI_ZMQ_PEER_H

#include "transport/zmq/zmq_link.h"
#include "transport/zmq/zmq_packet.h"

typedef struct {
    uint32_t rank;
    int secure;
    char endpoint[288]; /* for zmq_connect */
    char key[41];       /* "": the neighbour has no key, and no connection */
    char next[41];      /* the key after the next p2pi_zmq_peer_rekey */
    char last[41];      /* the last key that was not empty */
    void *dealer, *monitor;
    unsigned failures; /* consecutive handshakes that have failed */
    double failing_since;
    double retry_at;  /* 0: ZeroMQ retries by itself */
    int connected;    /* the DEALER has a connection */
    struct {          /* the connection on which the last message of the neighbour has arrived */
        zmq_msg_t id; /* routing id; empty: none */
        int fd;
        double alone_since; /* time since which it works while the DEALER does not; 0: the DEALER works */
        int sends;          /* it replaces the DEALER */
    } inbound;
} p2pi_zmq_peer;

/** Connect to neighbour i of config. Close it also after P2P_EIO. */
p2p_status p2pi_zmq_peer_open(p2pi_zmq_peer *self, void *context, const p2pi_zmq_config *config, size_t i);
void p2pi_zmq_peer_close(p2pi_zmq_peer *self);

/** Send without waiting. Returns 0 if there is no connection, or if its queue is full. */
int p2pi_zmq_peer_send(p2pi_zmq_peer *self, void *router, p2pi_zmq_packet *packet);
/** The ROUTER has received a message of the neighbour. Returns 1 if its connection replaces the DEALER from now on. */
int p2pi_zmq_peer_received(p2pi_zmq_peer *self, zmq_msg_t *id);
/** Get the next event of the DEALER. Returns 0 if there is none. */
int p2pi_zmq_peer_event(p2pi_zmq_peer *self, p2pi_link_event *event);
/** Connect again if ZeroMQ has given up and the pause is over. */
void p2pi_zmq_peer_retry(p2pi_zmq_peer *self);
/** Use the key `next`. Returns 1 if that is an event. */
int p2pi_zmq_peer_rekey(p2pi_zmq_peer *self, p2pi_link_event *event);

#endif
