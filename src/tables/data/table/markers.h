/* Words such as "unknown" that stand among the numbers of a column, and mean a missing value. */
#ifndef P2PI_MARKERS_H
#define P2PI_MARKERS_H

#include "tables/data/table/column_survey.h"

#define P2PI_MARKER_NOTICE "\"%s\" appears among numbers and is read as a missing value"

/** Append the markers of a survey to a list with '/' between its words. */
void p2pi_markers_list(const p2pi_survey *survey, p2p_text *list);

/**
 * Replace the word auto in the option na of an open origin, by the usual words and the markers of its table. This costs
 * a pass. It ignores the errors of the table, which the next pass reports.
 *
 * @param site, schema as for p2pi_table_open.
 */
void p2pi_markers_resolve(p2pi_origin *origin, const char *site, const p2p_schema *schema, p2pi_guesses *guesses);

#endif
