/*
 * Saving, loading and applying trained models. A model is the solution of a built-in problem in a form that can
 * predict the labels of new rows. p2popt-results(5) describes its file, model.json.
 */
#ifndef P2POPT_MODEL_H
#define P2POPT_MODEL_H

#include <p2popt/data.h>
#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A trained model. It is immutable, so threads may share it. */
typedef struct p2p_model p2p_model;

/* ---- creating, saving and loading */

/**
 * Create a model from a problem and a parameter vector. The model keeps no reference to either. Any feature scaling
 * is folded into its weights, so it applies to unscaled data.
 *
 * @param out receives the model, which the caller frees with p2p_model_destroy.
 * @param problem the problem of any node. If it is NULL or predicts no labels, the model's kind is P2P_MODEL_NONE.
 * @param x p2p_problem_dim doubles, such as a node's solution.
 * @return P2P_OK; P2P_EINVAL if a required pointer is NULL; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_model_new(p2p_model **out, const p2p_problem *problem, const double *x);
/**
 * Save a model as JSON. If `path` is NAME.json, the weights of a neural network or a very large model go into
 * NAME.npz. After a failure or a kill, p2p_model_read finds either the earlier model or the new one, and several
 * processes may write to the same path. A replaced file keeps its mode.
 *
 * @return P2P_OK; P2P_EIO; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_model_write(const p2p_model *self, const char *path);
/**
 * Load a model that p2p_model_write saved. The files need not be trusted, because the arrays are checked to be finite
 * and consistent with the schema.
 *
 * @param out receives the model, which the caller frees with p2p_model_destroy.
 * @return P2P_OK; P2P_EIO; P2P_EPARSE if a file is malformed; P2P_ENOTSUP if the model's kind is P2P_MODEL_NONE,
 *     or if only release 0.9.0 can apply it; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_model_read(p2p_model **out, const char *path);
/** Free a model and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_model_destroy(p2p_model **self);

/* ---- inspection */

/** How a model computes its scores from an unscaled feature vector a. */
typedef enum {
    P2P_MODEL_NONE,   /* the problem makes no predictions, and there are no arrays */
    P2P_MODEL_LINEAR, /* W1 a + b1. Arrays: W1 (scores x features), b1 */
    P2P_MODEL_RELU,   /* W2 max(W1 a + b1, 0) + b2, and so on. Arrays: W1, b1, W2, b2, ... */
    P2P_MODEL_TANH,   /* like P2P_MODEL_RELU, but with tanh as the activation function */
    /**
     * A random vector functional link network; see p2popt-problems(7). Arrays: keys (features x hidden), low, high,
     * kappa, W.
     */
    P2P_MODEL_RVFL,
    P2P_MODEL_FACTORS /* the entry of U V' in row a[0] and column a[1]. Arrays: U (rows x rank), V (columns x rank) */
} p2p_model_kind;

/** The contents of a model, as returned by p2p_model_describe. */
typedef struct {
    size_t size; /* the library's sizeof(p2p_model_info) */
    p2p_model_kind kind;
    /**
     * The input columns, without scaling or per-site information. Class c has the label schema->classes[c] and, for
     * text labels, the name schema->label.levels[c]. A regression model has no classes.
     */
    const p2p_schema *schema;
    /** One name per feature, such as "age" or "smoker=yes", or NULL if the arrays are stored in a .npz file. */
    const char *const *feature_names;
    const p2p_array *arrays; /* the weights as doubles, in the order given under p2p_model_kind */
    size_t array_count;
    p2p_outcome outcome; /* of the training run; P2P_NO_OUTCOME if it failed or the model does not say */
    p2p_end end;         /* why the training ended; P2P_END_NONE if unknown */
    size_t failed_sites, unconfirmed_sites; /* the lengths of these two lists in the file; see p2popt-results(5) */
    const char *const *warnings;            /* about heterogeneous columns and excluded sites */
    size_t warning_count;
} p2p_model_info;

/** Return the contents of a model. The result and everything that it points to belong to the model. */
P2P_API const p2p_model_info *p2p_model_describe(const p2p_model *self);

/* ---- predictions */

/** The result of p2p_model_predict. Matrices are row-major, with one row per input row. */
typedef struct {
    size_t size; /* the library's sizeof(p2p_prediction) */
    size_t rows;
    /** Scores per row: one per class, or just one for two classes or for regression, where it is the prediction. */
    size_t score_count;
    const double *scores; /* rows x score_count */
    /**
     * The zero-based index of each row's highest-scoring class, or NULL for regression. With a single score, the
     * class is 1 if the score is non-negative.
     */
    const size_t *classes;
    /**
     * Class probabilities, with one column per class. NULL for regression or if the scores are not logits, as for
     * svm.
     */
    const double *probabilities;
    size_t labelled;       /* number of rows that have a label */
    size_t unknown_labels; /* number of rows whose label is unknown to the model, which count as misclassified */
    /**
     * Accuracy, area under the ROC curve, root mean square error and R^2 over the labelled rows. A metric is NaN if
     * it does not apply or is undefined.
     */
    double accuracy, auc, rmse, r2;
} p2p_prediction;

/**
 * Read rows for prediction from a file, as p2popt-predict(1) does. The file is parsed with the model's columns and
 * the relevant options from training, such as `na`.
 *
 * @param out receives the data set, which the caller frees with p2p_data_destroy.
 * @return as for p2p_data_read; P2P_EINVAL if a column is missing.
 */
P2P_API p2p_status p2p_model_read_rows(const p2p_model *self, const char *path, p2p_data **out);

/**
 * Predict the labels of a data set.
 *
 * @param rows the result of p2p_model_read_rows, or unscaled features from p2p_data_from_dense or
 *     p2p_data_from_sparse.
 * @param out receives the predictions, which the caller frees with p2p_prediction_destroy, or NULL on error.
 * @return P2P_OK; P2P_EINVAL if the number of features differs from the model's; P2P_ENOTSUP if the model's kind is
 *     P2P_MODEL_NONE; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_model_predict(const p2p_model *self, const p2p_data *rows, p2p_prediction **out);
/** Free a prediction and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_prediction_destroy(p2p_prediction **self);

#ifdef __cplusplus
}
#endif
#endif
