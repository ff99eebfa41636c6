/* Opens the problem to be tuned, and tests whether a trial has reached the goal. */
#include "tune/tune_goal.h"

#include "common/data_file.h"
#include "common/known_optimum.h"
#include "common/local_objective.h"
#include "common/swarm_part.h"

#include <math.h>
#include <stdlib.h>

/* ---- the measure */

const char *
tune_goal_name(const tune_goal *self)
{
    static const char *const names[] = { "f", NULL, "f", "accuracy", "bound" };
    static const char *const gaps[] = { "f - f*", "duality gap", "|z - z*|", "|z - P(z - F(z))|" };

    if (self->kind != GOAL_GAP)
        return names[self->kind];
    return self->average ? "consensus distance" : gaps[p2p_objective_gap_kind(self->objective)];
}

static double
accuracy_at(const tune_goal *self, const double *x)
{
    double value, accuracy;

    p2p_objective_validate(self->objective, x, &value, &accuracy);
    return isnan(accuracy) ? p2p_objective_accuracy(self->objective, x) : accuracy;
}

/* No node has the mean. The mean of f over the iterates is at most `spread` above f at the mean. */
double
tune_goal_measure(const tune_goal *self, const p2p_round_metrics *round)
{
    const double spread = self->smoothness / 2 * pow(round->consensus_distance, 2) / (double)round->nodes;

    switch (self->kind) {
    case GOAL_GAP:
        return self->average ? round->consensus_distance : round->gap + spread;
    case GOAL_ACCURACY:
        return accuracy_at(self, round->x);
    case GOAL_TOLERANCE:
        return round->residual;
    default:
        return round->value + spread;
    }
}

bool
tune_goal_is_met(const tune_goal *self, double measure)
{
    return self->kind == GOAL_ACCURACY ? measure >= self->target : self->kind != GOAL_NONE && measure <= self->target;
}

/* ---- opening */

static p2p_status
open_objective(tune_goal *self, const tune_request *request)
{
    if ((self->byzantine = calloc(request->nodes, 1)) == NULL)
        return p2p_fail(P2P_ENOMEM, "no memory for %zu nodes", request->nodes);
    if (request->byzantine != NULL)
        P2P_TRY(p2p_byzantine_nodes(request->byzantine, request->nodes, self->byzantine));
    return local_objective_new(&self->objective, request->swarm, request->nodes, self->byzantine);
}

static p2p_status
find_constants(tune_goal *self)
{
    p2p_problem *const *parts = p2p_objective_problems(self->objective, &self->honest);

    self->first = parts[0];
    self->average = (p2p_problem_flags(self->first) & P2P_PROBLEM_CONSENSUS) != 0;
    for (size_t i = 0; i < self->honest; i++) {
        double L = 0, mu;

        P2P_TRY(p2p_problem_constants(parts[i], &L, &mu));
        self->smoothness = fmax(self->smoothness, L);
    }
    return P2P_OK;
}

/* For runs without convergence checks, the default goal is a gap, if the problem has one. */
static p2p_status
prepare_gap(tune_goal *self, const tune_request *request)
{
    P2P_TRY(known_optimum_for_trials(request->optimum, request->swarm, self->objective));
    const bool known =
        !isnan(p2p_objective_optimum(self->objective)) || self->average || local_objective_is_vi(self->objective);

    if (!known && self->kind == GOAL_GAP)
        return p2p_fail(P2P_ENOTSUP, "--goal gap: the optimum of the problem is not known: use --goal loss, --goal "
                                     "accuracy or --optimum FILE");
    if (known && self->kind == GOAL_NONE) {
        self->kind = GOAL_GAP;
        self->target = 1e-6;
        self->is_default_gap = true;
    }
    return P2P_OK;
}

static p2p_status
measure_start(tune_goal *self)
{
    const size_t dim = p2p_objective_dim(self->objective);
    double *x = calloc(dim, sizeof *x);
    p2p_status st = x != NULL ? p2p_problem_start(self->first, (p2p_vec){ x, dim, P2P_F64 })
                              : p2p_fail(P2P_ENOMEM, "no memory for %zu entries", dim);

    if (st == P2P_OK && self->kind == GOAL_NONE)
        st = p2p_objective_value(self->objective, x, &self->initial);
    if (st == P2P_OK && self->kind == GOAL_ACCURACY && isnan(accuracy_at(self, x)))
        st = p2p_fail(P2P_EINVAL, "--goal accuracy: problem %s has no classes: use --goal gap or --goal loss",
                      p2p_problem_spec(self->first));
    free(x);
    return st;
}

p2p_status
tune_goal_open(tune_goal *self, tune_request *request)
{
    *self = (tune_goal){ .kind = request->goal, .target = request->target, .max_gap_of_mean = INFINITY };
    P2P_TRY(data_file_prepare(request->swarm, &request->nodes));
    P2P_TRY(swarm_part_count(request->swarm, &request->nodes));
    P2P_TRY(open_objective(self, request));
    P2P_TRY(find_constants(self));
    if ((self->kind == GOAL_LOSS || self->kind == GOAL_ACCURACY) &&
        (self->average || local_objective_is_vi(self->objective)))
        return p2p_fail(
            P2P_EINVAL,
            "problem %s is a variational inequality or an average: expected the goal --goal gap or --tolerance",
            p2p_problem_spec(self->first));
    if (self->kind == GOAL_TOLERANCE && (p2p_problem_flags(self->first) & P2P_PROBLEM_NEURAL_NETWORK))
        return p2p_fail(P2P_EINVAL,
                        "--tolerance: a neural network has no error bound: use --goal loss or --goal accuracy");
    if (self->kind == GOAL_NONE || self->kind == GOAL_GAP)
        P2P_TRY(prepare_gap(self, request));
    return measure_start(self);
}

void
tune_goal_close(tune_goal *self)
{
    p2p_objective_destroy(&self->objective);
    free(self->byzantine);
    self->byzantine = NULL;
}
