/* Allocates and clears the sums of a trip (trip_terms.h). */
#include "core/lbfgs/trip_terms.h"

#include <math.h>

p2pi_hessian_sketch
p2pi_lbfgs_sketch(p2pi_lbfgs_memory *memory, const char *name, size_t rank, size_t columns)
{
    p2pi_sketch_head *head = p2pi_lbfgs_bytes(memory, name, sizeof *head + columns * memory->dim * sizeof(double));
    double *scratch = p2pi_lbfgs_bytes(memory, NULL, p2pi_sketch_scratch(columns) * sizeof *scratch);

    if (memory->has_failed)
        return (p2pi_hessian_sketch){ 0 };
    return p2pi_sketch_in(head, vec(memory->dim, (double *)(head + 1)), rank, columns, scratch);
}

void
p2pi_trip_terms_init(p2pi_trip_terms *self, size_t rank, size_t columns, size_t matrix, p2pi_lbfgs_memory *memory)
{
    self->numbers = p2pi_lbfgs_bytes(memory, "sums", sizeof *self->numbers);
    self->gradient = p2pi_lbfgs_vectors(memory, "sums.gradient", 1);
    self->curvatures = p2pi_lbfgs_vectors(memory, "sums.curvatures", 1);
    self->matrix = vec(matrix, matrix > 0 ? p2pi_lbfgs_bytes(memory, "sums.matrix", matrix * sizeof(double)) : NULL);
    self->sketch = p2pi_lbfgs_sketch(memory, "sums.sketch", rank, columns);
    self->walks = p2pi_lbfgs_bytes(memory, "sums.walks", p2pi_walk_sums_bytes(memory->dim, P2PI_WALK_SCREEN));
}

void
p2pi_trip_terms_clear(p2pi_trip_terms *self, p2pi_trip_plan plan)
{
    *self->numbers = (p2pi_trip_numbers){ .evidence.radius = INFINITY };
    *self->sketch.head = (p2pi_sketch_head){ 0 };
    if (plan.kind != P2PI_TRIP_EMPTY)
        p2p_vec_zero(self->gradient);
    if (plan.kind == P2PI_TRIP_DIAGONAL)
        p2p_vec_zero(self->curvatures);
    if (plan.kind == P2PI_TRIP_MATRIX)
        p2p_vec_zero(self->matrix);
    if (plan.is_test)
        p2pi_walk_sums_clear(self->walks, P2PI_WALK_SCREEN, self->gradient.dim, 0);
}
