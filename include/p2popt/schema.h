/* The schema of a data set: how the columns of a table become features and labels. See p2popt-data(7). */
#ifndef P2POPT_SCHEMA_H
#define P2POPT_SCHEMA_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * A column of numbers is one feature: (value - offset) / spread.
 * A column of text is one feature for each level: 1 if the row has this level, else 0. It is not scaled.
 *
 * This struct never changes.
 */
typedef struct {
    const char *name;          /* UTF-8; NULL: the table has no header */
    size_t level_count;        /* 0: a column of numbers */
    const char *const *levels; /* UTF-8, distinct */
    double mean;               /* in the units of the file. It replaces missing numbers with P2P_MISSING_MEAN */
    double offset, spread;     /* 0 and 1 without scaling; spread > 0 */
} p2p_column;

/** Values of the data option `scale`. */
typedef enum { P2P_SCALE_NONE, P2P_SCALE_STANDARD, P2P_SCALE_RANGE } p2p_scale;
/** Values of the data option `missing`. */
typedef enum { P2P_MISSING_ERROR, P2P_MISSING_MEAN, P2P_MISSING_DROP } p2p_missing;

/** The schema describes the rows of all nodes. */
typedef struct {
    size_t size;               /* sizeof(p2p_schema) */
    size_t features;           /* of all columns together */
    size_t column_count;       /* 0: the data are no table (LIBSVM, memory), and the features are used as they are */
    const p2p_column *columns; /* in the order of the features, without the label */
    p2p_column label;          /* never scaled. A text label becomes the index of its level, from 0 */
    size_t class_count;        /* 0: a label is no integer, or there are more than 1000 distinct labels */
    const double *classes;     /* the distinct labels, ascending */
    p2p_scale scale;
    p2p_missing missing;
    size_t site_count;             /* nodes among which the rows are distributed */
    const size_t *site_rows;       /* number of rows of each node; 0: not known */
    const char *const *site_names; /* with the shard rule `column`: the value of each node. Else NULL */
} p2p_schema;

#ifdef __cplusplus
}
#endif
#endif
