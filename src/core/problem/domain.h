/*
 * The feasible set Z of a variational inequality, or the regulariser of a composite problem. It is either one
 * proximal map for the whole vector or a product with one map per layer, as in "simplex|(box:lo=-1,hi=1)". Individual
 * entries may also have bounds.
 */
#ifndef P2PI_DOMAIN_H
#define P2PI_DOMAIN_H

#include "core/base/arena.h"
#include "core/problem/bounded_simplex.h"
#include "core/problem/prox.h"

#include <p2popt/problem.h>

typedef struct {
    p2pi_prox prox;
    p2pi_limits limits; /* p2pi_prox_limits, cached for loops over the entries */
    size_t offset, dim;
    p2pi_bounded_simplex simplex; /* lower is NULL unless the part is a simplex with bounds */
} p2pi_domain_part;

/** All members are 0 without a set. The arrays belong to an arena. */
typedef struct {
    size_t count;
    bool active;  /* some part has a set or a regulariser, or some entry has a bound */
    bool bounded; /* the whole set is bounded, and there is no regulariser */
    p2pi_domain_part *parts;
    double *lower, *upper; /* for each entry of the vector; NULL: no entry has a bound */
} p2pi_domain;

/** The help text of an option whose value is a set. */
#define P2PI_DOMAIN_HELP "feasible set: one for all entries, or one per layer as in (simplex|ball:r=2)"

/**
 * @param layers count of them, one after the other: what the parts of a product stand for.
 * @return P2P_EPARSE, P2P_EINVAL: the message says what is allowed; P2P_ENOMEM.
 */
p2p_status p2pi_domain_parse(p2pi_domain *out, p2pi_arena *arena, const char *text, size_t count,
                             const p2p_layer *layers);
/** Add the bounds of p2p_problem_definition to a parsed domain. P2P_EINVAL, P2P_ENOMEM. */
p2p_status p2pi_domain_set_bounds(p2pi_domain *self, p2pi_arena *arena, const double *lower, const double *upper);

/** Returns the part that contains entry k. The domain must have parts. */
static inline const p2pi_domain_part *
p2pi_domain_part_at(const p2pi_domain *domain, size_t k)
{
    size_t first = 0;
    size_t end = domain->count;

    while (end - first > 1) {
        const size_t middle = (first + end) / 2;

        if (domain->parts[middle].offset <= k)
            first = middle;
        else
            end = middle;
    }
    return &domain->parts[first];
}

void p2pi_domain_apply(const p2pi_domain *self, double step, p2p_vec x);
/** As p2pi_domain_apply for one part, without the bounds of other sets than a simplex. x has only its entries. */
void p2pi_domain_apply_part(const p2pi_domain_part *part, double step, p2p_vec x);
/** The sum of the regularisers at x; sets count 0. */
double p2pi_domain_value(const p2pi_domain *self, p2p_view x);
/** The least g'w over the points w of a bounded set. */
double p2pi_domain_lowest(const p2pi_domain *self, p2p_view g);

#endif
