/* Gram-Schmidt with reorthogonalisation. A row's leverage is its squared norm in the orthonormal basis. */
#include "tables/disclosure/leverages.h"

#include "core/base/numeric/double_vectors.h"
#include "tables/statistics/triangular.h"

#include <math.h>
#include <p2popt/vector.h>

/* Rounding can explain a remainder of this fraction of a column, so the test ignores it. */
static const double negligible = 1e-9;
/* The factor has such a remainder with this gain. The noise that follows from the factor then covers it. */
static const double cover = 1e3;

typedef struct p2pi_unit_column {
    size_t index;
    const double *values;
    struct p2pi_unit_column *next;
} unit_column;

static double
norm_of_remainder(const p2pi_leverages *self)
{
    return sqrt(p2p_vec_dot(view(self->rows, self->remainder), view(self->rows, self->remainder)));
}

/*
 * Returns the largest entry. The squares of the copy neither overflow nor vanish, whatever the unit of the column is.
 */
static double
copy_scaled(const p2pi_leverages *self, const double *column)
{
    double largest = 0;

    for (size_t j = 0; j < self->rows; j++)
        largest = fmax(largest, fabs(column[j]));
    for (size_t j = 0; j < self->rows; j++)
        self->remainder[j] = largest > 0 ? column[j] / largest : 0;
    return largest;
}

static void
project(const p2pi_leverages *self, double scale, double *coefficients)
{
    for (const unit_column *unit = self->units; unit != NULL; unit = unit->next) {
        const double c = p2p_vec_dot(view(self->rows, unit->values), view(self->rows, self->remainder));

        p2p_vec_axpy((p2p_vec){ self->remainder, self->rows, P2P_F64 }, -c, view(self->rows, unit->values));
        if (coefficients != NULL)
            coefficients[unit->index] += scale * c;
    }
}

static p2p_status
keep_remainder(p2pi_leverages *self, double norm)
{
    unit_column *unit = p2pi_arena_take(self->arena, sizeof *unit);

    if (unit == NULL)
        return P2P_ENOMEM;
    for (size_t j = 0; j < self->rows; j++) {
        self->remainder[j] /= norm;
        self->of_rows[j] += self->remainder[j] * self->remainder[j];
    }
    *unit = (unit_column){ self->columns, self->remainder, self->units };
    self->units = unit;
    self->remainder = NULL;
    return P2P_OK;
}

p2p_status
p2pi_leverages_add(p2pi_leverages *self, const double *column, double *factor)
{
    double *coefficients = factor != NULL ? factor + p2pi_triangle(self->columns) : NULL;
    double scale, least, rest;

    if (self->of_rows == NULL)
        self->of_rows = p2pi_arena_array(self->arena, self->rows, sizeof(double));
    if (self->remainder == NULL)
        self->remainder = p2pi_arena_array(self->arena, self->rows, sizeof(double));
    if (self->of_rows == NULL || self->remainder == NULL)
        return P2P_ENOMEM;
    scale = copy_scaled(self, column);
    least = negligible * norm_of_remainder(self);
    project(self, scale, coefficients);
    project(self, scale, coefficients);
    rest = norm_of_remainder(self);
    if (coefficients != NULL)
        coefficients[self->columns] = scale * (rest > least ? rest : cover * rest);
    if (!(rest <= least) && keep_remainder(self, rest) != P2P_OK)
        return P2P_ENOMEM;
    self->columns++;
    return P2P_OK;
}
