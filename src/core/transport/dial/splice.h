/* Copies bytes between two sockets, in both directions. A direction ends if it fails the check of frame_order.h. */
#ifndef P2PI_SPLICE_H
#define P2PI_SPLICE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/** The bytes from b to a. Other threads may use all members. */
typedef struct {
    atomic_uint received_at;    /* whole seconds of p2pi_clock at which b was last readable */
    _Atomic uint64_t limit;     /* of the bytes that the reader of a has got, but has not delivered; 0: none */
    _Atomic uint64_t delivered; /* the reader adds its bytes here, and the copy takes them away */
    atomic_bool has_overflowed; /* the limit has ended a copy */
} p2pi_inflow;

/**
 * Copy until both directions have ended, a socket fails, `cancel` is readable, or the inflow exceeds its limit. The
 * end of one direction is passed on, and the other one then gets a few seconds. The sockets must not block. The
 * caller closes them.
 */
void p2pi_splice(int a, int b, int cancel, p2pi_inflow *inflow);

#endif
