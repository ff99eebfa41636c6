/* The specs of data and problem for a table and its label. See SHORT FORM in p2popt-data(7). */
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
    const char *path;    /* as for p2p_data_read, but no pipe (p2p_data_buffer). Its options keep their values */
    const char *label;   /* name of the column, or its number from 1. NULL: the path has the option label */
    const char *problem; /* a spec. NULL: the label decides */
    const char *shard;   /* a shard rule. NULL: contiguous */

    /* results */
    p2p_text data_spec;
    p2p_text problem_spec; /* "": a Cox model, which only a study can fit */
    size_t rows;           /* with a label. 0: the file is on another machine */
    char reasons[2048];    /* one line for each choice. Each line ends with '\n' */
} p2p_table_choice;

/**
 * Read a table, and choose the model, the scaling, the treatment of missing values and the columns to leave out.
 *
 * With the shard rule `own`, the file stands for those of all sites. It may be absent if the problem is given.
 *
 * @return P2P_OK; P2P_EINVAL: the table has no such column, the label fits no model, or no feature remains;
 *         P2P_ENOSPC: the options do not fit into a spec; the errors of p2p_data_read.
 */
P2P_API p2p_status p2p_table_choose(p2p_table_choice *choice);

typedef struct {
    p2p_text data;     /* the key data for all sites, without the options by which this site reads its file */
    int lacks_columns; /* the data are a table, but its columns are not known */
} p2p_shared_table;

/**
 * With own tables: list the columns of the file in the key columns, if it is here and has names. The list replaces the
 * data options skip and use.
 */
P2P_API p2p_status p2p_swarm_share_columns(p2p_swarm *swarm, p2p_shared_table *out);

/** Returns 1 if the short form would leave out a column with this name and these numbers as an identifier. */
P2P_API int p2p_column_is_identifier(const char *name, const double *values, size_t count);

#ifdef __cplusplus
}
#endif
#endif
