/* Pipes, held-out rows, installed files, and the notices of the reader of data. */
#ifndef P2POPT_DATA_DETAILS_H
#define P2POPT_DATA_DETAILS_H

#include <p2popt/data.h>

#ifdef __cplusplus
extern "C" {
#endif

/**
 * As p2p_data_read, for a swarm with the setting max-byzantine. A table gets means and a scaling that `tolerated` shards cannot
 * control, and a notice for each column that rests on so few. shard->nodes also counts with P2P_ALL_RANKS.
 */
P2P_API p2p_status p2p_data_read_robustly(p2p_data **out, const char *path, const p2p_shard *shard, size_t tolerated);

/**
 * Read new rows for a model, with the columns, levels, means and scaling of a schema.
 *
 * Columns are found by their names, and other columns are ignored. Without names, their order counts. No row is
 * dropped. Missing values are an error if both the schema and the path have missing=error. Otherwise they are treated
 * as with missing=mean. A level that the schema lacks sets no feature. A label that is absent or unknown is NaN.
 *
 * A schema without features reads one column of a table, as the labels. label.name is a name or a number from 1, and
 * the option label of the path replaces it. Without both, the last column is read.
 *
 * @param schema copied, without its sites.
 * @return as p2p_data_read. P2P_EINVAL also names a missing column, or a wrong member of the schema.
 */
P2P_API p2p_status p2p_data_read_as(p2p_data **out, const char *path, const p2p_schema *schema);

/**
 * Copy a pipe into memory, so that several nodes or processes of this user can read it.
 *
 * @param path as for p2p_data_read.
 * @param fd   set to -1 if the path names no pipe. Else *out replaces the path until the caller closes *fd.
 * @return P2P_OK; P2P_EIO; P2P_EPARSE, P2P_EINVAL or P2P_ENOSPC for the format and its options.
 */
P2P_API p2p_status p2p_data_buffer(const char *path, p2p_text *out, int *fd);

/** Write a shard to a descriptor, for another process of the same program. P2P_EIO. */
P2P_API p2p_status p2p_data_export(const p2p_data *self, int fd);
/** Read such a shard. The writer must be trusted. *out is owned by the caller, and NULL on error. P2P_EIO, P2P_ENOMEM. */
P2P_API p2p_status p2p_data_import(p2p_data **out, int fd);

/**
 * The rows that the rule's option validation holds out.
 *
 * @param whole, rule, nodes as for p2p_data_split.
 * @param out   owned by the caller; NULL if there are none, and on error.
 * @return as p2p_data_split.
 */
P2P_API p2p_status p2p_data_validation(const p2p_data *whole, const char *rule, size_t nodes, p2p_data **out);

/** Number of values in the column of the shard rule `column`, if the set has all rows of its file. Else 0. */
P2P_API size_t p2p_data_sites(const p2p_data *self);

/** The file in one line: `3 classes in column "kind" (last), 4 features, 150 rows, header, comma`. "": no file. */
P2P_API const char *p2p_data_summary(const p2p_data *self);

/** Notice i, from 0, about a guess of the reader that can be wrong, or about missing values. NULL after the last. */
P2P_API const char *p2p_data_guess(const p2p_data *self, size_t i);
/** The beginning of the notice about the column of the labels. It does not concern a problem with P2P_SPEC_VALUES. */
#define P2P_LABEL_GUESS "the labels are read from column"

/** Which features of a dense table differ in size by a factor of 1000 or more, and what to do; "" if none do. */
P2P_API const char *p2p_data_unequal(const p2p_data *self);

/**
 * Path of an installed file ("data/breast-cancer.svm.gz"): in the first of the folders in P2POPT_DATADIR (separated by
 * ':') that has it, else in ../share/p2popt beside the library, else in the configured folder. P2P_ENOSPC.
 */
P2P_API p2p_status p2p_data_locate(char *path, size_t cap, const char *relative);

/**
 * All shards of a set in memory: parts[i] is what p2p_data_read with rank i gives, bit for bit.
 *
 * @param whole read with P2P_ALL_RANKS, or without a shard unless the rule is column. It may be destroyed afterwards.
 * @param rule  as in p2p_shard.
 * @param parts space for nodes pointers; each is owned by the caller. All NULL on error.
 * @return P2P_OK; P2P_EPARSE or P2P_EINVAL (the rule, or fewer rows than nodes); P2P_ENOMEM.
 */
P2P_API p2p_status p2p_data_split(const p2p_data *whole, const char *rule, size_t nodes, p2p_data **parts);

/** The labels as they are in the file. Problems map them: two classes to -1 and +1, more to 0 .. K-1. */
P2P_API const double *p2p_data_labels(const p2p_data *self);

/** The columns of the set. The schema belongs to the set, as do the texts that other functions return. */
P2P_API const p2p_schema *p2p_data_schema(const p2p_data *self);

/** As rank: read all rows, for p2p_data_split with the same rule. */
#define P2P_ALL_RANKS SIZE_MAX

#ifdef __cplusplus
}
#endif
#endif
