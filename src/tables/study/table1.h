/* A study's descriptive statistics ("Table 1"): level counts, means and standard deviations for each group. */
#ifndef P2PI_TABLE1_H
#define P2PI_TABLE1_H

#include "tables/study/disclosure_filter.h"
#include "tables/study/study_site.h"

typedef struct {
    const char *column; /* NULL in line 0, which counts all rows */
    const char *level;  /* NULL: a column of numbers */
} p2pi_table1_line;

typedef struct {
    size_t line_count, group_count; /* both 0: the study has no Table 1 */
    p2pi_table1_line *lines;
    const char *by;            /* the column of the groups; NULL: there is one group */
    const char *const *groups; /* its levels */
    p2pi_moments *own, *all;   /* of this site and of all sites: line_count x group_count */
} p2pi_table1;

/**
 * Find the lines, and the exact moments of a site whose levels are pooled. P2P_EINVAL: too many cells. P2P_ENOMEM.
 */
p2p_status p2pi_table1_begin(p2pi_table1 *self, const p2pi_study_site *site, p2pi_arena *arena);

static inline size_t
p2pi_table1_cells(const p2pi_table1 *self)
{
    return self->line_count * self->group_count;
}

/** The first sum has two entries for each cell. The second one has the squares around the means of all sites. */
void p2pi_table1_fill_totals(const p2pi_table1 *self, double *share);
void p2pi_table1_use_totals(p2pi_table1 *self, const double *sums);
void p2pi_table1_fill_squares(const p2pi_table1 *self, double *share);
void p2pi_table1_use_squares(p2pi_table1 *self, const double *sums);

/** A number is NaN if the line does not have it. */
typedef struct {
    const char *group; /* NULL: all rows */
    double rows, percent, mean, deviation;
} p2pi_table1_cell;

/** Columns of the printed table. The first one has all rows. */
static inline size_t
p2pi_table1_width(const p2pi_table1 *self)
{
    return self->by != NULL ? 1 + self->group_count : 1;
}

p2pi_table1_cell p2pi_table1_at(const p2pi_table1 *self, size_t line, size_t column);

#endif
