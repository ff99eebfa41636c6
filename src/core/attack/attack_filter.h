/*
 * Attacks on vectors are filters. An attack reads the vectors of honest nodes from the board of the process. Without a
 * board, it uses the vectors that the neighbours have sent before. If it lacks vectors, the node sends honest ones.
 */
#ifndef P2PI_ATTACK_FILTER_H
#define P2PI_ATTACK_FILTER_H

#include "core/attack/byzantine.h"

/** Set role->filter. The filter of an honest node posts its vectors on the board. P2P_ENOMEM. */
p2p_status p2pi_role_make_filter(p2pi_role *role, const p2p_topology *topology, uint64_t seed);

#endif
