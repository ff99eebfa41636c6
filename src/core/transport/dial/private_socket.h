/*
 * The local socket through which this process forwards a connection to a ROUTER. Anyone else who could connect to it
 * would bypass the checks of the forwarder, so it is made in a private folder. On Linux, the folder is removed at
 * once, and only a descriptor of this process still leads to the socket.
 */
#ifndef P2PI_PRIVATE_SOCKET_H
#define P2PI_PRIVATE_SOCKET_H

#include "core/transport/zmq/fork_guard.h"

enum { P2PI_SPARE_FILES = 8 }; /* a connection is forwarded only while this many descriptors are free */

/** Zero it at first. The path of a local socket has at most 104 bytes. */
typedef struct {
    char folder[90];    /* empty: not made, or removed */
    char endpoint[112]; /* bind the ROUTER to it */
    char path[104];     /* by which this process connects to it */
    bool is_pinned;
    int pin;                     /* the descriptor that `path` then stands for */
    p2pi_fork_guard *fork_guard; /* a child's copy of ZeroMQ's end would hide that ZeroMQ has closed it */
} p2pi_private_socket;

/** Choose the endpoint. `purpose` is the endpoint that an error names. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_private_socket_open(p2pi_private_socket *self, const char *purpose);
/** Call this after the ROUTER is bound. */
void p2pi_private_socket_hide(p2pi_private_socket *self);
/** Connect without waiting, after p2pi_has_spare_files. P2P_EIO; the message is only the reason. */
p2p_status p2pi_private_socket_connect(const p2pi_private_socket *self, int *fd);
/** Call this also after an error. */
void p2pi_private_socket_close(p2pi_private_socket *self);

/**
 * Returns true if P2PI_SPARE_FILES descriptors are free. `fd` is any open one. ZeroMQ aborts if it has no descriptor
 * to accept a local connection, and other threads may take some in the meantime.
 */
bool p2pi_has_spare_files(int fd);

#endif
