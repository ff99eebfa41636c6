/* The parsed form of a study definition. See p2popt-study(5). */
#ifndef P2PI_STUDY_PLAN_H
#define P2PI_STUDY_PLAN_H

#include "core/base/arena.h"
#include "core/base/span.h"
#include "tables/data/table/cells.h"
#include "tables/problems/regression.h"

#include <string.h>

#define P2PI_NO_INDEX SIZE_MAX

/** A name with one of these characters needs backquotes in a formula. */
#define P2PI_FORMULA_SIGNS " +-*/:~^|,()`"

/** The data options that describe the file format. The study definition supersedes all other options. */
#define P2PI_STUDY_DATA_OPTIONS "na|delimiter|decimal|header|arrays|encoding"

enum { P2PI_STUDY_BYTES = 32 << 10, P2PI_TERMS_MAX = 256 /* of a model */, P2PI_TERM_FACTORS = 3 };

typedef enum {
    P2PI_DECLARED_NUMBER,
    P2PI_DECLARED_CODES,
    P2PI_DECLARED_POOLED, /* codes: any. The levels are those of all sites */
    P2PI_DECLARED_CUTS,
    P2PI_DECLARED_SITE
} p2pi_declaration;

typedef struct {
    const char *name;
    const char *source; /* the column in the data file */
    p2pi_declaration kind;
    size_t level_count;  /* of codes or cuts */
    const char **levels; /* the first one is the reference */
    const char *event;   /* NULL: none */
    double low, high;    /* the range, which may be infinite */
    size_t point_count;
    double *points; /* the cuts, or the knots of a number */
} p2pi_study_column;

/** Returns true if the cells of the column are read as words. */
static inline bool
p2pi_has_codes(const p2pi_study_column *column)
{
    return column->kind == P2PI_DECLARED_CODES || column->kind == P2PI_DECLARED_POOLED;
}

/** Returns the index of a word in a list, or P2PI_NO_INDEX. */
static inline size_t
p2pi_level_index(const char *const *levels, size_t count, const char *word)
{
    for (size_t k = 0; k < count; k++)
        if (strcmp(levels[k], word) == 0)
            return k;
    return P2PI_NO_INDEX;
}

/** The rows with one of some levels, or with a number in an interval. */
typedef struct p2pi_condition {
    size_t column;
    double low, high;
    unsigned char *has_level; /* NULL: the interval counts */
    struct p2pi_condition *next;
} p2pi_condition;

typedef enum { P2PI_AS_IT_IS, P2PI_LOGARITHM, P2PI_SPLINE } p2pi_transform;

typedef struct {
    size_t column; /* P2PI_NO_INDEX: there is none */
    p2pi_transform transform;
} p2pi_variable;

/** A variable, or the interaction of several. */
typedef struct {
    size_t count;
    p2pi_variable of[P2PI_TERM_FACTORS];
} p2pi_formula_term;

typedef struct {
    const char *name, *formula;
    p2pi_regression_family family;
    p2pi_variable outcome, time, offset;
    size_t term_count;
    p2pi_formula_term *terms; /* without the intercept */
    p2pi_condition *where;
    const char *subgroup; /* `where` as text; "": all rows */
    bool is_robust;
    bool takes_larger_error; /* of the robust one and that of the model */
} p2pi_study_model;

/** Returns true if the column is the outcome of the model, or part of a term. */
static inline bool
p2pi_model_has_column(const p2pi_study_model *m, size_t column)
{
    for (const p2pi_formula_term *term = m->terms; term < m->terms + m->term_count; term++)
        for (size_t k = 0; k < term->count; k++)
            if (term->of[k].column == column)
                return true;
    return m->outcome.column == column;
}

typedef struct {
    p2pi_arena *arena;
    size_t column_count, model_count;
    p2pi_study_column *columns;
    p2pi_study_model *models;
    p2pi_condition *cohort;
    bool has_table1;
    size_t groups; /* the column by which Table 1 is divided, or P2PI_NO_INDEX */
    bool is_exact; /* sums: exact */
} p2pi_study;

/** Returns true if `site` is a term of the model. It is the last column of a study that uses it. */
static inline bool
p2pi_model_has_site(const p2pi_study *study, const p2pi_study_model *m)
{
    const size_t last = study->column_count - 1;

    return study->columns[last].kind == P2PI_DECLARED_SITE && p2pi_model_has_column(m, last);
}

/** Parse a text, which is untrusted. Errors begin with "ORIGIN:LINE". P2P_EPARSE, P2P_ENOTSUP, P2P_ENOMEM. */
p2p_status p2pi_study_parse(p2pi_study **out, const char *origin, const char *text);

/**
 * Check a text, or the file `origin` if it is NULL. *out is from malloc, and has one newline at its end. Also
 * P2P_EIO.
 */
p2p_status p2pi_study_source(char **out, const char *origin, const char *text);

static inline void
p2pi_study_destroy(p2pi_study **self)
{
    p2pi_arena *arena = *self != NULL ? (*self)->arena : NULL;

    p2pi_arena_destroy(&arena);
    *self = NULL;
}

#endif
