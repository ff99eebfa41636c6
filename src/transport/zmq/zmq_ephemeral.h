/*
 * Protects the ephemeral keys that CURVE makes for each connection. They are members of an object of ZeroMQ.
 * Their page is excluded from core dumps while this object exists, and the object is erased when ZeroMQ deletes it.
 */
#ifndef P2PI_ZMQ_EPHEMERAL_H
#define P2PI_ZMQ_EPHEMERAL_H

/** Call this once, with an address within libzmq. Returns 0 if its calls cannot be redirected (imports.h). */
int p2pi_zmq_hide_ephemeral(const void *zmq);

#endif
