/*
 * Listens at an ipc:// endpoint for a ROUTER. ZeroMQ aborts if a local connection arrives while the process has no
 * free descriptor, although it survives that at a TCP port. The gate's thread therefore accepts each connection
 * itself, and forwards it to a private socket of the ROUTER. While descriptors are scarce, the clients wait.
 */
#ifndef P2PI_LOCAL_GATE_H
#define P2PI_LOCAL_GATE_H

#include <p2popt/status.h>

/* The descriptors that a gate adds, by itself and to each connection. */
enum { P2PI_GATE_FILES = 4, P2PI_GATE_CONNECTION_FILES = 2 };

typedef struct p2pi_gate p2pi_gate;

/**
 * Begin to listen. Set all options of the router before, and close the gate also after an error.
 *
 * @param listener a socket that listens at the endpoint, and that the gate takes over on success; 0: none.
 * @return P2P_OK; P2P_EIO; P2P_ENOMEM.
 */
p2p_status p2pi_gate_open(p2pi_gate **out, void *router, const char *endpoint, int listener);
/** Returns the private endpoint, at which the router accepts the connections. */
const char *p2pi_gate_endpoint(const p2pi_gate *self);
/** Remove the socket file, so that a successor can use the endpoint. The connections stay. self may be NULL. */
void p2pi_gate_remove_file(p2pi_gate *self);
/** Call this after the router is closed. Its last bytes have until the deadline of p2pi_clock. *self may be NULL. */
void p2pi_gate_close(p2pi_gate **self, double deadline);

#endif
