/*
 * Implicit standardisation of features. Methods converge slowly if the columns of a data set differ in scale or lie
 * far from 0. A column of calendar years, for example, is nearly a multiple of the column of ones, so its weight and
 * the intercept form a very flat direction. The method therefore works on z, where
 *
 *     x = C S z,   gradient in z = S C' gradient in x
 *
 * The diagonal matrix S holds the scales, which are powers of 2. C accounts for the column means m: it keeps the
 * weights w and maps the intercept b of the centred columns to b - m'w. The data are never modified, so sparse rows
 * stay sparse. A prox that ignores the intercepts is unaffected by C. The driver and the convergence checks see only
 * x.
 *
 * The default SGD also adds an origin to x, which sets the last intercepts to the best constant prediction. Its
 * default initial point is a value of z, so training starts from that constant, and labels near 1e4 give the same
 * steps as labels near 0.
 *
 * Source: Friedman, Hastie, Tibshirani, J. Stat. Softw. 33(1), 2010, section 2.3.
 */
#ifndef P2PI_SCALES_H
#define P2PI_SCALES_H

#include <p2popt/problem.h>

typedef struct {
    size_t feature;
    double mean;
} p2pi_centre;

/**
 * It is equal at all nodes. With centres, x begins with the weights of each output, and then has their intercepts.
 */
typedef struct {
    const double *factors; /* S. NULL: it is the identity, and `first` is the dimension */
    size_t first;          /* the factors before this entry are 1, as for all words of a text */
    const p2pi_centre *centres;
    size_t centre_count; /* 0: C is the identity */
    size_t outputs, features;
    /* Only the differences of the outputs count, as in softmax. C then keeps the sum of the intercepts. */
    bool is_relative;
    const double *origin; /* of the last entries of x */
    size_t origin_count;  /* 0: there is no origin */
} p2pi_scales;

/** x = C S z + origin. x has the type of z, and may be z. */
void p2pi_scales_to_x(const p2pi_scales *self, p2p_view z, p2p_vec x);
/** The inverse, in place. */
void p2pi_scales_to_z(const p2pi_scales *self, p2p_vec x);
/** Turn the gradient in x into the one in z. */
void p2pi_scales_pull(const p2pi_scales *self, p2p_vec g);

/** Returns the factor of entry k. It is 1 if self is NULL. */
static inline double
p2pi_scales_factor(const p2pi_scales *self, size_t k)
{
    return self != NULL && k >= self->first ? self->factors[k] : 1;
}

/** Returns the least factor. It is 1 if self is NULL. */
double p2pi_scales_min(const p2pi_scales *self, size_t dim);
/** Add the origin to x. */
void p2pi_scales_add_origin(const p2pi_scales *self, p2p_vec x);

/* ---- C alone, for a preconditioner with its own scaling. If self is NULL, C is the identity */

/** v = C v */
void p2pi_scales_uncentre(const p2pi_scales *self, p2p_vec v);
/** v = C^-1 v */
void p2pi_scales_centre(const p2pi_scales *self, p2p_vec v);
/** g = C' g */
void p2pi_scales_centre_gradient(const p2pi_scales *self, p2p_vec g);

/* ---- any diagonal */

/** out = diag(factors) v. out has the type of v, and may be v. */
void p2pi_scales_multiply(const double *factors, p2p_view v, p2p_vec out);
/** z = diag(factors)^-1 x. z may be x, or have another type. */
void p2pi_scales_divide(const double *factors, p2p_view x, p2p_vec z);

#endif
