/* The optimality conditions of the budgets. See budget_sums.h. */
#include "core/problem/budget_sums.h"

#include "core/problem/spans.h"

#include <math.h>
#include <string.h>

void
p2pi_budget_sums_set(p2pi_budget_sums *self, const p2p_coupled_definition *f, const double *x,
                     const double *estimates, const double *prices)
{
    for (size_t k = 0; k < f->budgets; k++)
        self[k] = (p2pi_budget_sums){ .excess = x[k] - f->budget_shares[k],
                                      .use = fabs(x[k]),
                                      .low = fmin(estimates[k], prices[k]),
                                      .high = fmax(estimates[k], prices[k]) };
}

void
p2pi_budget_sums_add(p2pi_budget_sums *self, size_t count, const void *other)
{
    for (size_t k = 0; k < count; k++) {
        p2pi_budget_sums term;

        memcpy(&term, (const char *)other + k * sizeof term, sizeof term);
        self[k].excess += term.low <= term.high ? term.excess : NAN;
        self[k].use += term.use;
        self[k].change += term.change;
        self[k].low = fmin(self[k].low, term.low);
        self[k].high = fmax(self[k].high, term.high);
    }
}

p2pi_budget_floors
p2pi_budget_floors_of(p2pi_budget_floors all, size_t k)
{
    return (
        p2pi_budget_floors){ .use = all.use * all.units[k], .price = all.price / all.units[k], .error = all.error };
}

/*
 * Returns the magnitude with which the excess is compared. Without a price, the excess or slack serves as the change.
 * As with the offset of a variable (spans.h), only a narrow change counts, and only until the excess is noise.
 * Test: test_a_base_load_does_not_loosen_a_budget.
 */
static double
span_of(const p2pi_budget_sums *b, p2pi_budget_floors least)
{
    if (b->use <= least.use || fabs(b->excess) <= least.error * b->use)
        return fmax(b->use, least.use);
    return fmin(b->use, fmax(b->change, fabs(b->excess)) / P2PI_NARROW_SPAN);
}

/* The negligible price stems from the negligible use, and shrinks with it. The reported price of an inequality is never negative, so a negative estimate shows as a disagreement. */
double
p2pi_budget_sums_residual(const p2pi_budget_sums *self, const p2p_coupled_definition *f, p2pi_budget_floors floors)
{
    double largest = 0;

    for (size_t k = 0; k < f->budgets; k++) {
        const p2pi_budget_sums *b = &self[k];
        const p2pi_budget_floors least = p2pi_budget_floors_of(floors, k);
        const double price = fmax(fabs(b->low), fabs(b->high));
        const double span = span_of(b, least), least_price = least.price * fmin(span / least.use, 1);
        const double excess = b->excess / span;
        const double unused = k < f->equalities ? -excess : fmin(-excess, price / least_price);

        if (isnan(b->excess) || !isfinite(b->use + price))
            return INFINITY;
        largest = fmax(largest, fmax(fmax(excess, unused), (b->high - b->low) / fmax(price, least_price)));
    }
    return largest;
}
