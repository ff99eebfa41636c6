/* Data sets in memory. */
#ifndef P2PI_DATASET_H
#define P2PI_DATASET_H

#include "tables/data/classes.h"
#include "tables/data/column_sizes.h"
#include "tables/data/feature_range.h"
#include "tables/data/guesses.h"
#include "tables/data/label_sums.h"
#include "tables/data/records.h"
#include "tables/data/rows.h"

#include <p2popt/data.h>

/** The column that assigns rows to sites with shard=column. */
typedef struct {
    const char *column; /* as named in the shard spec */
    size_t count;       /* distinct values; 0: there is no such column */
    const char *const *names;
    const uint32_t *of_row; /* index into names */
} p2pi_sites;

/** Facts about all rows of a file. The shards of p2p_data_split share them. */
typedef struct {
    size_t users;
    p2pi_arena *arena; /* also holds the columns and the classes of the schema */
    uint64_t digest;   /* of the file; 0: the nodes have no common file */
    p2pi_ranges ranges;
    p2pi_column_sizes sizes;
    const double *class_shares; /* for each class of the schema (class_shares.h); NULL: they are not known */
    p2pi_label_sums label_sums; /* of the file that this node has read; 0 unless it has auxiliary columns */
    double label_deviation;     /* standard deviation of numeric labels; valid if `sizes` is known */
    const char *const *site_names;
    const size_t *references; /* the reference level of each column (reference_levels.h); NULL: the first ones */
    int is_user_table;        /* tabular data other than a bundled sample; affects the defaults of problems */
    uint64_t imputed;         /* missing values of features, at all sites. A robust swarm does not know them */
    uint64_t incomplete;      /* rows that are left out for a missing value, at all sites */
    char unequal[P2PI_NOTICE_MAX];
    p2pi_interpretation read;
    struct p2pi_scan *scan; /* scan of a local file, kept for a successor node that takes ownership; else NULL */
    uint64_t columns;       /* in this case, a digest of the pooled columns */
    /** In a robust swarm: the columns in which this site has levels without a feature, with only those levels. */
    const p2p_column *dropped;
    size_t dropped_count;
} p2pi_whole_set;

struct p2p_data {
    p2pi_arena *arena; /* holds the rows */
    p2pi_rows rows;
    const double *labels;
    double *auxiliary[P2PI_AUXILIARIES]; /* a number for each row; NULL: the set has none */
    size_t total;                        /* rows of all nodes; 0: not known */
    size_t first;                        /* rows of the nodes with a lower rank */
    int is_in_order;   /* the rows are consecutive rows of the file from `first` on, which all train */
    int own;           /* each node has its own file */
    int is_substitute; /* the rows stand for a file on another machine, whose classes are not known */
    p2pi_classes classes;
    p2p_schema schema;
    size_t *site_rows;                          /* of the schema */
    p2pi_sites sites;                           /* only if the set has all rows of its file */
    const struct p2pi_differences *differences; /* between the sites; borrowed from the node. NULL: not compared */
    const struct p2pi_column_precond *precond;  /* of all shards, in the arena of one of them; NULL: none */
    p2pi_whole_set *whole;
};

typedef struct {
    double *values;
    uint32_t *columns; /* NULL: dense */
    size_t *starts;    /* NULL: dense */
    double *labels;
} p2pi_data_arrays;

/* The only error of these functions is P2P_ENOMEM. */

/**
 * Make a data set whose rows the caller fills. It is complete after p2pi_data_describe or p2pi_data_inherit.
 *
 * @param entries of a sparse set. A dense set has rows * cols.
 */
p2p_status p2pi_data_make(p2p_data **out, p2pi_data_arrays *storage, size_t rows, size_t cols, bool dense,
                          size_t entries);
/** Give a new set these numbers, which the caller fills. */
p2p_status p2pi_data_add_auxiliary(p2p_data *self, size_t kind);
/** Copy the schema, and begin the facts about all rows. */
p2p_status p2pi_data_describe(p2p_data *self, const p2p_schema *schema);
/** Share the schema and these facts with another set. */
void p2pi_data_inherit(p2p_data *self, const p2p_data *from);
/** Make a set that uses the rows of another one, which must outlive it. */
p2p_status p2pi_data_borrow(p2p_data **out, const p2p_data *from);

/** Copy the sites of a file with this number of rows. */
p2p_status p2pi_data_keep_sites(p2p_data *self, const p2pi_sites *sites, size_t rows);
/** Give the schema this number of sites, each with 0 in site_rows. */
p2p_status p2pi_data_count_sites(p2p_data *self, size_t nodes);

/** For tests with Byzantine nodes: class c of 0 .. K-1 becomes K-1-c, and other labels change their sign. */
p2p_status p2pi_data_flip_labels(p2p_data *self);

#endif
