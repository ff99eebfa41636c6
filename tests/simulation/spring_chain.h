/*
 * A quadratic test problem with a known solution: a chain of springs under a load. Its matrix is tridiagonal, so
 * Gaussian elimination solves it in linear time and independently of the library.
 */
#ifndef SPRING_CHAIN_H
#define SPRING_CHAIN_H

#include <p2popt/vector.h>

enum { CHAIN_DIM_MAX = 2100 };

typedef struct {
    size_t dim;
    double ridge; /* a multiple of the identity in the matrix, which is also the strong convexity constant */
    double skew;  /* a multiple of a skew-symmetric matrix; 0 for a minimisation */
    double stiffness[CHAIN_DIM_MAX + 1]; /* of the spring between entries k - 1 and k; 0 at both ends */
    double load[CHAIN_DIM_MAX];
} spring_chain;

/** Entry k of the product of the matrix with x. Subtracting the load gives the gradient. */
double chain_force(const spring_chain *c, const double *x, size_t k);
/** Store the point at which the forces equal the load in x. */
void chain_solve(const spring_chain *c, double *x);
/** f(x) - f*, where `solution` is the result of chain_solve. */
double chain_excess_loss(const spring_chain *c, const double *solution, p2p_view x);

#endif
