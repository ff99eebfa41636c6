/* The units of ADMM's budgets, and the claims from which they follow. See admm_units.h. */
#include "core/method/gossip/admm_units.h"

#include <math.h>
#include <string.h>

size_t
p2pi_admm_claims_size(size_t budgets)
{
    return budgets > 1 ? (sizeof(p2pi_admm_claims) + budgets * sizeof(p2pi_admm_weight)) / sizeof(double) : 0;
}

static size_t
count_of(const p2pi_admm_units *self)
{
    return p2pi_admm_claims_size(self->budgets);
}

bool
p2pi_admm_units_apply(const p2pi_admm_units *self)
{
    for (size_t k = 0; count_of(self) > 0 && k < self->budgets; k++)
        if (self->claims->weights[k].above > 0)
            return true;
    return false;
}

/* A budget that no node has measured gets the weight `w`. */
static void
derive(p2pi_admm_units *self, const p2pi_admm_claims *from, double w)
{
    for (size_t k = 0; k < self->budgets; k++)
        self->of[k] = 1 / sqrt(from->weights[k].above > 0 ? p2pi_admm_agreed_weight(&from->weights[k]) : w);
}

void
p2pi_admm_units_measure(p2pi_admm_units *self, p2p_problem *problem, double w, double *work)
{
    if (count_of(self) == 0)
        return;
    p2pi_admm_find_budget_weights(problem, self->own->weights, self->of, work);
    derive(self, self->own, w);
    self->own->length = p2pi_admm_find_length(problem, 0, self->budgets, 1, self->of, work);
}

/* Returns true if that has changed the claims. */
static bool
take_maxima(p2pi_admm_units *self, const double *other)
{
    double *claims = (double *)self->claims;
    bool has_changed = false;

    for (size_t i = 0; i < count_of(self); i++) {
        has_changed |= other[i] > claims[i];
        claims[i] = fmax(claims[i], other[i]);
    }
    return has_changed;
}

/* A budget with a claim has its unit already, and a new measurement would only cost the warm start. */
static bool
has_outlier(const p2pi_admm_units *self, double w)
{
    for (size_t k = 0; k < self->budgets; k++) {
        const p2pi_admm_weight *own = &self->own->weights[k];

        if (self->claims->weights[k].above == 0 && own->above > 0 &&
            p2pi_admm_weights_differ(p2pi_admm_agreed_weight(own), w))
            return true;
    }
    return false;
}

bool
p2pi_admm_units_begin(p2pi_admm_units *self, double w)
{
    const bool has_changed =
        count_of(self) > 0 && has_outlier(self, w) && take_maxima(self, (const double *)self->own);

    for (size_t k = 0; k < self->budgets; k++)
        self->of[k] = 1;
    if (p2pi_admm_units_apply(self))
        derive(self, self->claims, w);
    return has_changed;
}

static bool
are_valid(const p2pi_admm_units *self, const p2pi_admm_claims *theirs)
{
    for (size_t k = 0; k < self->budgets; k++)
        if (!p2pi_admm_weight_is_valid(&theirs->weights[k]))
            return false;
    return isfinite(theirs->length);
}

bool
p2pi_admm_units_merge(p2pi_admm_units *self, const double *theirs, double w)
{
    if (count_of(self) == 0 || !are_valid(self, (const p2pi_admm_claims *)theirs) || !take_maxima(self, theirs))
        return false;
    take_maxima(self, (const double *)self->own);
    p2pi_admm_units_begin(self, w);
    return true;
}

bool
p2pi_admm_units_match(const p2pi_admm_units *self, const double *theirs)
{
    return memcmp(self->claims, theirs, count_of(self) * sizeof *theirs) == 0;
}
