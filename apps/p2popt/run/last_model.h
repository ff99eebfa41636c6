/* Keeps the latest finite iterate, which becomes the result if the run fails or ends in the middle of a round. */
#ifndef LAST_MODEL_H
#define LAST_MODEL_H

#include <p2popt/internal/all.h>

/** All bytes 0: there is no iterate yet. */
typedef struct {
    p2p_vec x;
    uint32_t round;
    const void *source; /* the address of the latest iterate, finite or not. It is only compared */
} last_model;

/** Keep a copy of x with this type, unless x is empty or not finite, or there is no memory. */
void last_model_take(last_model *self, p2p_view x, p2p_dtype type, uint32_t round);
void last_model_clear(last_model *self);

#endif
