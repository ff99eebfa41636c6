/* The functions of dense.h with the same names, for a process without OpenBLAS. */
#ifndef P2PI_DENSE_PLAIN_H
#define P2PI_DENSE_PLAIN_H

#include "core/base/dense/dense.h"

void p2pi_plain_multiply(p2p_dtype type, size_t m, size_t n, size_t k, p2pi_dense_factor a, p2pi_dense_factor b,
                         p2pi_dense_product c);
bool p2pi_plain_solve(size_t n, double *a, double *b, int *pivots);
bool p2pi_plain_factorise(size_t n, double *a, int *pivots);
void p2pi_plain_substitute(size_t n, const double *factors, const int *pivots, double *b);
bool p2pi_plain_solve_positive(size_t n, double *a, double *b);

#endif
