/* Finds the columns whose missing values would cause most rows to be dropped. */
#ifndef P2PI_COLUMN_GAPS_H
#define P2PI_COLUMN_GAPS_H

#include "tables/data/table/column_survey.h"

typedef enum { P2PI_GAPS_IGNORED, P2PI_GAPS_REQUIRED, P2PI_GAPS_OPTIONAL, P2PI_GAPS_TOO_MANY } p2pi_gap_role;

static inline size_t
p2pi_survey_gaps(const p2pi_survey *survey, size_t i)
{
    return survey->rows - survey->columns[i].numbers - survey->columns[i].words;
}

/**
 * Mark the optional columns with the most missing values as P2PI_GAPS_TOO_MANY, until half of the rows that have all
 * required columns are complete. At least one feature is kept. This rereads the file, so it can fail with an error of
 * the format or P2P_ENOMEM.
 *
 * @param roles one entry per column of the survey. The label is required.
 */
p2p_status p2pi_gaps_choose(const p2pi_survey *survey, p2pi_gap_role *roles);

#endif
