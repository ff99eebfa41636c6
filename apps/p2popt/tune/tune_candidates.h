/* Lists the candidate settings from which the search starts. */
#ifndef TUNE_CANDIDATES_H
#define TUNE_CANDIDATES_H

#include "tune/tune_choice.h"
#include "tune/tune_goal.h"

typedef void candidate_fn(void *user, const tune_choice *choice);

/**
 * Call `visit` for each candidate, the most promising first. Candidates may repeat, and the library may refuse some.
 *
 * @return P2P_OK; errors of the topology; P2P_ENOMEM.
 */
p2p_status tune_candidates(const tune_request *request, const tune_goal *goal, candidate_fn *visit, void *user);

#endif
