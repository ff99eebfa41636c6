/*
 * Trained models: the solution of a problem in a form that predicts the labels of new rows, and its file model.json.
 * p2popt-model(5) describes the file. A model never changes, so threads may share it.
 */
#ifndef P2POPT_MODEL_H
#define P2POPT_MODEL_H

#include <p2popt/data.h>
#include <p2popt/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/** A trained model. Threads may share it. */
typedef struct p2p_model p2p_model;

/* ---- making, writing and reading */

/** Whether a run has met its tolerance. */
typedef enum { P2P_TOLERANCE_NONE, P2P_TOLERANCE_REACHED, P2P_TOLERANCE_MISSED } p2p_tolerance_state;

/**
 * Make the model of a problem at a point. It borrows nothing. The scaling of the data becomes part of its arrays.
 *
 * @param problem of any node. If it predicts no labels, or is NULL, the model has the kind P2P_MODEL_NONE.
 * @param x       the entries of the point, such as the solution of a node.
 * @return P2P_OK; P2P_EINVAL: a pointer is NULL; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_model_new(p2p_model **out, const p2p_problem *problem, const double *x);
/**
 * Write NAME.json, and NAME.npz if the model is a network or very large. Each file appears whole or not at all.
 * Several processes may write the same path. P2P_EIO, P2P_ENOMEM.
 */
P2P_API p2p_status p2p_model_write(const p2p_model *self, const char *path);
/**
 * Read the files of p2p_model_write. They need not be trusted: the arrays of the result are finite, and fit its schema.
 *
 * @return P2P_OK; P2P_EIO; P2P_EPARSE; P2P_ENOTSUP: the kind is P2P_MODEL_NONE; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_model_read(p2p_model **out, const char *path);
/** Free the model, and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_model_destroy(p2p_model **self);

/* ---- the content */

/** The function from the features a, in the units of the file, to the scores. */
typedef enum {
    P2P_MODEL_NONE,   /* the problem predicts nothing. No arrays */
    P2P_MODEL_LINEAR, /* W1 a + b1. Arrays: W1 (scores x features), b1 */
    P2P_MODEL_RELU,   /* W2 max(W1 a + b1, 0) + b2, and so on. Arrays: W1, b1, W2, b2, ... */
    P2P_MODEL_TANH,   /* as P2P_MODEL_RELU, with tanh */
    P2P_MODEL_RVFL    /* see p2popt-problems(7). Arrays: keys (features x hidden), low, high, kappa, W */
} p2p_model_kind;

/** The content of a model, from p2p_model_describe. */
typedef struct {
    size_t size; /* sizeof(p2p_model_info) of the library */
    p2p_model_kind kind;
    /**
     * The columns, without scaling and sites. Class c has the label schema->classes[c], and the name
     * schema->label.levels[c] if the labels are text. A regression has no classes.
     */
    const p2p_schema *schema;
    /** schema->features names, such as "age" and "smoker=yes". NULL if the arrays are in a .npz file. */
    const char *const *feature_names;
    const p2p_array *arrays; /* of doubles */
    size_t array_count;
    p2p_tolerance_state reached;
    size_t failed_sites, unconfirmed_sites; /* numbers of sites that were absent in the training */
    const char *const *warnings; /* about columns in which the sites differed, and sites that were left out */
    size_t warning_count;
    p2p_end end; /* of the training; P2P_END_NONE: unknown */
} p2p_model_info;

/** Get the content of a model. The result and everything that it points to belong to self. */
P2P_API const p2p_model_info *p2p_model_describe(const p2p_model *self);

/* ---- predictions */

/** The result of p2p_model_predict. Matrices are row-major, with a row for each row of the data. */
typedef struct {
    size_t size; /* sizeof(p2p_prediction) of the library */
    size_t rows;
    /** 1 for a regression, whose score is the prediction. Else one for each class, or 1 for two classes. */
    size_t score_count;
    const double *scores;
    /** The class with the highest score, from 0. A single score >= 0 selects class 1. NULL: a regression. */
    const size_t *classes;
    /** A column for each class. NULL: a regression, or the scores are no logits, as for svm. */
    const double *probabilities;
    size_t labelled; /* rows with a label */
    size_t foreign;  /* rows whose label is no class of the model. They count as wrong */
    /** Measures over the rows with a label. NaN: the measure does not apply, or is undefined. */
    double accuracy, auc, rmse, r2;
} p2p_prediction;

/**
 * Read new rows from a file, as p2popt-predict(1) does. It uses the columns of the model, and the options of the
 * training that the file needs, such as na. The errors are those of p2p_data_read. P2P_EINVAL names a missing column.
 */
P2P_API p2p_status p2p_model_read_rows(const p2p_model *self, const char *path, p2p_data **out);

/**
 * Apply the model to rows.
 *
 * @param rows from p2p_model_read_rows, or features that are not scaled from p2p_data_from_dense or _from_sparse.
 * @param out  owned by the caller; NULL on error.
 * @return P2P_OK; P2P_EINVAL: the rows have another number of features; P2P_ENOTSUP: the kind is
 *         P2P_MODEL_NONE; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_model_predict(const p2p_model *self, const p2p_data *rows, p2p_prediction **out);
/** Free the prediction, and set the pointer to NULL. *self may be NULL. */
P2P_API void p2p_prediction_destroy(p2p_prediction **self);

#ifdef __cplusplus
}
#endif
#endif
