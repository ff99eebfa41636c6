/* The implementations of check_kind.h. */
#ifndef P2PI_CHECK_KINDS_H
#define P2PI_CHECK_KINDS_H

#include "core/judge/state/judge_state.h"

extern const p2pi_check_kind p2pi_check_of_minimisation, p2pi_check_of_vi, p2pi_check_of_local_variables,
    p2pi_final_check;

struct p2pi_final_evaluations *p2pi_final_evaluations_new(p2pi_arena *arena, p2p_problem *validation);

#endif
