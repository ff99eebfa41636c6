/*
 * Constructors of the convergence checks. They select the kind (check_kind.h) from the problem and the flags, so that
 * checker.c does not depend on any particular kind.
 */
#include "core/node/checks/check_state.h"

static const p2pi_check_kind *
kind_of(const p2pi_checker *self)
{
    if (p2pi_check_is_final(self))
        return &p2pi_last_check;
    if (p2pi_check_is_local(self))
        return &p2pi_check_of_local_variables;
    return self->game != NULL ? &p2pi_check_of_game : &p2pi_check_of_minimisation;
}

p2pi_checker *
p2pi_checker_new(const p2pi_node_state *node, p2pi_outbox *outbox, p2p_problem *problem, unsigned flags)
{
    p2pi_checker *self = p2pi_check_state_new(node, outbox, problem, flags);

    if (self == NULL)
        return NULL;
    self->kind = kind_of(self);
    p2pi_check_review_repair(self);
    return self;
}

p2pi_checker *
p2pi_checker_new_last(const p2pi_node_state *node, p2pi_outbox *outbox, p2p_problem *problem, p2p_problem *validation)
{
    p2pi_checker *self = p2pi_checker_new(node, outbox, problem, P2PI_CHECKS_FINAL);

    if (self != NULL)
        self->scores.validation = validation;
    return self;
}
