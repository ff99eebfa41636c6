/* Keeps the latest finite iterate, which becomes the result if the run fails or ends in the middle of a round. */
#include "run/last_model.h"

#include <stdlib.h>

void
last_model_take(last_model *self, p2p_view x, p2p_dtype type, uint32_t round)
{
    self->source = x.data;
    if (x.data == NULL || p2p_vec_first_nonfinite(x) < x.dim)
        return;
    if (self->x.data == NULL || self->x.dim != x.dim) {
        free(self->x.data);
        *self = (last_model){ .x = { calloc(x.dim, p2p_dtype_size(type)), x.dim, type }, .source = x.data };
    }
    if (self->x.data == NULL)
        return;
    p2p_vec_convert(self->x, x);
    self->round = round;
}

void
last_model_clear(last_model *self)
{
    free(self->x.data);
    *self = (last_model){ 0 };
}
