/* Builds a study's coefficient tables and the tests between its nested models. */
#ifndef P2PI_STUDY_TABLES_H
#define P2PI_STUDY_TABLES_H

#include "tables/study/study_run.h"

/** Set study->tables when all fits have ended. P2P_ENOMEM. */
p2p_status p2pi_study_tables_make(p2p_study *study);

/**
 * Returns true if the table has a line for the reference level of this term, which is then one column with levels.
 */
bool p2pi_term_has_reference(const p2pi_study_site *site, const p2pi_formula_term *term);

typedef struct {
    const char *small, *large; /* the models */
    const char *kind;          /* "chi-square" or "F". NULL: a model has robust errors, so there is no test */
    size_t degrees;
    double statistic, p_value; /* NaN without a test */
} p2pi_nested_test;

/** Get the next test. *cursor begins at 0. Returns false after the last one. */
bool p2pi_study_next_test(const p2p_study *study, size_t *cursor, p2pi_nested_test *out);

/** Returns the caveat of Table 1, or NULL. */
const char *p2pi_table1_caveat(const p2pi_table1 *table);

#endif
