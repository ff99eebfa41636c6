#include "node/agreement/check_sums.h"

#include "problem/evaluation.h"

#include <float.h>
#include <math.h>
#include <string.h>

static int
is_game(const p2pi_check_sums *self)
{
    return (self->problem->flags & P2P_PROBLEM_GAME) != 0;
}

void
p2pi_check_sums_begin(p2pi_check_sums *self)
{
    p2p_vec_zero(self->sum);
    *self->evidence = (p2pi_evidence){ .radius = INFINITY };
    memset(self->blocks, 0, p2pi_residual_blocks(self->problem) * sizeof *self->blocks);
    self->need = P2PI_NEEDS_POINT;
}

p2p_status
p2pi_check_sums_point(p2pi_check_sums *self, p2p_view *out)
{
    *out = p2p_view_of(self->need == P2PI_NEEDS_PROBE ? self->work : self->point);
    if (self->need != P2PI_NEEDS_PROBE)
        return P2P_OK;
    return p2pi_residual_probe(self->problem, p2p_view_of(self->point), self->work);
}

/* A curvature that holds everywhere always gives a bound, so the node saves the probe. */
static int
needs_probe(const p2pi_check_sums *self, const p2pi_evidence *own)
{
    if (self->problem->flags & P2P_PROBLEM_ZERO)
        return 0;
    return is_game(self) || own->convexity == 0 || isfinite(own->radius);
}

static p2p_status
take_own(p2pi_check_sums *self, p2p_view g, p2p_view iterate, int *probes)
{
    p2pi_evidence own;
    p2p_status st = p2pi_problem_check_grad(self->problem, p2p_view_of(self->point), g);

    if (st != P2P_OK || (st = p2pi_evidence_of(self->problem, p2p_view_of(self->point), iterate, g, &own)) != P2P_OK)
        return st;
    p2p_vec_copy(self->own, g);
    p2pi_evidence_add(self->evidence, &own, p2p_view_of(self->sum));
    p2p_vec_axpy(self->sum, 1, g);
    *probes = needs_probe(self, &own);
    return P2P_OK;
}

/* Threads may add the same numbers in another order, which changes only the last digits. */
static int
differs(p2p_view a, p2p_view b)
{
    return !(p2p_vec_distance(a, b) <= sqrt(a.type == P2P_F32 ? FLT_EPSILON : DBL_EPSILON) * p2p_vec_norm2(a));
}

p2p_status
p2pi_check_sums_take(p2pi_check_sums *self, p2p_view g, p2p_view iterate)
{
    p2p_status st = P2P_OK;
    int probes = 0;

    if (self->need == P2PI_NEEDS_POINT)
        st = take_own(self, g, iterate, &probes);
    else if (self->need == P2PI_NEEDS_PROBE)
        p2pi_residual_add(self->problem, p2p_view_of(self->own), g, self->blocks);
    else {
        self->is_random = differs(p2p_view_of(self->own), g);
        self->must_repeat = 0;
    }
    self->need = self->must_repeat ? P2PI_NEEDS_REPEAT : P2PI_NEEDS_NOTHING;
    if (probes)
        self->need = P2PI_NEEDS_PROBE;
    return st;
}

static p2p_status
find_residual(p2pi_check_sums *self, p2pi_findings *found)
{
    const p2p_view x = p2p_view_of(self->point), g = p2p_view_of(self->sum);
    p2pi_residual r;
    p2p_status st = p2pi_residual_at(self->problem, x, g, self->blocks, self->evidence->weight, self->work, &r);

    *found = (p2pi_findings){ r.residual, p2pi_residual_goal(self->problem), NAN, P2P_MEASURE_RESIDUAL,
                              (uint32_t)r.block };
    if (st == P2P_OK && is_game(self) && self->problem->domain.bounded)
        st = p2p_problem_duality_gap(self->problem, x, g, &found->duality_gap);
    return st;
}

p2p_status
p2pi_check_sums_evaluate(p2pi_check_sums *self, double *first, p2pi_bound *applied, p2pi_findings *found)
{
    p2p_status st;

    *found = (p2pi_findings){ 0 };
    p2p_vec_scale(self->sum, 1 / self->evidence->weight);
    if (!p2pi_evidence_has_bound(self->problem, self->evidence)) {
        /* The user of a table expects a bound, so a tolerance in the units of f must not loosen the residual. */
        const int has_units = p2pi_problem_is_built_in(self->problem) && !is_game(self);

        st = find_residual(self, found);
        *applied = (p2pi_bound){ found->figure, has_units ? found->goal : INFINITY, .goal = found->goal };
        return st;
    }
    st = p2pi_bound_at(self->problem, p2p_view_of(self->point), self->evidence, p2p_view_of(self->sum), self->work,
                       applied);
    if (st != P2P_OK || !(applied->error <= applied->limit))
        return st == P2P_OK ? find_residual(self, found) : st;
    if (*first == 0 && isfinite(applied->error))
        *first = applied->error;
    p2pi_bound_raise_floor(self->problem, *first, applied);
    *found = (p2pi_findings){ applied->error, applied->goal, NAN, P2P_MEASURE_BOUND, 0 };
    return P2P_OK;
}
