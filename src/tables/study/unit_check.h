/*
 * Warns the local operator if a column's magnitude differs greatly from that at the other sites, which suggests
 * different units. The check requires no additional sums.
 */
#ifndef P2PI_UNIT_CHECK_H
#define P2PI_UNIT_CHECK_H

#include "tables/study/study_run.h"

/** Call it when Table 1 is complete. */
void p2pi_units_check_table1(p2p_study *self);
/** Call it with the first sum of a model. All its slopes are 0, so the weights do not depend on the terms. */
void p2pi_units_check_model(p2p_study *self, size_t model, const double *sums);

#endif
