/*
 * Begins the terms of this site, and obtains their gradients (check_sums.h). A site that can evaluate the problem
 * computes them all at once. An application-driven loop supplies one at a time, by reverse communication.
 */
#include "core/judge/terms/evaluation_point.h"
#include "core/problem/evaluation.h"

#include <math.h>

p2pi_check_vectors
p2pi_terms_vectors(const p2pi_judge *self)
{
    return (p2pi_check_vectors){ .point = p2p_view_of(self->point),
                                 .former_point = p2p_view_of(self->former_point),
                                 .sum = p2p_view_of(self->sum),
                                 .own = p2p_view_of(self->sums.own),
                                 .scratch = self->work };
}

void
p2pi_terms_follow(p2pi_judge *self, const p2pi_point_request *request)
{
    self->s->request = *request;
}

void
p2pi_terms_set_point(p2pi_judge *self, p2p_view point)
{
    p2p_vec_copy(self->point, point);
}

/*
 * A repeated point keeps its predecessor, because the move since then reveals flat directions.
 * Test: test_a_repeated_check_finds_a_flat_direction.
 */
p2p_status
p2pi_terms_begin(p2pi_judge *self, const p2pi_check_facts *facts, p2p_view point, bool has_copy, bool *counts)
{
    self->facts = *facts;
    if (p2pi_check_sends_differences(self) && p2p_vec_distance(point, p2p_view_of(self->point)) != 0)
        p2p_vec_copy(self->former_point, p2p_view_of(self->point));
    p2p_vec_copy(self->point, point);
    self->s->has_start = false;
    *counts = true;
    return self->kind->evaluate(self, has_copy, counts);
}

p2pi_check_need
p2pi_terms_need(const p2pi_judge *self)
{
    return self->sums.need;
}

void
p2pi_terms_cancel(p2pi_judge *self)
{
    self->sums.need = P2PI_NEEDS_NOTHING;
}

bool
p2pi_terms_are_free(const p2pi_judge *self)
{
    return (self->problem->flags & P2P_PROBLEM_CONSENSUS) != 0;
}

bool
p2pi_terms_are_random(const p2pi_judge *self)
{
    return self->sums.is_random;
}

/* To verify an average, a site contributes its input minus the point, whose mean is the error of that point. */
static p2p_status
compute_gradient(p2pi_judge *self, p2p_view at)
{
    if (!p2pi_check_verifies_average(self))
        return p2pi_problem_unchecked_grad(self->problem, at, NULL, 0, self->gradient);
    P2P_TRY(p2p_problem_start(self->problem, self->gradient));
    p2p_vec_axpy(self->gradient, -1, at);
    return P2P_OK;
}

/* For any other f = 0, the buffer stays zero. A non-finite gradient is no error, because the root can backtrack. */
static p2p_status
compute_gradients(p2pi_judge *self, p2p_view x)
{
    p2p_view at;

    while (self->sums.need != P2PI_NEEDS_NOTHING) {
        P2P_TRY(p2pi_check_sums_point(&self->sums, &at));
        if (!p2pi_terms_are_free(self) || p2pi_check_verifies_average(self))
            P2P_TRY(compute_gradient(self, at));
        P2P_TRY(p2pi_check_sums_take(&self->sums, p2p_view_of(self->gradient), x));
    }
    return P2P_OK;
}

p2p_status
p2pi_check_compute_gradients(p2pi_judge *self, p2p_view x)
{
    self->problem->is_on_walk = self->sums.walker != NULL;
    const p2p_status status = compute_gradients(self, x);

    self->problem->is_on_walk = false;
    return status;
}

p2p_status
p2pi_terms_compute(p2pi_judge *self, p2p_view x)
{
    return self->sums.need != P2PI_NEEDS_NOTHING ? self->kind->compute(self, x) : P2P_OK;
}

p2p_status
p2pi_terms_gradient(p2pi_judge *self, p2p_view *g)
{
    *g = p2p_view_of(self->gradient);
    return compute_gradient(self, p2p_view_of(self->point));
}

p2p_status
p2pi_terms_next(p2pi_judge *self, p2p_view *point)
{
    return p2pi_check_sums_point(&self->sums, point);
}

double *
p2pi_terms_place_of_value(p2pi_judge *self)
{
    const p2pi_check_need need = self->sums.need;

    return need == P2PI_NEEDS_POINT || need == P2PI_NEEDS_WALK ? &self->sums.given_value : NULL;
}

p2p_status
p2pi_terms_take(p2pi_judge *self, p2p_view g, p2p_view x)
{
    if (self->sums.need == P2PI_NEEDS_POINT && p2pi_check_has_hidden_slope(self))
        self->s->evidence.hidden_slope = INFINITY;
    return p2pi_check_sums_take(&self->sums, g, x);
}
