/*
 * The final refit of a robust run, which resembles the reweighting step of robust regression. A robust aggregator
 * discounts unusual sites even if they are honest, so its model can be biased. If the certificate fails or excludes a
 * site, the nodes therefore take damped Newton steps towards the optimum of the largest set of sites whose conflict
 * (subsets.h) is small. That optimum replaces the model if it is certified for more sites, with ties going to the
 * smaller bound. A model from gossip on a sparse graph is always biased, so it is always refitted and loses a tie.
 *
 * This module only makes the decisions, and its caller exchanges the statistics. They depend on nothing but the
 * agreed statistics, so all honest nodes take the same steps.
 */
#ifndef P2PI_REFIT_H
#define P2PI_REFIT_H

#include "core/base/arena.h"
#include "core/certificate/site_stats.h"

/* The maximum number of steps for each number of omitted sites, from 0 to f. Chosen empirically. */
enum { P2PI_REFIT_STEPS = 16 };

typedef struct p2pi_refit p2pi_refit;

/** A model and its certificate (error_bound.h). */
typedef struct {
    p2p_vec x;
    double error_bound; /* NaN: too many statistics are missing */
    bool *is_covered;   /* by site: the bound applies to it */
} p2pi_certified_model;

/** What the caller must do next. */
typedef enum {
    P2PI_REFIT_MEASURE, /* x has changed: renew the statistics, and call p2pi_refit_continue */
    P2PI_REFIT_CERTIFY, /* renew the certificate from the present statistics, and call p2pi_refit_review */
    P2PI_REFIT_DONE     /* the model and its certificate are final */
} p2pi_refit_task;

/** Borrows `all`, which needs a problem, and `model`, which the refit modifies. Returns NULL if out of memory. */
p2pi_refit *p2pi_refit_new(const p2pi_all_stats *all, p2pi_certified_model *model, bool is_biased, p2pi_arena *arena);

/** Call this whenever a certificate is complete. *next is never P2PI_REFIT_CERTIFY. Fails with P2P_ENOMEM. */
p2p_status p2pi_refit_review(p2pi_refit *self, p2pi_refit_task *next);
/** Call this with the statistics after a step. Fails with P2P_ENOMEM. */
p2p_status p2pi_refit_continue(p2pi_refit *self, p2pi_refit_task *next);

/** Returns true after the first review. self may be NULL. */
bool p2pi_refit_has_begun(const p2pi_refit *self);
/** Restore the model and the certificate of the first review, if there was one. self may be NULL. */
void p2pi_refit_undo(const p2pi_refit *self);

#endif
