/* Passes the orders and the sums between the finish and the final check (final_samples.h). */
#include "core/judge/kinds/final_samples.h"

#include <math.h>
#include <sys/param.h>

/* Above this dimension, the covariance would cost more traffic than the rounds. Only its diagonal is then used. */
enum { COVARIANCE_DIM_MAX = 256 };
/* The rounds of a built-in model take up to so many local steps, and its finish may cost as much. */
enum { BUILT_IN_DRAWS_PER_ROUND = 16 };

/* The rounds already scale and centre the columns of a built-in model, so without a matrix it needs lbfgs_finish.h. */
static bool
allows_finish(const p2pi_judge *self, bool has_matrix)
{
    const p2p_problem *problem = self->problem;

    if (p2pi_problem_is_built_in(problem))
        return has_matrix && self->values->batch > 0 && !(problem->flags & P2P_PROBLEM_NONCONVEX);
    return problem->user.prox == NULL && !(problem->flags & P2P_PROBLEM_NEURAL_NETWORK);
}

void
p2pi_samples_init(p2pi_judge *self)
{
    const bool has_matrix = self->dim <= COVARIANCE_DIM_MAX && !self->values->is_first_order;

    if (self->problem->flags & P2P_PROBLEM_VI) {
        self->samples.residual = p2pi_sampled_residual_new(self->arena, self->problem);
        return;
    }
    if (!p2pi_problem_is_built_in(self->problem))
        self->samples.trend = p2pi_trend_new(self->arena, self->problem);
    if (!allows_finish(self, has_matrix))
        return;
    self->samples.moments = p2pi_moments_new(self->arena, self->dim, has_matrix);
    self->samples.profile = p2pi_profile_new(self->arena, self->problem, self->rank);
}

/* A few hundred single rows would not show a moderate error. Test: test_a_batch_of_one_row_ends_near_the_minimum. */
size_t
p2pi_samples_batch(const p2pi_judge *self)
{
    const size_t batch = (size_t)self->values->batch;

    return p2pi_problem_is_built_in(self->problem) && self->samples.moments != NULL ? MAX(batch, P2PI_ASSUMED_BATCH)
                                                                                    : batch;
}

p2p_status
p2pi_samples_order_first(p2pi_judge *self, bool may_be_network, p2p_view warm_start)
{
    const double draws_per_round =
        p2pi_problem_is_built_in(self->problem) ? BUILT_IN_DRAWS_PER_ROUND : P2PI_FINISH_DRAWS_PER_ROUND;
    const p2pi_finish_setting setting = { .moments = self->samples.moments,
                                          .profile = self->samples.profile,
                                          .batch = fmax(p2pi_check_batch(self), (double)p2pi_samples_batch(self)),
                                          .budget = draws_per_round * self->facts.round,
                                          .may_be_network = may_be_network,
                                          .warm_start = warm_start };

    if (self->samples.finish == NULL)
        self->samples.finish = p2pi_sgd_finish_new(self->arena, setting);
    if (self->samples.finish != NULL)
        self->s->request.sampling = p2pi_sgd_finish_begin(self->samples.finish, self->facts.tree_size, self->sum);
    return p2pi_arena_status(self->arena);
}

bool
p2pi_samples_begin(p2pi_judge *self, bool draws)
{
    const p2pi_sampling_order order = self->s->request.sampling;

    if (order.draws == 0)
        return false;
    if (order.is_profile)
        return p2pi_profile_begin(self->samples.profile, p2p_view_of(self->point), order.draws) && draws;
    p2pi_profile_set_base(self->samples.profile, p2p_view_of(self->point));
    p2pi_moments_begin(self->samples.moments, order.draws);
    return draws;
}

p2p_view
p2pi_samples_point(const p2pi_judge *self)
{
    return p2p_view_of(self->s->request.sampling.is_profile ? self->samples.profile->point : self->point);
}

bool
p2pi_samples_take(p2pi_judge *self, p2p_view g)
{
    if (self->samples.residual != NULL)
        return p2pi_sampled_residual_take(self->samples.residual, g);
    return self->s->request.sampling.is_profile ? p2pi_profile_take(self->samples.profile, g)
                                                : p2pi_moments_take(self->samples.moments, g, self->problem->weight);
}

/* The sites can only return the point that they have scored last. */
bool
p2pi_samples_conclude(p2pi_judge *self)
{
    p2pi_point_request *request = &self->s->request;
    const bool was_scored = !request->is_auxiliary;

    if (request->sampling.draws == 0 || self->samples.finish == NULL)
        return false;
    request->sampling = p2pi_sgd_finish_take(self->samples.finish, self->facts.contributors, self->sum);
    request->is_auxiliary = request->sampling.draws > 0;
    return request->is_auxiliary || !was_scored;
}
