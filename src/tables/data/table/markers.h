/* Detects missing-value markers: words such as "unknown" in an otherwise numeric column. */
#ifndef P2PI_MARKERS_H
#define P2PI_MARKERS_H

#include "tables/data/table/column_survey.h"

#define P2PI_MARKER_NOTICE "\"%s\" appears among numbers and is read as a missing value"

/** Append the markers of a survey to a list with '/' between its words. */
void p2pi_markers_list(const p2pi_survey *survey, p2p_text *list);

/**
 * Expand `auto` in the `na` option of an open origin to the usual markers plus those found in the file. This costs an
 * extra pass. Errors in the file are ignored, because the next pass reports them.
 *
 * @param site, schema as for p2pi_table_open.
 */
void p2pi_markers_resolve(p2pi_origin *origin, const char *site, const p2p_schema *schema, p2pi_guesses *guesses);

#endif
