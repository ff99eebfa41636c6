/*
 * Statistical disclosure control: the tests and noise with which a site protects its rows in a study. See
 * p2popt-privacy(7). The messages produced here must not leave the site.
 */
#ifndef P2PI_DISCLOSURE_CONTROL_H
#define P2PI_DISCLOSURE_CONTROL_H

#include "tables/data/profile.h"
#include "tables/disclosure/table_record.h"
#include "tables/study/disclosure_filter.h"
#include "tables/study/study_site.h"

#include <p2popt/node.h>
#include <stdbool.h>

/** A minimum row count. Falling below it is a disclosure risk, or a refusal if the operator set it explicitly. */
typedef struct {
    size_t rows;
    bool is_given;
} p2pi_minimum;

/** The default for the rows of a site. That of a level is P2PI_LEVEL_ROWS_MIN. */
enum { P2PI_SITE_ROWS_MIN = 11 };

typedef struct {
    char s[400];
} p2pi_disclosure_risk;

typedef struct {
    p2pi_disclosure_risk *lines;
    size_t count, capacity;
    bool *covers;            /* per row of the file: accepting the listed risks accepts the exposure of this row */
    p2p_error refusal;       /* the first line that no operator can accept; status P2P_OK: none */
    const char *rare_column; /* the first column with a rare level, borrowed from the study; NULL: none */
} p2pi_disclosure_risks;

/**
 * Step 1, before consent is given: list every way in which the study's sums might reveal rows of this site.
 *
 * @param out    must be cleared afterwards, even after an error.
 * @param record NULL if the data set has not been used in earlier studies.
 * @return P2P_OK, even with a refusal; an error of p2pi_study_site_new.
 */
p2p_status p2pi_disclosure_examine(p2pi_disclosure_risks *out, const p2pi_study_site *site,
                                   const p2pi_table_record *record, p2pi_minimum rows, p2pi_minimum level_rows);
void p2pi_disclosure_risks_clear(p2pi_disclosure_risks *self);

typedef struct {
    p2pi_table_record *record; /* it has the study */
    const bool *is_accepted;   /* of each row of the file; NULL: the operator has accepted no row */
} p2pi_protected_table;

/**
 * Steps 2 and 3: a filter that counts each sum, tests its evaluation point and adds noise. It borrows its argument.
 */
p2pi_disclosure_filter p2pi_disclosure_noise_filter(p2pi_protected_table *table);

#endif
