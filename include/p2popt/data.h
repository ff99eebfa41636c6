/*
 * Reading and partitioning data sets, and creating built-in problems. p2popt-data(7) describes the LIBSVM, CSV and
 * NumPy formats.
 */
#ifndef P2POPT_DATA_H
#define P2POPT_DATA_H

#include <p2popt/problem.h>
#include <p2popt/schema.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** An immutable data set of feature rows and their labels, in dense or sparse storage. */
typedef struct p2p_data p2p_data;

/**
 * How a data set is partitioned among the nodes, and which node's part (shard) to read. The first three partitionings
 * put the N rows in some order, and give node i of n the positions floor(i N / n) to floor((i + 1) N / n) - 1:
 *
 *     contiguous       the order of the file
 *     shuffled:seed=1  a random permutation p, with row p(k) at position k
 *     by-label         a stable sort by label
 *
 * "dirichlet:alpha=0.5,seed=1" creates non-IID shards of unequal size by drawing the nodes' proportions of each class
 * from Dirichlet(alpha). A node that would be left empty takes one row from the largest shard.
 *
 * "column:NAME" assigns one node to each value of a CSV column, in ascending order. That column is not used as a
 * feature.
 *
 * "own:rows=0,features=0" reads the whole file, because every node has its own. The options give the total number of
 * rows at all nodes and the number of features, or 0 if unknown.
 *
 * All partitionings except "own" accept the option validation, as a count or a percentage such as 20%. It holds out
 * the last rows of p from training and partitions the rest. Random numbers come from P2P_STREAM_DATA, with node 0 and
 * round 0 for p, and node c and round 1 for the proportions of class c.
 */
typedef struct {
    size_t size;        /* sizeof(p2p_shard) */
    size_t nodes, rank; /* the number of shards, and the one to read, counting from 0 */
    const char *rule;   /* the partitioning; NULL: "contiguous" */
} p2p_shard;

/**
 * Read one shard of a data file. Rows of other shards are skipped without being stored.
 *
 * The file extension determines the format: .svm or .libsvm for LIBSVM text and .csv or .tsv for delimited text, each
 * optionally followed by .gz, or .npy or .npz for NumPy arrays. A prefix overrides the extension and can carry
 * options, as in "csv:label=price,skip=id/town,scale=standard:PATH" or "npy:label=last:PATH". "sample:NAME" refers to
 * a bundled data set. A text file that is split into NAME.1of4.svm.gz to NAME.4of4.svm.gz is read as NAME.svm.gz or
 * NAME.
 *
 * The file is read twice, using about 30 bytes per row of the file in addition to the shard itself. Pipes and .npz
 * files are first copied into memory. Storage is dense if more than 40 % of the entries are nonzero. With the
 * partitioning "own", text columns, scaling and missing=mean are rejected, because they depend on the other nodes'
 * data.
 *
 * @param out receives the data set, which the caller frees with p2p_data_destroy, or NULL on error.
 * @param shard the rows to read, or NULL for all of them.
 * @return P2P_OK; P2P_EIO if the file cannot be read; P2P_EPARSE if it is malformed; P2P_EINVAL for an unknown
 *     format, partitioning or sample, or if there are fewer rows than nodes; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_data_read(p2p_data **out, const char *path, const p2p_shard *shard);

/**
 * Create a data set by copying a dense matrix.
 *
 * @param out receives the data set, which the caller frees with p2p_data_destroy, or NULL on error.
 * @param a rows x features doubles in row-major order.
 * @param labels one label per row. For p2p_model_predict it may be NULL, which makes all labels NaN.
 * @return P2P_OK; P2P_EINVAL if the matrix is empty or a number is not finite; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_data_from_dense(p2p_data **out, size_t rows, size_t features, const double *a,
                                       const double *labels);
/**
 * Create a data set by copying a matrix in compressed sparse row (CSR) format.
 *
 * @param out, labels as for p2p_data_from_dense.
 * @param starts rows + 1 offsets, beginning with 0. Row j consists of the entries starts[j] to starts[j + 1] - 1.
 * @param columns the zero-based feature index of each entry, in ascending order within a row.
 * @param values the value of each entry.
 * @return P2P_OK; P2P_EINVAL if an offset or index is invalid, or a number is not finite; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_data_from_sparse(p2p_data **out, size_t rows, size_t features, const size_t *starts,
                                        const uint32_t *columns, const double *values, const double *labels);
/** Free a data set and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_data_destroy(p2p_data **self);

/** Return the number of rows in this shard. */
P2P_API size_t p2p_data_rows(const p2p_data *self);
/** Return the number of features per row. */
P2P_API size_t p2p_data_features(const p2p_data *self);

/* ---- built-in problems */

/**
 * Create one node's objective for a built-in problem. This is the term f_i of f(x) = (1/n) sum_i f_i(x); see
 * p2popt-problems(7) for the formulas and sources.
 *
 * @param out receives the problem, which the caller frees with p2p_problem_destroy, or NULL on error.
 * @param spec a name with options, such as "logistic:lambda=1e-3,weights=samples" or "quadratic:mu=1,L=10,dim=20".
 * @param data the node's shard, borrowed until the problem is destroyed. It must be NULL for problems that generate
 *     synthetic data, and is optional for consensus.
 * @param type the element type of the points and gradients.
 * @param node, nodes, seed the rank, swarm size and seed for synthetic data. weights=samples also uses `nodes`.
 * @return P2P_OK; P2P_EPARSE for an unknown problem or option; P2P_EINVAL if a value is out of range, the labels do
 *     not suit the problem, or `data` is missing or not expected; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_problem_new_builtin(p2p_problem **out, const char *spec, const p2p_data *data, p2p_dtype type,
                                           size_t node, size_t nodes, uint64_t seed);

struct p2p_model;
struct p2p_swarm;

/**
 * Set the data file that the local node reads. This replaces the path in the `data` setting but keeps its other
 * options. Call it before the configuration is in use.
 *
 * @param file a path as for p2p_data_read, optionally with local options, as in
 *     "csv:na=auto/-99,delimiter=tab:mine.txt".
 * @return P2P_OK; P2P_EINVAL or P2P_EPARSE if there is no `data` setting, or the format or an option is invalid;
 *     P2P_EIO.
 */
P2P_API p2p_status p2p_swarm_set_data_file(struct p2p_swarm *swarm, const char *file);

/**
 * Privacy options and the initial model for a node that trains on a data set. Pass it in the `data` member of
 * p2p_node_config for a built-in problem. Consent and limits apply to its own data file (shard=own), and to any file
 * that a configuration file names; see p2popt-security(7). Zero the struct, then set the members that you need.
 */
typedef struct p2p_data_config {
    size_t size;           /* sizeof(p2p_data_config) */
    const char *limits;    /* the site's limits, such as "rows=50,sites=4", or "none"; NULL: defaults */
    int allow_disclosure;  /* 1: consent to a run that may reveal local records, as --allow-disclosure does */
    const char *audit_log; /* optional audit log, to which the node appends what it sent, to whom and when */
    /**
     * A borrowed model from which to warm-start a built-in problem, or NULL. Features and classes are matched by
     * name, and those that the model lacks start at 0. The nodes agree on one initial point; see p2popt-results(5). A
     * checkpoint takes precedence. The run fails with P2P_EINVAL if the model is incompatible with the problem.
     */
    const struct p2p_model *initial_model;
} p2p_data_config;

#ifdef __cplusplus
}
#endif
#endif
