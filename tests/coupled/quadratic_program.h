/* Minimise x'Hx/2 + c'x subject to G x <= h: the local solver of the test problems. */
#ifndef QUADRATIC_PROGRAM_H
#define QUADRATIC_PROGRAM_H

#include <p2popt/status.h>
#include <stddef.h>

enum { PROGRAM_DIM = 40, PROGRAM_ROWS = 64 };

typedef struct {
    size_t dim, rows;
    double H[PROGRAM_DIM][PROGRAM_DIM], c[PROGRAM_DIM];
    double G[PROGRAM_ROWS][PROGRAM_DIM], h[PROGRAM_ROWS];
} quadratic_program;

/** `solve` of p2p_coupled_definition. */
p2p_status quadratic_program_solve(void *program, const double *w, const double *t, double *x);

#endif
