/* Data sets from LIBSVM text, CSV tables and arrays of NumPy, and their shards. See p2popt-data(7). */
#ifndef P2POPT_DATA_H
#define P2POPT_DATA_H

#include <p2popt/problem.h>
#include <p2popt/schema.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Rows a_j with labels b_j. Sparse rows stay sparse. Immutable once read. */
typedef struct p2p_data p2p_data;

/**
 * The distribution of the rows among the nodes, and the wanted shard. nodes = 1: all rows.
 * Of N rows in the rule's order, node i of n gets numbers floor(i N / n) to floor((i + 1) N / n) - 1.
 *
 *     contiguous       the order of the file
 *     shuffled:seed=1  row p(k) at place k, p = permutation(seed, node 0, round 0, P2P_STREAM_DATA)
 *     by-label         sorted by label, stable
 *     dirichlet:alpha=0.5,seed=1
 *                      instead of equal pieces: shares of class c drawn from Dirichlet(alpha) (stream P2P_STREAM_DATA,
 *                      node c, round 1); a node that came away empty takes a row from the one that has most
 *     column:NAME      one node for each value of this column of a table, in ascending order. It is no feature
 *     own:rows=0,features=0  all of the file: others have their own; rows of all nodes, and columns (0: not known)
 *
 * Each rule but own has the option validation=20% (or a count). It holds out the last rows of p, so that no node trains on them.
 * The rule distributes the other rows.
 */
typedef struct {
    size_t size; /* sizeof(p2p_shard) */
    size_t nodes, rank;
    const char *rule; /* NULL: contiguous */
} p2p_shard;

/**
 * Read the rows of one shard; other rows are skipped as they pass, not kept.
 *
 * The end of the name selects the format: .svm, .libsvm (LIBSVM text), .csv, .tsv (dense tables), each also with .gz,
 * .npy and .npz. A prefix such as "csv:" selects the format, and may have options before the path:
 * "csv:label=price,skip=id/town,scale=standard:PATH", "npy:label=last:PATH". "sample:NAME" is an installed set. A
 * text file in parts, NAME.1of4.svm.gz to NAME.4of4.svm.gz, is read under the name NAME.svm.gz or NAME.
 *
 * @param out   set to the new data set, owned by the caller; NULL on error.
 * @param shard NULL: all rows.
 * @return P2P_OK; P2P_EIO; P2P_EPARSE (file:line, what was found, what is expected); P2P_EINVAL (an unknown format,
 *         rule or sample; fewer rows than nodes); P2P_ENOMEM.
 *
 * The file is read twice. In addition to the shard, this needs about 30 bytes for each row of the file. A pipe and a
 * .npz file are copied into memory first. Rows are stored dense if more than 40 % of all entries are nonzero.
 * With the rule own, this function knows no other site. It then refuses text, scale and missing=mean.
 */
P2P_API p2p_status p2p_data_read(p2p_data **out, const char *path, const p2p_shard *shard);

/**
 * From memory: rows x features row-major doubles, and one label for each row. Both are copied.
 * Rows for p2p_model_predict need no labels: with NULL, all labels are NaN.
 */
P2P_API p2p_status p2p_data_from_dense(p2p_data **out, size_t rows, size_t features, const double *a,
                                       const double *labels);
/**
 * From compressed sparse rows (CSR), which are copied. Row j has the entries starts[j] to starts[j + 1] - 1.
 *
 * @param starts  rows + 1 offsets, from 0.
 * @param columns the feature of each entry, from 0, in ascending order within a row.
 * @param labels  as for p2p_data_from_dense.
 * @return P2P_OK; P2P_EINVAL: an offset or a feature is invalid, or a number is not finite; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_data_from_sparse(p2p_data **out, size_t rows, size_t features, const size_t *starts,
                                        const uint32_t *columns, const double *values, const double *labels);
/** Free the data set, and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_data_destroy(p2p_data **self);

/** Returns the number of rows in this shard. */
P2P_API size_t p2p_data_rows(const p2p_data *self);
/** Returns the number of features of a row. */
P2P_API size_t p2p_data_features(const p2p_data *self);

/* ---- built-in problems */

/**
 * Open a built-in problem on a shard: f_i of f(x) = (1/n) sum_i f_i(x). p2popt-problems(7) has the formulas.
 *
 * @param out  set to the new problem, owned by the caller; NULL on error.
 * @param spec "logistic:lambda=1e-3,weights=samples", "softmax:classes=10", "quadratic:mu=1,L=10,dim=20", ...
 * @param data borrowed until the problem is destroyed; NULL, and nothing else, for problems that draw their own;
 * consensus takes either.
 * @param type element type of the vectors that the oracles take and give. Everything is computed in double.
 * @param node, nodes, seed for problems that draw their data; nodes also for weights=samples.
 * @return P2P_OK; P2P_EPARSE (unknown problem or option); P2P_EINVAL (a value out of range, labels that do not fit,
 *         data missing or not wanted); P2P_ENOMEM.
 */
P2P_API p2p_status p2p_problem_new(p2p_problem **out, const char *spec, const p2p_data *data, p2p_dtype type,
                                   size_t node, size_t nodes, uint64_t seed);

struct p2p_model;
struct p2p_swarm;

/**
 * Let the node of this description read its own file, in place of the path in the key data. Call this before the
 * description is in use. The other options of that key stay.
 *
 * @param file as for p2p_data_read, with the options of this site, as in "csv:na=auto/-99,delimiter=tab:mine.txt".
 * @return P2P_OK; P2P_EINVAL, P2P_EPARSE: the description has no data, or the format or an option is wrong; P2P_EIO.
 */
P2P_API p2p_status p2p_swarm_set_table(struct p2p_swarm *swarm, const char *file);

/**
 * The settings of a node with a built-in problem or a study, for the member `table` of p2p_node_config. The first four
 * protect the own table of a site (shard=own); see p2popt-privacy(7). Set all bytes to 0, then fill the members that
 * you need.
 */
typedef struct p2p_table_config {
    size_t size;          /* sizeof(p2p_table_config) */
    const char *limits;   /* such as "rows=50,sites=4", or "none"; NULL: the defaults */
    int allow_unmasked;   /* 1: the operator agrees to a run in which other sites may compute rows of this site */
    int accept_findings;  /* 1: the operator accepts the findings about the rows of this site in a study */
    const char *sent_log; /* file to which the node appends what it has sent, to whom and when; NULL: none */
    /**
     * A trained model (model.h) that gives x_0 of a built-in problem; borrowed. NULL: none. Its features and classes
     * are matched by name, and others begin at 0. The nodes agree on one x_0; see p2popt-model(5). A checkpoint
     * has precedence. The run fails with P2P_EINVAL if the model does not fit the problem.
     */
    const struct p2p_model *start;
} p2p_table_config;

#ifdef __cplusplus
}
#endif
#endif
