/* Reads one site's data for a study. */
#ifndef P2PI_STUDY_SITE_H
#define P2PI_STUDY_SITE_H

#include "tables/study/site_values.h"

/**
 * Read a data file. Until p2pi_study_site_pool is called, `site` and the columns with pooled codes have only this
 * site's levels; pooling does not change the space that the terms span. An error message may quote a cell, so it must
 * not leave the site.
 *
 * @param study   is borrowed.
 * @param data    as for p2p_data_read, with only the options that describe the format.
 * @param name    the name of the site.
 * @param guesses receives the reader's notices, even after an error; may be NULL.
 */
p2p_status p2pi_study_site_new(p2pi_study_site **out, const p2pi_study *study, const char *data, const char *name,
                               p2pi_guesses *guesses);
void p2pi_study_site_destroy(p2pi_study_site **self);

/**
 * Take the levels of all sites, which are borrowed, and make the designs again. `levels` has an entry for each
 * column.
 */
p2p_status p2pi_study_site_pool(p2pi_study_site *self, const p2pi_level_names *levels);

/* ---- the vectors whose products the sums of a study reveal */

typedef enum {
    P2PI_VECTOR_TERM, /* a column of a design, an offset, or a group of Table 1 */
    /* also within each level that has an interaction or robust errors, and the numbers of Table 1 */
    P2PI_VECTOR_OUTCOME,
    P2PI_VECTOR_LEVEL /* 1 in the rows of a level, also of a reference level */
} p2pi_vector_role;

typedef struct {
    p2pi_vector_role role;
    const char *model;    /* its name, or "table1" */
    const char *name;     /* such as "grade=2:age", or "status in grade=2" */
    const double *values; /* file_rows entries, which are 0 outside the rows of the model */
} p2pi_study_vector;

typedef p2p_status p2pi_visit_vector(void *user, const p2pi_study_vector *vector);

/** Visit all vectors. Equal ones may repeat, and some may be 0. They are valid during their visit. */
p2p_status p2pi_study_site_vectors(const p2pi_study_site *self, p2pi_visit_vector *visit, void *user);

#endif
