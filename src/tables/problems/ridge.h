/*
 * Ridge regression on one-hot class labels: W = argmin sum_j |W h_j - e_{y_j}|^2 + lambda sum_c sum_k d_k W_ck^2. It
 * is solved by singular value decomposition, so the cost is quadratic only in the smaller of the row and column
 * counts.
 */
#ifndef P2PI_RIDGE_H
#define P2PI_RIDGE_H

#include <p2popt/status.h>
#include <stddef.h>
#include <stdint.h>

typedef struct {
    size_t rows, cols, classes;
    const double *h;        /* rows x cols */
    const uint32_t *labels; /* of the rows */
    const double *decay;    /* d, above 0 */
} p2pi_ridge;

/** w, classes x cols. P2P_ENOMEM. */
p2p_status p2pi_ridge_solve(const p2pi_ridge *self, double lambda, double *w);
/** The lambda of 2^-10 .. 2^5 whose errors on each fourth of the rows, left out in turn, are least. P2P_ENOMEM. */
p2p_status p2pi_ridge_choose(const p2pi_ridge *self, double *lambda);

#endif
