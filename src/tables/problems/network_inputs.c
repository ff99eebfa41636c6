/* Decides whether and how a neural network standardises its inputs (network_inputs.h). */
#include "tables/problems/network_inputs.h"

#include "tables/problems/column_scales.h"

#include <math.h>

/*
 * Binary exponents of a column that suits a network: its root mean square is below 5.7, and its spread is above 0.044.
 * Chosen so that standardised columns, those scaled to [0, 1] or [-1, 1], and the bundled samples lie between them.
 */
enum { SIZE_EXPONENT_MAX = 2, SPREAD_EXPONENT_MIN = -4 };
/* A table with more columns may hold pixels or word frequencies. An image of 6 by 6 pixels exceeds it. */
enum { NARROW_COLUMNS_MAX = 32 };

/*
 * Returns true if a small spread shows that the column has another unit. In a wide table it usually shows a column that
 * is nearly always 0, such as a corner of an image, and the sizes of a CSV file do not count the zeros. However, a mean
 * that exceeds the deviation proves that most values are not 0.
 */
static bool
spread_shows_unit(const p2pi_column_sizes *sizes, const p2pi_column_mean *m)
{
    return sizes->count <= NARROW_COLUMNS_MAX || (m != NULL && m->mean * m->mean > m->variance);
}

/* Returns the mean of feature k, or NULL if it is rare. *next is a cursor in sizes->means, for ascending k. */
static const p2pi_column_mean *
next_mean(const p2pi_column_sizes *sizes, size_t *next, size_t k)
{
    return *next < sizes->mean_count && sizes->means[*next].feature == k ? &sizes->means[(*next)++] : NULL;
}

/* Returns the exponent of the deviation, or for a sparse column that of its values. A constant has P2PI_NO_SIZE. */
static int
spread_of(const p2pi_column_mean *m, p2pi_column_size size)
{
    return (int)(m != NULL ? p2pi_centred_size(m, size) : size).of_values;
}

bool
p2pi_inputs_are_raw(const p2pi_column_sizes *sizes)
{
    int widest = P2PI_NO_SIZE;

    for (size_t k = 0, next = 0; k < sizes->count; k++) {
        const p2pi_column_mean *m = next_mean(sizes, &next, k);
        const int spread = spread_of(m, sizes->of[k]);

        if (sizes->of[k].of_rows > SIZE_EXPONENT_MAX)
            return true;
        if (spread != P2PI_NO_SIZE && spread < SPREAD_EXPONENT_MIN && spread_shows_unit(sizes, m))
            return true;
        if (spread > widest)
            widest = spread;
    }
    return widest != P2PI_NO_SIZE && widest < SPREAD_EXPONENT_MIN;
}

/* The factors are powers of 2, so that another order of the sums over the sites rarely changes them. */
static p2p_status
add_factors(p2p_problem *self, p2pi_scales *scales)
{
    const p2pi_column_sizes *sizes = &self->data->whole->sizes;
    double *factors = p2pi_arena_array(self->arena, self->dim, sizeof *factors);

    if (factors == NULL)
        return P2P_ENOMEM;
    p2p_vec_fill((p2p_vec){ factors, self->dim, P2P_F64 }, 1);
    for (size_t k = 0, next = 0; k < sizes->count; k++) {
        const int spread = spread_of(next_mean(sizes, &next, k), sizes->of[k]);
        /* A constant column may not be centred, and may vary at a site that joins later. */
        const int exponent = spread != P2PI_NO_SIZE ? spread : (int)sizes->of[k].of_values;

        for (size_t unit = 0; exponent != P2PI_NO_SIZE && unit < scales->outputs; unit++)
            factors[unit * scales->features + k] = ldexp(1, -exponent);
    }
    scales->factors = factors;
    scales->first = 0;
    return P2P_OK;
}

p2p_status
p2pi_inputs_choose(p2p_problem *self, size_t outputs)
{
    p2pi_scales *scales;

    if (!p2pi_knows_all_rows(self))
        return P2P_OK;
    if ((scales = p2pi_arena_take(self->arena, sizeof *scales)) == NULL)
        return P2P_ENOMEM;
    *scales = (p2pi_scales){ .first = self->dim, .outputs = outputs, .features = self->data->rows.cols };
    P2P_TRY(p2pi_column_scales_add_centres(self, scales));
    if (p2pi_inputs_are_raw(&self->data->whole->sizes)) {
        self->inputs = scales;
        return add_factors(self, scales);
    }
    self->centred = scales->centre_count > 0 ? scales : NULL;
    return P2P_OK;
}
