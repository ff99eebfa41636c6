/* The private definition of p2p_objective. */
#ifndef P2PI_OBJECTIVE_STATE_H
#define P2PI_OBJECTIVE_STATE_H

#include "core/problem/prox.h"
#include "tables/solve/mean_problem.h"

#include <p2popt/internal/objective.h>
#include <p2popt/internal/verdict_record.h>

struct p2p_objective {
    size_t nodes;
    p2p_data **shards;       /* by rank; NULLs without data */
    p2p_problem **problems;  /* by rank */
    unsigned char *excluded; /* by rank */
    p2pi_mean_problem mean;  /* the excluded problems follow its parts */
    p2p_data *held_out;      /* NULL: no rows are held out */
    p2p_problem *validation; /* on these rows */
    double optimum;          /* of a minimisation; NaN: unknown */
    double *solution;        /* reference solution of a variational inequality, or NULL if unknown */
    bool is_robust;          /* p2p_objective_weigh has seen a swarm that tolerates attackers */
    bool must_descend;       /* a run of that swarm fails if its loss rises */
    p2pi_prox prox;          /* of the method of that swarm, unless the problems have taken it over */
    double *g, *work;        /* scratch vectors */
};

/** The measure of p2p_objective_gap_kind at x, or NaN. value: p2p_objective_value at x. */
double p2pi_objective_gap(p2p_objective *self, const double *x, double value);
/** Returns no_better of the verdict for a point with this value and this measure. 0 if that is unknown. */
p2p_baseline p2pi_objective_no_better(p2p_objective *self, double value, double gap);
/** Apply p2pi_loss_has_risen to a result x with this value. `start` is NULL without a warm start. */
bool p2pi_objective_has_risen(p2p_objective *self, const struct p2p_model *start, const double *x, double value);

#endif
