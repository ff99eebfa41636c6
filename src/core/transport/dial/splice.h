/*
 * Copies bytes in both directions between a local socket (near) and a connection (far), without ever waiting. A
 * direction ends if it fails the check of frame_order.h.
 */
#ifndef P2PI_SPLICE_H
#define P2PI_SPLICE_H

#include <poll.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

/** The bytes from far to near. Other threads may use all members. */
typedef struct {
    atomic_uint received_at;    /* whole seconds of p2pi_clock at which far was last readable */
    _Atomic uint64_t limit;     /* of the bytes that the reader of near has got, but has not delivered; 0: none */
    _Atomic uint64_t delivered; /* the reader adds its bytes here, and the copy takes them away */
    atomic_bool has_overflowed; /* the limit has ended a copy */
} p2pi_inflow;

typedef struct p2pi_splice p2pi_splice;

/**
 * The sockets must not block, and the caller closes them. The end of one direction is passed on, and the other one
 * then gets a few seconds.
 *
 * @return an object for free, or NULL without memory.
 */
p2pi_splice *p2pi_splice_new(int near, int far, p2pi_inflow *inflow);
/** Get the events to wait for. Returns the time of p2pi_clock at which the wait must end, or infinity. */
double p2pi_splice_watch(const p2pi_splice *self, struct pollfd fds[2]);
/**
 * Act on the result of that wait. Returns false if the copy is complete, or if the inflow exceeds its limit. Unless
 * `awaits_far`, the end of near completes the copy at once. Otherwise far can prolong it for as long as it sends.
 */
bool p2pi_splice_advance(p2pi_splice *self, const struct pollfd fds[2], bool awaits_far, double now);

/** Returns the bytes that were read from near, and are not yet written to far. */
size_t p2pi_splice_unsent(const p2pi_splice *self);
/** Returns true if both sides have sent their whole part of a CURVE handshake. */
bool p2pi_splice_has_handshake(const p2pi_splice *self);

#endif
