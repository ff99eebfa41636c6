/* Copies bytes between two sockets, in both directions. */
#ifndef P2PI_SPLICE_H
#define P2PI_SPLICE_H

/**
 * Copy until both directions have ended, a socket fails, or `cancel` is readable. The end of one direction is passed
 * on, and the other one then gets a few seconds. The sockets must not block. The caller closes them.
 *
 * @param received_at is set atomically to the whole seconds of p2pi_clock at which b was last readable.
 */
void p2pi_splice(int a, int b, int cancel, unsigned *received_at);

#endif
