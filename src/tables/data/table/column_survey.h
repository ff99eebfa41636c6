/* Counts the kinds of value in each column of a file. Unlike the scan, this survey accepts any cell. */
#ifndef P2PI_COLUMN_SURVEY_H
#define P2PI_COLUMN_SURVEY_H

#include "tables/data/origin.h"
#include "tables/data/table/table_rows.h"

/** Distinct numbers are counted up to one more than this, and distinct words up to one more than P2PI_LEVELS_MAX. */
enum { P2PI_SURVEY_DISTINCT = 100 };

typedef struct {
    size_t numbers, words; /* cells. The other cells are missing values */
    size_t distinct_numbers;
    double values[P2PI_SURVEY_DISTINCT + 1]; /* the distinct numbers, in the order of the file */
    p2pi_levels levels;                      /* the distinct words */
    bool has_fraction;                       /* a number is not an integer */
    bool repeats;                            /* one of `values` came again before the array was full */
    bool has_long_text;                      /* a word is too long for a level */
    size_t counted;                          /* numbers that equal values[0] + the index of their row */
} p2pi_column_facts;

/** The facts cover the rows with a label. */
typedef struct {
    p2pi_table table;
    p2pi_guesses guesses;
    size_t rows, unlabelled;
    size_t most;                /* number of rows to sample; 0 if the survey covers all rows and owns `table` */
    p2pi_column_facts *columns; /* in the order of table.roles.used */
} p2pi_survey;

/**
 * Survey the file of an open origin, which is borrowed. The survey must be closed even after an error.
 *
 * @param site as for p2pi_table_open.
 */
p2p_status p2pi_survey_open(p2pi_survey *self, const p2pi_origin *origin, const char *site);
/** Survey only the first rows of an open file, which is borrowed. Close the survey afterwards. */
p2p_status p2pi_survey_sample(p2pi_survey *self, const p2pi_table *table, size_t rows);
/** A survey that is zeroed or closed may be closed again. */
void p2pi_survey_close(p2pi_survey *self);

/** Column i of the survey in a message. */
static inline p2pi_title
p2pi_survey_title(const p2pi_survey *self, size_t i)
{
    return p2pi_column_title(&self->table.grid, self->table.roles.used[i]);
}

/** Record a numeric value found in the given row. */
void p2pi_facts_add(p2pi_column_facts *c, double value, size_t row);

static inline size_t
p2pi_facts_distinct(const p2pi_column_facts *c)
{
    return c->distinct_numbers + c->levels.count;
}

#endif
