/*
 * Private flags with which a built-in method requests rotated(C). They extend two enumerations in
 * p2popt/unstable/method.h.
 */
#ifndef P2PI_ROTATION_FLAGS_H
#define P2PI_ROTATION_FLAGS_H

enum {
    P2PI_ROTATED = 1 << 30,       /* a flag for p2p_collective_open: the compressor of the swarm, inside rotated() */
    P2PI_METHOD_ROTATES = 1 << 29 /* a trait of a method that may set this flag, and then needs no range */
};

#endif
