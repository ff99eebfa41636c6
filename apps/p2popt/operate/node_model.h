/* Writes the model file and prints advice for a single node, which has only its local data. */
#ifndef NODE_MODEL_H
#define NODE_MODEL_H

#include "common/summary.h"
#include "run/failed_sites.h"
#include "run/last_model.h"
#include "run/site_shares.h"
#include "run/slow_links.h"

/** An estimate of f. */
typedef struct {
    double value;   /* NaN: none */
    uint32_t round; /* of the value that this node has sent; 0: none */
} node_estimate;

/** The latest converged model of continuous mode. It starts zeroed. */
typedef struct {
    p2p_stored_report report;
    last_model model;
    double time;        /* of the wall clock; 0: there is none */
    bool lacks_columns; /* the node has begun another fit, so its data no longer show how the model's were encoded */
} published_model;

typedef struct {
    p2p_node *node;
    p2p_swarm *swarm;
    const p2p_report *last;
    const failed_sites *failed;
    int reached; /* 1 or 0; -1: there is no tolerance */
    node_estimate estimate;
    summary_validation validation; /* of this node's iterates */
    site_shares shares;
    slow_links slow; /* borrowed */
    p2p_view x;      /* the model; no data: there is none */
    uint32_t round;  /* of x */
    /* continuous mode: wall-clock time of the convergence check that gave x; 0: the run has ended */
    double checked_at;
    const published_model *published; /* after a stop: what the files keep instead of x; NULL: nothing */
    json_t *earlier_verdict;          /* the same for a model from before the last reload or restart; NULL: none */
    const char *warning;              /* for the model file; may be NULL */
    bool is_incomplete;               /* the totals of `last` may lack those of earlier processes */
} node_outcome;

/** Copy the report of an on_model callback. P2P_ENOMEM leaves no model. */
p2p_status node_model_publish(published_model *self, const p2p_report *report);
/** Make that the model of an outcome. Returns false if there is none. */
bool node_model_use_published(node_outcome *outcome, const published_model *published);
void node_model_clear_published(published_model *self);

/**
 * Set x and round. If a run ends early with its iterate as the result, it takes the kept model instead, because that
 * iterate may be partial or not finite.
 */
void node_model_choose(node_outcome *outcome, const last_model *kept);
/** Write FOLDER/model.json. The outcome must have a model. */
p2p_status node_model_save(const node_outcome *outcome, p2p_save *save, const char *folder);
/** Add the pending refusal of a reload to FOLDER/model.json, or remove a resolved one. P2P_EIO, P2P_ENOMEM. */
p2p_status node_model_update_refusal(const char *folder);
/** Print the table of coefficients, if the outcome has a model with one. */
void node_model_print(const node_outcome *outcome, FILE *out);
/** Print the reasons of a slow run. */
void node_model_explain(const node_outcome *outcome, FILE *out);

/**
 * Only a run that ends at its tolerance computes f. For other runs, the nodes average their last reported f_i(x_i)
 * shortly before the last round. Call this after each round. A robust swarm has no estimate, because its means leave
 * sites out.
 */
void node_model_estimate(node_estimate *self, p2p_node *node, p2p_swarm *swarm, uint32_t round,
                         const p2p_report *last);
/** The estimate from the checkpoint of a run that has done all its rounds before this start; else NaN. */
double node_model_saved_estimate(p2p_node *node, const p2p_report *last);

#endif
