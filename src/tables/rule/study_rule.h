/* The rule that a site applies to its own rows in a study. See p2popt-privacy(7). Its errors must stay at the site. */
#ifndef P2PI_STUDY_RULE_H
#define P2PI_STUDY_RULE_H

#include "tables/rule/table_record.h"
#include "tables/study/study_guard.h"
#include "tables/study/study_site.h"

/**
 * Step 1, before the consent. Each level and subgroup needs no row, or `level_rows`. Unless the sums are exact, no row
 * may stand out in any combination of the terms and outcomes of this study and of the earlier ones.
 *
 * @param record NULL: the table has no earlier studies.
 * @return P2P_OK; P2P_EREFUSED, with the term and the remedy; the errors of p2pi_study_site_new.
 */
p2p_status p2pi_rule_admit(const p2pi_study_site *site, const p2pi_table_record *record, size_t level_rows);

/** Steps 2 and 3: count each sum, test its point, and add the noise. The guard borrows a record that has the study. */
p2pi_study_guard p2pi_rule_guard(p2pi_table_record *record);

#endif
