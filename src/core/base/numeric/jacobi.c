/* Source: Golub, Van Loan, Matrix Computations, 4th edition, section 8.5. */
#include "core/base/numeric/jacobi.h"

#include <math.h>

/*
 * Applies a Givens rotation to two rows or columns of a matrix, which start at x and x + other with the stride
 * `step`.
 */
static void
rotate(size_t n, double *x, size_t step, size_t other, double c, double s)
{
    for (size_t k = 0; k < n; k++, x += step) {
        const double p = x[0], q = x[other];

        x[0] = c * p - s * q;
        x[other] = s * p + c * q;
    }
}

/* Make a_pq zero. */
static void
annihilate(size_t n, double *a, double *v, size_t p, size_t q)
{
    const double t2 = (a[q * n + q] - a[p * n + p]) / (2 * a[p * n + q]);
    const double t = (t2 >= 0 ? 1 : -1) / (fabs(t2) + sqrt(t2 * t2 + 1)), c = 1 / sqrt(t * t + 1), s = t * c;

    rotate(n, a + p, n, q - p, c, s);           /* columns */
    rotate(n, a + p * n, 1, (q - p) * n, c, s); /* rows */
    rotate(n, v + p * n, 1, (q - p) * n, c, s);
}

bool
p2pi_jacobi_sweep(size_t n, double *a, double *vectors, double threshold)
{
    bool has_rotated = false;

    for (size_t p = 0; p < n; p++)
        for (size_t q = p + 1; q < n; q++)
            if (fabs(a[p * n + q]) > threshold) {
                annihilate(n, a, vectors, p, q);
                has_rotated = true;
            }
    return has_rotated;
}
