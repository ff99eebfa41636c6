/*
 * A link wrapper that tampers with a Byzantine node's outgoing bytes. It implements the attacks nan, garbage, replay
 * and silent, and applies those of forgery.h.
 */
#ifndef P2PI_HOSTILE_LINK_H
#define P2PI_HOSTILE_LINK_H

#include "core/attack/forgery.h"

typedef struct {
    p2pi_link base, *inner;
    const p2pi_attack *attack;
    uint64_t seed;
    p2pi_forgery forgery;
    bool begun;        /* the node has sent a vector */
    p2pi_packet first; /* replay: copy of the first vector */
} p2pi_hostile_link;

/**
 * Returns the link through which the node sends. inner and role are borrowed. rounds: of the run. signature: see
 * p2pi_forgery.
 */
p2pi_link *p2pi_hostile_link_wrap(p2pi_hostile_link *self, p2pi_link *inner, const p2pi_role *role, uint32_t rounds,
                                  size_t signature);
void p2pi_hostile_link_clear(p2pi_hostile_link *self);

#endif
