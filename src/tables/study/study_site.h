/* The rows of one site in a study, and the design of each model on them. */
#ifndef P2PI_STUDY_SITE_H
#define P2PI_STUDY_SITE_H

#include "tables/study/design.h"
#include "tables/study/study_plan.h"

#include <stdbool.h>

typedef struct {
    size_t count;
    const char *const *names;
    /* only for the levels that a model keeps */
    const size_t *numbers;   /* of each one, among all levels */
    const bool *is_infinite; /* of each of all levels: it is dropped, although it has rows */
} p2pi_level_names;

typedef struct {
    const p2pi_study *study;
    p2pi_arena *arena, *design_arena;
    const char *name;
    size_t file_rows;
    size_t outside, incomplete; /* rows that are not in the cohort, and other rows with a missing value */
    size_t rows;                /* the remaining ones, which all models use */
    size_t *places;             /* of each of these in the file, from 0 */
    double *values;             /* rows x columns of the study: a number, or the index of a level */
    double *cells;              /* file_rows x columns of the study: the numbers before any cuts, or NaN */
    p2pi_level_names *levels;   /* of each column. A number has none */
    p2pi_level_names *kept;     /* models x columns, after tables/study/empty_levels.h; NULL: all levels */
    size_t *gaps;               /* of each column: the incomplete rows that lack it */
    p2pi_design *designs;       /* of each model */
} p2pi_study_site;

/** Returns a view of the site with only the levels that a model keeps. */
static inline p2pi_study_site
p2pi_site_of_model(const p2pi_study_site *self, size_t model)
{
    p2pi_study_site view = *self;

    if (self->kept != NULL)
        view.levels = self->kept + model * self->study->column_count;
    return view;
}

/**
 * Read a table. Until p2pi_study_site_pool, `site` and each column with pooled codes have only the levels of this site.
 * The terms span the same space before and after it. An error may quote a cell, so it must stay at the site.
 *
 * @param study borrowed.
 * @param data  as for p2p_data_read, with only the options that describe the format.
 * @param name  of the site.
 */
p2p_status p2pi_study_site_new(p2pi_study_site **out, const p2pi_study *study, const char *data, const char *name);
void p2pi_study_site_destroy(p2pi_study_site **self);

/** Take the levels of all sites, which are borrowed, and make the designs again. `levels` has an entry for each column. */
p2p_status p2pi_study_site_pool(p2pi_study_site *self, const p2pi_level_names *levels);

/* ---- the vectors whose products the sums of a study reveal */

typedef enum {
    P2PI_VECTOR_TERM, /* a column of a design, an offset, or a group of Table 1 */
    P2PI_VECTOR_OUTCOME, /* also within each level that has an interaction or robust errors, and the numbers of Table 1 */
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
