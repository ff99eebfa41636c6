/* One site's rows in a study, and the design matrix of each model. */
#ifndef P2PI_SITE_VALUES_H
#define P2PI_SITE_VALUES_H

#include "tables/data/guesses.h"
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

#endif
