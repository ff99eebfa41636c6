/*
 * Further ways to read and partition data sets, and diagnostics from the reader. Strings, labels and schemas returned
 * by the accessors are owned by the data set.
 */
#ifndef P2POPT_DATA_DETAILS_H
#define P2POPT_DATA_DETAILS_H

#include <p2popt/data.h>
#include <p2popt/option.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * Like p2p_data_read, for a swarm with `max-byzantine`. For tabular data, the column means and scaling are estimated
 * robustly, so that `tolerated` shards cannot control them, and a notice is recorded for each column whose
 * information comes from no more shards than that. shard->nodes is therefore significant even with P2P_ALL_RANKS.
 */
P2P_API p2p_status p2p_data_read_robustly(p2p_data **out, const char *path, const p2p_shard *shard, size_t tolerated);

/**
 * Read new rows for a trained model, applying the columns, levels, means and scaling of its schema.
 *
 * Columns are matched by name, or by position if they have no names, and extra columns are ignored. No rows are
 * dropped. A missing value is an error if both the schema and the path specify missing=error, and is otherwise
 * imputed as with missing=mean. A level that is not in the schema sets no feature. An absent or unknown label becomes
 * NaN.
 *
 * If the schema has no features, a single column is read as the labels. It is selected by the path's `label` option,
 * or else by label.name (a name or a 1-based index), and defaults to the last column.
 *
 * @param out receives the data set, which the caller owns.
 * @param schema is copied, except for its sites.
 * @return as p2p_data_read; also P2P_EINVAL if a column is missing or the schema is invalid.
 */
P2P_API p2p_status p2p_data_read_as(p2p_data **out, const char *path, const p2p_schema *schema);

/**
 * Buffer the contents of a pipe in memory, so that several nodes or processes of the same user can read them.
 *
 * @param path as for p2p_data_read.
 * @param out receives a replacement for `path`, which is valid until *fd is closed. It is not set if *fd is -1.
 * @param fd receives a descriptor that the caller must close, or -1 if the path is not a pipe.
 * @return P2P_OK; P2P_EIO; P2P_EPARSE, P2P_EINVAL or P2P_ENOSPC if the format or its options are invalid or too long.
 */
P2P_API p2p_status p2p_data_buffer(const char *path, p2p_text *out, int *fd);

/**
 * Serialise a shard to fd, which stays open. The format depends on the struct layout, so only the same build of the
 * library can import it. Fails with P2P_EIO.
 */
P2P_API p2p_status p2p_data_export(const p2p_data *self, int fd);
/**
 * Read a shard written by p2p_data_export. The writer must be trusted.
 *
 * @param out receives the shard, which the caller owns, or NULL on error.
 * @return P2P_OK; P2P_EIO; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_data_import(p2p_data **out, int fd);

/**
 * Extract the rows held out by the `validation` option of a shard spec.
 *
 * @param whole, rule, nodes as for p2p_data_split.
 * @param out receives a data set that the caller owns, or NULL if no rows are held out or on error.
 * @return as p2p_data_split.
 */
P2P_API p2p_status p2p_data_validation(const p2p_data *whole, const char *rule, size_t nodes, p2p_data **out);

/**
 * With shard=column, return the number of distinct values in that column. Return 0 with other partitionings, or if
 * the data set does not contain the whole file.
 */
P2P_API size_t p2p_data_sites(const p2p_data *self);

/**
 * Return a one-line summary of the file, such as `3 classes in column "kind" (last), 4 features, 150 rows, header,
 * comma`, or "" if the data did not come from a file.
 */
P2P_API const char *p2p_data_summary(const p2p_data *self);

/** Return notice i (0-based) about missing values or a guess that the reader made, or NULL if i is out of range. */
P2P_API const char *p2p_data_guess(const p2p_data *self, size_t i);
/** Prefix of the notice about the guessed label column, which is irrelevant to problems with P2P_SPEC_VALUES. */
#define P2P_LABEL_GUESS "the labels are read from column"

/**
 * Return a warning with advice if features of a dense data set differ in scale by a factor of 1000 or more, else "".
 */
P2P_API const char *p2p_data_unequal(const p2p_data *self);

/**
 * Locate an installed file such as "data/breast-cancer.svm.gz". The search covers the colon-separated directories in
 * P2POPT_DATADIR, then ../share/p2popt relative to the library, then the data directory configured at build time. If
 * the file is not found, the call still succeeds and yields its path in that last directory.
 *
 * @param path a buffer of `cap` bytes, which receives the result.
 * @return P2P_OK; P2P_ENOSPC if the buffer is too small.
 */
P2P_API p2p_status p2p_data_locate(char *path, size_t cap, const char *relative);

/**
 * Partition an in-memory data set. parts[i] is bitwise identical to the shard that p2p_data_read returns for rank i.
 *
 * @param whole a data set read with P2P_ALL_RANKS or, unless the partitioning is `column`, without a shard. It may be
 *     destroyed after the call.
 * @param rule the shard spec, as in p2p_shard.
 * @param parts an array of `nodes` pointers, which receives shards that the caller owns. All are NULL on error.
 * @return P2P_OK; P2P_EPARSE or P2P_EINVAL if the spec is invalid or a node would have no rows; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_data_split(const p2p_data *whole, const char *rule, size_t nodes, p2p_data **parts);

/**
 * Return the labels as read, one per row. Classifiers later map two classes to -1 and +1, and K > 2 classes to 0 ..
 * K-1.
 */
P2P_API const double *p2p_data_labels(const p2p_data *self);

/** Return the schema, which describes how the columns map to features. */
P2P_API const p2p_schema *p2p_data_schema(const p2p_data *self);

/** A value for p2p_shard.rank that reads all rows, for a later p2p_data_split with the same shard spec. */
#define P2P_ALL_RANKS SIZE_MAX

#ifdef __cplusplus
}
#endif
#endif
