#include "site_tables.h"

#include "random_choice.h"

#include <stdio.h>

const char *const feature_names[FEATURES] = { "age", "dose", "weight" };

void
table_draw(site_table *self, p2p_random *random)
{
    double slope[FEATURES], shift[FEATURES];

    self->rows = (size_t)between(random, 10, ROWS_MAX);
    for (size_t k = 0; k < FEATURES; k++) {
        slope[k] = below(random, 4) - 1;
        shift[k] = below(random, 1);
    }
    for (size_t i = 0; i < self->rows; i++) {
        self->y[i] = below(random, 1);
        for (size_t k = 0; k < FEATURES; k++) {
            self->a[i][k] = below(random, 2) - 1.5 + shift[k];
            self->y[i] += slope[k] * self->a[i][k];
        }
    }
}

void
table_edit(site_table *self, p2p_random *random)
{
    if (self->rows > 20 && below(random, 1) < 0.3)
        self->rows -= self->rows / 4;
    else
        for (size_t i = 0; i < self->rows; i += 3)
            self->y[i] += 1 + below(random, 1);
}

p2p_status
table_write(const site_table *self, const char *path)
{
    FILE *file = fopen(path, "w");

    if (file == NULL)
        return p2p_fail(P2P_EIO, "%s: cannot be written", path);
    for (size_t k = 0; k < FEATURES; k++)
        fprintf(file, "%s,", feature_names[k]);
    fputs("y\n", file);
    for (size_t i = 0; i < self->rows; i++) {
        for (size_t k = 0; k < FEATURES; k++)
            fprintf(file, "%.17g,", self->a[i][k]);
        fprintf(file, "%.17g\n", self->y[i]);
    }
    return fclose(file) == 0 ? P2P_OK : p2p_fail(P2P_EIO, "%s: cannot be written", path);
}

static double
dot(const double *a, const double *b)
{
    double sum = 0;

    for (size_t k = 0; k < FEATURES; k++)
        sum += a[k] * b[k];
    return sum;
}

static double
rows_of(const site_table *const *tables, size_t count)
{
    size_t rows = 0;

    for (size_t t = 0; t < count; t++)
        rows += tables[t]->rows;
    return (double)rows;
}

double
tables_value(const site_table *const *tables, size_t count, const double *x)
{
    double squares = 0;

    for (size_t t = 0; t < count; t++)
        for (size_t i = 0; i < tables[t]->rows; i++)
            squares += pow(dot(tables[t]->a[i], x) - tables[t]->y[i], 2);
    return (squares / rows_of(tables, count) + TABLE_LAMBDA * dot(x, x)) / 2;
}

/* Gauss-Jordan elimination. The matrix is positive definite, so it needs no pivoting. */
static void
solve(double system[FEATURES][FEATURES + 1], double *x)
{
    for (size_t k = 0; k < FEATURES; k++)
        for (size_t j = 0; j < FEATURES; j++) {
            const double factor = j != k ? system[j][k] / system[k][k] : 0;

            for (size_t l = 0; l <= FEATURES; l++)
                system[j][l] -= factor * system[k][l];
        }
    for (size_t k = 0; k < FEATURES; k++)
        x[k] = system[k][FEATURES] / system[k][k];
}

double
tables_minimum(const site_table *const *tables, size_t count)
{
    double system[FEATURES][FEATURES + 1] = { { 0 } }, x[FEATURES];

    for (size_t j = 0; j < FEATURES; j++) {
        system[j][j] = TABLE_LAMBDA * rows_of(tables, count);
        for (size_t t = 0; t < count; t++)
            for (size_t i = 0; i < tables[t]->rows; i++)
                for (size_t k = 0; k <= FEATURES; k++)
                    system[j][k] += tables[t]->a[i][j] * (k < FEATURES ? tables[t]->a[i][k] : tables[t]->y[i]);
    }
    solve(system, x);
    return tables_value(tables, count, x);
}
