/* Automatic choice of preprocessing and a model for a tabular data set. See SHORT FORM in p2popt-data(7). */
#ifndef P2POPT_TABLE_H
#define P2POPT_TABLE_H

#include <p2popt/option.h>
#include <p2popt/status.h>
#include <p2popt/swarm.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/** The inputs and results of p2p_table_choose. */
typedef struct {
    size_t size;         /* sizeof(p2p_table_choice) */
    const char *path;    /* as for p2p_data_read, whose options are kept; for a pipe, use p2p_data_buffer first */
    const char *label;   /* column name or 1-based index; NULL if the path has a `label` option */
    const char *problem; /* problem spec, or NULL to infer the model from the label column */
    const char *shard;   /* partitioning spec; NULL means contiguous */

    /* results */
    p2p_text data_spec;
    p2p_text problem_spec;
    size_t rows;        /* number of labelled rows; 0 if the file is not on this machine */
    char reasons[2048]; /* one newline-terminated line explaining each decision */
} p2p_table_choice;

/**
 * Read a data set and choose the model, the scaling, the treatment of missing values and the columns to omit. The
 * result members of `choice` are written only on success.
 *
 * With shard=own, the file is taken as representative of all sites, and need not exist if `problem` is given.
 *
 * @return P2P_OK; P2P_EINVAL if the column does not exist, no model suits the label, or no features remain;
 *     P2P_ENOSPC if the options are too long for a spec; P2P_ENOMEM; an error of p2p_data_read.
 */
P2P_API p2p_status p2p_table_choose(p2p_table_choice *choice);

/** The result of p2p_swarm_share_columns. */
typedef struct {
    p2p_text data;     /* the `data` setting for all sites, without this site's file-specific options */
    int lacks_columns; /* 1 if the data are tabular but their columns are unknown */
} p2p_shared_table;

/**
 * With shard=own, fill the `columns` setting from the local file, if it exists and has column names. The list
 * supersedes the data options `skip` and `use`, which are removed. The swarm is left unchanged if its data are not a
 * user-supplied tabular file. Errors in the file itself are left for the node to report.
 */
P2P_API p2p_status p2p_swarm_share_columns(p2p_swarm *swarm, p2p_shared_table *out);

/** Return 1 if p2p_table_choose would omit a column with this name and these `count` values as a row identifier. */
P2P_API int p2p_column_is_identifier(const char *name, const double *values, size_t count);

#ifdef __cplusplus
}
#endif
#endif
