/* The optimality conditions of the budgets. See budget_sums.h. */
#include "core/problem/budget_sums.h"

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
        self[k].low = fmin(self[k].low, term.low);
        self[k].high = fmax(self[k].high, term.high);
    }
}

/* The reported price of an inequality is never negative, so a negative estimate shows as a disagreement. */
double
p2pi_budget_sums_residual(const p2pi_budget_sums *self, const p2p_coupled_definition *f, double least_use,
                          double least_price)
{
    double largest = 0;

    for (size_t k = 0; k < f->budgets; k++) {
        const p2pi_budget_sums *b = &self[k];
        const double price = fmax(fabs(b->low), fabs(b->high));
        const double excess = b->excess / fmax(b->use, least_use);
        const double unused = k < f->equalities ? -excess : fmin(-excess, price / least_price);

        if (isnan(b->excess) || !isfinite(b->use + price))
            return INFINITY;
        largest = fmax(largest, fmax(fmax(excess, unused), (b->high - b->low) / fmax(price, least_price)));
    }
    return largest;
}
