/*
 * The inviter's listening socket (the door): a CURVE server on a local port or behind a relay. Only clients that know
 * its public key can complete the handshake, and zmq_guard.h limits connections that do not. Any client key is
 * accepted, and is reported with each message.
 */
#ifndef P2PI_DOOR_H
#define P2PI_DOOR_H

#include "start/meeting/meeting_message.h"

#include <p2popt/unstable/invitation.h>

typedef struct p2pi_door p2pi_door;

/** A connection. */
typedef struct {
    uint8_t id[255];
    size_t len;
    int fd;
} p2pi_caller;

typedef struct {
    p2pi_caller from;
    char key[41];     /* the handshake has proved it */
    char address[64]; /* of the other end. "": a relay hides it */
    uint8_t bytes[P2PI_KNOCK_MAX];
    size_t len; /* 0: the message is too long */
} p2pi_delivery;

/**
 * @param address   tcp://HOST:PORT or relay://HOST:PORT.
 * @param meeting   supplies the identity and, unless there is a relay, listen_fd, which the caller keeps.
 * @param tickets   maximum number of calls of p2pi_door_expect.
 * @return P2P_OK; P2P_EIO: the port or the relay fails; P2P_EINVAL; P2P_ENOMEM. Close the door also after an error.
 */
p2p_status p2pi_door_open(p2pi_door **out, const p2p_invitation_config *meeting, const char *address, size_t guests,
                          size_t tickets);
/** Waits up to a second for the last replies to leave. */
void p2pi_door_close(p2pi_door **self);

/** Wait at the relay, if any, for the holder of a ticket. Errors: as p2pi_zmq_connect. */
p2p_status p2pi_door_expect(p2pi_door *self, const uint8_t secret[P2PI_SECRET_BYTES]);
/** Returns true and the reason if the relay cannot be reached. */
bool p2pi_door_trouble(p2pi_door *self, char *line, size_t cap);

/** Returns 0 if no message arrives in this time. A signal also ends the wait. */
int p2pi_door_receive(p2pi_door *self, p2pi_delivery *out, int milliseconds);
/** Never waits. A reply that cannot be sent is lost. */
void p2pi_door_send(p2pi_door *self, const p2pi_caller *to, const p2pi_reply *reply);

/**
 * Close the connections at the port for which `keeps` returns false. Returns the number of new ones since the last
 * call.
 */
size_t p2pi_door_sweep(p2pi_door *self, bool (*keeps)(const void *user, int fd), const void *user);

#endif
