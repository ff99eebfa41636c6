/* Creates, releases and resumes the parts of a judge. Only this file knows all kinds of check (check_kind.h). */
#include "core/judge/kinds/check_kinds.h"
#include "core/judge/kinds/descent_attempts.h"
#include "core/judge/kinds/final_samples.h"
#include "core/judge/kinds/krylov_attempts.h"
#include "core/judge/kinds/lbfgs_finish.h"
#include "core/judge/kinds/newton_attempts.h"
#include "core/judge/kinds/proximal_finish.h"
#include "core/judge/kinds/stationary_points.h"
#include "core/judge/kinds/walk_search.h"

static const p2pi_check_kind *
kind_of(const p2pi_judge *self)
{
    if (p2pi_check_is_final(self))
        return &p2pi_final_check;
    if (p2pi_check_is_local(self))
        return &p2pi_check_of_local_variables;
    return self->vi != NULL ? &p2pi_check_of_vi : &p2pi_check_of_minimisation;
}

p2pi_judge *
p2pi_judge_new(const p2pi_judge_setting *setting)
{
    p2pi_judge *self = p2pi_check_state_new(setting);

    if (self == NULL)
        return NULL;
    self->kind = kind_of(self);
    self->store = p2pi_precond_store_new(self);
    self->fallback = p2pi_fallback_point_new(self->arena);
    self->newton = p2pi_newton_attempts_new(self->arena);
    self->krylov = p2pi_krylov_attempts_new(self->arena);
    self->descent = p2pi_descent_attempt_new(self->arena);
    self->stationary = p2pi_stationary_points_new(self->arena);
    self->walks = p2pi_walk_search_new(self->arena);
    p2pi_convexity_test_init(self);
    if (p2pi_check_is_final(self)) {
        self->final = p2pi_final_evaluations_new(self->arena, setting->validation);
        self->finish = p2pi_proximal_finish_new(self);
        p2pi_samples_init(self);
        self->lbfgs_finish = p2pi_lbfgs_finish_new(self);
    }
    return p2pi_arena_status(self->arena) == P2P_OK ? self : NULL;
}

void
p2pi_judge_clear(p2pi_judge *self)
{
    p2pi_attempt_release(self);
    p2pi_krylov_release(self);
    p2pi_stationarity_release(self);
    p2pi_stationarity_start_over(self);
    p2pi_descent_release(self);
    p2pi_walk_start_over(self);
    p2pi_check_release_walker(self);
}

p2p_status
p2pi_judge_take_over(p2pi_judge *self, const p2pi_check_facts *facts, const p2pi_judge *first, p2p_view x)
{
    self->history_start = -(double)facts->round; /* those rounds count for the budgets of attempts and tests */
    self->s->sketched_at = facts->round;
    P2P_TRY(p2pi_judge_start(self, x));
    if (self->start.dim > 0 && first != NULL)
        p2p_vec_copy(self->start, p2p_view_of(first->start));
    return P2P_OK;
}

void *
p2pi_judge_memory(p2pi_judge *self, size_t *bytes)
{
    self->s->noise = self->problem->noise.accepted;
    *bytes = p2pi_check_progress_bytes(self);
    return self->s;
}

/*
 * The data may have changed since the checkpoint, so its gradients must not produce a verdict. The sums from which a
 * variational inequality builds its preconditioner stay usable, so that the run follows the same trajectory: they
 * produce no verdict, and the next cycle corrects any effect of changed data. An application-driven loop is excluded
 * because it may not have supplied its terms before the checkpoint. A descent attempt is lost.
 * Test: "measured step sizes resume with the same bytes" in tests/swarm/games.sh.
 */
bool
p2pi_judge_resume(p2pi_judge *self)
{
    p2pi_check_progress *s = self->s;

    self->problem->noise.accepted = s->noise;
    s->request.is_trip = s->request.rests = false;
    s->request.sampling = (p2pi_sampling_order){ 0 };
    s->heard = s->found = (p2pi_findings){ 0 };
    s->bound = NAN;
    s->nodes = 0;
    s->has_ray = false;
    return self->vi != NULL && s->request.measures && !(self->flags & P2PI_CHECKS_APP_LOOP);
}
