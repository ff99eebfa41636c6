/*
 * Keeps the secret key of a node out of the memory of ZeroMQ.
 *
 * ZeroMQ copies its key into each socket and connection, and never erases it. It therefore gets a random handle instead,
 * and the key stays in memory from sodium_malloc. The two calls of libsodium that need the key are redirected (imports.h),
 * and replace the handle. Other keys pass unchanged, so the sockets of the program work as before.
 */
#ifndef P2PI_ZMQ_SECRET_H
#define P2PI_ZMQ_SECRET_H

#include <p2popt/node.h>

typedef struct p2pi_zmq_secret p2pi_zmq_secret;

/** Store a copy of the key pair. Destroy it also after P2P_EINVAL or P2P_ENOMEM. */
p2p_status p2pi_zmq_secret_new(p2pi_zmq_secret **out, const p2p_identity *identity);
/** Set the key pair of a socket. Returns 0 after an error. */
int p2pi_zmq_secret_lend(const p2pi_zmq_secret *self, void *socket);
/** Returns 0 if this build of ZeroMQ keeps keys in ordinary memory, because its calls cannot be redirected. */
int p2pi_zmq_secrets_are_hidden(void);
/** Erase the key. Later handshakes of its sockets fail. */
void p2pi_zmq_secret_destroy(p2pi_zmq_secret **self);

#endif
