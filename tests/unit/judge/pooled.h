/*
 * Runs convergence checks on a few judges in one process (core/judge/interface/judge.h), without nodes or messages.
 * There is no method either: a test supplies the iterate that all sites hold in a round, and asserts the decision of
 * site 0, which is the root. Each round is one hop, and a check takes no time unless the test sets `duration`.
 *
 * pool_check performs a whole check. A test that interferes with one calls its steps instead:
 *
 *     pool_copy, pool_choose, and then pool_sum and pool_decide for as long as the action is P2PI_EVALUATE
 */
#ifndef POOLED_H
#define POOLED_H

#include "core/judge/interface/judge.h"
#include "core/judge/interface/terms.h"
#include "runner.h"

#include <p2popt/coupled.h>

enum {
    POOL_SITES_MAX = 5,
    POOL_DIM_MAX = P2PI_MATRIX_DIM_MAX,
    SMALL = 8,  /* a dimension at which the checks always use a dense Hessian */
    LARGE = 200 /* one at which they begin with scales, and round their vectors */
};

#define SETTINGS(...) ((const char *const[]){ __VA_ARGS__, NULL })

typedef struct {
    size_t sites;                /* 0: three */
    size_t dim;                  /* 0: SMALL */
    unsigned flags;              /* P2PI_CHECKS_* */
    const char *const *settings; /* names and values in turn. Unless they say otherwise, `rounds` is 100000 */
    /* Its layers are filled in, and `user` points to the site's rank as a size_t. No gradient means pool_gradient. */
    p2p_problem_definition problem;
    const p2p_coupled_definition *coupled; /* replaces `problem` and `dim` */
    double start;                          /* every entry of x_0 */
    double spacing; /* between entries of the solution. Equal ones look like an offset, which tightens the goals */
    bool has_no_attempts; /* prevent Newton and descent attempts, so that the root checks the test's iterates */
} pool_setup;

/** A test may change the first group of members after pool_start. */
typedef struct {
    p2pi_check_facts facts; /* except for the times, the identity of the check, `contributors` and `is_root` */
    p2pi_configuration values;
    p2pi_grant grants[P2PI_FEATURES];
    size_t parent[POOL_SITES_MAX];   /* the tree, at first a star. A parent has a lower rank than its children */
    uint32_t duration;               /* hops from the copy of the iterates to the decisions */
    double centre;                   /* of pool_gradient, at first 100 */
    double residual[POOL_SITES_MAX]; /* of the per-node variables of a coupled problem */

    size_t sites, dim;
    p2pi_judge *judge[POOL_SITES_MAX];
    unsigned points; /* that the current or latest check has evaluated */
    char log[512];   /* the latest line of any judge */
} pool_state;

extern pool_state pool;

/** The gradient of |x - c_i|^2 / 2. The solution is the mean of the c_i, whose entry k is centre + k spacing. */
p2p_status pool_gradient(void *rank, p2p_view x, const size_t *idx, size_t count, p2p_vec g);
/** Returns a vector with this value in every entry. The next call overwrites it. */
double *all(double entry);
/** As `all`, for the solution of pool_gradient times this factor. */
double *solution_times(double factor);

/** Replace any earlier pool. */
void pool_start(pool_setup setup);
void pool_clear(void);
/** Returns a test case of `suite` that calls pool_clear after each test. */
TCase *pool_case(Suite *suite, const char *name);

/** Finish this round, with the iterate x at all sites. */
void pool_round(uint32_t round, const double *x);
/** The same, and begin the sums with copies of x. */
void pool_copy(uint32_t round, const double *x);
/** Merge the copies, and let the root choose the point. */
p2pi_decision pool_choose(void);
/** Compute the terms of all sites at the point of a decision, and merge them along the tree. */
void pool_sum(p2pi_decision decision);
/** Let the root decide on these sums, and pass its preconditioner and any result to all sites. */
p2pi_decision pool_decide(void);
/** Returns the last decision of a check that copies x in this round. */
p2pi_decision pool_check(uint32_t round, const double *x);

/** Returns the facts as this site would see them now. */
p2pi_check_facts pool_facts(size_t site);
/** Returns the details of a site's sums, which the caller frees. */
uint8_t *pool_details(size_t site, p2pi_terms_layout *layout, size_t *bytes);
/** Install a preconditioner at the sites from rank `first` on. */
void pool_adopt(size_t first, const p2pi_precond_head *precond);
/** Return the root's newest preconditioner, and an entry of its latest point. */
const p2pi_precond *pool_precond(void);
double pool_point(size_t entry);

#endif
