/*
 * The post of a site at the end of a robust run. It is an array of numbers, which are sums over the rows of the site:
 *
 *     the head       the entries P2PI_POST_*
 *     the means      of the labels (constant_loss.h). A game has x - x_0 here
 *     the gradient   not in the test of the losses
 *     the matrix     the factor R of the Hessian R'R (hessian_factor.h), or the Jacobian of a game row by row
 *
 * A factor cannot describe a Hessian that is asymmetric or indefinite. It also keeps twice as many digits of a flat
 * direction. The Hessian of a column with the values 1e9 + N(0, 1) would be singular in doubles.
 */
#ifndef P2PI_SITE_STATS_H
#define P2PI_SITE_STATS_H

#include "core/problem/labels.h"

/** The ways from the posts to the figure. set_error.h and loss_test.h have their formulas. */
typedef enum {
    P2PI_BY_LOSSES,
    P2PI_BY_SQUARES,  /* a bound */
    P2PI_BY_LOGISTIC, /* a bound, once the sites have confirmed its steps (row_terms.h) */
    P2PI_BY_NEWTON,   /* an estimate */
    P2PI_BY_JACOBIAN  /* an estimate for a game */
} p2pi_certificate_kind;

/** It is equal at all nodes. */
typedef struct {
    p2pi_certificate_kind kind;
    size_t dim, means; /* entries of x, and of the means */
    p2pi_label_loss loss;
    double width;     /* of that loss */
    double l1;        /* weight of the 1-norm in the loss of one row */
    size_t penalised; /* the first entries of x, which that norm includes */
} p2pi_site_stats_shape;

enum {
    P2PI_STATS_WEIGHT, /* of the site: usually its rows */
    P2PI_STATS_LOSS,   /* at x, with the penalty */
    P2PI_STATS_SLACK,  /* the loss of the rows that the gradient and the matrix leave out */
    P2PI_STATS_MASS,   /* the weight of the means */
    P2PI_STATS_BASE,   /* the loss of the own best constant, as far as the means lack it. Without labels: at x_0 */
    P2PI_STATS_MEANS
};

/** The posts on which the nodes have agreed. */
typedef struct {
    const p2pi_site_stats_shape *shape;
    const double *x;                /* only a 1-norm needs it */
    const double *const *all_stats; /* by site; NULL: it is missing */
    size_t sites, f;                /* more than 3 f sites */
    double limit;
} p2pi_all_stats;

/** A model with the same loss as the constant does not beat it, so the limit of the losses is strict. */
static inline bool
p2pi_error_bound_meets(const p2pi_all_stats *all, double error_bound)
{
    return all->shape->kind == P2PI_BY_LOSSES ? error_bound < all->limit : error_bound <= all->limit;
}

static inline size_t
p2pi_site_stats_gradient_at(const p2pi_site_stats_shape *shape)
{
    return P2PI_STATS_MEANS + shape->means;
}

static inline size_t
p2pi_site_stats_matrix_at(const p2pi_site_stats_shape *shape)
{
    return p2pi_site_stats_gradient_at(shape) + (shape->kind != P2PI_BY_LOSSES ? shape->dim : 0);
}

/** Returns the entries of the matrix. */
size_t p2pi_site_stats_matrix_size(const p2pi_site_stats_shape *shape);
/** Returns the entries of a post. Each has 8 bytes in a message. */
size_t p2pi_site_stats_size(const p2pi_site_stats_shape *shape);

/** Read any bytes. Returns false if no honest site can have written them. `stats` is then undefined. */
bool p2pi_site_stats_read(const p2pi_site_stats_shape *shape, const uint8_t *bytes, size_t len, double *stats);

#endif
