/* Creation of a model together with metadata about the run that trained it. */
#ifndef P2POPT_MODEL_DETAILS_H
#define P2POPT_MODEL_DETAILS_H

#include <p2popt/internal/aggregator_details.h>
#include <p2popt/internal/objective.h>
#include <p2popt/internal/save.h>
#include <p2popt/internal/verdict_record.h>
#include <p2popt/model.h>

#ifdef __cplusplus
extern "C" {
#endif

/** Metadata about a training run, to be stored in the model file. All pointers are borrowed. */
typedef struct {
    size_t size;                 /* sizeof(p2p_training) */
    const char *problem;         /* problem spec; NULL defaults to p2p_problem_spec */
    const char *data;            /* path as for p2p_data_read, or NULL; p2p_model_read_rows reuses its options */
    size_t nodes;                /* 0 defaults to the number given to p2p_problem_new_builtin */
    const p2p_swarm *swarm;      /* supplies the endpoints of the sites; may be NULL */
    const p2p_absence *absences; /* this and the next three members are as in the final p2p_report */
    size_t absence_count;
    const uint32_t *unconfirmed;
    size_t unconfirmed_count;
    double value; /* f(x), or NaN if unknown */
    int value_is_estimate;
    double bound;        /* upper bound on f(x) - f* from a convergence check at x, or 0 if there is none */
    double tolerance;    /* 0 if the run had none */
    p2p_outcome outcome; /* that of `verdict`, if there is one; P2P_NO_OUTCOME if unknown */
    uint32_t rounds;
    /** One flag per node, set if f excludes its data, as for a Byzantine node. May be NULL. */
    const unsigned char *ignored;
    /**
     * For in-memory data, one numeric column per feature that gives its name and mean. NULL uses the data's schema.
     */
    const p2p_column *columns;
    p2p_end end; /* P2P_END_NONE if unknown */
    /**
     * Number of Byzantine nodes that the run tolerates. If nonzero, only `shares` indicates each site's influence.
     */
    size_t tolerated;
    const p2p_site_share *shares; /* from the final p2p_report or from p2p_monitor_shares */
    size_t share_count;
    const uint32_t *observer; /* rank of the node that reported `shares`; NULL if they come from a monitor */
    const char *aggregator;   /* aggregator spec, or NULL if unknown */
    const char *attack;       /* simulated attack (see p2p_node_details), or NULL */
    const uint32_t *missing;  /* ranks of the sites that did not contribute, as in the final p2p_report */
    size_t missing_count;
    const p2p_verdict_record *verdict; /* may be NULL */
    double time; /* continuous mode: Unix time of the convergence check in seconds; otherwise 0 */
    /**
     * The dim x dim Hessian over all sites, or NULL. It reveals the collinear and the separated terms of an
     * unpenalised regression.
     */
    const double *hessian;
    p2p_objective *objective; /* supplies that Hessian if all sites' rows are on this machine; may be NULL */
    int is_stationary;        /* 1 if the outcome of the run is P2P_STATIONARY */
    /** The name of a directed topology whose edges the method used in both directions, or NULL. */
    const char *two_way_topology;
    const char *warning; /* of the caller, for the model's `warnings`; may be NULL */
} p2p_training;

/**
 * Like p2p_model_new, but also record how the model was trained.
 *
 * @param out receives the model, which the caller owns, or NULL on error.
 * @param x the solution, p2p_problem_dim(problem) entries.
 * @param training may be NULL if nothing is known about the run.
 * @return P2P_OK; P2P_EINVAL if training->size, a rank or a column is invalid; P2P_ENOMEM.
 */
P2P_API p2p_status p2p_model_of_run(p2p_model **out, const p2p_problem *problem, const double *x,
                                    const p2p_training *training);

/** What a prediction needs besides p2p_model_info. */
typedef struct {
    p2p_text na, offset, exposure; /* these options of the training data, or "" */
    int has_logits;
    const char *response; /* "score", "count" or "probability", as `predicts` in p2popt-results(5) */
} p2p_model_usage;

P2P_API void p2p_model_get_usage(const p2p_model *self, p2p_model_usage *out);

/** A column of numbers, or of words that are each stored once. */
typedef struct {
    const char *name;         /* NULL in all columns, if they are matched by their order */
    const double *numbers;    /* one for each row, with NaN if it is missing; NULL: the column has words */
    const size_t *codes;      /* for each row, the index of its word. A larger index is a missing value */
    const char *const *words; /* as in a CSV file with a decimal point. True and False are also the numbers 1 and 0 */
    size_t word_count;
} p2p_frame_column;

typedef struct p2p_frame {
    size_t rows, width;
    const p2p_frame_column *columns;
} p2p_frame;

/** Like p2p_model_read_rows, for a table in memory, which is borrowed during the call. */
P2P_API p2p_status p2p_model_take_rows(const p2p_model *self, const p2p_frame *frame, p2p_data **out);

/**
 * Like p2p_model_predict, for rows x features finite numbers in row-major order, which are not copied. The result has
 * probabilities only on request, because they can cost more than the scores.
 */
P2P_API p2p_status p2p_model_predict_dense(const p2p_model *self, size_t rows, size_t features, const double *values,
                                           int wants_probabilities, p2p_prediction **out);

/** Like p2p_model_write, as a part of a save. */
P2P_API p2p_status p2p_model_save(const p2p_model *self, p2p_save *save, const char *path);

#ifdef __cplusplus
}
#endif
#endif
