/*
 * With H + diag(w) = L L' and y = L'x, the program is a projection onto a polyhedron. The dual active-set method finds it.
 * Source: Goldfarb, Idnani, Math. Programming 27, 1983.
 */
#include "quadratic_program.h"

#include <math.h>
#include <string.h>

typedef struct {
    size_t dim, rows, active;
    double L[PROGRAM_DIM][PROGRAM_DIM], y[PROGRAM_DIM];
    double normal[PROGRAM_ROWS][PROGRAM_DIM], limit[PROGRAM_ROWS]; /* of length 1 */
    size_t row[PROGRAM_DIM];                                       /* the active ones */
    double multiplier[PROGRAM_DIM];
    double Q[PROGRAM_DIM + 1][PROGRAM_DIM],
        R[PROGRAM_DIM + 1][PROGRAM_DIM + 1]; /* their normals are the rows of R Q */
} projection;

static double
dot(size_t dim, const double *a, const double *b)
{
    double sum = 0;

    for (size_t k = 0; k < dim; k++)
        sum += a[k] * b[k];
    return sum;
}

static void
add(size_t dim, double *to, double factor, const double *v)
{
    for (size_t k = 0; k < dim; k++)
        to[k] += factor * v[k];
}

static void
divide_by_factor(const projection *p, double *v)
{
    for (size_t i = 0; i < p->dim; i++)
        v[i] = (v[i] - dot(i, p->L[i], v)) / p->L[i][i];
}

static void
transform(projection *p, const quadratic_program *f, const double *w, const double *t)
{
    p->dim = f->dim;
    p->rows = f->rows;
    p->active = 0;
    for (size_t i = 0; i < f->dim; i++) {
        for (size_t j = 0; j < i; j++)
            p->L[i][j] = (f->H[i][j] - dot(j, p->L[i], p->L[j])) / p->L[j][j];
        p->L[i][i] = sqrt(f->H[i][i] + w[i] - dot(i, p->L[i], p->L[i]));
        p->y[i] = w[i] * t[i] - f->c[i];
    }
    divide_by_factor(p, p->y);
    for (size_t r = 0; r < f->rows; r++) {
        double *normal = memcpy(p->normal[r], f->G[r], sizeof f->G[r]), length;

        divide_by_factor(p, normal);
        length = sqrt(dot(f->dim, normal, normal));
        for (size_t k = 0; k < f->dim; k++)
            normal[k] /= length;
        p->limit[r] = f->h[r] / length;
    }
}

/* Fill row i of Q and R by Gram-Schmidt. Returns the length of the part of the normal outside the rows before. */
static double
orthogonalise(projection *p, size_t i, size_t row)
{
    memcpy(p->Q[i], p->normal[row], sizeof p->Q[i]);
    for (size_t j = 0; j < i; j++) {
        p->R[i][j] = dot(p->dim, p->Q[j], p->Q[i]);
        add(p->dim, p->Q[i], -p->R[i][j], p->Q[j]);
    }
    p->R[i][i] = sqrt(dot(p->dim, p->Q[i], p->Q[i]));
    for (size_t k = 0; k < p->dim && p->R[i][i] > 0; k++)
        p->Q[i][k] /= p->R[i][i];
    return p->R[i][i];
}

static void
deactivate(projection *p, size_t i)
{
    for (p->active--; i < p->active; i++) {
        p->row[i] = p->row[i + 1];
        p->multiplier[i] = p->multiplier[i + 1];
        orthogonalise(p, i, p->row[i]);
    }
}

/* Returns 0 if the row contradicts the active ones, which only rounding can cause. */
static int
activate(projection *p, size_t row)
{
    for (double multiplier = 0;;) {
        const size_t n = p->active;
        const double length = orthogonalise(p, n, row), excess = dot(p->dim, p->normal[row], p->y) - p->limit[row];
        double step = length > 1e-9 && n < p->dim ? excess / (length * length) : INFINITY, rate[PROGRAM_DIM];
        size_t blocking = n;

        for (size_t i = n; i-- > 0;) {
            rate[i] = p->R[n][i];
            for (size_t j = i + 1; j < n; j++)
                rate[i] -= p->R[j][i] * rate[j];
            rate[i] /= p->R[i][i];
            if (rate[i] > 1e-9 && p->multiplier[i] / rate[i] < step) {
                step = p->multiplier[i] / rate[i];
                blocking = i;
            }
        }
        if (isinf(step))
            return 0;
        add(p->dim, p->y, -step * length, p->Q[n]);
        add(n, p->multiplier, -step, rate);
        multiplier += step;
        if (blocking == n) {
            p->row[p->active] = row;
            p->multiplier[p->active++] = multiplier;
            return 1;
        }
        deactivate(p, blocking);
    }
}

/* Returns p->rows if no row is violated by more than the tolerance. */
static size_t
most_violated(const projection *p, double tolerance)
{
    size_t worst = p->rows;

    for (size_t r = 0; r < p->rows; r++)
        if (dot(p->dim, p->normal[r], p->y) - p->limit[r] > tolerance) {
            tolerance = dot(p->dim, p->normal[r], p->y) - p->limit[r];
            worst = r;
        }
    return worst;
}

p2p_status
quadratic_program_solve(void *program, const double *w, const double *t, double *x)
{
    static projection p;
    double tolerance;
    size_t row, steps = 0;

    transform(&p, program, w, t);
    tolerance = 1e-14 * sqrt(dot(p.dim, p.y, p.y));
    while ((row = most_violated(&p, tolerance)) < p.rows && activate(&p, row))
        if (++steps > 1000)
            return p2p_fail(P2P_EUSER, "the active set cycles");
    for (size_t i = p.dim; i-- > 0;) {
        x[i] = p.y[i] / p.L[i][i];
        add(i, p.y, -x[i], p.L[i]);
    }
    return P2P_OK;
}
