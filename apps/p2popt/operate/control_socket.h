/*
 * A Unix domain socket through which the owner of a running node can query its status, update its members or stop it.
 * Each request and reply is one line of JSON. Only processes of the same user, or of root, are served.
 */
#ifndef CONTROL_SOCKET_H
#define CONTROL_SOCKET_H

#include <jansson.h>
#include <p2popt/internal/all.h>

typedef struct control_socket control_socket;

/** The node behind a socket. Everything is borrowed. */
typedef struct {
    p2p_node *node;
    const p2p_swarm *swarm;
    const char *swarm_file; /* path of the configuration file, for "admit" */
    bool robust;            /* the aggregator tolerates Byzantine nodes, so "stop" ends only this node */
} controlled_node;

/**
 * Answer on a thread of its own until it is destroyed, which must be before the node is.
 *
 * @return P2P_OK; P2P_EIO.
 */
p2p_status control_socket_new(control_socket **out, controlled_node subject, const char *path);
void control_socket_destroy(control_socket **self);
/** Returns false if the path is too long or taken, or if its file system has no sockets. */
bool control_socket_is_possible(const char *path);

/**
 * Ask the node behind a socket, PATH or ipc://PATH; *answer is an object of the caller's.
 *
 * @param what "status", "survey", "admit" or "stop".
 * @return P2P_OK; P2P_EIO; P2P_EREFUSED: what the node says.
 */
p2p_status control_socket_ask(const char *endpoint, const char *what, json_t **answer);

/** A request that has been sent. `path` points into the caller's endpoint. */
typedef struct {
    const char *path;
    int fd;
} control_request;

/** The first half of control_socket_ask, for asking several nodes at once. A failure leaves `out` unchanged. */
p2p_status control_socket_send(const char *endpoint, const char *what, control_request *out);
/** The second half, which closes the connection. */
p2p_status control_socket_receive(control_request request, json_t **answer);

#endif
