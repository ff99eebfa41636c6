/*
 * Implements vector attacks as filters. An attacker reads the honest nodes' vectors from the in-process board
 * (board.h) or, without a board, uses the vectors that its neighbours sent earlier. If the vectors it needs are
 * unavailable, it behaves honestly.
 */
#ifndef P2PI_ATTACK_FILTER_H
#define P2PI_ATTACK_FILTER_H

#include "core/attack/byzantine.h"

/** Set role->filter. The filter of an honest node posts its vectors on the board. P2P_ENOMEM. */
p2p_status p2pi_role_make_filter(p2pi_role *role, const p2p_topology *topology, uint64_t seed);

#endif
