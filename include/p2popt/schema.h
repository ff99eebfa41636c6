/* The schema of a data set, which maps the columns of a file to features and labels. See p2popt-data(7). */
#ifndef P2POPT_SCHEMA_H
#define P2POPT_SCHEMA_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * One column of a data set and its encoding. A numeric column becomes the single feature (value - offset) / scale. A
 * categorical (text) column is one-hot encoded, with one unscaled 0/1 feature per level.
 *
 * This struct never changes.
 */
typedef struct {
    const char *name;          /* UTF-8, or NULL if the file has no header */
    size_t level_count;        /* number of categories, or 0 for a numeric column */
    const char *const *levels; /* the distinct category names, in UTF-8 */
    double mean;               /* the unscaled mean, which P2P_MISSING_MEAN imputes for missing values */
    double offset, scale;      /* 0 and 1 without scaling; scale > 0 */
} p2p_column;

/** How numeric columns are scaled. These are the values of the `scale` option in p2popt-data(7). */
typedef enum { P2P_SCALE_NONE, P2P_SCALE_STANDARD, P2P_SCALE_RANGE } p2p_scale;
/** How missing values are handled. These are the values of the `missing` option in p2popt-data(7). */
typedef enum { P2P_MISSING_ERROR, P2P_MISSING_MEAN, P2P_MISSING_DROP } p2p_missing;

/** The columns, classes and partitioning of a data set. It describes the data of all nodes, not just one shard. */
typedef struct {
    size_t size;               /* sizeof(p2p_schema) */
    size_t features;           /* total number of features after encoding */
    size_t column_count;       /* 0 for LIBSVM or in-memory data, whose features are used unchanged */
    const p2p_column *columns; /* in feature order, excluding the label */
    p2p_column label;          /* never scaled; a text label becomes the zero-based index of its level */
    size_t class_count;        /* 0 if some label is not an integer or there are over 1000 distinct labels */
    const double *classes;     /* the distinct labels in ascending order */
    p2p_scale scale;
    p2p_missing missing;
    size_t site_count;             /* number of nodes among which the rows are partitioned */
    const size_t *site_rows;       /* number of rows at each node, or 0 where unknown */
    const char *const *site_names; /* each node's value of the partitioning column, or NULL without one */
    const char *const *units;      /* what each column's numbers were written with, such as "%" or "kg", or NULL */
} p2p_schema;

#ifdef __cplusplus
}
#endif
#endif
