/* Label sums that determine the best constant prediction for data with weights w, trials t or offsets o. */
#ifndef P2PI_LABEL_SUMS_H
#define P2PI_LABEL_SUMS_H

#include <math.h>

typedef struct {
    double trials;    /* w t */
    double labels;    /* w y */
    double offsets;   /* w t o */
    double exposures; /* w t exp(o) */
} p2pi_label_sums;

static inline void
p2pi_label_sums_add(p2pi_label_sums *self, double label, double weight, double trials, double offset)
{
    self->trials += weight * trials;
    self->labels += weight * label;
    self->offsets += weight * trials * offset;
    self->exposures += weight * trials * exp(offset);
}

#endif
